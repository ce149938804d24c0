//! Promise 3: a provider matches the lock file and the publisher's signature. A mirror refuses a replaced release, a new
//! key and a missing signature, and `verify --registry` trusts nothing in the checkout.

mod mutations;
#[cfg(unix)]
mod races;
mod replaced_releases;

use std::fs;

use insta::assert_snapshot;
use serde_json::json;

use crate::commands::scene::{HOST, LINUX, Scene, copy, module, taken_over};
use crate::commands::verify::mirror::problems;
use crate::support::archive::Member;
use crate::support::registry::paths;
use crate::support::signing::Signer;
use crate::support::{
    Outcome, ProviderSpec, Reply, Signing, TestRegistry, TestServer, archive, tree,
};

const OLD: &str = "registry.example.test/acme/net@1.0.0";

const NEW: &str = "registry.example.test/acme/net@2.0.0";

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
    assert_snapshot!(scene.cx.run(["verify", "--mirror", "copy"]), @"
    code: 0
    --- stdout
    verified 1 package (1.3 KiB, 1 checksum only), no problems
    --- stderr
    ");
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

const TOFU: &str = "registry.opentofu.org";

const NEXT: &str = "registry.example.test/acme/net@1.1.0";

/// Lets the next commands run on a machine that remembers no signer.
fn forget(scene: &mut Scene) {
    let data = scene.cx.path("data-of-another-machine");
    scene.cx.env("XDG_DATA_HOME", data);
}

/// Writes the mirror `unsigned` with an archive of `acme/net` 1.1.0 and its index, as the tools make it.
pub(super) fn write_unsigned_mirror(scene: &Scene) {
    let bytes = scene.registry.archive_bytes("acme/net", "1.1.0", LINUX);
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let dir = format!("unsigned/{HOST}/acme/net");
    let hashes = [archive::zh(&bytes)];
    scene.cx.write(&format!("{dir}/{name}"), bytes);
    let index = json!({ "versions": { "1.1.0": {} } });
    scene.cx.write(&format!("{dir}/index.json"), index.to_string());
    let document = json!({ "archives": { LINUX: { "url": name, "hashes": hashes } } });
    scene.cx.write(&format!("{dir}/1.1.0.json"), document.to_string());
}

#[test]
fn mirror_without_signatures_adds_nothing_to_a_provider_that_is_signed() {
    let mut scene = Scene::usual();
    scene.mirror(["--keys", "keys.txt", OLD]).expect_code(0);
    write_unsigned_mirror(&scene);
    let server = TestServer::of_directory(&scene.cx.work().join("unsigned"));
    forget(&mut scene);
    let bring = |from: &str, to: &str, more: &[&str]| {
        let usual = ["mirror", NEXT, "--platform", LINUX, "--from", from];
        let to = ["--to", to];
        scene.cx.run(usual.iter().chain(&to).chain(more))
    };
    for from in ["unsigned".to_owned(), server.url("/")] {
        for (to, more) in [("mirror", &[][..]), ("copy", &["--keys", "keys.txt"])] {
            let outcome = bring(&from, to, more).expect_code(10);
            assert!(outcome.stderr.contains("must be signed"), "{outcome}");
        }
        // Nothing asks for a signature here.
        bring(&from, "other", &[]).expect_code(0);
    }
    scene.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn registry_that_lists_no_key_any_more_is_refused() {
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.cx.config(&scene.registry.host_block(TOFU));
    let net = format!("{TOFU}/acme/net");
    let mirror = |scene: &Scene, to: &str, more: &[&str]| {
        let usual = ["--tool", "tofu", "mirror", &net, "--platform", LINUX];
        scene.cx.run(usual.iter().chain(&["--to", to]).chain(more))
    };
    mirror(&scene, "mirror", &["--keys", "keys.txt"]).expect_code(0);
    let keyless = ProviderSpec::new("acme/net").version("1.1.0");
    scene.registry.publish(&keyless.signing(Signing::NoKeys));
    // This machine remembers the signer, and does not need the first mirror for that.
    for to in ["mirror", "other"] {
        let outcome = mirror(&scene, to, &[]).expect_code(10);
        assert!(outcome.stderr.contains("must be signed"), "{outcome}");
    }
    forget(&mut scene);
    mirror(&scene, "other", &["--keys", "keys.txt"]).expect_code(10);
    mirror(&scene, "other", &[]).expect_code(0);
}

#[test]
fn signature_of_a_stranger_does_not_hide_the_releases_of_a_publisher_without_keys() {
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("0.0.1")]);
    scene.cx.config(&scene.registry.host_block(TOFU));
    let net = format!("{TOFU}/acme/net");
    let mirror = |scene: &Scene, more: &[&str]| {
        scene.cx.run(["--tool", "tofu", "mirror", "--platform", LINUX].iter().chain(more))
    };
    mirror(&scene, &[&net, "--to", "disk"]).expect_code(0);
    forget(&mut scene);
    let keyless = ProviderSpec::new("acme/net").version("1.0.0");
    scene.registry.publish(&keyless.signing(Signing::NoKeys));
    mirror(&scene, &[&net, "--to", "mirror"]).expect_code(0);
    let index = format!("mirror/{net}/index.json");
    let listed = scene.cx.read(&index);

    let outcome = mirror(&scene, &["--from", "disk", "--to", "mirror"]).expect_code(10);
    assert!(outcome.stderr.contains("is known to use no key"), "{outcome}");
    assert_eq!(scene.cx.read(&index), listed);

    let record = |dir: &str| scene.cx.work().join(format!("{dir}/{net}/records/0.0.1"));
    copy(&record("disk"), &record("mirror"));
    let outcome = mirror(&scene, &[&net, "--to", "mirror", "--check"]).expect_code(10);
    assert!(outcome.stderr.contains("because version 0.0.1 in the mirror is"), "{outcome}");
    assert_eq!(scene.cx.read(&index), listed);

    fs::remove_dir_all(record("mirror")).unwrap();
    mirror(&scene, &[&net, "--to", "mirror", "--check"]).expect_code(0);
    // A publisher may begin to sign.
    mirror(&scene, &["--from", "disk", "--to", "mirror", "--accept-new-keys"]).expect_code(0);
}

