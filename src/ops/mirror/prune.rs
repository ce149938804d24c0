//! `prune`: removes the provider versions from a mirror that nothing needs any more.
//!
//! A version that is not needed leaves the views first, and its files are deleted after a grace time. Until
//! then, the next run of `mirror` that wants it brings it back. Everything is decided while no other
//! process changes the mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use crate::address::ProviderAddr;
use crate::document::{PackageId, Verdict, WantedVersions, Withheld};
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::mirror::lock::lock_mirror;
use crate::ops::mirror::plan::wanted;
use crate::ops::{
    Action, Choice, Effect, PackageOutcome, PlatformChoice, ProvedMirrorSource, Reporter, Summary,
    Wish,
};
use crate::source::{LayoutUse, ReleasePolicy, RuledSource};
use crate::store::{
    FiledRecord, MirrorError, MirrorLock, MirrorStore, MirroredProvider, WantedDates,
    WithheldVersions,
};
use crate::version::{Prereleases, Version};

#[derive(Debug, Clone)]
pub struct PruneRequest {
    pub store: MirrorStore,
    /// What the mirror is needed for, besides the wishes of earlier runs of `mirror`.
    pub wishes: Vec<Wish>,
    /// How long the wishes of a run count.
    pub wanted_within: SignedDuration,
    /// How long files are kept after their version has left the views.
    pub grace: SignedDuration,
    pub effect: Effect,
    /// Whether the mirror may become empty.
    pub may_empty: bool,
    /// The releases that wishes cannot select.
    pub policy: Arc<ReleasePolicy>,
    pub jobs: usize,
}

/// What a run of `prune` did, or would do.
#[derive(Debug, Default)]
pub struct PruneOutcome {
    /// The packages that leave the views.
    pub summary: Summary,
    /// How many versions pruned earlier are deleted now.
    pub deleted: usize,
    /// How many versions stay listed.
    pub left: usize,
    /// When a run last wanted each version.
    pub wanted: WantedDates,
}

/// What happens to the versions of one provider.
struct Plan {
    addr: ProviderAddr,
    /// Those of the versions that are not needed, with their sizes. Their records would need much memory.
    packages: Vec<(PackageId, Verdict, u64)>,
    withheld: WithheldVersions,
    unneeded: BTreeSet<Version>,
    /// Their grace time is over.
    expired: BTreeSet<Version>,
    left: usize,
}

pub async fn prune(
    request: &PruneRequest,
    reporter: &dyn Reporter,
) -> Result<PruneOutcome, Diagnostic> {
    let store = request.store.clone();
    on_blocking_pool(move || mirrored(&store)).await?;
    let (action, lock) = match request.effect {
        Effect::Write => (Action::Removed, Some(lock_mirror(&request.store, reporter).await?)),
        Effect::Preview => (Action::WouldRemove, None),
    };
    let (store, age) = (request.store.clone(), request.wanted_within);
    let mut needed = on_blocking_pool(move || store.wanted_within(age)).await?.providers;
    for (addr, versions) in needed_of(request).await? {
        needed.entry(addr).or_default().extend(versions);
    }
    let (store, grace) = (request.store.clone(), request.grace);
    let plans = on_blocking_pool(move || plans(&store, &needed, grace)).await?;
    let store = request.store.clone();
    let wanted = on_blocking_pool(move || store.last_wanted()).await?;
    let mut outcome = PruneOutcome { wanted, ..PruneOutcome::default() };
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
    let (store, grace, age) = (request.store.clone(), request.grace, request.wanted_within);
    on_blocking_pool(move || {
        plans.into_iter().try_for_each(|plan| plan.apply(&store, &lock, grace))?;
        store.forget_wanted(&lock, age)
    })
    .await?;
    Ok(outcome)
}

/// The versions in the mirror that the wishes select.
async fn needed_of(request: &PruneRequest) -> Result<WantedVersions, Diagnostic> {
    let source = ProvedMirrorSource::new(request.store.clone(), LayoutUse::Any);
    let source = Box::new(source.with_proved_versions());
    let source = RuledSource::new(source, Arc::clone(&request.policy));
    let (platforms, prereleases) = (PlatformChoice::All, Prereleases::ExactOnly);
    let wanted = wanted(&source, &request.wishes, &platforms, prereleases, request.jobs).await;
    // The mirror need not have everything.
    let is_absent = |failure: &Diagnostic| failure.exit_code() == ExitCode::NotFound;
    if let Some(failure) = wanted.failures.into_iter().find(|failure| !is_absent(failure)) {
        return Err(failure);
    }
    let mut needed = versions_of(&wanted.packages);
    for wish in &request.wishes {
        // It may be one that was pruned.
        if let Choice::Exactly(version) = &wish.choice {
            needed.entry(wish.addr.clone()).or_default().insert(version.clone());
        }
    }
    Ok(needed)
}

/// The versions of these packages.
pub(in crate::ops) fn versions_of<'p>(
    packages: impl IntoIterator<Item = &'p PackageId>,
) -> WantedVersions {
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
    needed: &WantedVersions,
    grace: SignedDuration,
) -> Result<Vec<Plan>, Diagnostic> {
    let none = BTreeSet::new();
    let plan = |addr| Plan::of(store, addr, needed.get(addr).unwrap_or(&none), grace);
    Ok(mirrored(store)?.keys().map(plan).collect::<Result<_, _>>()?)
}

impl Plan {
    fn of(
        store: &MirrorStore,
        addr: &ProviderAddr,
        needed: &BTreeSet<Version>,
        grace: SignedDuration,
    ) -> Result<Self, MirrorError> {
        let (proofs, withheld) = (store.proofs(addr)?, store.withheld(addr)?);
        let is_hidden =
            |version: &&Version| withheld.get(*version).is_some_and(Withheld::is_hidden);
        let listed = proofs.records().keys().filter(|version| !is_hidden(version));
        let (kept, unneeded): (Vec<_>, Vec<_>) =
            listed.cloned().partition(|version| needed.contains(version));
        let now = Timestamp::now();
        let is_expired = |version: &Version| match withheld.get(version) {
            Some(Withheld::Pruned { at }) => now.duration_since(*at) >= grace,
            Some(Withheld::Denied { .. } | Withheld::HeldBack { .. }) | None => false,
        };
        let mut expired = store.put_away_versions(addr)?;
        expired.retain(|version| is_expired(version) && !needed.contains(version));
        let package = |version: &Version, filed: &FiledRecord| {
            (filed.id(addr, version), filed.record.verdict.clone(), filed.record.size)
        };
        let of_version =
            |version| proofs.records_of(version).iter().map(move |it| package(version, it));
        let packages = unneeded.iter().flat_map(of_version).collect();
        let (left, unneeded) = (kept.len(), unneeded.into_iter().collect());
        Ok(Self { addr: addr.clone(), packages, withheld, unneeded, expired, left })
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
            store.withhold(lock, addr, version, &Withheld::Pruned { at: Timestamp::now() })?;
        }
        let is_shown = !store.shown_though_hidden(addr, &self.withheld)?.is_empty();
        if is_shown || !self.unneeded.is_empty() {
            store.write_views(addr, &BTreeSet::new())?;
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
            PackageOutcome::done(id.clone(), action, Some(verdict.clone()), Some(*size))
        })
    }
}
