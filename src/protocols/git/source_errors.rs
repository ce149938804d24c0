//! Errors that git sources share with the other remote module sources.
//!
//! They are defined here because `git` is the lowest layer that reports them.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::RedactedUrl;

use crate::http::{HttpError, allow_host_hint};

/// The URL of the source cannot be parsed.
pub fn bad_url() -> Diagnostic {
    ErrorKind::Local.error("its URL is not valid")
}

/// A redirect chain is longer than `limit`.
pub fn too_many_redirects(limit: usize) -> Diagnostic {
    ErrorKind::Remote.error(format!("the servers redirect more than {limit} times"))
}

/// The error for a downloaded module that names a source on the local disk. Following that source
/// could copy this machine's files into a package (promise 5).
pub fn local_path_in_download() -> Diagnostic {
    ErrorKind::Verification.error("a downloaded module refers to the local disk")
}

/// The source has a `checksum`, but is not an archive.
pub fn checksum_of_directory() -> Diagnostic {
    ErrorKind::Local.error("`checksum` is only supported for archives")
}

/// The error for a failed download. Status 404 and 410 are reported as a missing package.
pub fn request_failed(source: HttpError) -> Diagnostic {
    if let HttpError::UnexpectedStatus { url, status: status @ (404 | 410), .. } = source {
        return unexpected_status(&url, status);
    }
    Diagnostic::from(source).context("cannot download the package")
}

/// `url`, the URL after redirects, responded with an error status.
pub fn unexpected_status(url: &RedactedUrl, status: u16) -> Diagnostic {
    let message = format!("the server answered {status} (`{url}`)");
    match status {
        401 | 403 => ErrorKind::Authentication.error(message),
        404 | 410 => ErrorKind::NotFound.error(message).hint(
            "check the module source; a server may hide packages from requests without credentials",
        ),
        _ => ErrorKind::Remote.error(message),
    }
}

/// A server redirects to an address that servers must not use.
pub fn refused_redirect(to: &str, reason: &str) -> Diagnostic {
    ErrorKind::Verification.error(format!("refused the server's redirect to `{to}`: {reason}"))
}

/// The error for a `server` that requires credentials, but that the user has neither named nor
/// allowed. Sending them could put private files into a mirror (promise 6).
pub fn host_not_allowed(server: &str) -> Diagnostic {
    let error = format!(
        "`{server}` requires credentials, but only a registry, server or downloaded module names it"
    );
    ErrorKind::Authentication.error(error).hint(login_not_sent_hint(server))
}

/// The hint for a `server` that has refused a request without the user's credentials.
pub(super) fn login_not_sent_hint(server: &str) -> String {
    format!("your login was not sent to this server; {}", allow_host_hint(server))
}
