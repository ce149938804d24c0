//! Collects the providers that a module requires from its declarations (facts/modules 5.2).

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{ProviderAddr, ProviderSource, Tool};
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::Constant;
use provender_foundation::version::VersionConstraints;

use crate::eval::EvalScope;
use crate::scan::declaration::{Import, ProviderBlock};
use crate::scan::module::Module;
use crate::scan::problem::{ConfigProblem, ConfigProblems};
use crate::scan::required_providers::{
    self, ProviderEntry, implied_provider, parse_provider_constraints,
};
use crate::scan::syntax::Attribute;
use crate::unresolved_part::{UnresolvedPart, UnresolvedPartKind};

/// One declaration in which a module requires a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeclaredProvider {
    pub addr: ProviderAddr,
    pub constraints: VersionConstraints,
    /// The entry of `required_providers`, or the `version` of a provider block. Without
    /// constraints, the first use.
    pub location: Location,
}

/// The providers that one module requires.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Requirements {
    /// The providers to install, each with its combined constraints from this module.
    pub(crate) providers: BTreeMap<ProviderAddr, VersionConstraints>,
    /// The first location that requires each provider.
    pub(crate) locations: BTreeMap<ProviderAddr, Location>,
    /// The individual provider constraints, before they are combined.
    pub(crate) constraints: Vec<DeclaredProvider>,
    /// The required providers that are built into the tool, by full address.
    pub built_in: BTreeSet<String>,
    /// The entries of `required_providers` that are not understood or cannot be evaluated.
    pub(crate) unresolved: Vec<UnresolvedPart>,
}

/// An entry of `required_providers` that is evaluated for each call of its module.
#[derive(Debug)]
pub(super) struct ComputedProvider {
    entry: Attribute,
    /// The constraints in the `provider` blocks with its local name.
    constraints: Vec<(VersionConstraints, Location)>,
}

impl Requirements {
    /// Adds a provider whose entry is evaluated in `scope`.
    pub(super) fn add_computed(
        &mut self,
        provider: &ComputedProvider,
        scope: &EvalScope<'_>,
        problems: &mut ConfigProblems,
    ) {
        let entry = match required_providers::evaluate(&provider.entry, scope) {
            Ok(entry) => entry,
            Err(text) => return problems.push(ConfigProblem::new(&provider.entry.location, text)),
        };

        self.add_entry(&entry);
        if let ProviderEntry::Constant(required) = &entry {
            for (constraints, location) in &provider.constraints {
                self.add(&required.source, constraints, location);
            }
        }
    }

    /// Adds the provider of a `required_providers` entry. Skips a computed entry, which
    /// [`Self::add_computed`] adds later.
    fn add_entry(&mut self, entry: &ProviderEntry) {
        match entry {
            ProviderEntry::Constant(required) => {
                self.add(&required.source, &required.constraints, &required.location);
            }
            ProviderEntry::Unresolved(part) => {
                if let UnresolvedPartKind::Requirement(Some(addr)) = &part.kind {
                    let source = ProviderSource::Installable(addr.clone());
                    self.add(&source, &VersionConstraints::default(), &part.location);
                }
                self.unresolved.push(part.clone());
            }
            ProviderEntry::Computed(_) => {}
        }
    }

    /// Records that `source` is required, and adds `constraints` to its earlier constraints.
    fn add(
        &mut self,
        source: &ProviderSource,
        constraints: &VersionConstraints,
        location: &Location,
    ) {
        match source {
            ProviderSource::Installable(addr) => {
                self.providers.entry(addr.clone()).or_default().add(constraints);
                self.locations.entry(addr.clone()).or_insert_with(|| location.clone());
                if !constraints.is_empty() {
                    self.constraints.push(DeclaredProvider {
                        addr: addr.clone(),
                        constraints: constraints.clone(),
                        location: location.clone(),
                    });
                }
            }
            ProviderSource::BuiltIn(address) => {
                self.built_in.insert(address.clone());
            }
            // A legacy address cannot occur here: it is refused as a `source`, and no local name
            // implies one.
            ProviderSource::Legacy(_) => {}
        }
    }
}

