//! The HTTP client, with its connection pools and shared timeouts.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustls::ClientConfig;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use url::Url;

use crate::http::access::place;
use crate::http::disk_reservation::DiskReservations;
use crate::http::host_budget::{HostBudget, HostBudgets};
use crate::http::network::{PublicResolver, addresses, is_inner_address};
use crate::http::pieces;
use crate::http::realm;
use crate::http::roots::{Certificates, LazyCertificates};
use crate::http::{
    Access, AccessRules, ClientOptions, HttpError, Login, ProxyUrl, SpecifiedBy, TransportError,
};
use crate::secret::RedactedUrl;

/// Sends requests to registries, mirrors and file servers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Client {
    inner: Arc<Inner>,
    /// Who chose the URLs of the requests.
    by: SpecifiedBy,
    /// The server that gets what the requests return.
    receiver: Option<Arc<Url>>,
    /// Whether downloads use [`ClientOptions::logins`].
    uses_logins: bool,
}

#[derive(Debug)]
struct Inner {
    documents: Pool,
    packages: Pool,
    budgets: HostBudgets,
    reservations: DiskReservations,
    /// The shares of running downloads in the memory for all.
    shares: Arc<Semaphore>,
    options: ClientOptions,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protocol {
    /// HTTP/2 if the server supports it.
    Any,
    /// HTTP/1.1 with one connection per request. All streams of an HTTP/2 connection share one
    /// window and one TCP connection, which slows down large transfers.
    OneByOne,
}

/// How a request is sent. Each combination has its own connections.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Way {
    access: Access,
    proxy: Option<ProxyUrl>,
}

#[derive(Debug)]
pub(super) struct Pool {
    protocol: Protocol,
    certificates: Arc<LazyCertificates>,
    clients: Mutex<Vec<(Way, reqwest::Client)>>,
}

impl Pool {
    fn new(protocol: Protocol, certificates: &Arc<LazyCertificates>) -> Self {
        Self { protocol, certificates: Arc::clone(certificates), clients: Mutex::default() }
    }

    fn client(&self, way: Way, options: &ClientOptions) -> Result<reqwest::Client, HttpError> {
        let mut clients = self.clients.lock();
        if let Some((_, client)) = clients.iter().find(|(known, _)| *known == way) {
            return Ok(client.clone());
        }
        let built = self.build(&way, options, self.certificates.get(options)?);
        let client = built.map_err(|error| HttpError::Setup { source: error.into() })?;
        clients.push((way, client.clone()));
        Ok(client)
    }

    fn build(
        &self,
        way: &Way,
        options: &ClientOptions,
        certificates: Certificates,
    ) -> reqwest::Result<reqwest::Client> {
        let mut tls: ClientConfig = match way.access {
            Access::Everything => certificates.with_identity,
            Access::HostLogin | Access::Network | Access::Public => certificates.anonymous,
        };
        let mut builder = reqwest::Client::builder()
            .user_agent(options.user_agent())
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(options.connect_timeout);
        builder = match &way.proxy {
            Some(proxy) => builder.proxy(proxy.to_proxy()?),
            None if way.access == Access::Public => builder.no_proxy().dns_resolver(PublicResolver),
            None => builder.no_proxy(),
        };
        tls.alpn_protocols = vec![b"http/1.1".to_vec()];
        if self.protocol == Protocol::Any {
            tls.alpn_protocols.insert(0, b"h2".to_vec());
        } else {
            builder = builder.http1_only();
        }
        builder.tls_backend_preconfigured(tls).build()
    }
}

/// Timeouts for the steps of one attempt.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    /// From sending the request to receiving the head of the response.
    pub(super) head: Duration,
    /// Between two parts of a body.
    pub(super) silence: Duration,
}

impl Client {
    pub fn new(options: ClientOptions) -> Result<Self, HttpError> {
        let certificates = Arc::default();
        let inner = Inner {
            documents: Pool::new(Protocol::Any, &certificates),
            packages: Pool::new(Protocol::OneByOne, &certificates),
            budgets: HostBudgets::default(),
            reservations: DiskReservations::default(),
            shares: Arc::new(Semaphore::new(pieces::SHARES)),
            options,
        };
        if inner.options.has_own_settings() {
            // Reports invalid ones now rather than at the first request.
            let way = Way { access: Access::Everything, proxy: None };
            inner.documents.client(way, &inner.options)?;
        }
        Ok(Self {
            inner: Arc::new(inner),
            by: SpecifiedBy::User,
            receiver: None,
            uses_logins: true,
        })
    }

