//! The providers of a mirror as a [`PackageSource`]. A package in a catalog has to match the
//! publisher's signature there, so a package that `mirror verify` rejects is not installed.
//!
//! Other packages, such as the output of `terraform providers mirror`, have no catalog.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::PackageHash;
use provender_foundation::task::{SingleFlightCache, run_cpu_bound};
use provender_foundation::version::Version;
use provender_packages::gate::MirrorDenials;
use provender_packages::provider::verify::TrustSource;
use provender_packages::provider::{
    AcceptedLayouts, ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, PackageSource,
    ReleaseChecksums, SourceError, SourceTrust, attribute_to_mirror,
};
use provender_protocols::registry::{AvailableVersion, AvailableVersions};
use provender_protocols::signature::Verdict;

use crate::backend::PullTarget;
use crate::catalog::ProviderRelease;
use crate::source::reader::{MirrorReader, MirroredArchive};
use crate::store::adopt::Layout;
use crate::trust::{TrustError, TrustPolicy, verify_release};
use crate::{Catalog, CatalogId, Entry, EntryId, Mirror, PackageFile};

/// Decides which checksums a [`MirrorSource`] reports for its packages.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SourceOptions {
    /// The package layouts that the caller accepts. With `Archives`, the signature is passed on, so
    /// that another mirror can store it.
    pub(crate) layouts: AcceptedLayouts,
    /// Whether `zh:` hashes are locked, as the tools do for network and OCI mirrors.
    pub(crate) locks_archive_hash: bool,
    /// Whether SHA256SUMS and the reported hashes count as they do from a registry. Not for a
    /// `filesystem_mirror`, where the lock file has to be the one that the tools write.
    pub(crate) locks_published_hashes: bool,
}

/// A source that reads the catalogs of a mirror.
#[derive(Debug)]
pub(crate) struct MirrorSource {
    pub(crate) reader: Arc<MirrorReader>,
    pub(crate) uncataloged: UncatalogedLookup,
    pub(crate) trust: Arc<TrustPolicy>,
    pub(crate) options: SourceOptions,
}

impl MirrorSource {
    async fn catalog(&self, addr: &ProviderAddr) -> Result<Arc<Catalog>, Diagnostic> {
        self.reader.catalog(&CatalogId::Provider(addr.clone())).await
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let catalog = self.catalog(addr).await?;
        let pullable = self.reader.pullable_versions(&catalog.id, AvailableVersions::parse);
        if let Some(pullable) = pullable.await? {
            return Ok(Arc::new(with_cataloged(pullable, &catalog)));
        }

        let others = match self.uncataloged.source(&catalog) {
            Some(source) if catalog.is_empty() => return source.available_versions(addr).await,
            Some(source) => match source.available_versions(addr).await {
                Err(error) if error.is_not_found() => Arc::default(),
                others => others?,
            },
            None => Arc::default(),
        };

        Ok(Arc::new(available_versions(&catalog, &others)))
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let key = EntryId::Provider(id.version.clone());
        let target = PullTarget::Provider(id.clone());
        let is_listed =
            |catalog: &Catalog| catalog.is_listed(&key) && catalog.package(id).is_some();
        let catalog = CatalogId::Provider(id.addr.clone());
        let catalog = self.reader.catalog_with(&catalog, &target, is_listed).await?;

        let entry = catalog.get(&key);
        if let Some(status) = entry.map(Entry::status).filter(|status| !status.is_listed()) {
            return Err(SourceError::NotFound(self.reader.unlisted(&id.addr, &id.version, status)));
        }

        let release = catalog.release(&id.version);
        if let (Some(release), Some(file)) = (release, catalog.package_file(id)) {
            if let Some(unpacked) = self.unpacked_instead(id, &file).await? {
                return Ok(unpacked);
            }
            return self.cataloged_meta(id, &catalog, release, file).await;
        }

        let published = release.and_then(|release| release.published_platforms(&id.addr));
        let is_published = published.is_some_and(|platforms| platforms.contains(&id.platform));

        let response = match self.uncataloged.source(&catalog) {
            Some(source) => source.package_meta(id).await,
            None => Err(SourceError::not_mirrored(id, &self.reader.location, entry.is_some())),
        };
        let meta = match response {
            Err(SourceError::NoPlatform(error)) if is_published => {
                return Err(SourceError::PlatformNotMirrored(error));
            }
            response => response?,
        };
        self.trust.check_signer(&id.addr, None).map_err(|error| self.untrusted(id, error))?;
        Ok(meta)
    }

