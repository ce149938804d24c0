//! Limits the number of simultaneous requests per host, so that a rate limit of one host does not
//! slow down requests to others.
//!
//! At first, a host has no limit. When it reports too many requests, its requests wait as long as
//! it asks, and only half as many may run at the same time from then on. Successful responses raise
//! the limit again by one: at first a single response is enough, and each further report doubles
//! that number. So a host with a fixed rate limit is not overloaded again and again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};
use url::Url;

#[derive(Debug, Default)]
pub(crate) struct HostRateLimiters {
    hosts: Mutex<HashMap<String, Arc<RateLimiter>>>,
}

impl HostRateLimiters {
    /// The rate limiter for the host and port of `url`.
    pub(crate) fn for_url(&self, url: &Url) -> Arc<RateLimiter> {
        let port = url.port_or_known_default().unwrap_or_default();
        let host = format!("{}:{port}", url.host_str().unwrap_or_default());

        let mut hosts = self.hosts.lock();
        Arc::clone(hosts.entry(host).or_default())
    }
}

#[derive(Debug, Default)]
pub(crate) struct RateLimiter {
    state: Mutex<LimiterState>,
    changed: Notify,
}

/// The maximum number of successful responses needed to raise the limit by one.
const MAX_THRESHOLD: usize = 64;

#[derive(Debug, Default)]
struct LimiterState {
    /// `None` until the host has reported too many requests.
    max_in_flight: Option<usize>,
    in_flight: usize,
    not_before: Option<Instant>,
    /// Successful responses since `max_in_flight` last changed.
    successes: usize,
    /// How many successes raise `max_in_flight` by one.
    threshold: usize,
    /// How many requests the host has accepted in all. A download counts when it ends.
    accepted: u64,
    /// How many downloads the host is sending now.
    downloads: usize,
    /// Whether packages may no longer be fetched in ranges.
    are_ranges_disabled: bool,
}

/// When the next request may be sent.
#[derive(Debug, PartialEq, Eq)]
enum Readiness {
    Now,
    At(Instant),
    AfterRelease,
}

/// Permission for one request. Dropping it lets another request start.
#[derive(Debug)]
pub(crate) struct Permit {
    limiter: Arc<RateLimiter>,
    /// How many requests the host had accepted when this one began.
    pub(super) accepted_before: u64,
}

/// Marks a host as sending a download, until it is dropped.
#[derive(Debug)]
pub(crate) struct DownloadGuard<'a> {
    limiter: &'a RateLimiter,
}

impl RateLimiter {
    /// Waits until another request may be sent.
    pub(crate) async fn acquire(self: Arc<Self>) -> Permit {
        loop {
            let changed = self.changed.notified();
            let readiness = self.state.lock().try_acquire(Instant::now());
            match readiness {
                Readiness::Now => {
                    let accepted_before = self.state.lock().accepted;
                    return Permit { limiter: self.clone(), accepted_before };
                }
                Readiness::At(time) => sleep_until(time).await,
                Readiness::AfterRelease => changed.await,
            }
        }
    }

    /// The host has reported too many requests, and asks to wait for this time.
    pub(crate) fn record_rate_limit(&self, wait: Duration) {
        let now = Instant::now();
        self.state.lock().record_rate_limit(now, now + wait);
    }

    /// The host has responded without reporting a limit.
    pub(crate) fn record_success(&self) {
        self.state.lock().record_success();
        self.changed.notify_waiters();
    }

    /// Whether the host has accepted more than `accepted_before` requests, or is sending a
    /// download.
    pub(super) fn has_served_since(&self, accepted_before: u64) -> bool {
        let state = self.state.lock();
        state.accepted > accepted_before || state.downloads > 0
    }

    /// Whether packages may be fetched in ranges: no range request has failed so far.
    pub(crate) fn supports_ranges(&self) -> bool {
        !self.state.lock().are_ranges_disabled
    }

    pub(crate) fn disable_ranges(&self) {
        self.state.lock().are_ranges_disabled = true;
    }
}

impl LimiterState {
    fn record_rate_limit(&mut self, now: Instant, until: Instant) {
        let running = self.max_in_flight.map_or(self.in_flight, |limit| limit.min(self.in_flight));
        self.max_in_flight = Some((running / 2).max(1));
        self.successes = 0;

        // Double the threshold only once per pause, since concurrent requests all report the same
        // rate limit.
        if self.not_before.is_none_or(|time| time <= now) {
            self.threshold = (self.threshold * 2).clamp(1, MAX_THRESHOLD);
        }
        self.not_before = Some(self.not_before.map_or(until, |current| current.max(until)));
    }

