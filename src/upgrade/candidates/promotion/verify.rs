//! Verifies that a promotion locks the very packages that the partner has locked.
//!
//! The same version is not enough, because a publisher can replace a release or move a tag. A package
//! with other files than the partner's is *untested*, and fails the command.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ProviderLock};
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::hash::{PackageHash, PackageIdentity};
use provender_project::{CallPackage, ResolvedRoot};

use crate::candidates::conflicts::UpgradedCalls;
use crate::candidates::dependency::{Dependency, DependencyId};
use crate::candidates::planner::UpgradePlan;
use crate::candidates::promotion::Partner;

/// A module that should have the partner's files, and has others.
pub(crate) struct UntestedModule {
    /// The call whose promotion brings the module, and which can go back to its lock entry. If there
    /// is none, the whole root module has to stay as it is.
    pub(crate) promoted_call: Option<DependencyId>,
    pub(crate) error: Diagnostic,
}

impl UpgradePlan<'_> {
    /// The partner's entries of the promoted providers. The packages have to match them, as if this
    /// root module had locked them itself.
    pub(crate) fn promoted_providers(&self) -> BTreeMap<ProviderAddr, Arc<ProviderLock>> {
        let Some(partner) = self.partner else { return BTreeMap::new() };

        let mut locks = partner.providers.providers.clone();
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
        let promoted = self.promoted_providers();
        let is_promoted = promoted.get(addr).is_some_and(|lock| lock.version == *version);
        match self.partner {
            Some(partner) if is_promoted && error.kind() == ErrorKind::Verification => {
                error.with_only_hint(untested_hint(&partner.name, format!("{addr}@{version}")))
            }
            Some(_) | None => error,
        }
    }

    /// The first untested module in `resolved`, which is this root module after the upgrade.
    pub(crate) fn find_untested_module(&self, resolved: &ResolvedRoot) -> Option<UntestedModule> {
        let partner = self.partner?;
        let revertible = self.revertible_promotions();

        resolved.calls().iter().find_map(|(key, called)| {
            let CallPackage::Hashed(entry) = &called.package else { return None };
            let choice = self.choices.get(&DependencyId::Call(key.clone()))?;
            let tested = partner.contradicting_entry(&choice.dependency, entry)?;

            // The module has to match if it is promoted itself, or if it changes with a promoted caller.
            let is_new = resolved.locks().module(key) != Some(entry);
            let promoted_call = if is_new { revertible.responsible_for(key) } else { None };
            let is_promoted = choice.dependency.is_promoted() && !choice.misses_target();
            if promoted_call.is_none() && !is_promoted {
                return None;
            }

            let address = promoted_call.unwrap_or(key).address();
            let hint =
                if is_new { untested_hint(&partner.name, address) } else { relock_hint(address) };
            Some(UntestedModule {
                promoted_call: promoted_call.cloned().map(DependencyId::Call),
                error: self.in_root(mismatch_error(entry, tested, &partner.name).hint(hint)),
            })
        })
    }

    /// The calls that the promotion moves away from a lock entry. Only these can be undone, since a
    /// call without an entry has no earlier release to go back to.
    fn revertible_promotions(&self) -> UpgradedCalls {
        let revertible = self.choices.iter().filter(|(_, choice)| {
            choice.dependency.is_promoted()
                && choice.dependency.locked.is_some()
                && choice.new_release().is_some()
        });
        UpgradedCalls(revertible.filter_map(|(id, _)| id.key().cloned()).collect())
    }
}

impl Partner {
    /// An entry of the partner for the module of `dependency`, if none of them has the files of
    /// `entry`. One with the same version is preferred. A version that the user has named need not
    /// match.
    fn contradicting_entry(
        &self,
        dependency: &Dependency,
        entry: &LockedModule,
    ) -> Option<&LockedModule> {
        let calls = self.calls_of(dependency);
        let is_tested = calls.iter().any(|call| has_same_files(&call.entry, entry));
        if is_tested || dependency.has_named_version() {
            return None;
        }

        calls.into_iter().map(|call| &call.entry).max_by_key(|other| other.version == entry.version)
    }
}

/// Whether two lock entries have the same files.
///
/// One registry module can be a commit in one entry and an archive in the other, because a mirror
/// packs the repository. The hash of a commit reads CRLF as LF and that of an archive does not, so
/// the archive is then compared with the commit's `exact_hash`.
pub(super) fn has_same_files(one: &LockedModule, other: &LockedModule) -> bool {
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

/// Shows the commits of both entries if these differ, and else their hashes.
fn mismatch_error(entry: &LockedModule, tested: &LockedModule, partner: &str) -> Diagnostic {
    let (new, old) = match (&entry.identity, &tested.identity) {
        (PackageIdentity::Commit(new), PackageIdentity::Commit(old)) if new != old => {
            (new.short().to_owned(), old.short().to_owned())
        }
        (_, _) => (entry.hash.all.to_string(), tested.hash.all.to_string()),
    };

    let message = format!("{} is at {new}, but `{partner}` has locked {old}", entry.label());
    ErrorKind::Verification.error(message)
}

/// The hint for a package that this run has downloaded.
fn untested_hint(partner: &str, address: String) -> Hint {
    hint!("find out why the package has changed since `{partner}` locked it")
        .and(hint!("to take an untested one, run ", Suggestion::Upgrade(Some(address))))
}

/// The hint for a module that was locked with other files before this run.
fn relock_hint(address: String) -> Hint {
    hint!("find out why the release has changed")
        .and(hint!("to lock what it has now, run ", Suggestion::relock(address)))
}
