//! The dependency graph of a root module: which module requires what, and in which line.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr};
use provender_foundation::diagnostic::Location;
use provender_foundation::version::{ModuleConstraints, ModuleVersion, VersionConstraints};

use crate::module_walk::{ModuleWalk, parse_call};
use crate::scan::{DeclaredProvider, ModuleCall, ModuleFiles, Requirements, is_override_file};

/// Stands for the directory of a downloaded package in paths that users see.
pub const PACKAGE_PLACEHOLDER: &str = "<package>";

/// The modules of a root module, with the providers that each requires.
#[derive(Debug, Clone, Default)]
pub struct DependencyGraph {
    /// Includes the root module, local modules, and called modules that were not read.
    pub modules: BTreeMap<CallKey, GraphModule>,
}

/// The root module, or one call of a module.
#[derive(Debug, Clone, Default)]
pub struct GraphModule {
    /// `None` for the root module.
    pub call: Option<GraphCall>,
    /// The selected version of a registry module that was read.
    pub version: Option<ModuleVersion>,
    /// Whether the module's files were available. If not, its providers and calls are unknown.
    pub is_read: bool,
    /// Where the module was read, if it is in a package.
    pub files: Option<Arc<ModuleFiles>>,
    /// The module's provider requirements, sorted by address. A provider has one entry for each
    /// constraint, or a single entry if it has no constraint.
    pub providers: Arc<[DeclaredProvider]>,
    /// The module's constraints on the version of Terraform or OpenTofu.
    pub required_versions: Vec<ModuleConstraints>,
    /// The file with the `source` of its call.
    pub source_file: Option<PathBuf>,
    /// The keys of the modules that this module calls.
    pub calls: Vec<CallKey>,
}

/// A `module` block, or the source of a Terragrunt unit.
#[derive(Debug, Clone)]
pub struct GraphCall {
    pub caller: CallKey,
    pub name: String,
    /// The parsed `source` argument. It may contain secrets, so redact it before printing.
    pub source: ModuleSource,
    pub constraints: Option<ModuleConstraints>,
    /// The position of the `version` argument, or else the `source` argument.
    pub location: Location,
}

impl GraphCall {
    /// The name of the user's override file that points the call to a local path, if any.
    pub fn local_override(&self) -> Option<&str> {
        let name = self.location.file.file_name()?.to_str()?;
        let is_local = matches!(self.source, ModuleSource::Local(_))
            && !DependencyGraph::is_downloaded(&self.location);

        (is_local && is_override_file(name)).then_some(name)
    }
}

impl ModuleWalk {
    /// The graph of the modules read so far. It lacks the calls whose source is invalid or unknown,
    /// which are among the failures.
    pub fn graph(&self) -> DependencyGraph {
        let mut modules: BTreeMap<CallKey, GraphModule> = BTreeMap::new();
        let mut providers = BTreeMap::new();
        let root_versions = self.modules.get("").map(|root| &root.scan.declarations.tool_versions);

        for (key, module) in &self.modules {
            let declarations = &module.scan.declarations;
            let shared = providers.entry(Arc::as_ptr(declarations));
            let shared =
                shared.or_insert_with(|| self.declared_providers(&declarations.requirements));

            let node = modules.entry(key.clone()).or_default();
            node.version.clone_from(&module.version);
            node.is_read = true;
            node.files = module.package.clone().map(|package| {
                Arc::new(ModuleFiles { dir: self.root_dir.join(&module.dir), package })
            });
            node.required_versions =
                declarations.tool_versions.constraints(self.tool, root_versions);
            node.providers = Arc::clone(shared);

            for call in &*module.scan.module_calls {
                let Some((child, edge)) = self.graph_call(key, call) else { continue };
                modules.entry(key.clone()).or_default().calls.push(child.clone());

                let node = modules.entry(child).or_default();
                node.call = Some(edge);
                node.source_file =
                    Some(self.graph_location(&call.source_location).file.to_path_buf());
            }
        }

        let root = modules.entry(CallKey::root()).or_default();
        if let Some(call) = self.unit_source_call() {
            // The source provides the files of the root module, so both were read together.
            let version = root.version.take();
            let files = root.files.take();
            let is_read = root.is_read;
            root.calls.push(CallKey::unit_source());
            let source =
                GraphModule { call: Some(call), version, is_read, files, ..GraphModule::default() };
            modules.insert(CallKey::unit_source(), source);
        }

        DependencyGraph { modules }
    }

