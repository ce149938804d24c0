//! A limit on the computations for one signed document.
//!
//! A registry lists the keys. A key may carry thousands of different signatures, or numbers so
//! large that each takes seconds. No timeout interrupts such a computation, so its steps are
//! counted.

use std::cell::Cell;

/// The maximum number of keys read and signatures verified. Published keys need a few dozen.
pub(crate) const MAX_STEPS: usize = 500;

/// Counts the keys parsed and signatures verified for one document, so that hostile keys cannot
/// take unbounded time.
#[derive(Debug, Default)]
pub(crate) struct WorkLimit(Cell<usize>);

impl WorkLimit {
    /// Counts a step and returns whether it is allowed.
    pub(crate) fn try_step(&self) -> bool {
        self.0.set(self.0.get() + 1);
        !self.is_exhausted()
    }

    /// Counts the steps for hashing a large document.
    pub(crate) fn charge_hashing(&self, document: &[u8]) {
        const BYTES_PER_STEP: usize = 64 << 10;
        self.0.set(self.0.get() + document.len() / BYTES_PER_STEP);
    }

    /// Whether the limit was exceeded. No verification result can be trusted then, since a
    /// revocation may be among the unchecked signatures.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.0.get() > MAX_STEPS
    }

    /// Whether a signature is valid. Returns `false` once the limit is exceeded.
    pub(crate) fn verify<E>(&self, check: impl FnOnce() -> Result<(), E>) -> bool {
        self.try_step() && check().is_ok()
    }
}
