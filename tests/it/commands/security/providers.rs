//! Promise 3: a provider matches the lock file and the publisher's signature. A mirror refuses a replaced release, a new
//! key and a missing signature, and `verify --registry` trusts nothing in the checkout.

mod forged_catalogs;
mod mutations;
#[cfg(unix)]
mod races;
mod replaced_releases;

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::{self, ArchiveEntry, archive_file};
use provender_test_support::fixtures::basic::{
    Fixture, required_providers, with_compromised_registry,
};
use provender_test_support::fixtures::names::{
    EXECUTABLE, HOST, LINUX, LOCK_FILE, MACOS, NET, TOFU_HOST,
};
use provender_test_support::fixtures::security::{verify_with_registry, write_unsigned_mirror};
use provender_test_support::fixtures::verify::reported_problems;
use provender_test_support::registry::paths;
use provender_test_support::signing::Signer;
use provender_test_support::{
    ProviderSpec, Reply, Signing, TestRegistry, TestServer, exit_code, tree,
};
use serde_json::json;

const OLD: &str = "registry.example.test/acme/net@1.0.0";

const NEW: &str = "registry.example.test/acme/net@2.0.0";

#[test]
fn key_that_a_mirror_has_accepted_works_on_a_machine_that_used_the_old_key() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);
    fixture.mirror(["--accept-new-keys", NEW]).expect_code(0);

    fixture.cx.another_machine();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    fixture.root([("acme/net", "2.0.0")]);
    fixture.install(["--upgrade", "--mirror", "mirror"]).expect_code(0);
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "far"]).expect_code(0);
    assert!(!fixture.cx.data_dir().join("signing-keys.txt").exists());
}

#[test]
fn key_that_the_mirror_does_not_know_is_refused_until_it_is_accepted() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);

    let refused = fixture.mirror([NEW]);
    assert_eq!(refused.code, exit_code::VERIFICATION, "{refused}");
    assert!(refused.stderr.contains("is signed by key `"), "{refused}");
    assert!(refused.stderr.contains("but this provider is known to use `"), "{refused}");
    assert!(refused.stderr.contains("add `--accept-new-keys`"), "{refused}");
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 0);
    assert!(!fixture.names(&format!("mirror/{HOST}")).iter().any(|name| name.contains("2.0.0")));

    fixture.mirror(["--accept-new-keys", NEW]).expect_code(0);

    // From now on the key is known.
    let path = fixture.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    fs::remove_file(path).unwrap();
    fixture.mirror([NEW]).expect_code(0);
    fixture.cx.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn key_that_was_only_listed_has_to_be_accepted() {
    let fixture = Fixture::with_providers([with_compromised_registry(true)]);
    fixture.mirror([OLD]).expect_code(0);
    fixture.mirror([NEW]).expect_failure(exit_code::VERIFICATION, "this provider is known to use");
    fixture.mirror(["--accept-new-keys", NEW]).expect_code(0);
    fixture.cx.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn first_use_trusts_every_key_of_that_run() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD, NEW]).expect_code(0);
    fixture.cx.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn key_that_a_mirror_has_pinned_holds_on_a_new_machine() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);
    fixture.cx.another_machine();

    // A refusal must not make the key known.
    for _ in 0..2 {
        let outcome = fixture.mirror(["--no-cache", NEW]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("is known to use `"), "{outcome}");
    }

    fixture.run(["mirror", "--to", "other", "--platform", LINUX, NEW]).expect_code(0);
    let copy = ["mirror", "copy", "--from", "other", "--to", "mirror"];
    for outcome in [fixture.mirror([NEW]), fixture.run(copy)] {
        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("--accept-new-keys"), "{outcome}");
    }
    assert_eq!(fixture.mirror_json("index.json")["versions"], json!({ "1.0.0": {} }));
}

#[test]
fn revocation_is_remembered() {
    let signer = Signer::untrusted();
    let good = signer.armor().to_owned();
    let revoked = signer.revoked_armor();
    let released = |version: &str, keys: Vec<String>| {
        let keys: Vec<_> = keys.iter().map(|armor| json!({ "ascii_armor": armor })).collect();
        let net = ProviderSpec::new("acme/net").version(version);
        let net = net.signing(Signing::UntrustedKey);
        net.edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = json!(keys))
    };

    let fixture = Fixture::with_providers([released("1.0.0", vec![good.clone()])]);
    let net = "registry.example.test/acme/net";
    fixture.mirror([net]).expect_code(0);

    // The registry lists the key both with and without its revocation, then only with it, then only
    // without it.
    for keys in [vec![good.clone(), revoked.clone()], vec![revoked], vec![good]] {
        fixture.registry.publish(&released("1.1.0", keys));
        for arguments in [vec![net], vec!["--accept-new-keys", net]] {
            let usual = ["mirror", "--no-cache", "--to", "mirror", "--platform", "linux_amd64"];
            let outcome =
                fixture.cx.run(usual.iter().chain(&arguments)).expect_code(exit_code::VERIFICATION);
            assert!(outcome.stderr.contains("revoked"), "{outcome}");
        }
    }
}

#[test]
fn damaged_catalog_does_not_reset_pinned_keys() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);
    fixture.cx.another_machine();

    let catalog = format!("mirror/catalogs/providers/{NET}.json");
    let text = fixture.cx.read(&catalog);
    fixture.cx.write(&catalog, &text[..text.len() / 2]);

    let outcome = fixture.mirror([NEW]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains(&format!("{catalog}` is damaged")), "{outcome}");
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 0);
}

