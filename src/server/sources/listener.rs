//! The sockets of a [`SourceServer`](super::SourceServer). Git needs no TLS, but Terragrunt asks a
//! registry only over https.

use std::convert::Infallible;
use std::error::Error;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use hyper::Request;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, Durability};

use crate::connection::listener::{ACCEPT_BACKOFF, http_builder};
use crate::connection::tls::server_config;

/// Terragrunt sends a token to every port of its host. So the registry has a loopback address of its
/// own, and servers on `127.0.0.1` neither get that token nor lose theirs.
const REGISTRY_IP: Ipv4Addr = Ipv4Addr::new(127, 80, 86, 1);

pub(super) struct Listeners {
    git: std::net::TcpListener,
    pub(super) git_address: SocketAddr,
    registry: Option<(std::net::TcpListener, Arc<ServerConfig>)>,
}

impl Listeners {
    /// Binds the socket for git.
    pub(super) fn bind() -> Result<Self, Diagnostic> {
        let (git, git_address) = bind(Ipv4Addr::LOCALHOST).map_err(|error| listen_error(&error))?;
        Ok(Self { git, git_address, registry: None })
    }

    /// Binds the socket of the registry, and writes its certificate into `dir`. Returns its host, or
    /// `None` on a system where Terragrunt cannot use it.
    pub(super) fn add_registry(&mut self, dir: &Path) -> Result<Option<String>, Diagnostic> {
        // On macOS and Windows, no variable adds to the certificates that a Go program trusts.
        if !cfg!(target_os = "linux") {
            return Ok(None);
        }
        let Ok((listener, address)) = bind(REGISTRY_IP) else { return Ok(None) };

        // The certificate is no authority, and its key stays in memory.
        let generated =
            rcgen::generate_simple_self_signed([REGISTRY_IP.to_string()]).map_err(tls_error)?;
        let key = PrivateKeyDer::Pkcs8(generated.signing_key.serialize_der().into());
        let config = server_config(vec![generated.cert.der().clone()], key).map_err(tls_error)?;

        let dir = ConfinedPath::new(dir);
        fs::create_dir_all(&dir)?;
        let pem = generated.cert.pem();
        fs::write_atomically(&dir.join("registry.pem"), pem.as_bytes(), Durability::Unsynced)?;

        self.registry = Some((listener, Arc::new(config)));
        Ok(Some(address.to_string()))
    }

    /// Passes all requests to `handler`, in the current task. Returns only if it cannot begin.
    pub(super) async fn serve<F: Future<Output = Response>>(
        &self,
        timeout: Duration,
        handler: impl Fn(Request<Body>) -> F,
    ) -> Diagnostic {
        let git = accept_all(&self.git, None, timeout, &handler);
        let result = match &self.registry {
            Some((listener, config)) => tokio::select! {
                result = git => result,
                result = accept_all(listener, Some(config), timeout, &handler) => result,
            },
            None => git.await,
        };

        let Err(error) = result;
        listen_error(&error)
    }
}

fn bind(ip: Ipv4Addr) -> io::Result<(std::net::TcpListener, SocketAddr)> {
    let listener = std::net::TcpListener::bind((ip, 0))?;
    listener.set_nonblocking(true)?;

    let address = listener.local_addr()?;
    Ok((listener, address))
}

async fn accept_all<F: Future<Output = Response>>(
    listener: &std::net::TcpListener,
    tls: Option<&Arc<ServerConfig>>,
    timeout: Duration,
    handler: &impl Fn(Request<Body>) -> F,
) -> io::Result<Infallible> {
    let listener = TcpListener::from_std(listener.try_clone()?)?;

    let mut connections = FuturesUnordered::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((socket, _)) => connections.push(connect(socket, tls, timeout, handler)),
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            },
            Some(ended) = connections.next() => {
                if let Err(error) = ended {
                    tracing::debug!("a connection ended: {error}");
                }
            }
        }
    }
}

async fn connect<F: Future<Output = Response>>(
    socket: TcpStream,
    tls: Option<&Arc<ServerConfig>>,
    timeout: Duration,
    handler: &impl Fn(Request<Body>) -> F,
) -> Result<(), Box<dyn Error>> {
    socket.set_nodelay(true)?;
    let builder = http_builder(timeout);
    let service = service_fn(|request: Request<Incoming>| {
        let response = handler(request.map(Body::new));
        async move { Ok::<_, Infallible>(response.await) }
    });

    let Some(config) = tls else {
        return Ok(builder.serve_connection(TokioIo::new(socket), service).await?);
    };
    let handshake = TlsAcceptor::from(Arc::clone(config)).accept(socket);
    let socket = tokio::time::timeout(timeout, handshake).await??;
    Ok(builder.serve_connection(TokioIo::new(socket), service).await?)
}

fn listen_error(cause: &io::Error) -> Diagnostic {
    ErrorKind::Local.error("cannot listen on a loopback address").caused_by(cause)
}

fn tls_error(cause: impl Error + 'static) -> Diagnostic {
    ErrorKind::Local.error("cannot make a certificate").caused_by(&cause)
}
