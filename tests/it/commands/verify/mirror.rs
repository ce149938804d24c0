//! `verify --mirror DIR`: a healthy mirror gives no finding, and every damage is found, named and told by the exit code.

use std::fs;
use std::path::PathBuf;

use Left::{All, Nothing, These};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use serde_json::Value;

use crate::commands::scene::{HOST, LINUX, Scene, packages};
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, tree};

const NET: &str = "registry.example.test/acme/net";

const OTHER: &str = "darwin_arm64";

/// A mirror of two versions for two platforms.
fn mirrored() -> Scene {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let scene = Scene::of([net]);
    scene.mirror(["--all-versions", "--platform", OTHER, NET]).expect_code(0);
    scene
}

/// A file of the provider in the mirror.
fn file(scene: &Scene, name: &str) -> PathBuf {
    scene.mirrored("net").join(name)
}

fn archive(version: &str, platform: &str) -> String {
    format!("terraform-provider-net_{version}_{platform}.zip")
}

fn sums(version: &str) -> String {
    format!("terraform-provider-net_{version}_SHA256SUMS")
}

/// Changes the records of 1.0.0.
fn edit_records(scene: &Scene, change: impl Fn(&mut Value)) {
    for platform in [LINUX, OTHER] {
        scene.edit_record("1.0.0", platform, &change);
    }
}

