//! Which entries are transferred between mirrors, and what they change at the destination. No I/O.

use std::mem;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::Offset;

use provender_foundation::diagnostic::Diagnostic;

use crate::unverified::keep_stored_fields;
use crate::{
    Catalog, CatalogId, ChecksumsLayout, Entry, EntryContents, EntryId, EntryOrigin, MovingTags,
    Overwrite, PackageFile, ProviderRelease, Status, VerifiedKey,
};

/// The part of a catalog that is transferred, with the keys that it needs. `select` may change an
/// entry, and returns whether to take it.
///
/// A version that is denied or held back is transferred without its packages. A pruned version is
/// left out, because each mirror prunes according to its own request dates. The records of removed
/// packages are transferred, so that a backup refuses what its source refuses. Releases from
/// `provender publish` are transferred whatever their status, and so are reserved version numbers,
/// which the destination could otherwise reuse for other content (promise 9).
pub fn outgoing(
    catalog: &Catalog,
    now: Timestamp,
    mut select: impl FnMut(&mut Entry) -> bool,
) -> Catalog {
    // A clone shares the memory of the entries that stay the same.
    let mut outgoing = catalog.clone();
    outgoing.retain_reservations(|_| catalog.id.may_have_own_releases());

    for stored in catalog.entries() {
        let entry = outgoing_entry(&catalog.id, stored, now);
        let Some(mut entry) = entry.and_then(|mut entry| select(&mut entry).then_some(entry))
        else {
            outgoing.forget(&stored.id());
            continue;
        };

        // Only a package ties a SHA256SUMS and its key to a version (promise 3).
        if let Some(release) = entry.release_mut()
            && release.packages.is_empty()
        {
            let external = mem::take(&mut release.external);
            *release =
                ProviderRelease { external, ..ProviderRelease::new(release.version.clone()) };
        }

        if entry != *stored {
            outgoing.insert(entry);
        }
    }

    outgoing.without_unused_keys()
}

fn outgoing_entry(catalog: &CatalogId, entry: &Entry, now: Timestamp) -> Option<Entry> {
    if entry.status.is_listed() || entry.is_own_release(catalog) {
        return Some(entry.clone());
    }

    (!entry.status.is_pruned() && !entry.status.is_old_enough(now)).then(|| without_packages(entry))
}

/// The packages that a transfer of `entry` includes.
pub fn transferred_files(catalog: &CatalogId, entry: &Entry) -> Vec<PackageFile> {
    let has_packages = entry.status.is_listed() || entry.is_own_release(catalog);
    if has_packages { entry.files(catalog) } else { Vec::new() }
}

/// Only the name and the status of `entry`. An archive keeps its digest, but has no file.
fn without_packages(entry: &Entry) -> Entry {
    let Entry {
        status,
        contents,
        requested: _,
        required_by: _,
        used: _,
        origin: _,
        provenance: _,
        deprecation: _,
        tags: _,
        upstream: _,
    } = entry;

    Entry::with_status(contents.without_packages(), status.clone())
}

impl Entry {
    /// This entry, as one that may move the `moving` tags of a stored repository.
    #[must_use]
    pub fn with_moving_tags(mut self, moving: MovingTags) -> Self {
        if let EntryContents::Repository(repository) = &mut self.contents {
            repository.moving_tags = moving;
        }
        self
    }

    /// Leaves out the packages that a transfer does not take. Returns whether anything is left to
    /// transfer. A repository needs all its bundles, and a denial needs no package.
    pub fn retain_packages(
        &mut self,
        catalog: &CatalogId,
        is_taken: impl Fn(&PackageFile) -> bool,
    ) -> bool {
        let (taken, left_out): (Vec<_>, Vec<_>) =
            self.files(catalog).into_iter().partition(is_taken);
        if left_out.is_empty() {
            return true;
        }

        if !taken.is_empty()
            && let Some(release) = self.release_mut()
        {
            for platform in left_out.iter().filter_map(|file| file.platform.as_ref()) {
                release.remove_package(platform);
            }
            return true;
        }

        *self = without_packages(self);
        self.status.is_denied()
    }
}

/// The changes that a transfer makes to its copy of the source's catalog.
impl Catalog {
    /// Leaves out the entry `id`. Only for a copy of a catalog, which is not stored.
    pub fn leave_out(&mut self, id: &EntryId) {
        self.forget(id);
    }

