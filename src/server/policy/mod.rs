//! [`LivePolicy`]: the status that a version has now, under rules that can change at any time.
//!
//! The rules only take versions away, and are never written to the mirror. So a denial that is
//! stored in the mirror stays, and one in the project file ends with its `deny` block.
//!
//! - `files` reads the rules.
//! - `dates` finds out when upstream versions were released.

mod dates;
mod files;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use jiff::Timestamp;
use parking_lot::RwLock;
use tokio::task::JoinSet;

pub(crate) use files::PolicyFiles;

use crate::diagnostic::Diagnostic;
use crate::mirror::catalog::ProviderRelease;
use crate::mirror::policy::{age_limit, find_rule, is_old_enough};
use crate::mirror::trust::TrustPolicy;
use crate::mirror::{Catalog, CatalogId, Contents, Entry, EntryId, Status};
use crate::server::reload::Reloadable;
use crate::settings::{ReleaseRules, RuleAction};

/// The current rules of a server. Clones share them.
#[derive(Debug, Clone)]
pub(crate) struct LivePolicy(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    rules: Reloadable<Rules>,
    /// `None` if the origin has no date.
    dates: RwLock<BTreeMap<(CatalogId, EntryId), Option<Timestamp>>>,
    /// Grows with each new rule or date that can change a status.
    generation: AtomicU64,
}

/// One state of the project file and of the lists of keys.
#[derive(Debug)]
pub(super) struct Rules {
    pub(super) releases: ReleaseRules,
    pub(super) trust: TrustPolicy,
}

/// A catalog with the statuses that the rules give it. It must not be written to the mirror.
#[derive(Debug)]
pub(super) struct PolicyView {
    pub(super) catalog: Arc<Catalog>,
    generation: u64,
    /// When the next version that is held back becomes old enough.
    expires: Option<Timestamp>,
}

impl LivePolicy {
    /// Fails if one of the files is invalid.
    pub(crate) fn load(files: PolicyFiles) -> Result<Self, Diagnostic> {
        let rules = Reloadable::load("rules", files.paths(), move || files.read())?;
        let shared = Shared { rules, dates: RwLock::default(), generation: AtomicU64::default() };

        Ok(Self(Arc::new(shared)))
    }

    pub(super) fn current(&self) -> Arc<Rules> {
        self.0.rules.current()
    }

    /// See [`Reloadable::watch`].
    pub(super) fn watch(&self, tasks: &mut JoinSet<()>) {
        let policy = self.clone();
        self.0.rules.watch(tasks, move || policy.expire_views());
    }

    /// See [`Reloadable::name_if_stale`].
    pub(super) fn name_if_stale(&self) -> Option<&'static str> {
        self.0.rules.name_if_stale()
    }

    /// The status of a version, which `catalog` need not have. `released` is a further date of it.
    pub(super) fn status(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        released: Option<Timestamp>,
    ) -> Status {
        let released = released.max(self.released(catalog, id));
        self.current().status(catalog, id, released, Timestamp::now()).unwrap_or_default()
    }

    /// The latest known date of a version: that of its stored signature, or its origin's.
    pub(super) fn released(&self, catalog: &Catalog, id: &EntryId) -> Option<Timestamp> {
        let checksums = catalog.get(id).and_then(provider_release).map(|it| &it.checksums);
        let signed = checksums.and_then(|it| it.as_ref()?.signed_at);
        signed.max(self.known_date(&catalog.id, id).flatten())
    }

    /// What clients see of a stored catalog.
    pub(super) fn apply(&self, stored: &Arc<Catalog>) -> PolicyView {
        let generation = self.0.generation.load(Ordering::Acquire);
        let (rules, now, mut catalog) = (self.current(), Timestamp::now(), Arc::clone(stored));
        for entry in stored.entries() {
            let id = entry.id();
            match rules.status(stored, &id, self.released(stored, &id), now) {
                Some(status) if status == entry.status => {}
                Some(status) => {
                    Arc::make_mut(&mut catalog).insert(Entry { status, ..entry.clone() });
                }
                None => Arc::make_mut(&mut catalog).remove(&id),
            }
        }
        let until = |entry: &Entry| match entry.status {
            Status::HeldBack { until } => until,
            Status::Listed | Status::Denied { .. } | Status::Pruned { .. } => None,
        };
        PolicyView { expires: catalog.entries().filter_map(until).min(), catalog, generation }
    }

    /// Whether [`Self::apply`] would still give `view`.
    pub(super) fn is_current(&self, view: &PolicyView) -> bool {
        view.generation == self.0.generation.load(Ordering::Acquire)
            && view.expires.is_none_or(|it| Timestamp::now() < it)
    }

    fn expire_views(&self) {
        self.0.generation.fetch_add(1, Ordering::Release);
    }
}

