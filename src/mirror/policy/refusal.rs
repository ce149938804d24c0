//! The releases that a mirror refuses to store or to give out, as errors for those who ask.

use provender_packages::gate::ReleasePolicy;
use provender_settings::{BlockReason, BlockedRelease, ReleaseRules};

use crate::catalog::ReservationState;
use crate::policy::Subject;
use crate::{Catalog, Entry, EntryId, Status};

/// Has the status of all that is no release: the branches, and the commits without a tag.
pub(crate) const HEAD: &str = "HEAD";

/// Fails if an entry is denied in a mirror, unless `rules` allow it.
pub(crate) fn check_denied(
    catalog: &Catalog,
    id: &EntryId,
    rules: &ReleaseRules,
) -> Result<(), Box<BlockedRelease>> {
    match catalog.get(id).map(Entry::status) {
        Some(Status::Denied { reason }) if !Subject::entry(catalog, id).is_allowed(rules) => Err(
            BlockedRelease::new(catalog.release_name(id), BlockReason::in_mirror(reason.as_ref())),
        ),
        Some(_) | None => Ok(()),
    }
}

/// Fails if the mirror refuses to store an entry, because it is deleted or denied there.
fn check_refused(
    catalog: &Catalog,
    id: &EntryId,
    rules: &ReleaseRules,
) -> Result<(), Box<BlockedRelease>> {
    if catalog.is_deleted(id) {
        return Err(BlockedRelease::new(catalog.release_name(id), BlockReason::Deleted));
    }

    check_denied(catalog, id, rules)
}

/// Like [`check_refused`], for a run with this `policy`. A version that the catalog lacks also has to
/// pass the mirror's recorded rules.
pub(crate) fn check_addition(
    catalog: &Catalog,
    id: &EntryId,
    policy: &ReleasePolicy,
) -> Result<(), Box<BlockedRelease>> {
    check_refused(catalog, id, policy.operator_rules())?;

    if *id == EntryId::Source || catalog.is_published(id) {
        return Ok(());
    }
    policy.recorded_denial(&catalog.release_name(id)).map_or(Ok(()), Err)
}

/// The versions that the mirror refuses to store, because they are deleted or denied there.
pub(crate) fn refused_releases(catalog: &Catalog, rules: &ReleaseRules) -> Vec<BlockedRelease> {
    let known = catalog.entries().chain(catalog.reserved_entries(ReservationState::Deleted));
    let refused = known.filter_map(|entry| check_refused(catalog, &entry.id(), rules).err());

    refused.map(|release| *release).collect()
}
