//! Finds the published package that each locked hash of a provider version belongs to. Any other
//! hash could make the tool accept an attacker's package (promise 3).

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_configuration::RootModule;
use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::provider::{PackageError, PackageMeta, ProviderDownloader, WorkerSlot};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, PackageOutcome, WarningMode,
};

use crate::hash_owners::{HashOwner, HashOwners, ReleaseVerdict};
use crate::lock::PackageHasher;
use crate::roots::{ConfigRequirements, HashedPackage, installed_requirements};
use crate::verify::lock_file::{PackageLocks, ParsedLockFile, format_hashes};

/// A provider version and its locks.
#[derive(Default)]
pub(crate) struct LockedRelease<'l> {
    /// The packages for the platforms that have to be locked.
    requested: Vec<PackageMeta>,
    locks: PackageLocks<'l>,
    /// The locks that need each platform. Project files can name different platforms.
    locks_by_platform: BTreeMap<Platform, PackageLocks<'l>>,
}

impl<'l> LockedRelease<'l> {
    /// Adds a package, and the locks that have to cover it.
    pub(crate) fn add(&mut self, meta: PackageMeta, locks: PackageLocks<'l>) {
        for &(file, lock) in &locks {
            if !self.is_locked_in(file) {
                self.locks.push((file, lock));
            }
        }

        self.locks_by_platform.insert(meta.id.platform.clone(), locks);
        self.requested.push(meta);
    }

    pub(crate) fn is_locked_in(&self, file: &ParsedLockFile) -> bool {
        self.locks.iter().any(|(other, _)| std::ptr::eq(*other, file))
    }

    /// Returns the problems of the locks, or the errors that prevented a conclusive check.
    pub(crate) async fn verify(
        &self,
        hasher: PackageHasher<'_>,
        required: &RequiredProviders,
        slot: &WorkerSlot,
    ) -> Result<Vec<Finding>, Vec<Diagnostic>> {
        let Some(first) = self.requested.first() else {
            return Ok(Vec::new());
        };

        let source = hasher.cached_fetcher;
        let mut owners = self.announced_hashes(&first.id, source.downloader);
        for (_, lock) in &self.locks {
            owners.read_checksums(source, &lock.hashes).await;
        }

        let hash = async |meta: &PackageMeta| {
            let package = hash_package(hasher, meta, slot).await;
            package.map(|package| package.hashes().cloned().collect::<Vec<_>>())
        };
        for (_, lock) in &self.locks {
            let is_done = |owners: &HashOwners| !self.needs_contents(owners, lock);
            owners.search(source, &lock.hashes, &hash, is_done).await;
        }

        let findings = self.locks.iter().flat_map(|(file, lock)| {
            let is_unused = || required.is_unused(file, &first.id.addr);

            let mut findings = self.findings(&owners, &first.id, lock);
            findings.retain(|finding| finding.kind != FindingKind::Unlocked || !is_unused());
            findings.into_iter().map(|finding| file.label(finding))
        });
        let findings: Vec<_> = findings.collect();

        if findings.is_empty() || owners.failures.is_empty() {
            Ok(findings)
        } else {
            Err(owners.failures)
        }
    }

    /// Collects the hashes in the metadata of the requested packages. Unsigned hashes count where
    /// the tool would lock them.
    fn announced_hashes(&self, id: &PackageId, downloader: &ProviderDownloader<'_>) -> HashOwners {
        let platforms = self.requested.iter().map(|meta| meta.id.platform.clone());
        let mut owners = HashOwners::new(&id.addr, &id.version, platforms);

        for meta in &self.requested {
            owners.add_metadata(meta);

            let trusted = downloader.lockable_hashes(meta.published_hashes()).trusted;
            let own = meta.lockable_h1().filter(|hash| trusted.contains(hash)).cloned();
            owners.add_trusted(&meta.id.platform, own, trusted);
        }

        owners
    }

    /// Whether a download may find a hash of `lock`, or show that a requested platform is locked.
    fn needs_contents(&self, owners: &HashOwners, lock: &ProviderLock) -> bool {
        let has_h1 = lock.hashes.iter().any(|hash| hash.scheme() == HashScheme::H1);
        let unhashed = owners.unhashed_platforms();

        owners.unowned(&lock.hashes).iter().any(|hash| owners.owner(hash) == HashOwner::Unknown)
            || (has_h1
                && self.unlocked(owners, lock).iter().any(|id| unhashed.contains(&id.platform)))
    }

