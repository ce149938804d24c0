//! Tests of the commands: the binary runs in an isolated directory against an in-process registry.
//!
//! A directory is a command, or a page of `docs/concepts` for rules that span commands. `cli` has
//! what all commands share. Denials and the minimum age are in `release_rules`, but all tests of
//! `exec` are in `exec`, and those of the promises are in `security`.
//!
//! Each test arranges with a builder, runs the binary, and compares exit code, stdout and stderr
//! with an inline snapshot. Then it checks files and the registry's request log.

mod authentication;
mod cache;
mod check;
mod cli;
mod diff;
#[cfg(unix)]
mod exec;
mod explain;
mod install;
mod list;
mod lock;
mod lock_files;
mod login;
mod mirror;
mod outdated;
mod projects;
#[cfg(unix)]
mod publish;
mod release_rules;
mod security;
#[cfg(unix)]
mod serve;
mod sources;
mod tree;
#[cfg(unix)]
mod units_and_stacks;
mod upgrade;
mod verify;
mod versions;
#[cfg(not(any(feature = "aws-profiles", feature = "keyring")))]
mod without_features;
