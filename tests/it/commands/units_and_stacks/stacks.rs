//! The lock files of the units that a Terragrunt stack generates.

use std::fs;
use std::time::SystemTime;

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line, write_program};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::terragrunt::{init_repository, versions_in_lock_file};
use provender_test_support::fixtures::upgrade::publish_module_releases;

pub(in crate::commands) const UNIT: &str = "prod/.terragrunt-stack/eu/.terragrunt-stack/app";

pub(in crate::commands) const COPY: &str =
    "prod/.terragrunt-stack/eu/.terragrunt-stack/app/.terragrunt-cache/x/y";

const KEPT: &str = "prod/.provender-locks/eu/app";

pub(in crate::commands) fn member(kind: &str, path: &str) -> String {
    format!("{kind} \"{path}\" {{\n  source = \"../x\"\n  path = \"{path}\"\n}}\n")
}

/// A stack with a nested stack, and the ordinary root module `plain`.
fn repository() -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, ".terragrunt-stack\n");
    fixture.cx.write("prod/terragrunt.stack.hcl", member("stack", "eu"));
    fixture.root_in("plain", [("acme/net", "")]);
    fixture.backend_in("plain");
    fixture
}

/// Replaces the generated directory, as `terragrunt stack generate` does.
fn generate(fixture: &Fixture, constraint: &str) {
    let dir = fixture.cx.work_dir().join("prod/.terragrunt-stack");
    if dir.exists() {
        fs::remove_dir_all(dir).unwrap();
    }

    fixture.cx.write("prod/.terragrunt-stack/eu/terragrunt.stack.hcl", member("unit", "app"));
    fixture.cx.write(&format!("{UNIT}/terragrunt.hcl"), "");
    fixture.root_in(UNIT, [("acme/net", constraint)]);
}

#[test]
fn locks_outlive_the_next_generation() {
    let fixture = repository();
    generate(&fixture, "1.0.0");
    let outcome = run_line(&fixture, "lock -r").expect_code(0);
    assert!(outcome.stderr.contains("commit that directory"), "{outcome}");
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_eq!(versions_in_lock_file(&fixture, UNIT), versions_in_lock_file(&fixture, KEPT));

    generate(&fixture, "");
    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!(versions_in_lock_file(&fixture, KEPT).unwrap(), "1.0.0");

    generate(&fixture, "");
    run_line(&fixture, "lock --check -r").expect_code(0);
    run_line(&fixture, "verify --registry -r").expect_code(0);
    assert_eq!(versions_in_lock_file(&fixture, UNIT), None);

    run_line(&fixture, "install --locked -r").expect_code(0);
    assert_eq!(versions_in_lock_file(&fixture, UNIT).unwrap(), "1.0.0");

    generate(&fixture, "");
    write_program(&fixture, "bin/tofu", "true");
    run_line(&fixture, &format!("exec -- tofu -chdir={UNIT} plan")).expect_code(0);
    assert_eq!(versions_in_lock_file(&fixture, UNIT).unwrap(), "1.0.0");

    run_line(&fixture, "upgrade -r").expect_code(0);
    assert_eq!([KEPT, UNIT].map(|dir| versions_in_lock_file(&fixture, dir).unwrap()), ["1.1.0"; 2]);
}

#[test]
fn file_of_a_generated_unit_is_taken_over() {
    let fixture = repository();
    fixture.root_in("plain", [("acme/net", "1.1.0")]);
    run_line(&fixture, "lock -C plain").expect_code(0);
    generate(&fixture, "");
    fixture
        .cx
        .write(&format!("{UNIT}/{LOCK_FILE}"), fixture.cx.read(&format!("plain/{LOCK_FILE}")));

    run_line(&fixture, "lock --check -r")
        .expect_failure(exit_code::DIFFERENCE, "`.terraform.lock.hcl` does not exist");
    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(versions_in_lock_file(&fixture, KEPT).unwrap(), "1.1.0");
}

