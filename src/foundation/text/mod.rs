//! What all parsers of text files share: `encoding` turns bytes into text, and `parts` limits the
//! memory that the parsed text takes.

mod encoding;
mod parts;

pub use encoding::{EncodingError, decode, decode_utf8, lines};
pub use parts::{MAX_PARTS, PartCount, TooManyParts};
