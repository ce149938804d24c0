//! Runs that change the modules of one mirror at the same time.

use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, Stdio};

use provender::disk::{FileLock, RootedPath};

use super::modules::{self as mirror_modules, app, repository};
use crate::commands::module_scene::{call, file};
use crate::commands::scene::{
    HOST, LINUX, Scene, change, copy, only, verifies_what_the_run_leaves,
};
use crate::support::archive::{zh, zip};
use crate::support::{Fault, Reply};

const WAITS: &str = "waiting for another process";

/// A run that waits for the lock of the mirror `far`.
struct Waiting {
    child: Child,
    stderr: BufReader<ChildStderr>,
    lock: FileLock,
}

impl Waiting {
    fn start(scene: &Scene, arguments: &[&str]) -> Self {
        let path = RootedPath::new(scene.cx.work().join("far")).join(".provender.lock");
        let lock = FileLock::try_exclusive(&path).unwrap().expect("the lock is free");
        let mut command = scene.cx.command(arguments);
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
    fn end(mut self) -> (Option<i32>, String) {
        drop(self.lock);
        let mut rest = String::new();
        self.stderr.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap().code(), rest)
    }
}

fn mirror_app(scene: &Scene, to: &str) {
    let app = app();
    let usual = ["mirror", "--to", to, "--no-dependencies", "--platform", LINUX, &app];
    scene.run(usual).expect_code(0);
}

fn modules(scene: &Scene, mirror: &str) -> PathBuf {
    scene.cx.work().join(mirror).join("modules")
}

fn archive(dir: &Path) -> Vec<u8> {
    fs::read(only(dir, "module.zip")).unwrap()
}

#[test]
fn disk_does_not_exchange_what_another_run_has_just_mirrored() {
    let scene = mirror_modules::scene();
    mirror_app(&scene, "near");
    mirror_app(&scene, "disk");
    let evil = zip(&[file("main.tf", "# evil")]);
    fs::write(only(&modules(&scene, "disk"), "module.zip"), &evil).unwrap();
    change(&only(&modules(&scene, "disk"), "evidence.json"), |it| {
        it["sha256"] = zh(&evil).trim_start_matches("zh:").into();
        it["size"] = evil.len().into();
    });
    fs::create_dir(scene.cx.work().join("far")).unwrap();
    let run = Waiting::start(&scene, &["--offline", "mirror", "--from", "disk", "--to", "far"]);
    copy(&modules(&scene, "near"), &modules(&scene, "far"));
    let (code, said) = run.end();
    assert_eq!(code, Some(10), "{said}");
    assert_eq!(archive(&modules(&scene, "far")), archive(&modules(&scene, "near")));
}

#[test]
fn clients_find_what_another_run_adds_before_the_settings_are_written() {
    let scene = mirror_modules::scene();
    mirror_app(&scene, "far");
    let app = app();
    let served = ["--served-at", "https://m.example/", "--no-dependencies", &app];
    let run = Waiting::start(&scene, &[&["mirror", "--to", "far"], &served[..]].concat());
    copy(&modules(&scene, "far").join(HOST), &modules(&scene, "far").join("other.example.test"));
    let (code, said) = run.end();
    assert_eq!(code, Some(0), "{said}");
    let settings = scene.cx.read("far/client/terraform.rc");
    assert!(settings.contains("host \"other.example.test\""), "{settings}");
}

#[test]
fn slow_server_does_not_keep_others_from_mirroring_repositories() {
    let scene = mirror_modules::scene();
    scene.registry.route("/slow.zip", Reply::body(zip(&[file("main.tf", "")])));
    scene.registry.fault("/slow.zip", Fault::Stall { after: 10 });
    let slow = format!("{}?archive=zip", scene.registry.url("/slow.zip"));
    let source = repository(&scene, "vpc", &[("main.tf", &call("slow", &slow))]);
    scene.cx.write("one/main.tf", call("vpc", &source));
    let source = repository(&scene, "net", &[("main.tf", "")]);
    scene.cx.write("two/main.tf", call("net", &source));
    let host = scene.registry.host();
    let first = ["--allow-host", &host, "mirror", "--to", "far", "--root", "one"];
    let first = scene.cx.spawn(first);
    scene.registry.wait_for("/slow.zip", 1);
    scene.run(["mirror", "--to", "far", "--root", "two"]).expect_code(0);
    scene.registry.release();
    first.wait().expect_code(0);
    let settings = scene.cx.read("far/client/gitconfig");
    assert!(settings.contains("test/vpc\"") && settings.contains("test/net\""), "{settings}");
}

#[test]
fn verify_reports_nothing_that_a_run_has_not_finished() {
    let scene = mirror_modules::scene();
    mirror_app(&scene, "mirror");
    scene.registry.route("/slow.zip", Reply::body(zip(&[file("main.tf", "")])));
    let slow = format!("{}?archive=zip", scene.registry.url("/slow.zip"));
    let source = repository(&scene, "vpc", &[("main.tf", &call("slow", &slow))]);
    scene.cx.write("one/main.tf", call("vpc", &source));
    let arguments = ["--root", "one", "--allow-host", &scene.registry.host()];
    verifies_what_the_run_leaves(&scene, "/slow.zip", 1, &arguments);
}
