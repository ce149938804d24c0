//! `mirror verify`: a healthy mirror gives no finding, and each kind of damage gives its finding and exit code.

use std::fs;
use std::path::PathBuf;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, package_digests};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::fixtures::verify::reported_problems;
use provender_test_support::signing::Signer;
use provender_test_support::{Outcome, ProviderSpec, TestRegistry, exit_code, tree};
use serde_json::Value;

/// A mirror of two versions for two platforms.
fn mirrored() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net]);
    fixture.mirror(["--all-versions", "--platform", MACOS, NET]).expect_code(0);
    fixture
}

/// A file of the provider in the mirror.
fn file(fixture: &Fixture, name: &str) -> PathBuf {
    fixture.mirrored("net").join(name)
}

fn archive(version: &str, platform: &str) -> String {
    format!("terraform-provider-net_{version}_{platform}.zip")
}

fn sums(version: &str) -> String {
    format!("terraform-provider-net_{version}_SHA256SUMS")
}

fn catalog(fixture: &Fixture) -> PathBuf {
    fixture.cx.work_dir().join(format!("mirror/catalogs/providers/{NET}.json"))
}

/// Changes the catalog's entry for 1.0.0.
fn edit_release(fixture: &Fixture, change: impl FnOnce(&mut Value)) {
    let mut json: Value = serde_json::from_slice(&fs::read(catalog(fixture)).unwrap()).unwrap();
    change(&mut json["entries"][0]["contents"]["provider"]);
    fs::write(catalog(fixture), json.to_string()).unwrap();
}

fn flip_signature_bit(fixture: &Fixture) {
    edit_release(fixture, |release| {
        let signature = &mut release["checksums"]["signature"];
        let mut bytes = STANDARD.decode(signature.as_str().unwrap()).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        *signature = STANDARD.encode(bytes).into();
    });
}

