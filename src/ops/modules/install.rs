//! `install` for modules: does what `init` does for `.terraform/modules` (facts/modules 3).
//!
//! Follows the calls, and installs the modules that are missing or differ from the module lock. The
//! module manifest is written at the end, without the calls that failed, as the tools do. If there
//! is a module lock, locked calls get exactly the locked packages; see `binding`.

use futures_util::StreamExt;
use futures_util::stream;
use std::collections::BTreeMap;
use std::path::PathBuf;
use tracing::Instrument;

use crate::address::{CallKey, ModuleSource};
use crate::config::{ModuleWalk, OpenCall, RootModule};
use crate::document::{ModuleRecord, ModulesManifest};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::ops::modules::binding::ModuleBinding;
use crate::ops::modules::follow::{Follower, Resolved, Wanted, follow, get_each};
use crate::ops::modules::mismatch::check_installed_files;
use crate::ops::modules::packages::ModulePackages;
use crate::ops::modules::place::ModulesPlace;
use crate::ops::spans::module_span;
use crate::ops::{
    Action, Fetcher, LockMode, ModuleInstallError, ModuleOrigins, ModuleOutcome, Reporter,
};

/// Installs the modules of all root modules in a run.
pub(in crate::ops) struct ModuleInstaller<'i> {
    packages: ModulePackages<'i>,
    jobs: usize,
    reporter: &'i dyn Reporter,
}

/// The result for the modules of a root module.
pub(in crate::ops) struct InstalledModules {
    /// The module tree, as far as it could be installed.
    pub(in crate::ops) walk: ModuleWalk,
    /// One entry for each call of a module that is not local.
    pub(in crate::ops) outcomes: Vec<ModuleOutcome>,
}

/// A root module whose modules are being installed.
struct Site<'s, 'i> {
    installer: &'s ModuleInstaller<'i>,
    place: ModulesPlace,
    walk: ModuleWalk,
    manifest: ModulesManifest,
    binding: ModuleBinding,
    /// What was there for the calls whose modules are being installed.
    before: BTreeMap<CallKey, Installed>,
    outcomes: Vec<ModuleOutcome>,
}

/// What is installed for a call.
enum Installed {
    /// Its module, and the directory of the package if that is known.
    Right(ModuleRecord, Option<PathBuf>),
    /// Its module, with other files than the locked ones.
    Damaged(ModuleInstallError),
    /// Another module, or another version.
    Other,
    Nothing,
}

impl<'i> ModuleInstaller<'i> {
    pub(in crate::ops) fn new(
        origins: &'i ModuleOrigins,
        jobs: usize,
        fetcher: &'i Fetcher<'_>,
    ) -> Self {
        let reporter = fetcher.reporter;
        Self { packages: ModulePackages::new(origins, fetcher.cache), jobs, reporter }
    }

    pub(in crate::ops) fn origins(&self) -> &'i ModuleOrigins {
        self.packages.origins()
    }

    /// Installs the modules of `root`. Failures of single modules are in the outcomes.
    ///
    /// `occupant` is the root module whose modules this run has installed in the same directory.
    pub(in crate::ops) async fn install(
        &self,
        root: &RootModule,
        occupant: Option<&RootModule>,
        lock_mode: LockMode,
    ) -> Result<InstalledModules, Diagnostic> {
        let place = ModulesPlace::of(root);
        let mut walk = start_walk(root)?;
        let has_calls = !walk.advance().is_empty();
        if let (true, Some(other)) = (has_calls, occupant) {
            // Both root modules could have a module of the same name.
            let (dir, other) = (root.data_dir.display(), other.dir.display());
            let message = format!("`{dir}` already contains the modules of `{other}`");
            let hint = "set `TF_DATA_DIR` to a relative path, so that each root module has its own directory";
            return Err(ExitCode::Local.error(message).hint(hint));
        }
        let _lock = if has_calls { place.lock(self.reporter).await } else { None };
        let old = place.read(root.tool)?;
        if has_calls {
            place.mark()?;
        }
        let mut manifest = old.clone();
        if lock_mode == LockMode::Upgrade {
            manifest.records.clear();
        }
        let mut site = Site {
            installer: self,
            place,
            walk,
            manifest,
            binding: ModuleBinding::read(root, lock_mode)?,
            before: BTreeMap::new(),
            outcomes: Vec::new(),
        };
        follow(&mut site, self.origins(), self.packages.offline_versions(), self.jobs).await;
        site.finish(&old).await
    }
}

impl Follower for Site<'_, '_> {
    /// Its directory as in the manifest.
    type Module = String;
    type Error = ModuleInstallError;

    async fn advance(&mut self) -> Option<Vec<Wanted>> {
        let open = self.walk.advance();
        if open.is_empty() {
            return None;
        }
        let (accepted, refused) = self.binding.refuse(open);
        for (call, error) in refused {
            self.enter(Wanted::of(call, None), Err(error)).await;
        }
        for call in &accepted {
            let record = self.manifest.records.get(&call.key);
            if !record.is_some_and(|it| it.serves(&call.source, call.constraints.as_ref())) {
                self.manifest.forget(&call.key);
            }
        }
        let checks = accepted
            .into_iter()
            .map(async |call| (self.check(&call).instrument(module_span(&call)).await, call));
        let checked: Vec<_> = stream::iter(checks).buffered(self.installer.jobs).collect().await;
        let mut wanted = Vec::new();
        for (installed, call) in checked {
            match installed {
                Installed::Right(record, package) => {
                    let version = record.version.as_ref();
                    self.outcomes.push(ModuleOutcome::of_call(&call, version, Action::Kept));
                    self.walk.place(&call.key, package, record.dir, record.version);
                }
                other @ (Installed::Damaged(_) | Installed::Other | Installed::Nothing) => {
                    self.before.insert(call.key.clone(), other);
                    let locked = self.binding.locked(&call).cloned();
                    let previous = self.binding.previous(&call);
                    wanted.push(Wanted { previous, ..Wanted::of(call, locked) });
                }
            }
        }
        Some(wanted)
    }

