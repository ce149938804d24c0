//! An open mirror, and the operations that commands and the server are made of.
//!
//! - `open` returns a `mirror`, or a `read_only` one behind a web server.
//! - Each update of a catalog first takes what another program has listed (`adopt`), applies the recorded
//!   `rules`, and gives new versions their `dates`.
//! - `uploads` cleans up after interrupted writers, and `migrate` renames what earlier releases have stored.
//! - `serving` is for the server.

pub(super) mod adopt;
mod dates;
mod migrate;
pub(super) mod mirror;
pub(super) mod open;
pub(super) mod read_only;
mod rules;
pub(super) mod serving;
pub(super) mod uploads;
