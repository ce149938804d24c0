//! Releases that were republished under the same version. Every package that is added to a mirror
//! must match what the mirror already knows about its version.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, mirror_digests};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::signing::Signer;
use provender_test_support::{Outcome, ProviderSpec, Signing, TestRegistry, exit_code};
use serde_json::json;

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net")
}

/// The same versions with other bytes.
fn republished() -> ProviderSpec {
    net().payload_size(99).version("1.0.0")
}

/// Mirrors `first` for Linux, and then switches to a registry that serves `later`.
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
    let usual = ["mirror", "verify", "--mirror", "mirror"];
    fixture.cx.run(usual.iter().chain(more))
}

fn archive(fixture: &Fixture) -> std::path::PathBuf {
    let name = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    fixture.mirrored("net").join(name)
}

/// Runs `mirror`, and checks that it refuses the release and writes nothing.
fn assert_rejected<const N: usize>(fixture: &Fixture, arguments: [&str; N]) {
    let before = mirror_digests(fixture);
    let usual = ["--to", "mirror", "--platform", LINUX];
    let outcome = fixture
        .cx
        .run([&["mirror"][..], &arguments, &usual].concat())
        .expect_code(exit_code::VERIFICATION);

    let words = "1.0.0 differs from what the mirror has";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert!(outcome.stderr.contains("`--replace`"), "{outcome}");
    assert!(!outcome.stderr.contains("--accept-new-keys"), "{outcome}");
    assert_eq!(mirror_digests(fixture), before);
}

#[test]
fn another_platform_of_a_republished_release_is_refused() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    assert_rejected(&fixture, ["--platform", MACOS, NET]);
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
    let untrusted = Signer::untrusted();
    let key = json!([{ "key_id": untrusted.key_id(), "ascii_armor": untrusted.armor() }]);
    republished()
        .signing(Signing::UntrustedKey)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone())
}

#[test]
fn accepting_a_new_key_does_not_allow_a_republished_release() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished_with_untrusted_key());
    assert_rejected(&fixture, ["--accept-new-keys", "--platform", MACOS, NET]);
    fs::remove_file(archive(&fixture)).unwrap();
    assert_rejected(&fixture, ["--accept-new-keys", NET]);
}

#[test]
fn republished_release_with_a_new_key_stays_refused_on_a_new_machine() {
    let mut fixture =
        mirror_then_republish(net().version("1.0.0"), republished_with_untrusted_key());
    fixture.cx.another_machine();

    let before = mirror_digests(&fixture);
    for _ in 0..2 {
        fixture
            .mirror([NET, "--no-cache", "--platform", MACOS])
            .expect_failure(exit_code::VERIFICATION, "this provider is known to use");
        assert_eq!(mirror_digests(&fixture), before);
    }
}

#[test]
fn file_listed_only_in_the_signed_document_is_pinned_too() {
    // The Linux archive stays the same. The macOS archive, which was never mirrored, changes.
    let mut fixture = Fixture::with_providers([net().version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    let linux = fs::read(archive(&fixture)).unwrap();
    switch_registry(&mut fixture, republished().archive(LINUX, linux));
    assert_rejected(&fixture, ["--platform", MACOS, NET]);
}

#[test]
fn platforms_published_later_are_accepted() {
    let first = net().version("1.0.0").platforms([LINUX]);
    let fixture = mirror_then_republish(first, net().version("1.0.0"));
    fixture.mirror(["--platform", MACOS, NET]).expect_code(0);
    verify(&fixture, &["--require-signature"]).expect_code(0);
}

#[test]
fn document_with_fewer_packages_does_not_replace_one_with_more() {
    let mut fixture = Fixture::with_providers([net().version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    switch_registry(&mut fixture, net().version("1.0.0").platforms([MACOS]));
    fixture.mirror(["--platform", MACOS, NET]).expect_code(0);
    verify(&fixture, &["--require-signature"]).expect_code(0);

    let first = net().version("1.0.0").platforms([LINUX, "linux_arm64"]);
    let fixture = mirror_then_republish(first, net().version("1.0.0").platforms([MACOS]));
    let before = mirror_digests(&fixture);
    let outcome = fixture.mirror(["--platform", MACOS, NET]).expect_code(exit_code::VERIFICATION);
    let words = "does not list its package for linux_amd64";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(mirror_digests(&fixture), before);
}

#[test]
fn republished_release_is_accepted_with_replace() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    assert_rejected(&fixture, ["--platform", MACOS, NET]);

    fixture.mirror(["--replace", NET]).expect_code(0);
    let published = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    assert_eq!(fs::read(archive(&fixture)).unwrap(), published);
    verify(&fixture, &["--require-signature"]).expect_code(0);
}

#[test]
fn replace_removes_the_other_platforms_of_the_earlier_release() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fixture.run(["mirror", "--to", "mirror", "--platform", MACOS, "--replace", NET]).expect_code(0);
    assert!(!archive(&fixture).exists());
    verify(&fixture, &["--require-signature"]).expect_code(0);
}

#[test]
fn replace_does_not_accept_a_new_key() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished_with_untrusted_key());
    let before = mirror_digests(&fixture);
    let outcome = fixture.mirror(["--replace", NET]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("`--accept-new-keys`"), "{outcome}");
    assert_eq!(mirror_digests(&fixture), before);
}

#[test]
fn republished_release_in_another_mirror_is_refused() {
    let fixture = mirror_then_republish(net().version("1.0.0"), republished());
    fixture.run(["mirror", "--to", "other", "--platform", MACOS, NET]).expect_code(0);
    assert_rejected(&fixture, ["copy", "--from", "other", "--platform", MACOS]);
    assert_rejected(&fixture, ["--from", "other", "--platform", MACOS, NET]);
}

#[test]
fn republished_release_fails_a_new_mirror_if_all_platforms_are_locked() {
    let mut fixture = Fixture::with_providers([net().version("1.0.0").platforms([LINUX, MACOS])]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX, "--platform", MACOS]).expect_code(0);
    switch_registry(&mut fixture, republished());

    for _ in 0..2 {
        let outcome = fixture.mirror(["--root", "."]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("so it is not stored"), "{outcome}");
    }

    // So nothing is in the way when the registry has the locked package again.
    switch_registry(&mut fixture, net().version("1.0.0").platforms([LINUX, MACOS]));
    fixture.mirror(["--root", "."]).expect_code(0);
    verify(&fixture, &["--root", "."]).expect_code(0);
}
