//! Compares a resolved root module with its lock files, without any I/O.
//!
//! `lock` writes the difference. `lock --check` and `install --locked` fail unless it is empty. It
//! covers what is selected; `lock` also completes the hashes and the text of a provider's entry.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr};
use provender_foundation::diagnostic::{LockSuggestion, ReasonDetail, hint};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::module::describe_identity;
use provender_packages::report::{
    Action, ModuleOutcome, Reporter, call_fact, compared_revisions, module_fact, replacement_fact,
};

use crate::resolve::resolved::{CallPackage, ResolvedRoot, is_in_call};
use crate::resolve::unused::KeepReason;
use crate::roots::ConfiguredRoot;

/// What happens to the lock entry of a provider that the configuration does not require.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnusedEntries {
    /// Keep the entry silently, as the tools' `providers lock` does (facts/providers 5.13). Also if
    /// the tool runs next and decides, since it may read another state.
    Ignore,
    /// Like `Ignore`, and a move keeps the other tool's entries, too. Without them, a colleague who
    /// goes on with that tool would get the newest versions.
    KeepForBothTools,
    /// Remove the entry if nothing else can need it. Otherwise keep it and print a note.
    RemoveIfSafe,
    /// `--prune`: remove the entry even if something unread, such as a remote state, may need it.
    Remove,
}

impl UnusedEntries {
    /// Whether the entries stay without a note.
    pub(crate) fn are_ignored(self) -> bool {
        matches!(self, Self::Ignore | Self::KeepForBothTools)
    }
}

/// The entries that must change so that the lock files of a root module match its configuration.
///
/// Commands compute the diff from a [`ResolvedRoot`], without any I/O. `lock` applies it, and
/// `lock --check` and `install --locked` fail unless it is empty. It does not cover the hashes of
/// providers.
#[derive(Debug, Default)]
pub(crate) struct LockDiff {
    pub(crate) providers: Vec<(ProviderAddr, ProviderChange)>,
    pub(crate) modules: Vec<(CallKey, ModuleChange)>,
    /// The unused providers that stay locked. They are not a difference.
    kept: Vec<(ProviderAddr, KeepReason)>,
    /// The entries of a shared module lock that only the unit's local source calls, for example in
    /// its tests.
    source_calls: Vec<CallKey>,
}

impl LockDiff {
    /// Compares `resolved` with the lock files that it started from. Its providers need not be
    /// selected yet.
    pub(crate) fn new(resolved: &ResolvedRoot, unused: UnusedEntries) -> Self {
        let mut diff = Self::default();
        diff.compare_required_providers(resolved);
        diff.find_unused_providers(resolved, unused);
        diff.compare_calls(resolved);
        diff.find_uncalled_modules(resolved);
        diff
    }

    /// Keeps the entries of the calls that an untracked override file points to a local path, and
    /// those below them, since other checkouts need them. Passes a sentence on each to `report`.
    pub(crate) fn keep_overridden_calls(&mut self, resolved: &ResolvedRoot, report: impl Fn(&str)) {
        for (key, file) in &resolved.private_overrides.local_calls {
            let count = self.modules.len();
            self.modules.retain(|(other, change)| {
                !(is_in_call(other, key) && matches!(change, ModuleChange::Remove(_)))
            });

            if self.modules.len() < count {
                let file = file.escape_debug();
                report(&format!("`{file}` replaces module `{key}` with a local one"));
            }
        }
    }

    /// [`Self::keep_overridden_calls`] with a note for each.
    pub(crate) fn keep_and_note_overridden_calls(
        &mut self,
        resolved: &ResolvedRoot,
        root_name: Option<&str>,
        reporter: &dyn Reporter,
    ) {
        self.keep_overridden_calls(resolved, |text| {
            let prune = LockSuggestion { prunes: true, ..LockSuggestion::default() };
            let note = hint!("note: {text}; it stays locked until ", prune);
            reporter.note_in_root(&note.for_roots(root_name), None);
        });
    }

    /// The module lock `old` after these changes.
    pub(crate) fn apply_to_modules(&self, old: Option<&ModuleLock>) -> ModuleLock {
        let mut lock = old.cloned().unwrap_or_default();
        lock.calls.retain(|key, _| !self.source_calls.contains(key));

        for (key, change) in &self.modules {
            match change {
                ModuleChange::Add(new) | ModuleChange::Replace { new, .. } => {
                    lock.calls.insert(key.clone(), new.clone());
                }
                ModuleChange::Remove(_) => {
                    lock.calls.remove(key);
                }
            }
        }

        lock
    }

