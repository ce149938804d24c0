//! The progress and the results of a run, independent of how they are displayed.
//!
//! `reporter` receives progress events, and `spans` labels log lines. `outcome` and
//! `module_outcome` hold the result for each package. `finding` and `verification` hold the results
//! of `verify`. `document` serializes them all, and `format` words counts and sizes.

mod action;
mod document;
mod finding;
mod format;
mod module_outcome;
mod outcome;
mod policy_outcome;
mod reporter;
mod spans;
mod verification;
mod write_mode;

pub use action::Action;
pub(crate) use document::{ErrorRow, PackageRow, SummaryDocument, Totals};
pub(crate) use finding::{Finding, FindingKind, FindingSubject, Fixability, ModuleSubject};
pub(crate) use format::{format_bytes, pluralize};
pub(crate) use module_outcome::ModuleOutcome;
pub use outcome::Summary;
pub(crate) use outcome::{NAME_PLATFORMS_HINT, PackageOutcome, package_error};
pub(crate) use policy_outcome::{PolicyDecision, PolicyOutcome};
pub use reporter::SilentReporter;
pub(crate) use reporter::{Reporter, Stage, Warnings};
pub(crate) use spans::{labelled_span, module_span, package_span, provider_span, release_span};
pub(crate) use verification::{
    CheckedDetails, CheckedPackage, FixState, VerifiedAgainst, VerifyReport,
};
pub(crate) use write_mode::WriteMode;
