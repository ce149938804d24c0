//! Input variables, as far as sources can depend on them.

use super::budget::Budget;
use super::evaluation::{Evaluation, NoReferences, Outcome};
use super::files::Files;
use super::problem::ValueProblem;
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
    pub(in crate::config) is_guarded: bool,
    /// Whether null is replaced with the default: `nullable = false`.
    pub(in crate::config) refuses_null: bool,
    /// What keeps its value from being computed as in the tools.
    pub(in crate::config) doubt: Option<&'static str>,
}

impl Variable {
    pub(super) fn default_value(&self, budget: &Budget) -> Result<Option<Value>, ValueProblem> {
        let default = self.default.as_ref();
        let default = default.map(|text| constant_within(&text.parse(budget)?, budget));
        default.transpose()
    }

    /// Parses a value from the command line or environment. For types other than strings, numbers
    /// and bools, it is an expression.
    pub(super) fn parse(&self, text: &str, budget: &Budget) -> Outcome {
        let is_text = match &self.ty {
            None => true,
            Some(_) => matches!(self.ty(budget)?, Type::Text | Type::Number | Type::Bool),
        };
        if is_text {
            return Ok(text.into());
        }
        budget.charge(text.len())?;
        let expression = parse_expression(text);
        let expression =
            expression.map_err(|_| ValueProblem::invalid("the value is not a valid expression"))?;
        constant_within(&expression, budget)
    }

    /// The value that expressions see: converted to the variable's type, with defaults filled in.
    pub(super) fn admit(&self, value: &Value, budget: &Budget) -> Outcome {
        if let Some(doubt) = self.doubt {
            return Err(ValueProblem::ToolOnly(doubt));
        }
        let ty = self.ty(budget)?;
        budget.charge(value.size().bytes)?;
        // The tools check the type of the default even if there is another value.
        let default = match self.default_value(budget) {
            Err(ValueProblem::Withheld(_)) if !value.is_null() => None,
            default => default?,
        };
        let default = default.map(|default| default.convert_within(&ty, budget)).transpose()?;
        if self.refuses_null && default.as_ref().is_some_and(Value::is_null) {
            return Err(ValueProblem::invalid("the default cannot be null"));
        }
        let value = value.convert_within(&ty, budget)?.certain()?;
        if !value.is_null() || !self.refuses_null {
            return Ok(value);
        }
        default.ok_or_else(|| ValueProblem::invalid("the value cannot be null"))
    }

    fn ty(&self, budget: &Budget) -> Result<Type, ValueProblem> {
        let Some(text) = &self.ty else {
            return Ok(Type::Any);
        };
        Type::of_expression(&text.parse(budget)?, budget)
    }
}

/// The value of an expression without references.
pub(super) fn constant_within(expression: &Expression, budget: &Budget) -> Outcome {
    Evaluation::new(&NoReferences, &Files::default(), budget).evaluate(expression, 0)
}
