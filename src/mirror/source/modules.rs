//! The modules of a mirror, in place of their registries and servers.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::OnceCell;

use provender_foundation::address::{ModuleAddr, PackageSubdir, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{
    CatalogSource, MirroredRelease, ModuleDownload, ModuleDownloadError, ModuleDownloader,
    ModuleMirror, TagStatuses,
};
use provender_packages::provider::attribute_to_mirror;
use provender_protocols::git::{GitSource, LockedCommit, Refs, TagDates, source_errors};
use provender_protocols::registry::{AvailableModuleVersions, SpecifiedModule};
use provender_settings::BlockedRelease;

use crate::backend::PullTarget;
use crate::catalog::{ModulePackage, archive_id, source_id};
use crate::modules::{MirrorModuleReader, unpack_package};
use crate::policy::{has_status, stored_denial};
use crate::source::reader::MirrorReader;
use crate::{Catalog, CatalogId, Entry, EntryContents, EntryId, PackageFile};

/// Reads registry modules, repositories and archives from the catalogs of a mirror.
#[derive(Debug)]
pub(crate) struct MirrorModules {
    pub(super) reader: Arc<MirrorReader>,
    /// Keeps the private copies of repositories until the run ends.
    sources: OnceCell<MirrorModuleReader>,
}

impl MirrorModules {
    pub(crate) fn new(reader: Arc<MirrorReader>) -> Self {
        Self { reader, sources: OnceCell::new() }
    }

    pub(super) async fn sources(
        &self,
        downloader: &ModuleDownloader,
    ) -> Result<&MirrorModuleReader, Diagnostic> {
        let mirror = self.reader.mirror().await?;
        Ok(self
            .sources
            .get_or_init(async || MirrorModuleReader::new(mirror, downloader.clone()))
            .await)
    }

    /// Fails with kind `NotFound` if the mirror does not have the module.
    fn require_module(&self, addr: &ModuleAddr, catalog: &Catalog) -> Result<(), Diagnostic> {
        if catalog.is_empty() {
            let location = &self.reader.location;
            let error = ErrorKind::NotFound
                .error(format!("the mirror `{location}` does not have `{addr}`"));
            return Err(attribute_to_mirror(error, location, addr, ""));
        }
        Ok(())
    }

    /// The package of a listed version, and its file.
    pub(super) async fn package(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(ModulePackage, PackageFile), Diagnostic> {
        let catalog = CatalogId::Module(addr.clone());
        let id = EntryId::Module(version.normalized());
        let target = PullTarget::Module(addr.clone(), version.clone());
        let is_listed = |catalog: &Catalog| catalog.is_listed(&id);
        let catalog = self.reader.catalog_with(&catalog, &target, is_listed).await?;

        if let Some(error) = catalog.get(&id).and_then(|entry| self.unlisted(addr, version, entry))
        {
            return Err(error);
        }

        let (package, file) = catalog.module_package(&id).ok_or_else(|| {
            let location = &self.reader.location;
            let error = ErrorKind::NotFound
                .error(format!("the mirror `{location}` does not have `{addr}` {version}"));
            attribute_to_mirror(error, location, addr, &version.to_string())
        })?;
        Ok((package.clone(), file))
    }

    /// The error for a version that is not listed; `None` if it is listed.
    fn unlisted(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        entry: &Entry,
    ) -> Option<Diagnostic> {
        (!entry.status().is_listed()).then(|| self.reader.unlisted(addr, version, entry.status()))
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
            Some((release.version.clone(), self.unlisted(addr, &release.version, entry)))
        };

        let catalog = self.reader.catalog(&CatalogId::Module(addr.clone())).await?;
        let pullable = self.reader.pullable_versions(&catalog.id, AvailableModuleVersions::parse);
        let pullable = pullable.await?.flatten().unwrap_or_default();
        pullable.report_warnings(addr);

        if pullable.versions.is_empty() {
            self.require_module(addr, &catalog)?;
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

    async fn denial(
        &self,
        source: CatalogSource<'_>,
        release: &Release,
    ) -> Result<Option<Box<BlockedRelease>>, Diagnostic> {
        let catalog = self.reader.catalog(&catalog_id(source)?).await?;
        let stored = stored_denial(&catalog, release);
        if stored.is_some() || has_status(&catalog, release) {
            return Ok(stored);
        }

        Ok(self.reader.rules().await?.all().find_map(|list| list.mirror_denial(release)))
    }

    async fn denies_tags(&self, source: CatalogSource<'_>) -> Result<bool, Diagnostic> {
        let catalog = self.reader.catalog(&catalog_id(source)?).await?;
        if let (None, CatalogSource::Repository(source)) = (catalog.get(&EntryId::Source), source) {
            let any = Release::repository(&source.url);
            return Ok(self.reader.rules().await?.all().any(|list| list.depends_on_tags(&any)));
        }

        Ok(!catalog.tag_statuses().denied.is_empty())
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
