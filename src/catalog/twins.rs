//! The rule that the first stored name keeps winning (promise 3).
//!
//! *Twins* are names that clients can take for each other: the versions `1.0.0` and `1.0.0+x`, or a
//! module's address in two cases. One that arrives later counts as a replaced release, unless it has
//! the same files. Twins that arrive together are listed in the order of their origin, because the
//! tools take the first.

use std::cmp::Ordering;
use std::sync::Arc;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::{ModuleVersion, Version};

use crate::{Catalog, CatalogId, Entry, EntryContents, EntryId, replaced_error};

impl Catalog {
    /// Checks `new` contents for the catalog `address` against this catalog, as it was before the run.
    /// The two have the same address, or two spellings of it.
    ///
    /// Fails with kind `Verification` if clients would take them for a version with other files.
    pub fn check_later_name(
        &self,
        address: &CatalogId,
        new: &EntryContents,
    ) -> Result<(), Diagnostic> {
        let id = new.id();
        let mut earlier = self.earlier_names(address, &id);
        let Some(stored) = earlier.find(|stored| !has_same_files(&stored.contents, new)) else {
            return Ok(());
        };

        let name = format!("{} {}", address.name(), id.version().unwrap_or_default());
        let conflict =
            format!("clients would take it for {}, which has other files", self.entry_name(stored));
        Err(replaced_error(&name, &conflict))
    }

    /// Whether the version `id` is new to this catalog, and a twin of one that has or had packages.
    pub fn is_later_twin(&self, id: &EntryId) -> bool {
        self.earlier_names(&self.id, id).next().is_some()
    }

    /// The digests that the entry `id` and its twins have, or had before they were removed.
    pub fn known_digests(&self, id: &EntryId) -> Vec<Sha256Digest> {
        let all = self.entries.iter().chain(&self.records);
        let named = all.filter(|(other, _)| *other == id || are_twins(other, id));
        named.flat_map(|(_, entry)| entry.files(&self.id)).map(|file| file.sha256).collect()
    }

    /// Whether the entry `id` has packages, or had some that were removed.
    pub(crate) fn has_had_packages(&self, id: &EntryId) -> bool {
        self.has_packages(id) || self.removed(id).is_some()
    }

    /// The entries in the order in which lists have them. Only twins of modules are not sorted.
    pub fn entries_in_list_order(&self) -> Vec<&Entry> {
        let mut waiting: Vec<&EntryId> = self.twin_order.iter().collect();

        let mut ordered = Vec::with_capacity(self.entries.len());
        for id in self.entries.keys() {
            let first = waiting.iter().position(|twin| are_builds_of_one_version(twin, id));
            ordered.extend(self.get(first.map_or(id, |index| waiting.remove(index))));
        }

        ordered
    }

    /// Compares two versions of this module by precedence, and twins by their arrival.
    pub fn cmp_list_order(&self, one: &ModuleVersion, other: &ModuleVersion) -> Ordering {
        let arrival = |version: &ModuleVersion| {
            let id = EntryId::Module(version.clone());
            self.twin_order.iter().position(|twin| *twin == id).unwrap_or(usize::MAX)
        };

        one.total_cmp(other).then_with(|| arrival(one).cmp(&arrival(other)))
    }

    /// Notes the order of a module version that is about to be inserted, if it may have a twin.
    pub(crate) fn record_arrival(&mut self, id: &EntryId) {
        let EntryId::Module(version) = id else { return };
        if self.entries.contains_key(id) {
            return;
        }

        // Twins differ in their build metadata, so most catalogs need no search.
        let is_twin = |other: &&EntryId| are_builds_of_one_version(other, id);
        if self.twin_order.iter().any(|other| is_twin(&other)) {
            self.twin_order.push(id.clone());
        } else if version.to_string().contains('+') {
            self.twin_order.extend(self.entries.keys().filter(is_twin).chain([id]).cloned());
        }
    }

    /// The entries and records with packages for which clients could take the version `id` of
    /// `address`. Empty if that version is itself one of them.
    fn earlier_names(&self, address: &CatalogId, id: &EntryId) -> impl Iterator<Item = &Entry> {
        let is_known = *address == self.id && self.has_had_packages(id);

        let all = self.entries.iter().chain(&self.records).take_while(move |_| !is_known);
        all.filter(move |(other, _)| *other == id || are_twins(other, id))
            .map(|(_, entry)| Arc::as_ref(entry))
            .filter(|entry| !entry.files(&self.id).is_empty())
    }
}

