//! The modules of a mirror, in place of their registries and servers, or as they are stored for a program
//! that downloads them itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::{OnceCell, OwnedMutexGuard};

use provender_foundation::address::{ModuleAddr, PackageSubdir};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, MirrorLocation, RunContext};
use provender_packages::gate::MirrorDenials;
use provender_packages::module::{
    CatalogSource, MirroredRelease, ModuleDownload, ModuleDownloadError, ModuleDownloader,
    ModuleMirror, ModuleResolver, TagStatuses,
};
use provender_protocols::git::{GitSource, LockedCommit, Refs, TagDates, source_errors};
use provender_protocols::registry::{AvailableModuleVersions, SpecifiedModule};

use crate::backend::{LocalCopy, PullTarget};
use crate::catalog::{ModulePackage, archive_id, source_id};
use crate::git::RepositoryCopy;
use crate::modules::{MirrorModuleReader, unpack_package};
use crate::source::reader::MirrorReader;
use crate::{Catalog, CatalogId, Entry, EntryContents, EntryId, OpenMirrors, PackageFile};

/// Reads registry modules, repositories and archives from the catalogs of a mirror.
#[derive(Debug)]
pub(crate) struct MirrorModules {
    reader: Arc<MirrorReader>,
    /// Keeps the private copies of repositories until the run ends.
    sources: OnceCell<MirrorModuleReader>,
}

impl MirrorModules {
    pub(crate) fn new(reader: Arc<MirrorReader>) -> Self {
        Self { reader, sources: OnceCell::new() }
    }

    async fn sources(
        &self,
        downloader: &ModuleDownloader,
    ) -> Result<&MirrorModuleReader, Diagnostic> {
        let mirror = self.reader.mirror().await?;
        let create = async || MirrorModuleReader::new(mirror, downloader.clone());
        Ok(self.sources.get_or_init(create).await)
    }

    /// The package of a listed version, and its file.
    async fn package(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(ModulePackage, PackageFile), Diagnostic> {
        let catalog = CatalogId::Module(addr.clone());
        let id = EntryId::Module(version.normalized());
        let target = PullTarget::Module(addr.clone(), version.clone());
        let is_listed = |catalog: &Catalog| catalog.is_listed(&id);
        let catalog = self.reader.catalog_with(&catalog, &target, is_listed).await?;

        if let Some(entry) = catalog.get(&id).filter(|entry| !entry.status().is_listed()) {
            return Err(self.reader.unlisted(addr, version, entry.status()));
        }

        let stored = catalog.module_package(&id);
        let (package, file) = stored.ok_or_else(|| self.reader.lacks(addr, Some(version)))?;
        Ok((package.clone(), file))
    }
}

fn catalog_id(source: CatalogSource<'_>) -> Result<CatalogId, Diagnostic> {
    Ok(match source {
        CatalogSource::Registry(addr) => CatalogId::Module(addr.clone()),
        CatalogSource::Repository(source) => source_id(source)?.0,
        CatalogSource::Archive(source) => archive_id(source).ok_or_else(source_errors::bad_url)?,
    })
}

#[async_trait]
impl ModuleMirror for MirrorModules {
    fn location(&self) -> &str {
        &self.reader.location
    }

    async fn has_catalog(
        &self,
        source: CatalogSource<'_>,
        downloader: &ModuleDownloader,
    ) -> Result<bool, Diagnostic> {
        let id = catalog_id(source)?;
        Ok(match source {
            CatalogSource::Registry(_) => {
                let pullable = self.reader.pullable_versions(&id, AvailableModuleVersions::parse);
                !self.reader.catalog(&id).await?.is_empty() || pullable.await?.is_some()
            }
            CatalogSource::Repository(source) => {
                !self.sources(downloader).await?.read_repository(&id, source).await?.is_empty()
            }
            CatalogSource::Archive(_) => !self.reader.catalog(&id).await?.is_empty(),
        })
    }

    async fn versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Vec<(ModuleVersion, Option<Diagnostic>)>, Diagnostic> {
        let version = |entry: &Entry| {
            let EntryContents::Module(release) = entry.contents() else { return None };
            let error = || self.reader.unlisted(addr, &release.version, entry.status());
            Some((release.version.clone(), (!entry.status().is_listed()).then(error)))
        };

        let catalog = self.reader.catalog(&CatalogId::Module(addr.clone())).await?;
        let pullable = self.reader.pullable_versions(&catalog.id, AvailableModuleVersions::parse);
        let pullable = pullable.await?.flatten().unwrap_or_default();
        pullable.report_warnings(addr);

        if pullable.versions.is_empty() && catalog.is_empty() {
            return Err(self.reader.lacks(addr, None));
        }

        let mut versions: BTreeMap<_, _> = catalog.entries().filter_map(version).collect();
        versions.extend(pullable.versions.into_iter().map(|version| (version, None)));

        let mut versions: Vec<_> = versions.into_iter().collect();
        versions.sort_by(|(one, _), (other, _)| catalog.cmp_list_order(one, other));
        Ok(versions)
    }

