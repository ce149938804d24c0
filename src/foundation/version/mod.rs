//! Versions and Terraform's constraint language (facts/providers 11).
//!
//! Providers use [`Version`] and [`VersionConstraints`]. Modules have a looser grammar and other
//! rules: [`ModuleVersion`] and [`ModuleConstraints`]. `latest` selects the newest N versions.
//!
//! Selection gives the same version as the tools, including the flaws of their precedence rules,
//! because a mirror with any other version would be useless to them.

mod constraint;
mod constraints;
mod constraints_error;
mod latest;
mod module_constraints;
mod module_version;
mod precedence;
mod provider_version;
mod scan;
mod sort_key;
mod tag;
mod tag_constraint;

pub use constraint::{Constraint, ConstraintOp, Prereleases};
pub use constraints::VersionConstraints;
pub use constraints_error::ConstraintsError;
pub use latest::{LatestVersions, MajorMinor, VersionGrouping};
pub use module_constraints::{ModuleConstraints, PrereleaseSyntax};
pub use module_version::{ModuleVersion, ModuleVersionError};
pub use provider_version::Version;
pub use sort_key::VersionSortKey;
pub use tag::VersionTag;
pub(crate) use tag::tag_name;
pub use tag_constraint::TagConstraint;
