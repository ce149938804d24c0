//! Reads lock files that are compared with a mirror or with registries, and collects the locks of
//! each package.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::address::{PackageId, Platform};
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::lockfile::ProviderLock;
use crate::mirror::{MirrorStore, NamedLock, find_unpublished_hashes};
use crate::project::verify::lock_file::{LockFileLocation, ParsedLockFile};
use crate::report::Finding;

#[derive(Debug, Clone)]
pub(crate) struct VerifyLocksRequest {
    pub locks: Vec<LockFileLocation>,
    /// The platforms for which each locked provider has to be available.
    pub platforms: BTreeSet<Platform>,
    /// How many packages are processed at once.
    pub jobs: usize,
}

#[derive(Debug, Clone)]
pub(crate) enum MirrorToVerify {
    Directory(MirrorStore),
    /// A network mirror, whose packages have to be downloaded.
    Network {
        /// Directory for temporary files.
        temp_dir: PathBuf,
    },
}

pub(crate) struct LockFileSet {
    pub(crate) locks: Vec<ParsedLockFile>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) failures: Vec<Diagnostic>,
}

/// The locks of a package, each with its lock file.
pub(crate) type PackageLocks<'l> = Vec<(&'l ParsedLockFile, &'l ProviderLock)>;

impl LockFileSet {
    pub(crate) fn read(request: &VerifyLocksRequest) -> Self {
        let (mut locks, mut findings, mut failures) = (Vec::new(), Vec::new(), Vec::new());
        for location in &request.locks {
            match ParsedLockFile::read(location) {
                Ok(lock) => {
                    findings.extend(lock.findings.iter().cloned().chain(lock.lint()));
                    locks.push(lock);
                }
                Err(error) => failures.push(error),
            }
        }
        Self { locks, findings, failures }
    }

    /// Locked hashes that the records in a mirror directory disprove.
    pub(crate) async fn find_unpublished_hashes(&self, mirror: &MirrorToVerify) -> Vec<Finding> {
        let MirrorToVerify::Directory(store) = mirror else {
            return Vec::new();
        };
        let named_locks = |lock: &ParsedLockFile| {
            let providers = lock.locks.iter().flat_map(|locks| &locks.providers);
            let name = lock.location.name.clone();
            let entries = providers.map(|(addr, lock)| (name.clone(), addr.clone(), lock.clone()));
            entries.collect::<Vec<NamedLock>>()
        };
        let locks: Vec<NamedLock> = self.locks.iter().flat_map(named_locks).collect();
        let store = store.clone();
        run_blocking(move || find_unpublished_hashes(&store, &locks)).await
    }

    /// Every locked package, with its locks.
    pub(crate) fn locked_packages(
        &self,
        platforms: &BTreeSet<Platform>,
    ) -> BTreeMap<PackageId, PackageLocks<'_>> {
        let mut packages: BTreeMap<PackageId, PackageLocks<'_>> = BTreeMap::new();
        for lock in &self.locks {
            for (id, locked) in lock.packages(platforms) {
                packages.entry(id).or_default().push((lock, locked));
            }
        }
        packages
    }
}
