//! Detects servers that keep sending, but too slowly for a download to ever finish.

use std::time::{Duration, Instant};

/// Distinguishes a slow server from one that only keeps the connection open: a package must arrive
/// at `LEAST` bytes or more per stall timeout.
pub struct Watch {
    began: Instant,
    first: u64,
    since: Instant,
    offset: u64,
}

impl Watch {
    const LEAST: u64 = 64 << 10;
    /// How many bytes show the speed of a connection.
    const TELLING: u64 = 1 << 20;

    pub fn start(offset: u64) -> Self {
        let now = Instant::now();
        Self { began: now, first: offset, since: now, offset }
    }

    /// Whether the rest of a file of `total` bytes would take longer than `limit` at the speed so
    /// far.
    pub(super) fn is_slow(&self, offset: u64, total: u64, limit: Duration) -> bool {
        let (come, rest) = (offset.saturating_sub(self.first), total.saturating_sub(offset));
        let needed = self.began.elapsed().as_nanos().saturating_mul(rest.into());
        come >= Self::TELLING && needed > limit.as_nanos().saturating_mul(come.into())
    }

    /// Whether less has come in the last `period` than from any honest server.
    pub fn is_trickle(&mut self, offset: u64, period: Duration) -> bool {
        if self.since.elapsed() < period {
            return false;
        }
        let came = offset.saturating_sub(self.offset);
        *self = Self { began: self.began, first: self.first, ..Self::start(offset) };
        came < Self::LEAST
    }
}
