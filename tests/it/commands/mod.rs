//! Tests of the commands: the binary runs in an isolated directory against an in-process registry.
//!
//! Each test arranges with a builder, runs the binary, and compares exit code, stdout and stderr
//! with an inline snapshot. Then it checks files and the registry's request log.

mod cache;
mod check;
mod cli;
#[cfg(unix)]
mod exec;
#[cfg(unix)]
mod exec_gate;
#[cfg(unix)]
mod exec_project_file;
#[cfg(unix)]
mod exec_state;
mod inspect;
mod install;
mod lock;
mod login;
mod mirror;
#[cfg(unix)]
mod new_versions;
#[cfg(unix)]
mod publish;
mod release_rules;
mod saved_files;
mod security;
#[cfg(unix)]
mod serve;
mod source_rules;
mod sources;
#[cfg(unix)]
mod terragrunt;
mod upgrade;
mod verify;
#[cfg(not(any(feature = "aws-profiles", feature = "keyring")))]
mod without_features;
