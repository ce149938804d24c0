//! Units that use the lock files of their source.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{
    Fixture, required_providers, run_line, write_program,
};
use provender_test_support::fixtures::names::LOCK_FILE;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::terragrunt::{
    init_repository, unit_with_source, versions_in_lock_file,
};

const CHECKS: [&str; 3] =
    ["lock --check -r", "verify --registry -r", "install --locked -r --platform linux_amd64"];

/// The source `app`, which is locked at 1.0.0, and its units `a` and `b`.
fn repository(gitignore: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, gitignore);
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    run_line(&fixture, "lock -C app").expect_code(0);

    for dir in ["live/a", "live/b"] {
        fixture.cx.write(&format!("{dir}/terragrunt.hcl"), unit_with_source("../../app"));
    }
    fixture
}

fn all_versions(fixture: &Fixture) -> [String; 3] {
    ["app", "live/a", "live/b"].map(|dir| versions_in_lock_file(fixture, dir).unwrap_or_default())
}

#[track_caller]
fn assert_checks_pass(fixture: &Fixture) {
    for check in CHECKS {
        run_line(fixture, check).expect_code(0);
    }
}

#[test]
fn one_file_serves_the_source_and_its_units() {
    let fixture = repository("");
    assert_checks_pass(&fixture);

    run_line(&fixture, "upgrade -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["1.1.0", "", ""]);

    fixture.root_in("app", [("acme/net", ">= 2.0.0")]);
    run_line(&fixture, "lock --check -C live/a")
        .expect_failure(exit_code::DIFFERENCE, "1.1.0 -> 2.0.0");
    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["2.0.0", "", ""]);

    assert_checks_pass(&fixture);
    assert!(run_line(&fixture, "list -C live/a").stdout.contains("2.0.0"));
}

#[test]
fn unit_that_needs_more_gets_its_own_file() {
    let fixture = repository("");
    fixture.root_in("app", [("acme/net", ">= 1.0.0")]);
    fixture.cx.write("live/b/extra/main.tf", required_providers([("acme/net", "~> 1.1")]));
    fixture.cx.write("live/b/extra.tf", "module \"extra\" {\n  source = \"./extra\"\n}\n");

    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["1.0.0", "", "1.1.0"]);
    assert_checks_pass(&fixture);
}

#[test]
fn module_lock_is_shared_unless_the_unit_has_calls_of_its_own() {
    let mut fixture = registry_with_remote_module();
    init_repository(&mut fixture, "");
    fixture.cx.write("app/main.tf", remote_module_call());
    fixture.cx.write(&format!("app/{LOCK_FILE}"), "");
    fixture.cx.write("a/terragrunt.hcl", unit_with_source("../app"));
    fixture.cx.write("b/terragrunt.hcl", unit_with_source("../app"));
    fixture.cx.write("b/own.tf", remote_module_call().replace("\"far\"", "\"own\""));

    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(fixture.names("a"), ["terragrunt.hcl"]);
    assert_eq!(fixture.names("b"), [".provender.lock.hcl", "own.tf", "terragrunt.hcl"]);
    assert_checks_pass(&fixture);
}

#[test]
fn ignored_file_of_a_unit_follows_the_source() {
    let fixture = repository(&format!("live/**/{LOCK_FILE}\n"));
    let old = fixture.cx.read(&format!("app/{LOCK_FILE}"));
    fixture.cx.write(&format!("live/a/{LOCK_FILE}"), &old);
    fixture.root_in("app", [("acme/net", ">= 1.1.0")]);

    let outcome = run_line(&fixture, "lock -C live/a").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("run the same command in"), "{outcome}");

    let outcome = run_line(&fixture, "lock -r").expect_code(0);
    assert!(!outcome.stderr.contains("git ignores"), "{outcome}");
    assert!(outcome.stderr.contains("acme/net` from 1.0.0 to 1.1.0"), "{outcome}");
    assert_eq!(all_versions(&fixture), ["1.1.0", "1.1.0", ""]);

    // After a pull, Terragrunt copies the stale file over that of the source.
    fixture.cx.write(&format!("live/a/{LOCK_FILE}"), &old);
    let copy = "live/a/.terragrunt-cache/x/y";
    fixture.cx.write(&format!("{copy}/terragrunt.hcl"), fixture.cx.read("live/a/terragrunt.hcl"));
    fixture.cx.write(&format!("{copy}/{LOCK_FILE}"), &old);
    write_program(&fixture, "bin/tofu", "true");

    let outcome = run_line(&fixture, &format!("exec -- tofu -chdir={copy} plan")).expect_code(0);
    assert!(outcome.stderr.contains("acme/net` from 1.0.0 to 1.1.0"), "{outcome}");
    assert_eq!(versions_in_lock_file(&fixture, copy).unwrap(), "1.1.0");
}

