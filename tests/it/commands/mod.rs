//! The program as its users run it: the built binary in a sealed place, against a registry inside the test process.
//!
//! Each test arranges by a builder, runs, and compares exit code, stdout and stderr with an inline snapshot; then it looks at files
//! and at what the registry was asked.

mod fixture;
#[cfg(unix)]
mod git_fixture;
mod login_fixture;
#[cfg(unix)]
mod module_fixture;
#[cfg(unix)]
mod private_server_fixture;

mod cache;
mod cli;
mod inspect;
mod install;
mod lock;
mod login;
mod mirror;
mod security;
mod sources;
mod verify;
