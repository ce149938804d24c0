//! HCL 1 and its JSON syntax: the language of the tools' CLI configuration (facts/login 6.2, 4.3).
//!
//! HCL 2 parsers refuse it because of its rules for keys, its lists without commas and its Go
//! escapes. This is a small parser that turns bytes into a tree with positions, without
//! interpreting it. Both syntaxes give the same tree. Nothing is expanded: `${…}` stays text. It
//! does not write files, and refuses heredocs and octal and hexadecimal forms.
//!
//! Known attacks, and the answer to each:
//! - *Nesting deep enough to exhaust the stack*: more than [`MAX_DEPTH`] levels are an error.
//! - *A file too large for memory*: more than [`MAX_BYTES`] bytes are refused before parsing.
//! - *Text that ends inside a string, comment or object*: an error with the position where
//!   it began. The parser always moves forward, so it cannot loop.
//! - *Bytes that are not valid text* (NUL, a byte order mark, invalid UTF-8, unpaired surrogates):
//!   an error.
//! - *Numbers that overflow*: kept as text. Only in the JSON syntax is their range checked, as in
//!   the tools.

mod escape;
mod json;
mod lexer;
mod parser;
mod syntax_error;
mod tree;

pub(crate) use parser::MAX_BYTES;
pub use parser::parse;
pub(crate) use tree::{Body, Item, Key, Value, ValueKind};
