//! The commands that look for newer versions: `outdated`, `upgrade` and `tree`.
//!
//! `candidates` plans an upgrade. `outdated` prints that plan, and `apply` writes it for the command
//! `upgrade`. `tree` shows which constraint excludes a
//! newer version. Start reading at `outdated.rs`, and then `apply/mod.rs`. For `upgrade --from`, start at
//! `candidates/promotion/mod.rs`.

mod apply;
mod candidates;
mod outdated;
mod tree;

pub use apply::{Changelog, ChangelogEntry, UpgradeOptions, UpgradeReport, upgrade};
pub use candidates::{
    ConstraintChange, EditedFile, HeldBackRelease, KeptVersions, UpgradeBlocker, UpgradeCandidates,
    UpgradeMode, UpgradeTarget, UpgradeTargets,
};
pub use outdated::{OutdatedOptions, OutdatedReport, outdated};
pub use tree::{DependencyEdge, DependencyTree, TreeReport, TreeRequest, tree};
