//! The real `terraform`, where the machine has one, and further tools beside it.

use std::env;
use std::path::PathBuf;

/// Set to `1` where the absence of `terraform` is a failure, as in CI.
const REQUIRE: &str = "PROVENDER_REQUIRE_TERRAFORM";

/// As [`REQUIRE`], for `tofu`.
const REQUIRE_TOFU: &str = "PROVENDER_REQUIRE_TOFU";

/// Names the program of a newer `terraform`.
const NEWER: &str = "PROVENDER_NEWER_TERRAFORM";

/// A real tool.
#[derive(Clone, Debug)]
pub struct RealTool {
    /// `terraform` or `tofu`.
    pub name: &'static str,
    /// Its program.
    pub program: PathBuf,
}

/// Every tool that is there: `terraform` from `PATH`, a newer one, `tofu` from `PATH`.
pub fn all() -> Vec<RealTool> {
    let newer = env::var_os(NEWER).map(PathBuf::from);
    let terraforms = find().into_iter().chain(newer);
    let terraforms = terraforms.map(|program| ("terraform", program));
    let tofu = on_path("tofu").map(|program| ("tofu", program));
    terraforms.chain(tofu).map(|(name, program)| RealTool { name, program }).collect()
}

/// Where `terraform` is on `PATH`. If it is nowhere, says that a test is skipped.
pub fn find() -> Option<PathBuf> {
    find_or_skip("terraform", REQUIRE)
}

/// `tofu` from `PATH`. If it is nowhere, says that a test is skipped.
pub fn tofu() -> Option<RealTool> {
    let name = "tofu";
    let program = find_or_skip(name, REQUIRE_TOFU)?;
    Some(RealTool { name, program })
}

fn find_or_skip(name: &str, require: &str) -> Option<PathBuf> {
    let found = on_path(name);
    if found.is_none() {
        assert!(
            env::var_os(require).is_none_or(|value| value != "1"),
            "{require} is set, but `{name}` is not on PATH"
        );
        say_skipped(name);
    }
    found
}

fn on_path(name: &str) -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    env::split_paths(&path)
        .map(|directory| directory.join(format!("{name}{}", env::consts::EXE_SUFFIX)))
        .find(|file| file.is_file())
}

#[expect(clippy::print_stderr, reason = "the test harness shows it beside the name of the test")]
fn say_skipped(name: &str) {
    eprintln!("skipped: `{name}` is not on PATH");
}
