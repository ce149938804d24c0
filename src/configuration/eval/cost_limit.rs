//! Limits the time and memory that the values of one module may take.

use std::cell::Cell;

use crate::eval::error::EvalError;

/// The approximate total size of all values that may be computed for one module.
const MAX_COST: usize = 16 << 20;
/// The cost of one evaluation step, expressed as the number of bytes that take as long to process.
pub(super) const STEP_COST: usize = 128;

/// Counts the cost of an evaluation in bytes, and fails with `EvalError::TooLarge` beyond
/// `MAX_COST`.
#[derive(Debug, Default)]
pub(crate) struct CostLimit {
    spent: Cell<usize>,
}

impl CostLimit {
    /// A limit for a text of constants. It is proportional to the length of the text, so that many
    /// small texts cannot each use the full limit.
    pub(crate) fn for_text(text: &str) -> Self {
        let allowed = text.len().saturating_mul(1000).min(MAX_COST);
        Self { spent: Cell::new(MAX_COST - allowed) }
    }

    /// Charges for bytes that will be created or read. Once the limit is exceeded, nothing more is
    /// computed.
    pub(crate) fn charge(&self, bytes: usize) -> Result<(), EvalError> {
        self.spent.set(self.spent().saturating_add(bytes));
        if self.spent() > MAX_COST {
            return Err(EvalError::TooLarge);
        }
        Ok(())
    }

    /// Adds the cost of looking up the file at `path`, which grows with the length of the path.
    pub(crate) fn charge_path(&self, path: &str) -> Result<(), EvalError> {
        self.charge(8 * STEP_COST + path.len().saturating_mul(path.len()) / 16)
    }

    pub(crate) fn spent(&self) -> usize {
        self.spent.get()
    }
}
