//! Finds the published package that each locked hash of a provider version belongs to (promise 3).
//!
//! A lock file does not say which platform a hash is for. Registries publish `zh:` hashes, but most
//! `h1:` hashes are only known after a download. So packages are downloaded one after the other,
//! the likely platforms first, until every locked hash is found or no platform is left.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::provider::verify::PackageExpectation;
use provender_packages::provider::{PackageError, PackageMeta, ProviderFetcher, WorkerSlot};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, PackageOutcome, package_error,
};

use crate::lock::{HashedPackage, PackageHasher, likely_platforms};
use crate::verify::lock_file::{comparable_hashes, format_hashes};
use crate::verify::lock_file_set::PackageLocks;

/// A provider version and its locks.
pub(crate) struct LockedRelease<'l> {
    /// The packages for the platforms that have to be locked.
    pub(crate) requested: Vec<PackageMeta>,
    pub(crate) locks: PackageLocks<'l>,
}

impl LockedRelease<'_> {
    /// Returns the problems of the locks, or the errors that prevented a conclusive check.
    pub(crate) async fn verify(
        &self,
        hasher: PackageHasher<'_>,
        slot: &WorkerSlot,
    ) -> Result<Vec<Finding>, Vec<Diagnostic>> {
        let Some(first) = self.requested.first() else {
            return Ok(Vec::new());
        };

        let mut search = HashSearch {
            hasher,
            slot,
            locks: &self.locks,
            published: BTreeSet::new(),
            by_platform: BTreeMap::new(),
            failures: Vec::new(),
        };
        search.search_requested(&self.requested).await;
        search.search_other_platforms(&first.id).await;

        let findings = self.locks.iter().flat_map(|(file, lock)| {
            let findings = search.findings(&first.id, &self.requested, lock);
            findings.into_iter().map(|finding| file.label(finding))
        });
        let findings: Vec<_> = findings.collect();

        if findings.is_empty() || search.failures.is_empty() {
            Ok(findings)
        } else {
            Err(search.failures)
        }
    }
}

/// Checks that the registry's data about a package is consistent, and that its signature is good
/// enough.
pub(crate) fn check_metadata(
    meta: &PackageMeta,
    fetcher: &ProviderFetcher<'_>,
) -> Result<(), PackageError> {
    let PackageExpectation::Registry(registry) = meta.expectation() else {
        return Ok(());
    };
    fetcher.enforce_verdict(&meta.id, &registry.verdict()?)
}

/// Hashes a published package, and ends its progress bar.
pub(crate) async fn hash_package(
    hasher: PackageHasher<'_>,
    meta: &PackageMeta,
    slot: &WorkerSlot,
) -> Result<HashedPackage, PackageError> {
    let package = hasher.hash_ignoring_age(meta, slot).await?;

    let verdict = Some(package.verdict.clone());
    let outcome = PackageOutcome::new(meta.id.clone(), Action::Verified, verdict, package.size);
    hasher.cached_fetcher.fetcher.reporter.on_finish(&outcome);
    Ok(package)
}

/// The hashes of a version that are known so far.
struct HashSearch<'s> {
    hasher: PackageHasher<'s>,
    slot: &'s WorkerSlot,
    locks: &'s PackageLocks<'s>,
    published: BTreeSet<PackageHash>,
    /// The published hashes whose platform is known.
    by_platform: BTreeMap<Platform, BTreeSet<PackageHash>>,
    failures: Vec<Diagnostic>,
}

