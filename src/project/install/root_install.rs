//! The installation of one root module: its state, its providers directory and its lock file.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::{LOCK_FILE_NAME, ProviderLock};
use provender_configuration::{RootModule, UnresolvedCall};
use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, Fact, ReasonKind, UserDisplay};
use provender_foundation::fs::break_hard_links;
use provender_foundation::hash::HashScheme;
use provender_foundation::task::run_blocking;
use provender_packages::cache::{CacheError, LinkMode, NeededContent, PackageCache};
use provender_packages::module::InstalledModules;
use provender_packages::provider::verify::PublishedHashes;
use provender_packages::provider::{
    CachedFetcher, HardLinks, HardlinkPool, LockMode, LockedHashes, PackageError, ProviderFetcher,
    ProvidersDir, WorkerSlot,
};
use provender_packages::report::{Action, PackageOutcome, Reporter, Summary, Warnings, WriteMode};

use crate::install::installer::{InstallJob, InstalledProvider, ProviderInstaller};
use crate::install::locked::ensure_locks_current;
use crate::install::plugin_cache::link_if_usable;
use crate::install::request::InstallRequest;
use crate::install::units::ProviderCacher;
use crate::lock::HashedPackage;
use crate::resolve::{
    ProviderConstraints, ResolvedRoot, RootLocks, SelectedProviders, UnusedEntries,
};
use crate::roots::{
    DependencyScope, RootCommand, RootContext, RootOptions, RootRequirements, RootState,
    detect_replaced_release, hashes_after_install, hashes_after_link, root_requirements,
    unattributed_hashes, write_if_changed,
};

/// A root module whose packages are being installed.
pub(crate) struct RootInstall<'a> {
    pub(crate) state: RootState<'a>,
    /// The providers to install.
    pub(crate) constraints: ProviderConstraints,
    lock_mode: LockMode,
    link_mode: LinkMode,
    write_mode: WriteMode,
    /// Whether all packages are installed, and the lock file is written if it had to be.
    is_complete: Cell<bool>,
    providers_dir: ProvidersDir,
    temp_dir: &'a Path,
}

/// The result for a package, and its new lock.
pub(crate) type PackageResult = (PackageOutcome, Arc<ProviderLock>);

impl<'a> RootInstall<'a> {
    /// Reads the requirements of `root`. `modules` are those that were installed for it.
    pub(crate) async fn prepare(
        root: &'a RootContext<'a>,
        request: &'a InstallRequest<'_>,
        modules: Option<InstalledModules>,
        locks: RootLocks,
        hardlink_pool: HardlinkPool,
        reporter: &'a dyn Reporter,
    ) -> Result<Self, Diagnostic> {
        let module = &root.module;
        let mut results = Summary::default();
        let required = match modules {
            None => read_installed_requirements(module)?,
            Some(InstalledModules { walk, outcomes, would_write_manifest }) => {
                results.modules = outcomes;
                results
                    .differences
                    .extend(would_write_manifest.then(|| difference("modules.json")));

                let mut required = RootRequirements::from_walk(walk, module, Warnings::Show)?;
                required.add_state(module, Warnings::Show)?;
                required
            }
        };

        root.register(&required, &locks.usable);
        let mut resolved = ResolvedRoot::new(module, request.scope, locks, required, [].into());
        if request.lock_mode == LockMode::Locked {
            resolved.find_private_overrides(root).await;
            ensure_locks_current(root, &resolved, &results, request.unused_entries, reporter)?;
        }

        let only_for = if request.lock_mode == LockMode::Locked {
            let locks = resolved.locks().on_disk.providers.values();
            Some(Arc::new(locks.flat_map(|lock| lock.hashes.iter().cloned()).collect()))
        } else {
            None
        };
        let hard_links = HardLinks { mode: request.link_mode, pool: hardlink_pool, only_for };
        let providers_dir =
            ProvidersDir::new(module.data_dir.join("providers")).with_hard_links(hard_links);

        let mut constraints = providers_to_install(&resolved, &results, &providers_dir);
        if request.unused_entries == UnusedEntries::Ignore {
            exclude_unused_denied(&mut constraints, &resolved, root);
        }

        let overridden = exclude_dev_overrides(&mut constraints, root);
        let keeps_unused =
            request.unused_entries == UnusedEntries::Ignore || !resolved.required().is_complete();

        results.failures.extend(resolved.required().failures.iter().cloned());
        if request.lock_mode == LockMode::Locked {
            results.failures.extend(resolved.unlocked_downloads());
            results.failures.extend(resolved.unlocked_providers());
        }
        let options =
            RootOptions { command: RootCommand::Install, write_mode: request.write_mode, reporter };
        let state = RootState::new(root, options, resolved, results);

        // This run writes the entries of the providers that it installs anew.
        state.retain_locks(|addr| {
            overridden.contains(addr) || (keeps_unused && !constraints.contains_key(addr))
        });

        Ok(Self {
            state,
            constraints,
            lock_mode: request.lock_mode,
            link_mode: request.link_mode,
            write_mode: request.write_mode,
            is_complete: Cell::new(false),
            providers_dir,
            temp_dir: &request.temp_dir,
        })
    }

