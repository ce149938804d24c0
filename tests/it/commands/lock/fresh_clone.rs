//! A checkout with leftovers gives the same root modules and versions as a fresh clone, or says so.

use std::fs;

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::terragrunt::init_repository;
use provender_test_support::fixtures::upgrade::{constrained_module_call, publish_module_releases};
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, git, git_init};

/// Writes a root module that requires `acme/net`, and locks it.
fn add_locked_root(fixture: &Fixture, dir: &str) {
    fixture.root_in(dir, [("acme/net", "1.0.0")]);
    run_line(fixture, &format!("lock -C {dir} --platform {LINUX}")).expect_code(0);
}

/// The root modules that a search finds.
fn found_roots(fixture: &Fixture) -> Vec<String> {
    let result = run_line(fixture, "list --recursive --json").expect_code(0).result();

    let directories = result["directories"].as_array().unwrap().iter();
    let roots = directories.filter(|dir| dir["role"] == "root");
    roots.map(|dir| dir["directory"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn hidden_directory_is_a_root_module_if_git_tracks_its_lock_file() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    let tracked = [".github/a/.b", ".github/terraform", ".terraform/prod", "infra/.test"];
    let internal =
        [".terraform/modules/a", "infra/.terraform/modules/a", "infra/.terragrunt-cache/a"];
    for dir in ["infra", ".scratch", ".github/untracked"].iter().chain(&tracked).chain(&internal) {
        add_locked_root(&fixture, dir);
    }
    fixture.root_in(".github", [("acme/net", "")]);
    fixture.backend_in(".github");

    for dir in tracked.iter().chain(&internal) {
        git(&fixture.cx.work_dir(), &["add", "--force", &format!("{dir}/{LOCK_FILE}")]);
    }
    assert_eq!(
        found_roots(&fixture),
        [".github/a/.b", ".github/terraform", ".terraform/prod", "infra", "infra/.test"]
    );

    let path = format!(".github/terraform/{LOCK_FILE}");
    let forged = format!("hashes = [\n    \"h1:{}=\",", "A".repeat(43));
    fixture.cx.write(&path, fixture.cx.read(&path).replace("hashes = [", &forged));
    run_line(&fixture, "verify --registry --recursive").expect_code(exit_code::VERIFICATION);
    run_line(&fixture, "verify --registry --recursive --exclude .github").expect_code(0);
}

#[test]
fn repository_in_a_hidden_directory_counts_only_as_a_submodule() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, ".ignored/\n");
    add_locked_root(&fixture, "infra");

    for name in [".ignored", ".untracked", ".submodule"] {
        let dir = fixture.cx.work_dir().join(name);
        add_locked_root(&fixture, &format!("{name}/example"));
        git_init(&dir);
        commit_all(&dir, "example");
    }
    git(&fixture.cx.work_dir(), &["submodule", "add", "--quiet", "./.submodule", ".submodule"]);

    assert_eq!(found_roots(&fixture), [".submodule/example", "infra"]);
}

#[test]
fn checks_fail_for_a_hidden_lock_file_if_git_cannot_tell_whether_it_is_tracked() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    for dir in ["infra", ".github/terraform", ".github/terraform/.terraform/modules/a"] {
        add_locked_root(&fixture, dir);
    }
    fixture.root_in(".unlocked", [("acme/net", "")]);
    let check = |more: &str| run_line(&fixture, &format!("lock --check -r{more}"));
    assert!(!check("").expect_code(0).stderr.contains(".github"));

    // This is a copy without `.git`.
    fs::remove_dir_all(fixture.cx.work_dir().join(".git")).unwrap();
    assert_snapshot!(check("").expect_code(exit_code::LOCAL).stderr, @"
    error: skipped `.github/terraform`, because a hidden directory counts only if git tracks its lock file, and git cannot tell here

    hint: add `--root .github/terraform` for a root module, or else `--exclude .github/terraform`
    ");
    for option in
        [" --exclude .github/terraform", " --exclude terraform", " --root .github/terraform"]
    {
        check(option).expect_code(0);
    }
    for line in ["verify --registry -r", "install --locked -r", "mirror -r --to mirror"] {
        run_line(&fixture, line).expect_failure(exit_code::LOCAL, "skipped `.github/terraform`");
    }

    // This is a worktree whose repository is not mounted.
    fixture.cx.write(".git", "gitdir: ../missing/.git/worktrees/a\n");
    check("").expect_failure(exit_code::LOCAL, "skipped `.github/terraform`,");
}

#[test]
fn hidden_root_module_whose_tracked_lock_file_is_deleted_is_locked_again() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    add_locked_root(&fixture, "prod");
    add_locked_root(&fixture, ".github/terraform");
    commit_all(&fixture.cx.work_dir(), "locked");
    let path = fixture.cx.work_dir().join(".github/terraform").join(LOCK_FILE);
    fs::remove_file(&path).unwrap();

    run_line(&fixture, "lock --check -r").expect_code(exit_code::DIFFERENCE);
    run_line(&fixture, "lock -r").expect_code(0);
    assert!(path.exists());
}

