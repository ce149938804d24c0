//! Installs the packages that `init` or `get` would download, and decides whether and how the tool
//! runs afterwards.
//!
//! `passes` installs. Then `tool_args` has the arguments for the tool and `skip` the providers that
//! it need not check again, or `failures` decides whether it may run at all.
//! `before_run` has the checks for commands that install nothing.

mod before_run;
mod failures;
mod passes;
mod skip;
mod tool_args;

use std::ffi::OsString;

use provender_configuration::lockfile::{LOCK_FILE_NAME, LockOwner, ModuleLock};
use provender_configuration::{RootModule, RootModuleKind, ToolChoice, find_backend_host};
use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::{Diagnostic, Hint};
use provender_foundation::fs::ConfinedPath;
use provender_packages::context::RunContext;
use provender_packages::module::read_module_lock;
use provender_project::may_start_move;

use crate::audit::{DependencySnapshot, StateUse};
use crate::checkpoint::InstallCheckpoint;
use crate::denied::LockedProviders;
use crate::from_module::{copy_into, is_empty_target, parse_source};
use crate::guessed_tool::refuse_guessed_tool;
use crate::implied_mirror::ImpliedMirror;
use crate::lock_file_state::LockFileState;
use crate::real_tool::RealTool;
use crate::source_lock::{WorkingCopyLockFile, apply_release_policy};
use crate::tool_call::{ToolCall, ToolCommand};
use crate::tool_version::ToolVersion;
use crate::unit::{find_unit, prepare_unit};
use crate::working_dir::WorkingDir;
use before_run::check_providers;
use failures::ModuleFallback;

/// What a shim does after the installation.
pub enum NextStep {
    /// Runs the tool.
    RunTool(ToolRun),
    /// Fails with these errors, without starting the tool.
    Stop(Vec<Diagnostic>),
    /// Like [`Self::Stop`], for modules that `init` would install or replace.
    StopForModules(Vec<Diagnostic>),
    /// Starts again for this tool, which the program has turned out to be. Nothing is installed yet.
    Restart(Tool),
}

impl NextStep {
    /// Runs the tool with the additional `args`, and checks nothing afterwards.
    pub fn run_tool(args: Vec<OsString>) -> Self {
        Self::RunTool(ToolRun { args, ..ToolRun::default() })
    }
}

/// How the tool runs.
#[derive(Default)]
pub struct ToolRun {
    /// The arguments to add after the user's.
    pub args: Vec<OsString>,
    /// The providers that the shim has checked, and that the tool skips.
    pub skipped: Vec<PackageId>,
    /// Whether the shim has written the lock entries of `skipped`, which the tool will not notice.
    pub has_new_locks: bool,
    /// The links to offer to the tool, and to remove after it has run.
    pub implied_mirror: Option<ImpliedMirror>,
    /// The state to check or restore after the tool has run.
    pub checkpoint: Option<Box<InstallCheckpoint>>,
}

/// Whether a shim shows the progress of its installation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ShimProgress {
    Shown,
    Hidden,
}

/// The installation for one call of the tool.
struct CallInstaller<'a> {
    context: RunContext<'a>,
    program: &'a RealTool,
    call: &'a ToolCall,
    root: RootModule,
    /// The Terragrunt unit that `root` belongs to.
    unit: Option<String>,
    /// The module lock; `None` if it is missing or has no entries.
    module_lock: Option<ModuleLock>,
    progress: ShimProgress,
}

/// Installs what `call` needs in `dir`, and decides whether the tool runs next.
///
/// Fails if the settings or the module lock are invalid, a Terragrunt unit cannot be prepared, or
/// the source of `-from-module` cannot be copied. The tool must then not start.
pub async fn install_for_call(
    context: &RunContext<'_>,
    program: &RealTool,
    call: &ToolCall,
    dir: &WorkingDir,
    progress: ShimProgress,
) -> Result<NextStep, Diagnostic> {
    match call.command {
        ToolCommand::ReadSchemas => return Ok(check_providers(context, dir, LockedProviders::All)),
        ToolCommand::Output => return Ok(check_providers(context, dir, LockedProviders::Missing)),
        ToolCommand::Init | ToolCommand::Get | ToolCommand::ProvidersLock | ToolCommand::Run => {}
    }

    let unit = find_unit(context, dir).await;
    let unit = unit.as_ref();
    let source_lock = WorkingCopyLockFile::restore(call, dir, unit)?;

    // The providers depend on the tool. And a move drops the locked hashes: if the program is
    // really the old tool, it would then install its own packages without any (promise 3).
    let installs_providers = call.command == ToolCommand::Init && !program.keeps_shims();
    if (installs_providers || may_move_lock_files(context, dir, unit))
        && let Some(version) = program.version(context)
        && version.tool != context.tool
    {
        return Ok(NextStep::Restart(version.tool));
    }

    if let Some(unit) = unit {
        refuse_guessed_tool(context, call, dir, unit)?;
    }

    if let Some(unit) = unit
        && let Err(error) = Box::pin(prepare_unit(context, call, dir, unit)).await
    {
        source_lock.as_ref().map(WorkingCopyLockFile::hide).transpose()?;
        return Err(error);
    }

    let owner = if source_lock.is_some() { LockOwner::RemoteSource } else { LockOwner::Itself };
    let new_installer = || CallInstaller::new(context, program, call, dir, unit, owner, progress);

    let step = Box::pin(prepare_call(context, call, dir, unit, new_installer)).await;
    let Some(source_lock) = source_lock else { return step };

    // Terragrunt copies the file even if the installation has stopped, so the policy always applies.
    let installer = new_installer()?;
    let checked = apply_release_policy(&installer.context, &installer.root).await;
    if checked.is_err() {
        source_lock.hide()?;
    }

    let Ok(run @ NextStep::RunTool(_)) = step else { return step };
    checked?;

    // A failure of the tool must not restore the unchecked file.
    Ok(installer.with_checkpoint(run, installer.read_lock_file(), Vec::new()))
}

