//! [`ActivityRecorder`]: records in the mirror which entries clients use, for `mirror prune` and
//! the size limit. The writes run in the background, so they never delay or fail a request.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem;
use std::time::Duration;

use futures_util::{FutureExt as _, StreamExt as _, stream};
use jiff::civil::Date;
use jiff::tz::Offset;
use jiff::{SignedDuration, Timestamp};
use parking_lot::Mutex;
use tokio::sync::Notify;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, Mirror};

use crate::catalogs::CachedCatalog;

/// The pause after a write, in which further events are collected.
const WRITE_INTERVAL: Duration = Duration::from_secs(5);
const MAX_CONCURRENT_WRITES: usize = 8;

/// How a server may change its mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ActivityMode {
    /// The server writes nothing. An untrusted project file named the mirror, and could otherwise
    /// direct writes to any location (promise 2).
    ReadOnly,
    /// The server records requests, while other processes fill the mirror.
    Record,
    /// The server fills the mirror itself, and records requests.
    PullThrough,
}

/// Collects the times at which clients use catalog entries, and writes them to the mirror in the background.
pub(crate) struct ActivityRecorder {
    mirror: Mirror,
    mode: ActivityMode,
    log: Mutex<UseLog>,
    has_pending: Notify,
    /// Held during a write, so that a server that stops can wait for it.
    writing: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct UseLog {
    catalogs: HashMap<CatalogId, BTreeMap<EntryId, LastUse>>,
    /// The catalogs with times of use that are due to be written.
    pending: BTreeSet<CatalogId>,
    /// How far the stored time of an entry's last use may lag behind. The first use of a day is
    /// always written.
    max_delay: Option<SignedDuration>,
}

/// The last use of an entry on this server.
#[derive(Debug, Clone, Copy)]
struct LastUse {
    time: Timestamp,
    /// The time of use in the last attempted write, even if that write failed.
    written: Option<Timestamp>,
}

impl ActivityRecorder {
    pub(crate) fn new(mirror: Mirror, mode: ActivityMode) -> Self {
        Self {
            mirror,
            mode,
            log: Mutex::default(),
            has_pending: Notify::new(),
            writing: tokio::sync::Mutex::default(),
        }
    }

    /// Records that a client downloads a stored entry.
    pub(super) fn record_request(&self, catalog: &CatalogId, entry: &Entry) {
        if self.mode == ActivityMode::ReadOnly {
            return;
        }

        let now = Timestamp::now();
        let mut log = self.log.lock();
        let max_delay = log.max_delay;

        let stored = entry.used().filter(|used| entry.requested() >= Some(day(*used)));
        let uses = log.catalogs.entry(catalog.clone()).or_default();
        let last = uses.entry(entry.id()).or_insert(LastUse { time: now, written: None });
        last.time = now;

        if is_due(last.written.max(stored), now, max_delay) {
            last.written = Some(now);
            log.pending.insert(catalog.clone());
            self.has_pending.notify_one();
        }
    }

    /// Records a request for a version list as a use of the version that was downloaded last. A
    /// client that has that version asks for nothing else.
    pub(super) fn record_list(&self, cached: &CachedCatalog) {
        let catalog = &cached.catalog;
        let own = {
            let log = self.log.lock();
            let uses = log.catalogs.get(&catalog.id).into_iter().flatten();
            let last = uses.max_by_key(|(_, last)| last.time);
            last.and_then(|(id, last)| Some((last.time, catalog.get(id)?)))
        };

        let stored = cached.last_used.as_ref().and_then(|id| catalog.get(id));
        let stored = stored.and_then(|entry| Some((entry.used()?, entry)));

        if let Some((_, entry)) = own.into_iter().chain(stored).max_by_key(|(time, _)| *time)
            && entry.status().is_listed()
        {
            self.record_request(&catalog.id, entry);
        }
    }

    /// The latest use of an entry, according to the shared catalog and this server's own log.
    pub(super) fn last_use(&self, catalog: &CatalogId, entry: &Entry) -> Option<Timestamp> {
        let log = self.log.lock();
        let own = log.catalogs.get(catalog).and_then(|uses| uses.get(&entry.id()));

        entry.used().max(own.map(|last| last.time))
    }

    /// Sets how old the stored time of use may be before a new use is written.
    pub(super) fn set_max_delay(&self, delay: SignedDuration) {
        self.log.lock().max_delay = Some(delay);
    }

    /// Writes the recorded uses to the mirror as they become due. Never returns.
    pub(super) async fn keep_writing(&self) {
        loop {
            self.has_pending.notified().await;
            self.write_pending().await;
            tokio::time::sleep(WRITE_INTERVAL).await;
        }
    }

    /// Writes all recorded uses to the mirror, including uses that are not due yet.
    pub(super) async fn flush(&self) {
        {
            let mut log = self.log.lock();
            let UseLog { catalogs, pending, .. } = &mut *log;
            for (id, uses) in &*catalogs {
                if uses.values().any(|last| last.written < Some(last.time)) {
                    pending.insert(id.clone());
                }
            }
        }

        self.write_pending().await;
    }

    async fn write_pending(&self) {
        let _guard = self.writing.lock().await;

        let pending = mem::take(&mut self.log.lock().pending);
        let write = |id: CatalogId| async move {
            // A failure deserves no warning, since many servers have read-only access to their
            // mirror.
            if let Err(error) = self.write_uses(&id).await {
                tracing::debug!("cannot record requests in the mirror: {}", with_causes(&error));
            }
        };
        stream::iter(pending).for_each_concurrent(MAX_CONCURRENT_WRITES, write).boxed().await;
    }

    async fn write_uses(&self, id: &CatalogId) -> Result<(), Diagnostic> {
        let Self { mirror, mode, log, .. } = self;

        // Without conditional writes, this could overwrite a concurrent change by `mirror` or
        // `import` (promise 10).
        if *mode == ActivityMode::Record && !mirror.backend().allows_concurrent_writers().await? {
            return Ok(());
        }

        let record = |catalog: &mut Catalog| {
            let mut log = log.lock();
            let uses = log.catalogs.entry(id.clone()).or_default();
            uses.retain(|entry, _| catalog.get(entry).is_some());

            for (entry, last) in uses {
                catalog.record_use(entry, last.time);
                last.written = Some(last.time);
            }
            Ok(())
        };
        mirror.update(&mut mirror.read(id).await?, record).await
    }
}

/// Whether a use at `now` has to be written, given the time that was `written` last.
fn is_due(written: Option<Timestamp>, now: Timestamp, max_delay: Option<SignedDuration>) -> bool {
    written.is_none_or(|written| {
        day(written) < day(now) || max_delay.is_some_and(|max| now.duration_since(written) > max)
    })
}

fn day(time: Timestamp) -> Date {
    Offset::UTC.to_datetime(time).date()
}
