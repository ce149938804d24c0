//! Installs the packages that `init` or `get` would download, and decides whether and how the tool
//! runs afterwards.

use std::collections::BTreeSet;
use std::ffi::OsString;

use provender_configuration::lockfile::{LOCK_FILE_NAME, LockOwner, ModuleLock};
use provender_configuration::{
    ModuleWalk, RootModule, RootModuleKind, ToolChoice, UnresolvedPartKind, data_dir,
    find_backend_host,
};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, hint, shell, with_causes,
};
use provender_foundation::fs::ConfinedPath;
use provender_packages::context::{FetchRules, RunContext, SourceChoice};
use provender_packages::module::{ModulesDir, locked_versions_note, read_module_lock};
use provender_packages::provider::{LockMode, ProvidersDir};
use provender_packages::report::{Action, Reporter, Summary, WarningMode};
use provender_settings::{CliConfigProblem, CliConfigWarning, InstallationProblem};

use crate::exec::audit::{DependencySnapshot, StateUse};
use crate::exec::checkpoint::InstallCheckpoint;
use crate::exec::denied::denial_errors;
use crate::exec::from_module::{copy_into, is_empty_target, parse_source};
use crate::exec::gate::{ShimCheck, check_modules};
use crate::exec::implied_mirror::{ImpliedMirror, create_implied_mirror};
use crate::exec::lock_file_state::LockFileState;
use crate::exec::real_tool::RealTool;
use crate::exec::reporter::LockChangeReporter;
use crate::exec::restrictions::DownloadRestriction;
use crate::exec::source_lock::{WorkingCopyLockFile, apply_release_policy};
use crate::exec::tool_call::{ToolCall, ToolCommand};
use crate::exec::unit::{LockFileSync, find_unit, prepare_unit};
use crate::exec::unit_source::UPDATE_HINT;
use crate::exec::working_dir::WorkingDir;
use crate::install::unlocked_modules_note;
use crate::list::installed_versions;
use crate::roots::{ConfigRequirements, UnresolvedConfig, read_locks, root_requirements};
use crate::tool_change::may_start_move;
use crate::{
    ConfiguredRoot, DependencyScope, InstallOptions, LockUpdate, StateProviders, UnusedEntries,
    install_roots,
};

/// What a shim does after the installation.
pub enum NextStep {
    /// Runs the tool.
    RunTool {
        /// The arguments to add after the user's.
        args: Vec<OsString>,
        /// The links to offer to the tool, and to remove after it has run.
        implied_mirror: Option<ImpliedMirror>,
        /// The state to check or restore after the tool has run.
        checkpoint: Option<Box<InstallCheckpoint>>,
    },
    /// Fails with these errors, without starting the tool.
    Stop(Vec<Diagnostic>),
    /// Starts again for this tool, which the program has turned out to be. Nothing is installed yet.
    Restart(Tool),
}

impl NextStep {
    /// Runs the tool with the additional `args`, and checks nothing afterwards.
    pub fn run_tool(args: Vec<OsString>) -> Self {
        Self::RunTool { args, implied_mirror: None, checkpoint: None }
    }
}

/// Whether a shim shows the progress of its installation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ShimProgress {
    Shown,
    Hidden,
}

/// One run of `install`. Modules and providers get separate passes if their options differ.
#[derive(Clone, Copy)]
struct InstallPass<'a> {
    scope: DependencyScope,
    lock_mode: LockMode,
    fetch_rules: FetchRules<'a>,
}

/// Whether the tool has to download modules after a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ModuleFallback {
    Done,
    Incomplete,
}

/// The installation for one call of the tool.
struct CallInstaller<'a> {
    context: RunContext<'a>,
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
    let unit = find_unit(context, dir).await;
    let unit = unit.as_ref();
    let source_lock = WorkingCopyLockFile::restore(call, dir, unit)?;

    // A move drops the locked hashes. If the program is really the old tool, it would then install
    // its own packages without any (promise 3).
    if may_move_lock_files(context, dir, unit) && program.identify() != context.tool {
        return Ok(NextStep::Restart(program.identify()));
    }

    if let Some(unit) = unit
        && let Err(error) = Box::pin(prepare_unit(context, call, dir, unit)).await
    {
        source_lock.as_ref().map(WorkingCopyLockFile::hide).transpose()?;
        return Err(error);
    }

    let owner = if source_lock.is_some() { LockOwner::RemoteSource } else { LockOwner::Itself };
    let new_installer = || CallInstaller::new(context, call, dir, unit, owner, progress);

    let step = Box::pin(prepare_call(context, call, dir, unit, new_installer)).await;
    let Some(source_lock) = source_lock else { return step };

    // Terragrunt copies the file even if the installation has stopped, so the policy always applies.
    let installer = new_installer()?;
    let checked = apply_release_policy(&installer.context, &installer.root).await;
    if checked.is_err() {
        source_lock.hide()?;
    }

    let Ok(run @ NextStep::RunTool { .. }) = step else { return step };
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
    if let NextStep::RunTool { args, .. } = &mut step {
        args.push("-from-module=".into());
    }

    Ok(step)
}

