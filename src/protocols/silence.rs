//! Tells when all hosts have fallen silent, for a command that can do without their packages.
//!
//! The timeouts of single requests and their retries add up, so they cannot limit the whole wait.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

static LAST_RESPONSE: Mutex<Option<Instant>> = Mutex::new(None);

/// Records that a server has sent something, or that git has finished a step.
pub(crate) fn record_response() {
    *LAST_RESPONSE.lock() = Some(Instant::now());
}

/// Returns once no server has sent anything for `limit`, counted from now at the earliest.
pub async fn wait_for_silence(limit: Duration) {
    let mut last = Instant::now();
    loop {
        sleep_until(last + limit).await;

        match *LAST_RESPONSE.lock() {
            Some(later) if later > last => last = later,
            Some(_) | None => return,
        }
    }
}