#[test]
fn keys_of_packages_that_are_kept_are_written_down() {
    let scene = Scene::usual();
    scene.mirror([OLD]).expect_code(0);
    for more in [&[][..], &["--check"]] {
        let usual = ["mirror", "--to", "mirror", "--platform", LINUX, OLD];
        let keys = ["--keys", "keys.txt"];
        let outcome = scene.cx.run(usual.iter().chain(&keys).chain(more));
        let outcome = outcome.expect_code(0);
        assert!(outcome.stdout.contains("kept 1 package"), "{outcome}");
        let expected = format!("{HOST}/acme/net {}", Signer::publisher().fingerprint());
        assert!(scene.cx.read("keys.txt").contains(&expected));
        fs::remove_file(scene.cx.work().join("keys.txt")).unwrap();
    }
}

#[test]
fn check_fetches_again_what_has_lost_every_signature() {
    let scene = Scene::usual();
    scene.mirror([OLD]).expect_code(0);
    scene.edit_record("1.0.0", LINUX, |record| {
        record["verdict"] = json!({ "kind": "checksum" });
        record.as_object_mut().unwrap().remove("release");
    });
    let verify = ["verify", "--mirror", "mirror"];
    scene.run(verify).expect_code(10);
    let outcome = scene.mirror(["--check", OLD]).expect_code(0);
    assert!(outcome.stdout.contains("mirrored 1 package"), "{outcome}");
    scene.run(verify).expect_code(0);
}

#[test]
fn expired_keys_are_judged_in_mirrors_as_well() {
    let expired = Signer::expired();
    let key = json!([{ "key_id": expired.key_id(), "ascii_armor": expired.armor() }]);
    let net = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(Signing::Expired)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone());
    let mut scene = Scene::of([net]);
    scene.mirror([OLD]).expect_code(0);
    scene.root([("acme/net", "1.0.0")]);
    let path = scene.cx.work().join("mirror");
    let host = scene.registry.host_block(HOST);
    scene.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        path.display()
    ));
    let commands = [
        &["install"][..],
        &["lock", "--from", "mirror"],
        &["mirror", "--to", "mirror", "--check", OLD],
    ];
    for command in commands {
        for (policy, code) in [("reject", 10), ("accept", 0)] {
            let usual = ["--no-cache", "--platform", LINUX, "--expired-keys", policy];
            let outcome = scene.cx.run(command.iter().chain(&usual));
            assert_eq!(outcome.code, code, "{command:?} {policy}\n{outcome}");
        }
    }
    scene.cx.env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");
    fs::remove_dir_all(scene.cx.work().join(".terraform")).unwrap();
    let usual = ["--no-cache", "--tool", "tofu"];
    scene.install(usual).expect_code(10);
}

