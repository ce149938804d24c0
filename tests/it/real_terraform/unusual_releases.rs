//! `provender` and `terraform` accept, refuse and lock unusual or broken releases the same way.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, current_platform, portable_provider,
};
use provender_test_support::{Outcome, ProviderSpec, Signing, TestRegistry, exit_code};

/// Installs `acme/odd` as released by `release` with both programs, and compares success and lock files.
fn assert_same_outcome(what: &str, release: ProviderSpec) -> Option<Outcome> {
    let registry = TestRegistry::new([release]);
    let fixture = RealToolFixture::with_registry(&registry)?;
    for dir in ["ours", "theirs"] {
        fixture.root(dir, &[(&format!("{HOST}/acme/odd"), "")]);
    }

    let ours = fixture.context.run(["-C", "ours", "install"]);
    let theirs = fixture.terraform("theirs", &["init", "-no-color"]);

    let report = format!("{what}\n{ours}\n{theirs}");
    assert_eq!(ours.code == 0, theirs.code == 0, "{report}");
    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"), "{report}");

    if ours.code == 0 {
        fixture.init("ours");
        assert_eq!(fixture.lock("ours"), fixture.lock("theirs"), "{report}");
    }
    Some(ours)
}

fn odd() -> ProviderSpec {
    portable_provider("acme/odd").version("1.0.0")
}

/// A change to SHA256SUMS before it is signed.
type Edit = fn(String) -> String;

const EDITS: [(&str, Edit); 12] = [
    ("manifest", |sums| format!("{sums}{:064}  terraform-provider-odd_1.0.0_manifest.json\n", 0)),
    ("other files first", |sums| format!("{:064}  anything\n{sums}", 7)),
    ("line ends of Windows", |sums| sums.replace('\n', "\r\n")),
    ("one blank", |sums| sums.replace("  ", " ")),
    ("upper case", |sums| format!("{sums}{}  anything\n", "AB".repeat(32))),
    ("no final line end", |sums| sums.trim_end().to_owned()),
    ("malformed line", |sums| sums + "short  anything\n"),
    ("one field", |sums| format!("{sums}{:064}\n", 0)),
    ("repeated", |sums| sums.repeat(2)),
    ("binary mode", |sums| sums.replace("  ", " *")),
    ("with directories", |sums| sums.replace("  ", "  ./")),
    ("empty", |_| String::new()),
];

#[test]
fn unusual_shasums_give_the_same_outcome() {
    for (what, edit) in EDITS {
        if assert_same_outcome(what, odd().edit_sums(edit)).is_none() {
            return;
        }
    }
}

#[test]
fn only_the_publishers_signature_is_accepted() {
    let kinds = [
        Signing::Publisher,
        Signing::NoKeys,
        Signing::OtherDocument,
        Signing::UntrustedKey,
        Signing::Armored,
        Signing::Garbage,
    ];

    for kind in kinds {
        let Some(outcome) = assert_same_outcome(&format!("{kind:?}"), odd().signing(kind)) else {
            return;
        };
        let expected = if kind == Signing::Publisher { 0 } else { exit_code::VERIFICATION };
        outcome.expect_code(expected);
    }
}

#[test]
fn unusual_contents_and_metadata_give_the_same_outcome() {
    let cases = [
        ("wrong checksum", odd().wrong_shasum()),
        ("tampered", odd().tampered()),
        ("no executable", odd().without_executable()),
        ("no zip", odd().archive(&current_platform(), "no zip")),
        ("protocol 4", odd().protocols(["4.0"])),
        ("protocol 6", odd().protocols(["6.0"])),
        ("protocol 7", odd().protocols(["7.0"])),
        ("protocols 5 and 6", odd().protocols(["5.1", "6.3"])),
        ("newest needs protocol 7", odd().version("1.1.0").protocols(["7.0"])),
        ("unlisted package", odd().version("1.1.0").unpublished(&current_platform())),
        ("newest lacks the platform", odd().version("1.1.0").platforms(["plan9_mips"])),
        ("listed without package", odd().only_listed("9.0.0")),
        ("never the unspecified version", portable_provider("acme/odd").version("0.0.0")),
        (
            "other name of the archive",
            odd().edit_download(|document| {
                document["filename"] = "renamed.zip".into();
            }),
        ),
        (
            "other platform",
            odd().edit_download(|document| {
                document["os"] = "plan9".into();
            }),
        ),
        (
            "no keys field",
            odd().edit_download(|document| {
                document["signing_keys"] = serde_json::Value::Null;
            }),
        ),
        (
            "no protocols",
            odd().edit_download(|document| {
                document["protocols"] = serde_json::json!([]);
            }),
        ),
        (
            "upper-case checksum",
            odd().edit_download(|document| {
                let upper = document["shasum"].as_str().unwrap_or_default().to_uppercase();
                document["shasum"] = upper.into();
            }),
        ),
    ];

    for (what, release) in cases {
        if assert_same_outcome(what, release).is_none() {
            return;
        }
    }
}