    /// The directory that has replaced the archive `file`, as in an image that saves the time to
    /// unpack it. As for the tools, it has no signature, and only a lock file verifies it.
    async fn unpacked_instead(
        &self,
        id: &PackageId,
        file: &PackageFile,
    ) -> Result<Option<PackageMeta>, SourceError> {
        let UncatalogedLookup::Always(directory) = &self.uncataloged else { return Ok(None) };
        if self.reader.mirror().await?.backend().size(file).await?.is_some() {
            return Ok(None);
        }

        match directory.package_meta(id).await {
            Ok(meta) if matches!(meta.location, PackageLocation::Directory(_)) => {
                self.trust
                    .check_signer(&id.addr, None)
                    .map_err(|error| self.untrusted(id, error))?;
                Ok(Some(meta))
            }
            // Reading the archive gives the better error.
            Ok(_) | Err(_) => Ok(None),
        }
    }

    async fn cataloged_meta(
        &self,
        id: &PackageId,
        catalog: &Arc<Catalog>,
        release: &ProviderRelease,
        file: PackageFile,
    ) -> Result<PackageMeta, SourceError> {
        let catalog = Arc::clone(catalog);
        let signed = release.clone();
        let trust = Arc::clone(&self.trust);
        let shasums = run_cpu_bound(move || verify_release(&catalog, &signed, &trust)).await;
        let shasums = shasums.map_err(|error| self.untrusted(id, error))?.remove(&id.platform);

        let archive = MirroredArchive { mirror: self.reader.mirror().await?, file };
        Ok(PackageMeta {
            id: id.clone(),
            size: Some(archive.file.size),
            location: PackageLocation::Stored(Arc::new(archive)),
            protocols: release.protocols.clone(),
            checksums: self.expected_checksums(release, &id.platform, shasums),
            trust: SourceTrust::Trusted,
        })
    }

    /// The checksums that a package from this mirror must match. No `h1:` hash in the catalog
    /// verifies the package, because nobody has signed it.
    fn expected_checksums(
        &self,
        release: &ProviderRelease,
        platform: &Platform,
        shasums: Option<Arc<ReleaseChecksums>>,
    ) -> ExpectedChecksums {
        let package = &release.packages[platform];
        let digest = package.sha256;
        let SourceOptions { layouts, locks_archive_hash, locks_published_hashes } = self.options;
        let is_passed_on = layouts == AcceptedLayouts::Archives || locks_published_hashes;

        match shasums {
            Some(shasums) if is_passed_on => ExpectedChecksums::Registry {
                filename: package.filename.clone(),
                listed: Box::new(Ok(digest)),
                announced: digest,
                shasums,
                packages: release.reported_with(platform).cloned().unwrap_or_default(),
                must_match_packages: true,
            },
            Some(_) | None if locks_archive_hash => ExpectedChecksums::Mirror {
                hashes: vec![PackageHash::zh(digest)],
                digest: Some(digest),
                trust: HashTrust::Matching,
                platforms: BTreeMap::new(),
            },
            Some(_) | None => ExpectedChecksums::Recorded([PackageHash::zh(digest)]),
        }
    }

