//! Counts the attempts of one request, and decides whether and when to retry.
//!
//! Our own concurrency must not use up a request's retries. A host that responds with 429 or 503
//! while it serves our other requests is busy with those, so such a refusal does not count as a
//! failure. A host that serves nothing fails after the usual number of retries.

use std::sync::Arc;
use std::time::Duration;

use url::Url;

use provender_foundation::task::WaitGuard;

use crate::http::access::host_and_port;
use crate::http::attempt::AttemptError;
use crate::http::client::Client;
use crate::http::retry::policy::RetryPolicy;
use crate::http::retry::rate_limiter::{Permit, RateLimiter};

/// How many refusals of one request may go uncounted. Without a limit, a URL that always fails
/// would be retried for as long as other requests succeed.
const MAX_UNCOUNTED_REFUSALS: u32 = 20;

pub(crate) struct Attempts<'a> {
    url: &'a Url,
    retry: RetryPolicy,
    rate_limiter: Arc<RateLimiter>,
    /// The number of this attempt.
    pub(crate) count: u32,
    /// How many failed attempts count against the retries.
    failures: u32,
    /// How many refusals were caused by our other requests, and are not in `failures`.
    uncounted_refusals: u32,
    /// How many requests the host had accepted when the previous attempt began.
    accepted_before_previous: u64,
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
            uncounted_refusals: 0,
            accepted_before_previous: 0,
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

    /// Records that the attempt with `permit` has failed. Returns how long to wait before the next
    /// one, or `None` if the request is not retried.
    pub(crate) fn record_failure(
        &mut self,
        permit: &Permit,
        error: &AttemptError,
    ) -> Option<Duration> {
        if self.counts_as_failure(error) {
            self.failures += 1;
        } else {
            self.uncounted_refusals += 1;
        }
        self.accepted_before_previous = permit.accepted_before;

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

    /// Whether `error` uses up a retry, and so doubles the wait. The first failure always does, so
    /// that a request without retries is sent only once.
    fn counts_as_failure(&self, error: &AttemptError) -> bool {
        if self.failures == 0 || self.uncounted_refusals == MAX_UNCOUNTED_REFUSALS {
            return true;
        }

        let is_busy = matches!(error, AttemptError::Status { status: 429 | 503, .. });
        !is_busy || !self.rate_limiter.has_served_since(self.accepted_before_previous)
    }
}

#[cfg(test)]
mod tests {
    use reqwest::header::HeaderMap;

    use super::*;
    use crate::http::response_details::ResponseDetails;
    use crate::http::tests::server::client;

    const BASE_DELAY: Duration = Duration::from_micros(100);

    /// Returns the waits of a request that always gets `status`. During each of its first
    /// `successes` attempts, the host accepts another request.
    async fn waits(status: u16, retries: u32, successes: usize) -> Vec<Duration> {
        let url = "https://example.com/".parse().unwrap();
        let details = ResponseDetails::new(status, &HeaderMap::new(), &url);
        let error = AttemptError::from_status(&url, &details, None);
        let policy = RetryPolicy { base_delay: BASE_DELAY, ..RetryPolicy::new(retries) };
        let mut attempts = Attempts::new(&client(), &url, policy);

        let mut waits = Vec::new();
        loop {
            let permit = attempts.acquire_permit().await;
            if waits.len() < successes {
                attempts.rate_limiter.record_success();
            }

            let Some(wait) = attempts.record_failure(&permit, &error) else { return waits };
            waits.push(wait);
        }
    }

    #[tokio::test]
    async fn refusals_do_not_count_while_the_host_accepts_other_requests() {
        for (status, retries, successes, expected) in [
            (429, 2, 0, 2),
            (503, 2, 0, 2),
            (429, 2, 1, 3),
            (503, 2, 5, 7),
            (503, 2, 100, 22),
            (503, 0, 100, 0),
            (502, 2, 100, 2),
        ] {
            let waits = waits(status, retries, successes).await;
            assert_eq!(waits.len(), expected, "{status}, {retries} retries, {successes} successes");
        }
    }

    #[tokio::test]
    async fn uncounted_refusals_do_not_lengthen_the_wait() {
        let waits = waits(503, 1, 100).await;

        assert_eq!(waits.len(), 21);
        assert!(waits.iter().all(|wait| *wait <= BASE_DELAY), "{waits:?}");
    }
}
