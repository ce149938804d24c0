//! How signatures made by expired keys are treated.

use provender_foundation::address::Tool;

/// How to treat packages signed by a key that has expired.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ExpiredKeyPolicy {
    /// Accept the package without a warning, as `terraform` does.
    #[default]
    Accept,
    /// Accept the package with a warning, as `tofu` does.
    Warn,
    /// Refuse the package, as `tofu` does with `OPENTOFU_ENFORCE_GPG_EXPIRATION`.
    Reject,
}

impl ExpiredKeyPolicy {
    /// The policy of `tool` (facts/providers 3.8). `is_enforced` is the value of
    /// `OPENTOFU_ENFORCE_GPG_EXPIRATION`.
    pub fn for_tool(tool: Tool, is_enforced: bool) -> Self {
        match tool {
            Tool::Terraform => Self::Accept,
            Tool::Tofu if is_enforced => Self::Reject,
            Tool::Tofu => Self::Warn,
        }
    }
}
