//! A module call that needs its package, before and after its version is selected.

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, UnresolvedCall};
use provender_foundation::address::ModuleAddr;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{CommitScope, LockedCommit};
use provender_protocols::registry::SpecifiedModule;

use crate::gate::Admitted;
use crate::module::download::Subdir;
use crate::module::install::manifest_format::ModulesManifest;
use crate::module::lock::entries::{
    PinIndex, find_counterpart_entry, find_entry_of_source, find_lock_entry, pins_package,
};
use crate::report::{Action, ModuleOutcome};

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
    /// Whether a cached release will do while its git host is down. It will not for an upgrade, or for
    /// a new lock entry.
    pub outlasts_outage: bool,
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
            outlasts_outage: false,
        }
    }

    /// Creates the job that keeps what a root module has for `call`, which is unresolved in `walk`.
    /// Every command selects by this order:
    ///
    /// 1. The call's own lock entry, or else the entry of another call with its pin.
    /// 2. The version that is locked for the other tool, whatever its age, or else its major version.
    /// 3. The version that the other tool has `installed`, or else its major version.
    pub fn keeping(
        call: UnresolvedCall,
        lock: Option<(&ModuleLock, &PinIndex)>,
        installed: Option<&ModulesManifest>,
        walk: &ModuleWalk,
    ) -> Self {
        let locked = lock.and_then(|(lock, pins)| {
            let own = find_lock_entry(lock, &call).cloned();
            own.or_else(|| find_entry_of_source(lock, pins, &call, walk))
        });
        if locked.is_some() {
            return Self::new(call, locked);
        }

        let previous = lock.and_then(|(lock, _)| find_counterpart_entry(lock, &call));
        let version = match previous {
            Some(old) => old.version.clone(),
            None => installed.and_then(|manifest| manifest.counterpart_version(&call)).cloned(),
        };
        let is_allowed = |version: &ModuleVersion| {
            call.constraints.as_ref().is_none_or(|allowed| allowed.allows(version))
        };

        Self {
            previous: previous.cloned().map(Box::new),
            preferred: version.clone().filter(is_allowed),
            preferred_major: version,
            ..Self::new(call, None)
        }
    }

    /// The version of the [`Self::previous`] entry.
    pub(crate) fn previous_version(&self) -> Option<&ModuleVersion> {
        self.previous.as_ref()?.version.as_ref()
    }

    /// The outcome of the call. Names the previous version if another one is selected.
    pub(crate) fn outcome(&self, action: Action) -> ModuleOutcome {
        let version = self.version.as_ref();
        let previous = self.previous_version().filter(|previous| Some(*previous) != version);
        let previous = previous.map(ToString::to_string);
        ModuleOutcome { previous, ..ModuleOutcome::for_call(&self.call, version, action) }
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
    pub package: Admitted<ModulePackage>,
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

#[cfg(test)]
mod tests {
    use provender_foundation::address::{ModuleSource, Tool};

    use super::*;

    const OWN: &str = "registry.terraform.io/acme/vpc/aws";
    const OTHER: &str = "registry.opentofu.org/acme/vpc/aws";

    fn lock(entries: &[(&str, &str, &str)]) -> ModuleLock {
        let block = |(key, source, version): &(&str, &str, &str)| {
            let commit = "a".repeat(40);
            let hash = "a".repeat(42);
            format!(
                "module \"{key}\" {{\nsource = \"{source}\"\nversion = \"{version}\"\ncommit = \"{commit}\"\nhash = \"h1:{hash}A=\"\n}}\n"
            )
        };
        ModuleLock::parse(&entries.iter().map(block).collect::<String>()).unwrap()
    }

    #[test]
    fn call_keeps_the_first_version_that_its_root_module_has() {
        let tool = Tool::Terraform;
        let call = UnresolvedCall {
            key: "vpc".parse().unwrap(),
            ..UnresolvedCall::from_command_line(
                0,
                ModuleSource::parse(OWN, tool).unwrap(),
                Some(">= 1.1".parse().unwrap()),
            )
        };
        let record = format!(r#"{{"Key":"vpc","Source":"{OTHER}","Version":"1.4.0","Dir":"x"}}"#);
        let manifest = format!(r#"{{"Modules":[{record}]}}"#);
        let manifest = ModulesManifest::parse(manifest.as_bytes(), tool).unwrap();

        // The locked version, the preferred one, and the one whose major version is preferred.
        for (entries, installed, expected) in [
            (&[("vpc", OWN, "1.1.0"), ("old", OWN, "1.2.0")][..], Some(&manifest), "1.1.0 - -"),
            (&[("old", OWN, "1.2.0")], Some(&manifest), "1.2.0 - -"),
            (&[("vpc", OTHER, "1.3.0"), ("old", OWN, "1.2.0")], Some(&manifest), "- 1.3.0 1.3.0"),
            (&[("vpc", OTHER, "1.0.0")], None, "- - 1.0.0"),
            (&[("old", OWN, "1.0.0")], Some(&manifest), "- 1.4.0 1.4.0"),
            (&[("vpc", OWN, "1.0.0"), ("old", OWN, "1.2.0")], None, "- - -"),
        ] {
            let walk = ModuleWalk::without_root(tool);
            let job = ModuleJob::keeping(
                call.clone(),
                Some((&lock(entries), &PinIndex::default())),
                installed,
                &walk,
            );

            let versions = [job.version, job.preferred, job.preferred_major];
            let versions = versions.map(|found| found.map_or("-".to_owned(), |v| v.to_string()));
            assert_eq!(versions.join(" "), expected, "{entries:?}");
        }
    }
}
