//! Which entries are transferred between mirrors, and what they change at the destination. No I/O.

use std::collections::BTreeSet;

use jiff::Timestamp;
use jiff::tz::Offset;
use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, hint};

use crate::catalog::{ModuleRelease, ProviderRelease, Repository};
use crate::policy::is_old_enough;
use crate::{
    Catalog, CatalogId, Contents, Entry, EntryId, EntryOrigin, Overwrite, PackageFile, Status,
};

/// What a transfer does with the versions that its source lists and its destination has pruned.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PrunedVersions {
    /// They return only with a later request, so that a transfer does not undo `mirror prune`.
    #[default]
    Skip,
    /// `--restore-pruned`: the transfer itself counts as a request.
    Restore,
}

/// The part of a catalog that is transferred, with the keys that it needs. `select` may change an
/// entry, and returns whether to take it.
///
/// A version that is denied or held back is transferred without its packages. A pruned version is
/// left out, because each mirror prunes according to its own request dates. Own releases are
/// transferred whatever their status, and so are reserved numbers (promise 9).
pub(super) fn outgoing(
    catalog: &Catalog,
    now: Timestamp,
    mut select: impl FnMut(&mut Entry) -> bool,
) -> Catalog {
    // A clone shares the memory of the entries that stay the same.
    let mut outgoing = catalog.clone();
    outgoing.keys.clear();
    outgoing.forget_evicted();
    outgoing.retain_reservations(|_| catalog.id.may_have_own_releases());

    for stored in catalog.entries() {
        let entry = outgoing_entry(&catalog.id, stored, now);
        let Some(entry) = entry.and_then(|mut entry| select(&mut entry).then_some(entry)) else {
            outgoing.remove(&stored.id());
            continue;
        };

        copy_key(catalog, &entry, &mut outgoing);
        if entry != *stored {
            outgoing.insert(entry);
        }
    }

    outgoing
}

fn outgoing_entry(catalog: &CatalogId, entry: &Entry, now: Timestamp) -> Option<Entry> {
    if entry.status.is_listed() || entry.is_own_release(catalog) {
        // For the destination, every denial is one of this mirror.
        return Some(Entry { denial_imported: false, ..entry.clone() });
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
        denial_imported: _,
        requested: _,
        required_by: _,
        used: _,
        origin: _,
        provenance: _,
        deprecation: _,
        upstream: _,
    } = entry;
    let contents = match contents {
        Contents::Provider(release) => {
            Contents::Provider(ProviderRelease::new(release.version.clone()))
        }
        Contents::Module(release) => Contents::Module(ModuleRelease::new(release.version.clone())),
        Contents::Repository(Repository { source, .. }) => {
            Contents::Repository(Repository { source: source.clone(), ..Repository::default() })
        }
        Contents::Archive(_) => contents.clone(),
    };

    Entry { status: status.clone(), ..Entry::new(contents) }
}

fn copy_key(from: &Catalog, entry: &Entry, to: &mut Catalog) {
    if let Contents::Provider(ProviderRelease { checksums: Some(checksums), .. }) = &entry.contents
        && let Some((name, key)) = checksums.key.and_then(|key| from.keys.get_key_value(&key))
    {
        to.keys.insert(*name, key.clone());
    }
}

/// Adds an `entry` of the [`outgoing`] catalog `from` to `catalog`. Changes nothing if it fails.
///
/// A denied version stays denied, see [`Catalog::lift_denials`]. A pruned one comes back with a later
/// request, or if the other mirror has adopted it since. A deleted one never does.
pub(super) fn add_entry(
    catalog: &mut Catalog,
    from: &Catalog,
    entry: &Entry,
    overwrite: Overwrite,
    now: Timestamp,
) -> Result<(), Diagnostic> {
    let id = entry.id();
    if catalog.is_deleted(&id) {
        return Ok(());
    }

    let stored = catalog.get(&id);
    let takes_packages = match (&entry.status, stored.map(|stored| &stored.status)) {
        _ if entry.is_own_release(&catalog.id) => true,
        (Status::Listed, Some(Status::Pruned { .. })) => {
            let is_adopted = |entry: &Entry| entry.origin == EntryOrigin::Adopted;
            entry.requested > stored.and_then(|stored| stored.requested)
                || (is_adopted(entry) && !stored.is_some_and(is_adopted))
        }
        (Status::Listed, None | Some(Status::Listed | Status::HeldBack { .. })) => true,
        (Status::Listed, Some(Status::Denied { .. }))
        | (Status::Denied { .. } | Status::HeldBack { .. } | Status::Pruned { .. }, _) => false,
    };
    if takes_packages {
        add_packages(catalog, from, entry, overwrite, now)?;
    }

    add_status(catalog, from, entry);
    Ok(())
}

