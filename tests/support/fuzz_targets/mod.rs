//! The fuzz targets: a function over arbitrary bytes and a seed corpus for each parser of untrusted
//! input.
//!
//! `tests/it/hostile_input` mutates the seeds randomly, and the package in `fuzz` runs the same
//! functions under libFuzzer. A target must not panic on any input. It also checks that accepted
//! input survives a round trip.

mod configurations;
mod corpus;
mod documents;
mod errors;
mod http;
mod list;
mod logins;
mod modules;
mod packages;
mod server;
mod syntax;
mod terragrunt;
mod texts;

pub use list::{TARGETS, Target};
