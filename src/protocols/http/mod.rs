//! The HTTP client, with retries, redirects and resumable downloads.
//!
//! [`Client`] reads small responses into memory (`get`, `post`) and streams packages to disk
//! (`download`). `attempt` sends a request and follows its redirects. `access` decides which
//! credentials and networks it may use. See also `retry`, `proxy` and `tls`.
//!
//! Only this module creates `reqwest` clients. It interprets statuses only to decide on retries:
//! the protocol clients know what a 404 means. It follows facts/providers on discovery (1.5 to
//! 1.9), registries (2.6, 2.7) and mirrors (8.4).
//!
//! Every server, and everyone on the network path to it, may be hostile:
//!
//! | attack | defence |
//! |---|---|
//! | a redirect carries the token to another host | the token is dropped when scheme, host or port changes, and stays dropped |
//! | a redirect leaves the path of `--allow-host` on the same server | the token and this machine's login are dropped, too |
//! | a response contains a URL that only this machine can reach, or that needs this machine's login | what a request may use depends on who chose its URL (see `access`) |
//! | a redirect leads from https to plain http | refused, unless it stays on its host |
//! | a redirect leads to `file:` or another scheme | refused |
//! | endless redirects | refused beyond the limit of the request |
//! | a body larger than memory or disk, announced or not | reading stops at the limit of the request |
//! | a compressed body that expands endlessly | the limit applies to the decompressed bytes |
//! | a body that trickles or never ends | timeouts for connecting, for silence, and for whole documents |
//! | an incomplete body is taken for a complete one | the announced length and the expected size of a package are checked |
//! | a resumed package combines parts of two different files | resuming requires the exact range and a strong validator with `If-Range`; a partial file from an earlier run is only resumed if the digest is known, and downloaded again if the result does not match it |
//! | a rate limit of one host delays everything | only requests to this host wait (see `rate_limiter`) |
//! | `Retry-After` makes the program wait for a year | the wait is limited |
//! | a URL in a message or log exposes a signed query | only [`RedactedUrl`](provender_foundation::secret::RedactedUrl) is printed |
//!
//! Specification:
//! <https://www.rfc-editor.org/rfc/rfc9110>

mod access;
mod attempt;
mod basic_auth;
mod challenge;
mod client;
mod download;
mod error;
mod get;
mod options;
mod origin;
mod post;
mod private_network;
mod proxy;
mod request_body;
mod response;
mod response_details;
mod retry;
#[cfg(test)]
mod tests;
mod tls;
mod transport_error;

pub use access::{
    AccessLevel, AccessRules, AllowedHost, AllowedHosts, DownloadPurpose, SpecifiedBy,
    host_and_port,
};
pub(crate) use attempt::{MIN_UPLOAD_BYTES_PER_SEC, name_proxy, receive_with_timeout};
pub(crate) use basic_auth::{set_userinfo, without_userinfo};
pub(crate) use challenge::{Challenge, Scheme};
pub use client::Client;
pub(crate) use client::Pool;
pub use download::hashing_writer::MAX_BUFFERED_BYTES;
pub use download::ranges::RangeSource;
pub(crate) use download::speed_monitor::SpeedMonitor;
pub use download::{
    DownloadProgress, DownloadRequest, DownloadedFile, NoProgress, UrlRenewal, may_be_expired,
};
pub use error::HttpError;
pub(crate) use error::allow_host_hint;
pub use get::{DocumentRequest, OverflowPolicy};
pub use options::{BasicCredentials, ClientIdentity, ClientOptions};
pub(crate) use origin::is_same_origin;
pub use origin::{is_https_or_loopback, is_loopback, is_safe_reference, upgrade_reference};
pub use post::PostRequest;
pub(crate) use private_network::is_metadata_url;
pub use private_network::{is_private_ip, resolve_host};
pub use proxy::{NoProxy, Proxies, ProxyUrl};
pub use request_body::RequestBody;
pub use response::Response;
pub use response_details::{RequestedResource, ResponseDetails};
pub(crate) use response_details::{SentAuthentication, refusal_reason};
pub use retry::RetryPolicy;
pub(crate) use retry::{is_permanent_status, is_transient_status};
pub use tls::algorithms::crypto_provider;
pub use tls::{TrustStore, read_certificates, read_private_key};
pub(crate) use transport_error::TransportErrorKind;

pub use reqwest::Method;
