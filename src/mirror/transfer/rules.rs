//! Which entries are transferred between mirrors, and what they change at the destination. No I/O.

use std::collections::BTreeSet;
use std::mem;

use jiff::Timestamp;
use jiff::tz::Offset;

use provender_foundation::diagnostic::{Diagnostic, shell};

use crate::adopt::mark_adopted;
use crate::catalog::{ModuleRelease, ProviderRelease, Repository, VerifiedKey};
use crate::policy::is_old_enough;
use crate::transfer::unverified::keep_stored_fields;
use crate::{
    Catalog, CatalogId, Entry, EntryContents, EntryId, EntryOrigin, Overwrite, PackageFile, Status,
};

/// The part of a catalog that is transferred, with the keys that it needs. `select` may change an
/// entry, and returns whether to take it.
///
/// A version that is denied or held back is transferred without its packages. A pruned version is
/// left out, because each mirror prunes according to its own request dates. Releases from
/// `provender publish` are transferred whatever their status, and so are reserved version numbers,
/// which the destination could otherwise reuse for other content (promise 9).
pub(super) fn outgoing(
    catalog: &Catalog,
    now: Timestamp,
    mut select: impl FnMut(&mut Entry) -> bool,
) -> Catalog {
    // A clone shares the memory of the entries that stay the same.
    let mut outgoing = catalog.clone();
    outgoing.forget_evicted();
    outgoing.retain_reservations(|_| catalog.id.may_have_own_releases());

    for stored in catalog.entries() {
        let entry = outgoing_entry(&catalog.id, stored, now);
        let Some(mut entry) = entry.and_then(|mut entry| select(&mut entry).then_some(entry))
        else {
            outgoing.remove(&stored.id());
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

    (!entry.status.is_pruned() && !is_old_enough(entry, now)).then(|| without_packages(entry))
}

/// The packages that a transfer of `entry` includes.
pub(super) fn transferred_files(catalog: &CatalogId, entry: &Entry) -> Vec<PackageFile> {
    let has_packages = entry.status.is_listed() || entry.is_own_release(catalog);
    if has_packages { entry.files(catalog) } else { Vec::new() }
}

/// Only the name and the status of `entry`. An archive keeps its digest, but has no file.
pub(super) fn without_packages(entry: &Entry) -> Entry {
    let Entry {
        status,
        contents,
        requested: _,
        required_by: _,
        used: _,
        origin: _,
        provenance: _,
        deprecation: _,
        upstream: _,
    } = entry;
    let contents = match contents {
        EntryContents::Provider(release) => {
            EntryContents::Provider(ProviderRelease::new(release.version.clone()))
        }
        EntryContents::Module(release) => {
            EntryContents::Module(ModuleRelease::new(release.version.clone()))
        }
        EntryContents::Repository(Repository { source, .. }) => {
            EntryContents::Repository(Repository {
                source: source.clone(),
                ..Repository::default()
            })
        }
        EntryContents::Archive(_) => contents.clone(),
    };

    Entry { status: status.clone(), ..Entry::new(contents) }
}

/// Adds an `entry` of the [`outgoing`] catalog `from` to `catalog`, and pins its `signers`. Changes
/// nothing if it fails.
///
/// A pruned version is listed again. A denied one stays denied, and a deleted one stays deleted.
pub(super) fn add_entry(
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

    let is_denied = catalog.get(&id).is_some_and(|stored| stored.status.is_denied());
    if entry.is_own_release(&catalog.id) || (entry.status.is_listed() && !is_denied) {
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
        // `add_status` transfers the status.
        status: _,
        // These fields are the observations of the source's server, and do not apply to the
        // destination.
        used: _,
        upstream: _,
    } = entry;

    let id = entry.id();
    let stored = catalog.get(&id);
    let last_request = stored.and_then(|stored| stored.requested);
    let stored_files = stored.map_or(0, |stored| stored.files(&catalog.id).len());

    let mut contents = contents.clone();

    // An evicted module keeps its commit and archive, too. A stored package comes second, so that it
    // takes precedence.
    if let Some(evicted @ EntryContents::Module(_)) = catalog.evicted(&id) {
        keep_stored_fields(evicted, &mut contents, overwrite);
    }
    if let Some(stored) = stored {
        keep_stored_fields(&stored.contents, &mut contents, overwrite);
    }

    let new = if entry.is_own_release(&catalog.id) {
        Entry::published(contents, provenance.clone())
    } else {
        Entry::new(contents)
    };
    catalog.merge_signed(new, signers, overwrite)?;

    if deprecation.is_some()
        && let Some(added) = catalog.get_mut(&id)
    {
        added.deprecation.clone_from(deprecation);
    }
    catalog.host_has_other_services |= from.host_has_other_services;

    // Other teams may use an adopted version, so `mirror prune` has to keep it here, too.
    if *origin == EntryOrigin::Adopted {
        let is_new = |added: &&mut Entry| {
            added.files(&from.id).len() > stored_files || added.status.is_pruned()
        };
        mark_adopted(catalog.get_mut(&id).filter(is_new));

        if requested.is_none() {
            return Ok(());
        }
    }

    // Public catalogs have no request dates, so default to today.
    let day = requested.unwrap_or_else(|| Offset::UTC.to_datetime(now).date());
    let no_names = BTreeSet::new();
    let required_by = if Some(day) < last_request { &no_names } else { required_by };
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
        && let Some(evicted @ EntryContents::Archive(_)) = catalog.evicted(&entry.id())
    {
        changed.contents = evicted.clone();
    }
    catalog.insert(changed);
}

/// Says how to delete a version at `destination` that its source has deleted. A transfer deletes
/// nothing, because the destination may have the only copy.
pub(super) fn deletion_advice(catalog: &Catalog, id: &EntryId, destination: &str) -> String {
    let release = format!("{}@{}", catalog.name(), id.version().unwrap_or_default());
    let delete =
        shell::literal("provender mirror delete").value(&release).option("--mirror", destination);

    format!(
        "`{release}` is deleted in the source mirror, but `{destination}` still has it; to delete it there, run {delete}"
    )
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
