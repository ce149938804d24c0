//! An override file that other checkouts lack changes no entry of the committed lock files.

use std::fs;

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::terragrunt::init_repository;
use provender_test_support::module::call;
use provender_test_support::repository::commit_all;

const IGNORED: &str = "dev_override.tf";

/// A committed root module that calls the tag `v1` of a module, which requires `acme/net` 1.0.0. Also
/// returns a call of the tag `v2`.
fn committed() -> (ModuleFixture, String) {
    let mut fixture = ModuleFixture::standard();
    init_repository(&mut fixture.base, "dev_*\n.terraform\n");
    let net = fixture.repository("net");
    net.commit([("main.tf", required_providers([("acme/net", "1.0.0")]).as_str())], "v1");
    net.commit([("README", "")], "v2");

    fixture.root(".", [("m", net.source("?ref=v1").as_str())]);
    run_line(&fixture.base, "lock").expect_code(0);
    commit_all(&fixture.base.cx.work_dir(), "lock");
    (fixture, call("m", &net.source("?ref=v2")))
}

fn locks(fixture: &ModuleFixture) -> [String; 2] {
    [LOCK_FILE, MODULE_LOCK].map(|name| fixture.base.cx.read(name))
}

#[test]
fn other_ref_is_installed_but_locked_only_by_name() {
    let (fixture, other_ref) = committed();
    let before = locks(&fixture);
    fixture.base.cx.write(IGNORED, other_ref);

    assert_snapshot!(run_line(&fixture.base, "lock").expect_code(exit_code::DIFFERENCE).stderr, @"
    error: the lock entry of `module.m` would change with `dev_override.tf`, which other checkouts may lack

    hint: if the file is only yours, delete it before you lock
    hint: to change the entry all the same, run `provender lock --upgrade module.m --tool tofu`
    ");
    run_line(&fixture.base, "lock --upgrade").expect_failure(exit_code::DIFFERENCE, IGNORED);
    run_line(&fixture.base, "install").expect_code(0);
    assert!(fixture.installed(".", "m/README").exists());
    assert_eq!(locks(&fixture), before);

    run_line(&fixture.base, "lock --upgrade module.m").expect_code(0);
    assert!(locks(&fixture)[1].contains("ref=v2"));
}

#[test]
fn local_copy_neither_raises_nor_removes_a_provider() {
    let (fixture, _) = committed();
    let before = locks(&fixture);
    fixture.base.cx.write(IGNORED, call("m", "./dev_copy"));

    for copy in [String::new(), required_providers([("acme/net", ">= 0.1")])] {
        fixture.base.cx.write("dev_copy/main.tf", copy);
        for command in ["lock", "install", "lock --check"] {
            run_line(&fixture.base, command).expect_code(0);
            assert_eq!(locks(&fixture), before, "{command}");
        }
    }

    fixture.base.root_in("dev_copy", [("acme/net", ">= 2.0")]);
    for command in ["lock", "install", "install --upgrade"] {
        run_line(&fixture.base, command).expect_failure(exit_code::DIFFERENCE, IGNORED);
        assert_eq!(locks(&fixture), before, "{command}");
    }

    run_line(&fixture.base, &format!("lock --upgrade {HOST}/acme/net")).expect_code(0);
    run_line(&fixture.base, "install").expect_code(0);
}

#[test]
fn file_that_git_does_not_ignore_is_followed_and_one_without_a_repository_is_not() {
    let (fixture, other_ref) = committed();
    fixture.base.cx.write("team_override.tf", &other_ref);
    // A generator's file that sets no source or version is not in the way.
    fixture.base.cx.write(IGNORED, "terraform {\n  backend \"local\" {}\n}\n");

    run_line(&fixture.base, "lock").expect_code(0);
    assert!(locks(&fixture)[1].contains("ref=v2"));

    fs::remove_dir_all(fixture.base.cx.work_dir().join(".git")).unwrap();
    run_line(&fixture.base, "lock --check").expect_code(0);
    fixture.base.cx.write("team_override.tf", other_ref.replace("v2", "v1"));
    run_line(&fixture.base, "lock").expect_failure(exit_code::DIFFERENCE, "team_override.tf");
}
