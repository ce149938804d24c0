//! When a request is repeated. `rate_limiter` limits the simultaneous requests to each host.

pub(super) mod rate_limiter;

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use url::Url;

use provender_foundation::secret::RedactedUrl;
use provender_foundation::task::WaitGuard;
use provender_settings::RetrySettings;

use crate::http::access::host_and_port;
use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::retry::rate_limiter::{Permit, RateLimiter};

/// How often to retry after a transient failure, with exponential backoff.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryPolicy {
    /// The number of attempts after the first.
    pub retries: u32,
    /// The wait before the first retry. It doubles each time.
    pub base_delay: Duration,
    /// The longest wait, unless the server asks for one.
    pub max_delay: Duration,
    /// The longest wait that a server may ask for.
    pub max_retry_after: Duration,
}

impl RetryPolicy {
    /// One attempt, whose error is final.
    pub const fn none() -> Self {
        Self::new(0)
    }

    /// Retries after 1 s, 2 s, 4 s and so on, up to 30 s.
    pub const fn new(retries: u32) -> Self {
        Self {
            retries,
            base_delay: Duration::from_secs(1),
            max_delay: Duration::from_secs(30),
            max_retry_after: Duration::from_mins(1),
        }
    }

    /// The policy for requests to a registry's API.
    pub fn for_registry(settings: &RetrySettings) -> Self {
        Self { base_delay: settings.retry_delay, ..Self::new(settings.registry_retries) }
    }

    /// The policy for package downloads.
    pub fn for_packages(settings: &RetrySettings) -> Self {
        Self { base_delay: settings.retry_delay, ..Self::new(settings.package_retries) }
    }

    /// The policy for service discovery. Its delays are half as long, because the hostname may be
    /// misspelled.
    pub fn for_discovery(settings: &RetrySettings) -> Self {
        Self { base_delay: settings.retry_delay / 2, ..Self::new(settings.discovery_retries) }
    }

    /// Whether a server asks for a longer wait than is reasonable. Retrying earlier would only
    /// prolong its rate limit.
    fn exceeds_max_retry_after(&self, url: &Url, retry_after: Option<Duration>) -> bool {
        let too_long = retry_after.filter(|&retry_after| retry_after > self.max_retry_after);
        if let Some(retry_after) = too_long {
            tracing::info!(
                "`{}` asks to wait {retry_after:.0?}, which is longer than {:.0?}: not retrying",
                RedactedUrl::new(url),
                self.max_retry_after
            );
        }
        too_long.is_some()
    }

    /// How long to wait after `attempts` failed attempts. Logs the wait with the `reason` for it.
    pub(crate) fn next_delay(
        &self,
        url: &Url,
        attempts: u32,
        reason: &str,
        retry_after: Option<Duration>,
    ) -> Duration {
        let delay = self.delay(attempts, retry_after, random());
        tracing::info!(
            "`{}`: {reason}; retrying in {delay:.1?} ({} of {} retries)",
            RedactedUrl::new(url),
            attempts,
            self.retries
        );
        delay
    }

    /// The wait after `attempts` failed attempts. Unless the server asks for a wait, up to half of
    /// it is random, so that clients that failed together do not retry together.
    fn delay(&self, attempts: u32, retry_after: Option<Duration>, random: u32) -> Duration {
        if let Some(retry_after) = retry_after {
            return retry_after;
        }

        let factor = 2u32.saturating_pow(attempts.saturating_sub(1));
        let half = self.base_delay.saturating_mul(factor).min(self.max_delay) / 2;
        half + half.mul_f64(f64::from(random) / f64::from(u32::MAX))
    }
}

/// Whether a status may be temporary: 429, and all from 500 on except 501. GitHub responds with 618
/// if the signed URL of a release has expired.
pub(crate) fn is_transient_status(status: u16) -> bool {
    status == 429 || (status >= 500 && status != 501)
}

/// Whether a status refuses one URL, and will do so later too: 4xx, except for a proxy's login, a
/// timeout and a rate limit.
pub(crate) fn is_permanent_status(status: u16) -> bool {
    (400..=499).contains(&status) && !matches!(status, 407 | 408 | 429)
}

/// The wait requested by `Retry-After` with status 429 or 503: seconds, or an HTTP date.
pub(crate) fn parse_retry_after(
    status: u16,
    value: Option<&str>,
    now: SystemTime,
) -> Option<Duration> {
    if !matches!(status, 429 | 503) {
        return None;
    }

    let value = value?.trim();
    if !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit()) {
        // A number that does not fit is longer than any reasonable wait.
        return Some(value.parse().map_or(Duration::MAX, Duration::from_secs));
    }

    let date = httpdate::parse_http_date(value).ok()?;
    Some(date.duration_since(now).unwrap_or(Duration::ZERO))
}

