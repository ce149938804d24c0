//! The tree of modules that starts from one version of a module.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::{ModuleWalk, UnresolvedCall, UnresolvedPartKind};
use provender_foundation::address::{
    CallKey, ModuleAddr, ModuleSource, RegistryModule, SourceAuthor, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::{ReadRoot, to_slash_string};
use provender_foundation::version::ModuleVersion;
use provender_packages::provider::{ProviderRequirement, RequirementKind, VersionLimit};
use provender_packages::report::deny_hint;
use provender_protocols::http::SpecifiedBy;

use crate::modules::ModuleMirrorRequirement;

/// The directory in registries' packages with the modules that callers can use directly.
const SUBMODULES: &str = "modules";

/// A version of a module, with the modules in its package that callers can use directly.
pub(super) struct MirroredModuleTree {
    pub(super) walk: ModuleWalk,
    pub(super) module: ModuleMirrorRequirement,
    version: ModuleVersion,
    /// The first modules in the tree, by their keys in the walk: the module itself, then the others
    /// in its package.
    seeds: BTreeMap<CallKey, RegistryModule>,
    /// Whether this is an extra version: not the newest one requested, or in addition to the one
    /// that a root module selects. If it fails, the hint shows how to deny it.
    pub(super) is_optional: bool,
}

impl MirroredModuleTree {
    pub(super) fn new(
        module: &ModuleMirrorRequirement,
        version: ModuleVersion,
        tool: Tool,
    ) -> Self {
        let walk = ModuleWalk::without_root(tool);
        let module = module.clone();

        let mut tree = Self { walk, module, version, seeds: BTreeMap::new(), is_optional: false };
        tree.seed("");
        tree
    }

    /// A hint that shows how to deny this version; `None` unless it is optional or comes from a
    /// pattern.
    pub(super) fn deny_hint(&self) -> Option<String> {
        let addr = &self.module.request.addr;
        (self.is_optional || self.module.is_matched).then(|| deny_hint(addr, &self.version))
    }

    /// Adds a synthetic call of `addr//subdir` to the walk, and returns its key.
    fn seed(&mut self, subdir: &str) -> CallKey {
        let addr = self.module.request.addr.clone();
        let module = RegistryModule { addr, subdir: subdir.to_owned() };
        let source = ModuleSource::Registry(module.clone());

        let mut call = UnresolvedCall::from_command_line(self.seeds.len(), source, None);
        if self.module.specified_by == SpecifiedBy::ThirdParty {
            call.origin = SourceAuthor::ThirdParty;
        }
        let key = call.key.clone();

        self.seeds.insert(key.clone(), module);
        self.walk.add_unresolved(call);
        key
    }

    /// The module that the tree starts from, if `key` is its key.
    fn start_of(&self, key: &str) -> Option<(&ModuleAddr, &ModuleVersion)> {
        (key == CallKey::numbered(0).as_str()).then_some((&self.module.request.addr, &self.version))
    }

    /// The key for reports, which starts with the address of the tree's first module.
    pub(super) fn display_key(&self, key: &str) -> String {
        let first = key.split('.').next().unwrap_or(key);
        match self.seeds.get(first) {
            Some(module) => format!("{module}{}", &key[first.len()..]),
            None => key.to_owned(),
        }
    }

    /// The version of the tree's first module, which needs no selection.
    pub(super) fn fixed_version(&self, call: &UnresolvedCall) -> Option<&ModuleVersion> {
        self.start_of(&call.key).map(|(_, version)| version)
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
                let caller_version =
                    self.start_of(caller).map(|(_, version)| version_suffix(version));
                let caller_version = caller_version.unwrap_or_default();
                let caller = self.display_key(caller);
                format!(
                    "module `{name}` from `{source}`{version} ({path} in module `{caller}`{caller_version})"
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
    /// modules from registries. Blocks the thread.
    pub(super) fn record_module(
        &mut self,
        call: &UnresolvedCall,
        package: &Path,
        dir: &Path,
        version: Option<&ModuleVersion>,
    ) {
        let text = to_slash_string(dir);
        let in_package = Some(package.to_owned());
        self.walk.resolve_call(&call.key, in_package, text, version.cloned());

        if self.start_of(&call.key).is_some() {
            self.record_submodules(package, dir, version);
        }
    }

    fn record_submodules(&mut self, package: &Path, dir: &Path, version: Option<&ModuleVersion>) {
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
                let key = self.seed(&format!("{SUBMODULES}/{name}"));
                let text = to_slash_string(&dir);
                let in_package = Some(package.to_owned());
                self.walk.resolve_call(&key, in_package, text, version.cloned());
            }
        }
    }

    /// The providers that the modules require. Adds the modules that cannot be read to `failures`.
    pub(super) fn into_requirements(
        mut self,
        failures: &mut Vec<Diagnostic>,
    ) -> Vec<ProviderRequirement> {
        self.label_failures();

        let hint = self.deny_hint();
        let mut fail = |error: Diagnostic| failures.push(error.with_hints(hint.clone()));

        let required = self.walk.requirements();
        for part in self.walk.unresolved_parts() {
            if part.kind == UnresolvedPartKind::Local {
                tracing::warn!("{}", with_causes(&part.to_diagnostic()));
            } else {
                fail(part.to_diagnostic());
            }
        }
        self.walk.failures.into_iter().map(Diagnostic::from).for_each(fail);

        let kind = match hint {
            Some(hint) if self.module.is_matched => RequirementKind::ForMatchedModule { hint },
            Some(hint) => RequirementKind::ForExtraModule { hint },
            None => RequirementKind::IfUsable,
        };

        // A version limit extends to providers only for the modules of a root module, not for a
        // module that was requested by address.
        let module = &self.module;
        let limit = if module.required_by.is_some() { module.limit } else { VersionLimit::Default };

        let requirement = |(addr, constraints)| ProviderRequirement {
            choice: limit.choice(),
            by: Some(format!("{} {}", module.request.addr, self.version)),
            kind: kind.clone(),
            ..ProviderRequirement::new(addr, constraints, SpecifiedBy::ThirdParty)
        };
        required.into_iter().map(requirement).collect()
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    use provender_foundation::address::ModuleRequest;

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
        let request = ModuleRequest { addr, constraints: None };
        let module = ModuleMirrorRequirement::new(request, VersionLimit::Default);
        let mut tree = MirroredModuleTree::new(&module, "1.0.0".parse().unwrap(), Tool::Terraform);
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
