//! Decides whether and how the tool runs after an installation. After a failure, it may install by
//! itself what the shim could not. After a success, arguments keep it from downloading anything.

use std::ffi::OsString;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{ModuleWalk, UnresolvedPartKind, data_dir};
use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, ReasonKind, shell, warning};
use provender_packages::context::RunContext;
use provender_packages::module::ModulesDir;
use provender_packages::report::Summary;
use provender_project::{ConfigRequirements, DependencyScope, UnresolvedConfig};
use provender_settings::{CliConfigProblem, CliConfigWarning, InstallationProblem};

use crate::install::passes::InstallPass;
use crate::install::{CallInstaller, NextStep};
use crate::tool_call::ToolCommand;

/// A reason not to let the tool download packages. The download itself would break the rule, so a
/// check afterwards would be too late. A minimum age is no restriction, because the audit applies it
/// to whatever the tool has added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DownloadRestriction {
    /// The tool would download modules itself, and ignore their locked hashes (promise 4).
    ModuleLock,
    /// The tool would not verify that a module has the commit that its source names (promise 4).
    PinnedCommit,
    Mirror,
    Offline,
    DenyRule,
    /// The tool would put a file of this machine into the address of a module (promise 5).
    OutsideRead,
}

impl DownloadRestriction {
    /// The first restriction in the settings. These apply to modules and providers alike.
    pub(super) fn from_settings(context: &RunContext<'_>) -> Option<Self> {
        if context.installs_from_mirror() {
            Some(Self::Mirror)
        } else if !context.is_online() {
            Some(Self::Offline)
        } else if context.may_deny() {
            Some(Self::DenyRule)
        } else {
            None
        }
    }

    /// The error that explains why the tool was not started. It follows the installation's errors.
    fn error(self, tool: Tool) -> Diagnostic {
        let subject = match self {
            Self::ModuleLock => "ignore the module lock",
            Self::PinnedCommit => "not verify the pinned commit",
            Self::Mirror => "ignore the mirror",
            Self::Offline => "ignore `--offline`",
            Self::DenyRule => "ignore the `deny` rules",
            Self::OutsideRead => "let a downloaded module read files outside of its package",
        };

        ErrorKind::Local.error(format!("`{tool}` was not started, because it would {subject}"))
    }
}

/// Whether the tool has to download modules after a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ModuleFallback {
    Done,
    Incomplete,
}

