//! Obtains a package and verifies it: from the package cache, or downloaded into the cache or to a
//! path that the caller chooses. If the cache cannot be read or written, it continues without it.

use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Classify, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;

use crate::cache::{CacheEntry, CacheError, NeededContent, PackageCache};
use crate::gate::{Admitted, Purpose, admit_provider};
use crate::provider::PolicySource;
use crate::provider::error::PackageError;
use crate::provider::fetch::downloader::{
    ProviderDownloader, VerifiedDownload, lock_entry, open_download_file, tolerate_cache_error,
    warn_cache_unusable,
};
use crate::provider::fetch::scheduler::WorkerSlot;
use crate::provider::fetch::streaming_unpack::UnpackMode;
use crate::provider::locked_hashes::LockedHashes;
use crate::provider::source::{
    PackageLocation, PackageMeta, PackageSource, SourceError, SourceTrust, Supplier,
};
use crate::provider::verify::{PublishedHashes, TrustSource, VerifiedPackage};

/// Gets verified packages of one source, from the package cache if possible.
///
/// Commands build a fetcher from their `Clients`. [`Self::lookup`] finds a locked package in the
/// cache, and [`Self::fetch`] obtains the package that the source has announced. Each result
/// holds a `VerifiedPackage`. If the cache's disk fails, the fetcher continues without the cache.
#[derive(Clone, Copy)]
pub struct CachedProviderFetcher<'a> {
    pub source: &'a PolicySource,
    pub downloader: &'a ProviderDownloader<'a>,
}

/// A verified package and the location of its bytes.
pub struct FetchedProviderPackage {
    pub package: Arc<VerifiedPackage>,
    /// The hashes that the `supplier` has for the package and its release.
    pub published: PublishedHashes,
    pub supplier: Supplier,
    /// The download; `None` if the archive was already cached. Removed unless the cache takes it.
    pub file: Option<TempFile>,
    /// The package's locked cache entry; `None` if the cache is not used.
    pub entry: Option<Arc<CacheEntry>>,
}

impl FetchedProviderPackage {
    fn from_download(
        meta: &PackageMeta,
        download: VerifiedDownload,
        entry: Option<Arc<CacheEntry>>,
    ) -> Self {
        Self {
            package: Arc::new(download.package),
            published: meta.published_hashes(),
            supplier: meta.supplier(),
            file: Some(download.file),
            entry,
        }
    }

    /// Adds the archive to the cache without unpacking it. Does nothing if the package has no cache
    /// entry. Blocks the thread.
    ///
    /// Fails if the archive is not a valid package, or the entry cannot be written.
    pub fn keep_archive(mut self, needed: NeededContent) -> Result<(), CacheError> {
        let Some(entry) = &self.entry else { return Ok(()) };
        entry.insert_archive(&self.package, &self.published, &mut self.file, needed)
    }
}

/// Deletes a download that the cache has not taken. Only partial downloads are kept for the next
/// run.
impl Drop for FetchedProviderPackage {
    fn drop(&mut self) {
        if let Some(file) = self.file.take() {
            file.discard();
        }
    }
}

