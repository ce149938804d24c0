//! Errors from calls to any registry.

use crate::address::Hostname;
use crate::document::JsonError;
use crate::failure::{Classification, Classify, Diagnostic, ExitCode};
use crate::http::{HttpError, allow_hint, place_of};
use crate::registry::RegistryKind;
use crate::registry::discovery_error::token_hint;
use crate::secret::RedactedUrl;

/// Why a registry gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// Service discovery failed.
    #[error("cannot find the {} registry of `{host}`", kind.of_one())]
    Discovery {
        kind: RegistryKind,
        host: Hostname,
        /// Has the scope of the host, since all calls that need this registry share it.
        #[source]
        source: Diagnostic,
    },
    #[error("cannot get {what}")]
    Request {
        /// Completes "cannot get …".
        what: String,
        #[source]
        source: Box<HttpError>,
    },
    /// The registry requires credentials, or rejected those that were sent.
    #[error("{}", unauthorized(host, url, *status, *token_sent))]
    Unauthorized {
        /// The host of the provider or module.
        host: Hostname,
        url: RedactedUrl,
        /// 401 or 403.
        status: u16,
        /// Whether the request included a token.
        token_sent: bool,
    },
    /// The registry requires credentials, but none are sent because only a mirror named it.
    #[error(
        "host `{host}` requires credentials ({status} from `{url}`), but none are sent to addresses that come from a mirror"
    )]
    Withheld {
        /// The host of the provider or module.
        host: Hostname,
        url: RedactedUrl,
        /// 401 or 403.
        status: u16,
    },
    /// A status that has no meaning in the protocol.
    #[error("the registry answered {status} for {what} (`{url}`), expected {}", either(expected))]
    Status {
        /// A description of the requested document.
        what: String,
        /// After redirects.
        url: RedactedUrl,
        status: u16,
        /// The statuses that have a meaning.
        expected: &'static [u16],
    },
    #[error("the registry's answer for {what} (`{url}`) is malformed")]
    Malformed {
        /// A description of the requested document.
        what: String,
        /// After redirects.
        url: RedactedUrl,
        #[source]
        source: JsonError,
    },
}

fn unauthorized(host: &Hostname, url: &RedactedUrl, status: u16, token_sent: bool) -> String {
    if token_sent {
        format!("host `{host}` rejected its credentials ({status} from `{url}`)")
    } else {
        format!(
            "host `{host}` requires credentials ({status} from `{url}`), but none are configured"
        )
    }
}

fn either(statuses: &[u16]) -> String {
    let statuses: Vec<String> = statuses.iter().map(ToString::to_string).collect();
    statuses.join(" or ")
}

/// The hint for a registry that violates the protocol.
pub(super) const FAULT_OF_REGISTRY: &str =
    "this is a bug in the registry; report it to its operator";

impl Classify for CallError {
    fn classify(&self) -> Classification {
        match self {
            Self::Discovery { source, .. } => source.classify(),
            Self::Request { source, .. } => source.classify(),
            Self::Unauthorized { host, token_sent: false, .. } => {
                ExitCode::Authentication.hint(token_hint(host))
            }
            Self::Unauthorized { host, token_sent: true, .. } => {
                ExitCode::Authentication.hint(format!(
                    "the token for `{host}` may have expired or lack access to this address; {}",
                    token_hint(host)
                ))
            }
            Self::Withheld { host, .. } => ExitCode::Authentication
                .hints(place_of(&host.url("/")).map(|place| allow_hint(&place))),
            Self::Status { status: 429, .. } => ExitCode::Remote
                .hint("the registry limits requests; try again later or with a lower `--jobs`"),
            Self::Status { status: 300..=499, .. } => {
                ExitCode::Remote.hint("check the registry's URL, and that the address exists there")
            }
            Self::Status { .. } => {
                ExitCode::Remote.hint("the registry has a problem; try again later")
            }
            Self::Malformed { .. } => ExitCode::Remote.hint(FAULT_OF_REGISTRY),
        }
    }
}
