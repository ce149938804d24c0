//! An open mirror, and the operations that commands and the server are made of.
//!
//! `open` returns a `mirror`, or a `read_only` one behind a web server. `pulled`, `evict` and
//! `health` are for the server. `recognize` tells mirrors from other directories. `uploads` cleans
//! up after interrupted writers, and `migrate` renames what earlier releases have stored.

mod dates;
mod evict;
mod health;
mod migrate;
pub(super) mod mirror;
pub(super) mod open;
pub(super) mod pulled;
pub(super) mod read_only;
pub(super) mod recognize;
pub(super) mod uploads;