    /// The providers whose entries are removed.
    pub(crate) fn removed_providers(&self) -> impl Iterator<Item = &ProviderAddr> {
        self.providers.iter().filter(|(_, change)| change.is_removal()).map(|(addr, _)| addr)
    }

    /// Completes a `lock` command so that it makes these changes in any checkout. Another one may
    /// have files that git ignores, such as a generated backend, and would keep an unused provider.
    pub(crate) fn repair_command(&self, lock: LockSuggestion) -> LockSuggestion {
        let has_unused = self.providers.iter().any(|(_, change)| *change == ProviderChange::Remove);
        LockSuggestion { prunes: has_unused, ..lock }
    }

    /// One clause for each change of the dependency lock file.
    pub(crate) fn describe_providers(&self) -> Vec<String> {
        self.providers.iter().map(|(addr, change)| change.describe(addr)).collect()
    }

    /// One clause for each change of the module lock.
    pub(crate) fn describe_modules(&self) -> Vec<String> {
        self.modules.iter().map(|(key, change)| change.describe(key)).collect()
    }

    /// One fact for each change of the dependency lock file of `resolved`.
    pub(crate) fn provider_facts(&self, resolved: &ResolvedRoot) -> Vec<ReasonDetail> {
        let changes = self.providers.iter();
        changes.map(|(addr, change)| change.fact(addr, resolved.provider_version(addr))).collect()
    }

    /// One fact for each change of the module lock.
    pub(crate) fn module_facts(&self, resolved: &ResolvedRoot) -> Vec<ReasonDetail> {
        self.modules.iter().map(|(key, change)| change.fact(key, resolved)).collect()
    }

    fn compare_required_providers(&mut self, resolved: &ResolvedRoot) {
        for (addr, constraints) in resolved.constraints() {
            let locked = resolved.locks.on_disk.providers.get(addr);
            let locked = locked.map(|lock| lock.version.clone());

            let change = match (locked, resolved.provider_version(addr).cloned()) {
                (None, selected) => ProviderChange::Add(selected),
                (Some(locked), _) if !constraints.allows(&locked, Prereleases::ExactOnly) => {
                    ProviderChange::Rejected { locked, constraints: constraints.clone() }
                }
                (Some(locked), Some(selected)) if locked != selected => {
                    ProviderChange::Move { locked, selected }
                }
                (Some(_), _) => continue,
            };
            self.providers.push((addr.clone(), change));
        }
    }

    fn find_unused_providers(&mut self, resolved: &ResolvedRoot, unused: UnusedEntries) {
        let required = &resolved.required;
        let locked = &resolved.locks.on_disk.providers;

        // A module that is missing from this run may require any provider.
        if required.unresolved.has_modules() || unused == UnusedEntries::KeepForBothTools {
            return;
        }

        for addr in locked.keys().filter(|addr| !required.is_known_to_require(addr)) {
            if resolved.tool_change.replaces(addr) {
                // The other tool's entry holds the provider's version until a run locks its
                // counterpart. After that, this tool's own `init` would reject the entry.
                let is_left_out = addr.with_default_registry(resolved.tool).is_some_and(|new| {
                    required.requirements.contains_key(&new)
                        && !resolved.constraints().contains_key(&new)
                });
                if !is_left_out {
                    self.providers.push((addr.clone(), ProviderChange::RemoveForOtherTool));
                }
                continue;
            }

            // The source of a unit may require any provider of the file that they share, and so may a
            // file that its hook copies, and a module that only this checkout replaces.
            if unused == UnusedEntries::Ignore
                || (unused != UnusedEntries::Remove && resolved.private_overrides.may_decide(addr))
                || resolved.locks.shares_providers
                || required.unresolved.has_hooks()
            {
                continue;
            }

            match (resolved.keep_reason(addr), unused) {
                (Some(reason @ KeepReason::OtherTool), _)
                | (Some(reason), UnusedEntries::RemoveIfSafe) => {
                    self.kept.push((addr.clone(), reason));
                }
                (_, _) => self.providers.push((addr.clone(), ProviderChange::Remove)),
            }
        }
    }

