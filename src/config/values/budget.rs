//! Limits the time and memory that the values of one module may take.

use std::cell::Cell;

use super::problem::ValueProblem;

/// The approximate total size of all values that may be computed for one module.
const MOST: usize = 16 << 20;
/// The number of bytes that take as much time as one evaluation step.
pub(super) const STEP: usize = 128;

/// The amount spent so far.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    spent: Cell<usize>,
}

impl Budget {
    /// A budget for a text of constants. Their values take at most a multiple of its length,
    /// however many such texts there are.
    pub(crate) fn of_text(text: &str) -> Self {
        let most = text.len().saturating_mul(1000).min(MOST);
        Self { spent: Cell::new(MOST - most) }
    }

    /// Charges for bytes that will be created or read. Once the limit is exceeded, nothing more is
    /// computed.
    pub(crate) fn charge(&self, bytes: usize) -> Result<(), ValueProblem> {
        self.spent.set(self.spent().saturating_add(bytes));
        if self.spent() > MOST {
            return Err(ValueProblem::TooLarge);
        }
        Ok(())
    }

    /// Charges for the search for a file, which takes longer for longer paths.
    pub(crate) fn charge_path(&self, path: &str) -> Result<(), ValueProblem> {
        self.charge(8 * STEP + path.len().saturating_mul(path.len()) / 16)
    }

    pub(crate) fn spent(&self) -> usize {
        self.spent.get()
    }
}
