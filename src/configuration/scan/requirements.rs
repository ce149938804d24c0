//! Collects the providers that a module requires from its declarations (facts/modules 5.2).

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{ProviderAddr, ProviderSource, Tool};
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::Constant;
use provender_foundation::version::VersionConstraints;

use crate::scan::declaration::{Import, ProviderBlock, TargetModule};
use crate::scan::module::Module;
use crate::scan::problem::{ConfigProblem, ConfigProblems};
use crate::scan::required_providers::{implied_provider, parse_provider_constraints};
use crate::scan::syntax::Attribute;

/// One declaration in which a module requires a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeclaredProvider {
    pub addr: ProviderAddr,
    pub constraints: VersionConstraints,
    /// The entry of `required_providers`, or the `version` of a provider block. Without
    /// constraints, the first use.
    pub location: Location,
}

pub(super) struct RequirementCollector<'c> {
    pub(super) tool: Tool,
    pub(super) module: &'c Module,
    pub(super) problems: &'c mut ConfigProblems,
    pub(super) requirements: BTreeMap<ProviderAddr, VersionConstraints>,
    pub(super) locations: BTreeMap<ProviderAddr, Location>,
    pub(super) constraints: Vec<DeclaredProvider>,
    pub(super) built_in: BTreeSet<String>,
}

impl RequirementCollector<'_> {
    /// Collects the requirements of everything except test files.
    pub(super) fn collect(&mut self) {
        let module = self.module;
        for requirement in module.required_providers.values() {
            self.add(&requirement.source, &requirement.constraints, &requirement.location);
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
            Some(requirement) => Ok(requirement.source.clone()),
            None => implied_provider(name, self.tool),
        };

        match source {
            Ok(source) => self.add(&source, constraints, location),
            Err(text) => self.problems.push(ConfigProblem::new(location, text)),
        }
    }

    /// Combines the constraints from all declarations.
    pub(super) fn add(
        &mut self,
        source: &ProviderSource,
        constraints: &VersionConstraints,
        location: &Location,
    ) {
        match source {
            ProviderSource::Installable(addr) => {
                self.requirements.entry(addr.clone()).or_default().add(constraints);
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
            // Refused when `source` is read. A local name never implies one.
            ProviderSource::Legacy(_) => {}
        }
    }

    /// For `terraform`, an import adds nothing if its resource is declared or in a child module.
    fn add_import(&mut self, import: &Import) {
        let Some(target) = &import.target else { return };

        let key = ("resource", target.ty.clone(), target.name.clone());
        let is_declared = self.module.resources.contains_key(&key);
        let needs_provider = target.module == TargetModule::Current && !is_declared;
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
