//! Detects servers that keep sending, but too slowly for a download to ever finish.
//!
//! All downloads of the process share one line. If that is slow, each gets little, although no server
//! is at fault. So a download is also compared with the others.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// How much must arrive in one stall timeout.
const MIN_BYTES_PER_PERIOD: u64 = 64 << 10;

/// A download has its share of the line unless the average one is this many times as fast. TCP
/// divides a line only roughly.
const MAX_SPEED_RATIO: u64 = 8;

/// The number of bytes needed to estimate the speed.
const MIN_SAMPLE_BYTES: u64 = 1 << 20;

/// The bytes that all downloads of this process have received.
static LINE_BYTES: AtomicU64 = AtomicU64::new(0);

/// The number of running downloads.
static LINE_DOWNLOADS: AtomicU64 = AtomicU64::new(0);

/// Distinguishes a slow server or line from a server that only keeps the connection open. The
/// download counts as running until its monitor is dropped.
pub(crate) struct SpeedMonitor {
    started_at: Instant,
    start_offset: u64,
    /// The offset at the latest check.
    offset: u64,
    period_start: Instant,
    period: PeriodTraffic,
    /// [`LINE_BYTES`] at the latest check.
    line_offset: u64,
}

/// What has arrived during one period.
#[derive(Debug, Default)]
struct PeriodTraffic {
    own_bytes: u64,
    /// The bytes of all downloads, including this one.
    line_bytes: u64,
    /// The most downloads that ran at once.
    downloads: u64,
}

impl SpeedMonitor {
    /// Starts measuring at byte `offset` of the file.
    pub(crate) fn start(offset: u64) -> Self {
        LINE_DOWNLOADS.fetch_add(1, Ordering::Relaxed);

        let now = Instant::now();
        Self {
            started_at: now,
            start_offset: offset,
            offset,
            period_start: now,
            period: PeriodTraffic::default(),
            line_offset: LINE_BYTES.load(Ordering::Relaxed),
        }
    }

    /// Whether the rest of a file of `total` bytes would take longer than `limit` at the speed so
    /// far.
    pub(crate) fn would_take_longer_than(&self, offset: u64, total: u64, limit: Duration) -> bool {
        let received = offset.saturating_sub(self.start_offset);
        let remaining = total.saturating_sub(offset);

        // Tests `elapsed * remaining / received > limit` without dividing.
        let needed = self.started_at.elapsed().as_nanos().saturating_mul(remaining.into());
        received >= MIN_SAMPLE_BYTES && needed > limit.as_nanos().saturating_mul(received.into())
    }

    /// Records that the download has reached `offset`. Returns whether a `period` has ended in which
    /// too little arrived. Starts the next period if one has ended.
    pub(crate) fn is_too_slow(&mut self, offset: u64, period: Duration) -> bool {
        self.record(offset);
        if self.period_start.elapsed() < period {
            return false;
        }

        self.period_start = Instant::now();
        std::mem::take(&mut self.period).is_too_slow()
    }

    fn record(&mut self, offset: u64) {
        let received = offset.saturating_sub(self.offset);
        let line_offset = LINE_BYTES.fetch_add(received, Ordering::Relaxed) + received;

        self.period.own_bytes += received;
        self.period.line_bytes += line_offset - self.line_offset;
        self.period.downloads = self.period.downloads.max(LINE_DOWNLOADS.load(Ordering::Relaxed));

        self.offset = offset;
        self.line_offset = line_offset;
    }
}

impl Drop for SpeedMonitor {
    fn drop(&mut self) {
        LINE_DOWNLOADS.fetch_sub(1, Ordering::Relaxed);
    }
}

impl PeriodTraffic {
    fn is_too_slow(&self) -> bool {
        if self.own_bytes >= MIN_BYTES_PER_PERIOD {
            return false;
        }

        let is_line_busy = self.line_bytes >= MIN_BYTES_PER_PERIOD;
        let has_share = self.own_bytes * MAX_SPEED_RATIO * self.downloads >= self.line_bytes;
        !(is_line_busy && has_share)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn download_is_too_slow_unless_it_has_its_share_of_a_busy_line() {
        for (case, own_kib, line_kib, downloads, expected) in [
            ("alone", 64, 64, 1, false),
            ("trickles alone", 63, 63, 1, true),
            ("shares a slow line", 27, 660, 24, false),
            ("gets a small share", 5, 660, 24, false),
            ("all trickle", 2, 48, 24, true),
            ("trickles beside a fast host", 27, 100_000, 2, true),
            ("trickles on a slow line", 1, 660, 24, true),
            ("is slow beside a fast host", 64, 100_000, 2, false),
        ] {
            let traffic =
                PeriodTraffic { own_bytes: own_kib << 10, line_bytes: line_kib << 10, downloads };
            assert_eq!(traffic.is_too_slow(), expected, "{case}");
        }
    }

    #[test]
    fn monitor_sees_the_traffic_of_other_downloads() {
        let mut slow = SpeedMonitor::start(100);
        let mut fast = SpeedMonitor::start(0);

        fast.record(5000);
        slow.record(110);

        // Other tests may be downloading, too.
        assert_eq!(slow.period.own_bytes, 10);
        assert!(slow.period.line_bytes >= 5010 && slow.period.downloads >= 2);
    }
}
