//! The module lock on the air-gapped side. Locked modules come from a mirror, which repacks the
//! modules of registries.

use std::fs;
use std::path::PathBuf;

use provender_test_support::archive::{ArchiveEntry, archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::{
    commit_changes, locate, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::server::Transport;
use provender_test_support::{Outcome, Reply, TestContext, TestServer, exit_code};

/// A mirror behind a web server, and a client that knows no other source.
struct AirGappedSide {
    cx: TestContext,
    mirror: PathBuf,
    _server: TestServer,
}

impl AirGappedSide {
    /// Serves the fixture's mirror, and copies the root module in `root` to a new client.
    fn new(fixture: &Fixture) -> Self {
        let mirror = fixture.cx.work_dir().join("mirror");
        let builder = TestServer::builder().transport(Transport::Plain);
        let server = builder.directory(&mirror).start();

        // A static file server needs routes only for the `X-Terraform-Get` header.
        for (name, inner) in [("zip", ""), ("git", "//modules/a")] {
            let path = format!("/modules/{HOST}/acme/{name}/any/1.0.0/download");
            let mut files = fixture.names(&format!("mirror/modules/{HOST}/acme/{name}/any/1.0.0"));
            files.retain(|file| file != "download");
            let location = format!("./{}{inner}", files[0]);
            let reply = Reply::status(204).header("X-Terraform-Get", &location);
            server.route(&path, reply);
        }

        let mut cx = TestContext::new();
        let registry = server.url(&format!("/modules/{HOST}/"));
        cx.config(&format!(
            "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{registry}\"\n  }}\n}}\n"
        ));
        for name in ["main.tf", MODULE_LOCK] {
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
    let mut cx = TestContext::new();
    // No server listens at this address.
    let host = format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"https://localhost:1/\"\n  }}\n}}\n"
    );
    cx.write("main.tf", call("far", &format!("{HOST}/acme/far/any")));
    cx.write("mirror/readme", "");

    let hint = "if you have a mirror with modules, pass `--mirror MIRROR`\n";
    for (method, is_behind_mirror) in
        [("filesystem_mirror {\n    path = \"mirror\"\n  }", true), ("direct {}", false)]
    {
        cx.config(&format!("provider_installation {{\n  {method}\n}}\n{host}"));
        let outcome = cx.run(["install"]).expect_code(exit_code::REMOTE);
        assert_eq!(outcome.stderr.contains(hint), is_behind_mirror, "{outcome}");
    }
}

/// A module with hidden files, a program, and modules below it.
fn entries() -> Vec<ArchiveEntry> {
    vec![
        archive_file("main.tf", &call("near", "./modules/near")),
        archive_file("modules/near/main.tf", ""),
        ArchiveEntry { mode: 0o755, ..archive_file("scripts/run.sh", "#!/bin/sh\n") },
        archive_file(".terraform-docs.yml", "x"),
    ]
}

/// Publishes `acme/zip/any` as an archive, and `acme/git/any` as a directory of a repository with
/// symlinks. Returns a configuration that calls the first twice and the second once.
fn root(fixture: &Fixture) -> String {
    publish_module_files(fixture, "acme/zip/any", &["1.0.0"], &entries());
    publish_module_files(fixture, "acme/git/any", &["1.0.0"], &[]);

    let files = [("modules/a/main.tf", "#"), ("README", "x"), (".gitignore", "y")];
    tagged_repository(fixture, "origin", &files);
    let origin = fixture.cx.path("origin");
    for (link, target) in [
        ("modules/a/README", "../../README"),
        ("all", "modules"),
        ("modules/up", ".."),
        ("gone", "../x"),
    ] {
        std::os::unix::fs::symlink(target, origin.join(link)).unwrap();
    }
    commit_changes(&origin);
    git(&origin, &["tag", "--force", "v1"]);

    // A registry may not point to the local disk, so prepare the repository for a web server.
    let bare = fixture.cx.path("web/origin.git");
    fs::create_dir_all(bare.parent().unwrap()).unwrap();
    git(bare.parent().unwrap(), &["clone", "--quiet", "--bare", "../origin", "origin.git"]);
    git(&bare, &["update-server-info"]);

    let address = |name: &str| format!("{HOST}/acme/{name}/any");
    call("zip", &address("zip"))
        + &call("near", &format!("{}//modules/near", address("zip")))
        + &call("git", &address("git"))
}

/// Locks and mirrors on the connected side.
fn mirrored() -> (Fixture, TestServer) {
    let fixture = registry_with_app_module();
    let text = root(&fixture);
    let builder = TestServer::builder().transport(Transport::Plain);
    let web = builder.directory(&fixture.cx.path("web")).start();

    // Without TLS, only a full commit id authenticates the content.
    let commit = git(&fixture.cx.path("web/origin.git"), &["rev-parse", "v1^{commit}"]);
    let location = format!("git::{}/origin.git//modules/a?ref={commit}", web.base_url());
    locate(&fixture, "acme/git/any", "1.0.0", &location);
    fixture.cx.write("root/main.tf", text);

    let lock = ["-C", "root", "lock", "--modules-only"];
    fixture.cx.run(lock).expect_code(0);
    let lock = fixture.cx.read(&format!("root/{MODULE_LOCK}"));
    assert!(lock.contains("commit") && lock.contains("archive"), "{lock}");

    fixture.mirror(["--root", "root", "--allow-host", "localhost"]).expect_code(0);
    (fixture, web)
}

#[test]
fn lock_from_the_connected_side_works_on_the_air_gapped_side() {
    let (fixture, _web) = mirrored();
    let air_gapped = AirGappedSide::new(&fixture);
    let before = air_gapped.cx.read(MODULE_LOCK);

    for arguments in [
        &["install", "--modules-only"][..],
        &["install", "--modules-only", "--locked"],
        &["install", "--modules-only", "--locked", "--no-cache"],
        &["--offline", "install", "--modules-only", "--locked"],
    ] {
        air_gapped.run(arguments).expect_code(0);
        let program = air_gapped.modules().join("zip/scripts/run.sh");
        assert!(program.is_file() && air_gapped.modules().join("git/modules/a").is_dir());
        fs::remove_dir_all(air_gapped.modules()).unwrap();
    }

    for arguments in [
        &["lock", "--modules-only"][..],
        &["lock", "--modules-only", "--check"],
        &["lock", "--modules-only", "--upgrade", "--check"],
        &["lock", "--modules-only", "--upgrade"],
    ] {
        let outcome = air_gapped.run(arguments).expect_code(0);
        assert!(!outcome.stderr.contains("h1:"), "{outcome}");
        assert_eq!(air_gapped.cx.read(MODULE_LOCK), before);
    }

    air_gapped.run(&["install", "--modules-only"]).expect_code(0);
    fs::remove_dir_all(air_gapped.modules().join("zip")).unwrap();
    fs::remove_dir_all(air_gapped.modules().join("git")).unwrap();
    air_gapped
        .run(&["verify"])
        .expect_failure(exit_code::DIFFERENCE, "its directory does not exist");
    air_gapped.run(&["verify", "--fix"]).expect_code(0);
    assert_eq!(air_gapped.cx.read(MODULE_LOCK), before);
}

#[test]
fn lock_from_the_air_gapped_side_works_on_the_connected_side() {
    let (fixture, _web) = mirrored();
    let air_gapped = AirGappedSide::new(&fixture);
    fs::remove_file(air_gapped.cx.work_dir().join(MODULE_LOCK)).unwrap();
    air_gapped.run(&["lock", "--modules-only"]).expect_code(0);
    let lock = air_gapped.cx.read(MODULE_LOCK);
    assert!(!lock.contains("commit"), "{lock}");

    fixture.cx.write(&format!("root/{MODULE_LOCK}"), lock);
    let install = ["-C", "root", "install", "--modules-only", "--locked"];
    fixture.cx.run(install).expect_code(0);
    fixture.mirror(["--root", "root", "--allow-host", "localhost"]).expect_code(0);
}

#[test]
fn repacked_archive_with_other_hidden_files_is_refused() {
    let (fixture, _web) = mirrored();
    let air_gapped = AirGappedSide::new(&fixture);

    let archive =
        air_gapped.mirror.join(format!("modules/{HOST}/acme/zip/any")).join("1.0.0/module.zip");
    let mut repacked = entries();
    repacked.push(archive_file(".more", ""));
    fs::write(archive, zip(&repacked)).unwrap();

    let outcome = air_gapped.run(&["install", "--modules-only", "--no-cache"]);
    let outcome = outcome.expect_code(exit_code::VERIFICATION);
    let message = "zip/any` 1.0.0 has changed since it was locked";
    assert_eq!(outcome.stderr.matches(message).count(), 1, "{outcome}");
    assert!(!air_gapped.modules().join("zip").exists());

    let outcome = air_gapped.run(&["lock", "--upgrade", "module.zip", "module.near", "--check"]);
    let outcome = outcome.expect_code(exit_code::DIFFERENCE);
    for message in ["is locked as archive `sha256:", ", but is archive `sha256:", "`h1:"] {
        assert!(outcome.stderr.contains(message), "{outcome}");
    }
}

#[test]
fn module_lock_applies_when_installing_from_a_mirror_directory() {
    let (fixture, _web) = mirrored();
    let air_gapped = AirGappedSide::new(&fixture);
    let from = air_gapped.mirror.to_str().unwrap();

    air_gapped.run(&["install", "--modules-only", "--locked", "--mirror", from]).expect_code(0);
    air_gapped.run(&["verify"]).expect_code(0);

    fs::remove_file(air_gapped.cx.work_dir().join(MODULE_LOCK)).unwrap();
    air_gapped.run(&["lock", "--modules-only", "--mirror", from]).expect_code(0);
    assert_eq!(air_gapped.cx.read(MODULE_LOCK), fixture.cx.read(&format!("root/{MODULE_LOCK}")));
}
