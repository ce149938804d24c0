//! The errors for a provider package that callers distinguish.

use provender_foundation::archive::{ArchiveError, DirectoryHashError};
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use provender_foundation::fs::DiskError;
use provender_protocols::http::HttpError;

use crate::cache::CacheError;
use crate::provider::source::SourceError;
use crate::provider::verify::AuthenticationError;

/// Why a provider package could not be obtained, verified or stored.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum PackageError {
    Source(#[from] SourceError),
    #[error("cannot download the package")]
    Download(#[from] HttpError),
    Archive(#[from] ArchiveError),
    DirectoryHash(#[from] DirectoryHashError),
    #[error("the package is not signed, and `--require-signature` is set")]
    Unsigned,
    /// The directory of an unpacked package is invalid.
    Unpacked(Diagnostic),
    ExpiredKey(Diagnostic),
    /// The package matches none of the hashes in a root module's lock file.
    LockMismatch(Diagnostic),
    /// A local file or directory cannot be read or written.
    Disk(Diagnostic),
    Other(#[from] Diagnostic),
}

impl PackageError {
    /// Whether the failure may be temporary, so that another run can resume the download.
    pub(crate) fn is_transient(&self) -> bool {
        let Self::Download(error) = self else { return false };
        error.kind() == ErrorKind::Remote && !matches!(error, HttpError::TooLarge { .. })
    }

    /// Whether a local file or directory could not be read or written.
    pub(crate) fn is_disk_error(&self) -> bool {
        matches!(self, Self::Disk(_) | Self::Download(HttpError::Disk(_)))
    }

    /// Whether the package or its source is at fault, so that everyone who needs it on this machine
    /// would fail too.
    pub fn is_package_error(&self) -> bool {
        let is_local = matches!(
            self,
            Self::Archive(ArchiveError::Write { .. })
                | Self::DirectoryHash(_)
                | Self::LockMismatch(_)
        );
        !is_local && !self.is_disk_error()
    }
}

impl From<DiskError> for PackageError {
    fn from(error: DiskError) -> Self {
        Self::Disk(error.into())
    }
}

impl From<AuthenticationError> for PackageError {
    fn from(error: AuthenticationError) -> Self {
        Self::Other(error.into())
    }
}

impl From<CacheError> for PackageError {
    fn from(error: CacheError) -> Self {
        if error.is_about_disk() { Self::Disk(error.into()) } else { Self::Other(error.into()) }
    }
}

impl Classify for PackageError {
    fn classify(&self) -> Classification {
        match self {
            Self::Source(error) => error.classify(),
            Self::Download(error) => error.classify(),
            Self::Archive(error) => error.classify(),
            Self::DirectoryHash(error) => error.classify(),
            Self::Unsigned => ErrorKind::Verification
                .hint("leave out `--require-signature` if checksums are enough"),
            Self::Unpacked(error)
            | Self::ExpiredKey(error)
            | Self::LockMismatch(error)
            | Self::Disk(error)
            | Self::Other(error) => error.classify(),
        }
    }
}
