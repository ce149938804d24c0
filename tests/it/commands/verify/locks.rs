//! `verify` of lock files against mirrors and registries.

use std::fs;

use provender_test_support::archive::{self, ArchiveEntry};
use provender_test_support::fixtures::basic::{Fixture, net_with_one_version};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, NET};
use provender_test_support::fixtures::verify::{reported_problems, without_lines};
use provender_test_support::registry::paths;
use provender_test_support::{
    Outcome, ProviderSpec, Reply, Signing, TestRegistry, TestServer, exit_code,
};

/// A lock file of `acme/net` 1.0.0, and a mirror of it for two platforms.
fn locked_and_mirrored(net: ProviderSpec) -> Fixture {
    let fixture = Fixture::with_providers([net]).locking_only_linux();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.mirror(["--platform", "darwin_arm64", "--lock", LOCK_FILE]).expect_code(0);
    fixture
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    verify_locks(fixture, &["--lock", LOCK_FILE], more)
}

/// Runs `mirror verify` if `more` names a mirror, and otherwise `verify`.
fn verify_locks(fixture: &Fixture, locks: &[&str], more: &[&str]) -> Outcome {
    let command: &[&str] =
        if more.contains(&"--mirror") { &["mirror", "verify"] } else { &["verify"] };

    fixture.cx.run([command, locks, &["--platform", LINUX], more].concat())
}

fn edit_lock(fixture: &Fixture, change: impl FnOnce(String) -> String) {
    fixture.cx.write(LOCK_FILE, change(fixture.lock_file().unwrap()));
}

/// An archive with a directory entry, so that its `h1:` hash differs from the hash of the unpacked files.
fn with_directory_entry() -> Vec<u8> {
    let mut members = archive::release_entries("net", "1.0.0", "5", 100);
    members.push(ArchiveEntry { name: "docs/".to_owned(), mode: 0o755, content: Vec::new() });
    archive::zip(&members).to_vec()
}

#[test]
fn complete_mirrors_match_the_lock_file() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let healthy =
        "code: 0\n--- stdout\nverified 2 provider packages (2.7 KiB), no problems\n--- stderr\n";
    let both = ["--platform", "darwin_arm64", "--mirror"];
    assert_eq!(verify(&fixture, &[&both[..], &["mirror"]].concat()).to_string(), healthy);

    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let url = server.url("/");
    assert_eq!(verify(&fixture, &[&both[..], &[&url]].concat()).to_string(), healthy);
}

#[test]
fn missing_and_changed_packages_in_a_mirror_are_found() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let mirror = fixture.cx.work_dir().join("mirror");
    let server = TestServer::serve_directory(&mirror);
    let url = server.url("/");
    let archive = fixture.mirrored("net").join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    let healthy = fs::read(&archive).unwrap();

    // A directory is read by its catalog, and a network mirror by its index.
    let found = |in_directory: &str, by_index: &str, code: i32| {
        for (location, expected) in [("mirror", in_directory), (&url, by_index)] {
            let outcome = verify(&fixture, &["--json", "--mirror", location]);
            assert_eq!(
                (reported_problems(&outcome), outcome.code),
                (vec![format!("{expected} 1.0.0 linux_amd64")], code),
                "{outcome}"
            );
        }
    };

    // The archive is replaced by another valid package, and the index is changed to match.
    let other = archive::zip(&archive::release_entries("net", "1.0.0", "5", 77));
    fs::write(&archive, &other).unwrap();
    let index = fixture.mirrored("net").join("1.0.0.json");
    let text = fs::read_to_string(&index).unwrap();
    let hash = |bytes: &[u8]| (archive::zh(bytes), archive::h1(bytes).unwrap());
    let (zh, h1) = hash(&healthy);
    let (other_zh, other_h1) = hash(&other);
    fs::write(&index, text.replace(&zh, &other_zh).replace(&h1, &other_h1)).unwrap();
    found("mismatch", "mismatch", exit_code::VERIFICATION);

    // The archive is not a zip file.
    fs::write(&archive, "no zip").unwrap();
    let no_zip = archive::zh(b"no zip");
    fs::write(&index, text.replace(&zh, &no_zip).replace(&h1, &no_zip)).unwrap();
    found("mismatch", "damaged", exit_code::VERIFICATION);

    // The archive is missing.
    fs::remove_file(&archive).unwrap();
    fs::write(&index, text.replace(LINUX, "plan9_386")).unwrap();
    found("missing", "missing", exit_code::DIFFERENCE);

    // `--fix` restores the archive of a mirror directory from the registry.
    let outcome = verify(&fixture, &["--json", "--fix", "--mirror", "mirror"]);
    assert_eq!(reported_problems(&outcome), ["missing 1.0.0 linux_amd64 fixed"], "{outcome}");
    assert_eq!(fs::read(&archive).unwrap(), healthy);
}

