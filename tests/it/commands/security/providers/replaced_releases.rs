//! A release that was made anew under the same version: what a mirror knows of a version binds everything that adds to it.

use std::fs;

use serde_json::{Value, json};

use crate::commands::scene::{HOST, LINUX, Scene, digests, packages};
use crate::commands::verify::mirror::problems;
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, Signing, TestRegistry, tree};

const NET: &str = "registry.example.test/acme/net";

const OTHER: &str = "darwin_arm64";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net")
}

/// The same versions with other bytes.
fn made_anew() -> ProviderSpec {
    net().payload_size(99).version("1.0.0")
}

/// A mirror of version 1.0.0 for Linux, whose registry is then `later`.
fn mirrored_then(first: ProviderSpec, later: ProviderSpec) -> Scene {
    let mut scene = Scene::of([first]);
    scene.mirror([NET]).expect_code(0);
    become_registry(&mut scene, later);
    scene
}

fn become_registry(scene: &mut Scene, later: ProviderSpec) {
    let registry = TestRegistry::of([later]);
    scene.cx.config(&registry.host_block(HOST));
    scene.registry = registry;
}

fn verify(scene: &Scene, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    scene.cx.run(usual.iter().chain(more))
}

fn archive(scene: &Scene) -> std::path::PathBuf {
    let name = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    scene.mirrored("net").join(name)
}

/// Runs `mirror`, and sees that the release is refused and nothing written.
fn is_refused<const N: usize>(scene: &Scene, arguments: [&str; N]) {
    let before = digests(scene);
    let outcome = scene.mirror(arguments).expect_code(10);
    let words = "the mirror's records have `";
    assert!(outcome.stderr.contains(words), "{outcome}");
    let hint = "hint: the release was replaced";
    assert!(outcome.stderr.contains(hint), "{outcome}");
    assert!(!outcome.stderr.contains("--accept-new-keys"), "{outcome}");
    assert_eq!(digests(scene), before);
}

#[test]
fn another_platform_of_it_is_refused() {
    let scene = mirrored_then(net().version("1.0.0"), made_anew());
    is_refused(&scene, ["--platform", OTHER, NET]);
    verify(&scene, &[]).expect_code(0);
}

#[test]
fn it_does_not_replace_what_is_damaged_or_gone() {
    let scene = mirrored_then(net().version("1.0.0"), made_anew());
    fs::write(archive(&scene), "damaged").unwrap();
    is_refused(&scene, [NET]);
    fs::remove_file(archive(&scene)).unwrap();
    is_refused(&scene, [NET]);
}

fn made_anew_by_a_stranger() -> ProviderSpec {
    let stranger = Signer::stranger();
    let key = json!([{ "key_id": stranger.key_id(), "ascii_armor": stranger.armor() }]);
    made_anew()
        .signing(Signing::Stranger)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone())
}

#[test]
fn accepting_a_new_key_does_not_excuse_it() {
    let scene = mirrored_then(net().version("1.0.0"), made_anew_by_a_stranger());
    is_refused(&scene, ["--accept-new-keys", "--platform", OTHER, NET]);
    fs::remove_file(archive(&scene)).unwrap();
    is_refused(&scene, ["--accept-new-keys", NET]);
}

#[test]
fn new_machine_refuses_it_with_another_key_however_often_it_tries() {
    let mut scene = mirrored_then(net().version("1.0.0"), made_anew_by_a_stranger());
    scene.cx.env("XDG_DATA_HOME", scene.cx.path("data-of-another-machine"));
    let before = packages(&scene);
    for _ in 0..2 {
        scene.mirror([NET, "--no-cache"]).expect_code(10);
        assert_eq!(packages(&scene), before);
    }
}

#[test]
fn a_file_that_only_the_signed_document_knows_is_bound_as_well() {
    // Linux stays what it was; macOS, which was never mirrored, is another one.
    let mut scene = Scene::of([net().version("1.0.0")]);
    scene.mirror([NET]).expect_code(0);
    let linux = fs::read(archive(&scene)).unwrap();
    become_registry(&mut scene, made_anew().archive(LINUX, linux));
    is_refused(&scene, ["--platform", OTHER, NET]);
}

#[test]
fn record_that_proves_nothing_binds_nobody() {
    let no_document = |record: &mut Value| _ = record.as_object_mut().unwrap().remove("release");
    let empty_document = |record: &mut Value| record["release"]["shasums"] = json!("");
    for change in [no_document as fn(&mut Value), empty_document] {
        let scene = mirrored_then(net().version("1.0.0"), made_anew());
        scene.edit_record("1.0.0", LINUX, change);
        scene.mirror(["--platform", OTHER, "--check", NET]).expect_code(0);
        verify(&scene, &["--require-signature"]).expect_code(0);
    }
}

#[test]
fn platforms_that_are_published_later_are_taken() {
    let first = net().version("1.0.0").platforms([LINUX]);
    let scene = mirrored_then(first, net().version("1.0.0"));
    scene.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&scene, &["--require-signature"]).expect_code(0);
}

