//! The commands that look for newer versions: `outdated`, `upgrade` and `tree`.
//!
//! `candidates` plans an upgrade. `outdated` prints that plan, and `apply` writes it for the command
//! `upgrade`. `impact` finds what an upgrade breaks, and `tree` shows which constraint excludes a
//! newer version. Start reading at `outdated.rs`, and then `apply/mod.rs`. For `upgrade --from`, start at
//! `candidates/promotion/mod.rs`.

mod apply;
mod candidates;
mod impact;
mod outdated;
mod tree;

pub use apply::{UpgradeOptions, UpgradeReport, upgrade};
pub use candidates::{
    ConstraintChange, EditedFile, HeldBackRelease, KeptVersions, UpgradeBlocker, UpgradeCandidates,
    UpgradeMode, UpgradeTarget, UpgradeTargets,
};
pub use impact::{FileLine, Finding, FindingKind, Impact, Impacts};
pub use outdated::{OutdatedOptions, OutdatedReport, outdated};
pub use tree::{DependencyEdge, DependencyTree, TreeReport, TreeRequest, tree};
