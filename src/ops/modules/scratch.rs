//! A place for packages that are only read.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::OnceCell;

use crate::config::ModuleWalk;
use crate::disk::{self, DiskError, RootedPath, TempDir};
use crate::ops::blocking::on_blocking_pool;

/// A temporary directory, which is created when it is first needed and exists as long as this value.
pub(in crate::ops) struct Scratch {
    parent: RootedPath,
    dir: OnceCell<TempDir>,
    /// How many packages have a place in it.
    count: AtomicUsize,
}

impl Scratch {
    pub(in crate::ops) fn new(parent: &Path) -> Self {
        let parent = RootedPath::new(parent);
        Self { parent, dir: OnceCell::new(), count: AtomicUsize::new(0) }
    }

    /// A path for a package. There is nothing yet.
    pub(in crate::ops) async fn place(&self) -> Result<RootedPath, DiskError> {
        let parent = self.parent.clone();
        let make = || {
            on_blocking_pool(move || {
                disk::create_dir_all(&parent)?;
                TempDir::create_private_in(&parent)
            })
        };
        let dir = self.dir.get_or_try_init(make).await?;
        let number = self.count.fetch_add(1, Ordering::Relaxed);
        Ok(dir.path().join(number.to_string()))
    }

    /// Keeps temporary paths out of the failures of a walk. They are gone when the user reads about them.
    pub(in crate::ops) fn hide_in(&self, walk: &mut ModuleWalk) {
        walk.failures.iter_mut().for_each(|failure| failure.rename_paths(|path| self.shown(path)));
    }

    /// The path for messages: `<package>/…` for what is here.
    pub(in crate::ops) fn shown(&self, path: &Path) -> PathBuf {
        match self.dir.get().and_then(|dir| path.strip_prefix(dir.path().unchecked()).ok()) {
            Some(below) => Path::new("<package>").iter().chain(below.iter().skip(1)).collect(),
            None => path.to_owned(),
        }
    }
}
