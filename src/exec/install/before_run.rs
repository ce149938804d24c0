//! The checks before `plan` and the other commands that evaluate the configuration. The tool ignores
//! the module lock, and would evaluate stale or changed modules (promise 4).

use provender_configuration::RootModule;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay as _, hint, shell, warning,
};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::gate::KeepGate;
use provender_packages::module::ModuleDrift;
use provender_packages::provider::LockMode;
use provender_project::{DependencyScope, installed_versions, read_locks};
use provender_settings::environment;

use crate::denied::{LockedProviders, denial_errors, provider_denials};
use crate::install::passes::InstallPass;
use crate::install::{CallInstaller, NextStep};
use crate::installed::{DependencySnapshot, check_modules};
use crate::lock_sync::LockFileSync;
use crate::tool_call::ShimCheck;
use crate::unit_source::download_hint;
use crate::working_dir::{WorkingDir, plain_root};
use crate::wrapper::{WrapperRecord, not_found_error, with_data_dir};

/// Stops the tool if one of the `selection` of providers in `dir` is denied. Blocks the thread.
pub(super) async fn check_providers(
    context: &RunContext<'_>,
    dir: &WorkingDir,
    selection: LockedProviders,
) -> NextStep {
    let context = context.for_tool_in(&dir.path, context.tool);
    let gate = KeepGate::new(&context);
    let root = plain_root(&context, &dir.path, context.tool_choice());

    let errors = provider_denials(&root, &gate, selection).await;
    if errors.is_empty() { NextStep::run_tool(Vec::new()) } else { NextStep::Stop(errors) }
}

