//! Finds the location of a package, and fetches it from there without the cache (facts/modules 3.4).

use provender_foundation::address::{Getter, ModuleAddr, PackageSubdir};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::boxed;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{GitSource, LockedCommit};
use provender_protocols::registry::{ModuleLocation, SpecifiedModule};

use crate::module::download::{ModuleDownload, ModuleDownloadError};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::mirror::CatalogSource;
use crate::module::resolve::resolver::ModuleResolver;

/// The package of a version of a registry module.
#[derive(Debug)]
pub struct FetchedRelease {
    pub module: ModuleDownload,
    /// The registry's new location if the first URL was refused, as [`ModuleResolver::locate`]
    /// returns it.
    pub(crate) renewed: Option<(ModulePackageSource, PackageSubdir)>,
}

impl ModuleResolver {
    /// The location of a version's package, and the module's directory in it.
    ///
    /// Fails if the registry or mirror cannot be queried, does not have the version, or returns an
    /// invalid location.
    pub async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(ModulePackageSource, PackageSubdir), ModuleInstallError> {
        if let Some(mirror) = self.supplying_mirror(addr).await? {
            let (release, dir) = mirror.locate(addr, version).await?;
            return Ok((ModulePackageSource::Mirrored(release), dir));
        }

        let registry = self.registry.as_ref().ok_or(ModuleDownloadError::Offline)?;
        let location = registry.location(addr, version, self.tool()).await?;
        Ok(split_location(&location)?)
    }

    /// Like [`Self::fetch`], for the `origin` that [`Self::locate`] has returned for a version. If
    /// its URL is refused, asks the registry once more, because the URL may have expired.
    ///
    /// Fails like [`Self::fetch`], and if the registry gives no new URL for the same package.
    pub async fn fetch_release(
        &self,
        (addr, version): (&ModuleAddr, &ModuleVersion),
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<FetchedRelease, ModuleDownloadError> {
        let result = Box::pin(self.fetch_located(origin, locked, dir)).await;
        let (Err(ModuleDownloadError::UrlRefused(error)), Some(registry), None) =
            (&result, &self.registry, self.supplying_mirror(addr).await?)
        else {
            return Ok(FetchedRelease { module: result?, renewed: None });
        };

        tracing::info!("{error}; asking the registry for a new URL");
        let location = Box::pin(registry.renew_location(addr, version, self.tool())).await?;
        let (origin, subdir) = split_location(&location)?;

        let module = Box::pin(self.fetch_located(&origin, locked, dir)).await?;
        Ok(FetchedRelease { module, renewed: Some((origin, subdir)) })
    }

    /// Fetches a package into the empty directory `dir`. For a git branch, fetches the `locked`
    /// commit.
    ///
    /// Fails like `ModuleDownloader::fetch`, or if the mirror cannot supply the package.
    pub async fn fetch(
        &self,
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        if let ModulePackageSource::Source(module) = origin
            && let Some(mirror) = self.mirror_for(module)
            && !self.remote_falls_back(module).await?
        {
            return mirror.fetch_source(module, locked, &self.downloader, dir).await;
        }

        self.fetch_located(origin, locked, dir).await
    }

    /// Fetches from exactly `origin`. If a registry bypasses the mirror, so do its downloads.
    #[boxed]
    async fn fetch_located(
        &self,
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        match origin {
            ModulePackageSource::Source(module) => self.downloader.fetch(module, locked, dir).await,
            ModulePackageSource::Mirrored(release) => {
                let mirror = self.mirror.as_ref().ok_or(ModuleDownloadError::Offline)?;
                let identity = mirror.fetch_release(release, &self.downloader, dir).await?;
                Ok(ModuleDownload::Files(identity))
            }
            ModulePackageSource::Direct(archive) => {
                Ok(ModuleDownload::Files(self.downloader.fetch_direct(archive, dir).await?))
            }
            ModulePackageSource::Cached { .. } => Err(ModuleDownloadError::Offline),
        }
    }

    /// Like [`Self::falls_back`], for a repository or an archive.
    async fn remote_falls_back(&self, module: &SpecifiedModule) -> Result<bool, Diagnostic> {
        if module.module.getter() == Getter::Git {
            self.falls_back(CatalogSource::Repository(&GitSource::from_module(module)?)).await
        } else {
            self.falls_back(CatalogSource::Archive(&module.module)).await
        }
    }
}

/// The package at a location, and the module's directory in it.
fn split_location(
    location: &ModuleLocation,
) -> Result<(ModulePackageSource, PackageSubdir), ModuleDownloadError> {
    Ok(match location {
        ModuleLocation::Source(remote) => {
            (ModulePackageSource::Source(remote.without_subdir()), remote.module.subdir().parse()?)
        }
        ModuleLocation::Direct(archive) => {
            (ModulePackageSource::Direct(archive.clone()), PackageSubdir::root())
        }
    })
}
