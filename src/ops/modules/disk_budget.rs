//! Limits the disk space that the modules of one run can use.
//!
//! Each package has its own limit, but a pull request can call thousands of modules: a small
//! archive under many addresses, or one package in many root modules.

use std::sync::atomic::{AtomicU64, Ordering};

/// Large repositories with hundreds of root modules need several gigabytes.
const LIMIT: u64 = 10 << 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the modules of this run have more than {} GiB of files", .0 >> 30)]
pub struct DiskBudgetSpent(u64);

/// The disk space that the modules of a run have used, and its limit.
#[derive(Debug)]
pub(in crate::ops) struct DiskBudget {
    limit: u64,
    taken: AtomicU64,
}

impl Default for DiskBudget {
    fn default() -> Self {
        Self::of(LIMIT)
    }
}

impl DiskBudget {
    fn of(limit: u64) -> Self {
        Self { limit, taken: AtomicU64::new(0) }
    }

    /// Counts the bytes of a package. Once the limit is exceeded, every call fails, even for 0
    /// bytes.
    pub(in crate::ops) fn take(&self, bytes: u64) -> Result<(), DiskBudgetSpent> {
        let taken = self.taken.fetch_add(bytes, Ordering::Relaxed);
        if taken.saturating_add(bytes) > self.limit {
            return Err(DiskBudgetSpent(self.limit));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_begun_after_the_limit() {
        let budget = DiskBudget::of(10);
        for (bytes, is_left) in [(10, true), (0, true), (1, false), (0, false)] {
            assert_eq!(budget.take(bytes).is_ok(), is_left, "{bytes}");
        }
    }
}
