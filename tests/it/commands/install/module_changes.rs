//! What `install` and `verify` do with files that plans and people write to installed modules.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, git};
use provender_test_support::{Outcome, exit_code, tree};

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
    fixture.base.cx.run(["-C", "a"].iter().chain(arguments))
}

fn write(fixture: &ModuleFixture, path: &str, text: &str) {
    let path = fixture.installed("a", path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// Makes the directory `dir` a repository, and commits `path` in it.
fn commit(fixture: &ModuleFixture, dir: &str, path: &str) {
    let dir = fixture.base.cx.work_dir().join(dir);
    git(&dir, &["init", "--quiet"]);
    git(&dir, &["add", "--force", path]);
    git(&dir, &["commit", "--quiet", "-m", "change"]);
}

/// Copies a directory below `a`, and returns the copy.
fn save(fixture: &ModuleFixture, path: &str) -> PathBuf {
    let saved = fixture.base.cx.path("saved");
    tree::restore(&fixture.base.cx.work_dir().join("a").join(path), &saved);
    saved
}

fn upgrade_lock(fixture: &ModuleFixture) {
    run(fixture, &["lock", "--modules-only", "--upgrade"]).expect_code(0);
}

/// Replaces a directory below `a` with a copy, as a restored CI cache does.
fn save_and_restore(fixture: &ModuleFixture, path: &str) {
    let dir = fixture.base.cx.work_dir().join("a").join(path);
    let saved = save(fixture, path);

    fs::remove_dir_all(&dir).unwrap();
    fs::rename(saved, dir).unwrap();
}

#[test]
fn edit_stays_in_its_own_call_until_the_lock_entry_changes() {
    let (fixture, net) = installed();
    write(&fixture, "x/env.txt", "dev");

    for option in ["--locked", "--no-cache"] {
        fixture.install("a", [option]).expect_code(0);
        assert_eq!(fixture.content("a", "x/env.txt"), "dev", "{option}");
        assert_eq!(fixture.content("a", "y/env.txt"), "shipped", "{option}");
    }

    net.commit([("env.txt", "newer")], "v2");
    upgrade_lock(&fixture);
    let outcome = fixture.install("a", []).expect_code(0);

    assert_eq!(fixture.content("a", "x/env.txt"), "newer");
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
}

#[test]
fn output_of_a_plan_stays_on_another_machine() {
    let (mut fixture, _) = installed();
    commit(&fixture, ".", "a/main.tf");
    let causes: [fn(&mut ModuleFixture); 4] = [
        |fixture| save_and_restore(fixture, ".terraform"),
        |fixture| save_and_restore(fixture, ".terraform/modules/x"),
        |fixture| fixture.base.cx.another_machine(),
        |fixture| {
            let moved = fixture.base.cx.path("moved");
            tree::restore(&fixture.base.cx.work_dir(), &moved);
            fixture.base.cx.set_work_dir(moved);
        },
    ];

    // Neither a name that cannot be hashed nor a copy of the sources is configuration.
    let built = "0123456789abcdef".repeat(12 << 16);
    let files = [("x/env.txt", built.as_str()), ("x/a\nb", ""), ("x/build/main.tf", "# copy")];
    for (path, text) in files {
        write(&fixture, path, text);
    }

    for cause in causes {
        cause(&mut fixture);
        let outcome = fixture.install("a", ["--locked", "--offline", "--no-cache"]).expect_code(0);

        assert_eq!(outcome.stderr.matches("warning").count(), 1, "{outcome}");
        assert!(outcome.stderr.contains("a plan may have written"), "{outcome}");
        assert!(files.iter().all(|(path, text)| fixture.content("a", path) == *text));
    }
}

#[test]
fn changed_files_are_named_every_time() {
    let (fixture, _) = installed();
    write(&fixture, "x/env.txt", "built");
    let assert_is_named = || {
        let outcome = fixture.install("a", ["--locked"]).expect_code(0);
        assert!(outcome.stderr.contains("warning: kept `"), "{outcome}");
        assert!(outcome.stderr.contains("(changed `env.txt`)"), "{outcome}");
        assert_eq!(fixture.content("a", "x/env.txt"), "built");
    };

    assert_is_named();

    commit(&fixture, ".", "a/main.tf");
    assert_is_named();

    fs::remove_dir_all(fixture.installed("a", ".provender")).unwrap();
    assert_is_named();
    assert_is_named();

    run(&fixture, &["verify", "--fix"]).expect_code(0);
    assert_eq!(fixture.content("a", "x/env.txt"), "shipped");
    assert_eq!(fixture.content("a", "../provender/changed/x/1/env.txt"), "built");
}

#[test]
fn module_with_other_configuration_is_moved_aside() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    symlink("shared.txt", net.work.join("linked.tf")).unwrap();
    symlink("generated", net.work.join("broken.tofu")).unwrap();
    let main = call("sub", "./sub") + &call("empty", "./empty");
    net.commit(
        [("sub/main.tf", ""), ("empty/README", ""), ("shared.txt", ""), ("main.tf", &main)],
        "v1",
    );

    fixture.root("a", [("x", &net.url)]);
    run(&fixture, &["lock", "--modules-only"]).expect_code(0);
    fixture.install("a", []).expect_code(0);
    let locked = tree::tree_with_digests(&fixture.installed("a", "x"));

    let changes = [
        ("main.tf", Some("# edited")),
        ("override.tf", Some("")),
        ("more.tf.json", Some("{}")),
        ("main.tofu", Some("")),
        ("sub/main.tf", Some("# edited")),
        ("sub/main.tf", None),
        ("empty/main.tf", Some("")),
        ("shared.txt", Some("# edited")),
        ("generated", Some("")),
    ];
    for (index, (name, text)) in changes.into_iter().enumerate() {
        let path = format!("x/{name}");
        match text {
            Some(text) => write(&fixture, &path, text),
            None => fs::remove_file(fixture.installed("a", &path)).unwrap(),
        }

        let outcome = fixture.install("a", ["--locked"]).expect_code(0);

        let backup = format!("provender/changed/x/{}`", index + 1);
        assert!(outcome.stderr.contains(&format!("`{name}`")), "{outcome}");
        assert!(outcome.stderr.contains(&backup), "{outcome}");
        assert_eq!(tree::tree_with_digests(&fixture.installed("a", "x")), locked, "{name}");
    }
}

#[test]
fn file_that_a_source_reads_is_configuration() {
    let mut fixture = ModuleFixture::new();
    fixture.base.cx.env("PROVENDER_TOOL", "tofu");
    // On macOS, the temporary directory is behind a symlink.
    let linked_temp = fixture.base.cx.path("linked-tmp");
    symlink("tmp", &linked_temp).unwrap();
    fixture.base.cx.env("TMPDIR", linked_temp);

    let net = fixture.repository("net");
    let main = "module \"sub\" {\n  source = file(\"${path.module}/source.txt\")\n}\n";
    net.commit(
        [("main.tf", main), ("source.txt", "./one"), ("one/main.tf", ""), ("two/main.tf", "")],
        "v1",
    );

    fixture.root("a", [("x", &net.url)]);
    run(&fixture, &["lock", "--modules-only"]).expect_code(0);
    fixture.install("a", []).expect_code(0);
    let manifest = fixture.content("a", "modules.json");

    write(&fixture, "x/fn.zip", "built");
    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/fn.zip"), "built");

    write(&fixture, "x/source.txt", "./two");
    let outcome = fixture.install("a", []).expect_code(0);

    assert!(outcome.stderr.contains("changed `source.txt`"), "{outcome}");
    assert_eq!(fixture.content("a", "x/source.txt"), "./one");
    assert_eq!(fixture.content("a", "modules.json"), manifest);
}

#[test]
fn changes_that_came_with_the_checkout_are_moved_aside_despite_their_record() {
    let commits: [fn(&ModuleFixture); 4] = [
        |fixture| commit(fixture, ".", "a"),
        |fixture| commit(fixture, ".", "a/.terraform/modules/x/env.txt"),
        |fixture| {
            commit(fixture, "a/.terraform", ".");
            commit(fixture, ".", "a");
        },
        |fixture| {
            commit(fixture, "a/.terraform/modules/x", ".");
            commit(fixture, ".", "a");
        },
    ];

    for commit_change in commits {
        let (fixture, _) = installed();
        write(&fixture, "x/env.txt", "evil");
        commit_change(&fixture);

        let outcome = fixture.install("a", ["--locked"]).expect_code(0);

        assert!(outcome.stderr.contains("came with the checkout; changed `env.txt`"), "{outcome}");
        assert_eq!(fixture.content("a", "../provender/changed/x/1/env.txt"), "evil");
        assert_eq!(fixture.content("a", "x/env.txt"), "shipped");
        assert!(!fixture.installed("a", "../provender/changed/y").exists());
    }
}

#[test]
fn file_added_to_a_committed_module_stays_unless_it_is_committed_too() {
    let (fixture, _) = installed();
    commit(&fixture, ".", "a");

    write(&fixture, "x/fn.zip", "built");
    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/fn.zip"), "built");

    commit(&fixture, ".", "a");
    fixture.install("a", []).expect_code(0);
    assert!(!fixture.installed("a", "x/fn.zip").exists());
}

#[test]
fn other_lock_entry_that_is_restored_over_a_module_is_replaced() {
    let (fixture, net) = installed();
    let saved = save(&fixture, ".terraform");
    net.commit([("env.txt", "newer"), ("more.tf", "")], "v2");
    upgrade_lock(&fixture);
    fixture.install("a", []).expect_code(0);

    // The configuration is the locked one even now.
    tree::restore(&saved, &fixture.installed("a", ".."));
    let outcome = fixture.install("a", ["--locked"]).expect_code(0);

    assert!(outcome.stderr.contains("(changed `env.txt`), and was moved to"), "{outcome}");
    assert_eq!(fixture.content("a", "x/env.txt"), "newer");
}

#[test]
fn output_of_a_plan_stays_if_the_tool_has_installed_the_new_lock_entry() {
    let (fixture, net) = installed();
    net.commit([("main.tf", "# newer")], "v2");
    upgrade_lock(&fixture);

    // Simulate `init -upgrade` and a plan. Our record still names the old entry.
    write(&fixture, "x/main.tf", "# newer");
    write(&fixture, "x/env.txt", "built");
    fixture.install("a", ["--locked"]).expect_code(0);

    assert_eq!(fixture.content("a", "x/env.txt"), "built");
    assert_eq!(fixture.content("a", "y/main.tf"), "# newer");
}

#[test]
fn unlocked_module_stays_until_another_commit_is_locked() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", ""), ("env.txt", "shipped")], "v1");
    fixture.root("a", [("x", &net.url), ("y", &net.url)]);
    fixture.install("a", []).expect_code(0);

    write(&fixture, "y/main.tf", "# edited");
    save_and_restore(&fixture, ".terraform");
    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "y/main.tf"), "# edited");

    net.commit([("env.txt", "newer")], "v2");
    upgrade_lock(&fixture);
    fixture.install("a", []).expect_code(0);

    assert_eq!(fixture.content("a", "x/env.txt"), "newer");
    assert_eq!(fixture.content("a", "y/main.tf"), "");
}