/// Whether a call in `dir` could move lock files to the tool of `context`. Blocks the thread.
fn may_move_lock_files(
    context: &RunContext<'_>,
    dir: &WorkingDir,
    unit: Option<&RootModule>,
) -> bool {
    let mut root = context.root_module(dir.path.clone(), context.tool_choice());
    root.kind = RootModuleKind::Plain;

    // The files of a unit may be elsewhere, and are not copied to `dir` yet.
    if let Some(unit) = unit {
        root.lock_files.modules = unit.lock_files.modules.clone();
        if unit.lock_files.providers.exists() {
            root.lock_files.providers = unit.lock_files.providers.clone();
        }
    }

    may_start_move(&root)
}

async fn prepare_call<'a>(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: Option<&RootModule>,
    new_installer: impl Fn() -> Result<CallInstaller<'a>, Diagnostic>,
) -> Result<NextStep, Diagnostic> {
    if call.command == ToolCommand::Run {
        return Box::pin(new_installer()?.before_run(dir, unit)).await;
    }

    if call.command == ToolCommand::ProvidersLock {
        let installer = new_installer()?;
        let step = NextStep::run_tool(Vec::new());
        return Ok(installer.with_checkpoint(step, installer.read_lock_file(), Vec::new()));
    }

    let (ToolCommand::Init, Some(source), Ok(())) =
        (call.command, call.value("from-module"), call.validate())
    else {
        return new_installer()?.install().await;
    };

    if !is_empty_target(&dir.path)? {
        // The tool refuses before it downloads anything.
        return Ok(NextStep::run_tool(Vec::new()));
    }

    let installer = new_installer()?;
    match parse_source(source, &dir.path, context.tool) {
        Ok(source) => copy_into(&installer.context, &source, &dir.path).await?,
        Err(error) => {
            let step = installer.leave_to_tool(vec![error], ModuleFallback::Incomplete);
            return Ok(installer.with_checkpoint(step, installer.read_lock_file(), Vec::new()));
        }
    }

    let mut step = new_installer()?.install().await?;
    if let NextStep::RunTool(run) = &mut step {
        run.args.push("-from-module=".into());
    }

    Ok(step)
}

impl<'a> CallInstaller<'a> {
    /// Fails if the module lock is broken, because the tool would ignore it (promise 4).
    fn new(
        context: &RunContext<'a>,
        program: &'a RealTool,
        call: &'a ToolCall,
        dir: &WorkingDir,
        unit: Option<&RootModule>,
        lock_owner: LockOwner,
        progress: ShimProgress,
    ) -> Result<Self, Diagnostic> {
        let backend_host = find_backend_host(&dir.path, context.tool, context.environment);
        let context = context.with_dir(&dir.path).with_backend_host(backend_host);

        let tool = ToolChoice::from_user(context.tool, "the program under `exec`");
        let mut root = context.root_module(dir.path.clone(), tool);
        // Terragrunt has already copied all files here, so its own files do not make this a unit.
        root.kind = RootModuleKind::Plain;
        root.lock_files.providers.owner = lock_owner;
        if let Some(unit) = unit {
            root.lock_files.modules = unit.lock_files.modules.clone();
        }

        let module_lock = read_module_lock(&root)?.filter(|lock| !lock.calls.is_empty());
        let unit = unit.map(|unit| unit.dir.display().to_string());
        Ok(Self { context, program, call, root, unit, module_lock, progress })
    }

    /// The version of the tool; `None` for a script, which leaves that to the shim that it calls.
    fn version(&self) -> Option<&'a ToolVersion> {
        if self.program.keeps_shims() { None } else { self.program.version(&self.context) }
    }

    /// Makes the commands in `hint` name the unit, since Terragrunt may have started elsewhere.
    fn for_unit(&self, hint: Hint) -> Hint {
        hint.for_roots(self.unit.as_deref())
    }

    /// Saves the lock file for a later restore. `None` if it cannot be read, in which case the shim
    /// does not write it either.
    fn read_lock_file(&self) -> Option<LockFileState> {
        LockFileState::read(&self.root.dir.join(LOCK_FILE_NAME)).ok()
    }

    /// Adds a checkpoint to `step`, so that changes can be checked or undone after the tool has
    /// run.
    fn with_checkpoint(
        &self,
        step: NextStep,
        original: Option<LockFileState>,
        installed: Vec<ConfinedPath>,
    ) -> NextStep {
        let NextStep::RunTool(mut run) = step else { return step };

        let has_rules = self.module_lock.is_some() || self.context.policy().rules.can_block();
        let is_init = self.call.command == ToolCommand::Init;

        let checkpoint = InstallCheckpoint {
            root: self.root.clone(),
            written: self.read_lock_file().filter(|now| original.as_ref() != Some(now)),
            original,
            installed,
            selections: has_rules.then(|| DependencySnapshot::read(&self.root).0),
            module_lock: self.module_lock.clone(),
            state_use: if self.call.installs_for_state() {
                StateUse::Read
            } else {
                StateUse::Skipped
            },
            checks_kept_packages: is_init && self.context.policy().rules.can_deny(),
        };
        run.checkpoint = checkpoint.is_needed().then(|| Box::new(checkpoint));
        NextStep::RunTool(run)
    }
}
