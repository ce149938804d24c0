//! The changes of single lock entries, and their descriptions.

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::ReasonDetail;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::{Version, VersionConstraints};
use provender_packages::module::describe_identity;
use provender_packages::report::{
    Action, ModuleOutcome, call_fact, compared_revisions, module_fact, replacement_fact,
};

use crate::resolve::resolved::ResolvedRoot;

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
    pub(super) fn is_removal(&self) -> bool {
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
            Self::Add(None) => format!("`{addr}` is not locked"),
            Self::Add(Some(version)) => format!("`{addr}` {version} is not locked"),
            Self::Rejected { locked, constraints } => {
                format!("`{addr}` is locked at {locked}, but `{constraints}` is required")
            }
            Self::Move { locked, selected } => {
                format!("`{addr}` is locked at {locked}, but {selected} is the newest")
            }
            Self::Remove => format!("`{addr}` is locked but no longer required"),
            Self::RemoveForOtherTool => format!("`{addr}` is locked for the other tool"),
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
    pub(super) fn fact(&self, key: &str, resolved: &ResolvedRoot) -> ReasonDetail {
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

    pub(super) fn describe(&self, key: &str) -> String {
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
