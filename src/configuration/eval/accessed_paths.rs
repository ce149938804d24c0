//! The files on which the values of expressions depend.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

/// The paths that expressions have read or tested, whether they exist or not. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct AccessedPaths(Arc<Mutex<BTreeSet<PathBuf>>>);

impl AccessedPaths {
    pub(super) fn insert(&self, path: PathBuf) {
        self.0.lock().insert(path);
    }

    pub(crate) fn paths(&self) -> BTreeSet<PathBuf> {
        self.0.lock().clone()
    }
}

impl PartialEq for AccessedPaths {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for AccessedPaths {}
