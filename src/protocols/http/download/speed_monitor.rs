//! Detects servers that keep sending, but too slowly for a download to ever finish.

use std::time::{Duration, Instant};

/// Distinguishes a slow server from one that only keeps the connection open: a package must arrive
/// at `MIN_BYTES_PER_PERIOD` bytes or more per stall timeout.
pub(crate) struct SpeedMonitor {
    started_at: Instant,
    start_offset: u64,
    period_start: Instant,
    period_offset: u64,
}

impl SpeedMonitor {
    const MIN_BYTES_PER_PERIOD: u64 = 64 << 10;
    /// The number of bytes needed to estimate the speed.
    const MIN_SAMPLE_BYTES: u64 = 1 << 20;

    /// Starts measuring at byte `offset` of the file.
    pub(crate) fn start(offset: u64) -> Self {
        let now = Instant::now();
        Self { started_at: now, start_offset: offset, period_start: now, period_offset: offset }
    }

    /// Whether the rest of a file of `total` bytes would take longer than `limit` at the speed so
    /// far.
    pub(crate) fn would_take_longer_than(&self, offset: u64, total: u64, limit: Duration) -> bool {
        let received = offset.saturating_sub(self.start_offset);
        let remaining = total.saturating_sub(offset);

        // Tests `elapsed * remaining / received > limit` without dividing.
        let needed = self.started_at.elapsed().as_nanos().saturating_mul(remaining.into());
        received >= Self::MIN_SAMPLE_BYTES
            && needed > limit.as_nanos().saturating_mul(received.into())
    }

    /// Whether a `period` has ended in which fewer than 64 KiB arrived. Starts the next period if
    /// one has ended.
    pub(crate) fn is_too_slow(&mut self, offset: u64, period: Duration) -> bool {
        if self.period_start.elapsed() < period {
            return false;
        }

        let received = offset.saturating_sub(self.period_offset);
        self.period_start = Instant::now();
        self.period_offset = offset;
        received < Self::MIN_BYTES_PER_PERIOD
    }
}
