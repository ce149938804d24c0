//! Untrusted input also controls the text of errors, so building the messages is part of the search.

use provender::diagnostic::{Diagnostic, with_causes};

/// The value, or nothing once the error has been told in full.
pub(super) fn ok_or_render<T, E: Into<Diagnostic>>(outcome: Result<T, E>) -> Option<T> {
    match outcome.map_err(Into::<Diagnostic>::into) {
        Ok(value) => Some(value),
        Err(error) => {
            assert!(
                !with_causes(&error).is_empty()
                    && error.hints().iter().all(|hint| !hint.to_string().is_empty())
            );
            None
        }
    }
}
