//! Collects the providers that a module requires from its declarations (facts/modules 5.2).

use std::collections::{BTreeMap, BTreeSet};

use super::declaration::{Import, ProviderBlock, TargetPlace};
use super::module::Module;
use super::problem::{FoundProblems, Problem};
use super::required_providers::{implied, provider_constraints};
use super::syntax::Attribute;
use crate::address::{ProviderAddr, ProviderSource, Tool};
use crate::document::hcl::Constant;
use crate::failure::Location;
use crate::version::VersionConstraints;

pub(super) struct Collector<'c> {
    pub(super) tool: Tool,
    pub(super) module: &'c Module,
    pub(super) problems: &'c mut FoundProblems,
    pub(super) requirements: BTreeMap<ProviderAddr, VersionConstraints>,
    pub(super) places: BTreeMap<ProviderAddr, Location>,
    pub(super) built_in: BTreeSet<String>,
}

impl Collector<'_> {
    /// Collects the requirements of everything except test files.
    pub(super) fn collect(&mut self) {
        let module = self.module;
        for requirement in module.required_providers.values() {
            self.add(&requirement.source, &requirement.constraints, &requirement.at);
        }
        for resource in module.resources.values() {
            let name = resource.provider.clone().unwrap_or_else(|| implied_name(&resource.ty));
            self.add_local(&name, &VersionConstraints::default(), &resource.at);
        }
        for import in &module.imports {
            self.add_import(import);
        }
        for provider in module.providers.values() {
            self.add_block(provider);
        }
    }

    pub(super) fn add_block(&mut self, provider: &ProviderBlock) {
        let constraints = match &provider.version {
            Some(version) => self.constraints(version),
            None => VersionConstraints::default(),
        };
        self.add_local(&provider.name, &constraints, &provider.at);
    }

    /// Adds the provider that a local name refers to in this module.
    fn add_local(&mut self, name: &str, constraints: &VersionConstraints, at: &Location) {
        let source = match self.module.required_providers.get(name) {
            Some(requirement) => Ok(requirement.source.clone()),
            None => implied(name, self.tool),
        };
        match source {
            Ok(source) => self.add(&source, constraints, at),
            Err(text) => self.problems.push(Problem::new(at, text)),
        }
    }

    /// Combines the constraints from all places.
    fn add(&mut self, source: &ProviderSource, constraints: &VersionConstraints, at: &Location) {
        match source {
            ProviderSource::Installable(addr) => {
                self.requirements.entry(addr.clone()).or_default().add(constraints);
                self.places.entry(addr.clone()).or_insert_with(|| at.clone());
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
        let is_open = target.place == TargetPlace::ThisModule && !is_declared;
        if is_open || self.tool == Tool::Tofu {
            let name = import.provider.clone().unwrap_or_else(|| implied_name(&target.ty));
            self.add_local(&name, &VersionConstraints::default(), &import.at);
        }
    }

    /// The deprecated `version` argument of a provider block. Null means no constraint.
    fn constraints(&mut self, version: &Attribute) -> VersionConstraints {
        if version.value == Constant::Null {
            return VersionConstraints::default();
        }
        provider_constraints(&version.value).unwrap_or_else(|text| {
            self.problems.push(Problem::new(&version.at, text));
            VersionConstraints::default()
        })
    }
}

/// The local name that a resource type implies: the text before the first `_`, in lower case.
fn implied_name(ty: &str) -> String {
    ty.split('_').next().unwrap_or(ty).to_lowercase()
}