    async fn deprecations(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, String>, Diagnostic> {
        let catalog = self.reader.catalog(&CatalogId::Module(addr.clone())).await?;
        let pullable = self.reader.pullable_versions(&catalog.id, AvailableModuleVersions::parse);
        let mut deprecations = pullable.await?.flatten().unwrap_or_default().deprecations;

        for entry in catalog.entries() {
            if let (EntryId::Module(version), Some(reason)) =
                (entry.id(), entry.deprecation_reason())
            {
                deprecations.insert(version, reason);
            }
        }
        Ok(deprecations)
    }

    async fn stored_dates(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Timestamp>, Diagnostic> {
        let catalog = self.reader.catalog(&CatalogId::Module(addr.clone())).await?;
        let dates = catalog.entries().filter_map(|entry| {
            let EntryId::Module(version) = entry.id() else { return None };
            Some((version, entry.released()?))
        });
        Ok(dates.collect())
    }

    async fn denials(
        &self,
        source: CatalogSource<'_>,
        version: Option<&ModuleVersion>,
    ) -> Result<MirrorDenials, Diagnostic> {
        let entry =
            version.map_or(EntryId::Source, |version| EntryId::Module(version.normalized()));
        self.reader.denials(&catalog_id(source)?, &entry).await
    }

    async fn rules(&self) -> Result<MirrorDenials, Diagnostic> {
        let lists =
            self.reader.rules().await.as_ref().map_err(Clone::clone)?.lists_for_clients(false);
        Ok(MirrorDenials { lists, ..MirrorDenials::default() })
    }

    async fn has_ref(&self, source: &GitSource, downloader: &ModuleDownloader) -> bool {
        let open = async { self.sources(downloader).await?.open_repository(source).await };
        open.await.is_ok()
    }

    async fn release_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let entry = EntryId::Module(version.normalized());
        self.reader.release_date(CatalogId::Module(addr.clone()), entry).await
    }

    async fn refs(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<Refs, Diagnostic> {
        self.sources(downloader).await?.refs(source).await
    }

    async fn tag_statuses(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<TagStatuses, Diagnostic> {
        self.sources(downloader).await?.tag_statuses(source).await
    }

    async fn tag_dates(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<TagDates, Diagnostic> {
        self.sources(downloader).await?.tag_dates(source).await
    }

    async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(MirroredRelease, PackageSubdir), ModuleDownloadError> {
        let (ModulePackage { sha256, subdir, .. }, _) = self.package(addr, version).await?;
        let release = MirroredRelease { addr: addr.clone(), version: version.clone(), sha256 };
        Ok((release, subdir.unwrap_or_default().parse()?))
    }

    async fn fetch_release(
        &self,
        release: &MirroredRelease,
        downloader: &ModuleDownloader,
        dest: &ConfinedPath,
    ) -> Result<PackageIdentity, ModuleDownloadError> {
        let (package, file) = self.package(&release.addr, &release.version).await?;
        unpack_package(&self.reader.mirror().await?, &file, None, dest, downloader).await?;
        Ok(package.identity())
    }

    async fn fetch_source(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        downloader: &ModuleDownloader,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        Ok(self.sources(downloader).await?.fetch_remote(module, locked, dest).await?)
    }
}

/// Reads any kind of mirror as `install` does, with the same errors. Each repository is copied once.
pub struct MirrorDownloads {
    modules: Arc<MirrorModules>,
    /// Has this mirror, and the clients for the origins.
    pub resolver: ModuleResolver,
}

impl MirrorDownloads {
    /// Reads the mirror at `location` with the settings of `context`. Makes no request yet.
    ///
    /// Fails like [`RunContext::package_sources`].
    pub fn new(context: &RunContext<'_>, location: &MirrorLocation) -> Result<Self, Diagnostic> {
        let sources = context.package_sources(FetchRules::INSTALL)?;

        // The run does not share this connection, so its temporary files are deleted with `self`.
        let reader = OpenMirrors::default().reader(&sources, location);
        let modules = Arc::new(MirrorModules::new(reader));
        let resolver = context.module_resolver(&sources, Some(modules.clone()));
        Ok(Self { modules, resolver })
    }

    /// The versions and statuses of registry modules.
    pub fn modules(&self) -> &dyn ModuleMirror {
        &*self.modules
    }

    /// The zip archive of a version, compared with its digest.
    ///
    /// Fails with kind `NotFound` if the mirror does not list it, and with `Verification` if it is
    /// damaged.
    pub async fn archive(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<LocalCopy, Diagnostic> {
        let (_, file) = self.modules.package(addr, version).await?;
        self.modules.reader.mirror().await?.fetch_verified(&file).await
    }

    /// The catalog of a repository, and the locked slot that has its copy.
    ///
    /// Fails like [`Self::archive`], and if the mirror lacks or denies the ref of `source`.
    pub async fn repository(
        &self,
        source: &GitSource,
    ) -> Result<(Arc<Catalog>, OwnedMutexGuard<Option<RepositoryCopy>>), Diagnostic> {
        self.modules.sources(&self.resolver.downloader).await?.open_repository(source).await
    }
}
