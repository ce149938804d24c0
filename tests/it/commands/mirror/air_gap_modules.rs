//! The module lock on the far side of an air gap: what it names comes from a mirror, which packs registries' modules anew.

use std::fs;
use std::path::PathBuf;

use super::modules::{commit, locate, publish, repository, scene};
use crate::commands::fixture::{Fixture, HOST};
use crate::commands::lock::modules::LOCK;
use crate::commands::module_fixture::{call, file, git};
use crate::support::archive::{ArchiveEntry, zip};
use crate::support::server::Transport;
use crate::support::{Outcome, Reply, TestContext, TestServer};

/// A mirror behind a web server, and a place that knows nothing else.
struct AirGappedSide {
    cx: TestContext,
    mirror: PathBuf,
    _server: TestServer,
}

impl AirGappedSide {
    /// What is mirrored for the root module in `root`, whose files come along.
    fn new(fixture: &Fixture) -> Self {
        let mirror = fixture.cx.work_dir().join("mirror");
        let builder = TestServer::builder().transport(Transport::Plain);
        let server = builder.directory(&mirror).start();
        // The one thing that a server of plain files has to be told.
        for (name, inner) in [("zip", ""), ("git", "//modules/a")] {
            let path = format!("/modules/{HOST}/acme/{name}/any/1.0.0/download");
            let location = format!("./module.zip{inner}");
            let reply = Reply::status(204).header("X-Terraform-Get", &location);
            server.route(&path, reply);
        }
        let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        let registry = server.url(&format!("/modules/{HOST}/"));
        cx.config(&format!(
            "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{registry}\"\n  }}\n}}\n"
        ));
        for name in ["main.tf", LOCK] {
            cx.write(name, fixture.cx.read(&format!("root/{name}")));
        }
        Self { cx, mirror, _server: server }
    }

    fn run(&self, arguments: &[&str]) -> Outcome {
        self.cx.run(arguments)
    }

    fn modules(&self) -> PathBuf {
        self.cx.work_dir().join(".terraform/modules")
    }
}

#[test]
fn modules_behind_a_mirror_directory_get_a_hint() {
    let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    // No server listens at this address.
    let host = format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"https://localhost:1/\"\n  }}\n}}\n"
    );
    cx.write("main.tf", call("far", &format!("{HOST}/acme/far/any")));
    cx.write("mirror/readme", "");
    let hint = "hint: to take modules from a mirror, pass `--mirror MIRROR`\n";
    for (method, is_behind_mirror) in
        [("filesystem_mirror {\n    path = \"mirror\"\n  }", true), ("direct {}", false)]
    {
        cx.config(&format!("provider_installation {{\n  {method}\n}}\n{host}"));
        let outcome = cx.run(["install"]).expect_code(13);
        assert_eq!(outcome.stderr.contains(hint), is_behind_mirror, "{outcome}");
    }
}

/// A module with hidden files, a program, and modules below it.
fn entries() -> Vec<ArchiveEntry> {
    vec![
        file("main.tf", &call("near", "./modules/near")),
        file("modules/near/main.tf", ""),
        ArchiveEntry { mode: 0o755, ..file("scripts/run.sh", "#!/bin/sh\n") },
        file(".terraform-docs.yml", "x"),
    ]
}

/// `acme/zip/any` is an archive, `acme/git/any` is a directory of a repository with links; both are called, the first one twice.
fn root(fixture: &Fixture) -> String {
    publish(fixture, "acme/zip/any", &["1.0.0"], &entries());
    publish(fixture, "acme/git/any", &["1.0.0"], &[]);
    let files = [("modules/a/main.tf", "#"), ("README", "x"), (".gitignore", "y")];
    repository(fixture, "origin", &files);
    let origin = fixture.cx.path("origin");
    for (link, target) in [
        ("modules/a/README", "../../README"),
        ("all", "modules"),
        ("modules/up", ".."),
        ("gone", "../x"),
    ] {
        std::os::unix::fs::symlink(target, origin.join(link)).unwrap();
    }
    commit(&origin);
    git(&origin, &["tag", "--force", "v1"]);
    // A location on this machine's disk is refused.
    let bare = fixture.cx.path("web/origin.git");
    fs::create_dir_all(bare.parent().unwrap()).unwrap();
    git(bare.parent().unwrap(), &["clone", "--quiet", "--bare", "../origin", "origin.git"]);
    git(&bare, &["update-server-info"]);
    let address = |name: &str| format!("{HOST}/acme/{name}/any");
    call("zip", &address("zip"))
        + &call("near", &format!("{}//modules/near", address("zip")))
        + &call("git", &address("git"))
}

