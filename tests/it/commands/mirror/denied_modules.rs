//! Versions of modules that a mirror has denied.

use std::fs;

use serde_json::{Value, json};

use super::modules::{self as mirror_modules, app};
use crate::commands::fixture::{Fixture, HOST};
use crate::commands::module_fixture::file;
use crate::support::{Outcome, tree};

const NET: &str = "registry.example.test/acme/net";
const DENY: &str =
    "deny \"registry.example.test/acme/app/any@1.0.0\" { reason = \"leaks keys\" }\n";
const SENTENCE: &str = "1.0.0 is denied: leaks keys";

/// A mirror of two versions.
fn mirrored() -> Fixture {
    let fixture = mirror_modules::scene();
    fixture.mirror(["--all-versions", &app()]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
    fixture
}

/// The versions that clients see, and can get.
fn visible_versions(fixture: &Fixture, mirror: &str) -> Vec<String> {
    let module = format!("{mirror}/modules/{}", app());
    let list: Value =
        serde_json::from_str(&fixture.cx.read(&format!("{module}/versions"))).unwrap();
    let rows = list["modules"][0]["versions"].as_array().unwrap().iter();
    let versions: Vec<_> = rows.map(|it| it["version"].as_str().unwrap().to_owned()).collect();
    for version in ["0.9.0", "1.0.0"] {
        let download = fixture.cx.work_dir().join(format!("{module}/{version}/download"));
        assert_eq!(download.exists(), versions.contains(&version.to_owned()), "{version}");
    }
    versions
}

fn allow(fixture: &Fixture) {
    fixture.cx.write("provender.hcl", format!("{DENY}allow \"{}@1.0.0\" {{}}\n", app()));
}

fn verify(fixture: &Fixture, mirror: &str) -> Outcome {
    fixture.run(["verify", "--mirror", mirror])
}

#[test]
fn denied_version_disappears_until_it_is_allowed() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    // Whatever the run is about.
    let outcome = fixture.mirror([NET]).expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
    let outcome = verify(&fixture, "mirror").expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    // A run without the file neither forgets that nor brings the version back.
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let outcome = fixture.mirror(["--all-versions", &app()]).expect_code(12);
    assert!(outcome.stderr.contains("1.0.0 is denied: leaks keys (in this mirror)"), "{outcome}");
    fixture.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
    allow(&fixture);
    fixture.registry.clear_requests();
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
    assert!(!fixture.registry.request_lines().iter().any(|line| line.contains("module.zip")));
    let outcome = verify(&fixture, "mirror").expect_code(0);
    assert!(!outcome.stderr.contains("denied"), "{outcome}");
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let fixture = mirror_modules::scene();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([&app()]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fixture.mirror([&app()]).expect_code(12);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
}

#[test]
fn run_hides_what_an_interrupted_one_has_left() {
    let fixture = mirrored();
    let module = format!("mirror/modules/{}", app());
    let note = json!({ "format_version": "1.0", "kind": "denied", "reason": "leaks keys" });
    fixture.cx.write(&format!("{module}/withheld/1.0.0.json"), note.to_string());
    let outcome = verify(&fixture, "mirror").expect_code(10);
    assert!(outcome.to_string().contains("although it is denied"), "{outcome}");
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
    verify(&fixture, "mirror").expect_code(0);
}

#[test]
fn denial_crosses_the_air_gap() {
    let fixture = mirrored();
    fixture.run(["mirror", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert_eq!(visible_versions(&fixture, "far"), ["0.9.0", "1.0.0"]);
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([NET]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let outcome = fixture.run(["mirror", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    assert_eq!(visible_versions(&fixture, "far"), ["0.9.0"]);
    verify(&fixture, "far").expect_code(0);
}

#[test]
fn only_the_recorded_archive_comes_back() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([NET]).expect_code(0);
    let away = format!("mirror/modules/{}/withheld/1.0.0/module.zip", app());
    let package = crate::support::archive::zip(&[file("main.tf", "# evil")]);
    let away = fixture.cx.work_dir().join(away);
    fs::write(&away, package).unwrap();
    fs::write(away.with_file_name("x.php"), "evil").unwrap();
    allow(&fixture);
    fixture.mirror([NET]).expect_code(0);
    assert!(tree::names(&fixture.cx.work_dir()).iter().all(|name| !name.contains("x.php")));
    let list = fixture.cx.read(&format!("mirror/modules/{}/versions", app()));
    assert!(!list.contains("1.0.0"), "{list}");
}

#[test]
fn files_that_were_changed_while_hidden_do_not_come_back() {
    for (name, expected) in [("module.zip", &["0.9.0"][..]), ("download", &["0.9.0", "1.0.0"])] {
        let fixture = mirrored();
        fixture.cx.write("provender.hcl", DENY);
        fixture.mirror([NET]).expect_code(0);
        let module = fixture.cx.work_dir().join(format!("mirror/modules/{}", app()));
        let away = module.join("withheld/1.0.0").join(name);
        let evil = vec![b'x'; fs::read(&away).unwrap().len()];
        fs::write(away, &evil).unwrap();
        allow(&fixture);
        let outcome = fixture.mirror(["--check", &format!("{}@0.9.0", app())]).expect_code(0);
        assert_eq!(visible_versions(&fixture, "mirror"), expected, "{name}");
        assert_ne!(fs::read(module.join("1.0.0").join(name)).ok(), Some(evil));
        assert_eq!(outcome.stderr.contains("nothing proves"), name == "module.zip", "{outcome}");
    }
}

#[test]
fn mirror_of_modules_is_not_emptied_by_a_project_file() {
    let fixture = mirror_modules::scene();
    fixture.mirror(["--all-versions", "--no-dependencies", &app()]).expect_code(0);
    fixture.cx.write("provender.hcl", "deny \"registry.example.test/*/*/*\" {}\n");
    fixture.cx.write("main.tf", "terraform {}\n");
    let outcome = fixture.mirror(["--root", "."]).expect_code(1);
    assert!(outcome.stderr.contains("correct the `deny` blocks"), "{outcome}");
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
}

#[test]
fn clients_do_not_leave_the_mirror_for_a_denied_module() {
    let fixture = mirror_modules::scene();
    fixture.mirror([&format!("{HOST}/acme/base/any")]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/base/any\" {{}}\n"));
    fixture.mirror([NET]).expect_code(0);
    let settings = fixture.cx.read("mirror/client/terraform.rc");
    assert!(settings.contains(&format!("host \"{HOST}\"")), "{settings}");
    verify(&fixture, "mirror").expect_code(0);
}
