//! Promise 7: an export that was changed in transit is refused.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use provender_test_support::archive::zh;
use provender_test_support::exit_code;
use provender_test_support::fixtures::air_gap::{
    EXPORT_FILE, export_delta, import_delta, mirror_files, transfer, with_near_mirror,
};
use provender_test_support::fixtures::basic::{
    Fixture, with_compromised_registry, without_digests,
};
use provender_test_support::fixtures::export_file::{
    Members, edit_catalog, pack, read_export, unpack, write_export,
};
use provender_test_support::fixtures::names::{LINUX, NET};
use serde_json::{Value, json};

type Forgery = fn(&mut Members);

/// Edits the second release, so that an import would have stored the first one.
fn edit_release(members: &mut Members, edit: impl FnOnce(&mut Value)) {
    edit_catalog(members, |catalog| edit(&mut catalog["entries"][1]["contents"]["provider"]));
}

#[test]
fn changed_or_truncated_export_changes_nothing() {
    let fixture = with_near_mirror();
    let digest = export_delta(&fixture, "near", "far");
    let original = read_export(&fixture);

    let len = original.len();
    let flipped = [0, 600, len / 2, len - 1].map(|position| {
        let mut bytes = original.clone();
        bytes[position] ^= 1;
        bytes
    });
    let cut = [0, len / 2, len - 512].map(|end| original[..end].to_vec());

    for bytes in flipped.into_iter().chain(cut).chain([[&original[..], &[0]].concat()]) {
        write_export(&fixture, &bytes);
        import_delta(&fixture, &digest, "far")
            .expect_failure(exit_code::VERIFICATION, "has the digest");
        assert!(!fixture.cx.work_dir().join("far").exists());
    }

    assert_snapshot!(without_digests(&import_delta(&fixture, &digest, "far")), @"
    code: 10
    --- stdout
    --- stderr
    error: `update.tar` has the digest sha256:[DIGEST], not sha256:[DIGEST]

    hint: the file was damaged or changed, or the digest is that of another export
    ");
}

#[test]
fn script_must_pass_the_digest() {
    let fixture = with_near_mirror();
    export_delta(&fixture, "near", "far");
    assert_snapshot!(fixture.run(["mirror", "import", EXPORT_FILE, "--mirror", "far"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `--digest` is required without a terminal

    hint: pass the digest that `mirror export` printed with `--digest sha256:…`; carry it separately from the file
    ");
    assert_eq!(mirror_files(&fixture, "far"), [""; 0]);
}

#[cfg(target_os = "linux")]
#[test]
fn terminal_shows_the_digest_and_asks() {
    use provender_test_support::terminal::run_with_input;

    let fixture = with_near_mirror();
    let digest = export_delta(&fixture, "near", "far");
    for (answer, code) in
        [("", exit_code::VERIFICATION), ("no", exit_code::VERIFICATION), ("yes", 0)]
    {
        let command = fixture.cx.command(["mirror", "import", EXPORT_FILE, "--mirror", "far"]);
        let shown = run_with_input(command, answer).expect_code(code).stderr;

        assert!(shown.contains(&digest), "{shown}");
        assert_eq!(mirror_files(&fixture, "far").is_empty(), code != 0);
    }
}

/// If the user computes the digest from the forged file, the other checks must catch the forgery.
#[test]
fn forged_export_with_its_own_digest_changes_nothing() {
    let fixture = with_near_mirror();
    fixture.run(["mirror", "export", EXPORT_FILE, "--mirror", "near"]).expect_code(0);
    let original = unpack(&read_export(&fixture));

    let cases: [(&str, Forgery); 12] = [
        ("it ends too early", |members| drop(members.pop())),
        ("is damaged", |members| drop(members.remove(2))),
        ("is invalid", |members| members[2].1[45] ^= 1),
        ("is invalid", |members| members.insert(0, ("../outside".to_owned(), Vec::new()))),
        ("is not the name of a catalog", |members| {
            edit_catalog(members, |catalog| catalog["id"] = "providers/../../outside".into());
        }),
        ("does not have the key", |members| {
            edit_catalog(members, |catalog| catalog["keys"] = json!([]));
        }),
        ("does not have the key", |members| {
            edit_catalog(members, |catalog| catalog["keys"][0]["key_id"] = "A".repeat(16).into());
        }),
        ("does not have the key", |members| {
            let fingerprint = "A".repeat(40);
            edit_catalog(members, |catalog| catalog["keys"][0]["fingerprint"] = fingerprint.into());
        }),
        ("does not have the key", |members| {
            // The packages still claim to be signed.
            edit_release(members, |release| release["checksums"] = Value::Null);
        }),
        ("is not authentic", |members| {
            edit_release(members, |release| {
                let document = &mut release["checksums"]["document"];
                let bytes = STANDARD.decode(document.as_str().unwrap()).unwrap();
                *document = STANDARD.encode([&bytes[..], b"\n"].concat()).into();
            });
        }),
        ("the publisher lists SHA-256", |members| {
            let digest = zh(b"evil").replace("zh:", "");
            members.insert(1, (format!("packages/{digest}"), b"evil".to_vec()));
            edit_release(members, |release| {
                release["packages"][LINUX]["sha256"] = digest.into();
                release["packages"][LINUX]["size"] = 4.into();
            });
        }),
        ("but its catalog has `h1:", |members| {
            let h1 = format!("h1:{}", STANDARD.encode([0; 32]));
            edit_release(members, |release| release["packages"][LINUX]["h1"] = h1.into());
        }),
    ];

    for (message, forge) in cases {
        let mut members = original.clone();
        forge(&mut members);
        let digest = write_export(&fixture, &pack(&members));

        let outcome = import_delta(&fixture, &digest, "far");
        assert!(
            outcome.code == exit_code::VERIFICATION && outcome.stderr.contains(message),
            "{message}: {outcome}"
        );
        assert_eq!(mirror_files(&fixture, "far"), [""; 0], "{message}");
    }

    import_delta(&fixture, &write_export(&fixture, &pack(&original)), "far").expect_code(0);
}

#[test]
fn export_with_a_catalog_in_a_newer_format_changes_nothing() {
    let fixture = with_near_mirror();
    export_delta(&fixture, "near", "far");

    let mut members = unpack(&read_export(&fixture));
    edit_catalog(&mut members, |catalog| catalog["format"] = 99.into());
    let digest = write_export(&fixture, &pack(&members));

    import_delta(&fixture, &digest, "far")
        .expect_failure(exit_code::LOCAL, "`update.tar` needs a newer version of `provender`");
    assert_eq!(mirror_files(&fixture, "far"), [""; 0]);
}

#[test]
fn export_cannot_drop_the_signature_of_a_known_publisher() {
    let fixture = with_near_mirror();
    let older = format!("{NET}@1.0.0");
    fixture.run(["mirror", "--to", "far", "--platform", LINUX, &older]).expect_code(0);
    let before = mirror_files(&fixture, "far");

    fixture.run(["mirror", "export", EXPORT_FILE, "--mirror", "near"]).expect_code(0);
    let mut members = unpack(&read_export(&fixture));
    edit_release(&mut members, |release| {
        release["checksums"] = Value::Null;
        release["packages"][LINUX]["verdict"] = json!({ "kind": "checksum" });
    });

    let outcome = import_delta(&fixture, &write_export(&fixture, &pack(&members)), "far")
        .expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("must be signed"), "{outcome}");
    assert_eq!(mirror_files(&fixture, "far"), before);
}

#[test]
fn new_key_is_accepted_by_import_but_not_by_copy() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    let mirror = |version: &str| {
        let net = format!("{NET}@{version}");
        let arguments = ["mirror", "--to", "near", "--platform", LINUX, "--accept-new-keys", &net];
        fixture.run(arguments).expect_code(0);
    };

    mirror("1.0.0");
    transfer(&fixture, "near", "far");
    mirror("2.0.0");

    // The other machine has never seen the second key.
    let far = Fixture::with_providers([]);
    let path = |name: &str| fixture.cx.work_dir().join(name).to_str().unwrap().to_owned();
    let from = path("near");
    let to = path("far");

    let outcome = far
        .run(["mirror", "copy", "--from", &from, "--to", &to])
        .expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("--accept-new-keys"), "{outcome}");

    let outcome = transfer(&far, &from, &to);
    assert!(outcome.stderr.contains("accepting the new key `"), "{outcome}");
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}
