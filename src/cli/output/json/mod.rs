//! The document that `--json` prints. `report` has the top level; `cli::manual` describes the
//! fields for users.

mod cache;
mod findings;
mod outdated;
mod report;

pub use cache::CacheReport;
pub(crate) use outdated::{HeldBackJson, OutdatedJsonRow};
pub(crate) use report::{JsonPackage, ListedRow};
pub use report::{JsonReport, VersionRow};
