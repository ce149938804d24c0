//! When a version was denied and allowed, so that a transfer can tell a later `allow` from an older
//! copy that has never seen the denial.
//!
//! A decision keeps its time in every mirror that it reaches. The clock of an importing machine is
//! therefore never compared with that of its source.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use crate::catalog::{Catalog, Entry, EntryId, Status};

/// By version, which is empty for a repository or an archive. A history outlives its entry.
pub(super) type DenialHistories = BTreeMap<String, DenialHistory>;

/// The decisions about one version. While it is denied, the last one is a denial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DenialHistory(BTreeMap<Timestamp, Decision>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Decision {
    denied: bool,
}

impl DenialHistory {
    pub(crate) fn last_time(&self) -> Option<Timestamp> {
        self.0.keys().next_back().copied()
    }

    pub(crate) fn contains(&self, time: Timestamp) -> bool {
        self.0.contains_key(&time)
    }

    fn ends_denied(&self) -> bool {
        self.0.values().next_back().is_some_and(|decision| decision.denied)
    }

    fn ends_allowed(&self) -> bool {
        !self.0.is_empty() && !self.ends_denied()
    }

    fn record(&mut self, decision: Decision) {
        self.0.insert(time_after(self.last_time()), decision);
    }
}

impl Catalog {
    pub(crate) fn denial_history(&self, id: &EntryId) -> &DenialHistory {
        static EMPTY: DenialHistory = DenialHistory(BTreeMap::new());

        self.denials.get(&key(id)).unwrap_or(&EMPTY)
    }

    pub(crate) fn has_denial_history(&self) -> bool {
        !self.denials.is_empty()
    }

    pub(crate) fn forget_denial_history(&mut self) {
        self.denials.clear();
    }

    /// Stores `entry` with a status that this mirror's project file has just decided.
    pub(crate) fn decide(&mut self, entry: Entry) {
        let id = entry.id();
        let denied = entry.status.is_denied();
        if denied || self.get(&id).is_some_and(|stored| stored.status.is_denied()) {
            self.denials.entry(key(&id)).or_default().record(Decision { denied });
        }

        self.insert_or_remove(Entry { denial_imported: false, ..entry });
    }

    /// Whether this mirror has seen the denial of `id` in `source`, and an `allow` after it.
    pub(crate) fn has_lifted_denial(&self, source: &Self, id: &EntryId) -> bool {
        let stored = self.denial_history(id);
        let incoming = source.denial_history(id);

        stored.ends_allowed()
            && incoming.ends_denied()
            && incoming.last_time().is_some_and(|time| stored.contains(time))
    }

    /// Whether `source` has never seen one of the denials of `id` since its last `allow` here.
    pub(crate) fn has_denial_unknown_to(&self, source: &Self, id: &EntryId) -> bool {
        let newest_first = self.denial_history(id).0.iter().rev();
        let mut denials = newest_first.take_while(|(_, decision)| decision.denied);

        denials.any(|(time, _)| !source.denial_history(id).contains(*time))
    }

    /// Adds the denial of an `entry` of `source`. A denial that is new here counts whatever its
    /// time, so a wrong clock cannot suppress it.
    pub(crate) fn import_denial(&mut self, source: &Self, entry: &Entry) {
        let id = entry.id();
        let stored = self.get(&id);
        let incoming = source.denial_history(&id);

        let is_later = incoming.last_time() > self.denial_history(&id).last_time();
        let keeps_denial =
            |stored: &Entry| stored.status.is_denied() && !(stored.denial_imported && is_later);
        if stored.is_some_and(keeps_denial) || self.has_lifted_denial(source, &id) {
            return;
        }

        let status = entry.status.clone();
        self.insert(Entry { status, denial_imported: true, ..stored.unwrap_or(entry).clone() });

        let history = self.denials.entry(key(&id)).or_default();
        history.0.extend(&incoming.0);
        if !history.ends_denied() {
            history.record(Decision { denied: true });
        }
    }

