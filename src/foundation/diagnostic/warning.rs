//! Warnings: diagnostics that fail nothing.
//!
//! As in an error, the message says what is wrong, and the hints say what to do. A warning without a
//! hint only needs `tracing::warn!`. A warning asks its reader for something; otherwise, it is a
//! [`notice!`], or `tracing::info!`.

use std::error::Error;

use crate::diagnostic::value::Diagnostic;

/// Builds a [`Diagnostic`] from a format string, for [`Diagnostic::warn`]:
///
/// ```text
/// warning!("`{addr}` is not locked").hint(hint!("run ", Suggestion::lock())).warn();
/// ```
#[macro_export]
macro_rules! warning {
    ($($format:tt)+) => { $crate::diagnostic::ErrorKind::Local.error(format!($($format)+)) };
}
pub use warning;

impl Diagnostic {
    /// Logs this diagnostic as a warning, with its causes and its hints. Its kind is ignored.
    pub fn warn(&self) {
        // Errors are the only values that keep their type in an event.
        tracing::warn!(warning = self as &(dyn Error + 'static));
    }
}

/// The target of the events of [`notice!`].
pub const NOTICE_TARGET: &str = "provender_notice";

/// Logs what explains a result or a delay, but asks for nothing. People see it as a note. JSON and
/// the description of a pull request have it among the warnings.
#[macro_export]
macro_rules! notice {
    ($($format:tt)+) => { tracing::warn!(target: $crate::diagnostic::NOTICE_TARGET, $($format)+) };
}
pub use notice;
