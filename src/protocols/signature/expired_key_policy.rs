//! How signatures made by expired keys are treated.

use provender_foundation::address::Tool;

/// How to treat packages signed by a key that has expired.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ExpiredKeyPolicy {
    /// Accept them like any other, as `terraform` does.
    #[default]
    Accept,
    /// Accept them with a warning, as `tofu` does.
    Warn,
    /// Refuse them, as `tofu` does with `OPENTOFU_ENFORCE_GPG_EXPIRATION`.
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
