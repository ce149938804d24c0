//! Checks that the CI recipes recover from stale lock files.

use provender_test_support::terraform::RealTool;

use super::example::{self, PROD, apply_prod, default_tool, drop_provider};
use super::job::{CiJob, TOP};
use super::machine::Machine;
use super::network::Network;
use super::page::{INTRODUCTION, OUTDATED_WORKFLOW, Page, UPGRADE_WORKFLOW};

/// Commits a `change` after which the lock files in `dir` are stale, and runs each recipe for `dir`.
pub(super) fn assert_ci_recovers(ci: &Page, dir: &str, change: impl Fn(&Machine<'_>)) {
    let Some(tool) = default_tool() else { return };
    let network = Network::start();
    let laptop = example::adopted(&network, &tool);
    change(&laptop);
    laptop.commit();

    for job in CiJob::deployments(ci).into_iter().chain(CiJob::checks(ci)) {
        if [TOP, dir].contains(&job.dir) {
            job.assert_hint_repairs(&laptop);
        }
    }
    CiJob::new(&Page::read_workflow(OUTDATED_WORKFLOW), INTRODUCTION, TOP)
        .assert_hint_repairs(&laptop);

    // These recipes update the lock files themselves.
    let scheduled = Page::read_workflow(UPGRADE_WORKFLOW).main_recipe(INTRODUCTION);
    for recipe in [scheduled, ci.main_recipe("Renovate and Dependabot")] {
        let bot = laptop.fresh_clone();
        bot.follow(&recipe);
        bot.commit();
        CiJob::new(ci, "Check pull requests", TOP).assert_passes(&bot);
    }
}

/// Drops a provider whose resource is in the backend's state, and runs the jobs before and after
/// the apply that destroys the resource.
pub(super) fn assert_ci_survives_the_apply(ci: &Page, tool: &RealTool) {
    let network = Network::start();
    let laptop = example::adopted(&network, tool);
    let deployments = CiJob::deployments(ci);
    apply_prod(&deployments[0].assert_passes(&laptop), "1 added");

    drop_provider(&laptop, PROD);
    laptop.run("provender lock");
    laptop.commit();

    let runners: Vec<_> = deployments.iter().map(|job| job.assert_passes(&laptop)).collect();
    for runner in &runners {
        // No constraint excludes 3.3.0 any more.
        runner.assert_installed(PROD, "null", "3.2.0");
    }
    apply_prod(&runners[0], "1 destroyed");

    // The checks do not read the state, so they run once.
    for job in deployments.into_iter().chain(CiJob::checks(ci)) {
        job.assert_passes(&laptop);
    }
}

pub(super) fn edit_module_version(laptop: &Machine<'_>) {
    laptop.edit("envs/prod/main.tf", "6.0.1", "6.1.0");
}
