//! Decides which entries of a catalog stay.

use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::tz::Offset;
use jiff::{SignedDuration, Timestamp};

use provender_foundation::version::{Prereleases, Version};
use provender_packages::gate::ReleasePolicy;
use provender_packages::provider::ProviderRequirement;

use crate::policy::Subject;
use crate::prune::needed::{PackagesToKeep, is_module};
use crate::{Catalog, CatalogId, Entry, EntryId, EntryOrigin, Status};

/// The rules by which `mirror prune` decides which catalog entries to keep.
pub(super) struct Retention {
    pub(crate) needed: PackagesToKeep,
    /// How long an entry is needed after a run of `mirror` has requested it.
    pub(crate) unused_for: SignedDuration,
    /// How long the files of a pruned entry are kept.
    pub(crate) grace: SignedDuration,
    /// Whether adopted entries may be pruned. Others may use them without our knowing.
    pub(crate) includes_adopted: bool,
    /// Whether an entry stays for a requester that the run has not read.
    pub(crate) needs_evidence: bool,
    /// The modules that stay for such a requester, by the names under which they request providers.
    pub(crate) held_modules: BTreeSet<String>,
    pub(crate) now: Timestamp,
    /// The entries whose removal the user has confirmed. If this is set, all other entries stay.
    pub(crate) confirmed: Option<BTreeSet<(CatalogId, EntryId)>>,
}

/// The decision of `mirror prune` about one catalog entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PruneAction {
    Keep,
    /// The entry is unused, but stays because it is adopted.
    KeepAdopted,
    /// The entry is unused here, but one of its requesters was not read.
    KeepForOthers,
    /// The entry is unused, but its origin no longer has it, so this may be the only copy.
    KeepWithdrawn,
    Hide,
    /// The entry's files are deleted, and then the entry itself.
    Delete,
}

impl Retention {
    pub(super) fn entries_to(&self, step: PruneAction, catalog: &Catalog) -> Vec<Entry> {
        self.steps(catalog)
            .filter(|(_, planned)| *planned == step)
            .map(|(entry, _)| entry.clone())
            .collect()
    }

