//! What the rules for releases mean for the versions that a mirror already has, and for those that it
//! does not get. Each is noted in the mirror, so that runs without the project file write the same
//! views.
//!
//! Other processes may change the mirror at the same time. So what was decided is decided again once the
//! mirror is locked. Clients stop to see a denied version before anything is downloaded, and a run that
//! finds a note which the views do not follow writes them again.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::address::ProviderAddr;
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::mirror::format::Yanked;
use crate::mirror::providers::run::MirrorRun;
use crate::mirror::providers::yank_decision::{
    KnownVersions, RuleFailures, YankDecision, all_denied, denied_error,
};
use crate::mirror::store::{MirrorError, YankedVersions};
use crate::provider::{Resolution, RetainedVersions};
use crate::report::WriteMode;
use crate::settings::KnownProviders;
use crate::version::Version;

impl MirrorRun<'_> {
    /// Removes the versions that are denied in this mirror from `resolution`, and applies the project
    /// file's `allow` and `deny` to all others. Adds the providers that change to `providers`.
    pub(crate) async fn apply_rules(
        &self,
        resolution: &mut Resolution,
        providers: &mut BTreeSet<ProviderAddr>,
    ) -> RuleFailures {
        let mut failures = RuleFailures::default();
        let concerned = self.concerned(providers).await.unwrap_or_else(|error| {
            failures.all.push(error.into());
            providers.clone()
        });
        failures.all.extend(
            self.warn_of_mistakes(&concerned, resolution).await.err().map(Diagnostic::from),
        );
        let (mut changes, mut hidden, mut left) = (Vec::new(), 0, 0);
        for addr in concerned {
            match self.decide(&addr, resolution).await {
                Ok(decision) => {
                    hidden += decision.newly_hidden();
                    left += decision.left;
                    failures.postpone(decision.all_denied_error(&addr, &self.store.root()));
                    let is_change = decision.is_change();
                    refuse(&addr, decision.refused, resolution, &mut failures.all);
                    changes.extend(is_change.then_some(addr));
                }
                Err(error) => failures.all.push(error.into()),
            }
        }
        if hidden > 0 && left == 0 {
            failures.postpone(Some(all_denied("providers", &self.store.root())));
            return failures;
        }
        for addr in changes {
            match self.change(&addr, resolution).await {
                Ok(refused) => refuse(&addr, refused, resolution, &mut failures.all),
                Err(error) => failures.all.push(error.into()),
            }
            providers.insert(addr);
        }
        failures
    }

    /// Warns about `allow` and `deny` blocks that match nothing.
    async fn warn_of_mistakes(
        &self,
        concerned: &BTreeSet<ProviderAddr>,
        resolution: &Resolution,
    ) -> Result<(), MirrorError> {
        let rules = &self.source.policy().rules;
        if rules.rules.is_empty() {
            return Ok(());
        }
        let mut known = KnownProviders::new();
        for addr in concerned {
            let Some(mut versions) = resolution.offered.get(addr).cloned() else {
                known.insert(addr.clone(), None);
                continue;
            };
            // The registry may have withdrawn some.
            let (store, asked) = (self.store.clone(), addr.clone());
            let there = run_blocking(move || {
                Ok::<_, MirrorError>((store.versions(&asked)?, store.yanked(&asked)?))
            });
            let (there, yanked) = there.await?;
            versions.extend(there.into_iter().chain(yanked.into_keys()));
            known.insert(addr.clone(), Some(versions));
        }
        for mistake in rules.likely_typos(&known) {
            tracing::warn!("{mistake}");
        }
        Ok(())
    }

    /// The providers that rules or earlier notes may change: of those in the mirror, and of `resolution`.
    async fn concerned(
        &self,
        resolution: &BTreeSet<ProviderAddr>,
    ) -> Result<BTreeSet<ProviderAddr>, MirrorError> {
        let (rules, denied) = (&self.source.policy().rules, &self.request.notes.denied);
        let has_rules = !(rules.rules.is_empty() && denied.is_empty());
        let mut concerned: BTreeSet<ProviderAddr> = denied.keys().cloned().collect();
        concerned.extend(resolution.iter().filter(|_| has_rules).cloned());
        let store = self.store.clone();
        let mirrored = run_blocking(move || {
            let inventory = store.exists().then(|| store.readable_inventory()).transpose()?;
            Ok::<_, MirrorError>(inventory.unwrap_or_default().0.providers)
        });
        let mirrored = mirrored.await?.into_iter();
        let mirrored = mirrored.filter(|(_, there)| has_rules || there.yanked);
        concerned.extend(mirrored.map(|(addr, _)| addr));
        Ok(concerned)
    }

    async fn decide(
        &self,
        addr: &ProviderAddr,
        resolution: &Resolution,
    ) -> Result<YankDecision<Version>, MirrorError> {
        let (store, asked, policy) = (self.store.clone(), addr.clone(), self.source.policy());
        let met = policy.denied_versions(addr);
        let elsewhere = self.request.notes.denied.get(addr).cloned().unwrap_or_default();
        let known = run_blocking(move || {
            let yanked = store.yanked(&asked)?;
            let shown = store.exposed_hidden_versions(&asked, &yanked)?;
            let versions = store.versions(&asked)?;
            let unlisted = if elsewhere.is_empty() {
                BTreeSet::new()
            } else {
                let verifier = store.verifier(&asked)?;
                versions
                    .iter()
                    .filter(|it| !store.has_verified_version(it, &verifier))
                    .cloned()
                    .collect()
            };
            Ok::<_, MirrorError>(KnownVersions {
                versions,
                yanked,
                shown,
                met,
                elsewhere,
                unlisted,
            })
        });
        let resolution = resolution.packages.iter().filter(|id| id.addr == *addr);
        let resolution = resolution.map(|id| id.version.clone());
        let ruling = |version: &Version| policy.rules.provider_rule(addr, version);
        Ok(known.await?.decide(&resolution.collect(), ruling))
    }

    /// Decides again, now that no other process changes the mirror, and acts on that. Returns the
    /// denied versions that were wanted.
    async fn change(
        &self,
        addr: &ProviderAddr,
        resolution: &Resolution,
    ) -> Result<YankedVersions, MirrorError> {
        if self.effect == WriteMode::DryRun {
            let mut decision = self.decide(addr, resolution).await?;
            let refused = std::mem::take(&mut decision.refused);
            self.warn(addr, decision, &BTreeSet::new());
            return Ok(refused);
        }
        let is_release = !self.decide(addr, resolution).await?.release.is_empty();
        let asked = resolution.packages.iter().rfind(|id| is_release && id.addr == *addr);
        let store = self.store_for_restore(addr, asked).await;
        let (_guard, lock) = self.lock().await?;
        let mut decision = self.decide(addr, resolution).await?;
        let changed = addr.clone();
        let (yank, release) = (decision.yank.clone(), decision.release.clone());
        let (lock, unverified) = run_blocking(move || {
            let mut notes = yank.iter();
            notes.try_for_each(|(version, why)| store.yank(&lock, &changed, version, why))?;
            let unverified = store.restore(&lock, &changed, release.keys())?;
            store.quarantine(&changed, &store.yanked(&changed)?)?;
            Ok::<_, MirrorError>((lock, unverified))
        })
        .await?;
        let refused = std::mem::take(&mut decision.refused);
        self.warn(addr, decision, &unverified);
        match self.write_index_files(lock, addr).await {
            // The end of the run decides.
            Ok(_) | Err(MirrorError::Undecided(_)) => Ok(refused),
            Err(error) => Err(error),
        }
    }

    /// Says what changes for clients of the mirror.
    fn warn(
        &self,
        addr: &ProviderAddr,
        decision: YankDecision<Version>,
        unverified: &BTreeSet<Version>,
    ) {
        let (root, taken_over) = (self.store.root(), self.request.notes.denied.get(addr));
        for warning in decision.warnings(&root, addr, taken_over, unverified) {
            tracing::warn!("{}", self.effect.describe(&warning));
        }
    }

    /// Notes which versions are held back because they are too new, and removes what no longer holds. A
    /// version that is `needed`, because a lock file has it, is not held back for anybody.
    pub(crate) async fn record_held_back(
        &self,
        providers: &BTreeSet<ProviderAddr>,
        needed: &RetainedVersions,
    ) -> Result<(), MirrorError> {
        let mut held: BTreeMap<String, YankedVersions> = BTreeMap::new();
        for refused in self.source.policy().rejected_releases().iter().filter(|it| !it.is_denied())
        {
            if let Ok(version) = refused.version.parse() {
                let of_provider = held.entry(refused.addr.clone()).or_default();
                of_provider.insert(version, Yanked::HeldBack { until: refused.until() });
            }
        }
        for addr in providers {
            let mut held = held.remove(&addr.to_string()).unwrap_or_default();
            for version in needed.get(addr).into_iter().flatten() {
                if let Some(reason) = held.remove(version) {
                    tracing::warn!(
                        "a lock file needs `{addr}` {version}, so all clients of the mirror can select it, although it would be {reason}"
                    );
                }
            }
            let (store, asked) = (self.store.clone(), addr.clone());
            let known = run_blocking(move || store.yanked(&asked)).await?;
            if changes_of_held(&held, &known) == Default::default() {
                continue;
            }
            let (_guard, lock) = self.lock().await?;
            let (store, addr) = (self.store.clone(), addr.clone());
            run_blocking(move || {
                let (new, over) = changes_of_held(&held, &store.yanked(&addr)?);
                let (mut new, mut over) = (new.iter(), over.iter());
                new.try_for_each(|(version, why)| store.yank(&lock, &addr, version, why))?;
                over.try_for_each(|version| store.clear_held_back(&lock, &addr, version))
            })
            .await?;
        }
        Ok(())
    }
}

