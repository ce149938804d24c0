//! What the rules of a project file did to the versions in a mirror.

/// A version that a mirror denies, holds back, deprecates, allows again or reserves. None of these
/// is a failure.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PolicyOutcome {
    /// The address of a provider or a registry module.
    pub address: String,
    pub decision: PolicyDecision,
    /// Completes "version 1.2.3 is …", e.g. `denied: deletes buckets`.
    pub description: String,
    pub version: String,
}

/// What the rules of a project file decided for a version in a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PolicyDecision {
    Denied,
    HeldBack,
    Deprecated,
    /// The version is allowed again, after it was denied or deprecated.
    Allowed,
    /// The version number is taken, because a release was published under it in another mirror.
    Reserved,
}

impl PolicyDecision {
    /// The word in JSON output.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Denied => "denied",
            Self::HeldBack => "held_back",
            Self::Deprecated => "deprecated",
            Self::Allowed => "allowed",
            Self::Reserved => "reserved",
        }
    }
}