    fn record_success(&mut self) {
        self.accepted += 1;
        self.successes += 1;
        if self.successes >= self.threshold {
            self.successes = 0;
            self.max_in_flight = self.max_in_flight.map(|limit| limit.saturating_add(1));
        }
    }

    fn try_acquire(&mut self, now: Instant) -> Readiness {
        if let Some(time) = self.not_before.filter(|time| *time > now) {
            return Readiness::At(time);
        }
        if self.max_in_flight.is_some_and(|limit| self.in_flight >= limit) {
            return Readiness::AfterRelease;
        }

        self.in_flight += 1;
        Readiness::Now
    }
}

impl Permit {
    /// Records that the host has begun to send the download that this permit is for.
    pub(crate) fn start_download(&self) -> DownloadGuard<'_> {
        self.limiter.state.lock().downloads += 1;
        DownloadGuard { limiter: &self.limiter }
    }
}

impl Drop for DownloadGuard<'_> {
    fn drop(&mut self) {
        self.limiter.state.lock().downloads -= 1;
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.limiter.state.lock().in_flight -= 1;
        self.limiter.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn acquire_now(limiter: &Arc<RateLimiter>) -> Option<Permit> {
        Arc::clone(limiter).acquire().now_or_never()
    }

    #[test]
    fn rate_limited_host_waits_for_retry_after() {
        let mut state = LimiterState::default();
        let now = Instant::now();
        let seconds = |count| now + Duration::from_secs(count);

        state.record_rate_limit(now, seconds(20));
        state.record_rate_limit(now, seconds(5));

        assert_eq!(state.try_acquire(now), Readiness::At(seconds(20)));
        assert_eq!(state.try_acquire(seconds(19)), Readiness::At(seconds(20)));
        assert_eq!(state.try_acquire(seconds(20)), Readiness::Now);
    }

    #[tokio::test]
    async fn each_host_and_port_has_its_own_limiter() {
        let limiters = HostRateLimiters::default();
        let limiter_for = |url: &str| limiters.for_url(&url.parse().unwrap());

        limiter_for("https://example.com/a").record_rate_limit(Duration::from_mins(1));

        assert!(acquire_now(&limiter_for("https://example.com:443/b")).is_none());
        assert!(acquire_now(&limiter_for("https://example.com:8443/a")).is_some());
        assert!(acquire_now(&limiter_for("https://other.example.com/a")).is_some());
    }

    #[test]
    fn rate_limit_halves_concurrency_until_requests_succeed() {
        let limiter = Arc::new(RateLimiter::default());
        let mut permits: Vec<_> = (0..8).filter_map(|_| acquire_now(&limiter)).collect();
        assert_eq!(permits.len(), 8);

        limiter.record_rate_limit(Duration::ZERO);
        assert!(acquire_now(&limiter).is_none());

        permits.truncate(3);
        permits.extend(acquire_now(&limiter));
        assert_eq!(permits.len(), 4, "half of eight");
        assert!(acquire_now(&limiter).is_none());

        limiter.record_success();
        permits.extend(acquire_now(&limiter));
        assert_eq!(permits.len(), 5);
    }

    #[test]
    fn repeated_rate_limits_slow_down_recovery() {
        let mut state = LimiterState::default();
        let now = Instant::now();
        let wait = Duration::from_secs(1);
        let successes_until_raise = |state: &mut LimiterState| {
            let before = state.max_in_flight;
            (1..=1000).find(|_| {
                state.record_success();
                state.max_in_flight > before
            })
        };

        let mut counts = Vec::new();
        for round in 0..8 {
            let sent = now + 2 * round * wait;
            state.record_rate_limit(sent, sent + wait);
            state.record_rate_limit(sent, sent + wait);
            counts.extend(successes_until_raise(&mut state));
        }

        assert_eq!(counts, [1, 2, 4, 8, 16, 32, 64, 64]);
    }

    #[tokio::test]
    async fn dropping_a_permit_wakes_a_waiter() {
        let limiter = Arc::new(RateLimiter::default());
        let permit = acquire_now(&limiter).unwrap();
        limiter.record_rate_limit(Duration::ZERO);

        let waiting = tokio::spawn(Arc::clone(&limiter).acquire());
        tokio::task::yield_now().await;
        drop(permit);
        waiting.await.unwrap();
    }
}
