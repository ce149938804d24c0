//! The local HTTP server that receives the browser's redirect. It waits for one callback, and shows
//! the browser the result after the login has succeeded or failed.

use std::convert::Infallible;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, HOST, HeaderName, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use maud::Render as _;
use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::task::JoinSet;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::login::oauth::{CALLBACK_PATH, Callback, OAuthState, random_bytes};

/// Listens for the callback on a port that the host allows, on IPv4 and IPv6 loopback (facts/login
/// 2.2).
#[derive(Debug)]
pub(crate) struct CallbackListener {
    pub(crate) port: u16,
    sockets: Vec<TcpListener>,
}

impl CallbackListener {
    /// Takes a random port of the range, or else the next free one.
    pub(crate) async fn bind(ports: RangeInclusive<u16>) -> Result<Self, Diagnostic> {
        let count = u32::from(*ports.end()) - u32::from(*ports.start()) + 1;
        // If there are no random bytes, start with the first port. The port number is not secret.
        let random = random_bytes().map_or(0, u32::from_ne_bytes);

        let mut last_error = io::Error::from(io::ErrorKind::AddrInUse);
        for step in 0..count {
            let offset = (random % count + step) % count;
            let Ok(port) = u16::try_from(u32::from(*ports.start()) + offset) else {
                continue;
            };
            match bind_loopback(port).await {
                Ok(sockets) => return Ok(Self { port, sockets }),
                Err(error) => last_error = error,
            }
        }

        Err(ErrorKind::Local
            .error(format!("cannot listen on any port from {} to {}", ports.start(), ports.end()))
            .caused_by(&last_error)
            .hint("stop other logins in progress, or the program that uses the port")
            .hint("or pass a token on standard input with `--token-stdin`"))
    }
}

/// Binds `port` on both loopback addresses, since browsers may use either IPv4 or IPv6 for
/// `localhost`. If another program has the port on one of them, the port is unusable, because that
/// program could receive the code. A machine without IPv6 is fine.
async fn bind_loopback(port: u16) -> io::Result<Vec<TcpListener>> {
    let mut sockets = vec![TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?];
    match TcpListener::bind((Ipv6Addr::LOCALHOST, port)).await {
        Ok(socket) => sockets.push(socket),
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Err(error),
        Err(error) => tracing::debug!("not listening on `[::1]:{port}`: {error}"),
    }

    Ok(sockets)
}

/// How long a browser may take to send the head of its request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of the head of a request.
const MAX_HEADER_SIZE: usize = 16 << 10;

/// How many connections are served at the same time. Further ones wait.
const MAX_CONNECTIONS: usize = 16;

/// How long to wait for the browser to fetch the result page.
const RESULT_PAGE_TIMEOUT: Duration = Duration::from_secs(2);

/// A callback that has arrived, with the browser waiting for its page.
#[derive(Debug)]
pub(crate) struct PendingCallback {
    pub(crate) callback: Callback,
    page_sender: oneshot::Sender<ResultPage>,
    closed: oneshot::Receiver<Infallible>,
}

impl PendingCallback {
    /// Sends the page, and waits briefly until the browser has received it.
    pub(crate) async fn respond(self, page: ResultPage) {
        if self.page_sender.send(page).is_ok() {
            // `closed` resolves when the connection ends. A browser that does not read its page is
            // abandoned.
            let _ = tokio::time::timeout(RESULT_PAGE_TIMEOUT, self.closed).await;
        }
    }
}

/// Accepts the first callback with the right state. Dropping the server closes its sockets and
/// connections.
#[derive(Debug)]
pub(crate) struct CallbackServer {
    callbacks: mpsc::Receiver<PendingCallback>,
    _tasks: JoinSet<()>,
}

impl CallbackServer {
    pub(crate) fn start(listener: CallbackListener, state: OAuthState) -> Self {
        let (sender, callbacks) = mpsc::channel(1);
        let state = Arc::new(CallbackState {
            port: listener.port,
            state,
            callbacks: Mutex::new(Some(sender)),
            connections: Arc::new(Semaphore::new(MAX_CONNECTIONS)),
        });

        let mut tasks = JoinSet::new();
        for socket in listener.sockets {
            tasks.spawn(accept(socket, Arc::clone(&state)));
        }

        Self { callbacks, _tasks: tasks }
    }

    /// The first request with the correct state, or `None` if the sockets failed.
    pub(crate) async fn next_callback(&mut self) -> Option<PendingCallback> {
        self.callbacks.recv().await
    }
}

/// The state that all connections of the callback server share.
struct CallbackState {
    port: u16,
    state: OAuthState,
    /// Passes the callback to the waiting login. The first valid callback takes the sender, because
    /// an OAuth `state` may be used only once.
    callbacks: Mutex<Option<mpsc::Sender<PendingCallback>>>,
    connections: Arc<Semaphore>,
}

