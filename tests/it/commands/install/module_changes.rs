//! What `install` and `verify` do with files that plans and people write to installed modules.

use std::fs;

use crate::commands::module_fixture::{ModuleFixture, Repository};
use crate::support::{Outcome, tree};

/// The root module `a`, with the locked and installed calls `x` and `y` of one package.
fn installed() -> (ModuleFixture, Repository) {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", ""), ("env.txt", "shipped"), (".hidden", "")], "v1");

    fixture.root("a", [("x", &net.url), ("y", &net.url)]);
    run(&fixture, &["lock", "--modules-only"]).expect_code(0);
    fixture.install("a", []).expect_code(0);

    (fixture, net)
}

fn run(fixture: &ModuleFixture, arguments: &[&str]) -> Outcome {
    fixture.fixture.cx.run(["-C", "a"].iter().chain(arguments))
}

fn write(fixture: &ModuleFixture, path: &str, text: &str) {
    fs::write(fixture.installed("a", path), text).unwrap();
}

/// Replaces a directory below `a` with a copy, as a restored CI cache does.
fn restore(fixture: &ModuleFixture, path: &str) {
    let dir = fixture.fixture.cx.work_dir().join("a").join(path);
    let saved = tempfile::tempdir().unwrap();
    let saved = saved.path().join("saved");

    tree::copy(&dir, &saved);
    fs::remove_dir_all(&dir).unwrap();
    tree::copy(&saved, &dir);
}

#[test]
fn edit_stays_in_its_own_call_until_the_lock_entry_changes() {
    let (fixture, net) = installed();
    write(&fixture, "x/env.txt", "dev");

    for option in ["--locked", "--upgrade", "--no-cache"] {
        fixture.install("a", [option]).expect_code(0);
        assert_eq!(fixture.content("a", "x/env.txt"), "dev", "{option}");
        assert_eq!(fixture.content("a", "y/env.txt"), "shipped", "{option}");
    }

    net.commit([("env.txt", "newer")], "v2");
    run(&fixture, &["lock", "--modules-only", "--upgrade"]).expect_code(0);
    let outcome = fixture.install("a", []).expect_code(0);

    assert_eq!(fixture.content("a", "x/env.txt"), "newer");
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
}

#[test]
fn changed_directory_from_elsewhere_is_moved_aside() {
    let (mut fixture, _) = installed();
    let causes: [fn(&mut ModuleFixture); 3] = [
        |fixture| restore(fixture, ".terraform"),
        |fixture| restore(fixture, ".terraform/modules/x"),
        |fixture| {
            let other_home = fixture.fixture.cx.path("other-home");
            fixture.fixture.cx.env("HOME", other_home);
        },
    ];

    for (index, cause) in causes.into_iter().enumerate() {
        write(&fixture, "x/env.txt", "edited");
        cause(&mut fixture);

        let outcome = fixture.install("a", ["--locked"]).expect_code(0);

        let backup = format!("provender/changed/x/{}", index + 1);
        assert!(outcome.stderr.contains("changed `env.txt`"), "{outcome}");
        assert!(outcome.stderr.contains(&backup), "{outcome}");
        assert_eq!(fixture.content("a", &format!("../{backup}/env.txt")), "edited");
        assert_eq!(fixture.content("a", "x/env.txt"), "shipped");
    }
}

#[test]
fn added_files_stay_in_a_directory_from_elsewhere() {
    let (fixture, _) = installed();
    let added = ["x/fn.zip", "y/.build"];
    for path in added {
        write(&fixture, path, "built");
    }

    restore(&fixture, ".terraform");
    fixture.install("a", ["--offline", "--no-cache"]).expect_code(0);

    // Without the saved list of files, the package is fetched.
    fs::remove_dir_all(fixture.installed("a", "../provender")).unwrap();
    fixture.install("a", ["--no-cache"]).expect_code(0);

    assert_eq!(added.map(|path| fixture.content("a", path)), ["built"; 2]);
}

#[test]
fn forged_file_list_is_ignored() {
    let (fixture, _) = installed();
    fs::remove_file(fixture.installed("a", "x/main.tf")).unwrap();
    for list in fs::read_dir(fixture.installed("a", "../provender/files")).unwrap() {
        fs::write(list.unwrap().path(), "{}").unwrap();
    }

    let outcome = run(&fixture, &["verify"]).expect_code(10);

    assert!(outcome.stdout.contains("removed `main.tf`"), "{outcome}");
}

#[test]
fn hard_links_from_elsewhere_are_replaced() {
    let (fixture, _) = installed();
    restore(&fixture, ".terraform");
    let link = fixture.installed("a", "y/env.txt");
    fs::remove_file(&link).unwrap();
    fs::hard_link(fixture.installed("a", "x/env.txt"), link).unwrap();

    fixture.install("a", []).expect_code(0);

    write(&fixture, "x/env.txt", "dev");
    assert_eq!(fixture.content("a", "y/env.txt"), "shipped");
}

#[test]
fn verify_notes_added_files_and_fails_for_added_configuration() {
    let (fixture, _) = installed();
    write(&fixture, "y/fn.zip", "built");
    let outcome = run(&fixture, &["verify"]).expect_code(0);
    assert!(outcome.stderr.contains("added `fn.zip`"), "{outcome}");

    write(&fixture, "x/more.tofu.json", "{}");
    let outcome = run(&fixture, &["verify"]).expect_code(10);
    assert!(outcome.stdout.contains("added `more.tofu.json`"), "{outcome}");

    run(&fixture, &["verify", "--fix"]).expect_code(0);
    assert_eq!(fixture.content("a", "../provender/changed/x/1/more.tofu.json"), "{}");
    assert_eq!(fixture.content("a", "y/fn.zip"), "built");
}
