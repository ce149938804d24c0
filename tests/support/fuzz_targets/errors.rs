//! Untrusted input also controls the text of errors, so the targets render every error.

use provender_foundation::diagnostic::{Diagnostic, with_causes};

/// Returns the value, or renders the error with its causes and hints and returns `None`.
pub(super) fn ok_or_render<T, E: Into<Diagnostic>>(outcome: Result<T, E>) -> Option<T> {
    match outcome.map_err(Into::<Diagnostic>::into) {
        Ok(value) => Some(value),
        Err(error) => {
            assert!(
                !with_causes(&error).is_empty()
                    && error
                        .hints()
                        .iter()
                        .all(|hint| hint.plain_text().is_none_or(|text| !text.is_empty()))
            );
            None
        }
    }
}
