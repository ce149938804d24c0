//! `outdated`: finds available upgrades, using only metadata.

mod modules;
mod providers;

pub(crate) use modules::OutdatedModule;
pub(crate) use providers::{HeldBack, OutdatedProvider, OutdatedReport, find_outdated};