impl HashSearch<'_> {
    async fn search_requested(&mut self, requested: &[PackageMeta]) {
        for meta in requested {
            self.add_metadata(meta);
        }

        for meta in requested {
            let may_cover = |lock: &ProviderLock| {
                !self.covers(lock, &meta.id.platform) && lock.hashes.iter().any(is_h1)
            };
            if self.has_unmatched_h1() || self.locks.iter().any(|(_, lock)| may_cover(lock)) {
                let added = self.add_contents(meta).await;
                self.record_failure(&meta.id, added);
            }
        }
    }

    async fn search_other_platforms(&mut self, id: &PackageId) {
        for platform in self.other_platforms(id).await {
            if self.locks.iter().all(|(_, lock)| self.unmatched_hashes(lock).is_empty()) {
                return;
            }

            let id = PackageId { platform, ..id.clone() };
            let added = self.add_package(&id).await;
            self.record_failure(&id, added);
        }
    }

    /// The platforms that are not searched yet. Registries need not list theirs.
    async fn other_platforms(&mut self, id: &PackageId) -> Vec<Platform> {
        let mut listed = Vec::new();
        match self.hasher.cached_fetcher.source.available_versions(&id.addr).await {
            Ok(available) => {
                if let Some(entry) = available.get(&id.version) {
                    listed.clone_from(&entry.platforms);
                }
            }
            Err(error) => self.record_failure(id, Err(error.into())),
        }

        let mut platforms = likely_platforms(&BTreeSet::new(), &listed);
        platforms.retain(|platform| !self.by_platform.contains_key(platform));
        platforms
    }

    async fn add_package(&mut self, id: &PackageId) -> Result<(), PackageError> {
        let meta = match self.hasher.cached_fetcher.source.package_meta(id).await {
            Err(error) if error.is_not_found() => return Ok(()),
            meta => meta?,
        };
        check_metadata(&meta, self.hasher.cached_fetcher.fetcher)?;

        self.add_metadata(&meta);
        if self.has_unmatched_h1() { self.add_contents(&meta).await } else { Ok(()) }
    }

    fn add_metadata(&mut self, meta: &PackageMeta) {
        let published =
            self.hasher.cached_fetcher.fetcher.lockable_hashes(&meta.id, meta.published_hashes());
        let platform_hashes = self.by_platform.entry(meta.id.platform.clone()).or_default();
        platform_hashes.extend(published.listed.iter().chain(meta.lockable_h1()).cloned());
        self.published.extend([published.signed, published.listed, published.trusted].concat());
    }

    async fn add_contents(&mut self, meta: &PackageMeta) -> Result<(), PackageError> {
        let hashed = hash_package(self.hasher, meta, self.slot).await?;

        let platform_hashes = self.by_platform.entry(meta.id.platform.clone()).or_default();
        platform_hashes.extend(hashed.hashes().cloned());
        self.published.extend(hashed.hashes().cloned());
        Ok(())
    }

    fn record_failure(&mut self, id: &PackageId, result: Result<(), PackageError>) {
        self.failures.extend(result.err().map(|error| package_error("verify", id, error)));
    }

    /// The hashes of `lock` whose package is not found yet. The tools ignore other schemes, and
    /// malformed hashes are reported when the file is read.
    fn unmatched_hashes<'l>(&self, lock: &'l ProviderLock) -> Vec<&'l PackageHash> {
        comparable_hashes(lock, |hash| {
            hash.scheme() != HashScheme::Other
                && hash.is_well_formed()
                && !self.published.contains(hash)
        })
    }

    fn has_unmatched_h1(&self) -> bool {
        self.locks.iter().any(|(_, lock)| self.unmatched_hashes(lock).into_iter().any(is_h1))
    }

    fn covers(&self, lock: &ProviderLock, platform: &Platform) -> bool {
        let platform_hashes = self.by_platform.get(platform);
        platform_hashes.is_some_and(|platform_hashes| {
            lock.hashes.iter().any(|hash| platform_hashes.contains(hash))
        })
    }

    fn findings(
        &self,
        id: &PackageId,
        requested: &[PackageMeta],
        lock: &ProviderLock,
    ) -> Vec<Finding> {
        let unmatched = self.unmatched_hashes(lock);
        if !unmatched.is_empty() {
            let subject = FindingSubject::version(&id.addr, &id.version);
            let finding = Finding::new(FindingKind::UnpublishedHash, subject)
                .actual(&format_hashes(&unmatched));
            return vec![finding.because("no package that the registry publishes has such a hash")];
        }

        let unlocked = requested.iter().filter(|meta| !self.covers(lock, &meta.id.platform));
        let finding = |meta: &PackageMeta| {
            let platform_hashes = self.by_platform.get(&meta.id.platform).into_iter().flatten();
            Finding::new(FindingKind::Unlocked, &meta.id)
                .actual(&format_hashes(&platform_hashes.collect::<Vec<_>>()))
                .expected(&format_hashes(&lock.sorted_hashes()))
                .because("the lock file has no hash of the package for this platform")
        };
        unlocked.map(finding).collect()
    }
}

fn is_h1(hash: &PackageHash) -> bool {
    hash.scheme() == HashScheme::H1
}
