//! The files on which the values of expressions depend.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

/// The paths that expressions have read or tested, whether they exist or not. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct AccessLog(Arc<Mutex<BTreeSet<PathBuf>>>);

impl AccessLog {
    pub(super) fn insert(&self, path: PathBuf) {
        self.0.lock().insert(path);
    }

    pub(crate) fn paths(&self) -> BTreeSet<PathBuf> {
        self.0.lock().clone()
    }
}

impl PartialEq for AccessLog {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for AccessLog {}