fn edit(scene: &Scene, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
    let path = file(scene, name);
    let mut bytes = fs::read(&path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn edit_json(scene: &Scene, name: &str, change: impl FnOnce(&mut Value)) {
    let mut document = scene.mirror_json(name);
    change(&mut document);
    fs::write(file(scene, name), format!("{document:#}")).unwrap();
}

fn write(scene: &Scene, name: &str, content: impl AsRef<[u8]>) {
    scene.cx.write(&format!("mirror/{HOST}/acme/net/{name}"), content);
}

fn remove(scene: &Scene, name: &str) {
    fs::remove_file(file(scene, name)).unwrap();
}

fn copy(scene: &Scene, from: &str, to: &str) {
    fs::copy(file(scene, from), file(scene, to)).unwrap();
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

fn verify(scene: &Scene, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    scene.cx.run(usual.iter().chain(more))
}

#[test]
fn healthy_mirror_gives_no_finding() {
    let scene = mirrored();
    let before = tree::tree_with_digests(&scene.cx.work());
    scene.registry.clear_requests();
    for more in [&[][..], &["--quick"], &["--require-signature"], &["--expired-keys", "reject"]] {
        insta::allow_duplicates! {
            assert_snapshot!(verify(&scene, more), @"
            code: 0
            --- stdout
            verified 4 packages (5.5 KiB, 4 signed), no problems
            --- stderr
            ");
        }
    }
    assert_eq!(tree::tree_with_digests(&scene.cx.work()), before);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn problems_as_json_have_what_the_manual_says() {
    let scene = mirrored();
    remove(&scene, &archive("1.0.0", LINUX));
    let document = verify(&scene, &["--json"]).json();
    let path = file(&scene, &archive("1.0.0", LINUX));
    let finding = serde_json::json!({
        "kind": "missing", "address": NET, "version": "1.0.0", "platform": LINUX,
        "path": path.display().to_string().replace(&scene.cx.path("").display().to_string(), "[TEMP]/"),
        "got": null, "expected": null, "explanation": "there is a record of it", "exit_code": 11, "fixed": false,
    });
    assert_eq!(document["findings"], serde_json::json!([finding]));
    assert_eq!(document["summary"]["verified"], 3);
    assert_eq!(document["error"]["kind"], "difference");
    assert_eq!(document["packages"][0]["action"], "verified");
    assert_eq!(document["packages"][0]["verdict"], "signed");
}

#[test]
fn what_is_not_proved_is_not_told_as_signed() {
    let verdicts = |scene: &Scene| -> Vec<Value> {
        let document = verify(scene, &["--json"]).json();
        let packages = document["packages"].as_array().unwrap().iter();
        packages.map(|it| it["verdict"].clone()).collect()
    };
    let [signed, unknown] = [Value::from("signed"), Value::Null];
    let scene = mirrored();
    edit(&scene, &archive("1.0.0", LINUX), |bytes| bytes[40] ^= 1);
    let others = [signed.clone(), signed.clone()];
    let of = |first: &Value, second: &Value| {
        let both = [first.clone(), second.clone()];
        [both, others.clone()].concat()
    };
    assert_eq!(verdicts(&scene), of(&signed, &unknown));
    let scene = mirrored();
    edit_records(&scene, |record| {
        record["release"]["signature"] = STANDARD.encode("garbage").into();
    });
    assert_eq!(verdicts(&scene), of(&unknown, &unknown));
    // An index proves nothing and takes nothing away.
    let scene = mirrored();
    copy_hashes(&scene);
    assert_eq!(verdicts(&scene), of(&signed, &signed));
}

#[test]
fn archive_without_a_record_is_as_good_as_the_signed_document_that_lists_it() {
    let scene = mirrored();
    fs::remove_file(scene.record("1.0.0", LINUX)).unwrap();
    let outcome = verify(&scene, &["--require-signature", "--json"]).expect_code(11);
    assert_eq!(problems(&outcome), [format!("missing 1.0.0 {LINUX}")]);
    // Nothing is left that lists it.
    fs::remove_file(scene.record("1.0.0", OTHER)).unwrap();
    let outcome = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&outcome), [OTHER, LINUX].map(|it| format!("unsigned 1.0.0 {it}")));
    assert_eq!(outcome.json()["packages"][1]["verdict"], Value::Null);
}

#[test]
fn directory_with_nothing_of_a_mirror_is_none() {
    let scene = mirrored();
    scene.cx.write("empty/.git/config", "");
    scene.cx.write("other/notes.txt", "");
    for dir in ["empty", "other"] {
        let outcome = scene.cx.run(["verify", "--mirror", dir, "--fix"]);
        let words = format!("place/{dir}` is not a mirror");
        assert!(outcome.stderr.contains(&words), "{outcome}");
        assert_eq!((outcome.code, outcome.stdout.as_str()), (1, ""), "{outcome}");
    }
    for part in ["", "/acme", "/acme/net"] {
        let dir = format!("mirror/{HOST}{part}");
        let outcome = scene.cx.run(["verify", "--mirror", &dir]).expect_code(1);
        let words = "hint: it seems to be part of the mirror `[TEMP]/place/mirror`";
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
}

#[test]
fn empty_text_is_no_mirror() {
    let scene = Scene::usual();
    for arguments in [
        &["verify", "--mirror", ""][..],
        &["lock", "--from", ""],
        &["mirror", "--to", "mirror", "--from", "", NET],
    ] {
        scene.cx.run(arguments).expect_code(2);
    }
}

#[test]
fn version_with_upper_case_letters_needs_its_unpacked_files() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("3.0.0-RC2")]);
    let exact = format!("{NET}@3.0.0-RC2");
    scene.mirror([exact.as_str()]).expect_code(0);
    let (healthy, unpacked) = (digests(&scene), file(&scene, "3.0.0-RC2/linux_amd64"));
    fs::remove_dir_all(&unpacked).unwrap();
    let found = problems(&verify(&scene, &["--json"]));
    assert_eq!(found, ["missing 3.0.0-RC2 linux_amd64"]);
    verify(&scene, &["--fix"]).expect_code(0);
    assert_eq!(digests(&scene), healthy);
    write(&scene, "3.0.0-RC2/linux_amd64/more", "evil");
    let found = problems(&verify(&scene, &["--quick", "--json"]));
    assert_eq!(found, ["mismatch 3.0.0-RC2 linux_amd64"]);
    verify(&scene, &["--fix"]).expect_code(0);
    assert_eq!(digests(&scene), healthy);
}

#[test]
fn file_too_many_takes_no_package_out_of_the_count() {
    let scene = mirrored();
    write(&scene, "notes.txt", "");
    write(&scene, ".terraform-provider-net_1.0.0_linux_amd64.zip", "poison");
    let document = verify(&scene, &["--json"]).json();
    assert_eq!(document["summary"]["verified"], 4);
}

#[cfg(unix)]
#[test]
fn document_that_cannot_be_read_hides_no_other_problem() {
    let scene = mirrored();
    let (record, place) = (scene.record("1.0.0", LINUX), scene.cx.path("elsewhere"));
    fs::rename(&record, &place).unwrap();
    std::os::unix::fs::symlink(place, record).unwrap();
    write(&scene, &archive("1.1.0", LINUX), "damaged");
    let outcome = verify(&scene, &["--json"]).expect_code(10);
    let expected = ["stray - -", "missing 1.0.0 linux_amd64", "mismatch 1.1.0 linux_amd64"];
    assert_eq!(problems(&outcome), expected);
    let document = outcome.json();
    assert_eq!(document["summary"]["verified"], 2, "{outcome}");
    assert_eq!(document["packages"][1]["action"], "failed");
    assert_eq!(document["packages"][1]["verdict"], Value::Null);
}

/// Takes all rights to a file or directory away; `false` for a user who can read everything.
#[cfg(unix)]
fn forbid(path: &std::path::Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(path, fs::Permissions::from_mode(0o0)).unwrap();
    fs::read_dir(path).is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied)
        || fs::read(path).is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied)
}

