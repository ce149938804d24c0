//! [`Server`]: accepts connections, and lets running requests finish when it stops.

use std::error::Error;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::{Extension, Router};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::diagnostic::{Diagnostic, ExitCode};
use crate::git::GitClient;
use crate::http::{crypto_provider, read_certificates, read_private_key};
use crate::mirror::Mirror;
use crate::server::request::Encrypted;
use crate::server::routes::router;
use crate::server::settings::BaseUrl;
use crate::server::write_timeout::WriteTimeout;

/// The pause after `accept` has failed, usually for lack of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// How a server is reached.
#[derive(Debug)]
pub(crate) struct ServerOptions {
    pub(crate) listen: SocketAddr,
    pub(crate) tls: Option<TlsFiles>,
    /// How long a client may take for the handshake or the headers, or pause in a body.
    pub(crate) timeout: Duration,
    /// Runs git on private copies of repositories.
    pub(crate) git: GitClient,
}

/// PEM files with a certificate chain and its private key.
#[derive(Debug)]
pub(crate) struct TlsFiles {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// A server that has its port, but does not respond yet.
pub(crate) struct Server {
    listener: TcpListener,
    url: BaseUrl,
    service: Service,
}

/// What each connection needs.
#[derive(Clone)]
struct Service {
    router: Router,
    tls: Option<TlsAcceptor>,
    timeout: Duration,
}

impl Server {
    /// Fails if the address is in use, or the certificate is unusable.
    pub(crate) async fn bind(mirror: Mirror, options: ServerOptions) -> Result<Self, Diagnostic> {
        let ServerOptions { listen, tls, timeout, git } = options;
        let tls = tls.as_ref().map(TlsFiles::load).transpose()?;
        let cannot_listen = |cause: std::io::Error| {
            let error = ExitCode::Local.error(format!("cannot listen on `{listen}`"));
            error.caused_by(&cause).hint("choose another address with `--listen`")
        };
        let listener = TcpListener::bind(listen).await.map_err(cannot_listen)?;
        let url =
            BaseUrl::from_socket(listener.local_addr().map_err(cannot_listen)?, tls.is_some());
        let mut router = router(mirror, git, timeout);
        if tls.is_some() {
            router = router.layer(Extension(Encrypted));
        }
        Ok(Self { listener, url, service: Service { router, tls, timeout } })
    }

    /// Where a client on this machine reaches the server.
    pub(crate) fn url(&self) -> &BaseUrl {
        &self.url
    }

    /// Serves until `stop` resolves, then waits for the running requests.
    pub(crate) async fn run(self, stop: impl Future<Output = ()>) {
        let connections = GracefulShutdown::new();
        let mut stop = pin!(stop);
        loop {
            let accepted = tokio::select! {
                biased;
                () = &mut stop => break,
                accepted = self.listener.accept() => accepted,
            };
            match accepted {
                Ok((socket, _)) => self.service.spawn(socket, connections.watcher()),
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            }
        }
        drop(self.listener);
        connections.shutdown().await;
    }
}

impl Service {
    /// The handshake is part of the task, so that a slow client delays no other (facts/serving 5.1).
    fn spawn(&self, socket: TcpStream, watcher: Watcher) {
        let service = self.clone();
        tokio::spawn(async move {
            if let Err(error) = service.connect(socket, watcher).await {
                tracing::debug!("a connection ended: {error}");
            }
        });
    }

    async fn connect(self, socket: TcpStream, watcher: Watcher) -> Result<(), Box<dyn Error>> {
        socket.set_nodelay(true)?;
        let socket = WriteTimeout::new(socket, self.timeout);
        let Some(tls) = &self.tls else {
            return Ok(self.respond(socket, watcher).await?);
        };
        let socket = tokio::time::timeout(self.timeout, tls.accept(socket)).await??;
        Ok(self.respond(socket, watcher).await?)
    }

    /// Speaks only HTTP/1.1, since HTTP/2 has no reason phrases.
    async fn respond(
        self,
        socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        watcher: Watcher,
    ) -> hyper::Result<()> {
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(self.timeout)
            .serve_connection(TokioIo::new(socket), TowerToHyperService::new(self.router));
        watcher.watch(connection).await
    }
}

impl TlsFiles {
    fn load(&self) -> Result<TlsAcceptor, Diagnostic> {
        let (chain, key) = (read_certificates(&self.certificate)?, read_private_key(&self.key)?);
        let config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key));
        let config = config.map_err(|cause| {
            let (certificate, key) = (self.certificate.display(), self.key.display());
            ExitCode::Usage
                .error(format!("cannot use the certificate `{certificate}` with the key `{key}`"))
                .caused_by(&cause)
                .hint("put the server's certificate first in its file, and give its own key")
        })?;
        Ok(TlsAcceptor::from(Arc::new(config)))
    }
}
