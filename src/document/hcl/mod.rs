//! HCL's native syntax, as `terraform` and `tofu` read it.
//!
//! [`scan`] finds the arguments and blocks of a file. [`parse_expression`] parses the few
//! expressions that are needed.
mod constant;
mod expression;
mod lexer;
mod number;
mod parser;
mod structure;
mod template;

pub use constant::{Constant, MAX_VALUE_DEPTH};
pub use expression::{
    BinaryOperator, Conditional, Expression, ForExpression, FunctionCall, Splat, TemplatePart,
    UnaryOperator,
};
pub use lexer::{MAX_DEPTH, SyntaxError, decode};
pub(crate) use number::{Number, may_be_number};
pub use parser::{parse_expression, parse_template};
pub use structure::{Attribute, Block, Body, list_item_offsets, scan};
