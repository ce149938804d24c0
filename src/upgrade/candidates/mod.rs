//! The candidates of each dependency: its current, allowed, compatible and newest version, and what
//! holds it back. `outdated` prints them, and `upgrade` writes them.
//!
//! Each dependency has a *target*: the releases that it may move to, the best first. Its *choice* is
//! the first of them that its edited constraints allow, and that no check has *rejected*.
//!
//! These files decide, without any I/O:
//!
//! | file | holds |
//! |---|---|
//! | `dependency` | a provider or module call with its constraints, and its versions |
//! | `selection` | which dependencies the user asks to upgrade |
//! | `target` | which releases are in a target |
//! | `alternatives` | the order of releases for a dependency that is forced to move |
//! | `choice` | the choice of versions and edits, also for shared constraints |
//! | `rewrite` | the new text of a constraint |
//! | `conflicts` | which new module release to reject for a conflict |
//! | `backtrack` | which other packages to move so that a target can be reached |
//! | `blocker` | why a release cannot be taken |
//!
//! The others find the facts, and apply the decisions:
//!
//! | file | holds |
//! |---|---|
//! | `planner` | [`UpgradePlanner`]: chooses releases, and tests them in trial resolutions |
//! | `resolution` | the dependencies of a resolved root module |
//! | `sources` | requests for versions and dates |
//! | `files` | finds a version in a file; `unselected_roots` finds the file's other users |
//! | `locals` | finds a version in a local, and what else uses that |
//! | `promotion` | the targets and the checks of `--from` |
//! | `denied` | the further root modules, the checks and the hints of `--denied` |
//! | `report` | the result as rows |
//!
//! Nothing here writes to the checkout.

mod alternatives;
mod backtrack;
mod blocker;
mod choice;
mod conflicts;
mod denied;
mod dependency;
mod files;
mod generated;
mod locals;
mod planner;
mod promotion;
mod report;
mod resolution;
mod rewrite;
mod selection;
mod sources;
mod target;
#[cfg(test)]
mod testing;
mod unselected_roots;

pub use blocker::{HeldBackRelease, UpgradeBlocker};
pub(crate) use denied::{DeniedRun, OriginReleases, widen_run};
pub(crate) use dependency::DependencyId;
pub use files::EditedFile;
pub(crate) use planner::{UpgradePlan, UpgradePlanner, UpgradeRequest};
pub use promotion::KeptVersions;
pub(crate) use promotion::PromotionSource;
pub use report::{ConstraintChange, UpgradeCandidates};
pub(crate) use report::{release_changes, warn_about_unknown_constraints};
pub(crate) use resolution::ResolvedReleases;
pub use selection::UpgradeTargets;
pub(crate) use selection::{names_package, not_required};
pub(crate) use sources::ReleaseLists;
pub use target::{UpgradeMode, UpgradeTarget};
