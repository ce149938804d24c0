//! Finds the hashes of the selected providers for all requested platforms, as the tools'
//! `providers lock` does (facts/providers 5.13).
//!
//! Hashes are added but never removed. Unlike with the tools, an unpublished platform is a warning
//! if the version has another requested one. If a package is missing, the rest is written. After
//! any other failure, the lock file does not change. All root modules share one limit on parallel
//! work, and each package is hashed once.
//!
//! A package that matches no locked hash of its version is either for a new platform, or has
//! replaced a locked one (promise 3). That is decided last, when most hashes are known.

use std::cell::{RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, with_causes};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::verify::PublishedHashes;
use provender_packages::provider::{
    MirrorUse, PackageError, PackageMeta, PreparedWork, ProviderDownloader, WorkerSlot,
    run_largest_first,
};
use provender_packages::report::{
    Action, PackageOutcome, WriteMode, package_error, package_span, release_span,
};
use provender_protocols::signature::Verdict;

use crate::hash_owners::{HashOwners, LockCoverage};
use crate::lock::hasher::{HashLookup, HashedPackage, PackageHasher};
use crate::lock::plan::LockPlan;
use crate::lock::platforms::PlatformDetector;
use crate::lock::request::LockOptions;
use crate::roots::{
    LockingCommand, LockingState, SourceId, detect_replaced_release, hashes_after_install,
    replaced_error, unattributed_hashes,
};

const MISSING_IN_MIRROR_HINT: &str = "on this machine the provider comes only from a mirror; add the package there, or pass `--no-mirror` to ask its registry";

/// The packages from each source, with the root modules that need them.
pub(crate) type NeededPackages<'a> = BTreeMap<(SourceId, PackageId), Vec<&'a LockingState<'a>>>;

/// Records the hashes of all selected providers, or the failures, in `plans`. Writes nothing in the
/// checkout.
pub(crate) async fn hash_providers<'a>(
    plans: &[&'a LockPlan<'a>],
    downloader: &ProviderDownloader<'_>,
    options: &LockOptions,
    locked_platforms: &PlatformDetector<'_>,
) {
    let mut selected = Vec::new();
    for state in plans.iter().map(|&plan| &plan.state) {
        for (addr, version) in state.selected_versions() {
            selected.push((state, addr, version));
        }
    }

    let packages = needed_packages(selected, None, options, locked_platforms).await;
    downloader.reporter.on_plan(packages.values().map(Vec::len).sum());
    hash_packages(packages, downloader, options).await;
}

/// Records the hashes of `packages`, or their failures, in the root modules that need them.
pub(crate) async fn hash_packages(
    packages: NeededPackages<'_>,
    downloader: &ProviderDownloader<'_>,
    options: &LockOptions,
) {
    let run = LockRun {
        downloader,
        options,
        unpublished: RefCell::default(),
        releases: RefCell::default(),
    };
    let prepare = |((_, id), states)| run.prepare(id, states);
    let hash = |package, slot| run.hash(package, slot);
    run_largest_first(packages, options.jobs, |((_, id), _)| package_span(id), prepare, hash).await;
    run.record_unpublished();

    let mut releases = run.releases.take();
    releases.retain(|_, release| !release.unmatched.is_empty() || !release.unattributed.is_empty());

    let prepare = async |(_, work)| PreparedWork::Work { work, size: 0 };
    let compare = |release, slot| run.compare(release, slot);
    run_largest_first(
        releases,
        options.jobs,
        |((_, addr, version), _)| release_span(addr, version),
        prepare,
        compare,
    )
    .await;
}