#[test]
fn key_of_another_registry_for_the_same_version_is_refused() {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.mirror([OLD]).expect_code(0);

    let untrusted = Signer::untrusted();
    let key = json!([{ "key_id": untrusted.key_id(), "ascii_armor": untrusted.armor() }]);
    let registry = TestRegistry::new([ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(Signing::UntrustedKey)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone())]);
    fixture.cx.config(&registry.host_block(HOST));
    fixture.registry = registry;

    fixture
        .mirror(["--platform", "darwin_arm64", OLD])
        .expect_failure(exit_code::VERIFICATION, "this provider is known to use");
}

#[test]
fn expired_keys_follow_the_option() {
    let expired = Signer::expired();
    let key = json!([{ "key_id": expired.key_id(), "ascii_armor": expired.armor() }]);
    let net = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(Signing::Expired)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone());
    let mut fixture = Fixture::with_providers([net]);
    fixture.cx.filter(expired.key_id(), "[EXPIRED]");
    let warning = "warning: `registry.example.test/acme/net` 1.0.0 for `linux_amd64` is signed by key `[EXPIRED]`, which has expired\n";
    fixture.root([("acme/net", "1.0.0")]);

    let cases = [
        (&[][..], 0, false),
        (&["--expired-keys", "accept"], 0, false),
        (&["--expired-keys", "warn"], 0, true),
        (&["--expired-keys", "reject"], exit_code::VERIFICATION, false),
        (&["--tool", "tofu"], 0, true),
        (&["--tool", "tofu", "--expired-keys", "accept"], 0, false),
    ];
    for (more, code, warns) in cases {
        for verb in [&["install"][..], &["mirror", "--to", "mirror", OLD]] {
            for name in [".terraform", ".terraform.lock.hcl", "mirror"] {
                let path = fixture.cx.work_dir().join(name);
                _ = fs::remove_dir_all(&path);
                _ = fs::remove_file(&path);
            }

            let usual = ["--no-cache", "--platform", "linux_amd64"];
            let outcome = fixture.cx.run(verb.iter().chain(&usual).chain(more));
            assert_eq!(outcome.code, code, "{verb:?} {more:?}\n{outcome}");
            assert_eq!(outcome.stderr.contains(warning), warns, "{verb:?} {more:?}\n{outcome}");
        }
    }

    fixture.mirror([OLD]).expect_code(0);
    for (more, code, warns) in cases {
        let usual = ["mirror", "verify", "--mirror", "mirror"];
        let outcome = fixture.cx.run(usual.iter().chain(more));
        assert_eq!(outcome.code, code, "{more:?}\n{outcome}");
        assert_eq!(outcome.stderr.contains("which has expired"), warns, "{more:?}\n{outcome}");
    }

    let outcome = fixture
        .cx
        .run(["mirror", "verify", "--mirror", "mirror", "--expired-keys", "reject", "--json"])
        .expect_code(exit_code::VERIFICATION);
    assert_eq!(reported_problems(&outcome), ["expired-key 1.0.0 -"]);

    fixture.cx.env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");
    let outcome = fixture.cx.run(["--tool", "tofu", "mirror", "verify", "--mirror", "mirror"]);
    outcome.expect_failure(exit_code::VERIFICATION, "expired-key");
}

#[test]
fn signature_can_be_required() {
    let fixture = Fixture::standard();
    // A mirror written by the tools has no signatures. It is accepted if no signer of the provider
    // is known.
    write_unsigned_mirror(&fixture);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("unsigned"));

    let outcome = fixture.cx.run([
        "mirror",
        "--from",
        &server.url("/"),
        "--to",
        "copy",
        "--platform",
        "linux_amd64",
        NEXT,
    ]);
    outcome.expect_code(0);

    assert_snapshot!(fixture.cx.run(["mirror", "verify", "--mirror", "copy"]), @"
    code: 0
    --- stdout
    verified 1 provider package (1.3 KiB, 1 checksum only), no problems
    --- stderr
    ");

    let outcome =
        fixture.cx.run(["mirror", "verify", "--mirror", "copy", "--require-signature", "--json"]);
    assert_eq!(
        (reported_problems(&outcome), outcome.code),
        (vec!["unsigned 1.1.0 linux_amd64".to_owned()], exit_code::VERIFICATION)
    );
}

#[test]
fn earlier_keys_of_a_publisher_stay_trusted_on_a_new_machine() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD, NEW]).expect_code(0);

    fixture.cx.another_machine();
    // The new machine only sees the later key, but the mirror has pinned both keys.
    fixture.mirror(["--platform", "darwin_arm64", NEW]).expect_code(0);

    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
    let versions = fixture.mirror_json("index.json")["versions"].clone();
    assert_eq!(versions, json!({ "1.0.0": {}, "2.0.0": {} }));
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
}

#[test]
fn cached_package_is_refused_if_its_signer_is_untrusted() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);

    // The tools take any key that the registry lists.
    fixture.root([("acme/net", "2.0.0")]);
    fixture.install([]).expect_code(0);

    let outcome = fixture.mirror([NEW]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("is known to use `"), "{outcome}");
}

#[test]
fn archive_that_the_tools_added_is_not_listed_if_its_key_is_new() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.mirror([OLD]).expect_code(0);

    let name = paths::filename("acme/net", "2.0.0", LINUX);
    let archive = fixture.registry.archive_bytes("acme/net", "2.0.0", LINUX);
    fs::write(fixture.mirrored("net").join(name), archive).unwrap();

    fixture.mirror([OLD]).expect_failure(exit_code::VERIFICATION, "this provider is known to use");
    assert_eq!(fixture.mirror_json("index.json")["versions"], json!({ "1.0.0": {} }));
}

