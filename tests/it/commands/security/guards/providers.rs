//! A source cannot replace a provider's archive, or have a published one deleted.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, net_for_two_platforms};
use provender_test_support::fixtures::forged::{
    CatalogName, Claim, Record, provider_file_name, provider_zip,
};
use provender_test_support::fixtures::names::{LINUX, MACOS, NET};
use provender_test_support::fixtures::publish::{PUBLISHED_NET, publisher_context, run_words};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::signing::Signer;
use provender_test_support::{Fault, exit_code};
use serde_json::json;

use super::Destination;

const WINDOWS: &str = "windows_amd64";
const DIFFERS: &str = "differs from what the mirror has";

fn with_provider(records: &[Record]) -> Destination {
    Destination::new(CatalogName::Provider(PUBLISHED_NET.to_owned()), records)
}

/// Version 1.0.0 with these `packages`, and a SHA256SUMS of the publisher with the `listed` ones.
fn signed(packages: &[(&str, &str)], listed: &[(&str, &str)]) -> Record {
    Record::provider("1.0.0", packages).signed(Signer::publisher(), listed)
}

fn genuine() -> Record {
    signed(&[(LINUX, "linux")], &[(LINUX, "linux")])
}

#[test]
fn source_cannot_turn_a_published_version_into_an_adopted_one() {
    let ours = with_provider(&[genuine().claim(Claim::Published)]);

    // The signed file name has both words, so it fits this platform, too.
    let packages = [(LINUX, "linux"), ("amd64_linux", "linux")];
    let forged = signed(&packages, &[(LINUX, "linux")]).edit(|release| {
        release["packages"]["amd64_linux"] = release["packages"][LINUX].clone();
    });
    ours.copy(&[forged.claim(Claim::Adopted)]).expect_code(0);

    assert_eq!(ours.catalog()["entries"][0]["origin"], "published");
}

#[test]
fn deleting_a_reserved_version_removes_no_file_of_another() {
    let ours = with_provider(&[genuine().claim(Claim::Published)]);
    let before = ours.packages();
    let forged = Record::provider("0.0.1", &[(LINUX, "other")]).edit(|release| {
        release["packages"][LINUX]["foreign_name"] = json!(provider_file_name("1.0.0", LINUX));
    });

    ours.copy(&[forged.claim(Claim::Deleted)]).expect_code(0);
    ours.run(&format!("mirror delete {PUBLISHED_NET}@0.0.1 --mirror ours --yes")).expect_code(0);

    assert_eq!(ours.packages(), before);
}

#[test]
fn leftover_below_unlisted_never_replaces_a_verified_package() {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    let name = provider_file_name("1.0.0", LINUX);
    fixture.cx.write(&format!("mirror/{NET}/unlisted/{name}"), provider_zip("other"));

    let refused = fixture.mirror([NET]).expect_failure(exit_code::VERIFICATION, "unlisted/");
    assert!(refused.stderr.contains("`--replace`"), "{refused}");

    fixture.mirror([NET, "--replace"]).expect_code(0);
    let stored = fs::read(fixture.mirrored("net").join(name)).unwrap();
    assert!(stored == fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX));
    fixture.run(["mirror", "verify", "mirror"]).expect_code(0);
}

#[test]
fn failed_replace_keeps_the_package_in_an_oci_registry() {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    let oci = TestOciRegistry::start(OciAuth::None);
    let location = oci.url("m");
    let fill = ["mirror", NET, "--to", &location, "--platform", LINUX];
    fixture.run(fill).expect_code(0);

    fixture.registry.publish(&net_for_two_platforms().payload_size(99));
    oci.server.fault(&format!("POST /v2/m/{NET}/blobs/uploads/"), Fault::status(507));
    fixture.cx.run(fill.into_iter().chain(["--replace"])).expect_code(exit_code::REMOTE);

    fixture.root([("acme/net", "")]);
    fixture.install(["--mirror", &location, "--no-cache"]).expect_code(0);
}

#[test]
fn platform_in_another_case_is_refused_beside_a_stored_or_evicted_one() {
    for claim in [Claim::Listed, Claim::Evicted] {
        for platform in ["LINUX_AMD64", "linux_Amd64"] {
            let ours =
                with_provider(&[Record::provider("1.0.0", &[(LINUX, "linux")]).claim(claim)]);
            let before = ours.packages();

            ours.copy(&[Record::provider("1.0.0", &[(platform, "other")])])
                .expect_failure(exit_code::VERIFICATION, "its platform is spelled");

            assert_eq!(ours.packages(), before, "{claim:?} {platform}");
        }
    }
}

#[test]
fn single_platform_with_capitals_is_accepted() {
    let ours = with_provider(&[Record::provider("1.0.0", &[(LINUX, "linux")])]);

    ours.copy(&[Record::provider("1.0.0", &[("Darwin_arm64", "mac")])]).expect_code(0);

    assert_eq!(ours.packages().len(), 2);
}

#[test]
fn index_with_a_platform_in_capitals_is_adopted_and_transferred() {
    let cx = publisher_context();
    let name = provider_file_name("1.0.0", "Darwin_arm64");
    let archives = json!({ "archives": { "Darwin_arm64": { "url": name } } });
    cx.write(&format!("other/{PUBLISHED_NET}/{name}"), provider_zip("mac"));
    cx.write(&format!("other/{PUBLISHED_NET}/1.0.0.json"), archives.to_string());
    cx.write(&format!("other/{PUBLISHED_NET}/index.json"), r#"{"versions": {"1.0.0": {}}}"#);

    for line in [
        "mirror copy --from other --to first",
        "mirror --to other",
        "mirror copy --from other --to second",
        "mirror export all.tar --mirror other",
    ] {
        let outcome = run_words(&cx, line).expect_code(0);
        assert!(!outcome.stderr.contains("darwin_arm64"), "{line}: {outcome}");
    }
}

#[test]
fn second_removal_keeps_the_digest_of_a_platform_that_is_no_longer_listed() {
    let [linux, mac, windows] = [(LINUX, "linux"), (MACOS, "mac"), (WINDOWS, "windows")];
    let evicted = signed(&[linux], &[linux, mac]).claim(Claim::Evicted);
    let ours = with_provider(&[evicted, signed(&[mac, windows], &[mac, windows])]);

    for action in ["deny", "allow"] {
        ours.cx.write(&format!("{action}.hcl"), format!("{action} \"{PUBLISHED_NET}\" {{}}\n"));
    }
    ours.run(&format!("mirror delete {PUBLISHED_NET}@1.0.0 --mirror ours --config deny.hcl --yes"))
        .expect_code(0);

    let replaced = (LINUX, "other");
    ours.copy_with(&[signed(&[replaced], &[replaced, mac, windows])], "--config allow.hcl")
        .expect_failure(exit_code::VERIFICATION, DIFFERS);

    // The record has lost no platform, and has gained none that makes it refuse honest packages.
    ours.copy_with(&[signed(&[mac], &[mac, windows])], "--config allow.hcl").expect_code(0);
    assert_eq!(ours.packages().len(), 1);
}
