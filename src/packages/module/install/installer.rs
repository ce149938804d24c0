//! `install` for modules: does what `init` does for `.terraform/modules` (facts/modules 3).
//!
//! Follows the calls, and installs the modules that are missing or that `installed` rejects. The
//! module manifest is written at the end, without the calls that failed, as the tools do. If there
//! is a module lock, locked calls get exactly the locked packages. That also holds for
//! `init -upgrade`, which does not write the module lock (promise 4). Any other call gets what
//! [`ModuleJob::keeping`] selects, as in every resolution.
//!
//! A dry run takes the same steps, but reads new packages outside the checkout. So does a run for a
//! Terragrunt unit or a stack, whose modules only go to the cache.

use futures_util::future::join;
use futures_util::{StreamExt, stream};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use tokio::sync::Semaphore;
use tracing::Instrument;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{
    ModuleWalk, RootModule, UnresolvedCall, UnsupportedSyntax, find_unpaired_tofu_file,
    has_stack_file,
};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell, warning};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;

use crate::cache::PackageCache;
use crate::gate::{Admission, Admitted, Purpose};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::{CachedModuleFetcher, FetchedModulePackage};
use crate::module::fetch::early_copies::EarlyCopies;
use crate::module::fetch::scratch_dir::ScratchDir;
use crate::module::install::changes::{ChangeFinder, ModuleChanges};
use crate::module::install::decision::ChangedFiles;
use crate::module::install::installed::{InstallState, InstalledTree, KeptModule, manifest_entry};
use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::records::{InstallRecord, InstallRecords};
use crate::module::install::tracked_files::TrackedFiles;
use crate::module::install::unlocked::pinned_commit;
use crate::module::job::{ModuleJob, ResolvedModuleJob};
use crate::module::lock::entries::{
    PinIndex, UnlockedReason, find_pinning_entry, find_unlocked_reason, locked_versions_note,
};
use crate::module::lock::verify::{check_directory, check_package_of_job};
use crate::module::resolve::resolver::ModuleResolver;
use crate::module::visitor::{ModuleVisitor, VisitDriver, fetch_each, visit_modules};
use crate::provider::LockMode;
use crate::report::{Action, Destination, ModuleOutcome, Reporter, WriteMode, module_span};

/// Installs the modules of all root modules in a run.
pub struct ModuleInstaller<'i> {
    pub module_fetcher: CachedModuleFetcher<'i>,
    cache: Option<PackageCache>,
    /// Holds the packages that are only read, unless they can be read in the cache.
    scratch: ScratchDir,
    tracked_files: TrackedFiles<'i>,
    changed_files: ChangedFiles,
    pub(super) jobs: usize,
    /// Limits the calls that are installed at once, since each package may have many.
    permits: Semaphore,
    pub(super) reporter: &'i dyn Reporter,
}

/// A root module for [`install_modules`].
pub struct ModulesTarget<'t, 'i> {
    pub installer: &'t ModuleInstaller<'i>,
    pub root: &'t RootModule,
    pub destination: Destination,
    /// The name of the root module in hints; `None` if the run has no others.
    pub root_name: Option<&'t str>,
    /// The module walk, which must have been started from `root`.
    pub walk: ModuleWalk,
    pub lock: Option<&'t ModuleLock>,
    pub lock_mode: LockMode,
}

/// Stands in for a missing module lock.
static EMPTY_LOCK: ModuleLock = ModuleLock { calls: BTreeMap::new() };

/// The result for the modules of a root module.
pub struct InstalledModules {
    /// The module tree, as far as it could be installed.
    pub walk: ModuleWalk,
    /// One entry for each call of a module that is not local.
    pub outcomes: Vec<ModuleOutcome>,
    /// Whether a dry run would write the module manifest.
    pub would_write_manifest: bool,
}

