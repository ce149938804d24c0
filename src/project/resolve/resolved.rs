//! The result of resolving a root module.

use std::collections::BTreeMap;

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::{LockedModule, Locks, ModuleLock};
use provender_foundation::address::{CallKey, ProviderAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleVersion, Version};

use crate::resolve::unused::OtherUsers;
use crate::roots::{DependencyScope, RootContext, RootRequirements};

/// What a root module depends on, with the selected versions and the parts that could not be read.
#[derive(Debug)]
pub(crate) struct ResolvedRoot {
    pub(crate) tool: Tool,
    /// The kinds of dependencies that were resolved.
    pub(crate) scope: DependencyScope,
    /// The lock files that the resolution started from.
    pub(crate) locks: RootLocks,
    /// The module graph, the constraints on providers, and the unread parts.
    pub(crate) required: RootRequirements,
    /// The calls of modules that are not local.
    pub(crate) calls: BTreeMap<CallKey, ResolvedCall>,
    /// The version of each required provider, or why it has none. Empty until they are selected.
    pub(crate) providers: BTreeMap<ProviderAddr, Result<Version, Diagnostic>>,
    pub(super) other_users: OtherUsers,
}

/// Both lock files of a root module.
#[derive(Debug, Default)]
pub(crate) struct RootLocks {
    /// The providers as they are in the file; none if there is no file.
    pub(crate) on_disk: Locks,
    /// `on_disk` plus the locks that OpenTofu adopts from Terraform (facts/providers 5.12).
    pub(crate) usable: Locks,
    /// `None` if there is no module lock.
    pub(crate) modules: Option<ModuleLock>,
}

/// A call of a module that is not local.
#[derive(Debug)]
pub(crate) struct ResolvedCall {
    pub(crate) call: UnresolvedCall,
    /// The selected version of a registry module.
    pub(crate) version: Option<ModuleVersion>,
    /// The version that is installed from the same source, even if the call no longer allows it.
    pub(crate) installed: Option<ModuleVersion>,
    pub(crate) package: CallPackage,
}

/// What is known about the package of a call.
#[derive(Debug)]
pub(crate) enum CallPackage {
    /// It was read and hashed. Holds the entry for the module lock.
    Hashed(LockedModule),
    /// Its installed files were read. They do not say which commit or archive they come from.
    Installed,
    /// It is locked, but the run is offline and the cache does not have it.
    NotCached,
    /// It is not available. `mismatch` says how it differs from the locked one, if that is why.
    Failed { error: Diagnostic, mismatch: Option<String> },
}

impl RootLocks {
    /// The locked version of a provider, even if the constraints no longer allow it.
    pub(crate) fn provider_version(&self, addr: &ProviderAddr) -> Option<&Version> {
        self.usable.providers.get(addr).map(|lock| &lock.version)
    }

    /// The entry of a call in the module lock, even if it no longer matches the call.
    pub(crate) fn module(&self, key: &CallKey) -> Option<&LockedModule> {
        self.modules.as_ref()?.calls.get(key)
    }
}

impl ResolvedRoot {
    /// A root module whose modules have been read, and whose providers are not selected yet.
    ///
    /// Tells the sources of `root` which hosts only third parties name (promise 6), and which
    /// releases are locked, since the minimum age does not apply to these. Blocks.
    pub(crate) fn new(
        root: &RootContext<'_>,
        scope: DependencyScope,
        locks: RootLocks,
        mut required: RootRequirements,
    ) -> Self {
        root.module_resolver.register_third_party_hosts(&required.third_party_hosts);
        if root.module.is_first_party {
            for (addr, lock) in &locks.usable.providers {
                root.source.policy().record_locked(addr, &lock.version, &lock.hashes);
            }
        }

        if scope == DependencyScope::Modules {
            required.requirements.clear();
            required.is_complete = false;
        }

        Self {
            tool: root.module.tool,
            scope,
            other_users: OtherUsers::find(&root.module, &required, &locks.on_disk),
            locks,
            required,
            calls: BTreeMap::new(),
            providers: BTreeMap::new(),
        }
    }

    /// The selected version of a provider.
    pub(crate) fn provider_version(&self, addr: &ProviderAddr) -> Option<&Version> {
        self.providers.get(addr)?.as_ref().ok()
    }

    /// The errors of the calls whose packages are not available.
    pub(crate) fn package_errors(&self) -> impl Iterator<Item = &Diagnostic> {
        self.calls.values().filter_map(|call| match &call.package {
            CallPackage::Failed { error, .. } => Some(error),
            CallPackage::Hashed(_) | CallPackage::Installed | CallPackage::NotCached => None,
        })
    }

    /// Everything that failed: sources that cannot be computed, packages, and providers.
    pub(crate) fn errors(&self) -> impl Iterator<Item = &Diagnostic> {
        let providers = self.providers.values().filter_map(|version| version.as_ref().err());
        self.required.failures.iter().chain(self.package_errors()).chain(providers)
    }
}