#[test]
fn platform_that_was_never_locked_is_distinguished_from_a_changed_package() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let macos = "darwin_arm64";
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let url = server.url("/");
    edit_lock(&fixture, |text| without_lines(&text, |line| line.contains("zh:")));
    let verify = |location: &str| {
        let platforms = ["--platform", macos];
        verify(&fixture, &[&platforms[..], &["--json", "--mirror", location]].concat())
    };

    let unlocked = [format!("unlocked 1.0.0 {macos}")];
    for location in ["mirror", &url] {
        let outcome = verify(location);
        assert_eq!(reported_problems(&outcome), unlocked, "{outcome}");
        assert!(outcome.stdout.contains("other platforms: `linux_amd64`"));
        outcome.expect_code(exit_code::DIFFERENCE);
    }

    // A locked hash that matches no package could belong to this platform, so this is a mismatch.
    let lost = format!("    \"zh:{}\",\n  ]", "f".repeat(64));
    edit_lock(&fixture, |text| text.replacen("  ]", &lost, 1));
    let mismatch = format!("mismatch 1.0.0 {macos}");
    for location in ["mirror", &url] {
        let outcome = verify(location).expect_code(exit_code::VERIFICATION);
        assert!(reported_problems(&outcome).contains(&mismatch), "{outcome}");
    }
}

