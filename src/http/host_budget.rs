//! Limits the number of simultaneous requests per host, so that a rate limit of one host does not
//! slow down requests to others.
//!
//! At first, a host has no limit. When it reports too many requests, its requests wait as long as
//! it asks, and only half as many may run at the same time from then on. Successful responses raise
//! the limit again by one: at first a single response is enough, and each further report doubles
//! that number. This way, a host with a fixed rate limit is not overloaded again and again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};
use url::Url;

#[derive(Debug, Default)]
pub(super) struct HostBudgets {
    hosts: Mutex<HashMap<String, Arc<HostBudget>>>,
}

impl HostBudgets {
    /// The budget for the host and port of `url`.
    pub(super) fn of(&self, url: &Url) -> Arc<HostBudget> {
        let port = url.port_or_known_default().unwrap_or_default();
        let host = format!("{}:{port}", url.host_str().unwrap_or_default());
        let mut hosts = self.hosts.lock();
        Arc::clone(hosts.entry(host).or_default())
    }
}

#[derive(Debug, Default)]
pub(super) struct HostBudget {
    state: Mutex<State>,
    changed: Notify,
}

/// The maximum number of successful responses needed to raise the limit by one.
const MOST_CAUTION: usize = 64;

#[derive(Debug)]
struct State {
    at_once: usize,
    in_flight: usize,
    not_before: Option<Instant>,
    /// Successful responses since `at_once` last changed, and how many are needed to raise it.
    praise: usize,
    caution: usize,
    /// Whether packages may be fetched in pieces.
    serves_pieces: bool,
}

impl Default for State {
    fn default() -> Self {
        Self {
            at_once: usize::MAX,
            in_flight: 0,
            not_before: None,
            praise: 0,
            caution: 0,
            serves_pieces: true,
        }
    }
}

/// When the next request may be sent.
#[derive(Debug, PartialEq, Eq)]
enum Turn {
    Now,
    At(Instant),
    AfterAnother,
}

/// Permission for one request. Dropping it lets another request start.
#[derive(Debug)]
pub(super) struct Admission {
    budget: Arc<HostBudget>,
}

impl HostBudget {
    /// Waits until another request may be sent.
    pub(super) async fn admission(self: Arc<Self>) -> Admission {
        loop {
            let changed = self.changed.notified();
            let turn = self.state().turn(Instant::now());
            match turn {
                Turn::Now => {
                    return Admission { budget: self.clone() };
                }
                Turn::At(time) => sleep_until(time).await,
                Turn::AfterAnother => changed.await,
            }
        }
    }

    /// The host has reported too many requests, and asks to wait for this time.
    pub(super) fn exceeded(&self, wait: Duration) {
        let now = Instant::now();
        self.state().exceeded(now, now + wait);
    }

    /// The host has responded without reporting a limit.
    pub(super) fn succeeded(&self) {
        self.state().succeeded();
        self.changed.notify_waiters();
    }

    /// Whether packages may be fetched in pieces: no piece has failed so far.
    pub(super) fn serves_pieces(&self) -> bool {
        self.state().serves_pieces
    }

    pub(super) fn refuse_pieces(&self) {
        self.state().serves_pieces = false;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn exceeded(&mut self, now: Instant, until: Instant) {
        self.at_once = (self.at_once.min(self.in_flight) / 2).max(1);
        self.praise = 0;
        // Reports about requests that were sent together count as one.
        if self.not_before.is_none_or(|time| time <= now) {
            self.caution = (self.caution * 2).clamp(1, MOST_CAUTION);
        }
        self.not_before = Some(self.not_before.map_or(until, |known| known.max(until)));
    }

    fn succeeded(&mut self) {
        self.praise += 1;
        if self.praise >= self.caution {
            self.praise = 0;
            self.at_once = self.at_once.saturating_add(1);
        }
    }

    fn turn(&mut self, now: Instant) -> Turn {
        if let Some(time) = self.not_before.filter(|time| *time > now) {
            return Turn::At(time);
        }
        if self.in_flight >= self.at_once {
            return Turn::AfterAnother;
        }
        self.in_flight += 1;
        Turn::Now
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        self.budget.state().in_flight -= 1;
        self.budget.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn ready(budget: &Arc<HostBudget>) -> Option<Admission> {
        Arc::clone(budget).admission().now_or_never()
    }

    #[test]
    fn limited_host_waits_as_long_as_it_asks() {
        let (mut state, now) = (State::default(), Instant::now());
        let seconds = |count| now + Duration::from_secs(count);
        state.exceeded(now, seconds(20));
        state.exceeded(now, seconds(5));
        assert_eq!(state.turn(now), Turn::At(seconds(20)));
        assert_eq!(state.turn(seconds(19)), Turn::At(seconds(20)));
        assert_eq!(state.turn(seconds(20)), Turn::Now);
    }

    #[tokio::test]
    async fn ports_and_hosts_have_budgets_of_their_own() {
        let budgets = HostBudgets::default();
        let of = |url: &str| budgets.of(&url.parse().unwrap());
        of("https://example.com/a").exceeded(Duration::from_secs(60));
        assert!(ready(&of("https://example.com:443/b")).is_none());
        assert!(ready(&of("https://example.com:8443/a")).is_some());
        assert!(ready(&of("https://other.example.com/a")).is_some());
    }

    #[test]
    fn limited_host_has_half_as_many_at_once_until_it_answers() {
        let budget = Arc::new(HostBudget::default());
        let mut held: Vec<_> = (0..8).filter_map(|_| ready(&budget)).collect();
        assert_eq!(held.len(), 8);
        budget.exceeded(Duration::ZERO);
        assert!(ready(&budget).is_none());
        held.truncate(3);
        held.extend(ready(&budget));
        assert_eq!(held.len(), 4, "half of eight");
        assert!(ready(&budget).is_none());
        budget.succeeded();
        held.extend(ready(&budget));
        assert_eq!(held.len(), 5);
    }

    #[test]
    fn host_that_complains_again_is_tried_less_often() {
        let (mut state, now) = (State::default(), Instant::now());
        let wait = Duration::from_secs(1);
        let answers_until_one_more = |state: &mut State| {
            let before = state.at_once;
            (1..=1000).find(|_| {
                state.succeeded();
                state.at_once > before
            })
        };
        let mut answers = Vec::new();
        for wave in 0..8 {
            let sent = now + 2 * wave * wait;
            state.exceeded(sent, sent + wait);
            state.exceeded(sent, sent + wait);
            answers.extend(answers_until_one_more(&mut state));
        }
        assert_eq!(answers, [1, 2, 4, 8, 16, 32, 64, 64]);
    }

    #[tokio::test]
    async fn who_waits_for_another_is_woken() {
        let budget = Arc::new(HostBudget::default());
        let held = ready(&budget).unwrap();
        budget.exceeded(Duration::ZERO);
        let waiting = tokio::spawn(Arc::clone(&budget).admission());
        tokio::task::yield_now().await;
        drop(held);
        waiting.await.unwrap();
    }
}
