//! Finds the hashes of the selected providers for all requested platforms, as the tools'
//! `providers lock` does (facts/providers 5.13).
//!
//! Hashes are added but never removed. Unlike with the tools, a package that is not published for a
//! platform is reported and the rest is written. After any other failure, the lock file does not
//! change. All root modules share one limit on parallel work, and each package is hashed once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::provider::{
    MirrorUse, MissingPlatformPolicy, PackageError, PackageMeta, Prepared, ProviderFetcher,
    WorkerSlot, run_largest_first,
};
use provender_packages::report::{Action, PackageOutcome, WriteMode, package_error, package_span};
use provender_protocols::signature::Verdict;

use crate::lock::hasher::{HashLookup, HashedPackage, PackageHasher};
use crate::lock::plan::LockPlan;
use crate::lock::platforms::LockedPlatforms;
use crate::lock::request::LockOptions;
use crate::roots::{RootCommand, RootState, SourceId, hashes_after_install};

const MISSING_IN_MIRROR_HINT: &str = "on this machine the provider comes only from a mirror; add the package there, or pass `--no-mirror` to ask its registry";

/// The packages from each source, with the root modules that need them.
type NeededPackages<'a> = BTreeMap<(SourceId, PackageId), Vec<&'a RootState<'a>>>;

/// Records the hashes of all selected providers, or the failures, in `plans`. Writes nothing in the
/// checkout.
pub(crate) async fn hash_providers<'a>(
    plans: &[&'a LockPlan<'a>],
    fetcher: &ProviderFetcher<'_>,
    options: &LockOptions,
    locked_platforms: &LockedPlatforms<'_>,
) {
    let packages = needed_packages(plans, options, locked_platforms).await;
    fetcher.reporter.on_plan(packages.values().map(Vec::len).sum());

    let run = LockRun {
        fetcher,
        temp_dir: &options.temp_dir,
        write_mode: options.write_mode,
        is_check: options.is_check,
        missing_platform: options.missing_platform,
    };
    let prepare = |((_, id), states)| run.prepare(id, states);
    let hash = |package, slot| run.hash(package, slot);
    run_largest_first(packages, options.jobs, |((_, id), _)| package_span(id), prepare, hash).await;
}

async fn needed_packages<'a>(
    plans: &[&'a LockPlan<'a>],
    options: &LockOptions,
    locked_platforms: &LockedPlatforms<'_>,
) -> NeededPackages<'a> {
    let mut selected = Vec::new();
    for state in plans.iter().map(|&plan| &plan.state) {
        for (addr, version) in state.selected_versions() {
            selected.push((state, addr, version));
        }
    }

    let lookups = stream::iter(&selected)
        .map(|&(state, addr, version)| kept_platforms(state, addr, version, locked_platforms));
    let kept: Vec<_> = lookups.buffered(options.jobs).collect().await;

    let mut packages = NeededPackages::new();
    for ((state, addr, version), mut platforms) in selected.into_iter().zip(kept) {
        platforms.extend(state.root.platforms.iter().cloned());

        for platform in platforms.into_iter().take_while(|_| state.add_pending_package()) {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            packages.entry((state.root.source_id, id)).or_default().push(state);
        }
    }

    packages
}

/// The platforms of the entry that `version` replaces, if it replaces one.
async fn kept_platforms(
    state: &RootState<'_>,
    addr: &ProviderAddr,
    version: &Version,
    locked_platforms: &LockedPlatforms<'_>,
) -> BTreeSet<Platform> {
    match state.resolved.locks().usable.providers.get(addr) {
        Some(old) if old.version != *version => locked_platforms.find(state.root, addr, old).await,
        Some(_) | None => BTreeSet::new(),
    }
}

/// The state that all package tasks share.
struct LockRun<'a> {
    fetcher: &'a ProviderFetcher<'a>,
    temp_dir: &'a Path,
    write_mode: WriteMode,
    is_check: bool,
    missing_platform: MissingPlatformPolicy,
}

/// A package whose hashes are needed, and the root modules that need them.
struct UnhashedPackage<'a> {
    id: PackageId,
    states: Vec<&'a RootState<'a>>,
    meta: PackageMeta,
}