    /// Leaves out one package, and its entry unless that has other platforms.
    pub fn leave_out_package(&mut self, file: &PackageFile) {
        if let Some(release) = self.get_mut(&file.entry).and_then(Entry::release_mut)
            && let Some(platform) = &file.platform
        {
            release.remove_package(platform);
            if release.has_archives() {
                return;
            }
        }

        self.forget(&file.entry);
    }

    /// Replaces the source's claims about an entry with the `contents` that the transfer has verified.
    pub fn accept_verified(&mut self, contents: EntryContents) {
        // An entry that stays the same goes on sharing its memory with the source's catalog.
        let id = contents.id();
        if self.get(&id).is_some_and(|entry| entry.contents != contents)
            && let Some(entry) = self.get_mut(&id)
        {
            entry.contents = contents;
        }
    }

    /// The entries that the mirror no longer offers: pruned ones, whose files are still stored, and the
    /// records of removed ones, whose files are gone.
    pub fn pruned_or_removed(&self) -> impl Iterator<Item = &Entry> {
        let pruned = self.entries().filter(|entry| entry.status.is_pruned());
        pruned.chain(self.records().filter(|record| self.get(&record.id()).is_none()))
    }

    /// Lists one of [`Self::pruned_or_removed`] again, with only the packages that `is_taken` accepts.
    pub fn offer_again(&mut self, former: &Entry, is_taken: impl Fn(&PackageFile) -> bool) {
        let mut entry = former.clone();
        if entry.retain_packages(&self.id, is_taken) {
            self.insert(Entry { status: Status::Listed, ..entry });
        }
    }

    /// The records of removed packages.
    pub fn records(&self) -> impl Iterator<Item = &Entry> {
        self.records.values().map(Arc::as_ref)
    }
}

/// Gives `catalog` the records of `from` for the versions whose packages it has never had. Like the
/// first bytes under a new name, they are believed. They make the mirror delete no file.
pub fn add_records(catalog: &mut Catalog, from: &Catalog, now: Timestamp) {
    for record in from.records() {
        let id = record.id();
        let is_known = catalog.has_had_packages(&id)
            || catalog.get(&id).is_some_and(Entry::has_external)
            || catalog.immutable_entry(&id).is_some()
            || catalog.is_later_twin(&id);
        if is_known {
            continue;
        }

        let mut record = Entry {
            status: Status::Pruned { at: now },
            origin: EntryOrigin::Adopted,
            ..record.to_record()
        };
        if let Some(release) = record.release_mut() {
            // Nobody has verified the documents, and the paths are those of the source.
            release.checksums = ChecksumsLayout::None;
            release.external.clear();
            release.remove_foreign_names();
        }
        catalog.records.insert(id, Arc::new(record));
    }
}

/// Adds an `entry` of the [`outgoing`] catalog `from` to `catalog`, and pins its `signers`. Changes
/// nothing if it fails.
///
/// A pruned version is listed again. A denied one stays denied, and a deleted one stays deleted.
pub fn add_entry(
    catalog: &mut Catalog,
    from: &Catalog,
    entry: &Entry,
    signers: &[VerifiedKey],
    overwrite: Overwrite,
    now: Timestamp,
) -> Result<(), Diagnostic> {
    let id = entry.id();
    if catalog.is_deleted(&id) {
        return Ok(());
    }

    if entry.is_own_release(&catalog.id) || (entry.status.is_listed() && !catalog.is_denied(&id)) {
        add_packages(catalog, from, entry, signers, overwrite, now)?;
    }

    add_status(catalog, entry);
    Ok(())
}