    /// The requested packages that have no known hash in `lock`.
    fn unlocked(&self, owners: &HashOwners, lock: &ProviderLock) -> Vec<&PackageId> {
        let locked = owners.platforms(&lock.hashes);
        let is_needed = |id: &&PackageId| {
            self.locks_by_platform[&id.platform].iter().any(|(_, other)| std::ptr::eq(*other, lock))
        };

        let requested = self.requested.iter().map(|meta| &meta.id).filter(is_needed);
        requested.filter(|id| !locked.contains(&id.platform)).collect()
    }

    fn findings(&self, owners: &HashOwners, id: &PackageId, lock: &ProviderLock) -> Vec<Finding> {
        if owners.verdict(&lock.hashes, None) != ReleaseVerdict::Locked {
            return unowned_findings(owners, id, &owners.unowned(&lock.hashes));
        }

        let finding = |id: &PackageId| {
            Finding::new(FindingKind::Unlocked, id)
                .actual(&format_hashes(&owners.hashes(&id.platform)))
                .expected(&format_hashes(&lock.sorted_hashes()))
                .because("the lock file has no hash of the package for this platform")
        };
        self.unlocked(owners, lock).into_iter().map(finding).collect()
    }
}

/// One finding for the hashes that no published package has, and one for those that may belong to a
/// package that the source lacks.
fn unowned_findings(owners: &HashOwners, id: &PackageId, unowned: &[&PackageHash]) -> Vec<Finding> {
    let (unpublished, unchecked): (Vec<&PackageHash>, Vec<&PackageHash>) =
        unowned.iter().copied().partition(|hash| owners.owner(hash) == HashOwner::Nobody);
    let finding = |kind, hashes: &[&PackageHash]| {
        let subject = FindingSubject::version(&id.addr, &id.version);
        Finding::new(kind, subject).actual(&format_hashes(hashes))
    };

    let mut findings = Vec::new();
    if !unpublished.is_empty() {
        let reason = "no package that the registry publishes has such a hash";
        findings.push(finding(FindingKind::UnpublishedHash, &unpublished).because(reason));
    }
    if !unchecked.is_empty() {
        let reason = format!("cannot check the hash, because {}", owners.describe_unknown());
        let finding = finding(FindingKind::UncheckedHash, &unchecked).because(reason);

        // Without the publisher's checksums, even a mirror with every platform cannot attribute
        // the hash of the release's manifest.
        let hint = (!owners.has_checksums).then(|| {
            hint!(
                "the hash may be forged; where the registry is reachable, check it with ",
                Suggestion::VerifyWithoutMirror
            )
            .and("it may also be that of the release's manifest, which no plain mirror knows")
            .and("see the guide to Artifactory and Nexus")
        });
        findings.push(Finding { hint, ..finding });
    }

    findings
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
    hasher.cached_fetcher.downloader.reporter.on_finish(&outcome);
    Ok(package)
}

/// The providers of the root modules whose remote modules were read, by their directories.
///
/// `lock` keeps the entry of any other provider for a state, but adds no platform to it. So a check
/// must not demand one.
#[derive(Default)]
pub(crate) struct RequiredProviders(BTreeMap<PathBuf, BTreeSet<ProviderAddr>>);

impl RequiredProviders {
    /// Records what `root` requires, unless a part of it was not read.
    pub(super) fn add(&mut self, root: &RootModule, required: &ConfigRequirements) {
        self.0.extend(known_providers(required).map(|providers| (root.dir.clone(), providers)));
    }

    /// Whether the root module of `file` is known not to require `addr`. Reads one that was not
    /// recorded, and so may block the thread.
    pub(super) fn is_unused(&self, file: &ParsedLockFile, addr: &ProviderAddr) -> bool {
        let Some(root) = &file.location.root else { return false };
        if let Some(providers) = self.0.get(&root.dir) {
            return !providers.contains(addr);
        }

        let required = installed_requirements(root, WarningMode::Hide);
        let providers = required.as_ref().ok().and_then(known_providers);
        providers.is_some_and(|providers| !providers.contains(addr))
    }
}

/// The providers that the modules require; `None` if a part that was not read may require more.
fn known_providers(required: &ConfigRequirements) -> Option<BTreeSet<ProviderAddr>> {
    let providers = required.graph.providers().map(|(_, provider)| provider.addr.clone());
    required.unresolved.is_empty().then(|| providers.collect())
}
