//! Other programs that tests need, and what happens without them: a test counts as skipped,
//! or fails if `PROVENDER_REQUIRE_TOOLS` is set.
//!
//! A program counts as installed only if the tests can use it. A version manager's shim, for
//! example, does not start without the user's home directory.

use std::collections::BTreeMap;
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use parking_lot::Mutex;

use super::context::TestContext;
use super::fixtures::names::NEWER_TERRAFORM;
use super::probe;
pub use super::skipped::report_skipped;

/// Where Unix systems have their utilities and servers, whatever `PATH` says.
const SYSTEM_DIRS: [&str; 4] = ["/usr/bin", "/bin", "/usr/sbin", "/usr/local/sbin"];

/// Turns a skipped test into a failure. Our CI sets it. `CI` itself is also set in other people's
/// pipelines, which need not have our tools.
const REQUIRE_TOOLS: &str = "PROVENDER_REQUIRE_TOOLS";

/// Lists, separated by spaces, the programs and variables that a CI machine is known to lack.
const MISSING_TOOLS: &str = "PROVENDER_MISSING_TOOLS";

/// The directories of `PATH`, and then those of the system.
pub fn search_dirs() -> Vec<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let system = SYSTEM_DIRS.into_iter().map(PathBuf::from).filter(|dir| dir.is_dir());
    env::split_paths(&path).chain(system).collect()
}

/// The path of the program `name` in [`search_dirs`]. If it is missing or unusable, reports that
/// tests are skipped.
pub fn find(name: &str) -> Option<PathBuf> {
    let found = search(name);
    if found.is_none() {
        report_missing(name, &format!("`{name}` on PATH"));
    }
    found.filter(|program| is_usable(name, program))
}

/// Like [`find`], for a program that our CI need not have either.
pub fn find_optional(name: &str) -> Option<PathBuf> {
    let found = search(name);
    if found.is_none() {
        report_skipped(&format!("`{name}` on PATH"));
    }
    found
}

fn search(name: &str) -> Option<PathBuf> {
    let file = format!("{name}{}", env::consts::EXE_SUFFIX);
    search_dirs().into_iter().map(|directory| directory.join(&file)).find(|path| path.is_file())
}

/// The program that the environment variable names. If it is unset or unusable, reports that tests
/// are skipped.
pub fn from_variable(variable: &str) -> Option<PathBuf> {
    let found = env::var_os(variable).map(PathBuf::from);
    if found.is_none() {
        report_missing(variable, &format!("a program in {variable}"));
    }
    found.filter(|program| is_usable(variable, program))
}

/// Whether `program` starts in a test's environment, and is recent enough. `name` is its name or its
/// variable. The oldest versions are those that CI tests.
fn is_usable(name: &str, program: &Path) -> bool {
    passes_probe(name, &format!("`{}`", program.display()), || {
        let context = TestContext::with_program(program);
        let starts = |option| probe::run(context.command([option])).map(drop);
        let is_at_least = |oldest| probe::version(context.command(["version"]), oldest).map(drop);

        match name {
            "terraform" | "tofu" => is_at_least((1, 11)),
            NEWER_TERRAFORM => is_at_least((1, 15)),
            "terragrunt" => probe::terragrunt_version(&context),
            "openssl" => is_at_least((3, 0)),
            "chromium" | "curl" | "docker-registry" | "minio" | "node" => starts("--version"),
            "nginx" => starts("-v"),
            // The rest are directories, or utilities without a portable option to try.
            _ => Ok(()),
        }
    })
}

/// Whether the tool `name` in `program` trusts the certificates of the test servers. If not,
/// reports that tests are skipped.
pub(super) fn trusts_test_servers(name: &str, program: &Path) -> bool {
    let requirement = format!("`{}` to reach a test server", program.display());
    passes_probe("SSL_CERT_FILE", &requirement, || probe::trust(name, program))
}

/// Runs the `probe` of a `requirement` once in this process, and reports its failure to each test.
/// `name` is its entry in [`MISSING_TOOLS`].
fn passes_probe(name: &str, requirement: &str, probe: impl FnOnce() -> Result<(), String>) -> bool {
    static RESULTS: Mutex<BTreeMap<String, Result<(), String>>> = Mutex::new(BTreeMap::new());

    let result =
        RESULTS.lock().entry(format!("{name} {requirement}")).or_insert_with(probe).clone();
    if let Err(reason) = &result {
        report_missing(name, &format!("{requirement}, because {reason}"));
    }
    result.is_ok()
}

/// Whether this is our own CI, where no test may be skipped for the lack of a program.
pub fn are_required() -> bool {
    env::var_os(REQUIRE_TOOLS).is_some_and(|value| !value.is_empty())
}

/// Fails the test in our CI, and reports it as skipped elsewhere.
fn report_missing(name: &str, requirement: &str) {
    let known = env::var(MISSING_TOOLS).unwrap_or_default();
    assert!(
        !are_required() || known.split_whitespace().any(|tool| tool == name),
        "cannot run the tests that need {requirement}\n\
         to skip them, add `{name}` to {MISSING_TOOLS}, or unset {REQUIRE_TOOLS}"
    );

    report_skipped(requirement);
}

/// `git`, for building repositories. It gets none of the user's variables, such as a proxy. Some of
/// its commands are scripts that need the utilities.
pub fn git_command() -> Command {
    // With a bare name and its own `PATH`, the child would be forked from this large process.
    let mut git = Command::new(find("git").expect("the tests need `git`"));
    git.env_clear();
    for name in ["SystemRoot", "TEMP", "TMPDIR"] {
        git.envs(env::var_os(name).map(|value| (name, value)));
    }

    git.env("PATH", env::join_paths(search_dirs()).expect("they come from such a list"));
    git
}

/// Writes a script that anybody may run. Creates missing parents.
///
/// A shell writes it, and not this process. Otherwise, a child that another test is starting could
/// have a copy of the descriptor, and running the script would fail with "Text file busy".
#[cfg(unix)]
pub fn write_executable(path: &Path, text: &str) {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;

    fs::create_dir_all(path.parent().unwrap()).unwrap();

    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", r#"printf %s "$1" > "$0""#]).arg(path).arg(text);
    assert!(shell.status().unwrap().success(), "cannot write `{}`", path.display());

    fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
}
