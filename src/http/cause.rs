//! Why a request got no response: sorts the errors of the HTTP library and removes repetition.

use std::error::Error;
use std::fmt;
use std::io;
use std::time::Duration;

/// Kinds of network errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransportKind {
    Dns,
    /// No server is listening.
    Refused,
    /// There is no route to the network or host.
    Unreachable,
    /// The proxy did not establish a connection.
    Proxy,
    /// The server's certificate was not issued by a trusted authority.
    UnknownIssuer,
    /// The server's certificate has another problem: expired, wrong host name, ...
    Certificate,
    /// The server's certificate has an unsupported form, such as X.509 version 1.
    UnusualCertificate,
    /// The server requires a client certificate.
    ClientCertificate,
    /// Any other TLS error.
    Tls,
    ConnectTimeout,
    /// The server stopped sending data.
    Stalled,
    /// The whole request took too long.
    TimedOut,
    /// The connection ended before the response was complete.
    Cut,
    /// The request cannot be sent, usually because its URL is too long.
    Invalid,
    Other,
}

impl TransportKind {
    /// Whether a retry may succeed. Certificates do not change between two attempts.
    pub(super) fn is_passing(self) -> bool {
        !matches!(
            self,
            Self::UnknownIssuer
                | Self::Certificate
                | Self::UnusualCertificate
                | Self::ClientCertificate
                | Self::Invalid
        )
    }

    fn phrase(self) -> &'static str {
        match self {
            Self::Dns => "the host name could not be resolved",
            Self::Refused => "the connection was refused",
            Self::Unreachable => "the host is unreachable",
            Self::Proxy => "cannot connect through the proxy",
            Self::UnknownIssuer => {
                "the server's certificate was issued by an authority that is not trusted"
            }
            Self::Certificate => "the server's certificate is not valid",
            Self::UnusualCertificate => "the server's certificate has an unsupported form",
            Self::ClientCertificate => "the server requires a client certificate",
            Self::Tls => "the TLS handshake failed",
            Self::ConnectTimeout => "connecting took too long",
            Self::Stalled => "the server stopped sending data",
            Self::TimedOut => "the response took too long",
            Self::Cut => "the connection ended before the response was complete",
            Self::Invalid => "the request is too long or not valid",
            Self::Other => "the request failed",
        }
    }
}

/// A request without a complete response. Prints what happened; the source has the message of the
/// library.
#[derive(Debug)]
pub struct TransportError {
    kind: TransportKind,
    detail: Option<Detail>,
    is_end_of_input: bool,
}

/// The innermost message of the libraries.
#[derive(Debug)]
struct Detail(String);

impl TransportError {
    pub fn kind(&self) -> TransportKind {
        self.kind
    }

    /// Converts an error of the HTTP library.
    pub(super) fn of(error: &reqwest::Error) -> Self {
        Self {
            kind: kind_of(error),
            detail: detail_of(error),
            is_end_of_input: is_end_of_input(error),
        }
    }

    /// Whether the only problem was that the connection was closed early, without a TCP error.
    pub(super) fn is_end_of_input(&self) -> bool {
        self.is_end_of_input
    }

    pub(super) fn no_address() -> Self {
        Self { kind: TransportKind::Dns, detail: None, is_end_of_input: false }
    }

    /// One of our own timeouts, after `limit`.
    pub(super) fn timeout(kind: TransportKind, limit: Duration) -> Self {
        Self {
            kind,
            detail: Some(Detail(format!("the limit is {limit:?}"))),
            is_end_of_input: false,
        }
    }

    /// A body that ended early without a connection error.
    pub(super) fn cut(got: u64, expected: u64) -> Self {
        let detail = Detail(format!("got {got} of {expected} bytes"));
        Self { kind: TransportKind::Cut, detail: Some(detail), is_end_of_input: false }
    }

    /// A body that arrives so slowly that it would take forever.
    pub(super) fn trickle() -> Self {
        Self {
            kind: TransportKind::Stalled,
            detail: Some(Detail("receiving only a few bytes per second".to_owned())),
            is_end_of_input: false,
        }
    }

    /// A partial response that does not continue the existing part.
    pub(super) fn wrong_range() -> Self {
        let detail = Detail("the server did not send the requested range".to_owned());
        Self { kind: TransportKind::Cut, detail: Some(detail), is_end_of_input: false }
    }
}

impl fmt::Display for TransportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind.phrase())
    }
}

impl Error for TransportError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.detail.as_ref().map(|detail| detail as &dyn Error)
    }
}

impl fmt::Display for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for Detail {}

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