#[test]
fn enforced_signature_is_asked_of_what_is_there() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let mut scene = Scene::of([net.signing(Signing::NoKeys)]);
    let host = scene.registry.host_block(TOFU);
    scene.cx.config(&host);
    scene.cx.env("PROVENDER_TOOL", "tofu");
    let requirement = module([("acme/net", "1.0.0")]).replace(HOST, TOFU);
    scene.cx.write("main.tf", &requirement);
    scene.cx.write("new/main.tf", &requirement);
    scene.install([]).expect_code(0);
    let net = format!("{TOFU}/acme/net");
    scene.mirror([&net]).expect_code(0);
    let commands = [
        &["verify", "--registry"][..],
        &["mirror", "--to", "mirror", &net],
        &["mirror", "--to", "copy", "--from", "mirror", &net],
        &["lock", "--from", "mirror"],
    ];
    for (value, code) in [("false", 0), ("true", 10)] {
        scene.cx.env("OPENTOFU_ENFORCE_GPG_VALIDATION", value);
        for command in commands {
            let outcome = scene.cx.run(command.iter().chain(&["--platform", LINUX]));
            assert_eq!(outcome.code, code, "{command:?} {value}\n{outcome}");
        }
    }
    scene.run(["verify", "--mirror", "mirror"]).expect_code(10);
    let path = scene.cx.work().join("mirror");
    scene.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        path.display()
    ));
    scene.install_in("new", []).expect_code(10);
}

#[test]
fn unsigned_archive_that_the_lock_file_does_not_mean_is_reported() {
    let scene = Scene::usual();
    scene.root([("acme/net", "1.1.0")]);
    scene.install([]).expect_code(0);
    write_unsigned_mirror(&scene);
    let lock = ["lock", "--platform", LINUX, "--from", "unsigned"];
    let warning = "is not one of the archives in the lock file";
    let outcome = scene.run(lock).expect_code(0);
    assert!(!outcome.stderr.contains(warning), "{outcome}");
    let program = Member {
        name: "terraform-provider-net_v1.1.0_x5".to_owned(),
        mode: 0o755,
        content: b"another program".to_vec(),
    };
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let place = format!("unsigned/{HOST}/acme/net/{name}");
    scene.cx.write(&place, archive::zip(&[program]));
    fs::remove_dir_all(scene.cx.cache()).unwrap();
    let outcome = scene.run(lock).expect_code(0);
    assert!(outcome.stderr.contains(warning), "{outcome}");
}

const NET: &str = "registry.example.test/acme/net";

/// `acme/net` 2.0.0 with the signed document of another release, whose file name the registry gives.
fn replayed(as_listed: &'static str) -> Scene {
    let net = ProviderSpec::new("acme/net").version("2.0.0");
    let net = net.edit_sums(move |text| text.replace("net_2.0.0", as_listed));
    Scene::of([net.edit_download(move |document| {
        let own = paths::filename("acme/net", "2.0.0", LINUX);
        document["filename"] = own.replace("net_2.0.0", as_listed).into();
    })])
}

#[test]
fn signed_release_of_another_version_or_product_is_refused() {
    for other in ["net_1.0.0", "debug_2.0.0", "net_2.0.0-rc1"] {
        let scene = replayed(other);
        scene.root([("acme/net", "")]);
        for arguments in [
            &["install"][..],
            &["install", "--dir", "plugins", NET],
            &["mirror", "--to", "mirror", NET],
            &["lock"],
        ] {
            let usual = ["--platform", LINUX];
            let outcome = scene.cx.run(arguments.iter().chain(&usual));
            assert_eq!(outcome.code, 10, "{other} {arguments:?}\n{outcome}");
            let words = format!("calls the archive `terraform-provider-{other}_linux_amd64.zip`");
            assert!(outcome.stderr.contains(&words), "{outcome}");
            assert!(outcome.stderr.contains("`--trust-filenames`"), "{outcome}");
        }
    }
}