#[test]
fn locked_package_in_the_place_of_another_platform_hides_no_change() {
    let mut fixture = locked_and_mirrored(net_with_one_version());
    fixture.cx.another_machine();

    let other = archive::zip(&archive::release_entries("net", "1.0.0", "5", 77));
    let published = |platform| fixture.registry.archive_bytes("acme/net", "1.0.0", platform);
    for (platform, bytes) in [
        (LINUX, other),
        ("plan9_386", published(LINUX)),
        ("darwin_arm64", published("darwin_arm64")),
    ] {
        let name = format!("terraform-provider-net_1.0.0_{platform}.zip");
        fixture.cx.write(&format!("plain/{HOST}/acme/net/{name}"), bytes);
    }

    let outcome =
        verify(&fixture, &["--json", "--mirror", "plain"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(reported_problems(&outcome), ["mismatch 1.0.0 linux_amd64"]);
}

#[test]
fn network_mirror_that_contradicts_itself_is_found() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let archive = fixture.mirrored("net").join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    fs::write(archive, "other bytes").unwrap();

    let outcome = verify(&fixture, &["--json", "--mirror", &server.url("/")]);
    assert_eq!(reported_problems(&outcome), ["mismatch 1.0.0 linux_amd64"], "{outcome}");
}

#[test]
fn both_forms_of_h1_are_distinguished() {
    let fixture =
        locked_and_mirrored(net_with_one_version().archive(LINUX, with_directory_entry()));
    verify(&fixture, &["--mirror", "mirror"]).expect_code(0);

    edit_lock(&fixture, |text| without_lines(&text, |line| line.contains("zh:")));
    let outcome = verify(&fixture, &["--mirror", "mirror"]);
    assert_eq!(outcome.code, exit_code::DIFFERENCE, "{outcome}");
    assert!(outcome.stdout.starts_with("problem       address"), "{outcome}");
    assert!(outcome.stdout.contains("\nincomparable  registry.example.test/acme/net"), "{outcome}");
    assert!(outcome.stdout.contains("the archive unpacks to the locked directory"), "{outcome}");

    // The other way round: the lock file has the hash of the archive, the directory is installed.
    let directory = fixture
        .lock_file()
        .unwrap()
        .split('"')
        .find(|part| part.starts_with("h1:"))
        .unwrap()
        .to_owned();
    let zip = archive::h1(&with_directory_entry()).unwrap();
    assert_ne!(directory, zip);
    edit_lock(&fixture, |text| text.replace(&directory, &zip));

    verify(&fixture, &["--mirror", "mirror"]).expect_code(0);
    let outcome =
        fixture.cx.run(["verify", "--platform", LINUX]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("match a locked archive"), "{outcome}");
    verify(&fixture, &["--registry"]).expect_code(0);
}

#[test]
fn packed_and_unpacked_mirrors_are_read_as_the_tools_read_them() {
    let mut fixture = locked_and_mirrored(net_with_one_version());
    fixture.cx.another_machine();
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();

    let version_dir = format!("plain/{HOST}/acme/net/1.0.0");
    let installed =
        fixture.cx.work_dir().join(format!(".terraform/providers/{HOST}/acme/net/1.0.0"));
    fs::create_dir_all(fixture.cx.work_dir().join(&version_dir)).unwrap();
    fs::rename(installed.join(LINUX), fixture.cx.work_dir().join(&version_dir).join(LINUX))
        .unwrap();
    verify(&fixture, &["--mirror", "plain"]).expect_code(0);

    fixture.cx.write(&format!("{version_dir}/{LINUX}/extra"), "x");
    let outcome = verify(&fixture, &["--json", "--mirror", "plain"]);
    assert_eq!(reported_problems(&outcome), ["mismatch 1.0.0 linux_amd64"], "{outcome}");

    edit_lock(&fixture, |text| without_lines(&text, |line| line.contains("h1:")));
    let outcome = verify(&fixture, &["--json", "--mirror", "plain"]);
    assert_eq!(reported_problems(&outcome), ["incomparable 1.0.0 linux_amd64"], "{outcome}");
}

/// Points the fixture's host to a new registry that serves `net`.
fn publish(fixture: &mut Fixture, net: ProviderSpec) {
    let registry = TestRegistry::new([net]);
    fixture.cx.config(&registry.host_block(HOST));
    fixture.registry = registry;
}

#[test]
fn withdrawn_and_replaced_releases_are_found() {
    let cases: [(ProviderSpec, &[&str], i32); 5] = [
        (
            net_with_one_version().payload_size(77),
            &["unpublished-hash 1.0.0 -"],
            exit_code::VERIFICATION,
        ),
        (
            ProviderSpec::new("acme/net").version("1.0.1"),
            &["not-published 1.0.0 -"],
            exit_code::NOT_FOUND,
        ),
        (
            net_with_one_version().platforms(["darwin_arm64"]),
            &["not-published 1.0.0 linux_amd64"],
            exit_code::NOT_FOUND,
        ),
        (
            net_with_one_version()
                .archive(LINUX, archive::zip(&archive::release_entries("net", "1.0.0", "5", 77))),
            &["unpublished-hash 1.0.0 -"],
            exit_code::VERIFICATION,
        ),
        (
            net_with_one_version().signing(Signing::Garbage),
            &["bad-signature 1.0.0 linux_amd64"],
            exit_code::VERIFICATION,
        ),
    ];

    let mut wrong = Vec::new();
    for (number, (published, expected, code)) in cases.into_iter().enumerate() {
        let mut fixture = locked_and_mirrored(net_with_one_version());
        publish(&mut fixture, published);

        let outcome = verify(&fixture, &["--json", "--registry"]);
        let found = reported_problems(&outcome);
        if found != expected || outcome.code != code {
            wrong.push(format!(
                "{number}: {} {found:?}, expected {code} {expected:?}",
                outcome.code
            ));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn lock_files_with_different_platforms_are_all_checked() {
    let fixture = Fixture::standard();
    for (root, platform) in [("a", "darwin_arm64"), ("b", LINUX)] {
        fixture.root_in(root, [("acme/net", "1.0.0")]);
        fixture
            .cx
            .write(&format!("{root}/provender.hcl"), format!("platforms = [\"{platform}\"]\n"));
    }
    fixture.run(["lock", "--recursive"]).expect_code(0);

    let h1 = |version| fixture.registry.h1("acme/net", version, LINUX);
    let path = "b/.terraform.lock.hcl";
    fixture.cx.write(path, fixture.cx.read(path).replace(&h1("1.0.0"), &h1("1.1.0")));

    let outcome = fixture
        .run(["verify", "--registry", "--recursive", "--json"])
        .expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains("unpublished-hash"), "{outcome}");
}

#[test]
fn unlisted_version_counts_as_withdrawn() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let others = serde_json::json!({ "versions": [{ "version": "9.9.9" }] });
    let path = paths::versions("acme/net");
    fixture.registry.route(&path, Reply::json(&others));

    let outcome = verify(&fixture, &["--json", "--registry"]);
    assert_eq!(
        (reported_problems(&outcome), outcome.code),
        (vec!["not-published 1.0.0 -".to_owned()], exit_code::NOT_FOUND)
    );
}

#[test]
fn unavailable_version_list_is_a_failure() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let path = paths::versions("acme/net");

    for (status, found, code) in [
        (404, &["not-published 1.0.0 -"][..], exit_code::NOT_FOUND),
        (403, &[], exit_code::AUTHENTICATION),
        (400, &[], exit_code::REMOTE),
    ] {
        let response = Reply::status(status);
        fixture.registry.route(&path, response);
        let outcome = verify(&fixture, &["--json", "--registry"]);
        assert_eq!(
            (reported_problems(&outcome), outcome.code),
            (found.iter().map(|problem| (*problem).to_owned()).collect(), code),
            "{status}: {outcome}"
        );
    }
}

#[test]
fn metadata_that_contradicts_the_signed_document_is_found() {
    let mut fixture = locked_and_mirrored(net_with_one_version());
    publish(
        &mut fixture,
        net_with_one_version().edit_download(|document| {
            document["filename"] = "terraform-provider-net_9.9.9_linux_amd64.zip".into();
        }),
    );

    let outcome = verify(&fixture, &["--json", "--registry"]);
    assert_eq!(
        (reported_problems(&outcome), outcome.code),
        (vec!["mismatch 1.0.0 linux_amd64".to_owned()], exit_code::VERIFICATION)
    );
}

#[test]
fn version_missing_from_a_network_mirror_index_is_reported() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fs::write(fixture.mirrored("net").join("index.json"), "{\"versions\":{\"1.0.1\":{}}}").unwrap();

    let outcome = verify(&fixture, &["--json", "--mirror", &server.url("/")]);
    assert_eq!(
        (reported_problems(&outcome), outcome.code),
        (vec!["missing 1.0.0 linux_amd64".to_owned()], exit_code::DIFFERENCE),
        "{outcome}"
    );
}

