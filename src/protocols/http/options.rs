//! The settings of a client.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::secret::Secret;

use crate::http::access::AccessRules;
use crate::http::proxy::Proxies;
use crate::http::tls::TrustStore;

/// A client certificate and its private key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientIdentity {
    /// The PEM file with the certificate and any intermediate certificates.
    pub certificate: PathBuf,
    /// The PEM file with the unencrypted private key.
    pub key: PathBuf,
}

/// A login for basic authentication, from `.netrc`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BasicCredentials {
    /// `HOST` or `HOST:PORT` as in URLs; `None` for every host.
    pub host: Option<String>,
    pub username: String,
    pub password: Secret,
}

/// The TLS, proxy, timeout and access settings of a client.
#[derive(Debug, Clone)]
pub struct ClientOptions {
    /// The root certificates against which servers are verified. The default has none.
    pub trust_store: TrustStore,
    /// PEM files with CA certificates to trust in addition to the system's (`--ca-file`).
    pub ca_files: Vec<PathBuf>,
    /// The certificate for servers that ask for one (`--client-cert`, `--client-key`).
    pub client_identity: Option<ClientIdentity>,
    /// User names and passwords, only for package downloads. The first match is used; entries
    /// without a host only if no other matches.
    pub netrc_credentials: Vec<BasicCredentials>,
    /// The name of the `.netrc` file, for messages.
    pub netrc_name: String,
    /// The timeout for connecting, including TLS.
    pub connect_timeout: Duration,
    /// How long a server may send nothing.
    pub stall_timeout: Duration,
    /// The wait before the first retry, for libraries that retry by themselves.
    pub retry_delay: Duration,
    /// If the rest of a package would take longer than this, it is fetched over several
    /// connections.
    pub parallel_threshold: Duration,
    /// The timeout for one attempt to get a document, from connecting to the last byte. Packages
    /// have no such limit. Set by `TF_REGISTRY_CLIENT_TIMEOUT`.
    pub request_timeout: Option<Duration>,
    /// Which requests go through which proxy.
    pub proxies: Proxies,
    /// The rules for the credentials and networks that requests may use.
    pub access: Arc<AccessRules>,
    /// Makes every request fail without sending it (`--offline`).
    pub is_offline: bool,
}

impl Default for ClientOptions {
    /// The same timeouts as the tools, where these have one (facts/providers 1.19, 1.20).
    fn default() -> Self {
        Self {
            trust_store: TrustStore::default(),
            ca_files: Vec::new(),
            client_identity: None,
            netrc_credentials: Vec::new(),
            netrc_name: ".netrc".to_owned(),
            connect_timeout: Duration::from_secs(10),
            stall_timeout: Duration::from_secs(30),
            retry_delay: Duration::from_secs(1),
            parallel_threshold: Duration::from_secs(2),
            request_timeout: Some(Duration::from_secs(10)),
            proxies: Proxies::default(),
            access: Arc::default(),
            is_offline: false,
        }
    }
}

impl ClientOptions {
    /// How long a request waits for the head of its response, including the time to connect.
    pub(crate) fn head_timeout(&self) -> Duration {
        self.connect_timeout.saturating_add(self.stall_timeout)
    }

    /// Whether the user has set a CA file or a client certificate. Either can make building the
    /// client fail.
    pub(crate) fn has_custom_settings(&self) -> bool {
        !self.ca_files.is_empty() || self.client_identity.is_some()
    }
}
