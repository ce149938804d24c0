//! How a server limits and marks the packages that it pulls.

use std::fmt;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::diagnostic::Diagnostic;

use crate::{Catalog, Entry, EntryId, EntryOrigin, PackageFile};

/// Decides whether a pulled package may be stored.
#[async_trait]
pub trait Quota: fmt::Debug + Send + Sync {
    /// Reserves space for `file` before it is stored.
    ///
    /// Fails if not enough space can be freed.
    async fn reserve(&self, file: &PackageFile) -> Result<(), Diagnostic>;
}

/// Sets [`EntryOrigin::Pulled`] after a pull has changed the `earlier` catalog. Marks the entries
/// that got their first package, are listed again, or were already marked in `earlier`.
pub(crate) fn mark_pulled(catalog: &mut Catalog, earlier: &Catalog, now: Timestamp) {
    let has_packages = |entry: &Entry| !entry.files(&earlier.id).is_empty();
    let unmarked = catalog.entries().filter(|entry| {
        matches!(entry.origin(), EntryOrigin::Added | EntryOrigin::Adopted)
            && entry.status().is_listed()
            && has_packages(entry)
    });
    let unmarked: Vec<EntryId> = unmarked.map(Entry::id).collect();

    for id in unmarked {
        let was_added = earlier.get(&id).is_some_and(|old| {
            old.origin() != EntryOrigin::Pulled
                && !old.status().is_pruned()
                && (has_packages(old) || old.has_external())
        });
        if !was_added {
            catalog.mark_pulled(&id, now);
        }
    }
}
