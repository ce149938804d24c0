//! Which versions a resolution has to keep, and which it may select again.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::version::{ModuleVersion, Version};

use crate::resolve::module_selector::ModuleSelector;

/// How a resolution departs from the lock files. By default, everything keeps its locked version.
#[derive(Debug, Clone, Default)]
pub struct VersionOverrides {
    /// Versions that replace the locked ones.
    pub providers: BTreeMap<ProviderAddr, Version>,
    /// Versions for calls of registry modules. A version that its call rejects is ignored.
    pub modules: BTreeMap<CallKey, ModuleVersion>,
    /// The calls of git branches that take the newest commit. The calls below them stay locked.
    pub followed_branches: BTreeSet<CallKey>,
    pub unpinned_providers: UnlockedDependencies<ProviderAddr>,
    pub unpinned_modules: UnlockedDependencies<ModuleSelector>,
    pub rejected_versions: RejectedVersions,
}

/// What happens to a provider whose locked version the constraints no longer allow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RejectedVersions {
    /// The resolution fails, as in the tools.
    #[default]
    Refuse,
    /// The provider gets a newer version, within the same major version if possible.
    Raise,
    /// Like `Raise`, but the provider gets an older version if no newer version fits. A provider or
    /// a module also does if its source has only older ones.
    RaiseOrLower,
}

/// The dependencies that get their newest allowed version, whatever is locked.
#[derive(Debug, Clone, Default)]
pub enum UnlockedDependencies<T> {
    #[default]
    None,
    All,
    Only(Vec<T>),
}

impl<T> UnlockedDependencies<T> {
    fn includes(&self, matches: impl Fn(&T) -> bool) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::Only(names) => names.iter().any(matches),
        }
    }
}

impl VersionOverrides {
    /// Lets every dependency move, as `--upgrade` does.
    pub(crate) fn unlock_all() -> Self {
        Self {
            unpinned_providers: UnlockedDependencies::All,
            unpinned_modules: UnlockedDependencies::All,
            ..Self::default()
        }
    }

    pub(super) fn unpins_provider(&self, addr: &ProviderAddr) -> bool {
        self.unpinned_providers.includes(|named| named == addr)
    }

    /// Whether the user has named this provider, and not just asked to upgrade everything.
    pub(super) fn names_provider(&self, addr: &ProviderAddr) -> bool {
        matches!(&self.unpinned_providers, UnlockedDependencies::Only(names) if names.contains(addr))
    }

    /// Whether the user has named this very call or its source, and not just a call above it.
    pub(super) fn names_call(&self, call: &UnresolvedCall) -> bool {
        let UnlockedDependencies::Only(names) = &self.unpinned_modules else { return false };

        names.iter().any(|named| match named {
            ModuleSelector::Call(key) => *key == *call.key,
            ModuleSelector::Address(_) | ModuleSelector::Source(_) => {
                named.matches(&call.key, call.source.id().as_str())
            }
        })
    }

    pub(super) fn unpins_call(&self, call: &UnresolvedCall) -> bool {
        self.followed_branches.contains(&call.key)
            || self
                .unpinned_modules
                .includes(|named| named.matches(&call.key, call.source.id().as_str()))
    }
}