#[test]
fn unpublished_hash_is_found() {
    let fixture = locked_and_mirrored(net_with_one_version());
    let invented = format!("    \"zh:{}\",\n  ]", "f".repeat(64));
    edit_lock(&fixture, |text| text.replacen("  ]", &invented, 1));

    // The mirror's catalog entry shows this without any request.
    let outcome = verify(&fixture, &["--json", "--offline", "--mirror", "mirror"]);
    assert_eq!(reported_problems(&outcome), ["unpublished-hash 1.0.0 -"], "{outcome}");

    let outcome = verify(&fixture, &["--json", "--registry"]);
    assert_eq!(
        (reported_problems(&outcome), outcome.code),
        (vec!["unpublished-hash 1.0.0 -".to_owned()], exit_code::VERIFICATION)
    );

    edit_lock(&fixture, |text| without_lines(&text, |line| line.contains("zh:")));
    verify(&fixture, &["--registry"]).expect_code(0);
}

#[cfg(unix)]
#[test]
fn hash_of_a_platform_that_the_server_lacks_is_unchecked() {
    use provender_test_support::TestContext;
    use provender_test_support::serve::MirrorServer;

    let fixture =
        Fixture::with_providers([net_with_one_version().platforms([LINUX, "darwin_arm64"])]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX, "--platform", "darwin_arm64"]).expect_code(0);
    fixture.mirror([NET]).expect_code(0);

    let check = |lock: &str| {
        let server = MirrorServer::start(&fixture.cx, "mirror");
        let mut client = TestContext::new();
        server.configure(&mut client);
        client.write("main.tf", fixture.cx.read("main.tf"));
        client.write(LOCK_FILE, lock);
        client.run(["verify", "--registry", "--json", "--platform", LINUX])
    };

    let honest = fixture.cx.read(LOCK_FILE);
    let outcome = check(&honest).expect_code(exit_code::VERIFICATION);
    assert_eq!(reported_problems(&outcome), ["unchecked-hash 1.0.0 -"]);
    assert!(outcome.stdout.contains("the source lacks `darwin_arm64`"), "{outcome}");
    assert!(!outcome.to_string().contains("forged"), "{outcome}");

    // The publisher's checksums show that no platform has this one.
    let forged = honest.replacen("  ]", &format!("    \"zh:{}\",\n  ]", "f".repeat(64)), 1);
    assert_eq!(
        reported_problems(&check(&forged)),
        ["unpublished-hash 1.0.0 -", "unchecked-hash 1.0.0 -"]
    );

    fixture.mirror([NET, "--platform", "darwin_arm64"]).expect_code(0);
    check(&honest).expect_code(0);
}

