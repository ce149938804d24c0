//! The lock files of a partner, and which of its entries belong to a dependency.

use std::collections::BTreeMap;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLocks};
use provender_foundation::address::{
    CallKey, GitRelease, ModuleSource, PackageSubdir, RefKind, Tool,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::read_module_lock;
use provender_project::{DependencyAddr, DependencyRelease, read_locks_leniently};

use crate::candidates::dependency::{Dependency, DependencyId};
use crate::candidates::selection::is_same_package;

/// The lock files of the root module whose versions another one takes.
#[derive(Debug)]
pub(crate) struct Partner {
    pub(super) name: String,
    pub(super) providers: ProviderLocks,
    /// `None` without a module lock.
    calls: Option<CallsByModule>,
}

/// Calls by the directory that they name, and then by the spelling of their package.
type CallsByModule = BTreeMap<Option<PackageSubdir>, BTreeMap<DependencyAddr, Vec<LockedCall>>>;

#[derive(Debug)]
pub(super) struct LockedCall {
    key: CallKey,
    pub(super) source: ModuleSource,
    pub(super) entry: LockedModule,
    /// The version, or the `ref` of a git source. Other sources have neither.
    pub(super) release: Option<DependencyRelease>,
    /// Whether a downloaded module has the call.
    is_nested: bool,
}

impl Partner {
    /// Fails if a lock file is invalid.
    pub(super) fn read(name: String, root: &RootModule) -> Result<Self, Diagnostic> {
        let modules = read_module_lock(root)?;
        Ok(Self::new(name, read_locks_leniently(root)?, modules.as_ref(), root.tool))
    }

    pub(super) fn new(
        name: String,
        providers: ProviderLocks,
        modules: Option<&ModuleLock>,
        tool: Tool,
    ) -> Self {
        let calls = modules.map(|lock| {
            let mut calls = CallsByModule::new();
            for call in lock.calls.keys().filter_map(|key| LockedCall::new(key, lock, tool)) {
                let packages = calls.entry(call.source.directory().ok()).or_default();
                packages.entry(DependencyAddr::from_source(&call.source)).or_default().push(call);
            }
            calls
        });
        Self { name, providers, calls }
    }

    /// The entries of branches and moving tags. A call without a lock entry starts at their commits,
    /// so that it does not get a newer commit than the partner has tested.
    pub(crate) fn moving_entries(&self) -> ModuleLock {
        let packages = self.calls.iter().flat_map(BTreeMap::values);
        let calls = packages.flat_map(BTreeMap::values).flatten();
        let moving = calls.filter(|call| moving_ref(&call.source).is_some());
        ModuleLock { calls: moving.map(|call| (call.key.clone(), call.entry.clone())).collect() }
    }

    /// The calls of the module that `dependency` calls: the same directory of the same package.
    pub(super) fn calls_of(&self, dependency: &Dependency) -> Vec<&LockedCall> {
        let Some(source) = &dependency.source else { return Vec::new() };

        let packages = self.calls.as_ref().and_then(|calls| calls.get(&source.directory().ok()));
        let packages = packages.into_iter().flatten();
        let same = packages.filter(|(package, _)| is_same_package(package, &dependency.package));

        let mut calls: Vec<_> = same.flat_map(|(_, calls)| calls).collect();
        calls.sort_by_key(|&call| &call.key);
        calls
    }

    /// Those of [`Self::calls_of`] that correspond best to the call `key`, since a root module can
    /// call one module in several versions.
    ///
    /// The call with the same key wins. Next, a call in the user's files goes with another such call,
    /// and a call in a downloaded module with another of those. Last, the longest common end of the
    /// keys decides, so that `eu.vpc` goes with `us.vpc`.
    pub(super) fn closest_calls(&self, key: &CallKey, dependency: &Dependency) -> Vec<&LockedCall> {
        let closeness = |call: &LockedCall| {
            let names = call.key.rsplit('.').zip(key.rsplit('.'));
            let common_names = names.take_while(|(one, other)| one == other).count();
            (call.key == *key, call.is_nested == dependency.is_nested(), common_names)
        };

        let mut calls = self.calls_of(dependency);
        let best = calls.iter().map(|call| closeness(call)).max();
        calls.retain(|call| Some(closeness(call)) == best);
        calls
    }

    pub(super) fn has_module_lock(&self) -> bool {
        self.calls.is_some()
    }

    pub(super) fn has_package(&self, dependency: &Dependency) -> bool {
        match &dependency.id {
            DependencyId::Provider(addr) => self.providers.providers.contains_key(addr),
            DependencyId::Call(_) => !self.calls_of(dependency).is_empty(),
        }
    }
}

impl LockedCall {
    /// The call `key` of `lock`; `None` if its source is invalid.
    fn new(key: &CallKey, lock: &ModuleLock, tool: Tool) -> Option<Self> {
        let entry = lock.calls.get(key)?.clone();
        let source = ModuleSource::parse(entry.source.as_str(), tool).ok()?;
        let release = match &entry.version {
            Some(version) => Some(DependencyRelease::from_module(version)),
            None => git_release(&source).map(|git| {
                DependencyRelease::from_reference(git.reference.as_deref().unwrap_or("HEAD"))
            }),
        };

        let mut callers = key.match_indices('.').map(|(end, _)| &key[..end]);
        let is_nested = callers.any(|caller| lock.calls.contains_key(caller));
        Some(Self { key: key.clone(), source, entry, release, is_nested })
    }
}

fn git_release(source: &ModuleSource) -> Option<GitRelease> {
    let ModuleSource::Remote(module) = source else { return None };
    GitRelease::from_remote(module)
}

/// The release of a git source whose `ref` is expected to move.
pub(super) fn moving_ref(source: &ModuleSource) -> Option<GitRelease> {
    git_release(source).filter(|git| {
        !git.git_ref().is_named_like_release() && git.git_ref().kind() != RefKind::Commit
    })
}