/// Locks and mirrors on the near side.
fn mirrored() -> (Fixture, TestServer) {
    let fixture = scene();
    let text = root(&fixture);
    let builder = TestServer::builder().transport(Transport::Plain);
    let web = builder.directory(&fixture.cx.path("web")).start();
    // Without TLS, a whole commit says what it is.
    let commit = git(&fixture.cx.path("web/origin.git"), &["rev-parse", "v1^{commit}"]);
    let location = format!("git::{}/origin.git//modules/a?ref={commit}", web.base_url());
    locate(&fixture, "acme/git/any", "1.0.0", &location);
    fixture.cx.write("root/main.tf", text);
    let lock = ["-C", "root", "lock", "--modules-only"];
    fixture.cx.run(lock).expect_code(0);
    let lock = fixture.cx.read(&format!("root/{LOCK}"));
    assert!(lock.contains("commit") && lock.contains("archive"), "{lock}");
    fixture.mirror(["--root", "root", "--allow-host", "localhost"]).expect_code(0);
    (fixture, web)
}

#[test]
fn what_was_locked_before_the_air_gap_is_installed_behind_it() {
    let (fixture, _web) = mirrored();
    let far = AirGappedSide::new(&fixture);
    let before = far.cx.read(LOCK);
    for arguments in [
        &["install", "--modules-only"][..],
        &["install", "--modules-only", "--locked"],
        &["install", "--modules-only", "--locked", "--no-cache"],
        &["--offline", "install", "--modules-only", "--locked"],
    ] {
        far.run(arguments).expect_code(0);
        let program = far.modules().join("zip/scripts/run.sh");
        assert!(program.is_file() && far.modules().join("git/modules/a").is_dir());
        fs::remove_dir_all(far.modules()).unwrap();
    }
    for arguments in [
        &["lock", "--modules-only"][..],
        &["lock", "--modules-only", "--check"],
        &["lock", "--modules-only", "--upgrade", "--check"],
        &["lock", "--modules-only", "--upgrade"],
    ] {
        let outcome = far.run(arguments).expect_code(0);
        assert!(!outcome.stderr.contains("h1:"), "{outcome}");
        assert_eq!(far.cx.read(LOCK), before);
    }
    far.run(&["install", "--modules-only"]).expect_code(0);
    fs::remove_dir_all(far.modules().join("zip")).unwrap();
    fs::remove_dir_all(far.modules().join("git")).unwrap();
    far.run(&["verify"]).expect_code(11);
    far.run(&["verify", "--fix"]).expect_code(0);
    assert_eq!(far.cx.read(LOCK), before);
}

#[test]
fn what_is_locked_behind_the_air_gap_is_installed_before_it() {
    let (fixture, _web) = mirrored();
    let far = AirGappedSide::new(&fixture);
    fs::remove_file(far.cx.work_dir().join(LOCK)).unwrap();
    far.run(&["lock", "--modules-only"]).expect_code(0);
    let lock = far.cx.read(LOCK);
    assert!(!lock.contains("commit"), "{lock}");
    fixture.cx.write(&format!("root/{LOCK}"), lock);
    let install = ["-C", "root", "install", "--modules-only", "--locked"];
    fixture.cx.run(install).expect_code(0);
    fixture.mirror(["--root", "root", "--allow-host", "localhost"]).expect_code(0);
}

#[test]
fn an_archive_with_other_hidden_files_is_refused_however_it_is_packed() {
    let (fixture, _web) = mirrored();
    let far = AirGappedSide::new(&fixture);
    let archive = |far: &AirGappedSide| {
        let dir = far.mirror.join(format!("modules/{HOST}/acme/zip/any"));
        dir.join("1.0.0/module.zip")
    };
    let mut recut = entries();
    recut.push(file(".more", ""));
    fs::write(archive(&far), zip(&recut)).unwrap();
    let outcome = far.run(&["install", "--modules-only", "--no-cache"]);
    let outcome = outcome.expect_code(10);
    let told = "has changed since it was locked: its files have the hash `h1:";
    assert_eq!(outcome.stderr.matches(told).count(), 2, "{outcome}");
    assert!(!far.modules().join("zip").exists());
    let outcome = far.run(&["lock", "--modules-only", "--upgrade", "--check"]);
    let outcome = outcome.expect_code(11);
    for told in ["is locked as archive `sha256:", ", but is archive `sha256:", "`h1:"] {
        assert!(outcome.stderr.contains(told), "{outcome}");
    }
}

#[test]
fn a_lock_holds_for_modules_that_come_straight_from_the_mirror() {
    let (fixture, _web) = mirrored();
    let far = AirGappedSide::new(&fixture);
    let from = far.mirror.to_str().unwrap();
    far.run(&["install", "--modules-only", "--locked", "--mirror", from]).expect_code(0);
    far.run(&["verify"]).expect_code(0);
    fs::remove_file(far.cx.work_dir().join(LOCK)).unwrap();
    far.run(&["lock", "--modules-only", "--mirror", from]).expect_code(0);
    assert_eq!(far.cx.read(LOCK), fixture.cx.read(&format!("root/{LOCK}")));
}
