//! The handlers for the protocols of the tools and of git.
//!
//! `reply` has the responses of the registry protocols, and makes the URLs in them. `download`
//! streams a package.

pub(super) mod archives;
pub(super) mod discovery;
mod download;
pub(super) mod files;
pub(super) mod git;
pub(super) mod listing;
pub(super) mod modules;
pub(super) mod providers;
pub(super) mod reply;