    fn graph_call(&self, caller: &CallKey, call: &ModuleCall) -> Option<(CallKey, GraphCall)> {
        let name = call.key();
        let key = caller.call(&name).ok()?;
        let (source, constraints) = parse_call(call, self.tool).ok()?;
        let (source, _) = self.resolve_alias(source);

        let location = self.graph_location(&call.version_location);
        Some((key, GraphCall { caller: caller.clone(), name, source, constraints, location }))
    }

    fn declared_providers(&self, required: &Requirements) -> Arc<[DeclaredProvider]> {
        let mut all = required.constraints.clone();
        for (addr, location) in &required.locations {
            if required.providers.get(addr).is_some_and(VersionConstraints::is_empty) {
                all.push(DeclaredProvider {
                    addr: addr.clone(),
                    constraints: VersionConstraints::default(),
                    location: location.clone(),
                });
            }
        }

        all.sort_by(|a, b| a.addr.cmp(&b.addr));
        all.into_iter()
            .map(|provider| DeclaredProvider {
                location: self.graph_location(&provider.location),
                ..provider
            })
            .collect()
    }

    /// Hides the directory of a downloaded package, which may be temporary.
    pub(super) fn graph_location(&self, location: &Location) -> Location {
        let package = location.file.ancestors().find(|dir| self.package_dirs.contains(*dir));
        let Some(file) = package.and_then(|dir| location.file.strip_prefix(dir).ok()) else {
            return location.clone();
        };
        Location { file: Path::new(PACKAGE_PLACEHOLDER).join(file).into(), ..location.clone() }
    }
}

impl DependencyGraph {
    /// Every requirement of a provider, with the module that has it.
    pub fn providers(&self) -> impl Iterator<Item = (&CallKey, &DeclaredProvider)> {
        let modules = self.modules.iter();
        modules
            .flat_map(|(key, module)| module.providers.iter().map(move |provider| (key, provider)))
    }

    /// Every requirement of the provider `addr`.
    pub fn dependents<'g>(
        &'g self,
        addr: &'g ProviderAddr,
    ) -> impl Iterator<Item = (&'g CallKey, &'g DeclaredProvider)> {
        self.providers().filter(move |(_, provider)| provider.addr == *addr)
    }

    /// Every module but the root module, callers first.
    pub fn calls(&self) -> impl Iterator<Item = (&CallKey, &GraphModule, &GraphCall)> {
        self.modules.iter().filter_map(|(key, module)| Some((key, module, module.call.as_ref()?)))
    }

    /// Whether a location of the graph is in a downloaded package.
    pub fn is_downloaded(location: &Location) -> bool {
        location.file.starts_with(PACKAGE_PLACEHOLDER)
    }

    /// The chain of calls from the module `key` up to the root module, innermost first.
    pub fn calls_leading_to(&self, key: &CallKey) -> Vec<(&CallKey, &GraphModule, &GraphCall)> {
        let mut calls = Vec::new();
        let mut next = self.modules.get_key_value(key);
        while let Some((key, module)) = next
            && let Some(call) = &module.call
        {
            calls.push((key, module, call));
            next = self.modules.get_key_value(&call.caller);
        }

        calls
    }

    /// Like [`Self::describe_requirement`], with the file and line of `location`.
    pub fn explain(&self, key: &str, constraints: &str, location: &Location) -> String {
        let line = Location::new(&location.file, location.line);

        // The files of a unit's source form the root module, but are not the user's.
        let source = CallKey::unit_source();
        let is_in_source = key.is_empty() && Self::is_downloaded(location);
        let key = if is_in_source { source.as_str() } else { key };
        format!("{} ({line})", self.describe_requirement(key, constraints))
    }

    /// Says that the module `key` requires a package with `constraints`, which may be empty.
    pub fn describe_requirement(&self, key: &str, constraints: &str) -> String {
        let required =
            if constraints.is_empty() { "it".to_owned() } else { format!("`{constraints}`") };
        format!("{} requires {required}", self.module_label(key))
    }

    fn module_label(&self, key: &str) -> String {
        let Some(GraphModule { call: Some(call), version, .. }) = self.modules.get(key) else {
            return "the root module".to_owned();
        };

        let version = version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
        format!("module `{key}` from `{}`{version}", call.source.redacted())
    }
}
