//! What the connections of a test server share: routes, planned faults, the log of requests, and
//! counts.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;

use super::directory::{file_reply, percent_decode};
use super::fault::{Fault, When};
use super::process::WAIT_TIMEOUT;
use super::reply::Reply;
use super::request::Request;
use super::script::{self, Script};

type Handler = Arc<dyn Fn(&Request) -> Reply + Send + Sync>;
type Interceptor = Arc<dyn Fn(&Request) -> Option<Reply> + Send + Sync>;

/// A fault, and how many requests for its route have come since it was set.
pub(super) struct PlannedFault {
    key: String,
    when: When,
    fault: Fault,
    seen: usize,
}

/// A counter with its current, peak and total value.
#[derive(Default)]
pub(super) struct Gauge {
    pub(super) current: usize,
    pub(super) peak: usize,
    pub(super) total: usize,
}

impl Gauge {
    fn increment(&mut self) -> usize {
        self.current += 1;
        self.total += 1;
        self.peak = self.peak.max(self.current);
        self.total
    }
}

/// The mutable part of [`State`].
#[derive(Default)]
pub(super) struct Inner {
    pub(super) routes: HashMap<String, Handler>,
    pub(super) interceptor: Option<Interceptor>,
    pub(super) faults: Vec<PlannedFault>,
    pub(super) log: Vec<Request>,
    received: usize,
    pub(super) connections: Gauge,
    pub(super) in_flight: Gauge,
}

/// The state that the connections of a server share.
pub(super) struct State {
    inner: Mutex<Inner>,
    arrived: Condvar,
    release: watch::Sender<bool>,
    directory: Option<PathBuf>,
}

impl State {
    /// A state without routes. Files of `directory` are served where no route matches.
    pub(super) fn new(directory: Option<PathBuf>) -> Self {
        let release = watch::Sender::new(false);
        Self { inner: Mutex::default(), arrived: Condvar::new(), release, directory }
    }

    /// Locks the mutable state, even if another thread has panicked.
    pub(super) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a connection for as long as the result lives.
    pub(super) fn connection_opened(self: &Arc<Self>) -> OpenConnection {
        let number = self.lock().connections.increment();
        OpenConnection { number, state: Arc::clone(self) }
    }

    /// Waits until `count` requests for `path` have arrived.
    pub(super) fn wait_for(&self, path: &str, count: usize) {
        let missing = |inner: &mut Inner| {
            inner.log.iter().filter(|request| matches_path(request, path)).count() < count
        };

        let (inner, waited) = self
            .arrived
            .wait_timeout_while(self.lock(), WAIT_TIMEOUT, missing)
            .unwrap_or_else(PoisonError::into_inner);
        drop(inner);
        assert!(!waited.timed_out(), "no {count} requests for `{path}` within {WAIT_TIMEOUT:?}");
    }

    /// Resumes stalled responses permanently.
    pub(super) fn resume_stalled(&self) {
        self.release.send_replace(true);
    }

    /// Waits until stalled responses may resume.
    pub(super) async fn wait_for_resume(&self) {
        let mut gate = self.release.subscribe();
        // An error would say that the sender is gone, but it lives as long as `self`.
        let _open = gate.wait_for(|open| *open).await;
    }

    /// Logs the request and decides what is sent; the request counts as in flight while the second
    /// result lives.
    pub(super) fn respond(&self, mut request: Request) -> (Script, InFlight<'_>) {
        let mut inner = self.lock();
        inner.received += 1;
        request.number = inner.received;
        request.concurrent = inner.in_flight.current;
        inner.log.push(request.clone());
        inner.in_flight.increment();

        let interceptor = inner.interceptor.clone();
        let handler = inner.handler(&request);
        let fault = inner.fault(&request);
        drop(inner);
        self.arrived.notify_all();

        // Handlers run without the lock: they may look at the server themselves.
        let reply = interceptor
            .and_then(|interceptor| interceptor(&request))
            .or_else(|| handler.map(|handler| handler(&request)))
            .or_else(|| self.directory.as_deref().and_then(|root| file_reply(root, request.path())))
            .unwrap_or_else(|| Reply::status(404));

        let script = match fault {
            Some(fault) => fault.script(reply, &request),
            None if request.method == "HEAD" => script::head_only(&reply.for_request(&request)),
            None => script::well_formed(&reply.for_request(&request)),
        };

        (script, InFlight(self))
    }
}

impl Inner {
    /// Adds a fault.
    pub(super) fn add_fault(&mut self, key: &str, when: When, fault: Fault) {
        self.faults.push(PlannedFault { key: key.to_owned(), when, fault, seen: 0 });
    }

    fn handler(&self, request: &Request) -> Option<Handler> {
        keys(request).iter().find_map(|key| self.routes.get(key)).cloned()
    }

    fn fault(&mut self, request: &Request) -> Option<Fault> {
        let keys = keys(request);
        let mut chosen = None;
        for planned in self.faults.iter_mut().filter(|planned| keys.contains(&planned.key)) {
            if request.method == "HEAD" && !planned.key.starts_with("HEAD ") {
                continue;
            }

            planned.seen += 1;
            if chosen.is_none() && planned.when.applies_to(planned.seen) {
                chosen = Some(planned.fault.clone());
            }
        }

        chosen
    }
}

/// Route keys that a request matches, the most exact first.
fn keys(request: &Request) -> Vec<String> {
    let method = &request.method;
    let path = request.path();
    let decoded = percent_decode(path);

    let exact = [request.target.as_str(), path, &decoded];
    exact.iter().flat_map(|name| [format!("{method} {name}"), (*name).to_owned()]).collect()
}

/// Whether `path` is what the request asks for, with or without its query.
pub(super) fn matches_path(request: &Request, path: &str) -> bool {
    request.target == path || request.path() == path || percent_decode(request.path()) == path
}

/// A connection that is open.
pub(super) struct OpenConnection {
    number: usize,
    state: Arc<State>,
}

impl OpenConnection {
    /// Its number on this server, from 1.
    pub(super) fn number(&self) -> usize {
        self.number
    }
}

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.state.lock().connections.current -= 1;
    }
}

/// A request in flight.
pub(super) struct InFlight<'a>(&'a State);

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.lock().in_flight.current -= 1;
    }
}
