//! The program as its users run it: the built binary in a sealed place, against a registry inside the test process.
//!
//! Each test arranges by a builder, runs, and compares exit code, stdout and stderr with an inline snapshot; then it looks at files
//! and at what the registry was asked.

#[cfg(unix)]
mod git_scene;
#[cfg(unix)]
mod guarded_scene;
mod login_scene;
#[cfg(unix)]
mod module_scene;
mod scene;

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
