//! Other programs that tests need, and what happens without them: a test is skipped with a note,
//! or fails if `CI` is set.

use std::collections::BTreeSet;
use std::env;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::Command;

use parking_lot::Mutex;

/// Where Unix systems have their utilities and servers, whatever `PATH` says.
const SYSTEM_DIRS: [&str; 4] = ["/usr/bin", "/bin", "/usr/sbin", "/usr/local/sbin"];

/// Lists, separated by spaces, the programs and variables that a CI machine is known to lack.
const MISSING_TOOLS: &str = "PROVENDER_MISSING_TOOLS";

/// The directories of `PATH`, and then those of the system.
pub fn search_dirs() -> Vec<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let system = SYSTEM_DIRS.into_iter().map(PathBuf::from).filter(|dir| dir.is_dir());
    env::split_paths(&path).chain(system).collect()
}

/// The path of the program `name` in [`search_dirs`]. If it is missing, reports that tests are
/// skipped.
pub fn find(name: &str) -> Option<PathBuf> {
    let found = search_dirs()
        .into_iter()
        .map(|directory| directory.join(format!("{name}{}", env::consts::EXE_SUFFIX)))
        .find(|file| file.is_file());

    if found.is_none() {
        report_missing(name, &format!("`{name}` on PATH"));
    }
    found
}

/// The program that the environment variable names. If it is unset, reports that tests are skipped.
pub fn from_variable(variable: &str) -> Option<PathBuf> {
    let found = env::var_os(variable).map(PathBuf::from);
    if found.is_none() {
        report_missing(variable, &format!("a program in {variable}"));
    }
    found
}

/// Fails the test in CI, and reports it as skipped elsewhere.
fn report_missing(name: &str, requirement: &str) {
    let is_ci = env::var_os("CI").is_some_and(|value| !value.is_empty());
    let known = env::var(MISSING_TOOLS).unwrap_or_default();
    assert!(
        !is_ci || known.split_whitespace().any(|tool| tool == name),
        "with CI set, this test needs {requirement}; to skip it, add `{name}` to {MISSING_TOOLS}"
    );

    report_skipped(requirement);
}

/// Reports that tests are skipped because they need `requirement`, once per requirement.
pub fn report_skipped(requirement: &str) {
    static REPORTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if REPORTED.lock().insert(requirement.to_owned()) {
        // The harness would hide `eprintln!` in a test that passes.
        let line = format!("skipped: tests that need {requirement}\n");
        io::stderr().write_all(line.as_bytes()).expect("stderr is open");
    }
}

/// `git`, for building repositories. Some of its commands are scripts that need the utilities.
pub fn git_command() -> Command {
    // With a bare name and its own `PATH`, the child would be forked from this large process.
    let mut git = Command::new(find("git").expect("git is installed"));
    git.env("PATH", env::join_paths(search_dirs()).expect("they come from such a list"));
    git
}
