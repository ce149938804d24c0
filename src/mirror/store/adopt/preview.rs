//! Catalogs as they would be after adopting, for the commands that only read.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::ready;
use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};

use provender_foundation::diagnostic::{Diagnostic, shell, warning};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_packages::report::pluralize;

use crate::catalog::ProviderPackage;
use crate::index::join_versions;
use crate::layout::CATALOGS_DIR;
use crate::store::adopt::{Layout, MirrorInventory, MirrorScan, UnindexedPackage};
use crate::{Catalog, CatalogId, Entry, EntryOrigin, Mirror, MirrorPath};

/// Which packages a preview of adoption adds to the stored catalogs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PreviewScope {
    /// The packages that another program's index files list.
    Indexed,
    /// Also the archives and unpacked directories that no index file lists.
    All,
}

impl Mirror {
    /// Reads all catalogs, with the packages that they lack. Reads no archive, so these packages
    /// have no valid hashes, and the catalogs must not be stored.
    ///
    /// Fails if the location cannot be listed, or is not a mirror.
    pub(crate) async fn preview_all(
        &self,
        preview: PreviewScope,
    ) -> Result<BoxStream<'_, Result<Arc<Catalog>, Diagnostic>>, Diagnostic> {
        const READ_AHEAD: usize = 4;

        let inventory = Arc::new(self.existing_inventory().await?);
        inventory.warn();

