//! Refuses a server that would expose tokens or private packages.

use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning};
use provender_packages::context::RunContext;
use provender_protocols::http::{is_https_or_loopback, is_loopback, is_private_ip, resolve_host};

use crate::access::host_check::HostPolicy;
use crate::pull_through::Upstreams;
use crate::settings::BaseUrl;
use crate::startup::request::ServeRequest;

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
