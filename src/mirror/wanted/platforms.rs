//! The platforms for which providers are wanted.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_packages::provider::{MissingPlatformPolicy, PlatformChoice};

use crate::wanted::{TargetGroup, TargetGroups, Targets};

/// The platforms of one group.
#[derive(Debug, Clone)]
pub(crate) struct WantedPlatforms {
    pub(crate) choice: PlatformChoice,
    /// What it means if a release is not published for one of them.
    pub(crate) if_unpublished: MissingPlatformPolicy,
    /// The same for a release that only patterns lead to.
    pub(crate) if_match_unpublished: MissingPlatformPolicy,
}

impl Targets<'_> {
    /// Whether the platforms of any group depend on those that the mirror has.
    pub(crate) fn uses_mirrored_platforms(&self, all: &TargetGroups<'_>) -> bool {
        !self.all_platforms
            && all.groups.iter().any(|group| group.context.named_platforms().is_none())
    }

    /// The named platforms, or else the `mirrored` ones, or else the current one.
    pub(crate) fn platforms(
        &self,
        group: &TargetGroup<'_>,
        all: &TargetGroups<'_>,
        mirrored: &BTreeSet<Platform>,
    ) -> WantedPlatforms {
        let wanted = |choice, default| WantedPlatforms {
            choice,
            if_unpublished: self.missing_platform.unwrap_or(default),
            if_match_unpublished: self.missing_platform.unwrap_or(MissingPlatformPolicy::Skip),
        };

        if self.all_platforms {
            return wanted(PlatformChoice::All, MissingPlatformPolicy::Error);
        }
        if let Some(named) = group.context.named_platforms() {
            return wanted(PlatformChoice::Listed(named.clone()), MissingPlatformPolicy::Error);
        }

        // The mirror gains the platforms of the other groups. A second run must not want more.
        let others = all.groups.iter().filter_map(|other| other.context.named_platforms());
        let mut platforms: BTreeSet<_> = others.flatten().chain(mirrored).cloned().collect();
        let default = if platforms.is_empty() {
            MissingPlatformPolicy::Error
        } else {
            MissingPlatformPolicy::Skip
        };

        if mirrored.is_empty() {
            platforms.insert(Platform::current());
        }
        wanted(PlatformChoice::Listed(platforms), default)
    }
}
