//! The life of a mirror in each hosted OCI registry that the test registry imitates.

use provender_test_support::fixtures::basic::{
    CONFIG, Fixture, net_with_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::oci_profile::OciProfile;
use provender_test_support::{Outcome, exit_code, module};

use super::oci::log_in;

const FLAT: &str = "acme/mirror/${hostname}.${namespace}.${type}";

fn start(profile: OciProfile) -> (Fixture, TestOciRegistry) {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "1.1.0", "1.2.0"])]);
    let oci = TestOciRegistry::hosted(profile);
    log_in(&fixture, &oci);
    (fixture.locking_only_linux(), oci)
}

fn publish(fixture: &Fixture, url: &str, version: &str) -> Outcome {
    fixture.cx.write(".vpc/main.tf", "# vpc\n");
    run_line(fixture, &format!("publish {HOST}/acme/vpc/aws@{version} .vpc --mirror {url}"))
}

fn install(fixture: &Fixture, url: &str) {
    let call = module::call("vpc", &format!("{HOST}/acme/vpc/aws"));
    fixture.cx.write("main.tf", call + &required_providers([("acme/net", "1.0.0")]));

    run_line(fixture, &format!("install --no-cache --mirror {url} --platform {LINUX}"))
        .expect_code(0);
    assert_eq!(fixture.cx.read(".terraform/modules/vpc/main.tf"), "# vpc\n");
}

/// Fills a mirror, denies a version, installs from it, and prunes it.
fn check_life(profile: OciProfile, prefix: &str) {
    let (fixture, oci) = start(profile);
    let url = oci.url(prefix);
    let run = |line: &str| run_line(&fixture, line).expect_code(0);
    let versions = || {
        let name = oci.repositories().into_iter().find(|name| name.ends_with("net")).unwrap();
        oci.tags(&name).into_iter().filter(|tag| tag.starts_with('1')).collect::<Vec<_>>()
    };

    let fill = format!("mirror {NET} --all-versions --platform {LINUX} --to {url}");
    run(&fill);
    publish(&fixture, &url, "1.0.0").expect_code(0);
    assert_eq!(versions(), ["1.0.0", "1.1.0", "1.2.0"]);

    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.2.0\" {{}}\n"));
    run(&format!("{fill} {CONFIG}"));
    assert_eq!(versions(), ["1.0.0", "1.1.0"]);

    install(&fixture, &url);
    run(&format!("mirror prune --root . --mirror {url} --unused-for 0d --yes"));
    assert_eq!(versions(), ["1.0.0"]);
    run(&format!("mirror verify --mirror {url}"));
}

#[test]
fn mirror_lives_in_dockers_registry() {
    check_life(OciProfile::Distribution, "mirror");
}

#[test]
fn mirror_lives_in_azure() {
    check_life(OciProfile::Azure, "mirror");
}

#[test]
fn mirror_lives_in_ecr_public() {
    check_life(OciProfile::EcrPublic, "mirror");
}

#[test]
fn mirror_lives_in_quay() {
    check_life(OciProfile::Quay, "acme/mirror");
}

#[test]
fn mirror_lives_in_gitlab_with_dynamic_media_types() {
    check_life(OciProfile::GitLab, FLAT);
}

#[test]
fn mirror_lives_in_artifact_registry() {
    check_life(OciProfile::ArtifactRegistry, "project/mirror");
}

#[test]
fn reader_creates_no_repository_in_quay() {
    let (fixture, oci) = start(OciProfile::Quay);
    fixture.run(["mirror", "list", &oci.url("acme/typo")]).expect_code(exit_code::AUTHENTICATION);

    assert!(oci.server.requests().iter().all(|request| !request.target.contains("push")));
}

#[test]
fn names_that_are_too_deep_for_gitlab_lead_to_the_flat_template() {
    let (fixture, oci) = start(OciProfile::GitLab);
    publish(&fixture, &oci.url("acme/mirror"), "1.0.0")
        .expect_failure(exit_code::AUTHENTICATION, "${hostname}.${namespace}.${type}");
}

#[test]
fn refused_artifact_type_names_the_setting_of_gitlab() {
    let (fixture, oci) = start(OciProfile::GitLabWithFixedTypes);

    insta::assert_snapshot!(publish(&fixture, &oci.url(FLAT), "1.0.0"), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot publish `registry.example.test/acme/vpc/aws` 1.0.0
      caused by: the registry refuses a manifest with an `artifactType`: manifest invalid: unknown media type: application/vnd.provender.file (MANIFEST_INVALID)

    hint: a mirror needs a registry that accepts any artifact type, which gitlab.com does not; in a self-managed GitLab, set `REGISTRY_FF_DYNAMIC_MEDIA_TYPES=true` for the registry
    ");
}

#[test]
fn module_under_its_nested_name_stays_there_with_a_flat_template() {
    let fixture = Fixture::standard();
    let oci = TestOciRegistry::start(OciAuth::None);
    publish(&fixture, &oci.url("acme/mirror"), "1.0.0").expect_code(0);
    let before = oci.repositories();

    publish(&fixture, &oci.url(FLAT), "1.1.0").expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &oci.url(FLAT)]).expect_code(0);
    assert_eq!(oci.repositories(), before);
}

#[test]
fn denial_fails_if_the_registry_neither_deletes_nor_empties_the_tag() {
    let (fixture, oci) = start(OciProfile::ArtifactRegistry);
    let url = oci.url("mirror");
    publish(&fixture, &url, "1.0.0").expect_code(0);
    oci.forbid_deleting();

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/vpc/aws@1.0.0\" {{}}\n"));
    let outcome =
        run_line(&fixture, &format!("mirror {NET} --platform {LINUX} --to {url} {CONFIG}"));
    outcome.expect_failure(exit_code::REMOTE, "cannot remove");
}
