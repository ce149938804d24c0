//! Finds the hashes of a package for a lock file, with as few downloads as possible.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::fs::{ConfinedPath, TempDir};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::cache::NeededContent;
use provender_packages::context::RunContext;
use provender_packages::provider::verify::{PackageExpectation, UnpackedPackage};
use provender_packages::provider::{
    CachedProviderFetcher, FetchedProviderPackage, LockedHashes, MirrorUse, PackageError,
    PackageLocation, PackageMeta, PackageSource, PolicySource, ProviderDownloader, Supplier,
    UnpackMode, WorkerSlot, tolerate_cache_error,
};
use provender_packages::report::{PackageStage, WriteMode};
use provender_protocols::signature::GpgEnforcement;

use crate::hash_owners::{check_metadata, has_checksums};
use crate::roots::{HashCommand, HashRules, HashedPackage};

/// How `lock` and `upgrade` hash packages and write lock files.
#[derive(Debug, Clone)]
pub struct LockOptions {
    pub write_mode: WriteMode,
    /// `--check`: a dry run in which a difference is an error.
    pub is_check: bool,
    /// Whether an unpublished platform is an error, as for the tools' `providers lock`.
    pub requires_all_platforms: bool,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temp_dir: PathBuf,
}

impl LockOptions {
    /// The defaults, with the settings of the run.
    pub fn new(context: &RunContext<'_>, write_mode: WriteMode) -> Self {
        Self {
            write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: context.settings.jobs,
            temp_dir: context.temp_dir(),
        }
    }
}

/// Gets the hashes of packages from the cache, from registry metadata or by download.
#[derive(Clone, Copy)]
pub struct PackageHasher<'a> {
    pub(crate) cached_fetcher: CachedProviderFetcher<'a>,
    /// Directory for packages that no cache stores.
    pub(crate) temp_dir: &'a Path,
    /// Whether the cache must hold the package's files afterwards, or only its hashes.
    pub(crate) needed: NeededContent,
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
        source: &'a PolicySource,
        downloader: &'a ProviderDownloader<'a>,
        temp_dir: &'a Path,
    ) -> Self {
        let cached_fetcher = CachedProviderFetcher { source, downloader };
        Self { cached_fetcher, temp_dir, needed: NeededContent::Hashes }
    }

    /// Takes the hashes from the cache, if a locked hash matches the cached package. Otherwise
    /// queries the source.
    pub(crate) async fn lookup(
        &self,
        id: &PackageId,
        rules: HashRules<'_>,
    ) -> Result<HashLookup, PackageError> {
        if let Some(cached) = self.lookup_cached(id, rules.locked).await? {
            let hashed = attribute_cached_hashes(self.cached_fetcher, id, rules, cached).await;
            return Ok(HashLookup::Known(hashed));
        }

        let meta = self.cached_fetcher.source.package_meta(id).await?;
        match self.trusted_registry_hashes(rules.tool, &meta)? {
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

            return Ok(HashedPackage::unpacked(package.h1().clone(), meta.supplier()));
        }

        // Packages that no cache stores are downloaded here. Other users must not read them.
        let scratch_dir = {
            let temp_dir = ConfinedPath::new(self.temp_dir);
            run_blocking(move || TempDir::create_private_in(&temp_dir)).await?
        };

        let target = scratch_dir.path().join(meta.id.platform.to_string());
        let fetching =
            self.cached_fetcher.fetch(meta, &target, slot, UnpackMode::HashesOnly, self.needed);
        self.hash_archive(fetching.await?).await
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
            supplier: meta.supplier(),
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
        let supplier = fetched.supplier;
        let needed = self.needed;
        // The cache stores the hashes of the contents with the archive, unless its disk fails.
        let inspect = move || -> Result<_, PackageError> {
            let contents = fetched.package.content_hashes_or_inspect()?;
            tolerate_cache_error(fetched.keep_archive(needed))?;
            Ok(contents)
        };
        let contents = run_cpu_bound(inspect).await?;

        Ok(HashedPackage {
            verdict: package.verdict().clone(),
            size: Some(package.size()),
            h1: contents.h1_directory,
            archive: package.hashes(),
            published: downloader.lockable_hashes(published),
            supplier,
        })
    }
}

/// Gives a package from the cache the supplier and the published hashes of this run's source, so
/// that the lock entry becomes the same as without a cache.
///
/// The cache's record may be from another source. This asks the source only if the record shows that
/// its response could matter. If the request fails, only the certain part of the record counts.
pub(crate) async fn attribute_cached_hashes(
    CachedProviderFetcher { source, downloader }: CachedProviderFetcher<'_>,
    id: &PackageId,
    rules: HashRules<'_>,
    cached: HashedPackage,
) -> HashedPackage {
    let mirror_use = source.mirror_use(&id.addr).await;
    let supplier = match mirror_use {
        MirrorUse::Never | MirrorUse::BesideRegistry => Supplier::Registry,
        MirrorUse::InsteadOfRegistry | MirrorUse::Always => Supplier::Mirror,
    };

    let published = cached.published.signed_by_registry();
    let mut certain = HashedPackage { published, ..cached.clone() };
    let possible = HashedPackage { supplier, ..cached };

    // A registry's signed checksums complete an entry without a request, but never extend the
    // checksums that it has. Another project's `host` block may have chosen that registry.
    let needs_checksums = mirror_use == MirrorUse::Never && !has_checksums(rules.locked);
    if needs_checksums {
        certain.supplier = Supplier::Registry;
    }

    // A mirror's record does not show which checksums the registry would add.
    let may_lack_checksums = needs_checksums && !possible.published.is_from_registry();
    let is_doubtful = may_lack_checksums || rules.apply(&certain) != rules.apply(&possible);
    if !is_doubtful || rules.command == HashCommand::InstallLocked {
        return certain;
    }

    let meta = source.package_meta(id).await.map_err(PackageError::from);
    let meta = match meta.and_then(|meta| check_metadata(&meta, downloader).map(|()| meta)) {
        Ok(meta) => meta,
        Err(error) => {
            tracing::info!("cannot get the published hashes of {id}: {error}");
            if mirror_use == MirrorUse::Never {
                downloader
                    .reporter
                    .note("note: the lock file may lack hashes that only the registry can add");
            }
            return certain;
        }
    };

    // The hashes that come with another archive say nothing about the cached one.
    let announced = meta.announced_digest().map(PackageHash::zh);
    if announced.is_some_and(|hash| !certain.archive.contains(&hash)) {
        return certain;
    }

    let published = downloader.lockable_hashes(meta.published_hashes());
    HashedPackage { published, supplier: meta.supplier(), ..certain }
}
