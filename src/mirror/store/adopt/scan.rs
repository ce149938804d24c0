//! Finds the packages of a provider that its catalog lacks. Reads none of them.
//!
//! If all index files have the sizes that the catalog gives them, one listing is all it takes.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::boxed;
use provender_foundation::version::Version;
use provender_packages::report::{FindingSubject, pluralize};
use provender_protocols::registry::{ArchiveEntry, MirrorIndex, VersionDocument};
use provender_protocols::signature::Shasums;

use crate::backend::{DirListing, MAX_CONCURRENT_REQUESTS};
use crate::catalog::{AdoptedArchivePath, ExternalArchive, IndexFields};
use crate::index::{mirror_index, version_document};
use crate::store::adopt::location::{ArchiveName, archive_path};
use crate::store::adopt::unindexed::UnpackedSearch;
use crate::store::adopt::{Layout, MirrorInventory, UnindexedPackage};
use crate::{
    AdoptedProvider, Catalog, CatalogId, CatalogSnapshot, EntryContents, EntryId, Mirror,
    MirrorPath, PackageFile,
};

const INDEX_FILE: &str = "index.json";

/// How the files of a provider differ from its catalog.
///
/// A scan finds the packages that another program, such as `terraform providers mirror`, has added.
/// [`Mirror::scan`] creates it from listings and index files. Scanning writes nothing and opens no
/// archive, so no package in a scan is verified yet.
pub(crate) struct MirrorScan {
    pub(crate) addr: ProviderAddr,
    /// The catalog that the files were compared with.
    pub(crate) snapshot: CatalogSnapshot,
    pub(crate) archives: Vec<ListedArchive>,
    pub(crate) external: Vec<(PackageId, ExternalArchive)>,
    /// The packages of pruned versions that the other program has stored again.
    pub(super) restored: Vec<PackageId>,
    /// The unknown fields of index files, by file name, where they differ from those in the catalog.
    pub(super) index_fields: BTreeMap<String, IndexFields>,
    /// The archives, directories and symlinks that no index lists. Empty after [`Mirror::scan`].
    pub(crate) unindexed: Vec<UnindexedPackage>,
    /// The listed files that do not exist, for messages.
    pub(crate) missing: Vec<(FindingSubject, String)>,
    pub(crate) invalid: Vec<InvalidIndex>,
    /// The index files that were read, and the files that they list.
    pub(crate) indexed_files: Vec<MirrorPath>,
    /// A warning for each directory that the scan has ignored.
    pub(super) ignored: Vec<String>,
    /// The symlinks in place of the directories of versions.
    pub(crate) linked_versions: Vec<(Version, MirrorPath)>,
    /// The directory listings of the scan, which the search for unindexed packages reuses.
    pub(super) listings: BTreeMap<MirrorPath, DirListing>,
    /// Whether a stored index file differs from the one generated from the catalog.
    pub(super) is_stale: bool,
}

/// An index file that cannot be parsed, and that the catalog cannot replace.
pub(crate) struct InvalidIndex {
    pub(crate) subject: FindingSubject,
    /// The path of the index file, as messages show it.
    pub(crate) path: String,
    pub(crate) reason: String,
}

/// An archive in the provider's directory that only an index file lists.
#[derive(Debug, Clone)]
pub(crate) struct ListedArchive {
    pub(crate) id: PackageId,
    pub(crate) path: MirrorPath,
    pub(super) foreign_name: Option<AdoptedArchivePath>,
    /// The size of the archive, in bytes.
    pub(crate) size: u64,
    /// The hashes that the index file lists for the archive.
    pub(super) hashes: Vec<PackageHash>,
}

/// A `VERSION.json` that another program may have written.
struct ForeignIndexFile {
    dir: MirrorPath,
    version: Version,
    archives: BTreeMap<Platform, ArchiveEntry>,
}

/// The files below a provider's directory.
struct StoredFiles {
    /// The size of each file, in bytes.
    sizes: BTreeMap<MirrorPath, u64>,
    /// The archives that already belong to a package. Two packages must not share an archive,
    /// because it is moved and deleted with its package.
    claimed: BTreeSet<MirrorPath>,
}

impl Mirror {
    /// Compares the index files of a provider with its catalog. `None` for other catalogs.
    pub(crate) async fn scan(
        &self,
        snapshot: CatalogSnapshot,
    ) -> Result<Option<MirrorScan>, Diagnostic> {
        let scan = self.scan_index(snapshot).await?;
        scan.as_ref().map_or(Ok(()), MirrorScan::check_index)?;
        Ok(scan)
    }

