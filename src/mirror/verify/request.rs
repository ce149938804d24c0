//! The input that all steps of verifying a whole mirror share.

use std::sync::Arc;

use provender_packages::provider::SignaturePolicy;
use provender_protocols::git::GitClient;

use crate::store::mirror::Mirror;
use crate::trust::TrustPolicy;

/// A mirror to verify, and how.
#[derive(Debug, Clone)]
pub struct VerifyMirrorRequest {
    /// The mirror, which verification does not change.
    pub mirror: Mirror,
    /// Which keys may sign which providers.
    pub trust: Arc<TrustPolicy>,
    /// Whether unsigned packages are accepted.
    pub signatures: SignaturePolicy,
    /// Opens repositories, to find refs without their objects; `None` without `git`.
    pub git: Option<GitClient>,
    /// How many packages are read at once.
    pub jobs: usize,
}