#[cfg(unix)]
#[test]
fn directory_that_cannot_be_read_hides_no_other_problem() {
    use std::os::unix::fs::PermissionsExt;
    let scene = mirrored();
    let dir = scene.mirrored("other");
    fs::create_dir(&dir).unwrap();
    write(&scene, &archive("1.1.0", LINUX), "damaged");
    if forbid(&dir) {
        let outcome = verify(&scene, &["--json"]).expect_code(10);
        assert_eq!(problems(&outcome), ["mismatch 1.1.0 linux_amd64"]);
    }
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).unwrap();
}

#[cfg(unix)]
#[test]
fn archive_that_cannot_be_read_is_not_verified() {
    let scene = mirrored();
    let path = file(&scene, &archive("1.0.0", LINUX));
    if forbid(&path) {
        let outcome = verify(&scene, &["--json"]).expect_code(1);
        let document = outcome.json();
        assert_eq!(document["summary"]["verified"], 3, "{outcome}");
        assert_eq!(document["packages"][1]["action"], "failed");
        assert_eq!(document["packages"][1]["verdict"], Value::Null);
    }
}

#[test]
fn fix_tells_what_it_leaves() {
    let scene = mirrored();
    fs::write(scene.record("1.0.0", LINUX), "{ mine").unwrap();
    let outcome = verify(&scene, &["--fix"]).expect_code(11);
    assert!(outcome.stdout.contains("`--fix` never changes records"), "{outcome}");
    assert!(!outcome.stderr.contains("hint"), "{outcome}");
    let scene = mirrored();
    remove(&scene, &archive("1.0.0", LINUX));
    let hint = "run with `--fix`";
    let outcome = verify(&scene, &[]).expect_code(11);
    assert!(outcome.stderr.contains(hint), "{outcome}");
    let outcome = verify(&scene, &["--fix", "--offline", "--no-cache"]);
    assert!(outcome.stdout.contains("missing"), "{outcome}");
    assert!(!outcome.stderr.contains(hint), "{outcome}");
}

/// What is left of a damage after `--fix`.
#[derive(Clone, Copy, PartialEq)]
enum Left {
    /// Nothing: the mirror is what it was before.
    Nothing,
    /// All of it, as it takes a decision.
    All,
    /// These problems, with this exit code.
    These(&'static [&'static str], i32),
}

