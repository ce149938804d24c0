//! [`HttpError`], with error kinds and hints.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::PathBuf;

use url::Url;

use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, RequestFailure, UserDisplay, shell,
};
use provender_foundation::fs::DiskError;
use provender_foundation::secret::RedactedUrl;

use crate::http::access::host_and_port;
use crate::http::download::may_be_expired;
use crate::http::private_network::is_metadata_url;
use crate::http::response_details::{RequestedResource, ResponseDetails};
use crate::http::retry::{is_permanent_status, is_transient_status};
use crate::http::transport_error::{TransportError, TransportErrorKind};

/// A failed request, or invalid client settings. All URLs in it are redacted.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// No attempt got a complete response.
    #[error("no complete response from `{url}`{}", attempts_suffix(*attempts))]
    Transport {
        /// After redirects, the last URL.
        url: RedactedUrl,
        attempts: u32,
        /// The reason of the last failure.
        source: TransportError,
    },
    /// The status is not the one expected for a package.
    #[error("`{url}` responded with status {status}{}", attempts_suffix(*attempts))]
    UnexpectedStatus {
        url: RedactedUrl,
        /// The status of the last attempt.
        status: u16,
        details: Box<ResponseDetails>,
        attempts: u32,
    },
    /// A successful response has a web page in place of the file, probably from a proxy, a firewall
    /// or a sign-in portal.
    #[error("`{url}` responded with a web page instead of the file")]
    WebPage { url: RedactedUrl, details: Box<ResponseDetails> },
    /// The URL was refused, and its source gave no usable new one.
    #[error(transparent)]
    Renewal(Diagnostic),
    #[error("`{url}` sends more than the allowed {max_size} bytes")]
    TooLarge {
        url: RedactedUrl,
        /// The limit in bytes.
        max_size: u64,
    },
    /// The size differs from the announced one.
    #[error("`{url}` has {} bytes instead of {expected}", format_received_size(*got, *expected))]
    SizeMismatch {
        url: RedactedUrl,
        /// The announced size in bytes.
        expected: u64,
        /// The actual size. If it is larger than `expected`, reading stopped there.
        got: u64,
    },
    #[error("`{url}` responded with the content encoding `gzip`, but the body is not valid gzip")]
    ContentEncoding { url: RedactedUrl, source: std::io::Error },
    #[error("more than {limit} redirects: {}", format_redirect_chain(redirect_chain))]
    TooManyRedirects {
        limit: usize,
        /// All URLs in order. The last one was not requested.
        redirect_chain: Vec<RedactedUrl>,
    },
    /// A redirect from https to http on another host, or to another scheme.
    #[error("`{from}` redirects to `{to}`, which is not safe to follow")]
    InsecureRedirect { from: RedactedUrl, to: RedactedUrl },
    #[error("`{from}` redirects to an invalid URL")]
    BadRedirect { from: RedactedUrl },
    #[error("cannot request `{url}` with `--offline`")]
    Offline { url: RedactedUrl },
    /// A third party has named a URL on a private network, and the user has not allowed its host.
    #[error("`{url}` is on a private network, and you did not name it yourself")]
    PrivateNetwork {
        url: RedactedUrl,
        /// The host, with the port if it is not the default.
        host: String,
    },
    /// A third party has named the metadata service of a cloud (promise 6).
    #[error("`{url}` is a cloud's metadata service, and you did not name it yourself")]
    MetadataService { url: RedactedUrl },
    /// The name server did not say in time whether a third party's host is public.
    #[error("the DNS lookup of `{host}` timed out")]
    LookupTimeout {
        /// The host, with the port if it is not the default.
        host: String,
    },
    /// A setting such as `AWS_ENDPOINT_URL` has an http URL.
    #[error("`{url}` is a bucket's address without TLS")]
    InsecureBucketUrl { url: RedactedUrl },
    /// A bucket's server sent a redirect. It is not followed, because requests are signed for one
    /// address and region.
    #[error("the server redirects to another address{}", region_suffix(region.as_deref()))]
    BucketRedirect {
        /// Where the bucket is, if the server says so.
        region: Option<String>,
    },
    /// Neither the environment nor a metadata endpoint has credentials for a bucket.
    #[error("there are no credentials for the bucket")]
    NoBucketCredentials,
    #[error("`{url}` is neither an http nor an https URL")]
    UnsupportedScheme { url: RedactedUrl },
    /// A request header is invalid, for example because its value contains a line break.
    #[error("invalid value for the header `{name}`")]
    BadHeader {
        /// The name of the header. Its value is left out because it may be secret.
        name: String,
    },
    #[error("`{}` contains no certificate in PEM format", path.user_display())]
    NoCertificate { path: PathBuf },
    #[error("`{}` contains an unusable certificate", path.user_display())]
    BadCertificate { path: PathBuf, source: Box<dyn Error + Send + Sync> },
    #[error("`{}` contains no unencrypted private key in PEM format", path.user_display())]
    NoPrivateKey { path: PathBuf },
    /// The key does not match the certificate, or one of them is unusable.
    #[error("cannot use the client certificate `{}` with the key `{}`", certificate.user_display(), key.user_display())]
    BadIdentity { certificate: PathBuf, key: PathBuf, source: Box<dyn Error + Send + Sync> },
    /// The HTTP library rejected the settings.
    #[error("cannot set up the HTTP client")]
    Setup { source: Box<dyn Error + Send + Sync> },
    /// Writing the body or reading a certificate file failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl HttpError {
    pub(super) fn transport(url: &Url, source: TransportError) -> Self {
        Self::Transport { url: RedactedUrl::new(url), attempts: 1, source }
    }

    pub(super) fn from_status(url: &Url, details: &ResponseDetails) -> Self {
        let url = RedactedUrl::new(url);
        let details = Box::new(details.clone());
        Self::UnexpectedStatus { url, status: details.status, details, attempts: 1 }
    }

    pub(crate) fn too_large(url: &Url, max_size: u64) -> Self {
        Self::TooLarge { url: RedactedUrl::new(url), max_size }
    }

    pub(crate) fn web_page(url: &Url, details: &ResponseDetails) -> Self {
        Self::WebPage { url: RedactedUrl::new(url), details: Box::new(details.clone()) }
    }

    /// This error as that of the last of `count` attempts.
    pub(super) fn after_attempts(mut self, count: u32) -> Self {
        if matches!(&self, Self::Transport { source, .. } if source.is_final) {
            return self;
        }
        if let Self::Transport { attempts, .. } | Self::UnexpectedStatus { attempts, .. } =
            &mut self
        {
            *attempts = count;
        }
        self
    }

    /// Whether another attempt may succeed.
    pub(super) fn is_transient(&self) -> bool {
        matches!(self, Self::Transport { source, .. } if source.is_retried())
            || matches!(self, Self::UnexpectedStatus { status, .. } if is_transient_status(*status))
    }

    /// The details of the response, if its status is the error.
    pub(super) fn status_details(&self) -> Option<&ResponseDetails> {
        if let Self::UnexpectedStatus { details, .. } = self { Some(details) } else { None }
    }

    /// Whether the only problem was that the connection was closed early, without a TCP error.
    pub(super) fn is_unexpected_eof(&self) -> bool {
        matches!(self, Self::Transport { source, .. } if source.is_unexpected_eof)
    }

    /// The reason without the URL, for the log.
    pub(crate) fn reason(&self) -> String {
        if let Self::Transport { source, .. } = self {
            return source.to_string();
        }
        self.status_details()
            .map_or_else(|| self.to_string(), |details| format!("status {}", details.status))
    }

    /// Whether the server may have refused the URL because its signature has expired.
    pub(crate) fn may_be_expired(&self) -> bool {
        matches!(self, Self::UnexpectedStatus { status, .. } if may_be_expired(*status))
    }

    /// The kind of network error, if this is one.
    pub(crate) fn transport_kind(&self) -> Option<TransportErrorKind> {
        if let Self::Transport { source, .. } = self { Some(source.kind) } else { None }
    }
}

