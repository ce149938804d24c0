//! Packages that no index lists, and other things that all commands have to see alike.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::publish::{expect_error, run_words};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, TestBucket, archive, exit_code};
use serde_json::Value;

pub(in crate::commands) const OWN: &str = "tf.example.test/acme/cmdb";

const COPY: &str = "mirror copy --from mirror --to copy";

pub(in crate::commands) const EXPORT: &str = "mirror export a.tar --mirror mirror";

/// Writes an unpacked version below the provider directory `dir`, and returns its `h1:` hash.
pub(in crate::commands) fn add_unpacked(
    fixture: &Fixture,
    dir: &str,
    version: &str,
    size: usize,
) -> String {
    let ty = dir.rsplit('/').next().unwrap();
    let mut entries = archive::release_entries(ty, version, "5", size);
    entries[0].name = "docs/.empty".into();
    entries[0].content.clear();

    for entry in &entries {
        fixture.cx.write(&format!("mirror/{dir}/{version}/{LINUX}/{}", entry.name), &entry.content);
    }
    archive::h1(&archive::zip(&entries)).unwrap()
}

fn listed_h1(fixture: &Fixture, dir: &str, address: &str, version: &str) -> Value {
    let text = fixture.cx.read(&format!("{dir}/{address}/{version}.json"));
    text.parse::<Value>().unwrap()["archives"][LINUX]["hashes"][0].clone()
}

pub(in crate::commands) fn import(fixture: &Fixture, export: &Outcome) {
    let digest = export.stdout.trim();
    run_words(&fixture.cx, &format!("mirror import a.tar --mirror inside --digest {digest}"))
        .expect_code(0);
}

#[test]
fn unpacked_provider_is_seen_by_all_commands_and_transferred() {
    let fixture = Fixture::standard();
    let succeed = |line: &str| run_words(&fixture.cx, line).expect_code(0);
    let h1 = add_unpacked(&fixture, "tf.example.test/Acme/cmdb", "1.0.0", 13 << 20);

    assert!(succeed("mirror --to mirror").stderr.contains(OWN));
    assert_eq!(succeed("mirror verify --mirror mirror --json").result()["summary"]["skipped"], 1);
    import(&fixture, &succeed(EXPORT));
    succeed(COPY);

    for dir in ["mirror", "inside", "copy"] {
        let listed = succeed(&format!("mirror list --mirror {dir} --json")).result();
        assert_eq!(listed["entries"][0]["adopted"], true, "{dir}");
        assert_eq!(listed["packages"][0]["verdict"], "unauthenticated", "{dir}");
    }
    for dir in ["inside", "copy"] {
        assert_eq!(listed_h1(&fixture, dir, OWN, "1.0.0"), h1);
    }
    succeed(&format!("{COPY} --check"));
}

#[test]
fn bucket_offers_unindexed_archives_and_unpacked_providers() {
    let mut fixture = Fixture::standard();
    let bucket = TestBucket::start(&mut fixture.cx);
    let entries = archive::release_entries("cmdb", "1.0.0", "5", 7);
    let zip = archive::zip(&entries);

    bucket.put(&format!("m/{OWN}/terraform-provider-cmdb_2.0.0_{LINUX}.zip"), zip.to_vec());
    for entry in entries {
        bucket.put(&format!("m/{OWN}/1.0.0/{LINUX}/{}", entry.name), entry.content);
    }

    let export = fixture.run(["mirror", "export", "a.tar", "--mirror", &bucket.url("m")]);
    import(&fixture, &export.expect_code(0));
    for version in ["1.0.0", "2.0.0"] {
        assert_eq!(listed_h1(&fixture, "inside", OWN, version), archive::h1(&zip).unwrap());
    }
}

#[test]
fn unpacked_provider_never_takes_the_place_of_an_archive() {
    let fixture = Fixture::standard();
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    add_unpacked(&fixture, NET, "1.0.0", 7);

    let outcome = run_words(&fixture.cx, COPY).expect_code(0);
    assert!(outcome.stderr.contains(&format!("1.0.0/{LINUX}")), "{outcome}");

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();
    add_unpacked(&fixture, NET, "1.0.0", 7);
    expect_error(
        &fixture.cx,
        &format!("{COPY} --replace --accept-new-keys"),
        exit_code::VERIFICATION,
        "unpacked",
    );

    let published = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    assert_eq!(listed_h1(&fixture, "copy", NET, "1.0.0"), published);
}

