//! What `provender serve` checks at its start, so that the operator hears of it before a client does.
//!
//! The results are warnings, since the server can still hand out what it has stored.

use crate::cli::args::GlobalArgs;
use crate::cli::serve_variables::unknown_serve_variables;
use crate::diagnostic::with_causes;
use crate::git::GitClient;
use crate::mirror::{CatalogId, Mirror};
use crate::settings::Environment;

/// Warns about each option that is given.
pub(super) fn warn_ignored(options: &[(&str, bool)], reason: &str) {
    for (name, is_given) in options {
        if *is_given {
            tracing::warn!("ignoring `{name}`: {reason}");
        }
    }
}

/// Warns about global options and variables that no server uses.
pub(super) fn check_global_settings(global: &GlobalArgs, environment: &Environment) {
    let cache_options =
        [("--cache-dir", global.cache_dir.is_some()), ("--link-mode", global.link_mode.is_some())];
    warn_ignored(&cache_options, "the server keeps packages only in its mirror");
    warn_ignored(&[("--jobs", global.jobs.is_some())], "the server downloads when clients ask");

    for name in unknown_serve_variables(environment) {
        tracing::warn!("ignoring `{name}`: it names no option in `provender serve --help`");
    }
}

/// Warns if a server that pulls through cannot write its mirror, or lacks a recent `git`.
pub(super) async fn check_pulling(mirror: &Mirror, git: &GitClient) {
    if let Err(error) = mirror.check_writable().await {
        let cause = with_causes(&error);
        tracing::warn!("pulls will fail until this user can write to the mirror: {cause}");
    }

    if let Err(error) = git.check_version().await {
        tracing::warn!("modules from git cannot be pulled: {}", with_causes(&error));
    }
}

/// Warns if the mirror has repositories, and `git` is not installed.
pub(super) async fn check_serving(mirror: &Mirror, environment: &Environment) {
    if environment.find_program("git").is_some() {
        return;
    }

    match mirror.backend().catalog_ids().await {
        Ok(ids) if ids.iter().any(|id| matches!(id, CatalogId::Repository(_))) => {
            tracing::warn!("clients cannot clone the mirror's repositories; install `git`");
        }
        Ok(_) => {}
        Err(error) => tracing::warn!("{}", with_causes(&error)),
    }
}
