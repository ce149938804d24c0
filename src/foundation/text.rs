//! What all parsers of text files share: decoding a file, however an editor or a shell has saved it,
//! and a limit on its parts.

use std::borrow::Cow;
use std::cell::Cell;

use encoding_rs::UTF_8;

use crate::diagnostic::{Position, SourceText};

/// A file of the tools is not in the only encoding that they read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct EncodingError {
    /// Where the file stops being UTF-8.
    pub position: Position,
    message: String,
}

impl EncodingError {
    /// The error for an invalid byte that comes after the text `before`.
    pub fn after(before: &str) -> Self {
        let message = "this line is not UTF-8 text; save the file as UTF-8".to_owned();
        Self { position: SourceText::new(before).position(before.len()), message }
    }
}

/// The text without its byte order mark. That mark selects UTF-16; anything else is UTF-8. Invalid
/// bytes become U+FFFD.
pub fn decode(bytes: &[u8]) -> Cow<'_, str> {
    let (text, _, _) = UTF_8.decode(bytes);
    text
}

/// Like [`decode`], but refuses UTF-16, as `terraform` and `tofu` do in their files.
pub fn decode_utf8(bytes: &[u8]) -> Result<Cow<'_, str>, EncodingError> {
    let (text, encoding, _) = UTF_8.decode(bytes);
    if encoding != UTF_8 {
        let message = format!("the file is {} text; save it as UTF-8", encoding.name());
        return Err(EncodingError { position: Position { line: 1, column: 1 }, message });
    }
    Ok(text)
}

/// The lines of `text`, which may end with LF, CRLF or CR.
pub fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| line.split('\r'))
}

/// The maximum number of blocks, labels and arguments in a file, or of members and items in JSON.
/// Generated configurations have tens of thousands.
pub const MAX_PARTS: usize = 1_000_000;

/// A file has more than [`MAX_PARTS`] parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file has more than {MAX_PARTS} blocks and values")]
pub struct TooManyParts;

/// Limits the number of parts in a parsed file (promise 8). A limit on its size is not enough,
/// because a part of three bytes takes hundreds in memory.
#[derive(Debug, Default)]
pub struct PartCount(Cell<usize>);

impl PartCount {
    /// Counts `parts` more. Fails if the total exceeds the limit.
    pub fn add(&self, parts: usize) -> Result<(), TooManyParts> {
        self.0.set(self.0.get().saturating_add(parts));
        self.check()
    }

    /// Fails if the total has exceeded the limit.
    pub fn check(&self) -> Result<(), TooManyParts> {
        if self.0.get() > MAX_PARTS { Err(TooManyParts) } else { Ok(()) }
    }
}
