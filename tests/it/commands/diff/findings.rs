//! What `diff` says about the calls that another version of a module breaks.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::served_mirror::assert_has;
use provender_test_support::repository::{commit_all, git, git_init};
use provender_test_support::{Fault, Reply};

use crate::commands::upgrade::breaking_changes::{
    FITTING, call, finding_lines, findings, with_breaking_release,
};

const LOST_ARGUMENT: &str = "removed_argument cluster_name main.tf:4";
const NEW_PACKAGE: &str = "/v1/modules/acme/far/any/2.0.0/module.zip";

fn broken_call() -> String {
    call("far", &format!("cluster_name = 1\n{FITTING}"))
}

/// A repository whose only commit locks 1.0.0, with a call that 2.0.0 breaks.
fn with_locked_call() -> Fixture {
    let fixture = with_breaking_release();
    git_init(&fixture.cx.work_dir());
    fixture.cx.write("main.tf", broken_call());
    fixture.run(["lock"]).expect_code(0);
    commit_all(&fixture.cx.work_dir(), "lock");
    fixture
}

/// Raises the version as a bot does, and returns the notes of `lock`.
fn raise_version(fixture: &Fixture) -> String {
    fixture.cx.write("main.tf", broken_call().replace("1.0.0", "2.0.0"));
    fixture.run(["lock"]).expect_code(0).stderr
}

#[track_caller]
fn diff_findings(fixture: &Fixture, arguments: &[&str]) -> Vec<String> {
    let outcome = fixture.cx.run(["diff", "--json"].iter().chain(arguments)).expect_code(0);
    finding_lines(&outcome.result(), "changes")
}

#[test]
fn findings_are_those_of_upgrade_until_the_call_is_repaired() {
    let fixture = with_locked_call();
    assert_eq!(findings(&fixture, &[]), [LOST_ARGUMENT]);

    assert_has(&raise_version(&fixture), &["note: `provender diff` shows"], &[]);
    assert_has(&fixture.run(["lock"]).stderr, &[], &["provender diff"]);

    assert_eq!(diff_findings(&fixture, &[]), [LOST_ARGUMENT]);
    assert_has(&fixture.run(["diff"]).stdout, &["argument cluster_name is gone (main.tf:4)"], &[]);
    let markdown = fixture.run(["diff", "--format", "markdown"]).stdout;
    assert_has(&markdown, &["argument `cluster_name` is gone (`main.tf:4`)"], &["<details>"]);

    fixture.cx.write("main.tf", call("far", FITTING).replace("1.0.0", "2.0.0"));
    assert_eq!(diff_findings(&fixture, &[]), [""; 0]);
}

#[test]
fn packages_come_from_the_cache_or_else_from_their_origin() {
    let fixture = with_locked_call();
    raise_version(&fixture);
    assert_eq!(diff_findings(&fixture, &["--offline"]), [LOST_ARGUMENT]);

    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    let not_compared = "not_compared new_version_not_read main.tf:1";
    assert_eq!(diff_findings(&fixture, &["--offline"]), [not_compared]);
    assert_eq!(diff_findings(&fixture, &[]), [LOST_ARGUMENT]);
}

#[test]
fn host_that_does_not_answer_fails_nothing() {
    let fixture = with_locked_call();
    raise_version(&fixture);
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.fault(NEW_PACKAGE, Fault::Stall { after: 10 });

    assert_eq!(diff_findings(&fixture, &[]), ["not_compared new_version_not_read main.tf:1"]);
}

#[test]
fn package_that_differs_from_its_entry_gets_a_warning() {
    let fixture = with_locked_call();
    raise_version(&fixture);
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.route(NEW_PACKAGE, Reply::body(zip(&[archive_file("main.tf", "")])));

    let outcome = fixture.run(["diff"]).expect_code(0);

    assert_has(&outcome.to_string(), &["not compared", "warning: cannot read"], &["is gone"]);
}

#[test]
fn denied_old_version_is_not_downloaded() {
    let fixture = with_locked_call();
    raise_version(&fixture);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/far/any@1.0.0\" {{}}\n"));
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.clear_requests();

    let not_compared = "not_compared old_version_not_read main.tf:1";
    assert_eq!(diff_findings(&fixture, &[]), [LOST_ARGUMENT, not_compared]);
    assert_has(&fixture.registry.request_lines().concat(), &[NEW_PACKAGE], &["1.0.0"]);
}

#[test]
fn calls_are_compared_if_the_new_revision_is_checked_out() {
    let fixture = with_locked_call();
    let dir = fixture.cx.work_dir();
    raise_version(&fixture);
    commit_all(&dir, "raise");
    git(&dir, &["tag", "raised"]);

    assert_eq!(diff_findings(&fixture, &["raised~1", "raised"]), [LOST_ARGUMENT]);

    git(&dir, &["checkout", "--quiet", "raised~1"]);
    assert_eq!(diff_findings(&fixture, &["raised~1", "raised"]), ["not_compared not_checked_out"]);
    assert_has(&fixture.run(["diff", "raised~1", "raised"]).to_string(), &["not compared"], &[]);
}

#[test]
fn no_request_is_made_without_a_changed_module() {
    let fixture = with_locked_call();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.clear_requests();
    fixture.cx.write("main.tf", call("far", FITTING));

    fixture.run(["diff"]).expect_code(0);

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
