//! Raw HTTP responses: heads, bodies, redirects, ranges and `Retry-After`.

use std::collections::VecDeque;
use std::io;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::http::{
    Client, ClientOptions, DocumentRequest, DownloadRequest, NoProgress, OverflowPolicy,
    RetryPolicy,
};
use sha2::{Digest, Sha256};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use url::Url;

use super::errors::ok_or_render;

/// Separates the responses to successive requests in the input.
const SEPARATOR: &[u8] = b"\n~~~\n";

/// The most bytes that a document or package may have.
const MAX_SIZE: u64 = 4096;

/// No redirect is followed, because it could lead to another machine. `Location` is still parsed.
const MAX_REDIRECTS: usize = 0;

pub(super) mod seeds {
    //! Ordinary and unusual responses.

    use super::super::corpus::literal;

    pub(in super::super) fn http_responses() -> Vec<Vec<u8>> {
        literal(&[
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nETag: \"a\"\r\nContent-Length: 9\r\n\r\nabcd\n~~~\nHTTP/1.1 206 Partial Content\r\nETag: \"a\"\r\nContent-Range: bytes 4-8/9\r\nContent-Length: 5\r\n\r\nefghi",
            "HTTP/1.1 200 OK\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\nLast-Modified: Sun, 06 Nov 1994 08:49:30 GMT\r\nContent-Length: 9\r\n\r\nabcd\n~~~\nHTTP/1.1 416 Range Not Satisfiable\r\nContent-Range: bytes */9\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 0\r\nContent-Length: 0\r\n\r\n\n~~~\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx",
            "HTTP/1.1 503 Unavailable\r\nRetry-After: Sun, 06 Nov 1994 08:49:37 GMT\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 302 Found\r\nLocation: //user:pw@example.com:1/x?y=z#f\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 307 Temporary Redirect\r\nLocation: ftp://example.com/\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 9999999999999999999\r\n\r\n",
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 200 OK\r\n\r\nuntil the end",
        ])
    }
}

/// A server that sends given bytes as its responses, and a client for it.
struct ScriptedServer {
    runtime: Runtime,
    client: Client,
    listener: TcpListener,
    url: Url,
}

impl ScriptedServer {
    fn open() -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0"))?;
        let url = format!("http://{}/a", listener.local_addr()?);
        let options = ClientOptions::default();

        Ok(Self {
            client: Client::new(options).map_err(io::Error::other)?,
            url: url.parse().map_err(io::Error::other)?,
            runtime,
            listener,
        })
    }

    /// Runs the client while serving the responses in `input`, one per connection. Later
    /// connections are closed without a response.
    fn exchange(&self, input: &[u8], run_client: impl AsyncFnOnce()) {
        let mut responses = split(input);
        self.runtime.block_on(async {
            tokio::select! {
                () = run_client() => {}
                fault = self.serve(&mut responses) => panic!("loopback fails: {fault:?}"),
            }
        });
    }

    async fn serve(&self, responses: &mut VecDeque<&[u8]>) -> io::Result<()> {
        loop {
            let (mut stream, _) = self.listener.accept().await?;
            let mut request = [0; 4096];
            // Errors are ignored, because the client may disconnect early.
            let _ = stream.read(&mut request).await;
            let _ = stream.write_all(responses.pop_front().unwrap_or_default()).await;
            let _ = stream.shutdown().await;
        }
    }

    fn retry() -> RetryPolicy {
        RetryPolicy {
            retries: 1,
            base_delay: Duration::ZERO,
            max_delay: Duration::ZERO,
            max_retry_after: Duration::ZERO,
        }
    }
}

fn split(input: &[u8]) -> VecDeque<&[u8]> {
    let mut responses = VecDeque::new();
    let mut rest = input;
    while let Some(at) = rest.windows(SEPARATOR.len()).position(|piece| piece == SEPARATOR) {
        responses.push_back(&rest[..at]);
        rest = &rest[at + SEPARATOR.len()..];
    }

    responses.push_back(rest);
    responses
}

/// Serves the input first to a request for a document, and then to a package download.
pub(super) fn http_responses(input: &[u8]) {
    static SERVER: OnceLock<Mutex<ScriptedServer>> = OnceLock::new();

    let server =
        SERVER.get_or_init(|| Mutex::new(ScriptedServer::open().expect("loopback can be used")));
    let server = server.lock().expect("no other thread fails here");

    server.exchange(input, async || document(&server).await);
    server.exchange(input, async || package(&server).await);
}

async fn document(server: &ScriptedServer) {
    let request = DocumentRequest {
        max_redirects: MAX_REDIRECTS,
        retry: ScriptedServer::retry(),
        overflow: OverflowPolicy::Truncate,
        ..DocumentRequest::new(server.url.clone(), MAX_SIZE)
    };

    let exchange = ok_or_render(server.client.get(&request).await);
    assert!(
        exchange.is_none_or(|exchange| !exchange.is_success() || exchange.body.len() as u64 <= MAX_SIZE)
    );
}

async fn package(server: &ScriptedServer) {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let target = ConfinedPath::new(directory.path()).join("package.zip");
    let target = TempFile::create_beside(&target).expect("it can be made");

    let request = DownloadRequest {
        url: server.url.clone(),
        renewal: None,
        digest: None,
        expected_size: None,
        bearer: None,
        max_size: MAX_SIZE,
        max_redirects: MAX_REDIRECTS,
        retry: ScriptedServer::retry(),
    };

    let download = server.client.download(&request, &target, &NoProgress);
    let Some(downloaded) = ok_or_render(download.await) else {
        return;
    };

    let bytes = std::fs::read(target.path()).expect("it is there");
    assert!(bytes.len() as u64 <= MAX_SIZE && downloaded.size == bytes.len() as u64);
    let digest = Sha256Digest(Sha256::digest(&bytes).into());
    assert_eq!(downloaded.digest, digest);
}
