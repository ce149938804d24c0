//! Problems in the CLI configuration. Only those that the tools overlook stop a command.

use std::path::PathBuf;

use provender_foundation::diagnostic::{Position, UserDisplay};

use crate::cli_config::arguments::IgnoredSetting;
use crate::cli_config::installation_reader::InstallationProblem;

/// A problem with its location. Never contains a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CliConfigWarning {
    /// The file, or the environment variable that has the setting.
    pub(crate) file: PathBuf,
    pub(crate) position: Option<Position>,
    /// Displays as the message, without the location.
    pub problem: CliConfigProblem,
}

impl std::fmt::Display for CliConfigWarning {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.file.user_display())?;
        if let Some(position) = self.position {
            write!(f, ":{position}")?;
        }
        write!(f, ": {}", self.problem)
    }
}

/// A mistake in the CLI configuration. `Syntax` and `Type` make the whole file count as empty, as
/// it does for the tools.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CliConfigProblem {
    #[error("the CLI configuration file set in the environment does not exist")]
    Missing,
    #[error("cannot read the CLI configuration: {reason}")]
    Unreadable { reason: String },
    #[error("{message}; all settings in this file are ignored")]
    Syntax { message: String },
    #[error("{message}; all settings in this file are ignored")]
    Type { message: String },
    /// The tools may use the settings of a file that cannot be read here.
    #[error("{message}")]
    NotUnderstood { message: String },
    #[error("`{label}` is not a valid host name ({reason}); this `{block}` block is ignored")]
    InvalidHostname {
        /// The name of the block.
        block: &'static str,
        label: String,
        reason: String,
    },
    /// The setting remains in effect.
    #[error("the plugin cache directory `{}` does not exist", path.user_display())]
    CacheDirectoryMissing {
        /// The path after expansion.
        path: String,
    },
    #[error("more than one `credentials_helper` block; only one is allowed across all files")]
    SeveralHelpers,
    /// The first block is used.
    #[error("more than one `provider_installation` block; only one is allowed across all files")]
    SeveralProviderInstallations,
    #[error(transparent)]
    Installation(#[from] InstallationProblem),
    /// A mistake in a block about OCI registries.
    #[error(transparent)]
    Oci(#[from] IgnoredSetting),
    /// A top-level name that no tool has. The tools ignore it without a warning.
    #[error("`{name}` is not a setting; it is ignored")]
    UnknownSetting { name: String },
}
