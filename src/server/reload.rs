//! [`Reloadable`]: settings that are reloaded when their files change, such as the certificate.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{self, BoxStream, StreamExt as _};
use parking_lot::{Mutex, RwLock};
use tokio::task::JoinSet;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::{FileFingerprint, canonicalize};
use provender_foundation::task::run_blocking;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A value that is read from files, and read again when they change.
///
/// Startup loads the certificate, the tokens, the secrets and the rules this way, and fails if a
/// file is invalid. Afterwards there is always a value: a failed reload keeps the old value, or
/// uses the [`Fallback`].
pub(crate) struct Reloadable<T> {
    name: &'static str,
    paths: Vec<PathBuf>,
    read: Box<dyn Fn() -> Result<T, Diagnostic> + Send + Sync>,
    /// Makes the value while the files are invalid. Without it, the old value stays.
    fallback: Option<Fallback<T>>,
    value: RwLock<Arc<T>>,
    last_read: Mutex<LastRead>,
}

/// Supplies a replacement for a value whose files have become invalid.
pub(crate) struct Fallback<T> {
    pub(crate) make: Box<dyn Fn() -> T + Send + Sync>,
    /// The effect of the replacement, for messages, e.g. `revoked the old signing secret`.
    pub(crate) effect: &'static str,
}

struct LastRead {
    files: Vec<Option<FileFingerprint>>,
    is_valid: bool,
}

/// Describes a setting that could not be reloaded, for the status on the home page.
pub(crate) struct StaleValue {
    pub(crate) name: &'static str,
    /// The effect of the setting's [`Fallback`]; `None` if the server still uses the old value.
    pub(crate) effect: Option<&'static str>,
}

impl<T: Send + Sync + 'static> Reloadable<T> {
    /// Loads the first value with `read`, which reads `paths`. `name` names the value in the log. A value
    /// that must not outlive a change of its files, such as a secret, needs a `fallback`.
    pub(crate) fn load(
        name: &'static str,
        paths: Vec<PathBuf>,
        read: impl Fn() -> Result<T, Diagnostic> + Send + Sync + 'static,
        fallback: Option<Fallback<T>>,
    ) -> Result<Arc<Self>, Diagnostic> {
        let last_read = Mutex::new(LastRead { files: file_states(&paths), is_valid: true });
        let value = RwLock::new(Arc::new(read()?));

        Ok(Arc::new(Self { name, paths, read: Box::new(read), fallback, value, last_read }))
    }

    pub(crate) fn current(&self) -> Arc<T> {
        Arc::clone(&self.value.read())
    }

    /// Describes the failed reload; `None` if the last read of the files succeeded.
    pub(super) fn stale(&self) -> Option<StaleValue> {
        let effect = self.fallback.as_ref().map(|fallback| fallback.effect);
        let stale = StaleValue { name: self.name, effect };
        (!self.last_read.lock().is_valid).then_some(stale)
    }

    /// Starts a task that reloads the value when a file changes and on SIGHUP, and then calls
    /// `on_reload`. A failed reload is retried, since its cause may be transient.
    pub(super) fn watch(
        self: &Arc<Self>,
        tasks: &mut JoinSet<()>,
        on_reload: impl Fn() + Clone + Send + 'static,
    ) {
        if self.paths.is_empty() {
            return;
        }

        let watched = Arc::clone(self);
        let mut hangups = hangups();
        tasks.spawn(async move {
            let mut previous = Vec::new();
            loop {
                let is_requested = tokio::select! {
                    Some(()) = hangups.next() => true,
                    () = tokio::time::sleep(POLL_INTERVAL) => false,
                };

                let shared = Arc::clone(&watched);
                let current = run_blocking(move || file_states(&shared.paths)).await;
                let has_changed =
                    watched.stale().is_some() || watched.last_read.lock().files != current;
                // Wait until two polls agree, because a half-written file may be valid but
                // incomplete.
                let is_stable = current == previous;
                previous.clone_from(&current);

                if is_requested || (has_changed && is_stable) {
                    let shared = Arc::clone(&watched);
                    let on_reload = on_reload.clone();
                    run_blocking(move || shared.reload(current, on_reload)).await;
                }
            }
        });
    }

    /// Reads the value again, with blocking I/O. `files` is the current metadata of its files.
    /// Calls `on_reload` before it logs a change, so that the change is in effect when it appears in the log.
    fn reload(&self, files: Vec<Option<FileFingerprint>>, on_reload: impl Fn()) {
        let result = (self.read)();
        let is_changed = self.last_read.lock().files != files;
        *self.last_read.lock() = LastRead { files, is_valid: result.is_ok() };

        let name = self.name;
        let replace = |value| {
            *self.value.write() = Arc::new(value);
            on_reload();
        };
        match (result, &self.fallback) {
            (Ok(value), _) => {
                replace(value);
                tracing::info!("reloaded the {name}");
            }
            (Err(error), Some(Fallback { make, effect })) if is_changed => {
                replace(make());
                tracing::warn!("{effect}: {}", with_causes(&error));
            }
            (Err(_), Some(_)) => {}
            (Err(error), None) => tracing::warn!("keeping the old {name}: {}", with_causes(&error)),
        }
    }
}

/// Follows symlinks, which certbot and Kubernetes swap. `None` for a path that leads to no file.
fn file_states(paths: &[PathBuf]) -> Vec<Option<FileFingerprint>> {
    paths.iter().map(|path| FileFingerprint::read(&canonicalize(path).ok()?).ok()).collect()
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
