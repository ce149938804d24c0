//! Reserves disk space for all running downloads together, so that they fail before the disk is
//! full.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::fs::{DiskError, require_space};

/// The number of bytes that running downloads still have to write. Assumes that all files are on
/// one file system, as is the case within a run.
#[derive(Debug, Default, Clone)]
pub(crate) struct DiskReservations(Arc<AtomicU64>);

/// The number of bytes that one download still has to write.
#[derive(Debug)]
pub(crate) struct DiskReservation {
    total: DiskReservations,
    remaining: u64,
}

impl DiskReservations {
    /// Reserves `bytes` for a file at `path`.
    pub(crate) fn reserve(&self, path: &Path, bytes: u64) -> Result<DiskReservation, DiskError> {
        let before = self.0.fetch_add(bytes, Ordering::Relaxed);
        let reservation = DiskReservation { total: self.clone(), remaining: bytes };
        require_space(path, before.saturating_add(bytes))?;
        Ok(reservation)
    }
}

impl DiskReservation {
    /// Releases `bytes` that have been written.
    pub(crate) fn release(&mut self, bytes: u64) {
        let released = bytes.min(self.remaining);
        self.remaining -= released;
        self.total.0.fetch_sub(released, Ordering::Relaxed);
    }
}

impl Drop for DiskReservation {
    fn drop(&mut self) {
        self.release(self.remaining);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reserved(reservations: &DiskReservations) -> u64 {
        reservations.0.load(Ordering::Relaxed)
    }

    #[test]
    fn reservation_counts_until_it_is_written_or_dropped() {
        let root = tempfile::tempdir().unwrap();
        let reservations = DiskReservations::default();
        let mut one = reservations.reserve(root.path(), 10).unwrap();
        let two = reservations.reserve(root.path(), 5).unwrap();
        one.release(4);
        assert_eq!(reserved(&reservations), 11);
        drop(two);
        assert_eq!(reserved(&reservations), 6);
        one.release(7);
        assert_eq!(reserved(&reservations), 0);
    }

    #[cfg(unix)]
    #[test]
    fn failed_reservation_is_not_counted() {
        let root = tempfile::tempdir().unwrap();
        let reservations = DiskReservations::default();
        let reservation = reservations.reserve(root.path(), 1).unwrap();
        assert!(reservations.reserve(root.path(), u64::MAX / 2).is_err());
        assert_eq!(reserved(&reservations), 1);
        drop(reservation);
    }
}
