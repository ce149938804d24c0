//! Credentials helpers: programs that store tokens for the tools.

mod client;
mod install;
mod process;
mod search;

pub use client::CredentialsHelper;
pub(crate) use client::{HELPER_NAME, error_message};
pub(crate) use install::{HELPER_PROGRAM, install_helper};
pub(crate) use process::{HelperOutput, run_helper};
