//! Finds the hashes of a package for a lock file, with as few downloads as possible.

use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::fs::{ConfinedPath, TempDir};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::cache::NeededContent;
use provender_packages::provider::verify::{
    ContentHashes, PackageExpectation, PublishedHashes, UnpackedPackage,
};
use provender_packages::provider::{
    CachedProviderFetcher, FetchedProviderPackage, LocatedPackage, LockedHashes, PackageError,
    PackageLocation, PackageMeta, PackageSource, ProviderDownloader, UnpackMode, WorkerSlot,
    tolerate_cache_error,
};
use provender_packages::report::PackageStage;
use provender_protocols::signature::{GpgEnforcement, Verdict};

/// Gets the hashes of packages from the cache, from registry metadata or by download.
#[derive(Clone, Copy)]
pub struct PackageHasher<'a> {
    pub(crate) cached_fetcher: CachedProviderFetcher<'a>,
    /// Directory for packages that no cache stores.
    pub(crate) temp_dir: &'a Path,
    /// Whether the cache must hold the package's files afterwards, or only its hashes.
    pub(crate) needed: NeededContent,
}

/// The hashes that may be locked for a package.
pub(crate) struct HashedPackage {
    pub(crate) verdict: Verdict,
    /// The size of its archive, if known.
    pub(crate) size: Option<u64>,
    /// Hash of its directory.
    pub(crate) h1: PackageHash,
    /// The known hashes of its archive.
    pub(crate) archive: Vec<PackageHash>,
    /// The hashes that were published with it.
    pub(crate) published: PublishedHashes,
}

impl HashedPackage {
    /// The hashes of its archive and of its directory.
    pub(crate) fn hashes(&self) -> impl Iterator<Item = &PackageHash> {
        self.archive.iter().chain([&self.h1])
    }
}

/// The result of looking for a package's hashes without downloading it.
pub(crate) enum HashLookup {
    /// No download is needed.
    Known(HashedPackage),
    /// The package has to be downloaded.
    Unknown(PackageMeta),
}

impl<'a> PackageHasher<'a> {
    /// Creates a hasher whose downloads go to the cache, or else to `temp_dir`.
    pub fn new(
        source: &'a dyn PackageSource,
        downloader: &'a ProviderDownloader<'a>,
        temp_dir: &'a Path,
    ) -> Self {
        let cached_fetcher = CachedProviderFetcher { source, downloader };
        Self { cached_fetcher, temp_dir, needed: NeededContent::Hashes }
    }

    /// Takes the hashes from the cache, if a `locked` hash matches the cached package. Otherwise
    /// queries the source.
    pub(crate) async fn lookup(
        &self,
        tool: Tool,
        id: &PackageId,
        locked: &[PackageHash],
    ) -> Result<HashLookup, PackageError> {
        let meta = match self
            .cached_fetcher
            .locate(id, LockedHashes::Locked(locked), self.needed)
            .await?
        {
            LocatedPackage::Announced(meta) => *meta,
            LocatedPackage::Cached(cached) => {
                return self.hash_archive(*cached).await.map(HashLookup::Known);
            }
        };

        match self.trusted_registry_hashes(tool, &meta)? {
            Some(hashed) => self.check_min_age(&meta, hashed).map(HashLookup::Known),
            None => Ok(HashLookup::Unknown(meta)),
        }
    }

    /// The hashes of the cached package that a `locked` hash matches. Makes no requests.
    pub(crate) async fn lookup_cached(
        &self,
        id: &PackageId,
        locked: &[PackageHash],
    ) -> Result<Option<HashedPackage>, PackageError> {
        match self.cached_fetcher.lookup(id, LockedHashes::Locked(locked), self.needed).await? {
            Some(fetched) => self.hash_archive(fetched).await.map(Some),
            None => Ok(None),
        }
    }