/// A random number for the jitter of retries, taken from the random keys of the standard hasher. It
/// is not suitable for secrets.
fn random() -> u32 {
    let [a, b, c, d, ..] = RandomState::new().build_hasher().finish().to_le_bytes();
    u32::from_le_bytes([a, b, c, d])
}

/// How many refusals of one request may go uncounted. Without a limit, a URL that always fails
/// would be retried for as long as other requests succeed.
const MAX_UNCOUNTED_REFUSALS: u32 = 20;

/// Counts the attempts of one request, and decides whether and when to retry.
///
/// Our own concurrency must not use up a request's retries. A host that responds with 429 or 503
/// while it serves our other requests is busy with those, so such a refusal does not count as a
/// failure. A host that serves nothing fails after the usual number of retries.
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
        error: &HttpError,
    ) -> Option<Duration> {
        if self.counts_as_failure(error) {
            self.failures += 1;
        } else {
            self.uncounted_refusals += 1;
        }
        self.accepted_before_previous = permit.accepted_before;

        let retry_after = error.status_details().and_then(|details| details.retry_after);
        let is_final = self.failures > self.retry.retries || !error.is_transient();
        if is_final || self.retry.exceeds_max_retry_after(self.url, retry_after) {
            return None;
        }

        let delay = self.retry.next_delay(self.url, self.failures, &error.reason(), retry_after);
        if retry_after.is_some() || matches!(error, HttpError::UnexpectedStatus { status: 429, .. })
        {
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
    fn counts_as_failure(&self, error: &HttpError) -> bool {
        if self.failures == 0 || self.uncounted_refusals == MAX_UNCOUNTED_REFUSALS {
            return true;
        }

        let is_busy = matches!(error, HttpError::UnexpectedStatus { status: 429 | 503, .. });
        !is_busy || !self.rate_limiter.has_served_since(self.accepted_before_previous)
    }
}

#[cfg(test)]
mod tests {
    use reqwest::header::HeaderMap;

    use super::*;
    use crate::http::response_details::ResponseDetails;
    use crate::http::tests::server::client;

    #[test]
    fn delays_double_up_to_the_maximum() {
        let policy = RetryPolicy::new(9);
        for (attempts, max_delay) in [(1, 1), (2, 2), (3, 4), (5, 16), (6, 30), (7, 30), (99, 30)] {
            let max_delay = Duration::from_secs(max_delay);
            assert_eq!(policy.delay(attempts, None, u32::MAX), max_delay);
            assert_eq!(policy.delay(attempts, None, 0), max_delay / 2);
        }
    }

    #[test]
    fn retry_after_replaces_the_backoff_unless_it_is_too_long() {
        let policy = RetryPolicy::new(1);
        let delay = |seconds| policy.delay(1, Some(Duration::from_secs(seconds)), 0).as_secs();
        assert_eq!(delay(0), 0);
        assert_eq!(delay(45), 45);

        let url: Url = "https://example.com/".parse().unwrap();
        let exceeds_max_retry_after =
            |seconds| policy.exceeds_max_retry_after(&url, Some(Duration::from_secs(seconds)));
        assert!(!exceeds_max_retry_after(60));
        assert!(exceeds_max_retry_after(61));
        assert!(!policy.exceeds_max_retry_after(&url, None));
    }

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let now = httpdate::parse_http_date("Sun, 06 Nov 1994 08:49:37 GMT").unwrap();
        for (status, value, expected) in [
            (429, Some("7"), Some(7)),
            (503, Some(" 0 "), Some(0)),
            (503, Some("Sun, 06 Nov 1994 08:50:07 GMT"), Some(30)),
            (503, Some("Sun, 06 Nov 1994 08:00:00 GMT"), Some(0)),
            (500, Some("7"), None),
            (429, Some("soon"), None),
            (429, Some("-1"), None),
            (429, Some(""), None),
            (429, None, None),
        ] {
            let expected = expected.map(Duration::from_secs);
            assert_eq!(parse_retry_after(status, value, now), expected, "{value:?}");
        }

        let huge = Some("99999999999999999999999");
        assert_eq!(parse_retry_after(429, huge, now), Some(Duration::MAX));
    }

    #[test]
    fn only_429_and_most_statuses_from_500_are_transient() {
        for status in [429, 500, 502, 503, 504, 599, 618] {
            assert!(is_transient_status(status), "{status}");
        }
        for status in [200, 204, 302, 400, 404, 410, 501] {
            assert!(!is_transient_status(status), "{status}");
        }
    }

    const BASE_DELAY: Duration = Duration::from_micros(100);

    /// Returns the waits of a request that always gets `status`. During each of its first
    /// `successes` attempts, the host accepts another request.
    async fn waits(status: u16, retries: u32, successes: usize) -> Vec<Duration> {
        let url = "https://example.com/".parse().unwrap();
        let details = ResponseDetails::new(status, &HeaderMap::new(), &url);
        let error = HttpError::from_status(&url, &details);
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
