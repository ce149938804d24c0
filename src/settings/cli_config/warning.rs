//! Problems in the CLI configuration. Only those that the tools overlook stop a command.

use std::path::PathBuf;

use provender_foundation::address::{ProviderAddrError, Tool};
use provender_foundation::diagnostic::{ParseError, Position, UserDisplay};

use crate::cli_config::decode::IgnoredSetting;
use crate::cli_config::setting::SettingLocation;

/// A problem with its location. Never contains a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CliConfigWarning {
    /// The file, or the environment variable that has the setting.
    pub(crate) file: PathBuf,
    pub(crate) position: Option<Position>,
    /// Displays as the message, without the location.
    pub problem: CliConfigProblem,
}

impl CliConfigWarning {
    pub(super) fn at(location: SettingLocation, problem: impl Into<CliConfigProblem>) -> Self {
        Self { file: location.file, position: Some(location.position), problem: problem.into() }
    }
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
    /// The tools read a pipe, but only its first reader would get the settings.
    #[error("it is a pipe or device, not a file")]
    Stream,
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

/// A mistake in `provider_installation`. Its message says what is ignored because of it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InstallationProblem {
    /// `provider_installation` or one of its methods is written with `=`, or is not an object.
    #[error("`{0}` must be a block without `=`; it is ignored")]
    NotABlock(String),
    #[error("`{0}` does not take a label; the label is ignored")]
    UnexpectedLabel(String),
    /// In JSON, if all methods are plain objects, the tools misread them as labels.
    #[error(
        "in JSON, each method of `provider_installation` must be a list of objects, e.g. `\"direct\": [{{}}]`; the tools ignore these methods"
    )]
    JsonMethodsNotLists,
    #[error(
        "the installation method `{0}` is not understood, and is ignored; `provender` knows the stable features of {known}",
        known = Tool::NEWEST_KNOWN
    )]
    UnknownMethod(String),
    #[error("`filesystem_mirror` needs a `path`; it is ignored")]
    NoPath,
    #[error("`network_mirror` needs a `url`; it is ignored")]
    NoUrl,
    #[error("`oci_mirror` needs a `repository_template`; it is ignored")]
    NoTemplate,
    #[error("only `tofu` and `provender` use `oci_mirror`; `terraform` reports it as an error")]
    TofuOnly,
    #[error("{0}; this `oci_mirror` is ignored")]
    Template(#[source] ParseError),
    #[error("`{url}` is not an absolute https URL; this `network_mirror` is ignored")]
    NotHttps {
        /// The URL, with secrets masked.
        url: String,
    },
    /// An argument of the wrong type.
    #[error(transparent)]
    Type(#[from] IgnoredSetting),
    #[error("{problem}; this `{method}` is ignored")]
    Pattern { method: String, problem: ParseError },
    #[error("`dev_overrides` must come before all installation methods; it is ignored")]
    OverridesNotFirst,
    #[error("`{path}` uses the environment variable `{variable}`, which is not set; it is ignored")]
    UnsetVariable { path: String, variable: String },
    #[error("{0}; this entry of `dev_overrides` is ignored")]
    InvalidOverrideAddress(ProviderAddrError),
    /// An argument that the tools ignore without a warning.
    #[error("`{method}` has no argument `{name}`; it is ignored")]
    UnknownArgument { method: String, name: String },
}