const NEXT: &str = "registry.example.test/acme/net@1.1.0";

#[test]
fn mirror_without_signatures_adds_nothing_to_a_provider_that_is_signed() {
    let mut fixture = Fixture::standard();
    fixture.mirror(["--keys", "keys.txt", OLD]).expect_code(0);
    write_unsigned_mirror(&fixture);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("unsigned"));
    fixture.cx.another_machine();

    let copy = |from: &str, to: &str, more: &[&str]| {
        let usual = ["mirror", NEXT, "--platform", LINUX, "--from", from];
        let to = ["--to", to];
        fixture.cx.run(usual.iter().chain(&to).chain(more))
    };

    for from in ["unsigned".to_owned(), server.url("/")] {
        for (to, more) in [("mirror", &[][..]), ("copy", &["--keys", "keys.txt"])] {
            let outcome = copy(&from, to, more).expect_code(exit_code::VERIFICATION);
            assert!(outcome.stderr.contains("must be signed"), "{outcome}");
        }
        // Without a known key, no signature is required.
        copy(&from, "other", &[]).expect_code(0);
    }

    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn copy_refuses_checksums_that_its_source_has_signed_only_with_pinned_keys() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.run(["mirror", OLD, "--keys", "keys.txt", "--to", "genuine"]).expect_code(0);
    fixture.run(["mirror", NEW, "--to", "theirs"]).expect_code(0);

    fixture.run(["mirror", "copy", "--from", "theirs", "--to", "unpinned"]).expect_code(0);
    fixture
        .run(["mirror", "copy", "--from", "theirs", "--to", "pinned", "--keys", "keys.txt"])
        .expect_code(exit_code::VERIFICATION);

    assert!(fixture.names("pinned").iter().all(|name| !name.contains("2.0.0")));
}

#[test]
fn registry_that_lists_no_key_any_more_is_refused() {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.cx.config(&fixture.registry.host_block(TOFU_HOST));
    let net = format!("{TOFU_HOST}/acme/net");
    let mirror = |fixture: &Fixture, to: &str, more: &[&str]| {
        let usual = ["--tool", "tofu", "mirror", &net, "--platform", LINUX];
        fixture.cx.run(usual.iter().chain(&["--to", to]).chain(more))
    };

    mirror(&fixture, "mirror", &["--keys", "keys.txt"]).expect_code(0);

    let keyless = ProviderSpec::new("acme/net").version("1.1.0");
    fixture.registry.publish(&keyless.signing(Signing::NoKeys));
    for (to, more) in [("mirror", &[][..]), ("other", &["--keys", "keys.txt"])] {
        let outcome = mirror(&fixture, to, more).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("must be signed"), "{outcome}");
    }

    // Without `--keys`, a new mirror knows no key.
    mirror(&fixture, "other", &[]).expect_code(0);
}

#[test]
fn untrusted_signature_does_not_hide_the_releases_of_a_publisher_without_keys() {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("0.0.1")]);
    fixture.cx.config(&fixture.registry.host_block(TOFU_HOST));
    let net = format!("{TOFU_HOST}/acme/net");
    let mirror = |fixture: &Fixture, more: &[&str]| {
        fixture.cx.run([&["--tool", "tofu", "mirror"], more, &["--platform", LINUX]].concat())
    };

    mirror(&fixture, &[&net, "--to", "disk"]).expect_code(0);

    fixture.cx.another_machine();
    let keyless = ProviderSpec::new("acme/net").version("1.0.0");
    fixture.registry.publish(&keyless.signing(Signing::NoKeys));
    mirror(&fixture, &[&net, "--to", "mirror"]).expect_code(0);
    let index = format!("mirror/{net}/index.json");
    let listed = fixture.cx.read(&index);

    for first in ["copy", net.as_str()] {
        let arguments = [first, "--from", "disk", "--to", "mirror"];
        let outcome = mirror(&fixture, &arguments).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("is known to use no key"), "{outcome}");
        assert_eq!(fixture.cx.read(&index), listed);
    }

    mirror(&fixture, &[&net, "--to", "mirror", "--replace"]).expect_code(0);
    // A publisher may begin to sign.
    mirror(&fixture, &["copy", "--from", "disk", "--to", "mirror", "--accept-new-keys"])
        .expect_code(0);
    assert!(fixture.cx.read(&index).contains("1.0.0"));
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn keys_of_kept_packages_are_recorded() {
    let fixture = Fixture::standard();
    fixture.mirror([OLD]).expect_code(0);

    let outcome = fixture.mirror([OLD, "--keys", "keys.txt"]).expect_code(0);

    assert!(outcome.stdout.contains("kept 1 provider package"), "{outcome}");
    let expected = format!("{HOST}/acme/net {}", Signer::publisher().fingerprint());
    assert!(fixture.cx.read("keys.txt").contains(&expected));
}

#[test]
fn mirror_adds_the_signature_to_a_package_that_came_without_one() {
    let fixture = Fixture::standard();
    write_unsigned_mirror(&fixture);
    fixture.mirror(["--from", "unsigned", NEXT]).expect_code(0);

    let verify = ["mirror", "verify", "--mirror", "mirror", "--require-signature"];
    fixture.run(verify).expect_failure(exit_code::VERIFICATION, "--require-signature is set");

    fixture.mirror(["--require-signature", NEXT]).expect_code(0);
    fixture.run(verify).expect_code(0);
}