    /// Like [`Self::scan`], but also finds the unindexed packages, and leaves
    /// [`MirrorScan::check_index`] to the caller.
    pub(crate) async fn scan_fully(
        &self,
        inventory: &MirrorInventory,
        snapshot: CatalogSnapshot,
    ) -> Result<Option<MirrorScan>, Diagnostic> {
        let Some(mut scan) = self.scan_index(snapshot).await? else { return Ok(None) };

        self.add_unindexed(&mut scan, inventory, UnpackedSearch::AllVersions).await?;
        Ok(Some(scan))
    }

    #[boxed]
    async fn scan_index(
        &self,
        snapshot: CatalogSnapshot,
    ) -> Result<Option<MirrorScan>, Diagnostic> {
        let id = snapshot.catalog.id.clone();
        let CatalogId::Provider(addr) = &id else { return Ok(None) };

        let mut scan = MirrorScan::new(addr.clone(), snapshot);
        let mut documents = Vec::new();
        // The tools write the index of a non-ASCII host beside its packages.
        for dir in id.dirs() {
            let listing = self.backend().list_dir(Some(&dir)).await?;
            documents.extend(self.read_documents(&mut scan, &dir, &listing).await?);
            scan.listings.insert(dir, listing);
        }
        if documents.is_empty() {
            return Ok(Some(scan));
        }

        // Read the catalog again. A concurrent writer changes it before the index files, so its new
        // packages are then not mistaken for another program's.
        let sizes = self.backend().list_files(&id.package_dir()).await?;
        self.refresh(&mut scan.snapshot).await?;

        let cataloged = scan.snapshot.catalog.files();
        let claimed = cataloged.flat_map(|file| [file.other_path(), file.path]).collect();
        let mut files = StoredFiles { sizes, claimed };

        for ForeignIndexFile { dir, version, archives } in documents {
            for (platform, listed) in archives {
                let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
                let path = archive_path(&dir, &listed.url);
                scan.indexed_files.extend(path.clone());
                self.classify(&mut scan, &mut files, id, path, listed).await?;
            }
        }

        Ok(Some(scan))
    }

    /// Reads each `VERSION.json` in `dir` that differs from the catalog.
    async fn read_documents(
        &self,
        scan: &mut MirrorScan,
        dir: &MirrorPath,
        listing: &DirListing,
    ) -> Result<Vec<ForeignIndexFile>, Diagnostic> {
        let catalog = scan.snapshot.catalog.clone();
        let (mut versions, unknown): (Vec<_>, Vec<_>) = changed_versions(&catalog, dir, listing)
            .into_iter()
            .partition(|version| is_listed(&catalog, version));

        let index_size = listing.documents.get(INDEX_FILE).copied();
        let own_size = mirror_index(&catalog).map(|bytes| bytes.len() as u64);
        scan.is_stale |=
            !versions.is_empty() || (*dir == catalog.id.index_dir() && index_size != own_size);

        // An operator withdraws a version by removing it from `index.json`.
        if index_size.is_some() && (!unknown.is_empty() || scan.snapshot.revision.is_none()) {
            let index = match self.read_index(scan, dir).await? {
                Ok(index) => index,
                Err(invalid) => {
                    // Report an invalid `index.json` only if unknown `VERSION.json` files are
                    // beside it. Otherwise it may be unrelated to providers.
                    scan.invalid.extend((!unknown.is_empty()).then_some(invalid));
                    MirrorIndex::default()
                }
            };

            for version in &index.versions {
                let name = format!("{version}.json");
                if !listing.documents.contains_key(&name) && !is_listed(&catalog, version) {
                    let subject = FindingSubject::version(&scan.addr, version);
                    scan.missing.push((subject, self.backend().display_path(&dir.join(name))));
                }
            }
            versions.extend(unknown.into_iter().filter(|version| index.versions.contains(version)));
        }

        self.read_versions(scan, dir, versions).await
    }

    async fn read_index(
        &self,
        scan: &mut MirrorScan,
        dir: &MirrorPath,
    ) -> Result<Result<MirrorIndex, InvalidIndex>, Diagnostic> {
        let path = dir.join(INDEX_FILE);
        let Some(bytes) = self.backend().read_file(&path).await? else {
            return Ok(Ok(MirrorIndex::default()));
        };

        let index = MirrorIndex::parse(&bytes).map_err(|error| InvalidIndex {
            subject: FindingSubject::provider(&scan.addr),
            path: self.backend().display_path(&path),
            reason: with_causes(&error),
        });
        if index.is_ok() {
            scan.add_fields(INDEX_FILE.to_owned(), &bytes);
            scan.indexed_files.push(path);
        }
        Ok(index)
    }