    async fn obtain(
        &self,
        calls: Vec<Resolved>,
    ) -> Vec<(Wanted, Result<String, ModuleInstallError>)> {
        let ModuleInstaller { packages, jobs, reporter } = self.installer;
        let install = async |resolved: &Resolved| {
            let Wanted { call, version, .. } = &resolved.wanted;
            let dir = packages.place(resolved, &self.place.dir_of(&call.key)).await?;
            let (key, source) = (&call.key, call.source.redacted());
            let version = version.as_ref().map(|it| format!(" {it}")).unwrap_or_default();
            reporter.note(&format!("installed module `{key}` from `{source}`{version}"));
            Ok(self.place.name_of(key, &dir))
        };
        get_each(calls, *jobs, install).await
    }

    async fn enter(&mut self, wanted: Wanted, result: Result<String, ModuleInstallError>) {
        let Wanted { call, version, .. } = wanted;
        let result = match (result, self.before.remove(&call.key)) {
            // The problem with the installed files is the more useful error.
            (Err(error), Some(Installed::Damaged(damage))) if error.is_offline() => Err(damage),
            (Ok(dir), Some(Installed::Other)) => {
                // Another version may call other modules.
                self.manifest.forget(&call.key);
                Ok(dir)
            }
            // A module that failed keeps its record.
            (result, _) => result,
        };
        let outcome = ModuleOutcome::of_call(&call, version.as_ref(), Action::Installed);
        match result {
            Ok(dir) => {
                let package = self.place.dir_of(&call.key).unchecked().to_owned();
                self.walk.place(&call.key, Some(package), dir, version);
                self.outcomes.push(outcome);
            }
            Err(error) => {
                self.walk.give_up(&call.key);
                let error = error.of_call("install", &call, self.installer.origins());
                self.outcomes.push(outcome.failed(error));
            }
        }
    }
}

impl Site<'_, '_> {
    /// Compares what is installed for a call with the call and its lock entry.
    async fn check(&self, call: &OpenCall) -> Installed {
        let (key, place) = (&call.key, &self.place);
        let Some(record) = place.installed(&self.manifest, call).cloned() else {
            return Installed::Nothing;
        };
        if let (ModuleSource::Registry(module), Some(version)) = (&call.source, &record.version)
            && self.installer.origins().policy.rules.check_module(&module.addr, version).is_err()
        {
            return Installed::Other;
        }
        let (Some(lock), Some(locked)) = (&self.binding.lock, self.binding.locked(call)) else {
            let package = place.own_package(key, &record.dir);
            let may_be = place.may_be(key, &record.dir, &call.source);
            return if may_be { Installed::Right(record, package) } else { Installed::Other };
        };
        if locked.version != record.version {
            return Installed::Other;
        }
        if let Some(package) = place.package_of(key, &record.dir, &locked.directory) {
            return match check_installed_files(package.clone(), lock, locked).await {
                Ok(()) => Installed::Right(record, Some(package)),
                Err(error) => Installed::Damaged(error),
            };
        }
        // Perhaps only the record is wrong.
        let (own, dir) =
            (place.dir_of(key).unchecked().to_owned(), place.name_of(key, &locked.directory));
        let is_there = place.is_dir(key, &dir, &record.source);
        match check_installed_files(own.clone(), lock, locked).await {
            Ok(()) if is_there => Installed::Right(ModuleRecord { dir, ..record }, Some(own)),
            Ok(()) | Err(_) => Installed::Other,
        }
    }

    /// Writes the module manifest.
    async fn finish(mut self, old: &ModulesManifest) -> Result<InstalledModules, Diagnostic> {
        self.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        record_tree(&mut self.manifest, &self.walk);
        self.place.write(old, &self.manifest).await?;
        self.binding.tell(self.installer.reporter);
        let has_failed = self.outcomes.iter().any(|it| it.error.is_some());
        if !has_failed && self.walk.failures.is_empty() {
            self.binding.refuse_leftovers()?;
        }
        Ok(InstalledModules { walk: self.walk, outcomes: self.outcomes })
    }
}

/// Starts a walk over the module tree of `root`, with the given values of its variables.
pub(in crate::ops) fn start_walk(root: &RootModule) -> Result<ModuleWalk, Diagnostic> {
    let walk = ModuleWalk::start(root, &root.inputs())?;
    if walk.modules.values().all(|it| it.source.is_none() && it.scan.declared.files.is_empty()) {
        let message = format!("`{}` contains no configuration files", root.dir.display());
        let hint = hint!("use `--recursive` for all root modules in `--chdir DIR` and below, or name a single one")
.and(hint!(["install", "ADDRESS", "--dir", "DIR"], " and ", ["mirror", "ADDRESS"], " need none"));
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