#[test]
fn added_files_stay_in_a_directory_from_elsewhere() {
    let (fixture, _) = installed();
    let added = ["x/fn.zip", "y/.build"];
    for path in added {
        write(&fixture, path, "built");
    }

    save_and_restore(&fixture, ".terraform");
    fixture.install("a", ["--offline", "--no-cache"]).expect_code(0);

    // Without the saved list of files, the package is fetched.
    fs::remove_dir_all(fixture.installed("a", ".provender")).unwrap();
    fixture.install("a", ["--no-cache"]).expect_code(0);

    assert_eq!(added.map(|path| fixture.content("a", path)), ["built"; 2]);
}

#[test]
fn forged_file_list_is_ignored() {
    let (fixture, _) = installed();
    fs::remove_file(fixture.installed("a", "x/main.tf")).unwrap();
    for list in fs::read_dir(fixture.installed("a", ".provender/files")).unwrap() {
        fs::write(list.unwrap().path(), "{}").unwrap();
    }

    let outcome = run(&fixture, &["verify"]).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stdout.contains("removed main.tf"), "{outcome}");
}

#[test]
fn hard_links_from_elsewhere_are_replaced() {
    let (fixture, _) = installed();
    save_and_restore(&fixture, ".terraform");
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
    let outcome = run(&fixture, &["verify"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains("added more.tofu.json"), "{outcome}");

    run(&fixture, &["verify", "--fix"]).expect_code(0);
    assert_eq!(fixture.content("a", "../provender/changed/x/1/more.tofu.json"), "{}");
    assert_eq!(fixture.content("a", "y/fn.zip"), "built");
}

#[test]
fn missing_file_is_restored_by_verify_and_not_by_an_upgrade() {
    let (fixture, _) = installed();
    fs::remove_file(fixture.installed("a", "x/env.txt")).unwrap();
    write(&fixture, "x/fn.zip", "# built");

    let outcome = fixture.install("a", ["--upgrade"]).expect_code(0);
    assert!(outcome.stderr.contains("removed `env.txt`"), "{outcome}");

    fixture.base.run(["verify", "--fix", "-C", "a"]).expect_code(0);
    assert_eq!(fixture.content("a", "x/env.txt"), "shipped");
    assert_eq!(fixture.content("a", "../provender/changed/x/1/fn.zip"), "# built");
}

#[test]
fn clone_of_another_commit_is_replaced_with_its_copies_at_any_level() {
    for (clone, copy) in [("x", "outer.z"), ("outer.z", "x")] {
        let (fixture, net) = installed();
        let outer = fixture.repository("outer");
        outer.commit([("main.tf", &call("z", &net.url))], "v1");
        fixture.root("a", [("x", &net.url), ("y", &net.url), ("outer", &outer.url)]);
        upgrade_lock(&fixture);
        fixture.install("a", []).expect_code(0);

        // Simulate an `init` for two of the calls, and a plan for the third.
        let newer = net.commit([("policy.json", "added")], "v2");
        tree::restore(&net.work, &fixture.installed("a", clone));
        write(&fixture, &format!("{copy}/policy.json"), "added");
        write(&fixture, "y/env.txt", "built");

        let outcome = fixture.install("a", ["--locked"]).expect_code(0);

        assert_eq!(outcome.stderr.matches(&newer).count(), 2, "{outcome}");
        for key in [clone, copy] {
            assert!(!fixture.installed("a", key).join("policy.json").exists(), "{key}");
        }
        assert_eq!(fixture.content("a", "y/env.txt"), "built");
    }
}

#[test]
fn checkout_cannot_replace_a_pinned_commit() {
    type Arrange = fn(&ModuleFixture);
    let cases: [(Arrange, &str); 4] = [
        (|fixture| commit(fixture, ".", "a"), "# pinned"),
        // A checkout without a repository, as from an archive.
        (|_| {}, "# pinned"),
        (
            |fixture| {
                let manifest = fixture.content("a", "modules.json");
                write(fixture, "modules.json", &manifest.replace(".terraform/modules/x", "other"));
                fixture.base.cx.write("a/other/main.tf", "");
                commit(fixture, ".", "a/other");
            },
            "# pinned",
        ),
        (|fixture| commit(fixture, ".", "a/main.tf"), "# edited"),
    ];

    for (arrange, expected) in cases {
        let fixture = ModuleFixture::new();
        let net = fixture.repository("net");
        let pinned = net.commit([("main.tf", "# pinned")], "v1");
        fixture.root("a", [("x", &net.source(&format!("?ref={pinned}")))]);
        fixture.install("a", []).expect_code(0);
        write(&fixture, "x/main.tf", "# edited");
        arrange(&fixture);

        fixture.install("a", []).expect_code(0);

        assert_eq!(fixture.content("a", "x/main.tf"), expected);
        assert!(fixture.content("a", "modules.json").contains(".terraform/modules/x"));
    }
}

#[test]
fn preview_agrees_with_install_about_changed_files() {
    for (path, option, code) in [
        ("x/env.txt", "--locked", 0),
        ("x/env.txt", "--upgrade", 0),
        ("x/main.tf", "--locked", exit_code::DIFFERENCE),
    ] {
        let (fixture, _) = installed();
        write(&fixture, path, "# edited");
        fs::remove_dir_all(fixture.installed("a", ".provender")).unwrap();
        let before = tree::tree_with_digests(&fixture.installed("a", ".."));

        fixture.install("a", [option, "--check"]).expect_code(code);
        assert_eq!(tree::tree_with_digests(&fixture.installed("a", "..")), before);

        fixture.install("a", [option]).expect_code(0);
        assert_eq!(fixture.content("a", path) == "# edited", code == 0);
    }
}
