//! `diff`: the packages that differ between the lock files of two revisions.
//!
//! `run` has the steps. `snapshot` lists and reads the files of a commit or of the working tree.
//! `unlocked` finds the root modules whose modules no lock file shows, and `pins` the versions of
//! pinned commits.

mod pins;
mod report;
mod run;
mod snapshot;
mod unlocked;

pub use report::DiffReport;
pub use run::diff;
