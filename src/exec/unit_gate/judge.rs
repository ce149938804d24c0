//! Applies the rules of the project and the mirror to what Terragrunt is about to download and run.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{
    CatalogCalls, DownloadedSource, RootModule, StackCatalogs, ToolChoice, UnitEnvironment,
    UnresolvedCall, catalogs_of_stack, has_stack_file, has_unit_file,
};
use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::{ModuleConstraints, ModuleVersion};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{GitModule, RefsCache, find_binding_entry, read_module_lock};
use provender_project::{ConfiguredRoot, UnpinnedSource};
use provender_settings::{Environment, environment};

use super::GateCall;
use crate::denied::{admit_source, admit_unit_source};
use crate::files::ToolSearchPath;
use crate::invocation::Invocation;
use crate::program::{ToolProgram, file_name};
use crate::served::{
    DownloadOutcome, Question, Route, ServedMirror, WantedRefs, module_name, repository_name,
};
use crate::terragrunt::{TerragruntRun, predict_download};
use crate::unit_source::{admit_future_submodules, admit_submodules, is_replaced, source_call};
use crate::working_dir::LoadedUnit;

/// The context of `dir`, if a rule or a mirror can deny something there. Fails for an invalid project
/// file.
pub(super) fn denying_context<'c>(
    context: &RunContext<'c>,
    dir: &Path,
) -> Result<Option<RunContext<'c>>, Diagnostic> {
    let context = context.for_root(dir, context.tool_choice())?;
    Ok(context.may_deny().then_some(context))
}

