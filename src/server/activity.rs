//! [`Activity`]: writes down in the mirror what clients download, for `prune`, and what they miss,
//! for the next export. Requests never wait for that, and do not notice if it fails.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use jiff::civil::Date;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::diagnostic::{Diagnostic, with_causes};
use crate::mirror::misses::{MAX_MISSES, Miss};
use crate::mirror::{Catalog, CatalogId, Entry, EntryId, Mirror, today};

/// The pause after a write, in which further events are collected.
const WRITE_INTERVAL: Duration = Duration::from_secs(5);

/// How a server may change its mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ActivityMode {
    /// Not at all, because an untrusted project file has named the mirror (promise 2).
    ReadOnly,
    /// It records requests and misses, while other processes fill the mirror.
    Record,
    /// It fills the mirror itself, so it has no misses to record.
    PullThrough,
}

/// Clones share the events.
#[derive(Debug, Clone)]
pub(crate) struct Activity(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    mirror: Mirror,
    mode: ActivityMode,
    log: Mutex<DayLog>,
    has_pending: Notify,
    /// Held during a write, so that a server that stops can wait for it.
    writing: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct DayLog {
    day: Date,
    /// Each event is written at most once a day, also if that fails.
    seen: Events,
    pending: Events,
}

#[derive(Debug, Default)]
struct Events {
    requests: BTreeSet<(CatalogId, EntryId)>,
    misses: BTreeSet<Miss>,
}

impl Activity {
    pub(crate) fn new(mirror: Mirror, mode: ActivityMode) -> Self {
        let (log, has_pending, writing) = Default::default();
        Self(Arc::new(Shared { mirror, mode, log, has_pending, writing }))
    }

    /// Records that a client downloads a stored entry.
    pub(super) fn record_request(&self, catalog: &CatalogId, entry: &Entry) {
        if self.0.mode == ActivityMode::ReadOnly || entry.requested >= Some(today()) {
            return;
        }
        let (mut log, request) = (self.log(), (catalog.clone(), entry.id()));
        if log.seen.requests.insert(request.clone()) {
            log.pending.requests.insert(request);
            self.0.has_pending.notify_one();
        }
    }

    /// Records that the mirror lacks something, if `miss` finds a valid address in the request.
    pub(super) fn record_miss(&self, miss: impl FnOnce() -> Option<Miss>) {
        let Some(miss) = (self.0.mode == ActivityMode::Record).then(miss).flatten() else { return };
        let mut log = self.log();
        if log.seen.misses.len() < MAX_MISSES && log.seen.misses.insert(miss.clone()) {
            log.pending.misses.insert(miss);
            self.0.has_pending.notify_one();
        }
    }

    fn log(&self) -> MutexGuard<'_, DayLog> {
        let (day, mut log) = (today(), self.0.log.lock());
        if log.day != day {
            (log.day, log.seen) = (day, Events::default());
        }
        log
    }

    /// Writes events as they come. Never returns.
    pub(super) async fn keep_writing(self) {
        loop {
            self.0.has_pending.notified().await;
            self.flush().await;
            tokio::time::sleep(WRITE_INTERVAL).await;
        }
    }

    /// Returns when all earlier events are written.
    pub(super) async fn flush(&self) {
        let _guard = self.0.writing.lock().await;
        let Events { requests, misses } = mem::take(&mut self.0.log.lock().pending);
        let mut by_catalog: BTreeMap<CatalogId, Vec<EntryId>> = BTreeMap::new();
        for (catalog, entry) in requests {
            by_catalog.entry(catalog).or_default().push(entry);
        }
        for (catalog, entries) in by_catalog {
            log_failure("requests", self.write_requests(&catalog, &entries).await);
        }
        if !misses.is_empty() {
            log_failure("misses", self.0.mirror.record_misses(&misses).await);
        }
    }

    async fn write_requests(&self, id: &CatalogId, entries: &[EntryId]) -> Result<(), Diagnostic> {
        let Shared { mirror, mode, .. } = &*self.0;
        // The write could undo one of `mirror` or `import` (promise 10).
        if *mode == ActivityMode::Record && !mirror.backend().allows_concurrent_writers().await? {
            return Ok(());
        }
        let request = |catalog: &mut Catalog| {
            for entry in entries {
                catalog.request(entry, today(), &BTreeSet::new());
            }
            Ok(())
        };
        mirror.update(&mut mirror.read(id).await?, request).await
    }
}

/// Not a warning, since many servers may only read their mirror.
fn log_failure(events: &str, result: Result<(), Diagnostic>) {
    if let Err(error) = result {
        tracing::info!("cannot record {events} in the mirror: {}", with_causes(&error));
    }
}
