//! `exec` starts no provider that the project or its mirror denies.

use provender_test_support::Reply;
use provender_test_support::fixtures::names::NET;

use crate::commands::release_rules::hints::{deny_labels, fixture, hinted_command};
use crate::commands::release_rules::mirror_clients::{deny, installed_from_network_mirror};

#[test]
fn shim_names_the_replacement_before_a_plan() {
    let fixture = fixture();
    provender_test_support::fixtures::basic::write_program(&fixture, "bin/terraform", "");
    fixture.root([("acme/net", "1.2.0")]);
    fixture.run(["install"]).expect_code(0);
    deny_labels(&fixture, &["net@1.2.0"]);

    let outcome = fixture.run(["exec", "--", "terraform", "plan"]);

    fixture.cx.run(hinted_command(&outcome).split(' ')).expect_code(0);
    assert!(fixture.cx.read("main.tf").contains("1.1.0"));
}

#[test]
fn exec_asks_the_mirror_before_a_provider_starts() {
    use provender_test_support::fixtures::basic::{run_line, write_program};

    let (fixture, server) = installed_from_network_mirror();
    write_program(&fixture, "bin/terraform", "echo 'Terraform v1.9.0'");
    fixture.cx.write("tfplan", "");
    run_line(&fixture, "exec -- terraform plan").expect_code(0);

    deny(&fixture, "mirror", &format!("{NET}@< 1.1"));
    for command in ["plan", "show", "apply tfplan"] {
        run_line(&fixture, &format!("exec -- terraform {command}")).expect_failure(1, "withdrawn");
    }

    for (status, command, runs) in [
        (503, "plan", true),
        (503, "apply tfplan", true),
        (401, "show tfplan", true),
        (401, "validate", true),
        (401, "plan", false),
        (401, "apply tfplan", false),
    ] {
        server.intercept(move |_| Some(Reply::status(status)));
        let outcome = run_line(&fixture, &format!("exec -- terraform {command}"));
        let result = (outcome.code == 0, outcome.stderr.contains("cannot ask the mirror"));
        assert_eq!(result, (runs, runs), "{status} {command}: {outcome}");
    }
    run_line(&fixture, "exec --offline -- terraform apply tfplan").expect_code(0);
}
