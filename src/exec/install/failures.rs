//! Decides whether the tool may install by itself what a shim could not.

use provender_configuration::ModuleWalk;
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, ReasonKind, warning};
use provender_packages::context::RunContext;
use provender_packages::report::Summary;
use provender_project::DependencyScope;
use provender_settings::{CliConfigProblem, CliConfigWarning, InstallationProblem};

use crate::install::passes::InstallPass;
use crate::install::{CallInstaller, NextStep};

/// A reason not to let the tool download packages. The download itself would break the rule, so a
/// check afterwards would be too late. A minimum age is no restriction, because `audit` applies it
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
}

impl DownloadRestriction {
    /// The first restriction in the settings. These apply to modules and providers alike.
    pub(super) fn from_settings(context: &RunContext<'_>) -> Option<Self> {
        if context.installs_from_mirror() {
            Some(Self::Mirror)
        } else if !context.is_online() {
            Some(Self::Offline)
        } else if context.policy().rules.can_deny() {
            Some(Self::DenyRule)
        } else {
            None
        }
    }

    /// The error that explains why the tool was not started. It follows the installation's errors.
    pub(super) fn error(self, tool: Tool) -> Diagnostic {
        let subject = match self {
            Self::ModuleLock => "ignore the module lock",
            Self::PinnedCommit => "not verify the pinned commit",
            Self::Mirror => "ignore the mirror",
            Self::Offline => "ignore `--offline`",
            Self::DenyRule => "ignore the `deny` rules",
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

        // The tool would download a failed module without checking its pinned commit (promise 4).
        if summary.modules.iter().any(|module| module.is_pinned && module.error.is_some()) {
            errors.push(DownloadRestriction::PinnedCommit.error(self.context.tool));
            return NextStep::Stop(errors);
        }

        // A part that we could not evaluate may call further modules, which the tool would
        // download.
        let has_all_modules = unevaluated.is_ok_and(Vec::is_empty)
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
}
