//! Versions and Terraform's constraint language (facts/providers 11).
//!
//! Floor 0. Text is parsed once. Selection gives the same version as the tools, including the flaws
//! of their precedence rules, because a mirror with any other version would be useless to them.

mod constraint;
mod constraints;
mod constraints_error;
mod latest;
mod module_constraints;
mod module_version;
mod number;
mod precedence;
mod scan;

pub use constraint::{Constraint, ConstraintOp, Prereleases};
pub use constraints::VersionConstraints;
pub use constraints_error::{ConstraintsError, TermErrorKind};
pub use latest::{LatestVersions, MajorMinor, VersionGrouping, VersionQuota};
pub use module_constraints::{ModuleConstraints, ModuleConstraintsError, PrereleaseSyntax};
pub use module_version::{ModuleVersion, ModuleVersionError};
pub use number::{Version, VersionError};
