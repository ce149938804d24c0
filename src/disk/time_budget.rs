//! Limits the time that a run spends on one kind of work, where no size predicts it.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The time for all steps together.
#[derive(Debug)]
pub struct TimeBudget {
    longest: Duration,
    /// This much of each step does not count, so that any number of honest ones can run.
    usual: Duration,
    /// In microseconds.
    spent: AtomicU64,
}

/// A piece of work. Its time is added when it is dropped, whatever the outcome.
#[derive(Debug)]
pub struct TimedStep<'b> {
    budget: &'b TimeBudget,
    start: Instant,
}

impl TimeBudget {
    pub const fn new(longest: Duration, usual: Duration) -> Self {
        Self { longest, usual, spent: AtomicU64::new(0) }
    }

    pub fn begin(&self) -> TimedStep<'_> {
        TimedStep { budget: self, start: Instant::now() }
    }

    fn add(&self, time: Duration) {
        let excess = time.saturating_sub(self.usual).as_micros();
        self.spent.fetch_add(u64::try_from(excess).unwrap_or(u64::MAX / 2), Ordering::Relaxed);
    }
}

impl TimedStep<'_> {
    pub fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Whether this step and the finished ones have used up the budget.
    pub fn is_too_late(&self) -> bool {
        let spent = Duration::from_micros(self.budget.spent.load(Ordering::Relaxed));
        spent + self.start.elapsed() >= self.budget.longest
    }
}

/// Fails once a step is too late. It stops a decompressor that reads for a long time without any output.
#[derive(Debug)]
pub struct InTime<'s, R>(pub R, pub Option<&'s TimedStep<'s>>);

impl<R: io::Read> io::Read for InTime<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.1.is_some_and(TimedStep::is_too_late) {
            return Err(io::ErrorKind::TimedOut.into());
        }
        self.0.read(buffer)
    }
}

impl Drop for TimedStep<'_> {
    fn drop(&mut self) {
        self.budget.add(self.start.elapsed());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_slow_steps_add_up() {
        let budget = TimeBudget::new(Duration::from_secs(120), Duration::from_millis(1));
        (0..1_000_000).for_each(|_| budget.add(budget.usual));
        assert!(!budget.begin().is_too_late());
        (0..241).for_each(|_| budget.add(Duration::from_millis(500)));
        assert!(budget.begin().is_too_late());
    }
}
