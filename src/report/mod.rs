//! What a run reports: its progress, its outcome for each package, and the findings of `verify`.

mod finding;
mod module_outcome;
mod outcome;
mod reporter;
mod spans;
mod verification;
mod write_mode;

pub(crate) use finding::{Finding, FindingKind, FindingSubject, Fixability, ModuleSubject};
pub(crate) use module_outcome::ModuleOutcome;
pub use outcome::{Action, PackageOutcome, Summary};
pub(crate) use outcome::{NAME_PLATFORMS_HINT, package_error};
pub use reporter::SilentReporter;
pub(crate) use reporter::{Reporter, Stage, Warnings};
pub(crate) use spans::{labelled_span, module_span, package_span, provider_span, release_span};
pub(crate) use verification::{
    CheckedDetails, CheckedPackage, FixState, VerifiedAgainst, VerifyReport,
};
pub(crate) use write_mode::WriteMode;