fn add_packages(
    catalog: &mut Catalog,
    from: &Catalog,
    entry: &Entry,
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
        // See `add_status`.
        status: _,
        denial_imported: _,
        // These describe the server of the other mirror.
        used: _,
        upstream: _,
    } = entry;

    let id = entry.id();
    let stored = catalog.get(&id);
    let last_request = stored.and_then(|stored| stored.requested);
    let stored_files = stored.map_or(0, |stored| stored.files(&catalog.id).len());
    catalog.merge(contents.clone(), overwrite)?;
    copy_key(from, entry, catalog);

    if entry.is_own_release(&catalog.id) {
        catalog.mark_published(&id, provenance.as_deref());
    }
    if deprecation.is_some()
        && let Some(added) = catalog.get_mut(&id)
    {
        added.deprecation.clone_from(deprecation);
    }
    catalog.host_has_other_services |= from.host_has_other_services;

    // Other teams may use an adopted version, so `mirror prune` has to keep it here, too.
    if *origin == EntryOrigin::Adopted {
        if let Some(added) = catalog.get_mut(&id)
            && (added.files(&from.id).len() > stored_files || added.status.is_pruned())
        {
            added.origin = EntryOrigin::Adopted;
            added.status = Status::Listed;
        }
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

/// Denies or holds back the version of `entry`, if the other mirror does.
fn add_status(catalog: &mut Catalog, from: &Catalog, entry: &Entry) {
    let stored = catalog.get(&entry.id());
    match (&entry.status, stored.map(|stored| &stored.status)) {
        (Status::Denied { .. }, _) => catalog.import_denial(from, entry),
        (Status::HeldBack { .. }, None | Some(Status::HeldBack { .. })) => {
            let status = entry.status.clone();
            catalog.insert(Entry { status, ..stored.unwrap_or(entry).clone() });
        }
        (Status::Listed | Status::HeldBack { .. } | Status::Pruned { .. }, _) => {}
    }
}

/// Says how to delete a version at `destination` that its source has deleted. A transfer deletes
/// nothing, because the destination may have the only copy.
pub(super) fn deletion_advice(catalog: &Catalog, id: &EntryId, destination: &str) -> String {
    let release = format!("{}@{}", catalog.name(), id.version().unwrap_or_default());
    let command = hint!(["mirror", "delete", release, "--mirror", destination]);

    format!(
        "`{release}` is deleted in the source mirror, but `{destination}` still has it; to delete it there, run {command}"
    )
}

/// Lists the pruned versions that `from` lists, as requested `now`.
pub(super) fn restore_pruned(catalog: &mut Catalog, from: &Catalog, now: Timestamp) {
    let requested = Some(Offset::UTC.to_datetime(now).date());

    for entry in from.entries().filter(|entry| entry.status.is_listed()) {
        if let Some(stored) = catalog.get(&entry.id()).filter(|stored| stored.status.is_pruned()) {
            catalog.insert(Entry { status: Status::Listed, requested, ..stored.clone() });
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use provender_foundation::hash::Sha256Digest;

    use super::*;
    use crate::Excuse;
    use crate::transfer::receipt::{CatalogReceipt, Difference};

    /// A catalog with one module version, requested on a day of January.
    fn catalog(status: &str, day: u8) -> Catalog {
        let mut catalog = Catalog::new("modules/example.com/acme/vpc/aws".parse().unwrap());
        let package = json!({ "sha256": Sha256Digest::compute(b""), "size": 1 });
        let entry = json!({
            "status": match status {
                "pruned" => json!({ "kind": status, "at": "2026-01-01T00:00:00Z" }),
                _ => json!({ "kind": status }),
            },
            "requested": format!("2026-01-{day:02}"),
            "contents": { "module": {
                "version": "1.0.0",
                "package": (status != "held_back").then_some(package),
            } },
        });
        catalog.insert(from_value(entry).unwrap());
        catalog
    }

    #[test]
    fn receipt_predicts_what_an_entry_changes() {
        use Difference::{LeftOut, News, None};

        // The sent status and its day, the stored status (day 1), and the results.
        for (sent, day, stored, result, difference) in [
            ("listed", 1, "listed", "listed", None),
            ("listed", 2, "listed", "listed", None),
            ("listed", 31, "listed", "listed", News),
            ("listed", 2, "denied", "denied", LeftOut(Excuse::Denied)),
            ("listed", 1, "held_back", "listed", News),
            ("listed", 1, "pruned", "pruned", LeftOut(Excuse::Pruned)),
            ("listed", 2, "pruned", "listed", News),
            ("denied", 1, "listed", "denied", News),
            ("denied", 1, "pruned", "denied", News),
            ("denied", 2, "denied", "denied", None),
            ("held_back", 2, "listed", "listed", None),
            ("held_back", 2, "denied", "denied", None),
        ] {
            let case = format!("{sent} on day {day} to {stored}");
            let now = Timestamp::UNIX_EPOCH;
            let from = outgoing(&catalog(sent, day), now, |_| true);
            let before = catalog(stored, 1);

            let entry = from.entries().next().unwrap();
            let inventory = CatalogReceipt::new(&before, true, |_| true);
            assert_eq!(inventory.compare(&from, entry), difference, "{case}");

            let mut after = before.clone();
            add_entry(&mut after, &from, entry, Overwrite::Refuse, now).unwrap();

            let status = |catalog: &Catalog| catalog.get(&entry.id()).unwrap().status.clone();
            assert_eq!(status(&after), status(&catalog(result, 1)), "{case}");
            let is_requested = [sent, stored] == ["listed"; 2] && day > 1;
            assert_eq!(after != before, difference == News || is_requested, "{case}");
        }
    }

    #[test]
    fn only_listed_versions_are_transferred_with_their_packages() {
        for (status, packages) in [("listed", Some(1)), ("denied", Some(0)), ("pruned", None)] {
            let sent = outgoing(&catalog(status, 1), Timestamp::UNIX_EPOCH, |_| true);
            let count = sent.entries().next().map(|entry| entry.files(&sent.id).len());
            assert_eq!(count, packages, "{status}");
        }
    }
}