    fn compare_calls(&mut self, resolved: &ResolvedRoot) {
        for (key, call) in resolved.calls.iter().filter(|(_, call)| call.call.needs_lock_entry()) {
            let CallPackage::Hashed(new) = &call.package else { continue };

            let change = match resolved.locks.module(key) {
                None => ModuleChange::Add(new.clone()),
                Some(old) if old == new => continue,
                Some(old) => ModuleChange::Replace { old: Box::new(old.clone()), new: new.clone() },
            };
            self.modules.push((key.clone(), change));
        }
    }

    fn find_uncalled_modules(&mut self, resolved: &ResolvedRoot) {
        let required = &resolved.required;

        for (key, old) in resolved.locks.modules.iter().flat_map(|lock| &lock.calls) {
            let call = required.graph.modules.get(key).and_then(|module| module.call.as_ref());
            let is_called = call.is_some_and(|call| !matches!(call.source, ModuleSource::Local(_)));

            if is_called || required.unresolved.may_contain(key) {
                continue;
            }

            if resolved.locks.shares_modules {
                self.source_calls.push(key.clone());
            } else {
                self.modules.push((key.clone(), ModuleChange::Remove(old.clone())));
            }
        }
    }
}

/// Names the unused providers that stay locked in the root modules of a run, once for each reason.
pub(crate) fn note_kept_providers<'r>(
    diffs: impl Iterator<Item = (&'r ConfiguredRoot<'r>, &'r LockDiff)>,
    reporter: &dyn Reporter,
) {
    let mut groups = BTreeMap::<_, (BTreeSet<_>, BTreeSet<_>)>::new();
    for (root, diff) in diffs {
        for (addr, reason) in &diff.kept {
            let (providers, roots) = groups.entry(reason).or_default();
            providers.insert(addr.to_string());
            roots.extend(root.name.clone());
        }
    }

    for (reason, (providers, roots)) in groups {
        reporter.suggest(&reason.note(&providers, &roots));
    }
}

/// How the entry of a provider has to change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ProviderChange {
    /// The provider is required but has no entry. Holds the selected version, if there is one.
    Add(Option<Version>),
    /// The constraints no longer allow the locked version.
    Rejected { locked: Version, constraints: VersionConstraints },
    /// The locked version is allowed, but another one is selected.
    Move { locked: Version, selected: Version },
    /// The provider is no longer required.
    Remove,
    /// The entry is for the other tool's registry. The same provider from this tool's default
    /// registry replaces it.
    RemoveForOtherTool,
}

/// How the entry of a module call has to change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ModuleChange {
    Add(LockedModule),
    Replace { old: Box<LockedModule>, new: LockedModule },
    Remove(LockedModule),
}

impl ProviderChange {
    fn is_removal(&self) -> bool {
        matches!(self, Self::Remove | Self::RemoveForOtherTool)
    }

    /// Whether only an older version than the locked one can fit.
    pub(crate) fn needs_downgrade(&self) -> bool {
        matches!(self, Self::Rejected { locked, constraints } if !constraints.allows_newer_than(locked))
    }

    /// The change for a summary of all root modules. `selected` is the new version, if it is known.
    pub(crate) fn fact(&self, addr: &ProviderAddr, selected: Option<&Version>) -> ReasonDetail {
        let fact = |predicate| ReasonDetail::new(format!("`{addr}`"), predicate);

        match (self, selected) {
            (Self::Add(None), _) => fact("is not locked"),
            (Self::Add(Some(version)), _) => fact("is not locked").version(version),
            (Self::Rejected { locked, .. }, Some(selected))
            | (Self::Move { locked, selected }, _) => {
                fact("->").version(locked).object(selected.to_string())
            }
            (Self::Rejected { locked, constraints }, None) if constraints.is_empty() => {
                fact("is a prerelease that no constraint names").version(locked)
            }
            (Self::Rejected { locked, constraints }, None) => {
                fact("does not match").version(locked).object(format!("`{constraints}`"))
            }
            (Self::Remove, _) => fact("is locked but no longer required"),
            (Self::RemoveForOtherTool, _) => fact("is locked for the other tool"),
        }
    }

