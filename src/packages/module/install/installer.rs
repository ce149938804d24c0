//! `install` for modules: does what `init` does for `.terraform/modules` (facts/modules 3).
//!
//! Follows the calls, and installs the modules that are missing or that `installed` rejects. The
//! module manifest is written at the end, without the calls that failed, as the tools do. If there
//! is a module lock, locked calls get exactly the locked packages; see `lock_check`.

use futures_util::{StreamExt, stream};
use std::collections::BTreeSet;
use std::path::Path;
use tracing::Instrument;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{
    ModuleWalk, NotUnderstood, RootModule, UnresolvedCall, has_stack_file,
};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay};
use provender_foundation::fs;
use provender_foundation::fs::{ResolvedPath, RootedPath};
use provender_foundation::task::run_blocking;

use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::CachedModuleFetcher;
use crate::module::fetch::scratch_dir::ScratchDir;
use crate::module::install::changes::{ChangeFinder, save_file_list};
use crate::module::install::installed::{
    ChangedFiles, InstallState, KeptChanges, KeptModule, LockedCall, check_unlocked, manifest_entry,
};
use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::records::{InstallRecord, InstallRecords, read_fingerprint};
use crate::module::install::tracked_files::TrackedFiles;
use crate::module::job::{ModuleJob, ResolvedModuleJob};
use crate::module::lock::entries::{ModuleLockCheck, find_entry_of_source};
use crate::module::resolve::resolver::ModuleResolver;
use crate::module::visitor::{ModuleVisitor, fetch_each, visit_modules};
use crate::provider::{LockMode, ProviderFetcher};
use crate::report::{Action, ModuleOutcome, Reporter, module_span};

/// Installs the modules of all root modules in a run.
pub struct ModuleInstaller<'i> {
    module_fetcher: CachedModuleFetcher<'i>,
    /// Holds the packages that installed modules are compared with.
    scratch: ScratchDir,
    tracked_files: TrackedFiles<'i>,
    changed_files: ChangedFiles,
    jobs: usize,
    reporter: &'i dyn Reporter,
}

/// The result for the modules of a root module.
pub struct InstalledModules {
    /// The module tree, as far as it could be installed.
    pub walk: ModuleWalk,
    /// One entry for each call of a module that is not local.
    pub outcomes: Vec<ModuleOutcome>,
}

/// A root module whose modules are being installed.
struct TreeInstaller<'s, 'i> {
    installer: &'s ModuleInstaller<'i>,
    modules_dir: &'s ModulesDir,
    walk: ModuleWalk,
    manifest: ModulesManifest,
    lock_mode: LockMode,
    lock_check: ModuleLockCheck,
    /// The manifest before this run.
    old_manifest: &'s ModulesManifest,
    records: InstallRecords,
    /// The calls whose modules are being replaced by other ones.
    outdated: BTreeSet<CallKey>,
    /// The locked modules that stay although they differ from their packages.
    changed: Vec<(UnresolvedCall, KeptChanges)>,
    /// One of these whose changes the walk has read. That ends the walk.
    changed_input: Option<(UnresolvedCall, KeptChanges)>,
    outcomes: Vec<ModuleOutcome>,
}

/// A module that this run has installed.
struct NewModule {
    /// The module's directory, as written in the manifest.
    dir: String,
    record: InstallRecord,
}

impl<'i> ModuleInstaller<'i> {
    /// Creates an installer that fetches up to `jobs` packages at once. It shares the cache and the
    /// reporter of `fetcher`.
    pub fn new(
        resolver: &'i ModuleResolver,
        jobs: usize,
        fetcher: &'i ProviderFetcher<'_>,
        temp_dir: &Path,
        changed_files: ChangedFiles,
    ) -> Self {
        let reporter = fetcher.reporter;
        Self {
            module_fetcher: CachedModuleFetcher::new(resolver, fetcher.cache),
            scratch: ScratchDir::new(temp_dir),
            tracked_files: TrackedFiles::new(&resolver.getter.git),
            changed_files,
            jobs,
            reporter,
        }
    }

