//! [`ReloadablePolicy`]: the status that a version has now, under rules that can change at any
//! time.
//!
//! The rules can only block or deprecate versions, and are never written to the mirror. So a denial
//! that is stored in the mirror stays, while a denial in the project file ends when its block is
//! removed.
//!
//! - `rules` reads the rules, and applies them to one version.
//! - `dates` finds out when upstream versions were released.

mod dates;
mod rules;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;
use tokio::task::JoinSet;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, Mirror, Status};

use crate::lru_map::LruMap;
use crate::reload::{Reloadable, StaleValue};

pub(crate) use rules::PolicyFiles;
pub(super) use rules::Rules;

/// How many dates are cached. They take about 20 MiB.
const MAX_DATES: usize = 50_000;

/// How often stored documents cause a request for the recorded rules of a remote mirror.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The rules that deny, hold back or deprecate versions on a running server. Clones share them.
///
/// The server loads the rules at startup, and again when the project file or a key file changes.
/// They apply only to catalogs in memory, and are never written to the mirror. After an invalid
/// edit, the previous rules stay in effect.
#[derive(Clone)]
pub(crate) struct ReloadablePolicy(Arc<PolicyState>);

struct PolicyState {
    rules: Arc<Reloadable<Rules>>,
    combined: Mutex<CombinedRules>,
    /// When [`ReloadablePolicy::poll_recorded`] may ask a remote mirror again.
    next_poll: Mutex<Instant>,
    /// When its last finished look at the mirror began.
    last_poll: Mutex<Option<Instant>>,
    /// The release dates of upstream versions. A value is `None` if the origin reports no date.
    dates: LruMap<(CatalogId, EntryId), Option<Timestamp>, MAX_DATES>,
    /// A counter that invalidates each [`CatalogWithPolicy`]. It grows whenever new rules or a new
    /// release date can change a status.
    generation: AtomicU64,
}

/// The rules of the files, together with those that the mirror has recorded.
struct CombinedRules {
    /// The rules of the files from which `rules` was made.
    files: Arc<Rules>,
    rules: Arc<Rules>,
}

/// A catalog with the statuses that the rules give it. It must not be written to the mirror.
pub(super) struct CatalogWithPolicy {
    pub(super) catalog: Arc<Catalog>,
    generation: u64,
    /// When the next version that is held back becomes old enough.
    expires: Option<Timestamp>,
}

impl ReloadablePolicy {
    /// Reads the rules from `files`. Fails if a file is invalid.
    pub(crate) fn load(files: PolicyFiles) -> Result<Self, Diagnostic> {
        let rules = Reloadable::load("rules", files.paths(), move || files.read(), None)?;
        let dates = LruMap::default();
        let combined = Mutex::new(CombinedRules { files: rules.current(), rules: rules.current() });
        let next_poll = Mutex::new(Instant::now());
        let generation = AtomicU64::default();
        let last_poll = Mutex::default();
        Ok(Self(Arc::new(PolicyState { rules, combined, next_poll, last_poll, dates, generation })))
    }

    pub(super) fn current(&self) -> Arc<Rules> {
        let files = self.0.rules.current();

        let mut combined = self.0.combined.lock();
        if !Arc::ptr_eq(&files, &combined.files) {
            let recorded = Arc::clone(&combined.rules.recorded);
            let rules = Arc::new(Rules { recorded, ..Rules::clone(&files) });
            *combined = CombinedRules { files, rules };
        }
        Arc::clone(&combined.rules)
    }

    /// Reads the rules that `mirror` has recorded, which also cover the versions that only an
    /// upstream has. If that fails, the previous ones stay in effect.
    pub(super) async fn refresh_recorded(&self, mirror: &Mirror) {
        let recorded = match mirror.recorded_rules().await {
            Ok(recorded) => recorded,
            Err(error) => {
                return tracing::warn!("keeping the last good rules: {}", with_causes(&error));
            }
        };

        let mut combined = self.0.combined.lock();
        if combined.rules.recorded != recorded {
            combined.rules = Arc::new(Rules { recorded, ..Rules::clone(&combined.rules) });
            self.invalidate_catalogs();
        }
    }

