//! Finds mirrored packages that the lock files of their root modules will reject.

use std::collections::BTreeMap;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::{ProviderRequirement, VersionChoice};

/// The hashes in lock files, by version. A package has to match each of these lists.
#[derive(Debug, Default)]
pub(super) struct LockedHashes<'a>(
    BTreeMap<(&'a ProviderAddr, &'a Version), Vec<&'a [PackageHash]>>,
);

impl<'a> LockedHashes<'a> {
    pub(super) fn new(requirements: &'a [ProviderRequirement]) -> Self {
        let mut locked = BTreeMap::<_, Vec<_>>::new();
        for ProviderRequirement { addr, choice, locked: hashes, .. } in requirements {
            if let VersionChoice::Exactly(version) = choice
                && hashes.iter().any(|hash| hash.scheme() != HashScheme::Other)
            {
                locked.entry((addr, version)).or_default().push(hashes.as_slice());
            }
        }

        Self(locked)
    }

    /// Warns if a lock file has none of the `hashes` of a package.
    pub(super) fn compare(&self, id: &PackageId, hashes: &[PackageHash], tool: Tool) {
        let mut locks = self.0.get(&(&id.addr, &id.version)).into_iter().flatten();
        if locks.any(|locked| !locked.iter().any(|hash| hashes.contains(hash))) {
            tracing::warn!(
                "none of the hashes in the lock file matches {id}; `{} init` with that lock file will reject the package",
                tool.name()
            );
        }
    }
}
