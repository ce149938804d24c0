//! The errors of a mirror's files that callers tell apart.

use std::path::PathBuf;

use crate::archive::{ArchiveError, DirectoryHashError};
use crate::diagnostic::{Classification, Classify, Diagnostic, ExitCode};
use crate::fs::DiskError;
use crate::json::JsonError;

/// Why a mirror cannot be read or changed.
#[derive(Debug, thiserror::Error)]
pub enum MirrorError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A JSON document of the mirror is invalid.
    #[error("cannot use `{}`", path.display())]
    Document { path: PathBuf, source: JsonError },
    /// The views would not list a package that clients see.
    #[error(transparent)]
    Undecided(Diagnostic),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl From<ArchiveError> for MirrorError {
    fn from(error: ArchiveError) -> Self {
        Self::Other(error.into())
    }
}

impl From<DirectoryHashError> for MirrorError {
    fn from(error: DirectoryHashError) -> Self {
        Self::Other(error.into())
    }
}

impl Classify for MirrorError {
    fn classify(&self) -> Classification {
        match self {
            Self::Disk(error) => error.classify(),
            Self::Document { path, .. } => ExitCode::Local.hint(format!(
                "unless another program needs it, delete `{}` and run the command again to recreate it",
                path.display()
            )),
            Self::Undecided(error) | Self::Other(error) => error.classify(),
        }
    }
}
