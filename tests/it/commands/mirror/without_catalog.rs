//! Mirrors that another program has filled, and that have no catalogs. Nothing in them is fetched again.

use std::fs;

use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::names::{LINUX, MACOS, NET};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, ProviderSpec, TestBucket, archive, exit_code, tree};
use serde_json::{Value, json};

fn mirrored() -> Fixture {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    fixture.mirror(["--all-versions", "--platform", MACOS, NET]).expect_code(0);
    fixture
}

/// The files that clients read, and their digests.
fn files(fixture: &Fixture) -> Vec<String> {
    tree::tree_with_digests(&fixture.mirrored("net"))
}

/// Leaves the archives and the documents of a network mirror, with `h1:` hashes alone.
fn strip_to_terraform_layout(fixture: &Fixture) {
    let dir = fixture.mirrored("net");
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror/catalogs")).unwrap();
    fs::remove_file(dir.join("catalog.json")).unwrap();
    fs::remove_file(dir.join("versions")).unwrap();

    for version in ["1.0.0", "1.1.0"] {
        fs::remove_dir_all(dir.join(version)).unwrap();
        for kind in ["SHA256SUMS", "SHA256SUMS.sig"] {
            fs::remove_file(dir.join(format!("terraform-provider-net_{version}_{kind}"))).unwrap();
        }

        let path = dir.join(format!("{version}.json"));
        let mut document: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        for archive in document["archives"].as_object_mut().unwrap().values_mut() {
            archive["hashes"].as_array_mut().unwrap().truncate(1);
        }
        fs::write(path, format!("{document:#}")).unwrap();
    }
}

fn archive_requests(fixture: &Fixture) -> Vec<String> {
    let mut lines = fixture.registry.request_lines();
    lines.retain(|line| line.contains(".zip"));
    lines
}

fn verify(fixture: &Fixture) -> Outcome {
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--json"])
}

#[test]
fn denied_version_can_come_back() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.another_machine();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    for (permission, versions) in
        [("deny", json!({ "1.0.0": {} })), ("allow", json!({ "1.0.0": {}, "1.1.0": {} }))]
    {
        fixture.cx.write("provender.hcl", format!("{permission} \"{NET}@1.1.0\" {{}}\n"));
        fixture.mirror(["--offline", "--lock", "lock.hcl", CONFIG]).expect_code(0);
        assert_eq!(fixture.mirror_json("index.json")["versions"], versions);
    }

    verify(&fixture).expect_code(0);
}

#[test]
fn unknown_fields_of_the_index_stay() {
    let fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    let set = |name: &str, pointer: &str, field: &str| {
        let mut document = fixture.mirror_json(name);
        document.pointer_mut(pointer).unwrap()[field] = json!(true);
        fs::write(fixture.mirrored("net").join(name), document.to_string()).unwrap();
    };
    let archive = format!("/archives/{MACOS}");

    let places = [("1.0.0.json", &*archive), ("1.1.0.json", ""), ("index.json", "/versions/1.1.0")];
    for (name, pointer) in places {
        set(name, pointer, "use_mirror_credentials");
    }

    for _run in ["adopts", "keeps"] {
        fixture.mirror(["--all-versions", "--platform", MACOS, NET]).expect_code(0);
        for (name, pointer) in places {
            let pointer = format!("{pointer}/use_mirror_credentials");
            assert_eq!(fixture.mirror_json(name).pointer(&pointer), Some(&json!(true)), "{name}");
        }
        verify(&fixture).expect_code(0);
    }
}

#[test]
fn adopted_version_is_unauthenticated_until_it_is_requested() {
    let mut fixture = mirrored();
    let healthy = files(&fixture);
    strip_to_terraform_layout(&fixture);
    fixture.cx.another_machine();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.clear_requests();

    let outcome = fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    assert!(outcome.stdout.contains("adopted 4 provider packages"), "{outcome}");

    // The signed SHA256SUMS also covers the platform that was not requested.
    let listed = fixture.run(["mirror", "list", "--mirror", "mirror", "--json"]).result();
    let verdicts = [0, 1, 2, 3].map(|index| listed["packages"][index]["verdict"].clone());
    assert_eq!(verdicts, ["signed", "signed", "unauthenticated", "unauthenticated"]);

    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    assert_eq!(archive_requests(&fixture), [""; 0]);
    assert_eq!(files(&fixture), healthy);

    let outcome = fixture.run(["mirror", "verify", "--mirror", "mirror", "--require-signature"]);
    outcome.expect_code(0);
}

