//! All integration tests, in one binary so that they are compiled and linked once.
//!
//! Select some by their path: `cargo test --test it commands::install`.

#![expect(clippy::disallowed_methods, reason = "tests start programs and read their settings")]
#![cfg_attr(
    windows,
    allow(dead_code, unused_imports, reason = "some tests need Unix, and so do their helpers")
)]

#[cfg(test)]
mod commands;
#[cfg(test)]
mod conformance;
#[cfg(test)]
mod faults;
#[cfg(test)]
mod generated;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod guides;
#[cfg(test)]
mod hostile_input;
#[cfg(all(test, unix))]
mod interruption;
#[cfg(test)]
mod public_registries;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod real_openssl;
#[cfg(test)]
mod real_terraform;
#[cfg(test)]
#[cfg(unix)]
mod sequences;
#[cfg(test)]
mod stable;
#[cfg(test)]
mod support_selftest;

/// Runs after the harness has printed its result.
#[dtor::dtor(unsafe)]
fn print_skipped_tests() {
    use std::io::Write as _;

    let summary = provender_test_support::skipped::summary();
    std::io::stdout().write_all(summary.as_bytes()).expect("stdout is open");
}
