//! The methods of a `provider_installation` block, and the providers that each method serves
//! (facts/providers 9.3 to 9.6).

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use url::Url;

use provender_foundation::address::{ProviderAddr, ProviderPattern, RepositoryTemplate};
use provender_foundation::diagnostic::UserDisplay;
use provender_foundation::secret::RedactedUrl;

use crate::cli_config::setting::SettingLocation;

/// A `provider_installation` block. Without methods, no provider can be installed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderInstallation {
    /// The methods, in the order in which they are tried.
    pub methods: Vec<InstallationMethod>,
    /// Providers under development, each with the directory that contains its executable.
    pub dev_overrides: BTreeMap<ProviderAddr, PathBuf>,
    pub location: SettingLocation,
}

/// One method of a `provider_installation` block, with the providers that it applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InstallationMethod {
    /// The type of the block, with the arguments that only this type has.
    pub kind: InstallationMethodKind,
    /// The providers that the method serves, or all if this is empty.
    pub include: Vec<ProviderPattern>,
    /// The providers that the method does not serve. Takes precedence over `include`.
    pub exclude: Vec<ProviderPattern>,
    /// Where the block is written, for messages.
    pub location: SettingLocation,
}

/// Where a method gets packages from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InstallationMethodKind {
    /// The provider's origin registry.
    Direct,
    /// A directory as written. Relative paths start from the root module's directory.
    FilesystemMirror {
        /// The directory that has a subdirectory for each hostname.
        path: PathBuf,
    },
    /// A server of the provider network mirror protocol.
    NetworkMirror {
        /// The base of `HOST/NAMESPACE/TYPE/index.json`.
        url: Url,
        /// Whether all hashes listed for a version may be locked once one of them has matched.
        trust_all_hashes: bool,
    },
    /// A mirror in an OCI registry.
    OciMirror {
        /// `repository_template`, which maps a provider address to a repository.
        template: RepositoryTemplate,
    },
}

impl InstallationMethod {
    /// Whether the `include` and `exclude` patterns admit `addr`.
    pub fn serves(&self, addr: &ProviderAddr) -> bool {
        let is_included = self.include.is_empty() || find_match(&self.include, addr).is_some();
        is_included && find_match(&self.exclude, addr).is_none()
    }

    /// Why the method does or does not serve `addr`, for messages.
    pub fn match_reason(&self, addr: &ProviderAddr) -> String {
        match (find_match(&self.exclude, addr), find_match(&self.include, addr)) {
            (Some(pattern), _) => format!("`exclude` has `{pattern}`"),
            (None, Some(pattern)) => format!("`include` has `{pattern}`"),
            _ if !self.include.is_empty() => "`include` has no pattern for it".to_owned(),
            _ if self.exclude.is_empty() => "it serves every provider".to_owned(),
            (None, None) => "`exclude` has no pattern for it".to_owned(),
        }
    }
}

fn find_match<'p>(
    patterns: &'p [ProviderPattern],
    addr: &ProviderAddr,
) -> Option<&'p ProviderPattern> {
    patterns.iter().find(|pattern| pattern.matches(addr))
}

impl fmt::Display for InstallationMethodKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Direct => f.write_str("`direct`"),
            Self::FilesystemMirror { path } => {
                write!(f, "`filesystem_mirror` of `{}`", path.user_display())
            }
            Self::NetworkMirror { url, .. } => {
                write!(f, "`network_mirror` of `{}`", RedactedUrl::new(url))
            }
            Self::OciMirror { template } => write!(f, "`oci_mirror` of `{template}`"),
        }
    }
}
