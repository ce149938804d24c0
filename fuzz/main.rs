//! Runs the target that `PROVENDER_FUZZ_TARGET` names under libFuzzer. All targets share one
//! program, so that `provender` is linked once.

#![cfg_attr(feature = "link", no_main)]
#![expect(clippy::disallowed_methods, reason = "libFuzzer owns the command line")]

use std::path::Path;
use std::sync::LazyLock;
use std::{env, fs};

use libfuzzer_sys::fuzz_target;
use provender_test_support::fuzz_targets::{TARGETS, Target};

static TARGET: LazyLock<&Target> = LazyLock::new(|| {
    let name = env::var("PROVENDER_FUZZ_TARGET").unwrap_or_default();

    TARGETS.iter().find(|target| target.name == name).unwrap_or_else(|| {
        let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
        panic!("`{name}` is not a target; choose one of: {}", names.join(", "))
    })
});

/// Writes the seeds of the target to `fuzz/corpus/TARGET`.
fn write_seeds() {
    let corpus = Path::new("fuzz/corpus").join(TARGET.name);
    fs::create_dir_all(&corpus).expect("the checkout is writable");

    for (number, seed) in (TARGET.seeds)().iter().enumerate() {
        fs::write(corpus.join(format!("seed-{number}")), seed).expect("the checkout is writable");
    }
}

fuzz_target!(init: write_seeds(), |input: &[u8]| (TARGET.run)(input));

#[cfg(not(feature = "link"))]
fn main() {
    panic!("this build lacks libFuzzer; use `fuzz/run`");
}