/// The packages of the `selected` versions for all platforms to lock, except for one that the
/// caller has `installed`. Registers each package with its root module.
pub(crate) async fn needed_packages<'a>(
    selected: Vec<(&'a LockingState<'a>, &ProviderAddr, &Version)>,
    installed: Option<&Platform>,
    options: &LockOptions,
    locked_platforms: &PlatformDetector<'_>,
) -> NeededPackages<'a> {
    let lookups = stream::iter(&selected)
        .map(|&(state, addr, version)| kept_platforms(state, addr, version, locked_platforms));
    let kept: Vec<_> = lookups.buffered(options.jobs).collect().await;

    let mut packages = NeededPackages::new();
    for ((state, addr, version), mut platforms) in selected.into_iter().zip(kept) {
        platforms.extend(state.root.platforms.iter().cloned());
        platforms.retain(|platform| Some(platform) != installed);

        for platform in platforms.into_iter().take_while(|_| state.add_pending_package()) {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            packages.entry((state.root.source_id, id)).or_default().push(state);
        }
    }

    packages
}

/// The platforms of the entry that `version` replaces, if it replaces one.
async fn kept_platforms(
    state: &LockingState<'_>,
    addr: &ProviderAddr,
    version: &Version,
    locked_platforms: &PlatformDetector<'_>,
) -> BTreeSet<Platform> {
    match state.resolved.locks().usable.providers.get(addr) {
        Some(old) if old.version != *version => locked_platforms.find(state.root, addr, old).await,
        Some(_) | None => BTreeSet::new(),
    }
}

/// The state that all package tasks share.
struct LockRun<'a, 'r> {
    downloader: &'r ProviderDownloader<'r>,
    options: &'r LockOptions,
    unpublished: RefCell<BTreeMap<(SourceId, PackageId), UnpublishedPackage<'a>>>,
    releases: RefCell<BTreeMap<(SourceId, ProviderAddr, Version), HashedRelease<'a>>>,
}

/// The hashes that a run has found for one provider version, and the comparisons that are still
/// open.
struct HashedRelease<'a> {
    owners: HashOwners,
    /// The packages that match no hash in the entry of a root module.
    unmatched: Vec<(&'a LockingState<'a>, PackageId, Rc<HashedPackage>)>,
    /// The packages that add checksums to a lock entry, each with the entry's hashes whose platform
    /// is still unknown.
    unattributed: Vec<(&'a LockingState<'a>, PackageId, Vec<PackageHash>)>,
}

/// A package whose hashes are needed, and the root modules that need them.
struct UnhashedPackage<'a> {
    id: PackageId,
    states: Vec<&'a LockingState<'a>>,
    meta: PackageMeta,
}

/// A package that its publisher has not built, and the root modules that need it.
struct UnpublishedPackage<'a> {
    states: Vec<&'a LockingState<'a>>,
    warning: String,
    /// Replaces the warning in a root module that gets no package of this version.
    error: Diagnostic,
}