fn edit(fixture: &Fixture, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
    let path = file(fixture, name);
    let mut bytes = fs::read(&path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn write(fixture: &Fixture, name: &str, content: impl AsRef<[u8]>) {
    fixture.cx.write(&format!("mirror/{HOST}/acme/net/{name}"), content);
}

fn remove(fixture: &Fixture, name: &str) {
    fs::remove_file(file(fixture, name)).unwrap();
}

fn copy_file(fixture: &Fixture, from: &str, to: &str) {
    fs::copy(file(fixture, from), file(fixture, to)).unwrap();
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    let base_arguments = ["mirror", "verify", "--mirror", "mirror"];
    fixture.cx.run(base_arguments.iter().chain(more))
}

#[test]
fn healthy_mirror_gives_no_finding() {
    let fixture = mirrored();
    let before = tree::tree_with_digests(&fixture.cx.work_dir());
    fixture.registry.clear_requests();

    for more in [&[][..], &["--require-signature"], &["--expired-keys", "reject"]] {
        insta::allow_duplicates! {
            assert_snapshot!(verify(&fixture, more), @"
            code: 0
            --- stdout
            verified 4 provider packages (5.5 KiB, 4 signed), no problems
            --- stderr
            ");
        }
    }

    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn json_findings_have_the_documented_fields() {
    let fixture = mirrored();
    remove(&fixture, &archive("1.0.0", LINUX));

    let document = verify(&fixture, &["--json"]).result();

    let finding = serde_json::json!({
        "kind": "missing", "address": NET, "version": "1.0.0", "platform": LINUX,
        "path": format!("[TEMP]/place/mirror/{HOST}/acme/net/{}", archive("1.0.0", LINUX)),
        "got": null, "expected": null, "explanation": "the catalog lists it", "fixed": false,
    });
    assert_eq!(document["findings"], serde_json::json!([finding]));
    assert_eq!(document["summary"]["verified"], 3);
    assert_eq!(verify(&fixture, &["--json"]).errors()[0]["kind"], "difference");
    assert_eq!(document["packages"][0]["action"], "verified");
    assert_eq!(document["packages"][0]["verdict"], "signed");
}

#[test]
fn unverified_package_is_not_reported_as_signed() {
    let verdicts = |fixture: &Fixture| -> Vec<Value> {
        let document = verify(fixture, &["--json"]).result();
        let packages = document["packages"].as_array().unwrap().iter();
        packages.map(|package| package["verdict"].clone()).collect()
    };
    let signed = Value::from("signed");
    let unknown = Value::Null;
    // Only the two packages of 1.0.0 are damaged below.
    let expected = |first: &Value, second: &Value| {
        vec![first.clone(), second.clone(), signed.clone(), signed.clone()]
    };

    let fixture = mirrored();
    edit(&fixture, &archive("1.0.0", LINUX), |bytes| bytes[40] ^= 1);
    assert_eq!(verdicts(&fixture), expected(&signed, &unknown));

    let fixture = mirrored();
    flip_signature_bit(&fixture);
    assert_eq!(verdicts(&fixture), expected(&unknown, &unknown));

    // A wrong index file does not affect the verdicts.
    let fixture = mirrored();
    copy_file(&fixture, "1.1.0.json", "1.0.0.json");
    assert_eq!(verdicts(&fixture), expected(&signed, &signed));
}

#[test]
fn directory_without_mirror_files_is_not_a_mirror() {
    let fixture = mirrored();
    fixture.cx.write("empty/.git/config", "");
    fixture.cx.write("other/notes.txt", "");

    for dir in ["empty", "other"] {
        let outcome = fixture.cx.run(["mirror", "verify", "--mirror", dir, "--fix"]);
        let message = format!("`{dir}` is not a mirror");
        assert!(outcome.stderr.contains(&message), "{outcome}");
        assert_eq!((outcome.code, outcome.stdout.as_str()), (exit_code::LOCAL, ""), "{outcome}");
    }

    for part in ["", "/acme", "/acme/net"] {
        let dir = format!("mirror/{HOST}{part}");
        let outcome =
            fixture.cx.run(["mirror", "verify", "--mirror", &dir]).expect_code(exit_code::LOCAL);
        let message = "hint: it seems to be part of the mirror `mirror`";
        assert!(outcome.stderr.contains(message), "{outcome}");
    }
}

#[test]
fn empty_argument_is_not_a_mirror() {
    let fixture = Fixture::standard();
    for arguments in [
        &["mirror", "verify", "--mirror", ""][..],
        &["lock", "--mirror", ""],
        &["mirror", "--to", "mirror", "--from", "", NET],
    ] {
        fixture.cx.run(arguments).expect_failure(exit_code::USAGE, "a value is required");
    }
}

#[test]
fn version_with_upper_case_letters_needs_its_unpacked_files() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("3.0.0-RC2")]);
    let exact = format!("{NET}@3.0.0-RC2");
    fixture.mirror([exact.as_str()]).expect_code(0);
    let healthy = digests(&fixture);
    let unpacked = file(&fixture, "3.0.0-RC2/linux_amd64");

    fs::remove_dir_all(&unpacked).unwrap();
    let found = reported_problems(&verify(&fixture, &["--json"]));
    assert_eq!(found, ["wrong-index 3.0.0-RC2 -"]);
    verify(&fixture, &["--fix"]).expect_code(0);
    assert_eq!(digests(&fixture), healthy);

    write(&fixture, "3.0.0-RC2/linux_amd64/more", "evil");
    let found = reported_problems(&verify(&fixture, &["--json"]));
    assert_eq!(found, ["wrong-index 3.0.0-RC2 -"]);
    verify(&fixture, &["--fix"]).expect_code(0);
    assert_eq!(digests(&fixture), healthy);
}

#[test]
fn metadata_of_macos_and_windows_is_ignored() {
    let fixture = mirrored();
    let catalogs = format!("catalogs/providers/{HOST}/acme");
    for dir in [".", HOST, NET, &format!("{NET}/1.0.0/download/linux"), &catalogs] {
        for name in [".DS_Store", "._net.json", "Thumbs.db"] {
            fixture.cx.write(&format!("mirror/{dir}/{name}"), "x");
        }
    }
    verify(&fixture, &[]).expect_code(0);

    write(&fixture, "._dir/notes.txt", "");
    let outcome = verify(&fixture, &[]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.to_string().contains("notes.txt"), "{outcome}");
}

#[test]
fn stray_file_does_not_change_the_package_count() {
    let fixture = mirrored();
    write(&fixture, "notes.txt", "");
    write(&fixture, ".terraform-provider-net_1.0.0_linux_amd64.zip", "poison");

    let document = verify(&fixture, &["--json"]).result();
    assert_eq!(document["summary"]["verified"], 4);
}

#[test]
fn damaged_catalog_hides_no_other_problem_and_is_not_changed() {
    let fixture = mirrored();
    let path = format!("mirror/catalogs/providers/{HOST}/acme/dns.json");
    fixture.cx.write(&path, "{ mine");
    write(&fixture, &archive("1.1.0", LINUX), "damaged");

    let outcome = verify(&fixture, &["--json", "--fix"]).expect_code(exit_code::VERIFICATION);

    assert_eq!(reported_problems(&outcome), ["mismatch 1.1.0 linux_amd64 fixed"]);
    assert!(outcome.stdout.contains("dns.json` is damaged"), "{outcome}");
    assert_eq!(fixture.cx.read(&path), "{ mine");
}

/// Runs `mirror verify --json` after removing all permissions of `path`.
#[cfg(unix)]
fn verify_without_access(fixture: &Fixture, path: &std::path::Path) -> Option<Outcome> {
    use std::os::unix::fs::PermissionsExt;

    fs::set_permissions(path, fs::Permissions::from_mode(0o0)).unwrap();

    fixture.cx.run_unprivileged(&["mirror", "verify", "--mirror", "mirror", "--json"])
}

#[cfg(unix)]
#[test]
fn directory_that_cannot_be_read_hides_no_other_problem() {
    use std::os::unix::fs::PermissionsExt;

    let fixture = mirrored();
    let dir = fixture.mirrored("other");
    fs::create_dir(&dir).unwrap();
    write(&fixture, &archive("1.1.0", LINUX), "damaged");

    if let Some(outcome) = verify_without_access(&fixture, &dir) {
        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        assert_eq!(reported_problems(&outcome), ["mismatch 1.1.0 linux_amd64"]);
    }

    fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).unwrap();
}