fn attempts_suffix(attempts: u32) -> String {
    if attempts > 1 { format!(" after {attempts} attempts") } else { String::new() }
}

fn region_suffix(region: Option<&str>) -> String {
    region.map_or_else(String::new, |region| format!(", because the bucket is in `{region}`"))
}

fn format_received_size(got: u64, expected: u64) -> String {
    if got > expected { format!("at least {got}") } else { got.to_string() }
}

fn format_redirect_chain(redirect_chain: &[RedactedUrl]) -> String {
    let mut urls: Vec<String> = redirect_chain.iter().map(|hop| format!("`{hop}`")).collect();
    // In a loop, list each URL only once.
    let mut seen = BTreeSet::new();
    urls.retain(|hop| seen.insert(hop.clone()));
    urls.join(", ")
}

impl Classify for HttpError {
    fn classify(&self) -> Classification {
        match self {
            Self::Disk(error) => error.classify(),
            Self::Renewal(error) => error.classify(),
            Self::Transport { url, source, .. } => ErrorKind::Remote
                .hints(transport_hint(source))
                .with_request_failure(transport_failure(url, source)),
            Self::UnexpectedStatus { details, .. } => classify_status(details),
            Self::WebPage { details, .. } => ErrorKind::Remote.hint(details.web_page_hint()),
            Self::SizeMismatch { .. } => ErrorKind::Verification
                .hint("a proxy or an artifact store may have changed the package; if it keeps failing, contact the operator of the source"),
            Self::ContentEncoding { .. } => ErrorKind::Remote
                .hint("the server or a proxy is misconfigured; contact the operator of the server or the proxy"),
            Self::TooLarge { .. }
            | Self::TooManyRedirects { .. }
            | Self::InsecureRedirect { .. }
            | Self::BadRedirect { .. }
            | Self::UnsupportedScheme { .. } => {
                ErrorKind::Remote.hint("the server is misconfigured; contact its operator").with_permanence(true)
            }
            Self::InsecureBucketUrl { .. } => ErrorKind::Local
                .hint("use its https address, or allow http with `AWS_ALLOW_HTTP=true`"),
            Self::BucketRedirect { .. } => ErrorKind::Remote.into(),
            Self::NoBucketCredentials => ErrorKind::Authentication.into(),
            Self::PrivateNetwork { host, .. } => ErrorKind::Remote.hint(allow_host_hint(host)),
            Self::MetadataService { .. } => ErrorKind::Remote.hint(METADATA_HINT),
            Self::LookupTimeout { host } => ErrorKind::Remote.hints([
                "check the DNS settings; the lookup shows whether the host is public, so it is needed behind a proxy, too".to_owned(),
                allow_host_hint(host),
            ]),
            Self::Offline { .. } => ErrorKind::NotFound.into(),
            Self::NoCertificate { .. } | Self::BadCertificate { .. } => ErrorKind::Local
                .hint("`--ca-file` and `--client-cert` need certificates in PEM format"),
            Self::NoPrivateKey { .. } | Self::BadIdentity { .. } => ErrorKind::Local
                .hint("`--client-key` must be the key that belongs to the first certificate in `--client-cert`"),
            Self::BadHeader { .. } | Self::Setup { .. } => ErrorKind::Local.into(),
        }
    }
}

