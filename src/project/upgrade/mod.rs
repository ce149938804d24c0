//! `upgrade`: writes the candidates that `candidates` has chosen.
//!
//! `run` resolves the root modules with them and hashes the providers. Only then, `write` changes
//! the configuration and the lock files. `changes` compares the resolutions before and after.

mod changes;
mod report;
mod run;
mod write;

pub(crate) use changes::{ChangeDetails, VersionChange, VersionChanges};
pub(crate) use report::UpgradeReport;
pub(crate) use run::{UpgradeOptions, upgrade};