async fn accept(socket: TcpListener, state: Arc<CallbackState>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok(permit) = Arc::clone(&state.connections).acquire_owned().await else {
            return;
        };

        match socket.accept().await {
            Ok((stream, _)) => {
                let state = Arc::clone(&state);
                connections.spawn(async move {
                    serve(stream, state).await;
                    drop(permit);
                });
            }
            // Errors such as "too many open files" are usually temporary, so wait and continue.
            Err(error) => {
                tracing::debug!("cannot accept a callback connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }

        while connections.try_join_next().is_some() {}
    }
}

async fn serve(stream: TcpStream, state: Arc<CallbackState>) {
    let (close_guard, closed) = oneshot::channel();
    let closed = Mutex::new(Some(closed));
    let handler = |request: Request<Incoming>| {
        let closed = closed.lock().take();
        let state = Arc::clone(&state);
        async move { Ok::<_, Infallible>(state.respond_to(&request, closed).await) }
    };

    let connection = http1::Builder::new()
        .keep_alive(false)
        .max_buf_size(MAX_HEADER_SIZE)
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service_fn(handler));
    if let Err(error) = connection.await {
        tracing::debug!("a callback connection failed: {error}");
    }

    drop(close_guard);
}

impl CallbackState {
    async fn respond_to(
        &self,
        request: &Request<Incoming>,
        closed: Option<oneshot::Receiver<Infallible>>,
    ) -> Response<Full<Bytes>> {
        if !self.has_loopback_host(request) {
            return text_response(StatusCode::MISDIRECTED_REQUEST, "Unexpected host name.");
        }
        if request.uri().path() != CALLBACK_PATH {
            return text_response(StatusCode::NOT_FOUND, "Page not found.");
        }
        if request.method() != Method::GET {
            let mut response =
                text_response(StatusCode::METHOD_NOT_ALLOWED, "Only GET is supported.");
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET"));
            return response;
        }

        let query = request.uri().query().unwrap_or_default();
        let callback = match Callback::parse(query, &self.state) {
            Ok(callback) => callback,
            Err(error) => {
                tracing::info!("rejected a callback request: {error}");
                return text_response(
                    StatusCode::BAD_REQUEST,
                    "This request does not belong to the current login.",
                );
            }
        };

        match self.forward_callback(callback, closed).await {
            Some(page) => html_response(&page),
            None => text_response(StatusCode::GONE, "This login has already ended."),
        }
    }

    /// Whether the `Host` header names this loopback port. The check prevents DNS rebinding: a
    /// malicious page may reach the port, but its requests carry its own host name.
    fn has_loopback_host(&self, request: &Request<Incoming>) -> bool {
        let host = request.headers().get(HOST).and_then(|value| value.to_str().ok());
        let (name, port) = host.and_then(|host| host.rsplit_once(':')).unwrap_or_default();
        let is_loopback =
            name.eq_ignore_ascii_case("localhost") || matches!(name, "127.0.0.1" | "[::1]");
        is_loopback && port == self.port.to_string()
    }

    /// Passes on the callback and waits for the page. Returns `None` if another callback came
    /// first, or if the login has ended.
    async fn forward_callback(
        &self,
        callback: Callback,
        closed: Option<oneshot::Receiver<Infallible>>,
    ) -> Option<ResultPage> {
        let sender = self.callbacks.lock().take();
        let (page_sender, page) = oneshot::channel();
        let pending = PendingCallback { callback, page_sender, closed: closed? };
        sender?.send(pending).await.ok()?;
        page.await.ok()
    }
}

fn html_response(page: &ResultPage) -> Response<Full<Bytes>> {
    let status = if page.is_success { StatusCode::OK } else { StatusCode::BAD_REQUEST };
    build_response(status, "text/html; charset=utf-8", page.to_html())
}

fn text_response(status: StatusCode, text: &str) -> Response<Full<Bytes>> {
    build_response(status, "text/plain; charset=utf-8", format!("{text}\n"))
}

/// Builds a response with restrictive headers. The URL of the page contains the code and the state,
/// so the page must not be cached, must not send a referrer, and must not load anything.
fn build_response(
    status: StatusCode,
    content_type: &'static str,
    body: String,
) -> Response<Full<Bytes>> {
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
    let mut response = Response::new(Full::new(Bytes::from(body)));
    *response.status_mut() = status;

    let headers = response.headers_mut();
    for (name, value) in [
        (CONTENT_TYPE, content_type),
        (CACHE_CONTROL, "no-store"),
        (HeaderName::from_static("referrer-policy"), "no-referrer"),
        (HeaderName::from_static("content-security-policy"), policy),
        (HeaderName::from_static("x-content-type-options"), "nosniff"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }

    response
}

/// A success or failure message. Its text is escaped when it is rendered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResultPage {
    pub(crate) text: String,
    pub(crate) is_success: bool,
}

impl ResultPage {
    fn to_html(&self) -> String {
        let title = if self.is_success { "Logged in" } else { "Not logged in" };
        let text = self.text.render().0;
        let colour = if self.is_success { "#1a7f37" } else { "#cf222e" };

        format!(
            "<!doctype html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\"><title>{title} - provender</title>\n\
             <style>body{{font:1.1em/1.5 sans-serif;max-width:36em;margin:4em auto;padding:0 1em}}h1{{color:{colour}}}</style></head>\n\
             <body><h1>{title}</h1><p>{text}</p></body>\n</html>\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    /// Three consecutive ports, of which only the first is busy, with the socket that keeps it
    /// busy.
    async fn occupy_first_of_three_ports() -> (u16, std::net::TcpListener) {
        loop {
            let busy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            let port = busy.local_addr().unwrap().port();
            if port < u16::MAX - 2
                && bind_loopback(port + 1).await.is_ok()
                && bind_loopback(port + 2).await.is_ok()
            {
                return (port, busy);
            }
        }
    }

    #[tokio::test]
    async fn every_port_of_the_inclusive_range_is_tried() {
        let (port, _busy) = occupy_first_of_three_ports().await;

        let listener = CallbackListener::bind(port..=port + 1).await.unwrap();
        assert_eq!(listener.port, port + 1);

        let error = CallbackListener::bind(port..=port + 1).await.unwrap_err();
        let expected = format!("cannot listen on any port from {port} to {}", port + 1);
        assert_eq!(error.to_string(), expected);

        let last = CallbackListener::bind(port + 2..=port + 2).await.unwrap();
        assert_eq!(last.port, port + 2);
    }

    fn state() -> OAuthState {
        OAuthState::from_random([7; 32])
    }

    async fn start_server() -> (CallbackServer, u16) {
        let listener = CallbackListener::bind(1024..=65535).await.unwrap();
        let port = listener.port;
        (CallbackServer::start(listener, state()), port)
    }

    async fn send(address: &str, port: u16, request: &str) -> String {
        let request = request.replace("PORT", &port.to_string());
        let request = request.replace("STATE", state().expose());

        let mut stream = TcpStream::connect((address, port)).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response
    }

    fn get(target: &str, host: &str) -> String {
        format!("GET {target} HTTP/1.1\r\nHost: {host}\r\n\r\n")
    }

    #[tokio::test]
    async fn invalid_requests_are_rejected_and_the_server_keeps_waiting() {
        let (mut server, port) = start_server().await;
        let valid_target = "/login?code=c&state=STATE";

        for (request, status) in [
            (get("/", "localhost:PORT"), "404"),
            (get("/favicon.ico", "localhost:PORT"), "404"),
            (get("/login/?code=c&state=STATE", "localhost:PORT"), "404"),
            (get("/login", "localhost:PORT"), "400"),
            (get("/login?code=c&state=wrong", "localhost:PORT"), "400"),
            (get("/login?error=access_denied&state=wrong", "localhost:PORT"), "400"),
            (get(valid_target, "evil.example:PORT"), "421"),
            (get(valid_target, "localhost"), "421"),
            (get(valid_target, "localhost:1"), "421"),
            (format!("POST {valid_target} HTTP/1.1\r\nHost: localhost:PORT\r\n\r\n"), "405"),
            (format!("GET {valid_target} HTTP/1.1\r\n\r\n"), "421"),
            (get(&format!("/login?{}", "a".repeat(MAX_HEADER_SIZE)), "localhost:PORT"), "4"),
            ("garbage\r\n\r\n".to_owned(), "400"),
        ] {
            let response = send("127.0.0.1", port, &request).await;
            assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{request}\n{response}");
            assert!(server.callbacks.try_recv().is_err(), "{request}");
        }
    }

    #[tokio::test]
    async fn only_the_first_callback_gets_the_result_page() {
        let (mut server, port) = start_server().await;
        let request = get("/login?code=c&state=STATE", "localhost:PORT");

        let browser = tokio::spawn(async move { send("127.0.0.1", port, &request).await });
        let pending = server.next_callback().await.unwrap();
        assert!(matches!(&pending.callback, Callback::Code { code, .. } if code.expose() == "c"));

        let again = get("/login?code=d&state=STATE", "localhost:PORT");
        assert!(send("127.0.0.1", port, &again).await.starts_with("HTTP/1.1 410"));

        let text = "the token is kept <there>".to_owned();
        pending.respond(ResultPage { text, is_success: true }).await;
        let response = browser.await.unwrap();
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        for part in [
            "the token is kept &lt;there&gt;",
            "cache-control: no-store",
            "referrer-policy: no-referrer",
            "default-src 'none'",
        ] {
            assert!(response.contains(part), "{part}\n{response}");
        }
    }

    #[test]
    fn text_from_a_server_is_escaped() {
        let text = "<script>\"x\"&'y'</script>".to_owned();
        let html = ResultPage { text, is_success: false }.to_html();
        assert!(html.contains("&lt;script&gt;&quot;x&quot;&amp;'y'&lt;/script&gt;"), "{html}");
    }
}
