//! The test HTTP server, with routes, faults and a request log. It runs on its own thread until it
//! is dropped.
//!
//! A route's key is `PATH`, `PATH?QUERY`, or one of them after `METHOD `; the most exact key wins.
//! Keys without a method stand for every method, but faults under them leave `HEAD` requests alone.

use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use provender_foundation::process::raise_open_file_limit;
use tokio::sync::oneshot;
use tokio_rustls::TlsAcceptor;

use super::connection;
use super::fault::{Fault, When};
use super::reply::Reply;
use super::request::Request;
use super::state::{self, State};
use super::tls::{Authority, CaFile};

/// Whether the server uses TLS, and with which certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// TLS with a certificate of the shared authority.
    Tls,
    /// TLS with a certificate of an authority that nobody knows.
    UntrustedTls,
    /// Plain HTTP.
    Plain,
}

/// Configures a test server.
#[must_use]
pub struct ServerBuilder {
    transport: Transport,
    names: Vec<String>,
    directory: Option<PathBuf>,
}

impl ServerBuilder {
    /// Chooses the transport; TLS if not called.
    pub fn transport(self, transport: Transport) -> Self {
        Self { transport, ..self }
    }

    /// Adds a name to its certificate.
    pub fn name(mut self, name: &str) -> Self {
        self.names.push(name.to_owned());
        self
    }

    /// Serves the files of a directory where no route matches.
    pub fn directory(self, directory: &Path) -> Self {
        Self { directory: Some(directory.to_owned()), ..self }
    }

    /// Starts the server on a free port of 127.0.0.1.
    pub fn start(self) -> TestServer {
        let acceptor = match self.transport {
            Transport::Plain => None,
            Transport::Tls => Some(Authority::shared().server_config(&self.names)),
            Transport::UntrustedTls => Some(Authority::generate().server_config(&self.names)),
        };
        TestServer::start(acceptor.map(TlsAcceptor::from), State::new(self.directory))
    }
}

/// A running server.
pub struct TestServer {
    state: Arc<State>,
    address: SocketAddr,
    scheme: &'static str,
    ca: CaFile,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl TestServer {
    /// A builder with the default settings.
    pub fn builder() -> ServerBuilder {
        ServerBuilder { transport: Transport::Tls, names: Vec::new(), directory: None }
    }

    /// A TLS server that responds with 404 until routes are set.
    pub fn empty() -> Self {
        Self::builder().start()
    }

    /// Serves `directory` over TLS, as a network mirror is served.
    pub fn serve_directory(directory: &Path) -> Self {
        Self::builder().directory(directory).start()
    }

    fn start(acceptor: Option<TlsAcceptor>, state: State) -> Self {
        // The servers of all running tests share this process, and macOS starts it with 256 files.
        raise_open_file_limit();

        let listener = TcpListener::bind("127.0.0.1:0").expect("a loopback port is free");
        listener.set_nonblocking(true).expect("a socket can be non-blocking");
        let address = listener.local_addr().expect("a bound socket has an address");
        let scheme = if acceptor.is_some() { "https" } else { "http" };

        let state = Arc::new(state);
        let (stop, stopped) = oneshot::channel();
        let served = Arc::clone(&state);
        let thread = thread::spawn(move || run(listener, acceptor, served, stopped));

        Self { state, address, scheme, ca: CaFile::write(), stop: Some(stop), thread: Some(thread) }
    }

    /// `localhost:PORT`.
    pub fn host(&self) -> String {
        format!("localhost:{}", self.port())
    }

    /// The port.
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// `https://localhost:PORT`, or `http://...`, without a final slash.
    pub fn base_url(&self) -> String {
        format!("{}://{}", self.scheme, self.host())
    }

    /// The same server under another name: `https://127.0.0.1:PORT`.
    pub fn numeric_url(&self) -> String {
        format!("{}://{}", self.scheme, self.address)
    }

    /// `path` on this server.
    pub fn url(&self, path: &str) -> String {
        format!("{}{path}", self.base_url())
    }

    /// The CA certificate that clients must trust, a PEM file.
    pub fn ca_file(&self) -> &Path {
        self.ca.path()
    }

    /// Sets the response of a route, replacing an earlier one.
    pub fn route(&self, key: &str, reply: Reply) {
        self.route_fn(key, move |_| reply.clone());
    }

    /// Sets a route whose response depends on the request.
    pub fn route_fn(&self, key: &str, handler: impl Fn(&Request) -> Reply + Send + Sync + 'static) {
        self.state.lock().routes.insert(key.to_owned(), Arc::new(handler));
    }

    /// Calls `intercept` before any route. If it returns a response, that is sent instead.
    pub fn intercept(&self, intercept: impl Fn(&Request) -> Option<Reply> + Send + Sync + 'static) {
        self.state.lock().interceptor = Some(Arc::new(intercept));
    }

    /// Injects a fault into every response of a route.
    pub fn fault(&self, key: &str, fault: Fault) {
        self.fault_when(key, When::Always, fault);
    }

    /// Injects a fault into some responses of a route. If several apply, the one set first wins.
    pub fn fault_when(&self, key: &str, when: When, fault: Fault) {
        self.state.lock().add_fault(key, when, fault);
    }

    /// Removes all faults.
    pub fn clear_faults(&self) {
        self.state.lock().faults.clear();
    }

    /// Resumes all stalled responses, present and future.
    pub fn resume_stalled(&self) {
        self.state.resume_stalled();
    }

    /// All requests so far, in order of arrival.
    pub fn requests(&self) -> Vec<Request> {
        self.state.lock().log.clone()
    }

    /// The requests so far for `path`, with or without a query.
    pub fn requests_for(&self, path: &str) -> Vec<Request> {
        self.state
            .lock()
            .log
            .iter()
            .filter(|request| state::matches_path(request, path))
            .cloned()
            .collect()
    }

    /// The requests so far as `METHOD TARGET` lines.
    pub fn request_lines(&self) -> Vec<String> {
        self.state.lock().log.iter().map(Request::line).collect()
    }

    /// Forgets the requests so far.
    pub fn clear_requests(&self) {
        self.state.lock().log.clear();
    }

    /// Waits until `count` requests for `path` have arrived.
    pub fn wait_for(&self, path: &str, count: usize) {
        self.state.wait_for(path, count);
    }

    /// The total number of connections so far.
    pub fn connections(&self) -> usize {
        self.state.lock().connections.total
    }

    /// The most requests that were in flight at once.
    pub fn peak_requests(&self) -> usize {
        self.state.lock().in_flight.peak
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            // A panic there has been printed already; a second one here would abort the test
            // program.
            let _ended = thread.join();
        }
    }
}

/// The server's thread: everything in its runtime ends when the other half of `stopped` is dropped.
fn run(
    listener: TcpListener,
    acceptor: Option<TlsAcceptor>,
    state: Arc<State>,
    stopped: oneshot::Receiver<()>,
) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime can be made");

    runtime.block_on(async move {
        let listener =
            tokio::net::TcpListener::from_std(listener).expect("the socket is non-blocking");
        tokio::select! {
            () = connection::accept(listener, acceptor, state) => {}
            _ = stopped => {}
        }
    });
}