#[test]
fn changed_file_wins_in_a_generated_unit_that_cannot_be_read() {
    let fixture = repository();
    let kept = || versions_in_lock_file(&fixture, KEPT).unwrap();
    let lock_file = |constraint, version| {
        fixture.root_in("plain", [("acme/net", version)]);
        run_line(&fixture, "lock --upgrade -C plain").expect_code(0);
        fixture.root_in("plain", [("acme/net", constraint)]);
        run_line(&fixture, "lock -C plain").expect_code(0);
        fixture.cx.read(&format!("plain/{LOCK_FILE}"))
    };
    let lock_after_terragrunt = |constraint, version| {
        generate(&fixture, "");
        let unit = "terraform {\n  source = run_cmd(\"x\")\n}\n";
        fixture.cx.write(&format!("{UNIT}/terragrunt.hcl"), unit);
        fixture.cx.write(&format!("{UNIT}/{LOCK_FILE}"), lock_file(constraint, version));
        run_line(&fixture, "lock -r").expect_code(0)
    };
    lock_after_terragrunt("~> 1.0", "1.0.0");

    // Without a lock file, Terragrunt takes the newest version, which nothing asks for.
    lock_after_terragrunt("~> 1.0", "1.1.0");
    assert_eq!(kept(), "1.0.0");

    let outcome = lock_after_terragrunt("~> 2.0", "2.0.0");
    assert!(outcome.stderr.contains("from 1.0.0 to 2.0.0"), "{outcome}");
    assert_eq!(kept(), "2.0.0");

    // A pull takes the committed file back, and leaves the copy as it is.
    fixture.cx.write(&format!("{KEPT}/{LOCK_FILE}"), lock_file("~> 1.0", "1.0.0"));
    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!([kept(), versions_in_lock_file(&fixture, UNIT).unwrap()], ["1.0.0"; 2]);
}

#[test]
fn stack_is_generated_from_the_mirror_of_the_run() {
    let fixture = repository();
    fixture.cx.write("provender.hcl", "mirror = \"./mirror\"\n");

    let outcome = run_line(&fixture, "lock --check -r").expect_code(1);

    let hint = "run `provender exec -- terragrunt stack generate` first";
    assert!(outcome.stderr.contains(hint), "{outcome}");
}

#[test]
fn stack_that_is_not_generated_fails_what_has_to_be_complete() {
    let fixture = repository();
    let outcome = run_line(&fixture, "lock -r").expect_code(0);
    assert!(outcome.stderr.contains("warning: the Terragrunt stack in `prod`"), "{outcome}");

    assert_snapshot!(run_line(&fixture, "lock --check -r"), @r"
    code: 1
    --- stdout
    --- stderr
    error: the Terragrunt stack in `prod` is not generated

    hint: run `terragrunt stack generate` first
    hint: if a stack is only a template, add it to `exclude` in `provender.hcl`
    ");
    for line in
        ["verify --registry -r", "mirror -r --to mirror", "mirror prune -r --mirror mirror --yes"]
    {
        assert!(
            run_line(&fixture, line).expect_code(exit_code::LOCAL).stderr.contains("not generated"),
            "{line}"
        );
    }

    fixture.cx.write("provender.hcl", "platforms = [\"linux_amd64\"]\nexclude = [\"prod\"]\n");
    run_line(&fixture, "lock --check -r").expect_code(0);
    run_line(&fixture, "verify --registry -r").expect_code(0);
}

#[test]
fn unit_that_was_added_to_a_generated_stack_is_missed() {
    let fixture = repository();
    generate(&fixture, "");
    run_line(&fixture, "lock -r").expect_code(0);

    fixture.cx.write("prod/terragrunt.stack.hcl", member("stack", "eu") + &member("unit", "db"));
    for line in ["lock --check -r", "lock -r", "upgrade -r"] {
        let outcome = run_line(&fixture, line).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("generate --working-dir prod` first"), "{outcome}");
    }
}

#[test]
fn stack_file_with_an_unknown_value_that_is_newer_than_its_units_is_an_error() {
    let fixture = repository();
    let stack = member("stack", "eu").replace('}', "  values = { a = run_cmd(\"date\") }\n}");
    fixture.cx.write("prod/terragrunt.stack.hcl", stack);
    generate(&fixture, "");
    let generated =
        fs::File::open(fixture.cx.work_dir().join("prod/.terragrunt-stack/eu")).unwrap();
    generated.set_modified(SystemTime::UNIX_EPOCH).unwrap();

    for line in ["lock -r", "lock --check -r", "install --locked -r", "mirror -r --to mirror"] {
        run_line(&fixture, line)
            .expect_failure(exit_code::LOCAL, "`prod` has changed since it was generated");
    }
}

