//! The HTTP client, with its connection pools and shared timeouts.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use url::Url;

use provender_foundation::secret::RedactedUrl;

use crate::http::access::{AccessLevel, AccessRules, SpecifiedBy, host_and_port};
use crate::http::error::HttpError;
use crate::http::options::{BasicCredentials, ClientOptions};
use crate::http::origin;
use crate::http::private_network::{
    PublicResolver, is_metadata_ip, is_metadata_url, is_private_ip, is_public_download_url,
    resolve_host,
};
use crate::http::proxy::ProxyUrl;
use crate::http::retry::rate_limiter::{HostRateLimiters, RateLimiter};
use crate::http::tls::TlsConfigs;
use crate::http::transport_error::TransportError;

/// Limits the memory of downloads. Each download takes one permit. A range download takes several
/// more, so it cannot start while many downloads are running.
const MEMORY_PERMITS: usize = 16;

/// The size limit for the headers of an HTTP/2 response. `hyper` accepts about 400 KiB over
/// HTTP/1.1, but by default only 16 KiB over HTTP/2.
const MAX_HTTP2_HEADER_BYTES: u32 = 512 << 10;

/// The HTTP client for all requests to registries, mirrors, buckets and file servers.
///
/// A command creates it from [`ClientOptions`]. Clones are cheap, and share the connections and the
/// rate limits. Every request and redirect is checked against `--offline` and the [`AccessRules`].
/// A new client treats URLs as the user's own, so use [`Self::with_specified_by`] for a URL from a
/// third party.
#[derive(Debug, Clone)]
pub struct Client {
    inner: Arc<ClientState>,
    /// Who chose the URLs of the requests.
    specified_by: SpecifiedBy,
    /// The server that will receive the responses, such as the OCI registry for which a token is
    /// requested. It limits the access level of the requests.
    receiver: Option<Arc<Url>>,
    /// Whether downloads use [`ClientOptions::netrc_credentials`].
    uses_netrc: bool,
    /// Whether the logins in the URLs of the requests are this machine's, and not a source's own.
    has_machine_logins: bool,
    /// The access level that every request has, whatever the rules say about its URL.
    min_access: AccessLevel,
}

#[derive(Debug)]
struct ClientState {
    clients: Mutex<Vec<(PoolKey, reqwest::Client)>>,
    /// Loaded at the first request, since that takes longer than a whole run without requests.
    certificates: Mutex<Option<TlsConfigs>>,
    rate_limiters: HostRateLimiters,
    /// The permits that limit the memory of concurrent downloads; see [`MEMORY_PERMITS`].
    memory_permits: Arc<Semaphore>,
    options: ClientOptions,
    /// The pools of [`Client::with_ca_bundle`], so that each bundle is loaded once.
    by_ca_bundle: Mutex<BTreeMap<PathBuf, Arc<Self>>>,
}

/// The kind of connections that a request uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pool {
    /// For small responses: HTTP/2 if the server supports it.
    Documents,
    /// For large responses and uploads of files: HTTP/1.1 with one connection per request. All
    /// streams of an HTTP/2 connection share one window and one TCP connection, which slows down
    /// large transfers.
    Packages,
}

/// Requests share connections only if their keys are equal.
#[derive(Debug, Clone, PartialEq, Eq)]
struct PoolKey {
    pool: Pool,
    access: AccessLevel,
    proxy: Option<ProxyUrl>,
}

impl ClientState {
    fn client(&self, key: PoolKey) -> Result<reqwest::Client, HttpError> {
        let mut clients = self.clients.lock();
        if let Some((_, client)) = clients.iter().find(|(existing, _)| *existing == key) {
            return Ok(client.clone());
        }

        let mut loaded = self.certificates.lock();
        let certificates = loaded.take().map_or_else(|| TlsConfigs::load(&self.options), Ok)?;
        let built = self.build(&key, loaded.insert(certificates));
        let client = built.map_err(|error| HttpError::Setup { source: error.into() })?;
        clients.push((key, client.clone()));
        Ok(client)
    }