    pub(crate) fn describe(&self, addr: &ProviderAddr) -> String {
        match self {
            Self::Rejected { locked, constraints } => {
                format!("`{addr}` is locked at {locked}, but `{constraints}` is required")
            }
            Self::Move { locked, selected } => {
                format!("`{addr}` is locked at {locked}, but {selected} is the newest")
            }
            Self::Add(_) | Self::Remove | Self::RemoveForOtherTool => {
                self.fact(addr, None).to_string()
            }
        }
    }
}

impl ModuleChange {
    /// The new entry, or the one that is removed.
    pub(crate) fn entry(&self) -> &LockedModule {
        match self {
            Self::Add(entry) | Self::Replace { new: entry, .. } | Self::Remove(entry) => entry,
        }
    }

    /// The result of this change for the call `key`.
    pub(crate) fn outcome(&self, key: &str, action: Action) -> ModuleOutcome {
        let outcome = ModuleOutcome::for_entry(key, self.entry(), action);
        match self {
            Self::Replace { old, new } => outcome.replacing(old, new),
            Self::Add(_) | Self::Remove(_) => outcome,
        }
    }

    /// The change for a summary of all calls and root modules. It names the call `key` only where
    /// it would not be true of the module's other calls in `resolved`.
    fn fact(&self, key: &str, resolved: &ResolvedRoot) -> ReasonDetail {
        let fact = |entry: &LockedModule, predicate| {
            module_fact(entry.source.as_str(), entry.version.as_ref(), predicate)
        };

        let is_locked = |new: &LockedModule| {
            let mut entries = resolved.locks.modules.iter().flat_map(|lock| lock.calls.values());
            entries
                .any(|old| old.source.has_same_package(&new.source) && old.version == new.version)
        };
        let is_called = |old: &LockedModule| {
            let mut calls = resolved.required.graph.calls();
            calls.any(|(_, _, call)| call.source.id().has_same_package(&old.source))
        };

        match self {
            Self::Add(new) if is_locked(new) => call_fact(fact(new, "is not locked"), key),
            Self::Add(new) => fact(new, "is not locked"),
            Self::Replace { old, new } if old.label() == new.label() => {
                changed_package_fact(old, new)
            }
            Self::Replace { old, new } => replacement_fact(fact(old, ""), fact(new, "")),
            Self::Remove(old) if is_called(old) => call_fact(fact(old, "is no longer called"), key),
            Self::Remove(old) => fact(old, "is locked but no longer called"),
        }
    }

    fn describe(&self, key: &str) -> String {
        match self {
            Self::Add(new) => format!("module `{key}` from {} is not locked", new.label()),
            Self::Replace { old, new } if old.label() == new.label() => {
                format!("module `{key}` from {} {}", new.label(), describe_differences(old, new))
            }
            Self::Replace { old, new } => format!(
                "module `{key}` is locked from {}, but would be locked from {}",
                old.label(),
                new.label()
            ),
            Self::Remove(_) => format!("module `{key}` is locked but no longer called"),
        }
    }
}

/// The fact that the same source and version have another package.
fn changed_package_fact(old: &LockedModule, new: &LockedModule) -> ReasonDetail {
    let source = old.source.as_str();

    match (&old.identity, &new.identity) {
        (PackageIdentity::Commit(from), PackageIdentity::Commit(to))
            if from != to && source.starts_with("git::") =>
        {
            let [version, object] = compared_revisions([(source, Some(from)), (source, Some(to))]);
            ReasonDetail { version, object, ..module_fact(source, None, "->") }
        }
        (_, _) => module_fact(source, old.version.as_ref(), &describe_differences(old, new)),
    }
}

/// The differences between two packages with the same source and version.
fn describe_differences(old: &LockedModule, new: &LockedModule) -> String {
    let mut differences = Vec::new();

    if old.hash != new.hash {
        let (old, new) = old.hash.differing_hashes(&new.hash);
        differences.push(format!("is locked with the hash `{old}`, but has `{new}`"));
    }

    if old.identity != new.identity {
        let actual = describe_identity(&new.identity);
        differences.push(if old.identity == PackageIdentity::Directory {
            format!("is {actual}, but the lock has no `commit` or `archive`")
        } else {
            format!("is locked as {}, but is {actual}", describe_identity(&old.identity))
        });
    }

    if old.directory != new.directory {
        differences.push(format!(
            "is locked with the directory `{}`, but has `{}`",
            old.directory, new.directory
        ));
    }

    differences.join("; it ")
}