    /// The resolver that selects the versions to install and locates their packages.
    pub fn resolver(&self) -> &'i ModuleResolver {
        self.module_fetcher.resolver()
    }

    /// Installs the modules of `root`, from which `walk` has started. Failures of single modules
    /// are in the outcomes.
    ///
    /// Fails if the module manifest cannot be read or written, a changed module cannot be moved
    /// aside, or the root module cannot be read again after that.
    pub async fn install(
        &self,
        root: &RootModule,
        mut walk: ModuleWalk,
        mut lock: Option<ModuleLock>,
        lock_mode: LockMode,
    ) -> Result<InstalledModules, Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let has_calls = !walk.advance().is_empty();
        let _lock = if has_calls { modules_dir.lock(self.reporter).await } else { None };

        // Each further pass follows the removal of one changed module.
        let mut installed_keys = BTreeSet::new();
        loop {
            let old = modules_dir.read_manifest(root.tool)?;
            if has_calls {
                modules_dir.ensure_manifest()?;
            }

            let mut pass = TreeInstaller {
                installer: self,
                modules_dir: &modules_dir,
                walk,
                manifest: old.clone(),
                lock_mode,
                lock_check: ModuleLockCheck::new(lock, lock_mode),
                old_manifest: &old,
                records: match self.changed_files {
                    ChangedFiles::Keep => InstallRecords::read(&modules_dir),
                    ChangedFiles::MoveAside => InstallRecords::default(),
                },
                outdated: BTreeSet::new(),
                changed: Vec::new(),
                changed_input: None,
                outcomes: Vec::new(),
            };

            let offline = self.module_fetcher.offline_versions();
            visit_modules(&mut pass, self.resolver(), offline, self.jobs).await;
            pass.write_manifest().await?;

            let Some((call, changes)) = pass.changed_input.take() else {
                return Ok(pass.finish(&installed_keys));
            };
            Box::pin(pass.move_aside(&call, &changes)).await?;

            let new = pass.outcomes.into_iter().filter(|new| new.action == Action::Installed);
            installed_keys.extend(new.map(|outcome| outcome.key));
            lock = pass.lock_check.lock;
            walk = start_walk(root)?;
        }
    }
}

impl ModuleVisitor for TreeInstaller<'_, '_> {
    type Module = NewModule;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let open = self.walk.advance();
        self.changed_input = self.take_changed_input();
        if open.is_empty() || self.changed_input.is_some() {
            return None;
        }

        let (accepted, rejected) = self.lock_check.partition_calls(open);
        for (call, error) in rejected {
            self.record(ModuleJob::new(call, None), Err(error)).await;
        }

        for call in &accepted {
            let record = self.manifest.records.get(&call.key);
            let matches_call = record.is_some_and(|record| {
                record.satisfies(&call.written_source(), call.constraints.as_ref())
            });
            if !matches_call || self.lock_mode == LockMode::Upgrade {
                self.manifest.remove_subtree(&call.key);
            }
        }

        let checks = accepted.into_iter().map(async |call| {
            (self.check_installed(&call).instrument(module_span(&call)).await, call)
        });
        let checked: Vec<_> = stream::iter(checks).buffered(self.installer.jobs).collect().await;

        let mut level = Vec::new();
        for (installed, call) in checked {
            match installed {
                Err(error) => {
                    let locked = self.lock_check.lock_entry(&call).cloned();
                    self.record(ModuleJob::new(call, locked), Err(error)).await;
                }
                Ok(InstallState::UpToDate(kept)) => self.keep(call, *kept),
                Ok(state @ (InstallState::Outdated | InstallState::Missing)) => {
                    if matches!(state, InstallState::Outdated) {
                        self.outdated.insert(call.key.clone());
                    }

                    let locked = self.entry_to_install(&call).cloned();
                    let previous = self.lock_check.locked_version(&call);
                    level.push(ModuleJob { previous, ..ModuleJob::new(call, locked) });
                }
            }
        }

