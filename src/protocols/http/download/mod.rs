//! Downloads of packages, which are written to disk and hashed while they arrive.
//!
//! `run` takes a `request`, and `transfer` makes its attempts. They `resume` after an interruption,
//! use parallel `ranges` on a slow connection, and ask for the `renewal` of an expired URL.

pub(super) mod hashing_writer;
pub(super) mod ranges;
pub(super) mod renewal;
pub(super) mod request;
mod resume;
mod run;
pub(super) mod speed_monitor;
mod transfer;
