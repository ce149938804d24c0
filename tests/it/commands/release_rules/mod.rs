//! `deny`, `allow`, `deprecate` and the minimum age, across all kinds of sources and commands.

mod allowed_sources;
mod bypasses;
#[cfg(unix)]
mod deprecation;
mod first_hint;
mod git_tags;
mod hints;
#[cfg(unix)]
mod matrix;
mod minimum_age;
mod mirror;
mod mirror_clients;
mod mirror_index;
