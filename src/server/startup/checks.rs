//! The arguments of `provender serve`, and the checks that report a problem with them before a client runs
//! into it.
//!
//! Most results are warnings, since the server can still serve its stored packages.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell, warning, with_causes};
use provender_mirror::{CatalogId, Entry, Mirror};
use provender_packages::context::RunContext;
use provender_protocols::git::GitClient;
use provender_protocols::http::{is_https_or_loopback, is_loopback, is_private_ip, resolve_host};
use provender_settings::Environment;

use crate::access::host_check::HostPolicy;
use crate::connection::TlsFiles;
use crate::monitoring::access_log::LogFormat;
use crate::pull_through::Upstreams;
use crate::routing::routes::parse_host;
use crate::settings::BaseUrl;
use crate::startup::access::AccessOptions;

/// The arguments of `serve`.
pub struct ServeRequest {
    /// The mirror's location as the user wrote it; `None` for the configured or default mirror.
    pub mirror: Option<String>,
    pub listen: SocketAddr,
    pub tls: Option<TlsFiles>,
    /// Where clients reach the proxy in front of the server.
    pub public_url: Option<BaseUrl>,
    pub access: AccessOptions,
    pub access_log: Option<LogFormat>,
    /// The file with the signing keys of providers, relative to `--chdir`.
    pub keys: Option<PathBuf>,
    /// The largest release that a client may publish, in bytes.
    pub max_upload_size: u64,
    pub has_public_fallback: bool,
    pub pull: PullThroughRequest,
    /// The environment variables that look like options, but are misspelt or empty.
    pub unused_variables: Vec<String>,
}

/// The options for pull-through.
pub struct PullThroughRequest {
    /// Whether `--pull-through` is given.
    pub is_explicit: bool,
    /// The hosts that `--upstream` names.
    pub upstreams: Vec<Hostname>,
    pub has_default_upstreams: bool,
    pub list_ttl: Option<Duration>,
    /// The limit for the total size of the mirror's packages, in bytes.
    pub max_size: Option<u64>,
}

impl PullThroughRequest {
    /// Whether the options turn on pull-through. The default mirror in the user's data directory
    /// gets pull-through without any option.
    pub(super) fn is_enabled(&self) -> bool {
        self.is_explicit || !self.upstreams.is_empty()
    }
}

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

/// Fails if clients would send tokens without TLS (promise 5), or if other machines could read
/// private sources without a token (promise 6), or could read the mirror because of a typo (promise
/// 9). Otherwise returns the host names under which the server may respond.
pub(super) async fn check_exposure(
    context: &RunContext<'_>,
    request: &ServeRequest,
    pulls: bool,
) -> Result<HostPolicy, Diagnostic> {
    let public_url = request.public_url.as_ref().map(BaseUrl::as_url);
    let listens_locally = request.listen.ip().to_canonical().is_loopback();

    if request.access.requires_token() {
        let has_secure_listener = request.tls.is_some() || listens_locally;
        if !public_url.map_or(has_secure_listener, is_https_or_loopback) {
            return Err(ErrorKind::Usage
                .error("clients would send their tokens over the network without TLS")
                .hint("add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`"));
        }

        // Packages that need no token are pulled without access to private sources; see
        // `open_origin_factory`.
        return Ok(HostPolicy::AnyName);
    }

    let private_access = if pulls { find_private_access(context, request).await } else { None };
    if !listens_locally || !public_url.is_none_or(is_loopback) {
        check_open_server(request, private_access.as_deref())?;
    }

    // A web page could otherwise read the mirror through a server on loopback. With TLS, browsers
    // refuse a certificate that is not for the page's name.
    let checks_name = private_access.is_some() || (listens_locally && request.tls.is_none());
    Ok(if checks_name { HostPolicy::OwnNames } else { HostPolicy::AnyName })
}

/// Checks a server that accepts other machines without a token, and says that it does.
fn check_open_server(
    request: &ServeRequest,
    private_access: Option<&str>,
) -> Result<(), Diagnostic> {
    if let Some(private_access) = private_access {
        return Err(ErrorKind::Usage
            .error(format!("other machines could use {private_access} without a token"))
            .hint("add `--token-file FILE`, or accept only this machine"));
    }

    if let Some(name) = request.unused_variables.first() {
        return Err(ErrorKind::Usage
            .error(format!("`{name}` sets no option, and the server would be open to other machines without a token"))
            .hint("correct the variable's name or value, or unset it"));
    }

    warning!("this server is open to other machines without a token")
        .hint("`--token-file` requires one")
        .warn();
    Ok(())
}

/// Describes the first private source that clients could read through the server.
async fn find_private_access(context: &RunContext<'_>, request: &ServeRequest) -> Option<String> {
    if !context.settings.allowed_hosts.is_empty() {
        return Some("the access that `--allow-host` grants".to_owned());
    }

    for upstream in &request.pull.upstreams {
        let host = upstream.for_comparison();

        if !Upstreams::is_default(upstream) && may_be_private(host).await {
            return Some(format!("the upstream `{host}`, which has no public address,"));
        }
    }

    None
}

/// Whether `host` may be on a private network. A name that does not resolve counts, because it may
/// lead to a private address later.
async fn may_be_private(host: &str) -> bool {
    let Ok(url) = Url::parse(&format!("https://{host}/")) else { return true };
    let addresses = resolve_host(&url).await;
    addresses.is_empty() || addresses.iter().any(is_private_ip)
}