#[test]
fn archive_that_contradicts_its_index_stops_its_provider() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.another_machine();
    let evil = archive::zip(&archive::release_entries("net", "1.0.0", "5", 7));
    let path = fixture.mirrored("net").join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    fs::write(&path, &evil).unwrap();

    let before = files(&fixture);

    // The second run starts with a catalog that has only the other archives.
    for _ in 0..2 {
        let outcome = fixture.mirror([NET]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains(&format!("net_1.0.0_{LINUX}.zip`")), "{outcome}");
        assert_eq!(files(&fixture), before);
    }

    fs::remove_file(&path).unwrap();
    let outcome = fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert!(outcome.stderr.contains("does not exist"), "{outcome}");
    verify(&fixture).expect_code(0);
}

#[test]
fn archives_stay_listed_while_their_registry_cannot_be_reached() {
    let mut fixture = mirrored();
    let healthy = files(&fixture);
    strip_to_terraform_layout(&fixture);
    fixture.cx.another_machine();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    for is_adopted in [true, false] {
        let outcome = fixture.mirror(["--offline", "--lock", "lock.hcl"]).expect_code(0);
        assert_eq!(outcome.stdout.contains("adopted"), is_adopted, "{outcome}");
        let index = fixture.mirror_json("index.json");
        assert_eq!(index, json!({ "versions": { "1.0.0": {}, "1.1.0": {} } }));
        assert_eq!(fixture.mirror_json("1.1.0.json")["archives"].as_object().unwrap().len(), 2);
        assert!(!fixture.mirrored("net").join("versions").exists());
    }

    fixture.mirror(["--all-versions", "--platform", MACOS, NET]).expect_code(0);
    assert_eq!(files(&fixture), healthy);
}

#[test]
fn whole_directory_can_be_copied() {
    let mut fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.cx.another_machine();

    let outcome =
        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);
    assert!(outcome.stdout.starts_with("mirrored 4 provider packages"), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "copy"]).expect_code(0);
}

/// Lists an archive of `acme/net` in the directory `dir`, as another program would.
fn list_archive(fixture: &Fixture, dir: &str, version: &str, platform: &str, url: &str) {
    let edit = |name: &str, outer: &str, inner: &str, value: Value| {
        let name = format!("{dir}/{NET}/{name}");
        let text = fs::read_to_string(fixture.cx.work_dir().join(&name));
        let mut document = text.map_or_else(|_| json!({}), |text| text.parse().unwrap());
        document[outer][inner] = value;
        fixture.cx.write(&name, document.to_string());
    };

    let hashes = [fixture.registry.h1("acme/net", version, platform)];
    let archive = json!({ "url": url, "hashes": hashes });
    edit(&format!("{version}.json"), "archives", platform, archive);
    edit("index.json", "versions", version, json!({}));
}

/// Stores an archive under `name`, and lists it.
fn add_archive(fixture: &Fixture, dir: &str, version: &str, platform: &str, name: &str) {
    let bytes = fixture.registry.archive_bytes("acme/net", version, platform);
    fixture.cx.write(&format!("{dir}/{NET}/{name}"), bytes);
    list_archive(fixture, dir, version, platform, name);
}

fn standard_name(version: &str, platform: &str) -> String {
    format!("terraform-provider-net_{version}_{platform}.zip")
}

fn listed_versions(fixture: &Fixture) -> Vec<String> {
    fixture.mirror_json("index.json")["versions"].as_object().unwrap().keys().cloned().collect()
}

