//! `upgrade`: writes the candidates that `candidates` has chosen.
//!
//! `run` resolves the root modules with them and hashes the providers. Only then, `write` changes
//! the configuration and the lock files. `changes` compares the resolutions before and after.

mod changes;
mod report;
mod run;
mod write;

pub use changes::{ChangeDetails, VersionChange, VersionChanges};
pub use report::UpgradeReport;
pub use run::{UpgradeOptions, upgrade};
