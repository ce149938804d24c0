//! `install` for modules: does what `init` does for `.terraform/modules` (facts/modules 3).
//!
//! Follows the calls, and installs the modules that are missing or that `installed` rejects. The
//! module manifest is written at the end, without the calls that failed, as the tools do. If there
//! is a module lock, locked calls get exactly the locked packages; see `lock_check`.

use futures_util::{StreamExt, stream};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use tracing::Instrument;

use provender_configuration::lockfile::ModuleLock;
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay};

use crate::module::cached_fetcher::CachedModuleFetcher;
use crate::module::changes::{ChangeFinder, save_file_list};
use crate::module::error::ModuleInstallError;
use crate::module::install_records::InstallRecords;
use crate::module::installed::{InstallState, LockedCall, check_unlocked};
use crate::module::job::{ModuleJob, ResolvedModuleJob};
use crate::module::lock_check::ModuleLockCheck;
use crate::module::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::modules_dir::ModulesDir;
use crate::module::resolver::ModuleResolver;
use crate::module::scratch_dir::ScratchDir;
use crate::module::visitor::{ModuleVisitor, fetch_each, visit_modules};
use crate::provider::{LockMode, ProviderFetcher};
use crate::report::{Action, ModuleOutcome, Reporter, module_span};

/// Installs the modules of all root modules in a run.
pub struct ModuleInstaller<'i> {
    module_fetcher: CachedModuleFetcher<'i>,
    /// Holds the packages that installed modules are compared with.
    scratch: ScratchDir,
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
struct RootModuleInstaller<'s, 'i> {
    installer: &'s ModuleInstaller<'i>,
    modules_dir: ModulesDir,
    walk: ModuleWalk,
    manifest: ModulesManifest,
    lock_mode: LockMode,
    lock_check: ModuleLockCheck,
    /// The manifest before this run.
    old_manifest: &'s ModulesManifest,
    records: InstallRecords,
    /// The calls whose modules are being replaced by other ones.
    outdated: BTreeSet<CallKey>,
    outcomes: Vec<ModuleOutcome>,
}

impl<'i> ModuleInstaller<'i> {
    pub fn new(
        resolver: &'i ModuleResolver,
        jobs: usize,
        fetcher: &'i ProviderFetcher<'_>,
        temp_dir: &Path,
    ) -> Self {
        let reporter = fetcher.reporter;
        Self {
            module_fetcher: CachedModuleFetcher::new(resolver, fetcher.cache),
            scratch: ScratchDir::new(temp_dir),
            jobs,
            reporter,
        }
    }

    pub fn resolver(&self) -> &'i ModuleResolver {
        self.module_fetcher.resolver()
    }

    /// Installs the modules of `root`, from which `walk` has started. Failures of single modules are
    /// in the outcomes.
    pub async fn install(
        &self,
        root: &RootModule,
        mut walk: ModuleWalk,
        lock: Option<ModuleLock>,
        lock_mode: LockMode,
    ) -> Result<InstalledModules, Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let has_calls = !walk.advance().is_empty();
        let _lock = if has_calls { modules_dir.lock(self.reporter).await } else { None };
        let old = modules_dir.read_manifest(root.tool)?;
        if has_calls {
            modules_dir.ensure_manifest()?;
        }

        let user_data_dir = if has_calls { root.user_data_dir.as_deref() } else { None };
        let records = InstallRecords::read(&modules_dir, user_data_dir);

        let mut root_installer = RootModuleInstaller {
            installer: self,
            modules_dir,
            walk,
            manifest: old.clone(),
            lock_mode,
            lock_check: ModuleLockCheck::new(lock, lock_mode),
            old_manifest: &old,
            records,
            outdated: BTreeSet::new(),
            outcomes: Vec::new(),
        };

        visit_modules(
            &mut root_installer,
            self.resolver(),
            self.module_fetcher.offline_versions(),
            self.jobs,
        )
        .await;

        root_installer.finish().await
    }
}

impl ModuleVisitor for RootModuleInstaller<'_, '_> {
    /// The module's directory, as written in the manifest.
    type Module = String;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let open = self.walk.advance();
        if open.is_empty() {
            return None;
        }

        let (accepted, rejected) = self.lock_check.partition_calls(open);
        for (call, error) in rejected {
            self.record(ModuleJob::new(call, None), Err(error)).await;
        }

