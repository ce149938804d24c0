//! `prune`: removes the provider versions from a mirror that nothing needs any more.
//!
//! A version that is not needed leaves the views first, and its files are deleted after a grace time. Until
//! then, the next run of `mirror` that wants it brings it back. Everything is decided while no other
//! process changes the mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::run_blocking;
use crate::mirror::format::Yanked;
use crate::mirror::provider_source::VerifiedMirrorSource;
use crate::mirror::providers::lock::lock_mirror;
use crate::mirror::store::{
    LastRequests, MirrorError, MirrorLock, MirrorStore, MirroredProvider, StoredCatalogEntry,
    YankedVersions,
};
use crate::provider::{
    AcceptedLayouts, PlatformChoice, PolicySource, ProviderRequirement, ReleasePolicy,
    RetainedVersions, VersionChoice, resolve,
};
use crate::report::{Action, PackageOutcome, Reporter, Summary, WriteMode};
use crate::signature::Verdict;
use crate::version::{Prereleases, Version};

#[derive(Debug, Clone)]
pub(crate) struct PruneRequest {
    pub store: MirrorStore,
    /// What the mirror is needed for, besides the wishes of earlier runs of `mirror`.
    pub requirements: Vec<ProviderRequirement>,
    /// How long the wishes of a run count.
    pub retention_period: SignedDuration,
    /// How long files are kept after their version has left the views.
    pub grace: SignedDuration,
    pub effect: WriteMode,
    /// Whether the mirror may become empty.
    pub may_empty: bool,
    /// The releases that wishes cannot select.
    pub policy: Arc<ReleasePolicy>,
    pub jobs: usize,
}

/// What a run of `prune` did, or would do.
#[derive(Debug, Default)]
pub(crate) struct PruneOutcome {
    /// The packages that leave the views.
    pub summary: Summary,
    /// How many versions pruned earlier are deleted now.
    pub deleted: usize,
    /// How many versions stay listed.
    pub left: usize,
    /// When a run last wanted each version.
    pub last_requested: LastRequests,
}

/// What happens to the versions of one provider.
struct PrunePlan {
    addr: ProviderAddr,
    /// Those of the versions that are not needed, with their sizes. Their records would need much memory.
    packages: Vec<(PackageId, Verdict, u64)>,
    yanked: YankedVersions,
    unneeded: BTreeSet<Version>,
    /// Their grace time is over.
    expired: BTreeSet<Version>,
    left: usize,
}

pub(crate) async fn prune(
    request: &PruneRequest,
    reporter: &dyn Reporter,
) -> Result<PruneOutcome, Diagnostic> {
    let store = request.store.clone();
    run_blocking(move || mirrored(&store)).await?;
    let (action, lock) = match request.effect {
        WriteMode::Write => (Action::Removed, Some(lock_mirror(&request.store, reporter).await?)),
        WriteMode::DryRun => (Action::WouldRemove, None),
    };
    let (store, age) = (request.store.clone(), request.retention_period);
    let mut needed = run_blocking(move || store.retention_within(age)).await?.providers;
    for (addr, versions) in needed_of(request).await? {
        needed.entry(addr).or_default().extend(versions);
    }
    let (store, grace) = (request.store.clone(), request.grace);
    let plans = run_blocking(move || plans(&store, &needed, grace)).await?;
    let store = request.store.clone();
    let wanted = run_blocking(move || store.last_requests()).await?;
    let mut outcome = PruneOutcome { last_requested: wanted, ..PruneOutcome::default() };
    for plan in &plans {
        outcome.left += plan.left;
        outcome.deleted += plan.expired.len();
        outcome.summary.packages.extend(plan.outcomes(action));
    }
    outcome.summary.sort();
    let Some(lock) = lock else {
        return Ok(outcome);
    };
    if outcome.left == 0 && !outcome.summary.packages.is_empty() && !request.may_empty {
        let dir = request.store.root();
        let message = format!("nothing in `{}` is needed, so it would become empty", dir.display());
        return Err(ExitCode::Local
            .error(message)
            .hint("pass `--apply --all` if that is what you want"));
    }
    let (store, grace, age) = (request.store.clone(), request.grace, request.retention_period);
    run_blocking(move || {
        plans.into_iter().try_for_each(|plan| plan.apply(&store, &lock, grace))?;
        store.delete_expired_retention_lists(&lock, age)
    })
    .await?;
    Ok(outcome)
}

