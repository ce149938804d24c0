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
use crate::document::{KnownProviders, WantedVersions, Withheld};
use crate::failure::Diagnostic;
use crate::ops::Effect;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::mirror::decision::{Decision, Known, RuleFailures, all_denied, denied_here};
use crate::ops::mirror::plan::Wanted;
use crate::ops::mirror::run::Run;
use crate::store::{MirrorError, WithheldVersions};
use crate::version::Version;

impl Run<'_> {
    /// Removes the versions that are denied in this mirror from `wanted`, and applies the project
    /// file's `allow` and `deny` to all others. Adds the providers that change to `providers`.
    pub(super) async fn apply_rules(
        &self,
        wanted: &mut Wanted,
        providers: &mut BTreeSet<ProviderAddr>,
    ) -> RuleFailures {
        let mut failures = RuleFailures::default();
        let concerned = self.concerned(providers).await.unwrap_or_else(|error| {
            failures.all.push(error.into());
            providers.clone()
        });
        failures
            .all
            .extend(self.warn_of_mistakes(&concerned, wanted).await.err().map(Diagnostic::from));
        let (mut changes, mut hidden, mut left) = (Vec::new(), 0, 0);
        for addr in concerned {
            match self.decide(&addr, wanted).await {
                Ok(decision) => {
                    hidden += decision.newly_hidden();
                    left += decision.left;
                    failures.postpone(decision.spared(&addr, &self.store.root()));
                    let is_change = decision.is_change();
                    refuse(&addr, decision.refused, wanted, &mut failures.all);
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
            match self.change(&addr, wanted).await {
                Ok(refused) => refuse(&addr, refused, wanted, &mut failures.all),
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
        wanted: &Wanted,
    ) -> Result<(), MirrorError> {
        let rules = &self.source.policy().rules;
        if rules.rulings.is_empty() {
            return Ok(());
        }
        let mut known = KnownProviders::new();
        for addr in concerned {
            let Some(mut versions) = wanted.offered.get(addr).cloned() else {
                known.insert(addr.clone(), None);
                continue;
            };
            // The registry may have withdrawn some.
            let (store, asked) = (self.store.clone(), addr.clone());
            let there = on_blocking_pool(move || {
                Ok::<_, MirrorError>((store.versions(&asked)?, store.withheld(&asked)?))
            });
            let (there, withheld) = there.await?;
            versions.extend(there.into_iter().chain(withheld.into_keys()));
            known.insert(addr.clone(), Some(versions));
        }
        for mistake in rules.mistakes(&known) {
            tracing::warn!("{mistake}");
        }
        Ok(())
    }

    /// The providers that rules or earlier notes may change: of those in the mirror, and of `wanted`.
    async fn concerned(
        &self,
        wanted: &BTreeSet<ProviderAddr>,
    ) -> Result<BTreeSet<ProviderAddr>, MirrorError> {
        let (rules, denied) = (&self.source.policy().rules, &self.request.notes.denied);
        let has_rules = !(rules.rulings.is_empty() && denied.is_empty());
        let mut concerned: BTreeSet<ProviderAddr> = denied.keys().cloned().collect();
        concerned.extend(wanted.iter().filter(|_| has_rules).cloned());
        let store = self.store.clone();
        let mirrored = on_blocking_pool(move || {
            let inventory = store.exists().then(|| store.readable_inventory()).transpose()?;
            Ok::<_, MirrorError>(inventory.unwrap_or_default().0.providers)
        });
        let mirrored = mirrored.await?.into_iter();
        let mirrored = mirrored.filter(|(_, there)| has_rules || there.withheld);
        concerned.extend(mirrored.map(|(addr, _)| addr));
        Ok(concerned)
    }

    async fn decide(
        &self,
        addr: &ProviderAddr,
        wanted: &Wanted,
    ) -> Result<Decision<Version>, MirrorError> {
        let (store, asked, policy) = (self.store.clone(), addr.clone(), self.source.policy());
        let met = policy.denied(addr);
        let elsewhere = self.request.notes.denied.get(addr).cloned().unwrap_or_default();
        let known = on_blocking_pool(move || {
            let withheld = store.withheld(&asked)?;
            let shown = store.shown_though_hidden(&asked, &withheld)?;
            let versions = store.versions(&asked)?;
            let unlisted = if elsewhere.is_empty() {
                BTreeSet::new()
            } else {
                let proofs = store.proofs(&asked)?;
                versions
                    .iter()
                    .filter(|it| !store.has_proved_version(it, &proofs))
                    .cloned()
                    .collect()
            };
            Ok::<_, MirrorError>(Known { versions, withheld, shown, met, elsewhere, unlisted })
        });
        let wanted = wanted.packages.iter().filter(|id| id.addr == *addr);
        let wanted = wanted.map(|id| id.version.clone());
        let ruling = |version: &Version| policy.rules.ruling_of_provider(addr, version);
        Ok(known.await?.decide(&wanted.collect(), ruling))
    }

    /// Decides again, now that no other process changes the mirror, and acts on that. Returns the
    /// denied versions that were wanted.
    async fn change(
        &self,
        addr: &ProviderAddr,
        wanted: &Wanted,
    ) -> Result<WithheldVersions, MirrorError> {
        if self.effect == Effect::Preview {
            let mut decision = self.decide(addr, wanted).await?;
            let refused = std::mem::take(&mut decision.refused);
            self.warn(addr, decision, &BTreeSet::new());
            return Ok(refused);
        }
        let is_release = !self.decide(addr, wanted).await?.release.is_empty();
        let asked = wanted.packages.iter().rfind(|id| is_release && id.addr == *addr);
        let store = self.store_for_release(addr, asked).await;
        let (_turn, lock) = self.lock().await?;
        let mut decision = self.decide(addr, wanted).await?;
        let changed = addr.clone();
        let (withhold, release) = (decision.withhold.clone(), decision.release.clone());
        let (lock, unproved) = on_blocking_pool(move || {
            let mut notes = withhold.iter();
            notes.try_for_each(|(version, why)| store.withhold(&lock, &changed, version, why))?;
            let unproved = store.release(&lock, &changed, release.keys())?;
            store.put_away(&changed, &store.withheld(&changed)?)?;
            Ok::<_, MirrorError>((lock, unproved))
        })
        .await?;
        let refused = std::mem::take(&mut decision.refused);
        self.warn(addr, decision, &unproved);
        match self.write_views(lock, addr).await {
            // The end of the run decides.
            Ok(_) | Err(MirrorError::Undecided(_)) => Ok(refused),
            Err(error) => Err(error),
        }
    }

    /// Says what changes for clients of the mirror.
    fn warn(&self, addr: &ProviderAddr, decision: Decision<Version>, unproved: &BTreeSet<Version>) {
        let (root, taken_over) = (self.store.root(), self.request.notes.denied.get(addr));
        for warning in decision.warnings(&root, addr, taken_over, unproved) {
            tracing::warn!("{}", self.effect.announced(&warning));
        }
    }

    /// Notes which versions are held back because they are too new, and removes what no longer holds. A
    /// version that is `needed`, because a lock file has it, is not held back for anybody.
    pub(super) async fn note_held_back(
        &self,
        providers: &BTreeSet<ProviderAddr>,
        needed: &WantedVersions,
    ) -> Result<(), MirrorError> {
        let mut held: BTreeMap<String, WithheldVersions> = BTreeMap::new();
        for refused in self.source.policy().refused().iter().filter(|it| !it.is_denied()) {
            if let Ok(version) = refused.version.parse() {
                let of_provider = held.entry(refused.addr.clone()).or_default();
                of_provider.insert(version, Withheld::HeldBack { until: refused.until() });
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
            let known = on_blocking_pool(move || store.withheld(&asked)).await?;
            if changes_of_held(&held, &known) == Default::default() {
                continue;
            }
            let (_turn, lock) = self.lock().await?;
            let (store, addr) = (self.store.clone(), addr.clone());
            on_blocking_pool(move || {
                let (new, over) = changes_of_held(&held, &store.withheld(&addr)?);
                let (mut new, mut over) = (new.iter(), over.iter());
                new.try_for_each(|(version, why)| store.withhold(&lock, &addr, version, why))?;
                over.try_for_each(|version| store.forget_held_back(&lock, &addr, version))
            })
            .await?;
        }
        Ok(())
    }
}

/// Reports denied versions, which are not mirrored.
fn refuse(
    addr: &ProviderAddr,
    refused: WithheldVersions,
    wanted: &mut Wanted,
    failures: &mut Vec<Diagnostic>,
) {
    wanted.packages.retain(|id| id.addr != *addr || !refused.contains_key(&id.version));
    for (version, reason) in refused {
        if let Some(mut refused) = denied_here(addr, &version, reason) {
            refused.needed_by = wanted.needing(addr, &version);
            failures.push(refused.into());
        }
    }
}

/// The notes to write about versions that are too new, and the versions whose notes no longer hold.
fn changes_of_held(
    held: &WithheldVersions,
    known: &WithheldVersions,
) -> (WithheldVersions, BTreeSet<Version>) {
    let is_over = |reason: &Withheld| match reason {
        Withheld::HeldBack { until } => until.is_none_or(|until| until <= Timestamp::now()),
        Withheld::Denied { .. } | Withheld::Pruned { .. } => false,
    };
    let over =
        known.iter().filter(|(version, reason)| is_over(reason) && !held.contains_key(*version));
    let over = over.map(|(version, _)| version.clone()).collect();
    let is_new = |version: &Version, reason: &Withheld| match known.get(version) {
        Some(known) => !known.is_hidden() && known != reason,
        None => true,
    };
    let new = held.iter().filter(|(version, reason)| is_new(version, reason));
    (new.map(|(version, reason)| (version.clone(), reason.clone())).collect(), over)
}
