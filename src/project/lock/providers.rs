//! `lock`: writes the hashes of packages for all requested platforms into lock files, as the tools'
//! `providers lock` does (facts/providers 5.13).
//!
//! Locked versions stay, hashes are added but never removed, and providers that are no longer
//! required stay locked. Modules come first, because they can require providers; see `modules`.
//! Unlike with the tools, a package that is not published for a platform is reported and the rest
//! is written. After any other failure, the lock file does not change. All root modules share one
//! limit on parallel work, and each package is hashed once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use tokio::task::yield_now;

use crate::address::{PackageId, Platform, ProviderAddr, Tool};
use crate::cache::PackageCache;
use crate::configuration::RootModule;
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::fs;
use crate::fs::{RootedPath, run_blocking};
use crate::hash::{HashScheme, PackageHash};
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::project::lock::hasher::{HashLookup, HashedPackage, PackageHasher};
use crate::project::lock::module_selector::ModuleSelector;
use crate::project::lock::modules::{LockedModules, ModuleLocker};
use crate::project::lock::provider_diff::diff_provider_locks;
use crate::project::lock::request::LockRequest;
use crate::project::roots::{
    DependencyScope, LOCK_VERB, RootContext, RootOptions, RootRequirements, RootState,
    RootsSummary, WriteOutcome, configuration_requirements, hashes_after_install,
    requirements_from_walk, select_all_versions, unlocked_unit_error, warn_about_lost_platforms,
    write_if_changed,
};
use crate::provider::{
    CachedFetcher, MissingPlatformPolicy, PackageError, PackageMeta, Prepared, ProviderFetcher,
    UnpackMode, WorkerSlot, run_largest_first,
};
use crate::report::{
    Action, PackageOutcome, Reporter, Summary, Warnings, WriteMode, package_error, package_span,
};
use crate::signature::Verdict;
use crate::version::Version;

/// The packages from each tool's source, with the root modules that need them.
type LockResolution<'a> = BTreeMap<(Tool, PackageId), Vec<&'a RootState<'a>>>;

/// Locks the modules that the root modules call, and the providers that they require.
pub(crate) async fn lock_roots(
    fetcher: &ProviderFetcher<'_>,
    request: &LockRequest<'_>,
) -> RootsSummary {
    remove_stale_temps(request.temp_dir.clone()).await;
    let locker = ModuleLocker::new(request, fetcher);
    let mut states = Vec::new();
    for (index, root) in request.roots.iter().enumerate() {
        fetcher.reporter.on_root_start(index, request.roots.len());
        let modules = locker.lock(root).await;
        let open = |modules| open_root(root, request, modules, fetcher.reporter);
        states.push(modules.and_then(open));
        // Reading blocks, so this gives the runtime a chance to notice an interruption.
        yield_now().await;
    }
    reject_unknown_selectors(&mut states, request);
    let readable = states.iter().filter_map(|state| state.as_ref().ok());
    let readable: Vec<_> = readable.filter(|state| !request.skips(state)).collect();
    let resolution = resolve_packages(&readable, fetcher, request).await;
    fetcher.reporter.on_plan(resolution.values().map(Vec::len).sum());
    let run = LockRun {
        fetcher,
        temp_dir: &request.temp_dir,
        write_mode: request.write_mode,
        missing_platform: request.missing_platform,
        platforms: &request.platforms,
    };
    let prepare = |((_, id), states)| run.prepare(id, states);
    let hash = |package, slot| run.hash(package, slot);
    run_largest_first(resolution, request.jobs, |((_, id), _)| package_span(id), prepare, hash)
        .await;
    for state in &readable {
        write_lock_file(state, request.write_mode).await;
    }
    warn_about_lost_platforms(&readable);
    let results = states.into_iter().map(|state| state.map(RootState::into_summary));
    RootsSummary::new(LOCK_VERB, &request.roots, results.collect())
}

