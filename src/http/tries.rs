//! The tries of one request: when the next may begin, and whether there is one.

use std::sync::Arc;
use std::time::Duration;

use url::Url;

use crate::http::exchange::AttemptError;
use crate::http::host_budget::{Admission, HostBudget};
use crate::http::{Client, RetryPolicy};

pub(super) struct Tries<'a> {
    url: &'a Url,
    retry: RetryPolicy,
    budget: Arc<HostBudget>,
    /// The number of this try.
    pub(super) count: u32,
    /// How many failed tries count against the retries.
    failed: u32,
}

impl<'a> Tries<'a> {
    pub(super) fn of(client: &Client, url: &'a Url, retry: RetryPolicy) -> Self {
        Self { url, retry, budget: client.budget(url), count: 1, failed: 0 }
    }

    /// Waits until the host takes one more request.
    pub(super) fn admission(&self) -> impl Future<Output = Admission> + Send + use<> {
        Arc::clone(&self.budget).admission()
    }

    pub(super) fn succeeded(&self) {
        self.budget.succeeded();
    }

    /// Counts only `failed` of the tries so far, as later ones made progress.
    pub(super) fn forgive(&mut self, failed: u32) {
        self.failed = failed;
    }

    /// How long to wait after `error` before the next try; `None` if another try is useless.
    pub(super) fn pause_after(&mut self, error: &AttemptError) -> Option<Duration> {
        self.failed += 1;
        let asked = error.asked_wait();
        let is_over = self.failed > self.retry.retries || !error.is_passing();
        if is_over || self.retry.is_too_long(self.url, asked) {
            return None;
        }
        let pause = self.retry.announced_pause(self.url, self.failed, &error.reason(), asked);
        if error.is_rate_limit() {
            self.budget.exceeded(pause);
        }
        self.count += 1;
        Some(pause)
    }
}
