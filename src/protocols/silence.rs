//! Ends the wait for a silent host, for a command that can do without its packages.
//!
//! The timeouts of single requests and their retries add up, so they cannot limit the whole wait.
//! Time counts only while the work has a request or a remote git command open. Hashing, unpacking
//! and local git commands may take as long as they need.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

/// How often the open requests are looked at. Silence is counted in these steps, and not by the clock,
/// so that the time in which other work has blocked the thread is left out.
const STEP: Duration = Duration::from_millis(250);

tokio::task_local! {
    static WATCHED: WatchedWork;
}

/// Watches several pieces of work. A response to one of them shows for all that its host is alive.
#[derive(Default)]
pub struct SilenceWatch {
    hosts: Hosts,
}

type Hosts = Arc<Mutex<BTreeMap<String, HostState>>>;

#[derive(Default)]
struct HostState {
    responses: u64,
    /// Whether some work has given up since the last response. Other work then does not wait again.
    is_silent: bool,
}

#[derive(Clone)]
struct WatchedWork {
    hosts: Hosts,
    /// The host of each request that the work has open.
    open: Arc<Mutex<Vec<String>>>,
}

impl SilenceWatch {
    /// The result of `work`; `None` once it has waited for a host that has sent nothing for `limit`.
    pub async fn run<T>(&self, limit: Duration, work: impl Future<Output = T>) -> Option<T> {
        let watched = WatchedWork { hosts: Arc::clone(&self.hosts), open: Arc::default() };
        tokio::select! {
            biased;
            result = WATCHED.scope(watched.clone(), work) => Some(result),
            () = watched.wait_for_silence(limit) => None,
        }
    }
}

impl WatchedWork {
    async fn wait_for_silence(&self, limit: Duration) {
        // For each host with an open request: its count of responses, and for how long that has stayed.
        let mut waits = BTreeMap::<String, (u64, Duration)>::new();
        loop {
            tokio::time::sleep(STEP).await;

            let mut hosts = self.hosts.lock();
            let earlier = std::mem::take(&mut waits);
            for name in self.open.lock().iter() {
                let host = hosts.entry(name.clone()).or_default();
                let unchanged = earlier.get(name).filter(|(count, _)| *count == host.responses);
                let silence = unchanged.map_or(Duration::ZERO, |(_, silence)| *silence + STEP);

                host.is_silent |= silence >= limit;
                if host.is_silent {
                    return;
                }
                waits.insert(name.clone(), (host.responses, silence));
            }
        }
    }
}

/// Marks the current work as waiting for a host, until it is dropped. Does nothing outside of
/// [`SilenceWatch::run`].
#[must_use]
pub(crate) struct OpenRequest(Option<(WatchedWork, String)>);

impl OpenRequest {
    pub(crate) fn new(host: impl FnOnce() -> String) -> Self {
        let request = WATCHED.try_with(|work| {
            let host = host();
            work.open.lock().push(host.clone());
            (work.clone(), host)
        });
        Self(request.ok())
    }

    /// For work that talks to no host.
    pub(crate) fn none() -> Self {
        Self(None)
    }

    /// Records that the host has sent something.
    pub(crate) fn record_response(&self) {
        let Some((work, name)) = &self.0 else { return };

        let mut hosts = work.hosts.lock();
        let host = hosts.entry(name.clone()).or_default();
        host.responses += 1;
        host.is_silent = false;
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let Some((work, name)) = &self.0 else { return };

        let mut open = work.open.lock();
        if let Some(index) = open.iter().position(|other| other == name) {
            open.swap_remove(index);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn only_the_work_that_waits_for_the_silent_host_ends() {
        let watch = SilenceWatch::default();
        let (has_ended, ended) = oneshot::channel();

        let waiting = async {
            let work = async {
                let _request = OpenRequest::new(|| "silent.test".to_owned());
                pending::<()>().await;
            };
            let result = watch.run(STEP, work).await;
            has_ended.send(()).unwrap();
            result
        };
        let local = watch.run(Duration::ZERO, async {
            OpenRequest::new(|| "silent.test".to_owned()).record_response();
            ended.await.unwrap();
        });

        assert_eq!(tokio::join!(waiting, local), (None, Some(())));
    }
}
