//! Finds mirrored packages that the lock files of their root modules will reject.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::{ProviderRequirement, VersionChoice};

/// The hashes in lock files, by version. A package has to match each of these lists.
#[derive(Debug, Default)]
pub(super) struct HashesByVersion<'a> {
    locked: BTreeMap<(&'a ProviderAddr, &'a Version), Vec<&'a [PackageHash]>>,
    /// The packages that differ from the release that a lock file records.
    replaced: Mutex<BTreeSet<PackageId>>,
}

impl<'a> HashesByVersion<'a> {
    pub(super) fn new(requirements: &'a [ProviderRequirement]) -> Self {
        let mut locked = BTreeMap::<_, Vec<_>>::new();
        for ProviderRequirement { addr, choice, locked: hashes, .. } in requirements {
            if let VersionChoice::Exactly(version) = choice
                && hashes.iter().any(|hash| hash.scheme() != HashScheme::Other)
            {
                locked.entry((addr, version)).or_default().push(hashes.as_slice());
            }
        }

        Self { locked, replaced: Mutex::default() }
    }

    /// Notices if a lock file has none of the `hashes` of a package. That is only a warning if the
    /// lock file may just lack the platform.
    pub(super) fn compare(&self, id: &PackageId, hashes: &[PackageHash], tool: Tool) {
        let locks = self.locked.get(&(&id.addr, &id.version)).into_iter().flatten();

        for locked in locks.filter(|locked| !locked.iter().any(|hash| hashes.contains(hash))) {
            if has_all_platforms(locked) {
                self.replaced.lock().insert(id.clone());
            } else {
                tracing::warn!(
                    "none of the hashes in the lock file matches {id}; `{} init` with that lock file will reject the package",
                    tool.name()
                );
            }
        }
    }

    /// The errors for the packages that a lock file rejects although it covers their platforms.
    pub(super) fn into_errors(self) -> impl Iterator<Item = Diagnostic> {
        self.replaced.into_inner().into_iter().map(|id| {
            ExitCode::Verification
                .error(format!(
                    "none of the hashes in the lock file matches {id}, so it cannot be installed"
                ))
                .hint(hint!(
                    "run ",
                    ["verify", "--registry"],
                    " to find out whether the release was replaced"
                ))
        })
    }
}

/// Whether the `zh` hashes come from a signed document, which lists every platform. Otherwise each
/// comes with the `h1` hash of its package.
pub(crate) fn has_all_platforms(hashes: &[PackageHash]) -> bool {
    let count = |scheme| hashes.iter().filter(|hash| hash.scheme() == scheme).count();
    count(HashScheme::Zh) > count(HashScheme::H1)
}
