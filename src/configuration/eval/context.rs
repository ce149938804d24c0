//! Tracks whether an expression may be evaluated with an empty context, that is, without functions
//! and references.
//!
//! The tools evaluate defaults, `.tfvars` files and some sources that way. A function or reference
//! is then an error, but a conditional ignores errors in the branch that it does not take. So
//! `true ? 1 : upper("a")` is a number without a context, and a string with one.

use crate::configuration::eval::error::EvalError;
use crate::hcl::{BinaryOperator, Expression, TemplatePart};

/// Deeper parts are not searched, so they count as valid without a context.
const MAX_DEPTH: usize = 50;

/// How an expression depends on functions and references.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ContextUse {
    /// The expression fails without functions and names.
    Required,
    /// It may have a value without them.
    Optional,
    /// Using one here could change that value.
    Ambiguous,
}

impl ContextUse {
    pub(super) fn for_expression(expression: &Expression) -> Self {
        if requires_context(expression, 0) { Self::Required } else { Self::Optional }
    }

    /// The context of a part whose errors the tools ignore.
    pub(super) fn with_errors_ignored(self) -> Self {
        if self == Self::Required { self } else { Self::Ambiguous }
    }

    /// Fails if no function or name may be used.
    pub(super) fn check_allowed(self) -> Result<(), EvalError> {
        if self == Self::Ambiguous {
            return Err(EvalError::Unsupported(
                "a function or name in a result that is not chosen",
            ));
        }
        Ok(())
    }
}

/// Whether a part that is always evaluated uses a function or a name.
fn requires_context(expression: &Expression, depth: usize) -> bool {
    let fails = |part: &Expression| depth < MAX_DEPTH && requires_context(part, depth + 1);
    match expression {
        Expression::Null | Expression::Bool(_) | Expression::Number(_) => false,
        Expression::Name(_) | Expression::Call(_) => true,
        Expression::Template(parts) => parts.iter().any(|part| match part {
            TemplatePart::Literal(_) => false,
            TemplatePart::Interpolation(first)
            | TemplatePart::If { condition: first, .. }
            | TemplatePart::For { collection: first, .. } => fails(first),
        }),
        Expression::List(items) => items.iter().any(fails),
        Expression::Object(members) => members.iter().any(|(_, value)| fails(value)),
        Expression::For(it) => fails(&it.collection),
        Expression::Splat(it) => fails(&it.source),
        Expression::Conditional(it) => fails(&it.condition),
        Expression::Attribute(operand, _) | Expression::Unary(_, operand) => fails(operand),
        Expression::Index(operand, key) => fails(operand) || fails(key),
        // Either operand can decide the result.
        Expression::Binary(BinaryOperator::And | BinaryOperator::Or, operands) => {
            fails(&operands.0) && fails(&operands.1)
        }
        Expression::Binary(_, operands) => fails(&operands.0) || fails(&operands.1),
    }
}
