//! `provender verify`.
//!
//! `run` has the steps: `target` decides what to verify, `check` verifies it, and `fix` repairs it.

mod args;
mod check;
mod fix;
mod run;
mod target;

pub(crate) use args::VerifyArgs;
