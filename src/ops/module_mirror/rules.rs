//! What the rules for releases mean for the modules that a mirror has. It is the same as for providers,
//! but a run learns only on its way which modules are wanted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::packages::Packages;
use crate::address::ModuleAddr;
use crate::failure::Diagnostic;
use crate::ops::Effect;
use crate::ops::mirror::decision::{Decision, Known, RuleFailures, all_denied, denied_here};
use crate::store::{MirrorError, MirrorInventory, ModuleInventory, ModuleMirror, WithheldModules};
use crate::version::ModuleVersion;

/// What another mirror denies.
pub(super) type DeniedModules = BTreeMap<ModuleAddr, WithheldModules>;

impl Packages<'_> {
    /// Hides the versions that the project file or another mirror denies, and brings back those that the
    /// file allows. Completes what an earlier run has only noted.
    pub(super) async fn apply_rules(&self, elsewhere: &DeniedModules) -> RuleFailures {
        let mut failures = RuleFailures::default();
        let (concerned, mut left) = match self.concerned(elsewhere).await {
            Ok(concerned) => concerned,
            Err(error) => {
                failures.all.push(error.into());
                return failures;
            }
        };
        let (mut changes, mut hidden) = (Vec::new(), 0);
        for addr in concerned {
            match self.decide(&addr, elsewhere).await {
                Ok(decision) => {
                    hidden += decision.newly_hidden();
                    left += decision.left;
                    failures.postpone(decision.spared(&addr, &self.store.root()));
                    changes.extend(decision.is_change().then_some(addr));
                }
                Err(error) => failures.all.push(error.into()),
            }
        }
        if hidden > 0 && left == 0 && !self.has_providers().await {
            failures.postpone(Some(all_denied("modules", &self.store.root())));
            return failures;
        }
        for addr in changes {
            failures.all.extend(self.change(&addr, elsewhere).await.err().map(Diagnostic::from));
        }
        failures
    }

    /// Fails if a version is denied in this mirror.
    pub(super) async fn check_denial(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), Diagnostic> {
        let asked = (addr.clone(), version.clone());
        let denial = self.in_store(move |store| store.denial(&asked.0, &asked.1)).await?;
        let denial = denial.filter(|_| self.effect == Effect::Write);
        match denial.and_then(|reason| denied_here(addr, version, reason)) {
            Some(refused) => Err(refused.into()),
            None => Ok(()),
        }
    }

    /// The modules that rules or notes may change, and how many others the mirror has.
    async fn concerned(
        &self,
        elsewhere: &DeniedModules,
    ) -> Result<(BTreeSet<ModuleAddr>, usize), MirrorError> {
        let policy = Arc::clone(&self.origins.policy);
        let (mut concerned, others) = self
            .in_store(move |store| {
                let there = ModuleInventory::addresses(store)?;
                let is_concerned =
                    |addr: &ModuleAddr| policy.rules.name_module(addr) || store.has_notes(addr);
                let (concerned, others) = there.into_iter().partition(is_concerned);
                Ok::<(BTreeSet<_>, BTreeSet<_>), MirrorError>((concerned, others))
            })
            .await?;
        concerned.extend(elsewhere.keys().cloned());
        let others = others.difference(&concerned).count();
        Ok((concerned, others))
    }

    async fn has_providers(&self) -> bool {
        let inventory = |store: &ModuleMirror| MirrorInventory::of_readable(&**store.tree());
        let inventory = self.in_store(inventory).await;
        inventory.is_ok_and(|(there, _)| !there.providers.is_empty())
    }

    async fn decide(
        &self,
        addr: &ModuleAddr,
        elsewhere: &DeniedModules,
    ) -> Result<Decision<ModuleVersion>, MirrorError> {
        let (asked, policy) = (addr.clone(), &self.origins.policy);
        let met = policy.denied(addr);
        let elsewhere = elsewhere.get(addr).cloned().unwrap_or_default();
        let known = self.in_store(move |store| {
            let (versions, withheld) = (store.versions(&asked)?, store.withheld(&asked)?);
            let shown = versions.iter().filter(|it| withheld.contains_key(it)).cloned().collect();
            let unlisted = if elsewhere.is_empty() {
                BTreeSet::new()
            } else {
                &versions - &store.complete_versions(&asked)?
            };
            Ok::<_, MirrorError>(Known { versions, withheld, shown, met, elsewhere, unlisted })
        });
        let ruling = |version: &ModuleVersion| policy.rules.ruling_of_module(addr, version);
        Ok(known.await?.decide(&BTreeSet::new(), ruling))
    }

    /// Decides again, now that no other process changes the mirror, and acts on that.
    async fn change(
        &self,
        addr: &ModuleAddr,
        elsewhere: &DeniedModules,
    ) -> Result<(), MirrorError> {
        if self.effect == Effect::Preview {
            let decision = self.decide(addr, elsewhere).await?;
            self.warn(addr, decision, elsewhere, &BTreeSet::new());
            return Ok(());
        }
        let (_turn, lock) = self.lock().await?;
        let decision = self.decide(addr, elsewhere).await?;
        let (withhold, release) = (decision.withhold.clone(), decision.release.clone());
        let changed = addr.clone();
        let change = move |store: &ModuleMirror| {
            let mut notes = withhold.iter();
            notes.try_for_each(|(version, why)| store.withhold(&lock, &changed, version, why))?;
            let mut unproved = BTreeSet::new();
            for version in release.into_keys() {
                if !store.release(&lock, &changed, &version)? {
                    unproved.insert(version);
                }
            }
            store.put_away(&lock, &changed).map(|()| unproved)
        };
        let unproved = self.in_store(change).await?;
        self.warn(addr, decision, elsewhere, &unproved);
        Ok(())
    }

    /// Says what changes for clients of the mirror.
    fn warn(
        &self,
        addr: &ModuleAddr,
        decision: Decision<ModuleVersion>,
        elsewhere: &DeniedModules,
        unproved: &BTreeSet<ModuleVersion>,
    ) {
        let taken_over = elsewhere.get(addr);
        for warning in decision.warnings(&self.store.root(), addr, taken_over, unproved) {
            self.warnings.log(&self.effect.announced(&warning));
        }
    }
}
