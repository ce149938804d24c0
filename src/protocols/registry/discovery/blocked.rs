//! Errors for a blocked registry, which responds to every request with 403 or 404. These do not
//! mean that a login or a package is missing.

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ErrorScope};

use crate::http::Response;

/// Terraform's public registry sends this header to the regions that it does not serve.
const FIREWALL_HEADER: &str = "x-amzn-waf-reason";

/// Fails for a 404 that comes from the firewall in front of a registry.
pub(crate) fn reject_firewall_response(
    host: &Hostname,
    response: &Response,
) -> Result<(), Diagnostic> {
    if response.status != 404 || response.header(FIREWALL_HEADER).is_none() {
        return Ok(());
    }

    Err(ErrorKind::Remote
        .error(format!("`{host}` blocks your network or region (status 404)"))
        .hint("set `HTTPS_PROXY` to a proxy that can reach it, or use a mirror")
        .with_scope(ErrorScope::Host))
}

/// Fails for a 403 from a public registry, which has no login. The response must not come from the
/// server of a `host` block, which may have one.
pub(crate) fn reject_public_refusal(
    host: &Hostname,
    response: &Response,
) -> Result<(), Diagnostic> {
    if response.status != 403 || !host.is_public_registry() {
        return Ok(());
    }

    Err(ErrorKind::Remote
        .error(format!("`{host}` is blocked for your network or region (status 403)"))
        .hint(response.details.web_page_hint())
        .with_request_failure(response.details.request_failure())
        .with_scope(ErrorScope::Host))
}

/// The error for a known registry that lacks even its discovery document.
pub(super) fn blocked_error(host: &Hostname) -> Diagnostic {
    ErrorKind::Remote
        .error(format!("`{host}` seems to be blocked or down: it responds only with status 404"))
        .hint("try again later, or check whether a proxy or a firewall blocks it")
        .with_scope(ErrorScope::Host)
}
