//! Obtains a package and verifies it: from the package cache, or downloaded into the cache or to a
//! path that the caller chooses.

use std::sync::Arc;

use crate::disk::{self, RootedPath, TempFile};
use crate::document::{PackageId, Published, Voucher};
use crate::hash::Sha256Digest;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::cached::{locked_entry, usable, warn};
use crate::ops::packages::fetch::{Fetched, new_file};
use crate::ops::packages::pipeline::Slot;
use crate::ops::packages::prior::Prior;
use crate::ops::{Fetcher, PackageFailure};
use crate::package::VerifiedPackage;
use crate::source::{Owner, PackageLocation, PackageMeta, Source};
use crate::store::{CacheEntry, CacheError, PackageCache};

#[derive(Clone, Copy)]
pub(in crate::ops) struct Obtainer<'a> {
    pub(in crate::ops) source: &'a dyn Source,
    pub(in crate::ops) fetcher: &'a Fetcher<'a>,
    pub(in crate::ops) contents: Contents,
}

/// A verified package and the location of its bytes.
pub(in crate::ops) struct Obtained {
    pub(in crate::ops) package: VerifiedPackage,
    pub(in crate::ops) published: Published,
    /// Unless the archive was in the cache already. Removed if the cache does not take it.
    pub(in crate::ops) file: Option<TempFile>,
    /// `None` if the cache is not used.
    pub(in crate::ops) entry: Option<Arc<CacheEntry>>,
    pub(in crate::ops) owner: Owner,
}

impl Obtained {
    fn fetched(meta: &PackageMeta, fetched: Fetched, entry: Option<Arc<CacheEntry>>) -> Self {
        Self {
            package: fetched.package,
            published: meta.published(),
            file: Some(fetched.file),
            entry,
            owner: meta.owner,
        }
    }
}