#[test]
fn registry_check_reads_the_kept_file_and_its_copy() {
    let fixture = repository();
    generate(&fixture, "1.0.0");
    run_line(&fixture, "lock -r --platform linux_amd64").expect_code(0);
    let honest = fixture.cx.read(&format!("{KEPT}/{LOCK_FILE}"));
    let hash = |version| fixture.registry.h1("acme/net", version, "linux_amd64");

    for dir in [KEPT, UNIT] {
        fixture
            .cx
            .write(&format!("{dir}/{LOCK_FILE}"), honest.replace(&hash("1.0.0"), &hash("2.0.0")));
        run_line(&fixture, "verify --registry -r --platform linux_amd64")
            .expect_failure(exit_code::VERIFICATION, "unpublished-hash");
        fixture.cx.write(&format!("{dir}/{LOCK_FILE}"), &honest);
    }
}

#[test]
fn kept_files_without_a_unit_or_that_git_ignores_are_named() {
    let fixture = repository();
    generate(&fixture, "");
    fixture.cx.write(&format!("prod/.provender-locks/gone/{LOCK_FILE}"), "");
    fixture.cx.write(".gitignore", ".terragrunt-stack\n.provender-*/\n");

    let stderr = run_line(&fixture, "lock -r").expect_code(0).stderr;

    assert!(stderr.contains("the lock files in `prod/.provender-locks/gone`"), "{stderr}");
    assert!(stderr.contains("git ignores `prod/.provender-locks`"), "{stderr}");
}

#[test]
fn kept_files_are_not_written_through_a_link() {
    let fixture = repository();
    generate(&fixture, "");
    let link = fixture.cx.work_dir().join("prod/.provender-locks");
    std::os::unix::fs::symlink(fixture.cx.home(), link).unwrap();

    assert_ne!(run_line(&fixture, "lock -r").code, 0);
    assert!(!fixture.cx.home().join("eu").exists());
}

#[test]
fn registry_check_fails_for_kept_files_that_it_cannot_verify() {
    let fixture = repository();
    generate(&fixture, "");
    run_line(&fixture, "lock -r").expect_code(0);
    let excluding = "verify --registry -r --exclude prod/.provender-locks/us";

    fixture.cx.write("prod/.provender-locks/us/.provender.lock.hcl", "");
    run_line(&fixture, "verify --registry -r")
        .expect_failure(exit_code::DIFFERENCE, "its unit is not generated");
    run_line(&fixture, excluding).expect_code(0);

    let link = fixture.cx.work_dir().join("prod/.provender-locks/asia");
    std::os::unix::fs::symlink("us", link).unwrap();
    run_line(&fixture, excluding).expect_failure(exit_code::LOCAL, "may hide lock files");
}

#[test]
fn upgrade_of_several_units_prints_one_note_about_their_copies() {
    let fixture = repository();
    fixture.cx.write("prod/terragrunt.stack.hcl", member("stack", "eu") + &member("unit", "db"));
    generate(&fixture, "");
    let other = "prod/.terragrunt-stack/db";
    fixture.cx.write(&format!("{other}/terragrunt.hcl"), "");
    let run_with = |constraint, line| {
        for dir in [UNIT, other] {
            fixture.root_in(dir, [("acme/net", constraint)]);
        }
        run_line(&fixture, line).expect_code(0).stderr
    };

    run_with("1.0.0", "lock -r");

    let expected = "note: updated the versions in 2 units' copies of lock files\n";
    assert_eq!(run_with("", "upgrade -r --major"), expected);
}