#[test]
fn rebuilt_unpacked_provider_needs_replace() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    run_words(&fixture.cx, COPY).expect_code(0);

    let h1 = add_unpacked(&fixture, OWN, "1.0.0", 8);
    expect_error(&fixture.cx, COPY, exit_code::VERIFICATION, "--replace");
    run_words(&fixture.cx, &format!("{COPY} --replace")).expect_code(0);

    assert_eq!(listed_h1(&fixture, "copy", OWN, "1.0.0"), h1);
}

#[cfg(unix)]
#[test]
fn symlinks_are_named_and_stop_only_their_packages() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    add_unpacked(&fixture, OWN, "2.0.0", 7);
    fixture.cx.write("private/terraform-provider-cmdb", "secret");

    let file = "private/terraform-provider-cmdb";
    let links = [
        ("2.0.0/linux_amd64/key", file),
        ("2.0.0/darwin_arm64", "private"),
        ("terraform-provider-cmdb_3.0.0_linux_amd64.zip", file),
        ("4.0.0", "private"),
    ];
    let root = fixture.cx.work_dir();
    for (name, target) in links {
        let link = root.join(format!("mirror/{OWN}/{name}"));
        std::os::unix::fs::symlink(root.join(target), link).unwrap();
    }

    for (line, code) in [
        ("mirror --to mirror", 0),
        ("mirror list --mirror mirror", 0),
        ("mirror verify --mirror mirror", exit_code::DIFFERENCE),
        (COPY, exit_code::DIFFERENCE),
        (EXPORT, exit_code::DIFFERENCE),
    ] {
        let outcome = run_words(&fixture.cx, line).expect_code(code);
        assert!(links.iter().all(|(name, _)| outcome.to_string().contains(name)), "{outcome}");

        if line == EXPORT {
            import(&fixture, &outcome);
        }
    }

    for dir in ["inside", "copy"] {
        let listed = run_words(&fixture.cx, &format!("mirror list --mirror {dir} --json")).result();
        assert_eq!(listed["packages"].as_array().unwrap().len(), 1, "{dir}");
    }
}

#[test]
fn catalog_of_a_later_kind_is_named_and_its_files_stay() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    fixture.cx.write("mirror/catalogs/policies/a.json", "{}");
    fixture.cx.write("mirror/policies/a/1.bundle", "rules");

    for (line, code) in [
        ("mirror list --mirror mirror", 0),
        ("mirror verify --mirror mirror --fix", exit_code::LOCAL),
        (COPY, exit_code::LOCAL),
        (EXPORT, exit_code::LOCAL),
    ] {
        let outcome = run_words(&fixture.cx, line).expect_code(code);
        assert!(outcome.stderr.contains("policies/a.json"), "{outcome}");
    }

    assert_eq!(fixture.cx.read("mirror/policies/a/1.bundle"), "rules");
    run_words(&fixture.cx, &format!("{COPY} --providers-only --check")).expect_code(0);
}

#[test]
fn source_that_is_no_mirror_is_an_error() {
    let fixture = Fixture::standard();
    fixture.cx.write("mirror/some/other/files/notes.txt", "");

    for line in [COPY, EXPORT, "mirror list --mirror mirror"] {
        expect_error(&fixture.cx, line, exit_code::LOCAL, "is not a mirror");
    }
    run_words(&fixture.cx, "mirror receipt --mirror mirror").expect_code(0);
}

fn add_archive(fixture: &Fixture, dir: &str, version: &str) {
    let zip = archive::zip(&archive::release_entries("cmdb", version, "5", 7));
    fixture.cx.write(&format!("{dir}/terraform-provider-cmdb_{version}_{LINUX}.zip"), &zip);
}