#[test]
fn ignored_file_of_a_unit_stays_if_the_source_lacks_its_entry() {
    let fixture = repository(&format!("live/**/{LOCK_FILE}\n"));
    let locks = fixture.cx.read(&format!("app/{LOCK_FILE}"));
    fixture.cx.write(&format!("live/a/{LOCK_FILE}"), &locks);
    fixture.cx.write(&format!("app/{LOCK_FILE}"), "");

    run_line(&fixture, "install -C live/a --platform linux_amd64").expect_code(0);

    assert_eq!(fixture.cx.read(&format!("live/a/{LOCK_FILE}")), locks);
}

#[test]
fn committed_file_of_a_unit_stays_its_own() {
    let fixture = repository("");
    fixture.cx.write(&format!("live/a/{LOCK_FILE}"), fixture.cx.read(&format!("app/{LOCK_FILE}")));
    fixture.root_in("app", [("acme/net", "")]);

    run_line(&fixture, "lock --upgrade -C app").expect_code(0);
    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(all_versions(&fixture), ["2.0.0", "1.0.0", ""]);
}

#[test]
fn registry_check_finds_every_file_that_a_unit_could_use() {
    for (unit_dir, source, lock_dir, code) in [
        ("skipped", "../.modules/app", ".modules/app", exit_code::VERIFICATION),
        ("skipped", "${get_env(\"SOURCE\")}", ".modules/app", exit_code::VERIFICATION),
        (".live", "../app", ".live", exit_code::VERIFICATION),
        ("skipped", "../app", "prod/.provender-locks/app", exit_code::VERIFICATION),
        ("skipped", "../app", ".modules/app", 0),
        ("skipped", "${get_env(\"SOURCE\")}", "app/.terraform/modules/a", 0),
    ] {
        let fixture = repository("");
        fixture
            .cx
            .write("provender.hcl", "platforms = [\"linux_amd64\"]\nexclude = [\"skipped\"]\n");
        fixture.root_in(".modules/app", [("acme/net", "1.0.0")]);
        fixture.cx.write(&format!("{unit_dir}/terragrunt.hcl"), unit_with_source(source));

        let file = format!("{lock_dir}/{LOCK_FILE}");
        let honest = fixture.cx.read(&format!("app/{LOCK_FILE}"));
        fixture.cx.write(&file, &honest);
        run_line(&fixture, "verify --registry -r").expect_code(0);

        let hash = |version| fixture.registry.h1("acme/net", version, "linux_amd64");
        fixture.cx.write(&file, honest.replace(&hash("1.0.0"), &hash("2.0.0")));
        let outcome = run_line(&fixture, "verify --registry -r");
        assert_eq!(outcome.code, code, "{source} {lock_dir}: {outcome}");
    }
}

/// Terragrunt copies the file with the source, whether git ignores it or not.
#[test]
fn source_with_an_ignored_lock_file_is_locked_with_its_units() {
    let fixture = repository(&format!("{LOCK_FILE}\n"));
    fixture.root_in("app", [("acme/net", ">= 2.0.0")]);

    let outcome = run_line(&fixture, "lock -r").expect_code(0);

    assert!(outcome.stderr.contains("git ignores"), "{outcome}");
    assert_eq!(all_versions(&fixture)[0], "2.0.0");
    assert_checks_pass(&fixture);
}

