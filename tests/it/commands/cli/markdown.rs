//! `--format markdown` of `lock` and `outdated`.

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, net_with_versions, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;

/// Two root modules that have locked 1.0.0, and allow all later versions.
fn outdated_roots() -> Fixture {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "1.1.0", "2.0.0"])]);
    for constraint in ["1.0.0", ">= 1.0"] {
        fixture.root_in("a", [("acme/net", constraint)]);
        fixture.root_in("b", [("acme/net", constraint)]);
        run_line(&fixture, "lock -r").expect_code(0);
    }
    fixture
}

#[test]
fn lock_prints_the_table_of_upgrade_also_in_a_preview() {
    let fixture = outdated_roots();
    let table = |options, code| {
        let line = format!("lock -r --format markdown {options}");
        run_line(&fixture, &line).expect_code(code).stdout
    };

    let previews =
        [table("--upgrade --dry-run", 0), table("--upgrade --check", exit_code::DIFFERENCE)];
    let written = table("--upgrade", 0);

    assert_snapshot!(written, @"
    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `2.0.0` **major** | 0 days |  | `a`, `b` |
    ");
    assert_eq!(previews, [written.clone(), written]);
    assert_eq!(table("--upgrade", 0), "");
}

#[test]
fn lock_names_the_commits_of_a_moved_branch() {
    let modules = ModuleFixture::new();
    let repository = modules.repository("net");
    let old = repository.commit([("main.tf", "")], "first");
    modules.root(".", [("net", &repository.source("?ref=main"))]);
    let added = run_line(&modules.base, "lock --format markdown").expect_code(0).stdout;
    assert!(added.contains(" |  | `main` **added** | "), "{added}");

    let new = repository.commit([("main.tf", "# new\n")], "second");
    let moved = run_line(&modules.base, "lock --upgrade --format markdown").expect_code(0).stdout;

    let expected = format!("commit changed from `{}` to `{}`", &old[..7], &new[..7]);
    assert!(moved.contains(&expected), "{moved}");
}

#[test]
fn outdated_prints_only_its_table_on_stdout() {
    assert_snapshot!(run_line(&outdated_roots(), "outdated -r --format markdown"), @"
    code: 0
    --- stdout
    | Package | Current | Allowed | Compatible | Newest | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `2.0.0` | `1.1.0` | `2.0.0` | `a`, `b` |
    --- stderr
    1 of 1 provider can be upgraded, 1 within the constraints
    1 has a version that needs --major
    ");
}