fn add_packages(
    catalog: &mut Catalog,
    from: &Catalog,
    entry: &Entry,
    signers: &[VerifiedKey],
    overwrite: Overwrite,
    now: Timestamp,
) -> Result<(), Diagnostic> {
    let Entry {
        contents,
        requested,
        required_by,
        origin,
        provenance,
        deprecation,
        tags,
        // `add_status` transfers the status.
        status: _,
        // These fields are the observations of the source's server, and do not apply to the
        // destination.
        used: _,
        upstream: _,
    } = entry;

    let id = entry.id();
    let stored = catalog.get(&id);
    let stored_files = catalog.files_of(&id).len();

    let mut contents = contents.clone();
    if let Some(stored) = stored {
        keep_stored_fields(&stored.contents, &mut contents, overwrite);
    }

    let new = if entry.is_own_release(&catalog.id) {
        Entry::published(contents, provenance.clone())
    } else {
        Entry::new(contents)
    };
    catalog.merge_signed(new, signers, overwrite)?;

    if deprecation.is_some() {
        catalog.deprecate(&id, deprecation.clone());
    }
    if let Some(stored) = catalog.get(&id)
        && !tags.is_empty()
    {
        let mut all = stored.tags.clone();
        all.add(tags);
        catalog.set_tag_statuses(all);
    }
    catalog.host_has_other_services |= from.host_has_other_services;

    // Other teams may use an adopted version, so `mirror prune` has to keep it here, too.
    if *origin == EntryOrigin::Adopted {
        let is_new =
            |added: &Entry| added.files(&from.id).len() > stored_files || added.status.is_pruned();
        if catalog.get(&id).is_some_and(is_new) {
            catalog.adopt(&id);
        }

        if requested.is_none() {
            return Ok(());
        }
    }

    // Public catalogs have no request dates, so default to today.
    let day = requested.unwrap_or_else(|| Offset::UTC.to_datetime(now).date());
    catalog.request(&id, day, required_by);
    Ok(())
}

/// Denies or holds back the version of `entry`, if the other mirror does. A stored denial keeps its
/// reason.
fn add_status(catalog: &mut Catalog, entry: &Entry) {
    let stored = catalog.get(&entry.id());
    let takes_status = match entry.status {
        Status::Denied { .. } => stored.is_none_or(|stored| !stored.status.is_denied()),
        Status::HeldBack { .. } => {
            stored.is_none_or(|stored| matches!(stored.status, Status::HeldBack { .. }))
        }
        Status::Listed | Status::Pruned { .. } => false,
    };

    if !takes_status {
        return;
    }

    let mut changed = Entry { status: entry.status.clone(), ..stored.unwrap_or(entry).clone() };

    // The denial of an archive states a digest, which `mirror delete` would write over the kept one.
    if stored.is_none()
        && let Some(record @ EntryContents::Archive(_)) = catalog.removed(&entry.id())
    {
        changed.contents = record.clone();
    }
    catalog.insert(changed);
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use provender_foundation::hash::Sha256Digest;

    use super::*;

    /// A catalog with one module version.
    fn catalog(status: &str) -> Catalog {
        let mut catalog = Catalog::new("modules/example.com/acme/vpc/aws".parse().unwrap());
        let package = json!({ "sha256": Sha256Digest::compute(b""), "size": 1 });
        let entry = json!({
            "status": match status {
                "pruned" => json!({ "kind": status, "at": "2026-01-01T00:00:00Z" }),
                _ => json!({ "kind": status }),
            },
            "requested": "2026-01-01",
            "contents": { "module": {
                "version": "1.0.0",
                "package": (status != "held_back").then_some(package),
            } },
        });
        catalog.insert(from_value(entry).unwrap());
        catalog
    }

    #[test]
    fn transfer_lists_what_the_source_serves_unless_one_side_denies_it() {
        for (sent, stored, expected) in [
            ("listed", "listed", "listed"),
            ("listed", "denied", "denied"),
            ("listed", "held_back", "listed"),
            ("listed", "pruned", "listed"),
            ("denied", "listed", "denied"),
            ("denied", "pruned", "denied"),
            ("denied", "denied", "denied"),
            ("held_back", "listed", "listed"),
            ("held_back", "denied", "denied"),
        ] {
            let now = Timestamp::UNIX_EPOCH;
            let from = outgoing(&catalog(sent), now, |_| true);
            let entry = from.entries().next().unwrap();

            let mut destination = catalog(stored);
            add_entry(&mut destination, &from, entry, &[], Overwrite::Refuse, now).unwrap();

            assert_eq!(destination, catalog(expected), "{sent} to {stored}");
        }
    }

    #[test]
    fn only_listed_versions_are_transferred_with_their_packages() {
        for (status, packages) in [("listed", Some(1)), ("denied", Some(0)), ("pruned", None)] {
            let sent = outgoing(&catalog(status), Timestamp::UNIX_EPOCH, |_| true);
            let count = sent.entries().next().map(|entry| entry.files(&sent.id).len());
            assert_eq!(count, packages, "{status}");
        }
    }
}