        for call in &accepted {
            let record = self.manifest.records.get(&call.key);
            let matches_call = record
                .is_some_and(|record| record.satisfies(&call.source, call.constraints.as_ref()));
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
                Ok(InstallState::UpToDate(record, package)) => self.keep(&call, record, package),
                Ok(InstallState::Adopted(record)) => {
                    self.records.insert(&call.key, self.lock_check.lock_entry(&call));
                    let package = self.modules_dir.own_package(&call.key, &record.dir);
                    self.keep(&call, record, package);
                }
                Ok(state @ (InstallState::Outdated | InstallState::Missing)) => {
                    if matches!(state, InstallState::Outdated) {
                        self.outdated.insert(call.key.clone());
                    }

                    let locked = self.lock_check.lock_entry(&call).cloned();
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
    ) -> Vec<(ModuleJob, Result<String, ModuleInstallError>)> {
        let ModuleInstaller { module_fetcher, jobs, reporter, .. } = self.installer;
        let install = async |resolved: &ResolvedModuleJob| {
            let ModuleJob { call, version, .. } = &resolved.job;
            let package = self.modules_dir.package_dir(&call.key);
            let dir = module_fetcher.install(resolved, &package).await?;
            if let Some(locked) = resolved.job.locked_package() {
                save_file_list(&self.modules_dir, package.unchecked(), locked).await;
            }

            let key = &call.key;
            let source = call.source.redacted();
            let version = version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
            let text = format!("installed module `{key}` from `{source}`{version}");
            reporter.note_in_root(&text, None);
            Ok(self.modules_dir.manifest_dir(key, &dir))
        };

        fetch_each(calls, *jobs, install).await
    }

    async fn record(&mut self, job: ModuleJob, result: Result<String, ModuleInstallError>) {
        let ModuleJob { call, version, locked, .. } = job;
        let outcome = ModuleOutcome::for_call(&call, version.as_ref(), Action::Installed);
        match result {
            Ok(dir) => {
                if self.outdated.remove(&call.key) {
                    // Another version may call other modules.
                    self.manifest.remove_subtree(&call.key);
                }
                self.records.insert(&call.key, locked.as_ref());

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

impl RootModuleInstaller<'_, '_> {
    /// Compares the installed module with the call and its lock entry.
    async fn check_installed(
        &self,
        call: &UnresolvedCall,
    ) -> Result<InstallState, ModuleInstallError> {
        let modules_dir = &self.modules_dir;
        let locked = self.lock_check.lock_entry(call);

        let version = match locked {
            Some(locked) => locked.version.as_ref(),
            None => self.manifest.records.get(&call.key).and_then(|record| record.version.as_ref()),
        };
        if let (ModuleSource::Registry(module), Some(version)) = (&call.source, version)
            && self.installer.resolver().policy.rules.check_module(&module.addr, version).is_err()
        {
            return Ok(InstallState::Outdated);
        }

        let (Some(lock), Some(locked)) = (&self.lock_check.lock, locked) else {
            return Ok(check_unlocked(call, modules_dir, &self.manifest, &self.records).await);
        };

        // The lock entry also holds with `--upgrade` and below a replaced module, for which the
        // new manifest has no records.
        let ModuleInstaller { module_fetcher, scratch, .. } = self.installer;
        let finder = ChangeFinder { fetcher: module_fetcher, scratch, modules_dir, lock };
        LockedCall { call, locked, finder }.check(self.old_manifest, &self.records).await
    }

    fn keep(&mut self, call: &UnresolvedCall, record: ModuleRecord, package: Option<PathBuf>) {
        self.outcomes.push(ModuleOutcome::for_call(call, record.version.as_ref(), Action::Kept));
        self.walk.resolve_call(&call.key, package, record.dir, record.version);
    }

    /// Writes the module manifest.
    async fn finish(mut self) -> Result<InstalledModules, Diagnostic> {
        self.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        record_tree(&mut self.manifest, &self.walk);

        self.records.write();
        self.modules_dir.write_manifest(self.old_manifest, &self.manifest).await?;
        self.lock_check.report(self.installer.reporter);

        Ok(InstalledModules { walk: self.walk, outcomes: self.outcomes })
    }
}

/// Starts a walk over the module tree of `root`, with the given values of its variables.
pub fn start_walk(root: &RootModule) -> Result<ModuleWalk, Diagnostic> {
    let walk = ModuleWalk::start(root, &root.inputs())?;
    let is_empty =
        walk.modules.get("").is_some_and(|module| module.scan.declarations.files.is_empty());
    if is_empty && !walk.has_unknown_parts() {
        let message = format!("`{}` contains no configuration files", root.dir.user_display());
        let hint = "add `--recursive` for all root modules below, or choose one with `--chdir DIR`";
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
