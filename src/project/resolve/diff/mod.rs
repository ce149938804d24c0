//! Compares a resolved root module with its lock files, without any I/O.
//!
//! `lock` writes the difference. `lock --check` and `install --locked` fail unless it is empty. It
//! covers what is selected; `lock` also completes the hashes and the text of a provider's entry.

mod changes;
#[cfg(test)]
mod tests;

use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr};
use provender_foundation::diagnostic::{LockSuggestion, ReasonDetail, hint};
use provender_foundation::version::Prereleases;
use provender_packages::report::Reporter;

use crate::resolve::resolved::{CallPackage, ResolvedRoot, is_in_call};
use crate::resolve::unused::KeepReason;

pub(crate) use changes::{ModuleChange, ProviderChange};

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
    pub(super) kept: Vec<(ProviderAddr, KeepReason)>,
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