impl CallInstaller<'_> {
    /// Stops the tool unless the locked modules are installed, and nothing that would run is
    /// denied. A plain root module does not change.
    ///
    /// The working copy of a `unit` is first brought up to the lock files that Terragrunt does not
    /// know. It runs no `init` when they change, or after an `init` without the shim.
    pub(super) async fn before_run(&self) -> Result<NextStep, Diagnostic> {
        let Self { dir, unit, .. } = *self;
        let mode = self.call.check_mode;
        let lock = self.module_lock.as_ref();
        let mut modules = self.check_modules(&self.root).await?;

        // A saved plan may have been made with the installed modules, so they are not replaced.
        if unit.is_some() && mode == ShimCheck::Full && modules.needs_install() {
            let errors = self.refresh(DependencyScope::Modules, LockMode::Keep).await?;
            modules = self.check_modules(&self.root).await?;
            if modules.needs_install() && !errors.is_empty() {
                return Ok(NextStep::Stop(errors));
            }
        }

        for key in &modules.unmatched {
            let lock = self.for_unit(hint!("run ", Suggestion::lock()));
            warning!(
                "module `{key}` runs unlocked, because its lock entry does not match the call"
            )
            .hint(lock)
            .warn();
        }

        let hint: Hint = match (unit, mode, &dir.downloaded) {
            // Some wrappers run `init` again if an error names it, as the tool's own error does.
            (None, ..) => {
                let init = shell::literal(self.context.tool.name()).literal("init");
                hint!("run ", Suggestion::Install, ", or {init} through `exec`")
            }
            (Some(_), ShimCheck::Full, Some(downloaded)) => download_hint(downloaded, &[]),
            (Some(_), ..) => "run Terragrunt's `init` through `exec`".into(),
        };
        let needs_init = modules.needs_install();
        let mut errors = modules.into_errors(&match mode {
            ShimCheck::Full => hint,
            ShimCheck::SavedPlan => hint.and("then make the plan again"),
        });
        if needs_init {
            return Ok(NextStep::StopForModules(errors));
        }
        if errors.is_empty() {
            errors = Box::pin(denial_errors(&self.context, &self.root, lock, mode)).await?;
        }
        if errors.is_empty() {
            errors = Box::pin(self.check_wrapper_data_dirs()).await?;
        }
        if !errors.is_empty() {
            return Ok(NextStep::Stop(errors));
        }

        // Keep `cache gc` from deleting the packages of a job that only plans or applies.
        if let Some(cache) = self.context.existing_cache() {
            let (selections, _) = DependencySnapshot::read(&self.root);
            selections.mark_used(&cache, &self.root, lock, &self.context.policy());
        }
        self.refresh_providers().await
    }

    /// The errors for the first data directory of a wrapper that could run other code than the locked
    /// or allowed. The shim cannot see which of them this call will use.
    async fn check_wrapper_data_dirs(&self) -> Result<Vec<Diagnostic>, Diagnostic> {
        let WrapperRecord { dirs, has_unknown_dir } = WrapperRecord::read(&self.root);
        if (dirs.is_empty() && !has_unknown_dir) || self.program.real_file().is_some() {
            return Ok(Vec::new());
        }
        if has_unknown_dir && self.requires_modules() {
            return Ok(vec![not_found_error()]);
        }

        let lock = self.module_lock.as_ref();
        for dir in dirs {
            let name = dir.user_display().to_string();
            let root = with_data_dir(&self.root, dir);

            let mut modules = self.check_modules(&root).await?;
            if self.call.check_mode == ShimCheck::Full && modules.is_refused_by_tool {
                continue;
            }
            modules.missing.clear();

            let variable = shell::variable(environment::TF_DATA_DIR, root.data_dir_name.display());
            let hint =
                hint!("to repair that directory, set {variable} and run ", Suggestion::Install);
            let mut errors = modules.into_errors(&hint);
            errors.extend(denial_errors(&self.context, &root, lock, self.call.check_mode).await?);
            if !errors.is_empty() {
                let context = format!("the wrapper may use the data directory `{name}`");
                let errors = errors.into_iter().map(|error| error.context(&context));
                return Ok(errors.collect());
            }
        }
        Ok(Vec::new())
    }

    /// Calls [`check_modules`], and names the changed files that stay.
    async fn check_modules(&self, root: &RootModule) -> Result<ModuleDrift, Diagnostic> {
        let lock = self.module_lock.as_ref();
        let result = check_modules(&self.context, root, lock, self.call.check_mode).await?;

        for warning in &result.warnings {
            warning.clone().map_hints(|hint| self.for_unit(hint)).warn();
        }
        Ok(result)
    }

    /// Installs the providers of a lock file that the shim has copied. Terragrunt does not notice
    /// that copy, and so runs no `init`.
    async fn refresh_providers(&self) -> Result<NextStep, Diagnostic> {
        let is_synced = |unit| LockFileSync::for_unit(unit, self.dir) != LockFileSync::Never;
        if self.unit.is_some_and(is_synced)
            && self.root.data_dir.join("providers").unchecked().is_dir()
            && self.lacks_providers()
        {
            let errors = self.refresh(DependencyScope::Providers, LockMode::Locked).await?;

            // The tool reports a configuration that is invalid, or newer than its `init`.
            let is_for_tool = |error: &Diagnostic| {
                matches!(error.kind(), ErrorKind::Local | ErrorKind::Difference)
            };
            if !errors.iter().all(is_for_tool) {
                return Ok(NextStep::Stop(errors));
            }
        }

        Ok(NextStep::run_tool(Vec::new()))
    }

    /// Installs into a working copy, and returns the errors. Fails if the settings are invalid.
    async fn refresh(
        &self,
        scope: DependencyScope,
        lock_mode: LockMode,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let pass = InstallPass { scope, lock_mode, fetch_rules: FetchRules::INSTALL };

        Ok(match self.run_pass(pass).await? {
            Ok(summary) => summary.errors().cloned().collect(),
            Err(error) => vec![error],
        })
    }

    /// Whether a locked version of a provider is not installed.
    fn lacks_providers(&self) -> bool {
        let locks = read_locks(&self.root).unwrap_or_default().providers;
        locks
            .iter()
            .any(|(addr, lock)| !installed_versions(&self.root, addr).contains(&lock.version))
    }
}
