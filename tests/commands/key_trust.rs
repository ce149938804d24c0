//! Trust on first use of signing keys, and the policy for expired ones.

use std::fs;

use serde_json::json;

use super::scene::{HOST, LINUX, Scene, shows};
use super::verify_mirror::problems;
use crate::support::signing::Signer;
use crate::support::{ProviderSpec, TestRegistry, TestServer};

const OLD: &str = "registry.example.test/acme/net@1.0.0";
const NEW: &str = "registry.example.test/acme/net@2.0.0";

/// `acme/net` 1.0.0 by the publisher and 2.0.0 by a stranger, whose key the registry lists, after the publisher's if
/// `announced`.
pub(super) fn taken_over(announced: bool) -> ProviderSpec {
    let stranger = Signer::stranger();
    let key = json!({ "key_id": stranger.key_id(), "ascii_armor": stranger.armor() });
    let all = move |document: &mut serde_json::Value, keeps_old: bool| {
        let keys = document["signing_keys"]["gpg_public_keys"].as_array_mut().unwrap();
        if !keeps_old {
            keys.clear();
        }
        keys.push(key.clone());
    };
    let (of_old, of_new) = (all.clone(), all);
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let net = net.edit_download(move |document| {
        if announced {
            of_old(document, true);
        }
    });
    net.version("2.0.0")
        .signing(crate::support::Signing::Stranger)
        .edit_download(move |document| of_new(document, false))
}

#[test]
fn list_of_keys_brings_a_new_key_to_a_machine_that_remembers_the_old_one() {
    let mut scene = Scene::of([taken_over(false)]);
    let fill = ["--keys", "keys.txt", "--accept-new-keys", OLD, NEW];
    scene.mirror(fill).expect_code(0);
    let data = scene.cx.path("data-of-another-machine");
    scene.cx.env("XDG_DATA_HOME", data);
    scene.root([("acme/net", "1.0.0")]);
    scene.install([]).expect_code(0);
    let bring = ["--offline", "mirror", "--from", "mirror", "--to", "far"];
    scene.run(bring).expect_code(10);
    scene.cx.run(bring.iter().chain(&["--keys", "keys.txt"])).expect_code(0);
    assert!(scene.cx.read(&format!("far/{HOST}/acme/net/index.json")).contains("2.0.0"));
}

#[test]
fn key_that_the_mirror_does_not_know_is_refused_until_it_is_accepted() {
    let scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD]).expect_code(0);
    let refused = scene.mirror([NEW]);
    assert_eq!(refused.code, 10, "{refused}");
    assert!(refused.stderr.contains("is signed by key `"), "{refused}");
    assert!(refused.stderr.contains("but this provider is known to use `"), "{refused}");
    assert!(refused.stderr.contains("with `--accept-new-keys`"), "{refused}");
    assert_eq!(scene.downloads("acme/net", "2.0.0"), 0);
    assert!(!scene.names(&format!("mirror/{HOST}")).iter().any(|name| name.contains("2.0.0")));
    scene.mirror(["--accept-new-keys", NEW]).expect_code(0);
    // From now on the key is known.
    let path = scene.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    fs::remove_file(path).unwrap();
    scene.mirror([NEW]).expect_code(0);
    scene.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn key_that_was_only_listed_has_to_be_accepted() {
    let scene = Scene::of([taken_over(true)]);
    scene.mirror([OLD]).expect_code(0);
    scene.mirror([NEW]).expect_code(10);
    scene.mirror(["--accept-new-keys", NEW]).expect_code(0);
    scene.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn first_use_trusts_every_key_of_that_run() {
    let scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD, NEW]).expect_code(0);
    scene.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn record_that_does_not_say_whom_it_trusts_is_judged_by_earlier_versions() {
    let mut scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD, NEW]).expect_code(0);
    for version in ["1.0.0", "2.0.0"] {
        scene.edit_record(version, LINUX, |record| record["release"]["trusted_keys"] = json!([]));
    }
    let data = scene.cx.path("data-of-another-machine");
    scene.cx.env("XDG_DATA_HOME", data);
    let outcome = scene.cx.run(["verify", "--mirror", "mirror", "--json"]);
    assert_eq!(
        (problems(&outcome), outcome.code),
        (vec!["changed-key 2.0.0 linux_amd64".to_owned()], 10)
    );
}

/// `acme/net` 1.1.0 of a registry that lists `more` keys beside the publisher's.
fn listing(version: &str, more: Vec<serde_json::Value>) -> ProviderSpec {
    let net = ProviderSpec::new("acme/net").version(version);
    net.edit_download(move |document| {
        let keys = document["signing_keys"]["gpg_public_keys"].as_array_mut();
        keys.unwrap().extend(more.iter().cloned());
    })
}

