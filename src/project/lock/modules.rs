//! `lock` for modules: records the package of every module call that is not local in the module
//! lock.
//!
//! The lock entry of a call stays as long as it matches the call; `--upgrade` resolves it again.
//! The files of a package have to be read in any case, because they may call further modules and
//! require providers. So each package is put into a temporary directory, from the cache or by
//! fetching it, and compared with its entry. A call without an entry keeps its installed version.
//! The installed files are not used, because they do not say which commit or archive they come from.
//!
//! Each package is fetched once for all root modules. If a module cannot be fetched, the module
//! lock does not change, and no provider is added to the lock file. If a source
//! cannot be evaluated, or there is no network, the entries of a call and of everything below it
//! stay.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::archive::ModuleHashes;
use crate::configuration::{ModuleCallError, ModuleWalk, RootModule, UnresolvedCall};
use crate::diagnostic::{Diagnostic, hint};
use crate::fs;
use crate::fs::run_blocking;
use crate::lockfile::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
use crate::module::{
    CachedModuleFetcher, DownloadedModule, FetchedModulePackage, ModuleInstallError, ModuleJob,
    ModuleResolver, ModuleVisitor, ModulesDir, ModulesManifest, ResolvedModuleJob, ScratchDir,
    check_directory, check_downloaded, fetch_each, find_lock_entry, module_lock_differs,
    pins_package, read_module_lock, start_walk, visit_modules,
};
use crate::project::lock::module_diff::diff_module_locks;
use crate::project::lock::module_selector::ModuleSelector;
use crate::project::lock::request::LockRequest;
use crate::project::roots::{
    ChosenVersions, Completeness, DependencyScope, LOCK_VERB, RootContext, RootRequirements,
    UpgradePolicy, WriteOutcome, configuration_requirements, requirements_from_walk,
    write_if_changed,
};
use crate::provider::ProviderFetcher;
use crate::report::{Action, ModuleOutcome, Reporter, Warnings, WriteMode};
use crate::version::ModuleVersion;

/// Locks the modules of all root modules in a run.
pub(crate) struct ModuleLocker<'l> {
    versions: UpgradePolicy,
    /// With `--upgrade`, only these; all if empty.
    only: &'l [ModuleSelector],
    write_mode: WriteMode,
    scope: DependencyScope,
    /// If `false`, modules are only read for their provider requirements.
    locks_modules: bool,
    jobs: usize,
    /// One for each module resolver, and so for each tool.
    fetchers: Vec<CachedModuleFetcher<'l>>,
    scratch: ScratchDir,
    /// The verb for error messages.
    verb: &'static str,
    /// Whether a lock entry fails if its package is not available under `--offline`.
    is_strict: bool,
    reporter: &'l dyn Reporter,
}

/// The modules of a root module, as far as they were available.
pub(crate) struct LockedModules {
    pub(crate) walk: ModuleWalk,
    pub(crate) completeness: Completeness,
    /// One entry for each call of a module that is not local.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    /// How packages differ from the locked ones, by the key of the call.
    pub(crate) mismatches: BTreeMap<String, String>,
    /// Why the module lock could not be written, or that it would change.
    pub(crate) failure: Option<Diagnostic>,
    /// Whether the module lock was written.
    pub(crate) is_written: bool,
}

/// A package that was read.
struct HashedModule {
    /// The directory of the module, as the walk expects it.
    dir: String,
    package: PathBuf,
    /// The new lock entry.
    locked: LockedModule,
}

impl<'l> ModuleLocker<'l> {
    pub(crate) fn new(request: &'l LockRequest<'_>, fetcher: &'l ProviderFetcher<'_>) -> Self {
        Self {
            versions: request.versions,
            only: &request.only_modules,
            write_mode: request.write_mode,
            scope: request.scope,
            locks_modules: request.locks_modules(),
            verb: LOCK_VERB,
            is_strict: false,
            ..Self::read_only(&request.roots, fetcher, request.jobs, &request.temp_dir)
        }
    }