impl LockRun<'_> {
    /// Determines the hashes, if that is possible without the package.
    async fn prepare<'a>(
        &self,
        id: PackageId,
        states: Vec<&'a RootState<'a>>,
    ) -> Prepared<UnhashedPackage<'a>, ()> {
        let locked = states.iter().flat_map(|state| state.existing_hashes(&id));
        let locked: Vec<PackageHash> = locked.cloned().collect();
        let first = states[0];
        let fetcher = first.root.fetcher(self.fetcher);
        let hasher = PackageHasher::new(first.root.source, &fetcher, self.temp_dir);

        let hashed = match hasher.lookup(first.tool(), &id, &locked).await {
            Ok(HashLookup::Unknown(meta)) => {
                let size = self.fetcher.estimated_size(&meta);
                return Prepared::Work { size, work: UnhashedPackage { id, states, meta } };
            }
            Ok(HashLookup::Known(hashed)) => Ok(hashed),
            Err(failure) => Err(failure),
        };

        self.record(&states, &id, hashed).await;
        Prepared::Done(())
    }

    async fn hash(&self, package: UnhashedPackage<'_>, slot: WorkerSlot) {
        let UnhashedPackage { id, states, meta } = package;
        let root = states[0].root;
        let fetcher = root.fetcher(self.fetcher);

        let hashed =
            PackageHasher::new(root.source, &fetcher, self.temp_dir).hash(meta, &slot).await;
        self.record(&states, &id, hashed).await;
    }

    /// Records the result in all `states`.
    async fn record(
        &self,
        states: &[&RootState<'_>],
        id: &PackageId,
        hashed: Result<HashedPackage, PackageError>,
    ) {
        let mirror_use = states[0].root.source.mirror_use(&id.addr).await;

        match hashed.map_err(|failure| package_error(RootCommand::Lock.verb(), id, failure)) {
            Ok(hashed) => {
                for state in states {
                    // Only a source that the user names may add such a package. An installation
                    // method can be a directory of the checkout (promise 3).
                    if mirror_use != MirrorUse::Never && contradicts_lock_file(state, id, &hashed) {
                        state.record_failure(id, contradiction_error(id));
                    } else {
                        self.record_hashes(state, id, &hashed);
                    }
                }

                if mirror_use != MirrorUse::Never {
                    self.note_unlocked_platforms(states, id, &hashed);
                }
            }
            Err(mut error) => {
                if mirror_use == MirrorUse::InsteadOfRegistry
                    && error.exit_code() == ExitCode::NotFound
                {
                    error = error.hint(MISSING_IN_MIRROR_HINT);
                }

                for state in states {
                    self.record_error(state, id, &error);
                }
            }
        }
    }

    /// Prints a note if a new entry lacks the `zh:` hashes of a signed list.
    fn note_unlocked_platforms(
        &self,
        states: &[&RootState<'_>],
        id: &PackageId,
        hashed: &HashedPackage,
    ) {
        let has_all = !(hashed.published.signed.is_empty() && hashed.published.trusted.is_empty());
        let is_new = states.iter().any(|state| state.existing_hashes(id).is_empty());

        if self.write_mode == WriteMode::Write && !has_all && is_new {
            self.fetcher.reporter.note(&format!(
                "note: `{}` comes from a mirror, so only the requested platforms are locked; if a registry has it, `provender lock --no-mirror` adds the others",
                id.addr
            ));
        }
    }

    /// Locks the hashes of a package. The outcome says whether any is new.
    fn record_hashes(&self, state: &RootState<'_>, id: &PackageId, hashed: &HashedPackage) {
        if contradicts_lock_file(state, id, hashed) {
            tracing::warn!(
                "the unsigned package of `{}` {} for `{}` is not one of the archives in the lock file; restore the \
                 lock file unless you trust the source",
                id.addr,
                id.version,
                id.platform
            );
        }

        if let Some(error) = detect_replaced_release(state, id, hashed) {
            if self.is_check {
                state.fail(error);
            } else {
                tracing::warn!("{error}");
            }
        }

        let HashedPackage { h1, archive, published, .. } = hashed;
        let new = hashes_after_install(state.tool(), &[], h1.clone(), published, archive);
        let previous = state.existing_hashes(id);
        let action = match (new.iter().all(|hash| previous.contains(hash)), self.write_mode) {
            (true, _) => Action::Kept,
            (false, WriteMode::Write) => Action::Locked,
            (false, WriteMode::DryRun) => Action::WouldLock,
        };

        let verdict = Some(hashed.verdict.clone());
        let outcome = PackageOutcome::new(id.clone(), action, verdict, hashed.size);
        state.record(outcome, Some(state.new_lock(id, new)));
    }

    /// Records that a package could not be hashed. If it is only not published, the other hashes
    /// are still written.
    fn record_error(&self, state: &RootState<'_>, id: &PackageId, error: &Diagnostic) {
        let is_missing = error.exit_code() == ExitCode::NotFound;
        let error = error.clone();
        if !is_missing {
            state.record_failure(id, error);
        } else if self.missing_platform == MissingPlatformPolicy::Skip
            || !state.root.platforms.contains(&id.platform)
        {
            let skipped = PackageOutcome::new(id.clone(), Action::Skipped, None, None);
            state.record(skipped, None);
        } else {
            state.record_missing(id, error);
        }
    }
}

/// The error if the publisher has replaced a locked release: its signed document no longer lists
/// all of the locked archives. With only one listed hash, the others may be of other platforms.
fn detect_replaced_release(
    state: &RootState<'_>,
    id: &PackageId,
    hashed: &HashedPackage,
) -> Option<Diagnostic> {
    let signed = &hashed.published.signed;
    let is_unpublished = |hash: &&PackageHash| {
        hash.scheme() == HashScheme::Zh && hash.is_well_formed() && !signed.contains(hash)
    };
    let unpublished = state.existing_hashes(id).iter().filter(is_unpublished).count();
    if signed.len() <= 1 || unpublished == 0 {
        return None;
    }

    let PackageId { addr, version, .. } = id;
    let error = ExitCode::Verification.error(format!(
        "`{addr}` {version} was replaced after it was locked: its signed list of packages lacks {unpublished} of the locked hashes"
    ));
    Some(
        error.hint("ask the publisher whether the release was replaced, before anyone installs it"),
    )
}

fn contradiction_error(id: &PackageId) -> Diagnostic {
    let message = "the mirror's package is unsigned, and not one of the archives in the lock file";
    let hint = "pass `--no-mirror`, or `--mirror MIRROR` if you trust the mirror";
    package_error(RootCommand::Lock.verb(), id, ExitCode::Verification.error(message).hint(hint))
}

/// Whether an unsigned package is not among the archives that the lock file has hashes of, as from
/// a signed document. The tools add such a package without a warning.
fn contradicts_lock_file(state: &RootState<'_>, id: &PackageId, hashed: &HashedPackage) -> bool {
    let previous = state.existing_hashes(id);
    let has_archive_hashes = previous.iter().any(|hash| hash.scheme() == HashScheme::Zh);
    let is_signed = matches!(hashed.verdict, Verdict::Signed { .. });
    let mut package_hashes = hashed.archive.iter().chain([&hashed.h1]);
    has_archive_hashes && !is_signed && !package_hashes.any(|hash| previous.contains(hash))
}