const METADATA_HINT: &str =
    "no package comes from a metadata service; distrust the module or registry that names it";

/// The hint on how to allow requests to a host that a third party chose. A metadata service gets a
/// warning instead, because every module could then read the credentials of this machine.
pub(crate) fn allow_host_hint(host: &str) -> String {
    if Url::parse(&format!("http://{host}")).is_ok_and(|url| is_metadata_url(&url)) {
        return METADATA_HINT.to_owned();
    }

    format!(
        "if you trust it, pass {} (with `mirror`, all its users can then read what comes from there)",
        shell::option("--allow-host", host)
    )
}

fn transport_failure(url: &RedactedUrl, error: &TransportError) -> Option<RequestFailure> {
    let server = host_and_port(&Url::parse(&url.to_string()).ok()?)?;
    Some(RequestFailure { server, status: None, is_transient: error.kind.is_transient() })
}

fn transport_hint(error: &TransportError) -> Option<String> {
    use TransportErrorKind::{ConnectTimeout, ConnectionRefused, Dns, ProxyRefused, Unreachable};

    match (error.kind, error.proxy.as_deref()) {
        // With a proxy, this machine resolves and connects only to the proxy, so these errors are
        // about the proxy.
        (Dns | ConnectionRefused | Unreachable, Some((proxy, _))) => {
            Some(format!("the proxy `{proxy}` cannot be reached; check `{}`", proxy.variable))
        }
        (ConnectTimeout | ProxyRefused(500..), Some((proxy, _))) => Some(format!(
            "the proxy `{proxy}` does not reach the host; check the host name, or add it to `NO_PROXY`"
        )),
        (ProxyRefused(407), Some((proxy, challenges))) => Some(proxy.login_hint(challenges)),
        (kind, _) => direct_hint(kind).map(str::to_owned),
    }
}