/// A root module whose modules are being installed.
struct TreeInstaller<'s, 'i> {
    installer: &'s ModuleInstaller<'i>,
    root: &'s RootModule,
    destination: Destination,
    write_mode: WriteMode,
    root_name: Option<&'s str>,
    /// Empty if the root module has none.
    lock: &'s ModuleLock,
    pins: PinIndex,
    modules_dir: &'s ModulesDir,
    tree: InstalledTree<'s>,
    walk: ModuleWalk,
    /// The new manifest.
    manifest: ModulesManifest,
    lock_mode: LockMode,
    /// The calls whose modules are being replaced by other ones.
    outdated: BTreeSet<CallKey>,
    /// The locked modules that stay although they differ from their packages.
    changed: Vec<(CallKey, ModuleChanges)>,
    /// The module in `changed` of which the walk has read a changed file. The walk then ends, and a
    /// new pass replaces that module.
    changed_input: Option<CallKey>,
    warnings: Vec<Diagnostic>,
    outcomes: Vec<ModuleOutcome>,
}

/// A module that this run has fetched.
struct NewModule {
    package: PathBuf,
    /// The module's directory, as written in the manifest.
    dir: String,
    commit: Option<CommitId>,
    /// The install record to save; `None` if the package was only read.
    record: Option<InstallRecord>,
    action: Action,
}

impl<'i> ModuleInstaller<'i> {
    /// Creates an installer that fetches up to `jobs` packages at once.
    pub fn new(
        resolver: &'i ModuleResolver,
        jobs: usize,
        cache: Option<&PackageCache>,
        reporter: &'i dyn Reporter,
        temp_dir: &Path,
        changed_files: ChangedFiles,
    ) -> Self {
        Self {
            module_fetcher: CachedModuleFetcher::for_install(resolver, cache),
            cache: cache.cloned(),
            scratch: ScratchDir::new(temp_dir),
            tracked_files: TrackedFiles::new(&resolver.downloader.git),
            changed_files,
            jobs,
            permits: Semaphore::new(jobs),
            reporter,
        }
    }

    /// The resolver that selects the versions to install and locates their packages.
    fn resolver(&self) -> &'i ModuleResolver {
        self.module_fetcher.resolver()
    }

    /// Marks the cached package of a module that stays installed as used.
    pub(super) fn mark_used(
        &self,
        call: &UnresolvedCall,
        kept: &KeptModule,
        locked: Option<&LockedModule>,
    ) {
        let Some(cache) = &self.cache else { return };

        let version = kept.entry.version.as_ref();
        let identity = locked.map(|locked| &locked.identity);
        cache.keep_module(self.resolver().tool(), &call.source, version, identity);
    }

    pub(super) fn change_finder<'t>(
        &'t self,
        modules_dir: &'t ModulesDir,
        lock: &'t ModuleLock,
    ) -> ChangeFinder<'t> {
        ChangeFinder { fetcher: &self.module_fetcher, scratch: &self.scratch, modules_dir, lock }
    }

    /// Reads the manifest and the install records of `root`.
    pub(super) fn read_tree<'t>(
        &'t self,
        root: &RootModule,
        modules_dir: &'t ModulesDir,
        lock: &'t ModuleLock,
        destination: Destination,
    ) -> Result<InstalledTree<'t>, Diagnostic> {
        let manifest = match destination {
            Destination::DataDir | Destination::Preview => modules_dir.read_manifest(root.tool)?,
            Destination::Cache => ModulesManifest::default(),
        };

        Ok(InstalledTree {
            finder: self.change_finder(modules_dir, lock),
            tracked_files: &self.tracked_files,
            manifest,
            records: match self.changed_files {
                ChangedFiles::Keep | ChangedFiles::Restore => InstallRecords::read(modules_dir),
                ChangedFiles::MoveAside => InstallRecords::default(),
            },
            changed_files: self.changed_files,
            destination,
            changed_inputs: BTreeSet::new(),
            clones: OnceCell::new(),
        })
    }
}