impl<'a> LockRun<'a, '_> {
    /// Determines the hashes, if that is possible without the package.
    async fn prepare(
        &self,
        id: PackageId,
        states: Vec<&'a LockingState<'a>>,
    ) -> PreparedWork<UnhashedPackage<'a>, ()> {
        let locked = states.iter().flat_map(|state| state.existing_hashes(&id));
        let locked: Vec<PackageHash> = locked.cloned().collect();
        let first = states[0];
        let downloader = first.root.downloader(self.downloader);
        let hasher = PackageHasher::new(first.root.source, &downloader, &self.options.temp_dir);

        let hashed = match hasher.lookup(first.tool(), &id, &locked).await {
            Ok(HashLookup::Unknown(meta)) => {
                let size = self.downloader.estimated_size(&meta);
                return PreparedWork::Work { size, work: UnhashedPackage { id, states, meta } };
            }
            Ok(HashLookup::Known(hashed)) => Ok(hashed),
            Err(failure) => Err(failure),
        };

        self.record(&states, &id, hashed).await;
        PreparedWork::Done(())
    }

    async fn hash(&self, package: UnhashedPackage<'a>, slot: WorkerSlot) {
        let UnhashedPackage { id, states, meta } = package;
        let root = states[0].root;
        let downloader = root.downloader(self.downloader);

        let hashed = PackageHasher::new(root.source, &downloader, &self.options.temp_dir)
            .hash(meta, &slot)
            .await;
        if let Ok(hashed) = &hashed {
            let hashes = hashed.hashes().cloned().collect();
            self.release(states[0], &id).owners.add_package(&id.platform, hashes);
        }

        self.record(&states, &id, hashed).await;
    }

    fn release(&self, state: &LockingState<'_>, id: &PackageId) -> RefMut<'_, HashedRelease<'a>> {
        let key = (state.root.source_id, id.addr.clone(), id.version.clone());
        let new = || HashedRelease {
            owners: HashOwners::new(&id.addr, &id.version, state.root.platforms.iter().cloned()),
            unmatched: Vec::new(),
            unattributed: Vec::new(),
        };

        RefMut::map(self.releases.borrow_mut(), |releases| releases.entry(key).or_insert_with(new))
    }

    /// Records the result in all `states`.
    async fn record(
        &self,
        states: &[&'a LockingState<'a>],
        id: &PackageId,
        hashed: Result<HashedPackage, PackageError>,
    ) {
        let mirror_use = states[0].root.source.mirror_use(&id.addr).await;

        match hashed {
            Ok(hashed) => {
                let hashed = Rc::new(hashed);
                for &state in states {
                    let locked = state.existing_hashes(id);
                    if locked.is_empty() || hashed.hashes().any(|hash| locked.contains(hash)) {
                        self.record_matching(state, id, &hashed).await;
                    } else if mirror_use != MirrorUse::Never && lacks_signature(locked, &hashed) {
                        // Only a source that the user names may add an unsigned package. An
                        // installation method can point into the checkout, so a pull request could
                        // get its own package locked (promise 3).
                        state.record_failure(id, contradiction_error(state.options.verb(), id));
                    } else {
                        let package = (state, id.clone(), Rc::clone(&hashed));
                        self.release(state, id).unmatched.push(package);
                    }
                }

                if mirror_use != MirrorUse::Never {
                    self.note_unlocked_platforms(states, id, &hashed);
                }
            }
            Err(failure) => {
                let may_skip = !self.options.requires_all_platforms
                    && matches!(&failure, PackageError::Source(cause) if cause.is_unpublished(&id.platform));
                let warning = may_skip.then(|| failure.to_string());

                let mut error = package_error(states[0].options.verb(), id, failure);
                if mirror_use == MirrorUse::InsteadOfRegistry && error.kind() == ErrorKind::NotFound
                {
                    error = error.hint(MISSING_IN_MIRROR_HINT);
                }

                if let Some(warning) = warning {
                    let key = (states[0].root.source_id, id.clone());
                    let package = UnpublishedPackage { states: states.to_vec(), warning, error };
                    self.unpublished.borrow_mut().insert(key, package);
                } else {
                    for state in states {
                        record_error(state, id, &error);
                    }
                }
            }
        }
    }

    /// Skips the unpublished packages, except where a version has none of the requested platforms.
    fn record_unpublished(&self) {
        let unpublished = self.unpublished.take();

        for ((source_id, id), package) in &unpublished {
            let is_unpublished = |platform: &Platform| {
                let id = PackageId { platform: platform.clone(), ..id.clone() };
                unpublished.contains_key(&(*source_id, id))
            };

            for state in &package.states {
                if state.root.platforms.iter().all(is_unpublished) {
                    record_error(state, id, &package.error);
                } else {
                    tracing::warn!("{}", package.warning);
                    record_skipped(state, id);
                }
            }
        }
    }

    /// Prints a note if a new entry lacks the `zh:` hashes of a signed list.
    fn note_unlocked_platforms(
        &self,
        states: &[&LockingState<'_>],
        id: &PackageId,
        hashed: &HashedPackage,
    ) {
        let has_all = !(hashed.published.signed.is_empty() && hashed.published.trusted.is_empty());
        let is_new = states.iter().any(|state| state.existing_hashes(id).is_empty());

        if self.options.write_mode == WriteMode::Write && !has_all && is_new {
            self.downloader.reporter.note(
                "note: if a provider comes from a mirror, only the requested platforms are locked; if a registry has it, `provender lock --no-mirror` adds the others",
            );
        }
    }

    /// Locks a package that matches a hash in its lock entry, or that has no locked hashes yet.
    async fn record_matching(
        &self,
        state: &'a LockingState<'a>,
        id: &PackageId,
        hashed: &HashedPackage,
    ) {
        let Some(error) = detect_replaced_release(id, state.existing_hashes(id), &hashed.published)
        else {
            self.collect_unattributed(state, id, hashed).await;
            return self.record_hashes(state, id, hashed, &hashed.published);
        };

        if self.options.is_check {
            state.fail(error);
        } else {
            tracing::warn!("{error}");
        }

        // The new checksums would admit the replaced packages of other platforms.
        self.record_hashes(state, id, hashed, &PublishedHashes::default());
    }

    /// Remembers the locked hashes that match no known package, if `hashed` adds new checksums
    /// beside them. Their packages may have been replaced.
    async fn collect_unattributed(
        &self,
        state: &'a LockingState<'a>,
        id: &PackageId,
        hashed: &HashedPackage,
    ) {
        if self.options.write_mode == WriteMode::DryRun {
            return;
        }

        let HashedPackage { h1, archive, published, .. } = hashed;
        let own: Vec<_> = hashed.hashes().cloned().collect();
        let new = hashes_after_install(state.tool(), &[], h1.clone(), published, archive);

        let unattributed =
            unattributed_hashes(state.existing_hashes(id), &own, new, self.downloader.cache).await;
        if !unattributed.is_empty() {
            self.release(state, id).unattributed.push((state, id.clone(), unattributed));
        }
    }

    /// Finishes the comparisons with lock entries that may need the packages of other platforms.
    async fn compare(&self, mut release: HashedRelease<'_>, slot: WorkerSlot) {
        self.record_unmatched(&mut release, &slot).await;
        self.record_unattributed(release, &slot).await;
    }

    /// Records the entries with a hash that belongs to none of the source's packages.
    async fn record_unattributed(&self, release: HashedRelease<'_>, slot: &WorkerSlot) {
        let HashedRelease { mut owners, unattributed, .. } = release;

        for (state, id, locked) in unattributed {
            let downloader = state.root.downloader(self.downloader);
            let hasher = PackageHasher::new(state.root.source, &downloader, &self.options.temp_dir);
            let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, slot).await;
            let is_done = |owners: &HashOwners| {
                owners.unowned(&locked).is_empty() || owners.source_failure().is_some()
            };

            owners.search(hasher.cached_fetcher, hash, is_done).await;
            if !owners.unowned(&locked).is_empty() {
                state.record_unattributed(&id);
            }
        }
    }

    /// Locks the packages that are for new platforms, and refuses the others.
    async fn record_unmatched(&self, release: &mut HashedRelease<'_>, slot: &WorkerSlot) {
        let HashedRelease { owners, unmatched, .. } = release;

        for (state, id, hashed) in unmatched.drain(..) {
            let downloader = state.root.downloader(self.downloader);
            let hasher = PackageHasher::new(state.root.source, &downloader, &self.options.temp_dir);
            let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, slot).await;

            let hashes: Vec<_> = hashed.hashes().cloned().collect();
            let locked = state.existing_hashes(&id);
            let coverage = owners.search_and_compare(
                hasher.cached_fetcher,
                &id.platform,
                &hashes,
                locked,
                hash,
            );

            match check_coverage(coverage.await, owners, &id) {
                Ok(()) => self.record_hashes(state, &id, &hashed, &hashed.published),
                Err(error) => {
                    state.record_failure(&id, package_error(state.options.verb(), &id, error));
                }
            }
        }
    }

    /// Locks the hashes of a package, and the `published` ones. The outcome says whether any is
    /// new.
    fn record_hashes(
        &self,
        state: &LockingState<'_>,
        id: &PackageId,
        hashed: &HashedPackage,
        published: &PublishedHashes,
    ) {
        let HashedPackage { h1, archive, .. } = hashed;
        let new = hashes_after_install(state.tool(), &[], h1.clone(), published, archive);
        let previous = state.existing_hashes(id);
        let action = match (new.iter().all(|hash| previous.contains(hash)), self.options.write_mode)
        {
            (true, _) => Action::Kept,
            (false, WriteMode::Write) => Action::Locked,
            (false, WriteMode::DryRun) => Action::WouldLock,
        };

        // A check accepts stale constraints, because `init` does not update them. A line that the
        // tools reject still differs from its canonical form.
        let mut lock = state.new_lock(id, new);
        if self.options.is_check
            && let Some(existing) = state.existing_lock(id)
        {
            Arc::make_mut(&mut lock).constraints.clone_from(&existing.constraints);
        }

        let verdict = Some(hashed.verdict.clone());
        let outcome = PackageOutcome::new(id.clone(), action, verdict, hashed.size);
        state.record(outcome, Some(lock));
    }
}