        Some(level)
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<NewModule, ModuleInstallError>)> {
        let ModuleInstaller { module_fetcher, jobs, reporter, .. } = self.installer;
        let install = async |resolved: &ResolvedModuleJob| {
            let ModuleJob { call, version, .. } = &resolved.job;
            let package = self.modules_dir.package_dir(&call.key);
            let installed = module_fetcher.install(resolved, &package).await?;

            let dir = self.modules_dir.manifest_dir(&call.key, &installed.subdir);
            let entry = manifest_entry(call, version.as_ref(), dir);
            let mut record = InstallRecord::new(&entry);
            record.commit = installed.identity.commit().map(ToString::to_string);

            if let Some(locked) = resolved.job.locked_package() {
                save_file_list(self.modules_dir, package.unchecked(), locked).await;
                record.hash = Some(locked.hash.all.to_string());
                record.fingerprint = run_blocking(move || fingerprint_new_package(&package)).await;
            }

            reporter.on_module_change(&ModuleOutcome::for_call(
                call,
                version.as_ref(),
                Action::Installed,
            ));
            Ok(NewModule { dir: entry.dir, record })
        };

        fetch_each(calls, *jobs, install).await
    }

    async fn record(&mut self, job: ModuleJob, result: Result<NewModule, ModuleInstallError>) {
        let ModuleJob { call, version, .. } = job;
        let outcome = ModuleOutcome::for_call(&call, version.as_ref(), Action::Installed);
        match result {
            Ok(NewModule { dir, record }) => {
                if self.outdated.remove(&call.key) {
                    // Another version may call other modules.
                    self.manifest.remove_subtree(&call.key);
                }
                self.records.insert(&call.key, record);

                let package = self.modules_dir.package_dir(&call.key).unchecked().to_owned();
                self.walk.resolve_call(&call.key, Some(package), dir, version);
                self.outcomes.push(outcome);
            }
            Err(error) => {
                self.walk.skip_call(&call.key);
                let error = self.installer.resolver().call_error("install", &call, error);
                self.outcomes.push(outcome.failed(error));
            }
        }
    }
}

impl TreeInstaller<'_, '_> {
    /// The lock entry of a call, or else the one that `lock` would give it.
    fn entry_to_install(&self, call: &UnresolvedCall) -> Option<&LockedModule> {
        let own = self.lock_check.lock_entry(call);
        if own.is_some() || self.lock_mode == LockMode::Upgrade {
            return own;
        }

        let rules = &self.installer.resolver().policy.rules;
        find_entry_of_source(self.lock_check.lock.as_ref()?, call, &self.walk, rules)
    }

    /// Compares the installed module with the call and its lock entry.
    async fn check_installed(
        &self,
        call: &UnresolvedCall,
    ) -> Result<InstallState, ModuleInstallError> {
        let modules_dir = self.modules_dir;
        let locked = self.lock_check.lock_entry(call);

        let version = match locked {
            Some(locked) => locked.version.as_ref(),
            None => self.manifest.records.get(&call.key).and_then(|record| record.version.as_ref()),
        };
        if self.installer.resolver().policy.rules.check_call(&call.source, version).is_err() {
            return Ok(InstallState::Outdated);
        }

        let (Some(lock), Some(locked)) = (&self.lock_check.lock, locked) else {
            return Ok(check_unlocked(call, modules_dir, &self.manifest, &self.records).await);
        };

        // The lock entry also holds with `--upgrade` and below a replaced module, for which the
        // new manifest has no records.
        self.locked_call(call, lock, locked).check(self.old_manifest, &self.records).await
    }