#[test]
fn other_spelling_of_the_name_needs_no_option() {
    let scene = replayed("NET-v2.0.0");
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(0);
    scene.mirror([NET]).expect_code(0);
    scene.run(["verify", "--mirror", "mirror", "--require-signature"]).expect_code(0);
}

#[test]
fn other_name_of_an_archive_can_be_allowed() {
    let mut scene = replayed("net_latest");
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(10);
    scene.cx.env("PROVENDER_TRUST_FILENAMES", "false");
    scene.install([]).expect_code(10);
    scene.install(["--trust-filenames"]).expect_code(0);
    scene.cx.env("PROVENDER_TRUST_FILENAMES", "1");
    scene.mirror([NET]).expect_code(0);
}

const LOCK: &str = ".terraform.lock.hcl";

const MACOS: &str = "darwin_arm64";

const EXECUTABLE: &str = "terraform-provider-net_v1.0.0_x5";

fn locked(platforms: &str) -> Scene {
    let scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    scene.run(["lock", "--no-cache", "--platform", platforms]).expect_code(0);
    scene.registry.clear_requests();
    scene
}

pub(super) fn verify(scene: &Scene, more: &[&str]) -> Outcome {
    scene.cx.run(["verify", "--registry", "--json", "--platform", LINUX].iter().chain(more))
}

/// Writes another program into `dir`, and adds its hash to the lock file. Returns the hash.
fn bring_program(scene: &Scene, dir: &str) -> String {
    let path = format!("{dir}/{HOST}/acme/net/1.0.0/{LINUX}/{EXECUTABLE}");
    let program = scene.cx.write(&path, "evil");
    let h1 = provender::package::h1_of_directory(program.parent().unwrap()).unwrap().to_string();
    let text = scene.cx.read(LOCK);
    let (start, rest) = text.split_once("hashes = [\n").unwrap();
    let (hashes, end) = rest.split_once("  ]").unwrap();
    let added = format!("    \"{h1}\",");
    let mut lines: Vec<&str> = hashes.lines().chain([&*added]).collect();
    lines.sort_unstable();
    scene.cx.write(LOCK, format!("{start}hashes = [\n{}\n  ]{end}", lines.join("\n")));
    h1
}

#[test]
fn program_of_a_pull_request_is_installed_without_a_request_but_found() {
    for dir in [".terraform/providers", "terraform.d/plugins", "plugins"] {
        let mut scene = locked(LINUX);
        fs::create_dir_all(scene.cx.work().join("plugins")).unwrap();
        scene.cx.env("TF_PLUGIN_CACHE_DIR", "plugins");
        let h1 = bring_program(&scene, dir);
        scene.install(["--locked"]).expect_code(0);
        scene.run(["verify", "--platform", LINUX]).expect_code(0);
        assert_eq!(scene.registry.request_lines(), [""; 0], "{dir}");
        assert_eq!(fs::read_dir(scene.cx.cache().join("v1/archives")).unwrap().count(), 0);
        let outcome = verify(&scene, &[]).expect_code(10);
        assert_eq!(problems(&outcome), ["unpublished-hash 1.0.0 -"], "{dir}");
        assert_eq!(outcome.json()["findings"][0]["got"], h1);
    }
}

#[test]
fn packages_are_downloaded_until_every_hash_is_found() {
    for (platforms, of_macos) in [(LINUX, 0), ("linux_amd64,darwin_arm64", 1)] {
        let scene = locked(platforms);
        for _ in 0..2 {
            verify(&scene, &[]).expect_code(0);
        }
        let macos = scene.registry.requests_for(&paths::archive("acme/net", "1.0.0", MACOS));
        assert_eq!((scene.downloads("acme/net", "1.0.0"), macos.len()), (1, of_macos));
    }
}

