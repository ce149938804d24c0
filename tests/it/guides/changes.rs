//! The recipes for CI, after the changes that every repository sees.

use crate::support::programs;
use crate::support::terraform::{self, RealTool};

use super::example::{self, DEV, PROD, apply, default_tool, drop_provider};
use super::job::{Job, TOP};
use super::machine::Machine;
use super::network::{Network, REAL_PROVIDERS};
use super::page::{CI, Page};

/// The sections whose recipes update the lock files themselves.
const BOTS: [&str; 2] = ["Open a pull request with upgrades", "Renovate and Dependabot"];

/// Commits a `change` after which the lock files in `dir` are stale, and runs each recipe for `dir`.
pub(super) fn assert_ci_recovers(ci: &Page, dir: &str, change: impl Fn(&Machine<'_>)) {
    let Some(tool) = default_tool() else { return };
    let network = Network::start();
    let laptop = example::adopted(&network, &tool);
    change(&laptop);
    laptop.commit();

    for job in Job::deployments(ci).into_iter().chain(Job::checks(ci)) {
        if [TOP, dir].contains(&job.dir) {
            job.assert_hint_repairs(&laptop);
        }
    }
    Job::new(ci, "Look for new versions", TOP).assert_hint_repairs(&laptop);

    for section in BOTS {
        let bot = laptop.fresh_clone();
        bot.follow(&ci.main_recipe(section));
        bot.commit();
        Job::new(ci, "Check pull requests", TOP).assert_passes(&bot);
    }
}

/// Drops a provider whose resource is in the backend's state, and runs the jobs before and after
/// the apply that destroys the resource.
pub(super) fn assert_ci_survives_the_apply(ci: &Page, tool: &RealTool) {
    let network = Network::start();
    let laptop = example::adopted(&network, tool);
    let deployments = Job::deployments(ci);
    apply(&deployments[0].assert_passes(&laptop), "1 added");

    drop_provider(&laptop, PROD);
    laptop.run("provender lock");
    laptop.commit();

    let runners: Vec<_> = deployments.iter().map(|job| job.assert_passes(&laptop)).collect();
    for runner in &runners {
        // No constraint excludes 3.3.0 any more.
        runner.assert_installed(PROD, "null", "3.2.0");
    }
    apply(&runners[0], "1 destroyed");

    // The checks do not read the state, so they run once.
    for job in deployments.into_iter().chain(Job::checks(ci)) {
        job.assert_passes(&laptop);
    }
}

pub(super) fn edit_module_version(laptop: &Machine<'_>) {
    laptop.edit("envs/prod/main.tf", "6.0.1", "6.1.0");
}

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
