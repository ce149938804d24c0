//! Finds mirrored packages that the lock files of their root modules will reject.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::{CachedFetcher, ProviderRequirement, VersionChoice};
use provender_project::{HashOwners, LockCoverage, has_checksum_list};

/// The hashes in lock files, by version. A package has to match each of these lists.
#[derive(Debug, Default)]
pub(super) struct HashesByVersion<'a> {
    locked: BTreeMap<(&'a ProviderAddr, &'a Version), Vec<&'a [PackageHash]>>,
    /// The packages that a lock file has no hash of, with their hashes.
    unmatched: Mutex<BTreeMap<PackageId, Vec<PackageHash>>>,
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

        Self { locked, unmatched: Mutex::default() }
    }

    /// Notices if a lock file has none of the `hashes` of a package.
    pub(super) fn compare(&self, id: &PackageId, hashes: &[PackageHash]) {
        if self.locks(id).iter().any(|locked| !locked.iter().any(|hash| hashes.contains(hash))) {
            self.unmatched.lock().insert(id.clone(), hashes.to_vec());
        }
    }

    /// The errors for the packages that have replaced locked ones. If a lock file may just lack the
    /// platform, that is only a warning.
    pub(super) async fn find_errors(
        &self,
        source: CachedFetcher<'_>,
        tool: Tool,
    ) -> Vec<Diagnostic> {
        let unmatched = std::mem::take(&mut *self.unmatched.lock());

        let mut errors = Vec::new();
        for (id, hashes) in unmatched {
            let problem = format!("none of the hashes in the lock file matches {id}");
            if self.is_replaced(source, &id, &hashes).await {
                let message = format!("{problem}, so it cannot be installed");
                errors.push(ExitCode::Verification.error(message).hint(hint!(
                    "run ",
                    ["verify", "--registry"],
                    " to find out whether the release was replaced"
                )));
            } else {
                tracing::warn!(
                    "{problem}; `{} init` with that lock file will reject the package",
                    tool.name()
                );
            }
        }

        errors
    }

    /// Goes by the checksums alone, so that no run downloads platforms that are not mirrored.
    async fn is_replaced(
        &self,
        source: CachedFetcher<'_>,
        id: &PackageId,
        hashes: &[PackageHash],
    ) -> bool {
        let mut owners = HashOwners::new(&id.addr, &id.version, [id.platform.clone()]);
        let locks = self.locks(id);
        owners.read_checksums(source, &locks.concat()).await;

        locks.iter().any(|locked| match owners.compare(&id.platform, hashes, locked) {
            LockCoverage::Locked | LockCoverage::PlatformNotLocked => false,
            LockCoverage::Mismatch => true,
            LockCoverage::Unknown => has_checksum_list(locked),
        })
    }

    fn locks<'s>(&'s self, id: &'s PackageId) -> &'s [&'s [PackageHash]] {
        self.locked.get(&(&id.addr, &id.version)).map_or(&[], Vec::as_slice)
    }
}