/// The versions in the mirror that the wishes select.
async fn needed_of(request: &PruneRequest) -> Result<RetainedVersions, Diagnostic> {
    let source = VerifiedMirrorSource::new(request.store.clone(), AcceptedLayouts::Any);
    let source = Box::new(source.with_verified_versions());
    let source = PolicySource::new(source, Arc::clone(&request.policy));
    let (platforms, prereleases) = (PlatformChoice::All, Prereleases::ExactOnly);
    let wanted =
        resolve(&source, &request.requirements, &platforms, prereleases, request.jobs).await;
    // The mirror need not have everything.
    let is_absent = |failure: &Diagnostic| failure.exit_code() == ExitCode::NotFound;
    if let Some(failure) = wanted.failures.into_iter().find(|failure| !is_absent(failure)) {
        return Err(failure);
    }
    let mut needed = package_versions(&wanted.packages);
    for requirement in &request.requirements {
        // It may be one that was pruned.
        if let VersionChoice::Exactly(version) = &requirement.choice {
            needed.entry(requirement.addr.clone()).or_default().insert(version.clone());
        }
    }
    Ok(needed)
}

/// The versions of these packages.
pub(crate) fn package_versions<'p>(
    packages: impl IntoIterator<Item = &'p PackageId>,
) -> RetainedVersions {
    let mut versions = BTreeMap::<ProviderAddr, BTreeSet<Version>>::new();
    for id in packages {
        versions.entry(id.addr.clone()).or_default().insert(id.version.clone());
    }
    versions
}

/// The providers in a mirror. Fails if the directory is not a mirror. Blocks.
fn mirrored(store: &MirrorStore) -> Result<BTreeMap<ProviderAddr, MirroredProvider>, Diagnostic> {
    let inventory = store.inventory()?;
    if inventory.is_empty() {
        return Err(inventory.no_mirror(&store.root()));
    }
    Ok(inventory.providers)
}

/// Blocks.
fn plans(
    store: &MirrorStore,
    needed: &RetainedVersions,
    grace: SignedDuration,
) -> Result<Vec<PrunePlan>, Diagnostic> {
    let none = BTreeSet::new();
    let plan = |addr| PrunePlan::new(store, addr, needed.get(addr).unwrap_or(&none), grace);
    Ok(mirrored(store)?.keys().map(plan).collect::<Result<_, _>>()?)
}

impl PrunePlan {
    fn new(
        store: &MirrorStore,
        addr: &ProviderAddr,
        needed: &BTreeSet<Version>,
        grace: SignedDuration,
    ) -> Result<Self, MirrorError> {
        let (verifier, yanked) = (store.verifier(addr)?, store.yanked(addr)?);
        let is_hidden = |version: &&Version| yanked.get(*version).is_some_and(Yanked::is_hidden);
        let listed = verifier.catalog().keys().filter(|version| !is_hidden(version));
        let (kept, unneeded): (Vec<_>, Vec<_>) =
            listed.cloned().partition(|version| needed.contains(version));
        let now = Timestamp::now();
        let is_expired = |version: &Version| match yanked.get(version) {
            Some(Yanked::Pruned { at }) => now.duration_since(*at) >= grace,
            Some(Yanked::Denied { .. } | Yanked::HeldBack { .. }) | None => false,
        };
        let mut expired = store.quarantined_versions(addr)?;
        expired.retain(|version| is_expired(version) && !needed.contains(version));
        let package = |version: &Version, filed: &StoredCatalogEntry| {
            (filed.id(addr, version), filed.record.verdict.clone(), filed.record.size)
        };
        let of_version =
            |version| verifier.version_entries(version).iter().map(move |it| package(version, it));
        let packages = unneeded.iter().flat_map(of_version).collect();
        let (left, unneeded) = (kept.len(), unneeded.into_iter().collect());
        Ok(Self { addr: addr.clone(), packages, yanked, unneeded, expired, left })
    }

    /// Also finishes what an earlier run has only noted. Blocks.
    fn apply(
        mut self,
        store: &MirrorStore,
        lock: &MirrorLock,
        grace: SignedDuration,
    ) -> Result<(), MirrorError> {
        let addr = &self.addr;
        for version in &self.unneeded {
            store.yank(lock, addr, version, &Yanked::Pruned { at: Timestamp::now() })?;
        }
        let is_shown = !store.exposed_hidden_versions(addr, &self.yanked)?.is_empty();
        if is_shown || !self.unneeded.is_empty() {
            store.write_index_files(addr, &BTreeSet::new())?;
        }
        if grace.is_zero() {
            self.expired.append(&mut self.unneeded);
        }
        if self.expired.is_empty() {
            return Ok(());
        }
        store.delete_pruned(lock, addr, &self.expired)
    }

    fn outcomes(&self, action: Action) -> impl Iterator<Item = PackageOutcome> {
        self.packages.iter().map(move |(id, verdict, size)| {
            PackageOutcome::new(id.clone(), action, Some(verdict.clone()), Some(*size))
        })
    }
}
