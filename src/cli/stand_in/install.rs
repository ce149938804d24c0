//! Installs what a call of `init` or `get` would download, and decides how the tool goes on.

use std::ffi::OsString;
use std::io::{IsTerminal as _, stderr};

use crate::address::Platform;
use crate::cli::args::FromArgs;
use crate::cli::output::Verbosity;
use crate::cli::session::{Session, SourceSelection};
use crate::cli::stand_in::from_module::{copy_into, source_to_copy};
use crate::cli::stand_in::tool_call::{ToolCall, ToolCommand};
use crate::cli::stand_in::working_dir::WorkingDir;
use crate::configuration::{RootKind, RootModule, data_dir};
use crate::diagnostic::{Diagnostic, ExitCode, with_causes};
use crate::module::read_module_lock;
use crate::project::{DependencyScope, InstallRequest, install_roots, root_requirements};
use crate::provider::LockMode;
use crate::report::{Reporter, SilentReporter, Summary, Warnings};
use crate::settings::temp_dir;

/// What a stand-in does after the installation.
pub(super) enum NextStep {
    /// Becomes the tool, with these arguments after the user's.
    RunTool(Vec<OsString>),
    /// Ends, after an error that it has printed.
    Exit(ExitCode),
}

/// One run of `install`. Modules and providers get their own if their options differ.
#[derive(Clone, Copy)]
struct Pass<'a> {
    scope: DependencyScope,
    lock_mode: LockMode,
    mirror: Option<&'a str>,
}

pub(super) async fn install_for_call(
    session: &Session<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    from: &FromArgs,
) -> Result<NextStep, Diagnostic> {
    let mirror = session.source_mirror(from)?;
    let (session, mirror) = (&session.with_dir(&dir.path), mirror.as_deref());
    let Some(source) = call.value("from-module").filter(|_| call.command == ToolCommand::Init)
    else {
        return install_root(session, call, dir, mirror).await;
    };
    let Some(source) = source_to_copy(source, &dir.path, session.tool) else {
        return Ok(NextStep::RunTool(Vec::new()));
    };
    copy_into(session, &source, &dir.path, mirror).await?;
    let mut step = install_root(session, call, dir, mirror).await?;
    if let NextStep::RunTool(args) = &mut step {
        args.push("-from-module=".into());
    }
    Ok(step)
}

async fn install_root(
    session: &Session<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    mirror: Option<&str>,
) -> Result<NextStep, Diagnostic> {
    let root = root_module(session, dir);
    // The tool would ignore a broken module lock, like any other (promise 4).
    read_module_lock(&root)?;
    for pass in passes(call, mirror) {
        let summary = match install(session, &root, pass).await? {
            Ok(summary) => summary,
            Err(error) if error.exit_code() == ExitCode::Verification => return Err(error),
            Err(error) => return Ok(leave_to_tool(session, &error)),
        };
        if let Some(step) = after_failure(session, &root, &summary) {
            return Ok(step);
        }
    }
    Ok(NextStep::RunTool(tool_args(session, call, mirror.is_some())))
}

fn root_module(session: &Session<'_>, dir: &WorkingDir) -> RootModule {
    let read = |dir| session.root_module(dir, session.tool_choice());
    let mut root = read(dir.path.clone());
    // Terragrunt has put all files there, and among them its own.
    root.kind = RootKind::Plain;
    root.module_lock_owner = dir.unit.clone().map(read).map(Box::new);
    root
}