    /// A locker that only reads the modules of `roots`, at their locked versions if they have any.
    pub(crate) fn read_only(
        roots: &[RootContext<'l>],
        fetcher: &'l ProviderFetcher<'_>,
        jobs: usize,
        temp_dir: &Path,
    ) -> Self {
        let mut fetchers: Vec<CachedModuleFetcher<'l>> = Vec::new();
        for root in roots {
            if find_fetcher(&fetchers, root.module_resolver).is_none() {
                fetchers.push(CachedModuleFetcher::new(root.module_resolver, fetcher.cache));
            }
        }
        Self {
            versions: UpgradePolicy::KeepLocked,
            only: &[],
            write_mode: WriteMode::DryRun,
            scope: DependencyScope::All,
            locks_modules: false,
            jobs,
            fetchers,
            scratch: ScratchDir::new(temp_dir),
            verb: "read",
            is_strict: true,
            reporter: fetcher.reporter,
        }
    }

    /// The requirements of `root` and of all its modules. Those that are not available are among
    /// the failures.
    pub(crate) async fn requirements(
        &self,
        root: &RootContext<'_>,
    ) -> Result<RootRequirements, Diagnostic> {
        let Some(LockedModules { walk, completeness, outcomes, .. }) = self.lock(root).await?
        else {
            return configuration_requirements(&root.module);
        };
        let mut required =
            requirements_from_walk(walk, completeness, &root.module, Warnings::Show)?;
        required.failures.extend(outcomes.into_iter().filter_map(|outcome| outcome.error));
        Ok(required)
    }

    /// The same locker for a command that has to compare every lock entry with its package.
    pub(crate) fn strict(self, verb: &'static str) -> Self {
        Self { verb, is_strict: true, ..self }
    }

    /// Locks the modules of `root`; `None` if only providers are locked.
    pub(crate) async fn lock(
        &self,
        root: &RootContext<'_>,
    ) -> Result<Option<LockedModules>, Diagnostic> {
        let Some(module_fetcher) = find_fetcher(&self.fetchers, root.module_resolver) else {
            return Ok(None);
        };
        if self.scope == DependencyScope::Providers {
            return Ok(None);
        }
        let module = &root.module;
        let old = read_module_lock(module)?;
        let had_lock = old.is_some();
        let mut root_locker = RootModuleLocker {
            locker: self,
            chosen: &root.chosen,
            module_fetcher,
            old: old.unwrap_or_default(),
            new: ModuleLock::default(),
            installed: self.installed_modules(module),
            tree: LockedModules {
                walk: start_walk(module)?,
                completeness: Completeness::Complete,
                outcomes: Vec::new(),
                mismatches: BTreeMap::new(),
                failure: None,
                is_written: false,
            },
        };
        visit_modules(
            &mut root_locker,
            module_fetcher.resolver(),
            module_fetcher.offline_versions(),
            self.jobs,
        )
        .await;
        self.scratch.redact_paths(&mut root_locker.tree.walk);
        if !self.locks_modules
            || !ModuleSelector::any_matches(self.only, &root_locker.tree.outcomes)
        {
            root_locker.tree.outcomes.retain(|it| it.error.is_some());
            return Ok(Some(root_locker.tree));
        }
        Ok(Some(root_locker.finish(module.dir.join(MODULE_LOCK_NAME), had_lock).await))
    }

    /// The installed modules whose versions stay. A strict run does not believe the checkout
    /// (promise 3), and no run needs a readable manifest.
    fn installed_modules(&self, root: &RootModule) -> ModulesManifest {
        if self.is_strict {
            return ModulesManifest::default();
        }

        let manifest = ModulesDir::for_root(root).read_manifest(root.tool);
        manifest.inspect_err(|error| tracing::info!("{error}")).unwrap_or_default()
    }

    /// Writes or compares the module lock.
    async fn write_if_changed(
        &self,
        path: PathBuf,
        old: &ModuleLock,
        new: &ModuleLock,
    ) -> Result<WriteOutcome, Diagnostic> {
        let (text, write_mode) = (new.render(), self.write_mode);
        match run_blocking(move || write_if_changed(&path, &text, write_mode)).await? {
            outcome @ (WriteOutcome::Unchanged | WriteOutcome::Written) => Ok(outcome),
            WriteOutcome::WouldChange => {
                let hint = hint!(
                    "run ",
                    retry["lock"],
                    " with the same arguments but without `--check`, then commit the file"
                );
                Err(module_lock_differs(&diff_module_locks(old, new)).hint(hint))
            }
        }
    }

    /// Obtains the package of a call, the locked one if it is available, and hashes its files.
    async fn fetch_and_hash(
        &self,
        module_fetcher: &CachedModuleFetcher<'_>,
        resolved: &ResolvedModuleJob,
    ) -> Result<(FetchedModulePackage, ModuleHashes), ModuleInstallError> {
        let fetched = module_fetcher.fetch(resolved, &self.scratch.next_path().await?).await?;
        let hash = fetched.downloaded.hash().await?.clone();
        Ok((fetched, hash))
    }

    /// Whether the call keeps its lock entry if that still matches.
    fn keeps_lock(&self, call: &UnresolvedCall) -> bool {
        let is_selected =
            || self.only.iter().any(|name| name.matches(&call.key, &call.source.redacted()));
        let is_restricted = !self.locks_modules || !self.only.is_empty();
        self.versions == UpgradePolicy::KeepLocked || (is_restricted && !is_selected())
    }
}

/// The fetcher that uses `resolver`.
fn find_fetcher<'p, 'l>(
    fetchers: &'p [CachedModuleFetcher<'l>],
    resolver: &ModuleResolver,
) -> Option<&'p CachedModuleFetcher<'l>> {
    fetchers.iter().find(|it| std::ptr::eq(it.resolver(), resolver))
}

