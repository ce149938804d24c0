//! Finds the hashes of the selected providers for all requested platforms, as the tools'
//! `providers lock` does (facts/providers 5.13).
//!
//! [`HashRules`](crate::roots::HashRules) decides what each package adds to an entry.
//!
//! Unlike with the tools, an unpublished platform is a warning if the version has another requested
//! one. If a package fails or is missing, neither lock file of its root module changes. All root
//! modules share one limit on parallel work, and each package is hashed once.
//!
//! A package that matches no locked hash of its version is either for a new platform, or has
//! replaced a locked one (promise 3). That is decided last, when most hashes are known.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, Suggestion, hint, notice, shell, warning,
    with_causes,
};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::{
    MirrorUse, PackageError, PackageMeta, PackageSource, PolicySource, PreparedWork,
    ProviderDownloader, Supplier, WorkerSlot, run_largest_first, run_unsized,
};
use provender_packages::report::{
    Action, PackageOutcome, WriteMode, package_error, package_span, release_span,
};

use crate::hash_owners::{HashOwner, HashOwners, ReleaseVerdict, has_checksums};
use crate::lock::hasher::{HashLookup, LockOptions, PackageHasher};
use crate::lock::plan::LockPlan;
use crate::lock::platforms::PlatformDetector;
use crate::roots::{
    EntryUpdate, HashCommand, HashedPackage, LockingCommand, LockingState, PackageMatch, SourceId,
    replaced_error, unattributed_hashes,
};

const MISSING_IN_MIRROR_HINT: &str = "on this machine the provider comes only from a mirror; add the package there, or pass `--no-mirror` to ask its registry";

/// A run says why it downloads more than this number of platforms for one version.
const MAX_UNANNOUNCED_PLATFORMS: usize = 4;

/// The packages from each source, with the root modules that need them.
pub(crate) type NeededPackages<'a> = BTreeMap<(SourceId, PackageId), Vec<&'a LockingState<'a>>>;

/// Records the hashes of all selected providers, or the failures, in `plans`. Writes nothing in the
/// checkout.
pub async fn hash_providers<'a>(
    plans: &[&'a LockPlan<'a>],
    command: HashCommand,
    locked_platforms: &PlatformDetector<'_>,
) {
    let PlatformDetector { downloader, options, .. } = *locked_platforms;
    let mut selected = Vec::new();
    for state in plans.iter().map(|&plan| &plan.state) {
        for (addr, version) in state.selected_versions() {
            selected.push((state, addr, version));
        }
    }

    let packages = needed_packages(selected, None, locked_platforms).await;
    downloader.reporter.on_plan(packages.values().map(Vec::len).sum());
    hash_packages(packages, command, downloader, options).await;
}

/// Records the hashes of `packages`, or their failures, in the root modules that need them.
pub(crate) async fn hash_packages(
    packages: NeededPackages<'_>,
    command: HashCommand,
    downloader: &ProviderDownloader<'_>,
    options: &LockOptions,
) {
    let run = LockRun {
        command,
        platform_counts: count_platforms(&packages),
        has_announced_platforms: Cell::new(false),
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

    let compare = |(_, release), slot| run.compare(release, slot);
    let jobs = options.jobs;
    run_unsized(releases, jobs, |((_, addr, version), _)| release_span(addr, version), compare)
        .await;
}

/// The packages of the `selected` versions for all platforms to lock, except for one that the
/// caller has `installed`. Registers each package with its root module.
pub(crate) async fn needed_packages<'a>(
    selected: Vec<(&'a LockingState<'a>, &ProviderAddr, &Version)>,
    installed: Option<&Platform>,
    locked_platforms: &PlatformDetector<'_>,
) -> NeededPackages<'a> {
    let lookups = stream::iter(&selected).map(|&(state, addr, version)| {
        new_version_platforms(state, addr, version, locked_platforms)
    });
    let kept: Vec<_> = lookups.buffered(locked_platforms.options.jobs).collect().await;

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

