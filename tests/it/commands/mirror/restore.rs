//! The hint for a pruned package brings it back, without its origin.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::module_mirror::{
    app_address, registry_with_app_module, tagged_repository,
};
use provender_test_support::module::call;

/// Locks and mirrors the root module, prunes all its packages, and follows the hint of `install`.
fn assert_hint_restores(fixture: &Fixture) {
    run_line(fixture, "lock").expect_code(0);
    run_line(fixture, "mirror --root . --to mirror").expect_code(0);
    run_line(fixture, "mirror prune mirror --unused-for 0d --allow-empty --yes").expect_code(0);
    fixture.registry.clear_requests();

    let install = || run_line(fixture, "install --mirror mirror --no-cache");
    let failure = install().expect_failure(exit_code::NOT_FOUND, "no longer in this mirror");
    let (_, hint) =
        failure.stderr.split_once("bring it back with `provender ").expect(&failure.stderr);
    let (command, _) = hint.split_once('`').unwrap();

    let restored = run_line(fixture, command).expect_code(0);
    assert!(restored.stdout.starts_with("mirrored"), "{restored}");
    install().expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn hint_restores_a_provider_a_module_and_a_repository() {
    let configurations: [fn(&Fixture) -> String; 3] = [
        |_| required_providers([("acme/net", "")]),
        |_| call("app", &app_address()),
        |fixture| call("vpc", &(tagged_repository(fixture, "vpc", &[("main.tf", "")]) + "?ref=v1")),
    ];

    for configuration in configurations {
        let fixture = registry_with_app_module();
        fixture.cx.write("main.tf", configuration(&fixture));
        assert_hint_restores(&fixture);
    }
}

#[test]
fn hint_restores_a_provider_that_is_not_locked() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]));
    run_line(&fixture, "mirror --root . --to mirror").expect_code(0);
    run_line(&fixture, "mirror prune mirror --unused-for 0d --allow-empty --yes").expect_code(0);

    let install = || run_line(&fixture, "install --mirror mirror --no-cache");
    let failure = install().expect_failure(exit_code::NOT_FOUND, "no longer in this mirror");
    let (_, hint) = failure.stderr.split_once("with `provender ").expect(&failure.stderr);
    let (command, _) = hint.split_once('`').unwrap();

    run_line(&fixture, command).expect_code(0);
    install().expect_code(0);
}
