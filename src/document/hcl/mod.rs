//! HCL's native syntax, as `terraform` and `tofu` read it.
//!
//! [`scan`] finds the arguments and blocks of a file. [`parse_expression`] parses the few
//! expressions that are needed.
mod expression;
mod lexer;
mod parser;
mod structure;
mod template;

pub use expression::{
    BinaryOperator, Call, Conditional, Expression, For, Splat, TemplatePart, UnaryOperator,
};
pub use lexer::{MAX_DEPTH, SyntaxError, decode};
pub use parser::{parse_expression, parse_template};
pub use structure::{Attribute, Block, Body, item_places, scan};