/// A root module whose modules are being locked.
struct RootModuleLocker<'s, 'l> {
    locker: &'s ModuleLocker<'l>,
    module_fetcher: &'s CachedModuleFetcher<'l>,
    chosen: &'s ChosenVersions,
    old: ModuleLock,
    new: ModuleLock,
    installed: ModulesManifest,
    tree: LockedModules,
}

impl ModuleVisitor for RootModuleLocker<'_, '_> {
    type Module = HashedModule;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let open = self.tree.walk.advance();
        let jobs = open.into_iter().map(|call| {
            let call = self.chosen.edited_calls.get(&call.key).cloned().unwrap_or(call);
            let locked = find_lock_entry(&self.old, &call);
            let previous = locked.and_then(|locked| locked.version.clone());
            let is_allowed =
                |version: &&_| call.constraints.as_ref().is_none_or(|it| it.allows(version));
            if let Some(version) = self.chosen.modules.get(&call.key).filter(is_allowed) {
                return ModuleJob { version: Some(version.clone()), ..ModuleJob::new(call, None) };
            }
            if !self.locker.keeps_lock(&call) {
                return ModuleJob { previous, ..ModuleJob::new(call, None) };
            }

            let preferred = self.installed_version(&call);
            ModuleJob { previous, preferred, ..ModuleJob::new(call, locked.cloned()) }
        });
        Some(jobs.collect()).filter(|jobs: &Vec<_>| !jobs.is_empty())
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<HashedModule, ModuleInstallError>)> {
        fetch_each(calls, self.locker.jobs, async |resolved| self.fetch_module(resolved).await)
            .await
    }

    async fn record(&mut self, job: ModuleJob, result: Result<HashedModule, ModuleInstallError>) {
        let ModuleJob { mut call, locked, .. } = job;
        call.location.file = self.locker.scratch.display_path(&call.location.file).into();
        match (result, locked) {
            (Ok(HashedModule { dir, package, locked }), _) => {
                self.tree.walk.resolve_call(&call.key, Some(package), dir, locked.version.clone());
                self.record_lock(call, locked);
            }
            // Without network, a lock entry stays even though its package cannot be checked.
            (Err(error), Some(_)) if error.is_offline() && !self.locker.is_strict => {
                self.skip_call(&call);
                self.warn_about_uncached(&call);
                self.keep_entries(&call.key);
            }
            (Err(error), _) => {
                self.skip_call(&call);
                let outcome = ModuleOutcome::for_call(&call, None, Action::Failed);
                if let Some(mismatch) = error.mismatch() {
                    self.tree.mismatches.insert(outcome.key.clone(), mismatch.to_string());
                }
                let error =
                    self.module_fetcher.resolver().call_error(self.locker.verb, &call, error);
                self.tree.outcomes.push(outcome.failed(error));
            }
        }
    }
}

