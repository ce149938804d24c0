//! [`OperatorNotices`]: the problems with packages that an operator should know, each with its
//! remedy.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;

use provender_foundation::diagnostic::{ShellWords, shell};
use provender_foundation::secret::sanitize_server_text;
use provender_mirror::index::join_versions;
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, MirrorPath, Status};

use crate::lru_map::LruMap;

/// How many failed pulls are remembered. Clients choose the packages, so the number needs a limit.
const MAX_FAILURES: usize = 100;
const MAX_NOTICES: usize = 200;
const MAX_LOGGED: usize = 4096;
/// How long repeats of a log line are suppressed.
const LOG_INTERVAL: Duration = Duration::from_hours(1);

/// A problem with a package. Clients may read notices, so they contain no upstream or storage URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    /// The affected catalog, which may not exist in the mirror.
    pub(crate) catalog: CatalogId,
    /// An address and a version, or a repository.
    pub(crate) subject: String,
    pub(crate) problem: String,
    /// Advice for the operator, with commands in backticks.
    pub(crate) remedy: String,
    pub(crate) since: Timestamp,
}

/// The damage, failed pulls and upstream changes that a server reports to its operator. Clones
/// share them.
#[derive(Clone, Default)]
pub(crate) struct OperatorNotices(Arc<NoticeState>);

#[derive(Default)]
struct NoticeState {
    /// The catalogs that are damaged, or that the next check should look at.
    damage: Mutex<HashMap<CatalogId, Damage>>,
    /// The pulls that have failed. At the limit, the one that expires first is dropped, so that
    /// many brief failures do not displace a lasting one.
    failures: Mutex<HashMap<(CatalogId, EntryId), FailureNotice>>,
    /// The upstream changes that each catalog records. No list is empty.
    changes: Mutex<HashMap<CatalogId, Vec<Notice>>>,
    logged: LruMap<String, Instant, MAX_LOGGED>,
}

#[derive(Debug, Default)]
struct Damage {
    notices: Vec<Notice>,
    /// The packages whose bytes may be wrong.
    suspected: BTreeSet<MirrorPath>,
}

struct FailureNotice {
    notice: Notice,
    expires: Instant,
    /// How many packages the entry had when the pull failed. A higher count clears the failure.
    stored_files: usize,
}

impl Notice {
    pub(crate) fn new(catalog: &Catalog, entry: &EntryId, problem: String, remedy: String) -> Self {
        let subject = subject(catalog, entry);

        Self { catalog: catalog.id.clone(), subject, problem, remedy, since: Timestamp::now() }
    }

    /// The notice among `others` that is about the same problem.
    fn find_in<'n>(&self, others: &'n [Self]) -> Option<&'n Self> {
        others.iter().find(|other| other.subject == self.subject && other.problem == self.problem)
    }

    pub(crate) fn log_line(&self) -> String {
        format!("{}: {}; {}", self.subject, self.problem, self.remedy)
    }
}

impl OperatorNotices {
    /// The damage and the failed pulls, then the changes at origins; the newest first.
    pub(crate) fn all(&self) -> Vec<Notice> {
        let mut changes: Vec<_> = self.0.changes.lock().values().flatten().cloned().collect();
        changes.sort_by_key(|notice| Reverse(notice.since));

        let mut notices = self.failures();
        notices.extend(changes);
        notices.truncate(MAX_NOTICES);
        notices
    }

    /// Like [`Self::all`], for one package.
    pub(crate) fn for_catalog(&self, catalog: &Catalog) -> Vec<Notice> {
        let mut notices = self.failures();
        notices.retain(|notice| notice.catalog == catalog.id);

        notices.extend(self.0.changes.lock().get(&catalog.id).into_iter().flatten().cloned());
        notices
    }

    fn failures(&self) -> Vec<Notice> {
        let mut failures = self.0.failures.lock();
        failures.retain(|_, failure| Instant::now() < failure.expires);

        let mut notices: Vec<_> = failures.values().map(|failure| failure.notice.clone()).collect();
        notices.extend(self.0.damage.lock().values().flat_map(|damage| damage.notices.clone()));
        notices.sort_by_key(|notice| Reverse(notice.since));
        notices
    }

