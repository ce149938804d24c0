//! What the process is waiting for, so that a screen can say it.
//!
//! The code that waits is far from the code that draws, and most waits end before anybody looks.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

static WAITS: Mutex<BTreeMap<(WaitPriority, u64), (Instant, String)>> = Mutex::new(BTreeMap::new());

/// Which wait is shown if there are several, the first one first.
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