#[test]
fn hidden_root_module_does_not_decide_the_tool_of_a_new_one() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    for (dir, tool) in [(".archive/old", "terraform"), ("live", "tofu")] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        run_line(&fixture, &format!("lock -C {dir} --tool {tool}")).expect_code(0);
    }
    commit_all(&fixture.cx.work_dir(), "locked");
    fixture.root_in("new", [("acme/net", "1.0.0")]);
    fixture.backend_in("new");

    run_line(&fixture, "lock -r").expect_code(0);
    assert!(fixture.cx.read(&format!("new/{LOCK_FILE}")).contains("tofu init"));
}

#[test]
fn leftovers_of_a_linter_do_not_change_the_result_of_a_check() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, &format!(".terraform/\n/{LOCK_FILE}\n/modules/*/{LOCK_FILE}\n"));
    fixture.cx.write("examples/basic/main.tf", call("m", "../.."));
    for dir in [".", "modules/uncalled"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
    }
    run_line(&fixture, "lock --root examples/basic").expect_code(0);
    run_line(&fixture, "lock --check -r").expect_code(0);

    // An empty lock file is out of date.
    for dir in [".", "modules/uncalled"] {
        fixture.cx.write(&format!("{dir}/{LOCK_FILE}"), "");
        fixture.cx.write(&format!("{dir}/.terraform/modules/modules.json"), "{}");
    }

    let outcome = run_line(&fixture, "lock --check -r").expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_eq!(found_roots(&fixture), ["examples/basic", "modules/uncalled"]);
}

#[test]
fn ignored_lock_file_makes_no_called_module_a_root_module() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    fixture.cx.write("modules/.gitignore", format!("{LOCK_FILE}\n"));
    for dir in ["modules/called", "modules/tracked", "modules/uncalled", "new"] {
        add_locked_root(&fixture, dir);
    }
    git(&fixture.cx.work_dir(), &["add", "--force", &format!("modules/tracked/{LOCK_FILE}")]);

    let calls = [("a", "../modules/called"), ("b", "../modules/tracked"), ("c", "../new")];
    fixture.cx.write("prod/main.tf", calls.map(|(name, source)| call(name, source)).concat());
    fixture.backend_in("prod");

    assert_eq!(found_roots(&fixture), ["modules/tracked", "modules/uncalled", "new", "prod"]);

    // `upgrade` has a search of its own, for the other users of a file.
    run_line(&fixture, &format!("upgrade -C prod --dry-run --platform {LINUX} {HOST}/acme/net"))
        .expect_code(0);
}

#[test]
fn first_entry_of_an_older_installed_module_gets_a_note() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", constrained_module_call("\"~> 1.0\""));
    fixture.install([]).expect_code(0);
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.5.0", ""), ("2.0.0", "")]);
    let lock = |more: &str| run_line(&fixture, &format!("lock --platform {LINUX}{more}"));

    let first = lock("").expect_code(0);
    let second = lock("").expect_code(0);

    let note = format!(
        "note: locked the installed `{HOST}/acme/far/any` 1.0.0, but a fresh `init` selects 1.5.0; \
         to lock that, run `provender lock --upgrade module.far`"
    );
    assert!(first.stderr.contains(&note), "{first}");
    assert!(!second.stderr.contains("1.5.0"), "{second}");

    lock(" --upgrade module.far").expect_code(0);
    assert!(fixture.cx.read(MODULE_LOCK).contains("1.5.0"));
}

#[test]
fn state_that_git_ignores_makes_no_root_module_for_a_check() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "*.tfstate\n");
    add_locked_root(&fixture, "prod");
    fixture.root_in("trial", [("acme/net", "")]);
    fixture.cx.write("trial/terraform.tfstate", r#"{"version": 4, "resources": []}"#);

    assert_eq!(found_roots(&fixture), ["prod", "trial"]);
    run_line(&fixture, "lock --check -r").expect_code(0);

    fixture.cx.write("trial/terraform.tfvars", "");
    run_line(&fixture, "lock --check -r").expect_failure(exit_code::DIFFERENCE, "trial");
}

#[cfg(unix)]
#[test]
fn root_module_behind_a_link_fails_the_commands_that_claim_to_cover_all() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "build-*\nmirror\n");
    add_locked_root(&fixture, "prod");
    add_locked_root(&fixture, "../outside/envs/test");
    fixture.root_in("../library", [("acme/net", "")]);
    let link = |target: &str, name: &str| {
        provender_test_support::symlink(target, fixture.cx.work_dir().join(name)).unwrap();
    };
    let commands =
        ["mirror -r --to mirror", "mirror verify mirror -r", "check -r", "lock --check -r"];

    link("../outside", "build-out");
    link("../library", "shared");
    link("prod", "alias");
    for command in commands {
        run_line(&fixture, command).expect_code(0);
    }

    fs::remove_file(fixture.cx.work_dir().join("build-out")).unwrap();
    fs::remove_file(fixture.cx.work_dir().join("shared")).unwrap();
    link("../outside", "more");
    assert_snapshot!(run_line(&fixture, "check -r").stderr, @"
    error: skipped the root modules behind the link `more`

    hint: cover them in a run with `--chdir more`, and skip them here with `--exclude more` or `exclude` in `provender.hcl`
    ");
    for command in commands {
        run_line(&fixture, command).expect_failure(exit_code::LOCAL, "behind the link `more`");
        run_line(&fixture, &format!("{command} --exclude more")).expect_code(0);
    }
}
