//! Limits the time that a run waits for the servers of modules.
//!
//! A configuration can call thousands of modules on a server that delays each answer, or sends an archive
//! byte by byte. Requests that run together count once, so the limit does not depend on `--jobs`.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use crate::failure::ExitCode;
use crate::source::ModuleFetchError;

static CLOCK: Clock = Clock::new(Duration::from_secs(60 * 60));

/// Runs a request for a module, and ends it when the time for all of them is over.
pub async fn in_time<T>(request: impl Future<Output = T>) -> Result<T, ModuleFetchError> {
    CLOCK.run(Box::pin(request)).await.ok_or_else(|| {
        let hint = "find out which server is so slow; if the modules are needed, run the command again to fetch the rest";
        ExitCode::Remote.error("the modules of this run took more than an hour").hint(hint).into()
    })
}

/// Runs only while there are requests.
struct Clock(Mutex<State>);

struct State {
    /// The time that was left when the clock last stopped.
    left: Duration,
    /// Set while the clock runs.
    end: Option<Instant>,
    requests: usize,
}

/// Keeps the clock running.
struct Request<'c>(&'c Clock);

impl Clock {
    const fn new(left: Duration) -> Self {
        Self(Mutex::new(State { left, end: None, requests: 0 }))
    }

    async fn run<T>(&self, request: impl Future<Output = T>) -> Option<T> {
        let (_request, end) = self.start();
        if end <= Instant::now() { None } else { timeout_at(end, request).await.ok() }
    }

    fn start(&self) -> (Request<'_>, Instant) {
        let mut state = self.state();
        state.requests += 1;
        let end = Instant::now() + state.left;
        (Request(self), *state.end.get_or_insert(end))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Request<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.requests -= 1;
        if state.requests == 0
            && let Some(end) = state.end.take()
        {
            state.left = end.saturating_duration_since(Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test]
    async fn endless_request_ends_and_no_other_begins() {
        let clock = Clock::new(Duration::from_millis(1));
        assert_eq!(clock.run(pending::<()>()).await, None);
        assert_eq!(clock.run(ready(())).await, None);
    }

    #[test]
    fn clock_stops_with_the_last_request() {
        let clock = Clock::new(Duration::from_secs(3600));
        let ((first, end), (second, same_end)) = (clock.start(), clock.start());
        assert_eq!(end, same_end);
        drop(first);
        assert_eq!(clock.state().end, Some(end));
        drop(second);
        assert_eq!(clock.state().end, None);
        assert!(clock.start().1 >= end);
    }
}