    /// Makes the next check of a catalog read `packages`, and the next page wait for that check.
    pub(crate) fn suspect(&self, id: &CatalogId, packages: impl IntoIterator<Item = MirrorPath>) {
        let mut all = self.0.damage.lock();
        if all.len() < MAX_NOTICES || all.contains_key(id) {
            all.entry(id.clone()).or_default().suspected.extend(packages);
        }
    }

    /// The catalogs that are suspected or damaged.
    pub(super) fn suspects(&self) -> Vec<CatalogId> {
        self.0.damage.lock().keys().cloned().collect()
    }

    pub(super) fn suspected_packages(&self, id: &CatalogId) -> BTreeSet<MirrorPath> {
        self.0.damage.lock().get(id).map(|damage| damage.suspected.clone()).unwrap_or_default()
    }

    /// Records the result of a check that has `read` some packages. Logs each new notice, with the
    /// details beside it.
    pub(super) fn set_damage(
        &self,
        id: &CatalogId,
        read: &BTreeSet<MirrorPath>,
        found: Vec<(Notice, String)>,
    ) {
        let mut all = self.0.damage.lock();
        let Damage { notices: earlier, mut suspected } = all.remove(id).unwrap_or_default();
        if found.is_empty() {
            suspected.retain(|path| !read.contains(path));
        }

        let others: usize = all.values().map(|damage| damage.notices.len()).sum();
        let mut notices = Vec::new();
        for (mut notice, details) in found {
            if others + notices.len() >= MAX_FAILURES || notice.find_in(&notices).is_some() {
                continue;
            }
            match notice.find_in(&earlier) {
                Some(old) => notice.since = old.since,
                None => self.log(format!("{}: {}: {details}", notice.subject, notice.problem)),
            }
            notices.push(notice);
        }

        if !notices.is_empty() || !suspected.is_empty() {
            all.insert(id.clone(), Damage { notices, suspected });
        }
    }

    /// Records a notice about a failed pull. The notice ends after `period`, or when `entry` gains
    /// a package.
    pub(crate) fn add_failure(
        &self,
        catalog: &Catalog,
        entry: &EntryId,
        mut notice: Notice,
        period: Duration,
    ) {
        let key = (catalog.id.clone(), entry.clone());
        let mut failures = self.0.failures.lock();
        if let Some(earlier) = failures.get(&key) {
            notice.since = earlier.notice.since;
        }

        let stored_files = catalog.files_of(entry).len();
        failures
            .insert(key, FailureNotice { notice, expires: Instant::now() + period, stored_files });

        if failures.len() > MAX_FAILURES {
            let first = failures.iter().min_by_key(|(_, failure)| failure.expires);
            if let Some(key) = first.map(|(key, _)| key.clone()) {
                failures.remove(&key);
            }
        }
    }

    /// Updates the notices from a new revision of a catalog, and logs the new ones.
    pub(crate) fn observe(&self, catalog: &Catalog) {
        self.0.failures.lock().retain(|(id, entry), failure| {
            *id != catalog.id || catalog.files_of(entry).len() <= failure.stored_files
        });

        let listed = catalog.entries().rev().filter(|entry| entry.status().is_listed());
        let mut notices: Vec<_> =
            listed.filter_map(|entry| change_notice(catalog, entry)).take(MAX_NOTICES).collect();

        let mut changes = self.0.changes.lock();
        let earlier = changes.remove(&catalog.id).unwrap_or_default();
        for notice in &mut notices {
            match notice.find_in(&earlier) {
                Some(old) => notice.since = old.since,
                None => self.log(notice.log_line()),
            }
        }

        if !notices.is_empty() {
            changes.insert(catalog.id.clone(), notices);
        }
    }

