//! `deny`, `allow`, `deprecate` and the minimum age, across all kinds of sources and commands.

mod allowed_sources;
mod bypasses;
#[cfg(unix)]
mod deny;
#[cfg(unix)]
mod deprecation;
mod first_hint;
pub(super) mod git_tags;
pub(super) mod hints;
#[cfg(unix)]
mod matrix;
mod minimum_age;
pub(super) mod mirror;
pub(super) mod mirror_clients;
mod mirror_index;
mod nested_files;
#[cfg(unix)]
mod publish;
mod replacement;
#[cfg(unix)]
mod serve;
#[cfg(unix)]
mod units;
