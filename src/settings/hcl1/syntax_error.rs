//! Syntax errors in HCL 1.

use provender_foundation::diagnostic::Position;

/// The first syntax error in a text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct SyntaxError {
    /// Where parsing stopped.
    pub position: Position,
    /// A lower-case phrase without any values from the file, because they may be tokens.
    pub message: String,
}

impl SyntaxError {
    pub(super) fn new(position: Position, message: impl Into<String>) -> Self {
        Self { position, message: message.into() }
    }
}
