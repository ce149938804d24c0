//! The options of a resolution.

use std::path::Path;

use provender_packages::cache::PackageCache;
use provender_packages::report::Reporter;

use crate::roots::DependencyScope;

/// How a command resolves its root modules.
#[derive(Clone, Copy)]
pub struct ResolveOptions<'r> {
    /// The verb in "cannot VERB module `KEY`".
    pub verb: &'static str,
    /// With only providers in scope, all modules have to be installed, and none is fetched.
    pub scope: DependencyScope,
    pub files: ModuleReadMode,
    pub cache: Option<&'r PackageCache>,
    pub reporter: &'r dyn Reporter,
    /// How many requests and packages are in progress at once.
    pub jobs: usize,
    /// The directory for module packages that are read.
    pub temp_dir: &'r Path,
}

/// Where the files of modules are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleReadMode {
    /// Read each module from its package, so that every call gets an entry for the module lock.
    Packages,
    /// Like `Packages`, but skip a call that keeps its lock entry. `install` reads that module
    /// afterwards.
    ChangedPackages,
    /// Like `Packages`, but a call without a lock entry is read where it is installed, which needs
    /// no request. For commands that only print.
    PackagesOrInstalled,
    /// Read each module from its package, and ignore installed modules, which a pull request could
    /// forge (promise 3). A locked package that is not available is a failure, even offline.
    Published,
    /// Read each module from a mirror. A package that is not available is a failure, even offline.
    Mirrored,
}

impl ModuleReadMode {
    /// Whether the result may stand for lock files that have moved to the other tool. A mirror for
    /// that tool and a printed tree only borrow the locked versions.
    pub(super) fn may_move_locks(self) -> bool {
        match self {
            Self::Packages | Self::ChangedPackages | Self::Published => true,
            Self::PackagesOrInstalled | Self::Mirrored => false,
        }
    }
}
