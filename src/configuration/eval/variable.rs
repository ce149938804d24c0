//! Input variables, as far as sources can depend on them.

use provender_foundation::hcl::parse_expression;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::evaluate_constant;
use crate::eval::expression_text::ExpressionText;
use crate::eval::type_parser::parse_type;
use crate::eval::types::Type;
use crate::eval::value::{EvalResult, Value};

/// A `variable` block, with override files applied.
#[derive(Debug, Clone, Default)]
pub(crate) struct Variable {
    /// The `type` argument.
    pub(crate) ty: Option<ExpressionText>,
    pub(crate) default: Option<ExpressionText>,
    /// `const`, if it is set.
    pub(crate) is_const: Option<bool>,
    /// Whether the variable is sensitive or ephemeral.
    pub(crate) is_sensitive: bool,
    /// Whether null is replaced with the default: `nullable = false`.
    pub(crate) is_non_nullable: bool,
    /// Why the variable's value cannot be computed exactly as in the tools.
    pub(crate) unsupported_reason: Option<&'static str>,
}

impl Variable {
    pub(crate) fn default_value(&self, limit: &CostLimit) -> Result<Option<Value>, EvalError> {
        let default = self.default.as_ref();
        let default = default.map(|text| evaluate_constant(&text.parse(limit)?, limit));
        default.transpose()
    }

    /// Parses a value from the command line or environment. For types other than strings, numbers
    /// and bools, it is an expression.
    pub(super) fn parse(&self, text: &str, limit: &CostLimit) -> EvalResult {
        if self.ty.is_none() || self.declared_type(limit)?.is_primitive() {
            return Ok(text.into());
        }

        limit.charge(text.len())?;
        let expression = parse_expression(text);
        let expression =
            expression.map_err(|_| EvalError::invalid("the value is not a valid expression"))?;
        evaluate_constant(&expression, limit)
    }

    /// The value that expressions see: converted to the variable's type, with defaults filled in.
    pub(crate) fn finalize_value(&self, value: &Value, limit: &CostLimit) -> EvalResult {
        if let Some(unsupported_reason) = self.unsupported_reason {
            return Err(EvalError::Unsupported(unsupported_reason));
        }

        let ty = self.declared_type(limit)?;
        limit.charge(value.size().bytes)?;

        // The tools check the type of the default even if there is another value.
        let default = match self.default_value(limit) {
            Err(EvalError::Restricted(_)) if !value.is_null() => None,
            default => default?,
        };
        let default = default.map(|default| default.convert_with_limit(&ty, limit)).transpose()?;
        if self.is_non_nullable && default.as_ref().is_some_and(Value::is_null) {
            return Err(EvalError::invalid("the default cannot be null"));
        }

        let value = value.convert_with_limit(&ty, limit)?;
        if !value.is_null() || !self.is_non_nullable {
            return Ok(value);
        }
        default.ok_or_else(|| EvalError::invalid("the value cannot be null"))
    }

    fn declared_type(&self, limit: &CostLimit) -> Result<Type, EvalError> {
        let Some(text) = &self.ty else {
            return Ok(Type::Any);
        };
        parse_type(&text.parse(limit)?, limit)
    }
}
