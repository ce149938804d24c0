//! What the rules for releases mean for the modules that a mirror has. It is the same as for providers,
//! but a run learns only on its way which modules are wanted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::address::ModuleAddr;
use crate::diagnostic::Diagnostic;
use crate::mirror::modules::writer::ModuleMirrorWriter;
use crate::mirror::providers::{
    KnownVersions, RuleFailures, YankDecision, all_denied, denied_error,
};
use crate::mirror::store::{
    MirrorError, MirrorInventory, ModuleInventory, ModuleMirror, YankedModules,
};
use crate::report::WriteMode;
use crate::version::ModuleVersion;

/// What another mirror denies.
pub(super) type DeniedModules = BTreeMap<ModuleAddr, YankedModules>;

impl ModuleMirrorWriter<'_> {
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
                    failures.postpone(decision.all_denied_error(&addr, &self.store.root()));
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
        let denial = self.with_store(move |store| store.denial(&asked.0, &asked.1)).await?;
        let denial = denial.filter(|_| self.effect == WriteMode::Write);
        match denial.and_then(|reason| denied_error(addr, version, reason)) {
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
            .with_store(move |store| {
                let there = ModuleInventory::addresses(store)?;
                let is_concerned = |addr: &ModuleAddr| {
                    policy.rules.has_rule_for_module(addr) || store.has_yank_markers(addr)
                };
                let (concerned, others) = there.into_iter().partition(is_concerned);
                Ok::<(BTreeSet<_>, BTreeSet<_>), MirrorError>((concerned, others))
            })
            .await?;
        concerned.extend(elsewhere.keys().cloned());
        let others = others.difference(&concerned).count();
        Ok((concerned, others))
    }

    async fn has_providers(&self) -> bool {
        let inventory = |store: &ModuleMirror| MirrorInventory::read_partial(&**store.tree());
        let inventory = self.with_store(inventory).await;
        inventory.is_ok_and(|(there, _)| !there.providers.is_empty())
    }

    async fn decide(
        &self,
        addr: &ModuleAddr,
        elsewhere: &DeniedModules,
    ) -> Result<YankDecision<ModuleVersion>, MirrorError> {
        let (asked, policy) = (addr.clone(), &self.origins.policy);
        let met = policy.denied_versions(addr);
        let elsewhere = elsewhere.get(addr).cloned().unwrap_or_default();
        let known = self.with_store(move |store| {
            let (versions, yanked) = (store.versions(&asked)?, store.yanked(&asked)?);
            let shown = versions.iter().filter(|it| yanked.contains_key(it)).cloned().collect();
            let unlisted = if elsewhere.is_empty() {
                BTreeSet::new()
            } else {
                &versions - &store.complete_versions(&asked)?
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
        let ruling = |version: &ModuleVersion| policy.rules.module_rule(addr, version);
        Ok(known.await?.decide(&BTreeSet::new(), ruling))
    }

    /// Decides again, now that no other process changes the mirror, and acts on that.
    async fn change(
        &self,
        addr: &ModuleAddr,
        elsewhere: &DeniedModules,
    ) -> Result<(), MirrorError> {
        if self.effect == WriteMode::DryRun {
            let decision = self.decide(addr, elsewhere).await?;
            self.warn(addr, decision, elsewhere, &BTreeSet::new());
            return Ok(());
        }
        let (_guard, lock) = self.lock().await?;
        let decision = self.decide(addr, elsewhere).await?;
        let (yank, release) = (decision.yank.clone(), decision.release.clone());
        let changed = addr.clone();
        let change = move |store: &ModuleMirror| {
            let mut notes = yank.iter();
            notes.try_for_each(|(version, why)| store.yank(&lock, &changed, version, why))?;
            let mut unverified = BTreeSet::new();
            for version in release.into_keys() {
                if !store.restore(&lock, &changed, &version)? {
                    unverified.insert(version);
                }
            }
            store.quarantine(&lock, &changed).map(|()| unverified)
        };
        let unverified = self.with_store(change).await?;
        self.warn(addr, decision, elsewhere, &unverified);
        Ok(())
    }

    /// Says what changes for clients of the mirror.
    fn warn(
        &self,
        addr: &ModuleAddr,
        decision: YankDecision<ModuleVersion>,
        elsewhere: &DeniedModules,
        unverified: &BTreeSet<ModuleVersion>,
    ) {
        let taken_over = elsewhere.get(addr);
        for warning in decision.warnings(&self.store.root(), addr, taken_over, unverified) {
            self.warnings.log(&self.effect.describe(&warning));
        }
    }
}