impl RootModuleLocker<'_, '_> {
    /// The installed version of a call, if it still matches its source and constraint.
    fn installed_version(&self, call: &UnresolvedCall) -> Option<ModuleVersion> {
        let record = self.installed.records.get(&call.key)?;
        if !record.satisfies(&call.source, call.constraints.as_ref()) {
            return None;
        }

        record.version.clone()
    }

    /// Writes or compares the module lock, unless a module failed.
    async fn finish(mut self, path: PathBuf, had_lock: bool) -> LockedModules {
        let is_unevaluated = |failure: &ModuleCallError| failure.problem.is_evaluation_error();
        let is_complete = self.tree.outcomes.iter().all(|it| it.error.is_none())
            && self.tree.walk.failures.iter().all(is_unevaluated);
        if is_complete {
            self.keep_unevaluated();
            self.keep_unread();
            self.remove_uncalled();
        }
        self.tree.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        if is_complete && (had_lock || !self.new.calls.is_empty()) {
            match self.locker.write_if_changed(path, &self.old, &self.new).await {
                Ok(outcome) => self.tree.is_written = outcome == WriteOutcome::Written,
                Err(error) => self.tree.failure = Some(error),
            }
        }
        self.report_changes();
        self.tree
    }

    /// Reports the changes to the module lock.
    fn report_changes(&mut self) {
        for outcome in &mut self.tree.outcomes {
            let (verb, reason) = match outcome.action {
                Action::Locked | Action::Removed if !self.tree.is_written => {
                    outcome.action = Action::Skipped;
                    continue;
                }
                Action::Locked => ("locked", ""),
                Action::WouldLock => ("would lock", ""),
                Action::Removed => ("removed", ", which is no longer called"),
                Action::WouldRemove => ("would remove", ", which is no longer called"),
                Action::Installed
                | Action::Mirrored
                | Action::Kept
                | Action::WouldFetch
                | Action::Skipped
                | Action::Verified
                | Action::Failed => continue,
            };
            let ModuleOutcome { key, source, version, .. } = outcome;
            let version =
                version.as_ref().map_or_else(String::new, |version| format!(" {version}"));
            let text = format!("{verb} module `{key}` from `{source}`{version}{reason}");
            self.locker.reporter.note_in_root(&text, None);
        }
    }

    fn skip_call(&mut self, call: &UnresolvedCall) {
        self.tree.walk.skip_call(&call.key);
        self.tree.completeness = Completeness::ModulesMissing;
    }

    fn warn_about_uncached(&self, call: &UnresolvedCall) {
        let (key, source, location) = (&call.key, call.source.redacted(), &call.location);
        let providers = match self.locker.scope {
            DependencyScope::Modules => "",
            DependencyScope::All | DependencyScope::Providers => {
                ", and providers that only it requires are left out"
            }
        };
        tracing::warn!(
            "module `{key}` from `{source}` is not in the package cache, so the locks of the modules that it calls are kept{providers} ({location})"
        );
    }

    /// Keeps the entries of a call and below it. Returns whether there are any.
    fn keep_entries(&mut self, key: &str) -> bool {
        let own = self.old.calls.get_key_value(key).into_iter();
        let kept = own.chain(self.old.descendants(key));
        let kept: Vec<_> = kept.map(|(key, locked)| (key.clone(), locked.clone())).collect();
        let has_any = !kept.is_empty();
        let outcomes = kept.iter().map(|(key, locked)| module_outcome(key, locked, Action::Kept));
        self.tree.outcomes.extend(outcomes);
        self.new.calls.extend(kept);
        has_any
    }

    /// Keeps the entries of calls whose source or version cannot be evaluated.
    fn keep_unevaluated(&mut self) {
        let failures = self.tree.walk.failures.iter();
        let unevaluated: Vec<_> =
            failures.map(|it| (it.key.clone(), it.location.clone())).collect();
        for (key, location) in unevaluated {
            if self.keep_entries(&key) {
                let text = format!(
                    "the locks of module `{key}` and of the modules that it calls are kept ({location})"
                );
                let for_all = "the locks of modules whose source cannot be computed are kept";
                self.locker.reporter.note_in_root(&text, Some(for_all));
            }
        }
    }

