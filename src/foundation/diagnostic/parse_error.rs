//! [`ParseError`], for the parsers of values whose callers only report a failure.

use crate::diagnostic::classify::{Classification, Classify, ErrorKind};

/// Why a text is not a valid value, such as a host name or a version.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ParseError {
    kind: ErrorKind,
    message: String,
    hint: Option<String>,
}

impl ParseError {
    /// An error of the kind `Usage`, for a value that users type.
    pub fn new(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Usage, message: message.into(), hint: None }
    }

    /// An error of the kind `Local`, for a value that programs write.
    pub fn local(message: String) -> Self {
        Self { kind: ErrorKind::Local, message, hint: None }
    }

    /// Sets the hint, which says how to correct the value.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        self.with_hint(Some(hint.into()))
    }

    pub(crate) fn with_hint(self, hint: Option<String>) -> Self {
        Self { hint, ..self }
    }
}

impl Classify for ParseError {
    fn classify(&self) -> Classification {
        self.kind.hints(self.hint.as_deref())
    }
}