    /// Logs the versions of a module that the policy blocks. The tools show no warnings of a
    /// module's list, so their users see only that a version is missing.
    pub(crate) fn log_blocked<'s>(
        &self,
        catalog: &Catalog,
        versions: impl Iterator<Item = (String, &'s Status)>,
    ) {
        let mut by_status: BTreeMap<&Status, Vec<String>> = BTreeMap::new();
        for (version, status) in versions {
            by_status.entry(status).or_default().push(version);
        }

        for (status, versions) in by_status {
            let name = catalog.name();
            let rule = format!("`allow \"{name}@{}\" {{}}`", versions[0]);
            let remedy = match status {
                Status::Denied { .. } => format!(
                    "add {rule} at the end of the project file; if the mirror stores the denial, then run `provender mirror` with that file"
                ),
                Status::HeldBack { .. } => format!("add {rule} to the project file"),
                Status::Listed | Status::Pruned { .. } => continue,
            };

            let verb = if versions.len() == 1 { "is" } else { "are" };
            let versions = join_versions(&versions);
            self.log(format!("{name} {versions} {verb} {status}; to serve a version, {remedy}"));
        }
    }

    pub(crate) fn log(&self, line: String) {
        let mut logged = self.0.logged.lock();
        if logged.get(&line).is_some_and(|time| time.elapsed() < LOG_INTERVAL) {
            return;
        }

        tracing::warn!("{line}");
        logged.put(line, Instant::now());
    }
}

/// How notices and the log name an entry: an address and a version, or a repository.
pub(crate) fn subject(catalog: &Catalog, entry: &EntryId) -> String {
    match entry.version() {
        Some(version) => format!("{} {version}", catalog.name()),
        None => catalog.name(),
    }
}

/// The notice for an entry that its origin has withdrawn or changed; `None` for other entries.
fn change_notice(catalog: &Catalog, entry: &Entry) -> Option<Notice> {
    let changes = entry.upstream();
    if changes.is_empty() {
        return None;
    }

    let id = entry.id();
    let name = catalog.name();
    let (problem, remedy) = match (id.version(), changes.withdrawn) {
        (Some(version), Some(_)) => (
            "the registry has withdrawn this version, and the mirror still serves it".to_owned(),
            format!("to stop that, add `deny \"{name}@{version}\" {{}}` to the project file"),
        ),
        (Some(version), None) => (
            "the publisher has replaced this version, and the mirror serves the original"
                .to_owned(),
            replace_remedy(shell::value(format!("{name}@{version}"))),
        ),
        (None, Some(_)) => (
            "the repository was withdrawn, or is private or blocked, and the mirror still serves it".to_owned(),
            "change the sources that name it; if it is private, name it in `--allow-host`"
                .to_owned(),
        ),
        (None, None) => {
            let quote = |tag: &String| format!("`{}`", sanitize_server_text(tag));
            let tags: Vec<_> = changes.moved_tags.iter().map(quote).collect();
            let problem = format!(
                "the origin has moved or deleted {}, and the mirror keeps the old tags",
                join_versions(&tags)
            );
            (problem, replace_remedy(shell::literal("--root DIR")))
        }
    };

    let notice = Notice::new(catalog, &id, problem, remedy);
    Some(Notice { since: changes.withdrawn.unwrap_or(notice.since), ..notice })
}

/// Advises how to accept changed content. `arguments` select the package for `provender mirror`.
pub(crate) fn replace_remedy(arguments: ShellWords) -> String {
    let command =
        shell::literal("provender mirror").append([arguments]).literal("--to MIRROR --replace");
    format!("ask the publisher why; to accept other content, run {command}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_brief_failures_do_not_displace_a_lasting_one() {
        let notices = OperatorNotices::default();
        let catalog = Catalog::new("providers/example.com/acme/net".parse().unwrap());

        for patch in 0..2 * MAX_FAILURES {
            let entry = EntryId::Provider(format!("1.0.{patch}").parse().unwrap());
            let notice = Notice::new(&catalog, &entry, String::new(), String::new());
            let period = if patch == 0 { 24 * LOG_INTERVAL } else { LOG_INTERVAL };
            notices.add_failure(&catalog, &entry, notice, period);
        }

        let notices = notices.all();
        assert_eq!(notices.len(), MAX_FAILURES);
        assert!(notices.iter().any(|notice| notice.subject == "example.com/acme/net 1.0.0"));
    }
}
