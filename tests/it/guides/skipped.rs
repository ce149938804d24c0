//! The commands in the pages that no test runs.

use super::page::{GITHUB_ACTIONS, GITLAB, LOGIN_GUIDE, MIRROR_GUIDE, PRE_COMMIT, README};

/// The page, the first line of the command, and the reason. An entry that matches nothing fails.
pub(super) const SKIPPED: &[(&str, &str, &str)] = &[
    (README, "cargo install --locked --path .", "builds the program"),
    (README, "cargo run --example demo", "builds the program"),
    (README, "cargo test", "runs this test"),
    (README, "provender login registry.example.com", "needs a browser"),
    (PRE_COMMIT, "- id: terraform_providers_lock", "configures a script of pre-commit-terraform"),
    (
        GITHUB_ACTIONS,
        "cargo install --locked --git ${{ vars.PROVENDER_GIT }} \
         --rev ${{ vars.PROVENDER_REV }} provender",
        "builds the program",
    ),
    (GITLAB, "test -x .cache/bin/provender ||", "builds the program"),
    (GITLAB, "curl -fsS -o /tmp/terraform.zip \\", "needs the internet"),
    (LOGIN_GUIDE, "provender auth install-helper", "needs a keyring"),
    (MIRROR_GUIDE, "rsync -a --delete mirror/ build-host:/srv/mirror/", "needs another host"),
];
