//! Runs that change the modules of one mirror at the same time.

use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, Stdio};

use provender::fs::{FileLock, RootedPath};

use super::modules::{self as mirror_modules, app, repository};
use crate::commands::fixture::{
    Fixture, HOST, LINUX, assert_mirror_verifies, change, copy, only_file,
};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::{zh, zip};
use crate::support::{Fault, Reply};

const WAITS: &str = "waiting for another process";

/// A run that waits for the lock of the mirror `far`.
struct BlockedRun {
    child: Child,
    stderr: BufReader<ChildStderr>,
    lock: FileLock,
}

impl BlockedRun {
    fn start(fixture: &Fixture, arguments: &[&str]) -> Self {
        let path = RootedPath::new(fixture.cx.work_dir().join("far")).join(".provender.lock");
        let lock = FileLock::try_exclusive(&path).unwrap().expect("the lock is free");
        let mut command = fixture.cx.command(arguments);
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut stderr = BufReader::new(child.stderr.take().unwrap());
        let mut line = String::new();
        while !line.contains(WAITS) {
            line.clear();
            assert!(stderr.read_line(&mut line).unwrap() > 0, "it ended without waiting");
        }
        Self { child, stderr, lock }
    }

    /// Lets the run go on. Returns its exit code and what else it says.
    fn finish(mut self) -> (Option<i32>, String) {
        drop(self.lock);
        let mut rest = String::new();
        self.stderr.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap().code(), rest)
    }
}

fn mirror_app(fixture: &Fixture, to: &str) {
    let app = app();
    let usual = ["mirror", "--to", to, "--no-dependencies", "--platform", LINUX, &app];
    fixture.run(usual).expect_code(0);
}

fn modules(fixture: &Fixture, mirror: &str) -> PathBuf {
    fixture.cx.work_dir().join(mirror).join("modules")
}

fn archive(dir: &Path) -> Vec<u8> {
    fs::read(only_file(dir, "module.zip")).unwrap()
}

#[test]
fn disk_does_not_exchange_what_another_run_has_just_mirrored() {
    let fixture = mirror_modules::scene();
    mirror_app(&fixture, "near");
    mirror_app(&fixture, "disk");
    let evil = zip(&[file("main.tf", "# evil")]);
    fs::write(only_file(&modules(&fixture, "disk"), "module.zip"), &evil).unwrap();
    change(&only_file(&modules(&fixture, "disk"), "evidence.json"), |it| {
        it["sha256"] = zh(&evil).trim_start_matches("zh:").into();
        it["size"] = evil.len().into();
    });
    fs::create_dir(fixture.cx.work_dir().join("far")).unwrap();
    let run =
        BlockedRun::start(&fixture, &["--offline", "mirror", "--from", "disk", "--to", "far"]);
    copy(&modules(&fixture, "near"), &modules(&fixture, "far"));
    let (code, said) = run.finish();
    assert_eq!(code, Some(10), "{said}");
    assert_eq!(archive(&modules(&fixture, "far")), archive(&modules(&fixture, "near")));
}

#[test]
fn clients_find_what_another_run_adds_before_the_settings_are_written() {
    let fixture = mirror_modules::scene();
    mirror_app(&fixture, "far");
    let app = app();
    let served = ["--served-at", "https://m.example/", "--no-dependencies", &app];
    let run = BlockedRun::start(&fixture, &[&["mirror", "--to", "far"], &served[..]].concat());
    copy(
        &modules(&fixture, "far").join(HOST),
        &modules(&fixture, "far").join("other.example.test"),
    );
    let (code, said) = run.finish();
    assert_eq!(code, Some(0), "{said}");
    let settings = fixture.cx.read("far/client/terraform.rc");
    assert!(settings.contains("host \"other.example.test\""), "{settings}");
}

#[test]
fn slow_server_does_not_keep_others_from_mirroring_repositories() {
    let fixture = mirror_modules::scene();
    fixture.registry.route("/slow.zip", Reply::body(zip(&[file("main.tf", "")])));
    fixture.registry.fault("/slow.zip", Fault::Stall { after: 10 });
    let slow = format!("{}?archive=zip", fixture.registry.url("/slow.zip"));
    let source = repository(&fixture, "vpc", &[("main.tf", &call("slow", &slow))]);
    fixture.cx.write("one/main.tf", call("vpc", &source));
    let source = repository(&fixture, "net", &[("main.tf", "")]);
    fixture.cx.write("two/main.tf", call("net", &source));
    let host = fixture.registry.host();
    let first = ["--allow-host", &host, "mirror", "--to", "far", "--root", "one"];
    let first = fixture.cx.spawn(first);
    fixture.registry.wait_for("/slow.zip", 1);
    fixture.run(["mirror", "--to", "far", "--root", "two"]).expect_code(0);
    fixture.registry.resume_stalled();
    first.wait().expect_code(0);
    let settings = fixture.cx.read("far/client/gitconfig");
    assert!(settings.contains("test/vpc\"") && settings.contains("test/net\""), "{settings}");
}

#[test]
fn verify_reports_nothing_that_a_run_has_not_finished() {
    let fixture = mirror_modules::scene();
    mirror_app(&fixture, "mirror");
    fixture.registry.route("/slow.zip", Reply::body(zip(&[file("main.tf", "")])));
    let slow = format!("{}?archive=zip", fixture.registry.url("/slow.zip"));
    let source = repository(&fixture, "vpc", &[("main.tf", &call("slow", &slow))]);
    fixture.cx.write("one/main.tf", call("vpc", &source));
    let arguments = ["--root", "one", "--allow-host", &fixture.registry.host()];
    assert_mirror_verifies(&fixture, "/slow.zip", 1, &arguments);
}
