//! HCL 1 and its JSON syntax: the language of the tools' CLI configuration (facts/login 6.2, 4.3).
//!
//! HCL 2 parsers refuse it because of its rules for keys, its lists without commas and its Go
//! escapes. This is a small parser that turns bytes into a tree with positions, without
//! interpreting it. Both syntaxes give the same tree. Nothing is expanded: `${…}` stays text. It
//! does not write files. The tools overlook some mistakes, so an error says whether it is one of
//! these.
//!
//! Attacks and their defences:
//! - *Nesting deep enough to exhaust the stack*: more than `MAX_DEPTH` levels are an error.
//! - *A file too large for memory*: more than `MAX_BYTES` bytes are refused before parsing.
//! - *Text that ends inside a string, comment or object*: an error with the position where
//!   it began. The parser always moves forward, so it cannot loop.
//! - *Bytes that are not valid text* (NUL, a byte order mark, invalid UTF-8, unpaired surrogates):
//!   an error.
//! - *Numbers that overflow*: kept as text. Only in the JSON syntax is their range checked, as in
//!   the tools.

mod escape;
mod heredoc;
mod json;
mod lexer;
mod parser;
#[cfg(test)]
mod tests;
mod tree;

pub(crate) use tree::Dialect;
pub use tree::{Body, Item, Key, Value, ValueKind};

use provender_foundation::diagnostic::Position;
use provender_foundation::text::{EncodingError, decode_utf8};

use crate::hcl1::lexer::SyntaxError;
use crate::hcl1::parser::Parser;

/// The maximum size of a text in bytes. Real files have a few hundred.
pub(crate) const MAX_BYTES: u64 = 4 << 20;

/// Parses a text in either syntax. It is JSON if its first non-blank character is `{` (facts/login
/// 6.2).
///
/// Fails if the text is too long, is not UTF-8, or has a syntax error. The error has the line and
/// column.
pub fn parse(bytes: &[u8]) -> Result<Body, SyntaxError> {
    let start = Position { line: 1, column: 1 };
    if bytes.len() as u64 > MAX_BYTES {
        let message = format!("the file has more than {MAX_BYTES} bytes");
        return Err(SyntaxError::new(start, message).tolerated_by_tools());
    }

    let text = match std::str::from_utf8(bytes) {
        Ok(text) => text,
        Err(error) => {
            let valid = String::from_utf8_lossy(&bytes[..error.valid_up_to()]);

            // Nothing after the end of a JSON document is read.
            if valid.trim_start().starts_with('{')
                && let Ok(body) = json::parse(&valid)
            {
                return Ok(body);
            }

            let error = decode_utf8(bytes).err().unwrap_or_else(|| EncodingError::after(&valid));
            return Err(SyntaxError::new(error.position, error.to_string()));
        }
    };

    if text.trim_start().starts_with('{') {
        return json::parse(text);
    }
    Parser::new(text, Dialect::Native)?.file()
}
