//! Adds packages to a mirror.
//!
//! `command` is `provender mirror`. It shares the rest with transfers: the `destination`, the `applier`
//! that records rules, the warnings about `unrecorded` ones, and the report (`update`).

pub(super) mod applier;
pub(super) mod command;
pub(super) mod destination;
pub(super) mod unrecorded;
pub(super) mod unserved;
pub(super) mod update;