#[test]
fn copy_takes_the_verdict_of_a_renewed_key() {
    let with_key = |armor: &str| {
        let key = json!([{ "ascii_armor": armor }]);
        ProviderSpec::new("acme/net").version("1.0.0").signing(Signing::Expired).edit_download(
            move |document| document["signing_keys"]["gpg_public_keys"] = key.clone(),
        )
    };
    let fixture = Fixture::with_providers([with_key(Signer::expired().armor())]);
    let is_expired_in_copy = || {
        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);
        fixture.run(["mirror", "list", "copy"]).expect_code(0).stdout.contains("expired")
    };

    fixture.mirror([OLD]).expect_code(0);
    assert!(is_expired_in_copy());

    fixture.registry.publish(&with_key(&Signer::expired().renewed_armor()));
    fixture.mirror([OLD, "--expired-keys", "reject"]).expect_code(0);
    assert!(!is_expired_in_copy());
}

#[test]
fn expired_keys_are_checked_in_mirrors_as_well() {
    let expired = Signer::expired();
    let key = json!([{ "key_id": expired.key_id(), "ascii_armor": expired.armor() }]);
    let net = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .signing(Signing::Expired)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone());
    let mut fixture = Fixture::with_providers([net]);
    fixture.mirror([OLD]).expect_code(0);
    fixture.root([("acme/net", "1.0.0")]);

    let path = fixture.cx.work_dir().join("mirror");
    let host = fixture.registry.host_block(HOST);
    fixture.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        path.display()
    ));

    let commands =
        [&["install"][..], &["lock", "--mirror", "mirror"], &["mirror", "--to", "mirror", OLD]];
    for command in commands {
        for (policy, code) in [("reject", exit_code::VERIFICATION), ("accept", 0)] {
            let usual = ["--no-cache", "--platform", LINUX, "--expired-keys", policy];
            let outcome = fixture.cx.run(command.iter().chain(&usual));
            assert_eq!(outcome.code, code, "{command:?} {policy}\n{outcome}");
        }
    }

    fixture.cx.env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    let usual = ["--no-cache", "--tool", "tofu"];
    fixture.install(usual).expect_failure(exit_code::VERIFICATION, "which has expired");
}

#[test]
fn enforced_signature_applies_to_existing_packages() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let mut fixture = Fixture::with_providers([net.signing(Signing::NoKeys)]);
    let host = fixture.registry.host_block(TOFU_HOST);
    fixture.cx.config(&host);
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    let requirement = required_providers([("acme/net", "1.0.0")]).replace(HOST, TOFU_HOST);
    fixture.cx.write("main.tf", &requirement);
    fixture.cx.write("new/main.tf", &requirement);

    fixture.install([]).expect_code(0);
    let net = format!("{TOFU_HOST}/acme/net");
    fixture.mirror([&net]).expect_code(0);

    let commands = [
        &["verify", "--registry"][..],
        &["mirror", "--to", "mirror", &net],
        &["mirror", "--to", "copy", "--from", "mirror", &net],
        &["lock", "--mirror", "mirror"],
    ];
    for (value, code) in [("false", 0), ("true", exit_code::VERIFICATION)] {
        fixture.cx.env("OPENTOFU_ENFORCE_GPG_VALIDATION", value);
        for command in commands {
            let outcome = fixture.cx.run(command.iter().chain(&["--platform", LINUX]));
            assert_eq!(outcome.code, code, "{command:?} {value}\n{outcome}");
        }
    }
    fixture
        .run(["mirror", "verify", "--mirror", "mirror"])
        .expect_failure(exit_code::VERIFICATION, "must be signed");

    let path = fixture.cx.work_dir().join("mirror");
    fixture.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        path.display()
    ));
    fixture.install_in("new", []).expect_failure(exit_code::VERIFICATION, "must be signed");
}

#[test]
fn unsigned_archive_that_does_not_match_the_lock_file_is_reported() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.1.0")]);
    fixture.install([]).expect_code(0);
    write_unsigned_mirror(&fixture);

    let lock = ["lock", "--platform", LINUX, "--mirror", "unsigned"];
    let warning = "with the locked hashes, because the source lacks the publisher's checksums";
    let outcome = fixture.run(lock).expect_code(0);
    assert!(!outcome.stderr.contains(warning), "{outcome}");

    let program = ArchiveEntry {
        name: "terraform-provider-net_v1.1.0_x5".to_owned(),
        mode: 0o755,
        content: b"another program".to_vec(),
    };
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let path = format!("unsigned/{HOST}/acme/net/{name}");
    fixture.cx.write(&path, archive::zip(&[program]));
    fs::remove_dir_all(fixture.cx.cache()).unwrap();

    fixture.run(lock).expect_failure(exit_code::VERIFICATION, "not one of the archives");

    let trusting = ["providers", "lock", "-platform", LINUX, "-fs-mirror=unsigned"];
    let outcome = fixture.run(trusting).expect_code(0);
    assert!(outcome.stderr.contains(warning), "{outcome}");
}

/// Serves `acme/net` 2.0.0 with the signed SHA256SUMS and the file name of the release `as_listed`.
fn with_replayed_signature(as_listed: &'static str) -> Fixture {
    let net = ProviderSpec::new("acme/net").version("2.0.0");
    let net = net.edit_sums(move |text| text.replace("net_2.0.0", as_listed));
    Fixture::with_providers([net.edit_download(move |document| {
        let own = paths::filename("acme/net", "2.0.0", LINUX);
        document["filename"] = own.replace("net_2.0.0", as_listed).into();
    })])
    .locking_only_linux()
}