impl<'a> CallInstaller<'a> {
    /// Fails if the module lock is broken, because the tool would ignore it (promise 4).
    fn new(
        context: &RunContext<'a>,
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
        Ok(Self { context, call, root, unit, module_lock, progress })
    }

    /// Makes the commands in `hint` name the unit, since Terragrunt may have started elsewhere.
    fn for_unit(&self, hint: Hint) -> Hint {
        hint.for_roots(self.unit.as_deref())
    }

    async fn install(&self) -> Result<NextStep, Diagnostic> {
        let original = self.read_lock_file();

        let mut installed = Vec::new();
        let step = match self.call.validate() {
            Ok(()) => self.run_passes(&mut installed).await?,
            Err(error) => self.leave_to_tool(vec![error], ModuleFallback::Incomplete),
        };

        Ok(self.with_checkpoint(step, original, installed))
    }

    /// Stops the tool unless the locked modules are installed, and nothing that would run is
    /// denied. A plain root module does not change.
    ///
    /// The working copy of a `unit` is first brought up to the lock files that Terragrunt does not
    /// know. It runs no `init` when they change, or after an `init` without the shim.
    async fn before_run(
        &self,
        dir: &WorkingDir,
        unit: Option<&RootModule>,
    ) -> Result<NextStep, Diagnostic> {
        let mode = self.call.check_mode;
        let lock = self.module_lock.as_ref();
        let check = || check_modules(&self.context, &self.root, self.unit.as_deref(), lock, mode);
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
            hint!("module `{key}` runs unlocked, because its lock entry does not match the call")
                .and(lock)
                .warn();
        }

        let hint: Hint = match (unit, mode) {
            // Some wrappers run `init` again if an error names it, as the tool's own error does.
            (None, _) => {
                let init = shell::literal(self.context.tool.name()).literal("init");
                hint!("run ", Suggestion::Install, ", or {init} through `exec`")
            }
            (Some(_), ShimCheck::Full) => UPDATE_HINT.into(),
            (Some(_), ShimCheck::SavedPlan) => "run Terragrunt's `init` through `exec`".into(),
        };
        let mut errors = modules.into_errors(&match mode {
            ShimCheck::Full => hint,
            ShimCheck::SavedPlan => hint.and("then make the plan again"),
        });
        if errors.is_empty() {
            errors = denial_errors(&self.root, &self.context.policy().rules);
        }
        if !errors.is_empty() {
            return Ok(NextStep::Stop(errors));
        }

