//! The `deprecation` of a version in a registry's `versions` response.

use serde::{Deserialize, Serialize};

use provender_foundation::secret::sanitize_server_text;

/// A registry's reason for advising against a version. Terraform and OpenTofu do not read it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deprecation {
    reason: String,
}

impl Deprecation {
    /// A deprecation with `reason` as its text for users.
    pub fn new(reason: &str) -> Self {
        Self { reason: reason.to_owned() }
    }

    /// The reason, safe to print; `None` if the registry has sent an empty object.
    pub(crate) fn into_reason(self) -> Option<String> {
        (!self.reason.is_empty()).then(|| sanitize_server_text(&self.reason))
    }
}
