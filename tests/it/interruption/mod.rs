//! Kills the binary at random times, and checks its files before and after the next run.
//!
//! A short version runs with all other tests. For the full one, with at least 200 kills:
//!
//! ```sh
//! PROVENDER_KILLS=200 cargo test --test it interruption:: -- --nocapture
//! ```
//!
//! A failure prints the random seed; `PROVENDER_SEED=...` repeats the same times.

mod campaign;
mod fixture;
mod install;
mod invariants;
mod mirror;
mod mirror_invariants;
mod modules;
mod random;