/// The platforms that `version` gets besides the requested ones; none if it is locked already.
async fn new_version_platforms(
    state: &LockingState<'_>,
    addr: &ProviderAddr,
    version: &Version,
    locked_platforms: &PlatformDetector<'_>,
) -> BTreeSet<Platform> {
    match state.resolved.locks().usable.providers.get(addr) {
        Some(old) if old.version == *version && !old.hashes.is_empty() => BTreeSet::new(),
        old => locked_platforms.for_new_version(state.root, addr, old.map(Arc::as_ref)).await,
    }
}

/// The number of platforms that `packages` has for each release.
fn count_platforms(packages: &NeededPackages<'_>) -> BTreeMap<ReleaseKey, usize> {
    let mut counts = BTreeMap::new();
    for (source_id, id) in packages.keys() {
        *counts.entry(release_key(*source_id, id)).or_default() += 1;
    }
    counts
}

/// One version of a provider at one source.
type ReleaseKey = (SourceId, ProviderAddr, Version);

fn release_key(source_id: SourceId, id: &PackageId) -> ReleaseKey {
    (source_id, id.addr.clone(), id.version.clone())
}

/// The state that all package tasks share.
struct LockRun<'a, 'r> {
    command: HashCommand,
    platform_counts: BTreeMap<ReleaseKey, usize>,
    has_announced_platforms: Cell<bool>,
    downloader: &'r ProviderDownloader<'r>,
    options: &'r LockOptions,
    unpublished: RefCell<BTreeMap<(SourceId, PackageId), UnpublishedPackage<'a>>>,
    releases: RefCell<BTreeMap<ReleaseKey, HashedRelease<'a>>>,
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

/// A package whose hashes are needed, with its metadata and the root modules that need them.
type UnhashedPackage<'a> = (PackageId, PackageMeta, Vec<&'a LockingState<'a>>);

/// A package that its publisher has not built, and the root modules that need it.
struct UnpublishedPackage<'a> {
    states: Vec<&'a LockingState<'a>>,
    warning: String,
    /// Whether the user can do nothing about it.
    is_final: bool,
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
        let first = states[0];
        let downloader = first.root.downloader(self.downloader);
        let hasher = PackageHasher::new(first.root.source, &downloader, &self.options.temp_dir);

        // Look up the package for each distinct entry. A cached package that matches the entry of
        // one root module says nothing about what the source would give another.
        let mut by_entry = BTreeMap::<_, Vec<_>>::new();
        for state in states {
            by_entry.entry(state.existing_hashes(&id)).or_default().push(state);
        }

        let mut states = Vec::new();
        let mut response = None;
        for group in by_entry.into_values() {
            response = match hasher.lookup(&id, group[0].hash_rules(self.command, &id)).await {
                Ok(HashLookup::Known(hashed)) => {
                    self.record(&group, &id, Ok(hashed)).await;
                    continue;
                }
                Ok(HashLookup::Unknown(meta)) => Some(Ok(meta)),
                Err(failure) => Some(Err(failure)),
            };
            states.extend(group);
        }

