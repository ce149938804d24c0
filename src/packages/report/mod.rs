//! The progress and the results of a run, independent of how they are displayed.
//!
//! `reporter` receives progress events, and `spans` labels log lines. `outcome` and
//! `module_outcome` hold the result for each package. `finding` and `verification` hold the results
//! of `verify`. `document` serializes them all, and `format` words counts and sizes. `revision`
//! names the version of a module from git.

mod action;
mod document;
mod finding;
mod format;
mod module_outcome;
mod outcome;
mod policy_outcome;
mod reasons;
mod reporter;
mod revision;
mod spans;
mod verification;
mod write_mode;

pub use action::Action;
pub use document::{ErrorRow, PackageRow, SummaryDocument, Totals};
pub use finding::{Finding, FindingKind, FindingSubject, Fixability, ModuleSubject};
pub use format::{format_bytes, format_names, pluralize};
pub use module_outcome::ModuleOutcome;
pub use outcome::{
    MatchedReleases, PackageOutcome, Releases, Summary, deny_hint, is_broken_release, package_error,
};
pub use policy_outcome::{PolicyDecision, PolicyOutcome};
pub(crate) use reasons::{attribute_to_host, attribute_to_registry};
pub use reasons::{
    call_fact, module_fact, outdated_lock_error, replacement_fact, update_locks_hint,
};
pub use reporter::{PackageStage, Reporter, SilentReporter, WarningMode};
pub use revision::{compared_revisions, git_ref, git_revision};
pub(crate) use spans::module_span;
pub use spans::{labelled_span, package_span, provider_span, release_span};
pub use verification::{CheckedDetails, CheckedPackage, FixState, VerifiedAgainst, VerifyReport};
pub use write_mode::{Destination, WriteMode};
