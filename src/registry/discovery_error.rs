//! Errors from service discovery.

use crate::address::Hostname;
use crate::auth::variable_for;
use crate::document::JsonError;
use crate::failure::{Classification, Classify, ExitCode};
use crate::http::HttpError;
use crate::secret::RedactedUrl;

/// Why the services of a host are unknown or unusable.
#[derive(Debug, thiserror::Error)]
pub enum DiscoveryError {
    #[error("cannot discover the services of `{host}`")]
    Request {
        host: Hostname,
        #[source]
        source: Box<HttpError>,
    },
    #[error(
        "`{host}` answered {status} to the service discovery request `{url}`, expected 200 or 404"
    )]
    Status {
        host: Hostname,
        /// After redirects.
        url: RedactedUrl,
        status: u16,
    },
    /// The host requires credentials, or rejected those that were sent.
    #[error("`{host}` answered {status} to the service discovery request `{url}`")]
    Unauthorized {
        host: Hostname,
        /// After redirects.
        url: RedactedUrl,
        status: u16,
    },
    #[error(
        "the service discovery document `{url}` must have content type `application/json`, got {got}"
    )]
    ContentType {
        /// After redirects.
        url: RedactedUrl,
        /// The value of the header in backticks, or `none`.
        got: String,
    },
    #[error("the service discovery document `{url}` is malformed")]
    Malformed {
        /// After redirects.
        url: RedactedUrl,
        #[source]
        source: JsonError,
    },
    #[error("{}", not_offered(host, service, others))]
    NotOffered {
        host: Hostname,
        /// The service id, such as `providers.v1`.
        service: &'static str,
        /// Other versions of the service that the host announces.
        others: Vec<String>,
    },
    #[error("`{host}` has the invalid URL `{value}` for `{service}`: {reason}")]
    ServiceUrl { host: Hostname, service: &'static str, value: String, reason: &'static str },
}

fn not_offered(host: &Hostname, service: &str, others: &[String]) -> String {
    if others.iter().any(|other| other == service) {
        format!("host `{host}` offers `{service}`, but not as a URL")
    } else if others.is_empty() {
        format!("host `{host}` does not offer a registry of this kind (`{service}`)")
    } else {
        format!(
            "host `{host}` does not offer `{service}` in a usable form, only `{}`",
            others.join("`, `")
        )
    }
}

impl Classify for DiscoveryError {
    fn classify(&self) -> Classification {
        match self {
            Self::Request { source, .. } => source.classify(),
            Self::NotOffered { host, .. } => ExitCode::NotFound.hint(format!(
                "check the hostname in the address, or set the registry's URL in a `host \"{host}\"` block of the CLI configuration"
            )),
            Self::Unauthorized { host, .. } => ExitCode::Authentication.hint(token_hint(host)),
            Self::Status { host, .. } | Self::ServiceUrl { host, .. } => {
                ExitCode::Remote.hint(format!(
                    "fix `https://{}/.well-known/terraform.json`, or the `host \"{host}\"` block of the CLI configuration if you have one",
                    host.for_comparison()
                ))
            }
            Self::ContentType { url, .. } | Self::Malformed { url, .. } => ExitCode::Remote
                .hint(format!("if you run this registry, fix its response at `{url}`")),
        }
    }
}

/// The hint for setting a token for `host`.
pub(super) fn token_hint(host: &Hostname) -> String {
    let variable = variable_for(host).map(|name| format!("`{name}` or in ")).unwrap_or_default();
    format!(
        "log in with `provender login {host}`, or set a token for it in {variable}a `credentials \"{host}\"` block of the CLI configuration"
    )
}
