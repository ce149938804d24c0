//! The limits and delays of retries, and which statuses are retried (facts/providers 2.6, 2.7).
//! `attempts` applies them.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::time::{Duration, SystemTime};

use url::Url;

use provender_foundation::secret::RedactedUrl;
use provender_settings::RetrySettings;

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
    pub(crate) fn exceeds_max_retry_after(&self, url: &Url, retry_after: Option<Duration>) -> bool {
        let too_long = retry_after.filter(|&retry_after| retry_after > self.max_retry_after);
        if let Some(retry_after) = too_long {
            tracing::warn!(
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

#[cfg(test)]
mod tests {
    use super::*;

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
}