        match response {
            Some(Ok(meta)) => {
                self.announce_many_platforms(&states, &id);
                let size = self.downloader.estimated_size(&meta);
                return PreparedWork::Work { size, work: (id, meta, states) };
            }
            Some(Err(failure)) => self.record(&states, &id, Err(failure)).await,
            None => {}
        }
        PreparedWork::Done(())
    }

    /// Explains once in a run why it downloads many platforms that nobody has named. Renovate, for
    /// example, locks all that a provider has.
    fn announce_many_platforms(&self, states: &[&LockingState<'_>], id: &PackageId) {
        let is_inherited = states.iter().any(|state| {
            state.root.project_platforms.is_none() && !state.root.platforms.contains(&id.platform)
        });
        let installed = usize::from(self.command == HashCommand::Install);
        let count = self.platform_counts[&release_key(states[0].root.source_id, id)] + installed;

        if is_inherited
            && count > MAX_UNANNOUNCED_PLATFORMS
            && !self.has_announced_platforms.replace(true)
        {
            self.downloader.reporter.note(&format!(
                "note: downloading {count} platforms to keep them locked; for fewer, set `platforms` in `provender.hcl`"
            ));
        }
    }

    async fn hash(&self, (id, meta, states): UnhashedPackage<'a>, slot: WorkerSlot) {
        let root = states[0].root;
        let downloader = root.downloader(self.downloader);

        let hasher = PackageHasher::new(root.source, &downloader, &self.options.temp_dir);
        let hashed = hasher.hash(meta, &slot).await;
        if let Ok(hashed) = &hashed {
            let hashes = hashed.hashes().cloned().collect();
            self.release(states[0], &id).owners.add_package(&id.platform, hashes);
        }

        self.record(&states, &id, hashed).await;
    }

    fn release(&self, state: &LockingState<'_>, id: &PackageId) -> RefMut<'_, HashedRelease<'a>> {
        let key = release_key(state.root.source_id, id);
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
                    self.apply_rules(state, id, &hashed).await;
                }

                if matches!(mirror_use, MirrorUse::BesideRegistry | MirrorUse::InsteadOfRegistry) {
                    self.note_unlocked_platforms(states, id, &hashed);
                }
            }
            Err(failure) => {
                let may_skip = !self.options.requires_all_platforms
                    && matches!(&failure, PackageError::Source(cause) if cause.is_unpublished(&id.platform));
                let warning = may_skip.then(|| failure.to_string());
                let is_final =
                    matches!(&failure, PackageError::Source(cause) if cause.is_never_built());

                let mut error = package_error(states[0].options.verb(), id, failure);
                if mirror_use == MirrorUse::InsteadOfRegistry && error.kind() == ErrorKind::NotFound
                {
                    error = error.hint(MISSING_IN_MIRROR_HINT);
                }

                if let Some(warning) = warning {
                    let key = (states[0].root.source_id, id.clone());
                    let package =
                        UnpublishedPackage { states: states.to_vec(), warning, is_final, error };
                    self.unpublished.borrow_mut().insert(key, package);
                } else {
                    for state in states {
                        record_error(state, id, &error);
                    }
                }
            }
        }
    }

    /// Skips the unpublished packages, except where a version has none of the requested platforms,
    /// or where it [`breaks_this_machine`].
    fn record_unpublished(&self) {
        let unpublished = self.unpublished.take();

        for ((source_id, id), package) in &unpublished {
            let is_unpublished = |platform: &Platform| {
                let id = PackageId { platform: platform.clone(), ..id.clone() };
                unpublished.contains_key(&(*source_id, id))
            };

            for state in &package.states {
                if state.root.platforms.iter().all(is_unpublished) || breaks_this_machine(state, id)
                {
                    record_error(state, id, &package.error);
                } else {
                    // Only the run that writes the entry can still choose another version.
                    if package.is_final && !state.writes_entry(id) {
                        notice!("{}", package.warning);
                    } else {
                        tracing::warn!("{}", package.warning);
                    }
                    state.record_skipped(id);
                }
            }
        }
    }

    /// Prints a note if a new entry lacks the `zh:` hashes of a signed list, unless the project
    /// file says which platforms the team needs.
    fn note_unlocked_platforms(
        &self,
        states: &[&LockingState<'_>],
        id: &PackageId,
        hashed: &HashedPackage,
    ) {
        let has_all = !(hashed.published.signed.is_empty() && hashed.published.trusted.is_empty());
        let needs_note = states.iter().any(|state| {
            state.existing_hashes(id).is_empty() && state.root.project_platforms.is_none()
        });

        if self.options.write_mode == WriteMode::Write && !has_all && needs_note {
            let note = hint!(
                "note: if a provider comes from a mirror, only the requested platforms are locked"
            );
            let remedy = hint!(
                "list your team's `platforms` in `provender.hcl`, and run ",
                Suggestion::lock()
            );
            self.downloader.reporter.suggest(&note.and(remedy));
        }
    }

    /// Locks or refuses a package, or keeps it for a comparison with the other platforms.
    async fn apply_rules(
        &self,
        state: &'a LockingState<'a>,
        id: &PackageId,
        hashed: &Rc<HashedPackage>,
    ) {
        let update = state.hash_rules(self.command, id).apply(hashed);
        match update.replaced_release(id) {
            Some(error) if self.options.is_check => state.fail(error),
            Some(error) => tracing::warn!("{error}"),
            None => {}
        }

        match update.package {
            PackageMatch::Accepted => {
                self.warn_about_repacked_archive(state, id, hashed, &update);
                self.collect_unattributed(state, id, hashed, &update).await;
                self.record_hashes(state, id, hashed, update.added);
            }
            PackageMatch::Unmatched | PackageMatch::Believed => {
                self.release(state, id).unmatched.push((state, id.clone(), Rc::clone(hashed)));
            }
            PackageMatch::NeedsLock => {
                let lock = LockSuggestion::default().platform(&id.platform);
                warning!("left out {id}, because the mirror's package matches no locked hash")
                    .hint(hint!("run ", lock, " to add it"))
                    .warn();
                state.record_skipped(id);
            }
            PackageMatch::Refused => {
                let problem = "the mirror's package is not one of the archives in the lock file";
                state.record_failure(id, untrusted_mirror_error(state, id, problem));
            }
        }
    }

    /// Warns if a mirror adds the `h1:` of its archive to an entry that has that of the directory.
    /// The new hash ignores modes, so it also fits files in place of directory entries (promise 3).
    fn warn_about_repacked_archive(
        &self,
        state: &LockingState<'_>,
        id: &PackageId,
        hashed: &HashedPackage,
        update: &EntryUpdate,
    ) {
        if self.options.write_mode == WriteMode::Write
            && hashed.supplier != Supplier::Registry
            && state.existing_hashes(id).contains(&hashed.h1)
            && update.added.iter().any(|hash| hash.scheme() == HashScheme::H1)
        {
            let warning = warning!(
                "trusted the mirror for {id}, whose archive has the locked files but another hash"
            );
            warning.hint(registry_check_hint()).warn();
        }
    }

    /// Remembers the locked hashes that match no known package, if `update` adds new checksums
    /// beside them. Their packages may have been replaced.
    async fn collect_unattributed(
        &self,
        state: &'a LockingState<'a>,
        id: &PackageId,
        hashed: &HashedPackage,
        update: &EntryUpdate,
    ) {
        if self.options.write_mode == WriteMode::DryRun {
            return;
        }

        let rules = state.hash_rules(self.command, id);
        let unattributed = unattributed_hashes(rules, hashed, update, self.downloader.cache).await;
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

            owners.search(hasher.cached_fetcher, &locked, hash, is_done).await;
            if !owners.unowned(&locked).is_empty() {
                state.record_unattributed(&id);
            }
        }
    }

    /// Locks the packages that are for new platforms, and refuses the others.
    async fn record_unmatched(&self, release: &mut HashedRelease<'_>, slot: &WorkerSlot) {
        let HashedRelease { owners, unmatched, .. } = release;
        let mut registry = None;

        for (state, id, hashed) in unmatched.drain(..) {
            let downloader = state.root.downloader(self.downloader);
            let hasher = PackageHasher::new(state.root.source, &downloader, &self.options.temp_dir);
            let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, slot).await;

            let hashes: Vec<_> = hashed.hashes().cloned().collect();
            let locked = state.existing_hashes(&id);
            let verdict = owners
                .search_and_compare(hasher.cached_fetcher, &id.platform, &hashes, locked, hash)
                .await;
            if let Err(error) = check_verdict(verdict, owners, &id) {
                state.record_failure(&id, package_error(state.options.verb(), &id, error));
                continue;
            }

            let update = state.hash_rules(self.command, &id).apply(&hashed);
            let is_from_mirror = update.package == PackageMatch::Believed;
            if verdict != ReleaseVerdict::PlatformNotLocked {
                if is_from_mirror {
                    let problem = "the mirror's package matches no locked hash, and may have replaced a locked package that the mirror lacks";
                    state.record_failure(&id, untrusted_mirror_error(state, &id, problem));
                    continue;
                }

                let reason = owners.describe_unknown();
                warning!("could not compare {id} with the locked hashes, because {reason}")
                    .hint(hint!("run ", Suggestion::VerifyPublished, " before you commit its hash"))
                    .warn();
            } else if is_from_mirror {
                if registry.is_none() {
                    let source = state.root.source.registry_with(&id.addr, &id.version).await;
                    let owners = HashOwners::new(&id.addr, &id.version, [id.platform.clone()]);
                    registry = Some(source.map(|source| (source, owners)));
                }

                let is_published = match &mut registry {
                    Some(Some((source, owners))) => {
                        Box::pin(self.is_published(source, owners, state, &id, &hashed, slot)).await
                    }
                    Some(None) | None => None,
                };
                if is_published == Some(false) {
                    let problem =
                        "the registry has published a locked package, but not the mirror's";
                    state.record_failure(&id, untrusted_mirror_error(state, &id, problem));
                    continue;
                }
                if is_published.is_none() && self.options.write_mode == WriteMode::Write {
                    // The platform is not called new. A mirror can hide a replacement by offering the
                    // locked package under another platform.
                    let warning =
                        warning!("trusted the mirror for {id}, which matches no locked hash");
                    warning.hint(registry_check_hint()).warn();
                }
            }
            self.record_hashes(state, &id, &hashed, update.added);
        }
    }

    /// Whether `registry` has published the mirror's package `hashed`. `None` if the registry fails, or
    /// has published no locked package either, as for a company's own builds.
    async fn is_published(
        &self,
        registry: &PolicySource,
        owners: &mut HashOwners,
        state: &LockingState<'_>,
        id: &PackageId,
        hashed: &HashedPackage,
        slot: &WorkerSlot,
    ) -> Option<bool> {
        let http = state.root.http.without_netrc();
        let downloader =
            ProviderDownloader { http: &http, ..state.root.downloader(self.downloader) };
        let hasher = PackageHasher::new(registry, &downloader, &self.options.temp_dir);
        let hash = async |meta: &PackageMeta| hasher.hash_for_comparison(meta, slot).await;

        // A mirror may have packed the files again. The `h1:` of its archive proves nothing, since it
        // also fits files in place of directory entries.
        let mut own = hashed.archive.clone();
        own.retain(|hash| hash.scheme() == HashScheme::Zh);
        own.push(hashed.h1.clone());

        let locked = state.existing_hashes(id);
        let has_any = |owners: &HashOwners, hashes: &[PackageHash]| {
            hashes.iter().any(|hash| owners.owner(hash) == HashOwner::Release)
        };
        let is_refuted = |owners: &HashOwners| {
            has_any(owners, locked) && !owners.unhashed_platforms().contains(&id.platform)
        };
        let is_done = |owners: &HashOwners| {
            has_any(owners, &own) || is_refuted(owners) || owners.source_failure().is_some()
        };

        owners.read_checksums(hasher.cached_fetcher, &own).await;
        owners.search(hasher.cached_fetcher, locked, hash, is_done).await;
        if has_any(owners, &own) { Some(true) } else { is_refuted(owners).then_some(false) }
    }

    /// Locks the `added` hashes of a package. The outcome says whether the lock file gains any,
    /// which includes inherited ones.
    fn record_hashes(
        &self,
        state: &LockingState<'_>,
        id: &PackageId,
        hashed: &HashedPackage,
        added: Vec<PackageHash>,
    ) {
        let is_unchanged = added.is_empty() && state.existing_lock(id).is_some();
        let action = match (is_unchanged, self.options.write_mode) {
            (true, _) => Action::Kept,
            (false, WriteMode::Write) => Action::Locked,
            (false, WriteMode::DryRun) => Action::WouldLock,
        };

        // A check accepts stale constraints, because `init` does not update them. A line that the
        // tools reject still differs from its canonical form.
        let mut lock = state.new_lock(id, added);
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

/// Whether `init` would stop working on this machine if the version of the missing package `id`
/// replaced the locked one. Without the publisher's checksums, nothing shows that the package is
/// unpublished, so the mirror probably just lacks it.
fn breaks_this_machine(state: &LockingState<'_>, id: &PackageId) -> bool {
    let locks = state.resolved.locks();
    let is_locked =
        locks.on_disk.providers.get(&id.addr).is_some_and(|old| old.version == id.version);
    let replaces_entry = !is_locked && locks.provider_version(&id.addr).is_some();

    replaces_entry
        && id.platform == Platform::current()
        && state.root.platforms.contains(&id.platform)
        && !has_checksums(&state.new_hashes(id))
}

/// Records that a package could not be hashed. That is a failure unless the run can do without the
/// package's platform.
fn record_error(state: &LockingState<'_>, id: &PackageId, error: &Diagnostic) {
    if state.options.command == LockingCommand::Install && error.kind() != ErrorKind::Verification {
        // `install` does not need this platform itself.
        tracing::info!("{}", with_causes(error));
        state.mark_needs_lock();
        state.record_skipped(id);
    } else if error.kind() != ErrorKind::NotFound || state.root.platforms.contains(&id.platform) {
        state.record_failure(id, error.clone());
    } else {
        // The platform was not requested in this run. If it is the old version's, the warning
        // about lost platforms follows.
        if state.root.project_platforms.is_some() {
            tracing::warn!("{}", with_causes(error));
        }
        state.record_skipped(id);
    }
}

fn registry_check_hint() -> Hint {
    hint!(
        "if you can reach its registry, check the lock file with ",
        Suggestion::VerifyWithoutMirror
    )
}

/// Fails if a package has replaced a locked one, or if the source has failed before that was known.
fn check_verdict(
    verdict: ReleaseVerdict,
    owners: &HashOwners,
    id: &PackageId,
) -> Result<(), Diagnostic> {
    if matches!(verdict, ReleaseVerdict::Locked | ReleaseVerdict::PlatformNotLocked) {
        return Ok(());
    }
    if let Some(error) = owners.source_failure() {
        return Err(error
            .clone()
            .context("cannot find out whether it has replaced a locked package"));
    }
    if let ReleaseVerdict::Replaced(evidence) = verdict {
        return Err(replaced_error(id, &evidence.to_string()));
    }
    Ok(())
}

/// The error for a package that a mirror may add to the entry only if the user names that mirror
/// (promise 3).
fn untrusted_mirror_error(state: &LockingState<'_>, id: &PackageId, problem: &str) -> Diagnostic {
    let mirror_option = state.root.mirror_option.cloned();
    let command = Suggestion::LockFromMirror {
        provider: id.addr.to_string(),
        platform: id.platform.to_string(),
        mirror_option: mirror_option.unwrap_or_else(|| shell::literal("-fs-mirror=DIR")),
    };

    let error = ErrorKind::Verification
        .error(problem)
        .hint(
            "the package may be forged; if you can reach its registry, lock it with `--no-mirror`",
        )
        .hint(hint!("if you trust the mirror, run ", command));
    package_error(state.options.verb(), id, error)
}