/// Installs the modules of all `targets` together. Their installers must have the same `jobs` and
/// reporter. Returns a result for each, with the failures of single modules in its outcomes.
///
/// Fails for a target if its module manifest cannot be read or written, or its root module cannot
/// be read again after a changed module was found.
pub async fn install_modules(
    mut targets: Vec<ModulesTarget<'_, '_>>,
    write_mode: WriteMode,
) -> Vec<Result<InstalledModules, Diagnostic>> {
    let Some(first) = targets.first() else { return Vec::new() };
    let ModuleInstaller { jobs, reporter, .. } = *first.installer;

    let dirs: Vec<_> = targets.iter().map(|target| ModulesDir::for_root(target.root)).collect();
    let pairs = targets.iter_mut().zip(&dirs);
    let written: Vec<_> =
        pairs.filter_map(|(target, dir)| target.may_write().then_some(dir)).collect();
    let _locks = ModulesDir::lock_all(&written, reporter).await;

    let pairs = targets.into_iter().zip(&dirs);
    let mut trees: Vec<_> = pairs.map(|(target, dir)| target.start(dir, write_mode)).collect();
    visit_modules(trees.iter_mut().flatten().map(TreeInstaller::visit).collect(), jobs).await;

    // Each manifest is synced, so several are written at once.
    let writing = stream::iter(trees).map(async |tree| {
        let mut tree = tree?;
        tree.write_manifest().await.map(|()| tree)
    });
    let trees: Vec<_> = writing.buffered(jobs).collect().await;

    let mut results = Vec::new();
    for tree in trees {
        results.push(match tree {
            Ok(tree) => Box::pin(tree.replace_changed_inputs()).await,
            Err(error) => Err(error),
        });
    }
    results
}

impl<'t, 'i> ModulesTarget<'t, 'i> {
    fn may_write(&mut self) -> bool {
        self.destination == Destination::DataDir && !self.walk.advance().is_empty()
    }

    /// Reads the manifest and the install records in `modules_dir`, and prepares the first pass.
    fn start(
        mut self,
        modules_dir: &'t ModulesDir,
        write_mode: WriteMode,
    ) -> Result<TreeInstaller<'t, 'i>, Diagnostic> {
        let lock = self.lock.unwrap_or(&EMPTY_LOCK);
        let mut tree = self.installer.read_tree(self.root, modules_dir, lock, self.destination)?;
        if self.lock_mode == LockMode::Upgrade {
            tree.changed_files = ChangedFiles::Restore;
        }
        if self.may_write() {
            modules_dir.ensure_manifest()?;
        }

        Ok(TreeInstaller {
            installer: self.installer,
            root: self.root,
            destination: self.destination,
            write_mode,
            root_name: self.root_name,
            lock,
            pins: PinIndex::default(),
            modules_dir,
            manifest: tree.manifest.clone(),
            tree,
            walk: self.walk,
            lock_mode: self.lock_mode,
            outdated: BTreeSet::new(),
            changed: Vec::new(),
            changed_input: None,
            warnings: Vec::new(),
            outcomes: Vec::new(),
        })
    }
}

impl ModuleVisitor for TreeInstaller<'_, '_> {
    type Module = NewModule;
    type Error = ModuleInstallError;

