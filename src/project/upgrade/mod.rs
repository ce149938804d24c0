//! `upgrade`: edits the versions in a configuration, then locks them.
//!
//! `dependency` decides which versions a provider or a module call accepts, and `plan` chooses
//! among them for all root modules, without writing. `run` applies the plans, and undoes those that
//! cannot be locked. `files` finds and replaces the characters of a version. `changes` describes
//! the result, also for `lock --upgrade`.

mod changes;
mod dependency;
mod files;
mod plan;
mod run;

pub(crate) use changes::{ChangeDetails, LockedVersions, VersionChange, VersionChanges};
pub(crate) use dependency::Goal;
pub(crate) use files::EditedFile;
pub(crate) use plan::{UpgradeGoals, UpgradeTarget};
pub(crate) use run::{UpgradeReport, upgrade_roots};