    /// Like [`Self::hash_ignoring_age`], but an archive must have the minimum age.
    pub(crate) async fn hash(
        &self,
        meta: PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<HashedPackage, PackageError> {
        let hashed = self.hash_ignoring_age(&meta, slot).await?;
        if hashed.archive.is_empty() { Ok(hashed) } else { self.check_min_age(&meta, hashed) }
    }

    /// Hashes a package from the cache, or downloads it.
    pub(crate) async fn hash_ignoring_age(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<HashedPackage, PackageError> {
        if let PackageLocation::Directory(dir) = &meta.location {
            let id = meta.id.clone();
            let dir = dir.clone();
            let package = run_blocking(move || UnpackedPackage::open(id, dir)).await;
            let package = package.map_err(PackageError::Unpacked)?;

            return Ok(HashedPackage {
                verdict: Verdict::Unauthenticated,
                size: None,
                h1: package.h1().clone(),
                archive: Vec::new(),
                published: meta.published_hashes(),
            });
        }

        // Packages that no cache stores are downloaded here. Other users must not read them.
        let scratch_dir = {
            let temp_dir = ConfinedPath::new(self.temp_dir);
            run_blocking(move || TempDir::create_private_in(&temp_dir)).await?
        };

        let target = scratch_dir.path().join(meta.id.platform.to_string());
        self.hash_archive(
            self.cached_fetcher
                .fetch(meta, &target, slot, UnpackMode::HashesOnly, self.needed)
                .await?,
        )
        .await
    }

    /// Hashes a package only to compare it with a lock entry, so no outcome is reported.
    ///
    /// Fails if the package cannot be downloaded or verified.
    pub async fn hash_for_comparison(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<Vec<PackageHash>, PackageError> {
        tracing::info!("hashing {} to find out whether it is locked", meta.id);

        let package = self.hash_ignoring_age(meta, slot).await;
        self.cached_fetcher.downloader.reporter.on_download_end(&meta.id);
        Ok(package?.hashes().cloned().collect())
    }

    fn check_min_age(
        &self,
        meta: &PackageMeta,
        hashed: HashedPackage,
    ) -> Result<HashedPackage, PackageError> {
        let contents: Vec<_> = hashed.hashes().cloned().collect();
        self.cached_fetcher.source.policy().check_package(meta, &contents)?;
        Ok(hashed)
    }

    /// Hashes that OpenTofu locks without comparing them, so that no download is needed: those that
    /// its own registry reports (facts/providers 3.11), if they agree with the signed document.
    fn trusted_registry_hashes(
        &self,
        tool: Tool,
        meta: &PackageMeta,
    ) -> Result<Option<HashedPackage>, PackageError> {
        let downloader = self.cached_fetcher.downloader;
        let (Tool::Tofu, GpgEnforcement::Lenient, Some(h1), PackageExpectation::Registry(registry)) =
            (tool, downloader.enforcement, meta.lockable_h1(), meta.expectation())
        else {
            return Ok(None);
        };

        let verdict = registry.verdict()?;
        downloader.enforce_verdict(&meta.id, &verdict)?;
        tracing::info!(
            "{} is not downloaded, because its registry is trusted for its hashes",
            meta.id
        );

        Ok(Some(HashedPackage {
            verdict,
            size: meta.size,
            h1: h1.clone(),
            archive: vec![PackageHash::zh(registry.announced)],
            published: downloader.lockable_hashes(meta.published_hashes()),
        }))
    }

    async fn hash_archive(
        &self,
        fetched: FetchedProviderPackage,
    ) -> Result<HashedPackage, PackageError> {
        let downloader = self.cached_fetcher.downloader;
        let reporter = downloader.reporter;
        reporter.on_stage(fetched.package.id(), PackageStage::Verifying);

        let published = fetched.published.clone();
        let package = Arc::clone(&fetched.package);
        let needed = self.needed;
        let contents = run_cpu_bound(move || inspect_and_cache(fetched, needed)).await?;

        Ok(HashedPackage {
            verdict: package.verdict().clone(),
            size: Some(package.size()),
            h1: contents.h1_directory,
            archive: package.hashes(),
            published: downloader.lockable_hashes(published),
        })
    }
}

/// The hashes of an archive's contents. The cache stores them with the archive, unless its disk
/// fails.
fn inspect_and_cache(
    fetched: FetchedProviderPackage,
    needed: NeededContent,
) -> Result<ContentHashes, PackageError> {
    let contents = fetched.package.content_hashes_or_inspect()?;
    tolerate_cache_error(fetched.keep_archive(needed))?;
    Ok(contents)
}
