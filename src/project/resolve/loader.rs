//! Where a resolution gets the files of modules.

use std::path::Path;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

use provender_packages::cache::PackageCache;
use provender_packages::module::{
    CachedModuleFetcher, FetchedModulePackage, ModuleInstallError, ModuleJob, ModuleResolver,
    OfflineVersions, ResolvedModuleJob, ScratchDir, fetch_each,
};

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

/// The package of a call. `None` if the loader lacks it and was told not to fetch it, or if
/// another call reports why it has failed.
pub type LoadedPackage = Result<Option<FetchedModulePackage>, ModuleInstallError>;

/// Supplies the module packages that a resolution reads.
///
/// The resolution selects the versions and checks each package against its lock entry, so a loader
/// only obtains files. Commands on root modules use [`CachedPackageLoader`]. `mirror` has a loader
/// that also stores each package, so that no package is downloaded twice.
pub trait PackageLoader {
    /// Lists the versions of modules, and has the release policy.
    fn resolver(&self) -> &ModuleResolver;

    /// The versions to select from if the resolver is offline.
    fn offline_versions(&self) -> OfflineVersions<'_>;

    /// See `ModuleVisitor::fetcher`.
    fn fetcher(&self) -> Option<&CachedModuleFetcher<'_>> {
        None
    }

    /// The directory that holds the supplied packages.
    fn scratch(&self) -> &ScratchDir;

    /// Returns a result for each of `calls`, which all need the same package.
    fn load(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> LocalBoxFuture<'_, Vec<(ModuleJob, LoadedPackage)>>;
}

/// Supplies packages as `install` gets them: from the cache, or else from the resolver's sources.
pub struct CachedPackageLoader<'s> {
    pub(super) fetcher: CachedModuleFetcher<'s>,
    scratch: ScratchDir,
    jobs: usize,
}

impl<'s> CachedPackageLoader<'s> {
    /// Creates a loader whose downloads go to `temp_dir`, and stay there until it is dropped.
    pub fn new(
        resolver: &'s ModuleResolver,
        cache: Option<&PackageCache>,
        temp_dir: &Path,
        jobs: usize,
    ) -> Self {
        let fetcher = CachedModuleFetcher::new(resolver, cache);
        Self { fetcher, scratch: ScratchDir::new(temp_dir), jobs }
    }
}

impl PackageLoader for CachedPackageLoader<'_> {
    fn resolver(&self) -> &ModuleResolver {
        self.fetcher.resolver()
    }

    fn offline_versions(&self) -> OfflineVersions<'_> {
        self.fetcher.offline_versions()
    }

    fn fetcher(&self) -> Option<&CachedModuleFetcher<'_>> {
        Some(&self.fetcher)
    }

    fn scratch(&self) -> &ScratchDir {
        &self.scratch
    }

    fn load(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> LocalBoxFuture<'_, Vec<(ModuleJob, LoadedPackage)>> {
        let fetch = async |call: &ResolvedModuleJob| {
            self.fetcher.fetch(call, &self.scratch).await.map(Some)
        };
        fetch_each(calls, self.jobs, fetch).boxed_local()
    }
}