pub(super) struct RequirementCollector<'c> {
    tool: Tool,
    module: &'c Module,
    problems: &'c mut ConfigProblems,
    pub(super) requirements: Requirements,
    pub(super) computed: Vec<ComputedProvider>,
}

impl<'c> RequirementCollector<'c> {
    /// Collects the requirements of everything except test files and stack files.
    pub(super) fn new(module: &'c Module, tool: Tool, problems: &'c mut ConfigProblems) -> Self {
        let requirements = Requirements::default();
        let mut collector = Self { tool, module, problems, requirements, computed: Vec::new() };
        collector.collect();
        collector
    }

    pub(super) fn add_entry(&mut self, entry: &ProviderEntry) {
        if let ProviderEntry::Computed(entry) = entry {
            self.computed.push(ComputedProvider { entry: entry.clone(), constraints: Vec::new() });
        }
        self.requirements.add_entry(entry);
    }

    fn collect(&mut self) {
        let module = self.module;
        for entry in module.required_providers.values() {
            self.add_entry(entry);
        }

        // Further resources of a provider add nothing, unless its name is invalid.
        let mut names = BTreeSet::new();
        for resource in module.resources.values() {
            let name = resource.provider.clone().unwrap_or_else(|| implied_name(&resource.ty));
            if !names.contains(&name) || !self.problems.is_empty() {
                self.add_local(&name, &VersionConstraints::default(), &resource.location);
                names.insert(name);
            }
        }

        for import in &module.imports {
            self.add_import(import);
        }
        for provider in module.providers.values() {
            self.add_provider_block(provider);
        }
    }

    pub(super) fn add_provider_block(&mut self, provider: &ProviderBlock) {
        let constraints = match &provider.version {
            Some(version) => self.constraints(version),
            None => VersionConstraints::default(),
        };

        let location =
            provider.version.as_ref().map_or(&provider.location, |version| &version.location);
        self.add_local(&provider.name, &constraints, location);
    }

    /// Adds the provider that a local name refers to in this module.
    fn add_local(&mut self, name: &str, constraints: &VersionConstraints, location: &Location) {
        let source = match self.module.required_providers.get(name) {
            Some(ProviderEntry::Constant(required)) => Ok(required.source.clone()),
            Some(ProviderEntry::Computed(_)) => return self.defer(name, constraints, location),
            Some(ProviderEntry::Unresolved(_)) => return,
            None => implied_provider(name, self.tool),
        };

        match source {
            Ok(source) => self.requirements.add(&source, constraints, location),
            Err(text) => self.problems.push(ConfigProblem::new(location, text)),
        }
    }

    /// Keeps constraints until the provider of their local name is computed.
    fn defer(&mut self, name: &str, constraints: &VersionConstraints, location: &Location) {
        let provider = self.computed.iter_mut().find(|provider| provider.entry.name == name);
        if let Some(provider) = provider
            && !constraints.is_empty()
        {
            provider.constraints.push((constraints.clone(), location.clone()));
        }
    }

    /// Adds the provider that an `import` block requires. For Terraform, there is none if the
    /// resource is declared or in a child module.
    fn add_import(&mut self, import: &Import) {
        let Some(target) = &import.target else { return };

        let key = ("resource", target.ty.clone(), target.name.clone());
        let is_declared = self.module.resources.contains_key(&key);
        let needs_provider = !target.is_in_child && !is_declared;
        if needs_provider || self.tool == Tool::Tofu {
            let name = import.provider.clone().unwrap_or_else(|| implied_name(&target.ty));
            self.add_local(&name, &VersionConstraints::default(), &import.location);
        }
    }

    /// The deprecated `version` argument of a provider block. Null means no constraint.
    fn constraints(&mut self, version: &Attribute) -> VersionConstraints {
        if version.value == Constant::Null {
            return VersionConstraints::default();
        }

        parse_provider_constraints(&version.value).unwrap_or_else(|text| {
            self.problems.push(ConfigProblem::new(&version.location, text));
            VersionConstraints::default()
        })
    }
}

/// The local name that a resource type implies: the text before the first `_`, in lower case.
fn implied_name(ty: &str) -> String {
    ty.split('_').next().unwrap_or(ty).to_lowercase()
}
