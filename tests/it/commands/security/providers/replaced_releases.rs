//! A release that was made anew under the same version: what a mirror knows of a version binds everything that adds to it.

use std::fs;

use serde_json::{Value, json};

use crate::commands::fixture::{Fixture, HOST, LINUX, digests, packages};
use crate::commands::verify::mirror::problems;
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, Signing, TestRegistry, tree};

const NET: &str = "registry.example.test/acme/net";

const OTHER: &str = "darwin_arm64";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net")
}

/// The same versions with other bytes.
fn republished() -> ProviderSpec {
    net().payload_size(99).version("1.0.0")
}

/// A mirror of version 1.0.0 for Linux, whose registry is then `later`.
fn mirror_then_republish(first: ProviderSpec, later: ProviderSpec) -> Fixture {
    let mut fixture = Fixture::with_providers([first]);
    fixture.mirror([NET]).expect_code(0);
    switch_registry(&mut fixture, later);
    fixture
}

fn switch_registry(fixture: &mut Fixture, later: ProviderSpec) {
    let registry = TestRegistry::new([later]);
    fixture.cx.config(&registry.host_block(HOST));
    fixture.registry = registry;
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    fixture.cx.run(usual.iter().chain(more))
}

fn archive(fixture: &Fixture) -> std::path::PathBuf {
    let name = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    fixture.mirrored("net").join(name)
}

/// Runs `mirror`, and sees that the release is refused and nothing written.
fn assert_rejected<const N: usize>(fixture: &Fixture, arguments: [&str; N]) {
    let before = digests(fixture);
    let outcome = fixture.mirror(arguments).expect_code(10);
    let words = "the mirror's records have `";
    assert!(outcome.stderr.contains(words), "{outcome}");
    let hint = "hint: the release was replaced";
    assert!(outcome.stderr.contains(hint), "{outcome}");
    assert!(!outcome.stderr.contains("--accept-new-keys"), "{outcome}");
    assert_eq!(digests(fixture), before);
}

#[test]
fn another_platform_of_a_republished_release_is_refused() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    assert_rejected(&fixture, ["--platform", OTHER, NET]);
    verify(&fixture, &[]).expect_code(0);
}

#[test]
fn republished_release_does_not_replace_damaged_or_missing_packages() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fs::write(archive(&fixture), "damaged").unwrap();
    assert_rejected(&fixture, [NET]);
    fs::remove_file(archive(&fixture)).unwrap();
    assert_rejected(&fixture, [NET]);
}

fn republished_with_untrusted_key() -> ProviderSpec {
    let stranger = Signer::untrusted();
    let key = json!([{ "key_id": stranger.key_id(), "ascii_armor": stranger.armor() }]);
    republished()
        .signing(Signing::UntrustedKey)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone())
}

#[test]
fn accepting_a_new_key_does_not_allow_a_republished_release() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished_with_untrusted_key());
    assert_rejected(&fixture, ["--accept-new-keys", "--platform", OTHER, NET]);
    fs::remove_file(archive(&fixture)).unwrap();
    assert_rejected(&fixture, ["--accept-new-keys", NET]);
}

#[test]
fn new_machine_refuses_it_with_another_key_however_often_it_tries() {
    let mut fixture =
        mirror_then_republish(net().version("1.0.0"), republished_with_untrusted_key());
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    let before = packages(&fixture);
    for _ in 0..2 {
        fixture.mirror([NET, "--no-cache"]).expect_code(10);
        assert_eq!(packages(&fixture), before);
    }
}

