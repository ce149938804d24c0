//! The passes of an installation for `init` or `get`.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::ConfinedPath;
use provender_packages::context::{FetchRules, SourceChoice};
use provender_packages::module::{ModulesDir, locked_versions_note};
use provender_packages::provider::{LockMode, ProvidersDir};
use provender_packages::report::{
    Action, ModuleOutcome, PackageOutcome, Reporter, Summary, WarningMode,
};
use provender_project::{
    ConfiguredRoot, DependencyScope, InstallOptions, LockUpdate, StateProviders, UnusedEntries,
    install_roots, installed_requirements, note_skipped_providers, read_locks,
    unlocked_modules_note,
};

use crate::install::next_step::ModuleFallback;
use crate::install::{CallInstaller, NextStep, ShimProgress};
use crate::tool_call::ToolCommand;

/// One run of `install`. Modules and providers get separate passes if their options differ.
#[derive(Clone, Copy)]
pub(super) struct InstallPass<'a> {
    pub(super) scope: DependencyScope,
    pub(super) lock_mode: LockMode,
    pub(super) fetch_rules: FetchRules<'a>,
}

impl<'a> CallInstaller<'a> {
    pub(super) async fn install(&self) -> Result<NextStep, Diagnostic> {
        let original = self.read_lock_file();

        let mut installed = Vec::new();
        let step = match self.call.validate() {
            Ok(()) => self.run_passes(&mut installed).await?,
            Err(error) => self.leave_to_tool(vec![error], ModuleFallback::Incomplete),
        };

        Ok(self.with_checkpoint(step, original, installed))
    }

    /// Runs all installation passes, and adds the directories of new providers to `installed`.
    async fn run_passes(&self, installed: &mut Vec<ConfinedPath>) -> Result<NextStep, Diagnostic> {
        let providers_dir = ProvidersDir::new(self.root.data_dir.join("providers"));

        let locked_before = read_locks(&self.root).ok().map(|locks| locks.providers);

        let mut packages = Vec::new();
        for pass in self.passes() {
            let summary = match self.run_pass(pass).await? {
                Ok(summary) => summary,
                Err(error) => return Ok(self.after_root_error(error, pass)),
            };

            // Record these before looking for errors: a failed pass may have installed providers
            // too, and the checkpoint has to know them.
            let new = summary.packages.iter().filter(|package| package.action == Action::Installed);
            installed.extend(new.map(|package| providers_dir.dir(&package.id)));

            if summary.errors().next().is_some() {
                return Ok(self.after_failures(&summary));
            }
            self.explain_module_lock(&summary, pass);
            packages.extend(summary.packages);
        }

        let mut step = self.after_success();
        if let NextStep::RunTool(run) = &mut step
            && self.has_selected_providers()
        {
            // This only saves the tool its requests, so a failure does not stop the call.
            if let Err(error) = self.offer_providers(run, &packages) {
                tracing::info!("`init` asks the registry: {}", with_causes(&error));
            }

            // The tool does not notice new lock entries for providers that it skips, so the shim has
            // to tell the user.
            let locked = self.locks().map(|locks| &locks.providers);
            run.has_new_locks = !run.skipped.is_empty() && locked != locked_before.as_ref();
        }
        Ok(step)
    }

    fn passes(&self) -> Vec<InstallPass<'a>> {
        let call = self.call;
        let lock_mode = if call.upgrades() { LockMode::Upgrade } else { LockMode::Keep };
        let fetch_rules = FetchRules::INSTALL_DESPITE_OUTAGE;
        let modules = InstallPass { scope: DependencyScope::Modules, lock_mode, fetch_rules };
        let skips_mirror =
            call.value("plugin-dir").is_some() && self.context.installs_from_mirror();

        let providers = InstallPass {
            scope: DependencyScope::Providers,
            lock_mode: if call.is_read_only() { LockMode::ReadOnly } else { lock_mode },
            fetch_rules: if skips_mirror {
                FetchRules { sources: SourceChoice::Methods, ..fetch_rules }
            } else {
                fetch_rules
            },
        };

        if call.command == ToolCommand::Get {
            return vec![modules];
        }
        if call.gets_modules() && !call.is_read_only() && !skips_mirror {
            return vec![InstallPass { scope: DependencyScope::All, ..modules }];
        }