#[test]
fn named_mirror_replaces_the_registry_whether_signed_or_not() {
    let fixture = Fixture::with_providers([net_with_one_version().platforms([LINUX])]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.mirror([NET]).expect_code(0);

    let name = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    let unsigned = fixture.cx.work_dir().join("unsigned").join(NET);
    fs::create_dir_all(&unsigned).unwrap();
    fs::copy(fixture.mirrored("net").join(&name), unsigned.join(&name)).unwrap();
    fixture.registry.clear_requests();

    let forged = format!("hashes = [\n    \"h1:{}A=\",", "+".repeat(42));
    for (mirror, problem) in [("mirror", "unpublished-hash"), ("unsigned", "unchecked-hash")] {
        let check = ["verify", "--registry", "--json", "--platform", LINUX, "--mirror", mirror];
        fixture.run(["lock", "--platform", LINUX, "--mirror", mirror]).expect_code(0);
        fixture.run(check).expect_code(0);

        edit_lock(&fixture, |text| text.replace("hashes = [", &forged));
        let outcome = fixture.run(check).expect_code(exit_code::VERIFICATION);
        assert_eq!(reported_problems(&outcome), [format!("{problem} 1.0.0 -")]);

        fs::remove_file(fixture.cx.work_dir().join(LOCK_FILE)).unwrap();
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn hashes_that_no_tool_would_write_are_found() {
    let fixture = locked_and_mirrored(net_with_one_version());
    edit_lock(&fixture, |text| text.replacen("  ]", "    \"h1:short\",\n  ]", 1));
    let outcome = verify(&fixture, &["--json", "--registry"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(reported_problems(&outcome), ["unpublished-hash 1.0.0 -", "hand-edited 1.0.0 -"]);
}

#[test]
fn every_lock_file_below_is_compared_and_each_package_fetched_once() {
    let fixture = locked_and_mirrored(net_with_one_version());
    for root in ["a", "b"] {
        fixture.cx.write(&format!("{root}/{LOCK_FILE}"), fixture.lock_file().unwrap());
    }
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let url = server.url("/");
    let verify = |source: &[&str]| verify_locks(&fixture, &["--recursive"], source);

    for source in [&["--mirror", "mirror"][..], &["--mirror", &url], &["--registry"]] {
        verify(source).expect_code(0);
    }
    let archives = server.request_lines().into_iter().filter(|line| line.contains(".zip"));
    assert_eq!(archives.count(), 1);

    fixture
        .cx
        .write(&format!("b/{LOCK_FILE}"), fixture.lock_file().unwrap().replace("1.0.0", "1.0.1"));
    let outcome = verify(&["--mirror", "mirror"]);
    assert_eq!(outcome.code, exit_code::DIFFERENCE, "{outcome}");
    assert!(outcome.stdout.contains("linux_amd64  b\n"), "{outcome}");
}

#[test]
fn offline_makes_no_request() {
    let fixture = locked_and_mirrored(net_with_one_version());
    fixture.registry.clear_requests();

    verify(&fixture, &["--offline", "--mirror", "mirror"]).expect_code(0);
    verify(&fixture, &["--offline", "--registry"])
        .expect_failure(exit_code::NOT_FOUND, "has to ask the source");

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert!(fixture.lock_file().unwrap().contains(NET));
}

#[test]
fn package_without_a_hash_to_compare_is_skipped_unless_it_is_required() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write(&format!("plain/{NET}/1.0.0/{LINUX}/terraform-provider-net"), "in-house");

    let verify = |scope: &[&str]| fixture.cx.run([&["mirror", "verify", "plain"], scope].concat());
    let required = ["--root", ".", "--platform", LINUX];

    let summary = "verified 0 provider packages, skipped 1 provider package; pass `--lock FILE` to compare with its hashes\n";
    assert_eq!(verify(&[]).expect_code(0).stdout, summary);
    insta::assert_snapshot!(verify(&required).expect_code(exit_code::DIFFERENCE).stderr, @"
    skipped registry.example.test/acme/net 1.0.0
    error: cannot verify `registry.example.test/acme/net` 1.0.0 for `linux_amd64`, for which no lock file and no index has a hash

    hint: if you trust its files, lock them with `provender lock --root .`, or add the published package with `provender mirror`
    ");

    fixture.cx.run(["lock", "--mirror", "plain", "--platform", LINUX]).expect_code(0);
    verify(&required).expect_code(0);
}

#[test]
fn one_hint_adds_the_locked_platforms_that_a_mirror_lacks() {
    let provider = |address| ProviderSpec::new(address).platforms([LINUX, "darwin_arm64"]);

    for selection in ["--recursive", "--root app", "--chdir app"] {
        let fixture = Fixture::with_providers(
            ["acme/dns", "acme/net"].map(|name| provider(name).version("1.0.0")),
        );
        let mirror = fixture.cx.path("mirror");
        let run = |line: &str| {
            fixture
                .cx
                .run(line.split(' ').map(|word| word.replace("MIRROR", mirror.to_str().unwrap())))
        };
        fixture.root_in("app", [("acme/dns", ""), ("acme/net", "")]);
        run("lock --root app --platform linux_amd64,darwin_arm64").expect_code(0);
        run("mirror --root app --platform linux_amd64 --to MIRROR").expect_code(0);
        let check =
            format!("verify {selection} --registry --mirror MIRROR --platform {LINUX} --no-cache");

        let stderr = run(&check).expect_code(exit_code::VERIFICATION).stderr;

        let commands: Vec<_> =
            stderr.split('`').filter_map(|text| text.strip_prefix("provender ")).collect();
        assert_eq!(commands.len(), 1, "{stderr}");
        assert!(commands[0].contains("--to [TEMP]/mirror"), "{stderr}");
        run(&commands[0].replace("[TEMP]/mirror", "MIRROR")).expect_code(0);
        run(&check).expect_code(0);
    }
}
