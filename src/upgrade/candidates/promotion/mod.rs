//! `upgrade --from`: gives each root module what its partner has locked.
//!
//! `source` pairs the root modules, and `partner` turns the partner's entries into goals. The new entries are then held against
//! them, because the name of a version may have got other files since it was tested.

mod partner;
mod source;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ProviderLock};
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::hash::{PackageHash, PackageIdentity};
use provender_foundation::version::VersionTag;
use provender_project::{CallPackage, ResolvedRoot};

use crate::candidates::conflicts::UpgradedCalls;
use crate::candidates::dependency::{Dependency, DependencyId, UpgradeRule};
use crate::candidates::planner::UpgradePlan;
use crate::candidates::promotion::partner::is_named;

pub(crate) use partner::Partner;
pub use source::KeptVersions;
pub(crate) use source::PromotionSource;

impl UpgradePlan<'_> {
    /// Leaves a dependency alone unless the partner has its package, or the user names its version.
    /// One that a new module adds is promoted even if the user has named only that module.
    pub(crate) fn select_for_promotion(&self, dependency: &mut Dependency) {
        let is_added = !self.before.dependencies.is_empty()
            && !self.before.dependencies.contains_key(&dependency.id)
            && dependency.locked.is_none();
        let calls = self.partner.map(|partner| partner.calls_of(dependency)).unwrap_or_default();
        let names: BTreeSet<_> =
            calls.iter().filter_map(|call| Some(&call.release.as_ref()?.name)).collect();
        dependency.tested_tags =
            names.into_iter().filter_map(|name| VersionTag::parse(name)).collect();

        let is_promoted = |partner: &Partner| {
            is_named(dependency)
                || (partner.has_package(dependency) && (dependency.is_selected() || is_added))
        };

        if dependency.selection != UpgradeRule::Excepted {
            let is_selected = self.partner.is_some_and(is_promoted);
            dependency.selection =
                if is_selected { UpgradeRule::Selected } else { UpgradeRule::IfNeeded };
        }
    }

    /// The partner's entries of the promoted providers. The packages have to match them, as if this
    /// root module had locked them itself.
    pub(crate) fn promoted_providers(&self) -> BTreeMap<ProviderAddr, Arc<ProviderLock>> {
        let mut locks =
            self.partner.map(|partner| partner.providers.providers.clone()).unwrap_or_default();
        locks.retain(|addr, _| {
            let choice = self.choices.get(&DependencyId::Provider(addr.clone()));
            choice.is_some_and(|choice| choice.dependency.is_promoted())
        });
        locks
    }

    /// Says whose hashes a promoted `package` has failed to match, if that is the `error`.
    pub(crate) fn explain_untested_provider(
        &self,
        package: &PackageId,
        error: Diagnostic,
    ) -> Diagnostic {
        let PackageId { addr, version, .. } = package;
        let is_promoted = self
            .promoted_providers()
            .get(addr)
            .is_some_and(|promoted| promoted.version == *version);
        match self.partner {
            Some(partner) if is_promoted && error.kind() == ErrorKind::Verification => {
                error.with_only_hint(untested_hint(&partner.name, format!("{addr}@{version}")))
            }
            Some(_) | None => error,
        }
    }

    /// The first module in `resolved` that should have the partner's files and does not, with the
    /// promoted call that brings it. That is `None` if no call moves.
    pub(super) fn find_untested_module(
        &self,
        resolved: &ResolvedRoot,
    ) -> Option<(Option<DependencyId>, Diagnostic)> {
        let partner = self.partner?;

        // Only a call with a lock entry has something to stay at.
        let moved = self.choices.values().filter(|choice| {
            choice.dependency.is_promoted()
                && choice.dependency.locked.is_some()
                && choice.new_release().is_some()
        });
        let moved =
            UpgradedCalls(moved.filter_map(|choice| choice.dependency.id.key().cloned()).collect());

        resolved.calls().iter().find_map(|(key, called)| {
            let CallPackage::Hashed(entry) = &called.package else { return None };
            let choice = self.choices.get(&DependencyId::Call(key.clone()))?;
            let dependency = &choice.dependency;

            let calls = partner.calls_of(dependency);
            if is_named(dependency) || calls.iter().any(|call| has_same_files(&call.entry, entry)) {
                return None;
            }

            let is_new = resolved.locks().module(key) != Some(entry);
            let cause = moved.responsible_for(key).filter(|_| is_new);
            let has_goal = dependency.is_promoted() && !choice.misses_goal();
            if cause.is_none() && !has_goal {
                return None;
            }

            let tested = calls
                .iter()
                .map(|call| &call.entry)
                .max_by_key(|other| other.version == entry.version)?;
            let (new, old) = match (&entry.identity, &tested.identity) {
                (PackageIdentity::Commit(new), PackageIdentity::Commit(old)) if new != old => {
                    (new.short().to_owned(), old.short().to_owned())
                }
                (_, _) => (entry.hash.all.to_string(), tested.hash.all.to_string()),
            };
            let name = &partner.name;
            let message = format!("{} is at {new}, but `{name}` has locked {old}", entry.label());

            let cause = cause.map(|key| DependencyId::Call(key.clone()));
            let named = &self.choices[cause.as_ref().unwrap_or(&dependency.id)];
            let address = named.dependency.id.key()?.address();
            let hint = if is_new {
                untested_hint(name, address)
            } else {
                let relock = hint!("to lock what it has now, run ", Suggestion::relock(address));
                hint!("find out why the release has changed").and(relock)
            };
            Some((cause, self.in_root(ErrorKind::Verification.error(message).hint(hint))))
        })
    }
}

/// Compares what both entries can show. A mirror packs the repository of a registry module, and the
/// hash of an archive covers line ends.
fn has_same_files(one: &LockedModule, other: &LockedModule) -> bool {
    let is_packed = |commit: &LockedModule, archive: &LockedModule| {
        let has_hash = |exact: &PackageHash| *exact == archive.hash.all;
        commit.exact_hash.as_ref().map_or(commit.hash == archive.hash, has_hash)
    };

    one.directory == other.directory
        && match (one.identity.commit(), other.identity.commit()) {
            (Some(_), None) => is_packed(one, other),
            (None, Some(_)) => is_packed(other, one),
            (own, others) => own == others && one.hash == other.hash,
        }
}

fn untested_hint(partner: &str, address: String) -> Hint {
    hint!("find out why the package has changed since `{partner}` locked it")
        .and(hint!("to take an untested one, run ", Suggestion::Upgrade(Some(address))))
}
