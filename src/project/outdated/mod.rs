//! `outdated`: finds available upgrades, using only metadata.
//!
//! `report` runs the queries; `providers`, `modules` and `tags` build the rows.

mod modules;
mod providers;
mod report;
mod selection;
mod tags;

pub(crate) use modules::OutdatedModule;
pub(crate) use providers::OutdatedProvider;
pub(crate) use report::{OutdatedReport, find_outdated};
pub(crate) use selection::HeldBack;
pub(crate) use tags::OutdatedTag;
