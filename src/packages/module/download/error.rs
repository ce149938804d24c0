//! Errors from fetching module packages.

use std::path::Path;

use url::Url;

use provender_foundation::address::OutsidePackageError;
use provender_foundation::archive::ModuleArchiveError;
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, UserDisplay,
};
use provender_foundation::fs::DiskError;
use provender_protocols::git::{GitError, source_errors};
use provender_protocols::http::{host_and_port, may_be_expired};
use provender_protocols::oci::OciError;

/// Why a module package cannot be fetched.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum ModuleDownloadError {
    #[error("{}", GitError::Offline)]
    Offline,
    /// The package does not have exactly one directory that matches the subdirectory of the source.
    Subdir(Diagnostic),
    /// A web server refused the URL, perhaps because it has expired.
    UrlRefused(Diagnostic),
    Disk(#[from] DiskError),
    Other(#[from] Diagnostic),
}

impl Classify for ModuleDownloadError {
    fn classify(&self) -> Classification {
        match self {
            Self::Offline => GitError::Offline.classify(),
            Self::Disk(error) => error.classify(),
            Self::Subdir(error) | Self::UrlRefused(error) | Self::Other(error) => error.classify(),
        }
    }
}

impl From<OutsidePackageError> for ModuleDownloadError {
    fn from(error: OutsidePackageError) -> Self {
        Self::Subdir(Diagnostic::from_error(ErrorKind::Verification, &error))
    }
}

impl From<ModuleArchiveError> for ModuleDownloadError {
    fn from(error: ModuleArchiveError) -> Self {
        Diagnostic::from(error).context("cannot unpack the package").into()
    }
}

impl From<GitError> for ModuleDownloadError {
    fn from(error: GitError) -> Self {
        match error {
            GitError::Offline => Self::Offline,
            GitError::Failed { .. } => Self::Other(error.into()),
            GitError::SubmoduleOutside(error) => Self::Subdir(error),
            GitError::Disk(error) => Self::Disk(error),
            GitError::Other(error) => Self::Other(error),
        }
    }
}

impl From<OciError> for ModuleDownloadError {
    fn from(error: OciError) -> Self {
        Self::Other(error.into())
    }
}

impl ModuleDownloadError {
    /// Wraps the `error` for a response with an unexpected `status`.
    pub(crate) fn from_status(status: u16, error: impl Into<Diagnostic>) -> Self {
        let error = error.into();
        if may_be_expired(status) { Self::UrlRefused(error) } else { Self::Other(error) }
    }

    /// The error for a compressed file that is not an archive.
    pub(crate) fn single_file() -> Self {
        let message = "the source is a single compressed file, but a module is a directory";
        ErrorKind::Local.error(message).into()
    }

    /// The error for a source on the disk that is missing, or neither a directory nor an archive.
    pub(crate) fn no_local(path: &Path) -> Self {
        ErrorKind::NotFound
            .error(format!("there is nothing to install at `{}`", path.user_display()))
            .into()
    }

    /// The error for a downloaded module that names a source on the local disk, through which it
    /// could read private files (promise 5).
    pub fn local_path_in_download() -> Self {
        source_errors::local_path_in_download().into()
    }

    /// The error for a server that requires credentials which must not be sent.
    pub(crate) fn credentials_not_allowed(url: &Url) -> Self {
        source_errors::host_not_allowed(&host_and_port(url).unwrap_or_default()).into()
    }
}
