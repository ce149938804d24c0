//! `verify --mirror DIR`: a healthy mirror gives no finding, and every damage is found, named and told by the exit code.

use std::fs;
use std::path::PathBuf;

use AfterFix::{All, Nothing, These};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use serde_json::Value;

use crate::commands::fixture::{Fixture, HOST, LINUX, packages};
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, tree};

const NET: &str = "registry.example.test/acme/net";

const OTHER: &str = "darwin_arm64";

/// A mirror of two versions for two platforms.
fn mirrored() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net]);
    fixture.mirror(["--all-versions", "--platform", OTHER, NET]).expect_code(0);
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

/// Changes the records of 1.0.0.
fn edit_records(fixture: &Fixture, change: impl Fn(&mut Value)) {
    for platform in [LINUX, OTHER] {
        fixture.edit_record("1.0.0", platform, &change);
    }
}

fn edit(fixture: &Fixture, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
    let path = file(fixture, name);
    let mut bytes = fs::read(&path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn edit_json(fixture: &Fixture, name: &str, change: impl FnOnce(&mut Value)) {
    let mut document = fixture.mirror_json(name);
    change(&mut document);
    fs::write(file(fixture, name), format!("{document:#}")).unwrap();
}

fn write(fixture: &Fixture, name: &str, content: impl AsRef<[u8]>) {
    fixture.cx.write(&format!("mirror/{HOST}/acme/net/{name}"), content);
}

fn remove(fixture: &Fixture, name: &str) {
    fs::remove_file(file(fixture, name)).unwrap();
}

fn copy(fixture: &Fixture, from: &str, to: &str) {
    fs::copy(file(fixture, from), file(fixture, to)).unwrap();
}

/// The problems in the JSON document: kind, version and platform.
pub(crate) fn problems(outcome: &Outcome) -> Vec<String> {
    let document: Value =
        serde_json::from_str(&outcome.stdout).unwrap_or_else(|error| panic!("{error}\n{outcome}"));
    let findings =
        document["findings"].as_array().unwrap_or_else(|| panic!("no findings\n{outcome}"));
    let text = |finding: &Value| {
        let word = |name: &str| finding[name].as_str().unwrap_or("-").to_owned();
        let fixed = if finding["fixed"] == true { " fixed" } else { "" };
        format!("{} {} {}{fixed}", word("kind"), word("version"), word("platform"))
    };
    findings.iter().map(text).collect()
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    fixture.cx.run(usual.iter().chain(more))
}

#[test]
fn healthy_mirror_gives_no_finding() {
    let fixture = mirrored();
    let before = tree::tree_with_digests(&fixture.cx.work_dir());
    fixture.registry.clear_requests();
    for more in [&[][..], &["--quick"], &["--require-signature"], &["--expired-keys", "reject"]] {
        insta::allow_duplicates! {
            assert_snapshot!(verify(&fixture, more), @"
            code: 0
            --- stdout
            verified 4 packages (5.5 KiB, 4 signed), no problems
            --- stderr
            ");
        }
    }
    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn problems_as_json_have_what_the_manual_says() {
    let fixture = mirrored();
    remove(&fixture, &archive("1.0.0", LINUX));
    let document = verify(&fixture, &["--json"]).json();
    let path = file(&fixture, &archive("1.0.0", LINUX));
    let finding = serde_json::json!({
        "kind": "missing", "address": NET, "version": "1.0.0", "platform": LINUX,
        "path": path.display().to_string().replace(&fixture.cx.path("").display().to_string(), "[TEMP]/"),
        "got": null, "expected": null, "explanation": "there is a record of it", "exit_code": 11, "fixed": false,
    });
    assert_eq!(document["findings"], serde_json::json!([finding]));
    assert_eq!(document["summary"]["verified"], 3);
    assert_eq!(document["error"]["kind"], "difference");
    assert_eq!(document["packages"][0]["action"], "verified");
    assert_eq!(document["packages"][0]["verdict"], "signed");
}

#[test]
fn what_is_not_verified_is_not_reported_as_signed() {
    let verdicts = |fixture: &Fixture| -> Vec<Value> {
        let document = verify(fixture, &["--json"]).json();
        let packages = document["packages"].as_array().unwrap().iter();
        packages.map(|it| it["verdict"].clone()).collect()
    };
    let [signed, unknown] = [Value::from("signed"), Value::Null];
    let fixture = mirrored();
    edit(&fixture, &archive("1.0.0", LINUX), |bytes| bytes[40] ^= 1);
    let others = [signed.clone(), signed.clone()];
    let of = |first: &Value, second: &Value| {
        let both = [first.clone(), second.clone()];
        [both, others.clone()].concat()
    };
    assert_eq!(verdicts(&fixture), of(&signed, &unknown));
    let fixture = mirrored();
    edit_records(&fixture, |record| {
        record["release"]["signature"] = STANDARD.encode("garbage").into();
    });
    assert_eq!(verdicts(&fixture), of(&unknown, &unknown));
    // An index proves nothing and takes nothing away.
    let fixture = mirrored();
    copy_hashes(&fixture);
    assert_eq!(verdicts(&fixture), of(&signed, &signed));
}

#[test]
fn archive_without_a_record_is_as_good_as_the_signed_document_that_lists_it() {
    let fixture = mirrored();
    fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap();
    let outcome = verify(&fixture, &["--require-signature", "--json"]).expect_code(11);
    assert_eq!(problems(&outcome), [format!("missing 1.0.0 {LINUX}")]);
    // Nothing is left that lists it.
    fs::remove_file(fixture.record("1.0.0", OTHER)).unwrap();
    let outcome = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&outcome), [OTHER, LINUX].map(|it| format!("unsigned 1.0.0 {it}")));
    assert_eq!(outcome.json()["packages"][1]["verdict"], Value::Null);
}

#[test]
fn directory_without_mirror_files_is_not_a_mirror() {
    let fixture = mirrored();
    fixture.cx.write("empty/.git/config", "");
    fixture.cx.write("other/notes.txt", "");
    for dir in ["empty", "other"] {
        let outcome = fixture.cx.run(["verify", "--mirror", dir, "--fix"]);
        let words = format!("place/{dir}` is not a mirror");
        assert!(outcome.stderr.contains(&words), "{outcome}");
        assert_eq!((outcome.code, outcome.stdout.as_str()), (1, ""), "{outcome}");
    }
    for part in ["", "/acme", "/acme/net"] {
        let dir = format!("mirror/{HOST}{part}");
        let outcome = fixture.cx.run(["verify", "--mirror", &dir]).expect_code(1);
        let words = "hint: it seems to be part of the mirror `[TEMP]/place/mirror`";
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
}

#[test]
fn empty_argument_is_not_a_mirror() {
    let fixture = Fixture::standard();
    for arguments in [
        &["verify", "--mirror", ""][..],
        &["lock", "--from", ""],
        &["mirror", "--to", "mirror", "--from", "", NET],
    ] {
        fixture.cx.run(arguments).expect_code(2);
    }
}

#[test]
fn version_with_upper_case_letters_needs_its_unpacked_files() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("3.0.0-RC2")]);
    let exact = format!("{NET}@3.0.0-RC2");
    fixture.mirror([exact.as_str()]).expect_code(0);
    let (healthy, unpacked) = (digests(&fixture), file(&fixture, "3.0.0-RC2/linux_amd64"));
    fs::remove_dir_all(&unpacked).unwrap();
    let found = problems(&verify(&fixture, &["--json"]));
    assert_eq!(found, ["missing 3.0.0-RC2 linux_amd64"]);
    verify(&fixture, &["--fix"]).expect_code(0);
    assert_eq!(digests(&fixture), healthy);
    write(&fixture, "3.0.0-RC2/linux_amd64/more", "evil");
    let found = problems(&verify(&fixture, &["--quick", "--json"]));
    assert_eq!(found, ["mismatch 3.0.0-RC2 linux_amd64"]);
    verify(&fixture, &["--fix"]).expect_code(0);
    assert_eq!(digests(&fixture), healthy);
}

