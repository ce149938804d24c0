//! Conflicts in several root modules, and the inverted tree that their errors advise.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::NET;
use provender_test_support::module::call;

/// Writes a root module with the first of `constraints` on `acme/net`, and a module for each other.
fn write_root(fixture: &Fixture, dir: &str, constraints: &[&str]) {
    let mut main = required_providers([("acme/net", constraints[0])]);
    for (index, constraint) in constraints.iter().enumerate().skip(1) {
        let required = required_providers([("acme/net", *constraint)]);
        fixture.cx.write(&format!("{dir}/m{index}/main.tf"), required);
        main += &call(&format!("m{index}"), &format!("./m{index}"));
    }

    fixture.cx.write(&format!("{dir}/main.tf"), main);
    fixture.backend_in(dir);
}

#[test]
fn each_root_module_has_its_own_conflict_and_its_own_tree() {
    let fixture = Fixture::standard();
    write_root(&fixture, "a", &[">= 2.0", ">= 1.0", "< 2.0"]);
    write_root(&fixture, "b", &["1.0.0", "~> 1.1"]);
    write_root(&fixture, "fine", &["~> 1.0"]);

    let outcome = run_line(&fixture, "lock -r -q").expect_code(exit_code::NOT_FOUND);
    assert_snapshot!(outcome.stderr, @"
    error: cannot lock the root module `a`
      caused by: no version of `registry.example.test/acme/net` matches `>= 1.0.0, >= 2.0.0, < 2.0.0`
      the root module requires `>= 2.0.0` (a/main.tf:3)
      module `m2` from `./m2` requires `< 2.0.0` (a/m2/main.tf:3)
      module `m1` from `./m1` requires `>= 1.0.0` (a/m1/main.tf:3)
    hint: edit the constraints, or the versions of their modules, so that they agree
    hint: run `provender tree --root a --invert registry.example.test/acme/net` to see all modules that require it

    error: cannot lock the root module `b`
      caused by: no version of `registry.example.test/acme/net` matches `1.0.0, ~> 1.1`
      the root module requires `1.0.0` (b/main.tf:3)
      module `m1` from `./m1` requires `~> 1.1` (b/m1/main.tf:3)
    hint: edit the constraints, or the versions of their modules, so that they agree
    hint: run `provender tree --root b --invert registry.example.test/acme/net` to see all modules that require it
    ");

    assert_snapshot!(run_line(&fixture, &format!("tree --root a --invert {NET}")), @"
    code: 12
    --- stdout
    a: registry.example.test/acme/net (the constraints conflict)
    ├── the root module requires `>= 2.0.0` (a/main.tf:3), which conflicts with `< 2.0.0`
    ├── module `m2` from `./m2` requires `< 2.0.0` (a/m2/main.tf:3), which conflicts with `>= 2.0.0`
    │   └── the root module requires it (a/main.tf:13)
    └── 1 other requirement (`-v` shows all)
    --- stderr
    error: cannot resolve the root module `a`
      caused by: no version of `registry.example.test/acme/net` matches `>= 1.0.0, >= 2.0.0, < 2.0.0`
      the root module requires `>= 2.0.0` (a/main.tf:3)
      module `m2` from `./m2` requires `< 2.0.0` (a/m2/main.tf:3)
      module `m1` from `./m1` requires `>= 1.0.0` (a/m1/main.tf:3)

    hint: edit the constraints, or the versions of their modules, so that they agree
    ");

    let verbose = run_line(&fixture, &format!("tree --root a --invert {NET} -v")).stdout;
    assert!(verbose.contains("requires `>= 1.0.0` (a/m1/main.tf:3)\n"), "{verbose}");
}

#[test]
fn root_modules_with_the_same_conflict_share_an_error() {
    let fixture = Fixture::standard();
    write_root(&fixture, "a", &[">= 2.0", "< 2.0"]);
    write_root(&fixture, "b", &[">= 2.0", ">= 1.0", "< 2.0"]);

    assert_snapshot!(run_line(&fixture, "lock -r -q").stderr, @"
    error: the constraints on `registry.example.test/acme/net` conflict in `a`, `b`
      `< 2.0.0` is required in a/m1/main.tf:3, b/m2/main.tf:3
      `>= 2.0.0` is required in a/main.tf:3, b/main.tf:3

    hint: edit the constraints, or the versions of their modules, so that they agree
    hint: run `provender tree --recursive --invert registry.example.test/acme/net` to see all modules that require it
    ");
}

#[test]
fn conflict_is_not_cut_from_a_long_list() {
    let fixture = Fixture::standard();
    let lower_bounds: Vec<_> = (1..12).map(|minor| format!(">= 0.{minor}")).collect();
    let mut constraints: Vec<_> = lower_bounds.iter().map(String::as_str).collect();
    // The modules with these numbers come last, since names are sorted as text.
    constraints.insert(8, ">= 2.0");
    constraints.insert(9, "< 2.0");
    write_root(&fixture, "a", &constraints);

    let outcome = run_line(&fixture, "lock -C a");

    for constraint in ["requires `>= 2.0.0`", "requires `< 2.0.0`", "and 3 more"] {
        assert!(outcome.stderr.contains(constraint), "{outcome}");
    }
}

#[test]
fn tree_shows_both_bounds_if_no_published_version_is_between_them() {
    let fixture = Fixture::standard();
    write_root(&fixture, "a", &[">= 1.5", "< 2.0"]);

    let outcome = run_line(&fixture, &format!("tree -C a --invert {NET}"));

    for bound in ["`>= 1.5.0`", "`< 2.0.0`"] {
        assert!(outcome.stdout.contains(bound), "{outcome}");
    }
    assert!(!outcome.stderr.contains("--invert"), "{outcome}");
}
