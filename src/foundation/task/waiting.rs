//! A process-wide list of the operations that are waiting, for the progress display.
//!
//! The list is global because the code that waits has no access to the display. Most waits end
//! before they are shown.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::task::run_blocking;

static WAITS: Mutex<BTreeMap<(WaitPriority, u64), (Instant, String)>> = Mutex::new(BTreeMap::new());

/// Decides which of several waits the progress display shows. Earlier variants win.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WaitPriority {
    Retry,
    Other,
}

/// Records what the program is waiting for, until it is dropped. [`Self::longest`] reports it.
#[derive(Debug)]
#[must_use]
pub struct WaitGuard((WaitPriority, u64));

impl WaitGuard {
    /// Starts a wait. `text` is a phrase without secrets, such as `waiting for example.com`.
    pub fn new(text: impl Into<String>) -> Self {
        Self::start(WaitPriority::Other, text.into())
    }

    /// A wait that is shown before all others.
    pub fn for_retry(text: String) -> Self {
        Self::start(WaitPriority::Retry, text)
    }

    fn start(rank: WaitPriority, text: String) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);

        let key = (rank, NEXT.fetch_add(1, Ordering::Relaxed));
        WAITS.lock().insert(key, (Instant::now(), text));
        Self(key)
    }

    /// The text and the age of the oldest retry, or else of the oldest wait.
    pub fn longest() -> Option<(String, Duration)> {
        let waits = WAITS.lock();
        waits.values().next().map(|(start, text)| (text.clone(), start.elapsed()))
    }
}

impl Drop for WaitGuard {
    fn drop(&mut self) {
        WAITS.lock().remove(&self.0);
    }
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
    use std::cell::Cell;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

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