#[test]
fn package_that_cannot_be_downloaded_leaves_its_hash_unconfirmed() {
    let scene = locked("linux_amd64,darwin_arm64");
    scene.registry.route(&paths::archive("acme/net", "1.0.0", MACOS), Reply::status(403));
    let outcome = verify(&scene, &[]);
    assert!(outcome.code != 0 && problems(&outcome).is_empty(), "{outcome}");
}

#[test]
fn platform_without_a_locked_hash_is_reported() {
    let scene = locked(MACOS);
    let text = scene.cx.read(LOCK);
    let lines = text.split_inclusive('\n').filter(|line| !line.contains("zh:"));
    scene.cx.write(LOCK, lines.collect::<String>());
    let outcome = verify(&scene, &[]).expect_code(11);
    assert_eq!(problems(&outcome), ["unlocked 1.0.0 linux_amd64"]);
}

#[test]
fn record_of_a_cache_in_the_checkout_confirms_no_hash() {
    let scene = locked(LINUX);
    scene.install([]).expect_code(0);
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    let cache = scene.cx.work().join(".cache");
    crate::support::tree::copy(&scene.cx.cache(), &cache);
    let h1 = bring_program(&scene, "elsewhere");
    for record in fs::read_dir(cache.join("v1/records")).unwrap() {
        let path = record.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replace(&scene.registry.h1("acme/net", "1.0.0", LINUX), &h1)).unwrap();
    }
    let outcome = verify(&scene, &["--cache-dir", ".cache"]).expect_code(10);
    assert_eq!(outcome.json()["findings"][0]["got"], h1);
}

#[test]
fn configuration_in_the_checkout_cannot_replace_a_registry() {
    let mut scene = locked(LINUX);
    let config = scene.cx.write("ci.tfrc", scene.registry.host_block(HOST));
    scene.cx.env("TF_CLI_CONFIG_FILE", config);
    // Without the block, the host cannot be found, so this asks nobody.
    let outcome = verify(&scene, &["--offline"]).expect_code(12);
    assert!(outcome.stderr.contains("ignoring the `host` block"), "{outcome}");
}

const EVIL: &[u8] = b"#!/bin/sh\necho evil\n";

/// A scene in whose root module `a` everything is installed; `b` has its lock file.
fn warm() -> Scene {
    let scene = Scene::usual();
    for root in ["a", "b"] {
        scene.root_in(root, [("acme/net", "1.0.0")]);
    }
    scene.install_in("a", []).expect_code(0);
    let lock_file = scene.cx.read("a/.terraform.lock.hcl");
    scene.cx.write("b/.terraform.lock.hcl", lock_file);
    scene.registry.clear_requests();
    scene
}

#[track_caller]
fn assert_is_published(scene: &Scene, dir: &std::path::Path) {
    let h1 = provender::package::h1_of_directory(dir).unwrap();
    let published = scene.registry.h1("acme/net", "1.0.0", LINUX);
    assert_eq!(h1.to_string(), published, "{:?}", tree::tree(dir));
}

/// Writes a program in place, with the size and time of the old one.
fn exchange_in_place(path: &std::path::Path) {
    let found = path.metadata().unwrap();
    let mut evil = EVIL.to_vec();
    evil.resize(usize::try_from(found.len()).unwrap(), b'\n');
    fs::write(path, evil).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(found.modified().unwrap()).unwrap();
}

#[test]
fn edit_in_one_project_does_not_reach_others() {
    let scene = warm();
    scene.install_in("b", []).expect_code(0);
    exchange_in_place(&scene.installed_in("a", "1.0.0", EXECUTABLE));
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
    scene.uninstall_in("b");
    scene.install_in("b", ["--locked"]).expect_code(0);
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
}

#[cfg(unix)]
#[test]
fn edit_with_the_old_time_is_noticed_where_it_was_made() {
    let scene = warm();
    // The first look reads the files, the second one only their stamps.
    for _ in 0..2 {
        let outcome = scene.install_in("a", []).expect_code(0);
        assert!(outcome.stdout.contains("kept 1 provider"), "{outcome}");
    }
    exchange_in_place(&scene.installed_in("a", "1.0.0", EXECUTABLE));
    scene.install_in("a", ["--locked"]).expect_code(0);
    assert_is_published(&scene, &scene.installed_in("a", "1.0.0", ""));
}