#[test]
fn document_that_lists_less_does_not_take_the_place_of_one_that_proves_more() {
    let mut scene = Scene::of([net().version("1.0.0")]);
    scene.mirror([NET]).expect_code(0);
    become_registry(&mut scene, net().version("1.0.0").platforms([OTHER]));
    scene.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&scene, &["--require-signature"]).expect_code(0);

    let first = net().version("1.0.0").platforms([LINUX]);
    let scene = mirrored_then(first, net().version("1.0.0").platforms([OTHER]));
    let before = digests(&scene);
    let outcome = scene.mirror(["--platform", OTHER, NET]).expect_code(10);
    let words = "the source no longer lists the file";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(digests(&scene), before);
}

#[test]
fn record_whose_own_document_names_another_archive_counts_as_none() {
    let scene = mirrored_then(net().version("1.0.0"), made_anew());
    scene.cx.run(["mirror", "--to", "other", "--platform", OTHER, NET]).expect_code(0);
    let other = fs::read(&scene.records("other")[0]).unwrap();
    let other: Value = serde_json::from_slice(&other).unwrap();
    scene.edit_record("1.0.0", LINUX, |record| record["release"] = other["release"].clone());
    let found = problems(&verify(&scene, &["--json"]).expect_code(10));
    assert_eq!(found, [format!("mismatch 1.0.0 {LINUX}")]);
    verify(&scene, &["--fix"]).expect_code(0);
    scene.mirror(["--platform", OTHER, NET]).expect_code(0);
    verify(&scene, &["--require-signature"]).expect_code(0);
}

#[test]
fn it_is_taken_once_the_record_is_deleted() {
    let scene = mirrored_then(net().version("1.0.0"), made_anew());
    fs::remove_file(archive(&scene)).unwrap();
    is_refused(&scene, [NET]);
    fs::remove_file(scene.record("1.0.0", LINUX)).unwrap();
    scene.mirror([NET]).expect_code(0);
    verify(&scene, &[]).expect_code(0);
}

#[test]
fn packages_of_two_releases_under_one_version_are_not_offered() {
    // Each was mirrored while the other was not there.
    let scene = mirrored_then(net().version("1.0.0"), made_anew());
    scene.cx.run(["mirror", "--to", "other", "--platform", OTHER, NET]).expect_code(0);
    let [from, to] = ["other", "mirror"].map(|it| scene.cx.work().join(it).join(HOST));
    for name in tree::names(&from) {
        if name.contains(".zip") || name.contains("/records/") {
            fs::copy(from.join(&name), to.join(&name)).unwrap();
        }
    }
    let left = problems(&verify(&scene, &["--json"]).expect_code(10));
    assert!(left.contains(&format!("mismatch 1.0.0 {LINUX}")), "{left:?}");
    assert!(left.contains(&format!("mismatch 1.0.0 {OTHER}")), "{left:?}");
    verify(&scene, &["--fix", "--offline"]).expect_code(10);
    assert!(!scene.mirrored("net").join("1.0.0.json").exists());
}

#[test]
fn check_restores_the_parts_of_a_record_that_nothing_signs() {
    let scene = Scene::of([net().version("1.0.0")]);
    scene.mirror([NET]).expect_code(0);
    let record = crate::commands::scene::only(&scene.mirrored("net").join("records"), ".json");
    let answer = format!("mirror/{NET}/1.0.0/download/linux/amd64");
    let good = scene.cx.read(&answer);
    let changes: [fn(&mut Value); 2] = [
        |record| record["protocols"] = json!(["1.0"]),
        |record| {
            let key = &mut record["release"]["signing_keys"][0]["ascii_armor"];
            *key = json!(format!("junk\n{}", key.as_str().unwrap()));
        },
    ];
    for change in changes {
        crate::commands::scene::change(&record, change);
        scene.mirror([NET]).expect_code(0);
        assert_ne!(scene.cx.read(&answer), good);
        scene.mirror([NET, "--check"]).expect_code(0);
        assert_eq!(scene.cx.read(&answer), good);
    }
    let outcome = scene.mirror([NET, "--check"]).expect_code(0);
    assert!(outcome.stdout.contains("kept 1 package"), "{outcome}");
}

#[test]
fn new_machine_says_that_only_the_mirror_names_the_earlier_key() {
    let mut scene = mirrored_then(net().version("0.9.0"), made_anew_by_a_stranger());
    let doubt = "knows that key only from the mirror";
    assert!(!scene.mirror([NET]).expect_code(10).stderr.contains(doubt));
    scene.cx.env("XDG_DATA_HOME", scene.cx.path("data-of-another-machine"));
    let outcome = scene.mirror([NET, "--no-cache"]).expect_code(10);
    assert!(outcome.stderr.contains(doubt), "{outcome}");
}
