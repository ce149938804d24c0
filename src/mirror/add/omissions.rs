//! The last step of `provender mirror`: finds the packages that the run has selected, but that the
//! catalogs still do not list.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{Stream, StreamExt, TryStreamExt, stream};

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::report::WriteMode;
use provender_settings::BlockedRelease;

use crate::policy::skipped_entry;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, EntryId, IndexScope, Mirror, OmissionReason,
    OmittedPackages, PackageName, Status,
};

/// How many catalogs are read at once.
const READ_AHEAD: usize = 8;

/// The versions that a run has selected for mirroring or has skipped, grouped by catalog.
#[derive(Default)]
pub(crate) struct SelectedByCatalog(BTreeMap<CatalogId, SelectedEntries>);

#[derive(Default)]
struct SelectedEntries {
    /// The entries that clients must get, with the platforms of a provider.
    taken: BTreeMap<EntryId, BTreeSet<Option<Platform>>>,
    /// The versions that were passed over, and why.
    skipped: BTreeMap<EntryId, Status>,
}

impl SelectedByCatalog {
    pub(crate) fn add_package(&mut self, PackageId { addr, version, platform }: PackageId) {
        let entries = self.0.entry(CatalogId::Provider(addr)).or_default();
        entries.taken.entry(EntryId::Provider(version)).or_default().insert(Some(platform));
    }

    pub(crate) fn add_modules(&mut self, entries: &BTreeSet<(CatalogId, EntryId)>) {
        for (catalog, entry) in entries.iter().cloned() {
            self.0.entry(catalog).or_default().taken.entry(entry).or_default().insert(None);
        }
    }

    pub(crate) fn add_skipped(&mut self, releases: &BTreeSet<BlockedRelease>) {
        for (catalog, entry) in releases.iter().filter_map(skipped_entry) {
            self.0.entry(catalog).or_default().skipped.insert(entry.id(), entry.status().clone());
        }
    }

    /// The addresses of which a version was passed over, even if the mirror still lists it.
    pub(crate) fn skipped_addresses(&self) -> BTreeSet<String> {
        let skipped = self.0.iter().filter(|(_, entries)| !entries.skipped.is_empty());
        skipped.map(|(id, _)| Catalog::new(id.clone()).name()).collect()
    }

    /// Reads the catalogs after the run, and returns the selected or skipped packages that they do
    /// not list. A missing package is no error in a dry run, or if the run already `has_failed`.
    pub(crate) async fn find_omitted(
        &self,
        mirror: &Mirror,
        mode: WriteMode,
        has_failed: bool,
    ) -> Result<OmittedPackages, Diagnostic> {
        let mut omitted = OmittedPackages::default();

        let mut catalogs = self.read(mirror);
        while let Some(result) = catalogs.next().await {
            let (entries, snapshot) = match result {
                Err(_) if has_failed => continue,
                result => result?,
            };

            entries.omit_skipped(&snapshot.catalog, &mut omitted);
            if mode == WriteMode::Write && !has_failed {
                entries.fail_unlisted(&snapshot.catalog, &mut omitted);
            }
        }

        Ok(omitted)
    }

    /// Whether both the catalogs and the index files list all selected packages.
    pub(crate) async fn is_served(&self, mirror: &Mirror) -> Result<bool, Diagnostic> {
        let check = IndexScope::Entries(BTreeSet::new());

        let mut catalogs = self.read(mirror);
        while let Some((entries, CatalogSnapshot { catalog, .. })) = catalogs.try_next().await? {
            if entries.unlisted(&catalog).next().is_some() {
                return Ok(false);
            }
            if !entries.taken.is_empty()
                && !mirror.backend().plan(&catalog, &check).await?.is_index_current()
            {
                return Ok(false);
            }
        }

        Ok(true)
    }

    fn read(
        &self,
        mirror: &Mirror,
    ) -> impl Stream<Item = Result<(&SelectedEntries, CatalogSnapshot), Diagnostic>> + Unpin {
        stream::iter(&self.0)
            .map(move |(id, entries)| async move { Ok((entries, mirror.read(id).await?)) })
            .buffered(READ_AHEAD)
    }
}

impl SelectedEntries {
    fn omit_skipped(&self, catalog: &Catalog, omitted: &mut OmittedPackages) {
        for (id, status) in &self.skipped {
            let name = PackageName::for_entry(catalog, id);
            let is_listed = catalog.get(id).is_some_and(|entry| entry.status().is_listed());

            if catalog.is_deleted(id) {
                omitted.omit(name, OmissionReason::Deleted);
            } else if !is_listed && !self.taken.contains_key(id) {
                omitted.omit_for_status(name, status);
            }
        }
    }

    fn fail_unlisted(&self, catalog: &Catalog, omitted: &mut OmittedPackages) {
        for (id, platform) in self.unlisted(catalog) {
            let name =
                PackageName { platform: platform.cloned(), ..PackageName::for_entry(catalog, id) };
            let error = ErrorKind::NotFound
                .error(format!("the mirror still lacks {name}"))
                .hint("another process may have changed the mirror; run the command again");
            omitted.fail(name, error);
        }
    }

    /// The selected packages that clients of `catalog` do not get.
    fn unlisted(&self, catalog: &Catalog) -> impl Iterator<Item = (&EntryId, Option<&Platform>)> {
        let packages = self.taken.iter().flat_map(|(id, platforms)| {
            platforms.iter().map(move |platform| (id, platform.as_ref()))
        });

        packages.filter(move |(id, platform)| !is_listed(catalog, id, *platform))
    }
}

fn is_listed(catalog: &Catalog, id: &EntryId, platform: Option<&Platform>) -> bool {
    let Some(entry) = catalog.get(id).filter(|entry| entry.status().is_listed()) else {
        return false;
    };

    match entry.release().zip(platform) {
        Some((release, platform)) => release.packages.contains_key(platform),
        None => !entry.files(&catalog.id).is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn selected_version_fails_unless_it_is_listed_with_its_package() {
        let package = json!({ "sha256": "0".repeat(64), "size": 1 });
        let id = EntryId::Module("1.0.0".parse().unwrap());
        let selected =
            SelectedEntries { taken: [(id, [None].into())].into(), ..SelectedEntries::default() };

        for (version, status, package, errors) in [
            ("1.0.0", "listed", Some(&package), 0),
            ("1.0.0", "listed", None, 1),
            ("1.0.0", "denied", Some(&package), 1),
            ("2.0.0", "listed", Some(&package), 1),
        ] {
            let contents = json!({ "module": { "version": version, "package": package } });
            let entry = json!({ "status": { "kind": status }, "contents": contents });
            let mut catalog = Catalog::new("modules/example.com/acme/vpc/aws".parse().unwrap());
            catalog.insert_unchecked(from_value(entry.clone()).unwrap());

            let mut omitted = OmittedPackages::default();
            selected.fail_unlisted(&catalog, &mut omitted);
            assert_eq!(omitted.errors().count(), errors, "{entry}");
        }
    }
}
