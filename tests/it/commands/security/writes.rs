//! Promise 2: the program writes and deletes only in its target directories and caches. Links do not lead it out of them.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use provender_test_support::archive::{ArchiveEntry, archive_entry, release_entries, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, MANIFEST};
use provender_test_support::fixtures::provider_archives::{
    NET_1_0_0, assert_rejected_by_install_and_mirror, with_archive,
};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::security::serve_module;
use provender_test_support::module::call;
use provender_test_support::{Outcome, exit_code, tree};

const REFUSED: &str = "it is a symbolic link, which could point elsewhere";

/// Creates the directory `outside` with a file of the user in it, and a symlink to it at `link`.
fn plant_symlink(outside: PathBuf, link: &Path) -> PathBuf {
    fs::create_dir_all(outside.join("net")).unwrap();
    fs::write(outside.join("net/precious"), "mine").unwrap();
    fs::create_dir_all(link.parent().unwrap()).unwrap();
    symlink(&outside, link).unwrap();
    outside
}

fn assert_rejected(outcome: &Outcome, outside: &Path, link: &str) {
    assert!(outcome.stderr.contains(REFUSED), "{link}: {outcome}");
    assert!(outcome.stderr.contains("remove the link"), "{link}: {outcome}");

    let names = |dir: &Path| fs::read_dir(dir).unwrap().count();
    assert_eq!((names(outside), names(&outside.join("net"))), (1, 1), "{link}");
    assert_eq!(fs::read(outside.join("net/precious")).unwrap(), b"mine");
}

#[test]
fn repository_symlinks_cannot_redirect_provider_writes() {
    for link in [
        ".terraform".to_owned(),
        ".terraform/providers".to_owned(),
        format!(".terraform/providers/{HOST}"),
        format!(".terraform/providers/{HOST}/acme"),
    ] {
        let fixture = Fixture::standard();
        fixture.root([("acme/net", "1.0.0")]);
        let outside = plant_symlink(fixture.cx.path("outside"), &fixture.cx.work_dir().join(&link));

        let outcome = fixture.install([]).expect_code(exit_code::LOCAL);
        assert_rejected(&outcome, &outside, &link);
        assert!(outcome.stderr.contains("`TF_PLUGIN_CACHE_DIR`"), "{outcome}");
    }
}

#[test]
fn repository_symlinks_cannot_redirect_module_writes() {
    for link in [".terraform", ".terraform/modules"] {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", remote_module_call());
        let outside = plant_symlink(fixture.cx.path("outside"), &fixture.cx.work_dir().join(link));
        assert_rejected(
            &fixture.install(["--modules-only"]).expect_code(exit_code::LOCAL),
            &outside,
            link,
        );
    }
}

#[test]
fn repository_symlink_is_not_used_as_package_cache() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    let cache = fixture.cx.work_dir().join(".cache/provender");
    let outside = plant_symlink(fixture.cx.path("outside"), &cache);
    let before = fs::read_dir(&outside).unwrap().count();
    fixture.cx.env("PROVENDER_CACHE_DIR", &cache);

    fixture.install([]).expect_code(0);
    assert_eq!(fs::read_dir(&outside).unwrap().count(), before);
}

#[test]
fn a_data_directory_that_the_user_names_may_be_a_link() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let data = fixture.cx.path("data");
    fs::create_dir(&data).unwrap();
    symlink(&data, fixture.cx.work_dir().join("linked")).unwrap();
    fixture.cx.env("TF_DATA_DIR", "linked");

    fixture.install([]).expect_code(0);
    assert!(data.join("providers").join(HOST).is_dir());

    // In a repository, a pull request could add a symlink with that name.
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    for spelling in ["linked", "./linked", "x/../linked", "../place/linked"] {
        fixture.cx.env("TF_DATA_DIR", spelling);
        let outcome = fixture.install([]).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("it is a symbolic link"), "{outcome}");
    }
}

