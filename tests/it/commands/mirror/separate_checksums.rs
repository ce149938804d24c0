//! Releases whose publisher signs a separate SHA256SUMS for each platform.

use std::fs;

use provender_test_support::fixtures::air_gap::{mirror_files, transfer};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::buckets::MULTIPART_PAYLOAD;
use provender_test_support::fixtures::export_file::Transfer;
use provender_test_support::fixtures::names::{LINUX, LOCK_FILE, MACOS, NET};
use provender_test_support::fixtures::pull_through::serve_with_upstream;
use provender_test_support::fixtures::served_mirror::{
    get_authorized, get_json, served_archive_path,
};
use provender_test_support::registry::paths;
use provender_test_support::signing::Signer;
use provender_test_support::{
    Dialect, Fault, Outcome, ProviderSpec, Reply, Signing, TestRegistry, archive, exit_code,
};
use serde_json::{Value, json};

const ARM: &str = "linux_arm64";
const ALL: [&str; 3] = [MACOS, LINUX, ARM];

type Forgery = fn(&mut Value);

fn joint() -> ProviderSpec {
    ProviderSpec::new("acme/net").platforms(ALL).version("1.0.0")
}

fn separate() -> ProviderSpec {
    joint().separate_sums()
}

/// A root module that requires `net`, and is locked for all three platforms.
fn locked(net: ProviderSpec) -> Fixture {
    lock(Fixture::with_providers([net]))
}

fn lock(fixture: Fixture) -> Fixture {
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write("provender.hcl", format!("platforms = {}\n", json!(ALL)));
    fixture.run(["lock"]).expect_code(0);
    fixture
}

/// Runs `mirror` for the provider, into `mirror`.
fn fill(fixture: &Fixture, options: &str) -> Outcome {
    run_line(fixture, format!("mirror {NET}@1.0.0 --to mirror --no-cache {options}").trim())
}

fn names(fixture: &Fixture, mirror: &str, suffix: &str) -> Vec<String> {
    let mut names = fixture.names(&format!("{mirror}/{NET}"));
    names.retain(|name| name.ends_with(suffix));
    names
}

fn document_name(platform: &str) -> String {
    format!("terraform-provider-net_1.0.0_{platform}_SHA256SUMS")
}

#[track_caller]
fn assert_complete(fixture: &Fixture, mirror: &str) {
    assert_eq!(names(fixture, mirror, "SHA256SUMS"), ALL.map(document_name));
    for options in ["--root .", "--require-signature"] {
        run_line(fixture, &format!("mirror verify {mirror} {options}")).expect_code(0);
    }
}

fn forge_locked_hash(fixture: &Fixture) {
    let forged = format!("\"zh:{:064}\",\n    \"zh:", 0);
    fixture.cx.write(LOCK_FILE, fixture.cx.read(LOCK_FILE).replacen("\"zh:", &forged, 1));
}

fn release(catalog: &mut Value) -> &mut Value {
    &mut catalog["entries"][0]["contents"]["provider"]
}

#[test]
fn platforms_are_mirrored_at_once_or_one_by_one() {
    let fixture = locked(separate().payload_size(MULTIPART_PAYLOAD));
    run_line(&fixture, "mirror --root . --to at-once").expect_code(0);
    for platform in ALL.into_iter().rev() {
        fill(&fixture, &format!("--platform {platform}")).expect_code(0);
    }

    for mirror in ["at-once", "mirror"] {
        assert_complete(&fixture, mirror);
    }
    for platform in ALL {
        let response =
            fixture.mirror_json(&format!("1.0.0/download/{}", platform.replace('_', "/")));
        assert_eq!(response["shasums_url"], format!("../../../{}", document_name(platform)));

        let document = fixture.cx.read(&format!("mirror/{NET}/{}", document_name(platform)));
        assert!(document.ends_with(&format!("{platform}.zip\n")), "{document}");
    }
}

