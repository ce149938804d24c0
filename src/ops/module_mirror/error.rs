//! Why a module could not be mirrored.

use std::path::PathBuf;

use crate::address::PackagePlaceError;
use crate::disk::DiskError;
use crate::failure::{Classification, Classify, ExitCode};
use crate::hash::Sha256Digest;
use crate::ops::{ModuleInstallError, ModuleMismatch};
use crate::package::ModulePackError;
use crate::source::ModuleFetchError;
use crate::store::StoreError;

#[derive(Debug, thiserror::Error)]
pub enum ModuleMirrorError {
    #[error(transparent)]
    Get(Box<ModuleInstallError>),
    #[error(transparent)]
    Place(#[from] PackagePlaceError),
    #[error(
        "`{asked}` and `{kept}` need the same place in the mirror (`{place}`), which keeps the latter"
    )]
    Taken { place: String, asked: String, kept: String },
    #[error(
        "its package has changed: its SHA-256 is `{got}`, but the mirror's evidence has `{expected}`"
    )]
    Replaced {
        /// Digest of the received package.
        got: Sha256Digest,
        /// Digest in the evidence.
        expected: Sha256Digest,
        /// The directory or file that the evidence belongs to.
        place: PathBuf,
    },
    /// From a disk, whose evidence is of another kind or leads elsewhere.
    #[error("the disk has something else for it than this mirror")]
    Contradicted {
        /// The directory or file that this mirror's evidence belongs to.
        place: PathBuf,
    },
    /// From a disk, with `--check`.
    #[error("the disk and this mirror differ in `{}`", names.join("`, `"))]
    OtherRefs { names: Vec<String>, place: PathBuf },
    /// From a disk.
    #[error("the disk's evidence about it {problem}")]
    Impossible { problem: &'static str },
    /// A document on a disk.
    #[error(transparent)]
    Unreadable(StoreError),
    /// From a disk.
    #[error("the mirror has no modules of this kind from `{host}` yet")]
    NewHost { host: String },
    /// From a disk.
    #[error("for clients it is the same version as {known}, which this mirror has or denies")]
    SameVersion { known: String },
    #[error("clients can get version {twin} in its place, which its source does not confirm")]
    Twin { twin: String, place: PathBuf, source: Option<Box<Self>> },
    #[error(transparent)]
    Pack(#[from] ModulePackError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl ModuleMirrorError {
    /// An error from reading a disk, whose documents this run cannot recreate.
    pub(super) fn of_disk(error: StoreError) -> Self {
        if matches!(error, StoreError::Document { .. }) {
            Self::Unreadable(error)
        } else {
            error.into()
        }
    }

    /// How the package differs from the locked one, if that is the problem.
    pub(super) fn mismatch(&self) -> Option<&ModuleMismatch> {
        let Self::Get(source) = self else {
            return None;
        };
        let ModuleInstallError::LockMismatch(mismatch) = &**source else {
            return None;
        };
        Some(mismatch)
    }
}

impl From<ModuleInstallError> for ModuleMirrorError {
    fn from(source: ModuleInstallError) -> Self {
        Self::Get(Box::new(source))
    }
}

impl From<ModuleFetchError> for ModuleMirrorError {
    fn from(source: ModuleFetchError) -> Self {
        ModuleInstallError::from(source).into()
    }
}

impl From<DiskError> for ModuleMirrorError {
    fn from(source: DiskError) -> Self {
        Self::Store(source.into())
    }
}

impl Classify for ModuleMirrorError {
    fn classify(&self) -> Classification {
        match self {
            Self::Get(source) => source.classify(),
            Self::Pack(source) => source.classify(),
            Self::Store(source) => source.classify(),
            Self::Place(_) => ExitCode::Local.into(),
            Self::Taken { .. } => ExitCode::Local
                .hint("a plain web server cannot tell the two apart; mirror one of them into another directory"),
            Self::Impossible { .. } | Self::Unreadable(_) => ExitCode::Verification
                .hint("check the mirror that the disk comes from with `provender verify --mirror DIR`, and copy it again"),
            Self::OtherRefs { place, .. } => ExitCode::Verification.hint(format!(
                "find out which is right; to take what the disk has, delete `{}` first, and add `--allow-host` if it is the only repository of its host",
                place.display()
            )),
            Self::SameVersion { .. } => ExitCode::Verification
                .hint("if the publisher has released both, mirror it from the registry"),
            Self::Twin { place, .. } => ExitCode::Verification.hint(format!(
                "if the publisher has not released it, delete `{}` and the file `versions` beside it",
                place.display()
            )),
            Self::NewHost { host } => ExitCode::Verification.hint(format!(
                "clients would ask the mirror instead of this host; if that is what you want, run with `--allow-host {host}`"
            )),
            Self::Replaced { place, .. } | Self::Contradicted { place } => ExitCode::Verification.hint(format!(
                "ask the publisher why; to accept the new package, delete `{}` and its evidence first",
                place.display()
            )),
        }
    }
}
