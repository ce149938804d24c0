//! Errors from network mirrors.

use crate::address::{Hostname, Platform, ProviderAddr};
use crate::document::{JsonError, PackageId};
use crate::failure::{Classification, Classify, ExitCode};
use crate::http::HttpError;
use crate::registry::discovery_error::token_hint;
use crate::secret::RedactedUrl;

/// Why a mirror gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum NetworkMirrorError {
    #[error("cannot get {what} from the network mirror")]
    Request {
        /// Completes "cannot get … from the network mirror".
        what: String,
        #[source]
        source: Box<HttpError>,
    },
    #[error("the network mirror does not have `{addr}` (404 from `{url}`)")]
    ProviderNotHere { addr: ProviderAddr, url: RedactedUrl },
    #[error("the network mirror does not have `{}` {} (404 from `{url}`)", id.addr, id.version)]
    VersionNotHere { id: Box<PackageId>, url: RedactedUrl },
    #[error("the network mirror lists `{}` {} but answers 404 for it (`{url}`)", id.addr, id.version)]
    VersionGone { id: Box<PackageId>, url: RedactedUrl },
    #[error("the network mirror `{mirror}` does not have `{}` {} for `{}`", id.addr, id.version, id.platform)]
    PlatformNotHere { id: Box<PackageId>, mirror: RedactedUrl, here: Vec<Platform> },
    /// The mirror requires credentials, or rejected those that were sent.
    #[error("the network mirror {} ({status} from `{url}`)", if *token_sent { "rejected the credentials" } else { "requires credentials, but none are configured" })]
    Unauthorized {
        /// The mirror's host, if a token can be stored for it.
        host: Option<Hostname>,
        url: RedactedUrl,
        /// 401 or 403.
        status: u16,
        /// Whether the request included a token.
        token_sent: bool,
    },
    /// A status that has no meaning in the protocol.
    #[error("the network mirror answered {status} for {what} (`{url}`), expected 200")]
    Status {
        /// A description of the requested document.
        what: String,
        /// After redirects.
        url: RedactedUrl,
        status: u16,
    },
    #[error(
        "the answer of the network mirror from `{url}` must have content type `application/json`, got {got}"
    )]
    ContentType {
        /// After redirects.
        url: RedactedUrl,
        /// The value of the header in backticks, or `none`.
        got: String,
    },
    #[error("the network mirror's answer for {what} (`{url}`) is malformed")]
    Malformed {
        /// A description of the requested document.
        what: String,
        /// After redirects.
        url: RedactedUrl,
        #[source]
        source: JsonError,
    },
    #[error("the network mirror returned `{got}` as `url` of {id}, expected an http or https URL")]
    BadUrl {
        id: Box<PackageId>,
        /// Truncated if it is long.
        got: String,
    },
    /// The archive would be downloaded over plain http without any verification.
    #[error(
        "the network mirror returned the http URL `{url}` for {id} without a hash to verify the package"
    )]
    Unprotected { id: Box<PackageId>, url: RedactedUrl },
    /// The protocol has no URLs for hostnames with a port.
    #[error("`{addr}` has a port in its hostname, which network mirrors do not support")]
    HostWithPort { addr: ProviderAddr },
}

impl NetworkMirrorError {
    /// Whether the mirror reports that it lacks the package, so that another source may be tried.
    pub fn is_absence(&self) -> bool {
        match self {
            Self::ProviderNotHere { .. }
            | Self::VersionNotHere { .. }
            | Self::PlatformNotHere { .. } => true,
            Self::Request { .. }
            | Self::VersionGone { .. }
            | Self::Unauthorized { .. }
            | Self::Status { .. }
            | Self::ContentType { .. }
            | Self::Malformed { .. }
            | Self::BadUrl { .. }
            | Self::Unprotected { .. }
            | Self::HostWithPort { .. } => false,
        }
    }
}

impl Classify for NetworkMirrorError {
    fn classify(&self) -> Classification {
        match self {
            Self::Request { source, .. } => source.classify(),
            Self::ProviderNotHere { .. } | Self::VersionNotHere { .. } => ExitCode::NotFound
                .hint("check that the mirror's URL ends with `/` and that the mirror has this package"),
            Self::PlatformNotHere { here, .. } => {
                let names: Vec<String> = here.iter().map(ToString::to_string).collect();
                ExitCode::NotFound.hint(format!("available platforms: {}", names.join(", ")))
            }
            Self::Unauthorized { host, .. } => {
                ExitCode::Authentication.hints(host.as_ref().map(token_hint))
            }
            Self::HostWithPort { addr } => ExitCode::NotFound.hint(format!(
                "use the mirror's `client/registry.rc` or a `filesystem_mirror`; to ask the registry itself, add `exclude = [\"{}/*/*\"]` to `network_mirror`, and a `direct` block",
                addr.hostname()
            )),
            Self::Status { status: 429, .. } => ExitCode::Remote
                .hint("the mirror limits requests; try again later or with a lower `--jobs`"),
            Self::Status { status: 300..=499, .. } => {
                ExitCode::Remote.hint("check the mirror's URL")
            }
            Self::Status { .. } => {
                ExitCode::Remote.hint("the mirror has a problem; try again later")
            }
            Self::ContentType { .. } => ExitCode::Remote
                .hint("the mirror's web server must send `Content-Type: application/json` for its `.json` files"),
            Self::Unprotected { .. } => ExitCode::Verification
                .hint("serve the archive over https, or list its hash in the mirror's version document"),
            Self::VersionGone { .. } | Self::Malformed { .. } | Self::BadUrl { .. } => {
                ExitCode::Remote.hint("this is a bug in the mirror; report it to its operator")
            }
        }
    }
}