    fn build(&self, key: &PoolKey, certificates: &TlsConfigs) -> reqwest::Result<reqwest::Client> {
        let options = &self.options;
        let is_full = key.access == AccessLevel::Full;
        let tls = if is_full { &certificates.with_identity } else { &certificates.anonymous };
        let mut tls = tls.clone();

        let mut builder = reqwest::Client::builder()
            .user_agent(concat!("provender/", env!("CARGO_PKG_VERSION")))
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(options.connect_timeout);
        builder = match &key.proxy {
            Some(proxy) => builder.proxy(proxy.to_proxy()?),
            None if key.access == AccessLevel::PublicNetwork => {
                builder.no_proxy().dns_resolver(PublicResolver)
            }
            None => builder.no_proxy(),
        };

        tls.alpn_protocols = vec![b"http/1.1".to_vec()];
        if key.pool == Pool::Documents {
            tls.alpn_protocols.insert(0, b"h2".to_vec());

            // A timeout ends a request, but not its HTTP/2 connection, which later requests would
            // share even if it has gone silent. So ping the server before a request gives up, and
            // wait for the pong as long as for a response. A late pong closes the connection even if
            // other data is arriving, so transfers that may take longer use the other pool.
            let head_timeout = options.head_timeout();
            let timeout = options.request_timeout.unwrap_or(head_timeout).min(head_timeout);
            builder = builder
                .http2_keep_alive_interval(timeout / 2)
                .http2_keep_alive_timeout(timeout)
                .http2_max_header_list_size(MAX_HTTP2_HEADER_BYTES);
        } else {
            builder = builder.http1_only();
        }

        builder.tls_backend_preconfigured(tls).build()
    }
}

impl Client {
    /// Creates a client with its own connection pools. Connects to nothing yet.
    ///
    /// Fails if a CA file or the client certificate is invalid.
    pub fn new(options: ClientOptions) -> Result<Self, HttpError> {
        let inner = ClientState {
            clients: Mutex::default(),
            certificates: Mutex::default(),
            rate_limiters: HostRateLimiters::default(),
            memory_permits: Arc::new(Semaphore::new(MEMORY_PERMITS)),
            options,
            by_ca_bundle: Mutex::default(),
        };

        if inner.options.has_custom_settings() {
            // Report invalid settings now rather than at the first request.
            inner.client(PoolKey {
                pool: Pool::Documents,
                access: AccessLevel::Full,
                proxy: None,
            })?;
        }

        Ok(Self {
            inner: Arc::new(inner),
            specified_by: SpecifiedBy::User,
            receiver: None,
            uses_netrc: true,
            has_machine_logins: false,
            min_access: AccessLevel::PublicNetwork,
        })
    }

    /// The same client for URLs chosen by `specified_by`.
    #[must_use]
    pub fn with_specified_by(&self, specified_by: SpecifiedBy) -> Self {
        Self { specified_by, ..self.clone() }
    }

    /// The same client, which may reach private addresses. It must request only URLs that the access
    /// rules allow anyway, and those that the settings of this machine name (promises 6 and 9).
    #[must_use]
    pub fn with_private_network(&self) -> Self {
        Self { min_access: AccessLevel::PrivateNetwork, ..self.clone() }
    }

    /// The same client for URLs that the server at `receiver` names, and whose responses are passed
    /// on to it.
    #[must_use]
    pub(crate) fn on_behalf_of(&self, receiver: Url) -> Self {
        Self { receiver: Some(Arc::new(receiver)), ..self.clone() }
    }

    /// The same client, with its own connections, that also trusts the CA certificates in the PEM
    /// file at `path`. Fails if the file is unreadable or has none.
    pub(crate) fn with_ca_bundle(&self, path: &Path) -> Result<Self, HttpError> {
        let mut by_ca_bundle = self.inner.by_ca_bundle.lock();
        if let Some(inner) = by_ca_bundle.get(path) {
            return Ok(Self { inner: Arc::clone(inner), ..self.clone() });
        }

        let mut options = self.inner.options.clone();
        options.trust_store.add_bundle(path)?;
        let inner = Self::new(options)?.inner;

        by_ca_bundle.insert(path.to_owned(), Arc::clone(&inner));
        Ok(Self { inner, ..self.clone() })
    }

    /// The same client for downloads that get no login from `.netrc`.
    #[must_use]
    pub fn without_netrc(&self) -> Self {
        Self { uses_netrc: false, ..self.clone() }
    }

    /// The same client for a caller that puts this machine's logins into its URLs.
    #[must_use]
    pub(crate) fn with_machine_logins(&self) -> Self {
        Self { has_machine_logins: true, ..self.clone() }
    }

    /// Whether the login in `url` is one of this machine, and not a part of a module's source.
    pub(super) fn is_machine_login(&self, url: &Url) -> bool {
        self.has_machine_logins || self.is_netrc_login(url)
    }

    /// Who chose the URLs of the requests.
    pub(crate) fn specified_by(&self) -> SpecifiedBy {
        self.specified_by
    }

