//! Applies the rules of the project and the mirror to what Terragrunt is about to download and run.

use std::path::Path;

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{
    CatalogCalls, StackCatalogs, ToolChoice, UnresolvedCall, catalogs_of_stack, has_stack_file,
    has_unit_file,
};
use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleConstraints, ModuleVersion};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{RefsCache, find_binding_entry, read_module_lock};
use provender_project::{ConfiguredRoot, UnpinnedSource};
use provender_settings::environment;

use super::GateCall;
use crate::denied::{admit_source, admit_unit_source};
use crate::files::ToolSearchPath;
use crate::invocation::Invocation;
use crate::program::{ToolProgram, file_name};
use crate::terragrunt::{TerragruntRun, predict_download};
use crate::tool_call::ShimCheck;
use crate::unit_source::{admit_future_submodules, admit_submodules, is_replaced, source_call};
use crate::working_dir::LoadedUnit;

/// The context of `dir`, if a rule or a mirror can deny something there. The tool's shim reports an
/// invalid project file.
pub(super) fn denying_context<'c>(context: &RunContext<'c>, dir: &Path) -> Option<RunContext<'c>> {
    let context = context.for_root(dir, context.tool_choice()).ok()?;
    (context.policy().rules.can_deny() || context.installs_from_mirror()).then_some(context)
}

/// Fails if `run` would generate a stack from a denied catalog. Terragrunt runs the functions in its
/// templates before it calls the gate. Blocks the thread.
pub async fn refuse_denied_catalogs(
    context: &RunContext<'_>,
    run: &TerragruntRun,
) -> Result<(), Diagnostic> {
    for dir in run.dirs().iter().filter(|dir| run.generates_stacks() && has_stack_file(dir)) {
        if let Some(context) = denying_context(context, dir) {
            let root = context.root_module(dir.clone(), context.tool_choice());
            let catalogs = catalogs_of_stack(&root, &context.settings.unit_environment);
            admit_catalogs(&context, catalogs).await?;
        }
    }
    Ok(())
}

async fn admit_catalogs(context: &RunContext<'_>, found: CatalogCalls) -> Result<(), Diagnostic> {
    for call in &found.calls {
        Box::pin(admit_source(context, call)).await?;
    }
    Ok(())
}

impl GateCall {
    /// Fails if Terragrunt would download a denied release for the unit, or may run one of its files.
    /// Blocks the thread.
    pub async fn judge(&self, context: &RunContext<'_>) -> Result<(), Diagnostic> {
        let context = denying_context(context, &self.dir);
        let (Some(context), true) = (context, has_unit_file(&self.dir)) else { return Ok(()) };

        let context =
            &context.with_tool(ToolChoice { tool: self.tool(&context), ..context.tool_choice() });
        let unit = LoadedUnit::locate(context, self.dir.clone(), &self.invocation).await;

        let judged = Box::pin(self.judge_unit(context, &unit)).await;
        judged.inspect_err(|_error| Invocation::record_call(context.environment))
    }

    async fn judge_unit(
        &self,
        context: &RunContext<'_>,
        unit: &LoadedUnit,
    ) -> Result<(), Diagnostic> {
        let run = &self.gate.run;
        let is_kept = |downloaded: &_| run.replaces_source || !is_replaced(unit, downloaded);
        let last = unit.root.last_download();
        let overwrites = last.as_ref().is_some_and(|last| !is_kept(last));
        let is_new = overwrites || run.options.updates_source(context.environment);
        let downloaded = if is_new { None } else { last };

        // The state of a denied release stays readable, and so do the outputs of a dependency.
        let is_covered = run.covers(&self.dir);
        let commands = if is_covered { &run.commands[..] } else { &["output".to_owned()] };
        let may_run_hook =
            unit.download.may_run_hook(commands, downloaded.is_some() && !self.evaluates());
        let call = source_call(unit);
        let needs_source = self.evaluates() || (is_covered && overwrites);
        if !may_run_hook && !needs_source {
            return Ok(());
        }
        admit_catalogs(context, StackCatalogs::default().take_for(&unit.root)).await?;

        // The tool's shim may be able to compute the source, with the variables of the user's command.
        if call.is_none() && !may_run_hook {
            return Ok(());
        }

        let lock = read_module_lock(&unit.root)?;
        let locked = lock
            .as_ref()
            .zip(call.as_ref())
            .and_then(|(lock, call)| find_binding_entry(lock, call));
        let admit = async |locked: Option<&LockedModule>| {
            // The tool's shim checks the age.
            let mode = ShimCheck::SavedPlan;
            admit_unit_source(context, unit, call.as_ref(), locked, downloaded.as_ref(), mode).await
        };
        admit(locked).await?;

        if let Some(downloaded) = &downloaded {
            admit_submodules(context, &downloaded.dir).await?;
        } else if may_run_hook && let Some(call) = &call {
            admit_future_submodules(context, &unit.root, call, locked).await?;
        }

        // Terragrunt ignores the lock. It keeps a download from git, but looks for the newest version in
        // each run.
        let Some((call, locked)) = call.as_ref().zip(locked) else { return Ok(()) };
        if let Some(newest) = newest_version(context, unit, call).await {
            admit(Some(&LockedModule { version: Some(newest), ..locked.clone() })).await?;
        } else if downloaded.is_none() && matches!(call.source, ModuleSource::Remote(_)) {
            admit(None).await?;
        }
        Ok(())
    }

    /// The tool that Terragrunt will run, which decides the registry of a `tfr:///` source.
    fn tool(&self, context: &RunContext<'_>) -> Tool {
        let environment = context.environment;
        if self.invocation.replaced.contains(environment::TG_TF_PATH) {
            return Tool::Terraform;
        }

        let named = self.gate.run.options.tool(environment).map(Into::into);
        let Some(name) = named.or_else(|| predict_download(&self.dir, environment).program) else {
            let has_tofu = ToolSearchPath::new(environment).find(file_name(Tool::Tofu)).is_some();
            return if has_tofu { Tool::Tofu } else { Tool::Terraform };
        };
        ToolProgram::parse(Path::new(&*name)).map_or(context.tool, |program| program.tool)
    }
}

/// The version that Terragrunt takes for a constraint; `None` for another source, or if the registry
/// cannot be asked.
async fn newest_version(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    call: &UnresolvedCall,
) -> Option<ModuleVersion> {
    let is_exact = call.constraints.as_ref().is_some_and(ModuleConstraints::is_exact);
    if is_exact || !matches!(call.source, ModuleSource::Registry(_)) {
        return None;
    }

    let clients = context.clients(FetchRules::INSTALL).ok()?;
    let root = ConfiguredRoot::new(&clients, unit.root.clone());
    match UnpinnedSource::find(&root, call, &RefsCache::default()).await.ok()?? {
        UnpinnedSource::Constraint(newest) => Some(newest),
        UnpinnedSource::Branch(_) => None,
    }
}
