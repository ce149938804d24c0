//! Compares packages with the lock files of a run. A new package that contradicts them is refused
//! before it is stored (promise 3), and a stored one is reported.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, oneshot};

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, shell, warning};
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_foundation::version::Version;
use provender_packages::provider::{
    CachedProviderFetcher, PackageMeta, ProviderRequirement, VersionChoice, WorkerSlot,
};
use provender_project::{HashOwners, PackageHasher, ReleaseVerdict};
use provender_protocols::signature::Shasums;

use crate::catalog::{Checksums, ProviderRelease};

/// A mirror keeps a stored package, so later runs fail even after its source has recovered.
const REPLACE_HINT: &str = "after finding the cause, run `provender mirror --replace` with the same arguments to download the package again";

type ProviderVersion = (ProviderAddr, Version);

/// The hashes of each lock entry, by its version.
type LockedHashes<'a> = BTreeMap<(&'a ProviderAddr, Version), Vec<&'a [PackageHash]>>;

/// The hashes in lock files, and the packages that are compared with them.
#[derive(Default)]
pub(super) struct HashesByVersion<'a> {
    /// The entries of the targets whose packages are being stored. A package has to match each.
    locked: LockedHashes<'a>,
    /// The entries of all targets of the command, also those with other platforms or rules.
    locked_in_run: LockedHashes<'a>,
    /// What is known about the hashes of each release, so that no package is hashed twice.
    owners: Mutex<BTreeMap<ProviderVersion, Arc<tokio::sync::Mutex<HashOwners>>>>,
    /// The mirrored packages of these versions.
    mirrored: Mutex<BTreeMap<PackageId, MirroredPackage>>,
    /// The new packages that match no lock file, and wait for [`Self::decide_additions`].
    undecided: Mutex<Vec<UndecidedPackage>>,
    has_undecided: Notify,
    /// Downloads other platforms' packages to find out which platform a locked `h1:` hash belongs
    /// to; `None` in a dry run.
    hasher: Option<PackageHasher<'a>>,
}

struct UndecidedPackage {
    id: PackageId,
    package: MirroredPackage,
    /// Receives whether the package has replaced a locked one.
    is_replaced: oneshot::Sender<bool>,
}

#[derive(Clone)]
struct MirroredPackage {
    hashes: Vec<PackageHash>,
    /// Whether its release has the publisher's SHA256SUMS, which gives each archive's platform.
    has_checksums: bool,
}

