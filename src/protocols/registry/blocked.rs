//! Errors for a blocked registry, which responds to every request with 404. Such a 404 does not
//! mean that a package is missing.

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ErrorScope};

use crate::http::Response;

/// Terraform's public registry sends this header to the regions that it does not serve.
const FIREWALL_HEADER: &str = "x-amzn-waf-reason";

/// Fails for a 404 that comes from the firewall in front of a registry.
pub(super) fn reject_firewall_response(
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

/// The error for a known registry that lacks even its discovery document.
pub(super) fn blocked_error(host: &Hostname) -> Diagnostic {
    ErrorKind::Remote
        .error(format!("`{host}` seems to be blocked or down: it responds only with status 404"))
        .hint("try again later, or check whether a proxy or a firewall blocks it")
        .with_scope(ErrorScope::Host)
}