#[test]
fn stray_file_does_not_change_the_package_count() {
    let fixture = mirrored();
    write(&fixture, "notes.txt", "");
    write(&fixture, ".terraform-provider-net_1.0.0_linux_amd64.zip", "poison");
    let document = verify(&fixture, &["--json"]).json();
    assert_eq!(document["summary"]["verified"], 4);
}

#[cfg(unix)]
#[test]
fn document_that_cannot_be_read_hides_no_other_problem() {
    let fixture = mirrored();
    let (record, place) = (fixture.record("1.0.0", LINUX), fixture.cx.path("elsewhere"));
    fs::rename(&record, &place).unwrap();
    std::os::unix::fs::symlink(place, record).unwrap();
    write(&fixture, &archive("1.1.0", LINUX), "damaged");
    let outcome = verify(&fixture, &["--json"]).expect_code(10);
    let expected = ["stray - -", "missing 1.0.0 linux_amd64", "mismatch 1.1.0 linux_amd64"];
    assert_eq!(problems(&outcome), expected);
    let document = outcome.json();
    assert_eq!(document["summary"]["verified"], 2, "{outcome}");
    assert_eq!(document["packages"][1]["action"], "failed");
    assert_eq!(document["packages"][1]["verdict"], Value::Null);
}

/// Takes all rights to a file or directory away; `false` for a user who can read everything.
#[cfg(unix)]
fn remove_permissions(path: &std::path::Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(path, fs::Permissions::from_mode(0o0)).unwrap();
    fs::read_dir(path).is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied)
        || fs::read(path).is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied)
}