#[test]
fn signed_release_of_another_version_or_product_is_refused() {
    for other in ["net_1.0.0", "debug_2.0.0", "net_2.0.0-rc1"] {
        let fixture = with_replayed_signature(other);
        fixture.root([("acme/net", "")]);

        for arguments in [
            &["install"][..],
            &["install", "--dir", "plugins", NET],
            &["mirror", "--to", "mirror", NET],
            &["lock"],
        ] {
            let usual = ["--platform", LINUX];
            let outcome = fixture.cx.run(arguments.iter().chain(&usual));
            assert_eq!(outcome.code, exit_code::VERIFICATION, "{other} {arguments:?}\n{outcome}");
            let words = format!("calls the archive `terraform-provider-{other}_linux_amd64.zip`");
            assert!(outcome.stderr.contains(&words), "{outcome}");
            assert!(outcome.stderr.contains("`--trust-filenames`"), "{outcome}");
        }
    }
}

#[test]
fn other_spelling_of_the_name_needs_no_option() {
    let fixture = with_replayed_signature("NET-v2.0.0");
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    fixture.mirror([NET]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--require-signature"]).expect_code(0);
}

#[test]
fn other_name_of_an_archive_can_be_allowed() {
    let mut fixture = with_replayed_signature("net_latest");
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_failure(exit_code::VERIFICATION, "the source calls the archive");

    fixture.cx.env("PROVENDER_TRUST_FILENAMES", "false");
    fixture.install([]).expect_failure(exit_code::VERIFICATION, "the source calls the archive");
    fixture.install(["--trust-filenames"]).expect_code(0);

    fixture.cx.env("PROVENDER_TRUST_FILENAMES", "1");
    fixture.mirror([NET]).expect_code(0);
}

#[test]
fn client_of_a_mirror_with_an_allowed_name_is_told_about_the_option() {
    let fixture = with_replayed_signature("net_latest");
    fixture.mirror([NET, "--trust-filenames"]).expect_code(0);
    fixture.root([("acme/net", "")]);

    let refused = fixture.install(["--mirror", "mirror"]).expect_code(exit_code::VERIFICATION);
    assert!(refused.stderr.contains("`--trust-filenames`"), "{refused}");
    assert!(!refused.stderr.contains("damaged"), "{refused}");

    fixture.install(["--mirror", "mirror", "--trust-filenames"]).expect_code(0);
}

#[test]
fn index_of_an_archive_with_an_allowed_name_is_repaired() {
    let mut fixture = with_replayed_signature("net_latest");
    fixture.cx.env("PROVENDER_TRUST_FILENAMES", "1");
    fixture.mirror([NET]).expect_code(0);

    let index = format!("mirror/{NET}/index.json");
    let complete = fixture.cx.read(&index);
    fixture.cx.write(&index, r#"{"versions":{}}"#);

    // This run does not request the provider whose index is outdated.
    fixture.registry.publish(&ProviderSpec::new("acme/dns").version("1.0.0"));
    fixture.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    assert_eq!(fixture.cx.read(&index), complete);
}

fn locked(platforms: &str) -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--no-cache", "--platform", platforms]).expect_code(0);
    fixture.registry.clear_requests();
    fixture
}

/// Writes another program into `dir`, and adds its hash to the lock file. Returns the hash.
fn plant_program(fixture: &Fixture, dir: &str) -> String {
    let path = format!("{dir}/{HOST}/acme/net/1.0.0/{LINUX}/{EXECUTABLE}");
    let program = fixture.cx.write(&path, "evil");
    let h1 = provender_foundation::archive::hash_directory(program.parent().unwrap())
        .unwrap()
        .to_string();

    let text = fixture.cx.read(LOCK_FILE);
    let (start, rest) = text.split_once("hashes = [\n").unwrap();
    let (hashes, end) = rest.split_once("  ]").unwrap();
    let added = format!("    \"{h1}\",");
    let mut lines: Vec<&str> = hashes.lines().chain([&*added]).collect();
    lines.sort_unstable();

    fixture.cx.write(LOCK_FILE, format!("{start}hashes = [\n{}\n  ]{end}", lines.join("\n")));
    h1
}

#[test]
fn verify_registry_detects_a_provider_planted_by_a_pull_request() {
    for dir in [".terraform/providers", "terraform.d/plugins", "plugins"] {
        let mut fixture = locked(LINUX);
        fs::create_dir_all(fixture.cx.work_dir().join("plugins")).unwrap();
        fixture.cx.env("TF_PLUGIN_CACHE_DIR", "plugins");
        let h1 = plant_program(&fixture, dir);

        fixture.install(["--locked"]).expect_code(0);
        fixture.run(["verify", "--platform", LINUX]).expect_code(0);
        assert_eq!(fixture.registry.request_lines(), [""; 0], "{dir}");
        assert_eq!(fs::read_dir(fixture.cx.cache().join("v1/archives")).unwrap().count(), 0);

        let outcome = verify_with_registry(&fixture, &[]).expect_code(exit_code::VERIFICATION);
        assert_eq!(reported_problems(&outcome), ["unpublished-hash 1.0.0 -"], "{dir}");
        assert_eq!(outcome.result()["findings"][0]["got"], h1);
    }
}

#[test]
fn packages_are_downloaded_until_every_hash_is_found() {
    for (platforms, macos_downloads) in [(LINUX, 0), ("linux_amd64,darwin_arm64", 1)] {
        let fixture = locked(platforms);
        for _ in 0..2 {
            verify_with_registry(&fixture, &[]).expect_code(0);
        }

        let macos = fixture.registry.requests_for(&paths::archive("acme/net", "1.0.0", MACOS));
        assert_eq!((fixture.downloads("acme/net", "1.0.0"), macos.len()), (1, macos_downloads));
    }
}

#[test]
fn package_that_cannot_be_downloaded_leaves_its_hash_unconfirmed() {
    let fixture = locked("linux_amd64,darwin_arm64");
    fixture.registry.route(&paths::archive("acme/net", "1.0.0", MACOS), Reply::status(403));
    let outcome = verify_with_registry(&fixture, &[])
        .expect_failure(exit_code::AUTHENTICATION, "responded with status 403");
    assert!(reported_problems(&outcome).is_empty(), "{outcome}");
}

#[test]
fn platform_without_a_locked_hash_is_reported() {
    let fixture = locked(MACOS);
    let text = fixture.cx.read(LOCK_FILE);
    let lines = text.split_inclusive('\n').filter(|line| !line.contains("zh:"));
    fixture.cx.write(LOCK_FILE, lines.collect::<String>());

    let outcome = verify_with_registry(&fixture, &[]).expect_code(exit_code::DIFFERENCE);
    assert_eq!(reported_problems(&outcome), ["unlocked 1.0.0 linux_amd64"]);
}

#[test]
fn record_of_a_cache_in_the_checkout_confirms_no_hash() {
    let fixture = locked(LINUX);
    fixture.install([]).expect_code(0);

    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    let cache = fixture.cx.work_dir().join(".cache");
    tree::copy(&fixture.cx.cache(), &cache);

    let h1 = plant_program(&fixture, "elsewhere");
    for record in fs::read_dir(cache.join("v1/records")).unwrap() {
        let path = record.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replace(&fixture.registry.h1("acme/net", "1.0.0", LINUX), &h1))
            .unwrap();
    }

    let outcome = verify_with_registry(&fixture, &["--cache-dir", ".cache"])
        .expect_code(exit_code::VERIFICATION);
    assert_eq!(outcome.result()["findings"][0]["got"], h1);
}