    pub(crate) fn with_selection(self, selection: SelectedProviders) -> Self {
        Self { state: self.state.with_selection(selection), ..self }
    }

    pub(crate) fn tool(&self) -> Tool {
        self.state.tool()
    }

    /// Whether its packages only go to the cache.
    pub(crate) fn is_cache_only(&self) -> bool {
        self.state.root.module.is_cache_only()
    }

    pub(crate) fn is_dry_run(&self) -> bool {
        self.write_mode == WriteMode::DryRun
    }

    /// The package, if the files that the lock file requires are installed, or if the tools' plugin
    /// cache has them.
    pub(crate) async fn find_installed(
        &self,
        id: &PackageId,
        fetcher: &ProviderFetcher<'_>,
    ) -> Result<Option<PackageResult>, PackageError> {
        if self.is_cache_only() {
            let cached = self.cacher(fetcher).lookup(id, self.locked_hashes(id)).await?;
            return Ok(cached.map(|cached| self.cached_result(id.clone(), Action::Kept, cached)));
        }

        if let Some(cache) = self.installer(fetcher).cached_fetcher.cache() {
            cache.keep_provider(id);
        }

        if let Some(lock) = self.matching_lock(id, fetcher.cache).await
            && self.make_executable(id).await.is_ok()
        {
            let outcome = PackageOutcome::new(id.clone(), Action::Kept, None, None);
            return Ok(Some((outcome, lock)));
        }

        let cache = self.state.root.plugin_cache;
        let locked_hashes = self.locked_hashes(id);
        let target = (!self.is_dry_run()).then_some(&self.providers_dir);
        let Some(linked) = link_if_usable(cache, target, id, locked_hashes, fetcher).await? else {
            return Ok(None);
        };
        if self.is_dry_run() {
            return Ok(Some(self.dry_run_result(id.clone(), Action::WouldInstall, None)));
        }
        self.make_executable(id).await?;

        let hashes = hashes_after_link(self.state.existing_hashes(id), linked.h1);
        let outcome = PackageOutcome::new(id.clone(), Action::Installed, linked.verdict, None);
        Ok(Some((outcome, self.state.new_lock(id, hashes))))
    }

    /// The lock of a package, if it has the hash of the installed files.
    async fn matching_lock(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) -> Option<Arc<ProviderLock>> {
        let existing = self.state.existing_lock(id)?;

        let providers_dir = self.providers_dir.clone();
        let id = id.clone();
        let cache = cache.cloned();
        // An unreadable or broken directory is installed again, as if it were missing.
        let hash =
            run_blocking(move || providers_dir.hash(&id, cache.as_ref()).unwrap_or(None)).await?;

        existing.hashes.contains(&hash).then(|| existing.clone())
    }

    /// Files that did not come from an archive may lack the executable bit.
    async fn make_executable(&self, id: &PackageId) -> Result<(), PackageError> {
        if self.is_dry_run() {
            if let Some(plugin) = self.providers_dir.non_executable_plugin(id) {
                self.state.add_difference(difference(plugin.user_display()));
            }
            return Ok(());
        }

        let providers_dir = self.providers_dir.clone();
        let id = id.clone();
        Ok(run_blocking(move || providers_dir.make_executable(&id)).await?)
    }

