//! Adds packages to a mirror.
//!
//! `command` is `provender mirror`, and `roots` turns the needs of root modules into its work. It
//! shares the `destination` and the report (`update`) with `mirror copy`.

pub(super) mod command;
pub(super) mod destination;
pub(super) mod roots;
pub(super) mod update;