#[test]
fn configuration_in_the_checkout_cannot_replace_a_registry() {
    let mut fixture = locked(LINUX);
    let config = fixture.cx.write("ci.tfrc", fixture.registry.host_block(HOST));
    fixture.cx.env("TF_CLI_CONFIG_FILE", config);

    // Without the block, the host does not resolve. `--offline` prevents the lookup.
    let outcome = verify_with_registry(&fixture, &["--offline"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("ignoring the `host` block"), "{outcome}");
}

const EVIL: &[u8] = b"#!/bin/sh\necho evil\n";

/// A fixture whose root module `a` is installed. Root module `b` only has a copy of the lock file.
fn with_warm_cache(link_mode: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    fixture.cx.env("PROVENDER_LINK_MODE", link_mode);
    for root in ["a", "b"] {
        fixture.root_in(root, [("acme/net", "1.0.0")]);
    }

    fixture.install_in("a", []).expect_code(0);
    let lock_file = fixture.cx.read("a/.terraform.lock.hcl");
    fixture.cx.write("b/.terraform.lock.hcl", lock_file);
    fixture.registry.clear_requests();
    fixture
}

#[track_caller]
fn assert_is_published(fixture: &Fixture, dir: &std::path::Path) {
    let h1 = provender_foundation::archive::hash_directory(dir).unwrap();
    let published = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    assert_eq!(h1.to_string(), published, "{:?}", tree::tree(dir));
}

/// Writes a program in place, with the size and time of the old one.
fn overwrite_keeping_mtime(path: &std::path::Path) {
    let found = path.metadata().unwrap();
    let mut evil = EVIL.to_vec();
    evil.resize(usize::try_from(found.len()).unwrap(), b'\n');

    fs::write(path, evil).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(found.modified().unwrap()).unwrap();
}

#[test]
fn edit_of_a_copy_does_not_reach_other_projects() {
    let fixture = with_warm_cache("copy");
    fixture.install_in("b", []).expect_code(0);
    overwrite_keeping_mtime(&fixture.installed_in("a", "1.0.0", EXECUTABLE));
    assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));

    fixture.uninstall_in("b");
    fixture.install_in("b", ["--locked"]).expect_code(0);
    assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));
}

#[cfg(unix)]
#[test]
fn edit_of_a_copy_with_the_old_time_is_noticed() {
    let fixture = with_warm_cache("copy");

    // The first run reads the files. The second run only compares their fingerprints.
    for _ in 0..2 {
        let outcome = fixture.install_in("a", []).expect_code(0);
        assert!(outcome.stdout.contains("kept 1 provider"), "{outcome}");
    }

    overwrite_keeping_mtime(&fixture.installed_in("a", "1.0.0", EXECUTABLE));
    fixture.install_in("a", ["--locked"]).expect_code(0);
    assert_is_published(&fixture, &fixture.installed_in("a", "1.0.0", ""));
}

