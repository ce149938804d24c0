//! Installs one package into a directory: obtains, unpacks and places it, and compares it with the
//! lock file.

use std::path::PathBuf;
use std::sync::Arc;

use crate::disk::TempFile;
use crate::document::{PackageId, Published, Verdict};
use crate::hash::PackageHash;
use crate::ops::blocking::{on_blocking_pool, prove};
use crate::ops::install::plugin_cache;
use crate::ops::packages::cached::usable;
use crate::ops::packages::obtain::{Obtained, Obtainer};
use crate::ops::packages::pipeline::Slot;
use crate::ops::packages::prior::Prior;
use crate::ops::{PackageFailure, Stage};
use crate::package::{UnpackedPackage, VerifiedPackage};
use crate::source::{Owner, PackageLocation, PackageMeta};
use crate::store::{CacheEntry, CacheError, InstallStore, InstalledPackage, PluginCache};

/// Installs packages into one directory.
pub(in crate::ops) struct Installer<'a> {
    pub(in crate::ops) obtainer: Obtainer<'a>,
    pub(in crate::ops) store: &'a InstallStore,
    /// Where the packages themselves are stored, if the user shares them between root modules.
    pub(in crate::ops) plugin_cache: Option<&'a PluginCache>,
}

/// An installed package.
pub(in crate::ops) struct Placed {
    pub(in crate::ops) verdict: Verdict,
    /// The size of its archive, if there was one.
    pub(in crate::ops) size: Option<u64>,
    /// The known hashes of its archive.
    pub(in crate::ops) archive_hashes: Vec<PackageHash>,
    /// The hashes that were published with it.
    pub(in crate::ops) published: Published,
    pub(in crate::ops) h1: PackageHash,
}

/// What is known about a package before it is installed.
pub(in crate::ops) struct Order {
    pub(in crate::ops) id: PackageId,
    /// `None` if the source was not asked, because the cache may know enough.
    pub(in crate::ops) meta: Option<PackageMeta>,
}

impl Installer<'_> {
    /// Collects what is needed to install package `id`. The source is not asked if the cache may
    /// have the package and a locked hash can prove it.
    pub(in crate::ops) async fn prepare(
        &self,
        id: PackageId,
        prior: Prior<'_>,
    ) -> Result<Order, PackageFailure> {
        if !self.obtainer.candidates(&id, prior).await?.is_empty() {
            return Ok(Order { id, meta: None });
        }
        let meta = Some(self.obtainer.source.package_meta(&id).await?);
        Ok(Order { id, meta })
    }

    /// Installs a package, replacing what is in its place. Makes no request if the cache has the
    /// package and a locked hash proves it.
    pub(in crate::ops) async fn install(
        &self,
        order: Order,
        prior: Prior<'_>,
        slot: &Slot,
    ) -> Result<Placed, PackageFailure> {
        let recalled = match order.meta {
            Some(_) => None,
            None => self.obtainer.recalled(&order.id, prior).await?,
        };
        if let Some(obtained) = recalled {
            return self.place(obtained, prior).await;
        }
        let meta = match order.meta {
            Some(meta) => meta,
            None => self.obtainer.source.package_meta(&order.id).await?,
        };
        if let PackageLocation::Directory(dir) = meta.location.clone() {
            return self.place_unpacked(meta, dir, prior).await;
        }
        let target = self.store.dir(&meta.id);
        let obtained = self.obtainer.obtain(&meta, &target, slot).await?;
        self.place(obtained, prior).await
    }

    /// Installs package `id` without any request, if the cache has it and a locked hash proves it.
    pub(in crate::ops) async fn install_recalled(
        &self,
        id: &PackageId,
        prior: Prior<'_>,
    ) -> Result<Option<Placed>, PackageFailure> {
        match self.obtainer.recalled(id, prior).await? {
            Some(obtained) => self.place(obtained, prior).await.map(Some),
            None => Ok(None),
        }
    }

    async fn place(&self, obtained: Obtained, prior: Prior<'_>) -> Result<Placed, PackageFailure> {
        let reporter = self.obtainer.fetcher.reporter;
        reporter.stage(obtained.package.id(), Stage::Unpacking);
        let store = self.store.clone();
        let shared = self.plugin_cache.filter(|_| obtained.owner == Owner::Chosen);
        let published = obtained.published.clone();
        let (package, staged, trouble) = prove(move || stage(&store, obtained)).await?;
        if let Some(trouble) = trouble {
            usable::<()>(Err(trouble))?;
        }
        prior.check(
            package.matches_any(prior.locked().unwrap_or_default())?,
            &package.hashes(),
            &staged,
        )?;
        let h1 = staged.h1().clone();
        let id = package.id();
        plugin_cache::place(shared, self.store, id, staged, self.obtainer.fetcher).await?;
        let published = self.obtainer.fetcher.lockable(id, published);
        Ok(Placed {
            verdict: package.verdict().clone(),
            size: Some(package.size()),
            archive_hashes: package.hashes(),
            published,
            h1,
        })
    }

    /// Installs a package that a filesystem mirror has unpacked.
    async fn place_unpacked(
        &self,
        meta: PackageMeta,
        dir: PathBuf,
        prior: Prior<'_>,
    ) -> Result<Placed, PackageFailure> {
        let published = meta.published();
        let (id, store) = (meta.id, self.store.clone());
        let package = on_blocking_pool(move || UnpackedPackage::examine(id, dir)).await;
        let package = package.map_err(PackageFailure::Unpacked)?;
        let (package, staged) = on_blocking_pool(move || {
            let staged = store.stage_unpacked(&package);
            staged.map(|staged| (package, staged))
        })
        .await?;
        let h1 = package.h1().clone();
        let found = package.matches_any(prior.locked().unwrap_or_default());
        prior.check(found, std::slice::from_ref(&h1), &staged)?;
        on_blocking_pool(move || staged.place()).await?;
        Ok(Placed {
            verdict: Verdict::Unauthenticated,
            size: None,
            archive_hashes: Vec::new(),
            published,
            h1,
        })
    }
}

/// Adds the package to the cache, if there is one, and stages it from there. If the cache's disk
/// fails, this stages the package from the archive and also returns the error.
fn stage(
    store: &InstallStore,
    obtained: Obtained,
) -> Result<(VerifiedPackage, InstalledPackage, Option<CacheError>), CacheError> {
    let mut file = obtained.file;
    let staged = match &obtained.entry {
        None => store.stage(&obtained.package).map(|staged| (staged, None)),
        Some(entry) => {
            let (package, published) = (&obtained.package, &obtained.published);
            stage_by_cache(store, entry, package, published, &mut file)
        }
    };
    // In any case: what the cache did not take is no longer needed.
    if let Some(file) = file {
        file.discard();
    }
    let (staged, trouble) = staged?;
    Ok((obtained.package, staged, trouble))
}

fn stage_by_cache(
    store: &InstallStore,
    entry: &Arc<CacheEntry>,
    package: &VerifiedPackage,
    published: &Published,
    file: &mut Option<TempFile>,
) -> Result<(InstalledPackage, Option<CacheError>), CacheError> {
    let had_file = file.is_some();
    match entry.put(package, published, file) {
        Ok(cached) => Ok((store.stage_cached(package, cached, Arc::clone(entry))?, None)),
        Err(error) if error.is_about_disk() && had_file == file.is_some() => {
            Ok((store.stage(package)?, Some(error)))
        }
        Err(error) => Err(error),
    }
}