/// Reads the requirements and locks of `root`. `modules` is its module tree, if modules are locked,
/// too.
fn open_root<'r>(
    root: &'r RootContext<'r>,
    request: &LockRequest<'_>,
    modules: Option<LockedModules>,
    reporter: &'r dyn Reporter,
) -> Result<RootState<'r>, Diagnostic> {
    let mut results = Summary::default();
    let mut required = match modules {
        None => configuration_requirements(&root.module)?,
        Some(LockedModules { walk, completeness, outcomes, failure, is_written, .. }) => {
            results.modules = outcomes;
            results.failures.extend(failure);
            results.written_lock_files.extend(is_written.then_some(MODULE_LOCK_NAME));
            requirements_from_walk(walk, completeness, &root.module, Warnings::Show)?
        }
    };
    if let Some(error) = required.missing_module_error(&root.module) {
        return Err(error);
    }
    if !request.only_providers.is_empty() {
        required.requirements.retain(|addr, _| request.only_providers.contains(addr));
    } else if !ModuleSelector::any_matches(&request.only_modules, &results.modules) {
        required.requirements.clear();
    }
    if request.write_mode == WriteMode::DryRun && results.exit_code().is_none() {
        results.failures.extend(check_unit_is_locked(&root.module, &required, request.scope));
    }
    let versions = request.provider_versions();
    let options = RootOptions { verb: LOCK_VERB, scope: request.scope, versions, reporter };
    let mut state = RootState::open(root, options, required, results)?;
    if root.module.is_unit() && !state.required.is_complete && request.only_providers.is_empty() {
        // An unread part may reject the version that would be selected, and `init` would then fail.
        let locked = &state.old_locks.providers;
        state.required.requirements.retain(|addr, _| locked.contains_key(addr));
    }
    Ok(state)
}

/// The error of `--check` for a unit that has only its lock file to stand in for the parts that
/// cannot be read, and lacks it.
fn check_unit_is_locked(
    root: &RootModule,
    required: &RootRequirements,
    scope: DependencyScope,
) -> Option<Diagnostic> {
    let has_lock = required.lock_path.exists()
        || (scope == DependencyScope::Modules && root.dir.join(MODULE_LOCK_NAME).exists());
    if required.is_complete || has_lock {
        return None;
    }
    let Ok(Some(unit)) = root.read_unit() else { return None };
    Some(unlocked_unit_error(&unit.unknown))
}

/// Removes leftovers of killed runs.
async fn remove_stale_temps(dir: PathBuf) {
    if let Err(error) = run_blocking(move || fs::remove_stale_temps(&RootedPath::new(dir))).await {
        tracing::info!("{error}: {}", error.source);
    }
}

/// Fails if no root module requires a provider or calls a module that the user named, since the
/// name is probably misspelled.
fn reject_unknown_selectors(
    states: &mut [Result<RootState<'_>, Diagnostic>],
    request: &LockRequest<'_>,
) {
    let readable: Vec<_> = states.iter().filter_map(|state| state.as_ref().ok()).collect();
    let requires = |addr| {
        readable
            .iter()
            .any(|state| state.has_failed_modules || state.required.requirements.contains_key(addr))
    };
    let calls =
        |name: &ModuleSelector| readable.iter().any(|it| it.has_call(|it| name.matches_call(it)));
    let provider =
        request.only_providers.iter().find(|addr| !requires(addr)).map(ToString::to_string);
    let module = request.only_modules.iter().find(|name| !calls(name)).map(ToString::to_string);
    if let Some(name) = provider.or(module)
        && let Some(state) = states.first_mut()
        && state.is_ok()
    {
        let error =
            ExitCode::NotFound.error(format!("the configuration does not require `{name}`"));
        *state = Err(error.hint(hint!(
            "run ",
            ["lock"],
            " without addresses to lock all that is required"
        )));
    }
}

/// Selects the packages, each with the root modules that need it.
async fn resolve_packages<'a>(
    states: &[&'a RootState<'a>],
    fetcher: &ProviderFetcher<'_>,
    request: &LockRequest<'_>,
) -> LockResolution<'a> {
    let mut resolution = LockResolution::new();
    for (index, addr, version) in select_all_versions(states, request.jobs).await {
        let state = states[index];
        let mut platforms =
            previously_locked_platforms(state, &addr, &version, fetcher.cache).await;
        platforms.extend(request.platforms.iter().cloned());
        for platform in platforms.into_iter().take_while(|_| state.add_pending_package()) {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            resolution.entry((state.tool(), id)).or_default().push(state);
        }
    }
    resolution
}

/// The platforms for which an earlier version is locked, as far as the package cache knows.
async fn previously_locked_platforms(
    state: &RootState<'_>,
    addr: &ProviderAddr,
    version: &Version,
    cache: Option<&PackageCache>,
) -> BTreeSet<Platform> {
    let previous = state.old_locks.providers.get(addr).filter(|lock| lock.version != *version);
    let (Some(previous), Some(cache)) = (previous.cloned(), cache.cloned()) else {
        return BTreeSet::new();
    };
    let addr = addr.clone();
    let lookup = move || cache.locked_platforms(&addr, &previous.version, &previous.hashes);
    run_blocking(lookup).await.unwrap_or_else(|error| {
        tracing::info!("cannot find the locked platforms: {error}");
        BTreeSet::new()
    })
}

