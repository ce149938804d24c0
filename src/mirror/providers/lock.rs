//! Waits for exclusive write access to a mirror.

use std::fmt::Display;

use crate::diagnostic::with_causes;
use crate::fs;
use crate::fs::{FileLock, RootedPath, run_blocking};
use crate::mirror::store::{MirrorError, MirrorLock, MirrorPause, MirrorStore};
use crate::report::Reporter;

/// Waits until no other process changes documents of the mirror. Dropping the future stops the
/// wait.
pub(crate) async fn lock_mirror(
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
pub(crate) async fn pause_mirror(
    store: &MirrorStore,
    reporter: &dyn Reporter,
) -> Option<MirrorPause> {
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
pub(crate) async fn lock_file(
    path: &RootedPath,
    root: &impl Display,
    reporter: &dyn Reporter,
) -> Result<FileLock, MirrorError> {
    let parent = path.parent_dir().unwrap_or_else(|| path.clone());
    run_blocking(move || fs::create_dir_all(&parent)).await?;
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
    fs::poll_until_ready(ask, tell).await
}
