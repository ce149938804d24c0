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
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use provender_exec::{Question, Route};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, Durability};

use crate::connection::{ACCEPT_BACKOFF, http_builder, server_config};

/// Terragrunt sends a token to every port of its host. So the registry has a loopback address of its
/// own, and servers on `127.0.0.1` neither get that token nor lose theirs.
const REGISTRY_IP: Ipv4Addr = Ipv4Addr::new(127, 80, 86, 1);

const MAX_ROUTE_REQUEST_LEN: u64 = 64 << 10;

pub(super) struct Listeners {
    git: std::net::TcpListener,
    pub(super) git_address: SocketAddr,
    routes: std::net::TcpListener,
    pub(super) route_address: SocketAddr,
    registry: Option<(std::net::TcpListener, Arc<ServerConfig>)>,
}

impl Listeners {
    /// Binds the sockets for git and its shim.
    pub(super) fn bind() -> Result<Self, Diagnostic> {
        let bind = || bind(Ipv4Addr::LOCALHOST).map_err(|error| listen_error(&error));
        let (git, git_address) = bind()?;
        let (routes, route_address) = bind()?;
        Ok(Self { git, git_address, routes, route_address, registry: None })
    }

    /// Binds the socket of the registry, and writes its certificate to `file`. Returns its host, or
    /// `None` on a system where Terragrunt cannot use it.
    pub(super) fn add_registry(&mut self, file: &Path) -> Result<Option<String>, Diagnostic> {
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

        fs::create_dir_all(&ConfinedPath::new(file.parent().unwrap_or(file)))?;
        let pem = generated.cert.pem();
        fs::write_atomically(&ConfinedPath::new(file), pem.as_bytes(), Durability::Unsynced)?;

        self.registry = Some((listener, Arc::new(config)));
        Ok(Some(address.to_string()))
    }

    /// Passes all requests to `handler` or `router`, in the current task. Returns only if it cannot
    /// begin.
    pub(super) async fn serve<F: Future<Output = Response>, R: Future<Output = Option<Route>>>(
        &self,
        timeout: Duration,
        handler: impl Fn(Request<Body>) -> F,
        router: impl Fn(String, Question) -> R,
    ) -> Diagnostic {
        let registry = async {
            let Some((listener, config)) = &self.registry else {
                return std::future::pending().await;
            };
            accept_all(listener, |socket| connect(socket, Some(config), timeout, &handler)).await
        };

        let result = tokio::select! {
            result = accept_all(&self.git, |socket| connect(socket, None, timeout, &handler)) => result,
            result = accept_all(&self.routes, |socket| send_route(socket, timeout, &router)) => result,
            result = registry => result,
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

async fn accept_all<F: Future<Output = Result<(), Box<dyn Error>>>>(
    listener: &std::net::TcpListener,
    connect: impl Fn(TcpStream) -> F,
) -> io::Result<Infallible> {
    let listener = TcpListener::from_std(listener.try_clone()?)?;

    let mut connections = FuturesUnordered::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((socket, _)) => connections.push(connect(socket)),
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

async fn send_route<R: Future<Output = Option<Route>>>(
    mut socket: TcpStream,
    timeout: Duration,
    router: &impl Fn(String, Question) -> R,
) -> Result<(), Box<dyn Error>> {
    let mut request = Vec::new();
    let mut limited = (&mut socket).take(MAX_ROUTE_REQUEST_LEN);
    tokio::time::timeout(timeout, limited.read_to_end(&mut request)).await??;

    let (token, question) = serde_json::from_slice(&request)?;
    let route = router(token, question).await.ok_or("the question has no answer")?;
    Ok(socket.write_all(&serde_json::to_vec(&route)?).await?)
}

fn listen_error(cause: &io::Error) -> Diagnostic {
    ErrorKind::Local.error("cannot listen on a loopback address").caused_by(cause)
}

fn tls_error(cause: impl Error + 'static) -> Diagnostic {
    ErrorKind::Local.error("cannot make a certificate").caused_by(&cause)
}
