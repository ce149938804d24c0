//! Options for signing keys that several commands share.

use clap::{Args, ValueEnum};

use crate::signature::ExpiredKeyPolicy;

#[derive(Debug, Clone, Copy, Default, Args)]
pub struct KeyArgs {
    /// How to treat signatures made by expired keys [default: same as the tool]
    ///
    /// `terraform` accepts them. `tofu` accepts them with a warning, or rejects them if
    /// `OPENTOFU_ENFORCE_GPG_EXPIRATION=true` is set.
    #[arg(long, value_name = "WHAT")]
    pub expired_keys: Option<ExpiredKeysPolicy>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ExpiredKeysPolicy {
    /// Accept them
    Accept,
    /// Accept them with a warning
    Warn,
    /// Reject them
    Reject,
}

impl KeyArgs {
    /// The user's choice, or else the tool's default.
    pub(crate) fn expired_keys_or(self, tool_default: ExpiredKeyPolicy) -> ExpiredKeyPolicy {
        match self.expired_keys {
            None => tool_default,
            Some(ExpiredKeysPolicy::Accept) => ExpiredKeyPolicy::Accept,
            Some(ExpiredKeysPolicy::Warn) => ExpiredKeyPolicy::Warn,
            Some(ExpiredKeysPolicy::Reject) => ExpiredKeyPolicy::Reject,
        }
    }
}
