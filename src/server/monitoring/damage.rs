//! Runs the check of `mirror verify` in the background, so that the pages show damage before a client
//! meets it.
//!
//! Only that check decides what is damaged. The slow reading of packages, and a request that fails,
//! merely name a suspect for it. A page checks its suspects again, so it shows no repaired damage.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::hash::Sha256Digest;
use provender_mirror::verify::{CatalogDamage, find_damage};
use provender_mirror::{Catalog, CatalogId, EntryId, EntryOrigin, PackageFile};
use provender_packages::report::{Finding, FindingKind};

use crate::monitoring::notices::Notice;
use crate::state::ServerState;

/// The advice for a damaged catalog, which `--fix` cannot repair. Only the log may name the storage.
pub(crate) const CATALOG_REMEDY: &str = "restore the file that `provender mirror verify MIRROR` names from a backup; \
    if nothing was published under this address, moving it away and mirroring its packages again also works";
const REPAIR_REMEDY: &str =
    "run `provender mirror verify MIRROR --fix`; the server's log names the file";
const PUBLISH_REMEDY: &str =
    "run `provender mirror verify MIRROR --fix`, then publish the same content again";

/// How long a page waits for a check, before it shows what is known.
const PAGE_TIMEOUT: Duration = Duration::from_secs(3);
/// The pause between two checks of a directory is a hundred times their duration, within these limits.
/// Requests to a bucket cost money, so it always gets the longest.
const MIN_PAUSE: Duration = Duration::from_secs(10);
const MAX_PAUSE: Duration = Duration::from_hours(1);
/// The pause between two readings of all packages of a directory.
const READ_PAUSE: Duration = Duration::from_hours(24);
const READ_BYTES_PER_SEC: u32 = 32 << 20;

/// The progress of the background check. Its findings are in the operator's notices.
#[derive(Default)]
pub(crate) struct DamageCheck {
    /// When the first check has begun.
    started: OnceLock<Instant>,
    times: watch::Sender<CheckTimes>,
    /// Held during a check, so that an older result never replaces a newer one.
    guard: Arc<tokio::sync::Mutex<()>>,
    /// The entries with a missing or damaged package. The notices name only the first of them.
    entries: Mutex<HashMap<CatalogId, DamagedEntries>>,
    /// The packages that had files but no catalog in the last check.
    uncataloged: Mutex<Vec<Notice>>,
    /// The packages of a remote mirror that were served, and so are read once.
    served: Mutex<HashSet<Sha256Digest>>,
    /// Held while one of them is read.
    reader: tokio::sync::Mutex<()>,
}

/// The entries of one catalog that have a missing or damaged package.
#[derive(Debug, Clone, Default)]
pub(crate) struct DamagedEntries {
    /// Those that no client can install.
    total: BTreeSet<EntryId>,
    /// The versions of a provider that still work on some platforms, each with the other platforms.
    partial: BTreeMap<EntryId, BTreeSet<Platform>>,
}

impl DamagedEntries {
    fn new(catalog: &Catalog, findings: &[Finding]) -> Self {
        let kinds = [FindingKind::Missing, FindingKind::Mismatch, FindingKind::Damaged];
        let mut by_version = BTreeMap::<_, BTreeSet<_>>::new();
        for finding in findings.iter().filter(|finding| kinds.contains(&finding.kind)) {
            let platforms = by_version.entry(finding.subject.version_text()).or_default();
            platforms.insert(finding.subject.platform.clone());
        }

        let mut damaged = Self::default();
        for entry in catalog.entries() {
            let Some(platforms) = by_version.get(&entry.id().version()) else { continue };

            // A finding without a platform is about the whole entry.
            let files = entry.files(&catalog.id);
            let has_intact = files.iter().any(|file| !platforms.contains(&file.platform));
            if has_intact && !platforms.contains(&None) {
                damaged.partial.insert(entry.id(), platforms.iter().flatten().cloned().collect());
            } else {
                damaged.total.insert(entry.id());
            }
        }
        damaged
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.total.is_empty() && self.partial.is_empty()
    }

