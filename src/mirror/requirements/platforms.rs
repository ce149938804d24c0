//! The platforms for which providers are required.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_packages::provider::PlatformChoice;

use crate::requirements::{MirrorTargets, TargetGroup, TargetGroups};

impl MirrorTargets<'_> {
    /// Whether the platforms of any group depend on those that the mirror has.
    pub(crate) fn uses_mirrored_platforms(&self, all: &TargetGroups<'_>) -> bool {
        !self.all_platforms
            && all.groups.iter().any(|group| group.context.named_platforms().is_none())
    }

    /// The platforms to require for `group`: the configured platforms, or else the `mirrored`
    /// platforms, or else this machine's.
    pub(crate) fn platforms(
        &self,
        group: &TargetGroup<'_>,
        all: &TargetGroups<'_>,
        mirrored: &BTreeSet<Platform>,
    ) -> PlatformChoice {
        if self.all_platforms {
            return PlatformChoice::All;
        }
        if let Some(named) = group.context.named_platforms() {
            return PlatformChoice::Listed(named.clone());
        }

        // Include the platforms that other groups are about to add to the mirror. Otherwise a
        // second run would find them there and download more.
        let others = all.groups.iter().filter_map(|other| other.context.named_platforms());
        let mut platforms: BTreeSet<_> = others.flatten().chain(mirrored).cloned().collect();
        if mirrored.is_empty() {
            platforms.insert(Platform::current());
        }
        PlatformChoice::Listed(platforms)
    }
}
