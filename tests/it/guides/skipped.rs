//! The commands in the pages that no test runs.

use super::page::{
    CI, FIRST_STEPS, GITHUB_JOB, GITLAB_JOB, MIRROR_GUIDE, OUTDATED_WORKFLOW, README,
    UPGRADE_WORKFLOW,
};

const BUILD_ON_GITHUB: &str = "cargo install --locked --git ${{ vars.PROVENDER_GIT }} \
                               --rev ${{ vars.PROVENDER_REV }} provender";

/// The page, the first line of the command, and the reason. An entry that matches nothing fails.
pub(super) const SKIPPED: &[(&str, &str, &str)] = &[
    (README, "cargo install --locked --path .", "builds the program"),
    (README, "cargo run --example demo", "builds the program"),
    (README, "cargo test", "runs this test"),
    (
        README,
        "provender login registry.example.com                # OAuth with PKCE",
        "needs a browser",
    ),
    (CI, "- id: terraform_providers_lock", "configures a script of pre-commit-terraform"),
    (GITHUB_JOB, BUILD_ON_GITHUB, "builds the program"),
    (GITLAB_JOB, "test -x .cache/bin/provender ||", "builds the program"),
    (GITLAB_JOB, "curl -fsS -o /tmp/terraform.zip \\", "needs the internet"),
    (OUTDATED_WORKFLOW, BUILD_ON_GITHUB, "builds the program"),
    (UPGRADE_WORKFLOW, BUILD_ON_GITHUB, "builds the program"),
    (FIRST_STEPS, "provender login registry.example.com", "needs a browser"),
    (MIRROR_GUIDE, "rsync -a --delete mirror/ build-host:/srv/mirror/", "needs another host"),
];
