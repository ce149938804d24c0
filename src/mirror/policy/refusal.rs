//! The releases that a mirror refuses to store or to give out, as errors for those who ask.

use provender_foundation::address::{GitRelease, Release, commit_prefix};
use provender_packages::module::TagStatuses;
use provender_packages::provider::ReleasePolicy;
use provender_protocols::git::{BRANCH_PREFIX, TAG_PREFIX};
use provender_settings::{BlockReason, BlockedRelease, IN_THIS_MIRROR, ReleaseRules};

use crate::catalog::ReservationState;
use crate::policy::Subject;
use crate::{Catalog, Entry, EntryId, Status};

/// Has the status of all that is no release: the branches, and the commits without a tag.
pub(crate) const HEAD: &str = "HEAD";

/// Says that a mirror denies a release for this `reason`.
pub(crate) fn denied_in_mirror(reason: Option<&String>) -> BlockReason {
    BlockReason::Denied { reason: reason.cloned(), file: IN_THIS_MIRROR.to_owned() }
}

/// The denial that `catalog` has for `release`: that of its entry, or else of one of its tags.
pub(crate) fn stored_denial(catalog: &Catalog, release: &Release) -> Option<Box<BlockedRelease>> {
    let entry = catalog.get(&entry_id(release))?;
    match (entry.status(), release) {
        (Status::Denied { reason }, Release::Git(git)) => {
            let whole = Release::Git(GitRelease { tags: None, ..git.clone() });
            Some(BlockedRelease::new(whole, denied_in_mirror(reason.as_ref())))
        }
        (Status::Denied { reason }, _) => {
            Some(BlockedRelease::new(release.clone(), denied_in_mirror(reason.as_ref())))
        }
        (_, Release::Git(git)) => tag_denial(entry.tags(), git),
        (_, _) => None,
    }
}

/// Whether `catalog` has a status for `release`. Otherwise only the recorded rules can deny it.
pub(crate) fn has_status(catalog: &Catalog, release: &Release) -> bool {
    let (Release::Git(git), Some(stored)) = (release, catalog.repository()) else {
        return catalog.get(&entry_id(release)).is_some();
    };

    // A commit without a tag has the status of `HEAD`.
    let name = short_name(git.reference.as_deref().unwrap_or(HEAD));
    let has_ref = |name: &str| stored.refs.keys().any(|full| short_name(full) == name);
    (name == HEAD || commit_prefix(name).is_some() || has_ref(name))
        && git.tags.iter().flatten().all(|tag| has_ref(tag))
}

fn entry_id(release: &Release) -> EntryId {
    match release {
        Release::Provider(_, version) => EntryId::Provider(version.clone()),
        Release::Module(_, version) => EntryId::Module(version.normalized()),
        Release::Archive(_) | Release::Git(_) => EntryId::Source,
    }
}

/// The denial of a `release` of the repository whose tags have these `statuses`.
pub(crate) fn tag_denial(
    statuses: &TagStatuses,
    release: &GitRelease,
) -> Option<Box<BlockedRelease>> {
    let name = short_name(release.reference.as_deref().unwrap_or(HEAD));
    let (tag, reason) = denied_tag(statuses, name, release.tags.as_deref().unwrap_or_default())?;

    let denied = GitRelease { tags: Some(vec![tag.to_owned()]), ..release.clone() };
    Some(BlockedRelease::new(Release::Git(denied), denied_in_mirror(reason.as_ref())))
}

/// The denied tag among the `releases` that the ref `name` stands for, and the reason.
pub(crate) fn denied_tag<'s>(
    statuses: &'s TagStatuses,
    name: &'s str,
    releases: &'s [String],
) -> Option<(&'s str, &'s Option<String>)> {
    if releases.is_empty() {
        return statuses.denied.get(HEAD).map(|reason| (name, reason));
    }

    let denied = statuses.moving.get(name).unwrap_or(&statuses.denied);
    releases.iter().find_map(|tag| Some((&**tag, denied.get(tag)?)))
}

/// The name of a tag or a branch, without the prefixes that git accepts before it.
pub(crate) fn short_name(name: &str) -> &str {
    let prefixes = [TAG_PREFIX, BRANCH_PREFIX, "tags/", "heads/", "origin/"];
    prefixes.iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name)
}

/// Fails if an entry is denied in a mirror, unless `rules` allow it.
pub(crate) fn check_denied(
    catalog: &Catalog,
    id: &EntryId,
    rules: &ReleaseRules,
) -> Result<(), Box<BlockedRelease>> {
    match catalog.get(id).map(Entry::status) {
        Some(Status::Denied { reason }) if !Subject::entry(catalog, id).is_allowed(rules) => {
            Err(BlockedRelease::new(catalog.release_name(id), denied_in_mirror(reason.as_ref())))
        }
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
    check_refused(catalog, id, &policy.rules)?;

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