impl Rules {
    /// `None` if nothing blocks the version, and the mirror has no package of it.
    fn status(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        released: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Status> {
        let rule = find_rule(&catalog.id, id, &self.releases);
        let is_lifted = |entry: &Entry| {
            matches!(entry.status, Status::HeldBack { .. })
                && (rule.is_some() || is_old_enough(entry, now))
        };
        let stored = catalog.get(id).filter(|entry| !is_lifted(entry));
        let status = stored.map(|entry| entry.status.clone());
        match (&status, rule.filter(|it| it.action == RuleAction::Deny)) {
            (Some(Status::Denied { .. }), _) | (Some(Status::HeldBack { .. }), None) => {
                return status;
            }
            (_, Some(rule)) => return Some(Status::Denied { reason: rule.reason.clone() }),
            (Some(Status::Listed | Status::Pruned { .. }) | None, None) => {}
        }
        let held_back = || {
            if catalog.is_published(id) {
                return None;
            }

            let reason =
                age_limit(&catalog.id, id, &self.releases)?.block_reason(released?, now)?;
            Some(Status::HeldBack { until: reason.until() })
        };
        stored.and_then(|entry| self.untrusted(catalog, entry)).or_else(held_back).or(status)
    }

    /// The status of a stored version whose signer the lists of keys do not accept (promise 3).
    fn untrusted(&self, catalog: &Catalog, entry: &Entry) -> Option<Status> {
        let CatalogId::Provider(addr) = &catalog.id else { return None };
        let checksums = provider_release(entry)?.checksums.as_ref();
        let key = checksums.and_then(|it| catalog.keys.get(&it.key?));
        let trust = TrustPolicy { is_strict: false, ..self.trust.with_pinned_keys(catalog) };
        let checked = match key {
            Some(key) => trust.check_key(addr, &key.fingerprint),
            None => trust.check_signer(addr, None),
        };
        checked.err().map(|error| Status::Denied { reason: Some(error.to_string()) })
    }
}

fn provider_release(entry: &Entry) -> Option<&ProviderRelease> {
    let Contents::Provider(release) = &entry.contents else { return None };
    Some(release)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::settings::ProjectFile;

    const ADDR: &str = "example.test/acme/app/any";

    fn day(day: u8) -> Timestamp {
        format!("2026-03-{day:02}T12:00:00Z").parse().unwrap()
    }

    #[test]
    fn rules_only_take_versions_away() {
        let (deny, allow) = (format!("deny \"{ADDR}\" {{}}"), format!("allow \"{ADDR}\" {{}}"));
        let (week, both) = ("min_age = \"7d\"", format!("min_age = \"7d\"\n{allow}"));
        let (listed, denied) = (Some(Status::Listed), Some(Status::Denied { reason: None }));
        let held_back = |until| Some(Status::HeldBack { until: Some(day(until)) });
        // Today is day 10.
        for (text, stored, released, expected) in [
            ("", &listed, Some(9), &listed),
            (&deny, &listed, None, &denied),
            (&deny, &None, None, &denied),
            (&allow, &denied, None, &denied),
            (week, &listed, Some(9), &held_back(16)),
            (week, &None, Some(9), &held_back(16)),
            (week, &listed, Some(3), &listed),
            (week, &listed, None, &listed),
            (week, &denied, Some(9), &denied),
            (&both, &listed, Some(9), &listed),
            ("", &held_back(11), None, &held_back(11)),
            ("", &held_back(10), None, &None),
            (&allow, &held_back(11), None, &None),
        ] {
            let mut catalog = Catalog::new(format!("modules/{ADDR}").parse().unwrap());
            let contents = from_value(json!({ "module": { "version": "1.0.0" } })).unwrap();
            let entry = Entry::new(contents);
            let id = entry.id();
            if let Some(status) = stored.clone() {
                catalog.insert(Entry { status, ..entry });
            }
            let releases = ProjectFile::parse(text, "provender.hcl").unwrap().rules;
            let rules = Rules { releases, trust: TrustPolicy::default() };
            let status = rules.status(&catalog, &id, released.map(day), day(10));
            assert_eq!(&status, expected, "{text} {stored:?} {released:?}");
        }
    }
}
