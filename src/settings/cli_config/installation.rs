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

/// Why a method does or does not serve a provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MatchReason<'m> {
    NoPatterns,
    /// This `include` pattern matches, and no `exclude` pattern does.
    Included(&'m ProviderPattern),
    /// There is no `include`, and no `exclude` pattern matches.
    NotExcluded,
    /// This `exclude` pattern matches.
    Excluded(&'m ProviderPattern),
    /// There is an `include`, and none of its patterns matches.
    NotIncluded,
}

impl InstallationMethod {
    /// Whether the method serves `addr`, and why.
    pub fn match_reason(&self, addr: &ProviderAddr) -> MatchReason<'_> {
        let find_match = |patterns: &'_ [ProviderPattern]| {
            patterns.iter().position(|pattern| pattern.matches(addr))
        };
        match (find_match(&self.exclude), find_match(&self.include)) {
            (Some(index), _) => MatchReason::Excluded(&self.exclude[index]),
            (None, Some(index)) => MatchReason::Included(&self.include[index]),
            (None, None) if !self.include.is_empty() => MatchReason::NotIncluded,
            (None, None) if self.exclude.is_empty() => MatchReason::NoPatterns,
            (None, None) => MatchReason::NotExcluded,
        }
    }

    /// Whether the `include` and `exclude` patterns admit `addr`.
    pub fn serves(&self, addr: &ProviderAddr) -> bool {
        self.match_reason(addr).is_served()
    }
}

impl MatchReason<'_> {
    /// Whether the method's `include` and `exclude` patterns let it serve the provider.
    pub fn is_served(self) -> bool {
        match self {
            Self::NoPatterns | Self::Included(_) | Self::NotExcluded => true,
            Self::Excluded(_) | Self::NotIncluded => false,
        }
    }
}

impl fmt::Display for MatchReason<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoPatterns => f.write_str("it serves every provider"),
            Self::Included(pattern) => write!(f, "`include` has `{pattern}`"),
            Self::NotExcluded => f.write_str("`exclude` has no pattern for it"),
            Self::Excluded(pattern) => write!(f, "`exclude` has `{pattern}`"),
            Self::NotIncluded => f.write_str("`include` has no pattern for it"),
        }
    }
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
