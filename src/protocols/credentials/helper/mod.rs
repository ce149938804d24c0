//! Credentials helpers: programs that store tokens for the tools (facts/login 4.8).
//!
//! `client` implements the protocol, `search` finds the program and `process` runs it. `install`
//! sets up this program as a helper.

mod client;
mod install;
mod process;
mod search;

pub use client::CredentialsHelper;
pub(crate) use client::{HELPER_NAME, error_message};
pub(crate) use install::{HELPER_PROGRAM, install_helper};
pub(crate) use process::{HelperOutput, run_helper};