#[cfg(unix)]
#[test]
fn directory_that_cannot_be_read_hides_no_other_problem() {
    use std::os::unix::fs::PermissionsExt;
    let fixture = mirrored();
    let dir = fixture.mirrored("other");
    fs::create_dir(&dir).unwrap();
    write(&fixture, &archive("1.1.0", LINUX), "damaged");
    if remove_permissions(&dir) {
        let outcome = verify(&fixture, &["--json"]).expect_code(10);
        assert_eq!(problems(&outcome), ["mismatch 1.1.0 linux_amd64"]);
    }
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).unwrap();
}

#[cfg(unix)]
#[test]
fn archive_that_cannot_be_read_is_not_verified() {
    let fixture = mirrored();
    let path = file(&fixture, &archive("1.0.0", LINUX));
    if remove_permissions(&path) {
        let outcome = verify(&fixture, &["--json"]).expect_code(1);
        let document = outcome.json();
        assert_eq!(document["summary"]["verified"], 3, "{outcome}");
        assert_eq!(document["packages"][1]["action"], "failed");
        assert_eq!(document["packages"][1]["verdict"], Value::Null);
    }
}

#[test]
fn fix_reports_what_it_leaves() {
    let fixture = mirrored();
    fs::write(fixture.record("1.0.0", LINUX), "{ mine").unwrap();
    let outcome = verify(&fixture, &["--fix"]).expect_code(11);
    assert!(outcome.stdout.contains("`--fix` never changes records"), "{outcome}");
    assert!(!outcome.stderr.contains("hint"), "{outcome}");
    let fixture = mirrored();
    remove(&fixture, &archive("1.0.0", LINUX));
    let hint = "run with `--fix`";
    let outcome = verify(&fixture, &[]).expect_code(11);
    assert!(outcome.stderr.contains(hint), "{outcome}");
    let outcome = verify(&fixture, &["--fix", "--offline", "--no-cache"]);
    assert!(outcome.stdout.contains("missing"), "{outcome}");
    assert!(!outcome.stderr.contains(hint), "{outcome}");
}

/// What is left of a damage after `--fix`.
#[derive(Clone, Copy, PartialEq)]
enum AfterFix {
    /// Nothing: the mirror is what it was before.
    Nothing,
    /// All of it, as it takes a decision.
    All,
    /// These problems, with this exit code.
    These(&'static [&'static str], i32),
}

