//! Credentials helpers: programs that store tokens for the tools (facts/login 4.8).
//!
//! `client` implements the protocol, `search` finds the program and `process` runs it. `install`
//! sets up this program as a helper.

mod client;
mod install;
mod process;
mod search;
#[cfg(unix)]
#[cfg(test)]
mod test_script;

pub(crate) use client::error_message;
pub use client::{CredentialsHelper, HELPER_NAME};
pub use install::HELPER_PROGRAM;
pub(crate) use install::install_helper;
pub(crate) use process::{HelperOutput, run_helper};
#[cfg(unix)]
#[cfg(test)]
pub(crate) use test_script::write_executable;
