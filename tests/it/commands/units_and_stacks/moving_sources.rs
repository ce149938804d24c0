//! Sources that Terragrunt may download in another version than the locked one.

use provender_test_support::Reply;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::terragrunt::{init_repository, unit_with_source};

#[test]
fn branch_is_reported_once_by_lock_and_by_the_check_when_it_moves() {
    let mut modules = ModuleFixture::new();
    init_repository(&mut modules.base, "");
    let fixture = &modules.base;
    let repository = modules.repository("infra");
    repository.commit([("main.tf", "# one")], "v1.0.0");
    for (dir, query) in [("a", "?ref=main"), ("b", ""), ("c", "?ref=v1.0.0")] {
        fixture
            .cx
            .write(&format!("{dir}/terragrunt.hcl"), unit_with_source(&repository.source(query)));
    }

    let stderr = run_line(fixture, "lock -r").expect_code(0).stderr;
    assert_eq!(
        stderr.matches("the tip of a branch or moving tag for 2 units").count(),
        1,
        "{stderr}"
    );
    assert!(!run_line(fixture, "lock -r").stderr.contains("warning"));
    run_line(fixture, "verify --registry -r").expect_code(0);

    repository.commit([("main.tf", "# two")], "v2");
    let outcome = run_line(fixture, "verify --registry -r").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("moved-source"), "{outcome}");
    run_line(fixture, "verify --registry -C c").expect_code(0);

    run_line(fixture, "lock -r --upgrade module.terragrunt-source").expect_code(0);
    run_line(fixture, "verify --registry -r").expect_code(0);
}

#[test]
fn registry_source_without_an_exact_version_is_checked_against_the_newest() {
    let mut fixture = registry_with_remote_module();
    init_repository(&mut fixture, "");
    fixture.cx.write("terragrunt.hcl", unit_with_source(&format!("tfr://{HOST}/acme/far/any")));

    assert!(run_line(&fixture, "lock").expect_code(0).stderr.contains("an exact version"));
    run_line(&fixture, "verify --registry").expect_code(0);

    let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"},{"version":"1.1.0"}]}]}"#;
    fixture.registry.route("/v1/modules/acme/far/any/versions", Reply::body(versions));
    run_line(&fixture, "verify --registry").expect_failure(exit_code::DIFFERENCE, "moved-source");
}
