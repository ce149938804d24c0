//! Finds what the index files of a provider list, and its catalog lacks. Reads no archive.
//!
//! If all index files have the sizes that the catalog gives them, one listing is all it takes.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};

use provender_foundation::address::{PackageId, Platform, ProviderAddr, parse_packed_name};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, with_causes};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::json::JsonError;
use provender_foundation::version::Version;
use provender_packages::report::pluralize;
use provender_protocols::registry::{ArchiveEntry, MirrorIndex, VersionDocument};
use provender_protocols::signature::Shasums;

use crate::adopt::AdoptedProvider;
use crate::adopt::location::{ArchiveName, archive_path};
use crate::backend::{DirListing, MAX_CONCURRENT_REQUESTS};
use crate::catalog::{ExternalArchive, ForeignName};
use crate::index::{mirror_index, version_document};
use crate::providers::find_package;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Contents, EntryId, Mirror, MirrorPath, PackageFile,
};

const INDEX_FILE: &str = "index.json";

/// How the files of a provider differ from its catalog.
#[derive(Debug)]
pub(crate) struct Survey {
    pub(crate) addr: ProviderAddr,
    /// The catalog that the files were compared with.
    pub(crate) snapshot: CatalogSnapshot,
    pub(super) archives: Vec<ListedArchive>,
    pub(super) external: Vec<(PackageId, ExternalArchive)>,
    /// The packages of pruned versions that the other program has stored again.
    pub(super) restored: Vec<PackageId>,
    /// The listed files that do not exist, for messages.
    missing: Vec<String>,
    /// The names in the provider's directory that may be archives.
    names: Vec<String>,
    /// Whether a stored index file differs from the one generated from the catalog.
    pub(super) is_stale: bool,
}

/// An archive in the provider's directory that only an index file lists.
#[derive(Debug, Clone)]
pub(super) struct ListedArchive {
    pub(super) id: PackageId,
    pub(super) path: MirrorPath,
    pub(super) foreign_name: Option<ForeignName>,
    /// In bytes.
    pub(super) size: u64,
    /// The hashes that the index file lists for the archive.
    pub(super) hashes: Vec<PackageHash>,
}

/// A `VERSION.json` that another program may have written.
struct ForeignDocument {
    dir: MirrorPath,
    version: Version,
    archives: BTreeMap<Platform, ArchiveEntry>,
}

/// The files below a provider's directory.
struct StoredFiles {
    /// In bytes.
    sizes: BTreeMap<MirrorPath, u64>,
    /// The archives that belong to a package. Each has only one, since it is moved and deleted with it.
    claimed: BTreeSet<MirrorPath>,
}

impl Mirror {
    /// Compares the files of a provider with its catalog. `None` for other catalogs.
    pub(crate) async fn survey(
        &self,
        snapshot: CatalogSnapshot,
    ) -> Result<Option<Survey>, Diagnostic> {
        let id = snapshot.catalog.id.clone();
        let CatalogId::Provider(addr) = &id else { return Ok(None) };

        let mut survey = Survey::new(addr.clone(), snapshot);
        let mut documents = Vec::new();
        // The tools write the index of a non-ASCII host beside its packages.
        for dir in id.dirs() {
            let listing = self.backend().list_dir(Some(&dir)).await?;
            documents.extend(self.read_documents(&mut survey, &dir, &listing).await?);
            survey.names.extend(listing.others);
        }
        if documents.is_empty() {
            return Ok(Some(survey));
        }

        // Writers change the catalog first, so it now has all that they have listed.
        let sizes = self.backend().list_files(&id.package_dir()).await?;
        self.refresh(&mut survey.snapshot).await?;

        let cataloged = survey.snapshot.catalog.entries().flat_map(|entry| entry.files(&id));
        let claimed = cataloged.flat_map(|file| [file.other_path(), file.path]).collect();
        let mut files = StoredFiles { sizes, claimed };

        for ForeignDocument { dir, version, archives } in documents {
            for (platform, listed) in archives {
                let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
                let path = archive_path(&dir, &listed.url);
                self.classify(&mut survey, &mut files, id, path, listed).await?;
            }
        }

        Ok(Some(survey))
    }

