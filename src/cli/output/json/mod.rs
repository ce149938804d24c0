//! The document that `--json` prints. `report` has the top level; `cli::manual` describes the
//! fields for users.

mod cache;
mod cyclonedx;
mod findings;
mod outdated;
mod report;
mod tree;

pub use cache::CacheReport;
pub(crate) use cyclonedx::Sbom;
pub(crate) use report::{JsonPackage, ListedRow};
pub use report::{JsonReport, VersionRow};
