//! A temporary directory for module packages that are read but not installed.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::OnceCell;

use provender_configuration::{ModuleWalk, PACKAGE_PLACEHOLDER};
use provender_foundation::fs::{self, ConfinedPath, DiskError, TempDir};
use provender_foundation::task::run_blocking;

/// A temporary directory, which is created when it is first needed and exists as long as this
/// value.
pub struct ScratchDir {
    parent: ConfinedPath,
    dir: OnceCell<TempDir>,
    /// The number of paths handed out.
    count: AtomicUsize,
    /// The directories of packages that are read directly from the cache, for `display_path`.
    cached: Mutex<HashSet<PathBuf>>,
}

impl ScratchDir {
    /// Chooses `parent` as the location. Creates nothing yet.
    pub fn new(parent: &Path) -> Self {
        let parent = ConfinedPath::new(parent);
        Self { parent, dir: OnceCell::new(), count: AtomicUsize::new(0), cached: Mutex::default() }
    }

    /// A new path for a package. The caller creates the directory.
    pub async fn next_path(&self) -> Result<ConfinedPath, DiskError> {
        let parent = self.parent.clone();
        let make = || {
            run_blocking(move || {
                fs::create_dir_all(&parent)?;
                TempDir::create_private_in(&parent)
            })
        };
        let dir = self.dir.get_or_try_init(make).await?;

        let index = self.count.fetch_add(1, Ordering::Relaxed);
        Ok(dir.path().join(index.to_string()))
    }

    /// Deletes the package that contains `path`, if it is in this directory. Files that cannot be
    /// deleted now are deleted with the directory.
    pub async fn discard_package(&self, path: &Path) {
        let Some(dir) = self.dir.get().map(TempDir::path) else { return };
        let Ok(relative) = path.strip_prefix(dir.unchecked()) else { return };
        let Some(name) = relative.iter().next() else { return };

        let package = dir.join(name);
        if let Err(error) = run_blocking(move || fs::remove_dir_all(&package)).await {
            tracing::info!("{error}");
        }
    }

    /// Registers the cached package in `dir`, so that messages show its path as `<package>`.
    pub(crate) fn add_cached_package(&self, dir: &Path) {
        self.cached.lock().insert(dir.to_owned());
    }

    /// Rewrites the temporary paths in the failures of a walk, since they are deleted before the
    /// user reads the message.
    pub fn redact_paths(&self, walk: &mut ModuleWalk) {
        walk.failures
            .iter_mut()
            .for_each(|failure| failure.map_paths(|path| self.display_path(path)));
    }

    /// The path for messages: `<package>/…` if it is in a package.
    pub fn display_path(&self, path: &Path) -> PathBuf {
        let cached = path.ancestors().find(|dir| self.cached.lock().contains(*dir));
        if let Some(relative) = cached.and_then(|dir| path.strip_prefix(dir).ok()) {
            return Path::new(PACKAGE_PLACEHOLDER).iter().chain(relative).collect();
        }

        match self.dir.get().and_then(|dir| path.strip_prefix(dir.path().unchecked()).ok()) {
            Some(relative) => {
                Path::new(PACKAGE_PLACEHOLDER).iter().chain(relative.iter().skip(1)).collect()
            }
            None => path.to_owned(),
        }
    }
}