    fn untrusted(&self, id: &PackageId, error: TrustError) -> SourceError {
        let message = format!("cannot verify {id} in the mirror `{}`", self.reader.location);
        SourceError::Signature(Diagnostic::from(error).context(message))
    }
}

/// Merges the listed versions of a catalog with the uncataloged versions in `others`. A version
/// that the catalog hides stays unavailable.
fn available_versions(catalog: &Catalog, others: &AvailableVersions) -> AvailableVersions {
    let releases =
        || catalog.entries().filter_map(|entry| Some((entry.status(), entry.release()?)));
    let cataloged = releases().flat_map(|(_, release)| {
        release.packages.keys().map(|platform| (release.version.clone(), platform.clone()))
    });
    let other_packages = others.versions.iter().flat_map(|other| {
        other.platforms.iter().map(|platform| (other.version.clone(), platform.clone()))
    });
    let mut available: AvailableVersions = cataloged.chain(other_packages).collect();

    // A network mirror lists versions without their platforms.
    let without_platforms = others.versions.iter().filter(|other| other.platforms.is_empty());
    available.versions.extend(without_platforms.cloned());
    available.versions.sort_by(|a, b| a.version.cmp(&b.version));
    available.versions.dedup_by(|a, b| a.version == b.version);

    available.versions.retain_mut(
        |AvailableVersion { version, protocols, discovered, deprecation, .. }| {
            let entry = catalog.get(&EntryId::Provider(version.clone()));
            *discovered = entry.and_then(Entry::released);
            *deprecation = entry.and_then(Entry::deprecation_reason);
            if let Some(release) = catalog.release(version) {
                protocols.extend(release.protocols.clone());
            }
            entry.is_none_or(|entry| entry.status().is_listed())
        },
    );

    let unlisted = releases().filter(|(status, _)| !status.is_listed());
    available
        .unlisted
        .extend(unlisted.map(|(status, release)| (release.version.clone(), status.to_string())));

    let pruned = releases().filter(|(status, _)| status.is_pruned());
    available.pruned.extend(pruned.map(|(_, release)| release.version.clone()));

    available
}

/// Adds the versions of a catalog to the versions that a pull-through server offers.
fn with_cataloged(mut pullable: AvailableVersions, catalog: &Catalog) -> AvailableVersions {
    let mut cataloged = available_versions(catalog, &AvailableVersions::default());
    pullable.versions.append(&mut cataloged.versions);
    pullable.versions.sort_by(|a, b| a.version.cmp(&b.version));
    pullable.versions.dedup_by(|a, b| a.version == b.version);

    cataloged.unlisted.retain(|version, _| pullable.get(version).is_none());
    AvailableVersions { unlisted: cataloged.unlisted, pruned: cataloged.pruned, ..pullable }
}

#[async_trait]
impl PackageSource for MirrorSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let available = match self.versions(addr).await {
            // The client of network mirrors does not know how packages are added.
            Err(SourceError::NotFound(error)) if error.reason().is_none() => {
                let error = attribute_to_mirror(error, &self.reader.location, addr, "");
                return Err(SourceError::NotFound(error));
            }
            available => Arc::unwrap_or_clone(available?),
        };

        let mirror = Some(format!("the mirror `{}`", self.reader.location));
        let mirror_location = Some(self.reader.location.clone());
        Ok(Arc::new(AvailableVersions { mirror, mirror_location, ..available }))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        // Only `mirror --from` insists on archives.
        let is_from = self.options.layouts == AcceptedLayouts::Archives;

        match self.meta(id).await {
            Err(SourceError::NotFound(error)) if is_from => {
                let PackageId { addr, version, .. } = id;
                Err(SourceError::NotFound(error.hint(format!(
                    "if it is a private provider, first mirror `{addr}@{version}` without `--from`"
                ))))
            }
            meta => meta,
        }
    }

    async fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, SourceError> {
        let catalog = self.catalog(addr).await?;
        let Some(source) = self.uncataloged.source(&catalog) else { return Ok(Vec::new()) };
        source.platforms(addr, version).await
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let catalog = CatalogId::Provider(addr.clone());
        let entry = EntryId::Provider(version.clone());
        Ok(self.reader.release_date(catalog, entry).await?)
    }

    async fn denials(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<MirrorDenials, SourceError> {
        let catalog = CatalogId::Provider(addr.clone());
        Ok(self.reader.denials(&catalog, &EntryId::Provider(version.clone())).await?)
    }

    /// A mirror need not have signatures, so any cached verdict is at least as good.
    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}

