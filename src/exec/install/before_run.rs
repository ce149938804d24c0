//! The checks before `plan` and the other commands that evaluate the configuration.

use provender_configuration::find_backend_host;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, hint, shell, warning,
};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::LockMode;
use provender_project::{DependencyScope, installed_versions, read_locks};

use crate::audit::DependencySnapshot;
use crate::denied::{LockedProviders, denial_errors, provider_denials};
use crate::gate::{ShimCheck, check_modules};
use crate::install::passes::InstallPass;
use crate::install::{CallInstaller, NextStep};
use crate::lock_sync::LockFileSync;
use crate::unit_source::download_hint;
use crate::working_dir::{WorkingDir, plain_root};

/// Stops the tool if one of the `selection` of providers in `dir` is denied. Blocks the thread.
pub(super) fn check_providers(
    context: &RunContext<'_>,
    dir: &WorkingDir,
    selection: LockedProviders,
) -> NextStep {
    if !context.policy().rules.can_deny() {
        return NextStep::run_tool(Vec::new());
    }

    let backend_host = find_backend_host(&dir.path, context.tool, context.environment);
    let context = context.with_backend_host(backend_host);
    let root = plain_root(&context, &dir.path, context.tool_choice());

    let errors = provider_denials(&root, &context.policy().rules, selection);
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
        let name = self.unit_name();
        let check = || check_modules(&self.context, &self.root, name.as_deref(), lock, mode);
        let mut modules = check().await?;

        // A saved plan may have been made with the installed modules, so they are not replaced.
        if unit.is_some() && mode == ShimCheck::Full && modules.needs_install() {
            let errors = self.refresh(DependencyScope::Modules, LockMode::Keep).await?;
            modules = check().await?;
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

        let hint: Hint = match (unit, mode) {
            // Some wrappers run `init` again if an error names it, as the tool's own error does.
            (None, _) => {
                let init = shell::literal(self.context.tool.name()).literal("init");
                hint!("run ", Suggestion::Install, ", or {init} through `exec`")
            }
            (Some(_), ShimCheck::Full) => {
                download_hint(dir.downloaded.as_ref(), &self.root.data_dir)
            }
            (Some(_), ShimCheck::SavedPlan) => "run Terragrunt's `init` through `exec`".into(),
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
            errors = Box::pin(denial_errors(&self.context, &self.root, lock)).await?;
        }
        if !errors.is_empty() {
            return Ok(NextStep::Stop(errors));
        }

        self.mark_packages_used();
        self.refresh_providers().await
    }

    /// Keeps `cache gc` from deleting the packages of a job that only plans or applies. Blocks the
    /// thread.
    fn mark_packages_used(&self) {
        let Some(cache) = self.context.existing_cache() else { return };

        let (selections, _) = DependencySnapshot::read(&self.root);
        selections.mark_used(
            &cache,
            &self.root,
            self.module_lock.as_ref(),
            &self.context.policy().rules,
        );
    }

    /// Installs the providers of a lock file that the shim has copied. Terragrunt does not notice
    /// that copy, and so runs no `init`.
    async fn refresh_providers(&self) -> Result<NextStep, Diagnostic> {
        if self
            .unit
            .is_some_and(|unit| LockFileSync::for_unit(unit, self.dir) != LockFileSync::Never)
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