    /// The rules for the credentials and networks that requests may use.
    pub fn access_rules(&self) -> &AccessRules {
        &self.inner.options.access
    }

    /// The access level of a request for `url` if `specified_by` chose the URL. If that is only the
    /// public network, also returns the addresses of the host, as far as this machine can resolve
    /// them. Fails if one of them is private, if the lookup times out, or if there is neither an
    /// address nor a proxy.
    pub(crate) async fn check_access(
        &self,
        url: &Url,
        specified_by: SpecifiedBy,
    ) -> Result<(AccessLevel, Vec<IpAddr>), HttpError> {
        let rules = self.access_rules();
        let access = match self.receiver.as_deref() {
            Some(receiver) if !origin::is_same_origin(receiver, url) => {
                rules.access_on_behalf_of(rules.access(self.specified_by, receiver), url)
            }
            _ => rules.access(specified_by, url),
        };
        let access = access.max(self.min_access);
        if access != AccessLevel::PublicNetwork {
            return Ok((access, Vec::new()));
        }

        // Skip the DNS check for well-known download hosts. A company's name server may not know
        // them, or may point them at its private gateway.
        if is_public_download_url(url) {
            return Ok((AccessLevel::PrivateNetwork, Vec::new()));
        }

        // A proxy may know the name of a metadata service even if this machine does not.
        if is_metadata_url(url) {
            return Err(HttpError::MetadataService { url: RedactedUrl::new(url) });
        }

        let ips = self.resolve_with_timeout(url).await?;
        if ips.is_empty() && self.proxy_for(url).is_none() {
            return Err(HttpError::transport(url, TransportError::no_address()));
        }
        if ips.iter().any(is_metadata_ip) {
            return Err(HttpError::MetadataService { url: RedactedUrl::new(url) });
        }
        if ips.iter().any(is_private_ip) {
            return Err(HttpError::PrivateNetwork {
                url: RedactedUrl::new(url),
                host: host_and_port(url).unwrap_or_default(),
            });
        }

        Ok((access, ips))
    }

    /// Looks up the host of `url`. The lookup gets less time than its request, whose own timeout
    /// would blame the server.
    async fn resolve_with_timeout(&self, url: &Url) -> Result<Vec<IpAddr>, HttpError> {
        let options = &self.inner.options;
        let timeout = options.request_timeout.unwrap_or(options.connect_timeout) / 4 * 3;

        let lookup = tokio::time::timeout(timeout, resolve_host(url)).await;
        lookup
            .map_err(|_| HttpError::LookupTimeout { host: host_and_port(url).unwrap_or_default() })
    }

    /// The client for a request to `url`, which `specified_by` chose. Every request gets its client
    /// here.
    pub(crate) async fn client_for(
        &self,
        pool: Pool,
        url: &Url,
        specified_by: SpecifiedBy,
    ) -> Result<reqwest::Client, HttpError> {
        if self.options().is_offline {
            return Err(HttpError::Offline { url: RedactedUrl::new(url) });
        }

        let (access, _) = self.check_access(url, specified_by).await?;
        self.inner.client(PoolKey { pool, access, proxy: self.proxy_for(url).cloned() })
    }

    /// The proxy that a request for `url` goes through.
    pub(crate) fn proxy_for(&self, url: &Url) -> Option<&ProxyUrl> {
        self.inner.options.proxies.for_url(url)
    }

    /// The request limit of the host of `url`.
    pub(crate) fn rate_limiter(&self, url: &Url) -> Arc<RateLimiter> {
        self.inner.rate_limiters.for_url(url)
    }

    /// Takes `count` memory permits, if that many are available.
    pub(crate) fn try_acquire_memory(&self, count: u32) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.inner.memory_permits).try_acquire_many_owned(count).ok()
    }

    /// The user names and passwords for downloads.
    pub(crate) fn netrc_credentials(&self) -> &[BasicCredentials] {
        if self.uses_netrc { &self.inner.options.netrc_credentials } else { &[] }
    }

    /// The name of the `.netrc` file, if downloads use it.
    pub(crate) fn netrc_name(&self) -> Option<&str> {
        self.uses_netrc.then_some(self.inner.options.netrc_name.as_str())
    }

    /// The settings from which the client was created.
    pub(crate) fn options(&self) -> &ClientOptions {
        &self.inner.options
    }

    /// The time limit between two chunks of a response body.
    pub fn stall_timeout(&self) -> Duration {
        self.inner.options.stall_timeout
    }
}
