//! Where the lock files of a root module are.

use std::path::{Path, PathBuf};

use provender_foundation::fs::ConfinedPath;

use crate::lockfile::modules::MODULE_LOCK_NAME;
use crate::lockfile::providers::LOCK_FILE_NAME;

/// Both lock files of a root module. They are in its directory, except for some Terragrunt units.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockFiles {
    /// The dependency lock file.
    pub providers: LockFilePath,
    /// The module lock.
    pub modules: LockFilePath,
}

/// Where one lock file is read and written. None of these files has to exist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockFilePath {
    /// The lock file to read: `own`, or the file in the source directory of a Terragrunt unit.
    pub current: PathBuf,
    /// The root module's own lock file. New locks are only ever written to this path.
    pub own: ConfinedPath,
    pub owner: LockOwner,
    /// The lock file in a unit's directory, if it is only a copy of `current` for Terragrunt to
    /// read.
    pub copy: Option<PathBuf>,
}

/// The root module that maintains a lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockOwner {
    Itself,
    /// The Terragrunt unit uses the lock file of its source module. Once that file no longer covers
    /// the unit's requirements, the unit gets its own.
    Source,
    /// The Terragrunt unit always uses the lock file of its source module, because git ignores the
    /// unit's own lock file.
    OnlySource,
    /// The file has come with the remote source of a Terragrunt unit that has none of its own. Its
    /// author has chosen its tool, and not the team.
    RemoteSource,
}

impl LockFiles {
    /// The paths for a root module that keeps both lock files in `dir`.
    pub fn in_dir(dir: &ConfinedPath) -> Self {
        let path = |name| {
            let own = dir.join(name);
            let current = own.unchecked().to_owned();
            LockFilePath { current, own, owner: LockOwner::Itself, copy: None }
        };

        Self { providers: path(LOCK_FILE_NAME), modules: path(MODULE_LOCK_NAME) }
    }

    /// The provider lock file, then the module lock file.
    pub fn both(&self) -> [&LockFilePath; 2] {
        [&self.providers, &self.modules]
    }

    /// Whether the provider lock file or the module lock file exists.
    pub fn any_exists(&self) -> bool {
        self.both().into_iter().any(LockFilePath::exists)
    }
}

impl LockFilePath {
    /// Whether the file at [`Self::current`] exists.
    pub fn exists(&self) -> bool {
        self.current.exists()
    }

    /// The directory of the Terragrunt unit's source module, if that module owns the lock file.
    pub fn source_dir(&self) -> Option<&Path> {
        match self.owner {
            LockOwner::Itself | LockOwner::RemoteSource => None,
            LockOwner::Source | LockOwner::OnlySource => self.current.parent(),
        }
    }
}