    /// Reads the `VERSION.json` of each version. A damaged file is recorded as invalid, unless the
    /// catalog has its version and so can regenerate it.
    async fn read_versions(
        &self,
        scan: &mut MirrorScan,
        dir: &MirrorPath,
        versions: Vec<Version>,
    ) -> Result<Vec<ForeignIndexFile>, Diagnostic> {
        let read = |version: Version| async move {
            let path = dir.join(format!("{version}.json"));
            let bytes = self.backend().read_file(&path).await?;
            Ok::<_, Diagnostic>((version, path, bytes))
        };

        let mut documents = Vec::new();
        let mut files = stream::iter(versions).map(read).buffered(MAX_CONCURRENT_REQUESTS).boxed();
        while let Some((version, path, bytes)) = files.try_next().await? {
            let entry = EntryId::Provider(version.clone());

            match bytes.as_deref().map(VersionDocument::parse) {
                Some(Ok(VersionDocument { archives })) => {
                    scan.add_fields(format!("{version}.json"), &bytes.unwrap_or_default());
                    documents.push(ForeignIndexFile { dir: dir.clone(), version, archives });
                }
                Some(Err(error)) if scan.snapshot.catalog.get(&entry).is_none() => {
                    let subject = FindingSubject::version(&scan.addr, &version);
                    let path = self.backend().display_path(&path);
                    scan.invalid.push(InvalidIndex { subject, path, reason: with_causes(&error) });
                }
                Some(Err(_)) | None => {}
            }
            scan.indexed_files.push(path);
        }

        Ok(documents)
    }

    /// Records in `scan` whether the listed package `id` is new, restored, missing or external.
    /// `path` is the file in the mirror that its URL refers to, if any.
    async fn classify(
        &self,
        scan: &mut MirrorScan,
        files: &mut StoredFiles,
        id: PackageId,
        path: Option<MirrorPath>,
        listed: ArchiveEntry,
    ) -> Result<(), Diagnostic> {
        let catalog = scan.snapshot.catalog.clone();
        if is_accounted_for(&catalog, &id, &listed) {
            return Ok(());
        }

        // A package that the catalog has is adopted again only if its archive has moved.
        let is_moved = path.as_ref().is_some_and(|path| files.is_moved(&catalog, &id, path));
        if catalog.package(&id).is_some() && !is_moved {
            if path.is_some_and(|path| files.is_restored(&catalog, &id, &path)) {
                scan.restored.push(id);
            }
            return Ok(());
        }

        // The mirror moves and deletes the archives that it manages. So an archive stays external
        // if it belongs to another package, is missing from the version's SHA256SUMS, or is behind
        // a symlink, which could lead out of the mirror (promise 2).
        let package_dir = catalog.id.package_dir();
        let managed = path
            .filter(|path| !files.claimed.contains(path) && !is_unpublished(&catalog, &id))
            .and_then(|path| Some((ArchiveName::new(&id, &package_dir, &path)?, path)));

        let ArchiveEntry { url, hashes } = listed;
        match managed {
            Some((name, path)) if !self.is_behind_link(files, &id, &path).await? => {
                let Some(&size) = files.sizes.get(&path) else {
                    scan.missing.push(((&id).into(), self.backend().display_path(&path)));
                    return Ok(());
                };

                files.claimed.insert(path.clone());
                let foreign_name = name.into_foreign();
                scan.archives.push(ListedArchive { id, path, foreign_name, size, hashes });
            }
            Some(_) | None => scan.external.push((id, ExternalArchive { url, hashes })),
        }

        Ok(())
    }

    /// Whether the listed file is a symlink, which a listing shows as an empty file. Following a
    /// symlink could reach files outside the mirror (promise 2).
    pub(super) async fn is_link(
        &self,
        id: &PackageId,
        path: &MirrorPath,
        size: u64,
    ) -> Result<bool, Diagnostic> {
        Ok(size == 0
            && self.backend().size(&PackageFile::unread(id, path.clone(), size)).await?.is_none())
    }

    async fn is_behind_link(
        &self,
        files: &StoredFiles,
        id: &PackageId,
        path: &MirrorPath,
    ) -> Result<bool, Diagnostic> {
        if let Some(&size) = files.sizes.get(path) {
            return self.is_link(id, path, size).await;
        }

        // A listing shows a symlink as a file, and nothing below it. So a parent of `path` that is
        // listed as a file may be a link.
        let text = path.as_str();
        let mut parents =
            text.match_indices('/').filter_map(|(end, _)| MirrorPath::new(&text[..end]));
        Ok(parents.any(|parent| files.sizes.contains_key(&parent)))
    }

