//! The commands that look for newer versions: `outdated`, `upgrade` and `tree`.
//!
//! `candidates` plans an upgrade. `outdated` prints that plan, `upgrade` writes it, and `tree` shows
//! which constraint excludes a newer version. `impact` finds what an upgrade breaks. Start reading at
//! `outdated.rs`.

mod candidates;
mod impact;
mod outdated;
mod tree;
mod upgrade;

pub use candidates::{
    ConstraintChange, EditedFile, HeldBackRelease, KeptVersions, Leeway, UpgradeBlocker,
    UpgradeCandidates, UpgradeGoal, UpgradeGoals,
};
pub use impact::{FileLine, Finding, FindingKind, Impact, Impacts};
pub use outdated::{OutdatedOptions, OutdatedReport, outdated};
pub use tree::{DependencyEdge, DependencyTree, TreeReport, TreeRequest, tree};
pub use upgrade::{UpgradeOptions, UpgradeReport, upgrade};
