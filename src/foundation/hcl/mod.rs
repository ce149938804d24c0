//! HCL's native syntax, as `terraform` and `tofu` read it.
//!
//! [`scan`] finds the arguments and blocks of a file. [`parse_expression`] parses the few
//! expressions that are needed. `constant` evaluates constant expressions, and `decoder`
//! reads files that have only those, such as lock files. Full evaluation is in
//! `configuration::eval`.

mod constant;
mod decoder;
mod expression;
mod lexer;
mod literal;
mod number;
mod parser;
mod reference;
pub mod structure;
mod template;

pub use constant::{Constant, MAX_VALUE_DEPTH};
pub use decoder::{
    HclDecoder, HclFileError, HclMessage, HclProblem, find_conflict_marker, read_hcl_file,
};
pub use expression::{
    BinaryOperator, Conditional, Expression, ForExpression, FunctionCall, Splat, TemplatePart,
    UnaryOperator,
};
pub use lexer::{SyntaxError, decode};
pub use literal::{Argument, ArgumentSpans, leading_comments};
pub use number::{Number, may_be_number};
pub use parser::{parse_expression, parse_template};
pub use reference::{Reference, key_lines};
pub use structure::{Attribute, Block, Body, list_item_offsets, scan};

/// The maximum size in bytes of one expression, and of a file that is parsed completely. Parsing
/// may take about 50 times as much memory.
pub const MAX_HCL_BYTES: u64 = 2 << 20;

/// The maximum size in bytes of a configuration or variables file, in either syntax. Importers and
/// generators write large ones.
pub const MAX_CONFIG_BYTES: u64 = 64 << 20;
