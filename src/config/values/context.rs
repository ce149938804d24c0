//! Whether the value of an expression can depend on the presence of functions and names.
//!
//! The tools evaluate defaults, files of values and some sources without these. Using one is then an
//! error, but a conditional ignores errors in the result that is not chosen. So `true ? 1 : upper("a")`
//! is a number in one place and a string in another.

use super::problem::ValueProblem;
use crate::document::hcl::{BinaryOperator, Expression, TemplatePart};

/// Deeper parts are not searched, so they count as valid without a context.
const DEEPEST: usize = 50;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Context {
    /// The expression fails without functions and names.
    Needed,
    /// It may have a value without them.
    Optional,
    /// Using one here could change that value.
    Unclear,
}

impl Context {
    pub(super) fn of(expression: &Expression) -> Self {
        if fails_without(expression, 0) { Self::Needed } else { Self::Optional }
    }

    /// The context of a part whose errors the tools ignore.
    pub(super) fn where_errors_pass(self) -> Self {
        if self == Self::Needed { self } else { Self::Unclear }
    }

    /// Fails if no function or name may be used.
    pub(super) fn require(self) -> Result<(), ValueProblem> {
        if self == Self::Unclear {
            return Err(ValueProblem::ToolOnly(
                "a function or name in a result that is not chosen",
            ));
        }
        Ok(())
    }
}

/// Whether a part that is always evaluated uses a function or a name.
fn fails_without(expression: &Expression, depth: usize) -> bool {
    let fails = |part: &Expression| depth < DEEPEST && fails_without(part, depth + 1);
    match expression {
        Expression::Null | Expression::Bool(_) | Expression::Number(_) => false,
        Expression::Name(_) | Expression::Call(_) => true,
        Expression::Template(parts) => parts.iter().any(|part| match part {
            TemplatePart::Literal(_) => false,
            TemplatePart::Interpolation(first)
            | TemplatePart::If { condition: first, .. }
            | TemplatePart::For { items: first, .. } => fails(first),
        }),
        Expression::List(items) => items.iter().any(fails),
        Expression::Object(members) => members.iter().any(|(_, value)| fails(value)),
        Expression::For(it) => fails(&it.items),
        Expression::Splat(it) => fails(&it.of),
        Expression::Conditional(it) => fails(&it.condition),
        Expression::Attribute(of, _) | Expression::Unary(_, of) => fails(of),
        Expression::Index(of, key) => fails(of) || fails(key),
        // Either operand can decide the result.
        Expression::Binary(BinaryOperator::And | BinaryOperator::Or, operands) => {
            fails(&operands.0) && fails(&operands.1)
        }
        Expression::Binary(_, operands) => fails(&operands.0) || fails(&operands.1),
    }
}