/// Fails if `run` would generate a stack from a denied catalog. Terragrunt runs the functions in its
/// templates before it calls the gate. Blocks the thread.
pub async fn refuse_denied_catalogs(
    context: &RunContext<'_>,
    run: &TerragruntRun,
) -> Result<(), Diagnostic> {
    for dir in run.dirs().iter().filter(|dir| run.generates_stacks() && has_stack_file(dir)) {
        if let Some(context) = denying_context(context, dir)? {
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

/// What Terragrunt is about to do in a unit.
struct Outlook {
    /// The download that it keeps.
    kept: Option<DownloadedSource>,
    /// Whether it may replace a download, which it deletes if the source fails.
    may_replace: bool,
    may_run_hook: bool,
    /// Whether the command needs the source, unlike `state` or `output` with an existing download.
    needs_source: bool,
}

impl GateCall {
    /// Whether the unit must not go on without a verdict. The state of a denied release stays readable,
    /// and so do the outputs of a dependency. Blocks the thread.
    pub fn needs_verdict(&self, environment: &Environment) -> bool {
        let variables = UnitEnvironment::unrestricted(environment);
        let unit = LoadedUnit::read(RootModule::unit_in(&self.dir, environment), &variables);
        let outlook = self.outlook(&unit, environment);
        outlook.may_run_hook || outlook.needs_source
    }

    /// Fails if Terragrunt would download a denied release for the unit, may run one of its files, or
    /// would lose its download. Blocks the thread.
    pub async fn judge(&self, context: &RunContext<'_>) -> Result<(), Diagnostic> {
        let context = denying_context(context, &self.dir)?;
        let (Some(context), true) = (context, has_unit_file(&self.dir)) else { return Ok(()) };

        let context =
            &context.with_tool(ToolChoice { tool: self.tool(&context), ..context.tool_choice() });
        let unit = &LoadedUnit::locate(context, self.dir.clone(), &self.invocation).await;
        let outlook = self.outlook(unit, context.environment);

        // The tool's shim also has the variables of the user's command, so it may need no refusal.
        let judged = match Box::pin(admit_unit(context, unit, &outlook)).await {
            Err(error) if outlook.may_run_hook || error.kind() == ErrorKind::Denied => Err(error),
            _ if outlook.may_replace && !context.is_online() => {
                require_in_mirror(context, unit).await
            }
            _ => Ok(()),
        };
        judged.inspect_err(|_error| Invocation::record_call(context.environment))
    }

    fn outlook(&self, unit: &LoadedUnit, environment: &Environment) -> Outlook {
        let run = &self.gate.run;
        let is_covered = run.covers(&self.dir);
        let evaluates = is_covered && run.evaluates;

        let last = unit.root.last_download();
        let has_own_download = last.is_some() && !run.replaces_source;
        let overwrites =
            has_own_download && last.as_ref().is_some_and(|last| is_replaced(unit, last));
        let is_new = overwrites || run.options.is_on("source-update", environment);
        let kept = if is_new { None } else { last };

        // Terragrunt needs no source for `render`, or for the outputs of a dependency with `remote_state`.
        let is_read = self.dir != run.start_dir || run.commands.iter().any(|word| word == "print");
        let has_remote_state = unit.config.as_ref().is_none_or(|own| own.has_remote_state);
        let downloads = is_covered || (is_read && !has_remote_state);
        let commands = if is_covered { &run.commands[..] } else { &["output".to_owned()] };
        Outlook {
            may_replace: has_own_download
                && downloads
                && (is_new || unit.download.selects_version()),
            may_run_hook: unit.download.may_run_hook(commands, kept.is_some() && !evaluates),
            needs_source: evaluates || (is_covered && overwrites),
            kept,
        }
    }

    /// The tool that Terragrunt will run, which decides the registry of a `tfr:///` source.
    fn tool(&self, context: &RunContext<'_>) -> Tool {
        let environment = context.environment;
        if self.invocation.replaced.contains(environment::TG_TF_PATH) {
            return Tool::Terraform;
        }

        let named = self.gate.run.options.get("tf-path", environment).map(Into::into);
        let Some(name) = named.or_else(|| predict_download(&self.dir, environment).program) else {
            let has_tofu = ToolSearchPath::new(environment).find(file_name(Tool::Tofu)).is_some();
            return if has_tofu { Tool::Tofu } else { Tool::Terraform };
        };
        ToolProgram::parse(Path::new(&*name)).map_or(context.tool, |program| program.tool)
    }
}

async fn admit_unit(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    outlook: &Outlook,
) -> Result<(), Diagnostic> {
    let Outlook { kept, may_run_hook, needs_source, .. } = outlook;
    if !may_run_hook && !needs_source {
        return Ok(());
    }
    admit_catalogs(context, StackCatalogs::default().take_for(&unit.root)).await?;

    // The tool's shim may be able to compute the source.
    let call = source_call(unit);
    if call.is_none() && !may_run_hook {
        return Ok(());
    }

    let lock = read_module_lock(&unit.root)?;
    let locked =
        lock.as_ref().zip(call.as_ref()).and_then(|(lock, call)| find_binding_entry(lock, call));
    let admit = async |locked: Option<&LockedModule>| {
        admit_unit_source(context, unit, call.as_ref(), locked, kept.as_ref(), None).await
    };
    admit(locked).await?;

    if let Some(kept) = kept {
        admit_submodules(context, &kept.dir).await?;
    } else if let (true, Some(call)) = (may_run_hook, &call) {
        admit_future_submodules(context, call, locked).await?;
    }

    // Terragrunt ignores the lock. It keeps a download from git, but looks for the newest version in
    // each run.
    let Some((call, locked)) = call.as_ref().zip(locked) else { return Ok(()) };
    match (&call.source, selected_version(context, unit, call).await) {
        (_, version @ Some(_)) if version != locked.version => {
            admit(Some(&LockedModule { version, ..locked.clone() })).await
        }
        (ModuleSource::Remote(_), None) if kept.is_none() => admit(None).await,
        (_, _) => Ok(()),
    }
}

/// Fails if Terragrunt would ask the served mirror for the source of `unit` in vain.
async fn require_in_mirror(context: &RunContext<'_>, unit: &LoadedUnit) -> Result<(), Diagnostic> {
    let served = ServedMirror::from_environment(context.environment);
    let Some((served, call)) = served.zip(source_call(unit)) else { return Ok(()) };

    let git = GitModule::from_call(&call).map(|git| git.source().clone());
    let question = if let Some(git) = git.filter(|git| repository_name(&git.url).is_some()) {
        let refs = git.reference.map_or(WantedRefs::Unnamed, WantedRefs::One);
        Question::Download { url: git.url, refs, dir: PathBuf::new() }
    } else if let ModuleSource::Registry(module) = &call.source
        && let Some(version) = selected_version(context, unit, &call).await
        && served.registry_host.is_some()
        && unit.download.uses_default_registry()
    {
        Question::Module { name: module_name(&module.addr), version: version.to_string() }
    } else {
        return Ok(());
    };

    let is_direct = context.policy().direct().has_call(&call.source);
    if is_direct || matches!(served.ask(&question), Ok(Route::Mirror | Route::OriginFirst) | Err(_))
    {
        return Ok(());
    }

    // After a failure, the server says what the mirror lacks, and how to add it.
    served.log().add("", DownloadOutcome::Failed);
    let message = "the mirror lacks the unit's source, so Terragrunt would delete its download";
    Err(ErrorKind::NotFound.error(message).hint("add it to the mirror, or drop `--offline`"))
}

/// The version that Terragrunt takes of a registry module; `None` if the registry cannot be asked.
async fn selected_version(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    call: &UnresolvedCall,
) -> Option<ModuleVersion> {
    let ModuleSource::Registry(_) = call.source else { return None };
    if let Some(exact) = call.constraints.as_ref().and_then(ModuleConstraints::exact_version) {
        return Some(exact.clone());
    }

    for rules in [FetchRules::INSTALL, FetchRules::FROM_ORIGIN] {
        let Ok(clients) = context.clients(rules) else { continue };
        let root = ConfiguredRoot::new(&clients, unit.root.clone());
        if let Ok(Some(UnpinnedSource::Constraint(newest))) =
            UnpinnedSource::find(&root, call, &RefsCache::default()).await
        {
            return Some(newest);
        }
    }
    None
}
