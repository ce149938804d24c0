//! An upgrade edits and reports only what a commit can hold.

use std::fs;

use provender_test_support::fixtures::basic::{
    Fixture, net_with_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::served_mirror::assert_has;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, describe_rows, locks_version, publish_module_releases, run_upgrade,
    with_module,
};
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, create_tagged, git, git_init};

fn upgrades(fixture: &Fixture, options: &[&str]) -> Vec<String> {
    let result = run_upgrade(fixture, &[&["--json"], options].concat()).expect_code(0).result();
    describe_rows(result["upgrades"].as_array().unwrap(), ["old", "new"])
}

/// `prod` calls a module in the submodule `vendor`, which also has a root module.
fn with_submodule() -> Fixture {
    let fixture = with_module("");
    let pinned = constrained_module_call("\"1.0.0\"");
    let root = format!("{pinned}terraform {{\nbackend \"local\" {{}}\n}}\n");
    let library = fixture.cx.path("library");
    create_tagged(&library, &[("app/main.tf", &pinned), ("demo/main.tf", &root)]);

    let dir = fixture.cx.work_dir();
    git_init(&dir);
    git(&dir, &["submodule", "add", "--quiet", library.to_str().unwrap(), "vendor"]);
    fixture.cx.write("prod/main.tf", call("app", "../vendor/app"));
    fixture.backend_in("prod");
    commit_all(&dir, "start");
    fixture
}

#[test]
fn submodule_holds_its_versions_back_and_stays_clean() {
    let fixture = with_submodule();

    let outcome = run_upgrade(&fixture, &["--recursive", "--major"]).expect_code(0);

    assert_has(&outcome.stderr, &["it is in a git submodule", "skipping `vendor/demo`"], &[]);
    assert_eq!(git(&fixture.cx.work_dir().join("vendor"), &["status", "--porcelain"]), "");
}

#[test]
fn run_in_a_submodule_and_a_copy_without_git_are_upgraded() {
    let fixture = with_submodule();
    let upgraded = ["acme/far/any 1.0.0 1.1.0"];
    assert_eq!(upgrades(&fixture, &["-C", "vendor", "--recursive", "--dry-run"]), upgraded);

    fs::remove_file(fixture.cx.work_dir().join("vendor/.git")).unwrap();
    assert_eq!(upgrades(&fixture, &["--root", "prod"]), upgraded);
}

#[test]
fn version_that_no_file_records_is_not_listed() {
    let fixture = with_module("");
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.install([]).expect_code(0);

    fixture.cx.write("main.tf", constrained_module_call("\">= 1.0, < 2.0\""));
    assert_eq!(upgrades(&fixture, &[]), [""; 0]);
    assert_has(&run_upgrade(&fixture, &[]).stderr, &["nothing records the new version"], &[]);

    fixture.cx.write("main.tf", constrained_module_call("\"~> 1.0\""));
    assert_eq!(upgrades(&fixture, &[]), ["acme/far/any 1.0.0 1.1.0"]);
}

#[test]
fn packages_that_only_a_denied_module_needs_are_listed_as_dropped() {
    let fixture = with_module("");
    let old = required_providers([("acme/net", "1.0.0")])
        + &call("inner", &format!("{HOST}/acme/inner/any"));
    publish_module_releases(&fixture, "far", &[("1.0.0", &old), ("1.1.0", "")]);
    publish_module_releases(&fixture, "inner", &[("3.0.0", "")]);
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.run(["lock"]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/far/any@1.0.0\" {{}}\n"));

    assert_eq!(
        upgrades(&fixture, &["--denied"]),
        ["acme/far/any 1.0.0 1.1.0", "acme/inner/any 3.0.0 -", "acme/net 1.0.0 -"]
    );
}

#[test]
fn rc10_is_newer_than_rc9() {
    let fixture = Fixture::with_providers([net_with_versions(["3.0.1-rc9", "3.0.1-rc10"])]);
    fixture.root([("acme/net", "3.0.1-rc9")]);
    run_line(&fixture, "lock").expect_code(0);
    assert_eq!(upgrades(&fixture, &["--dry-run"]), ["acme/net 3.0.1-rc9 3.0.1-rc10"]);

    fixture.root([("acme/net", "3.0.1-rc10")]);
    assert_has(&run_line(&fixture, "lock").expect_code(0).to_string(), &[], &["downgrade"]);
    assert_eq!(upgrades(&fixture, &[]), [""; 0]);

    fixture.root([("acme/net", "3.0.1-rc9")]);
    assert_has(&run_line(&fixture, "lock").stderr, &["--allow-downgrade"], &[]);
    assert!(locks_version(&fixture, ".", "3.0.1-rc10"));
}
