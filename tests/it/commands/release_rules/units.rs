//! The rules apply to the versions that a Terragrunt unit inherits from its source.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::terragrunt::versions_in_lock_file;

use crate::commands::units_and_stacks::remote_locks::repository;

#[test]
fn release_policy_applies_to_the_versions_of_the_source() {
    let fixture = repository();

    for (rule, reason) in [
        ("min_age = \"7d\"".to_owned(), "it is too new"),
        (format!("deny \"{HOST}/acme/net@1.0.0\" {{}}"), "is denied"),
    ] {
        fixture.cx.write("provender.hcl", rule);

        let outcome = run_line(&fixture, "lock -C live").expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("the unit's source locks"), "{outcome}");
        assert_eq!(versions_in_lock_file(&fixture, "live"), None);
        run_line(&fixture, "mirror --root live --to mirror")
            .expect_failure(exit_code::NOT_FOUND, reason);
    }
}

#[test]
fn hint_for_a_denied_version_keeps_the_providers_that_were_named() {
    let fixture = repository();
    let deny = |name| format!("deny \"{HOST}/acme/{name}@1.0.0\" {{}}\n");
    fixture.cx.write("provender.hcl", ["dns", "net"].map(deny).concat());
    let hinted = format!("lock {NET} --upgrade {HOST}/acme/dns --chdir live --tool tofu");

    let outcome = run_line(&fixture, &format!("lock --upgrade {NET} -C live"))
        .expect_failure(exit_code::NOT_FOUND, &format!("`provender {hinted}`"));

    assert_eq!(outcome.stderr.matches("`provender lock").count(), 1, "{outcome}");
    run_line(&fixture, &hinted).expect_code(0);
}