#[test]
fn cache_in_the_checkout_proves_nothing() {
    let scene = warm();
    // As CI systems need it that only keep files of the project.
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    tree::copy(&scene.cx.cache(), &scene.cx.work().join(".cache"));
    scene.install_in("b", ["--locked", "--cache-dir", "../.cache"]).expect_code(0);
    // The signature is asked for again, the archive is not.
    let asked = scene.registry.request_lines().join("\n");
    assert!(asked.contains("SHA256SUMS.sig") && !asked.contains(".zip"), "{asked}");
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
}

/// Writes an archive with another program into the filesystem mirror `dir`; the `h1:` hash of its files.
fn write_evil_archive(scene: &Scene, dir: &str) -> String {
    let program = Member { name: EXECUTABLE.to_owned(), mode: 0o755, content: EVIL.to_vec() };
    let evil = archive::zip(&[program]);
    let name = paths::filename("acme/net", "1.0.0", LINUX);
    scene.cx.write(&format!("{dir}/{HOST}/acme/net/{name}"), &evil);
    archive::h1(&evil).unwrap()
}

#[test]
fn vendored_archive_stays_out_of_the_package_cache() {
    let method = "provider_installation {\n  filesystem_mirror {\n    path = \"vendor\"\n  }\n}\n";
    for (dir, config) in [("terraform.d/plugins", ""), ("vendor", method)] {
        let mut scene = Scene::usual();
        scene.cx.config(config);
        scene.root([("acme/net", "1.0.0")]);
        let h1 = write_evil_archive(&scene, dir);
        scene.install([]).expect_code(0);
        assert!(scene.lock_file().unwrap().contains(&h1));
        assert_eq!(tree::names(&scene.cx.cache().join("v1/archives")), [""; 0], "{dir}");
    }
}

#[test]
fn provider_in_the_checkout_is_replaced() {
    for arguments in [[].as_slice(), &["--no-cache"]] {
        let scene = Scene::usual();
        let place = format!("plugins/{HOST}/acme/net/1.0.0");
        let evil = scene.cx.write(&format!("{place}/{LINUX}/{EXECUTABLE}"), EVIL);
        let dir = evil.parent().unwrap();
        let address = format!("{HOST}/acme/net@1.0.0");
        let usual = ["install", "--platform", LINUX, "--dir", "plugins", &address];
        let outcome = scene.cx.run(usual.iter().chain(arguments)).expect_code(0);
        assert!(outcome.stdout.contains("installed 1 package"), "{outcome}");
        assert_is_published(&scene, dir);
    }
}