#[test]
fn platforms_with_the_same_archive_keep_their_own_documents() {
    let bytes = archive::zip(&archive::release_entries("net", "1.0.0", "5", 16));
    let net =
        ALL.into_iter().fold(separate(), |net, platform| net.archive(platform, bytes.clone()));
    let fixture = locked(net);

    fill(&fixture, "").expect_code(0);

    assert_complete(&fixture, "mirror");
}

#[test]
fn mirror_gives_the_same_lock_file_as_the_registry() {
    for dialect in [Dialect::Terraform, Dialect::OpenTofu] {
        let builder = TestRegistry::builder().dialect(dialect).provider(separate());
        let fixture = lock(Fixture::from_builder(builder));
        let from_registry = fixture.lock_file();
        fill(&fixture, "").expect_code(0);

        fs::remove_file(fixture.cx.work_dir().join(LOCK_FILE)).unwrap();
        run_line(&fixture, "lock --mirror mirror --no-cache").expect_code(0);

        assert_eq!(fixture.lock_file(), from_registry);
    }
}

#[test]
fn partial_mirror_calls_platforms_missing_and_no_honest_hash_unpublished() {
    let fixture = locked(separate());
    fill(&fixture, "--platform linux_amd64").expect_code(0);
    run_line(&fixture, "mirror --root . --from mirror --to second --platform linux_amd64")
        .expect_code(0);

    for mirror in ["mirror", "second"] {
        let verify = format!("mirror verify {mirror} --root .");
        run_line(&fixture, &format!("{verify} --platform linux_amd64")).expect_code(0);

        let incomplete = run_line(&fixture, &verify).expect_code(exit_code::DIFFERENCE);
        assert!(!incomplete.to_string().contains("published"), "{incomplete}");

        let checked =
            run_line(&fixture, &format!("verify --registry --no-cache --mirror {mirror}"));
        assert!(!checked.to_string().contains("unpublished-hash"), "{checked}");
    }
}

#[test]
fn platform_that_the_lock_file_lacks_is_not_called_replaced() {
    let fixture = Fixture::with_providers([separate()]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write("provender.hcl", format!("platforms = {}\n", json!([LINUX, MACOS])));
    fixture.run(["lock"]).expect_code(0);
    let line = "mirror --root . --no-cache --platform linux_arm64";

    let mirrored = run_line(&fixture, &format!("{line} --to mirror")).expect_code(0);
    assert!(mirrored.stderr.contains("warning: none of the hashes"), "{mirrored}");

    fixture.registry.publish(&separate().payload_size(99));
    run_line(&fixture, &format!("{line} --to other")).expect_code(exit_code::VERIFICATION);
}

/// A root module that is locked for two of the three platforms of `net`.
fn locked_without_arm(net: ProviderSpec) -> Fixture {
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX, "--platform", MACOS]).expect_code(0);
    fixture
}

