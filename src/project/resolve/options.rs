//! The options of a resolution.

use std::path::Path;

use provender_packages::cache::PackageCache;
use provender_packages::report::Reporter;

use crate::roots::DependencyScope;

/// How a command resolves its root modules.
#[derive(Clone, Copy)]
pub(crate) struct ResolveOptions<'r> {
    /// The verb in "cannot VERB module `KEY`".
    pub(crate) verb: &'static str,
    /// With only providers in scope, all modules have to be installed, and none is fetched.
    pub(crate) scope: DependencyScope,
    pub(crate) files: ModuleFiles,
    pub(crate) cache: Option<&'r PackageCache>,
    pub(crate) reporter: &'r dyn Reporter,
    /// How many requests and packages are in progress at once.
    pub(crate) jobs: usize,
    /// The directory for module packages that are read.
    pub(crate) temp_dir: &'r Path,
}

/// Where the files of modules are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleFiles {
    /// In their packages, so that every call gets an entry for the module lock.
    Packages,
    /// The same, but a call that keeps its lock entry is not read. `install` reads it afterwards.
    ChangedPackages,
    /// Like `Packages`, but a call without a lock entry is read where it is installed, which needs no
    /// request. For commands that only print.
    PackagesOrInstalled,
    /// In their packages, without looking at anything that is installed (promise 3). A locked
    /// package that is not available is a failure, even offline.
    Published,
    /// In the packages of a mirror. One that is not available is a failure, even offline.
    Mirrored,
}