    /// Reads each `VERSION.json` in `dir` that differs from the catalog.
    async fn read_documents(
        &self,
        survey: &mut Survey,
        dir: &MirrorPath,
        listing: &DirListing,
    ) -> Result<Vec<ForeignDocument>, Diagnostic> {
        let catalog = survey.snapshot.catalog.clone();
        let (mut versions, unknown): (Vec<_>, Vec<_>) = changed_versions(&catalog, dir, listing)
            .into_iter()
            .partition(|version| is_listed(&catalog, version));

        let index_size = listing.documents.get(INDEX_FILE).copied();
        let own_size = mirror_index(&catalog).map(|bytes| bytes.len() as u64);
        survey.is_stale |=
            !versions.is_empty() || (*dir == catalog.id.index_dir() && index_size != own_size);

        // An operator withdraws a version by removing it from `index.json`.
        if !unknown.is_empty() && index_size.is_some() {
            let index = self.read_index(dir).await?;
            for version in &index.versions {
                let name = format!("{version}.json");
                if !listing.documents.contains_key(&name) && !is_listed(&catalog, version) {
                    survey.missing.push(self.backend().display_path(&dir.join(name)));
                }
            }
            versions.extend(unknown.into_iter().filter(|version| index.versions.contains(version)));
        }

        let catalog = &*catalog;
        let read = |version: Version| self.read_document(catalog, dir, version);
        let documents = stream::iter(versions).map(read).buffered(MAX_CONCURRENT_REQUESTS).boxed();
        documents.try_collect().await
    }

    async fn read_index(&self, dir: &MirrorPath) -> Result<MirrorIndex, Diagnostic> {
        let path = dir.join(INDEX_FILE);
        match self.backend().read_file(&path).await? {
            Some(bytes) => MirrorIndex::parse(&bytes).map_err(|error| self.invalid(&path, &error)),
            None => Ok(MirrorIndex::default()),
        }
    }

    /// A damaged document counts as empty if the catalog has its version, and so can replace it.
    async fn read_document(
        &self,
        catalog: &Catalog,
        dir: &MirrorPath,
        version: Version,
    ) -> Result<ForeignDocument, Diagnostic> {
        let path = dir.join(format!("{version}.json"));
        let bytes = self.backend().read_file(&path).await?;

        let archives = match bytes.map(|bytes| VersionDocument::parse(&bytes)) {
            Some(Ok(document)) => document.archives,
            Some(Err(error)) if catalog.get(&EntryId::Provider(version.clone())).is_none() => {
                return Err(self.invalid(&path, &error));
            }
            Some(Err(_)) | None => BTreeMap::new(),
        };

        Ok(ForeignDocument { dir: dir.clone(), version, archives })
    }

    fn invalid(&self, path: &MirrorPath, error: &JsonError) -> Diagnostic {
        let path = self.backend().display_path(path);
        ExitCode::Verification
            .error(format!("the index file `{path}` is invalid"))
            .caused_by(error)
            .hint("correct it, or delete it if clients do not need its versions")
    }

    /// Adds to `survey` what an index says about the package `id`, whose address leads to `path`.
    async fn classify(
        &self,
        survey: &mut Survey,
        files: &mut StoredFiles,
        id: PackageId,
        path: Option<MirrorPath>,
        listed: ArchiveEntry,
    ) -> Result<(), Diagnostic> {
        let catalog = survey.snapshot.catalog.clone();
        if is_accounted_for(&catalog, &id, &listed) {
            return Ok(());
        }

        let is_moved = path.as_ref().is_some_and(|path| files.is_moved(&catalog, &id, path));
        if find_package(&catalog, &id).is_some() && !is_moved {
            if path.is_some_and(|path| files.is_restored(&catalog, &id, &path)) {
                survey.restored.push(id);
            }
            return Ok(());
        }

        let package_dir = catalog.id.package_dir();
        let managed = path
            .filter(|path| !files.claimed.contains(path) && !is_unpublished(&catalog, &id))
            .and_then(|path| Some((ArchiveName::new(&id, &package_dir, &path)?, path)));

        let ArchiveEntry { url, hashes } = listed;
        match managed {
            Some((name, path)) if !self.is_behind_link(files, &id, &path).await? => {
                let Some(&size) = files.sizes.get(&path) else {
                    survey.missing.push(self.backend().display_path(&path));
                    return Ok(());
                };

                files.claimed.insert(path.clone());
                let foreign_name = name.into_foreign();
                survey.archives.push(ListedArchive { id, path, foreign_name, size, hashes });
            }
            Some(_) | None => survey.external.push((id, ExternalArchive { url, hashes })),
        }

        Ok(())
    }

    /// A listing shows a symlink as an empty file. It may lead anywhere (promise 2).
    async fn is_behind_link(
        &self,
        files: &StoredFiles,
        id: &PackageId,
        path: &MirrorPath,
    ) -> Result<bool, Diagnostic> {
        if let Some(&size) = files.sizes.get(path) {
            let file = unread_file(id, path.clone(), size);
            return Ok(size == 0 && self.backend().size(&file).await?.is_none());
        }

        let text = path.as_str();
        let mut parents =
            text.match_indices('/').filter_map(|(end, _)| MirrorPath::new(&text[..end]));
        Ok(parents.any(|parent| files.sizes.contains_key(&parent)))
    }

