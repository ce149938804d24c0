//! Adds packages to a mirror.
//!
//! `command` is `provender mirror`. It shares the `destination` and the report (`update`) with
//! `mirror copy`.

pub(super) mod command;
pub(super) mod destination;
mod omissions;
pub(super) mod unserved;
pub(super) mod update;