/// Records that a package could not be hashed. If it is only missing, the other hashes are still
/// written.
fn record_error(state: &LockingState<'_>, id: &PackageId, error: &Diagnostic) {
    if state.options.command == LockingCommand::Install && error.kind() != ErrorKind::Verification {
        // `install` does not need this platform itself.
        tracing::info!("{}", with_causes(error));
        state.mark_needs_lock();
        record_skipped(state, id);
    } else if error.kind() != ErrorKind::NotFound {
        state.record_failure(id, error.clone());
    } else if state.root.platforms.contains(&id.platform) {
        state.record_missing(id, error.clone());
    } else {
        record_skipped(state, id);
    }
}

fn record_skipped(state: &LockingState<'_>, id: &PackageId) {
    state.record(PackageOutcome::new(id.clone(), Action::Skipped, None, None), None);
}

/// Fails if a package has replaced a locked one, or if the source has failed before that was known.
/// Warns if the source cannot show it.
fn check_coverage(
    coverage: LockCoverage,
    owners: &HashOwners,
    id: &PackageId,
) -> Result<(), Diagnostic> {
    match (coverage, owners.source_failure()) {
        (LockCoverage::Locked | LockCoverage::PlatformNotLocked, _) => Ok(()),
        (LockCoverage::Mismatch | LockCoverage::Unknown, Some(error)) => {
            Err(error.clone().context("cannot find out whether it has replaced a locked package"))
        }
        (LockCoverage::Mismatch, None) => {
            Err(replaced_error(id, "the lock file has the hashes of another build"))
        }
        (LockCoverage::Unknown, None) => {
            let reason = owners.describe_unknown();
            hint!("could not compare {id} with the locked hashes, because {reason}")
                .and(hint!("run ", Suggestion::VerifyPublished, " before you commit its hash"))
                .warn();
            Ok(())
        }
    }
}

fn contradiction_error(verb: &str, id: &PackageId) -> Diagnostic {
    let message = "the mirror's package is unsigned, and not one of the archives in the lock file";
    let hint = "pass `--no-mirror`, or `--mirror MIRROR` if you trust the mirror";
    package_error(verb, id, ErrorKind::Verification.error(message).hint(hint))
}

/// Whether a package is unsigned, although its entry has the hashes of archives, as from a signed
/// document.
fn lacks_signature(locked: &[PackageHash], hashed: &HashedPackage) -> bool {
    let has_archive_hashes = locked.iter().any(|hash| hash.scheme() == HashScheme::Zh);
    has_archive_hashes && !matches!(hashed.verdict, Verdict::Signed { .. })
}
