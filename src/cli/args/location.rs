//! Checks for arguments that name a directory.

use std::path::Path;

use crate::diagnostic::{Diagnostic, ExitCode};

/// The error for an argument that has to name a directory.
pub(crate) fn not_a_directory(path: &Path) -> Diagnostic {
    ExitCode::Local.error(format!("`{}` is not a directory", path.display()))
}