/// A generated and locked unit that calls `acme/far/any` 1.0.0, with an initialized working copy.
pub(in crate::commands) fn initialized_unit() -> Fixture {
    let mut fixture = registry_with_remote_module();
    init_repository(&mut fixture, ".terragrunt-stack\n");
    publish_module_releases(&fixture, "far", &[("1.0.0", "# one"), ("2.0.0", "# two")]);

    // The real `init` writes the manifest in every run. A time in the future outlasts a coarse clock.
    let touch = "command -p touch -c -t 209901010000";
    let init = format!("[ \"$2\" != init ] || {touch} {COPY}/.terraform/modules/modules.json");
    write_program(&fixture, "bin/tofu", &init);

    // The shim installs this machine's platform.
    fixture.cx.write("provender.hcl", format!("platforms = [\"{}\"]\n", current_platform()));

    fixture.cx.write("prod/terragrunt.stack.hcl", member("stack", "eu"));
    generate(&fixture, "");
    fixture.cx.write(&format!("{COPY}/terragrunt.hcl"), "");
    fixture.root_in(COPY, [("acme/net", "")]);
    for dir in [UNIT, COPY] {
        call_far(&fixture, dir, "1.0.0");
    }

    run_line(&fixture, "lock -r").expect_code(0);
    assert_eq!(run_in_copy(&fixture, "init"), "");
    fixture
}

pub(in crate::commands) fn call_far(fixture: &Fixture, dir: &str, version: &str) {
    let call = remote_module_call().replace('}', &format!("  version = \"{version}\"\n}}"));
    fixture.cx.write(&format!("{dir}/call.tf"), call);
}

/// Returns what the shim prints.
pub(in crate::commands) fn run_in_copy(fixture: &Fixture, command: &str) -> String {
    run_line(fixture, &format!("exec -- tofu -chdir={COPY} {command}")).expect_code(0).stderr
}

#[test]
fn working_copy_from_before_an_upgrade_is_repaired_by_init() {
    let fixture = initialized_unit();
    call_far(&fixture, UNIT, "2.0.0");
    run_line(&fixture, "lock -r").expect_code(0);

    let stderr = run_line(&fixture, "verify -r").expect_code(exit_code::DIFFERENCE).stderr;
    assert!(stderr.contains("hint: run `provender exec -- terragrunt init`"), "{stderr}");

    call_far(&fixture, COPY, "2.0.0");
    run_in_copy(&fixture, "init");
    run_line(&fixture, "verify -r").expect_code(0);
}

#[test]
fn path_in_a_working_copy_is_printed_without_its_hashes() {
    let fixture = initialized_unit();
    let package = format!("{HOST}/acme/net/1.0.0/{}", current_platform());
    fixture.cx.write(&format!("{COPY}/.terraform/providers/{package}/added"), "");

    let outcome = run_line(&fixture, "verify -r").expect_code(exit_code::VERIFICATION);

    assert!(outcome.stdout.contains(".terragrunt-cache/*/*/.terraform"), "{outcome}");
}

#[test]
fn provider_that_a_working_copy_lacks_is_listed() {
    let fixture = initialized_unit();
    fs::remove_dir_all(fixture.cx.work_dir().join(COPY).join(".terraform/providers")).unwrap();

    let outcome = run_line(&fixture, "verify -r");

    assert!(outcome.stdout.contains("missing"), "{outcome}");
    assert!(!outcome.stderr.contains("nothing is installed"), "{outcome}");
}

#[test]
fn generated_directory_without_a_block_is_no_unit_but_is_verified() {
    let fixture = repository();
    generate(&fixture, "1.0.0");
    run_line(&fixture, "lock -r").expect_code(0);
    fixture.cx.write("prod/terragrunt.stack.hcl", member("unit", "db"));
    fixture.cx.write("prod/.terragrunt-stack/db/terragrunt.hcl", "");

    let stderr = run_line(&fixture, "lock -r").expect_code(0).stderr;
    assert!(stderr.contains("no longer names `prod/.terragrunt-stack/eu`"), "{stderr}");
    assert!(stderr.contains(&format!("the lock files in `{KEPT}`")), "{stderr}");

    fs::remove_dir_all(fixture.cx.work_dir().join(KEPT)).unwrap();
    run_line(&fixture, "lock --check -r").expect_code(0);
    run_line(&fixture, "verify --registry -r").expect_code(0);

    let copy = format!("{UNIT}/{LOCK_FILE}");
    let hash = |version| fixture.registry.h1("acme/net", version, "linux_amd64");
    fixture.cx.write(&copy, fixture.cx.read(&copy).replace(&hash("1.0.0"), &hash("2.0.0")));
    assert_ne!(run_line(&fixture, "verify --registry -r").code, 0);
}
