//! Access to the blocking pool for everything on higher floors that computes or waits for a disk.

use tokio::task::spawn_blocking;
use tracing::Span;

/// Runs `work` on the blocking pool, in the current span. A panic in it is passed on: it is a bug, and hiding it would
/// produce a wrong result.
pub(crate) async fn run_blocking<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    let span = Span::current();
    match spawn_blocking(move || span.in_scope(work)).await {
        Ok(result) => result,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // The pool only cancels work while the process is shutting down.
            Err(_) => std::future::pending().await,
        },
    }
}
