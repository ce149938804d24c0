//! Versions of modules that a mirror has denied.

use std::fs;

use serde_json::{Value, json};

use super::modules::{self as mirror_modules, app};
use crate::commands::module_scene::file;
use crate::commands::scene::{HOST, Scene};
use crate::support::{Outcome, tree};

const NET: &str = "registry.example.test/acme/net";
const DENY: &str =
    "deny \"registry.example.test/acme/app/any@1.0.0\" { reason = \"leaks keys\" }\n";
const SENTENCE: &str = "1.0.0 is denied: leaks keys";

/// A mirror of two versions.
fn mirrored() -> Scene {
    let scene = mirror_modules::scene();
    scene.mirror(["--all-versions", &app()]).expect_code(0);
    assert_eq!(seen(&scene, "mirror"), ["0.9.0", "1.0.0"]);
    scene
}

/// The versions that clients see, and can get.
fn seen(scene: &Scene, mirror: &str) -> Vec<String> {
    let module = format!("{mirror}/modules/{}", app());
    let list: Value = serde_json::from_str(&scene.cx.read(&format!("{module}/versions"))).unwrap();
    let rows = list["modules"][0]["versions"].as_array().unwrap().iter();
    let versions: Vec<_> = rows.map(|it| it["version"].as_str().unwrap().to_owned()).collect();
    for version in ["0.9.0", "1.0.0"] {
        let download = scene.cx.work().join(format!("{module}/{version}/download"));
        assert_eq!(download.exists(), versions.contains(&version.to_owned()), "{version}");
    }
    versions
}

fn allow(scene: &Scene) {
    scene.cx.write("provender.hcl", format!("{DENY}allow \"{}@1.0.0\" {{}}\n", app()));
}

fn verify(scene: &Scene, mirror: &str) -> Outcome {
    scene.run(["verify", "--mirror", mirror])
}

#[test]
fn denied_version_disappears_until_it_is_allowed() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    // Whatever the run is about.
    let outcome = scene.mirror([NET]).expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    assert_eq!(seen(&scene, "mirror"), ["0.9.0"]);
    let outcome = verify(&scene, "mirror").expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    // A run without the file neither forgets that nor brings the version back.
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    let outcome = scene.mirror(["--all-versions", &app()]).expect_code(12);
    assert!(outcome.stderr.contains("1.0.0 is denied: leaks keys (in this mirror)"), "{outcome}");
    scene.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_eq!(seen(&scene, "mirror"), ["0.9.0"]);
    allow(&scene);
    scene.registry.clear_requests();
    scene.mirror([NET]).expect_code(0);
    assert_eq!(seen(&scene, "mirror"), ["0.9.0", "1.0.0"]);
    assert!(!scene.registry.request_lines().iter().any(|line| line.contains("module.zip")));
    let outcome = verify(&scene, "mirror").expect_code(0);
    assert!(!outcome.stderr.contains("denied"), "{outcome}");
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let scene = mirror_modules::scene();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([&app()]).expect_code(0);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    scene.mirror([&app()]).expect_code(12);
    assert_eq!(seen(&scene, "mirror"), ["0.9.0"]);
}

#[test]
fn run_hides_what_an_interrupted_one_has_left() {
    let scene = mirrored();
    let module = format!("mirror/modules/{}", app());
    let note = json!({ "format_version": "1.0", "kind": "denied", "reason": "leaks keys" });
    scene.cx.write(&format!("{module}/withheld/1.0.0.json"), note.to_string());
    let outcome = verify(&scene, "mirror").expect_code(10);
    assert!(outcome.to_string().contains("although it is denied"), "{outcome}");
    scene.mirror([NET]).expect_code(0);
    assert_eq!(seen(&scene, "mirror"), ["0.9.0"]);
    verify(&scene, "mirror").expect_code(0);
}

#[test]
fn denial_crosses_the_air_gap() {
    let scene = mirrored();
    scene.run(["mirror", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert_eq!(seen(&scene, "far"), ["0.9.0", "1.0.0"]);
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([NET]).expect_code(0);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    let outcome = scene.run(["mirror", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert!(outcome.stderr.contains(SENTENCE), "{outcome}");
    assert_eq!(seen(&scene, "far"), ["0.9.0"]);
    verify(&scene, "far").expect_code(0);
}

#[test]
fn only_the_recorded_archive_comes_back() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([NET]).expect_code(0);
    let away = format!("mirror/modules/{}/withheld/1.0.0/module.zip", app());
    let package = crate::support::archive::zip(&[file("main.tf", "# evil")]);
    let away = scene.cx.work().join(away);
    fs::write(&away, package).unwrap();
    fs::write(away.with_file_name("x.php"), "evil").unwrap();
    allow(&scene);
    scene.mirror([NET]).expect_code(0);
    assert!(tree::names(&scene.cx.work()).iter().all(|name| !name.contains("x.php")));
    let list = scene.cx.read(&format!("mirror/modules/{}/versions", app()));
    assert!(!list.contains("1.0.0"), "{list}");
}

#[test]
fn files_that_were_changed_while_hidden_do_not_come_back() {
    for (name, expected) in [("module.zip", &["0.9.0"][..]), ("download", &["0.9.0", "1.0.0"])] {
        let scene = mirrored();
        scene.cx.write("provender.hcl", DENY);
        scene.mirror([NET]).expect_code(0);
        let module = scene.cx.work().join(format!("mirror/modules/{}", app()));
        let away = module.join("withheld/1.0.0").join(name);
        let evil = vec![b'x'; fs::read(&away).unwrap().len()];
        fs::write(away, &evil).unwrap();
        allow(&scene);
        let outcome = scene.mirror(["--check", &format!("{}@0.9.0", app())]).expect_code(0);
        assert_eq!(seen(&scene, "mirror"), expected, "{name}");
        assert_ne!(fs::read(module.join("1.0.0").join(name)).ok(), Some(evil));
        assert_eq!(outcome.stderr.contains("nothing proves"), name == "module.zip", "{outcome}");
    }
}

#[test]
fn mirror_of_modules_is_not_emptied_by_a_project_file() {
    let scene = mirror_modules::scene();
    scene.mirror(["--all-versions", "--no-dependencies", &app()]).expect_code(0);
    scene.cx.write("provender.hcl", "deny \"registry.example.test/*/*/*\" {}\n");
    scene.cx.write("main.tf", "terraform {}\n");
    let outcome = scene.mirror(["--root", "."]).expect_code(1);
    assert!(outcome.stderr.contains("correct the `deny` blocks"), "{outcome}");
    assert_eq!(seen(&scene, "mirror"), ["0.9.0", "1.0.0"]);
}

#[test]
fn clients_do_not_leave_the_mirror_for_a_denied_module() {
    let scene = mirror_modules::scene();
    scene.mirror([&format!("{HOST}/acme/base/any")]).expect_code(0);
    scene.cx.write("provender.hcl", format!("deny \"{HOST}/acme/base/any\" {{}}\n"));
    scene.mirror([NET]).expect_code(0);
    let settings = scene.cx.read("mirror/client/terraform.rc");
    assert!(settings.contains(&format!("host \"{HOST}\"")), "{settings}");
    verify(&scene, "mirror").expect_code(0);
}
