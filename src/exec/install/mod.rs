//! Installs the packages that `init` or `get` would download, and decides whether and how the tool
//! runs afterwards.
//!
//! `passes` installs. Then `next_step` decides whether the tool runs and with which arguments, and
//! `shortcuts` what it need not do again.
//! `before_run` has the checks for commands that install nothing.

mod before_run;
mod next_step;
mod passes;
mod shortcuts;

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;

use provender_configuration::lockfile::{LOCK_FILE_NAME, LockOwner, ModuleLock, ProviderLocks};
use provender_configuration::{RootModule, ToolChoice, UnresolvedPartKind, has_unit_file};
use provender_foundation::address::{ModuleSource, PackageId, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, ResultExt as _};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{ModulesDir, copy_module, read_module_lock};
use provender_project::{
    ConfigRequirements, SearchMode, check_generating_stacks, may_start_move, read_locks,
    root_requirements,
};
use provender_settings::environment;

use crate::checkpoint::{InstallCheckpoint, LockFileState};
use crate::denied::LockedProviders;
use crate::guessed_tool::refuse_guessed_tool;
use crate::installed::DependencySnapshot;
use crate::lock_sync::{WorkingCopyLockFile, apply_release_policy, sync_lock_file};
use crate::program::ToolVersion;
use crate::real_tool::RealTool;
use crate::served::ServedMirror;
use crate::tool_call::{ToolCall, ToolCommand};
use crate::unit_source::check_unit_source;
use crate::working_dir::{LoadedUnit, WorkingDir, plain_root};
use crate::wrapper::WrapperWatch;
use before_run::check_providers;
use next_step::{DownloadRestriction, ModuleFallback};

pub use shortcuts::ImpliedMirror;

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
    fn run_tool(args: Vec<OsString>) -> Self {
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

impl ToolRun {
    /// The command that starts `program` with `args`, and with the shortcuts of this run.
    pub fn command(&self, program: &RealTool, args: &[OsString]) -> Command {
        let mut command = program.command(args, &self.skipped);
        if let Some(mirror) = &self.implied_mirror {
            command.env(environment::XDG_DATA_DIRS, &mirror.data_dirs);
        }

        let watch = self.checkpoint.as_ref().and_then(|checkpoint| checkpoint.watch.as_ref());
        if let Some(watch) = watch {
            program.watch_for_shims(&mut command, &watch.unused_marker);
        }
        command
    }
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
    dir: &'a WorkingDir,
    root: RootModule,
    /// The Terragrunt unit that `root` belongs to.
    unit: Option<&'a LoadedUnit>,
    /// The module lock; `None` if it is missing or has no entries.
    module_lock: Option<ModuleLock>,
    progress: ShimProgress,
    required: OnceLock<Result<ConfigRequirements, Diagnostic>>,
    locks: OnceLock<Option<ProviderLocks>>,
}

/// Installs what `call` needs in `dir`, and decides whether the tool runs next.
///
/// Fails if the settings or the module lock are invalid, a Terragrunt unit cannot be prepared, or
/// the source of `-from-module` cannot be copied. The tool must then not start.
#[boxed(?Send)]
pub async fn install_for_call(
    context: &RunContext<'_>,
    program: &RealTool,
    call: &ToolCall,
    dir: &WorkingDir,
    progress: ShimProgress,
) -> Result<NextStep, Diagnostic> {
    // These change nothing, so a job that only inspects a plan needs no login for the mirror.
    if ["show", "validate"].contains(&&*call.name) {
        context.make_mirror_login_optional();
    }

    let check = |selection| Box::pin(check_providers(context, dir, selection));
    match call.command {
        ToolCommand::ReadSchemas => return Ok(check(LockedProviders::All).await),
        ToolCommand::Output => return Ok(check(LockedProviders::Missing).await),
        ToolCommand::Init | ToolCommand::Get | ToolCommand::ProvidersLock | ToolCommand::Run => {}
    }

    let unit = LoadedUnit::find(context, dir).await;
    let unit = unit.as_ref();
    let source_lock =
        unit.map_or(Ok(None), |unit| WorkingCopyLockFile::restore(call, dir, unit))?;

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
        if let Err(error) = Box::pin(prepare_unit(context, call, dir, unit)).await {
            source_lock.as_ref().map(WorkingCopyLockFile::hide).transpose()?;
            return Err(error);
        }
    }

    let mut installer = CallInstaller::new(context, program, call, dir, unit, progress)?;
    if source_lock.is_some() {
        installer.root.lock_files.providers.owner = LockOwner::RemoteSource;
    }

    let served = ServedMirror::for_context(context);
    let share_outage = || {
        if let Some(served) = &served {
            served.share_outage(&installer.context.policy());
        }
    };
    share_outage();
    let step = Box::pin(installer.prepare()).await;
    share_outage();
    let Some(source_lock) = source_lock else { return step };

    // Terragrunt copies the file even if the installation has stopped, so the policy always applies.
    let checked =
        apply_release_policy(&installer.context, &installer.root, || installer.required()).await;
    if checked.is_err() {
        source_lock.hide()?;
    }

    let Ok(run @ NextStep::RunTool(_)) = step else { return step };
    checked?;

    // A failure of the tool must not restore the unchecked file.
    Ok(installer.with_audit(run))
}