impl Obtainer<'_> {
    /// Archives in the cache that may be the package. There are none without locked hashes that
    /// could prove one.
    pub(in crate::ops) async fn candidates(
        &self,
        id: &PackageId,
        prior: Prior<'_>,
    ) -> Result<Vec<Sha256Digest>, PackageFailure> {
        let (Some(cache), Some(_)) = (self.fetcher.cache, prior.locked()) else {
            return Ok(Vec::new());
        };
        if cache.is_shared() {
            return Ok(Vec::new());
        }
        let (ask, id) = (cache.clone(), id.clone());
        let candidates = on_blocking_pool(move || ask.candidates(&id)).await;
        Ok(usable(candidates)?.unwrap_or_default())
    }

    /// The package from the cache, if the hashes in the lock file prove it.
    pub(in crate::ops) async fn recalled(
        &self,
        id: &PackageId,
        prior: Prior<'_>,
    ) -> Result<Option<Obtained>, PackageFailure> {
        let (Some(cache), Some(locked)) = (self.fetcher.cache, prior.locked()) else {
            return Ok(None);
        };
        let candidates = self.candidates(id, prior).await?;
        // The source then says why it does not offer the version.
        let is_denied = !candidates.is_empty()
            && matches!(self.source.denial(&id.addr, &id.version).await, Ok(Some(_)));
        for digest in candidates.into_iter().filter(|_| !is_denied) {
            let entry = locked_entry(cache, digest, id, self.fetcher.reporter).await?;
            let Some(entry) = entry else { continue };
            let (id, locked, ask) = (id.clone(), locked.to_vec(), Arc::clone(&entry));
            let recalled = on_blocking_pool(move || ask.recall(&id, &locked)).await;
            let recalled = usable(recalled)?.flatten();
            let may_be = |(package, published): &(VerifiedPackage, Published)| {
                self.may_be_remembered(package, &published.voucher)
            };
            if let Some((package, published)) = recalled.filter(may_be) {
                return Ok(Some(Obtained {
                    package,
                    published,
                    file: None,
                    entry: Some(entry),
                    owner: Owner::Chosen,
                }));
            }
        }
        Ok(None)
    }

    fn may_be_remembered(&self, package: &VerifiedPackage, voucher: &Voucher) -> bool {
        let (id, verdict) = (package.id(), package.verdict());
        self.fetcher.accepts(verdict) && self.source.could_prove(id, verdict, voucher)
    }

    /// Obtains the announced package from the cache or by download, and verifies it against what
    /// the source says. Without a usable cache, and for packages from the repository, the file is a
    /// temporary one beside `target`.
    pub(in crate::ops) async fn obtain(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
        slot: &Slot,
    ) -> Result<Obtained, PackageFailure> {
        let reporter = self.fetcher.reporter;
        let cache = self.fetcher.cache;
        let Some(cache) = cache.filter(|_| meta.owner == Owner::Chosen) else {
            return self.fetch_beside(meta, target, slot).await;
        };
        if cache.is_shared() {
            return self.obtain_apart(meta, target, cache, slot).await;
        }
        let Some(digest) = likely_digest(meta).await? else {
            return self.fetch_into_cache(meta, target, cache, None, slot).await;
        };
        let Some(entry) = locked_entry(cache, digest, &meta.id, reporter).await? else {
            return self.fetch_beside(meta, target, slot).await;
        };
        let ask = Arc::clone(&entry);
        let archive = on_blocking_pool(move || ask.archive()).await;
        match usable(archive)? {
            Some(Some(archive)) => {
                let package = archive.authenticate(&meta.id, meta.expectation())?;
                self.fetcher.require(&package)?;
                Ok(Obtained {
                    package,
                    published: meta.published(),
                    file: None,
                    entry: Some(entry),
                    owner: meta.owner,
                })
            }
            Some(None) => self.fetch_into_cache(meta, target, cache, Some(entry), slot).await,
            None => self.fetch_beside(meta, target, slot).await,
        }
    }

    /// Obtains a package if the cache is shared: cached files are copied out and hashed
    /// before use, and the cache gets a copy of what it lacks.
    async fn obtain_apart(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
        cache: &PackageCache,
        slot: &Slot,
    ) -> Result<Obtained, PackageFailure> {
        let part = new_file(meta, target)?;
        let fetched = self.fetcher.fetch(meta, target, part, slot, self.contents).await?;
        let (cache, digest) = (cache.clone(), fetched.package.digest());
        let archive = fetched.package.path().to_owned();
        let lent = on_blocking_pool(move || cache.lend(digest, &archive)).await;
        usable(lent)?;
        Ok(Obtained::fetched(meta, fetched, None))
    }

    /// Downloads the package into the cache, or beside `target` if the cache's disk fails.
    async fn fetch_into_cache(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
        cache: &PackageCache,
        entry: Option<Arc<CacheEntry>>,
        slot: &Slot,
    ) -> Result<Obtained, PackageFailure> {
        let reporter = self.fetcher.reporter;
        let file = new_file(meta, &cache.new_archive()).map_err(CacheError::from);
        let Some(file) = usable(file)? else {
            return self.fetch_beside(meta, target, slot).await;
        };
        match self.fetcher.fetch_into(meta, file, slot, self.contents).await {
            Ok(fetched) => {
                let entry = self.entry_of(cache, entry, &fetched.package).await?;
                Ok(Obtained::fetched(meta, fetched, entry))
            }
            Err(failure) if failure.is_about_disk() => {
                warn("package cache", &failure);
                reporter.restarted(&meta.id);
                self.fetch_beside(meta, target, slot).await
            }
            Err(failure) => Err(failure),
        }
    }

    /// The cache entry for a downloaded package. Its digest may have been unknown, or differ from
    /// the likely one: a mirror may list a wrong `zh:` beside a correct `h1:`.
    async fn entry_of(
        &self,
        cache: &PackageCache,
        likely: Option<Arc<CacheEntry>>,
        package: &VerifiedPackage,
    ) -> Result<Option<Arc<CacheEntry>>, PackageFailure> {
        let (digest, id) = (package.digest(), package.id());
        let likely = likely.filter(|entry| entry.digest() == digest);
        match likely {
            Some(entry) => Ok(Some(entry)),
            None => Ok(locked_entry(cache, digest, id, self.fetcher.reporter).await?),
        }
    }

    async fn fetch_beside(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
        slot: &Slot,
    ) -> Result<Obtained, PackageFailure> {
        let file = new_file(meta, target)?;
        let fetched = self.fetcher.fetch_into(meta, file, slot, self.contents).await?;
        Ok(Obtained::fetched(meta, fetched, None))
    }
}

/// The digest that the archive probably has, to find it in the cache: the announced one, or that of
/// a local file. It proves nothing.
async fn likely_digest(meta: &PackageMeta) -> Result<Option<Sha256Digest>, PackageFailure> {
    let local = match &meta.location {
        PackageLocation::Archive(file) => file.on_disk(),
        PackageLocation::Url(_) | PackageLocation::Directory(_) => None,
    };
    match local {
        Some(path) => Ok(Some(on_blocking_pool(move || disk::sha256(&path)).await?)),
        None => Ok(meta.announced()),
    }
}
