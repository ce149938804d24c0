//! Limits the number of parts in a parsed file (promise 8). A limit on its size is not enough,
//! because a part of three bytes takes hundreds in memory.

use std::cell::Cell;

/// The maximum number of blocks, labels and arguments in a file, or of members and items in JSON.
/// Generated configurations have tens of thousands.
pub const MAX_PARTS: usize = 1_000_000;

/// A file has more than [`MAX_PARTS`] parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file has more than {MAX_PARTS} blocks and values")]
pub struct TooManyParts;

/// The number of parts that a parser has read from one file.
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
