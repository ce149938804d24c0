//! Access to the blocking pool, for everything that computes or waits for a disk.

use std::sync::LazyLock;
use std::thread::available_parallelism;

use tokio::sync::Semaphore;

use crate::fs::blocking::run_blocking;

/// The number of packages that are unpacked or hashed at once. A few more than processors, since some
/// wait for the disk.
static CPU_PERMITS: LazyLock<Semaphore> = LazyLock::new(|| {
    let processors = available_parallelism().map_or(1, Into::into);
    Semaphore::new(processors.max(4))
});

/// Runs work on the contents of a package. Many downloads can finish together, so this work has a limit
/// of its own, and memory is bounded by it.
pub(crate) async fn run_cpu_bound<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    // The semaphore is never closed.
    let _permit = CPU_PERMITS.acquire().await;
    run_blocking(work).await
}
