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
    /// Whether the tools may read the text, or a part of it, in spite of this error.
    pub(crate) is_tolerated_by_tools: bool,
}

impl SyntaxError {
    pub(super) fn new(position: Position, message: impl Into<String>) -> Self {
        Self { position, message: message.into(), is_tolerated_by_tools: false }
    }

    /// The same error, for a mistake that the tools do not refuse (facts/login 6.4).
    pub(super) fn tolerated_by_tools(self) -> Self {
        Self { is_tolerated_by_tools: true, ..self }
    }
}