/// Commits the lock files of the units, and then leaves a stale one in their source `app`, as a
/// linter's `init` does.
fn lock_units_and_leave_a_file_in_the_source(fixture: &Fixture) {
    let path = format!("app/{LOCK_FILE}");
    let leftover = fixture.cx.read(&path);
    fs::remove_file(fixture.cx.work_dir().join(&path)).unwrap();

    fixture.root_in("app", [("acme/net", ">= 2.0.0")]);
    run_line(fixture, "lock -r").expect_code(0);
    fixture.cx.write(&path, leftover);
}

#[test]
fn ignored_file_of_a_source_counts_only_if_a_unit_may_use_it() {
    let fixture = repository(&format!("/app/{LOCK_FILE}\n"));
    lock_units_and_leave_a_file_in_the_source(&fixture);

    for check in CHECKS {
        let outcome = run_line(&fixture, check).expect_code(0);
        assert!(!outcome.stderr.contains("git ignores"), "{outcome}");
    }

    // A new unit has no file of its own, so Terragrunt would copy that of the source.
    fixture.cx.write("live/c/terragrunt.hcl", unit_with_source("../../app"));
    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!(all_versions(&fixture)[0], "2.0.0");
}

#[test]
fn ignored_file_of_a_source_counts_if_git_ignores_those_of_its_units_too() {
    let fixture = repository(&format!("{LOCK_FILE}\n"));
    lock_units_and_leave_a_file_in_the_source(&fixture);

    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(all_versions(&fixture)[0], "2.0.0");
}

/// A generated unit keeps its file in `.provender-locks`, and its template needs none.
#[test]
fn stack_does_not_use_the_ignored_file_of_a_source() {
    let fixture = repository(&format!("/app/{LOCK_FILE}\n.terragrunt-stack\n"));
    let stack = "unit \"c\" {\n  source = \"../template\"\n  path = \"c\"\n}\n";
    fixture.cx.write("stack/terragrunt.stack.hcl", stack);
    for dir in ["template", "stack/.terragrunt-stack/c"] {
        let unit = unit_with_source("${get_repo_root()}/app");
        fixture.cx.write(&format!("{dir}/terragrunt.hcl"), unit);
    }

    lock_units_and_leave_a_file_in_the_source(&fixture);

    assert_checks_pass(&fixture);
}

#[test]
fn units_lock_a_new_module_call_beside_the_ignored_file_of_their_source() {
    let mut fixture = registry_with_remote_module();
    init_repository(&mut fixture, &format!("/app/{LOCK_FILE}\n"));
    fixture.root_in("app", [("acme/net", "")]);
    fixture.cx.write("live/terragrunt.hcl", unit_with_source("../app"));
    run_line(&fixture, "lock -r").expect_code(0);
    fixture.cx.write(&format!("app/{LOCK_FILE}"), fixture.cx.read(&format!("live/{LOCK_FILE}")));

    fixture.cx.write("app/call.tf", remote_module_call());
    run_line(&fixture, "lock -r").expect_code(0);

    // A fresh clone lacks the ignored file.
    assert_checks_pass(&fixture);
    fs::remove_file(fixture.cx.work_dir().join("app").join(LOCK_FILE)).unwrap();
    assert_checks_pass(&fixture);
}

#[test]
fn copy_that_cannot_be_written_fails_the_command() {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, ".terragrunt-stack\n");
    fixture
        .cx
        .write("terragrunt.stack.hcl", "unit \"app\" {\npath = \"app\"\nsource = \"../app\"\n}\n");
    fixture.cx.write(".terragrunt-stack/app/terragrunt.hcl", "");
    fixture.root_in(".terragrunt-stack/app", [("acme/net", "1.0.0")]);
    run_line(&fixture, "lock -r").expect_code(0);

    let copy = fixture.cx.work_dir().join(".terragrunt-stack/app").join(LOCK_FILE);
    fs::remove_file(&copy).unwrap();
    fs::create_dir_all(copy.join("obstacle")).unwrap();

    for command in ["lock -r", "install -r", "upgrade -r"] {
        run_line(&fixture, command).expect_failure(1, LOCK_FILE);
    }
}