/// A damage: its name, what does it, the problems expected, the exit code, and what `--fix` leaves.
type Damage = (&'static str, fn(&Scene), &'static [&'static str], i32, Left);

const DAMAGES: [Damage; 52] = [
    (
        "bit flipped in an archive",
        |scene| edit(scene, &archive("1.0.0", LINUX), |bytes| bytes[40] ^= 1),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive cut short",
        |scene| edit(scene, &archive("1.0.0", LINUX), |bytes| bytes.truncate(100)),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive of another platform in its place",
        |scene| copy(scene, &archive("1.0.0", OTHER), &archive("1.0.0", LINUX)),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive gone",
        |scene| remove(scene, &archive("1.0.0", LINUX)),
        &["missing 1.0.0 linux_amd64"],
        11,
        Nothing,
    ),
    (
        "archive that nothing names",
        |scene| {
            copy(scene, &archive("1.0.0", LINUX), &archive("1.0.0", "plan9_386"));
        },
        &["stray 1.0.0 plan9_386"],
        11,
        All,
    ),
    (
        "archive of a version that nothing names",
        |scene| copy(scene, &archive("1.0.0", LINUX), &archive("9.0.0", LINUX)),
        &["stray 9.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "archive under a name that only the tools understand",
        |scene| {
            copy(scene, &archive("1.0.0", LINUX), "terraform-provider-net_1.0.0_linux_amd64_x.zip");
        },
        &["stray 1.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "prerelease packed under a name that the tools lower-case",
        |scene| {
            copy(scene, &archive("1.0.0", LINUX), &archive("1.2.0-Beta1", LINUX));
        },
        &["stray 1.2.0-Beta1 linux_amd64"],
        11,
        All,
    ),
    (
        "dot-file of terraform",
        |scene| {
            write(scene, ".terraform-provider-net_1.0.0_linux_amd64.zip", "poison");
        },
        &["leftover - -"],
        11,
        Nothing,
    ),
    ("foreign file", |scene| write(scene, "notes.txt", ""), &["stray - -"], 11, All),
    (
        "signature of a version that is not there",
        |scene| write(scene, &(sums("9.0.0") + ".sig"), "<html>"),
        &["wrong-index 9.0.0 -"],
        10,
        Nothing,
    ),
    (
        "foreign file at the top",
        |scene| _ = scene.cx.write("mirror/notes.txt", ""),
        &["stray - -"],
        11,
        All,
    ),
    (
        "unpacked files that hide the archive",
        |scene| {
            write(scene, "1.0.0/linux_amd64/terraform-provider-net_v1.0.0", "evil");
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        These(&["mismatch 1.0.0 linux_amd64 fixed"], 0),
    ),
    (
        "the package a second time under a version that means the same",
        |scene| {
            let name = format!("terraform-provider-net_1.0_{LINUX}.zip");
            copy(scene, &archive("1.0.0", LINUX), &name);
        },
        &["stray 1.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "another package under a version that means the same",
        |scene| {
            let name = format!("terraform-provider-net_1.0_{LINUX}.zip");
            copy(scene, &archive("1.1.0", LINUX), &name);
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        All,
    ),
    (
        "unpacked files under a version that means the same",
        |scene| write(scene, "1.0/linux_amd64/terraform-provider-net", "evil"),
        &["mismatch 1.0.0 linux_amd64"],
        10,
        These(&["mismatch 1.0.0 linux_amd64"], 10),
    ),
    (
        "package under a host name that means the same",
        |scene| {
            let bytes = fs::read(file(scene, &archive("1.1.0", LINUX))).unwrap();
            let dir = "mirror/Registry.example.test/acme/net";
            let name = archive("1.0.0", LINUX);
            scene.cx.write(&format!("{dir}/{name}"), bytes);
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        All,
    ),
    (
        "unpacked files that nothing vouches for",
        |scene| {
            write(scene, "3.0.0/linux_amd64/terraform-provider-net_v3.0.0", "evil");
        },
        &["stray 3.0.0 linux_amd64"],
        11,
        All,
    ),
    (
        "signature damaged",
        |scene| {
            edit_records(scene, |record| {
                record["release"]["signature"] = STANDARD.encode("garbage").into();
            });
        },
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signature of another version",
        |scene| copy_release(scene, &["signature"]),
        &["bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signature gone",
        |scene| edit_records(scene, |record| record["release"]["signature"] = "".into()),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed document gone",
        |scene| edit_records(scene, |record| record["release"]["shasums"] = "".into()),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed document and signature of another version",
        |scene| {
            let other = scene.release("1.1.0");
            edit_records(scene, |record| record["release"] = other.clone());
        },
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "signed anew by a stranger",
        |scene| sign_by_stranger(scene, "unchanged"),
        &["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"],
        10,
        These(&["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"], 10),
    ),
    (
        "signed anew by a stranger who edits the verdict, too",
        |scene| sign_by_stranger(scene, Signer::stranger().key_id()),
        &["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"],
        10,
        These(&["changed-key 1.0.0 darwin_arm64", "changed-key 1.0.0 linux_amd64"], 10),
    ),
    (
        "record gone",
        |scene| fs::remove_file(scene.record("1.0.0", LINUX)).unwrap(),
        &["missing 1.0.0 linux_amd64"],
        11,
        Nothing,
    ),
    (
        "all records of a version gone",
        |scene| {
            for platform in [LINUX, OTHER] {
                fs::remove_file(scene.record("1.0.0", platform)).unwrap();
            }
        },
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "record no JSON",
        |scene| fs::write(scene.record("1.0.0", LINUX), "{ mine").unwrap(),
        &["unreadable 1.0.0 -"],
        11,
        All,
    ),
    (
        "record of another archive",
        |scene| {
            let other = fs::read(scene.record("1.1.0", LINUX)).unwrap();
            fs::write(scene.record("1.0.0", LINUX), other).unwrap();
        },
        &["unreadable 1.0.0 -"],
        11,
        All,
    ),
    (
        "page beside the records",
        |scene| write(scene, "records/x.html", "<p>"),
        &["stray - -"],
        11,
        All,
    ),
    (
        "verdict changed to one without a signature, and the signature gone",
        |scene| {
            edit_records(scene, |record| {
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
        |scene| downgrade(scene, false),
        &["bad-signature 1.0.0 darwin_arm64", "bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "version passed off as one of a mirror without signatures",
        |scene| downgrade(scene, true),
        &["unsigned 1.0.0 darwin_arm64", "unsigned 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "record with a wrong h1",
        |scene| scene.edit_record("1.0.0", LINUX, |record| record["h1"] = "h1:x".into()),
        &["wrong-index 1.0.0 -", "mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive and record replaced",
        |scene| {
            copy(scene, &archive("1.0.0", OTHER), &archive("1.0.0", LINUX));
            let other = scene.record("1.0.0", OTHER);
            let name = other.file_name().unwrap().to_str().unwrap().replace(OTHER, LINUX);
            fs::remove_file(scene.record("1.0.0", LINUX)).unwrap();
            fs::copy(&other, other.with_file_name(name)).unwrap();
        },
        &["bad-signature 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "archive and index replaced, and its record gone",
        |scene| {
            copy(scene, &archive("1.1.0", LINUX), &archive("1.0.0", LINUX));
            copy_hashes(scene);
            fs::remove_file(scene.record("1.0.0", LINUX)).unwrap();
        },
        &["mismatch 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "version document without an archive",
        |scene| write(scene, "8.0.0.json", "{\n  \"archives\": {}\n}"),
        &["wrong-index 8.0.0 -"],
        10,
        Nothing,
    ),
    ("index gone", |scene| remove(scene, "index.json"), &["wrong-index - -"], 10, Nothing),
    (
        "index no JSON",
        |scene| write(scene, "index.json", "{ mine"),
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    ("registry's list gone", |scene| remove(scene, "versions"), &["wrong-index - -"], 10, Nothing),
    (
        "registry's answer edited",
        |scene| edit(scene, "1.0.0/download/linux/amd64", |bytes| bytes.push(b' ')),
        &["wrong-index 1.0.0 linux_amd64"],
        10,
        Nothing,
    ),
    (
        "registry's answer for a package that does not exist",
        |scene| write(scene, "1.0.0/download/linux/riscv64", "{}"),
        &["wrong-index 1.0.0 linux_riscv64"],
        10,
        Nothing,
    ),
    (
        "published checksums edited",
        |scene| edit(scene, &sums("1.0.0"), |bytes| bytes.push(b'\n')),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "published signature gone",
        |scene| remove(scene, &(sums("1.0.0") + ".sig")),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document with text after its end",
        |scene| edit(scene, "1.0.0.json", |bytes| bytes.extend_from_slice(b"{}")),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document of a version gone",
        |scene| remove(scene, "1.0.0.json"),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "document with the hashes of another version",
        |scene| copy_hashes(scene),
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
    (
        "index with a second list that other programs add to the first",
        |scene| {
            edit(scene, "index.json", |bytes| {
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
        |scene| {
            edit_json(scene, "index.json", |json| {
                json["versions"]["7.0.0"] = serde_json::json!({});
            });
        },
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "index that lacks a version",
        |scene| {
            edit_json(scene, "index.json", |json| {
                json["versions"].as_object_mut().unwrap().remove("1.0.0");
            });
        },
        &["wrong-index - -"],
        10,
        Nothing,
    ),
    (
        "document that lacks a platform, and has one too many",
        |scene| {
            edit_json(scene, "1.0.0.json", |json| {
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
        |scene| {
            edit_json(scene, "1.0.0.json", |json| {
                json["archives"][LINUX]["url"] = Value::from("https://evil.example/x.zip");
            });
        },
        &["wrong-index 1.0.0 -"],
        10,
        Nothing,
    ),
];

/// Replaces keys, signature and what the verdict says of the key.
fn sign_by_stranger(scene: &Scene, key_in_verdict: &str) {
    let stranger = Signer::stranger();
    let signature = stranger.sign(&fs::read(file(scene, &sums("1.0.0"))).unwrap());
    edit_records(scene, |record| {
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
fn downgrade(scene: &Scene, hides_origin: bool) {
    edit_records(scene, |record| {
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
fn copy_release(scene: &Scene, parts: &[&str]) {
    let other = scene.release("1.1.0");
    scene.edit_record("1.0.0", LINUX, |record| {
        for part in parts {
            record["release"][*part] = other[*part].clone();
        }
    });
}

/// Gives an archive the hashes of the same platform in another version, as OpenTofu does.
fn copy_hashes(scene: &Scene) {
    let other = scene.mirror_json("1.1.0.json");
    edit_json(scene, "1.0.0.json", |json| {
        json["archives"][LINUX]["hashes"] = other["archives"][LINUX]["hashes"].clone();
    });
}

#[test]
fn every_damage_of_a_mirror_is_found_and_named() {
    let mut wrong = Vec::new();
    for (name, damage, expected, code, _) in DAMAGES {
        let scene = mirrored();
        damage(&scene);
        let outcome = verify(&scene, &["--json"]);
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
        let scene = mirrored();
        damage(&scene);
        let mut found = problems(&verify(&scene, &["--quick", "--json"]));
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
fn fix_mends_what_a_fetch_or_an_index_mends_and_nothing_else() {
    let mut wrong = Vec::new();
    for (name, damage, expected, code, left) in DAMAGES {
        let scene = mirrored();
        let healthy = digests(&scene);
        damage(&scene);
        let damaged = digests(&scene);
        let outcome = verify(&scene, &["--fix", "--json"]);
        let fixed = if left == Nothing { " fixed" } else { "" };
        let mut expected: Vec<String> = expected.iter().map(|it| format!("{it}{fixed}")).collect();
        let after = digests(&scene);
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
        } else if digests(&scene) != *tree {
            wrong.push(format!("{name}: the mirror is not as expected"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The files of the mirror and their digests, without the lock file. Records have the time.
fn digests(scene: &Scene) -> Vec<String> {
    let mut tree = tree::tree_with_digests(&scene.cx.work().join("mirror"));
    tree.retain(|line| !line.starts_with(".provender.lock"));
    for line in tree.iter_mut().filter(|line| line.contains("/records/")) {
        line.truncate(line.find(' ').unwrap_or(line.len()));
    }
    tree
}

#[test]
fn fix_does_not_take_a_release_that_was_made_anew() {
    let mut scene = mirrored();
    let registry = crate::support::TestRegistry::of([ProviderSpec::new("acme/net")
        .payload_size(99)
        .version("1.0.0")
        .version("1.1.0")]);
    scene.cx.config(&registry.host_block(HOST));
    scene.registry = registry;
    write(&scene, &archive("1.0.0", LINUX), "damaged");
    let damaged = packages(&scene);
    let outcome = verify(&scene, &["--fix", "--no-cache"]).expect_code(10);
    assert!(outcome.stderr.contains("the mirror's records have"), "{outcome}");
    assert_eq!(packages(&scene), damaged);
}

#[test]
fn fix_does_not_fetch_what_only_the_mirror_names() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    write(&scene, "index.json", r#"{"versions": {"1.0.0": {}}}"#);
    let name = archive("1.0.0", LINUX);
    write(&scene, &name, "x");
    let document = format!(r#"{{"archives": {{"{LINUX}": {{"url": "{name}"}}}}}}"#);
    write(&scene, "1.0.0.json", document);
    verify(&scene, &["--fix"]).expect_code(10);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn fix_trusts_no_key_for_the_first_time() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.mirror([NET]).expect_code(0);
    fs::remove_file(scene.record("1.0.0", LINUX)).unwrap();
    let damaged = digests(&scene);
    scene.registry.clear_requests();
    let outcome = verify(&scene, &["--fix", "--json"]);
    assert_eq!(problems(&outcome), ["unsigned 1.0.0 linux_amd64"], "{outcome}");
    assert_eq!(digests(&scene), damaged);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}