#[test]
fn package_that_no_registry_has_counts_as_present() {
    let fixture = Fixture::standard();
    let succeed = |line: &str| run_words(&fixture.cx, line).expect_code(0);
    let own = "registry.example.test/acme/cmdb";
    add_unpacked(&fixture, own, "1.0.0", 7);
    add_archive(&fixture, &format!("mirror/{own}"), "2.0.0");
    import(&fixture, &succeed(EXPORT));

    for dir in ["mirror", "inside"] {
        let line = |version: &str| {
            let block = format!("provider \"{own}\" {{\n  version = \"{version}\"\n}}\n");
            fixture.cx.write(".terraform.lock.hcl", block);
            format!("mirror --lock .terraform.lock.hcl --platform {LINUX} --to {dir}")
        };

        for version in ["1.0.0", "2.0.0"] {
            succeed(&line(version));
            succeed(&format!("{} --check", line(version)));
        }

        succeed(&format!("mirror verify --mirror {dir}"));
        run_words(&fixture.cx, &line("3.0.0"))
            .expect_failure(exit_code::NOT_FOUND, "has no provider");
    }
}

#[test]
fn unindexed_packages_are_always_exported() {
    let fixture = Fixture::standard();
    let succeed = |line: &str| run_words(&fixture.cx, line).expect_code(0);
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    add_archive(&fixture, &format!("mirror/{OWN}"), "2.0.0");
    import(&fixture, &succeed(EXPORT));

    for dir in ["mirror", "inside"] {
        succeed(&format!("mirror receipt receipt.json --mirror {dir}"));
        let delta = succeed(&format!("{EXPORT} --since receipt.json --json")).result();
        assert_eq!(delta["packages"], 2, "{dir}");
    }
}

#[cfg(unix)]
#[test]
fn linked_directory_fails_a_transfer_unless_its_target_is_transferred() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    fixture.cx.write("elsewhere/file", "");
    let root = fixture.cx.work_dir().join("mirror");

    for (name, target, code) in [
        ("other.test", "../elsewhere", exit_code::DIFFERENCE),
        ("other.test", "tf.example.test", 0),
        ("tf.example.test/acme/dns", "../../../unmounted", exit_code::DIFFERENCE),
        ("tf.example.test/acme/cmdb/2.0.0", "../../../../elsewhere", exit_code::DIFFERENCE),
        ("tf.example.test/acme/cmdb/2.0.0", "1.0.0", 0),
    ] {
        std::os::unix::fs::symlink(target, root.join(name)).unwrap();
        for line in [COPY, EXPORT] {
            let outcome = run_words(&fixture.cx, line).expect_code(code);
            assert!(outcome.stderr.contains(name), "{outcome}");
        }
        fs::remove_file(root.join(name)).unwrap();
    }
}

#[test]
fn server_logs_that_a_transferred_provider_is_unsigned() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    run_words(&fixture.cx, COPY).expect_code(0);
    let mut server = MirrorServer::start(&fixture.cx, "copy");

    for path in ["versions", "1.0.0/download/linux/amd64"] {
        assert_eq!(server.get(&format!("{OWN}/{path}")).status(), 404);
    }

    let log = server.stop_and_read_log();
    assert_eq!(log.matches("unsigned, so it needs").count(), 2, "{log}");
    assert!(!log.contains("not in this mirror"), "{log}");
}

#[test]
fn invalid_index_file_stops_the_transfer_of_its_provider() {
    let fixture = Fixture::standard();
    add_unpacked(&fixture, OWN, "1.0.0", 7);
    fixture.cx.write(&format!("mirror/{OWN}/index.json"), r#"{"versions":{"2.0.0":{}}}"#);
    fixture.cx.write(&format!("mirror/{OWN}/2.0.0.json"), "{");

    for command in [COPY, EXPORT] {
        expect_error(&fixture.cx, command, exit_code::VERIFICATION, "2.0.0.json` is invalid");
    }

    assert!(!fixture.cx.work_dir().join("copy").join(OWN).exists());
    let export = fs::read(fixture.cx.work_dir().join("a.tar")).unwrap();
    assert!(!String::from_utf8_lossy(&export).contains(OWN));
}