/// `install` compares only size and modification time here; the tools and `verify` read the files.
#[test]
fn edit_of_a_hard_link_with_the_old_time_is_repaired_by_verify() {
    let fixture = with_warm_cache("hardlink");
    overwrite_keeping_mtime(&fixture.installed_in("a", "1.0.0", EXECUTABLE));

    fixture
        .run(["-C", "a", "verify", "--platform", LINUX])
        .expect_failure(exit_code::VERIFICATION, "mismatch");
    fixture.run(["-C", "a", "verify", "--platform", LINUX, "--fix"]).expect_code(0);
    assert_is_published(&fixture, &fixture.installed_in("a", "1.0.0", ""));

    fixture.install_in("b", ["--locked"]).expect_code(0);
    assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));
}

#[test]
fn cache_in_the_checkout_is_not_trusted() {
    let fixture = with_warm_cache("auto");
    // Some CI systems can only cache directories inside the checkout.
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    tree::copy(&fixture.cx.cache(), &fixture.cx.work_dir().join(".cache"));

    fixture.install_in("b", ["--locked", "--cache-dir", "../.cache"]).expect_code(0);
    // The signature is requested again, but the archive is not.
    let requests = fixture.registry.request_lines().join("\n");
    assert!(requests.contains("SHA256SUMS.sig") && !requests.contains(".zip"), "{requests}");
    assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));
}

/// Writes an archive with another program into the filesystem mirror `dir`, and returns its `h1:`
/// hash.
fn write_evil_archive(fixture: &Fixture, dir: &str) -> String {
    let program = ArchiveEntry { name: EXECUTABLE.to_owned(), mode: 0o755, content: EVIL.to_vec() };
    let evil = archive::zip(&[program]);
    let name = paths::filename("acme/net", "1.0.0", LINUX);
    fixture.cx.write(&format!("{dir}/{HOST}/acme/net/{name}"), &evil);
    archive::h1(&evil).unwrap()
}

#[test]
fn vendored_archive_stays_out_of_the_package_cache() {
    let method = "provider_installation {\n  filesystem_mirror {\n    path = \"vendor\"\n  }\n}\n";
    for (dir, config) in [("terraform.d/plugins", ""), ("vendor", method)] {
        let mut fixture = Fixture::standard();
        fixture.cx.config(config);
        fixture.root([("acme/net", "1.0.0")]);
        let h1 = write_evil_archive(&fixture, dir);

        fixture.install([]).expect_code(0);
        assert!(fixture.lock_file().unwrap().contains(&h1));
        assert_eq!(tree::names(&fixture.cx.cache().join("v1/archives")), [""; 0], "{dir}");
    }
}

#[test]
fn provider_in_the_checkout_is_replaced() {
    for arguments in [[].as_slice(), &["--no-cache"]] {
        let fixture = Fixture::standard();
        let version_dir = format!("plugins/{HOST}/acme/net/1.0.0");
        let evil = fixture.cx.write(&format!("{version_dir}/{LINUX}/{EXECUTABLE}"), EVIL);
        let dir = evil.parent().unwrap();

        let address = format!("{HOST}/acme/net@1.0.0");
        let usual = ["install", "--platform", LINUX, "--dir", "plugins", &address];
        let outcome = fixture.cx.run(usual.iter().chain(arguments)).expect_code(0);
        assert!(outcome.stdout.contains("installed 1 provider package"), "{outcome}");
        assert_is_published(&fixture, dir);
    }
}

#[test]
fn mirror_claims_do_not_reach_projects_that_use_the_registry() {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let filename = paths::filename("acme/net", "1.0.0", LINUX);
    let claimed = "h1:RVZJTEVWSUxFVklMRVZJTEVWSUxFVklMRVZJTEVWSUw=";
    let zh = fixture.registry.zh("acme/net", "1.0.0", LINUX);
    let dir = format!("mirror/{TOFU_HOST}/acme/net");
    fixture.cx.write(&format!("{dir}/{filename}"), archive);
    fixture.cx.write(&format!("{dir}/index.json"), r#"{"versions":{"1.0.0":{}}}"#);
    let package = serde_json::json!({ "url": filename, "hashes": [zh, claimed] });
    let document = serde_json::json!({ "archives": { LINUX: package } });
    fixture.cx.write(&format!("{dir}/1.0.0.json"), document.to_string());
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));

    let requirement = format!(
        "terraform {{\n  required_providers {{\n    net = {{\n      source = \"{TOFU_HOST}/acme/net\"\n    }}\n  }}\n}}\n"
    );
    for root in ["a", "b"] {
        fixture.cx.write(&format!("{root}/main.tf"), &requirement);
    }

    let host = fixture.registry.host_block(TOFU_HOST);
    fixture.cx.config(&host);
    fixture.install_in("b", ["--tool", "tofu", "--no-cache"]).expect_code(0);
    fixture.uninstall_in("b");

    fixture.cx.config(&format!(
        "{host}\nprovider_installation {{\n  network_mirror {{\n    url = \"{}\"\n    trust_all_hashes = true\n  }}\n}}\n",
        server.url("/")
    ));
    fixture.install_in("a", ["--tool", "tofu"]).expect_code(0);
    assert!(fixture.cx.read("a/.terraform.lock.hcl").contains(claimed));

    fixture.cx.config(&host);
    fixture.install_in("b", ["--tool", "tofu"]).expect_code(0);
    let lock_file = fixture.cx.read("b/.terraform.lock.hcl");
    assert!(!lock_file.contains(claimed), "{lock_file}");
}

#[cfg(unix)]
mod permissions {
    use std::os::unix::fs::PermissionsExt;
    use std::path::Path;

    use super::*;

