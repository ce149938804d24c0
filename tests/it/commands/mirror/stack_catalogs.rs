//! `mirror`, `mirror verify` and `mirror prune` with the catalog of a Terragrunt stack.

use std::fs::File;
use std::time::UNIX_EPOCH;

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{repository_catalog, tagged_repository};
use provender_test_support::fixtures::names::NET;
use provender_test_support::fixtures::terragrunt::init_repository;
use provender_test_support::module::call;

const MIRROR: &str = "mirror --recursive --to mirror";

/// A stack with one generated unit in `dir`. `arguments` complete its block, and `CATALOG` in them is a
/// repository whose template would fail if it were read as a module.
fn stack(arguments: &str, dir: &str) -> Fixture {
    let fixture = Fixture::standard();
    let broken = call("gone", "./gone");
    let catalog = tagged_repository(&fixture, "catalog", &[("app/main.tf", &broken)]);

    let arguments = arguments.replace("CATALOG", &format!("{catalog}//app?ref=v1"));
    fixture.cx.write(
        "prod/terragrunt.stack.hcl",
        format!("unit \"app\" {{\npath = \"app\"\n{arguments}\n}}\n"),
    );
    fixture.cx.write(&format!("prod/{dir}/terragrunt.hcl"), "");
    fixture.root_in(&format!("prod/{dir}"), [("acme/net", "")]);
    fixture
}

fn stack_in_repository(arguments: &str, dir: &str) -> Fixture {
    let mut fixture = stack(arguments, dir);
    init_repository(&mut fixture, ".terragrunt-stack\nmirror\n");
    fixture
}

fn remote_stack() -> Fixture {
    stack_in_repository("source = \"CATALOG\"", ".terragrunt-stack/app")
}

#[test]
fn catalog_is_required_stored_and_kept() {
    let fixture = remote_stack();
    let verify = || run_line(&fixture, "mirror verify mirror --recursive");
    let prune =
        || run_line(&fixture, "mirror prune mirror --recursive --unused-for 0d --grace 0d --yes");

    run_line(&fixture, &format!("{MIRROR} --providers-only")).expect_code(0);
    assert!(repository_catalog(&fixture, "catalog").is_none());
    let missing = verify().expect_code(exit_code::DIFFERENCE);
    assert!(missing.to_string().contains("git.example.test/catalog"), "{missing}");
    prune().expect_code(0);

    run_line(&fixture, MIRROR).expect_code(0);
    prune().expect_code(0);
    verify().expect_code(0);
}

#[test]
fn catalog_is_stored_for_a_unit_beside_its_stack_file_or_outside_a_repository() {
    let beside = stack_in_repository("source = \"CATALOG\"\nno_dot_terragrunt_stack = true", "app");
    let outside = stack("source = \"CATALOG\"", ".terragrunt-stack/app");

    for fixture in [beside, outside] {
        run_line(&fixture, MIRROR).expect_code(0);
        assert!(repository_catalog(&fixture, "catalog").is_some());
    }
}

#[test]
fn verify_needs_git_only_for_a_repository() {
    let mut fixture = remote_stack();
    run_line(&fixture, MIRROR).expect_code(0);
    run_line(&fixture, &format!("mirror {NET} --to providers")).expect_code(0);
    let empty = fixture.cx.path("empty");
    fixture.cx.env("PATH", empty);

    run_line(&fixture, "mirror verify mirror").expect_failure(1, "without `git`");
    run_line(&fixture, "mirror verify providers").expect_code(0);
}

#[test]
fn catalog_that_direct_matches_is_left_out() {
    let fixture = remote_stack();
    fixture.cx.write("provender.hcl", "direct = [\"git.example.test/**\"]\n");

    run_line(&fixture, MIRROR).expect_code(0);
    assert!(repository_catalog(&fixture, "catalog").is_none());
}

#[test]
fn catalog_stays_if_a_prune_cannot_compute_its_source() {
    let fixture = remote_stack();
    run_line(&fixture, MIRROR).expect_code(0);
    let unknown = "unit \"app\" {\npath = \"app\"\nsource = run_cmd(\"where\")\n}\n";
    let stack = fixture.cx.write("prod/terragrunt.stack.hcl", unknown);
    // A newer stack file would make the units stale.
    File::options().write(true).open(stack).unwrap().set_modified(UNIX_EPOCH).unwrap();

    let outcome = run_line(&fixture, "mirror prune mirror --recursive --unused-for 0d --yes");

    assert!(outcome.code != 0 && outcome.stderr.contains("run_cmd"), "{outcome}");
    assert!(!outcome.stdout.contains("git.example.test/catalog"), "{outcome}");
}

#[test]
fn source_that_cannot_be_computed_fails_after_the_rest() {
    let source = "source = get_env(\"WHERE\", \"CATALOG\")";
    let fixture = stack_in_repository(source, ".terragrunt-stack/app");
    let verify = "mirror verify mirror --recursive";

    assert_snapshot!(run_line(&fixture, MIRROR).expect_code(exit_code::DIFFERENCE).stderr, @"
    + registry.example.test/acme/net 2.0.0
    error: cannot mirror the root module `prod/.terragrunt-stack/app`
      caused by: a stack's catalog is unknown; cannot compute the source of `unit.app` in `prod/terragrunt.stack.hcl`: it depends on the environment variable `WHERE`

    hint: add `--allow-env WHERE`
    hint: to leave the root module out, add it to `exclude` in `provender.hcl`, or pass `--exclude GLOB`
    ");
    assert!(fixture.mirrored("net").is_dir());
    run_line(&fixture, verify).expect_failure(exit_code::DIFFERENCE, "--allow-env WHERE");

    for option in ["--providers-only", "--allow-env WHERE"] {
        run_line(&fixture, &format!("{MIRROR} {option}")).expect_code(0);
        run_line(&fixture, &format!("{verify} {option}")).expect_code(0);
    }
    assert!(repository_catalog(&fixture, "catalog").is_some());
}
