//! The commands, each with its clap arguments and its `run`.
//!
//! `run` converts the arguments into a request, calls the library, and returns the command's
//! report. `cli::run` prints the report and derives the exit code from it. It calls the library
//! itself for a command whose arguments need no conversion.

pub(crate) mod auth;
pub(crate) mod cache;
pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod diff;
pub(crate) mod exec;
pub(crate) mod install;
pub(crate) mod list;
pub(crate) mod lock;
pub(crate) mod login;
pub(crate) mod lookup;
pub(crate) mod man;
pub(crate) mod mirror;
pub(crate) mod outdated;
pub(crate) mod publish;
pub(crate) mod serve;
pub(crate) mod tree;
pub(crate) mod upgrade;
pub(crate) mod verify;
