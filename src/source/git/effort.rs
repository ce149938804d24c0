//! A limit for the time that git may spend on one module.
//!
//! Git runs once for each submodule of a module and for each pack of a mirrored repository. An
//! attacker can make every run slow, so the limit applies to all runs together. A second limit
//! applies to all modules, since a configuration can call thousands.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::disk::{TimeBudget, TimedStep};

/// Git gets one more second for this many bytes, in addition to the fixed time for every module.
const BYTES_PER_SECOND: u64 = 32 << 10;

/// An attacker can add useless bytes to gain time.
const MOST_FOR_SIZE: Duration = Duration::from_secs(45 * 60);

/// The time that git may spend on all modules together. A thousand honest modules need an hour.
const LONGEST: Duration = Duration::from_secs(3 * 60 * 60);

/// What git has used for all modules together. Clones share the counters.
#[derive(Debug, Clone)]
pub struct TotalEffort {
    time: Arc<TimeBudget>,
    /// The size of all repositories that are on the disk at the moment.
    bytes: Arc<AtomicU64>,
}

/// The size of a repository while it is on the disk, as a part of the total.
#[derive(Debug)]
pub(super) struct Footprint {
    total: Arc<AtomicU64>,
    bytes: AtomicU64,
}

/// The time and data that git has used for a module so far. Clones share the counters.
#[derive(Debug, Clone, Default)]
pub struct Effort(Arc<Mutex<Done>>);

#[derive(Debug, Default)]
struct Done {
    time: Duration,
    /// The total size of the finished repositories.
    bytes: u64,
}

/// A run of git. Its time is added when it is dropped, whatever the outcome.
pub(super) struct Run<'e> {
    effort: &'e Effort,
    step: TimedStep<'e>,
}

impl Effort {
    /// Starts the clock for a run.
    pub(super) fn run<'e>(&'e self, total: &'e TotalEffort) -> Run<'e> {
        Run { effort: self, step: total.time.begin() }
    }

    /// Adds the size of a finished repository.
    pub(super) fn finish(&self, bytes: u64) {
        let mut done = self.done();
        done.bytes = done.bytes.saturating_add(bytes);
    }

    fn done(&self) -> MutexGuard<'_, Done> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for TotalEffort {
    fn default() -> Self {
        Self { time: Arc::new(TimeBudget::new(LONGEST, Duration::ZERO)), bytes: Arc::default() }
    }
}

impl TotalEffort {
    pub(super) fn footprint(&self) -> Footprint {
        Footprint { total: Arc::clone(&self.bytes), bytes: AtomicU64::new(0) }
    }
}

impl Footprint {
    /// Sets the size of the repository. Returns the size of all repositories together.
    pub(super) fn set(&self, bytes: u64) -> u64 {
        let growth = bytes.wrapping_sub(self.bytes.swap(bytes, Ordering::Relaxed));
        self.total.fetch_add(growth, Ordering::Relaxed).wrapping_add(growth)
    }
}

impl Drop for Footprint {
    fn drop(&mut self) {
        self.set(0);
    }
}

impl Run<'_> {
    /// Returns the time limit for all runs together if it is exceeded. The limit for a module is `usual` plus an
    /// allowance for the size of the repositories, of which the current one has `bytes`.
    pub(super) fn exceeded(&self, usual: Duration, bytes: u64) -> Option<Duration> {
        let done = self.effort.done();
        let for_size = done.bytes.saturating_add(bytes) / BYTES_PER_SECOND;
        let limit = usual.saturating_add(Duration::from_secs(for_size).min(MOST_FOR_SIZE));
        let is_over = done.time + self.step.elapsed() >= limit;
        is_over.then_some(limit).or(self.step.is_too_late().then_some(LONGEST))
    }
}

impl Drop for Run<'_> {
    fn drop(&mut self) {
        self.effort.done().time += self.step.elapsed();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modules_share_a_limit() {
        let time = Arc::new(TimeBudget::new(Duration::ZERO, Duration::ZERO));
        let total = TotalEffort { time, ..TotalEffort::default() };
        let effort = Effort::default();
        let run = effort.run(&total);
        assert_eq!(run.exceeded(Duration::from_secs(60), 0), Some(LONGEST));
        let unused = TotalEffort::default();
        assert_eq!(effort.run(&unused).exceeded(Duration::from_secs(60), 0), None);
    }

    #[test]
    fn repositories_count_while_they_are_on_the_disk() {
        let total = TotalEffort::default();
        let (first, second) = (total.footprint(), total.footprint());
        assert_eq!([first.set(5), second.set(7), first.set(3)], [5, 12, 10]);
        drop(first);
        assert_eq!(second.set(8), 8);
    }

    #[test]
    fn useless_bytes_gain_only_limited_time() {
        let (total, effort) = (TotalEffort::default(), Effort::default());
        effort.done().time = MOST_FOR_SIZE;
        assert!(effort.run(&total).exceeded(Duration::ZERO, 1 << 30).is_some());
    }
}
