//! Connections that go silent, large headers and large transfers, with a server that prefers HTTP/2.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::ServerConfig;
use rustls_pki_types::PrivateKeyDer;
use tempfile::NamedTempFile;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio_rustls::TlsAcceptor;
use url::Url;

use crate::http::client::Client;
use crate::http::get::DocumentRequest;
use crate::http::options::ClientOptions;
use crate::http::request_body::RequestBody;
use crate::http::tests::server::{fast_retries, options};
use crate::http::tls::algorithms::crypto_provider;

/// A server that responds with the HTTP version of the request. The path `/SIZE` adds a header of
/// that many bytes. It stops with the runtime of the test.
struct Http2Server {
    url: Url,
    ca: NamedTempFile,
    connections: Arc<AtomicUsize>,
    /// Makes the connections that are open now stop reading and writing, without closing them.
    silence: Arc<Notify>,
}

impl Http2Server {
    async fn start() -> Self {
        let generated = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let ca = NamedTempFile::new().unwrap();
        std::fs::write(&ca, generated.cert.pem()).unwrap();

        let key = PrivateKeyDer::try_from(generated.signing_key.serialize_der()).unwrap();
        let mut config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![generated.cert.der().clone()], key)
            .unwrap();
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let acceptor = TlsAcceptor::from(Arc::new(config));

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap()).parse().unwrap();
        let server = Self { url, ca, connections: Arc::default(), silence: Arc::default() };

        let connections = Arc::clone(&server.connections);
        let silence = Arc::clone(&server.silence);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                connections.fetch_add(1, Ordering::Relaxed);
                tokio::spawn(serve_until_silenced(stream, acceptor.clone(), Arc::clone(&silence)));
            }
        });

        server
    }

    fn client(&self, options: ClientOptions) -> Client {
        let ca_files = vec![self.ca.path().to_owned()];
        Client::new(ClientOptions { ca_files, ..options }).unwrap()
    }

    fn request(&self, path: &str) -> DocumentRequest<'static> {
        DocumentRequest::new(self.url.join(path).unwrap(), 100)
    }
}

async fn serve_until_silenced(stream: TcpStream, acceptor: TlsAcceptor, silence: Arc<Notify>) {
    let mut connection = Box::pin(serve(stream, acceptor));

    tokio::select! {
        biased;
        // The connection stays open, because it is not dropped.
        () = silence.notified() => std::future::pending().await,
        () = &mut connection => {}
    }
}

async fn serve(stream: TcpStream, acceptor: TlsAcceptor) {
    let Ok(stream) = acceptor.accept(stream).await else { return };
    let is_http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2");
    let stream = TokioIo::new(stream);
    let service = service_fn(respond);

    // The client may disconnect at any time.
    let _ = if is_http2 {
        http2::Builder::new(TokioExecutor::new()).serve_connection(stream, service).await
    } else {
        http1::Builder::new().serve_connection(stream, service).await
    };
}

async fn respond(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
    let version = format!("{:?}", request.version());
    let header_size = request.uri().path()[1..].parse().unwrap_or(0);
    request.into_body().collect().await.unwrap();

    let response = Response::builder().header("x-large", "x".repeat(header_size));
    Ok(response.body(version.into()).unwrap())
}

#[tokio::test]
async fn silent_connection_is_replaced() {
    let server = Http2Server::start().await;
    let request_timeout = Some(Duration::from_millis(500));
    let client = server.client(ClientOptions { request_timeout, ..options() });

    // Two retries are enough. The others are for a busy machine.
    let request = DocumentRequest { retry: fast_retries(10), ..server.request("/") };
    assert_eq!(client.get(&request).await.unwrap().body, b"HTTP/2.0");
    let connections = server.connections.load(Ordering::Relaxed);

    server.silence.notify_waiters();

    assert_eq!(client.get(&request).await.unwrap().body, b"HTTP/2.0");
    assert!(server.connections.load(Ordering::Relaxed) > connections);
}

#[tokio::test]
async fn requests_share_a_working_connection() {
    let server = Http2Server::start().await;
    let client = server.client(options());

    for _ in 0..3 {
        client.get(&server.request("/")).await.unwrap();
    }

    assert_eq!(server.connections.load(Ordering::Relaxed), 1);
}

#[tokio::test]
async fn headers_may_be_as_large_as_over_http_1() {
    let server = Http2Server::start().await;
    let client = server.client(options());

    let response = client.get(&server.request("/400000")).await.unwrap();
    assert_eq!(response.body, b"HTTP/2.0");
    assert_eq!(response.header("x-large").unwrap().len(), 400_000);

    // Headers still have a limit (promise 8).
    assert!(client.get(&server.request("/1000000")).await.is_err());
}

#[tokio::test]
async fn file_is_uploaded_over_a_connection_without_pings() {
    let server = Http2Server::start().await;
    let file = NamedTempFile::new().unwrap();
    let size = 12 << 20;
    file.as_file().set_len(size).unwrap();

    let body = RequestBody::File { path: file.path().to_owned(), size };
    let response = server.client(options()).send(Method::PUT, body, &server.request("/")).await;

    assert_eq!(response.unwrap().body, b"HTTP/1.1");
}

#[tokio::test]
async fn large_document_is_downloaded_over_a_connection_without_pings() {
    let server = Http2Server::start().await;
    let client = server.client(options());
    let small = server.request("/");
    let large = DocumentRequest { extra_timeout: Duration::from_secs(1000), ..server.request("/") };

    // The open HTTP/2 connection of the first request must not be shared with the second.
    assert_eq!(client.get(&small).await.unwrap().body, b"HTTP/2.0");
    assert_eq!(client.get(&large).await.unwrap().body, b"HTTP/1.1");
}