impl CachedProviderFetcher<'_> {
    /// The package cache, which resolves `localterraform.com` as the source does.
    pub fn cache(&self) -> Option<PackageCache> {
        Some(self.downloader.cache?.with_backend_host(self.source.policy().backend_host()))
    }

    /// The digests of the cache entries that may have the `needed` content of package `id`. Empty
    /// if the package is not locked, or the cache is untrusted.
    ///
    /// Fails if the cache reports an error that is not about the disk. A disk error counts as a
    /// cache miss.
    pub async fn cached_digests(
        &self,
        id: &PackageId,
        locked_hashes: LockedHashes<'_>,
        needed: NeededContent,
    ) -> Result<Vec<Sha256Digest>, PackageError> {
        let (Some(cache), Some(_)) = (self.cache(), locked_hashes.hashes()) else {
            return Ok(Vec::new());
        };
        if cache.is_untrusted() {
            return Ok(Vec::new());
        }

        let id = id.clone();
        let candidates = run_blocking(move || {
            let mut digests = cache.archive_digests(&id)?;
            digests.retain(|digest| needed == NeededContent::Hashes || cache.has_files(*digest));
            Ok(digests)
        })
        .await;
        Ok(tolerate_cache_error(candidates)?.unwrap_or_default())
    }

    /// The package from the cache, if it matches a locked hash and the source accepts its cached
    /// verdict.
    ///
    /// Fails if the cache reports an error that is not about the disk. A disk error counts as a
    /// cache miss.
    pub async fn lookup(
        &self,
        id: &PackageId,
        locked_hashes: LockedHashes<'_>,
        needed: NeededContent,
    ) -> Result<Option<FetchedProviderPackage>, PackageError> {
        let (Some(cache), Some(locked)) = (self.cache(), locked_hashes.hashes()) else {
            return Ok(None);
        };

        let candidates = self.cached_digests(id, locked_hashes, needed).await?;
        // Without the mirror's denials, the package has to come from the mirror.
        if !candidates.is_empty() {
            match self.admit(id, Purpose::Keep).await {
                Err(error) if error.kind() == ErrorKind::Denied => return Err(error),
                Err(_) => return Ok(None),
                Ok(_) => {}
            }
        }

        for digest in candidates {
            let entry = lock_entry(&cache, digest, id, self.downloader.reporter).await?;
            let Some(entry) = entry else { continue };

            let id = id.clone();
            let hashes = locked.to_vec();
            let handle = Arc::clone(&entry);
            let cached = run_blocking(move || handle.lookup(&id, &hashes, needed)).await;
            let cached = tolerate_cache_error(cached)?.flatten();

            if let Some((package, published)) = cached
                && self.accepts_cached(&package, &published.trust_source)
            {
                return Ok(Some(FetchedProviderPackage {
                    package: Arc::new(package),
                    published,
                    supplier: Supplier::Cache,
                    file: None,
                    entry: Some(entry),
                }));
            }
        }

        Ok(None)
    }

    /// Asks the gate about the release of package `id`. Fails if that is refused.
    pub async fn admit(
        &self,
        id: &PackageId,
        purpose: Purpose,
    ) -> Result<Admitted<PackageId>, PackageError> {
        let admission = admit_provider(self.source, &id.addr, &id.version, purpose).await;
        let admitted = admission.and_then(|admission| Ok(admission?));
        Ok(admitted.map_err(SourceError::Other)?.for_package(id.clone()))
    }

    fn accepts_cached(&self, package: &VerifiedPackage, trust_source: &TrustSource) -> bool {
        let verdict = package.verdict();
        self.downloader.accepts(verdict)
            && self.source.accepts_cached_verdict(package.id(), verdict, trust_source)
    }

    /// Obtains the announced package from the cache or by download, and verifies it against the
    /// source's checksums.
    ///
    /// The archive is in the cache if that is usable and trusted. Otherwise, and for packages from
    /// the repository, it is a temporary file beside `target`.
    ///
    /// Fails if the package cannot be downloaded or written, does not match its checksums, or
    /// violates the policy for signatures or expired keys.
    pub async fn fetch(
        &self,
        meta: &PackageMeta,
        target: &ConfinedPath,
        slot: &WorkerSlot,
        unpack_mode: UnpackMode,
        needed: NeededContent,
    ) -> Result<FetchedProviderPackage, PackageError> {
        let cache = if meta.trust == SourceTrust::Trusted { self.cache() } else { None };
        let (trusted, untrusted) = match cache.as_ref() {
            Some(cache) if cache.is_untrusted() => (None, Some(cache)),
            trusted => (trusted, None),
        };

        if let Some(cache) = trusted
            && let Some(acquired) =
                self.fetch_into_cache(meta, cache, slot, unpack_mode.clone(), needed).await?
        {
            return Ok(acquired);
        }

        let file = open_download_file(meta, target)?;
        let Some(untrusted) = untrusted else {
            let fetched = self.downloader.fetch_into(meta, file, slot, unpack_mode).await?;
            return Ok(FetchedProviderPackage::from_download(meta, fetched, None));
        };

        // An untrusted cache only saves downloads: its archives are copied out and hashed.
        let fetched = self.downloader.fetch(meta, target, file, slot, unpack_mode).await?;
        let acquired = FetchedProviderPackage::from_download(meta, fetched, None);
        if let Some(entry) = self.lock_entry_for(untrusted, None, &acquired.package).await? {
            let package = Arc::clone(&acquired.package);
            let published = acquired.published.clone();
            tolerate_cache_error(
                run_blocking(move || entry.insert_copy(&package, &published)).await,
            )?;
        }

        Ok(acquired)
    }

    /// Finds the package in `cache`, or downloads it there. `None` if the cache's disk fails.
    async fn fetch_into_cache(
        &self,
        meta: &PackageMeta,
        cache: &PackageCache,
        slot: &WorkerSlot,
        unpack_mode: UnpackMode,
        needed: NeededContent,
    ) -> Result<Option<FetchedProviderPackage>, PackageError> {
        let reporter = self.downloader.reporter;

        let mut entry = None;
        if let Some(digest) = expected_digest(meta).await? {
            entry = lock_entry(cache, digest, &meta.id, reporter).await?;
            let Some(handle) = entry.clone() else { return Ok(None) };
            let id = meta.id.clone();
            let archive =
                tolerate_cache_error(run_blocking(move || handle.find(&id, needed)).await)?;
            let Some(archive) = archive else { return Ok(None) };

            if let Some(archive) = archive {
                let package = archive.authenticate(&meta.id, meta.expectation())?;
                self.downloader.enforce_signature_policy(&package)?;
                let published = meta.published_hashes();
                return Ok(Some(FetchedProviderPackage {
                    package: Arc::new(package),
                    published,
                    supplier: meta.supplier(),
                    file: None,
                    entry,
                }));
            }
        }

        let file = open_download_file(meta, &cache.new_archive_path()).map_err(CacheError::from);
        let Some(file) = tolerate_cache_error(file)? else { return Ok(None) };

        match self.downloader.fetch_into(meta, file, slot, unpack_mode).await {
            Ok(fetched) => {
                let entry = self.lock_entry_for(cache, entry, &fetched.package).await?;
                Ok(Some(FetchedProviderPackage::from_download(meta, fetched, entry)))
            }
            Err(failure) if failure.is_disk_error() => {
                warn_cache_unusable("package cache", &failure);
                reporter.on_download_restart(&meta.id);
                Ok(None)
            }
            Err(failure) => Err(failure),
        }
    }

    /// The cache entry for a downloaded package. Its digest may have been unknown, or differ from
    /// the likely one: a mirror may list a wrong `zh:` beside a correct `h1:`.
    async fn lock_entry_for(
        &self,
        cache: &PackageCache,
        expected_entry: Option<Arc<CacheEntry>>,
        package: &VerifiedPackage,
    ) -> Result<Option<Arc<CacheEntry>>, PackageError> {
        let digest = package.digest();
        if let Some(entry) = expected_entry.filter(|entry| entry.digest == digest) {
            return Ok(Some(entry));
        }
        Ok(lock_entry(cache, digest, package.id(), self.downloader.reporter).await?)
    }
}

/// The digest that the archive probably has, to find it in the cache. A local file is hashed; for
/// other packages, this is the announced digest. It is only a lookup key.
async fn expected_digest(meta: &PackageMeta) -> Result<Option<Sha256Digest>, PackageError> {
    let PackageLocation::Archive(path) = meta.location.clone() else {
        return Ok(meta.announced_digest());
    };

    Ok(Some(run_blocking(move || fs::sha256_file(&path)).await?))
}
