//! Classifies the network errors of `reqwest`, and reduces their causes to the most specific one.

use std::error::Error;
use std::io;
use std::time::Duration;

use crate::http::challenge::Challenges;
use crate::http::proxy::ProxyUrl;

/// Kinds of network errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TransportErrorKind {
    #[error("the host name could not be resolved")]
    Dns,
    /// No server is listening.
    #[error("the connection was refused")]
    ConnectionRefused,
    /// There is no route to the network or host.
    #[error("the host is unreachable")]
    Unreachable,
    /// The proxy did not establish a connection.
    #[error("cannot connect through the proxy")]
    Proxy,
    /// The proxy has answered the request for a tunnel with this status.
    #[error("cannot connect through the proxy")]
    ProxyRefused(u16),
    /// The server's certificate was not issued by a trusted authority.
    #[error("the server's certificate was issued by an authority that is not trusted")]
    UnknownIssuer,
    #[error("the server's certificate has `CA:TRUE`, and is not trusted itself")]
    CaUsedAsServer,
    /// The signature of a certificate or of the handshake is wrong, or its RSA key is too short.
    #[error("the server's certificate is not valid")]
    BadSignature,
    /// The server's certificate has another problem: expired, wrong host name, ...
    #[error("the server's certificate is not valid")]
    Certificate,
    /// The server's certificate or an intermediate one has a form that the verifier refuses, such as
    /// X.509 version 1 or critical certificate policies. The tools accept some of these.
    #[error("the server's certificate chain has an unsupported form")]
    UnsupportedCertificate,
    #[error("the server requires a client certificate")]
    ClientCertificateRequired,
    /// The response to the handshake is not TLS. Usually the server speaks plain http.
    #[error("the server did not respond with TLS")]
    NotTls,
    /// Any other TLS error.
    #[error("the TLS handshake failed")]
    Tls,
    #[error("connecting took too long")]
    ConnectTimeout,
    #[error("the server stopped sending data")]
    Stalled,
    /// The whole request took too long.
    #[error("the response took too long")]
    TimedOut,
    #[error("the connection ended before the response was complete")]
    Truncated,
    /// The request cannot be sent, usually because its URL is too long.
    #[error("the request is too long or not valid")]
    InvalidRequest,
    #[error("the request failed")]
    Other,
}

impl TransportErrorKind {
    /// Whether a retry may succeed. Certificates do not change between two attempts.
    pub(crate) fn is_transient(self) -> bool {
        !matches!(
            self,
            Self::ProxyRefused(400..=407)
                | Self::UnknownIssuer
                | Self::CaUsedAsServer
                | Self::BadSignature
                | Self::Certificate
                | Self::UnsupportedCertificate
                | Self::ClientCertificateRequired
                | Self::NotTls
                | Self::InvalidRequest
        )
    }
}

/// A network error that left a request without a complete response. It displays as a short
/// description, and its source has the details.
#[derive(Debug, thiserror::Error)]
#[error("{kind}")]
pub struct TransportError {
    pub(super) kind: TransportErrorKind,
    /// The most specific description, usually the innermost cause from the HTTP and TLS libraries.
    #[source]
    detail: Option<Box<dyn Error + Send + Sync>>,
    /// Whether the connection was closed early, without a TCP error.
    pub(super) is_unexpected_eof: bool,
    /// Whether the request is not retried, whatever the kind. The message then counts no attempts.
    pub(super) is_final: bool,
    /// The proxy that the request went through, and the authentication schemes that the proxy
    /// offers.
    pub(super) proxy: Option<Box<(ProxyUrl, Challenges)>>,
}

impl TransportError {
    fn new(kind: TransportErrorKind, detail: Option<Box<dyn Error + Send + Sync>>) -> Self {
        Self { kind, detail, is_unexpected_eof: false, is_final: false, proxy: None }
    }

    fn with_detail(
        kind: TransportErrorKind,
        detail: impl Into<Box<dyn Error + Send + Sync>>,
    ) -> Self {
        Self::new(kind, Some(detail.into()))
    }

    /// The same error of a request through `proxy`, which gave `response` when asked for a tunnel.
    pub(crate) fn through_proxy(
        self,
        proxy: &ProxyUrl,
        response: Option<(u16, Challenges)>,
    ) -> Self {
        let (status, challenges) = response.unzip();
        let error = status.filter(|status| *status != 200).map_or(self, |status| {
            let detail = format!("`{proxy}` responded with status {status}");
            Self::with_detail(TransportErrorKind::ProxyRefused(status), detail)
        });
        Self { proxy: Some(Box::new((proxy.clone(), challenges.unwrap_or_default()))), ..error }
    }