        let mut passes = Vec::new();
        if call.gets_modules() {
            passes.push(modules);
        } else if self.module_lock.is_some() && !self.lacks_modules() {
            // The tool would accept modules that are not the locked ones (promise 4).
            passes.push(InstallPass { lock_mode: LockMode::Keep, ..modules });
        }

        // The tool rejects this combination, but only after it has downloaded the modules.
        if !(call.is_read_only() && call.upgrades()) {
            passes.push(providers);
        }

        passes
    }

    /// Whether a called module has never been installed, so that `init -get=false` fails.
    fn lacks_modules(&self) -> bool {
        let required = installed_requirements(&self.root, WarningMode::Hide);
        let manifest = ModulesDir::for_root(&self.root).read_manifest(self.root.tool);
        let (Ok(required), Ok(manifest)) = (required, manifest) else {
            return false;
        };

        required.not_installed.iter().any(|call| !manifest.records.contains_key(&call.key))
    }

    /// The outer error means invalid settings. The inner error means that the root module has
    /// failed.
    pub(super) async fn run_pass(
        &self,
        pass: InstallPass<'_>,
    ) -> Result<Result<Summary, Diagnostic>, Diagnostic> {
        let context = &self.context;
        let clients = context.clients(pass.fetch_rules)?;
        let cache = context.writable_cache();
        let reporter: Box<dyn Reporter> = match self.progress {
            ShimProgress::Shown => context.reporter(),
            ShimProgress::Hidden => Box::new(LockChangeReporter(context.reporter())),
        };

        let platform = self.tool_platform();
        let mut root = ConfiguredRoot::new(&clients, self.root.clone());
        root.platforms = BTreeSet::from([platform.clone()]);

        let options = InstallOptions {
            platform,
            lock_mode: pass.lock_mode,
            lock_update: LockUpdate::LikeInit,
            unused_entries: UnusedEntries::Ignore,
            state_providers: self.state_providers(pass.scope),
            scope: pass.scope,
            ..InstallOptions::new(context)
        };
        let downloader = clients.downloader(&*reporter, cache.as_ref());
        let result = install_roots(&[root], &options, &downloader).await.remove(0);

        if let Ok(summary) = &result {
            if self.root.lock_files.modules.exists()
                && let Some(note) = unlocked_modules_note(summary)
            {
                context.suggest(&self.for_unit(note));
            }
            note_skipped_providers(context, [summary]);
        }
        Ok(result)
    }

    /// The platform whose providers the tool runs. It differs from ours under an emulator.
    fn tool_platform(&self) -> Platform {
        let platform = self.version().and_then(|version| version.platform.clone());
        platform.unwrap_or_else(Platform::current)
    }

    /// Which providers a pass installs for the state. With our `-plugin-dir`, the tool cannot
    /// download them itself.
    fn state_providers(&self, scope: DependencyScope) -> StateProviders {
        let installs_providers = scope != DependencyScope::Modules;
        if installs_providers && self.adds_plugin_dir() && self.call.installs_for_state() {
            StateProviders::Locked
        } else {
            StateProviders::Installed
        }
    }

    /// Prints a note if the module lock has overruled an option of the call.
    fn explain_module_lock(&self, summary: &Summary, pass: InstallPass<'_>) {
        if self.module_lock.is_none() || summary.modules.is_empty() {
            return;
        }

        // If progress is shown, the reporter has printed this note already.
        if pass.lock_mode == LockMode::Upgrade && self.progress == ShimProgress::Hidden {
            self.context.suggest(&self.for_unit(locked_versions_note()));
        }

        let has_installed = summary.modules.iter().any(|module| module.action == Action::Installed);
        if has_installed && !self.call.gets_modules() {
            self.context.note(
                "note: modules were installed despite `-get=false`, to match the module lock",
            );
        }
    }
}

/// For hidden progress: passes on only what changes a locked version, or the tool of the lock files.
/// The tool cannot report that, because it finds the new lock file and says that it reuses its
/// versions.
struct LockChangeReporter(Box<dyn Reporter>);

impl Reporter for LockChangeReporter {
    fn on_finish(&self, outcome: &PackageOutcome) {
        if outcome.previous.is_some() {
            self.0.on_finish(outcome);
        }
    }

    fn on_module_change(&self, outcome: &ModuleOutcome) {
        if outcome.previous.is_some() {
            self.0.on_module_change(outcome);
        }
    }

    fn on_tool_change(&self, line: &str) {
        self.0.on_tool_change(line);
    }

    fn note(&self, _: &str) {}
}
