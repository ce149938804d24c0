//! [`Reloadable`]: settings that are reloaded when their files change, such as the certificate.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::stream::{self, BoxStream, StreamExt as _};
use parking_lot::{Mutex, RwLock};
use tokio::task::JoinSet;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::run_blocking;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A value that is read from files. It stays unchanged while they are invalid. Clones share it.
pub(crate) struct Reloadable<T>(Arc<Shared<T>>);

struct Shared<T> {
    name: &'static str,
    paths: Vec<PathBuf>,
    read: Box<dyn Fn() -> Result<T, Diagnostic> + Send + Sync>,
    value: RwLock<Arc<T>>,
    /// The state of the files that `value` is from; `None` after a reload has failed.
    loaded: Mutex<Option<Vec<Option<FileState>>>>,
}

impl<T: Send + Sync + 'static> Reloadable<T> {
    /// Loads the first value with `read`, which reads `paths`. `name` names the value in the log.
    pub(crate) fn load(
        name: &'static str,
        paths: Vec<PathBuf>,
        read: impl Fn() -> Result<T, Diagnostic> + Send + Sync + 'static,
    ) -> Result<Self, Diagnostic> {
        let loaded = Mutex::new(Some(file_states(&paths)));
        let value = RwLock::new(Arc::new(read()?));

        Ok(Self(Arc::new(Shared { name, paths, read: Box::new(read), value, loaded })))
    }

    pub(crate) fn current(&self) -> Arc<T> {
        Arc::clone(&self.0.value.read())
    }

    /// The name of the value, while its files are invalid.
    pub(super) fn name_if_stale(&self) -> Option<&'static str> {
        self.0.loaded.lock().is_none().then_some(self.0.name)
    }

    /// Starts a task that reloads the value when a file changes and on SIGHUP, and then calls
    /// `on_reload`. A failed reload is retried, since its cause may be transient.
    pub(super) fn watch(&self, tasks: &mut JoinSet<()>, on_reload: impl Fn() + Send + 'static) {
        if self.0.paths.is_empty() {
            return;
        }

        let watched = self.clone();
        let mut hangups = hangups();
        tasks.spawn(async move {
            let mut previous = Vec::new();
            loop {
                let is_requested = tokio::select! {
                    Some(()) = hangups.next() => true,
                    () = tokio::time::sleep(POLL_INTERVAL) => false,
                };

                let shared = Arc::clone(&watched.0);
                let current = run_blocking(move || file_states(&shared.paths)).await;
                let has_changed = watched.0.loaded.lock().as_ref() != Some(&current);
                // A file that is being written may be valid and still incomplete.
                let is_stable = current == previous;
                previous.clone_from(&current);

                if (is_requested || (has_changed && is_stable)) && watched.reload(current).await {
                    on_reload();
                    tracing::info!("reloaded the {}", watched.0.name);
                }
            }
        });
    }

    /// Reads the files again. Returns whether they were valid.
    async fn reload(&self, file_states: Vec<Option<FileState>>) -> bool {
        let shared = Arc::clone(&self.0);

        match run_blocking(move || (shared.read)()).await {
            Ok(value) => {
                *self.0.value.write() = Arc::new(value);
                *self.0.loaded.lock() = Some(file_states);
                true
            }
            Err(error) => {
                *self.0.loaded.lock() = None;
                tracing::warn!("keeping the old {}: {}", self.0.name, with_causes(&error));
                false
            }
        }
    }
}

impl<T> Clone for Reloadable<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> fmt::Debug for Reloadable<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reloadable").field("paths", &self.0.paths).finish_non_exhaustive()
    }
}

/// The metadata that changes with a file's content.
#[derive(Debug, Clone, PartialEq, Eq)]
struct FileState {
    len: u64,
    modified: SystemTime,
    /// The inode and its `ctime`. Some tools give all files the same modification time.
    #[cfg(unix)]
    inode: (u64, i64, i64),
}

impl FileState {
    /// `None` unless `path` leads to a file. Follows symlinks, which certbot and Kubernetes swap.
    fn read(path: &Path) -> Option<Self> {
        #[cfg(unix)]
        use std::os::unix::fs::MetadataExt as _;

        let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
        Some(Self {
            len: metadata.len(),
            modified: metadata.modified().ok()?,
            #[cfg(unix)]
            inode: (metadata.ino(), metadata.ctime(), metadata.ctime_nsec()),
        })
    }
}

fn file_states(paths: &[PathBuf]) -> Vec<Option<FileState>> {
    paths.iter().map(|path| FileState::read(path)).collect()
}

/// Yields for each SIGHUP after this call.
fn hangups() -> BoxStream<'static, ()> {
    #[cfg(unix)]
    match tokio::signal::unix::signal(tokio::signal::unix::SignalKind::hangup()) {
        Ok(mut signal) => return stream::poll_fn(move |context| signal.poll_recv(context)).boxed(),
        Err(error) => tracing::warn!("cannot wait for SIGHUP: {error}"),
    }

    stream::pending().boxed()
}
