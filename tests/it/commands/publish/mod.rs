//! `provender publish` and `provender mirror delete`. Promise 9 is in `security/uploads.rs`.

mod lifetime;
mod modules;
mod move_in;
mod providers;
mod upload;
