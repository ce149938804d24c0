//! Packages that one run installs for several root modules of a repository. The first comes from
//! the package cache, and the others are hard links to it. So there is at most one copy, even if
//! the cache is on another file system.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::address::PackageId;
use provender_foundation::hash::PackageHash;

/// The packages that were installed for the root modules of a repository, each with its hash and
/// directory. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct HardlinkPool(Arc<Mutex<BTreeMap<PackageId, (PackageHash, PathBuf)>>>);

impl HardlinkPool {
    /// The directory in which another root module has package `id` with the hash `h1`, if any.
    pub(crate) fn find(&self, id: &PackageId, h1: &PackageHash) -> Option<PathBuf> {
        let packages = self.0.lock();
        packages.get(id).filter(|(hash, _)| hash == h1).map(|(_, dir)| dir.clone())
    }

    pub(crate) fn insert(&self, id: PackageId, h1: PackageHash, dir: PathBuf) {
        self.0.lock().insert(id, (h1, dir));
    }
}
