//! Reads lock files that are compared with a mirror or with registries, and collects the locks of
//! each package.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::address::Platform;
use crate::document::{PackageId, ProviderLock};
use crate::failure::Diagnostic;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::verify::evidence::{NamedLock, invented_hashes};
use crate::ops::verify::lock_file::LockUnderTest;
use crate::ops::{Finding, LockSite};
use crate::store::MirrorStore;

#[derive(Debug, Clone)]
pub struct VerifyLocksRequest {
    pub locks: Vec<LockSite>,
    /// The platforms for which each locked provider has to be available.
    pub platforms: BTreeSet<Platform>,
    /// How many packages are processed at once.
    pub jobs: usize,
}

#[derive(Debug, Clone)]
pub enum MirrorPlace {
    Directory(MirrorStore),
    /// A network mirror, whose packages have to be downloaded.
    Network {
        /// Directory for temporary files.
        scratch: PathBuf,
    },
}

pub(in crate::ops) struct ReadLocks {
    pub(in crate::ops) locks: Vec<LockUnderTest>,
    pub(in crate::ops) findings: Vec<Finding>,
    pub(in crate::ops) failures: Vec<Diagnostic>,
}

/// The locks of a package, each with its lock file.
pub(in crate::ops) type LocksOf<'l> = Vec<(&'l LockUnderTest, &'l ProviderLock)>;

impl ReadLocks {
    pub(in crate::ops) fn of(request: &VerifyLocksRequest) -> Self {
        let (mut locks, mut findings, mut failures) = (Vec::new(), Vec::new(), Vec::new());
        for site in &request.locks {
            match LockUnderTest::read(site) {
                Ok(lock) => {
                    findings.extend(lock.findings.iter().cloned().chain(lock.suspicions()));
                    locks.push(lock);
                }
                Err(error) => failures.push(error),
            }
        }
        Self { locks, findings, failures }
    }

    /// Locked hashes that the records in a mirror directory disprove.
    pub(in crate::ops) async fn invented_hashes(&self, place: &MirrorPlace) -> Vec<Finding> {
        let MirrorPlace::Directory(store) = place else {
            return Vec::new();
        };
        let named = |lock: &LockUnderTest| {
            let providers = lock.locks.iter().flat_map(|locks| &locks.providers);
            let name = lock.site.name.clone();
            let named = providers.map(|(addr, lock)| (name.clone(), addr.clone(), lock.clone()));
            named.collect::<Vec<NamedLock>>()
        };
        let locks: Vec<NamedLock> = self.locks.iter().flat_map(named).collect();
        let store = store.clone();
        on_blocking_pool(move || invented_hashes(&store, &locks)).await
    }

    /// Every locked package, with its locks.
    pub(in crate::ops) fn wanted(
        &self,
        platforms: &BTreeSet<Platform>,
    ) -> BTreeMap<PackageId, LocksOf<'_>> {
        let mut wanted: BTreeMap<PackageId, LocksOf<'_>> = BTreeMap::new();
        for lock in &self.locks {
            for (id, locked) in lock.packages(platforms) {
                wanted.entry(id).or_default().push((lock, locked));
            }
        }
        wanted
    }
}
