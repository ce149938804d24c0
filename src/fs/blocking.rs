//! Runs file I/O and CPU-bound work on Tokio's blocking pool.

use std::any::Any;
use std::sync::LazyLock;
use std::thread::available_parallelism;

use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tracing::Span;

/// Runs `work` on the blocking pool, in the current span. A panic in it is passed on: it is a bug,
/// and hiding it would produce a wrong result.
pub(crate) async fn run_blocking<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    let result = run_erased(Box::new(move || Box::new(work()))).await;
    *result.downcast().expect("it is what `work` has returned")
}

/// Not generic, because the compiler would otherwise generate Tokio's task code for each of our
/// 150 callers.
async fn run_erased(work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>) -> Box<dyn Any + Send> {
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

/// The number of packages that are unpacked or hashed at once. A few more than processors, since
/// some wait for the disk.
static CPU_PERMITS: LazyLock<Semaphore> = LazyLock::new(|| {
    let processors = available_parallelism().map_or(1, Into::into);
    Semaphore::new(processors.max(4))
});

/// Like [`run_blocking`], but with limited concurrency, for unpacking and hashing packages. This
/// bounds memory when many downloads finish together.
pub(crate) async fn run_cpu_bound<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    // The semaphore is never closed.
    let _permit = CPU_PERMITS.acquire().await;
    run_blocking(work).await
}
