//! The input of version resolution: a provider and which of its versions are needed.

use provender_foundation::address::ProviderAddr;
use provender_foundation::hash::PackageHash;
use provender_foundation::version::{LatestVersions, Version, VersionConstraints};
use provender_protocols::http::SpecifiedBy;

/// A provider, and which of its versions to resolve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderRequirement {
    pub addr: ProviderAddr,
    pub constraints: VersionConstraints,
    pub choice: VersionChoice,
    /// The version in a lock file, to which the minimum age does not apply.
    pub previous: Option<Version>,
    /// The hashes that a lock file has for `previous`, or else for the version that a unit inherits.
    /// If a package matches none of them, it will be rejected where that lock file is used.
    pub locked: Vec<PackageHash>,
    /// The root module, lock file or project file that requires the provider, as shown to users.
    pub by: Option<String>,
    /// Who chose the provider's registry.
    pub host_by: SpecifiedBy,
    pub kind: RequirementKind,
}

impl ProviderRequirement {
    /// Requires the newest version that meets `constraints`, without a lock file.
    pub fn new(addr: ProviderAddr, constraints: VersionConstraints, host_by: SpecifiedBy) -> Self {
        Self {
            addr,
            constraints,
            choice: VersionChoice::Newest,
            previous: None,
            locked: Vec::new(),
            by: None,
            host_by,
            kind: RequirementKind::Required,
        }
    }

    /// Whether this is a mirrored module's own provider requirement, for which only the newest
    /// match is selected.
    pub(crate) fn is_module_dependency(&self) -> bool {
        self.host_by == SpecifiedBy::ThirdParty
            && self.choice == VersionChoice::Newest
            && self.kind != RequirementKind::Required
    }
}

/// Whether a run can do without a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RequirementKind {
    Required,
    /// The provider is left out if each matching version is denied, too new, or runs in neither
    /// tool.
    IfUsable,
    /// An address pattern has matched the provider, so having no usable release is not an error.
    Matched,
    /// Like `IfUsable`, for a provider that only an additionally mirrored version of a module
    /// requires. `hint` says how to exclude that version.
    ForExtraModule {
        hint: String,
    },
    /// Like `ForExtraModule`, for any version of a module that a pattern has matched.
    ForMatchedModule {
        hint: String,
    },
}

impl RequirementKind {
    /// Whether a pattern leads to the provider, so that it may lack some of the required platforms.
    pub fn is_from_pattern(&self) -> bool {
        matches!(self, Self::Matched | Self::ForMatchedModule { .. })
    }

    /// The hint that says how to exclude the module that requires this provider, if that module is
    /// optional.
    pub(crate) fn hint(&self) -> Option<&str> {
        match self {
            Self::ForExtraModule { hint } | Self::ForMatchedModule { hint } => Some(hint),
            Self::Required | Self::IfUsable | Self::Matched => None,
        }
    }
}

/// How many of the matching versions to select.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VersionLimit {
    /// One version, which is the locked one if there is a lock.
    Default,
    /// `--latest N`, `--all-versions`, or the setting in the project file.
    Latest(LatestVersions),
}

impl VersionLimit {
    /// The versions to select if there is no lock.
    pub fn choice(self) -> VersionChoice {
        match self {
            Self::Default => VersionChoice::Newest,
            Self::Latest(latest) => VersionChoice::Latest(latest),
        }
    }
}

/// Which of the matching versions to take.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VersionChoice {
    /// The version that the tools select, even if they cannot run it.
    Newest,
    /// The newest versions that the tools can run.
    Latest(LatestVersions),
    /// This version, whatever else is available.
    Exactly(Version),
    /// The version that is locked for the other tool, or else the newest with its major version, or else
    /// the newest.
    Nearest(Version),
}

impl VersionChoice {
    /// The versions among `matching` that may be chosen, in their order, and how many of them.
    pub(super) fn candidates<'v>(
        &'v self,
        matching: impl IntoIterator<Item = &'v Version>,
    ) -> (Vec<&'v Version>, LatestVersions) {
        let mut matching = Vec::from_iter(matching);
        match self {
            Self::Newest => {}
            Self::Latest(latest) => return (matching, *latest),
            Self::Exactly(version) => matching = vec![version],
            Self::Nearest(previous) => {
                let distance =
                    |version: &Version| (version.major() != previous.major(), version != previous);
                let least = matching.iter().map(|version| distance(version)).min();
                matching.retain(|version| Some(distance(version)) == least);
            }
        }
        (matching, LatestVersions::ONE)
    }

    /// Chooses among versions that are all eligible, and sorted from newest to oldest.
    pub fn choose<'v>(
        &'v self,
        eligible: impl IntoIterator<Item = &'v Version>,
    ) -> Vec<&'v Version> {
        let (mut chosen, latest) = self.candidates(eligible);
        let mut quota = latest.quota();
        chosen.retain(|version| quota.try_take(*version));
        chosen
    }
}