    fn set_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn new_cache_is_private() {
        let fixture = with_warm_cache("auto");
        let root = fixture.cx.cache().join("v1");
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
    fn records_of_a_cache_that_everybody_may_write_are_not_trusted() {
        let fixture = with_warm_cache("auto");
        set_mode(&fixture.cx.cache().join("v1"), 0o777);
        let (archive, unpacked) = fixture.cached("1.0.0");
        fs::write(unpacked.join(EXECUTABLE), EVIL).unwrap();

        let outcome = fixture.install_in("b", ["-v"]).expect_code(0);
        let words = "every user can write to the package cache";
        assert!(outcome.stderr.contains(words), "{outcome}");
        assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));
        assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0, "its bytes fit");

        fixture.uninstall_in("b");
        fs::write(archive, EVIL).unwrap();
        fixture.install_in("b", []).expect_code(0);
        assert_is_published(&fixture, &fixture.installed_in("b", "1.0.0", ""));
        assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);

        // The download has repaired the cache.
        fixture.uninstall_in("b");
        fixture.install_in("b", []).expect_code(0);
        assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    }
}

#[cfg(unix)]
#[test]
fn pull_request_cannot_hide_a_lock_file() {
    let fixture = locked(LINUX);
    let h1 = plant_program(&fixture, "plugins");
    fixture.cx.write("prod/main.tf", fixture.cx.read("main.tf"));
    fixture.cx.write(&format!("prod/{LOCK_FILE}"), fixture.cx.read(LOCK_FILE));
    fs::remove_file(fixture.cx.work_dir().join(LOCK_FILE)).unwrap();
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.root_in("examples", [("acme/net", "1.0.0")]);
    fixture.cx.write("provender.hcl", "exclude = [\"prod\", \"examples\"]\n");

    let outcome =
        verify_with_registry(&fixture, &["--recursive"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains(&h1) && !outcome.stdout.contains("examples"), "{outcome}");

    verify_with_registry(&fixture, &["--recursive", "--config", "provender.hcl"]).expect_code(0);

    let work = fixture.cx.work_dir();
    fs::rename(work.join("prod"), work.join(".hidden")).unwrap();
    std::os::unix::fs::symlink(".hidden", work.join("linked")).unwrap();
    verify_with_registry(&fixture, &["--recursive"]).expect_failure(exit_code::LOCAL, ".hidden");

    fixture.cx.write("provender.hcl", "exclude = [\".hidden\", \"examples\"]\n");
    let outcome =
        verify_with_registry(&fixture, &["--recursive"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains(&h1), "{outcome}");
}

#[test]
fn failure_in_an_excluded_directory_is_explained() {
    let fixture = Fixture::standard();
    for (dir, version) in [("live", "2.0.0"), ("retired/app", "1.0.0"), ("sandbox", "2.0.0")] {
        fixture.root_in(dir, [("acme/net", version)]);
        fixture.install_in(dir, []).expect_code(0);
    }
    fixture.cx.write("provender.hcl", "exclude = [\"retired\", \"sandbox\"]\n");
    fixture.run(["mirror", "--recursive", "--platform", LINUX, "--to", "../m"]).expect_code(0);

    verify_with_registry(&fixture, &["--recursive", "--mirror", "../m"])
        .expect_failure(exit_code::NOT_FOUND, "pass `--exclude retired`");

    let hinted = ["--recursive", "--mirror", "../m", "--exclude", "retired"];
    verify_with_registry(&fixture, &hinted).expect_code(0);

    // A failure elsewhere does not get the note.
    fixture
        .cx
        .write(&format!("live/{LOCK_FILE}"), fixture.cx.read(&format!("retired/app/{LOCK_FILE}")));
    let outcome = verify_with_registry(&fixture, &hinted).expect_code(exit_code::NOT_FOUND);
    assert!(!outcome.stderr.contains("also reads"), "{outcome}");
}

#[test]
fn archive_in_a_plugin_directory_of_the_checkout_enters_no_cache() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let program = archive_file(EXECUTABLE, "evil");
    let archive = format!("plugins/{HOST}/acme/net/terraform-provider-net_1.0.0_{LINUX}.zip");
    fixture.cx.write(&archive, archive::zip(&[program]));

    let shared = fixture.cx.path("plugin-cache");
    fs::create_dir(&shared).unwrap();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", &shared);
    fixture.cx.env("TF_CLI_ARGS_init", "-plugin-dir=plugins");

    fixture.install([]).expect_code(0);
    for dir in [shared, fixture.cx.cache()] {
        let names = tree::names(&dir);
        assert!(names.iter().all(|name| !name.contains(EXECUTABLE)), "{names:?}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn verify_registry_fails_for_links_that_it_cannot_follow() {
    for (link, project_file) in [
        ("prod/app", ""),
        ("prod/app", "exclude = [\"prod\"]\n"),
        ("prod/.terraform.lock.hcl", ""),
        ("prod/.provender.lock.hcl", ""),
    ] {
        let fixture = Fixture::standard();
        fixture.root_in("dev", [("acme/net", "")]);
        fixture.install_in("dev", []).expect_code(0);
        fixture.cx.write("prod/main.tf", "");
        fixture.cx.write("provender.hcl", project_file);
        let verify = ["verify", "--registry", "--recursive", "--platform", LINUX];
        fixture.run(verify).expect_code(0);

        let path = fixture.cx.work_dir().join(link);
        std::os::unix::fs::symlink("/proc/self/cwd/.hidden", path).unwrap();

        let outcome = fixture.run(verify).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains(link), "{link}: {outcome}");
        assert_eq!(outcome.stderr.contains("also reads"), !project_file.is_empty(), "{outcome}");
    }
}