    /// Prepares the job for a package with this root module's source and locked hashes.
    pub(crate) async fn prepare_job(
        &self,
        fetcher: &ProviderFetcher<'_>,
        id: &PackageId,
    ) -> Result<InstallJob, PackageError> {
        let installer = self.installer(fetcher);
        installer.prepare(id.clone(), self.locked_hashes(id)).await
    }

    /// Installs a package, replacing any installed copy.
    pub(crate) async fn install(
        &self,
        fetcher: &ProviderFetcher<'_>,
        job: InstallJob,
        slot: &WorkerSlot,
    ) -> Result<PackageResult, PackageError> {
        let id = job.id.clone();
        if self.is_dry_run() {
            let (action, size) = match &job.meta {
                Some(meta) => (Action::WouldFetch, fetcher.announced_size(meta).await),
                None => (Action::WouldInstall, None),
            };
            return Ok(self.dry_run_result(id, action, size));
        }
        if self.is_cache_only() {
            let cached =
                self.cacher(fetcher).fetch(&id, job.meta, self.locked_hashes(&id), slot).await?;
            return Ok(self.cached_result(id, Action::Installed, cached));
        }

        let installer = self.installer(fetcher);
        let installed = installer.install(job, self.locked_hashes(&id), slot).await?;
        self.make_executable(&id).await?;
        Ok(self.package_result(id, installed, fetcher.cache).await)
    }

    /// Installs a package without any request, if a cached archive matches a locked hash.
    pub(crate) async fn install_from_cache(
        &self,
        fetcher: &ProviderFetcher<'_>,
        id: &PackageId,
    ) -> Result<Option<PackageResult>, PackageError> {
        if self.is_cache_only() {
            return self.find_installed(id, fetcher).await;
        }

        let installer = self.installer(fetcher);
        if self.is_dry_run() {
            let cached = installer
                .cached_fetcher
                .lookup(id, self.locked_hashes(id), NeededContent::Files)
                .await?;
            return Ok(cached.map(|_| self.dry_run_result(id.clone(), Action::WouldInstall, None)));
        }

        let installed = installer.install_from_cache(id, self.locked_hashes(id)).await?;
        let Some(installed) = installed else { return Ok(None) };
        Ok(Some(self.package_result(id.clone(), installed, fetcher.cache).await))
    }