fn direct_hint(kind: TransportErrorKind) -> Option<&'static str> {
    match kind {
        TransportErrorKind::ProxyRefused(_) => {
            Some("ask the operator of the proxy to allow this host, or add the host to `NO_PROXY`")
        }
        TransportErrorKind::Dns => Some("check the spelling of the host name and the DNS settings"),
        TransportErrorKind::ConnectionRefused
        | TransportErrorKind::Unreachable
        | TransportErrorKind::ConnectTimeout => {
            Some("check the host and port, and `HTTPS_PROXY` if you need a proxy")
        }
        TransportErrorKind::Proxy => Some("check `HTTPS_PROXY`, or add the host to `NO_PROXY`"),
        TransportErrorKind::UnknownIssuer => Some(
            "to trust a self-signed certificate or a private authority, set `SSL_CERT_FILE` as for the tools, or pass `--ca-file PEM`",
        ),
        TransportErrorKind::CaUsedAsServer => Some(
            "trust the server's certificate itself with `SSL_CERT_FILE` or `--ca-file PEM`, or have it issued with `CA:FALSE`",
        ),
        TransportErrorKind::BadSignature => Some(
            "RSA keys need at least 2048 bits; if a private authority has a new key, trust its new certificate with `SSL_CERT_FILE` or `--ca-file PEM`",
        ),
        TransportErrorKind::TimedOut => {
            Some("to allow more time, set `TF_REGISTRY_CLIENT_TIMEOUT=SECONDS`")
        }
        TransportErrorKind::Stalled => Some(
            "try again later, or give a slow server more time with `PROVENDER_STALL_TIMEOUT=5m`",
        ),
        TransportErrorKind::Truncated => {
            Some("try again later; if it keeps failing, check proxies and firewalls")
        }
        TransportErrorKind::ClientCertificateRequired => Some(
            "use one with `--client-cert PEM` and `--client-key PEM`; a server that you did not name also needs `--allow-host HOST`",
        ),
        TransportErrorKind::UnsupportedCertificate => Some(
            "if `terraform` or `tofu` accept this server, pass `--ca-file PEM` with the intermediate CA's certificate, or else with the server's own; the server's certificate needs X.509 version 3, a `subjectAltName` and no unknown critical extensions",
        ),
        TransportErrorKind::Certificate => {
            Some("check the clock of this machine, and the host name in the certificate")
        }
        TransportErrorKind::NotTls => {
            Some("the server or a proxy may speak plain http; check the scheme and the port")
        }
        TransportErrorKind::Tls
        | TransportErrorKind::InvalidRequest
        | TransportErrorKind::Other => None,
    }
}

fn classify_status(details: &ResponseDetails) -> Classification {
    let status = details.status;
    let error_kind = if matches!(status, 401 | 403 | 407) {
        ErrorKind::Authentication
    } else {
        ErrorKind::Remote
    };
    error_kind
        .hints(details.hints(RequestedResource::Package))
        .with_permanence(is_permanent_status(status))
        .with_request_failure(details.request_failure())
}
