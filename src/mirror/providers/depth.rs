//! How thoroughly the packages in a mirror are verified.

/// How thoroughly archives are checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VerifyDepth {
    /// Only their digests. Contents are only checked if nothing but an `h1` hash confirms an
    /// archive, or if there are unpacked files beside it (`--quick`).
    Digests,
    /// Their contents, too.
    Contents,
}