    /// Converts an error of the HTTP library.
    pub(crate) fn from_reqwest(error: &reqwest::Error) -> Self {
        // The system's message for a refused connection only repeats our description.
        let kind = classify(error);
        let has_detail = kind != TransportErrorKind::ConnectionRefused;
        let detail = if has_detail { innermost_detail(error) } else { None };

        Self { is_unexpected_eof: is_unexpected_eof(error), ..Self::new(kind, detail) }
    }

    /// Whether the request is sent again after this error.
    pub(super) fn is_retried(&self) -> bool {
        self.kind.is_transient() && !self.is_final
    }

    pub(crate) fn no_address() -> Self {
        Self { is_final: true, ..Self::new(TransportErrorKind::Dns, None) }
    }

    /// One of our own timeouts, after `limit`.
    pub(crate) fn timeout(kind: TransportErrorKind, limit: Duration) -> Self {
        Self::with_detail(kind, format!("the limit is {limit:?}"))
    }

    /// A body that ended early without a connection error.
    pub(crate) fn truncated(got: u64, expected: u64) -> Self {
        Self::with_detail(TransportErrorKind::Truncated, format!("got {got} of {expected} bytes"))
    }

    /// A body that arrives so slowly that it would take forever.
    pub(crate) fn too_slow() -> Self {
        Self::with_detail(TransportErrorKind::Stalled, "receiving only a few bytes per second")
    }

    /// A partial response that does not continue the existing part.
    pub(crate) fn wrong_range() -> Self {
        Self::with_detail(
            TransportErrorKind::Truncated,
            "the server did not send the requested range",
        )
    }
}

