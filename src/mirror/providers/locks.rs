//! Finds mirrored packages that the lock files of their root modules will reject.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Semaphore;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, shell};
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_foundation::version::Version;
use provender_packages::provider::{
    CachedProviderFetcher, PackageMeta, ProviderRequirement, VersionChoice, WorkerSlot,
};
use provender_project::{HashOwners, LockCoverage, PackageHasher};

use crate::catalog::Checksums;

/// A mirror keeps a refused package, so later runs fail even after its source has recovered.
const REPLACE_HINT: &str = "after finding the cause, run `provender mirror --replace` with the same arguments to download the package again";

/// The hashes in lock files, by version. A package has to match each of these lists.
#[derive(Default)]
pub(super) struct HashesByVersion<'a> {
    locked: BTreeMap<(&'a ProviderAddr, Version), Vec<&'a [PackageHash]>>,
    /// The mirrored packages of these versions.
    mirrored: Mutex<BTreeMap<PackageId, MirroredPackage>>,
    /// Downloads other platforms' packages to find out which platform a locked `h1:` hash belongs
    /// to; `None` in a dry run.
    hasher: Option<PackageHasher<'a>>,
}

struct MirroredPackage {
    hashes: Vec<PackageHash>,
    /// Whether its release has the publisher's SHA256SUMS, which gives each archive's platform.
    has_checksums: bool,
}

impl<'a> HashesByVersion<'a> {
    pub(super) fn new(
        requirements: &'a [ProviderRequirement],
        hasher: Option<PackageHasher<'a>>,
    ) -> Self {
        let mut locked = BTreeMap::<_, Vec<_>>::new();
        for requirement in requirements {
            let ProviderRequirement { addr, choice, locked: hashes, .. } = requirement;
            let version = if let VersionChoice::Exactly(version) = choice {
                Some(version.clone())
            } else if requirement.previous.is_none() {
                // A unit requires the version of its source by an exact constraint.
                requirement.constraints.exact_version()
            } else {
                None
            };

            if let Some(version) = version
                && hashes.iter().any(|hash| hash.scheme() != HashScheme::Other)
            {
                locked.entry((addr, version)).or_default().push(hashes.as_slice());
            }
        }

        Self { locked, mirrored: Mutex::default(), hasher }
    }

    /// Whether a lock file lacks the `digest` of a package, so that only an `h1:` can match. That
    /// has to be computed, because a reported one verifies nothing.
    pub(super) fn needs_h1(&self, id: &PackageId, digest: Sha256Digest) -> bool {
        self.locks(id).iter().any(|locked| !locked.contains(&PackageHash::zh(digest)))
    }

    /// Records the `hashes` of a mirrored package, if a lock file has its version. `checksums` is the
    /// SHA256SUMS that lists the package.
    pub(super) fn compare(
        &self,
        id: &PackageId,
        hashes: &[PackageHash],
        checksums: Option<&Checksums>,
    ) {
        if !self.locks(id).is_empty() {
            let package =
                MirroredPackage { hashes: hashes.to_vec(), has_checksums: checksums.is_some() };
            self.mirrored.lock().insert(id.clone(), package);
        }
    }

    /// The errors for the packages that have replaced locked ones. If a lock file may just lack the
    /// platform, that is only a warning.
    pub(super) async fn find_errors(
        &self,
        source: CachedProviderFetcher<'_>,
        tool: Tool,
    ) -> Vec<Diagnostic> {
        let mirrored = std::mem::take(&mut *self.mirrored.lock());

        let mut releases = BTreeMap::new();
        for (id, package) in &mirrored {
            let new = || HashOwners::new(&id.addr, &id.version, [id.platform.clone()]);
            let owners = releases.entry((&id.addr, &id.version)).or_insert_with(new);
            owners.add_package(&id.platform, package.hashes.clone());
        }

        let mut errors = Vec::new();
        for (id, package) in &mirrored {
            let mut locks = self.locks(id).to_vec();
            locks.retain(|locked| !locked.iter().any(|hash| package.hashes.contains(hash)));
            if locks.is_empty() {
                continue;
            }

            let owners = releases.get_mut(&(&id.addr, &id.version)).expect("it was added above");
            let mut is_replaced = false;
            for locked in locks {
                is_replaced = is_replaced
                    || Box::pin(self.is_replaced(source, owners, id, package, locked)).await;
            }

            let problem = format!("none of the hashes in the lock file matches {id}");
            if is_replaced {
                let message = format!("{problem}, so it cannot be installed");
                let check = hint!(
                    "run ",
                    Suggestion::VerifyPublished,
                    " to find out whether the release was replaced"
                );
                errors.push(ErrorKind::Verification.error(message).hint(check).hint(REPLACE_HINT));
            } else {
                let init = shell::literal(tool.name()).literal("init");
                let lock = shell::literal("provender lock").option("--platform", &id.platform);
                tracing::warn!(
                    "{problem}; {init} with that lock file will reject the package; to add the platform, run {lock} in its root module"
                );
            }
        }

        errors
    }

    /// Whether the `locked` hashes show that the release was replaced, and not just that this
    /// platform is not locked. Downloads other platforms only if the checksums and the mirrored
    /// packages do not decide that.
    async fn is_replaced(
        &self,
        source: CachedProviderFetcher<'_>,
        owners: &mut HashOwners,
        id: &PackageId,
        package: &MirroredPackage,
        locked: &[PackageHash],
    ) -> bool {
        let MirroredPackage { hashes, has_checksums } = package;
        let is_archive_hash = |hash: &PackageHash| hash.scheme() == HashScheme::Zh;

        owners.read_checksums(source, locked).await;

        // If the publisher gives each locked archive to another file, the lock file does not cover
        // this platform, however many hashes it has. The catalog knows that without a request.
        let are_other_archives =
            *has_checksums && !owners.unowned(locked).into_iter().any(is_archive_hash);

        let has_archive_hash = locked.iter().any(is_archive_hash);
        match owners.compare(&id.platform, hashes, locked) {
            LockCoverage::Locked | LockCoverage::PlatformNotLocked => return false,
            LockCoverage::Mismatch if has_archive_hash => return true,
            LockCoverage::Unknown if owners.covers_all_platforms(locked) && !are_other_archives => {
                return true;
            }
            LockCoverage::Mismatch | LockCoverage::Unknown => {}
        }

        // A search can only show that a locked hash belongs to no published package.
        if owners.unowned(locked).is_empty() {
            return false;
        }

        let Some(hasher) = self.hasher else { return false };
        let slot = WorkerSlot::acquire(&Arc::new(Semaphore::new(1))).await;
        let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, &slot).await;

        owners.search_and_compare(source, &id.platform, hashes, locked, &hash).await;
        if !owners.has_unpublished(locked) {
            return false;
        }

        // A catalog has only one of the two `h1:` hashes of an archive with directory entries.
        let mut published = HashOwners::new(&id.addr, &id.version, [id.platform.clone()]);
        published.search(source, locked, &hash, |found| found.unowned(locked).is_empty()).await;
        published.has_unpublished(locked)
    }

    fn locks<'s>(&'s self, id: &'s PackageId) -> &'s [&'s [PackageHash]] {
        self.locked.get(&(&id.addr, id.version.clone())).map_or(&[], Vec::as_slice)
    }
}
