//! The subcommands of `cache`.

use std::fs::{self, File};
use std::time::SystemTime;

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{DAY, Fixture, without_digests};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::tree;
use serde_json::json;

/// A fixture whose cache holds `acme/net` 1.0.0, 1.1.0 and 2.0.0, used in this order.
fn with_filled_cache() -> Fixture {
    let fixture = Fixture::standard().locking_only_linux();
    for version in ["1.0.0", "1.1.0", "2.0.0"] {
        fixture.root_in(version, [("acme/net", version)]);
        fixture.install_in(version, []).expect_code(0);
    }

    for (version, days) in [("1.0.0", 30), ("1.1.0", 20), ("2.0.0", 0)] {
        set_last_used(&fixture, version, days);
    }
    fixture
}

fn set_last_used(fixture: &Fixture, version: &str, days: u32) {
    let zh = fixture.registry.zh("acme/net", version, LINUX);
    let name = format!("v1/locks/{}.lock", zh.trim_start_matches("zh:"));
    let lock = File::options().write(true).open(fixture.cx.cache().join(name));
    let used = SystemTime::now() - DAY * days - DAY / 2;
    lock.unwrap().set_modified(used).unwrap();
}

fn versions(fixture: &Fixture) -> Vec<String> {
    let packages =
        fixture.run(["cache", "info", "--json"]).expect_code(0).result()["packages"].clone();
    let packages = packages.as_array().unwrap().iter();
    packages.map(|package| package["version"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn info_lists_packages_and_sizes() {
    let fixture = with_filled_cache();
    assert_snapshot!(fixture.run(["cache", "info"]), @"
    code: 0
    --- stdout
    address                         version  platform     size     verification
    registry.example.test/acme/net  1.0.0    linux_amd64  2.4 KiB  signed by [KEY]
    registry.example.test/acme/net  1.1.0    linux_amd64  2.4 KiB  signed by [KEY]
    registry.example.test/acme/net  2.0.0    linux_amd64  2.4 KiB  signed by [KEY]
    3 provider packages (zipped 4.1 KiB, unpacked 3.1 KiB) in [TEMP]/cache
    --- stderr
    ");

    let json = fixture.run(["cache", "info", "--json"]).expect_code(0).result();
    assert_eq!(json["cache"]["archives"], 3);
    assert_eq!(json["packages"][0]["address"], format!("{HOST}/acme/net"));
    assert_eq!(json["packages"][0]["verdict"], "signed");
}

#[test]
fn empty_and_absent_caches_are_no_failure() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.run(["cache", "info"]), @"
    code: 0
    --- stdout
    0 provider packages (zipped 0 B, unpacked 0 B) in [TEMP]/cache
    --- stderr
    ");

    fixture.run(["cache", "verify"]).expect_code(0);
    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert_eq!(tree::names(&fixture.cx.cache()), [""; 0]);
    fixture
        .run(["cache", "info", "--no-cache"])
        .expect_failure(exit_code::USAGE, "unexpected argument '--no-cache'");
}

#[test]
fn verify_reports_and_removes_damaged_entries() {
    let fixture = with_filled_cache();
    assert_snapshot!(fixture.run(["cache", "verify"]), @"
    code: 0
    --- stdout
    no problems found: 3 provider packages (zipped 4.1 KiB, unpacked 3.1 KiB) in [TEMP]/cache
    --- stderr
    ");

    let (archive, _) = fixture.cached("1.0.0");
    fs::write(&archive, "tampered").unwrap();
    let (_, unpacked) = fixture.cached("1.1.0");
    fs::write(unpacked.join("LICENSE.txt"), "All rights reserved.").unwrap();
    let (archive, _) = fixture.cached("2.0.0");
    fs::remove_file(&archive).unwrap();

    let outcome = fixture.run(["cache", "verify"]).expect_code(exit_code::VERIFICATION);
    let lines: Vec<_> = outcome.stdout.lines().collect();
    assert_eq!(lines.len(), 3, "{outcome}");
    for version in ["1.0.0", "1.1.0", "2.0.0"] {
        let package = format!("of {HOST}/acme/net {version} for {LINUX}");
        assert!(outcome.stdout.contains(&package), "{outcome}");
    }
    assert_eq!(
        without_digests(&outcome).stderr,
        "error: the package cache has 3 problems

hint: no action is needed: damaged entries were removed and will be restored when they are next needed
"
    );

    let again = fixture.run(["cache", "verify"]).expect_code(0);
    assert!(again.stdout.contains("no problems found: 1 provider package"), "{again}");
}

#[test]
fn verify_prints_findings_as_json() {
    let fixture = with_filled_cache();
    let (archive, _) = fixture.cached("1.0.0");
    fs::write(&archive, "tampered").unwrap();
    fs::remove_file(fixture.cached("2.0.0").0).unwrap();

    let outcome = fixture.run(["cache", "verify", "--json"]).expect_code(exit_code::VERIFICATION);
    let json = outcome.result();
    let findings = json["findings"].as_array().unwrap().iter();
    let mut kinds: Vec<_> = findings.map(|finding| finding["kind"].as_str().unwrap()).collect();
    kinds.sort_unstable();
    assert_eq!(kinds, ["mismatch", "missing"]);
    assert_eq!(outcome.errors()[0]["exit_code"], exit_code::VERIFICATION);
}

#[test]
fn missing_archive_alone_is_a_difference() {
    let fixture = with_filled_cache();
    fs::remove_file(fixture.cached("2.0.0").0).unwrap();
    fixture
        .run(["cache", "verify"])
        .expect_failure(exit_code::DIFFERENCE, "is missing or cannot be hashed");
}

#[test]
fn gc_by_age_deletes_unused_packages() {
    let fixture = with_filled_cache();
    let dry = fixture.run(["cache", "gc", "--unused-for", "25d", "--dry-run"]);
    assert_snapshot!(dry, @"
    code: 0
    --- stdout
    action  address                         version  platform     size
    remove  registry.example.test/acme/net  1.0.0    linux_amd64  1.0 KiB
    would remove 1 provider package (1.0 KiB)
    would remove 4.1 KiB of redundant files
    --- stderr
    would remain: 2 provider packages (zipped 0 B, unpacked 2.0 KiB) in [TEMP]/cache
    ");
    assert_eq!(versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);

    fixture.run(["cache", "gc", "--unused-for", "25d"]).expect_code(0);
    assert_eq!(versions(&fixture), ["1.1.0", "2.0.0"]);
    let (archive, unpacked) = fixture.cached("1.0.0");
    assert!(!archive.exists() && !unpacked.exists());
    assert!(fixture.installed_in("1.0.0", "1.0.0", "LICENSE.txt").is_file());
}

#[test]
fn gc_check_fails_if_a_package_would_be_deleted() {
    let fixture = with_filled_cache();
    fixture.run(["cache", "gc", "--check", "--max-size", "1GiB"]).expect_code(0);

    let outcome = fixture.run(["cache", "gc", "--check", "--unused-for", "25d", "--json"]);
    let outcome = outcome.expect_code(exit_code::DIFFERENCE);

    assert_eq!(outcome.json()["command"], "cache gc");
    assert_eq!(outcome.result()["packages"][0]["action"], "would_remove");
    assert_eq!(outcome.errors()[0]["message"], "1 cached package would be deleted");
    assert_eq!(versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);
}

#[test]
fn using_an_entry_updates_its_last_use() {
    let fixture = with_filled_cache();
    fixture.uninstall_in("1.0.0");
    fixture.install_in("1.0.0", ["--offline"]).expect_code(0);
    fixture.run(["cache", "gc", "--unused-for", "10d"]).expect_code(0);
    assert_eq!(versions(&fixture), ["1.0.0", "2.0.0"]);
}

#[test]
fn gc_by_size_deletes_the_least_recently_used_first() {
    let fixture = with_filled_cache();

    let outcome = fixture.run(["cache", "gc", "--max-size", "3KiB", "--json"]);
    let json = outcome.expect_code(0).result();
    assert_eq!(json["packages"][0]["action"], "removed");
    assert_eq!(json["packages"][0]["version"], "1.0.0");
    assert_eq!(json["summary"]["removed"], 1);
    assert_eq!(json["cache"]["archives"], 0);
    assert_eq!(versions(&fixture), ["1.1.0", "2.0.0"]);

    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert_eq!(versions(&fixture), [""; 0]);

    // Only lock files, directories and the cache tag remain.
    let names = tree::names(&fixture.cx.cache());
    let is_content = |name: &&String| !name.ends_with('/') && !name.contains("/locks/");
    let content: Vec<_> = names.iter().filter(is_content).collect();
    assert_eq!(content, ["v1/CACHEDIR.TAG"]);
}

#[test]
fn gc_by_size_counts_unfinished_downloads() {
    let fixture = with_filled_cache();
    let digest = "0a".repeat(32);
    let name = format!("v1/archives/.provender-{digest}.part");
    let part = fixture.cx.cache().join(name);
    fs::write(&part, vec![0; 1 << 20]).unwrap();

    let outcome = fixture.run(["cache", "gc", "--max-size", "100KiB"]);
    outcome.expect_code(0);

    assert!(!part.exists());
    assert_eq!(versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);
}

#[test]
fn gc_without_limits_deletes_no_package() {
    let fixture = with_filled_cache();
    fixture.run(["cache", "gc"]).expect_code(0);
    assert_eq!(versions(&fixture).len(), 3);
    fixture
        .run(["cache", "gc", "--max-size", "much"])
        .expect_failure(exit_code::USAGE, "a whole number with a unit");
}

#[test]
fn dir_prints_only_the_directory() {
    let outcome = Fixture::standard().run(["cache", "dir"]).expect_code(0);
    assert_eq!(outcome.stdout, "[TEMP]/cache\n");
}

#[test]
fn clean_removes_all_packages_and_keeps_installed_ones() {
    let fixture = with_filled_cache();

    fixture.run(["cache", "clean"]).expect_code(0);
    assert_eq!(versions(&fixture), [""; 0]);
    fixture.run(["-C", "2.0.0", "verify", "--platform", LINUX]).expect_code(0);
}

#[test]
fn clean_removes_modules() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.run(["lock", "--modules-only"]).expect_code(0);
    let cached = || fixture.run(["cache", "info", "--json"]).result()["cache"]["modules"].clone();
    assert_ne!(cached(), json!([]));

    fixture.run(["cache", "clean"]).expect_code(0);
    assert_eq!(cached(), json!([]));
}