#[test]
fn new_key_is_reported_once_it_is_listed() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.mirror([OLD]).expect_code(0);
    let stranger = Signer::stranger();
    let key = json!({ "ascii_armor": stranger.armor() });
    scene.registry.publish(&listing("1.1.0", vec![key]));
    let words = "lists a new signing key";
    let outcome = scene.mirror(["registry.example.test/acme/net"]).expect_code(0);
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert!(outcome.stderr.contains("[STRANGER]"), "{outcome}");
}

#[test]
fn revocation_that_was_seen_once_counts_for_ever() {
    let signer = Signer::stranger();
    let (good, revoked) = (signer.armor().to_owned(), signer.revoked_armor());
    let released = |version: &str, keys: Vec<String>| {
        let keys: Vec<_> = keys.iter().map(|it| json!({ "ascii_armor": it })).collect();
        let net = ProviderSpec::new("acme/net").version(version);
        let net = net.signing(crate::support::Signing::Stranger);
        net.edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = json!(keys))
    };
    let scene = Scene::of([released("1.0.0", vec![good.clone()])]);
    let net = "registry.example.test/acme/net";
    scene.mirror([net]).expect_code(0);
    // With and without the revocation in one list, then with it, then without.
    for keys in [vec![good.clone(), revoked.clone()], vec![revoked], vec![good]] {
        scene.registry.publish(&released("1.1.0", keys));
        for arguments in [vec![net], vec!["--accept-new-keys", net]] {
            let usual = ["mirror", "--no-cache", "--to", "mirror", "--platform", "linux_amd64"];
            let outcome = scene.cx.run(usual.iter().chain(&arguments)).expect_code(10);
            assert!(outcome.stderr.contains("revoked"), "{outcome}");
        }
    }
}

#[test]
fn unreadable_record_is_no_first_use() {
    let scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD]).expect_code(0);
    fs::write(scene.record("1.0.0", LINUX), "{ mine").unwrap();
    scene.mirror([NEW]).expect_code(1);
}

#[test]
fn key_of_another_registry_for_the_same_version_is_refused() {
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.mirror([OLD]).expect_code(0);
    let stranger = Signer::stranger();
    let key = json!([{ "key_id": stranger.key_id(), "ascii_armor": stranger.armor() }]);
    let registry = TestRegistry::of([ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(crate::support::Signing::Stranger)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone())]);
    scene.cx.config(&registry.host_block(HOST));
    scene.registry = registry;
    scene.mirror(["--platform", "darwin_arm64", OLD]).expect_code(10);
}

#[test]
fn expired_keys_are_as_good_as_the_user_says() {
    let expired = Signer::expired();
    let key = json!([{ "key_id": expired.key_id(), "ascii_armor": expired.armor() }]);
    let net = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(crate::support::Signing::Expired)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone());
    let mut scene = Scene::of([net]);
    scene.cx.filter(expired.key_id(), "[EXPIRED]");
    let warning = "warning: `registry.example.test/acme/net` 1.0.0 for `linux_amd64` is signed by key `[EXPIRED]`, which has expired\n";
    scene.root([("acme/net", "1.0.0")]);
    let cases = [
        (&[][..], 0, false),
        (&["--expired-keys", "accept"], 0, false),
        (&["--expired-keys", "warn"], 0, true),
        (&["--expired-keys", "reject"], 10, false),
        (&["--tool", "tofu"], 0, true),
        (&["--tool", "tofu", "--expired-keys", "accept"], 0, false),
    ];
    for (more, code, warns) in cases {
        for verb in [&["install"][..], &["mirror", "--to", "mirror", OLD]] {
            for place in [".terraform", ".terraform.lock.hcl", "mirror"] {
                let path = scene.cx.work().join(place);
                _ = fs::remove_dir_all(&path);
                _ = fs::remove_file(&path);
            }
            let usual = ["--no-cache", "--platform", "linux_amd64"];
            let outcome = scene.cx.run(verb.iter().chain(&usual).chain(more));
            assert_eq!(outcome.code, code, "{verb:?} {more:?}\n{outcome}");
            assert_eq!(outcome.stderr.contains(warning), warns, "{verb:?} {more:?}\n{outcome}");
        }
    }
    scene.mirror([OLD]).expect_code(0);
    for (more, code, warns) in cases {
        let usual = ["verify", "--mirror", "mirror"];
        let outcome = scene.cx.run(usual.iter().chain(more));
        assert_eq!(outcome.code, code, "{more:?}\n{outcome}");
        assert_eq!(outcome.stderr.contains("which has expired"), warns, "{more:?}\n{outcome}");
    }
    let outcome =
        scene.cx.run(["verify", "--mirror", "mirror", "--expired-keys", "reject", "--json"]);
    assert_eq!(problems(&outcome), ["expired-key 1.0.0 linux_amd64"]);
    scene.cx.env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");
    let outcome = scene.cx.run(["--tool", "tofu", "verify", "--mirror", "mirror"]);
    assert_eq!(outcome.code, 10, "{outcome}");
}