/// A script's mirror: 1.0.0 has a foreign name, and 1.1.0 is outside the provider's directory.
fn scripted() -> Fixture {
    let fixture = Fixture::standard();
    add_archive(&fixture, "mirror", "1.0.0", LINUX, "files/net.zip");
    fixture.cx.write("outside.zip", "not ours");
    list_archive(&fixture, "mirror", "1.1.0", LINUX, OUTSIDE);
    fixture
}

const OUTSIDE: &str = "../../../../outside.zip";

fn prune<const N: usize>(fixture: &Fixture, more: [&str; N]) -> Outcome {
    let usual = ["mirror", "prune", "--mirror", "mirror", "--yes"];
    fixture.cx.run(usual.into_iter().chain(more)).expect_code(0)
}

#[test]
fn adopted_platforms_are_the_default_also_in_a_dry_run() {
    let fixture = Fixture::standard();
    add_archive(&fixture, "mirror", "1.0.0", MACOS, &standard_name("1.0.0", MACOS));
    let before = fixture.names("mirror");

    let plan = fixture.run(["mirror", NET, "--to", "mirror", "--dry-run", "--json"]).result();
    assert_eq!(plan["adopted"][0]["packages"], 1);
    assert_eq!(plan["packages"][0]["platform"], MACOS);
    assert_eq!(fixture.names("mirror"), before);

    fixture.run(["mirror", NET, "--to", "mirror"]).expect_code(0);
    let archives = fixture.mirror_json("2.0.0.json")["archives"].clone();
    assert_eq!(archives.as_object().unwrap().keys().collect::<Vec<_>>(), [MACOS]);
}

#[test]
fn foreign_names_and_external_addresses_stay_listed() {
    let fixture = scripted();
    let url = |name: &str| fixture.mirror_json(name)["archives"][LINUX]["url"].clone();

    fixture.run(["mirror", "--to", "mirror"]).expect_code(0);
    fixture.mirror([NET, &format!("{NET}@1.0.0")]).expect_code(0);

    assert_eq!(listed_versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);
    assert_eq!([url("1.0.0.json"), url("1.1.0.json")], ["files/net.zip", OUTSIDE]);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
    verify(&fixture).expect_code(0);
}

#[test]
fn adoption_can_be_repeated_and_follows_a_moved_archive() {
    let fixture = scripted();
    fixture.cx.write(&format!("mirror/{NET}/download"), "not a zip file by its name");
    list_archive(&fixture, "mirror", "2.0.0", LINUX, "download");
    let adopt = || fixture.run(["mirror", "--to", "mirror"]).expect_code(0);
    adopt();
    assert!(adopt().stderr.contains("nothing new to adopt"));

    fs::remove_dir_all(fixture.mirrored("net").join("files")).unwrap();
    add_archive(&fixture, "mirror", "1.0.0", LINUX, "moved/net.zip");
    adopt();

    assert_eq!(fixture.mirror_json("1.0.0.json")["archives"][LINUX]["url"], "moved/net.zip");
    verify(&fixture).expect_code(0);
}

#[test]
fn prune_removes_adopted_versions_only_on_request() {
    let fixture = scripted();
    fixture.mirror([NET]).expect_code(0);

    let outcome = prune(&fixture, ["--unused-for=90d", "--grace", "0d"]);
    assert!(outcome.stderr.contains("--include-adopted"), "{outcome}");
    assert_eq!(listed_versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);

    prune(&fixture, ["--unused-for=90d", "--grace", "0d", "--include-adopted"]);
    assert_eq!(listed_versions(&fixture), ["2.0.0"]);
    assert!(!fixture.mirrored("net").join("files").exists());
    assert_eq!(fixture.cx.read("outside.zip"), "not ours");
    verify(&fixture).expect_code(0);
}

#[test]
fn prune_keeps_adopted_versions_whose_signatures_were_fetched() {
    let fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    fixture.mirror([NET, "--all-versions"]).expect_code(0);
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);

    for mirror in ["mirror", "copy"] {
        let outcome = fixture.run(["mirror", "prune", mirror, "--unused-for", "0d", "--yes"]);
        let outcome = outcome.expect_code(0);
        assert!(outcome.stderr.contains("keeping 2 adopted versions"), "{outcome}");
    }
}

