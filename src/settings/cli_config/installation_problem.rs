//! Problems in `provider_installation`. Each one drops only the method or block that it is in.

use provender_foundation::address::{OciNameError, ProviderAddrError, ProviderPatternError, Tool};

use crate::cli_config::arguments::IgnoredSetting;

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
    Template(#[from] OciNameError),
    #[error("`{url}` is not an absolute https URL; this `network_mirror` is ignored")]
    NotHttps {
        /// The URL, with secrets masked.
        url: String,
    },
    /// An argument of the wrong type.
    #[error(transparent)]
    Type(#[from] IgnoredSetting),
    #[error("{problem}; this `{method}` is ignored")]
    Pattern { method: String, problem: ProviderPatternError },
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