    /// The entries with any damage.
    pub(crate) fn ids(&self) -> BTreeSet<EntryId> {
        self.total.iter().chain(self.partial.keys()).cloned().collect()
    }

    /// Whether no client can install the entry.
    pub(crate) fn is_total(&self, id: &EntryId) -> bool {
        self.total.contains(id)
    }

    /// The damaged platforms of an entry that still works on others.
    pub(crate) fn platforms(&self, id: &EntryId) -> Option<&BTreeSet<Platform>> {
        self.partial.get(id)
    }
}

/// When the last complete checks have begun; `None` before the first has ended.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct CheckTimes {
    /// The check of catalogs, names and sizes.
    pub(crate) files: Option<Timestamp>,
    /// The reading of all packages, which only a directory gets.
    pub(crate) contents: Option<Timestamp>,
}

/// Checks the catalogs and the sizes of all packages, again and again.
pub(crate) async fn keep_checking(state: Arc<ServerState>) {
    state.damage.started.get_or_init(Instant::now);
    loop {
        let began = Instant::now();
        let is_complete = state.log_failure(state.check_all().await);

        let pause =
            if state.is_local() || !is_complete { began.elapsed() * 100 } else { MAX_PAUSE };
        sleep(pause.clamp(MIN_PAUSE, MAX_PAUSE)).await;
    }
}

/// Reads all packages of a directory, again and again.
pub(crate) async fn keep_reading(state: Arc<ServerState>) {
    while state.is_local() {
        let is_complete = state.log_failure(state.read_all().await);
        sleep(if is_complete { READ_PAUSE } else { MIN_PAUSE }).await;
    }
}

impl ServerState {
    pub(crate) fn is_local(&self) -> bool {
        self.mirror.backend().local_dir().is_some()
    }

    /// The times of the last checks. Right after the start, waits a moment for the first ones.
    pub(crate) async fn check_times(&self) -> CheckTimes {
        let is_done = |times: &CheckTimes| {
            times.files.is_some() && times.contents.is_some() == self.is_local()
        };
        let elapsed = self.damage.started.get().map(Instant::elapsed).unwrap_or_default();
        let remaining = PAGE_TIMEOUT.saturating_sub(elapsed);

        let mut times = self.damage.times.subscribe();
        drop(timeout(remaining, times.wait_for(is_done)).await);
        *self.damage.times.borrow()
    }

    /// The entries of a catalog in which the last check found a missing or damaged package.
    pub(crate) fn damaged_entries(&self, id: &CatalogId) -> DamagedEntries {
        self.damage.entries.lock().get(id).cloned().unwrap_or_default()
    }

    /// Checks the suspects again, or `only` one of them. A slow check ends in the background.
    pub(crate) async fn check_suspects(self: &Arc<Self>, only: Option<&CatalogId>) {
        // Damage beyond the limit of the notices is not among the suspects.
        let mut ids = BTreeSet::from_iter(self.notices.suspects());
        ids.extend(only.filter(|id| !self.damaged_entries(id).is_empty()).cloned());
        ids.retain(|id| only.is_none_or(|only| only == id));
        if ids.is_empty() {
            return;
        }

        let state = Arc::clone(self);
        let check = async {
            let guard = Arc::clone(&self.damage.guard).lock_owned().await;
            let task = tokio::spawn(async move {
                for id in ids {
                    state.check_catalog(&id, &guard).await;
                }
            });
            task.await
        };
        drop(timeout(PAGE_TIMEOUT, check).await);
    }

    /// Reads a package of a remote mirror in the background, the first time that it is served.
    pub(crate) fn read_served(self: &Arc<Self>, file: &PackageFile) {
        if !self.is_local() && self.damage.served.lock().insert(file.sha256) {
            let state = Arc::clone(self);
            let file = file.clone();
            tokio::spawn(async move {
                let _reader = state.damage.reader.lock().await;
                state.read_slowly(&file).await;
            });
        }
    }

