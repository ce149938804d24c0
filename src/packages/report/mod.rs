//! The progress and the results of a run, independent of how they are displayed.
//!
//! `reporter` receives progress events, and labels log lines. `outcome` and `module_outcome` hold the
//! result for each package, and `summary` that of a command. `finding` and `verification` hold the
//! results of `verify`, and `format` words counts, sizes and revisions.

mod finding;
mod format;
mod module_outcome;
mod outcome;
mod reasons;
mod reporter;
mod summary;
mod verification;

use provender_configuration::RootModule;

pub use finding::{Finding, FindingKind, FindingSubject, Fixability, ModuleSubject};
pub use format::{
    compared_revisions, format_bytes, format_names, git_ref, git_revision, pluralize,
};
pub use module_outcome::ModuleOutcome;
pub use outcome::{
    Action, MatchedReleases, PackageOutcome, PolicyDecision, PolicyOutcome, Releases, deny_hint,
    is_broken_release, package_error,
};
pub(crate) use reasons::{attribute_to_host, attribute_to_registry, list_versions_hint};
pub use reasons::{
    call_fact, module_fact, outdated_lock_error, replacement_fact, update_locks_hint,
};
pub(crate) use reporter::module_span;
pub use reporter::{
    PackageStage, Reporter, SilentReporter, WarningMode, labelled_span, package_span,
    provider_span, release_span,
};
pub use summary::{ErrorRow, PackageRow, Summary, SummaryDocument, Totals};
pub use verification::{CheckedDetails, CheckedPackage, FixState, VerifiedAgainst, VerifyReport};

/// Whether a command writes its changes or only reports them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    Write,
    /// The command only reports its changes, as with `--dry-run` and `--check`.
    DryRun,
}

impl WriteMode {
    /// The verb in "cannot VERB ..." for a command that would `action`.
    pub fn verb(self, action: &'static str) -> &'static str {
        match self {
            Self::Write => action,
            Self::DryRun => "check",
        }
    }
}

/// Where `install` puts the packages of a root module.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Destination {
    DataDir,
    /// A dry run, which compares the packages with the data directory.
    Preview,
    /// The package cache. Another program installs a Terragrunt unit or a stack later, and never
    /// uses its data directory.
    Cache,
}

impl Destination {
    pub fn new(root: &RootModule, write_mode: WriteMode) -> Self {
        match write_mode {
            _ if root.is_unit_or_stack() => Self::Cache,
            WriteMode::Write => Self::DataDir,
            WriteMode::DryRun => Self::Preview,
        }
    }
}
