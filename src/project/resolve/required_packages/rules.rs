//! Derives the required packages of a resolved root module.

use provender_configuration::UnresolvedPartKind;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{CallKey, ProviderAddr, SourceAuthor};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::{find_counterpart_entry, find_lock_entry};
use provender_protocols::http::SpecifiedBy;

use crate::resolve::diff::{LockDiff, ProviderChange, UnusedEntries};
use crate::resolve::required_packages::RequiredProviderVersions;
use crate::resolve::resolved::{ResolvedCall, ResolvedRoot};

/// The parts of the required packages of a root module that follow from its resolution.
pub(super) struct RequirementRules<'r> {
    resolved: &'r ResolvedRoot,
    diff: LockDiff,
    /// `false` for a root module inside a downloaded package.
    is_first_party: bool,
    pub(super) stale_providers: Vec<String>,
    pub(super) stale_modules: Vec<String>,
}

impl<'r> RequirementRules<'r> {
    pub(super) fn new(resolved: &'r ResolvedRoot, is_first_party: bool) -> Self {
        let diff = LockDiff::new(resolved, UnusedEntries::RemoveIfSafe);

        let stale_providers = stale_providers(resolved, &diff);
        let calls = resolved.calls.values();
        let stale_modules = calls.filter_map(|called| stale_call(resolved, called)).collect();

        Self { resolved, diff, is_first_party, stale_providers, stale_modules }
    }

    pub(super) fn is_stale(&self) -> bool {
        !self.stale_providers.is_empty() || !self.stale_modules.is_empty()
    }

    /// The required providers, and the locked ones that something unread may need.
    pub(super) fn providers(&self) -> Vec<RequiredProviderVersions> {
        let required = &self.resolved.required;
        let loaded = &self.resolved.locks;
        let locks = &loaded.usable.providers;
        let provider = |addr: &ProviderAddr| RequiredProviderVersions {
            addr: addr.resolve_alias(required.backend_host.as_ref()),
            lock: self.resolved.locks.on_disk.providers.get(addr).cloned(),
            previous: loaded.locked_version(addr).map(|locked| locked.map(Clone::clone)),
            constraints: required.requirements.get(addr).cloned(),
            is_unused: required.unresolved.is_empty() && !required.is_known_to_require(addr),
            inherited: required.inherited_lock(addr).cloned(),
            host_by: self.host_by(addr),
        };

        let unrequired = locks.keys().filter(|addr| !required.requirements.contains_key(addr));
        let kept = unrequired.filter(|addr| self.keeps_provider(addr));

        // Leave out providers whose requirement is unresolved and not locked. No version can be
        // selected for them, and `unknown_sources` reports them.
        let unlocked = required.unresolved.unlocked_requirements(&self.resolved.locks.usable);
        let is_known = |addr: &&ProviderAddr| {
            unlocked
                .iter()
                .all(|part| part.kind != UnresolvedPartKind::Requirement(Some((*addr).clone())))
        };
        required.requirements.keys().filter(is_known).chain(kept).map(provider).collect()
    }

    fn keeps_provider(&self, addr: &ProviderAddr) -> bool {
        let is_replaced = |(changed, change): &(ProviderAddr, ProviderChange)| {
            changed == addr && *change == ProviderChange::RemoveForOtherTool
        };
        if self.diff.providers.iter().any(is_replaced) {
            return false;
        }

        // An old version of a module may require what the new one does not.
        self.is_stale() || self.resolved.keep_reason(addr).is_some()
    }

    /// Who chose the registry of `addr`. The lock file does not count: a third party's module may
    /// have put a private host there, whose packages the mirror would expose (promise 6).
    fn host_by(&self, addr: &ProviderAddr) -> SpecifiedBy {
        let required = &self.resolved.required;
        let host = addr.hostname();

        let is_named = required.requirements.keys().any(|known| known.hostname() == host);
        if self.is_first_party && is_named && !required.third_party_hosts.contains(host) {
            SpecifiedBy::User
        } else {
            SpecifiedBy::ThirdParty
        }
    }

