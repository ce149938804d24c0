//! One tree of modules to mirror, which starts from a root module or from one version of a module.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleAddr, ModuleSource, RegistryModule, Tool};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs::ReadRoot;
use provender_foundation::settings::display_path_in_repository;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{find_lock_entry, read_module_lock, start_walk};
use provender_packages::provider::{ProviderRequirement, VersionLimit};
use provender_packages::report::Warnings;
use provender_project::{Completeness, RootRequirements};
use provender_protocols::http::SpecifiedBy;

use crate::providers::requirements_from_required;

/// The directory in registries' packages with the modules that callers can use directly.
const SUBMODULES: &str = "modules";

/// A tree of modules to mirror.
pub(super) struct MirrorTree {
    pub(super) walk: ModuleWalk,
    pub(super) start: Start,
    pub(super) completeness: Completeness,
    /// The first modules in the tree of a version, by their keys in the walk: the module itself,
    /// then the modules in its package that callers can use directly.
    seeds: BTreeMap<CallKey, RegistryModule>,
    /// The module lock of the root module.
    lock: Option<ModuleLock>,
    limit: VersionLimit,
    /// The root module that needs the tree.
    pub(super) required_by: Option<String>,
}

/// Where the tree starts.
pub(super) enum Start {
    /// The calls of a root module.
    Root(Box<RootModule>),
    /// A version of a module, with the modules in its package that callers can use directly.
    Version(Box<ModuleAddr>, ModuleVersion),
}

impl MirrorTree {
    /// The tree of a root module, at the locked versions unless an option asks for more.
    pub(super) fn for_root(root: RootModule, limit: VersionLimit) -> Result<Self, Diagnostic> {
        let lock = read_module_lock(&root)?;
        let lock = if root.is_first_party { lock } else { None };
        let mut walk = start_walk(&root)?;

        // Trust the locked source of a Terragrunt unit as if the unit's file had named it. Other lock
        // entries may be calls of third parties, so they are only reached through their callers
        // (promise 6).
        if let Some(locked) = lock.as_ref().and_then(|lock| lock.calls.get(&CallKey::unit_source()))
            && let Some(source) = locked_source(locked, root.tool)
        {
            let version = locked.version.as_ref().map(ToString::to_string);
            walk.assume_unit_source(&source, version.as_deref());
        }

        Ok(Self {
            lock,
            limit,
            required_by: Some(display_path_in_repository(&root.dir)),
            walk,
            start: Start::Root(Box::new(root)),
            completeness: Completeness::Complete,
            seeds: BTreeMap::new(),
        })
    }

    pub(super) fn for_version(addr: &ModuleAddr, version: ModuleVersion, tool: Tool) -> Self {
        let mut tree = Self {
            walk: ModuleWalk::without_root(tool),
            seeds: BTreeMap::new(),
            start: Start::Version(Box::new(addr.clone()), version),
            completeness: Completeness::Complete,
            lock: None,
            required_by: None,
            limit: VersionLimit::Default,
        };

        tree.seed(addr, "");
        tree
    }

    /// Adds a synthetic call of `addr//subdir` to the walk, and returns its key.
    fn seed(&mut self, addr: &ModuleAddr, subdir: &str) -> CallKey {
        let module = RegistryModule { addr: addr.clone(), subdir: subdir.to_owned() };
        let source = ModuleSource::Registry(module.clone());
        let call = UnresolvedCall::from_command_line(self.seeds.len(), source, None);
        let key = call.key.clone();

        self.seeds.insert(key.clone(), module);
        self.walk.add_unresolved(call);
        key
    }

    /// The module that the tree starts from, if `key` is its key.
    fn start_of(&self, key: &str) -> Option<(&ModuleAddr, &ModuleVersion)> {
        match &self.start {
            Start::Version(addr, version) if key == CallKey::numbered(0).as_str() => {
                Some((addr, version))
            }
            Start::Version(..) | Start::Root(_) => None,
        }
    }

    /// The key for reports, which starts with the address of the tree's first module.
    pub(super) fn display_key(&self, key: &str) -> String {
        let first = key.split('.').next().unwrap_or(key);
        match self.seeds.get(first) {
            Some(module) => format!("{module}{}", &key[first.len()..]),
            None => key.to_owned(),
        }
    }

