//! The startup checks of `provender serve`, which report a problem before a client runs into it.
//!
//! The results are warnings, since the server can still serve its stored packages.

use std::collections::BTreeSet;

use provender_foundation::diagnostic::{Diagnostic, shell, warning, with_causes};
use provender_mirror::{CatalogId, Entry, Mirror};
use provender_packages::context::RunContext;
use provender_protocols::git::GitClient;
use provender_settings::Environment;

use crate::routing::routes::parse_host;
use crate::settings::BaseUrl;
use crate::startup::request::PullThroughRequest;

/// Warns about the options that a server without pull-through ignores.
pub(super) fn warn_about_unused_options(context: &RunContext<'_>, pull: &PullThroughRequest) {
    let options = [
        ("--pull-through", pull.is_explicit),
        ("--upstream", !pull.upstreams.is_empty()),
        ("--list-ttl", pull.list_ttl.is_some()),
        ("--max-size", pull.max_size.is_some()),
        ("--allow-host", !context.settings.allowed_hosts.is_empty()),
    ];
    let reason = if context.is_online() {
        "it needs `--pull-through`"
    } else {
        "`--offline` turns pull-through off"
    };

    for (name, is_given) in options {
        if is_given {
            tracing::warn!("ignoring `{name}`: {reason}");
        }
    }
}

/// Warns if a server that pulls through cannot write its mirror, or cannot run `git`.
pub(super) async fn check_pulling(mirror: &Mirror, git: &GitClient) {
    if let Err(error) = mirror.check_writable().await {
        let cause = with_causes(&error);
        tracing::warn!("pulls will fail until this user can write to the mirror: {cause}");
    }

    if let Err(error) = git.version().await {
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
            warning!("clients cannot clone the mirror's repositories").hint("install `git`").warn();
        }
        Ok(_) => {}
        Err(error) => tracing::warn!("{}", with_causes(&error)),
    }
}

/// Warns if releases from `provender publish` are stored under another host name than that of
/// `url`. Clients that use the server's name do not find those releases.
pub(super) async fn check_own_hosts(mirror: &Mirror, url: &BaseUrl) -> Result<(), Diagnostic> {
    let Some(own) = parse_host(url.as_url().authority()) else { return Ok(()) };

    let mut others = BTreeSet::new();
    for id in mirror.backend().catalog_ids().await? {
        let Some(host) = id.registry() else { continue };
        let is_new = id.may_have_own_releases() && *host != own && !others.contains(host);
        if is_new
            && let Some(snapshot) = mirror.read_intact(&id).await?
            && snapshot.catalog.entries().any(Entry::is_published)
        {
            others.insert(host.clone());
        }
    }

    for host in others {
        let option = shell::option("--public-url", format!("https://{host}"));
        warning!(
            "own releases are stored under `{host}`, but this server is `{own}`, so clients find them only with its settings"
        )
        .hint(format!("to serve them as `{host}`, pass {option}"))
        .warn();
    }
    Ok(())
}