    /// Whether a package exists with its size. If not, its catalog becomes a suspect.
    pub(crate) async fn has_right_size(&self, file: &PackageFile) -> bool {
        let is_right =
            self.mirror.backend().size(file).await.is_ok_and(|size| size == Some(file.size));
        if !is_right {
            self.notices.suspect(&file.catalog, []);
        }
        is_right
    }

    /// The notices about packages that have files, and still no catalog.
    pub(crate) async fn uncataloged(&self) -> Vec<Notice> {
        let known = self.damage.uncataloged.lock().clone();

        let mut notices = Vec::new();
        for notice in known {
            if self.catalogs.get(&notice.catalog).await.is_err() {
                notices.push(notice);
            }
        }
        notices
    }

    /// Whether the mirror's recorded rules can be read.
    pub(crate) async fn has_readable_rules(&self) -> bool {
        self.log_failure(self.mirror.recorded_rules().await.map(drop))
    }

    async fn check_all(&self) -> Result<(), Diagnostic> {
        let now = Timestamp::now();
        self.has_readable_rules().await;

        let ids = BTreeSet::from_iter(self.mirror.backend().catalog_ids().await?);
        for id in &ids {
            let began = Instant::now();
            self.check_catalog(id, &Arc::clone(&self.damage.guard).lock_owned().await).await;
            sleep(began.elapsed().min(PAGE_TIMEOUT) * 2).await;
        }

        // With pull-through, the next request adopts a provider without a catalog.
        let mut found = self.mirror.modules_without_catalog(&ids).await?;
        if self.pull_through.is_none() {
            found.extend(Box::pin(self.mirror.providers_without_catalog(&ids)).await?);
        }
        *self.damage.uncataloged.lock() = found.iter().map(uncataloged_notice).collect();

        self.damage.times.send_modify(|times| times.files = Some(now));
        Ok(())
    }

    async fn read_all(&self) -> Result<(), Diagnostic> {
        let now = Timestamp::now();
        for id in self.mirror.backend().catalog_ids().await? {
            // The other check reports a catalog that cannot be read.
            let Ok(snapshot) = self.mirror.read(&id).await else { continue };

            let listed = snapshot.catalog.entries().filter(|entry| entry.status().is_listed());
            for file in listed.flat_map(|entry| entry.files(&id)).collect::<Vec<_>>() {
                self.read_slowly(&file).await;
            }
        }

        self.damage.times.send_modify(|times| times.contents = Some(now));
        Ok(())
    }

    async fn read_slowly(&self, file: &PackageFile) {
        if !self.has_right_size(file).await {
            return;
        }

        sleep(Duration::from_secs(file.size) / READ_BYTES_PER_SEC).await;
        if self.mirror.fetch_verified(file).await.is_err() {
            let guard = Arc::clone(&self.damage.guard).lock_owned().await;
            self.notices.suspect(&file.catalog, [file.path.clone()]);
            self.check_catalog(&file.catalog, &guard).await;
        }
    }

    /// Replaces the notices about damage to a catalog, and reads its suspected packages for that.
    async fn check_catalog(&self, id: &CatalogId, _guard: &tokio::sync::OwnedMutexGuard<()>) {
        let to_read = self.notices.suspected_packages(id);
        let rules = self.policy.current();

        let mut damaged = DamagedEntries::default();
        let check = async {
            let mut damage =
                Box::pin(find_damage(&self.mirror, &rules.trust, id, &to_read)).await?;
            if damage.findings.is_empty() && damage.failures.is_empty() {
                return Ok(Vec::new());
            }

            // A catalog that does not exist has no index files to miss.
            let snapshot = self.mirror.read(id).await?;
            if snapshot.revision.is_none() {
                return Ok(Vec::new());
            }

            self.remove_harmless(&snapshot.catalog, &mut damage.findings);
            damaged = DamagedEntries::new(&snapshot.catalog, &damage.findings);
            Ok(describe(&snapshot.catalog, damage, &damaged))
        };
        let notices = check.await.unwrap_or_else(|error: Diagnostic| {
            let problem = "the server cannot read the catalog of this package";
            vec![(notice(id, id.name(), problem, CATALOG_REMEDY), with_causes(&error))]
        });

        self.notices.set_damage(id, &to_read, notices);

        // Clients can make any name a suspect, so keep no empty sets.
        if damaged.is_empty() {
            self.damage.entries.lock().remove(id);
        } else {
            self.damage.entries.lock().insert(id.clone(), damaged);
        }
    }