    fn fetcher(&self) -> Option<&CachedModuleFetcher<'_>> {
        Some(&self.installer.module_fetcher)
    }

    fn walks(&mut self) -> Vec<&mut ModuleWalk> {
        vec![&mut self.walk]
    }

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let open = self.walk.advance();
        let changed_input = self.tree.find_changed_input(&self.walk, &self.changed);
        self.changed_input = changed_input.map(|(key, _)| key.clone());
        if open.is_empty() || self.changed_input.is_some() {
            return None;
        }

        let mut accepted = Vec::new();
        for call in open {
            if self.lock_mode == LockMode::Locked
                && let Some(reason) = self.unlocked_reason(&call)
            {
                let error = ModuleInstallError::Call(reason.error(&call, self.lock));
                self.record(ModuleJob::new(call, None), Err(error)).await;
                continue;
            }

            let record = self.manifest.records.get(&call.key);
            let matches_call = record.is_some_and(|record| {
                record.satisfies(&call.written_source(), call.constraints.as_ref())
            });
            if !matches_call || self.lock_mode == LockMode::Upgrade {
                self.manifest.remove_subtree(&call.key);
            }
            accepted.push(call);
        }

        let checks = accepted
            .into_iter()
            .map(async |call| (self.prepare(&call).instrument(module_span(&call)).await, call));
        let checked: Vec<_> = stream::iter(checks).buffered(self.installer.jobs).collect().await;

        let mut level = Vec::new();
        for (installed, call) in checked {
            match installed {
                Err(error) => {
                    let locked = find_pinning_entry(self.lock, &call).cloned();
                    self.record(ModuleJob::new(call, locked), Err(error)).await;
                }
                Ok(InstallState::UpToDate(kept)) => self.keep(call, *kept),
                Ok(state) => {
                    if !matches!(state, InstallState::Missing) {
                        self.outdated.insert(call.key.clone());
                    }
                    let manifest =
                        (self.lock_mode != LockMode::Upgrade).then_some(&self.tree.manifest);
                    let lock = Some((self.lock, &self.pins));
                    level.push(ModuleJob {
                        outlasts_outage: self.lock_mode != LockMode::Upgrade,
                        ..ModuleJob::keeping(call, lock, manifest, &self.walk)
                    });
                }
            }
        }

        Some(level)
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<NewModule, ModuleInstallError>)> {
        let early = match self.destination {
            Destination::DataDir => {
                EarlyCopies::plan(&self.installer.module_fetcher, &calls, self.modules_dir).await
            }
            Destination::Preview | Destination::Cache => EarlyCopies::default(),
        };
        let fetch = async |resolved: &ResolvedModuleJob| {
            // Acquiring a permit cannot fail, because the semaphore is never closed.
            let _permit = self.installer.permits.acquire().await;

            if self.destination == Destination::DataDir {
                self.install_package(resolved, &early).await
            } else {
                Box::pin(self.read_package(resolved)).await
            }
        };

        let (_, results) = join(early.stage(), fetch_each(calls, self.installer.jobs, fetch)).await;
        results
    }

    async fn record(&mut self, job: ModuleJob, result: Result<NewModule, ModuleInstallError>) {
        let is_unlocked = self.unlocked_reason(&job.call).is_some();
        let outcome = ModuleOutcome { is_unlocked, ..job.outcome(Action::Installed) };
        let ModuleJob { call, version, .. } = job;
        match result {
            Ok(NewModule { package, dir, commit, record, action }) => {
                if self.outdated.remove(&call.key) {
                    // Another version may call other modules.
                    self.manifest.remove_subtree(&call.key);
                }
                if let Some(record) = record {
                    self.tree.records.insert(&call.key, record);
                }

                self.walk.resolve_call(&call.key, Some(package), dir, version);
                self.outcomes.push(ModuleOutcome { action, ..outcome.at_commit(commit.as_ref()) });
            }
            Err(error) => {
                self.walk.skip_call(&call.key);
                let verb = self.write_mode.verb("install");
                let error =
                    self.installer.resolver().call_error(verb, &call, Some(self.lock), error);
                self.outcomes.push(outcome.failed(error));
            }
        }
    }
}

