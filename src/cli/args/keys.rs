//! Options for signing keys that several commands share.

use clap::{Args, ValueEnum};

use provender_protocols::signature::ExpiredKeyPolicy;

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct KeyArgs {
    /// How to treat signatures made by expired keys [default: same as the tool]
    ///
    /// `terraform` accepts them. `tofu` accepts them with a warning, or rejects them if
    /// `OPENTOFU_ENFORCE_GPG_EXPIRATION=true` is set.
    #[arg(long, value_name = "WHAT", hide_short_help = true)]
    pub(crate) expired_keys: Option<ExpiredKeysPolicy>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ExpiredKeysPolicy {
    /// Accept the signatures
    Accept,
    /// Accept the signatures with a warning
    Warn,
    /// Reject the signatures
    Reject,
}

impl KeyArgs {
    /// The user's choice; `None` for the tool's default.
    pub(crate) fn policy(self) -> Option<ExpiredKeyPolicy> {
        self.expired_keys.map(|choice| match choice {
            ExpiredKeysPolicy::Accept => ExpiredKeyPolicy::Accept,
            ExpiredKeysPolicy::Warn => ExpiredKeyPolicy::Warn,
            ExpiredKeysPolicy::Reject => ExpiredKeyPolicy::Reject,
        })
    }
}
