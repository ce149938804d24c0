//! The failures of a module that decide what happens to other calls.

use crate::archive::{DirectoryHashError, ModuleFilesError};
use crate::configuration::UnresolvedCall;
use crate::diagnostic::{Citation, Classification, Classify, Diagnostic, ExitCode};
use crate::fs::DiskError;
use crate::module::getter::ModuleFetchError;
use crate::module::mismatch::ModuleMismatch;
use crate::module::resolver::ModuleResolver;
use crate::settings::BlockedRelease;

/// Why a module could not be installed or mirrored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ModuleInstallError {
    #[error(transparent)]
    Fetch(#[from] ModuleFetchError),
    #[error(transparent)]
    LockMismatch(#[from] Box<ModuleMismatch>),
    /// A failure of one call, which other calls of the same package need not have.
    #[error(transparent)]
    Call(Diagnostic),
    #[error(transparent)]
    Outdated(#[from] Diagnostic),
}

impl ModuleInstallError {
    /// The error of a command for the call.
    pub(crate) fn of_call(
        self,
        verb: &'static str,
        call: &UnresolvedCall,
        origins: &ModuleResolver,
    ) -> Diagnostic {
        let mut error = Diagnostic::from(self);
        if origins.is_behind_mirror && error.exit_code() == ExitCode::Remote {
            error =
                error.hint_first("modules of a mirror need its web server; see `docs/air-gap.md`");
        }
        let error = error.context(format!("cannot {verb} module `{}`", call.key));
        error.citing(&call.location, Citation::Parentheses)
    }

    /// Whether the only cause is `--offline`.
    pub(crate) fn is_offline(&self) -> bool {
        matches!(self, Self::Fetch(ModuleFetchError::Offline))
    }

    /// Whether other calls of the same package would fail, too. A package that does not match the
    /// lock entry of one call may match that of another.
    pub(crate) fn is_package_error(&self) -> bool {
        match self {
            Self::Fetch(source) => !(self.is_offline() || source.is_subdir_error()),
            Self::LockMismatch(_) | Self::Call(_) => false,
            Self::Outdated(_) => true,
        }
    }

    /// How the package differs from the locked one, if that is the problem.
    pub(crate) fn mismatch(&self) -> Option<&ModuleMismatch> {
        if let Self::LockMismatch(mismatch) = self { Some(mismatch) } else { None }
    }
}

impl From<DiskError> for ModuleInstallError {
    fn from(error: DiskError) -> Self {
        Self::Outdated(error.into())
    }
}

impl From<ModuleFilesError> for ModuleInstallError {
    fn from(error: ModuleFilesError) -> Self {
        Self::Outdated(error.into())
    }
}

impl From<Box<BlockedRelease>> for ModuleInstallError {
    fn from(refused: Box<BlockedRelease>) -> Self {
        Self::Call(refused.into())
    }
}

impl From<DirectoryHashError> for ModuleInstallError {
    fn from(error: DirectoryHashError) -> Self {
        Self::Call(Diagnostic::from(error).context("cannot compare its files with the module lock"))
    }
}

impl Classify for ModuleInstallError {
    fn classify(&self) -> Classification {
        match self {
            Self::Fetch(error) => error.classify(),
            Self::LockMismatch(mismatch) => ExitCode::Verification.hint(mismatch.hint()),
            Self::Call(error) | Self::Outdated(error) => error.classify(),
        }
    }
}
