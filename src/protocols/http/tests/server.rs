//! A server that records requests and sends the bytes chosen by the test.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio_rustls::TlsAcceptor;
use url::Url;

use crate::http::client::Client;
use crate::http::options::ClientOptions;
use crate::http::retry::RetryPolicy;

/// The response to one request. The connection is closed afterwards.
pub(super) struct ScriptedResponse {
    bytes: Vec<u8>,
    hangs: bool,
    /// The rest of the body, which is sent after this number of other connections have closed.
    delayed: Option<(u32, Vec<u8>)>,
}

impl ScriptedResponse {
    /// Exactly these bytes.
    pub(super) fn raw(bytes: impl Into<Vec<u8>>) -> Self {
        Self { bytes: bytes.into(), hangs: false, delayed: None }
    }

    /// A complete response. `headers` are lines without line endings.
    pub(super) fn complete(status: u16, headers: &[&str], body: impl AsRef<[u8]>) -> Self {
        let body = body.as_ref();
        Self::truncated(status, headers, body, body.len())
    }

    /// A response that announces `length` bytes, whatever the length of the body.
    pub(super) fn truncated(status: u16, headers: &[&str], body: &[u8], length: usize) -> Self {
        let mut head = format!("HTTP/1.1 {status} Status\r\nContent-Length: {length}\r\n");
        for header in headers {
            head.extend([*header, "\r\n"]);
        }
        Self::raw([head.as_bytes(), b"Connection: close\r\n\r\n", body].concat())
    }

    /// A response that ends only when the connection does.
    pub(super) fn without_length(headers: &[&str], body: &[u8]) -> Self {
        let mut head = "HTTP/1.1 200 OK\r\nConnection: close\r\n".to_owned();
        for header in headers {
            head.extend([*header, "\r\n"]);
        }
        Self::raw([head.as_bytes(), b"\r\n", body].concat())
    }

    pub(super) fn redirect(location: &str) -> Self {
        Self::complete(302, &[&format!("Location: {location}")], "moved")
    }

    /// Sends nothing more until the client closes the connection.
    pub(super) fn then_hang(self) -> Self {
        Self { hangs: true, ..self }
    }

    /// Sends the rest of the body once the client has closed `count` other connections.
    pub(super) fn then_send_after(self, count: u32, rest: &[u8]) -> Self {
        Self { delayed: Some((count, rest.to_vec())), ..self }
    }
}

/// A running server. It stops with the runtime of the test.
pub(super) struct Server {
    address: SocketAddr,
    scheme: &'static str,
    log: Arc<Log>,
}

/// What has happened so far.
struct Log {
    requests: Mutex<Vec<String>>,
    /// One permit for each connection that the client has closed.
    closed: Semaphore,
}

type Responder = dyn Fn(usize, &str) -> ScriptedResponse + Send + Sync;

impl Server {
    /// Serves plain http. `respond` receives the number of the request, starting from 0, and its
    /// text.
    pub(super) async fn start(
        respond: impl Fn(usize, &str) -> ScriptedResponse + Send + Sync + 'static,
    ) -> Self {
        Self::listen(None, Arc::new(respond)).await
    }

    /// Serves https.
    pub(super) async fn start_tls(
        acceptor: TlsAcceptor,
        respond: impl Fn(usize, &str) -> ScriptedResponse + Send + Sync + 'static,
    ) -> Self {
        Self::listen(Some(acceptor), Arc::new(respond)).await
    }

    async fn listen(acceptor: Option<TlsAcceptor>, respond: Arc<Responder>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let scheme = if acceptor.is_some() { "https" } else { "http" };
        let log = Arc::new(Log { requests: Mutex::default(), closed: Semaphore::new(0) });

        let writer = Arc::clone(&log);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(accept_connection(
                    stream,
                    acceptor.clone(),
                    Arc::clone(&respond),
                    Arc::clone(&writer),
                ));
            }
        });

        Self { address, scheme, log }
    }

    pub(super) fn url(&self, path: &str) -> Url {
        format!("{}://{}{path}", self.scheme, self.address).parse().unwrap()
    }

    /// The requests so far, in lower case.
    pub(super) fn requests(&self) -> Vec<String> {
        self.log.requests.lock().clone()
    }
}

async fn accept_connection(
    stream: TcpStream,
    acceptor: Option<TlsAcceptor>,
    respond: Arc<Responder>,
    log: Arc<Log>,
) {
    match acceptor {
        None => serve(stream, respond, log).await,
        Some(acceptor) => {
            // Clients that do not trust the certificate abort the handshake.
            if let Ok(stream) = acceptor.accept(stream).await {
                serve(stream, respond, log).await;
            }
        }
    }
}

async fn serve(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    respond: Arc<Responder>,
    log: Arc<Log>,
) {
    let Some(request) = read_request(&mut stream).await else {
        return;
    };

    let number = {
        let mut seen = log.requests.lock();
        seen.push(request.to_lowercase());
        seen.len() - 1
    };

    let response = respond(number, &request);
    // The client may disconnect early, which is often what is tested.
    let _ = stream.write_all(&response.bytes).await;
    let _ = stream.flush().await;

    if let Some((count, rest)) = response.delayed {
        drop(log.closed.acquire_many(count).await);
        let _ = stream.write_all(&rest).await;
    }
    if response.hangs {
        let _ = stream.read(&mut [0]).await;
    }

    let _ = stream.shutdown().await;
    let _ = stream.read(&mut [0]).await;
    log.closed.add_permits(1);
}

/// Reads the head, and the body if its length is announced.
async fn read_request(stream: &mut (impl AsyncRead + Unpin)) -> Option<String> {
    let mut bytes = Vec::new();
    while !bytes.ends_with(b"\r\n\r\n") {
        bytes.push(stream.read_u8().await.ok()?);
    }
    let head = String::from_utf8(bytes).unwrap();

    let length = head
        .to_lowercase()
        .lines()
        .find_map(|line| line.strip_prefix("content-length: ").map(|text| text.parse().unwrap()))
        .unwrap_or(0);
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await.ok()?;
    Some(head + &String::from_utf8(body).unwrap())
}

/// Options with timeouts that even a busy machine does not reach.
pub(super) fn options() -> ClientOptions {
    ClientOptions {
        connect_timeout: Duration::from_mins(1),
        stall_timeout: Duration::from_mins(1),
        request_timeout: None,
        ..ClientOptions::default()
    }
}

pub(crate) fn client() -> Client {
    Client::new(options()).unwrap()
}

/// Retries without noticeable waits.
pub(super) fn fast_retries(retries: u32) -> RetryPolicy {
    let short = Duration::from_millis(1);
    RetryPolicy { retries, base_delay: short, max_delay: short, max_retry_after: short }
}

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut encoder, bytes).unwrap();
    encoder.finish().unwrap()
}