    fn installer<'i>(&'i self, fetcher: &'i ProviderFetcher<'i>) -> ProviderInstaller<'i> {
        ProviderInstaller {
            cached_fetcher: CachedFetcher { source: self.state.root.source, fetcher },
            providers_dir: &self.providers_dir,
            plugin_cache: self.state.root.plugin_cache,
        }
    }

    fn cacher<'i>(&'i self, fetcher: &'i ProviderFetcher<'i>) -> ProviderCacher<'i> {
        ProviderCacher::new(self.state.root.source, fetcher, self.temp_dir)
    }

    fn cached_result(&self, id: PackageId, action: Action, cached: HashedPackage) -> PackageResult {
        let lock = self.state.new_lock(&id, vec![cached.h1]);
        (PackageOutcome::new(id, action, Some(cached.verdict), cached.size), lock)
    }

    fn dry_run_result(&self, id: PackageId, action: Action, size: Option<u64>) -> PackageResult {
        let lock = self.state.new_lock(&id, self.state.existing_hashes(&id).to_vec());
        (PackageOutcome::new(id, action, None, size), lock)
    }

    fn locked_hashes(&self, id: &PackageId) -> LockedHashes<'_> {
        let hashes = self.state.existing_hashes(id);
        match (self.lock_mode, self.state.existing_lock(id)) {
            (LockMode::Locked, _) => LockedHashes::Required(hashes),
            (LockMode::Keep | LockMode::Upgrade, Some(_)) => LockedHashes::Locked(hashes),
            (LockMode::Keep | LockMode::Upgrade, None) => LockedHashes::Unlocked,
        }
    }

    /// Names the command that lets later runs link the package. The reporter prints it only once.
    fn note_missing_h1(&self, id: &PackageId) {
        let root = self.state.root;
        if self.link_mode == LinkMode::Copy || root.plugin_cache.is_some() {
            return;
        }

        let platform = &id.platform;
        let recursive = if root.name.is_some() { " --recursive" } else { "" };
        self.state.options.reporter.note(&format!(
            "note: providers without a locked `h1:` hash are copied, and `init` unpacks them again; \
             run `provender lock{recursive} --platform {platform}` to make both faster"
        ));
    }

    /// Whether all packages are installed, and the lock file is written if it had to be.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// With `--link-mode copy`, replaces all links of package `id`.
    pub(crate) async fn replace_forbidden_links(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) {
        if self.is_cache_only() || self.is_dry_run() || self.link_mode != LinkMode::Copy {
            return;
        }

        let lock = self.state.resolved.locks().on_disk.providers.get(&id.addr).cloned();
        let is_complete = self.is_complete.get();
        let providers_dir = self.providers_dir.clone();
        let id = id.clone();
        let cache = cache.cloned();

        let replace = move || -> Result<(), CacheError> {
            // A package that is missing or broken has been reported.
            let Ok(Some(h1)) = providers_dir.hash(&id, cache.as_ref()) else {
                return Ok(());
            };

            let is_locked = lock.is_some_and(|lock| lock.hashes.contains(&h1));

            // An unverified symlink may lead to any files of this machine (promise 5).
            if is_complete || is_locked {
                providers_dir.replace_symlink(&id, &h1)?;
            }
            Ok(break_hard_links(&providers_dir.dir(&id))?)
        };

        if let Err(error) = run_blocking(replace).await {
            self.state.fail(error.into());
        }
    }

    async fn package_result(
        &self,
        id: PackageId,
        installed: InstalledProvider,
        cache: Option<&PackageCache>,
    ) -> PackageResult {
        let locked = self.state.existing_hashes(&id);
        if self.lock_mode == LockMode::Locked && !locked.contains(&installed.h1) {
            self.note_missing_h1(&id);
        }

        // New checksums in place of locked ones would admit the replacements of other platforms.
        // But a single `zh:` hash may be that of an own build, and `init` adds the checksums to it.
        let InstalledProvider { mut published, archive_hashes: mut own, h1, .. } = installed;
        let has_checksums =
            locked.iter().filter(|hash| hash.scheme() == HashScheme::Zh).count() > 1;
        if (has_checksums || self.lock_mode == LockMode::Locked)
            && published.checksums().iter().any(|hash| !locked.contains(hash))
            && let Some(error) = detect_replaced_release(&id, locked, &published)
        {
            tracing::warn!("{error}");
            published = PublishedHashes::default();
        }

        let new = hashes_after_install(self.tool(), &[], h1.clone(), &published, &own);
        let hashes = hashes_after_install(self.tool(), locked, h1.clone(), &published, &own);
        own.push(h1);
        if !unattributed_hashes(locked, &own, new, cache).await.is_empty() {
            self.state.record_unattributed(&id);
        }

        let lock = self.state.new_lock(&id, hashes);
        let outcome =
            PackageOutcome::new(id, Action::Installed, Some(installed.verdict), installed.size);
        (outcome, lock)
    }

    /// Records the result for an expected package, and writes the lock file after the last one.
    pub(crate) async fn record(&self, id: &PackageId, result: Result<PackageResult, Diagnostic>) {
        match result {
            Ok((outcome, lock)) => self.state.record(outcome, Some(lock)),
            Err(error) => self.state.record_failure(id, error),
        }
        self.finish_if_complete().await;
    }

    /// Writes the lock file if all packages are installed and a selection changed.
    pub(crate) async fn finish_if_complete(&self) {
        if self.is_cache_only() {
            return;
        }

        let is_read_only = self.lock_mode == LockMode::Locked
            || self.state.resolved.scope() == DependencyScope::Modules;
        let write_mode = if is_read_only { WriteMode::DryRun } else { WriteMode::Write };
        let Some(new) = self.state.take_locks(write_mode) else { return };

        let is_outdated = !is_read_only && self.state.resolved.locks().on_disk.is_outdated_by(&new);
        if self.is_dry_run() {
            if is_outdated {
                self.state.add_difference(difference(LOCK_FILE_NAME));
            }
            return self.report_ambiguous_dirs();
        }

        let text = is_outdated.then(|| self.state.render(&new));
        let providers_dir = self.providers_dir.clone();
        let path = self.state.root.module.lock_files.providers.own.clone();
        let write = move || {
            providers_dir.remove_ambiguous_dirs()?;
            text.map(|text| write_if_changed(&path, &text, WriteMode::Write)).transpose()
        };

        let written = run_blocking(write).await;
        self.is_complete.set(written.is_ok());
        match written {
            Ok(None) => {}
            Ok(Some(_)) => self.state.record_written_locks(&new),
            Err(error) => self.state.fail(error.into()),
        }
    }

    fn report_ambiguous_dirs(&self) {
        match self.providers_dir.find_ambiguous_dirs() {
            Ok(dirs) => {
                for (_, dir) in dirs {
                    self.state.add_difference(difference(dir.user_display()));
                }
            }
            Err(error) => self.state.fail(error.into()),
        }
    }
}