    /// Keeps all other entries if an unknown part of a unit may have their calls.
    fn keep_unread(&mut self) {
        if !self.tree.walk.has_unknown_parts() || self.locker.is_strict {
            return;
        }
        for (key, locked) in &self.old.calls {
            if !self.new.calls.contains_key(key) {
                self.tree.outcomes.push(module_outcome(key, locked, Action::Kept));
                self.new.calls.insert(key.clone(), locked.clone());
            }
        }
    }

    /// Adds the entries that are no longer called to the outcomes.
    fn remove_uncalled(&mut self) {
        let action = match self.locker.write_mode {
            WriteMode::Write => Action::Removed,
            WriteMode::DryRun => Action::WouldRemove,
        };
        let old = self.old.calls.iter();
        let uncalled = old.filter(|(key, _)| !self.new.calls.contains_key(*key));
        let outcomes = uncalled.map(|(key, locked)| module_outcome(key, locked, action));
        self.tree.outcomes.extend(outcomes);
    }

    /// Reads the package of a call. If the call is locked, this has to be the locked one.
    async fn fetch_module(
        &self,
        resolved: &ResolvedModuleJob,
    ) -> Result<HashedModule, ModuleInstallError> {
        let ModuleJob { call, locked, version, .. } = &resolved.job;
        let (package, hashes) = self.locker.fetch_and_hash(self.module_fetcher, resolved).await?;
        let FetchedModulePackage { downloaded, subdir } = package;
        let pinned = resolved.job.locked_package();
        let locked = locked.as_ref().map(|locked| LockedModule {
            // Without an identity, only the hash can be compared.
            identity: pinned.map_or(&downloaded.identity, |pinned| &pinned.identity).clone(),
            ..locked.clone()
        });
        if let Some(locked) = &locked {
            check_downloaded(&downloaded, &hashes, locked)?;
        }
        let package = downloaded.root_dir.clone();
        let directory = run_blocking(move || subdir.find(&package)).await?;
        let dir = fs::to_slash_string(&directory.to_path(&downloaded.root_dir));
        let package = downloaded.root_dir.clone();
        if let Some(locked) = locked {
            check_directory(&locked, &directory)?;
            return Ok(HashedModule { dir, package, locked });
        }
        let new = LockedModule {
            source: call.source.redacted(),
            version: version.clone(),
            identity: downloaded.identity.clone(),
            hash: hashes.for_package(&downloaded.identity).clone(),
            directory,
        };
        let old = self.old.calls.get(&call.key);
        let old = old.filter(|old| pins_package(old, &call.source));
        Ok(HashedModule { dir, package, locked: choose_lock_entry(&downloaded, &hashes, new, old) })
    }

    /// Adds the lock entry of a call, and records its outcome.
    fn record_lock(&mut self, call: UnresolvedCall, locked: LockedModule) {
        if !call.needs_lock_entry() {
            return;
        }
        let is_kept = self.old.calls.get(&call.key) == Some(&locked);
        let action = match (is_kept, self.locker.write_mode) {
            (true, _) => Action::Kept,
            (false, WriteMode::Write) => Action::Locked,
            (false, WriteMode::DryRun) => Action::WouldLock,
        };
        self.tree.outcomes.push(module_outcome(&call.key, &locked, action));
        self.new.calls.insert(call.key, locked);
    }
}

/// The new lock entry of a package. Behind a mirror this is the old entry, so that the lock keeps
/// the publisher's package.
fn choose_lock_entry(
    downloaded: &DownloadedModule,
    hashes: &ModuleHashes,
    new: LockedModule,
    old: Option<&LockedModule>,
) -> LockedModule {
    match old {
        Some(old)
            if (&old.source, &old.version, &old.directory)
                == (&new.source, &new.version, &new.directory) =>
        {
            let checked = check_downloaded(downloaded, hashes, old);
            checked.map_or(new, |()| old.clone())
        }
        Some(_) | None => new,
    }
}

fn module_outcome(key: &str, locked: &LockedModule, action: Action) -> ModuleOutcome {
    ModuleOutcome::new(key, &locked.source, locked.version.as_ref(), action)
}
