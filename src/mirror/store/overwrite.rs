//! Whether a write may replace a stored package.

/// What to do if a package exists with other bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overwrite {
    /// Fail with kind `Verification`.
    Refuse,
    /// Replace the stored package, for a repair.
    Replace,
}