#[test]
fn later_additions_of_the_tool_are_adopted_even_if_they_were_pruned() {
    let fixture = scripted();
    fixture.mirror([NET]).expect_code(0);
    prune(&fixture, ["--unused-for=90d", "--include-adopted"]);

    for (version, platform) in [("1.0.0", LINUX), ("2.0.0", MACOS)] {
        add_archive(&fixture, "mirror", version, platform, &standard_name(version, platform));
    }
    let outcome = fixture.mirror([NET]).expect_code(0);

    assert!(outcome.stdout.contains("adopted 2 provider packages"), "{outcome}");
    assert_eq!(listed_versions(&fixture), ["1.0.0", "2.0.0"]);
    assert!(fixture.mirror_json("2.0.0.json")["archives"][MACOS].is_object());
    verify(&fixture).expect_code(0);
}

#[test]
fn readers_include_unadopted_packages_and_fail_for_external_ones() {
    let fixture = scripted();
    let before = fixture.names("mirror");

    let listed = fixture.run(["mirror", "list", "--mirror", "mirror", "--json"]).result();
    assert_eq!(listed["entries"].as_array().unwrap().len(), 2);
    assert_eq!(listed["entries"][0]["adopted"], true);

    let exported = fixture
        .run(["mirror", "export", "a.tar", "--mirror", "mirror"])
        .expect_code(exit_code::NOT_FOUND);
    let digest = exported.stdout.trim();
    fixture
        .run(["mirror", "import", "a.tar", "--mirror", "imported", "--digest", digest])
        .expect_code(0);
    let copied = fixture
        .run(["mirror", "copy", "--from", "mirror", "--to", "copy"])
        .expect_code(exit_code::NOT_FOUND);

    for (outcome, dir) in [(&exported, "imported"), (&copied, "copy")] {
        assert!(outcome.to_string().contains("1.1.0"), "{outcome}");
        let names = fixture.names(&format!("{dir}/{NET}"));
        assert_eq!(
            names,
            ["1.0.0.json", "catalog.json", "index.json", &standard_name("1.0.0", LINUX)]
        );

        let listed = fixture.run(["mirror", "list", "--mirror", dir, "--json"]).result();
        assert_eq!(listed["entries"][0]["adopted"], true);
    }
    assert_eq!(fixture.names("mirror"), before);
}

#[test]
fn replica_keeps_a_version_whose_source_has_adopted_another_platform() {
    let fixture = Fixture::standard();
    let copy = || fixture.run(["mirror", "copy", "--from", "source", "--to", "mirror"]);
    let versions = [format!("{NET}@1.0.0"), format!("{NET}@2.0.0")];
    for version in &versions {
        fixture.run(["mirror", version, "--to", "source", "--platform", LINUX]).expect_code(0);
    }
    copy().expect_code(0);

    add_archive(&fixture, "source", "1.0.0", MACOS, &standard_name("1.0.0", MACOS));
    copy().expect_code(0);
    prune(&fixture, ["--unused-for", "0"]);

    assert_eq!(listed_versions(&fixture), ["1.0.0"]);
}

#[test]
fn copy_into_a_foreign_mirror_drops_no_version() {
    let fixture = scripted();
    fixture.run(["mirror", NET, "--to", "source", "--platform", LINUX]).expect_code(0);

    fixture.run(["mirror", "copy", "--from", "source", "--to", "mirror"]).expect_code(0);

    assert_eq!(listed_versions(&fixture), ["1.0.0", "1.1.0", "2.0.0"]);
    verify(&fixture).expect_code(0);
}

