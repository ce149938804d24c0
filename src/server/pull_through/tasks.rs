//! Background tasks that concurrent requests share. A task continues if its clients disconnect.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use crate::error::RequestError;
use crate::pull_through::upstream_timeout;

/// The most tasks that run or wait. Clients choose the keys, so their number needs a limit.
const MAX_TASKS: usize = 1024;

/// How long a client normally waits for a task. The tools give up after ten seconds; the task
/// continues, so their retry finds its result (facts/serving 2.1).
const FULL_WAIT: Duration = Duration::from_secs(7);
const BRIEF_WAIT: Duration = Duration::from_millis(500);

/// How long a client waits for a request to an upstream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpstreamWait {
    Full,
    /// For an upstream that is down. Only the client that starts the request waits, and just long
    /// enough for a recovered upstream to respond.
    Brief,
}

type Tasks<K, V> = Arc<Mutex<HashMap<K, watch::Receiver<Option<V>>>>>;

/// Runs at most one background task for each key. Concurrent callers with the same key share its
/// result.
pub(crate) struct SharedTasks<K, V> {
    tasks: Tasks<K, V>,
    permits: Arc<Semaphore>,
}

/// Removes a task's key when it ends, even by a panic.
struct TaskGuard<K: Eq + Hash, V> {
    tasks: Tasks<K, V>,
    key: K,
}

impl<K, V> SharedTasks<K, V>
where
    K: Eq + Hash + Clone + Send + 'static,
    V: Clone + Send + Sync + 'static,
{
    /// Runs `limit` tasks at once; the others wait.
    pub(crate) fn new(limit: usize) -> Self {
        Self { tasks: Arc::default(), permits: Arc::new(Semaphore::new(limit)) }
    }

    /// Waits for the result of the task for `key`. Starts `work` if no such task is running.
    pub(crate) async fn run(
        &self,
        key: K,
        work: impl Future<Output = V> + Send + 'static,
    ) -> Result<V, RequestError> {
        wait_for(&mut self.join(key, |_| work)?, |_| true).await
    }

    /// How long a client waits for the task `key`.
    ///
    /// Fails with status 504 for a brief wait if the task is already running.
    pub(super) fn timeout(&self, key: &K, wait: UpstreamWait) -> Result<Duration, RequestError> {
        match wait {
            UpstreamWait::Full => Ok(FULL_WAIT),
            UpstreamWait::Brief if self.is_running(key) => Err(upstream_timeout()),
            UpstreamWait::Brief => Ok(BRIEF_WAIT),
        }
    }

    pub(super) fn is_running(&self, key: &K) -> bool {
        self.tasks.lock().contains_key(key)
    }

    /// Like [`Self::run`], for a task that reports progress. The last value sent is its result.
    pub(super) fn join<F: Future<Output = V> + Send + 'static>(
        &self,
        key: K,
        work: impl FnOnce(watch::Sender<Option<V>>) -> F,
    ) -> Result<watch::Receiver<Option<V>>, RequestError> {
        let mut tasks = self.tasks.lock();
        if let Some(running) = tasks.get(&key) {
            return Ok(running.clone());
        }
        if tasks.len() >= MAX_TASKS {
            let reason = "too many requests are waiting for upstreams";
            return Err(RequestError::new(StatusCode::SERVICE_UNAVAILABLE, reason));
        }

        let (sender, receiver) = watch::channel(None);
        tasks.insert(key.clone(), receiver.clone());
        drop(tasks);

        let registration = TaskGuard { tasks: Arc::clone(&self.tasks), key };
        let work = Box::pin(work(sender.clone()));
        let permits = Arc::clone(&self.permits);
        tokio::spawn(async move {
            let _permit = permits.acquire().await;
            let result = work.await;

            // Unregister first, so that a client that sees a failure and retries starts a new task.
            drop(registration);
            sender.send_replace(Some(result));
        });

        Ok(receiver)
    }
}

/// Waits until a task's value meets `condition`.
///
/// Fails if the task ends before that.
pub(super) async fn wait_for<V: Clone>(
    task: &mut watch::Receiver<Option<V>>,
    condition: impl Fn(&V) -> bool,
) -> Result<V, RequestError> {
    let value = task.wait_for(|value| value.as_ref().is_some_and(&condition)).await;
    let value = value.ok().and_then(|value| value.clone());

    value.ok_or_else(|| RequestError::internal("the server has failed"))
}

impl<K: Eq + Hash, V> Drop for TaskGuard<K, V> {
    fn drop(&mut self) {
        self.tasks.lock().remove(&self.key);
    }
}
