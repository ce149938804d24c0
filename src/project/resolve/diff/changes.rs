//! The changes of single lock entries, and their descriptions.

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::ProviderAddr;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::{Version, VersionConstraints};
use provender_packages::module::describe_identity;
use provender_packages::report::{Action, ModuleOutcome};

/// How the entry of a provider has to change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ProviderChange {
    /// It is required and has no entry. Holds its version, if one is selected.
    Add(Option<Version>),
    /// The constraints no longer allow the locked version.
    Rejected { locked: Version, constraints: VersionConstraints },
    /// The locked version is allowed, but another one is selected.
    Move { locked: Version, selected: Version },
    /// Nothing requires it.
    Remove,
    /// The same provider from this tool's default registry replaces it.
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