#[test]
fn signature_can_be_required() {
    let mut scene = Scene::usual();
    scene.mirror([OLD]).expect_code(0);
    // A network mirror passes no signature on, which suffices where nobody knows who signs the provider.
    scene.cx.env("XDG_DATA_HOME", scene.cx.path("data"));
    let server = TestServer::of_directory(&scene.cx.work().join("mirror"));
    let outcome = scene.cx.run([
        "mirror",
        "--from",
        &server.url("/"),
        "--to",
        "copy",
        "--platform",
        "linux_amd64",
        OLD,
    ]);
    outcome.expect_code(0);
    shows(
        &scene.cx.run(["verify", "--mirror", "copy"]),
        "code: 0\n--- stdout\nverified 1 package (1.3 KiB, 1 checksum only), no problems\n--- stderr\n",
    );
    let outcome = scene.cx.run(["verify", "--mirror", "copy", "--require-signature", "--json"]);
    assert_eq!(
        (problems(&outcome), outcome.code),
        (vec!["unsigned 1.0.0 linux_amd64".to_owned()], 10)
    );
}

#[test]
fn installing_or_locking_makes_the_first_signer_known() {
    for verb in ["install", "lock"] {
        let scene = Scene::of([taken_over(false)]);
        let run = |version: &str| {
            scene.root([("acme/net", version)]);
            scene.run([verb, "--upgrade", "--platform", "linux_amd64"])
        };
        run("1.0.0").expect_code(0);
        // The tools take any key that the registry lists, but it is not known by that.
        run("2.0.0").expect_code(0);
        scene.mirror([OLD]).expect_code(0);
        let refused = scene.mirror([NEW]).expect_code(10);
        assert!(refused.stderr.contains("is known to use `"), "{refused}");
    }
}

#[test]
fn earlier_keys_of_a_publisher_stay_good_on_a_new_machine() {
    let mut scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD, NEW]).expect_code(0);
    scene.cx.env("XDG_DATA_HOME", scene.cx.path("data-of-another-machine"));
    // It only sees the later key, until it asks the registry about the other version.
    let outcome = scene.mirror(["--platform", "darwin_arm64", NEW]).expect_code(0);
    assert!(!outcome.stderr.contains("nothing proves"), "{outcome}");
    let versions = scene.mirror_json("index.json")["versions"].clone();
    assert_eq!(versions, json!({ "1.0.0": {}, "2.0.0": {} }));
    assert_eq!(scene.downloads("acme/net", "1.0.0"), 1);
}

#[test]
fn cached_package_counts_only_if_its_signer_does() {
    let mut scene = Scene::of([taken_over(false)]);
    scene.mirror([OLD]).expect_code(0);
    // The tools take any key that the registry lists.
    scene.root([("acme/net", "2.0.0")]);
    scene.install([]).expect_code(0);
    fs::remove_file(scene.cx.work().join(".terraform.lock.hcl")).unwrap();
    let name = format!("terraform-provider-net_2.0.0_{LINUX}.zip");
    let archive = scene.registry.archive_bytes("acme/net", "2.0.0", LINUX);
    fs::write(scene.mirrored("net").join(&name), archive).unwrap();
    let zh = scene.registry.zh("acme/net", "2.0.0", LINUX);
    let document = json!({ "archives": { LINUX: { "url": name, "hashes": [zh] } } });
    fs::write(scene.mirrored("net").join("2.0.0.json"), document.to_string()).unwrap();
    // Another machine with this cache knows the signers from the mirror.
    for _ in 0..2 {
        let found = scene.run(["verify", "--mirror", "mirror", "--json"]).expect_code(10);
        assert_eq!(problems(&found), [format!("unsigned 2.0.0 {LINUX}")]);
        scene.run(["lock", "--platform", LINUX, "--from", "mirror"]).expect_code(10);
        scene.cx.env("XDG_DATA_HOME", scene.cx.path("data-of-another-machine"));
    }
}