/// How to find packages without a catalog.
#[derive(Debug)]
pub(crate) enum UncatalogedLookup {
    /// Ask this source even for providers that have a catalog, since the tools can add packages to
    /// a directory.
    Always(Box<dyn PackageSource>),
    /// Ask this source only for providers whose catalog has no packages or shows traces of another
    /// program. That saves requests.
    IfShared(Box<dyn PackageSource>),
}

impl UncatalogedLookup {
    /// The source to ask besides `catalog`.
    pub(super) fn source(&self, catalog: &Catalog) -> Option<&dyn PackageSource> {
        match self {
            Self::Always(source) => Some(&**source),
            Self::IfShared(source) => (catalog.has_only_denials()
                || catalog.releases().any(is_adopted))
            .then_some(&**source),
        }
    }
}

/// Guesses from its packages whether a release was adopted, because the catalog that clients get
/// does not record that.
fn is_adopted(release: &ProviderRelease) -> bool {
    !release.external.is_empty()
        || release.packages.values().any(|package| package.verdict == Verdict::Unauthenticated)
}

type Archives = BTreeMap<(Version, Platform), PackageFile>;

/// The archives in a listing of a provider's directory, for a filesystem mirror that was copied to
/// a bucket.
#[derive(Debug)]
pub(crate) struct ListedArchives {
    reader: Arc<MirrorReader>,
    archives: SingleFlightCache<ProviderAddr, Archives>,
}

impl ListedArchives {
    pub(crate) fn new(reader: Arc<MirrorReader>) -> Self {
        Self { reader, archives: SingleFlightCache::default() }
    }

    async fn archives(&self, addr: &ProviderAddr) -> Result<Arc<Archives>, SourceError> {
        self.archives.get_or_try_init(addr.clone(), || self.list(addr)).await
    }

    async fn list(&self, addr: &ProviderAddr) -> Result<Archives, SourceError> {
        let bucket = self.reader.mirror().await?;
        let Some(mirror) = bucket.storage.map(Mirror::new) else { return Ok(Archives::new()) };
        let dir = CatalogId::Provider(addr.clone()).package_dir();

        let mut archives = Archives::new();
        for package in mirror.find_by_path(addr, &dir).await? {
            if package.layout == Layout::Packed {
                let file = PackageFile::unread(&package.id, package.path.clone(), package.size());
                archives.insert((package.id.version, package.id.platform), file);
            }
        }

        Ok(archives)
    }
}

#[async_trait]
impl PackageSource for ListedArchives {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let archives = self.archives(addr).await?;
        if archives.is_empty() {
            return Err(SourceError::NotFound(self.reader.lacks(addr, None)));
        }

        Ok(Arc::new(archives.keys().cloned().collect()))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let archives = self.archives(&id.addr).await?;
        let Some(file) = archives.get(&(id.version.clone(), id.platform.clone())).cloned() else {
            let has_version = archives.keys().any(|(version, _)| *version == id.version);
            return Err(SourceError::not_mirrored(id, &self.reader.location, has_version));
        };

        let mirror = self.reader.mirror().await?;
        let size = Some(file.size);
        let location = PackageLocation::Stored(Arc::new(MirroredArchive { mirror, file }));
        Ok(PackageMeta { size, ..PackageMeta::without_checksums(id.clone(), location) })
    }

    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}