    /// The entries of the module lock that are needed although no call has used them: those of
    /// unresolved parts, and all others if the lock files are stale.
    pub(super) fn unreached_modules(&self) -> Vec<UnreachedModule> {
        let resolved = self.resolved;
        let Some(lock) = &resolved.locks.modules else { return Vec::new() };

        let mut unreached = Vec::new();
        for (key, entry) in &lock.calls {
            let called = resolved.calls.get(key);
            let is_reached =
                called.is_some_and(|called| find_lock_entry(lock, &called.call).is_some());

            if !is_reached && (self.is_stale() || resolved.required.unresolved.may_contain(key)) {
                let is_nested = lock.calls.keys().any(|other| may_call(other, key));
                let origin =
                    if is_nested { SourceAuthor::ThirdParty } else { SourceAuthor::FirstParty };
                unreached.push(UnreachedModule { key: key.clone(), entry: entry.clone(), origin });
            }
        }

        unreached
    }

    /// The errors for unresolved module sources and provider requirements, in two lists: covered by
    /// a lock file, and not covered.
    pub(super) fn unknown_sources(
        &self,
        has_lock_file: bool,
    ) -> (Vec<Diagnostic>, Vec<Diagnostic>) {
        let mut covered = Vec::new();
        let mut unknown = Vec::new();
        let unresolved = &self.resolved.required.unresolved;

        for call in &unresolved.unknown_sources {
            let modules = self.resolved.locks.modules.as_ref();
            let is_locked = modules.is_some_and(|lock| lock.calls.contains_key(call.key.as_str()));

            if call.is_unsupported && !is_locked {
                // `unlocked_downloads` reports this call.
                continue;
            }
            if is_locked && has_lock_file { &mut covered } else { &mut unknown }
                .push(call.error.clone());
        }

        let unlocked = unresolved.unlocked_requirements(&self.resolved.locks.usable);
        for part in unresolved.parts.iter().filter(|part| !part.is_unsupported()) {
            if unlocked.contains(&part) { &mut unknown } else { &mut covered }
                .push(part.to_diagnostic());
        }
        unknown.extend(unresolved.unlocked_providers(&self.resolved.locks.usable));

        (covered, unknown)
    }
}

/// An entry of the module lock that no call has used.
#[derive(Debug)]
pub(super) struct UnreachedModule {
    pub(super) key: CallKey,
    pub(super) entry: LockedModule,
    /// Whether the call is in the user's files or in a downloaded package. A third party's call
    /// must not fetch private modules with the user's credentials (promise 6).
    pub(super) origin: SourceAuthor,
}

/// Whether the call `key` may be in the package of `caller`.
fn may_call(caller: &CallKey, key: &CallKey) -> bool {
    let is_nested = key.strip_prefix(caller.as_str()).is_some_and(|rest| rest.starts_with('.'));
    is_nested || (caller.is_unit_source() && !key.is_unit_source())
}

/// The providers that a lock file should select and does not. Like the tools' `providers mirror`,
/// this accepts a root module that locks nothing.
fn stale_providers(resolved: &ResolvedRoot, diff: &LockDiff) -> Vec<String> {
    let locked = &resolved.locks.on_disk.providers;

    let is_stale = |addr: &ProviderAddr, change: &ProviderChange| match change {
        ProviderChange::Rejected { .. } => true,
        ProviderChange::Add(_) => {
            // With `--tool both`, one of the tools reads the lock file of the other.
            let is_for_other_tool = resolved.locks.provider_version(addr).is_some();
            !locked.is_empty() && !is_for_other_tool && !resolved.required.state_only.contains(addr)
        }
        ProviderChange::Move { .. }
        | ProviderChange::Remove
        | ProviderChange::RemoveForOtherTool => false,
    };

    let stale = diff.providers.iter().filter(|(addr, change)| is_stale(addr, change));
    stale.map(|(addr, change)| change.describe(addr)).collect()
}

/// Why the module lock does not select the package of a call, if there is a module lock.
fn stale_call(resolved: &ResolvedRoot, called: &ResolvedCall) -> Option<String> {
    let lock = resolved.locks.modules.as_ref()?;
    let call = &called.call;
    let entry = find_lock_entry(lock, call).or_else(|| find_counterpart_entry(lock, call));
    if !call.needs_lock_entry() || entry.is_some() {
        return None;
    }

    let key = &call.key;
    Some(match lock.calls.get(key) {
        Some(old) => {
            format!("module `{key}` is locked from {}, which does not match its call", old.label())
        }
        None => format!("module `{key}` is not locked"),
    })
}
