//! Versions of modules that a mirror denies.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::module_mirror::{
    app_address, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::NET;
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::call;
use provender_test_support::{Outcome, exit_code};
use serde_json::Value;

const DENY: &str =
    "deny \"registry.example.test/acme/app/any@1.0.0\" { reason = \"leaks keys\" }\n";

const DENIED_MESSAGE: &str = "1.0.0 is denied: leaks keys";

/// A mirror of two versions.
pub(in crate::commands) fn mirrored() -> Fixture {
    let fixture = registry_with_app_module();
    fixture.mirror(["--all-versions", &app_address()]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
    fixture
}

/// The versions that the mirror lists. Also checks that exactly these can be downloaded.
pub(in crate::commands) fn visible_versions(fixture: &Fixture, mirror: &str) -> Vec<String> {
    let module = format!("{mirror}/modules/{}", app_address());
    let list: Value =
        serde_json::from_str(&fixture.cx.read(&format!("{module}/versions"))).unwrap();
    let rows = list["modules"][0]["versions"].as_array().unwrap().iter();
    let mut versions: Vec<_> =
        rows.map(|row| row["version"].as_str().unwrap().to_owned()).collect();
    versions.sort();

    for version in ["0.9.0", "1.0.0"] {
        let download = fixture.cx.work_dir().join(format!("{module}/{version}/download"));
        assert_eq!(download.exists(), versions.contains(&version.to_owned()), "{version}");
    }

    versions
}

fn allow(fixture: &Fixture) {
    fixture.cx.write("provender.hcl", format!("{DENY}allow \"{}@1.0.0\" {{}}\n", app_address()));
}

pub(in crate::commands) fn verify(fixture: &Fixture, mirror: &str) -> Outcome {
    fixture.run(["mirror", "verify", "--mirror", mirror])
}

#[test]
fn denied_version_disappears_until_it_is_allowed() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);

    // The rule applies even though the run mirrors something else.
    let outcome = fixture.mirror([NET, CONFIG]).expect_code(0);
    assert!(outcome.stdout.contains(DENIED_MESSAGE), "{outcome}");
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
    verify(&fixture, "mirror").expect_code(0);

    // The mirror remembers the denial in a run without the project file.
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let outcome = fixture.mirror(["--all-versions", &app_address()]).expect_code(0);
    assert!(outcome.stdout.contains(DENIED_MESSAGE), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);

    allow(&fixture);
    fixture.registry.clear_requests();
    fixture.mirror([NET, CONFIG]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
    assert!(!fixture.registry.request_lines().iter().any(|line| line.contains("module.zip")));
    verify(&fixture, "mirror").expect_code(0);
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let fixture = registry_with_app_module();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([&app_address(), CONFIG]).expect_code(0);

    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fixture.mirror([&app_address()]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
}

#[test]
fn copy_of_a_mirror_gets_its_denials() {
    let fixture = mirrored();
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "far"), ["0.9.0", "1.0.0"]);

    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([NET, CONFIG]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();

    let outcome = fixture.run(["mirror", "copy", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert!(outcome.stdout.contains(DENIED_MESSAGE), "{outcome}");
    assert_eq!(visible_versions(&fixture, "far"), ["0.9.0"]);
    verify(&fixture, "far").expect_code(0);
}

#[test]
fn mirror_of_modules_is_not_emptied_by_a_project_file() {
    let fixture = registry_with_app_module();
    publish_module_files(
        &fixture,
        "acme/app/any",
        &["0.9.0", "1.0.0"],
        &[archive_file("main.tf", "")],
    );
    fixture.mirror(["--all-versions", &app_address()]).expect_code(0);
    fixture.cx.write("provender.hcl", "deny \"registry.example.test/*/*/*\" {}\n");
    fixture.cx.write("main.tf", "terraform {}\n");

    let outcome = fixture.mirror(["--root", ".", CONFIG]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("correct the `deny` blocks"), "{outcome}");
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
}

#[test]
fn only_registry_module_can_be_denied_beside_a_repository() {
    let fixture = mirrored();
    let repository = tagged_repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("main.tf", call("vpc", &repository));
    fixture.mirror(["--root", "."]).expect_code(0);

    fixture.cx.write("provender.hcl", format!("deny \"{}\" {{}}\n", app_address()));
    fixture.mirror(["--root", ".", CONFIG]).expect_code(0);
    let versions = format!("mirror/modules/{}/versions", app_address());
    assert!(!fixture.cx.work_dir().join(versions).exists());
}

#[test]
fn prune_keeps_the_newest_version_that_is_not_denied() {
    let fixture = mirrored();
    expire_requests(&fixture);
    fixture.cx.write("provender.hcl", DENY);
    fixture.cx.write("main.tf", call("app", &app_address()));

    run_prune(&fixture, ["--yes"]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
}