impl<'a> HashesByVersion<'a> {
    pub(super) fn new(
        requirements: &'a [ProviderRequirement],
        all_in_run: &[&'a ProviderRequirement],
        hasher: Option<PackageHasher<'a>>,
    ) -> Self {
        Self {
            locked: locked_hashes(requirements),
            locked_in_run: locked_hashes(all_in_run.iter().copied()),
            hasher,
            ..Self::default()
        }
    }

    /// Whether a lock file lacks the `digest` of a package, so that only an `h1:` can match. That
    /// has to be computed, because a reported one verifies nothing.
    pub(super) fn needs_h1(&self, id: &PackageId, digest: Sha256Digest) -> bool {
        let locks = entries(&self.locked_in_run, id);
        locks.iter().any(|locked| !locked.contains(&PackageHash::zh(digest)))
    }

    /// Whether a lock file has more archives than the stored SHA256SUMS of `release`. The publisher may
    /// have added a platform since, whose hash would look forged next to the old document.
    pub(super) fn has_later_archives(&self, id: &PackageId, release: &ProviderRelease) -> bool {
        let locks = entries(&self.locked, id);
        if locks.is_empty() || release.lacks_documents() {
            return false;
        }

        let documents = release.all_checksums().map(|sums| Shasums::parse(&sums.document));
        let listed: Vec<_> = documents.filter_map(|sums| sums.package_hashes()).flatten().collect();

        locks.iter().any(|locked| {
            let mut archives = locked.iter().filter(|hash| hash.scheme() == HashScheme::Zh);
            locked.iter().any(|hash| listed.contains(hash))
                && !archives.all(|hash| listed.contains(hash))
        })
    }

    /// Records the `hashes` of a mirrored package, if a lock file has its version. `checksums` is the
    /// SHA256SUMS that lists the package.
    pub(super) fn compare(
        &self,
        id: &PackageId,
        hashes: &[PackageHash],
        checksums: Option<&Checksums>,
    ) {
        if !entries(&self.locked_in_run, id).is_empty() {
            let package =
                MirroredPackage { hashes: hashes.to_vec(), has_checksums: checksums.is_some() };
            self.mirrored.lock().insert(id.clone(), package);
        }
    }

    /// Decides whether a package that [`Self::compare`] has seen may enter the mirror.
    ///
    /// Fails with kind `Verification` if it has replaced a locked package, and no lock file of the run
    /// accepts it.
    pub(super) async fn check_addition(&self, id: &PackageId) -> Result<(), Diagnostic> {
        let Some(package) = self.mirrored.lock().get(id).cloned() else { return Ok(()) };

        // One lock file that accepts the package is enough to store it. The run fails for the others.
        let locks = entries(&self.locked_in_run, id);
        if locks.iter().any(|locked| package.matches(locked)) {
            return Ok(());
        }

        let (is_replaced, decision) = oneshot::channel();
        self.undecided.lock().push(UndecidedPackage { id: id.clone(), package, is_replaced });
        self.has_undecided.notify_one();
        if decision.await == Ok(false) {
            return Ok(());
        }

        self.mirrored.lock().remove(id);
        let message =
            "none of the hashes in the lock file matches the package, so it is not stored";
        Err(mismatch_error(message.to_owned()))
    }

    /// Decides for [`Self::check_addition`], and has to be polled while packages are stored. It is a future
    /// of its own because it is not `Send`, and the server spawns the code that stores a package.
    pub(super) async fn decide_additions(&self, source: CachedProviderFetcher<'_>) -> Infallible {
        loop {
            self.has_undecided.notified().await;

            let undecided = std::mem::take(&mut *self.undecided.lock());
            for UndecidedPackage { id, package, is_replaced } in undecided {
                let locks = entries(&self.locked_in_run, &id);
                let _received =
                    is_replaced.send(self.contradicts(source, &id, &package, locks).await);
            }
        }
    }

    /// The errors for the stored packages that have replaced locked ones. If a lock file may just lack
    /// the platform, that is only a warning.
    pub(super) async fn find_errors(
        &self,
        source: CachedProviderFetcher<'_>,
        tool: Tool,
    ) -> Vec<Diagnostic> {
        let mirrored = self.mirrored.lock().clone();

        let mut errors = Vec::new();
        for (id, package) in &mirrored {
            let mut locks = entries(&self.locked, id).to_vec();
            locks.retain(|locked| !package.matches(locked));
            if locks.is_empty() {
                continue;
            }

            let problem = format!("none of the hashes in the lock file matches {id}");
            if self.contradicts(source, id, package, &locks).await {
                let message = format!("{problem}, so it cannot be installed");
                errors.push(mismatch_error(message).hint(REPLACE_HINT));
            } else {
                let init = shell::literal(tool.name()).literal("init");
                let lock = shell::literal("provender lock").option("--platform", &id.platform);
                warning!("{problem}; {init} with that lock file will reject the package")
                    .hint(format!("to add the platform, run {lock} in its root module"))
                    .warn();
            }
        }

        errors
    }

    /// Whether one of `locks`, none of which `package` matches, shows that the release was replaced.
    async fn contradicts(
        &self,
        source: CachedProviderFetcher<'_>,
        id: &PackageId,
        package: &MirroredPackage,
        locks: &[&[PackageHash]],
    ) -> bool {
        let new = || Arc::new(HashOwners::new(&id.addr, &id.version, [id.platform.clone()]).into());
        let release = (id.addr.clone(), id.version.clone());
        let owners = Arc::clone(self.owners.lock().entry(release).or_insert_with(new));
        let mut owners = owners.lock().await;

        for (other, known) in &*self.mirrored.lock() {
            if other.addr == id.addr && other.version == id.version {
                owners.add_package(&other.platform, known.hashes.clone());
            }
        }

        if package.has_checksums {
            owners.mark_stored_checksums();
        }

        for locked in locks {
            if Box::pin(self.is_replaced(source, &mut owners, id, package, locked)).await {
                return true;
            }
        }
        false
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
        let hashes = package.hashes.as_slice();
        owners.read_checksums(source, locked).await;

        // The catalog's hashes decide only for archives, since it may lack one of two `h1:` hashes.
        let has_archive_hash = locked.iter().any(|hash| hash.scheme() == HashScheme::Zh);
        match owners.verdict(locked, Some((&id.platform, hashes))) {
            ReleaseVerdict::Locked | ReleaseVerdict::PlatformNotLocked => return false,
            ReleaseVerdict::OutsideChecksums => return true,
            ReleaseVerdict::Replaced(_) if has_archive_hash => return true,
            ReleaseVerdict::Replaced(_)
            | ReleaseVerdict::PartlyUnpublished
            | ReleaseVerdict::Unknown => {}
        }

        // A search can only show that a locked hash belongs to no published package.
        if owners.unowned(locked).is_empty() {
            return false;
        }

        let Some(hasher) = self.hasher else { return false };
        let slot = WorkerSlot::acquire(&Arc::new(Semaphore::new(1))).await;
        let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, &slot).await;

        owners.search_and_compare(source, &id.platform, hashes, locked, &hash).await;
        if !owners.verdict(locked, None).contradicts_entry() {
            return false;
        }

        // A catalog has only one of the two `h1:` hashes of an archive with directory entries.
        let mut published = HashOwners::new(&id.addr, &id.version, [id.platform.clone()]);
        published.search(source, locked, &hash, |found| found.unowned(locked).is_empty()).await;
        published.verdict(locked, None).contradicts_entry()
    }
}

impl MirroredPackage {
    fn matches(&self, locked: &[PackageHash]) -> bool {
        locked.iter().any(|hash| self.hashes.contains(hash))
    }
}

fn locked_hashes<'a>(
    requirements: impl IntoIterator<Item = &'a ProviderRequirement>,
) -> LockedHashes<'a> {
    let mut locked = LockedHashes::new();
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

    locked
}

/// The hashes of each lock entry that has the version of `id`.
fn entries<'s>(locked: &'s LockedHashes<'s>, id: &'s PackageId) -> &'s [&'s [PackageHash]] {
    locked.get(&(&id.addr, id.version.clone())).map_or(&[], Vec::as_slice)
}

fn mismatch_error(message: String) -> Diagnostic {
    let check =
        hint!("run ", Suggestion::VerifyPublished, " to find out whether the release was replaced");
    ErrorKind::Verification.error(message).hint(check)
}