/// Reports denied versions, which are not mirrored.
fn refuse(
    addr: &ProviderAddr,
    refused: YankedVersions,
    resolution: &mut Resolution,
    failures: &mut Vec<Diagnostic>,
) {
    resolution.packages.retain(|id| id.addr != *addr || !refused.contains_key(&id.version));
    for (version, reason) in refused {
        if let Some(mut refused) = denied_error(addr, &version, reason) {
            refused.needed_by = resolution.required_by(addr, &version);
            failures.push(refused.into());
        }
    }
}

/// The notes to write about versions that are too new, and the versions whose notes no longer hold.
fn changes_of_held(
    held: &YankedVersions,
    known: &YankedVersions,
) -> (YankedVersions, BTreeSet<Version>) {
    let is_over = |reason: &Yanked| match reason {
        Yanked::HeldBack { until } => until.is_none_or(|until| until <= Timestamp::now()),
        Yanked::Denied { .. } | Yanked::Pruned { .. } => false,
    };
    let over =
        known.iter().filter(|(version, reason)| is_over(reason) && !held.contains_key(*version));
    let over = over.map(|(version, _)| version.clone()).collect();
    let is_new = |version: &Version, reason: &Yanked| match known.get(version) {
        Some(known) => !known.is_hidden() && known != reason,
        None => true,
    };
    let new = held.iter().filter(|(version, reason)| is_new(version, reason));
    (new.map(|(version, reason)| (version.clone(), reason.clone())).collect(), over)
}
