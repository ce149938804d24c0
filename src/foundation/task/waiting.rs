//! A process-wide list of the operations that are waiting, for the progress display.
//!
//! The list is global because the code that waits has no access to the display. Most waits end
//! before they are shown.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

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
