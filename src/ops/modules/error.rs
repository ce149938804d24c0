//! Why a module could not be installed.

use std::fmt;

use crate::address::ModuleAddr;
use crate::config::OpenCall;
use crate::disk::DiskError;
use crate::document::{LockedModule, MODULE_LOCK_NAME, RefusedRelease};
use crate::failure::{Classification, Classify, ExitCode};
use crate::ops::error::without_date;
use crate::ops::{ModuleMismatch, ModuleOrigins, OpError, OtherDirectory};
use crate::package::{DirectoryHashError, ModuleFilesError};
use crate::registry::ModuleRegistryError;
use crate::source::ModuleFetchError;
use crate::version::{ModuleConstraints, ModuleVersion};

#[derive(Debug, thiserror::Error)]
pub enum ModuleInstallError {
    #[error(transparent)]
    Registry(#[from] ModuleRegistryError),
    /// Needed for the minimum age.
    #[error("cannot find out when version {version} was released")]
    ReleaseDate {
        version: Box<ModuleVersion>,
        #[source]
        source: Box<ModuleRegistryError>,
    },
    #[error("{}", no_matching_version(addr, constraints, newest.as_ref()))]
    NoMatchingVersion {
        addr: Box<ModuleAddr>,
        constraints: ModuleConstraints,
        /// The newest version, whatever the constraints are.
        newest: Option<ModuleVersion>,
    },
    #[error(transparent)]
    Refused(#[from] Box<RefusedRelease>),
    #[error(transparent)]
    Fetch(#[from] ModuleFetchError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Files(#[from] ModuleFilesError),
    #[error(transparent)]
    LockMismatch(#[from] Box<ModuleMismatch>),
    #[error(transparent)]
    OtherDirectory(#[from] Box<OtherDirectory>),
    /// From `--locked`.
    #[error("{gap}")]
    NotLocked { gap: ModuleLockGap },
    #[error("cannot compare its files with the module lock")]
    Hash(#[from] DirectoryHashError),
    /// Another call needs the same package and could not get it.
    #[error("its package could not be installed for module `{0}` either")]
    SamePackage(String),
}

/// Why a module lock does not cover a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleLockGap {
    /// The call has no entry.
    Absent,
    /// The entry is for another source, or for a version that the call does not allow.
    Other(Box<LockedModule>),
    /// The entry does not identify the package.
    Incomplete,
}

impl ModuleInstallError {
    /// The error of a command for the call.
    pub(in crate::ops) fn of_call(
        self,
        verb: &'static str,
        call: &OpenCall,
        origins: &ModuleOrigins,
    ) -> OpError {
        let (key, place) = (call.key.to_string(), call.place.clone());
        let is_behind_mirror = origins.is_behind_mirror;
        OpError::Module { verb, key, place, is_behind_mirror, source: Box::new(self) }
    }

    /// Whether the only cause is `--offline`.
    pub(in crate::ops) fn is_offline(&self) -> bool {
        matches!(self, Self::Fetch(ModuleFetchError::Offline))
    }

    /// Whether other calls of the same package would fail, too. A package that does not match the
    /// lock entry of one call may match that of another.
    pub(in crate::ops) fn is_about_package(&self) -> bool {
        match self {
            Self::Fetch(source) => !(self.is_offline() || source.is_about_subdir()),
            Self::Registry(_) | Self::Disk(_) | Self::Files(_) => true,
            Self::NoMatchingVersion { .. }
            | Self::ReleaseDate { .. }
            | Self::Refused(_)
            | Self::LockMismatch(_)
            | Self::OtherDirectory(_)
            | Self::NotLocked { .. }
            | Self::Hash(_)
            | Self::SamePackage(_) => false,
        }
    }
}

impl Classify for ModuleInstallError {
    fn classify(&self) -> Classification {
        match self {
            Self::Registry(source) => source.classify(),
            Self::ReleaseDate { source, .. } => without_date(source.classify()),
            Self::NoMatchingVersion { addr, newest: None, .. } => ExitCode::NotFound.hint(format!(
                "check the address, because some registries list no versions for an unknown module; run `provender versions {addr}` to list prereleases"
            )),
            Self::NoMatchingVersion { addr, .. } => ExitCode::NotFound
                .hint(format!("run `provender versions {addr}` to list the available versions")),
            Self::Refused(source) => source.classify(),
            Self::Fetch(source) => source.classify(),
            Self::Disk(source) => source.classify(),
            Self::Files(source) => source.classify(),
            Self::LockMismatch(mismatch) => ExitCode::Verification.hint(mismatch_hint(mismatch)),
            Self::OtherDirectory(_) => ExitCode::Verification.hint(CHANGED),
            Self::NotLocked { .. } => {
                ExitCode::Difference.hint("run `provender lock`, then commit the file")
            }
            Self::Hash(source) => source.classify(),
            Self::SamePackage(_) => ExitCode::Local.into(),
        }
    }
}

impl fmt::Display for ModuleLockGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{MODULE_LOCK_NAME}` ")?;
        match self {
            Self::Absent => f.write_str("has no entry for it, and `--locked` requires one"),
            Self::Other(locked) => {
                write!(f, "locks it from `{}`", locked.source)?;
                if let Some(version) = &locked.version {
                    write!(f, " {version}")?;
                }
                if !locked.directory.is_whole() {
                    write!(f, " in the directory `{}`", locked.directory)?;
                }
                f.write_str(", which does not match the call")
            }
            Self::Incomplete => {
                f.write_str("locks it without the `commit` or `archive` of its package")
            }
        }
    }
}

/// The hint for a package that has changed.
const CHANGED: &str = "ask the publisher why it changed; if the change is legitimate, run `provender lock --upgrade` to lock it again";

fn mismatch_hint(mismatch: &ModuleMismatch) -> String {
    match &mismatch.identity {
        Some(_) => CHANGED,
        None => "find out who changed the files; `provender verify --fix` installs the locked files again",
    }
    .to_owned()
}

fn no_matching_version(
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
    newest: Option<&ModuleVersion>,
) -> String {
    match newest {
        None => format!("the registry has no versions of module `{addr}`"),
        Some(newest) => {
            format!("no version of module `{addr}` matches `{constraints}`; the newest is {newest}")
        }
    }
}