impl CallInstaller<'_> {
    pub(super) fn after_root_error(&self, error: Diagnostic, pass: InstallPass<'_>) -> NextStep {
        // The tool could install the very package that has failed verification.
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
    /// write, and it reports an outdated lock file itself, except for a downgrade in a move. After any
    /// other failure it would bypass a check.
    pub(super) fn after_failures(&self, summary: &Summary) -> NextStep {
        let mut errors: Vec<Diagnostic> = summary.errors().cloned().collect();
        let unevaluated = self.required().map(|required| &required.failures);

        // The tool may be able to evaluate a part that we cannot, or find a provider by an
        // installation method that we do not know.
        let tool_may_succeed = |error: &Diagnostic| {
            matches!(error.kind(), ErrorKind::Local | ErrorKind::Difference)
                || unevaluated.is_ok_and(|failures| failures.contains(error))
                || (error.kind() == ErrorKind::NotFound && self.has_unknown_method())
        };
        let is_downgrade = |error: &Diagnostic| {
            error.reason().is_some_and(|reason| reason.kind == ReasonKind::Downgrade)
        };
        if !errors.iter().all(tool_may_succeed) || errors.iter().any(is_downgrade) {
            return NextStep::Stop(errors);
        }

        if self.required().is_ok_and(|required| required.reads_outside_package) {
            errors.push(DownloadRestriction::OutsideRead.error(self.context.tool));
            return NextStep::Stop(errors);
        }

        // The tool would download a failed module without checking its pinned commit (promise 4).
        if summary.modules.iter().any(|module| module.is_pinned && module.error.is_some()) {
            errors.push(DownloadRestriction::PinnedCommit.error(self.context.tool));
            return NextStep::Stop(errors);
        }

        // A part that we could not evaluate may call further modules, which the tool would
        // download.
        let has_all_modules = unevaluated.is_ok_and(Vec::is_empty)
            && summary.modules.iter().all(|module| module.error.is_none());
        let modules =
            if has_all_modules { ModuleFallback::Done } else { ModuleFallback::Incomplete };
        self.leave_to_tool(errors, modules)
    }

    /// Whether `provider_installation` has a method that we do not know, from which the tool may
    /// get providers.
    fn has_unknown_method(&self) -> bool {
        self.context.cli_config().warnings.iter().any(|CliConfigWarning { problem, .. }| {
            matches!(problem, CliConfigProblem::Installation(InstallationProblem::UnknownMethod(_)))
        })
    }

    /// Lets the tool install the rest, unless that would leave a [`DownloadRestriction`] unchecked.
    pub(super) fn leave_to_tool(
        &self,
        mut errors: Vec<Diagnostic>,
        modules: ModuleFallback,
    ) -> NextStep {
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

            warning!("`{tool}` installs without `provender`")
                .caused_by(first)
                .with_hints(hints)
                .warn();
        }

        let mut args = Vec::new();

        // An upgrade by the tool would download the installed modules again, and ignore their lock.
        if modules == ModuleFallback::Done && self.call.upgrades() {
            args.push(self.call.keep_modules_flag().into());
        }
        NextStep::run_tool(args)
    }

    /// Decides the next step after a successful installation. Stops if unsupported syntax would
    /// make the tool download a package despite a [`DownloadRestriction`].
    pub(super) fn after_success(&self) -> NextStep {
        let tool = self.context.tool;
        let restriction = DownloadRestriction::from_settings(&self.context);
        let mut args = self.tool_args();

        // The checks below matter only under a restriction, with a module lock, or for an upgrade.
        if restriction.is_none() && self.module_lock.is_none() && !self.call.upgrades() {
            return NextStep::run_tool(args);
        }

        let Ok(required) = self.required() else {
            return NextStep::run_tool(args);
        };
        let unresolved = &required.unresolved;

        // The tool would download a locked module behind a call that we cannot read, and ignore its
        // hash (promise 4).
        let mut locked_calls = self.module_lock.iter().flat_map(|lock| lock.calls.keys());
        if self.call.gets_modules() && locked_calls.any(|key| unresolved.is_in_unresolved_call(key))
        {
            return NextStep::Stop(vec![DownloadRestriction::ModuleLock.error(tool)]);
        }

        if let Some(restriction) = restriction {
            // Modules that we cannot read are acceptable only if an earlier `init` has installed
            // them. `-get=false` then keeps the tool from downloading them again.
            let leaves_modules =
                self.call.gets_modules() && !unresolved.unlocked_downloads(None).is_empty();
            if self.leaves_providers(required)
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
        let no_locks = ProviderLocks::default();
        let locks = self.locks().unwrap_or(&no_locks);
        let mut unlocked =
            required.requirements.keys().filter(|addr| !locks.providers.contains_key(addr));

        self.call.command == ToolCommand::Init
            && (unlocked.any(|addr| unresolved.constraint_on(addr).is_some())
                || !unresolved.unlocked_providers(locks).is_empty())
    }

    /// Whether an earlier `init` has installed all downloads that we cannot parse. The tool records
    /// them in `modules.json`, so `-get=false` prevents another download.
    fn has_tool_downloads(&self, unresolved: &UnresolvedConfig) -> bool {
        let tool = self.root.tool;
        let manifest = ModulesDir::for_root(&self.root).read_manifest(tool).unwrap_or_default();
        let records = manifest.all_records();

        let blocks =
            unresolved.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);
        let is_download = |key: &&str| !ModuleSource::is_local(&records[*key].source);
        let is_complete = manifest.foreign_keys().filter(is_download).count() >= blocks.count()
            && unresolved.calls.iter().all(|key| records.contains_key(key));

        self.call.command == ToolCommand::Init && is_complete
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
    pub(super) fn adds_plugin_dir(&self) -> bool {
        self.call.command == ToolCommand::Init
            && self.forbids_registry()
            && self.call.value("plugin-dir").is_none()
    }

    /// Whether the settings forbid the tool to contact a registry.
    pub(super) fn forbids_registry(&self) -> bool {
        self.context.installs_from_mirror() || !self.context.is_online()
    }

    /// Whether the call is an `init` in which the tool keeps the versions that the shim has locked.
    pub(super) fn has_selected_providers(&self) -> bool {
        let call = self.call;
        let tool_upgrades =
            call.upgrades() && (call.is_read_only() || self.leaves_upgrade_to_tool());
        call.command == ToolCommand::Init && !tool_upgrades
    }

    /// Whether the tool has to finish `-upgrade`, because a state that only it reads may need a
    /// locked provider.
    fn leaves_upgrade_to_tool(&self) -> bool {
        if self.context.may_block() || DownloadRestriction::from_settings(&self.context).is_some() {
            return false;
        }

        let (Ok(required), Some(locks)) = (self.required(), self.locks()) else { return false };
        locks.providers.keys().any(|addr| !required.requirements.contains_key(addr))
    }
}
