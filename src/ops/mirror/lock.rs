//! Waits for exclusive write access to a mirror.

use std::fmt::Display;

use crate::disk::{self, FileLock, RootedPath};
use crate::failure::with_causes;
use crate::ops::Reporter;
use crate::ops::blocking::run_blocking;
use crate::store::{MirrorError, MirrorLock, MirrorPause, MirrorStore};

/// Waits until no other process changes documents of the mirror. Dropping the future stops the
/// wait.
pub(in crate::ops) async fn lock_mirror(
    store: &MirrorStore,
    reporter: &dyn Reporter,
) -> Result<MirrorLock, MirrorError> {
    let root = store.root();
    let ask = || {
        let asked = store.clone();
        move || asked.try_lock()
    };
    wait_for(ask, &root.display(), reporter).await
}

/// Waits until no run of another process changes the mirror. Returns `None` if none ever did.
pub async fn pause_mirror(store: &MirrorStore, reporter: &dyn Reporter) -> Option<MirrorPause> {
    if !store.has_lock_file() {
        return None;
    }
    let ask = || {
        let asked = store.clone();
        move || asked.try_pause()
    };
    let pause = wait_for(ask, &store.root().display(), reporter).await;
    pause.inspect_err(|error| tracing::info!("{}", with_causes(error))).ok()
}

/// Waits until no other process holds the lock file `path` of the mirror in `root`.
pub(in crate::ops) async fn lock_file(
    path: &RootedPath,
    root: &impl Display,
    reporter: &dyn Reporter,
) -> Result<FileLock, MirrorError> {
    let parent = path.parent_dir().unwrap_or_else(|| path.clone());
    run_blocking(move || disk::create_dir_all(&parent)).await?;
    let ask = || {
        let path = path.to_owned();
        move || Ok(FileLock::try_exclusive(&path)?)
    };
    wait_for(ask, root, reporter).await
}

async fn wait_for<T, F>(
    ask: impl Fn() -> F,
    root: &impl Display,
    reporter: &dyn Reporter,
) -> Result<T, MirrorError>
where
    T: Send + 'static,
    F: FnOnce() -> Result<Option<T>, MirrorError> + Send + 'static,
{
    let tell =
        || reporter.note(&format!("waiting for another process that is writing to `{root}`"));
    disk::poll_until_ready(ask, tell).await
}