    pub(super) fn steps<'c>(
        &self,
        catalog: &'c Catalog,
    ) -> impl Iterator<Item = (&'c Entry, PruneAction)> {
        let is_required = self.requirement_test(catalog);

        catalog.entries().map(move |entry| {
            let key = (catalog.id.clone(), entry.id());
            if self.confirmed.as_ref().is_some_and(|confirmed| !confirmed.contains(&key)) {
                return (entry, PruneAction::Keep);
            }

            (entry, self.step(&catalog.id, entry, is_required(entry)))
        })
    }

    /// The requesters of `entry` whose needs the run does not know.
    pub(super) fn unread_requesters<'e>(
        &self,
        catalog: &CatalogId,
        entry: &'e Entry,
    ) -> impl Iterator<Item = &'e String> {
        entry.required_by().iter().filter(move |name| {
            if is_module(name) {
                self.held_modules.contains(*name)
            } else {
                !self.needed.requesters.contains(name, catalog)
            }
        })
    }

    /// The names that the run has read, of entries that they no longer need and that stay for others.
    /// Without them, the run of the last requester can remove the entry.
    pub(super) fn ended_requests(&self, catalog: &Catalog) -> Vec<(EntryId, BTreeSet<String>)> {
        let is_required = self.requirement_test(catalog);

        let mut ended = Vec::new();
        for entry in catalog.entries().filter(|entry| !is_required(entry)) {
            if self.unread_requesters(&catalog.id, entry).next().is_some() {
                let mut names = entry.required_by().clone();
                names.retain(|name| self.needed.requesters.contains(name, &catalog.id));
                ended.extend((!names.is_empty()).then(|| (entry.id(), names)));
            }
        }

        ended
    }

    /// Says whether the run's targets need an entry of `catalog`.
    fn requirement_test(&self, catalog: &Catalog) -> impl Fn(&Entry) -> bool {
        let selected = self.selected_versions(catalog);
        // Keep all versions of an address that has published releases. A server never asks an
        // upstream for such an address (promise 9), so a pruned version could not be fetched again.
        let is_origin = catalog.has_own_releases();

        move |entry| {
            let key = (catalog.id.clone(), entry.id());
            is_origin || selected.contains(&key.1) || self.needed.has_module(&key)
        }
    }

    fn step(&self, catalog: &CatalogId, entry: &Entry, is_required: bool) -> PruneAction {
        let is_withdrawn = !entry.upstream().is_empty();

        match *entry.status() {
            Status::Listed if !is_required && !self.is_recently_requested(entry) => {
                // The origin has withdrawn or changed this package, so no option allows removing
                // what may be the only copy.
                if is_withdrawn {
                    PruneAction::KeepWithdrawn
                } else if entry.origin() == EntryOrigin::Adopted && !self.includes_adopted {
                    PruneAction::KeepAdopted
                } else if self.needs_evidence
                    && self.unread_requesters(catalog, entry).next().is_some()
                {
                    PruneAction::KeepForOthers
                } else {
                    PruneAction::Hide
                }
            }
            // Files outlive their listing by the grace period, and stay if they are required again.
            Status::Pruned { at } if !is_required && self.now.duration_since(at) >= self.grace => {
                if is_withdrawn {
                    PruneAction::KeepWithdrawn
                } else {
                    PruneAction::Delete
                }
            }
            // Such an entry has no packages. It only records a wait, which is now over.
            Status::HeldBack { .. } if entry.status().is_old_enough(self.now) => {
                PruneAction::Delete
            }
            Status::Listed
            | Status::Pruned { .. }
            | Status::HeldBack { .. }
            | Status::Denied { .. } => PruneAction::Keep,
        }
    }

    /// Whether `entry` was requested within `unused_for`. Only the day of a request is stored, so
    /// the time counts from the end of that day.
    fn is_recently_requested(&self, entry: &Entry) -> bool {
        let since = self.now.checked_sub(self.unused_for).unwrap_or(Timestamp::MIN);
        !self.unused_for.is_zero()
            && entry.requested() >= Some(Offset::UTC.to_datetime(since).date())
    }

    /// The versions of a provider that the requirements select among those that clients see.
    fn selected_versions(&self, catalog: &Catalog) -> BTreeSet<EntryId> {
        let CatalogId::Provider(addr) = &catalog.id else { return BTreeSet::new() };

        let listed = catalog.entries().rev().filter(|entry| entry.status().is_listed());
        let listed = listed.filter_map(Entry::release).map(|release| release.version.clone());
        let newest_first: Vec<Version> = listed.collect();

        let select = |(requirement, policy): &(ProviderRequirement, Arc<ReleasePolicy>)| {
            let matching = requirement.constraints.matching(&newest_first, Prereleases::ExactOnly);
            let matching = matching
                .filter(|version| policy.operator_rules().check_provider(addr, version).is_ok());

            // Keep the versions selected both with and without the minimum age, because clients may
            // or may not apply it.
            let matching: Vec<_> = matching.collect();
            let old_enough = matching.iter().copied().filter(|&version| {
                let id = EntryId::Provider(version.clone());
                !Subject::entry(catalog, &id).is_too_new(policy.operator_rules(), self.now)
            });

            let choice = &requirement.choice;
            let chosen =
                [choice.choose(matching.iter().copied()), choice.choose(old_enough)].concat();
            chosen.into_iter().cloned().collect::<Vec<_>>()
        };

        let requirements =
            self.needed.providers.iter().filter(|(provider, _)| provider.addr == *addr);
        requirements.flat_map(select).map(EntryId::Provider).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use provender_foundation::address::ProviderAddr;

    use super::*;
    use crate::EntryContents;
    use crate::catalog::ProviderRelease;

    #[test]
    fn entries_are_hidden_first_and_deleted_after_the_grace_period() {
        let day = |day: u8| format!("2026-03-{day:02}T12:00:00Z").parse::<Timestamp>().unwrap();
        let retention = Retention {
            needed: PackagesToKeep::default(),
            unused_for: SignedDuration::from_hours(10 * 24),
            grace: SignedDuration::from_hours(5 * 24),
            includes_adopted: false,
            needs_evidence: true,
            held_modules: BTreeSet::new(),
            now: day(20),
            confirmed: None,
        };

        for (status, requested, is_required, expected) in [
            (Status::Listed, Some(10), false, PruneAction::Keep),
            (Status::Listed, Some(9), false, PruneAction::Hide),
            (Status::Listed, None, false, PruneAction::Hide),
            (Status::Listed, Some(1), true, PruneAction::Keep),
            (Status::Pruned { at: day(16) }, None, false, PruneAction::Keep),
            (Status::Pruned { at: day(15) }, None, false, PruneAction::Delete),
            (Status::Pruned { at: day(1) }, None, true, PruneAction::Keep),
            (Status::Denied { reason: None }, None, false, PruneAction::Keep),
            (Status::HeldBack { until: Some(day(21)) }, None, false, PruneAction::Keep),
            (Status::HeldBack { until: Some(day(19)) }, None, false, PruneAction::Delete),
        ] {
            let requested = requested.map(|day| jiff::civil::date(2026, 3, day));
            let contents = json!({ "provider": { "version": "1.0.0" } });
            let entry = json!({ "status": status, "requested": requested, "contents": contents });
            let entry: Entry = serde_json::from_value(entry).unwrap();

            assert_eq!(
                retention.step(&"providers/a.test/a/b".parse().unwrap(), &entry, is_required),
                expected,
                "{entry:?}"
            );
        }
    }

    #[test]
    fn entry_added_during_confirmation_is_kept() {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let [shown, later] = [1, 2].map(|major| {
            Entry::new(EntryContents::Provider(ProviderRelease::new(Version::new(major, 0, 0))))
        });

        let mut catalog = Catalog::new(CatalogId::Provider(addr));
        crate::testing::insert(&mut catalog, &shown.clone());
        crate::testing::insert(&mut catalog, &later);

        let retention = Retention {
            needed: PackagesToKeep::default(),
            unused_for: SignedDuration::ZERO,
            grace: SignedDuration::ZERO,
            includes_adopted: false,
            needs_evidence: true,
            held_modules: BTreeSet::new(),
            now: Timestamp::UNIX_EPOCH,
            confirmed: Some([(catalog.id.clone(), shown.id())].into()),
        };
        assert_eq!(retention.entries_to(PruneAction::Hide, &catalog), [shown]);
    }
}
