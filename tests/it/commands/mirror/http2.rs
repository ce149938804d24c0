//! HTTP/2, which real OCI registries speak and the test server does not.

use std::sync::Arc;

use bytes::Bytes;
use http_body_util::Empty;
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use provender_protocols::http::{Client, ClientOptions, DocumentRequest, Method, RequestBody};
use provender_test_support::tls::{Authority, CaFile};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

#[tokio::test]
async fn size_limit_does_not_apply_to_a_head_request() {
    let mut config = Arc::unwrap_or_clone(Authority::shared().server_config(&[]));
    config.alpn_protocols = vec![b"h2".to_vec()];
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/", listener.local_addr().unwrap());

    tokio::spawn(async move {
        let (stream, _) = listener.accept().await.unwrap();
        let stream = TlsAcceptor::from(Arc::new(config)).accept(stream).await.unwrap();
        let respond = service_fn(|_| async {
            let head = hyper::Response::builder().header("content-length", 12 << 20);
            head.body(Empty::<Bytes>::new())
        });
        let server = http2::Builder::new(TokioExecutor::new());
        server.serve_connection(TokioIo::new(stream), respond).await
    });

    let ca = CaFile::write();
    let options = ClientOptions { ca_files: vec![ca.path().into()], ..ClientOptions::default() };
    let client = Client::new(options).unwrap();
    let request = DocumentRequest::new(url.parse().unwrap(), 10);

    let response = client.send(Method::HEAD, RequestBody::Empty, &request).await.unwrap();
    assert_eq!(response.header("content-length"), Some("12582912"));
}