#[cfg(unix)]
#[test]
fn archive_that_cannot_be_read_is_not_verified() {
    let fixture = mirrored();
    let path = file(&fixture, &archive("1.0.0", LINUX));
    if let Some(outcome) = verify_without_access(&fixture, &path) {
        let outcome = outcome.expect_code(exit_code::LOCAL);
        let document = outcome.result();
        assert_eq!(document["summary"]["verified"], 3, "{outcome}");
    }
}

#[test]
fn offline_fix_moves_damaged_packages_aside_so_that_they_are_mirrored_again() {
    let fixture = mirrored();
    let healthy = digests(&fixture);
    let name = archive("1.0.0", LINUX);
    edit(&fixture, &name, |bytes| bytes[40] ^= 1);

    let hint = "run with `--fix`";
    let outcome = verify(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains(hint), "{outcome}");

    let outcome = verify(&fixture, &["--fix", "--offline", "--no-cache"]);
    assert!(outcome.stderr.contains("to `mirror/catalogs/quarantine/"), "{outcome}");
    assert!(outcome.stderr.contains("import an export that has this package"), "{outcome}");
    assert!(outcome.code == exit_code::NOT_FOUND && !outcome.stderr.contains(hint), "{outcome}");
    assert_eq!(reported_problems(&verify(&fixture, &["--json"])), ["missing 1.0.0 linux_amd64"]);

    fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert_eq!(digests(&fixture), healthy);
}

#[test]
fn offline_fix_changes_nothing_if_the_signature_contradicts_the_catalog() {
    let fixture = mirrored();
    edit_release(&fixture, |release| release["packages"][LINUX]["sha256"] = "0".repeat(64).into());
    let before = digests(&fixture);

    verify(&fixture, &["--fix", "--offline", "--no-cache"])
        .expect_failure(exit_code::VERIFICATION, "bad-signature");
    assert_eq!(digests(&fixture), before);
}

#[test]
fn flipped_bit_in_a_large_package_is_found_and_fixed() {
    let net = ProviderSpec::new("acme/net").payload_size(13 << 20).version("1.0.0");
    let fixture = Fixture::with_providers([net.platforms([LINUX])]);
    fixture.mirror([NET]).expect_code(0);
    edit(&fixture, &archive("1.0.0", LINUX), |bytes| bytes[12 << 20] ^= 1);

    let outcome = verify(&fixture, &["--fix", "--json"]).expect_code(0);
    assert_eq!(reported_problems(&outcome), ["mismatch 1.0.0 linux_amd64 fixed"]);
}

