//! The values of `--missing-platform`.

use clap::ValueEnum;

use provender_packages::provider::MissingPlatformPolicy;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum MissingPlatform {
    /// Continue with the other platforms and exit with 12
    Error,
    /// Continue with the other platforms and print a note
    Skip,
}

impl MissingPlatform {
    pub(crate) fn policy(self) -> MissingPlatformPolicy {
        match self {
            Self::Error => MissingPlatformPolicy::Error,
            Self::Skip => MissingPlatformPolicy::Skip,
        }
    }
}