/// Whether two different versions could be confused. The tools ignore build metadata, and some file
/// systems ignore case.
pub(crate) fn are_twins(one: &EntryId, other: &EntryId) -> bool {
    let (has_same_numbers, has_same_precedence) = match (one, other) {
        (EntryId::Provider(one), EntryId::Provider(other)) => {
            let numbers = |version: &Version| (version.major(), version.minor(), version.patch());
            (numbers(one) == numbers(other), one.cmp_precedence(other).is_eq())
        }
        (EntryId::Module(one), EntryId::Module(other)) => {
            (one.numbers() == other.numbers(), one.cmp_precedence(other).is_eq())
        }
        _ => return false,
    };
    let lower_case = |id: &EntryId| id.version().map(|version| version.to_lowercase());

    one != other
        && (has_same_precedence || has_same_numbers && lower_case(one) == lower_case(other))
}

fn are_builds_of_one_version(one: &EntryId, other: &EntryId) -> bool {
    matches!((one, other), (EntryId::Module(one), EntryId::Module(other)) if one.cmp_precedence(other).is_eq())
}

/// Whether a client that takes `new` for `stored` gets the same files.
fn has_same_files(stored: &EntryContents, new: &EntryContents) -> bool {
    match (stored, new) {
        (EntryContents::Provider(stored), EntryContents::Provider(new)) => {
            new.packages.iter().all(|(platform, package)| {
                stored.packages.get(platform).is_some_and(|old| old.sha256 == package.sha256)
            })
        }
        (EntryContents::Module(stored), EntryContents::Module(new)) => {
            let packages = stored.package.as_ref().zip(new.package.as_ref());
            packages.is_none_or(|(old, new)| old.sha256 == new.sha256 && old.subdir == new.subdir)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::Overwrite;
    use crate::Removal;

    const ADDRESS: &str = "modules/a.test/acme/vpc/aws";

    fn module(version: &str, content: &str) -> EntryContents {
        let package = json!({ "sha256": Sha256Digest::compute(content.as_bytes()), "size": 1 });
        from_value(json!({ "module": { "version": version, "package": package } })).unwrap()
    }

    fn catalog(versions: &[&str]) -> Catalog {
        let mut catalog = Catalog::new(ADDRESS.parse().unwrap());
        for version in versions {
            catalog.merge(module(version, "stored"), Overwrite::Refuse).unwrap();
        }
        catalog
    }

    #[test]
    fn later_name_needs_the_files_of_the_stored_or_removed_one() {
        let other_case = "modules/a.test/ACME/vpc/aws";
        for (stored, address, version, content, is_accepted) in [
            ("1.0.0", ADDRESS, "1.0.0+x", "other", false),
            ("1.0.0", ADDRESS, "1.0.0+x", "stored", true),
            ("1.0.0+x", ADDRESS, "1.0.0", "other", false),
            ("1.0.0-rc1", ADDRESS, "1.0.0-RC1", "other", false),
            ("1.0.0", ADDRESS, "1.0.0-rc1", "other", true),
            ("1.0.0", ADDRESS, "1.0.1+x", "other", true),
            ("1.0.0", other_case, "1.0.0", "other", false),
            ("1.0.0", other_case, "1.0.0+x", "other", false),
            ("1.0.0", other_case, "1.0.0", "stored", true),
            ("1.0.0", other_case, "2.0.0", "other", true),
        ] {
            let listed = catalog(&[stored]);
            let mut pruned = listed.clone();
            pruned.remove(&module(stored, "").id(), None, Removal::Deleted);

            for catalog in [listed, pruned] {
                let new = module(version, content);
                let result = catalog.check_later_name(&address.parse().unwrap(), &new);
                assert_eq!(result.is_ok(), is_accepted, "{address} {version} after {stored}");
            }
        }
    }

    #[test]
    fn twins_keep_the_order_of_their_arrival_when_the_catalog_is_stored() {
        for (arrived, listed) in [
            ("2.0.0 1.0.0+b5 1.0.0+b10", "1.0.0+b5 1.0.0+b10 2.0.0"),
            ("1.0.0+a 1.0.0 0.9.0", "0.9.0 1.0.0+a 1.0.0"),
            ("1.0.0 2.0.0+b 1.0.0+a 2.0.0+a", "1.0.0 1.0.0+a 2.0.0+b 2.0.0+a"),
        ] {
            let written = catalog(&arrived.split(' ').collect::<Vec<_>>()).render();
            let read = Catalog::parse(&written).unwrap();

            let entries = read.entries_in_list_order().into_iter();
            let versions: Vec<_> = entries.filter_map(|entry| entry.id().version()).collect();
            assert_eq!(versions.join(" "), listed);
        }
    }
}