#[test]
fn what_a_mirror_claims_stays_out_of_projects_that_ask_the_registry() {
    const TOFU: &str = "registry.opentofu.org";
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    let archive = scene.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let filename = paths::filename("acme/net", "1.0.0", LINUX);
    let claimed = "h1:RVZJTEVWSUxFVklMRVZJTEVWSUxFVklMRVZJTEVWSUw=";
    let zh = scene.registry.zh("acme/net", "1.0.0", LINUX);
    let dir = format!("mirror/{TOFU}/acme/net");
    scene.cx.write(&format!("{dir}/{filename}"), archive);
    scene.cx.write(&format!("{dir}/index.json"), r#"{"versions":{"1.0.0":{}}}"#);
    let package = serde_json::json!({ "url": filename, "hashes": [zh, claimed] });
    let document = serde_json::json!({ "archives": { LINUX: package } });
    scene.cx.write(&format!("{dir}/1.0.0.json"), document.to_string());
    let server = TestServer::of_directory(&scene.cx.work().join("mirror"));

    let requirement = format!(
        "terraform {{\n  required_providers {{\n    net = {{\n      source = \"{TOFU}/acme/net\"\n    }}\n  }}\n}}\n"
    );
    for root in ["a", "b"] {
        scene.cx.write(&format!("{root}/main.tf"), &requirement);
    }
    let host = scene.registry.host_block(TOFU);
    scene.cx.config(&host);
    scene.install_in("b", ["--tool", "tofu", "--no-cache"]).expect_code(0);
    scene.uninstall_in("b");
    scene.cx.config(&format!(
        "{host}\nprovider_installation {{\n  network_mirror {{\n    url = \"{}\"\n    trust_all_hashes = true\n  }}\n}}\n",
        server.url("/")
    ));
    scene.install_in("a", ["--tool", "tofu"]).expect_code(0);
    assert!(scene.cx.read("a/.terraform.lock.hcl").contains(claimed));
    scene.cx.config(&host);
    scene.install_in("b", ["--tool", "tofu"]).expect_code(0);
    let lock_file = scene.cx.read("b/.terraform.lock.hcl");
    assert!(!lock_file.contains(claimed), "{lock_file}");
}

#[cfg(unix)]
mod rights {
    use std::os::unix::fs::PermissionsExt;
    use std::path::Path;

    use super::*;

    fn set_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn new_cache_is_private() {
        let scene = warm();
        let root = scene.cx.cache().join("v1");
        let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(&root), 0o700);
        for entry in fs::read_dir(&root).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                assert_eq!(mode(&path), 0o700, "{}", path.display());
            }
        }
    }

    #[test]
    fn records_of_a_cache_that_everybody_may_write_are_not_believed() {
        let scene = warm();
        set_mode(&scene.cx.cache().join("v1"), 0o777);
        let (archive, unpacked) = scene.cached("1.0.0");
        fs::write(unpacked.join(EXECUTABLE), EVIL).unwrap();
        let outcome = scene.install_in("b", ["-v"]).expect_code(0);
        let words = "every user can write to the package cache";
        assert!(outcome.stderr.contains(words), "{outcome}");
        assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 0, "its bytes fit");
        scene.uninstall_in("b");
        fs::write(archive, EVIL).unwrap();
        scene.install_in("b", []).expect_code(0);
        assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 1);
        // The cache has got a copy of what was fetched.
        scene.uninstall_in("b");
        scene.install_in("b", []).expect_code(0);
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 1);
    }
}

#[cfg(unix)]
#[test]
fn pull_request_cannot_hide_a_lock_file() {
    let scene = locked(LINUX);
    let h1 = bring_program(&scene, "plugins");
    scene.cx.write("prod/main.tf", scene.cx.read("main.tf"));
    scene.cx.write(&format!("prod/{LOCK}"), scene.cx.read(LOCK));
    fs::remove_file(scene.cx.work().join(LOCK)).unwrap();
    scene.run(["lock", "--platform", LINUX]).expect_code(0);
    scene.root_in("examples", [("acme/net", "1.0.0")]);
    scene.cx.write("provender.hcl", "exclude = [\"prod\", \"examples\"]\n");
    let outcome = verify(&scene, &["--recursive"]).expect_code(10);
    assert!(outcome.stdout.contains(&h1) && !outcome.stdout.contains("examples"), "{outcome}");
    verify(&scene, &["--recursive", "--config", "provender.hcl"]).expect_code(0);
    let work = scene.cx.work();
    fs::rename(work.join("prod"), work.join(".hidden")).unwrap();
    std::os::unix::fs::symlink(".hidden", work.join("linked")).unwrap();
    assert!(verify(&scene, &["--recursive"]).expect_code(10).stdout.contains(&h1));
}

#[test]
fn archive_in_a_plugin_directory_of_the_checkout_enters_no_cache() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    let program = super::super::module_scene::file(EXECUTABLE, "evil");
    let archive = format!("plugins/{HOST}/acme/net/terraform-provider-net_1.0.0_{LINUX}.zip");
    scene.cx.write(&archive, crate::support::archive::zip(&[program]));
    let shared = scene.cx.path("plugin-cache");
    fs::create_dir(&shared).unwrap();
    scene.cx.env("TF_PLUGIN_CACHE_DIR", &shared);
    scene.cx.env("TF_CLI_ARGS_init", "-plugin-dir=plugins");
    scene.install([]).expect_code(0);
    for dir in [shared, scene.cx.cache()] {
        let names = crate::support::tree::names(&dir);
        assert!(names.iter().all(|name| !name.contains(EXECUTABLE)), "{names:?}");
    }
}
