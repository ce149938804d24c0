//! `provender publish` and `provender mirror delete`. Promise 9 is in `security/uploads.rs`.

mod from;
pub(super) mod immutability;
mod modules;
mod providers;
mod upload;
