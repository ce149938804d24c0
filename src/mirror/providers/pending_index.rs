//! When to write the views of a provider during a run.
//!
//! Writing them takes the longer, the more versions there are. So they are written once half of the
//! versions are missing, not for each package. The end of the run adds the rest, or the next run
//! after a killed one.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::{PackageId, ProviderAddr};
use crate::version::Version;

/// The versions with new packages, by provider.
#[derive(Debug, Default)]
pub(crate) struct PendingIndexUpdates(BTreeMap<ProviderAddr, Versions>);

#[derive(Debug, Default)]
struct Versions {
    listed: BTreeSet<Version>,
    waiting: BTreeSet<Version>,
}

impl PendingIndexUpdates {
    /// Adds the version of a new package. Returns whether the views have to be written now.
    pub(crate) fn add(&mut self, id: &PackageId) -> bool {
        let versions = self.0.entry(id.addr.clone()).or_default();
        if !versions.listed.contains(&id.version) {
            versions.waiting.insert(id.version.clone());
        }
        if versions.waiting.len() <= versions.listed.len() {
            return false;
        }
        versions.listed.append(&mut versions.waiting);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_listed_many_at_a_time() {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let mut unlisted = PendingIndexUpdates::default();
        let (mut listed, mut writes) = (0, 0);
        for minor in 0..1000 {
            for platform in ["linux_amd64", "linux_arm64"] {
                let (version, platform) = (Version::new(1, minor, 0), platform.parse().unwrap());
                let id = PackageId { addr: addr.clone(), version, platform };
                if unlisted.add(&id) {
                    (listed, writes) = (minor + 1, writes + 1);
                }
            }
            assert!(listed * 2 >= minor);
        }
        assert!(writes < 12, "{writes}");
    }
}