    /// The providers whose files differ from their catalogs, and the errors for unreadable indexes.
    pub(crate) async fn scan_all(&self) -> (Vec<MirrorScan>, Vec<Diagnostic>) {
        const READ_AHEAD: usize = 8;

        let mut inventory = match self.find_provider_dirs().await {
            Ok(inventory) => inventory,
            Err(error) => return (Vec::new(), vec![error]),
        };

        // An OCI registry has no directories, and listing its catalogs is expensive.
        let ids = inventory.ids();
        if !ids.is_empty()
            && let Err(error) = self.add_catalogs(&mut inventory).await
        {
            return (Vec::new(), vec![error]);
        }
        inventory.warn();

        let inventory = &inventory;
        let scan = |id: CatalogId| self.scan_for_adoption(inventory, id);

        let mut scans = Vec::new();
        let mut failures = Vec::new();
        let mut results = stream::iter(ids).map(scan).buffered(READ_AHEAD).boxed();
        while let Some(result) = results.next().await {
            match result {
                Ok(scan) => scans.extend(scan.filter(MirrorScan::has_difference)),
                Err(error) => failures.push(error),
            }
        }

        (scans, failures)
    }

    async fn scan_for_adoption(
        &self,
        inventory: &MirrorInventory,
        id: CatalogId,
    ) -> Result<Option<MirrorScan>, Diagnostic> {
        // Skip an unreadable catalog. Any later step that needs this provider reports the error.
        let snapshot = self.read(&id).await.inspect_err(|error| tracing::info!("{error}"));
        let Ok(snapshot) = snapshot else { return Ok(None) };
        let Some(mut scan) = self.scan(snapshot).await? else { return Ok(None) };

        self.add_unindexed(&mut scan, inventory, UnpackedSearch::UnsignedVersions).await?;
        if !scan.is_stale {
            scan.is_stale = self.has_misplaced_hashes(&scan.snapshot.catalog).await?;
        }

        Ok(Some(scan))
    }
}

impl StoredFiles {
    /// Whether the archive of a listed package is gone, and the other program lists it at `path`.
    fn is_moved(&self, catalog: &Catalog, id: &PackageId, path: &MirrorPath) -> bool {
        let is_gone = |file: PackageFile| {
            !self.sizes.contains_key(&file.path) && !self.sizes.contains_key(&file.other_path())
        };
        is_listed(catalog, &id.version)
            && self.sizes.contains_key(path)
            && catalog.package_file(id).is_some_and(is_gone)
    }

    /// Whether the archive at `path` is a second copy of a pruned package. If it is the only one,
    /// an interrupted `mirror prune` has not moved it yet.
    fn is_restored(&self, catalog: &Catalog, id: &PackageId, path: &MirrorPath) -> bool {
        let entry = catalog.get(&EntryId::Provider(id.version.clone()));
        entry.is_some_and(|entry| entry.status().is_pruned())
            && self.sizes.contains_key(path)
            && catalog.package_file(id).is_some_and(|file| self.sizes.contains_key(&file.path))
    }
}

impl MirrorScan {
    fn new(addr: ProviderAddr, snapshot: CatalogSnapshot) -> Self {
        Self {
            addr,
            snapshot,
            archives: Vec::new(),
            external: Vec::new(),
            restored: Vec::new(),
            index_fields: BTreeMap::new(),
            missing: Vec::new(),
            unindexed: Vec::new(),
            invalid: Vec::new(),
            indexed_files: Vec::new(),
            ignored: Vec::new(),
            linked_versions: Vec::new(),
            listings: BTreeMap::new(),
            is_stale: false,
        }
    }

    fn add_fields(&mut self, name: String, document: &[u8]) {
        let fields = IndexFields::parse(document);
        let known = self.snapshot.catalog.index_fields.get(&name);
        if known.map_or(!fields.is_empty(), |known| *known != fields) {
            self.index_fields.insert(name, fields);
        }
    }

    /// The packages to adopt.
    pub(crate) fn packages(&self) -> impl Iterator<Item = &PackageId> {
        let external = self.external.iter().map(|(id, _)| id);
        self.stored_packages().chain(external)
    }

    /// The packages to adopt whose archives are in the mirror.
    pub(crate) fn stored_packages(&self) -> impl Iterator<Item = &PackageId> {
        self.archives.iter().map(|archive| &archive.id).chain(&self.restored)
    }

    pub(crate) fn has_packages(&self) -> bool {
        self.packages().next().is_some()
    }

