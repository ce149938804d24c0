//! Decides whether the tool may install by itself what a shim could not.
//!
//! A minimum age is no restriction, because `audit` applies it to whatever the tool has added.

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::RunContext;
use provender_packages::report::ModuleOutcome;

/// A reason not to let the tool download packages. The download itself would break the rule, so a
/// check afterwards would be too late.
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

    /// The restriction of a module that has failed, if its source names a full commit id.
    pub(super) fn from_outcome(module: &ModuleOutcome) -> Option<Self> {
        (module.is_pinned && module.error.is_some()).then_some(Self::PinnedCommit)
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