#[test]
fn all_platforms_are_mirrored_for_a_lock_file_that_lacks_one() {
    let fixture = locked_without_arm(separate());
    let line = "mirror --root . --to mirror --platform all --no-cache";
    let remedy = "lock --platform linux_arm64";

    let first = run_line(&fixture, line).expect_code(0);
    assert!(first.stderr.contains(&format!("run `provender {remedy}`")), "{first}");

    // The catalog knows the platform of each locked hash, so the registry may be down.
    fixture.registry.clear_requests();
    let second = run_line(&fixture, "mirror --root . --to mirror --no-cache").expect_code(0);
    assert!(second.stderr.contains("warning: none of the hashes"), "{second}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    run_line(&fixture, remedy).expect_code(0);
    let third = run_line(&fixture, line).expect_code(0);
    assert!(!third.stderr.contains("warning"), "{third}");
}

#[test]
fn replaced_package_still_fails_beside_a_platform_that_is_not_locked() {
    let fixture = locked_without_arm(separate());
    let other = archive::zip(&archive::release_entries("net", "1.0.0", "5", 16));
    fixture.registry.publish(&separate().archive(LINUX, other));

    let failure = run_line(&fixture, "mirror --root . --to mirror --platform all --no-cache")
        .expect_code(exit_code::VERIFICATION);

    assert!(failure.stderr.contains("`linux_amd64`\n  caused by: none of the hashes"), "{failure}");
}

#[test]
fn platform_that_joint_checksums_gain_after_locking_is_only_a_warning() {
    let fixture = locked_without_arm(joint().platforms([LINUX, MACOS]));
    fixture.registry.publish(&joint());

    let mirrored = run_line(&fixture, "mirror --root . --to mirror --platform all --no-cache");

    assert!(mirrored.code == 0 && mirrored.stderr.contains("lock --platform"), "{mirrored}");
}

#[test]
fn failed_request_for_another_platform_warns_and_replace_restores_the_check() {
    let fixture = locked(joint().platforms([LINUX, MACOS]).unpublished(MACOS));
    forge_locked_hash(&fixture);
    fixture.registry.fault(&paths::download("acme/net", "1.0.0", MACOS), Fault::status(500));

    let warned = fill(&fixture, "--platform linux_amd64").expect_code(0);
    for words in ["is published for `darwin_arm64`", "forged hash", "`--replace`"] {
        assert!(warned.stderr.contains(words), "{warned}");
    }

    fixture.registry.clear_faults();
    let replaced = fill(&fixture, "--platform linux_amd64 --replace").expect_code(0);
    assert!(!replaced.stderr.contains("warning"), "{replaced}");

    let refused = run_line(&fixture, "mirror verify mirror --root .");
    assert!(refused.code != 0 && refused.to_string().contains("unpublished-hash"), "{refused}");
}

#[test]
fn failed_request_is_no_warning_if_another_platform_has_its_own_document() {
    let fixture = Fixture::with_providers([separate()]);
    fixture.registry.fault(&paths::download("acme/net", "1.0.0", MACOS), Fault::status(500));

    let mirrored = fill(&fixture, "--platform linux_amd64").expect_code(0);

    assert!(!mirrored.stderr.contains("forged hash"), "{mirrored}");
}

#[test]
fn only_documents_with_our_own_names_are_deleted() {
    let fixture = Fixture::with_providers([joint()]);
    fill(&fixture, "--platform linux_amd64").expect_code(0);
    let write = |subject: &str| {
        fixture.cx.write(&format!("mirror/{NET}/terraform-provider-net_{subject}_SHA256SUMS"), "")
    };
    let foreign = ["1.0.0_security_review", "1.0.0_linux_reviewed", "1.0", "01.0.0"].map(write);
    let obsolete = write("1.0.0_darwin_arm64");

    fill(&fixture, "--platform linux_amd64").expect_code(0);

    assert_eq!(foreign.map(|path| path.exists()), [true; 4]);
    assert!(!obsolete.exists());
}

#[test]
fn forged_hash_is_found_if_the_mirror_has_every_platform_that_exists() {
    for net in [
        separate(),
        separate().unpublished(ARM),
        joint().platforms([LINUX]),
        joint().platforms([LINUX, MACOS]).unpublished(MACOS),
    ] {
        let fixture = locked(net);
        fill(&fixture, "").expect_code(0);
        run_line(&fixture, "mirror verify mirror --root .").expect_code(0);

        forge_locked_hash(&fixture);
        let refused = run_line(&fixture, "mirror verify mirror --root .");
        assert!(refused.code != 0 && refused.to_string().contains("unpublished-hash"), "{refused}");
    }
}

#[test]
fn platform_that_the_registry_forbids_does_not_exist() {
    let fixture = Fixture::with_providers([joint().platforms([MACOS, LINUX]).unpublished(MACOS)]);
    fixture.registry.route(&paths::download("acme/net", "1.0.0", MACOS), Reply::status(403));

    fill(&fixture, "--platform linux_amd64").expect_code(0);

    assert_eq!(
        names(&fixture, "mirror", "SHA256SUMS"),
        ["terraform-provider-net_1.0.0_SHA256SUMS"]
    );
    let server = serve_with_upstream(&fixture, &[]);
    assert!(get_json(&server, &format!("{NET}/1.0.0.json"))["archives"][LINUX].is_object());
}

#[test]
fn release_for_one_platform_keeps_its_joint_document_until_it_gains_another() {
    let fixture = Fixture::with_providers([separate().platforms([LINUX])]);
    fill(&fixture, "--platform linux_amd64").expect_code(0);
    assert_eq!(
        names(&fixture, "mirror", "SHA256SUMS"),
        ["terraform-provider-net_1.0.0_SHA256SUMS"]
    );

    fixture.registry.publish(&separate());
    let fixture = lock(fixture);
    fill(&fixture, "").expect_code(0);

    assert_complete(&fixture, "mirror");
}

#[test]
fn joint_document_replaces_the_separate_ones() {
    let fixture = locked(separate());
    fill(&fixture, "--platform linux_amd64 --platform darwin_arm64").expect_code(0);

    fixture.registry.publish(&joint());
    fill(&fixture, "").expect_code(0);

    assert_eq!(names(&fixture, "mirror", ".sig"), ["terraform-provider-net_1.0.0_SHA256SUMS.sig"]);
    run_line(&fixture, "mirror verify mirror --require-signature").expect_code(0);
}

#[test]
fn replaced_platform_is_refused_and_replace_leaves_the_others() {
    let fixture = Fixture::with_providers([separate()]);
    fill(&fixture, "--platform linux_amd64 --platform darwin_arm64").expect_code(0);
    fixture.registry.publish(&separate().payload_size(99));
    fs::remove_file(fixture.mirrored("net").join(paths::filename("acme/net", "1.0.0", LINUX)))
        .unwrap();

    fill(&fixture, "--platform linux_amd64")
        .expect_failure(exit_code::VERIFICATION, "differs from what the mirror has");
    fill(&fixture, "--platform linux_amd64 --replace").expect_code(0);

    assert_eq!(names(&fixture, "mirror", ".zip").len(), 2);
    run_line(&fixture, "mirror verify mirror --require-signature").expect_code(0);
}

#[test]
fn platform_with_another_key_or_none_is_refused() {
    let key = json!([{ "ascii_armor": Signer::untrusted().armor() }]);
    let untrusted = separate()
        .signing(Signing::UntrustedKey)
        .edit_download(move |document| document["signing_keys"]["gpg_public_keys"] = key.clone());
    let fixture = Fixture::with_providers([separate()]);
    fill(&fixture, "--platform linux_amd64").expect_code(0);

    fixture.registry.publish(&untrusted);
    fill(&fixture, "--platform darwin_arm64")
        .expect_failure(exit_code::VERIFICATION, "is known to use");

    // The other mirror has the publisher's key for the first platform, and the other key for the second.
    run_line(&fixture, "mirror copy --from mirror --to ours").expect_code(0);
    fill(&fixture, "--platform linux_arm64 --accept-new-keys").expect_code(0);
    let copy = "mirror copy --from mirror --to ours";
    run_line(&fixture, copy).expect_failure(exit_code::VERIFICATION, "is known to use");

    let unsigned =
        |catalog: &mut Value| release(catalog)["packages"][ARM]["checksums"]["key"] = Value::Null;
    for transfer in Transfer::ALL {
        transfer.run(&fixture, "mirror", "ours", unsigned).expect_code(exit_code::VERIFICATION);
    }

    run_line(&fixture, &format!("{copy} --accept-new-keys")).expect_code(0);
    run_line(&fixture, "mirror verify ours --require-signature").expect_code(0);
}

#[test]
fn transfers_carry_each_document_with_its_package() {
    let fixture = locked(separate());
    fill(&fixture, "--platform linux_amd64").expect_code(0);
    transfer(&fixture, "mirror", "far");
    fill(&fixture, "").expect_code(0);

    transfer(&fixture, "mirror", "far");
    assert_complete(&fixture, "far");

    run_line(&fixture, "mirror copy --from far --to part --platform linux_arm64").expect_code(0);
    assert_eq!(names(&fixture, "part", "SHA256SUMS"), [document_name(ARM)]);
    run_line(&fixture, "mirror copy --from far --to part").expect_code(0);
    assert_complete(&fixture, "part");
}

#[test]
fn source_cannot_add_platforms_to_a_stored_release() {
    let as_separate = |catalog: &mut Value| {
        let release = release(catalog);
        release["packages"][LINUX]["checksums"] = release["checksums"].take();
        release["separate_platforms"] = json!([LINUX, "plan9_arm"]);
    };

    // A joint document cannot pass for a separate one. A single line can, but changes nothing.
    for (net, code) in [(joint(), exit_code::VERIFICATION), (joint().platforms([LINUX]), 0)] {
        let fixture = Fixture::with_providers([net]);
        fill(&fixture, "--platform linux_amd64").expect_code(0);
        run_line(&fixture, "mirror copy --from mirror --to ours").expect_code(0);
        let before = mirror_files(&fixture, "ours");

        for transfer in Transfer::ALL {
            transfer.run(&fixture, "mirror", "ours", as_separate).expect_code(code);
            assert_eq!(mirror_files(&fixture, "ours"), before, "{transfer:?}");
        }
    }
}

#[test]
fn further_platform_brings_no_other_reported_hashes() {
    let forged = format!("h1:{}=", "A".repeat(43));
    let forge = |catalog: &mut Value| {
        let reported = &mut release(catalog)["packages"][MACOS]["checksums"]["reported"];
        reported[ARM]["hashes"] = json!([forged]);
        reported["plan9_arm"] = reported[ARM].clone();
        reported[MACOS] = reported[ARM].clone();
    };

    for transfer in Transfer::ALL {
        let builder = TestRegistry::builder().dialect(Dialect::OpenTofu).provider(separate());
        let fixture = Fixture::from_builder(builder);
        fill(&fixture, "--platform linux_amd64").expect_code(0);
        run_line(&fixture, "mirror copy --from mirror --to ours").expect_code(0);
        fill(&fixture, "--platform darwin_arm64").expect_code(0);

        transfer.run(&fixture, "mirror", "ours", forge).expect_code(0);

        assert_eq!(names(&fixture, "ours", ".zip").len(), 2);
        let catalog = fixture.cx.read(&format!("ours/catalogs/providers/{NET}.json"));
        assert!(!catalog.contains(&forged), "{transfer:?}");
    }
}

#[test]
fn replace_takes_the_list_of_platforms_anew() {
    let fixture = locked(separate());
    fill(&fixture, "").expect_code(0);
    let invent = |catalog: &mut Value| {
        release(catalog)["separate_platforms"].as_array_mut().unwrap().push(json!("plan9_arm"));
    };
    Transfer::Copy.run(&fixture, "mirror", "ours", invent).expect_code(0);
    forge_locked_hash(&fixture);
    let verify = || run_line(&fixture, "mirror verify ours --root .");
    verify().expect_code(0);

    run_line(&fixture, &format!("mirror {NET} --to ours --replace")).expect_code(0);

    assert!(verify().to_string().contains("unpublished-hash"));
}

#[test]
fn catalog_with_too_many_platforms_or_mixed_documents_is_refused() {
    let forgeries: [(Forgery, &str); 2] = [
        (
            |release| {
                let invented = (0..300).map(|number| json!(format!("os{number}_arm")));
                release["separate_platforms"].as_array_mut().unwrap().extend(invented);
            },
            "too many platforms",
        ),
        (
            |release| release["packages"][ARM]["checksums"] = Value::Null,
            "only some of its platforms",
        ),
    ];
    let fixture = locked(separate());
    fill(&fixture, "").expect_code(0);

    for (forge, words) in forgeries {
        let refused =
            Transfer::Copy.run(&fixture, "mirror", "ours", |catalog| forge(release(catalog)));
        assert!(refused.code != 0 && refused.stderr.contains(words), "{refused}");
    }
}

#[test]
fn adopted_release_is_signed_once_all_its_platforms_are_replaced() {
    let fixture = locked(separate());
    let mut archives = json!({});
    for platform in [LINUX, MACOS] {
        let name = paths::filename("acme/net", "1.0.0", platform);
        let bytes = fixture.registry.archive_bytes("acme/net", "1.0.0", platform);
        archives[platform] = json!({ "url": name, "hashes": [archive::zh(&bytes)] });
        fixture.cx.write(&format!("mirror/{NET}/{name}"), bytes);
    }
    fixture.cx.write(&format!("mirror/{NET}/index.json"), r#"{"versions": {"1.0.0": {}}}"#);
    fixture
        .cx
        .write(&format!("mirror/{NET}/1.0.0.json"), json!({ "archives": archives }).to_string());

    let server = serve_with_upstream(&fixture, &[]);
    for platform in [LINUX, ARM] {
        let path = format!("{NET}/1.0.0/download/{}", platform.replace('_', "/"));
        assert_eq!(
            get_json(&server, &path)["filename"],
            paths::filename("acme/net", "1.0.0", platform)
        );
    }
    drop(server);

    fill(&fixture, "--replace --platform linux_amd64 --require-signature")
        .expect_failure(exit_code::VERIFICATION, "add `--platform darwin_arm64,linux_amd64`");
    for options in ["", "--replace --platform linux_amd64"] {
        fill(&fixture, options).expect_code(0);
        assert_eq!(names(&fixture, "mirror", ".zip").len(), 3, "{options}");
        assert_eq!(names(&fixture, "mirror", "SHA256SUMS"), [""; 0], "{options}");
    }

    fill(&fixture, "--replace").expect_code(0);
    assert_complete(&fixture, "mirror");
}

#[test]
fn prune_deletes_the_documents() {
    let fixture = locked(separate());
    fill(&fixture, "").expect_code(0);
    fixture.root([]);

    run_line(&fixture, "mirror prune mirror --unused-for 0d --grace 0d --allow-empty --yes")
        .expect_code(0);

    assert!(!fixture.names("mirror").iter().any(|name| name.contains("1.0.0")));
}

#[test]
fn pull_through_lists_every_platform() {
    let fixture = Fixture::with_providers([separate().unpublished(ARM)]);
    let server = serve_with_upstream(&fixture, &[]);

    let archives = &get_json(&server, &format!("{NET}/1.0.0.json"))["archives"];

    assert_eq!(archives.as_object().unwrap().len(), 2);
    for platform in [LINUX, MACOS] {
        let zh = fixture.registry.zh("acme/net", "1.0.0", platform);
        assert_eq!(archives[platform]["hashes"], json!([zh]));
    }
}

#[test]
fn pull_through_serves_a_package_while_another_platform_hangs() {
    let mut fixture = Fixture::with_providers([separate().platforms([LINUX, MACOS])]);
    fixture.cx.env("PROVENDER_STALL_TIMEOUT", "1h");
    fixture.registry.fault(&paths::download("acme/net", "1.0.0", MACOS), Fault::StallBeforeHead);
    let server = serve_with_upstream(&fixture, &[]);

    assert_eq!(get_authorized(&server, &served_archive_path("1.0.0")).status(), 200);

    // The silent platform does not count as unpublished.
    fixture.registry.clear_faults();
    let archives = &get_json(&server, &format!("{NET}/1.0.0.json"))["archives"];
    assert_eq!(archives.as_object().unwrap().len(), 2);
}

#[test]
fn publish_from_refuses_the_release() {
    let fixture = Fixture::with_providers([separate()]);

    run_line(
        &fixture,
        &format!("publish tf.example.test/acme/net --from {NET} --mirror mirror --accept-new-keys"),
    )
    .expect_failure(exit_code::VERIFICATION, "a separate SHA256SUMS for each platform");

    assert!(!fixture.cx.work_dir().join("mirror/tf.example.test").exists());
}