#[test]
fn version_with_a_platform_that_its_publisher_lacks_stays_usable() {
    let fixture = Fixture::standard();
    add_archive(&fixture, "mirror", "1.0.0", LINUX, &standard_name("1.0.0", LINUX));

    let built = archive::zip(&archive::release_entries("net", "1.0.0", "5", 7));
    fixture.cx.write(&format!("mirror/{NET}/built.zip"), built);
    let mut document = fixture.mirror_json("1.0.0.json");
    document["archives"]["plan9_arm"] = json!({ "url": "built.zip" });
    fixture.cx.write(&format!("mirror/{NET}/1.0.0.json"), document.to_string());

    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);

    assert_eq!(fixture.mirror_json("1.0.0.json")["archives"]["plan9_arm"]["url"], "built.zip");
    verify(&fixture).expect_code(0);
}

#[test]
fn server_offers_an_adopted_archive_under_its_standard_name() {
    let fixture = scripted();
    let command = fixture.cx.command(["serve", "mirror", "--upstream", "other.example.test"]);
    let server = MirrorServer::from_command(command);

    // Only the requested provider is adopted.
    assert_eq!(server.get("registry.example.test/acme/dns/index.json").status(), 404);
    assert!(!fixture.mirrored("net").join("catalog.json").exists());

    assert!(server.get(&format!("{NET}/index.json")).text().contains("1.1.0"));
    let archive = server.get(&format!("{NET}/{}", standard_name("1.0.0", LINUX)));
    assert!(archive.body == fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX));
    assert!(!server.get(&format!("{NET}/catalog.json")).text().contains("files/net.zip"));
}

#[test]
fn bucket_is_adopted() {
    let mut fixture = scripted();
    let bucket = TestBucket::start(&mut fixture.cx);
    for name in ["index.json", "1.0.0.json", "1.1.0.json", "files/net.zip"] {
        let bytes = fs::read(fixture.mirrored("net").join(name)).unwrap();
        bucket.put(&format!("m/{NET}/{name}"), bytes);
    }

    let url = bucket.url("m");
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);

    let outcome = fixture.run(["mirror", "--to", &url]).expect_code(0);
    assert!(outcome.stdout.contains("adopted 2 provider packages"), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

/// Lists the hashes of version `from` for version `to`, as `tofu providers mirror` 1.12 does.
fn misplace_hashes(fixture: &Fixture, from: &str, to: &str) {
    let hashes = fixture.mirror_json(&format!("{from}.json"))["archives"][LINUX]["hashes"].clone();
    let mut document = fixture.mirror_json(&format!("{to}.json"));
    document["archives"][LINUX]["hashes"] = hashes;
    fixture.cx.write(&format!("mirror/{NET}/{to}.json"), format!("{document:#}"));
}

#[test]
fn hashes_of_another_version_are_repaired_before_and_after_adoption() {
    let fixture = mirrored();
    let healthy = fixture.mirror_json("1.0.0.json");
    strip_to_terraform_layout(&fixture);

    // After the first round, the wrong file has the size of the right one.
    for command in
        ["mirror verify --mirror mirror --fix", "mirror --to mirror"].map(|line| line.split(' '))
    {
        misplace_hashes(&fixture, "1.1.0", "1.0.0");
        assert_eq!(verify(&fixture).result()["findings"][0]["kind"], "wrong-index");
        fixture.run(["mirror", "export", "a.tar", "--mirror", "mirror"]).expect_code(0);

        let outcome = fixture.cx.run(command).expect_code(0);
        assert!(outcome.stderr.contains("another version's hashes"), "{outcome}");
        assert_eq!(fixture.mirror_json("1.0.0.json"), healthy);
    }
}

#[test]
fn swapped_archives_are_not_taken_for_misplaced_hashes() {
    let fixture = mirrored();
    strip_to_terraform_layout(&fixture);
    for (version, other) in [("1.0.0", "1.1.0"), ("1.1.0", "1.0.0")] {
        let bytes = fixture.registry.archive_bytes("acme/net", other, LINUX);
        fixture.cx.write(&format!("mirror/{NET}/{}", standard_name(version, LINUX)), bytes);
    }

    fixture
        .run(["mirror", "--to", "mirror"])
        .expect_failure(exit_code::VERIFICATION, "lists another");
}