    /// The version of a call that needs no selection: the version of the tree's first module, or the
    /// locked version.
    pub(super) fn fixed_version(&self, call: &UnresolvedCall) -> Option<ModuleVersion> {
        if let Some((_, version)) = self.start_of(&call.key) {
            return Some(version.clone());
        }

        if self.limit == VersionLimit::Default { self.previous(call) } else { None }
    }

    /// The version of a call in the module lock.
    pub(super) fn previous(&self, call: &UnresolvedCall) -> Option<ModuleVersion> {
        find_lock_entry(self.lock.as_ref()?, call)?.version.clone()
    }

    /// The lock entry of a call, if it has the selected version.
    pub(super) fn locked(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
    ) -> Option<&LockedModule> {
        let locked = find_lock_entry(self.lock.as_ref()?, call)?;
        (locked.version.as_ref() == version).then_some(locked)
    }

    /// Replaces the keys in the walk's failures by their [`Self::display_key`].
    fn label_failures(&mut self) {
        let mut failures = std::mem::take(&mut self.walk.failures);
        for failure in &mut failures {
            failure.key = self.display_key(&failure.key);
        }
        self.walk.failures = failures;
    }

    /// The name of a call in messages. `version` is the selected version, and `path` is the
    /// position of the call.
    pub(super) fn label(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        path: &str,
    ) -> String {
        if let Some((addr, version)) = self.start_of(&call.key) {
            return format!("module `{addr}` {version}");
        }

        let version_suffix = |version: &ModuleVersion| format!(" {version}");
        let source = call.source.redacted();
        let version = version.map(version_suffix).unwrap_or_default();

        match call.key.rsplit_once('.') {
            // The position is in a fetched package, not in one of the user's files.
            Some((caller, name)) if self.is_fetched(caller) => {
                let (key, caller_version) = match (&self.start, self.start_of(caller)) {
                    (Start::Root(_), _) => (&*call.key, String::new()),
                    (Start::Version(..), Some((_, version))) => (name, version_suffix(version)),
                    (Start::Version(..), None) => (name, String::new()),
                };
                let caller = self.display_key(caller);
                format!(
                    "module `{key}` from `{source}`{version} ({path} in module `{caller}`{caller_version})"
                )
            }
            Some(_) | None => format!("module `{}` from `{source}`{version} ({path})", call.key),
        }
    }

    /// Whether a module, or any of its ancestors in the tree, has a remote source.
    fn is_fetched(&self, key: &str) -> bool {
        let is_prefix = |other: &str| {
            let rest = key.strip_prefix(other);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };

        let mut above = self.walk.modules.iter().filter(|(key, _)| is_prefix(key));
        above.any(|(_, module)| {
            let source = module.source.as_ref();
            source.is_some_and(|source| !matches!(source, ModuleSource::Local(_)))
        })
    }

    /// Records that the module of a call is in `dir` of `package`. `version` is only set for
    /// modules from registries. Blocks.
    pub(super) fn record_module(
        &mut self,
        call: &UnresolvedCall,
        package: &Path,
        dir: &Path,
        version: Option<&ModuleVersion>,
    ) {
        let text = dir.to_string_lossy();
        let in_package = Some(package.to_owned());
        self.walk.resolve_call(&call.key, in_package, text, version.cloned());

        if let Some((addr, _)) = self.start_of(&call.key) {
            let addr = addr.clone();
            self.record_submodules(&addr, package, dir, version);
        }
    }

    fn record_submodules(
        &mut self,
        addr: &ModuleAddr,
        package: &Path,
        dir: &Path,
        version: Option<&ModuleVersion>,
    ) {
        let within = ReadRoot::new(package);
        let Ok(submodules) = within.resolve(&dir.join(SUBMODULES)) else {
            return;
        };

        let mut names = provender_foundation::fs::file_names(&submodules).unwrap_or_default();
        names.sort_unstable();

        for name in names.iter().filter(|name| !name.starts_with('.')) {
            let dir = dir.join(SUBMODULES).join(name);
            // A link to a local directory is not a module of the package.
            if within.resolve(&dir).is_ok_and(|dir| dir.is_dir()) {
                let key = self.seed(addr, &format!("{SUBMODULES}/{name}"));
                let text = dir.to_string_lossy();
                let in_package = Some(package.to_owned());
                self.walk.resolve_call(&key, in_package, text, version.cloned());
            }
        }
    }