    /// Like [`Self::refresh_recorded`], for a request that may need no upstream. In a directory, that
    /// takes one look at a file after `requested_at`. Requests to a bucket are slow and cost money, so
    /// few are made.
    pub(super) async fn poll_recorded(&self, mirror: &Mirror, requested_at: Instant) {
        let began = Instant::now();
        if mirror.backend().local_dir().is_none() {
            let mut next_poll = self.0.next_poll.lock();
            if began < *next_poll {
                return;
            }
            *next_poll = began + REMOTE_POLL_INTERVAL;
        } else if self.0.last_poll.lock().is_some_and(|last| last > requested_at) {
            return;
        }

        self.refresh_recorded(mirror).await;
        *self.0.last_poll.lock() = Some(began);
    }

    /// Starts the task that reloads the rules when their files change.
    pub(super) fn watch(&self, tasks: &mut JoinSet<()>) {
        let policy = self.clone();
        self.0.rules.watch(tasks, move || policy.invalidate_catalogs());
    }

    /// Describes the failed reload if the rule files are currently invalid.
    pub(super) fn stale(&self) -> Option<StaleValue> {
        self.0.rules.stale()
    }

    /// The status of a version, which need not be in `catalog`. If the caller knows a date, it
    /// passes it as `released`; the latest known date counts.
    pub(super) fn status(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        released: Option<Timestamp>,
    ) -> Status {
        let released = released.max(self.released(catalog, id));
        self.current().status(catalog, id, released, Timestamp::now()).unwrap_or_default()
    }

    /// The release date of a version: the latest of its stored dates and its origin's date.
    pub(super) fn released(&self, catalog: &Catalog, id: &EntryId) -> Option<Timestamp> {
        let signed = catalog.get(id).and_then(|entry| entry.release()?.signed_at());
        let stored = catalog.get(id).and_then(Entry::released);
        signed.max(stored).max(self.known_date(&catalog.id, id).flatten())
    }

    /// Applies the current rules to a stored catalog, and returns the catalog that clients see.
    pub(super) fn apply(&self, stored: &Arc<Catalog>) -> CatalogWithPolicy {
        let generation = self.0.generation.load(Ordering::Acquire);
        let rules = self.current();
        let now = Timestamp::now();
        let mut catalog = Arc::clone(stored);

        for entry in stored.entries() {
            let id = entry.id();
            let deprecation = rules.deprecation(stored, &id);
            match rules.status(stored, &id, self.released(stored, &id), now) {
                Some(status) => {
                    if status != *entry.status() {
                        Arc::make_mut(&mut catalog).apply_status(&id, status);
                    }
                    if deprecation.as_deref() != entry.deprecation() {
                        Arc::make_mut(&mut catalog).deprecate(&id, deprecation);
                    }
                }
                None => Arc::make_mut(&mut catalog).leave_out(&id),
            }
        }

        let tags = rules.blocks().tag_statuses(stored);
        if !tags.is_empty() {
            Arc::make_mut(&mut catalog).set_tag_statuses(tags);
        }

        let until = |entry: &Entry| match *entry.status() {
            Status::HeldBack { until } => until,
            Status::Listed | Status::Denied { .. } | Status::Pruned { .. } => None,
        };
        let expires = catalog.entries().filter_map(until).min();
        CatalogWithPolicy { catalog, generation, expires }
    }

    /// Whether a result of [`Self::apply`] is still valid under the current rules and at the
    /// current time.
    pub(super) fn is_current(&self, applied: &CatalogWithPolicy) -> bool {
        applied.generation == self.0.generation.load(Ordering::Acquire)
            && applied.expires.is_none_or(|expires| Timestamp::now() < expires)
    }

    fn invalidate_catalogs(&self) {
        self.0.generation.fetch_add(1, Ordering::Release);
    }
}
