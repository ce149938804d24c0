//! The error that all checks of a release share.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

/// The error for an invalid release, with kind `Verification`.
pub(super) fn invalid(message: impl Into<String>) -> Diagnostic {
    ErrorKind::Verification.error(message)
}
