//! The input of version resolution: a provider and which of its versions are needed.

use crate::address::ProviderAddr;
use crate::hash::PackageHash;
use crate::http::SpecifiedBy;
use crate::provider::version_selection::VersionChoice;
use crate::version::{LatestVersions, Version, VersionConstraints};

/// A provider, and which of its versions to resolve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProviderRequirement {
    pub(crate) addr: ProviderAddr,
    pub(crate) constraints: VersionConstraints,
    pub(crate) choice: VersionChoice,
    /// The version in a lock file, which may have any age.
    pub(crate) previous: Option<Version>,
    /// The hashes that a lock file has for an exactly chosen version. If a package matches none of
    /// them, it will be rejected where that lock file is used.
    pub(crate) locked: Vec<PackageHash>,
    /// The root module, lock file or project file that requires the provider, as shown to users.
    pub(crate) by: Option<String>,
    /// Who chose the provider's registry.
    pub(crate) host_by: SpecifiedBy,
}

/// How many of the matching versions to select.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum VersionLimit {
    /// One version, which is the locked one if there is a lock.
    Default,
    /// `--latest N`, `--all-versions`, or the setting in the project file.
    Latest(LatestVersions),
}

impl VersionLimit {
    /// The versions to select if there is no lock.
    pub(crate) fn choice(self) -> VersionChoice {
        match self {
            Self::Default => VersionChoice::Newest(LatestVersions::ONE),
            Self::Latest(latest) => VersionChoice::Newest(latest),
        }
    }
}
