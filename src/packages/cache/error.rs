//! The errors of the package cache and of install directories, and why a cache cannot serve
//! `--offline`.

use provender_foundation::archive::{ArchiveError, DirectoryHashError};
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use provender_foundation::fs::DiskError;

/// Why a package cannot be put into a cache or an install directory, or taken from there.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum CacheError {
    Disk(#[from] DiskError),
    Archive(#[from] ArchiveError),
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

/// The reason why the package cache cannot replace the network in an offline run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CacheLimitation {
    #[error("`--no-cache` turns the package cache off")]
    Disabled,
    /// The cache has no directory, or the directory cannot be opened.
    #[error("the package cache cannot be opened")]
    Unavailable,
    #[error("the package cache is untrusted: it is inside the repository")]
    InCheckout,
    #[error("the package cache is untrusted: every user can write to it")]
    WorldWritable,
    /// As `mirror` has to for a signature.
    #[error("this command has to ask the source, also for a cached package")]
    NeedsSource,
}

impl CacheLimitation {
    /// The error for a package that would have to be downloaded.
    pub(crate) fn offline_error(self) -> Diagnostic {
        let hint = match self {
            Self::Disabled => "remove `--offline` or `--no-cache`",
            Self::NeedsSource => "remove `--offline`",
            Self::Unavailable | Self::InCheckout | Self::WorldWritable => {
                "remove `--offline`, or set `PROVENDER_CACHE_DIR` to a private directory outside the repository and fill it online"
            }
        };

        let cause = ErrorKind::NotFound.error(self.to_string()).hint(hint);
        cause.context("`--offline` forbids downloading it")
    }

    /// Like [`Self::offline_error`], with a hint that says which modules an untrusted cache can
    /// supply.
    pub(crate) fn offline_module_error(self) -> Diagnostic {
        match self {
            Self::Disabled | Self::Unavailable | Self::NeedsSource => self.offline_error(),
            Self::InCheckout | Self::WorldWritable => self.offline_error().hint(
                "this cache serves only `install` and `exec`, with modules that it has and that the module lock verifies",
            ),
        }
    }
}