    /// The providers that the modules require. Adds the modules that cannot be read to `failures`.
    pub(super) fn into_requirements(
        mut self,
        limit: VersionLimit,
        failures: &mut Vec<Diagnostic>,
    ) -> Result<Vec<ProviderRequirement>, Diagnostic> {
        self.label_failures();

        let (module, version) = match self.start {
            Start::Root(root) => {
                // The error for an unreadable unit names no file, so add the unit's directory.
                let unit =
                    self.walk.has_unknown_parts().then(|| root.dir.user_display().to_string());
                let required = RootRequirements::from_walk(self.walk, &root, Warnings::Show);
                let mut required =
                    required.map_err(|error| error.in_root("mirror", unit.as_deref()))?;

                required.add_state(&root, Warnings::Show)?;
                failures.append(&mut required.failures);
                return requirements_from_required(required, &root, limit);
            }
            Start::Version(module, version) => (module, version),
        };

        let required = self.walk.requirements();
        failures.extend(self.walk.failures.into_iter().map(Diagnostic::from));

        let requirement = |(addr, constraints)| ProviderRequirement {
            addr,
            constraints,
            choice: limit.choice(),
            previous: None,
            locked: Vec::new(),
            by: Some(format!("{module} {version}")),
            host_by: SpecifiedBy::ThirdParty,
        };
        Ok(required.into_iter().map(requirement).collect())
    }

    /// Names the first thing that a finished tree lacks because a unit cannot be read completely.
    pub(super) fn omission(&self) -> Option<String> {
        let Start::Root(root) = &self.start else { return None };
        if !self.walk.has_unknown_parts() || self.completeness != Completeness::Complete {
            return None;
        }

        let dir = root.dir.user_display();
        let modules = &self.walk.modules;
        if !modules.contains_key(&CallKey::root()) {
            return Some(format!("the source of `{dir}`"));
        }

        let mut locked = self.lock.as_ref()?.calls.keys();
        let key = locked.find(|key| !key.is_unit_source() && !modules.contains_key(*key))?;
        Some(format!("module `{key}` of `{dir}`"))
    }

    /// Gives up a call. The reason is reported elsewhere.
    pub(super) fn abandon(&mut self, call: &UnresolvedCall) {
        self.walk.skip_call(&call.key);
        self.completeness = Completeness::ModulesMissing;
    }
}

/// The source in a lock entry; `None` if a secret in it is masked.
fn locked_source(locked: &LockedModule, tool: Tool) -> Option<ModuleSource> {
    if locked.source.contains("***") {
        return None;
    }

    let source = match locked.version {
        Some(_) => ModuleSource::parse_versioned(&locked.source, tool),
        None => ModuleSource::parse(&locked.source, tool),
    };

    source.ok().filter(|source| !matches!(source, ModuleSource::Local(_)))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    #[test]
    fn symlink_out_of_the_package_is_not_a_submodule() {
        let dir = tempfile::tempdir().unwrap();
        let package = dir.path().join("package");
        for module in ["package/modules/real", "package/hidden", "own"] {
            fs::create_dir_all(dir.path().join(module)).unwrap();
            fs::write(dir.path().join(module).join("main.tf"), "").unwrap();
        }
        symlink("../../own", package.join("modules/away")).unwrap();
        symlink("../hidden", package.join("modules/near")).unwrap();

        let addr = ModuleAddr::parse("a/b/c", Tool::Terraform).unwrap();
        let mut tree = MirrorTree::for_version(&addr, "1.0.0".parse().unwrap(), Tool::Terraform);
        let call = tree.walk.advance().remove(0);

        tree.record_module(&call, &package, &package, None);
        assert!(tree.walk.advance().is_empty());

        let found = tree.walk.modules.keys().map(|key| tree.display_key(key));
        let module = "registry.terraform.io/a/b/c";
        let expected =
            ["", "//modules/near", "//modules/real"].map(|subdir| format!("{module}{subdir}"));
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
