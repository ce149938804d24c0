//! Packages that one run installs for several root modules of a repository. The first copy comes from
//! the package cache, and the others are hard links to it: they belong together, as with the plugin
//! cache of `terraform` and `tofu`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::document::PackageId;
use crate::hash::PackageHash;

/// The packages that were installed for the root modules of a repository, each with its hash and
/// directory. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Siblings(Arc<Mutex<BTreeMap<PackageId, (PackageHash, PathBuf)>>>);

impl Siblings {
    /// The directory with these files, if another root module has them.
    pub(super) fn dir(&self, id: &PackageId, h1: &PackageHash) -> Option<PathBuf> {
        let known = self.0.lock();
        known.get(id).filter(|(hash, _)| hash == h1).map(|(_, dir)| dir.clone())
    }

    pub(super) fn add(&self, id: PackageId, h1: PackageHash, dir: PathBuf) {
        self.0.lock().insert(id, (h1, dir));
    }
}
