//! Runs work on other threads: file I/O and hashing on Tokio's blocking pool, and parsing on all
//! cores, with a stack that is large enough for its recursion.

use std::any::Any;
use std::cell::Cell;
use std::io;
use std::panic::resume_unwind;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{self, Scope, ScopedJoinHandle, available_parallelism};
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::task::spawn_blocking;
use tracing::Span;

use crate::task::waiting::WaitGuard;

/// Runs `work` on the blocking pool, in the current span. A panic in it is passed on: it is a bug,
/// and hiding it would produce a wrong result.
pub async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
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
fn start_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = T> {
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
fn core_count() -> usize {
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
pub async fn run_cpu_bound<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    // The semaphore is never closed.
    let _permit = CPU_PERMITS.acquire().await;
    let _waiting = WaitGuard::new("reading packages");
    run_blocking(work).await
}

/// The size of a large stack. The HCL reader allows `MAX_DEPTH` levels of nesting, and evaluation
/// recurses as deep. In an unoptimised build, this exceeds the default thread stack of 2 MiB.
const STACK_BYTES: usize = 32 << 20;

thread_local! {
/// Whether this thread was started with a stack of `STACK_BYTES`.
    static HAS_LARGE_STACK: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work` on a thread with a large stack and waits for it. Uses the current thread if its
/// stack is large enough. Panics are propagated.
///
/// Fails if the thread cannot be started.
pub fn with_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> io::Result<T> {
    if HAS_LARGE_STACK.get() {
        return Ok(work());
    }

    let mut result = None;
    run_on_new_thread(Box::new(|| result = Some(work())))?;
    Ok(result.unwrap_or_else(|| unreachable!("the thread has run `work`")))
}

/// Runs `work` on a new thread with a large stack, and waits for it. It is not generic, so that the
/// code that starts a thread is compiled once for all callers.
fn run_on_new_thread(work: Box<dyn FnOnce() + Send + '_>) -> io::Result<()> {
    thread::scope(|scope| {
        let worker = spawn_with_large_stack(scope, work)?;
        worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        Ok(())
    })
}

/// Lets all calls of [`with_large_stack`] in `work` share one thread. If the thread cannot be
/// started, `work` runs on the current thread, and those calls report the error.
pub fn share_large_stack<T: Send>(mut work: impl FnMut() -> T + Send) -> T {
    with_large_stack(&mut work).unwrap_or_else(|_| work())
}

/// Starts a thread with a stack that is large enough for [`with_large_stack`].
fn spawn_with_large_stack<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    work: impl FnOnce() -> T + Send + 'scope,
) -> io::Result<ScopedJoinHandle<'scope, T>> {
    let builder = thread::Builder::new().stack_size(STACK_BYTES);
    let span = Span::current();

    builder.spawn_scoped(scope, move || {
        HAS_LARGE_STACK.set(true);
        span.in_scope(work)
    })
}

/// The number of items that justify another thread. Starting a thread costs about as much as
/// reading one small module.
const MIN_ITEMS_PER_THREAD: usize = 4;

/// Runs `work` on all items, on large stacks, and returns the results in order. Uses fewer threads
/// if the system cannot start more. Blocks the thread.
pub fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let results: Vec<Mutex<Option<R>>> = items.iter().map(|_| Mutex::new(None)).collect();
    for_each_index(items.len(), &|index| *results[index].lock() = Some(work(&items[index])));

    results.into_iter().filter_map(Mutex::into_inner).collect()
}

/// Calls `work` once for each index below `count`. Not generic, so that it is compiled once.
fn for_each_index(count: usize, work: &(dyn Fn(usize) + Sync)) {
    if count == 0 {
        return;
    }

    let next = AtomicUsize::new(0);
    let take_items = || {
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            if index >= count {
                break;
            }
            work(index);
        }
    };

    let threads = core_count().min(count / MIN_ITEMS_PER_THREAD);
    thread::scope(|scope| {
        let others: Vec<_> =
            (1..threads).flat_map(|_| spawn_with_large_stack(scope, take_items)).collect();

        share_large_stack(take_items);
        for other in others {
            other.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
    });
}

/// The pause between attempts to take a lock. Polling is used because a blocking system call could
/// not be interrupted. The pause is short, because parallel units wait for each other's downloads.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The number of checks before the user is informed, which take about a second.
pub(crate) const POLLS_BEFORE_NOTICE: usize = 100;

/// Runs the closures that `poll` returns on the blocking pool, until one returns a value. Calls
/// `on_wait` once if that takes longer than a second. Dropping the future ends the wait.
///
/// Fails if a closure does. There is no timeout.
pub async fn poll_until_ready<T, E, L>(poll: impl Fn() -> L, on_wait: impl FnOnce()) -> Result<T, E>
where
    T: Send + 'static,
    E: Send + 'static,
    L: FnOnce() -> Result<Option<T>, E> + Send + 'static,
{
    let _waiting = WaitGuard::new("waiting for another process");
    for _ in 0..POLLS_BEFORE_NOTICE {
        if let Some(value) = run_blocking(poll()).await? {
            return Ok(value);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    on_wait();
    loop {
        if let Some(value) = run_blocking(poll()).await? {
            return Ok(value);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn nested_calls_reuse_the_large_stack_thread() {
        let own = thread::current().id();
        let id = || thread::current().id();
        let (outer, inner) = with_large_stack(|| (id(), with_large_stack(id).unwrap())).unwrap();

        assert!(outer == inner && outer != own);
        assert!(with_large_stack(id).unwrap() != own);
    }

    #[test]
    fn results_keep_the_order_of_the_items() {
        for count in [0, 1, 10_000] {
            let items: Vec<usize> = (0..count).collect();
            assert_eq!(parallel_map(&items, |item| *item), items);
        }
    }

    async fn count_notices(busy_polls: usize) -> (Result<usize, ()>, usize) {
        let polls = Arc::new(AtomicUsize::new(0));
        let notices = Cell::new(0);
        let poll = || {
            let polls = Arc::clone(&polls);
            move || {
                let poll = polls.fetch_add(1, Ordering::Relaxed);
                Ok((poll == busy_polls).then_some(poll))
            }
        };

        let value = poll_until_ready(poll, || notices.set(notices.get() + 1)).await;
        (value, notices.get())
    }

    #[tokio::test]
    async fn long_waits_are_reported_once() {
        for (busy_polls, expected) in [(0, 0), (2, 0), (POLLS_BEFORE_NOTICE + 1, 1)] {
            assert_eq!(count_notices(busy_polls).await, (Ok(busy_polls), expected), "{busy_polls}");
        }
    }

    #[tokio::test]
    async fn failed_poll_ends_the_wait() {
        let failed: Result<(), _> = poll_until_ready(|| || Err("broken"), || {}).await;
        assert_eq!(failed, Err("broken"));
    }
}
