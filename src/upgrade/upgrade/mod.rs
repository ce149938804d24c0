//! `upgrade`: writes the candidates that `candidates` has chosen.
//!
//! `run` resolves the root modules with them and hashes the providers. Only then, `write` changes
//! the configuration and the lock files.

mod report;
mod run;
mod write;

pub use report::UpgradeReport;
pub use run::{UpgradeOptions, upgrade};