    fn locked_call<'c>(
        &'c self,
        call: &'c UnresolvedCall,
        lock: &'c ModuleLock,
        locked: &'c LockedModule,
    ) -> LockedCall<'c> {
        let ModuleInstaller { module_fetcher, scratch, tracked_files, changed_files, .. } =
            self.installer;
        let modules_dir = self.modules_dir;
        let finder = ChangeFinder { fetcher: module_fetcher, scratch, modules_dir, lock };

        LockedCall { call, locked, finder, tracked_files, changed_files: *changed_files }
    }

    fn keep(&mut self, call: UnresolvedCall, kept: KeptModule) {
        let KeptModule { entry, package, record, changes } = kept;
        self.outcomes.push(ModuleOutcome::for_call(&call, entry.version.as_ref(), Action::Kept));
        self.walk.resolve_call(&call.key, package, entry.dir, entry.version);

        if let Some(record) = record {
            self.records.insert(&call.key, record);
        }
        if let Some(changes) = changes {
            self.changed.push((call, changes));
        }
    }

    /// Takes a kept module whose changes the walk has read. Whatever its name, a file that decides
    /// which modules are called is configuration (promise 4). Blocks.
    fn take_changed_input(&mut self) -> Option<(UnresolvedCall, KeptChanges)> {
        if self.changed.is_empty() {
            return None;
        }

        let files = self.walk.input_files();
        let files: Vec<_> = files.iter().flat_map(|file| ResolvedPath::resolve(file)).collect();
        let index = self.changed.iter().position(|(call, changes)| {
            changes.files.affects_any(self.modules_dir.package_dir(&call.key).unchecked(), &files)
        })?;

        Some(self.changed.remove(index))
    }

    async fn move_aside(
        &self,
        call: &UnresolvedCall,
        changes: &KeptChanges,
    ) -> Result<(), Diagnostic> {
        let lock = self.lock_check.lock.as_ref().zip(self.lock_check.lock_entry(call));
        let (lock, locked) = lock.expect("only locked modules have changes");

        let difference = changes.files.to_string();
        let moved = self.locked_call(call, lock, locked).move_aside(&difference).await;
        moved.map_err(|error| self.installer.resolver().call_error("install", call, error))
    }

    /// Writes the module manifest and the install records.
    async fn write_manifest(&mut self) -> Result<(), Diagnostic> {
        record_tree(&mut self.manifest, &self.walk);

        self.records.write(self.modules_dir);
        self.modules_dir.write_manifest(self.old_manifest, &self.manifest).await
    }

    /// Reports the result. `installed_keys` are the calls that earlier passes have installed.
    fn finish(mut self, installed_keys: &BTreeSet<String>) -> InstalledModules {
        self.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        for outcome in &mut self.outcomes {
            if outcome.action == Action::Kept && installed_keys.contains(&outcome.key) {
                outcome.action = Action::Installed;
            }
        }

        for (call, changes) in self.changed.iter().filter(|(_, changes)| changes.needs_warning) {
            tracing::warn!(
                "kept `{}`, which differs from the locked package ({}); unless a plan has made these changes, run `provender verify --fix`",
                self.modules_dir.package_dir(&call.key).user_display(),
                changes.files
            );
        }
        self.lock_check.report(self.installer.reporter);

        // Otherwise the part of the configuration that the record belongs to has its own warning.
        if let Some(key) = self.manifest.foreign_keys().next()
            && self.walk.unread_parts().is_empty()
        {
            let cause =
                NotUnderstood(format!("the record `{}` in `modules.json`", key.escape_debug()));
            tracing::warn!("{cause}; its package stays, but is not locked or mirrored");
        }

        InstalledModules { walk: self.walk, outcomes: self.outcomes }
    }
}

/// The fingerprint of a package that was just written. Its files are dated back first, because a
/// write in the same tick of the clock would not change their times. Blocks.
fn fingerprint_new_package(package: &RootedPath) -> Option<String> {
    fs::backdate_files(package).inspect_err(|error| tracing::debug!("{error}")).ok()?;
    read_fingerprint(package.unchecked())
}

/// Starts a walk over the module tree of `root`, with the given values of its variables.
///
/// Fails if the root module cannot be read or contains no configuration files.
pub fn start_walk(root: &RootModule) -> Result<ModuleWalk, Diagnostic> {
    let walk = ModuleWalk::start(root, &root.inputs())?;
    let is_empty =
        walk.modules.get("").is_some_and(|module| module.scan.declarations.files.is_empty());
    if is_empty && !walk.has_unknown_parts() && walk.unread_parts().is_empty() {
        let message = format!("`{}` contains no configuration files", root.dir.user_display());
        let hint = if has_stack_file(&root.dir) {
            "for the units of this stack, run `terragrunt stack generate`, and add `--recursive`"
        } else {
            "add `--recursive` for all root modules below, or choose one with `--chdir DIR`"
        };
        return Err(ExitCode::Local.error(message).hint(hint));
    }

    Ok(walk)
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
