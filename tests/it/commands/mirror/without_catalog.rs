//! Mirrors of `terraform providers mirror`, which writes no catalogs. Nothing in them is fetched again.

use std::fs;

use serde_json::{Value, json};

use crate::commands::fixture::{Fixture, LINUX};
use crate::support::{Outcome, ProviderSpec, archive, tree};

const NET: &str = "registry.example.test/acme/net";
const OTHER: &str = "darwin_arm64";

fn mirrored() -> Fixture {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    fixture.mirror(["--all-versions", "--platform", OTHER, NET]).expect_code(0);
    fixture
}

/// The files that clients read, and their digests.
fn files(fixture: &Fixture) -> Vec<String> {
    tree::tree_with_digests(&fixture.mirrored("net"))
}

/// Leaves the archives and the documents of a network mirror, with `h1:` hashes alone.
fn strip_to_terraform_layout(fixture: &Fixture) {
    let dir = fixture.mirrored("net");
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror/catalogs")).unwrap();
    fs::remove_file(dir.join("catalog.json")).unwrap();
    fs::remove_file(dir.join("versions")).unwrap();

    for version in ["1.0.0", "1.1.0"] {
        fs::remove_dir_all(dir.join(version)).unwrap();
        for kind in ["SHA256SUMS", "SHA256SUMS.sig"] {
            fs::remove_file(dir.join(format!("terraform-provider-net_{version}_{kind}"))).unwrap();
        }

        let path = dir.join(format!("{version}.json"));
        let mut document: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        for archive in document["archives"].as_object_mut().unwrap().values_mut() {
            archive["hashes"].as_array_mut().unwrap().truncate(1);
        }
        fs::write(path, format!("{document:#}")).unwrap();
    }
}

fn archive_requests(fixture: &Fixture) -> Vec<String> {
    let mut lines = fixture.registry.request_lines();
    lines.retain(|line| line.contains(".zip"));
    lines
}

fn verify(fixture: &Fixture) -> Outcome {
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--json"])
}

#[test]
fn denied_version_can_come_back() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    for (permission, versions) in
        [("deny", json!({ "1.0.0": {} })), ("allow", json!({ "1.0.0": {}, "1.1.0": {} }))]
    {
        fixture.cx.write("provender.hcl", format!("{permission} \"{NET}@1.1.0\" {{}}\n"));
        fixture.mirror(["--offline", "--lock", "lock.hcl"]).expect_code(0);
        assert_eq!(fixture.mirror_json("index.json")["versions"], versions);
    }

    verify(&fixture).expect_code(0);
}

#[test]
fn archives_without_a_catalog_are_verified_by_their_registry() {
    let mut fixture = mirrored();
    let healthy = files(&fixture);
    strip_to_terraform_layout(&fixture);
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.clear_requests();

    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    assert_eq!(archive_requests(&fixture), [""; 0]);
    assert_eq!(files(&fixture), healthy);

    let outcome = fixture.run(["mirror", "verify", "--mirror", "mirror", "--require-signature"]);
    outcome.expect_code(0);
}

#[test]
fn archive_that_differs_from_its_registry_is_unlisted() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    let evil = archive::zip(&archive::release_entries("net", "1.0.0", "5", 7));
    let path = fixture.mirrored("net").join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    fs::write(&path, &evil).unwrap();

    for _ in 0..2 {
        let outcome = fixture.mirror([NET]).expect_code(10);
        assert!(outcome.stderr.contains("differs from the package of its origin"), "{outcome}");
        let archives = fixture.mirror_json("1.0.0.json")["archives"].clone();
        assert_eq!(archives.as_object().unwrap().keys().collect::<Vec<_>>(), [OTHER]);
    }
    assert!(fs::read(&path).unwrap() == evil);

    fixture.mirror(["--all-versions", "--replace", NET]).expect_code(0);
    verify(&fixture).expect_code(0);
}

#[test]
fn archives_stay_listed_while_their_registry_cannot_be_reached() {
    let mut fixture = mirrored();
    let healthy = files(&fixture);
    strip_to_terraform_layout(&fixture);
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    for warnings in [1, 0] {
        let outcome = fixture.mirror(["--offline", "--lock", "lock.hcl"]).expect_code(0);
        let found = outcome.stderr.matches("they stay listed as `unauthenticated`");
        assert_eq!(found.count(), warnings, "{outcome}");
        let index = fixture.mirror_json("index.json");
        assert_eq!(index, json!({ "versions": { "1.0.0": {}, "1.1.0": {} } }));
        assert_eq!(fixture.mirror_json("1.1.0.json")["archives"].as_object().unwrap().len(), 2);
        assert!(!fixture.mirrored("net").join("versions").exists());
    }

    fixture.mirror(["--all-versions", "--platform", OTHER, NET]).expect_code(0);
    assert_eq!(files(&fixture), healthy);
}

#[test]
fn whole_directory_can_be_copied() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));

    let outcome =
        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);
    assert!(outcome.stdout.starts_with("mirrored 4 packages"), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "copy"]).expect_code(0);
}
