//! The disk of a directory mirror: temporary files, owners, free space and readiness.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::Path;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::provider_mirror::{
    assert_verifies, run_prune, with_three_mirrored_versions,
};
use provender_test_support::programs::report_skipped;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{ProviderSpec, exit_code, tree};

/// A fixture with modules in its registry, whose `TMPDIR` is a file and therefore unusable.
fn without_system_temp_dir() -> Fixture {
    let mut fixture = registry_with_app_module();
    let file = fixture.cx.write("not-a-directory", "");
    fixture.cx.env("TMPDIR", file);
    fixture
}

#[test]
fn temporary_files_lie_beside_the_mirror_and_are_removed() {
    let fixture = without_system_temp_dir();
    fixture.cx.write(".provender-killed.tmp/clone", "");

    fixture.mirror([&format!("{HOST}/acme/base/any")]).expect_code(0);

    let names = tree::names(&fixture.cx.work_dir());
    assert!(names.iter().all(|name| !name.contains(".provender-")), "{names:?}");
}

#[test]
fn mirror_in_a_working_tree_needs_the_system_directory() {
    let fixture = without_system_temp_dir();
    fixture.cx.write(".git/HEAD", "ref: refs/heads/main\n");

    let outcome = fixture.mirror([&format!("{HOST}/acme/base/any")]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("not-a-directory"), "{outcome}");

    let command = fixture.cx.command(["serve", "mirror", "--pull-through"]);
    let mut server = MirrorServer::from_command(command);
    server.wait_for_stderr("cannot write temporary files");
}

#[test]
fn server_is_ready_only_while_its_directory_exists() {
    let fixture = Fixture::standard();
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", "--pull-through"]);
    let mirror = fixture.cx.work_dir().join("mirror");
    let moved = fixture.cx.path("moved");
    assert_eq!(server.get("readyz").status(), 200);

    fs::rename(&mirror, &moved).unwrap();
    assert_eq!(server.get("readyz").status(), 503);
    assert_eq!(server.get("healthz").status(), 200);

    fs::rename(&moved, &mirror).unwrap();
    assert_eq!(server.get("readyz").status(), 200);
}

#[test]
fn added_files_are_as_accessible_as_the_mirror_as_root() {
    // A version with upper-case letters is also stored unpacked.
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0-RC1")]);
    let mirror = fixture.cx.work_dir().join("mirror");
    fs::create_dir(&mirror).unwrap();
    fs::set_permissions(&mirror, Permissions::from_mode(0o770)).unwrap();
    if chown(&mirror, Some(1234), Some(5678)).is_err() {
        report_skipped("root, to give files to another user");
        return;
    }

    fixture.mirror([&format!("{NET}@1.0.0-RC1")]).expect_code(0);
    assert_verifies(&fixture);
    assert_shared_with_service(&mirror);

    run_prune(&fixture, ["--unused-for", "0d", "--yes", "--allow-empty"]).expect_code(0);
    assert_shared_with_service(&mirror);
}

fn assert_shared_with_service(dir: &Path) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        let metadata = path.metadata().unwrap();
        let access = (metadata.uid(), metadata.gid(), metadata.mode() & 0o662);
        assert_eq!(access, (1234, 5678, 0o660), "{}", path.display());

        if metadata.is_dir() {
            assert_shared_with_service(&path);
        }
    }
}

#[test]
fn prune_frees_a_disk_without_inodes_but_obeys_the_grace_period() {
    const MOUNT: &str = "mount -t tmpfs -o nr_inodes=100 none disk";
    const SCRIPT: &str = r#"
        cp -R mirror disk
        n=0; while true >disk/$n; do n=$((n + 1)); done
        prune="mirror prune --mirror disk/mirror --unused-for 0d --lock lock.hcl --yes"
        "$0" $prune
        cp -R disk/mirror with-grace
        "$0" $prune --grace 0d && rm -r mirror && cp -R disk/mirror .
    "#;

    let fixture = with_three_mirrored_versions();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{ version = \"1.0.0\" }}\n"));
    fixture.cx.write("disk/empty", "");
    let run_on_small_disk = |script: &str| {
        let script = format!("{MOUNT} || exit; {script}");
        let arguments = ["unshare", "-rm", "sh", "-c", &script, env!("CARGO_BIN_EXE_provender")];
        fixture.cx.run_program(Path::new("env"), arguments)
    };
    if !run_on_small_disk("echo mounted").stdout.contains("mounted") {
        report_skipped("user namespaces, to mount a file system");
        return;
    }

    let outcome = run_on_small_disk(SCRIPT).expect_code(0);

    let archives = |dir| fixture.names(dir).iter().filter(|name| name.contains(".zip")).count();
    assert!(outcome.stderr.contains("`--grace 0d`"), "{outcome}");
    assert_eq!(archives("with-grace"), 3);
    assert_eq!(archives("mirror"), 1);
    assert_verifies(&fixture);
}
