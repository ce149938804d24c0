//! The formats that `docs/reference/support.md` promises, checked with the samples in `tests/stable`.

mod old_mirrors;
mod outline;
mod record;

use std::path::{Path, PathBuf};
use std::{env, fs};

use provender_configuration::lockfile::ModuleLock;
use provender_test_support::archive::archive_digest;
use provender_test_support::{Outcome, TestContext, tree};
use serde_json::Value;

use outline::outline;
use record::LOCK_FILES;

fn samples_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stable")
}

/// For each release and for the present code, a context whose working directory has a copy of its samples.
fn releases() -> Vec<TestContext> {
    let entries = fs::read_dir(samples_dir()).unwrap().map(|entry| entry.unwrap().path());

    let mut releases = Vec::new();
    for samples in entries.filter(|path| path.join("provender.hcl").is_file()) {
        let cx = TestContext::new();
        tree::copy(&samples, &cx.work_dir());
        releases.push(cx);
    }

    assert!(!releases.is_empty());
    releases
}

#[track_caller]
fn run_offline(cx: &TestContext, line: &str) -> Outcome {
    cx.run(line.split(' ').chain(["--offline"])).expect_code(0)
}

#[test]
fn samples_are_current() {
    let recorded = record::samples();
    let committed = samples_dir().join("current");
    let written = outline(recorded.path());

    // Keys and dates differ in each recording, so only another outline is worth saving.
    let may_update = env::var_os("PROVENDER_UPDATE").is_some_and(|value| value == "1");
    if may_update && written != outline(&committed) {
        if committed.exists() {
            fs::remove_dir_all(&committed).unwrap();
        }
        tree::copy(recorded.path(), &committed);
    }

    let expected = outline(&committed);
    assert!(
        written == expected,
        "a format has changed; see tests/stable/README.md\nadded: {:#?}\nremoved: {:#?}",
        &written - &expected,
        &expected - &written,
    );
}

#[test]
fn released_samples_are_frozen() {
    for (release, digest) in [
        ("0.1.0", "e42228bedd16946c1c68f4a6a2259a50f9c1f4c851d9590d87a0139fd5cccbbd"),
        ("0.1.0-3eefefcd", "0e6b81d808c516e997fff29e1c84e40ba376ff118937b1b61d572695f0af24a2"),
        ("0.1.0-e9ce27ce", "851ae205084dbc5fbf2be76267a596c5aa3f1e95af6a1301fb6b5ef934ee9396"),
    ] {
        let files = tree::tree_with_digests(&samples_dir().join(release)).join("\n");

        assert_eq!(archive_digest(files.as_bytes()), digest, "{release}");
    }
}

#[test]
fn released_lock_files_install_and_stay_unchanged() {
    for cx in releases() {
        let locks = LOCK_FILES.map(|name| cx.read(name));

        run_offline(&cx, "lock --check");
        run_offline(&cx, "install --locked --platform linux_amd64");
        run_offline(&cx, "verify --platform linux_amd64");

        assert_eq!(cx.read("root/.terraform/modules/vpc/main.tf"), "# vpc\n");
        assert_eq!(LOCK_FILES.map(|name| cx.read(name)), locks);
    }
}

#[test]
fn released_modules_give_the_same_entries() {
    for cx in releases() {
        let [name, _] = LOCK_FILES;
        let released = cx.read(name);
        fs::remove_file(cx.work_dir().join(name)).unwrap();

        run_offline(&cx, "lock --modules-only");

        assert_eq!(
            ModuleLock::parse(&cx.read(name)).unwrap(),
            ModuleLock::parse(&released).unwrap()
        );
    }
}

#[test]
fn released_mirrors_are_verified_and_updated() {
    for cx in releases() {
        // Earlier releases have written no public copy of the rules. The next writer adds it.
        let outcome = cx.run(["mirror", "verify", "--require-signature", "--offline"]);
        let lacks_only_rules = outcome.stdout.contains("it differs from the recorded rules")
            && outcome.stdout.contains(", 1 problem");
        assert!(outcome.code == 0 || lacks_only_rules, "{outcome}");

        cx.write("own/main.tf", "# new\n");
        run_offline(&cx, "publish tf.example.test/acme/own/any@2.0.0 own --mirror mirror");

        run_offline(&cx, "mirror verify --require-signature");
    }
}

#[test]
fn released_receipts_and_exports_are_read() {
    for cx in releases() {
        let delta = run_offline(&cx, "mirror export delta.tar --since receipt.json --json");
        assert_eq!(delta.result()["packages"], 0);

        let export: Value = serde_json::from_str(&cx.read("json/mirror-export.json")).unwrap();
        let digest = export["result"]["digest"].as_str().unwrap();
        run_offline(&cx, &format!("mirror import export.tar --digest {digest} --mirror inside"));
        run_offline(&cx, "install --locked --platform linux_amd64 --mirror inside");
    }
}

#[test]
fn keys_types_and_words_count_but_other_values_do_not() {
    let describe = |text: &str| {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("sample.json"), text).unwrap();
        outline(dir.path())
    };
    let sample = r#"[{"kind": "denied", "size": 17, "day": "2026-12-31"}]"#;

    for (from, to, is_same) in [
        ("17", "18", true),
        ("2026", "2027", true),
        ("17", "null", false),
        ("size", "bytes", false),
        ("denied", "blocked", false),
    ] {
        assert_eq!(describe(sample) == describe(&sample.replace(from, to)), is_same, "{to}");
    }
}