/// The causes of `error`, outermost first. `source` skips an error that is wrapped in an I/O error,
/// so look for it separately.
fn causes(error: &reqwest::Error) -> Vec<&(dyn Error + 'static)> {
    let mut causes = Vec::new();
    let mut next = error.source();
    while let Some(cause) = next {
        causes.push(cause);
        let wrapped = cause.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        next = wrapped.map(|inner| inner as &(dyn Error + 'static)).or_else(|| cause.source());
    }
    causes
}

/// The innermost cause of `error`, which is the most specific. The outer causes only add variants
/// of "error while".
fn innermost_detail(error: &reqwest::Error) -> Option<Box<dyn Error + Send + Sync>> {
    let last = causes(error).last()?.to_string();
    // Some messages of the TLS library end with a link to its documentation.
    let message = last.split(": https://").next().unwrap_or_default();
    Some(message.into())
}

fn classify(error: &reqwest::Error) -> TransportErrorKind {
    let causes = causes(error);
    if let Some(tls) = causes.iter().find_map(|cause| cause.downcast_ref::<rustls::Error>()) {
        // After the handshake, the same error means damaged data, which a retry may fix.
        let not_tls = rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType);
        if error.is_connect() && *tls == not_tls {
            return TransportErrorKind::NotTls;
        }
        return classify_tls(tls);
    }

    if error.is_dns() {
        return TransportErrorKind::Dns;
    }
    if error.is_timeout() {
        return if error.is_connect() {
            TransportErrorKind::ConnectTimeout
        } else {
            TransportErrorKind::Stalled
        };
    }

    let io = causes.iter().find_map(|cause| cause.downcast_ref::<io::Error>());
    match io {
        Some(io) => classify_io(io.kind()),
        // Errors while connecting are I/O errors, except those from talking to a proxy.
        None if needs_proxy_login(&causes) => TransportErrorKind::ProxyRefused(407),
        None if error.is_connect() => TransportErrorKind::Proxy,
        None if error.is_builder() => TransportErrorKind::InvalidRequest,
        // The remaining errors are violations of HTTP, and connections that ended early.
        None if error.is_request() || error.is_body() || error.is_decode() => {
            TransportErrorKind::Truncated
        }
        None => TransportErrorKind::Other,
    }
}

/// Whether a proxy has refused the tunnel with status 407. This compares the message, because the
/// HTTP library does not export the error's type, and `probe_tunnel` cannot ask a proxy that uses
/// TLS.
fn needs_proxy_login(causes: &[&(dyn Error + 'static)]) -> bool {
    causes.last().is_some_and(|cause| cause.to_string().ends_with("proxy authorization required"))
}

fn is_unexpected_eof(error: &reqwest::Error) -> bool {
    let causes = causes(error);
    let mut io = causes.iter().filter_map(|cause| cause.downcast_ref::<io::Error>());
    io.any(|io| io.kind() == io::ErrorKind::UnexpectedEof)
}

fn classify_tls(error: &rustls::Error) -> TransportErrorKind {
    let certificate_required =
        rustls::Error::AlertReceived(rustls::AlertDescription::CertificateRequired);
    if *error == certificate_required {
        return TransportErrorKind::ClientCertificateRequired;
    }

    let rustls::Error::InvalidCertificate(reason) = error else {
        return TransportErrorKind::Tls;
    };
    // The verifier uses `Other` for errors that have no name in the protocol.
    if let rustls::CertificateError::Other(other) = reason {
        return match other.0.downcast_ref::<webpki::Error>() {
            Some(webpki::Error::CaUsedAsEndEntity) => TransportErrorKind::CaUsedAsServer,
            Some(_) | None => TransportErrorKind::UnsupportedCertificate,
        };
    }

    if *reason == rustls::CertificateError::UnknownIssuer {
        TransportErrorKind::UnknownIssuer
    } else if *reason == rustls::CertificateError::BadSignature {
        TransportErrorKind::BadSignature
    } else if matches!(reason, rustls::CertificateError::InvalidPurposeContext { .. }) {
        // Unlike the tools, the verifier does not take `anyExtendedKeyUsage` to include servers.
        TransportErrorKind::UnsupportedCertificate
    } else {
        TransportErrorKind::Certificate
    }
}

fn classify_io(kind: io::ErrorKind) -> TransportErrorKind {
    use io::ErrorKind::{
        AddrNotAvailable, BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset,
        HostUnreachable, NetworkUnreachable, UnexpectedEof,
    };

    if kind == ConnectionRefused {
        TransportErrorKind::ConnectionRefused
    } else if [NetworkUnreachable, HostUnreachable, AddrNotAvailable].contains(&kind) {
        TransportErrorKind::Unreachable
    } else if [ConnectionReset, ConnectionAborted, BrokenPipe, UnexpectedEof].contains(&kind) {
        TransportErrorKind::Truncated
    } else {
        TransportErrorKind::Other
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn displays_the_kind_and_keeps_the_detail_as_source() {
        let error = TransportError::truncated(3, 10);
        assert_eq!(error.to_string(), "the connection ended before the response was complete");
        assert_eq!(error.source().unwrap().to_string(), "got 3 of 10 bytes");
    }

    #[test]
    fn certificate_errors_are_not_retried() {
        for kind in [TransportErrorKind::UnknownIssuer, TransportErrorKind::Certificate] {
            assert!(!kind.is_transient());
        }
        for kind in [
            TransportErrorKind::Dns,
            TransportErrorKind::ConnectionRefused,
            TransportErrorKind::Truncated,
        ] {
            assert!(kind.is_transient());
        }
    }

    #[test]
    fn tls_errors_are_classified() {
        use rustls::{CertificateError, Error, OtherError};

        let other =
            |error: webpki::Error| CertificateError::Other(OtherError(std::sync::Arc::new(error)));

        for (error, kind) in [
            (CertificateError::UnknownIssuer, TransportErrorKind::UnknownIssuer),
            (CertificateError::Expired, TransportErrorKind::Certificate),
            (CertificateError::NotValidForName, TransportErrorKind::Certificate),
            (other(webpki::Error::CaUsedAsEndEntity), TransportErrorKind::CaUsedAsServer),
            (
                other(webpki::Error::UnsupportedCertVersion),
                TransportErrorKind::UnsupportedCertificate,
            ),
        ] {
            assert_eq!(classify_tls(&Error::InvalidCertificate(error)), kind);
        }

        assert_eq!(classify_tls(&Error::DecryptError), TransportErrorKind::Tls);
        let certificate_required =
            Error::AlertReceived(rustls::AlertDescription::CertificateRequired);
        assert_eq!(
            classify_tls(&certificate_required),
            TransportErrorKind::ClientCertificateRequired
        );
    }
}
