//! The recipes for CI, after the changes that every repository sees.

use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::{programs, terraform};

use super::example::{self, DEV, PROD, drop_provider};
use super::page::{CI, Page};
use super::recovery::{assert_ci_recovers, assert_ci_survives_the_apply, edit_module_version};

#[test]
fn ci_passes_before_and_after_the_apply_that_removes_a_provider() {
    let Some(_) = programs::from_variable(REAL_PROVIDERS) else { return };
    for tool in terraform::all() {
        assert_ci_survives_the_apply(&Page::read(CI), &tool);
    }
}

/// To CI, this is a root module without a backend.
#[test]
fn hints_repair_a_dropped_provider_if_only_the_laptop_has_the_backend_file() {
    assert_ci_recovers(&Page::read(CI), DEV, |laptop| {
        example::write_backend(laptop, "envs/dev/generated_backend.tf");
        drop_provider(laptop, DEV);
        laptop.run("provender lock");
    });
}

#[test]
fn hints_repair_an_edited_provider_version() {
    assert_ci_recovers(&Page::read(CI), PROD, |laptop| {
        laptop.edit("envs/prod/main.tf", "3.2.0", "3.3.0");
        laptop.edit("modules/app/main.tf", "3.2.0", "3.3.0");
    });
}

#[test]
fn hints_repair_an_edited_module_version() {
    assert_ci_recovers(&Page::read(CI), PROD, edit_module_version);
}

#[test]
fn hints_repair_an_added_root_module() {
    let dir = "envs/stage";
    assert_ci_recovers(&Page::read(CI), dir, |laptop| example::write_module(laptop, dir));
}
