//! Runs file I/O and CPU-bound work on Tokio's blocking pool.

use std::any::Any;
use std::sync::LazyLock;
use std::thread::available_parallelism;

use futures_util::{Stream, StreamExt, stream};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::task::spawn_blocking;
use tracing::Span;

use crate::task::waiting::WaitGuard;

/// Runs `work` on the blocking pool, in the current span. A panic in it is passed on: it is a bug,
/// and hiding it would produce a wrong result.
pub async fn run_blocking<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    start_blocking(work).await
}

/// Runs `work` on each item on the blocking pool, and yields the results in order. While the caller
/// handles one result, all cores work on the next few items.
pub fn read_ahead<T, R>(
    items: Vec<T>,
    work: impl Fn(T) -> R + Copy + Send + 'static,
) -> impl Stream<Item = R> + Unpin
where
    T: Send + 'static,
    R: Send + 'static,
{
    let started = stream::iter(items).map(move |item| start_blocking(move || work(item)));
    started.buffered(core_count() + 2)
}

/// Starts `work` at once, before the future is polled.
fn start_blocking<T, F>(work: F) -> impl Future<Output = T>
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    let task = start_erased(Box::new(move || Box::new(work())));
    async move { *task.await.downcast::<T>().expect("it is what `work` has returned") }
}

/// Starts boxed work on the blocking pool. It is not generic, because the compiler would otherwise
/// generate Tokio's task code for each of our 150 callers.
fn start_erased(
    work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>,
) -> impl Future<Output = Box<dyn Any + Send>> {
    let span = Span::current();
    let task = spawn_blocking(move || span.in_scope(work));

    async move {
        match task.await {
            Ok(result) => result,
            Err(error) => match error.try_into_panic() {
                Ok(panic) => std::panic::resume_unwind(panic),
                // The pool only cancels work while the process is shutting down.
                Err(_) => std::future::pending().await,
            },
        }
    }
}

/// The number of cores that this process may use. Asks the system once, since that reads files.
pub(crate) fn core_count() -> usize {
    static COUNT: LazyLock<usize> = LazyLock::new(|| available_parallelism().map_or(1, Into::into));
    *COUNT
}

/// Limits how many packages are unpacked or hashed at once: one per core, but at least four,
/// because some of the work waits for the disk.
static CPU_PERMITS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(core_count().max(4)));

/// The permit of [`run_cpu_bound`], for a thread that also waits for other things.
#[derive(Debug)]
pub(crate) struct CpuPermit {
    _permit: Option<SemaphorePermit<'static>>,
}

impl CpuPermit {
    /// Waits for a permit, blocking the current thread. A thread outside the Tokio runtime needs no
    /// permit.
    pub(crate) fn acquire_blocking() -> Self {
        let runtime = Handle::try_current().ok();
        Self { _permit: runtime.and_then(|runtime| runtime.block_on(CPU_PERMITS.acquire()).ok()) }
    }
}

/// Like [`run_blocking`], but with limited concurrency, for unpacking and hashing packages. This
/// bounds memory when many downloads finish together.
pub async fn run_cpu_bound<T, F>(work: F) -> T
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    // The semaphore is never closed.
    let _permit = CPU_PERMITS.acquire().await;
    let _waiting = WaitGuard::new("reading packages");
    run_blocking(work).await
}