    /// Removes the findings about missing packages that the next request pulls again. A failed pull has
    /// its own notice.
    fn remove_harmless(&self, catalog: &Catalog, findings: &mut Vec<Finding>) {
        if self.pull_through.is_none() {
            return;
        }

        let pulled = catalog.entries().filter(|entry| entry.origin() == EntryOrigin::Pulled);
        let pulled: BTreeSet<_> = pulled.map(|entry| entry.id().version()).collect();
        findings.retain(|finding| {
            finding.kind != FindingKind::Missing
                || !pulled.contains(&finding.subject.version_text())
        });
    }

    fn log_failure(&self, result: Result<(), Diagnostic>) -> bool {
        let log =
            |error| self.notices.log(format!("cannot check the mirror: {}", with_causes(&error)));
        result.map_err(log).is_ok()
    }
}

/// The notices for `damage`, each with the details that only the log may have.
fn describe(
    catalog: &Catalog,
    damage: CatalogDamage,
    damaged: &DamagedEntries,
) -> Vec<(Notice, String)> {
    let mut notices = Vec::new();
    let mut findings = damage.findings;
    findings.sort_by_key(|finding| finding.kind == FindingKind::WrongIndex);
    for finding in &findings {
        let Some(problem) = problem(finding.kind) else { continue };

        let is_index = finding.kind == FindingKind::WrongIndex;
        let subject = match finding.subject.version_text() {
            Some(version) if !is_index => {
                let is_partial =
                    damaged.partial.keys().any(|id| id.version().as_ref() == Some(&version));
                match finding.subject.platform.as_ref().filter(|_| is_partial) {
                    Some(platform) => format!("{} {version} for {platform}", catalog.name()),
                    None => format!("{} {version}", catalog.name()),
                }
            }
            Some(_) | None => catalog.name(),
        };
        let path = format!("`{}`", finding.path.clone().unwrap_or_default().display());
        // No registry has an own release, so `--fix` cannot download it.
        let is_published = !is_index
            && catalog.entries().any(|entry| {
                entry.is_published() && entry.id().version() == finding.subject.version_text()
            });
        let remedy = if is_published { PUBLISH_REMEDY } else { REPAIR_REMEDY };
        notices.push((notice(&catalog.id, subject, problem, remedy), path));
    }

    for error in damage.failures {
        let problem = "the server cannot check a stored file";
        let notice = notice(&catalog.id, catalog.name(), problem, REPAIR_REMEDY);
        notices.push((notice, with_causes(&error)));
    }

    notices
}

fn notice(id: &CatalogId, subject: String, problem: &str, remedy: &str) -> Notice {
    let problem = problem.to_owned();
    let remedy = remedy.to_owned();
    Notice { catalog: id.clone(), subject, problem, remedy, since: Timestamp::now() }
}

fn uncataloged_notice(id: &CatalogId) -> Notice {
    let problem = "its packages are stored, but it has no catalog, so clients cannot install it";
    let remedy = if matches!(id, CatalogId::Provider(_)) {
        "restore its catalog from a backup, or run `provender mirror --to MIRROR` to adopt the packages"
    } else {
        "restore its catalog from a backup; if nothing was published under this address, mirroring it again also works"
    };
    notice(id, id.name(), problem, remedy)
}

/// What a finding means for clients. `None` for a file that no catalog lists, which is never served,
/// and may be an upload in progress.
fn problem(kind: FindingKind) -> Option<&'static str> {
    #[expect(clippy::wildcard_enum_match_arm, reason = "every kind has a description")]
    Some(match kind {
        FindingKind::UnexpectedFile => return None,
        FindingKind::Missing => {
            "a package is missing from the storage, so clients cannot install it"
        }
        FindingKind::Mismatch => "a stored package is damaged: it has the wrong size or checksum",
        kind => kind.description(),
    })
}