    /// The providers that have a directory, with or without a catalog.
    pub(super) async fn provider_dirs(&self) -> Result<BTreeSet<CatalogId>, Diagnostic> {
        let mut hosts = self.backend().list_dir(None).await?.dirs;
        hosts.retain(|name| CatalogId::from_dir(&format!("{name}/namespace/type")).is_some());
        hosts.retain(|name| !CatalogId::OTHER_DIRS.contains(&name.as_str()));

        let namespaces = self.subdirectories(hosts).await;
        let providers = self.subdirectories(namespaces).await;
        Ok(providers.iter().filter_map(|dir| CatalogId::from_dir(dir)).collect())
    }

    /// A mirror may share its directory, so one that cannot be listed is not an error.
    async fn subdirectories(&self, dirs: Vec<String>) -> Vec<String> {
        let list = |dir: String| async move {
            let Some(path) = MirrorPath::new(&dir) else { return Vec::new() };

            match self.backend().list_dir(Some(&path)).await {
                Ok(listing) => listing.dirs.iter().map(|name| format!("{dir}/{name}")).collect(),
                Err(error) => {
                    tracing::warn!("cannot search the mirror: {}", with_causes(&error));
                    Vec::new()
                }
            }
        };

        stream::iter(dirs).map(list).buffered(MAX_CONCURRENT_REQUESTS).boxed().concat().await
    }

    /// The providers whose files differ from their catalogs, and the errors for unreadable indexes.
    pub(crate) async fn survey_all(&self) -> (Vec<Survey>, Vec<Diagnostic>) {
        const READ_AHEAD: usize = 8;

        let ids = match self.provider_dirs().await {
            Ok(ids) => ids,
            Err(error) => return (Vec::new(), vec![error]),
        };

        let survey = |id: CatalogId| async move {
            // Whatever needs this provider fails with the same error.
            let snapshot = self.read(&id).await.inspect_err(|error| tracing::info!("{error}"));
            match snapshot {
                Ok(snapshot) => self.survey(snapshot).await,
                Err(_) => Ok(None),
            }
        };

        let mut surveys = Vec::new();
        let mut failures = Vec::new();
        let mut results = stream::iter(ids).map(survey).buffered(READ_AHEAD).boxed();
        while let Some(result) = results.next().await {
            match result {
                Ok(survey) => surveys.extend(survey.filter(Survey::has_difference)),
                Err(error) => failures.push(error),
            }
        }

        (surveys, failures)
    }
}

impl StoredFiles {
    /// Whether the archive of a listed package is gone, and the other program lists it at `path`.
    fn is_moved(&self, catalog: &Catalog, id: &PackageId, path: &MirrorPath) -> bool {
        let entry = catalog.get(&EntryId::Provider(id.version.clone()));
        let Some(entry) = entry.filter(|entry| entry.status.is_listed()) else { return false };

        let is_gone = |file: &PackageFile| {
            file.platform.as_ref() == Some(&id.platform)
                && !self.sizes.contains_key(&file.path)
                && !self.sizes.contains_key(&file.other_path())
        };
        self.sizes.contains_key(path) && entry.files(&catalog.id).iter().any(is_gone)
    }

    /// Whether the archive at `path` is a second copy of a pruned package. If it is the only one, an
    /// interrupted `mirror prune` has not moved it yet.
    fn is_restored(&self, catalog: &Catalog, id: &PackageId, path: &MirrorPath) -> bool {
        let entry = catalog.get(&EntryId::Provider(id.version.clone()));
        let Some(entry) = entry.filter(|entry| entry.status.is_pruned()) else { return false };

        let is_kept = |file: &PackageFile| {
            file.platform.as_ref() == Some(&id.platform) && self.sizes.contains_key(&file.path)
        };
        self.sizes.contains_key(path) && entry.files(&catalog.id).iter().any(is_kept)
    }
}