/// What a dry run reports for a file or a directory that `install` would change.
pub(super) fn difference(path: impl Display) -> Diagnostic {
    let fact = Fact::new(format!("`{path}`"), "would change");
    ExitCode::Difference.error(fact.to_string()).with_reason(ReasonKind::NotInstalled.with([fact]))
}

/// The required providers, given the results for the `modules`.
fn providers_to_install(
    resolved: &ResolvedRoot,
    modules: &Summary,
    providers_dir: &ProvidersDir,
) -> ProviderConstraints {
    let locked = &resolved.locks().usable.providers;
    let mut constraints = resolved.constraints().clone();

    // A missing module may exclude the version that would be locked now, and the next run would
    // then fail.
    if modules.modules.iter().any(|module| module.error.is_some()) {
        constraints.retain(|addr, _| locked.contains_key(addr));
    }

    for (addr, _) in resolved.unselectable_providers() {
        tracing::warn!("`{addr}` is left to `init`, as an unread part may have constraints on it");
        constraints.remove(&addr);
    }

    // An unread state or module could need any locked provider, so the installed ones are checked.
    if !resolved.required().is_complete() {
        for (addr, lock) in locked.iter().filter(|(addr, _)| providers_dir.may_contain(addr)) {
            constraints.entry(addr.clone()).or_insert_with(|| lock.constraints.clone());
        }
    }

    constraints
}

/// Leaves the denied providers that only the lock file names to the tool, which runs next. It removes
/// their entries unless the state needs them, and `exec` fails for those that stay.
fn exclude_unused_denied(
    constraints: &mut ProviderConstraints,
    resolved: &ResolvedRoot,
    root: &RootContext<'_>,
) {
    let rules = &root.source.policy().rules;

    for (addr, lock) in &resolved.locks().usable.providers {
        if !resolved.constraints().contains_key(addr)
            && rules.check_provider(addr, &lock.version).is_err()
        {
            constraints.remove(addr);
        }
    }
}

/// Removes providers under development from the requirements (facts/providers 9.6), with a warning
/// for each.
fn exclude_dev_overrides(
    constraints: &mut ProviderConstraints,
    root: &RootContext<'_>,
) -> BTreeSet<ProviderAddr> {
    let mut overridden = BTreeSet::new();
    for (addr, reason) in root.dev_overrides {
        if constraints.remove(addr).is_some() {
            tracing::warn!("`{addr}` is not installed: {reason}");
            overridden.insert(addr.clone());
        }
    }

    overridden
}

/// The requirements of `root` and its installed modules, with a warning for each other module.
fn read_installed_requirements(root: &RootModule) -> Result<RootRequirements, Diagnostic> {
    let required = root_requirements(root, Warnings::Show)?;
    for UnresolvedCall { key, source, location, .. } in &required.not_installed {
        tracing::warn!(
            "module `{key}` from `{}` is not installed, so providers that only it requires are left out ({location})",
            source.redacted()
        );
    }

    Ok(required)
}
