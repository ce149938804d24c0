//! Where a package needs a signature, wherever it comes from: a registry, a mirror, a cache, or its place.

use std::fs;

use serde_json::json;

use super::forged_disks::copy;
use super::scene::{HOST, LINUX, Scene, module};
use crate::support::archive::{self, Member};
use crate::support::registry::paths;
use crate::support::signing::Signer;
use crate::support::{ProviderSpec, Signing, TestServer};

const TOFU: &str = "registry.opentofu.org";
const OLD: &str = "registry.example.test/acme/net@1.0.0";
const NEW: &str = "registry.example.test/acme/net@1.1.0";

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
        let usual = ["mirror", NEW, "--platform", LINUX, "--from", from];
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
