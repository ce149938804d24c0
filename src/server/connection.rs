//! [`Server`]: accepts connections, with or without TLS, and lets running requests finish when it
//! stops.

use std::convert::Infallible;
use std::error::Error;
use std::io::{self, IoSlice};
use std::net::IpAddr;
use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, HttpBody as _};
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Sleep, sleep};
use tokio_rustls::TlsAcceptor;
use tower_http::timeout::TimeoutBody;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_protocols::http::{crypto_provider, read_certificates, read_private_key};

use crate::capacity::maintain;
use crate::monitoring::damage::{keep_checking, keep_reading};
use crate::reload::Reloadable;
use crate::routing::pipeline::serve_request;
use crate::routing::request::Connection;
use crate::settings::BaseUrl;
use crate::state::ServerState;

/// The pause after `accept` has failed, usually for lack of file descriptors.
pub(crate) const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// Limits the head of a request, and how far a body is read ahead of a slow client.
const MAX_BUFFER_LEN: usize = 64 << 10;

/// A server that has bound its port, but accepts no connections until [`Self::run`].
pub(crate) struct Server {
    listener: TcpListener,
    /// Where a client on this machine reaches the server.
    pub(crate) url: BaseUrl,
    state: Arc<ServerState>,
}

impl Server {
    /// Binds the listening socket. Fails if the address cannot be bound.
    pub(crate) async fn bind(mut state: ServerState) -> Result<Self, Diagnostic> {
        let listen = state.address;
        let cannot_listen = |cause: std::io::Error| {
            let error = ErrorKind::Local.error(format!("cannot listen on `{listen}`"));
            error.caused_by(&cause).hint("choose another address with `--listen`")
        };
        let listener = TcpListener::bind(listen).await.map_err(cannot_listen)?;
        state.address = listener.local_addr().map_err(cannot_listen)?;

        let url = BaseUrl::from_socket(state.address, state.tls.is_some());
        Ok(Self { listener, url, state: Arc::new(state) })
    }

    /// Serves until `stop` resolves, then waits for the running requests.
    pub(crate) async fn run(self, stop: impl Future<Output = ()>) {
        let mut tasks = JoinSet::new();
        let state = Arc::clone(&self.state);
        tasks.spawn(async move { state.activity.keep_writing().await });
        tasks.spawn(keep_checking(Arc::clone(&self.state)));
        tasks.spawn(keep_reading(Arc::clone(&self.state)));
        self.state.policy.watch(&mut tasks);
        self.state.access.watch(&mut tasks);
        if let Some(tls) = &self.state.tls {
            tls.watch(&mut tasks, || ());
        }

        let (stop_maintenance, is_stopped) = watch::channel(false);
        tokio::spawn(maintain(Arc::clone(&self.state), is_stopped));

        let connections = GracefulShutdown::new();
        let mut stop = pin!(stop);
        loop {
            let accepted = tokio::select! {
                biased;
                () = &mut stop => break,
                accepted = self.listener.accept() => accepted,
            };
            match accepted {
                Ok((socket, peer)) => spawn(&self.state, socket, peer.ip(), connections.watcher()),
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                }
            }
        }

        drop(self.listener);
        tracing::info!("stopping after the running downloads; interrupt again to stop now");
        connections.shutdown().await;

        stop_maintenance.send_replace(true);
        stop_maintenance.closed().await;
        self.state.activity.flush().await;
        tasks.abort_all();
    }
}

/// Serves a connection in a new task. The TLS handshake runs there too, so that a slow client delays no
/// other.
fn spawn(state: &Arc<ServerState>, socket: TcpStream, peer: IpAddr, watcher: Watcher) {
    let state = Arc::clone(state);
    tokio::spawn(async move {
        if let Err(error) = connect(state, socket, peer, watcher).await {
            tracing::debug!("a connection ended: {error}");
        }
    });
}

async fn connect(
    state: Arc<ServerState>,
    socket: TcpStream,
    peer: IpAddr,
    watcher: Watcher,
) -> Result<(), Box<dyn Error>> {
    socket.set_nodelay(true)?;
    let socket = WriteTimeout { socket, timeout: state.timeout, timer: None };
    let Some(tls) = &state.tls else {
        return Ok(respond(state, socket, peer, watcher).await?);
    };

    let handshake = TlsAcceptor::from(tls.current()).accept(socket);
    let socket = tokio::time::timeout(state.timeout, handshake).await??;
    Ok(respond(state, socket, peer, watcher).await?)
}

/// Serves the requests on one connection. Speaks only HTTP/1.1, because the tools show errors
/// by their reason phrase, which HTTP/2 lacks.
async fn respond(
    state: Arc<ServerState>,
    socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: IpAddr,
    watcher: Watcher,
) -> hyper::Result<()> {
    let origin = Connection { peer: peer.to_canonical(), is_encrypted: state.tls.is_some() };
    let timeout = state.timeout;
    let service = service_fn(move |request: Request<Incoming>| {
        let mut request = request.map(|body| {
            if body.is_end_stream() {
                Body::empty()
            } else {
                Body::new(TimeoutBody::new(timeout, body))
            }
        });
        request.extensions_mut().insert(origin);

        let state = Arc::clone(&state);
        async move { Ok::<_, Infallible>(serve_request(&state, request).await) }
    });

    let connection = http_builder(timeout).serve_connection(TokioIo::new(socket), service);
    watcher.watch(connection).await
}

/// The settings of a connection whose client may take `timeout` for the head of a request.
pub(crate) fn http_builder(timeout: Duration) -> http1::Builder {
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(timeout).max_buf_size(MAX_BUFFER_LEN);
    builder
}

/// PEM files with a certificate chain and its private key.
pub struct TlsFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

impl TlsFiles {
    /// Loads the files.
    ///
    /// Fails if one is invalid, or if the key does not match the certificate.
    pub(crate) fn load(self) -> Result<Arc<Reloadable<ServerConfig>>, Diagnostic> {
        let paths = vec![self.certificate.clone(), self.key.clone()];
        Reloadable::load("certificate", paths, move || self.read(), None)
    }

    fn read(&self) -> Result<ServerConfig, Diagnostic> {
        let chain = read_certificates(&self.certificate)?;
        let key = read_private_key(&self.key)?;

        server_config(chain, key).map_err(|cause| {
            let certificate = self.certificate.user_display();
            let key = self.key.user_display();
            ErrorKind::Usage
                .error(format!("cannot use the certificate `{certificate}` with the key `{key}`"))
                .caused_by(&cause)
                .hint("put the server's certificate first in its file, and give its own key")
        })
    }
}

/// Fails if `key` is not that of the first certificate.
pub(crate) fn server_config(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, rustls::Error> {
    ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
}

/// A socket whose writes fail once it has accepted nothing for some time. A client that has stopped
/// reading would otherwise hold the server's resources forever (promise 8).
struct WriteTimeout {
    socket: TcpStream,
    timeout: Duration,
    /// The timer that runs while writes are blocked.
    timer: Option<Pin<Box<Sleep>>>,
}

impl AsyncRead for WriteTimeout {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_read(context, buffer)
    }
}

impl AsyncWrite for WriteTimeout {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.socket).poll_write_vectored(context, slices);
        if written.is_ready() {
            self.timer = None;
            return written;
        }

        let timeout = self.timeout;
        ready!(self.timer.get_or_insert_with(|| Box::pin(sleep(timeout))).as_mut().poll(context));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}