/// Checks the source of `unit`, and applies its lock files to `dir`. Fails if the tool must not start.
async fn prepare_unit(
    context: &RunContext<'_>,
    call: &ToolCall,
    dir: &WorkingDir,
    unit: &LoadedUnit,
) -> Result<(), Diagnostic> {
    check_generating_stacks(context, std::slice::from_ref(&unit.root.dir), SearchMode::Lenient)?;

    if let Some(downloaded) = &dir.downloaded {
        let hint = call.applies_saved_plan().then_some("then make the plan again");
        let checked = check_unit_source(context, unit, downloaded, dir, call).await;
        checked.map_err(|error| error.with_hints(hint))?;
    }

    // A hook may run the tool in another directory of the download.
    if !has_unit_file(&dir.path) {
        return Ok(());
    }
    if dir.downloaded.is_some() {
        unit.root.record_working_copy(&dir.path);
    }
    sync_lock_file(context, call, dir, unit)
}

/// Whether a call in `dir` could move lock files to the tool of `context`. Blocks the thread.
fn may_move_lock_files(
    context: &RunContext<'_>,
    dir: &WorkingDir,
    unit: Option<&LoadedUnit>,
) -> bool {
    let mut root = plain_root(context, &dir.path, context.tool_choice());

    // The files of a unit may be elsewhere, and are not copied to `dir` yet.
    if let Some(LoadedUnit { root: unit, .. }) = unit {
        root.lock_files.modules = unit.lock_files.modules.clone();
        if unit.lock_files.providers.exists() {
            root.lock_files.providers = unit.lock_files.providers.clone();
        }
    }

    may_start_move(&root)
}

/// The source in `-from-module`. A relative path starts from the canonical directory `dir`.
fn parse_source(text: &str, dir: &Path, tool: Tool) -> Result<ModuleSource, Diagnostic> {
    let source = if ModuleSource::is_local(text) {
        ModuleSource::parse(&fs::to_slash_string(&fs::normalize_path(&dir.join(text))), tool)
    } else {
        ModuleSource::parse(text, tool)
    };

    source.map_err(|error| {
        ErrorKind::Usage.error("the source in `-from-module` is invalid").caused_by(&error)
    })
}

impl<'a> CallInstaller<'a> {
    /// Fails if the module lock is broken, because the tool would ignore it (promise 4).
    fn new(
        context: &RunContext<'a>,
        program: &'a RealTool,
        call: &'a ToolCall,
        dir: &'a WorkingDir,
        unit: Option<&'a LoadedUnit>,
        progress: ShimProgress,
    ) -> Result<Self, Diagnostic> {
        let context = context.for_tool_in(&dir.path, context.tool);

        let tool = ToolChoice::from_user(context.tool, "the program under `exec`");
        let mut root = plain_root(&context, &dir.path, tool);
        if let Some(unit) = unit {
            root.lock_files.modules = unit.root.lock_files.modules.clone();
        }

        // Asking for the version starts the tool, and only an installation depends on it.
        if matches!(call.command, ToolCommand::Init | ToolCommand::Get)
            && root.resolves_local_sources
            && !program.keeps_shims()
            && let Some(version) = program.version(&context)
        {
            root.resolves_local_sources = version.resolves_local_sources();
        }

        let module_lock = read_module_lock(&root)?.filter(|lock| !lock.calls.is_empty());
        let required = OnceLock::new();
        let locks = OnceLock::new();
        Ok(Self { context, program, call, dir, root, unit, module_lock, progress, required, locks })
    }

    async fn prepare(&self) -> Result<NextStep, Diagnostic> {
        let call = self.call;
        match (call.command, call.value("from-module"), call.validate()) {
            (ToolCommand::Run, ..) => Box::pin(self.before_run()).await,
            (ToolCommand::ProvidersLock, ..) => Ok(self.with_audit(NextStep::run_tool(Vec::new()))),
            (ToolCommand::Init, Some(source), Ok(())) => {
                Box::pin(self.copy_and_install(source)).await
            }
            _ => self.install().await,
        }
    }

