//! `install` for Terragrunt units, which only fills the package cache. The tool runs in a copy that
//! Terragrunt makes later, so packages in the unit's directory would be of no use. The same holds
//! for Terraform Stacks.

use std::path::Path;

use provender_foundation::address::PackageId;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::cache::NeededContent;
use provender_packages::provider::verify::LockMatch;
use provender_packages::provider::{
    CachedProviderFetcher, LockedHashes, PackageError, PackageMeta, WorkerSlot,
};

use crate::lock::PackageHasher;
use crate::roots::HashedPackage;

/// Adds the providers of a unit to the cache.
pub(super) struct ProviderCacher<'c>(PackageHasher<'c>);

impl<'c> ProviderCacher<'c> {
    pub(super) fn new(cached_fetcher: CachedProviderFetcher<'c>, temp_dir: &'c Path) -> Self {
        Self(PackageHasher { cached_fetcher, temp_dir, needed: NeededContent::Files })
    }

    /// The cached package that a locked hash matches. Makes no requests.
    pub(super) async fn lookup(
        &self,
        id: &PackageId,
        locked: LockedHashes<'_>,
    ) -> Result<Option<HashedPackage>, PackageError> {
        self.0.lookup_cached(id, locked.hashes().unwrap_or_default()).await
    }

    /// Obtains a package, and fails if it does not match the lock file.
    pub(super) async fn fetch(
        &self,
        id: &PackageId,
        meta: Option<PackageMeta>,
        locked: LockedHashes<'_>,
        slot: &WorkerSlot,
    ) -> Result<HashedPackage, PackageError> {
        if let Some(cached) = self.lookup(id, locked).await? {
            return Ok(cached);
        }

        let meta = match meta {
            Some(meta) => meta,
            None => self.0.cached_fetcher.source.package_meta(id).await?,
        };
        let hashed = self.0.hash(meta, slot).await?;

        let lock_match = compare(&hashed, locked.hashes().unwrap_or_default());
        locked.check(lock_match, &hashed.archive, &hashed.h1)?;
        Ok(hashed)
    }
}

fn compare(hashed: &HashedPackage, locked: &[PackageHash]) -> LockMatch {
    if hashed.hashes().any(|hash| locked.contains(hash)) {
        LockMatch::Matches
    } else if locked.iter().all(|hash| hash.scheme() == HashScheme::Other) {
        LockMatch::NothingToCompare
    } else {
        LockMatch::Mismatch { got: hashed.hashes().cloned().collect() }
    }
}
