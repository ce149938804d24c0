//! Counts the attempts of one request, and decides whether and when to retry.

use std::sync::Arc;
use std::time::Duration;

use url::Url;

use provender_foundation::task::WaitGuard;

use crate::http::access::host_and_port;
use crate::http::attempt::AttemptError;
use crate::http::client::Client;
use crate::http::retry::policy::RetryPolicy;
use crate::http::retry::rate_limiter::{Permit, RateLimiter};

pub(crate) struct Attempts<'a> {
    url: &'a Url,
    retry: RetryPolicy,
    rate_limiter: Arc<RateLimiter>,
    /// The number of this attempt.
    pub(crate) count: u32,
    /// How many failed attempts count against the retries.
    failures: u32,
    /// Keeps the latest retry in the progress display until the request ends.
    retrying: Option<WaitGuard>,
}

impl<'a> Attempts<'a> {
    pub(crate) fn new(client: &Client, url: &'a Url, retry: RetryPolicy) -> Self {
        Self {
            url,
            retry,
            rate_limiter: client.rate_limiter(url),
            count: 1,
            failures: 0,
            retrying: None,
        }
    }

    /// Waits until the host accepts another request.
    pub(crate) fn acquire_permit(&self) -> impl Future<Output = Permit> + Send + use<> {
        Arc::clone(&self.rate_limiter).acquire()
    }

    pub(crate) fn record_success(&self) {
        self.rate_limiter.record_success();
    }

    /// Sets the number of failures that count, after an attempt that made progress.
    pub(crate) fn reset_failures(&mut self, failures: u32) {
        self.failures = failures;
    }

    /// How long to wait after `error` before the next attempt; `None` if the request is not
    /// retried.
    pub(crate) fn record_failure(&mut self, error: &AttemptError) -> Option<Duration> {
        self.failures += 1;

        let retry_after = error.retry_after();
        let is_final = self.failures > self.retry.retries || !error.is_transient();
        if is_final || self.retry.exceeds_max_retry_after(self.url, retry_after) {
            return None;
        }

        let delay = self.retry.next_delay(self.url, self.failures, &error.reason(), retry_after);
        if error.is_rate_limit() {
            self.rate_limiter.record_rate_limit(delay);
        }

        let host = host_and_port(self.url).unwrap_or_default();
        let count = format!("{} of {}", self.failures, self.retry.retries);
        self.retrying =
            Some(WaitGuard::for_retry(format!("retrying {host} ({count}): {}", error.reason())));

        self.count += 1;
        Some(delay)
    }
}