/// The state that all package tasks share.
struct LockRun<'a> {
    fetcher: &'a ProviderFetcher<'a>,
    temp_dir: &'a Path,
    write_mode: WriteMode,
    missing_platform: MissingPlatformPolicy,
    /// The requested platforms. Others are only kept where a new version is published for them.
    platforms: &'a BTreeSet<Platform>,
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
        let hashed = match self.hasher(first).lookup(first.tool(), &id, &locked).await {
            Ok(HashLookup::Unknown(meta)) => {
                let size = self.fetcher.estimated_size(&meta);
                return Prepared::Work { size, work: UnhashedPackage { id, states, meta } };
            }
            Ok(HashLookup::Known(hashed)) => Ok(hashed),
            Err(failure) => Err(failure),
        };
        self.record(&states, &id, hashed);
        Prepared::Done(())
    }

    async fn hash(&self, package: UnhashedPackage<'_>, slot: WorkerSlot) {
        let UnhashedPackage { id, states, meta } = package;
        let hashed = self.hasher(states[0]).hash(meta, &slot).await;
        self.record(&states, &id, hashed);
    }

    /// The hasher for root modules with the same source as this one.
    fn hasher<'h>(&'h self, state: &'h RootState<'_>) -> PackageHasher<'h> {
        PackageHasher {
            cached_fetcher: CachedFetcher {
                source: state.root.source,
                fetcher: self.fetcher,
                unpack_mode: UnpackMode::HashesOnly,
            },
            temp_dir: self.temp_dir,
        }
    }

    /// Records the result in all `states`.
    fn record(
        &self,
        states: &[&RootState<'_>],
        id: &PackageId,
        hashed: Result<HashedPackage, PackageError>,
    ) {
        let failed = |failure| package_error(LOCK_VERB, id, failure);
        match hashed.map_err(failed) {
            Ok(hashed) => states.iter().for_each(|state| self.record_hashes(state, id, &hashed)),
            Err(error) => states.iter().for_each(|state| self.record_error(state, id, &error)),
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
            match self.write_mode {
                WriteMode::Write => tracing::warn!("{error}"),
                WriteMode::DryRun => state.fail(error),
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
        // After a switch from the other tool, this tool's own `init` would reject the old entry.
        let old = id.addr.with_default_registry(state.tool().other());
        let old = old.filter(|old| !state.required.requirements.contains_key(old));
        state.retain_locks(|addr| old.as_ref() != Some(addr));
    }

    /// If a package is just not published, the other hashes are still written.
    fn record_error(&self, state: &RootState<'_>, id: &PackageId, error: &Diagnostic) {
        let is_missing = error.exit_code() == ExitCode::NotFound;
        let error = error.clone();
        if !is_missing {
            state.record_failure(id, error);
        } else if self.missing_platform == MissingPlatformPolicy::Skip
            || !self.platforms.contains(&id.platform)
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
    (signed.len() > 1 && unpublished > 0).then(|| {
let PackageId { addr, version, .. } = id;
let error = ExitCode::Verification.error(format!(
"`{addr}` {version} was replaced after it was locked: its signed list of packages lacks {unpublished} of the locked hashes"
));
error.hint("ask the publisher whether the release was replaced, before anyone installs it")
})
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

/// Writes or compares the lock file, unless something failed or only modules are locked.
async fn write_lock_file(state: &RootState<'_>, write_mode: WriteMode) {
    let new = state.take_locks().filter(|_| state.options.scope != DependencyScope::Modules);
    let Some(new) = new else {
        state.revert_locked_outcomes();
        return;
    };
    let path = &state.required.lock_path;
    // `init` writes no file if nothing is required. After a failure, an empty one would be wrong.
    let needs_nothing = state.required.is_complete && state.required.requirements.is_empty();
    let may_be_absent = write_mode == WriteMode::DryRun || !needs_nothing;
    if new.providers.is_empty() && !path.exists() && may_be_absent {
        return;
    }
    let (file, text) = (path.clone(), state.render(&new));
    match run_blocking(move || write_if_changed(&file, &text, write_mode)).await {
        Ok(WriteOutcome::Unchanged) => {}
        Ok(WriteOutcome::Written) => {
            state.mark_written();
            state.detect_lost_platforms(&new);
        }
        Ok(WriteOutcome::WouldChange) => {
            let changes = diff_provider_locks(state, &new).join("; ");
            let message = format!("the lock file `{LOCK_FILE_NAME}` would change: {changes}");
            let hint = hint!(
                "run ",
                retry["lock"],
                " with the same arguments but without `--check`, then commit the lock file"
            );
            state.fail(ExitCode::Difference.error(message).hint(hint));
        }
        Err(error) => {
            state.revert_locked_outcomes();
            state.fail(error.into());
        }
    }
}