    /// `init -from-module=SOURCE` copies a module into the empty working directory. If the tool did
    /// that, it would go on to install, bypassing the cache, the mirror and the policy.
    async fn copy_and_install(&self, source: &str) -> Result<NextStep, Diagnostic> {
        let Self { ref context, program, call, dir, unit, progress, .. } = *self;

        // The tool refuses any other directory before it downloads anything.
        let is_ignored = |name: &String| name == ".terraform" || fs::is_temp_name(name);
        if !fs::file_names(&dir.path)?.iter().all(is_ignored) {
            return Ok(NextStep::run_tool(Vec::new()));
        }

        let source = match parse_source(source, &dir.path, context.tool) {
            Ok(source) => source,
            Err(error) => {
                let step = self.leave_to_tool(vec![error], ModuleFallback::Incomplete);
                return Ok(self.with_audit(step));
            }
        };
        let resolver = context.clients(FetchRules::INSTALL_DESPITE_OUTAGE)?.modules;
        let copied =
            copy_module(&resolver, context.writable_cache().as_ref(), &source, &dir.path).await;
        copied.with_context(|| format!("cannot copy module `{}`", source.redacted()))?;

        // The copy may have a module lock and a backend.
        let mut step = Self::new(context, program, call, dir, unit, progress)?.install().await?;
        if let NextStep::RunTool(run) = &mut step {
            run.args.push("-from-module=".into());
        }
        Ok(step)
    }

    /// The requirements of the root module. They are read once, so ask only after the installation.
    fn required(&self) -> Result<&ConfigRequirements, &Diagnostic> {
        self.required.get_or_init(|| root_requirements(&self.root)).as_ref()
    }

    /// The lock file after the installation, like [`Self::required`]; `None` if it is invalid.
    fn locks(&self) -> Option<&ProviderLocks> {
        self.locks.get_or_init(|| read_locks(&self.root).ok()).as_ref()
    }

    /// The version of the tool; `None` for a script, which leaves that to the shim that it calls.
    fn version(&self) -> Option<&'a ToolVersion> {
        if self.program.keeps_shims() { None } else { self.program.version(&self.context) }
    }

    /// Makes the commands in `hint` name the unit, since Terragrunt may have started elsewhere.
    fn for_unit(&self, hint: Hint) -> Hint {
        hint.for_roots(self.unit.map(|unit| unit.root.dir.display().to_string()))
    }

    /// Saves the lock file for a later restore. `None` if it cannot be read, in which case the shim
    /// does not write it either.
    fn read_lock_file(&self) -> Option<LockFileState> {
        LockFileState::read(&self.root.dir.join(LOCK_FILE_NAME)).ok()
    }

    /// Adds a checkpoint to `step` that keeps the lock file as it is now.
    fn with_audit(&self, step: NextStep) -> NextStep {
        self.with_checkpoint(step, self.read_lock_file(), Vec::new())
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

        let requires_modules = self.requires_modules();
        let policy = self.context.policy();
        let may_have_denied = policy.may_have_left_denied();
        let has_rules = self.module_lock.is_some() || may_have_denied || policy.can_hold_back();
        let is_init = self.call.command == ToolCommand::Init;

        let is_wrapped = (has_rules || requires_modules) && self.wrapper_installs_modules(&run);
        let watch = is_wrapped.then(|| WrapperWatch::start(&self.root, &self.context.temp_dir()));
        let watch = match watch.transpose() {
            Ok(watch) => watch,
            Err(error) => return NextStep::Stop(vec![error.into()]),
        };

        let manifest = || ModulesDir::for_root(&self.root).read_manifest(self.root.tool).ok();
        let checkpoint = InstallCheckpoint {
            root: self.root.clone(),
            written: self.read_lock_file().filter(|now| original.as_ref() != Some(now)),
            original,
            installed,
            selections: has_rules.then(|| DependencySnapshot::read(&self.root).0),
            module_lock: self.module_lock.clone(),
            reads_state: self.call.installs_for_state(),
            checks_kept_packages: is_init && may_have_denied,
            asks_mirror: policy.has_mirror_denied(),
            manifest: self.module_lock.as_ref().and_then(|_| manifest()),
            is_wrapped,
            watch,
            requires_modules,
        };
        let is_needed = checkpoint.written.is_some() || has_rules || is_wrapped;
        run.checkpoint = is_needed.then(|| Box::new(checkpoint));
        NextStep::RunTool(run)
    }

    /// Whether the tool must not run with modules that the shim has not seen.
    fn requires_modules(&self) -> bool {
        self.module_lock.is_some() || DownloadRestriction::from_settings(&self.context).is_some()
    }

    /// Whether the program is a wrapper, and `run` lets it install modules that are not local.
    fn wrapper_installs_modules(&self, run: &ToolRun) -> bool {
        let has_download = |required: &ConfigRequirements| {
            let unresolved = &required.unresolved;
            let mut known = required.graph.calls();
            !unresolved.calls.is_empty()
                || unresolved.parts.iter().any(|part| part.kind == UnresolvedPartKind::Download)
                || known.any(|(.., call)| !matches!(call.source, ModuleSource::Local(_)))
        };

        matches!(self.call.command, ToolCommand::Init | ToolCommand::Get)
            && self.call.gets_modules()
            && !run.args.iter().any(|arg| arg == "-get=false")
            && self.program.real_file().is_none()
            && self.required().is_ok_and(has_download)
    }
}
