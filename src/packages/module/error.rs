//! The errors of a module call. The variant decides whether other calls of the same package fail
//! too.

use provender_foundation::archive::ModuleHashError;
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use provender_foundation::fs::DiskError;
use provender_protocols::git::GitError;
use provender_settings::BlockedRelease;

use crate::module::download::ModuleDownloadError;
use crate::module::lock::mismatch::ModuleMismatch;

/// Why a module could not be installed or mirrored.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum ModuleInstallError {
    Fetch(#[from] ModuleDownloadError),
    LockMismatch(#[from] Box<ModuleMismatch>),
    /// The gate refuses every release that the call accepts.
    Blocked(#[from] Box<BlockedRelease>),
    /// A failure of one call, which other calls of the same package need not have.
    Call(Diagnostic),
    /// Any other failure. It applies to all calls of the package.
    Other(#[from] Diagnostic),
}

impl ModuleInstallError {
    /// Whether the only cause is `--offline`.
    pub fn is_offline(&self) -> bool {
        matches!(self, Self::Fetch(ModuleDownloadError::Offline))
    }

    /// Whether other calls of the same package would fail, too. A package that does not match the
    /// lock entry of one call may still match the entry of another call.
    pub(crate) fn is_package_error(&self) -> bool {
        match self {
            Self::Fetch(ModuleDownloadError::Offline | ModuleDownloadError::Subdir(_))
            | Self::LockMismatch(_)
            | Self::Blocked(_)
            | Self::Call(_) => false,
            Self::Fetch(_) | Self::Other(_) => true,
        }
    }

    /// Whether a version is only too new, so that a later run can take it.
    pub fn is_too_new(&self) -> bool {
        matches!(self, Self::Blocked(release) if release.until().is_some())
    }

    /// How the package differs from the locked one, if that is the problem.
    pub fn mismatch(&self) -> Option<&ModuleMismatch> {
        if let Self::LockMismatch(mismatch) = self { Some(mismatch) } else { None }
    }
}

impl From<GitError> for ModuleInstallError {
    fn from(error: GitError) -> Self {
        Self::Fetch(error.into())
    }
}

impl From<DiskError> for ModuleInstallError {
    fn from(error: DiskError) -> Self {
        Self::Other(error.into())
    }
}

impl From<ModuleHashError> for ModuleInstallError {
    fn from(error: ModuleHashError) -> Self {
        Self::Call(Diagnostic::from(error).context("cannot compare its files with the module lock"))
    }
}

impl Classify for ModuleInstallError {
    fn classify(&self) -> Classification {
        match self {
            Self::Fetch(error) => error.classify(),
            Self::LockMismatch(mismatch) => ErrorKind::Verification.hints(mismatch.hints(None)),
            Self::Blocked(release) => release.classify(),
            Self::Call(error) | Self::Other(error) => error.classify(),
        }
    }

    fn to_diagnostic(&self) -> Diagnostic {
        match self {
            Self::Call(error) => error.clone(),
            Self::Blocked(release) => release.to_diagnostic(),
            Self::Fetch(_) | Self::LockMismatch(_) | Self::Other(_) => {
                self.classify().into_diagnostic(self)
            }
        }
    }
}