impl TreeInstaller<'_, '_> {
    fn visit(&mut self) -> VisitDriver<'_, Self> {
        let fetcher = &self.installer.module_fetcher;
        let offline = fetcher.offline_versions();
        VisitDriver { visitor: self, resolver: fetcher.resolver(), offline }
    }

    /// Runs a further pass for each changed module that a walk reads, and returns the result.
    async fn replace_changed_inputs(mut self) -> Result<InstalledModules, Diagnostic> {
        let mut installed_keys = BTreeSet::new();
        while let Some(key) = self.changed_input.take() {
            let new = self.outcomes.drain(..).filter(|new| new.action == Action::Installed);
            installed_keys.extend(new.map(|outcome| outcome.key));

            self.tree.changed_inputs.insert(key);
            self.tree.manifest = self.modules_dir.read_manifest(self.root.tool)?;
            self.manifest = self.tree.manifest.clone();
            self.walk = start_walk(self.root)?;
            self.outdated.clear();
            self.changed.clear();
            self.warnings.clear();

            let jobs = self.installer.jobs;
            visit_modules(vec![self.visit()], jobs).await;
            self.write_manifest().await?;
        }

        Ok(self.finish(&installed_keys))
    }

    /// Why `call` is not locked; `None` if it is, or cannot be.
    fn unlocked_reason(&self, call: &UnresolvedCall) -> Option<UnlockedReason> {
        if call.needs_lock_entry() { find_unlocked_reason(self.lock, call) } else { None }
    }

    /// Compares the installed module with the call and its lock entry. To find changed files, this
    /// may fetch the locked package into the cache, and save its list of files.
    async fn check_installed(
        &self,
        call: &Admitted<&UnresolvedCall>,
    ) -> Result<InstallState, ModuleInstallError> {
        // The lock entry also holds with `--upgrade` and below a replaced module, for which the
        // new manifest has no records.
        match find_pinning_entry(self.lock, call) {
            Some(locked) => self.tree.check_locked(call, self.lock, locked).await,
            None => self.tree.check_unlocked(call, &self.manifest).await,
        }
    }

    /// Asks the gate about the locked release of `call`, or else the installed one; `None` if there
    /// is neither.
    async fn admit_current(&self, call: &UnresolvedCall) -> Result<Option<Admission>, Diagnostic> {
        let resolver = self.installer.resolver();
        if let Some(LockedModule { version, identity, .. }) = find_pinning_entry(self.lock, call) {
            return resolver
                .admit_call(call, version.as_ref(), identity.commit(), Purpose::Keep)
                .await;
        }

        let Some(entry) = self.manifest.records.get(&call.key) else { return Ok(None) };
        let commit = self.tree.records.installed_commit(self.modules_dir, &call.key, Some(entry));
        resolver.admit_call(call, entry.version.as_ref(), commit.as_ref(), Purpose::Keep).await
    }

    /// The state of a call, after making its directory ready to be kept or replaced.
    async fn prepare(&self, call: &UnresolvedCall) -> Result<InstallState, ModuleInstallError> {
        if self.destination == Destination::Cache {
            return Ok(InstallState::Missing);
        }

        // The resolver replaces a refused release, or else fails with the reason.
        let admission = self.admit_current(call).await?;
        let is_admitted = matches!(admission, Some(Ok(_)));
        let mut state = match admission {
            None => InstallState::Missing,
            Some(Err(_)) => InstallState::Outdated,
            Some(Ok(admitted)) => self.check_installed(&admitted.for_package(call)).await?,
        };
        if self.destination == Destination::Preview {
            return Ok(state);
        }

        if let InstallState::UpToDate(kept) = &mut state {
            if kept.record.is_some() && !self.break_hard_links(&call.key).await {
                kept.record = None;
            }
            return Ok(state);
        }

        // A saved plan contains values read from the old module's files, and no later check can
        // detect that.
        if matches!(state, InstallState::Outdated)
            && find_pinning_entry(self.lock, call).is_some()
            && is_admitted
        {
            self.installer
                .reporter
                .note("note: locked modules have changed; make any saved plan again");
        }

        // Read the clones before one is replaced, since later calls may have copies of it.
        self.tree.other_clones();
        if let InstallState::Changed { locked, difference } = &state {
            Box::pin(self.move_aside(call, locked, difference)).await?;
        }
        Ok(state)
    }

    /// Replaces the hard links in a package that another program has installed with copies. Returns
    /// `false` if that fails, since a read-only directory is still usable.
    async fn break_hard_links(&self, key: &CallKey) -> bool {
        let package = self.modules_dir.package_dir(key);
        let result = run_blocking(move || fs::break_hard_links(&package)).await;

        result.inspect_err(|error| tracing::info!("{error}: {}", error.source)).is_ok()
    }

    /// Moves the package below `.terraform`, with a warning that names the `difference`.
    async fn move_aside(
        &self,
        call: &UnresolvedCall,
        locked: &LockedModule,
        difference: &str,
    ) -> Result<(), ModuleInstallError> {
        // Nothing moves until its replacement has been fetched.
        if let Err(error) = self.tree.finder.fetch(call, locked).await {
            return Err(self.tree.explain_offline(&call.key, locked, error).await);
        }

        let modules_dir = self.modules_dir.clone();
        let key = call.key.clone();
        let backup = run_blocking(move || modules_dir.move_aside(&key)).await?;

        let is_locked = find_pinning_entry(self.lock, call).is_some();
        let expected = if is_locked { "locked package" } else { "pinned commit" };
        warning!(
            "module `{}` differs from the {expected} ({difference}), and was moved to `{}`",
            call.key,
            backup.user_display()
        )
        .hint("make any saved plan again")
        .warn();
        Ok(())
    }

    fn keep(&mut self, call: UnresolvedCall, kept: KeptModule) {
        self.installer.mark_used(&call, &kept, find_pinning_entry(self.lock, &call));

        let KeptModule { entry, package, record, changes, warning } = kept;
        let outcome = ModuleOutcome::for_call(&call, entry.version.as_ref(), Action::Kept);
        let is_unlocked = self.unlocked_reason(&call).is_some();
        self.outcomes.push(ModuleOutcome { is_unlocked, ..outcome });
        self.walk.resolve_call(&call.key, package, entry.dir, entry.version);
        self.warnings.extend(warning);

        if let Some(record) = record {
            self.tree.records.insert(&call.key, record);
        }
        if !changes.is_empty() {
            self.changed.push((call.key, changes));
        }
    }

    async fn install_package(
        &self,
        resolved: &ResolvedModuleJob,
        early: &EarlyCopies,
    ) -> Result<NewModule, ModuleInstallError> {
        let ModuleJob { call, version, .. } = &resolved.job;
        let target = self.modules_dir.package_dir(&call.key);
        let package = target.unchecked().to_owned();
        let installed = self.installer.module_fetcher.install(resolved, &target, early).await?;

        let dir = self.modules_dir.manifest_dir(&call.key, &installed.subdir);
        let entry = manifest_entry(call, version.as_ref(), dir);
        let mut record = InstallRecord::new(&entry);
        record.commit = installed.identity.commit().map(ToString::to_string);

        let locked = resolved.job.locked_package().cloned();
        record.hash = locked.as_ref().map(|locked| locked.hash.all.to_string());
        if locked.is_some() || pinned_commit(call).is_some() {
            let modules_dir = self.modules_dir.clone();
            let file_list = installed.file_list.clone();
            record.fingerprint = run_blocking(move || {
                if let Some(locked) = locked {
                    file_list.save(&modules_dir, target.unchecked(), &locked);
                }
                fingerprint_new_package(&target)
            })
            .await;
        }

        let outcome = resolved.job.outcome(Action::Installed);
        let commit = installed.identity.commit().cloned();
        self.installer.reporter.on_module_change(&outcome.at_commit(commit.as_ref()));
        let dir = entry.dir;
        Ok(NewModule { package, dir, commit, record: Some(record), action: Action::Installed })
    }

    /// Fetches a package without placing it, to read its calls and its providers.
    async fn read_package(
        &self,
        resolved: &ResolvedModuleJob,
    ) -> Result<NewModule, ModuleInstallError> {
        let ModuleInstaller { module_fetcher, scratch, .. } = self.installer;
        let FetchedModulePackage { downloaded, subdir } =
            module_fetcher.fetch(resolved, scratch).await?;

        check_package_of_job(&downloaded, &resolved.job).await?;
        let directory = subdir.locate(&downloaded.root_dir).await?;
        let locked = resolved.job.binding_entry();
        locked.map_or(Ok(()), |locked| check_directory(locked, &directory, downloaded.route))?;

        // For a unit or a stack, `install` only fills the cache, which a dry run has now done, too.
        let action = match self.write_mode {
            _ if self.destination == Destination::Preview => Action::WouldInstall,
            WriteMode::Write if module_fetcher.has_downloaded(&downloaded.identity) => {
                Action::Installed
            }
            WriteMode::DryRun | WriteMode::Write => Action::Kept,
        };

        let dir = fs::to_slash_string(&directory.to_path(&downloaded.root_dir));
        let commit = downloaded.identity.commit().cloned();
        Ok(NewModule { package: downloaded.root_dir, dir, commit, record: None, action })
    }

    /// Completes the module manifest. Writes it and the install records, if modules are placed.
    async fn write_manifest(&mut self) -> Result<(), Diagnostic> {
        record_tree(&mut self.manifest, &self.walk);
        if self.destination != Destination::DataDir {
            return Ok(());
        }

        self.tree.records.write(self.modules_dir).await;
        if self.modules_dir.is_outdated(&self.tree.manifest, &self.manifest) {
            let modules_dir = self.modules_dir.clone();
            let manifest = self.manifest.clone();
            run_blocking(move || modules_dir.write_manifest(&manifest)).await?;
        }
        Ok(())
    }

    /// Reports the new modules that [`Self::read_package`] has fetched.
    fn report_read_packages(&mut self) {
        self.installer.scratch.redact_paths(&mut self.walk);

        let is_new = |action| matches!(action, Action::Installed | Action::WouldInstall);
        for outcome in self.outcomes.iter().filter(|outcome| is_new(outcome.action)) {
            self.installer.reporter.on_module_change(outcome);
        }
    }

    /// Reports the result. `installed_keys` are the calls that earlier passes have installed.
    fn finish(mut self, installed_keys: &BTreeSet<String>) -> InstalledModules {
        self.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        for outcome in &mut self.outcomes {
            if outcome.action == Action::Kept && installed_keys.contains(&outcome.key) {
                outcome.action = Action::Installed;
            }
        }

        let mut would_write_manifest = false;
        if self.destination != Destination::DataDir {
            self.report_read_packages();
            would_write_manifest = self.destination == Destination::Preview
                && self.modules_dir.is_outdated(&self.tree.manifest, &self.manifest);
        }

        for warning in &self.warnings {
            warning.clone().map_hints(|hint| hint.for_roots(self.root_name)).warn();
        }
        let has_locked_calls = !self.lock.calls.is_empty() && !self.outcomes.is_empty();
        if has_locked_calls && self.lock_mode == LockMode::Upgrade {
            self.installer.reporter.suggest(&locked_versions_note());
        }

        // Warn about an unknown record only if the configuration has no unresolved part, which has
        // its own warning.
        if let Some(key) = self.manifest.foreign_keys().next()
            && self.walk.unresolved_parts().is_empty()
        {
            let key = key.escape_debug();
            let cause = UnsupportedSyntax::new(format!("the record `{key}` in `modules.json`"));
            tracing::warn!("{cause}; its package stays, but is not locked or mirrored");
        }

        InstalledModules { walk: self.walk, outcomes: self.outcomes, would_write_manifest }
    }
}