        self.mark_packages_used();
        match unit {
            Some(unit) => self.refresh_providers(dir, unit).await,
            None => Ok(NextStep::run_tool(Vec::new())),
        }
    }

    /// Keeps `cache gc` from deleting the packages of a job that only plans or applies. Blocks the
    /// thread.
    fn mark_packages_used(&self) {
        let Some(cache) = self.context.existing_cache() else { return };

        let (selections, _) = DependencySnapshot::read(&self.root);
        selections.mark_used(
            &cache,
            self.root.tool,
            self.module_lock.as_ref(),
            &self.context.policy().rules,
        );
    }

    /// Installs the providers of a lock file that the shim has copied. Terragrunt does not notice
    /// that copy, and so runs no `init`.
    async fn refresh_providers(
        &self,
        dir: &WorkingDir,
        unit: &RootModule,
    ) -> Result<NextStep, Diagnostic> {
        if LockFileSync::for_unit(unit, dir) != LockFileSync::Never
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
        let NextStep::RunTool { args, implied_mirror, .. } = step else { return step };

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
        NextStep::RunTool {
            args,
            implied_mirror,
            checkpoint: checkpoint.is_needed().then(|| Box::new(checkpoint)),
        }
    }

    /// Runs all installation passes, and adds the directories of new providers to `installed`.
    async fn run_passes(&self, installed: &mut Vec<ConfinedPath>) -> Result<NextStep, Diagnostic> {
        let providers_dir = ProvidersDir::new(self.root.data_dir.join("providers"));

        let mut packages = Vec::new();
        for pass in self.passes() {
            let summary = match self.run_pass(pass).await? {
                Ok(summary) => summary,
                Err(error) => return Ok(self.after_root_error(error, pass)),
            };

            let new = summary.packages.iter().filter(|package| package.action == Action::Installed);
            installed.extend(new.map(|package| providers_dir.dir(&package.id)));

            if summary.errors().next().is_some() {
                return Ok(self.after_failures(&summary));
            }
            self.explain_module_lock(&summary, pass);
            packages.extend(summary.packages);
        }

        let mut step = self.after_success();
        if let NextStep::RunTool { implied_mirror, .. } = &mut step
            && self.has_selected_providers()
            && !self.forbids_registry()
        {
            match create_implied_mirror(&self.context, self.call, &self.root, &packages) {
                Ok(created) => *implied_mirror = created,
                Err(error) => tracing::info!("`init` asks the registry: {}", with_causes(&error)),
            }
        }
        Ok(step)
    }

    /// Decides the next step after a successful installation. Stops if unsupported syntax would
    /// make the tool download a package despite a [`DownloadRestriction`].
    fn after_success(&self) -> NextStep {
        let tool = self.context.tool;
        let restriction = DownloadRestriction::from_settings(&self.context);
        let mut args = self.tool_args();
        if restriction.is_none() && self.module_lock.is_none() && !self.call.upgrades() {
            return NextStep::run_tool(args);
        }

        let Ok(required) = root_requirements(&self.root, WarningMode::Hide) else {
            return NextStep::run_tool(args);
        };
        let unresolved = &required.unresolved;

        let mut locked_calls = self.module_lock.iter().flat_map(|lock| lock.calls.keys());
        if self.call.gets_modules() && locked_calls.any(|key| unresolved.is_in_unresolved_call(key))
        {
            return NextStep::Stop(vec![DownloadRestriction::ModuleLock.error(tool)]);
        }

        if let Some(restriction) = restriction {
            let leaves_modules =
                self.call.gets_modules() && !unresolved.unlocked_downloads(None).is_empty();
            if self.leaves_providers(&required)
                || (leaves_modules && !self.has_tool_downloads(unresolved))
            {
                let init = shell::literal(tool.name()).literal("init");
                let hint =
                    format!("run {init} once without `exec`, to install what is not understood");
                return NextStep::Stop(vec![restriction.error(tool).hint(hint)]);
            }
            if leaves_modules {
                args.push("-get=false".into());
            }
        }

        if self.call.upgrades() && !unresolved.is_empty() {
            tracing::warn!("the parts that are not understood are not upgraded");
        }
        NextStep::run_tool(args)
    }

    /// Whether the tool would select a provider version itself, for configuration that we cannot
    /// parse.
    fn leaves_providers(&self, required: &ConfigRequirements) -> bool {
        let unresolved = &required.unresolved;
        let locks = read_locks(&self.root).unwrap_or_default();
        let mut unlocked =
            required.requirements.keys().filter(|addr| !locks.providers.contains_key(addr));

        self.call.command == ToolCommand::Init
            && (unlocked.any(|addr| unresolved.constraint_on(addr).is_some())
                || !unresolved.unlocked_providers(&locks).is_empty())
    }

    /// Whether an earlier `init` has installed all downloads that we cannot parse. The tool records
    /// them in `modules.json`, so `-get=false` prevents another download.
    fn has_tool_downloads(&self, unresolved: &UnresolvedConfig) -> bool {
        let tool = self.root.tool;
        let manifest = ModulesDir::for_root(&self.root).read_manifest(tool).unwrap_or_default();
        let records = manifest.all_records();

        let blocks =
            unresolved.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);
        let is_complete = manifest.foreign_keys().count() >= blocks.count()
            && unresolved.calls.iter().all(|key| records.contains_key(key));

        self.call.command == ToolCommand::Init && is_complete
    }

    fn passes(&self) -> Vec<InstallPass<'a>> {
        let call = self.call;
        let lock_mode = if call.upgrades() { LockMode::Upgrade } else { LockMode::Keep };
        let modules = InstallPass {
            scope: DependencyScope::Modules,
            lock_mode,
            fetch_rules: FetchRules::INSTALL,
        };
        let skips_mirror =
            call.value("plugin-dir").is_some() && self.context.installs_from_mirror();

        // Unlike `--locked`, `-lockfile=readonly` requires no module lock.
        let providers = InstallPass {
            scope: DependencyScope::Providers,
            lock_mode: if call.is_read_only() { LockMode::Locked } else { lock_mode },
            fetch_rules: if skips_mirror {
                FetchRules { sources: SourceChoice::Methods, ..FetchRules::INSTALL }
            } else {
                FetchRules::INSTALL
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
        let required = root_requirements(&self.root, WarningMode::Hide);
        let manifest = ModulesDir::for_root(&self.root).read_manifest(self.root.tool);
        let (Ok(required), Ok(manifest)) = (required, manifest) else {
            return false;
        };

        required.not_installed.iter().any(|call| !manifest.records.contains_key(&call.key))
    }

    /// The outer error means invalid settings. The inner error means that the root module has
    /// failed.
    async fn run_pass(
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

        let roots = [ConfiguredRoot::new(&clients, self.root.clone())];
        let options = InstallOptions {
            lock_mode: pass.lock_mode,
            lock_update: LockUpdate::LikeInit,
            unused_entries: UnusedEntries::Ignore,
            state_providers: self.state_providers(pass.scope),
            scope: pass.scope,
            ..InstallOptions::new(context)
        };
        let downloader = clients.downloader(&*reporter, cache.as_ref());
        let result = install_roots(&roots, &options, &downloader).await.remove(0);

        if self.root.lock_files.modules.exists()
            && let Ok(summary) = &result
            && let Some(note) = unlocked_modules_note(summary)
        {
            context.suggest(&self.for_unit(note));
        }
        if let Ok(summary) = &result {
            self.note_skipped_providers(summary);
        }
        Ok(result)
    }

    /// Names the providers that are left out, in a fixed order. The tool fails if it needs one.
    fn note_skipped_providers(&self, summary: &Summary) {
        let causes = summary.optional_failures.iter().map(|error| with_causes(error));

        for cause in causes.collect::<BTreeSet<_>>() {
            let note = format!("note: skipped a provider that only the state may need: {cause}");
            self.context.note(&note);
        }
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

    fn after_root_error(&self, error: Diagnostic, pass: InstallPass<'_>) -> NextStep {
        if error.kind() == ErrorKind::Verification {
            return NextStep::Stop(vec![error]);
        }
        if self.has_no_configuration() {
            return NextStep::run_tool(Vec::new());
        }

        let modules = match pass.scope {
            DependencyScope::Providers => ModuleFallback::Done,
            DependencyScope::All | DependencyScope::Modules => ModuleFallback::Incomplete,
        };
        self.leave_to_tool(vec![error], modules)
    }

    /// Whether the directory has no configuration. Unlike `install`, the tools accept that.
    fn has_no_configuration(&self) -> bool {
        let Ok(walk) = ModuleWalk::start(&self.root, &self.root.inputs()) else {
            return false;
        };

        let mut scans = walk.modules.values().map(|module| &module.scan);
        walk.requirements().is_empty()
            && scans.all(|scan| scan.declarations.files.is_empty() && scan.module_calls.is_empty())
    }

    /// Decides whether the tool may run after failures. It may retry what we could not read or
    /// write, and it reports an outdated lock file itself. After any other failure it would bypass
    /// a check.
    fn after_failures(&self, summary: &Summary) -> NextStep {
        let mut errors: Vec<Diagnostic> = summary.errors().cloned().collect();
        let unevaluated =
            root_requirements(&self.root, WarningMode::Hide).map(|required| required.failures);

        let tool_may_succeed = |error: &Diagnostic| {
            matches!(error.kind(), ErrorKind::Local | ErrorKind::Difference)
                || unevaluated.as_ref().is_ok_and(|failures| failures.contains(error))
                || (error.kind() == ErrorKind::NotFound && self.has_unknown_method())
        };
        if !errors.iter().all(tool_may_succeed) {
            return NextStep::Stop(errors);
        }
        if let Some(restriction) =
            summary.modules.iter().find_map(DownloadRestriction::from_outcome)
        {
            errors.push(restriction.error(self.context.tool));
            return NextStep::Stop(errors);
        }

        let has_all_modules = unevaluated.is_ok_and(|failures| failures.is_empty())
            && summary.modules.iter().all(|module| module.error.is_none());
        self.leave_to_tool(
            errors,
            if has_all_modules { ModuleFallback::Done } else { ModuleFallback::Incomplete },
        )
    }

    /// Whether `provider_installation` has a method that we do not know, from which the tool may
    /// get providers.
    fn has_unknown_method(&self) -> bool {
        self.context.cli_config().warnings.iter().any(|CliConfigWarning { problem, .. }| {
            matches!(problem, CliConfigProblem::Installation(InstallationProblem::UnknownMethod(_)))
        })
    }

    /// Lets the tool install the rest, unless that would leave a [`DownloadRestriction`] unchecked.
    fn leave_to_tool(&self, mut errors: Vec<Diagnostic>, modules: ModuleFallback) -> NextStep {
        let tool = self.context.tool;
        let restriction = if self.module_lock.is_some() && modules == ModuleFallback::Incomplete {
            Some(DownloadRestriction::ModuleLock)
        } else {
            DownloadRestriction::from_settings(&self.context)
        };
        if let Some(restriction) = restriction {
            if errors.is_empty() || !errors.iter().all(Diagnostic::is_outdated_lock) {
                errors.push(restriction.error(tool));
            }
            return NextStep::Stop(errors);
        }

        if let Some(first) = errors.first() {
            // The tool advises `init -upgrade`, which moves all versions.
            let outdated = errors.iter().filter(|error| error.is_outdated_lock());
            let hints = Hint::merge(outdated.flat_map(Diagnostic::hints));

            let problem = hint!("`{tool}` installs without `provender`: ").text(with_causes(first));
            hints.into_iter().fold(problem, Hint::and).warn();
        }

        let mut args = Vec::new();
        if modules == ModuleFallback::Done && self.call.upgrades() {
            args.push(self.call.keep_modules_flag().into());
        }
        NextStep::run_tool(args)
    }

    /// The arguments that make the tool use what is installed. The last value of a flag wins, also
    /// over those from the environment.
    fn tool_args(&self) -> Vec<OsString> {
        let Self { context, call, .. } = self;
        let mut args = Vec::new();

        // The tool would download all modules again, and ignore the module lock and the policy.
        if call.upgrades() {
            let is_done = self.has_selected_providers();
            args.push(if is_done { "-upgrade=false" } else { call.keep_modules_flag() }.into());
        }

        // The directory need not exist. The tool then finds no provider, and still asks no registry.
        if self.adds_plugin_dir() {
            let providers = data_dir(context.environment).join("providers");
            args.extend(["-plugin-dir".into(), providers.into()]);
        }

        args
    }

    /// Whether the shim limits the tool to the installed providers. It does so only if it has to,
    /// because the tool then cannot download an unlocked provider that a remote state needs.
    fn adds_plugin_dir(&self) -> bool {
        self.call.command == ToolCommand::Init
            && self.forbids_registry()
            && self.call.value("plugin-dir").is_none()
    }

    /// Whether the settings forbid the tool to contact a registry.
    fn forbids_registry(&self) -> bool {
        self.context.installs_from_mirror() || !self.context.is_online()
    }

    /// Whether the call is an `init` in which the tool keeps the versions that the shim has locked.
    fn has_selected_providers(&self) -> bool {
        let call = self.call;
        let tool_upgrades =
            call.upgrades() && (call.is_read_only() || self.leaves_upgrade_to_tool());
        call.command == ToolCommand::Init && !tool_upgrades
    }

    /// Whether the tool has to finish `-upgrade`, because a state that only it reads may need a
    /// locked provider.
    fn leaves_upgrade_to_tool(&self) -> bool {
        let has_policy = self.context.policy().rules.can_block();
        if has_policy || DownloadRestriction::from_settings(&self.context).is_some() {
            return false;
        }

        let required = root_requirements(&self.root, WarningMode::Hide);
        let (Ok(required), Ok(locks)) = (required, read_locks(&self.root)) else {
            return false;
        };

        locks.providers.keys().any(|addr| !required.requirements.contains_key(addr))
    }
}
