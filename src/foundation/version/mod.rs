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
mod rewrite;
mod scan;
mod sort_key;
mod tag;

pub use constraint::{Constraint, ConstraintOp, Prereleases};
pub use constraints::VersionConstraints;
pub(crate) use constraints_error::ConstraintsError;
pub(crate) use latest::{LatestVersions, MajorMinor, VersionGrouping};
pub use module_constraints::{ModuleConstraints, PrereleaseSyntax};
pub use module_version::ModuleVersion;
pub(crate) use module_version::ModuleVersionError;
pub use provider_version::Version;
pub(crate) use rewrite::{UpperBounds, lower_bound, rewrite_constraint};
pub(crate) use sort_key::VersionSortKey;
pub(crate) use tag::VersionTag;