/// The fingerprint of a package that was just written. Its files are dated back first, because a
/// write in the same tick of the clock would not change their times. Blocks the thread.
fn fingerprint_new_package(package: &ConfinedPath) -> Option<String> {
    let fingerprint = fs::backdate_and_fingerprint_tree(package);
    Some(fingerprint.inspect_err(|error| tracing::debug!("{error}")).ok()?.to_string())
}

/// Starts a walk over the module tree of `root`, with the given values of its variables.
///
/// Fails if the root module cannot be read or contains no configuration files.
pub fn start_walk(root: &RootModule) -> Result<ModuleWalk, Diagnostic> {
    let walk = ModuleWalk::start(root, &root.inputs())?;
    let is_empty = walk.modules.contains_key("") && !walk.has_root_files(root);
    if is_empty && !walk.has_unknown_parts() && walk.unresolved_parts().is_empty() {
        return Err(no_configuration(root, walk.has_root_tests()));
    }

    Ok(walk)
}

fn no_configuration(root: &RootModule, has_tests: bool) -> Diagnostic {
    let dir = root.dir.user_display().to_string();
    let search = if dir == "." {
        "add `--recursive`".to_owned()
    } else {
        format!("use {}", shell::option("--chdir", &dir).literal("--recursive"))
    };

    let hint = if has_stack_file(&root.dir) {
        format!("for the units of this stack, run `terragrunt stack generate`, and {search}")
    } else if !root.is_unit() && has_tests {
        "only Terraform accepts a directory with only tests; for OpenTofu, add an empty `main.tf`"
            .to_owned()
    } else if let Some(name) = find_unpaired_tofu_file(&root.dir) {
        format!("only `tofu` reads `{name}`; for `terraform`, rename it from `.tofu` to `.tf`")
    } else if !root.is_unit() && root.lock_files.any_exists() {
        let files = root.lock_files.both().into_iter().filter(|file| file.exists());
        let names: Vec<_> =
            files.map(|file| format!("`{}`", file.current.user_display())).collect();
        let names = names.join(" and ");
        format!(
            "if the root module was removed, delete the leftover {names}; if symlinks lead there, exclude the directory instead"
        )
    } else {
        format!("{search} for all root modules below, or choose one with `--chdir DIR`")
    };
    ErrorKind::Local.error(format!("`{dir}` contains no configuration files")).hint(hint)
}

/// Records the root module, the local modules and the installed ones.
fn record_tree(manifest: &mut ModulesManifest, walk: &ModuleWalk) {
    for (key, module) in &walk.modules {
        let record = match &module.source {
            None => ModuleRecord::root(),
            Some(source) => ModuleRecord {
                source: source.to_string(),
                version: module.version.clone(),
                dir: module.dir.clone(),
            },
        };
        manifest.records.insert(key.clone(), record);
    }
}
