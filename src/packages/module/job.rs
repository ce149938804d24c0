//! A module call that needs its package, before and after its version is selected.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::ModuleAddr;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{CommitScope, LockedCommit};
use provender_protocols::registry::SpecifiedModule;

use crate::gate::Admitted;
use crate::module::download::Subdir;
use crate::module::lock::entries::pins_package;

/// A module call whose package has to be fetched.
pub struct ModuleJob {
    /// The index of the module tree, for commands that follow several at once.
    pub tree_index: usize,
    pub call: UnresolvedCall,
    /// The lock entry that the package has to match.
    pub locked: Option<LockedModule>,
    /// Where in the repository the locked commit may be, if the source names a git branch.
    pub commit_scope: CommitScope,
    /// The version of a registry module; `None` until it is selected.
    pub version: Option<ModuleVersion>,
    /// The lock entry, if another package may be selected. The minimum age does not apply to its
    /// version.
    pub previous: Option<Box<LockedModule>>,
    /// The version to select instead of the newest one, if it is available and the rules allow it.
    pub preferred: Option<ModuleVersion>,
    /// A version whose major version is preferred, if `preferred` cannot be selected.
    pub preferred_major: Option<ModuleVersion>,
}

impl ModuleJob {
    /// Creates a job for `call` that keeps the version of its lock entry, if it has one.
    pub fn new(call: UnresolvedCall, locked: Option<LockedModule>) -> Self {
        let version = locked.as_ref().and_then(|locked| locked.version.clone());
        let commit_scope = CommitScope::Repository;
        Self {
            tree_index: 0,
            call,
            locked,
            commit_scope,
            version,
            previous: None,
            preferred: None,
            preferred_major: None,
        }
    }

    /// Creates a job for `call` that starts from `old`, its entry in the other tool's registry. It
    /// keeps that version if the source has it, whatever its age, or else its major version.
    pub fn from_counterpart(call: UnresolvedCall, old: &LockedModule) -> Self {
        let constraints = call.constraints.as_ref();
        let is_allowed =
            |version: &ModuleVersion| constraints.is_none_or(|allowed| allowed.allows(version));

        Self {
            previous: Some(Box::new(old.clone())),
            preferred: old.version.clone().filter(is_allowed),
            preferred_major: old.version.clone(),
            ..Self::new(call, None)
        }
    }

    /// The same job, which keeps the `installed` version if it can, or else its major version.
    #[must_use]
    pub fn preferring(self, installed: &ModuleVersion) -> Self {
        Self {
            preferred: Some(installed.clone()),
            preferred_major: Some(installed.clone()),
            ..self
        }
    }

    /// The version of the [`Self::previous`] entry.
    pub(crate) fn previous_version(&self) -> Option<&ModuleVersion> {
        self.previous.as_ref()?.version.as_ref()
    }

    /// The lock entry, if it identifies a package.
    pub fn locked_package(&self) -> Option<&LockedModule> {
        self.locked.as_ref().filter(|locked| pins_package(locked, &self.call.source))
    }

    /// The entry in the other tool's registry, if the call has kept its version. Its hash and its
    /// directory still bind (promise 4).
    pub(crate) fn counterpart_entry(&self) -> Option<&LockedModule> {
        let old = self.previous.as_deref()?;
        let is_same_release = old.version.as_ref()?.cmp_precedence(self.version.as_ref()?).is_eq();
        (is_same_release && old.source.is_counterpart_of(&self.call.source.id())).then_some(old)
    }

    /// The entry that fixes the files of the package, and the module's directory in it.
    pub(crate) fn binding_entry(&self) -> Option<&LockedModule> {
        self.locked_package().or_else(|| self.counterpart_entry())
    }

    /// Whether a package is the locked commit, which need not be the source's current one.
    pub(super) fn is_locked_commit(&self, identity: &PackageIdentity) -> bool {
        self.locked_commit().is_some_and(|locked| identity.commit() == Some(&locked.id))
    }

    /// The commit of the lock entry, if it has one.
    pub(super) fn locked_commit(&self) -> Option<LockedCommit> {
        let id = self.locked.as_ref()?.identity.commit()?.clone();
        Some(LockedCommit { id, scope: self.commit_scope })
    }
}

/// A call, and the package that it leads to.
pub struct ResolvedModuleJob {
    pub job: ModuleJob,
    pub release: Admitted,
    pub package: ModulePackage,
    /// The module's directory in the package, as the call names it.
    pub subdir: Subdir,
}

/// A module package, as calls name it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModulePackage {
    /// A version of a module in a registry.
    Release(ModuleAddr, ModuleVersion),
    Remote(SpecifiedModule),
}

impl ModulePackage {
    /// Identifies the package among all others.
    pub fn key(&self) -> String {
        match self {
            Self::Release(addr, version) => format!("{addr} {version}"),
            Self::Remote(module) => module.module.package().to_owned(),
        }
    }
}
