//! The lock that OpenTofu takes on an entry of its plugin cache is taken here, too.

#![cfg(unix)]

use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use provender_foundation::fs::{ConfinedPath, FcntlLock};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::{exit_code, process, tree};

const WAITS: &str = "waiting for another process that is adding `registry.example.test/acme/net` 1.0.0 for \
                     `linux_amd64` to the plugin cache";

fn fixture() -> Fixture {
    let mut fixture = Fixture::standard();
    let plugins = fixture.cx.path("plugins");
    fs::create_dir_all(version_dir(&fixture)).unwrap();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", plugins);
    fixture.root([("acme/net", "1.0.0")]);
    fixture
}

fn version_dir(fixture: &Fixture) -> PathBuf {
    let plugins = fixture.cx.path("plugins");
    plugins.join(format!("{HOST}/acme/net/1.0.0"))
}

/// The files in the plugin cache, except the lock file.
fn version_files(fixture: &Fixture) -> Vec<String> {
    let mut names = tree::names(&version_dir(fixture));
    names.retain(|name| name != "linux_amd64.lock");
    names
}

/// Locks the entry as `tofu` does.
fn lock(fixture: &Fixture) -> FcntlLock {
    let lock =
        FcntlLock::try_exclusive(&ConfinedPath::new(version_dir(fixture)).join("linux_amd64.lock"));
    lock.unwrap().expect("nobody else has it")
}

/// An `install` process that has reported that it is waiting for the lock.
struct BlockedInstall {
    child: Child,
    stderr: BufReader<Box<dyn Read>>,
}

impl BlockedInstall {
    fn start(fixture: &Fixture, tool: &str) -> Self {
        let arguments = ["install", "--platform", LINUX, "--tool", tool, "-v"];
        let mut command: Command = fixture.cx.command(arguments);
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let stderr = child.stderr.take().unwrap();
        let mut stderr = BufReader::new(Box::new(stderr) as Box<dyn Read>);

        let mut line = String::new();
        while !line.contains(WAITS) {
            line.clear();
            let length = stderr.read_line(&mut line).unwrap();
            assert!(length > 0, "it ended without waiting");
        }

        Self { child, stderr }
    }

    fn finish(mut self) -> (Option<i32>, String) {
        let mut rest = String::new();
        self.stderr.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap().code(), rest)
    }
}

#[test]
fn install_waits_for_tofu_and_then_fills() {
    let fixture = fixture();
    let held = lock(&fixture);

    let waiting = BlockedInstall::start(&fixture, "tofu");
    assert!(!version_dir(&fixture).join(LINUX).exists());

    drop(held);
    let (code, stderr) = waiting.finish();
    assert_eq!(code, Some(0), "{stderr}");
    assert_eq!(version_files(&fixture).len(), 3);
    assert!(version_dir(&fixture).join("linux_amd64.lock").is_file());
    lock(&fixture);
}

#[test]
fn waiting_for_the_lock_can_be_interrupted() {
    let fixture = fixture();
    let _held = lock(&fixture);
    let waiting = BlockedInstall::start(&fixture, "tofu");

    process::send_signal(&waiting.child, "INT");
    let (code, stderr) = waiting.finish();

    assert_eq!(code, Some(exit_code::INTERRUPTED), "{stderr}");
    assert_eq!(version_files(&fixture), [""; 0]);
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn install_waits_for_an_entry_being_written_if_any_entry_is_accepted() {
    let mut fixture = fixture();
    let name = "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE";
    fixture.cx.env(name, "1");
    let held = lock(&fixture);
    let entry = version_dir(&fixture).join(LINUX);
    fs::create_dir(&entry).unwrap();

    let waiting = BlockedInstall::start(&fixture, "tofu");
    fs::write(entry.join("terraform-provider-net"), "whole").unwrap();
    drop(held);
    let (code, stderr) = waiting.finish();

    assert_eq!(code, Some(0), "{stderr}");
    assert!(stderr.contains("(unauthenticated)"), "{stderr}");
    assert_eq!(version_files(&fixture), ["linux_amd64/terraform-provider-net"]);
}

#[test]
fn terraform_takes_no_lock() {
    let fixture = fixture();
    let path = version_dir(&fixture).join("linux_amd64.lock");

    let held = lock(&fixture);
    fixture.install(["--tool", "terraform"]).expect_code(0);
    drop(held);

    fs::remove_file(&path).unwrap();
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    fs::remove_dir_all(version_dir(&fixture).join(LINUX)).unwrap();
    fixture.install(["--tool", "terraform"]).expect_code(0);
    assert!(!path.exists());
}