#[test]
fn file_listed_only_in_the_signed_document_is_pinned_too() {
    // Linux stays what it was; macOS, which was never mirrored, is another one.
    let mut fixture = Fixture::with_providers([net().version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    let linux = fs::read(archive(&fixture)).unwrap();
    switch_registry(&mut fixture, republished().archive(LINUX, linux));
    assert_rejected(&fixture, ["--platform", OTHER, NET]);
}

#[test]
fn unverified_entry_pins_nothing() {
    let no_document = |record: &mut Value| _ = record.as_object_mut().unwrap().remove("release");
    let empty_document = |record: &mut Value| record["release"]["shasums"] = json!("");
    for change in [no_document as fn(&mut Value), empty_document] {
        let fixture = mirror_then_republish(net().version("1.0.0"), republished());
        fixture.edit_record("1.0.0", LINUX, change);
        fixture.mirror(["--platform", OTHER, "--check", NET]).expect_code(0);
        verify(&fixture, &["--require-signature"]).expect_code(0);
    }
}

#[test]
fn platforms_that_are_published_later_are_taken() {
    let first = net().version("1.0.0").platforms([LINUX]);
    let fixture = mirror_then_republish(first, net().version("1.0.0"));
    fixture.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&fixture, &["--require-signature"]).expect_code(0);
}

#[test]
fn document_with_fewer_packages_does_not_replace_one_with_more() {
    let mut fixture = Fixture::with_providers([net().version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    switch_registry(&mut fixture, net().version("1.0.0").platforms([OTHER]));
    fixture.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&fixture, &["--require-signature"]).expect_code(0);

    let first = net().version("1.0.0").platforms([LINUX]);
    let fixture = mirror_then_republish(first, net().version("1.0.0").platforms([OTHER]));
    let before = digests(&fixture);
    let outcome = fixture.mirror(["--platform", OTHER, NET]).expect_code(10);
    let words = "the source no longer lists the file";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(digests(&fixture), before);
}

#[test]
fn entry_whose_document_names_another_archive_is_ignored() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fixture.cx.run(["mirror", "--to", "other", "--platform", OTHER, NET]).expect_code(0);
    let other = fs::read(&fixture.records("other")[0]).unwrap();
    let other: Value = serde_json::from_slice(&other).unwrap();
    fixture.edit_record("1.0.0", LINUX, |record| record["release"] = other["release"].clone());
    let found = problems(&verify(&fixture, &["--json"]).expect_code(10));
    assert_eq!(found, [format!("mismatch 1.0.0 {LINUX}")]);
    verify(&fixture, &["--fix"]).expect_code(0);
    fixture.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&fixture, &["--require-signature"]).expect_code(0);
}

#[test]
fn republished_release_is_accepted_once_the_entry_is_deleted() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fs::remove_file(archive(&fixture)).unwrap();
    assert_rejected(&fixture, [NET]);
    fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap();
    fixture.mirror([NET]).expect_code(0);
    verify(&fixture, &[]).expect_code(0);
}

#[test]
fn packages_of_two_releases_under_one_version_are_not_offered() {
    // Each was mirrored while the other was not there.
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fixture.cx.run(["mirror", "--to", "other", "--platform", OTHER, NET]).expect_code(0);
    let [from, to] = ["other", "mirror"].map(|it| fixture.cx.work_dir().join(it).join(HOST));
    for name in tree::names(&from) {
        if name.contains(".zip") || name.contains("/records/") {
            fs::copy(from.join(&name), to.join(&name)).unwrap();
        }
    }
    let left = problems(&verify(&fixture, &["--json"]).expect_code(10));
    assert!(left.contains(&format!("mismatch 1.0.0 {LINUX}")), "{left:?}");
    assert!(left.contains(&format!("mismatch 1.0.0 {OTHER}")), "{left:?}");
    verify(&fixture, &["--fix", "--offline"]).expect_code(10);
    assert!(!fixture.mirrored("net").join("1.0.0.json").exists());
}

#[test]
fn check_restores_the_parts_of_a_record_that_nothing_signs() {
    let fixture = Fixture::with_providers([net().version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    let record =
        crate::commands::fixture::only_file(&fixture.mirrored("net").join("records"), ".json");
    let answer = format!("mirror/{NET}/1.0.0/download/linux/amd64");
    let good = fixture.cx.read(&answer);
    let changes: [fn(&mut Value); 2] = [
        |record| record["protocols"] = json!(["1.0"]),
        |record| {
            let key = &mut record["release"]["signing_keys"][0]["ascii_armor"];
            *key = json!(format!("junk\n{}", key.as_str().unwrap()));
        },
    ];
    for change in changes {
        crate::commands::fixture::change(&record, change);
        fixture.mirror([NET]).expect_code(0);
        assert_ne!(fixture.cx.read(&answer), good);
        fixture.mirror([NET, "--check"]).expect_code(0);
        assert_eq!(fixture.cx.read(&answer), good);
    }
    let outcome = fixture.mirror([NET, "--check"]).expect_code(0);
    assert!(outcome.stdout.contains("kept 1 package"), "{outcome}");
}

#[test]
fn new_machine_says_that_only_the_mirror_names_the_earlier_key() {
    let mut fixture =
        mirror_then_republish(net().version("0.9.0"), republished_with_untrusted_key());
    let doubt = "knows that key only from the mirror";
    assert!(!fixture.mirror([NET]).expect_code(10).stderr.contains(doubt));
    fixture.cx.env("XDG_DATA_HOME", fixture.cx.path("data-of-another-machine"));
    let outcome = fixture.mirror([NET, "--no-cache"]).expect_code(10);
    assert!(outcome.stderr.contains(doubt), "{outcome}");
}
