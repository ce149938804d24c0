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
mod precedence;
mod provider_version;
mod scan;

pub use constraint::{Constraint, ConstraintOp, Prereleases};
pub use constraints::VersionConstraints;
pub(crate) use constraints_error::ConstraintsError;
pub(crate) use latest::{LatestVersions, MajorMinor, VersionGrouping};
pub use module_constraints::{ModuleConstraints, PrereleaseSyntax};
pub use module_version::ModuleVersion;
pub(crate) use module_version::ModuleVersionError;
pub use provider_version::Version;
