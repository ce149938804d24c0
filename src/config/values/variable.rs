//! Input variables, as far as sources can depend on them.

use super::budget::CostLimit;
use super::evaluation::{EvalResult, Evaluator, NoReferences};
use super::files::FileAccess;
use super::problem::EvalError;
use super::text::ExpressionText;
use super::types::Type;
use super::value::Value;
use crate::document::hcl::{Expression, parse_expression};

/// A `variable` block, with override files applied.
#[derive(Debug, Clone, Default)]
pub(in crate::config) struct Variable {
    /// The expression of its type.
    pub(in crate::config) ty: Option<ExpressionText>,
    pub(in crate::config) default: Option<ExpressionText>,
    /// `const`, if it is set.
    pub(in crate::config) is_const: Option<bool>,
    /// Whether it is sensitive or ephemeral.
    pub(in crate::config) is_sensitive: bool,
    /// Whether null is replaced with the default: `nullable = false`.
    pub(in crate::config) is_non_nullable: bool,
    /// What keeps its value from being computed as in the tools.
    pub(in crate::config) unsupported_reason: Option<&'static str>,
}

impl Variable {
    pub(super) fn default_value(&self, limit: &CostLimit) -> Result<Option<Value>, EvalError> {
        let default = self.default.as_ref();
        let default = default.map(|text| evaluate_constant(&text.parse(limit)?, limit));
        default.transpose()
    }

    /// Parses a value from the command line or environment. For types other than strings, numbers
    /// and bools, it is an expression.
    pub(super) fn parse(&self, text: &str, limit: &CostLimit) -> EvalResult {
        let is_text = match &self.ty {
            None => true,
            Some(_) => matches!(self.parse_type(limit)?, Type::String | Type::Number | Type::Bool),
        };
        if is_text {
            return Ok(text.into());
        }
        limit.charge(text.len())?;
        let expression = parse_expression(text);
        let expression =
            expression.map_err(|_| EvalError::invalid("the value is not a valid expression"))?;
        evaluate_constant(&expression, limit)
    }

    /// The value that expressions see: converted to the variable's type, with defaults filled in.
    pub(super) fn finalize_value(&self, value: &Value, limit: &CostLimit) -> EvalResult {
        if let Some(unsupported_reason) = self.unsupported_reason {
            return Err(EvalError::Unsupported(unsupported_reason));
        }
        let ty = self.parse_type(limit)?;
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
        let value = value.convert_with_limit(&ty, limit)?.check_normalization()?;
        if !value.is_null() || !self.is_non_nullable {
            return Ok(value);
        }
        default.ok_or_else(|| EvalError::invalid("the value cannot be null"))
    }

    fn parse_type(&self, limit: &CostLimit) -> Result<Type, EvalError> {
        let Some(text) = &self.ty else {
            return Ok(Type::Any);
        };
        Type::from_expression(&text.parse(limit)?, limit)
    }
}

/// The value of an expression without references.
pub(super) fn evaluate_constant(expression: &Expression, limit: &CostLimit) -> EvalResult {
    Evaluator::new(&NoReferences, &FileAccess::default(), limit).evaluate(expression, 0)
}
