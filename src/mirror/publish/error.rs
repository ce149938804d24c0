//! The error that all checks of a release share.

use provender_foundation::diagnostic::{Diagnostic, ExitCode};

/// The error for an invalid release, with exit code 10.
pub(super) fn invalid(message: impl Into<String>) -> Diagnostic {
    ExitCode::Verification.error(message)
}