/// A damage: its name, what does it, the problems expected, the exit code, and what `--fix` leaves.
type Damage = (&'static str, fn(&Fixture), &'static [&'static str], i32, AfterFix);

const DAMAGES: [Damage; 52] = [
    (
        "bit flipped in an archive",
        |fixture| edit(fixture, &archive("1.0.0", LINUX), |bytes| bytes[40] ^= 1),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive cut short",
        |fixture| edit(fixture, &archive("1.0.0", LINUX), |bytes| bytes.truncate(100)),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive of another platform in its place",
        |fixture| copy(fixture, &archive("1.0.0", OTHER), &archive("1.0.0", LINUX)),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive gone",
        |fixture| remove(fixture, &archive("1.0.0", LINUX)),
        &["missing 1.0.0 linux_amd64"],
        11,
        Nothing,
    ),
    (
        "archive that nothing names",
        |fixture| {
            copy(fixture, &archive("1.0.0", LINUX), &archive("1.0.0", "plan9_386"));
        },
        &["stray 1.0.0 plan9_386"],
        11,
        All,
    ),
    (
        "archive of a version that nothing names",
        |fixture| copy(fixture, &archive("1.0.0", LINUX), &archive("9.0.0", LINUX)),
        &["stray 9.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "archive under a name that only the tools understand",
        |fixture| {
            copy(
                fixture,
                &archive("1.0.0", LINUX),
                "terraform-provider-net_1.0.0_linux_amd64_x.zip",
            );
        },
        &["stray 1.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "prerelease packed under a name that the tools lower-case",
        |fixture| {
            copy(fixture, &archive("1.0.0", LINUX), &archive("1.2.0-Beta1", LINUX));
        },
        &["stray 1.2.0-Beta1 linux_amd64"],
        11,
        All,
    ),
    (
        "dot-file of terraform",
        |fixture| {
            write(fixture, ".terraform-provider-net_1.0.0_linux_amd64.zip", "poison");
        },
        &["leftover - -"],
        11,
        Nothing,
    ),
    ("foreign file", |fixture| write(fixture, "notes.txt", ""), &["stray - -"], 11, All),
    (
        "signature of a version that is not there",
        |fixture| write(fixture, &(sums("9.0.0") + ".sig"), "<html>"),
        &["wrong-index 9.0.0 -"],
        10,
        Nothing,
    ),
    (
        "foreign file at the top",
        |fixture| _ = fixture.cx.write("mirror/notes.txt", ""),
        &["stray - -"],
        11,
        All,
    ),
    (
        "unpacked files that hide the archive",
        |fixture| {
            write(fixture, "1.0.0/linux_amd64/terraform-provider-net_v1.0.0", "evil");
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        These(&["mismatch 1.0.0 linux_amd64 fixed"], 0),
    ),
    (
        "the package a second time under a version that means the same",
        |fixture| {
            let name = format!("terraform-provider-net_1.0_{LINUX}.zip");
            copy(fixture, &archive("1.0.0", LINUX), &name);
        },
        &["stray 1.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "another package under a version that means the same",
        |fixture| {
            let name = format!("terraform-provider-net_1.0_{LINUX}.zip");
            copy(fixture, &archive("1.1.0", LINUX), &name);
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        All,
    ),
    (
        "unpacked files under a version that means the same",
        |fixture| write(fixture, "1.0/linux_amd64/terraform-provider-net", "evil"),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        These(&["mismatch 1.0.0 linux_amd64"], 10),
    ),
    (
        "package under a host name that means the same",
        |fixture| {
            let bytes = fs::read(file(fixture, &archive("1.1.0", LINUX))).unwrap();
            let dir = "mirror/Registry.example.test/acme/net";
            let name = archive("1.0.0", LINUX);
            fixture.cx.write(&format!("{dir}/{name}"), bytes);
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        All,
    ),
    (
        "unpacked files that nothing vouches for",
        |fixture| {
            write(fixture, "3.0.0/linux_amd64/terraform-provider-net_v3.0.0", "evil");
        },
        &["stray 3.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "signature damaged",
        |fixture| {
            edit_records(fixture, |record| {
                record["release"]["signature"] = STANDARD.encode("garbage").into();
            });
        },
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signature of another version",
        |fixture| copy_release(fixture, &["signature"]),
        &["bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signature gone",
        |fixture| edit_records(fixture, |record| record["release"]["signature"] = "".into()),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed document gone",
        |fixture| edit_records(fixture, |record| record["release"]["shasums"] = "".into()),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed document and signature of another version",
        |fixture| {
            let other = fixture.release("1.1.0");
            edit_records(fixture, |record| record["release"] = other.clone());
        },
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed anew by a stranger",
        |fixture| sign_with_untrusted_key(fixture, "unchanged"),
        &["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"],
        10,
        These(&["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"], 10),
    ),
    (
        "signed anew by a stranger who edits the verdict, too",
        |fixture| sign_with_untrusted_key(fixture, Signer::untrusted().key_id()),
        &["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"],
        10,
        These(&["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"], 10),
    ),
    (
        "record gone",
        |fixture| fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap(),
        &["missing 1.0.0 linux_amd64"],
        11,
        Nothing,
    ),
    (
        "all records of a version gone",
        |fixture| {
            for platform in [LINUX, OTHER] {
                fs::remove_file(fixture.record("1.0.0", platform)).unwrap();
            }
        },
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "record no JSON",
        |fixture| fs::write(fixture.record("1.0.0", LINUX), "{ mine").unwrap(),
        &["unreadable 1.0.0 -"],
        11,
        All,
    ),
    (
        "record of another archive",
        |fixture| {
            let other = fs::read(fixture.record("1.1.0", LINUX)).unwrap();
            fs::write(fixture.record("1.0.0", LINUX), other).unwrap();
        },
        &["unreadable 1.0.0 -"],
        11,
        All,
    ),
    (
        "page beside the records",
        |fixture| write(fixture, "records/x.html", "<p>"),
        &["stray - -"],
        11,
        All,
    ),
    (
        "verdict changed to one without a signature, and the signature gone",
        |fixture| {
            edit_records(fixture, |record| {
                record["verdict"] = serde_json::json!({ "kind": "checksum" });
                record["release"]["signature"] = "".into();
            });
        },
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "verdict changed to one without a signature, and no key left",
        |fixture| downgrade(fixture, false),
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "version passed off as one of a mirror without signatures",
        |fixture| downgrade(fixture, true),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "record with a wrong h1",
        |fixture| fixture.edit_record("1.0.0", LINUX, |record| record["h1"] = "h1:x".into()),
        &["wrong-index 1.0.0 -", "mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive and record replaced",
        |fixture| {
            copy(fixture, &archive("1.0.0", OTHER), &archive("1.0.0", LINUX));
            let other = fixture.record("1.0.0", OTHER);
            let name = other.file_name().unwrap().to_str().unwrap().replace(OTHER, LINUX);
            fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap();
            fs::copy(&other, other.with_file_name(name)).unwrap();
        },
        &["bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive and index replaced, and its record gone",
        |fixture| {
            copy(fixture, &archive("1.1.0", LINUX), &archive("1.0.0", LINUX));
            copy_hashes(fixture);
            fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap();
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "version document without an archive",
        |fixture| write(fixture, "8.0.0.json", "{\n  \"archives\": {}\n}"),
        &["wrong-index 8.0.0 -"],
        10,
        Nothing,
    ),
    ("index gone", |fixture| remove(fixture, "index.json"), &["wrong-index - -"], 10, Nothing),
    (
        "index no JSON",
        |fixture| write(fixture, "index.json", "{ mine"),
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "registry's list gone",
        |fixture| remove(fixture, "versions"),
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "registry's answer edited",
        |fixture| edit(fixture, "1.0.0/download/linux/amd64", |bytes| bytes.push(b' ')),
        &["wrong-index 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "registry's answer for a package that does not exist",
        |fixture| write(fixture, "1.0.0/download/linux/riscv64", "{}"),
        &["wrong-index 1.0.0 linux_riscv64"],
        10,
        Nothing,
    ),
    (
        "published checksums edited",
        |fixture| edit(fixture, &sums("1.0.0"), |bytes| bytes.push(b'\n')),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "published signature gone",
        |fixture| remove(fixture, &(sums("1.0.0") + ".sig")),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document with text after its end",
        |fixture| edit(fixture, "1.0.0.json", |bytes| bytes.extend_from_slice(b"{}")),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document of a version gone",
        |fixture| remove(fixture, "1.0.0.json"),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document with the hashes of another version",
        |fixture| copy_hashes(fixture),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "index with a second list that other programs add to the first",
        |fixture| {
            edit(fixture, "index.json", |bytes| {
                let second = b"{\n  \"versions\": {\n    \"1.0.0\": {}\n  },";
                bytes.splice(..1, second.iter().copied());
            });
        },
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "index that lists a version too many",
        |fixture| {
            edit_json(fixture, "index.json", |json| {
                json["versions"]["7.0.0"] = serde_json::json!({});
            });
        },
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "index that lacks a version",
        |fixture| {
            edit_json(fixture, "index.json", |json| {
                json["versions"].as_object_mut().unwrap().remove("1.0.0");
            });
        },
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "document that lacks a platform, and has one too many",
        |fixture| {
            edit_json(fixture, "1.0.0.json", |json| {
                let entry = json["archives"].as_object_mut().unwrap().remove(LINUX).unwrap();
                json["archives"]["plan9_386"] = entry;
            });
        },
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document that leads out of the mirror",
        |fixture| {
            edit_json(fixture, "1.0.0.json", |json| {
                json["archives"][LINUX]["url"] = Value::from("https://evil.example/x.zip");
            });
        },
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
];

/// Replaces keys, signature and what the verdict says of the key.
fn sign_with_untrusted_key(fixture: &Fixture, key_in_verdict: &str) {
    let stranger = Signer::untrusted();
    let signature = stranger.sign(&fs::read(file(fixture, &sums("1.0.0"))).unwrap());
    edit_records(fixture, |record| {
        let release = &mut record["release"];
        release["signature"] = STANDARD.encode(&signature).into();
        release["signing_keys"] = serde_json::json!([{ "ascii_armor": stranger.armor() }]);
        release["trusted_keys"] = serde_json::json!([]);
        if key_in_verdict == stranger.key_id() {
            record["verdict"]["key_id"] = key_in_verdict.into();
        }
    });
}

/// Makes the records of a version claim that nobody signed it; if asked, that it never came from a registry.
fn downgrade(fixture: &Fixture, hides_origin: bool) {
    edit_records(fixture, |record| {
        record["verdict"] = serde_json::json!({ "kind": "checksum" });
        for member in ["signing_keys", "trusted_keys"] {
            record["release"][member] = serde_json::json!([]);
        }
        if hides_origin {
            record.as_object_mut().unwrap().remove("release");
        }
    });
}

/// Gives the record of 1.0.0 for Linux these parts of the signed release 1.1.0.
fn copy_release(fixture: &Fixture, parts: &[&str]) {
    let other = fixture.release("1.1.0");
    fixture.edit_record("1.0.0", LINUX, |record| {
        for part in parts {
            record["release"][*part] = other[*part].clone();
        }
    });
}

/// Gives an archive the hashes of the same platform in another version, as OpenTofu does.
fn copy_hashes(fixture: &Fixture) {
    let other = fixture.mirror_json("1.1.0.json");
    edit_json(fixture, "1.0.0.json", |json| {
        json["archives"][LINUX]["hashes"] = other["archives"][LINUX]["hashes"].clone();
    });
}

#[test]
fn every_damage_of_a_mirror_is_found_and_named() {
    let mut wrong = Vec::new();
    for (name, damage, expected, code, _) in DAMAGES {
        let fixture = mirrored();
        damage(&fixture);
        let outcome = verify(&fixture, &["--json"]);
        let found = problems(&outcome);
        if found != expected || outcome.code != code {
            wrong.push(format!("{name}: {} {found:?}, expected {code} {expected:?}", outcome.code));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn quick_finds_every_damage_but_that_of_h1_hashes() {
    let of_h1 = ["record with a wrong h1"];
    let mut wrong = Vec::new();
    for (name, damage, expected, _, _) in DAMAGES {
        let fixture = mirrored();
        damage(&fixture);
        let mut found = problems(&verify(&fixture, &["--quick", "--json"]));
        // An index that is wrong in both hashes is told once.
        found.dedup();
        let mut expected = expected.to_vec();
        expected.dedup();
        if found != expected && !of_h1.contains(&name) {
            wrong.push(format!("{name}: {found:?}, expected {expected:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn fix_repairs_only_by_fetching_or_reindexing() {
    let mut wrong = Vec::new();
    for (name, damage, expected, code, left) in DAMAGES {
        let fixture = mirrored();
        let healthy = digests(&fixture);
        damage(&fixture);
        let damaged = digests(&fixture);
        let outcome = verify(&fixture, &["--fix", "--json"]);
        let fixed = if left == Nothing { " fixed" } else { "" };
        let mut expected: Vec<String> = expected.iter().map(|it| format!("{it}{fixed}")).collect();
        let after = digests(&fixture);
        let (tree, code) = match left {
            Nothing => (&healthy, 0),
            All => (&damaged, code),
            These(problems, code) => {
                expected = problems.iter().map(|it| (*it).to_owned()).collect();
                (&after, code)
            }
        };
        let found = problems(&outcome);
        if found != expected || outcome.code != code {
            wrong.push(format!(
                "{name}: {} {found:?}, expected {code} {expected:?}\n{outcome}",
                outcome.code
            ));
        } else if digests(&fixture) != *tree {
            wrong.push(format!("{name}: the mirror is not as expected"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The files of the mirror and their digests, without the lock file. Records have the time.
fn digests(fixture: &Fixture) -> Vec<String> {
    let mut tree = tree::tree_with_digests(&fixture.cx.work_dir().join("mirror"));
    tree.retain(|line| !line.starts_with(".provender.lock"));
    for line in tree.iter_mut().filter(|line| line.contains("/records/")) {
        line.truncate(line.find(' ').unwrap_or(line.len()));
    }
    tree
}

#[test]
fn fix_rejects_a_republished_release() {
    let mut fixture = mirrored();
    let registry = crate::support::TestRegistry::new([ProviderSpec::new("acme/net")
        .payload_size(99)
        .version("1.0.0")
        .version("1.1.0")]);
    fixture.cx.config(&registry.host_block(HOST));
    fixture.registry = registry;
    write(&fixture, &archive("1.0.0", LINUX), "damaged");
    let damaged = packages(&fixture);
    let outcome = verify(&fixture, &["--fix", "--no-cache"]).expect_code(10);
    assert!(outcome.stderr.contains("the mirror's records have"), "{outcome}");
    assert_eq!(packages(&fixture), damaged);
}

#[test]
fn fix_does_not_fetch_what_only_the_mirror_names() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    write(&fixture, "index.json", r#"{"versions": {"1.0.0": {}}}"#);
    let name = archive("1.0.0", LINUX);
    write(&fixture, &name, "x");
    let document = format!(r#"{{"archives": {{"{LINUX}": {{"url": "{name}"}}}}}}"#);
    write(&fixture, "1.0.0.json", document);
    verify(&fixture, &["--fix"]).expect_code(10);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn fix_trusts_no_key_for_the_first_time() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    fs::remove_file(fixture.record("1.0.0", LINUX)).unwrap();
    let damaged = digests(&fixture);
    fixture.registry.clear_requests();
    let outcome = verify(&fixture, &["--fix", "--json"]);
    assert_eq!(problems(&outcome), ["unsigned 1.0.0 linux_amd64"], "{outcome}");
    assert_eq!(digests(&fixture), damaged);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
