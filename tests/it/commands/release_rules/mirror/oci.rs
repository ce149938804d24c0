//! Denials in a mirror in an OCI registry.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::CONFIG;
use provender_test_support::fixtures::module_mirror::{
    publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::oci::{OciAuth, TestOciRegistry};

use crate::commands::mirror::oci::{fixture, mirror, repository};

#[test]
fn denial_that_the_registry_remembers_is_named_and_fails_nothing() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0"]);
    let file = fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &oci.url("m"), &[CONFIG]).expect_code(0);
    fs::remove_file(file).unwrap();

    for options in [&[][..], &["--check"]] {
        let outcome = mirror(&fixture, &oci.url("m"), options).expect_code(0);
        assert!(outcome.stdout.contains("1.1.0 is denied"), "{outcome}");
    }
}

#[test]
fn denied_version_loses_its_tag_and_comes_back() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);
    let versions = || {
        let mut tags = oci.tags(&repository());
        tags.retain(|tag| tag.starts_with('1'));
        tags
    };

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &url, &[CONFIG]);
    assert_eq!(versions(), ["1.0.0"]);

    fixture.cx.write("provender.hcl", format!("allow \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &url, &[CONFIG]).expect_code(0);
    assert_eq!(versions(), ["1.0.0", "1.1.0"]);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn version_that_the_mirror_denies_is_not_taken_from_the_package_cache() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);
    fixture.root([("acme/net", "1.1.0")]);
    fixture.install(["--mirror", &url]).expect_code(0);

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &url, &[CONFIG]);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();

    let refused = fixture.install(["--mirror", &url]).expect_code(exit_code::NOT_FOUND);
    assert!(refused.stderr.contains("denied"), "{refused}");
}

#[test]
fn denying_a_module_version_keeps_identical_versions() {
    let fixture = registry_with_app_module();
    let oci = TestOciRegistry::start(OciAuth::None);
    publish_module_files(
        &fixture,
        "acme/same/any",
        &["1.0.0", "1.1.0"],
        &[archive_file("main.tf", "#")],
    );
    let url = oci.url("m");
    let address = format!("{HOST}/acme/same/any");
    let run = ["mirror", &address, "--all-versions", "--to", &url];
    fixture.cx.run(run).expect_code(0);

    fixture.cx.write("provender.hcl", format!("deny \"{address}@1.1.0\" {{}}\n"));
    fixture.cx.run(run.iter().chain(&[CONFIG]));

    let tags = oci.tags(&format!("m/modules/{address}"));
    assert!(tags.contains(&"1.0.0".into()) && !tags.contains(&"1.1.0".into()), "{tags:?}");
}
