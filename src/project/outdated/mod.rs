//! `outdated`: finds available upgrades, using only metadata.
//!
//! `report` runs the queries; `providers` and `modules` each build the rows for one address.

mod modules;
mod providers;
mod report;
mod selection;

pub(crate) use modules::OutdatedModule;
pub(crate) use providers::OutdatedProvider;
pub(crate) use report::{OutdatedReport, find_outdated};
pub(crate) use selection::HeldBack;
