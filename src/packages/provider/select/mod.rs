//! Selects versions and packages before anything is downloaded.
//!
//! `version_selection` chooses among the versions of a source, within the `release_policy`.
//! `resolution` turns each `requirement` into exact packages.

pub(super) mod requirement;
pub(super) mod resolution;
pub(super) mod version_selection;
pub(super) mod versions;