fn passes<'a>(call: &ToolCall, mirror: Option<&'a str>) -> Vec<Pass<'a>> {
    let upgrades = call.switch(call.upgrade_flag()) == Some(true);
    let lock_mode = if upgrades { LockMode::Upgrade } else { LockMode::Keep };
    let modules = Pass { scope: DependencyScope::Modules, lock_mode, mirror };
    // Unlike `--locked`, `-lockfile=readonly` requires no module lock.
    let is_read_only = call.value("lockfile") == Some("readonly");
    let providers = Pass {
        scope: DependencyScope::Providers,
        lock_mode: if is_read_only { LockMode::Locked } else { lock_mode },
        mirror: mirror.filter(|_| call.value("plugin-dir").is_none()),
    };
    match call.command {
        ToolCommand::Get => vec![modules],
        // The tool rejects this combination.
        ToolCommand::Init if is_read_only && upgrades => Vec::new(),
        ToolCommand::Init if call.switch("get") == Some(false) => vec![providers],
        ToolCommand::Init if is_read_only || providers.mirror != mirror => vec![modules, providers],
        ToolCommand::Init => vec![Pass { scope: DependencyScope::All, ..modules }],
    }
}

/// The outer error is one of the settings. The inner one means that `root` cannot be read.
async fn install(
    session: &Session<'_>,
    root: &RootModule,
    pass: Pass<'_>,
) -> Result<Result<Summary, Diagnostic>, Diagnostic> {
    let clients = session.clients(SourceSelection::InstallationMethods.or_mirror(pass.mirror))?;
    let (progress, cache) = (session.reporter(), session.writable_cache());
    // Terragrunt labels every line on stderr as an error.
    let shows_progress = stderr().is_terminal() || session.printer.verbosity() > Verbosity::Normal;
    let reporter: &dyn Reporter = if shows_progress { &progress } else { &SilentReporter };
    let request = InstallRequest {
        roots: vec![clients.attach_sources(None, root.clone())],
        platform: Platform::current(),
        lock_mode: pass.lock_mode,
        jobs: session.jobs,
        scope: pass.scope,
        temp_dir: temp_dir(session.environment),
    };
    Ok(install_roots(&clients.fetcher(reporter, cache.as_ref()), &request).await.remove(0))
}

/// `None` if nothing has failed. The tool may try what this program cannot read or write, and reports
/// an outdated lock file itself. After any other failure it would bypass a check or the mirror.
fn after_failure(session: &Session<'_>, root: &RootModule, summary: &Summary) -> Option<NextStep> {
    let first = summary.errors().next()?;
    let unevaluated = root_requirements(root, Warnings::Hide).map(|it| it.failures);
    let is_fatal = |error: &&Diagnostic| {
        !matches!(error.exit_code(), ExitCode::Local | ExitCode::Difference)
            && !unevaluated.iter().flatten().any(|it| it == *error)
    };
    let fatal = summary.errors().filter(is_fatal).map(Diagnostic::exit_code);
    let Some(code) = ExitCode::most_severe(fatal) else {
        return Some(leave_to_tool(session, first));
    };
    session.printer.errors(summary.errors());
    Some(NextStep::Exit(code))
}

fn leave_to_tool(session: &Session<'_>, error: &Diagnostic) -> NextStep {
    tracing::warn!("`{}` installs without `provender`: {}", session.tool, with_causes(error));
    NextStep::RunTool(Vec::new())
}

/// The arguments that make the tool use what is installed. The last value of a flag wins, also over
/// those from the environment.
fn tool_args(session: &Session<'_>, call: &ToolCall, has_mirror: bool) -> Vec<OsString> {
    let mut args = Vec::new();
    let upgrade = call.upgrade_flag();
    // The tool would download all modules again, and ignore the module lock and the policy.
    if call.switch(upgrade) == Some(true) && call.value("lockfile") != Some("readonly") {
        args.push(format!("-{upgrade}=false").into());
    }
    // The tool asks the registry for versions even if everything is installed. That stays so if it
    // can, because only the tool learns which providers a remote state needs.
    let providers = data_dir(session.environment).join("providers");
    if call.command == ToolCommand::Init
        && (has_mirror || !session.is_online())
        && call.value("plugin-dir").is_none()
        && session.resolve_path(&providers).is_dir()
    {
        args.extend(["-plugin-dir".into(), providers.into()]);
    }
    args
}