impl Survey {
    fn new(addr: ProviderAddr, snapshot: CatalogSnapshot) -> Self {
        Self {
            addr,
            snapshot,
            archives: Vec::new(),
            external: Vec::new(),
            restored: Vec::new(),
            missing: Vec::new(),
            names: Vec::new(),
            is_stale: false,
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
            || self.snapshot.revision.is_none()
    }

    /// `None` if there is nothing to adopt.
    pub(super) fn summary(&self) -> Option<AdoptedProvider> {
        self.has_packages().then(|| AdoptedProvider {
            address: self.addr.to_string(),
            packages: self.packages().count(),
            external: self.external.len(),
            size: self.archives.iter().map(|archive| archive.size).sum(),
        })
    }

    pub(super) fn platforms(&self) -> BTreeSet<Platform> {
        self.packages().cloned().chain(self.unindexed()).map(|id| id.platform).collect()
    }

    /// The archives that only a filesystem mirror offers. A running writer leaves such files, too, so
    /// they are not adopted. A run for their provider compares them with the registry instead.
    pub(super) fn unindexed(&self) -> Vec<PackageId> {
        let catalog = &self.snapshot.catalog;
        let listed: BTreeSet<_> = self.packages().collect();

        let package = |name: &String| {
            let (version, platform) = parse_packed_name(name, self.addr.ty())?;
            Some(PackageId { addr: self.addr.clone(), version, platform })
        };
        let is_unknown = |id: &PackageId| {
            let entry = EntryId::Provider(id.version.clone());
            !listed.contains(id)
                && find_package(catalog, id).is_none()
                && catalog.external(id).is_none()
                && catalog.evicted(&entry).is_none()
                && catalog.immutable_entry(&entry).is_none()
        };

        self.names.iter().filter_map(package).filter(is_unknown).collect()
    }

    /// Names the listed files that do not exist.
    pub(super) fn warn(&self) {
        const MAX_NAMES: usize = 10;

        for path in self.missing.iter().take(MAX_NAMES) {
            tracing::warn!("leaving out `{path}`, which an index lists, but which does not exist");
        }

        if self.missing.len() > MAX_NAMES {
            let files = pluralize(self.missing.len() - MAX_NAMES, "more file");
            tracing::warn!("leaving out {files} of `{}` for the same reason", self.addr);
        }
    }
}

/// The file at `path`, whose digest is not known yet. Backends with index files do not need it.
pub(super) fn unread_file(id: &PackageId, path: MirrorPath, size: u64) -> PackageFile {
    PackageFile {
        catalog: CatalogId::Provider(id.addr.clone()),
        entry: EntryId::Provider(id.version.clone()),
        platform: Some(id.platform.clone()),
        path,
        sha256: Sha256Digest::compute(&[]),
        size,
    }
}

/// The versions with a document in `dir` that does not have the size of the catalog's.
fn changed_versions(catalog: &Catalog, dir: &MirrorPath, listing: &DirListing) -> Vec<Version> {
    let CatalogId::Provider(addr) = &catalog.id else { return Vec::new() };
    let is_index_dir = *dir == catalog.id.index_dir();

    let changed = |(name, size): (&String, &u64)| {
        let version: Version = name.strip_suffix(".json")?.parse().ok()?;
        let entry = catalog.get(&EntryId::Provider(version.clone()));
        let release =
            entry.filter(|entry| entry.status.is_listed()).and_then(|entry| entry.release());

        let own = release.and_then(|release| version_document(&catalog.id, addr, release));
        let is_own = is_index_dir && own.is_some_and(|file| file.bytes.len() as u64 == *size);
        (!is_own).then_some(version)
    };

    let versions: BTreeSet<_> = listing.documents.iter().filter_map(changed).collect();
    versions.into_iter().collect()
}

fn is_listed(catalog: &Catalog, version: &Version) -> bool {
    catalog.get(&EntryId::Provider(version.clone())).is_some_and(|entry| entry.status.is_listed())
}

/// Whether a package must not be adopted although the catalog has no archive for it: its version is
/// published (promise 9), a server is evicting it, or it is known to be external.
fn is_accounted_for(catalog: &Catalog, id: &PackageId, listed: &ArchiveEntry) -> bool {
    let entry = EntryId::Provider(id.version.clone());
    let is_evicted = match catalog.evicted(&entry) {
        Some(Contents::Provider(release)) => (release.packages.get(&id.platform))
            .is_some_and(|package| listed.hashes.contains(&PackageHash::zh(package.sha256))),
        Some(_) | None => false,
    };
    let is_external = catalog
        .external(id)
        .is_some_and(|external| external.url == listed.url && external.hashes == listed.hashes);

    is_evicted || is_external || catalog.immutable_entry(&entry).is_some()
}

/// Whether the version's SHA256SUMS lacks the platform, so that somebody else has built the archive.
fn is_unpublished(catalog: &Catalog, id: &PackageId) -> bool {
    let entry = catalog.get(&EntryId::Provider(id.version.clone()));
    let checksums = entry.and_then(|entry| entry.release()?.checksums.as_ref());

    checksums.is_some_and(|sums| Shasums::parse(&sums.document).find_package_digest(id).is_none())
}
