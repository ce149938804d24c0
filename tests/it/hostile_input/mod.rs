//! Fuzzes the parsers with random mutations of the conformance vectors. No parser may panic, and
//! accepted input must survive a round trip. To fuzz each parser for a minute:
//!
//! ```sh
//! PROVENDER_FUZZ_SECONDS=60 cargo test --release --test it hostile_input
//! ```
//!
//! A failure prints its seed; `PROVENDER_SEED=...` reproduces it. The package in `fuzz` runs the
//! same targets under the coverage-guided libFuzzer.

mod fuzz_runs;
mod mutation;