    /// Adds the `allow` decisions of `source`, which lift the imported denials that precede them.
    pub(crate) fn lift_denials(&mut self, source: &Self) {
        let denied = self.entries().filter(|entry| entry.status.is_denied());
        let denied: BTreeMap<_, _> = denied.map(|entry| (key(&entry.id()), entry.id())).collect();

        for (version, incoming) in source.denials.iter().filter(|(_, found)| found.ends_allowed()) {
            if let Some(stored) = denied.get(version).and_then(|id| self.get(id)).cloned() {
                let is_later = incoming.last_time() > self.denial_history(&stored.id()).last_time();
                if !stored.denial_imported || !is_later {
                    continue;
                }

                let status = Status::Listed;
                self.insert_or_remove(Entry { status, denial_imported: false, ..stored });
            }

            self.denials.entry(version.clone()).or_default().0.extend(&incoming.0);
        }
    }

    /// An entry without packages exists only to say why its version is not listed.
    fn insert_or_remove(&mut self, entry: Entry) {
        if entry.status.is_listed() && entry.files(&self.id).is_empty() && !entry.has_external() {
            self.remove(&entry.id());
        } else {
            self.insert(entry);
        }
    }
}

fn key(id: &EntryId) -> String {
    id.version().unwrap_or_default()
}

/// The current time, or just after `earlier` if this machine's clock has not passed it.
pub(super) fn time_after(earlier: Option<Timestamp>) -> Timestamp {
    let step = SignedDuration::from_nanos(1);
    let next = earlier.map(|time| time.checked_add(step).unwrap_or(time));

    Timestamp::now().max(next.unwrap_or(Timestamp::MIN))
}

#[cfg(test)]
mod tests {
    use provender_foundation::version::Version;

    use super::*;
    use crate::catalog::{Contents, ProviderRelease};

    fn entry(status: Status) -> Entry {
        let release = ProviderRelease::new(Version::new(1, 0, 0));
        Entry { status, ..Entry::new(Contents::Provider(release)) }
    }

    /// Runs steps on three mirrors, and returns those that deny the version. `-a` denies it in `a`,
    /// `+a` allows it, `!a` denies it by a clock that is far ahead, and `ab` copies `a` to `b`.
    fn denying_mirrors(steps: &str) -> String {
        let empty = Catalog::new("providers/a.test/acme/net".parse().unwrap());
        let mut mirrors = BTreeMap::from(['a', 'b', 'c'].map(|name| (name, empty.clone())));

        for step in steps.split(' ') {
            let [first, name] = [0, 1].map(|index| char::from(step.as_bytes()[index]));
            let source = mirrors.get(&first).cloned();
            let mirror = mirrors.get_mut(&name).unwrap();

            if first == '!' {
                let history = mirror.denials.entry("1.0.0".to_owned()).or_default();
                history
                    .0
                    .insert("9000-01-01T00:00:00Z".parse().unwrap(), Decision { denied: true });
            }

            if let Some(source) = source {
                mirror.lift_denials(&source);
                source.entries().for_each(|entry| mirror.import_denial(&source, entry));
            } else if first == '+' {
                mirror.decide(entry(Status::Listed));
            } else {
                mirror.decide(entry(Status::Denied { reason: None }));
            }
        }

        mirrors.iter().filter(|(_, mirror)| !mirror.is_empty()).map(|(name, _)| name).collect()
    }

    #[test]
    fn only_a_later_allow_lifts_an_imported_denial() {
        for (steps, expected) in [
            ("-a ab +a ab", ""),
            ("-a ab cb", "ab"),
            // Chains, also past a mirror that has missed the denial.
            ("-a ab bc +a ab bc", ""),
            ("-a ac +a ab bc", ""),
            // `c` is a backup, or an export that arrives late.
            ("-a ac +a cb ab", "c"),
            ("-a ac +a ab cb", "c"),
            ("-a ab +a ac -a ab cb", "ab"),
            ("-a ab +a ba", "b"),
            // Own denials.
            ("-b -a ab +a ab bc", "bc"),
            ("-a ab -b +a ab", "b"),
            ("-b -a ab +b ab", "ab"),
            // Wrong clocks.
            ("!a ab +a ab", ""),
            ("!a +a ab -c cb ab", "bc"),
        ] {
            assert_eq!(denying_mirrors(steps), expected, "{steps}");
        }
    }
}