#[test]
fn keys_file_overrides_the_keys_in_the_mirror() {
    let fixture = mirrored();
    fixture.mirror(["--keys", "keys.txt", NET]).expect_code(0);
    verify(&fixture, &["--keys", "keys.txt"]).expect_code(0);

    let keys = fixture.cx.read("keys.txt");
    let publisher = Signer::publisher();
    let untrusted = Signer::untrusted();
    fixture.cx.write("keys.txt", keys.replace(publisher.key_id(), untrusted.key_id()));
    let outcome =
        verify(&fixture, &["--keys", "keys.txt", "--json"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(reported_problems(&outcome), ["changed-key 1.0.0 -", "changed-key 1.1.0 -"]);

    // The command from the hint works even though the mirror already has the package.
    fixture.mirror(["--keys", "keys.txt", "--accept-new-keys", NET]).expect_code(0);
    verify(&fixture, &["--keys", "keys.txt"]).expect_code(0);
}

#[test]
fn mirror_location_defaults_to_the_environment_variable() {
    let mut fixture = mirrored();
    fixture.run(["mirror", "verify"]).expect_failure(exit_code::USAGE, "no mirror is specified");

    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    let outcome = fixture.run(["mirror", "verify", "--json"]).expect_code(0);
    assert_eq!(outcome.result()["summary"]["verified"], 4);
}

#[derive(Clone, Copy, PartialEq)]
enum MirrorAfterFix {
    /// The mirror is restored to its state before the damage.
    Repaired,
    /// Nothing changes, because the user has to decide.
    Kept,
}

/// A name, the change, the problems, the exit code, and the effect of `--fix`.
type MirrorDamage = (&'static str, fn(&Fixture), &'static [&'static str], i32, MirrorAfterFix);

const MISMATCH: &[&str] = &["mismatch 1.0.0 linux_amd64"];
const WRONG_LIST: &[&str] = &["wrong-index - -"];
const WRONG_INDEX: &[&str] = &["wrong-index 1.0.0 -"];
const STRAY: &[&str] = &["stray - -"];

fn flip(fixture: &Fixture, name: &str) {
    edit(fixture, name, |bytes| bytes[20] ^= 1);
}

const DAMAGES: &[MirrorDamage] = &[
    (
        "bit in a package",
        |fixture| flip(fixture, &archive("1.0.0", LINUX)),
        MISMATCH,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "short package",
        |fixture| write(fixture, &archive("1.0.0", LINUX), "PK"),
        MISMATCH,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "no package",
        |fixture| remove(fixture, &archive("1.0.0", LINUX)),
        &["missing 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in the catalog's signature",
        flip_signature_bit,
        &["wrong-index - -", "bad-signature 1.0.0 -", "wrong-index 1.0.0 -"],
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "other h1 in the catalog",
        |fixture| {
            edit_release(fixture, |release| {
                release["packages"][LINUX]["h1"] = release["packages"][MACOS]["h1"].clone();
            });
        },
        &["wrong-index - -", "wrong-index 1.0.0 -", "mismatch 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in index.json",
        |fixture| flip(fixture, "index.json"),
        WRONG_LIST,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in catalog.json",
        |fixture| flip(fixture, "catalog.json"),
        WRONG_LIST,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "no list of versions",
        |fixture| remove(fixture, "versions"),
        WRONG_LIST,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in a version document",
        |fixture| flip(fixture, "1.0.0.json"),
        WRONG_INDEX,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in a response",
        |fixture| flip(fixture, "1.0.0/download/linux/amd64"),
        WRONG_INDEX,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "bit in SHA256SUMS",
        |fixture| flip(fixture, &sums("1.0.0")),
        WRONG_INDEX,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "no signature file",
        |fixture| remove(fixture, &(sums("1.0.0") + ".sig")),
        WRONG_INDEX,
        exit_code::VERIFICATION,
        MirrorAfterFix::Repaired,
    ),
    (
        "hidden archive of terraform",
        |fixture| write(fixture, &format!(".{}", archive("1.0.0", LINUX)), "poison"),
        &["leftover - -"],
        exit_code::DIFFERENCE,
        MirrorAfterFix::Repaired,
    ),
    (
        "unknown archive",
        |fixture| write(fixture, &archive("9.0.0", LINUX), "PK"),
        STRAY,
        exit_code::DIFFERENCE,
        MirrorAfterFix::Kept,
    ),
    (
        "unpacked files",
        |fixture| write(fixture, "1.0.0/linux_amd64/plugin", "other"),
        STRAY,
        exit_code::DIFFERENCE,
        MirrorAfterFix::Kept,
    ),
    (
        "file at the top",
        |fixture| _ = fixture.cx.write("mirror/notes.txt", ""),
        STRAY,
        exit_code::DIFFERENCE,
        MirrorAfterFix::Kept,
    ),
];

#[test]
fn every_damage_is_found_and_fix_leaves_only_unknown_files() {
    let fixture = mirrored();
    let mirror = fixture.cx.work_dir().join("mirror");
    let backup = fixture.cx.path("backup");
    tree::copy(&mirror, &backup);
    let healthy = digests(&fixture);

    for &(name, damage, expected, code, after_fix) in DAMAGES {
        damage(&fixture);
        let damaged = digests(&fixture);

        let outcome = verify(&fixture, &["--json"]);
        assert_eq!(reported_problems(&outcome), expected, "{name}: {outcome}");
        assert_eq!(outcome.code, code, "{name}: {outcome}");
        assert_eq!(digests(&fixture), damaged, "{name}");

        let outcome = verify(&fixture, &["--fix"]);
        let (code, files) =
            if after_fix == MirrorAfterFix::Repaired { (0, &healthy) } else { (code, &damaged) };
        assert_eq!((outcome.code, &digests(&fixture)), (code, files), "{name}: {outcome}");

        fs::remove_dir_all(&mirror).unwrap();
        tree::copy(&backup, &mirror);
    }
}

/// The packages and index files of the mirror, with their digests.
fn digests(fixture: &Fixture) -> Vec<String> {
    let mut tree = tree::tree_with_digests(&fixture.cx.work_dir().join("mirror"));
    tree.retain(|line| !line.starts_with(".provender") && !line.starts_with("catalogs"));
    tree
}

#[test]
fn fix_rejects_a_republished_release() {
    let mut fixture = mirrored();
    let registry = TestRegistry::new([ProviderSpec::new("acme/net")
        .payload_size(99)
        .version("1.0.0")
        .version("1.1.0")]);
    fixture.cx.config(&registry.host_block(HOST));
    fixture.registry = registry;

    write(&fixture, &archive("1.0.0", LINUX), "damaged");
    let damaged = package_digests(&fixture);
    assert!(damaged.iter().any(|line| line.contains("net.json ")), "{damaged:?}");

    let outcome = verify(&fixture, &["--fix", "--no-cache"]).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stderr.contains("`provender mirror --replace`"), "{outcome}");
    assert_eq!(package_digests(&fixture), damaged);
}

#[test]
fn mirror_without_catalogs_is_compared_with_its_index_and_not_repaired() {
    type Damage = fn(&Fixture);
    let cases: [(Damage, &[&str], i32); 6] = [
        (|_| {}, &[], 0),
        (
            |fixture| copy_file(fixture, &archive("1.1.0", LINUX), &archive("1.0.0", LINUX)),
            MISMATCH,
            exit_code::VERIFICATION,
        ),
        (
            |fixture| write(fixture, &archive("1.0.0", LINUX), "x"),
            &["damaged 1.0.0 linux_amd64"],
            exit_code::VERIFICATION,
        ),
        (
            |fixture| remove(fixture, &archive("1.0.0", LINUX)),
            &["missing 1.0.0 linux_amd64"],
            exit_code::DIFFERENCE,
        ),
        (|fixture| write(fixture, &archive("9.0.0", LINUX), "x"), STRAY, exit_code::DIFFERENCE),
        (
            |fixture| write(fixture, "1.0.0.json", "{"),
            &["stray - -", "wrong-index 1.0.0 -"],
            exit_code::VERIFICATION,
        ),
    ];

    let fixture = Fixture::standard();
    for (damage, expected, code) in cases {
        write(&fixture, "index.json", r#"{"versions": {"1.0.0": {}, "1.1.0": {}}}"#);
        for version in ["1.0.0", "1.1.0"] {
            let url = archive(version, LINUX);
            let h1 = fixture.registry.h1("acme/net", version, LINUX);
            write(&fixture, &url, fixture.registry.archive_bytes("acme/net", version, LINUX));
            let document = serde_json::json!({"archives": {LINUX: {"url": url, "hashes": [h1]}}});
            write(&fixture, &format!("{version}.json"), document.to_string());
        }
        damage(&fixture);

        let outcome = verify(&fixture, &["--json", "--fix"]).expect_code(code);
        assert_eq!(reported_problems(&outcome), expected);
        assert_eq!(verify(&fixture, &["--require-signature"]).code, exit_code::VERIFICATION);

        fs::remove_dir_all(fixture.mirrored("net")).unwrap();
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