/// The last cause is the most specific. Those above it only add variants of "error while".
fn detail_of(error: &reqwest::Error) -> Option<Detail> {
    let last = causes(error).last()?.to_string();
    // Some messages of the TLS library end with a link to its documentation.
    let words = last.split(": https://").next().unwrap_or_default();
    Some(Detail(words.to_owned()))
}

fn kind_of(error: &reqwest::Error) -> TransportKind {
    let causes = causes(error);
    let find_tls = |cause: &&(dyn Error + 'static)| cause.downcast_ref::<rustls::Error>().cloned();
    if let Some(tls) = causes.iter().find_map(find_tls) {
        return kind_of_tls(&tls);
    }
    if error.is_dns() {
        return TransportKind::Dns;
    }
    if error.is_timeout() {
        let connecting = error.is_connect();
        return if connecting { TransportKind::ConnectTimeout } else { TransportKind::Stalled };
    }
    let io = causes.iter().find_map(|cause| cause.downcast_ref::<io::Error>());
    match io {
        Some(io) => kind_of_io(io.kind()),
        // Errors while connecting are I/O errors, except those from talking to a proxy.
        None if error.is_connect() => TransportKind::Proxy,
        None if error.is_builder() => TransportKind::Invalid,
        // The remaining errors are violations of HTTP, and connections that ended early.
        None if error.is_request() || error.is_body() || error.is_decode() => TransportKind::Cut,
        None => TransportKind::Other,
    }
}

fn is_end_of_input(error: &reqwest::Error) -> bool {
    let causes = causes(error);
    let mut io = causes.iter().filter_map(|cause| cause.downcast_ref::<io::Error>());
    io.any(|io| io.kind() == io::ErrorKind::UnexpectedEof)
}

fn kind_of_tls(error: &rustls::Error) -> TransportKind {
    let demand = rustls::Error::AlertReceived(rustls::AlertDescription::CertificateRequired);
    if *error == demand {
        return TransportKind::ClientCertificate;
    }
    let rustls::Error::InvalidCertificate(reason) = error else {
        return TransportKind::Tls;
    };
    // The verifier uses `Other` for errors that have no name in the protocol.
    if matches!(reason, rustls::CertificateError::Other(_)) {
        return TransportKind::UnusualCertificate;
    }
    // If a private authority was replaced by one with the same name, the signature is invalid.
    if matches!(
        reason,
        rustls::CertificateError::UnknownIssuer | rustls::CertificateError::BadSignature
    ) {
        TransportKind::UnknownIssuer
    } else {
        TransportKind::Certificate
    }
}

fn kind_of_io(kind: io::ErrorKind) -> TransportKind {
    use io::ErrorKind::{
        AddrNotAvailable, BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset,
        HostUnreachable, NetworkUnreachable, UnexpectedEof,
    };

    if kind == ConnectionRefused {
        TransportKind::Refused
    } else if [NetworkUnreachable, HostUnreachable, AddrNotAvailable].contains(&kind) {
        TransportKind::Unreachable
    } else if [ConnectionReset, ConnectionAborted, BrokenPipe, UnexpectedEof].contains(&kind) {
        TransportKind::Cut
    } else {
        TransportKind::Other
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prints_what_happened_and_keeps_the_words_below_as_source() {
        let error = TransportError::cut(3, 10);
        assert_eq!(error.to_string(), "the connection ended before the response was complete");
        assert_eq!(error.source().unwrap().to_string(), "got 3 of 10 bytes");
    }

    #[test]
    fn certificates_are_not_tried_again() {
        for kind in [TransportKind::UnknownIssuer, TransportKind::Certificate] {
            assert!(!kind.is_passing());
        }
        for kind in [TransportKind::Dns, TransportKind::Refused, TransportKind::Cut] {
            assert!(kind.is_passing());
        }
    }

    #[test]
    fn tls_errors_are_sorted() {
        use rustls::{CertificateError, Error, OtherError};

        let webpki_words = || io::Error::other("UnsupportedCertVersion");

        for (error, kind) in [
            (CertificateError::UnknownIssuer, TransportKind::UnknownIssuer),
            (CertificateError::Expired, TransportKind::Certificate),
            (CertificateError::NotValidForName, TransportKind::Certificate),
            (
                CertificateError::Other(OtherError(std::sync::Arc::new(webpki_words()))),
                TransportKind::UnusualCertificate,
            ),
        ] {
            assert_eq!(kind_of_tls(&Error::InvalidCertificate(error)), kind);
        }
        assert_eq!(kind_of_tls(&Error::DecryptError), TransportKind::Tls);
        let demand = Error::AlertReceived(rustls::AlertDescription::CertificateRequired);
        assert_eq!(kind_of_tls(&demand), TransportKind::ClientCertificate);
    }
}
