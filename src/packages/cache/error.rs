//! The errors of the package cache and of install directories.

use provender_foundation::archive::{ArchiveError, DirectoryHashError};
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic};
use provender_foundation::fs::DiskError;

/// Why a package cannot be put into a cache or an install directory, or taken from there.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl CacheError {
    /// Whether a file or directory cannot be read or written, and the package itself is fine.
    pub fn is_about_disk(&self) -> bool {
        matches!(self, Self::Disk(_) | Self::Archive(ArchiveError::Write { .. }))
    }
}

impl From<DirectoryHashError> for CacheError {
    fn from(error: DirectoryHashError) -> Self {
        Self::Other(error.into())
    }
}

impl Classify for CacheError {
    fn classify(&self) -> Classification {
        match self {
            Self::Disk(error) => error.classify(),
            Self::Archive(error) => error.classify(),
            Self::Other(error) => error.classify(),
        }
    }
}