#[test]
fn mirror_symlinks_cannot_redirect_writes() {
    for link in [
        HOST.to_owned(),
        format!("{HOST}/acme"),
        format!("{HOST}/acme/net"),
        "catalogs".to_owned(),
        format!("catalogs/providers/{HOST}"),
    ] {
        let fixture = Fixture::standard();
        let outside = plant_symlink(
            fixture.cx.path("outside"),
            &fixture.cx.work_dir().join("mirror").join(&link),
        );

        let outcome = fixture.mirror(["registry.example.test/acme/net"]);
        assert_rejected(&outcome.expect_code(exit_code::LOCAL), &outside, &link);
    }
}

#[test]
fn a_link_in_place_of_a_lock_file_is_not_followed() {
    let fixture = Fixture::standard();
    fs::create_dir_all(fixture.cx.work_dir().join("mirror/catalogs")).unwrap();
    symlink(fixture.cx.path("made"), fixture.cx.work_dir().join("mirror/catalogs/.lock")).unwrap();

    let outcome = fixture.mirror(["registry.example.test/acme/net"]);
    outcome.expect_failure(exit_code::LOCAL, "cannot open the lock file");
    assert!(!fixture.cx.path("made").exists());
}

#[test]
fn run_block_name_cannot_traverse_paths() {
    let fixture = registry_with_remote_module();
    let victim = fixture.cx.write("../victim/precious", "");
    fixture.cx.write("main.tf", "");
    let run = format!(
        "run \"/../../../../victim\" {{\n  module {{\n    source = \"{HOST}/acme/far/any\"\n  }}\n}}\n"
    );
    fixture.cx.write("t.tftest.hcl", run);

    let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::LOCAL);
    let expected = "t.tftest.hcl:2:3: `/../../../../victim` is not a valid name";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(victim.is_file());
}

#[test]
fn no_module_replaces_the_modules_manifest() {
    let fixture = registry_with_remote_module();
    let inner = serve_module(&fixture, "/b.zip", "");
    let outer = serve_module(&fixture, "/a.zip", &call("json", &inner));
    fixture.cx.write("main.tf", call("modules", &outer) + &remote_module_call());

    let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::LOCAL);
    let expected = "its directory would be `modules.json`, the name of the tools' module manifest";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(fixture.cx.read(MANIFEST).contains("\"Key\":\"far\""));
}

#[test]
fn links_in_the_repository_are_not_followed_for_settings_that_name_them() {
    let mut fixture = registry_with_remote_module();
    fixture.cx.write(".git/HEAD", "");
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write("calls.tf", remote_module_call());

    let secret = fixture.cx.write("../victim/secret", "hunter2 = 1\n");
    let victim = secret.parent().unwrap();
    let link = fixture.cx.work_dir().join("link");
    symlink(victim, &link).unwrap();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", &link);
    fixture.cx.env("XDG_DATA_HOME", &link);

    fixture.install([]).expect_code(0);
    assert_eq!(fs::read_dir(victim).unwrap().count(), 1);

    let outcome = fixture.install(["--config", "link/secret"]).expect_code(exit_code::USAGE);
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
}

/// An ordinary release with one more member.
fn release_with_entry(member: ArchiveEntry) -> Vec<u8> {
    let mut members = release_entries("net", "1.0.0", "5", 64);
    members.push(member);
    zip(&members).to_vec()
}

#[test]
fn entry_with_path_traversal_is_refused() {
    let archive = release_with_entry(archive_entry("../../escaped", 0o644, b"x"));
    assert_snapshot!(assert_rejected_by_install_and_mirror(archive), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the name of entry `../../escaped` leads out of its directory

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

#[test]
fn entry_with_backslash_path_traversal_is_refused() {
    assert_rejected_by_install_and_mirror(release_with_entry(archive_entry(
        "a\\..\\..\\escaped",
        0o644,
        b"x",
    )));
}

#[test]
fn symlink_in_an_archive_becomes_no_link() {
    let fixture =
        with_archive(release_with_entry(archive_entry("passwd", 0o120_777, b"/etc/passwd")));
    let outcome = fixture.install(["--dir", "plugins", NET_1_0_0]).expect_code(0);
    let linked = tree::tree(&fixture.cx.work_dir()).into_iter().find(|line| line.contains(" -> "));
    assert_eq!(linked, None, "{outcome}");
}
