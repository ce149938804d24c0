//! The tests notice a recipe that still parses, but no longer does its job.

use std::panic::{self, UnwindSafe};

use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::programs;

use super::example::{PROD, default_tool};
use super::page::{CI, Page, README, read_text};
use super::recovery::{assert_ci_recovers, assert_ci_survives_the_apply, edit_module_version};

fn spoil(name: &'static str, old: &str, new: &str) -> Page {
    let text = read_text(name);
    assert!(text.contains(old), "`{old}` is not in {name}");
    Page::parse(name, &text.replace(old, new))
}

#[track_caller]
fn assert_fails_with(expected: &str, test: impl FnOnce() + UnwindSafe) {
    let payload = panic::catch_unwind(test).expect_err("the spoilt page has passed");
    let message = payload.downcast_ref::<String>().unwrap();
    assert!(message.contains(expected), "{message}");
}

#[test]
fn read_only_init_fails_after_the_apply() {
    let Some(tool) = default_tool() else { return };
    let Some(_) = programs::from_variable(REAL_PROVIDERS) else { return };

    let page = spoil(CI, "-- terraform init", "-- terraform init -lockfile=readonly");
    assert_fails_with("Provider dependency changes detected", || {
        assert_ci_survives_the_apply(&page, &tool);
    });
}

#[test]
fn job_that_accepts_stale_lock_files_fails() {
    let Some(_) = default_tool() else { return };

    let page = spoil(CI, "$ provender install --locked", "$ provender install");
    assert_fails_with("accepted stale lock files", || {
        assert_ci_recovers(&page, PROD, edit_module_version);
    });
}

#[test]
fn stale_skip_and_unknown_command_fail() {
    assert_fails_with("no longer has the skipped", || drop(spoil(README, "cargo test\n", "")));
    assert_fails_with("unknown command `make`", || {
        spoil(README, "cargo test\n", "cargo test\nmake\n");
    });
}
