//! `exec` in the generated units of a Terragrunt stack that has changed since it was locked.

use provender_test_support::fixtures::basic::run_line;

use crate::commands::units_and_stacks::stacks::{
    COPY, UNIT, call_far, initialized_unit, member, run_in_copy,
};

#[test]
fn shim_says_that_a_call_no_longer_matches_its_lock_entry() {
    let fixture = initialized_unit();
    for dir in [UNIT, COPY] {
        call_far(&fixture, dir, "2.0.0");
    }

    for (command, text) in
        [("init", "not locked"), ("init -upgrade", "not locked"), ("plan", "`far` runs unlocked")]
    {
        let stderr = run_in_copy(&fixture, command);
        assert!(stderr.contains(text) && stderr.contains("lock --root "), "{command}: {stderr}");
    }

    run_line(&fixture, &format!("lock --root {UNIT}")).expect_code(0);
    assert_eq!(run_in_copy(&fixture, "plan"), "");
}

#[test]
fn shim_warns_about_a_changed_stack() {
    let fixture = initialized_unit();
    fixture.cx.write("prod/terragrunt.stack.hcl", member("stack", "eu") + &member("unit", "db"));

    for command in ["init", "plan"] {
        let stderr = run_in_copy(&fixture, command);
        assert!(stderr.contains("has changed since it was generated"), "{command}: {stderr}");
    }
}
