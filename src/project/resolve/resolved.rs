//! The result of resolving a root module.

use std::collections::BTreeMap;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLocks};
use provender_configuration::{DependencyGraph, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ProviderAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::version::{ModuleVersion, Version, VersionConstraints};
use provender_packages::module::ModuleMismatch;

use crate::resolve::private_overrides::PrivateOverrides;
use crate::resolve::unused::{KeepReason, OtherProviderUsers};
use crate::roots::{ConfigRequirements, DependencyScope};
use crate::tool_change::{LockedVersion, ToolChange};

/// The dependencies of a root module: its module graph, the selected versions, the lock files that
/// they started from, and the parts that could not be read.
///
/// `Resolver` creates it, or `install` does after installing the modules. Commands never edit the
/// result. They ask for other versions beforehand, with `VersionOverrides`. The failure of a single
/// dependency is stored here, so callers must check [`Self::errors`].
#[derive(Debug)]
pub struct ResolvedRoot {
    pub(super) tool: Tool,
    pub(super) scope: DependencyScope,
    pub(super) locks: LoadedLocks,
    pub(super) required: ConfigRequirements,
    pub(super) calls: BTreeMap<CallKey, ResolvedCall>,
    /// The selected provider versions; `None` until the command selects them.
    pub(super) selection: Option<SelectedProviders>,
    pub(super) other_users: OtherProviderUsers,
    pub(super) tool_change: ToolChange,
    pub(crate) private_overrides: PrivateOverrides,
}

/// The constraints on each provider.
pub(crate) type ProviderConstraints = BTreeMap<ProviderAddr, VersionConstraints>;

/// The providers that a command installs or locks in a root module, from `select_providers`.
#[derive(Debug, Default)]
pub(crate) struct SelectedProviders {
    pub(super) constraints: ProviderConstraints,
    /// The selected version of each provider, or the error that prevented a selection.
    pub(super) versions: BTreeMap<ProviderAddr, Result<Version, Diagnostic>>,
}

/// Both lock files of a root module.
#[derive(Debug, Default)]
pub struct LoadedLocks {
    /// The providers as they are in the file; none if there is no file.
    pub on_disk: ProviderLocks,
    /// `on_disk` plus the versions that are locked for the other tool, under this tool's addresses.
    /// These have no hashes, and are never written. [`ResolvedRoot::new`] fills this.
    pub usable: ProviderLocks,
    /// `None` if there is no module lock.
    pub modules: Option<ModuleLock>,
    /// Whether the dependency lock file belongs to the source of this unit.
    pub shares_providers: bool,
    /// Whether the module lock belongs to the source of this unit.
    pub shares_modules: bool,
    /// Whether this run cannot lead to a change of the files, so that it may guess their tool.
    pub is_never_written: bool,
}

/// A call of a module that is not local.
#[derive(Debug)]
pub struct ResolvedCall {
    pub call: UnresolvedCall,
    /// The selected version of a registry module.
    pub version: Option<ModuleVersion>,
    /// The version that is installed from the same source, even if the call no longer allows it.
    pub installed: Option<ModuleVersion>,
    /// The version that a fresh `init` selects, if the call has kept an older, installed one.
    pub newer: Option<ModuleVersion>,
    pub package: CallPackage,
    /// The commit of the lock entry that the call has used.
    pub locked_commit: Option<CommitId>,
}

/// The result of reading the package of a module call.
#[derive(Debug)]
pub enum CallPackage {
    /// The package was read and hashed, or a merge keeps it as a side has hashed it. Holds the entry
    /// for the module lock.
    Hashed(LockedModule),
    /// The installed files were read instead of the package, so its commit or archive is unknown.
    Installed,
    /// The package was skipped without an error: it is locked but not cached in an offline run, the
    /// loader lacks it, or a mirror leaves it out because of `direct`.
    Unread,
    /// The package is not available. `mismatch` is set if it differs from the locked package.
    Failed { error: Diagnostic, mismatch: Option<Box<ModuleMismatch>> },
}

impl CallPackage {
    /// Why the package is not available; `None` unless it has failed.
    pub fn error(&self) -> Option<&Diagnostic> {
        match self {
            Self::Failed { error, .. } => Some(error),
            Self::Hashed(_) | Self::Installed | Self::Unread => None,
        }
    }
}

impl LoadedLocks {
    /// The locked version of a provider, even if the constraints no longer allow it.
    pub fn provider_version(&self, addr: &ProviderAddr) -> Option<&Version> {
        self.usable.providers.get(addr).map(|lock| &lock.version)
    }

    /// Like [`Self::provider_version`], and says which tool has locked the version.
    pub fn locked_version(&self, addr: &ProviderAddr) -> Option<LockedVersion<&Version>> {
        match self.on_disk.providers.get(addr) {
            Some(lock) => Some(LockedVersion::Own(&lock.version)),
            None => self.provider_version(addr).map(LockedVersion::OtherTool),
        }
    }

    /// The entry of a call in the module lock, even if it no longer matches the call.
    pub fn module(&self, key: &CallKey) -> Option<&LockedModule> {
        self.modules.as_ref()?.calls.get(key)
    }
}

impl ResolvedRoot {
    /// A root module whose modules have been read. Blocks the thread.
    ///
    /// Fails if a tool that was only detected would replace the other tool's lock entries.
    pub fn new(
        root: &RootModule,
        scope: DependencyScope,
        mut locks: LoadedLocks,
        mut required: ConfigRequirements,
        calls: BTreeMap<CallKey, ResolvedCall>,
    ) -> Result<Self, Diagnostic> {
        if scope == DependencyScope::Modules {
            required.requirements.clear();
        }

        let other_users = OtherProviderUsers::find(root, &required, &locks.on_disk);
        let tool_change = ToolChange::new(root, &locks, &required)?;
        locks.usable = required.usable_locks(&locks.on_disk, root);

        Ok(Self {
            tool: root.tool,
            scope,
            locks,
            required,
            calls,
            selection: None,
            other_users,
            tool_change,
            private_overrides: PrivateOverrides::default(),
        })
    }

    /// The same root module, with the versions of its providers.
    pub(crate) fn with_selection(self, selection: SelectedProviders) -> Self {
        Self { selection: Some(selection), ..self }
    }

    pub fn tool(&self) -> Tool {
        self.tool
    }

    /// The kinds of dependencies that were resolved.
    pub fn scope(&self) -> DependencyScope {
        self.scope
    }

    /// The lock files that the resolution started from.
    pub fn locks(&self) -> &LoadedLocks {
        &self.locks
    }

    /// The module graph, the constraints on providers, and the unresolved parts.
    pub fn required(&self) -> &ConfigRequirements {
        &self.required
    }

    /// The calls of modules that are not local.
    pub fn calls(&self) -> &BTreeMap<CallKey, ResolvedCall> {
        &self.calls
    }

    pub(crate) fn into_calls(self) -> BTreeMap<CallKey, ResolvedCall> {
        self.calls
    }

    pub fn into_graph(self) -> DependencyGraph {
        self.required.graph
    }

    /// The providers that the command works on. Without a selection, all that are required.
    pub fn constraints(&self) -> &ProviderConstraints {
        match &self.selection {
            Some(selection) => &selection.constraints,
            None => &self.required.requirements,
        }
    }

    /// The version of each selected provider, or why it has none.
    pub fn providers(&self) -> impl Iterator<Item = (&ProviderAddr, &Result<Version, Diagnostic>)> {
        self.selection.iter().flat_map(|selection| &selection.versions)
    }

    /// The selected version of a provider.
    pub fn provider_version(&self, addr: &ProviderAddr) -> Option<&Version> {
        self.selection.as_ref()?.versions.get(addr)?.as_ref().ok()
    }

    /// Whether the lock files move to the other tool, and which entries that concerns.
    pub fn tool_change(&self) -> &ToolChange {
        &self.tool_change
    }

    /// The tool for the header of the dependency lock file. Only a move changes it.
    pub(crate) fn header_tool(&self) -> Tool {
        if self.tool_change.is_move {
            return self.tool;
        }
        self.locks.on_disk.header.unwrap_or(self.tool)
    }

    /// The error for a move that cannot be whole, unless another error already gives the cause.
    pub(crate) fn blocked_move_error(&self) -> Option<Diagnostic> {
        let blocker = self.tool_change.blocker.as_ref()?;
        self.errors().next().is_none().then(|| blocker.clone())
    }

    /// Why the entry of `addr` has to stay although nothing that was read requires it.
    pub(super) fn keep_reason(&self, addr: &ProviderAddr) -> Option<KeepReason> {
        if self.tool_change.keeps(addr) {
            return Some(KeepReason::OtherTool);
        }
        self.other_users.keep_reason(addr)
    }

    /// The calls whose packages have failed, with their errors.
    pub(crate) fn failed_calls(&self) -> impl Iterator<Item = (&UnresolvedCall, &Diagnostic)> {
        self.calls.values().filter_map(|called| Some((&called.call, called.package.error()?)))
    }

    /// Whether the package of a call has failed, or its source lacks a value. That module may exclude
    /// the version that a provider would get now, and the next run would then fail.
    pub(crate) fn has_failed_call(&self) -> bool {
        let mut unknown = self.required.unresolved.unknown_sources.iter();
        self.failed_calls().next().is_some()
            || unknown.any(|call| self.required.failures.contains(&call.error))
    }

    /// The errors of the providers that have no version.
    pub(crate) fn provider_errors(&self) -> impl Iterator<Item = &Diagnostic> {
        self.providers().filter_map(|(_, version)| version.as_ref().err())
    }

    /// The errors for module downloads that have unsupported syntax and no lock entry.
    pub fn unlocked_downloads(&self) -> Vec<Diagnostic> {
        if self.scope == DependencyScope::Providers {
            return Vec::new();
        }
        self.required.unresolved.unlocked_downloads(self.locks.modules.as_ref())
    }

    /// The errors for provider requirements that have unsupported syntax and no lock entry.
    pub fn unlocked_providers(&self) -> Vec<Diagnostic> {
        if self.scope == DependencyScope::Modules {
            return Vec::new();
        }
        self.required.unresolved.unlocked_providers(&self.locks.usable)
    }

    /// The required providers that are not locked, and on which an unresolved part may have
    /// constraints. The tool could refuse any version that is selected for them.
    pub(crate) fn unselectable_providers(&self) -> Vec<(ProviderAddr, Diagnostic)> {
        let required = self.required.requirements.keys();
        let unlocked = required.filter(|addr| self.locks.provider_version(addr).is_none());
        let with_cause = |addr: &ProviderAddr| {
            Some((addr.clone(), self.required.unresolved.constraint_on(addr)?))
        };
        unlocked.filter_map(with_cause).collect()
    }

    /// Everything that failed: sources that cannot be computed, packages, and providers.
    pub fn errors(&self) -> impl Iterator<Item = &Diagnostic> {
        let packages = self.failed_calls().map(|(_, error)| error);
        self.required.failures.iter().chain(packages).chain(self.provider_errors())
    }
}

/// Whether `key` is `call` or a call below it.
pub(super) fn is_in_call(key: &str, call: &str) -> bool {
    key == call || key.starts_with(&format!("{call}."))
}