    fn has_difference(&self) -> bool {
        self.has_packages()
            || self.is_stale
            || !self.missing.is_empty()
            || !self.unindexed.is_empty()
            || !self.ignored.is_empty()
    }

    /// Whether the directory has an index or a package, and not just the path of a provider.
    pub(super) fn is_provider(&self) -> bool {
        self.has_package_files() || !self.invalid.is_empty()
    }

    pub(super) fn has_package_files(&self) -> bool {
        !self.indexed_files.is_empty() || !self.unindexed.is_empty()
    }

    /// Fails if an index file is invalid, since it may list further packages.
    pub(crate) fn check_index(&self) -> Result<(), Diagnostic> {
        let Some(InvalidIndex { path, reason, .. }) = self.invalid.first() else { return Ok(()) };

        Err(ErrorKind::Verification
            .error(reason.clone())
            .context(format!("the index file `{path}` is invalid"))
            .hint("correct it, or delete it if clients do not need its versions"))
    }

    /// Counts the packages to adopt, for the report; `None` if there are none.
    pub(super) fn summary(&self) -> Option<AdoptedProvider> {
        self.has_packages().then(|| AdoptedProvider {
            address: self.addr.to_string(),
            packages: self.packages().count(),
            external: self.external.len(),
            size: self.archives.iter().map(|archive| archive.size).sum(),
        })
    }

    pub(crate) fn platforms(&self) -> BTreeSet<Platform> {
        let archives = self.unindexed.iter().filter(|package| package.layout == Layout::Packed);
        let ids = self.packages().chain(archives.map(|package| &package.id));
        ids.map(|id| id.platform.clone()).collect()
    }

    /// Warns about listed files that do not exist, and about ignored directories.
    pub(crate) fn warn(&self) {
        const MAX_NAMES: usize = 10;

        for warning in &self.ignored {
            tracing::warn!("{warning}");
        }

        for (_, path) in self.missing.iter().take(MAX_NAMES) {
            tracing::warn!("leaving out `{path}`, which an index lists, but which does not exist");
        }

        if self.missing.len() > MAX_NAMES {
            let files = pluralize(self.missing.len() - MAX_NAMES, "more file");
            tracing::warn!("leaving out {files} of `{}` for the same reason", self.addr);
        }
    }
}

/// The versions whose `VERSION.json` in `dir` differs in size from the file that the catalog would
/// generate.
fn changed_versions(catalog: &Catalog, dir: &MirrorPath, listing: &DirListing) -> Vec<Version> {
    let CatalogId::Provider(addr) = &catalog.id else { return Vec::new() };
    let is_index_dir = *dir == catalog.id.index_dir();

    let changed = |(name, size): (&String, &u64)| {
        let version: Version = name.strip_suffix(".json")?.parse().ok()?;
        let release = if is_listed(catalog, &version) { catalog.release(&version) } else { None };

        let own = release.and_then(|release| version_document(catalog, addr, release));
        let is_own = is_index_dir && own.is_some_and(|file| file.bytes.len() as u64 == *size);
        (!is_own).then_some(version)
    };

    let versions: BTreeSet<_> = listing.documents.iter().filter_map(changed).collect();
    versions.into_iter().collect()
}

fn is_listed(catalog: &Catalog, version: &Version) -> bool {
    catalog.is_listed(&EntryId::Provider(version.clone()))
}

/// Whether a package must not be adopted although the catalog has no archive for it: its version is
/// published and must never change (promise 9), a server is evicting the package, or it is known to
/// be external.
fn is_accounted_for(catalog: &Catalog, id: &PackageId, listed: &ArchiveEntry) -> bool {
    let entry = EntryId::Provider(id.version.clone());
    let is_evicted = match catalog.evicted(&entry) {
        Some(EntryContents::Provider(release)) => (release.packages.get(&id.platform))
            .is_some_and(|package| listed.hashes.contains(&PackageHash::zh(package.sha256))),
        Some(_) | None => false,
    };
    let is_external = catalog
        .external(id)
        .is_some_and(|external| external.url == listed.url && external.hashes == listed.hashes);

    is_evicted || is_external || catalog.immutable_entry(&entry).is_some()
}

/// Whether the version has a SHA256SUMS, but none that lists the platform. Somebody else has built
/// the archive, or its separate document is missing.
pub(crate) fn is_unpublished(catalog: &Catalog, id: &PackageId) -> bool {
    let Some(release) = catalog.release(&id.version) else { return false };

    let checksums = release.checksums_for(&id.platform);
    let listed = checksums.and_then(|sums| Shasums::parse(&sums.document).find_package_digest(id));
    release.has_checksums() && listed.is_none()
}
