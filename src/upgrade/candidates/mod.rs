//! The candidates of each dependency: its current, allowed, compatible and newest version, and what
//! holds it back. `outdated` prints them, and `upgrade` writes them.
//!
//! | file | holds |
//! |---|---|
//! | `planner` | [`UpgradePlanner`]: chooses releases, and tests them in trial resolutions |
//! | `goals` | what the user asks for |
//! | `dependency` | a provider or module call with its constraints, and its versions |
//! | `choice` | the pure choice of versions and edits, also for shared constraints |
//! | `blocker` | why a release cannot be taken |
//! | `rewrite` | the new text of a constraint |
//! | `conflicts` | the pure search for the new module version that causes a conflict |
//! | `denied` | the further root modules, the checks and the hints of `--denied` |
//! | `resolution` | the dependencies of a resolved root module |
//! | `sources` | requests for versions and dates |
//! | `files` | finds a version in a file; `unselected_roots` finds the file's other users |
//! | `locals` | finds a version in a local, and what else uses that |
//! | `promotion` | the goals and the checks of `--from` |
//! | `report` | the result as rows |
//!
//! Nothing here writes to the checkout.

mod blocker;
mod choice;
mod conflicts;
mod denied;
mod dependency;
mod files;
mod generated;
mod goals;
mod locals;
mod planner;
mod promotion;
mod report;
mod resolution;
mod rewrite;
mod sources;
#[cfg(test)]
mod testing;
mod unselected_roots;

pub use blocker::{HeldBackRelease, UpgradeBlocker};
pub(crate) use denied::{DeniedRun, OriginReleases, widen_run};
pub(crate) use dependency::DependencyId;
pub use dependency::{Leeway, UpgradeGoal};
pub use files::EditedFile;
pub use goals::UpgradeGoals;
pub(crate) use goals::{names_package, not_required};
pub(crate) use planner::{UpgradePlan, UpgradePlanner, UpgradeRequest};
pub use promotion::KeptVersions;
pub(crate) use promotion::PromotionSource;
pub use report::{ConstraintChange, UpgradeCandidates};
pub(crate) use report::{release_changes, warn_about_unknown_constraints};
pub(crate) use sources::ReleaseLists;
