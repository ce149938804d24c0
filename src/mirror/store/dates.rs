//! The dates that `mirror` gives to versions whose source states none.
//!
//! A version was released before it was stored, so that time is a safe date: it can only hold a
//! version back for too long. It is used if the request for the real date fails, and if a version is
//! higher than all that earlier runs have stored. The versions of a first fill may have any age.

use std::collections::BTreeMap;
use std::fmt::Display;

use jiff::{SignedDuration, Timestamp};
use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, with_causes};

use crate::{Catalog, CatalogId, Entry, EntryId, EntryOrigin, Mirror};

/// For how long later runs ask for the real date of a version, in case it has the time of storing.
const CORRECTION_PERIOD: SignedDuration = SignedDuration::from_hours(30 * 24);

/// The highest version with packages that each catalog had before this run changed it.
#[derive(Debug, Default)]
pub(crate) struct EarlierVersions(Mutex<BTreeMap<CatalogId, Option<EntryId>>>);

impl EarlierVersions {
    /// Dates the undated versions of `catalog` that have appeared since the last run. `stored` is
    /// the catalog before the change.
    pub(super) fn date_new_versions(
        &self,
        catalog: &mut Catalog,
        stored: &Catalog,
        now: Timestamp,
    ) {
        let find_highest = || stored.entries().map(Entry::id).rfind(|id| stored.has_packages(id));
        let highest = self.0.lock().entry(stored.id.clone()).or_insert_with(find_highest).clone();
        let Some(highest) = highest else { return };

        let undated = catalog
            .entries()
            .filter(|entry| entry.released().is_none() && entry.origin() == EntryOrigin::Added);
        let is_new = |id: &EntryId| {
            *id > highest
                && catalog.has_packages(id)
                && !stored.has_packages(id)
                && stored.evicted(id).is_none()
        };

        for id in undated.map(Entry::id).filter(is_new).collect::<Vec<_>>() {
            catalog.set_release_date(&id, now);
        }
    }
}

impl Mirror {
    /// The date to store for a release of `addr`. No registry protocol has dates, so a failed
    /// request does not keep the package out of the mirror.
    pub(crate) fn date_to_store(
        &self,
        addr: &dyn Display,
        date: Result<Option<Timestamp>, Diagnostic>,
    ) -> Option<Timestamp> {
        date.unwrap_or_else(|error| {
            tracing::info!("{}", with_causes(&error));

            // A server asks its upstream again whenever it needs a missing date.
            self.earlier_versions.as_ref()?;
            tracing::warn!("cannot get a release date of `{addr}`; it counts as released today");
            Some(Timestamp::now())
        })
    }

    /// Whether this run asks the registry again for the date of a stored version.
    pub(crate) fn may_correct_date(&self, entry: &Entry) -> bool {
        let is_recent = |date| Timestamp::now().duration_since(date) < CORRECTION_PERIOD;
        self.earlier_versions.is_some() && entry.released().is_none_or(is_recent)
    }
}