        let ids = inventory.ids();
        let read = move |id: CatalogId| self.preview(Arc::clone(&inventory), id, preview);
        let catalogs = stream::iter(ids).map(read).buffered(READ_AHEAD);
        Ok(catalogs.try_filter_map(|catalog| ready(Ok(catalog))).boxed())
    }

    /// Returns one catalog as it would be after adoption; `None` for a directory with neither a
    /// catalog nor packages.
    async fn preview(
        &self,
        inventory: Arc<MirrorInventory>,
        id: CatalogId,
        preview: PreviewScope,
    ) -> Result<Option<Arc<Catalog>>, Diagnostic> {
        let snapshot = self.read(&id).await?;
        let scan = match preview {
            PreviewScope::Indexed => self.scan(snapshot.clone()).await?,
            PreviewScope::All => self.scan_fully(&inventory, snapshot.clone()).await?,
        };
        let Some(scan) = scan else { return Ok(Some(snapshot.catalog)) };

        scan.check_index()?;
        scan.warn();
        self.warn_about_unindexed(&scan);

        let catalog = scan.preview();
        let exists = scan.snapshot.revision.is_some() || !catalog.is_empty();
        Ok(exists.then(|| Arc::new(catalog)))
    }

    /// Whether a catalog lists a version that it has adopted.
    ///
    /// Fails if the catalogs cannot be listed or read.
    pub(crate) async fn has_adopted_entries(&self) -> Result<bool, Diagnostic> {
        let is_adopted =
            |entry: &Entry| entry.origin() == EntryOrigin::Adopted && entry.status().is_listed();
        self.has_entry(is_adopted).await
    }

    /// Whether a catalog lists a provider package without the publisher's checksums, such as one
    /// that was adopted or came from a network mirror. The registry protocol cannot offer it.
    ///
    /// Fails if the catalogs cannot be listed or read.
    pub async fn has_packages_without_checksums(&self) -> Result<bool, Diagnostic> {
        let lacks_checksums = |entry: &Entry| {
            entry.status().is_listed()
                && entry
                    .release()
                    .is_some_and(|release| release.checksummed().count() < release.packages.len())
        };
        self.has_entry(lacks_checksums).await
    }

    async fn has_entry(&self, matches: fn(&Entry) -> bool) -> Result<bool, Diagnostic> {
        let snapshots = self.read_all().await?;
        snapshots.try_any(|snapshot| ready(snapshot.catalog.entries().any(matches))).await
    }

    /// The providers whose index files list packages, but that have no catalog among `known`: it is
    /// lost, or another program has added them.
    ///
    /// Fails if the mirror's directories cannot be listed, or a new catalog cannot be read.
    pub async fn providers_without_catalog(
        &self,
        known: &BTreeSet<CatalogId>,
    ) -> Result<Vec<CatalogId>, Diagnostic> {
        let mut ids = self.find_provider_dirs().await?.ids();
        ids.retain(|id| !known.contains(id));

        let mut found = Vec::new();
        for id in ids {
            let snapshot = self.read(&id).await?;
            if matches!(self.scan(snapshot).await, Ok(Some(scan)) if scan.has_packages()) {
                found.push(id);
            }
        }
        Ok(found)
    }

    /// The modules, repositories and archives that have lost their catalog: it is not among `known`,
    /// but its public copy is there, which a writer stores after it.
    ///
    /// Fails if the mirror's directories cannot be listed.
    pub async fn modules_without_catalog(
        &self,
        known: &BTreeSet<CatalogId>,
    ) -> Result<Vec<CatalogId>, Diagnostic> {
        let mut found = Vec::new();
        let dirs = CatalogId::OTHER_DIRS.into_iter().filter(|dir| *dir != CATALOGS_DIR);
        for dir in dirs.filter_map(MirrorPath::new) {
            for path in self.backend().list_files(&dir).await?.into_keys() {
                let id = path.as_str().rsplit_once('/').and_then(|(dir, _)| dir.parse().ok());
                found.extend(
                    id.filter(|id: &CatalogId| id.public_path() == path && !known.contains(id)),
                );
            }
        }
        Ok(found)
    }

    /// Warns about each provider with packages that only its index files list, for a server that
    /// does not adopt them.
    pub async fn warn_about_unadopted(&self) {
        let adopt = shell::literal("provender mirror").option("--to", self.backend().location());
        let (scans, _) = self.scan_all().await;

        for scan in scans.iter().filter(|scan| scan.has_packages()) {
            let packages = pluralize(scan.packages().count(), "provider package");
            warning!("not serving {packages} of `{}` that another program has added", scan.addr)
                .hint(format!("run {adopt} to adopt such packages"))
                .warn();
        }
    }

    /// Warns about the packages that no index file lists, because clients of a network mirror
    /// cannot find them.
    pub(super) fn warn_about_unindexed(&self, scan: &MirrorScan) {
        let mut packed = BTreeSet::new();
        let mut unpacked = BTreeSet::new();
        for UnindexedPackage { id, layout, link, .. } in &scan.unindexed {
            match (link, layout) {
                (Some(link), _) => {
                    let link = self.backend().display_path(link);
                    tracing::warn!("not following the symlink `{link}`");
                }
                (None, Layout::Packed) => _ = packed.insert(id.version.clone()),
                (None, Layout::Unpacked) => _ = unpacked.insert(id.version.clone()),
            }
        }

        for (versions, form) in [(packed, "archives"), (unpacked, "unpacked packages")] {
            if !versions.is_empty() {
                tracing::warn!(
                    "no index lists the {form} of `{}` {}; only a filesystem mirror offers them",
                    scan.addr,
                    join_versions(&versions)
                );
            }
        }
    }
}

impl MirrorScan {
    pub(crate) fn preview(&self) -> Catalog {
        let mut catalog = Catalog::clone(&self.snapshot.catalog);
        let unknown = Sha256Digest::compute(&[]);

        let indexed = self.archives.iter().map(|archive| (&archive.id, archive.size));
        let unindexed = self.unindexed.iter().filter(|package| package.link.is_none());

        for (id, size) in indexed.chain(unindexed.map(|package| (&package.id, package.size()))) {
            let package = ProviderPackage::new(id, unknown, size, PackageHash::h1(unknown));
            catalog.preview_adoption(id, package);
        }

        self.add_unread(&mut catalog);
        catalog
    }
}

/// Warns about the listed versions with archives that the mirror does not manage, and so cannot
/// read.
pub(crate) fn warn_about_external(catalog: &Catalog) {
    let entries =
        catalog.entries().filter(|entry| entry.status().is_listed() && entry.has_external());
    let versions: BTreeSet<_> =
        entries.filter_map(Entry::release).map(|release| release.version.clone()).collect();

    if !versions.is_empty() {
        tracing::warn!(
            "leaving out the external archives of `{}` {}, which the mirror only lists",
            catalog.name(),
            join_versions(&versions)
        );
    }
}
