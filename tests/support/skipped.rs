//! Counts the tests that have not run, because this machine lacks something that they need.
//!
//! Rust's harness cannot ignore a test once it has started, and counts an early return as passed. So
//! the test binary corrects that count when it exits.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::thread;

use parking_lot::Mutex;

/// The names of the skipped tests, by the requirement that they lack.
static SKIPPED: Mutex<BTreeMap<String, BTreeSet<String>>> = Mutex::new(BTreeMap::new());

/// Records that the current test is skipped, or a part of it, because it needs `requirement`.
pub fn report_skipped(requirement: &str) {
    // The harness names each thread after its test.
    let test = thread::current().name().unwrap_or_default().to_owned();
    SKIPPED.lock().entry(requirement.to_owned()).or_default().insert(test);
}

/// How many tests were skipped so far, and why. Empty if none was.
pub fn summary() -> String {
    let skipped = SKIPPED.lock();
    let tests: BTreeSet<_> = skipped.values().flatten().collect();
    if tests.is_empty() {
        return String::new();
    }

    let mut text = format!("not run, or only in part: {} of the passed tests\n", tests.len());
    for (requirement, tests) in skipped.iter() {
        writeln!(text, "{:>5} without {requirement}", tests.len()).unwrap();
    }
    text + "\n"
}
