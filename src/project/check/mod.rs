//! `check`: fails wherever `lock --check`, `verify --registry` or `install --locked` would.
//!
//! `run` resolves the root modules, and passes the result to the code of `lock` and `verify`.
//! `installable` has the part of `install`. `report` keeps one of several reports of a problem.

mod installable;
mod report;
mod run;

pub use report::CheckReport;
pub use run::check;