    /// The same client for URLs chosen by `by`.
    #[must_use]
    pub fn specified_by(&self, by: SpecifiedBy) -> Self {
        Self { by, ..self.clone() }
    }

    /// The same client for URLs that the server at `receiver` names, and whose answers it gets.
    #[must_use]
    pub fn on_behalf_of(&self, receiver: Url) -> Self {
        Self { receiver: Some(Arc::new(receiver)), ..self.clone() }
    }

    /// The same client for downloads that get no login from `.netrc`.
    #[must_use]
    pub fn without_logins(&self) -> Self {
        Self { uses_logins: false, ..self.clone() }
    }

    /// Who chose the URLs of the requests.
    pub fn by(&self) -> SpecifiedBy {
        self.by
    }

    /// What requests may use, depending on who chose their URL.
    pub fn rules(&self) -> &AccessRules {
        &self.inner.options.access
    }

    /// What a request for `url` may use if `by` chose the URL. If that is only the public network,
    /// also returns the addresses of the host, as far as this machine can resolve them.
    pub async fn admit(
        &self,
        url: &Url,
        by: SpecifiedBy,
    ) -> Result<(Access, Vec<IpAddr>), HttpError> {
        let rules = self.rules();
        let access = match self.receiver.as_deref().filter(|it| !realm::is_same(it, url)) {
            Some(receiver) => rules.access_on_behalf_of(rules.access(self.by, receiver), url),
            None => rules.access(by, url),
        };
        if access != Access::Public {
            return Ok((access, Vec::new()));
        }
        let found = addresses(url).await;
        if found.is_empty() && self.inner.options.proxies.for_url(url).is_none() {
            return Err(HttpError::Transport {
                url: RedactedUrl::of(url),
                tries: 1,
                source: TransportError::no_address(),
            });
        }
        if found.iter().any(is_inner_address) {
            return Err(HttpError::InnerNetwork {
                url: RedactedUrl::of(url),
                place: place(url).unwrap_or_default(),
            });
        }
        Ok((access, found))
    }

    /// The client for a request to `url`, which `by` chose. Every request gets its client here.
    pub(super) async fn client_for(
        &self,
        pool: &Pool,
        url: &Url,
        by: SpecifiedBy,
    ) -> Result<reqwest::Client, HttpError> {
        let options = &self.inner.options;
        if options.is_offline {
            let url = RedactedUrl::of(url);
            return Err(HttpError::Offline { url });
        }
        let (access, _) = self.admit(url, by).await?;
        pool.client(Way { access, proxy: options.proxies.for_url(url).cloned() }, options)
    }

    /// The pool for small responses.
    pub(super) fn documents(&self) -> &Pool {
        &self.inner.documents
    }

    /// The pool for large responses.
    pub(super) fn packages(&self) -> &Pool {
        &self.inner.packages
    }

    /// The request limit of the host of `url`.
    pub(super) fn budget(&self, url: &Url) -> Arc<HostBudget> {
        self.inner.budgets.of(url)
    }

    /// The disk space that running downloads still need.
    pub(super) fn reservations(&self) -> &DiskReservations {
        &self.inner.reservations
    }

    /// Takes `count` shares in the memory for downloads, if there are so many left.
    pub(super) fn shares(&self, count: u32) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.inner.shares).try_acquire_many_owned(count).ok()
    }

    /// How long the rest of a package may take on one connection.
    pub(super) fn slow_after(&self) -> Duration {
        self.inner.options.slow_after
    }

    /// The timeout for a whole document.
    pub(super) fn request_timeout(&self) -> Option<Duration> {
        self.inner.options.request_timeout
    }

    /// The user names and passwords for downloads.
    pub(super) fn logins(&self) -> &[Login] {
        if self.uses_logins { &self.inner.options.logins } else { &[] }
    }

    pub(super) fn limits(&self) -> Limits {
        let silence = self.inner.options.stall_timeout;
        Limits { head: self.inner.options.connect_timeout.saturating_add(silence), silence }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_user_agent_with_line_break() {
        let user_agent_suffix = Some("a\nb".to_owned());
        let options = ClientOptions { user_agent_suffix, ..ClientOptions::default() };
        assert!(matches!(Client::new(options), Err(HttpError::Setup { .. })));
    }
}
