//! Selects the newest N versions, overall or per major or minor version.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;

use crate::version::module_version::ModuleVersion;
use crate::version::provider_version::Version;

/// Selects the newest `count` versions of each group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LatestVersions {
    pub count: NonZeroUsize,
    pub per: VersionGrouping,
}

/// Which versions are counted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum VersionGrouping {
    #[default]
    All,
    /// Versions with the same major number.
    Major,
    /// Versions with the same major and minor numbers.
    Minor,
}

/// Counts the selected versions in each group, to enforce the limit of a [`LatestVersions`].
#[derive(Debug)]
pub struct VersionQuota {
    latest: LatestVersions,
    taken: BTreeMap<[u64; 2], usize>,
}

impl LatestVersions {
    /// Every version, without a limit.
    pub const ALL: Self = Self { count: NonZeroUsize::MAX, per: VersionGrouping::All };
    /// Only the newest version.
    pub const ONE: Self = Self { count: NonZeroUsize::MIN, per: VersionGrouping::All };

    /// Selects the newest `count` versions overall, without grouping them.
    pub fn new(count: NonZeroUsize) -> Self {
        Self { count, per: VersionGrouping::All }
    }

    /// An empty counter. Pass versions to `VersionQuota::try_take` from the newest to the oldest.
    pub fn quota(self) -> VersionQuota {
        VersionQuota { latest: self, taken: BTreeMap::new() }
    }
}

impl VersionQuota {
    /// Whether the group of `version` is still below its limit.
    pub fn has_room_for(&self, version: impl Into<MajorMinor>) -> bool {
        let taken = self.taken.get(&self.group_key(version.into()));
        taken.is_none_or(|taken| *taken < self.latest.count.get())
    }

    /// Whether all versions are chosen, so that older ones need no check.
    pub fn is_full(&self) -> bool {
        let taken = self.taken.get(&[0, 0]);
        self.latest.per == VersionGrouping::All
            && taken.is_some_and(|taken| *taken >= self.latest.count.get())
    }

    /// Counts `version` if its group is below the limit. Returns whether it was counted.
    pub fn try_take(&mut self, version: impl Into<MajorMinor>) -> bool {
        let version = version.into();
        let has_room = self.has_room_for(version);
        if has_room {
            *self.taken.entry(self.group_key(version)).or_default() += 1;
        }
        has_room
    }

    fn group_key(&self, MajorMinor([major, minor]): MajorMinor) -> [u64; 2] {
        match self.latest.per {
            VersionGrouping::All => [0, 0],
            VersionGrouping::Major => [major, 0],
            VersionGrouping::Minor => [major, minor],
        }
    }
}

/// The first two numbers of a version.
#[derive(Debug, Clone, Copy)]
pub struct MajorMinor([u64; 2]);

impl From<&Version> for MajorMinor {
    fn from(version: &Version) -> Self {
        Self([version.major(), version.minor()])
    }
}

impl From<&ModuleVersion> for MajorMinor {
    fn from(version: &ModuleVersion) -> Self {
        // A module version always has at least three numbers.
        Self([version.numbers()[0], version.numbers()[1]])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_counted_per_group() {
        let newest_first = ["2.1.1", "2.1.0", "2.0.3", "1.9.0", "1.8.0", "1.7.0"];
        for (per, expected) in [
            (VersionGrouping::All, vec!["2.1.1", "2.1.0"]),
            (VersionGrouping::Major, vec!["2.1.1", "2.1.0", "1.9.0", "1.8.0"]),
            (VersionGrouping::Minor, newest_first.to_vec()),
        ] {
            let mut quota = LatestVersions { count: NonZeroUsize::new(2).unwrap(), per }.quota();
            let mut taken = newest_first.to_vec();
            taken.retain(|text| quota.try_take(&text.parse::<ModuleVersion>().unwrap()));

            assert_eq!(taken, expected, "{per:?}");
        }
    }
}
