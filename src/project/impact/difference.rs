//! Compares two versions of a module, and a call with their difference. Nothing here reads a file.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::{CallUsage, DeclaredValue, ModuleInterface, TypeChange};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Location;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};

use crate::impact::finding::{Finding, FindingKind};

/// The findings of one call, each with its line.
pub(super) type Findings = Vec<(Finding, Location)>;

/// The changes of a module that can break a call which worked with the old version. What the old
/// version refused, too, is left to the tools.
///
/// Without the old version, it has all that the tools refuse in a call of the new one.
#[derive(Debug, Default)]
pub(super) struct InterfaceDifference {
    pub(super) has_old_version: bool,
    inputs: DeclaredNames,
    outputs: DeclaredNames,
    /// The newly deprecated inputs, with their messages.
    deprecated_inputs: BTreeMap<String, String>,
    /// The inputs without a default that are new, or had one.
    required_inputs: BTreeSet<String>,
    /// The inputs with another type that has attributes; `None` if a type is not understood.
    changed_types: BTreeMap<String, Option<TypeChange>>,
    /// The new `configuration_aliases`.
    required_providers: BTreeSet<String>,
    /// The old and the new constraints on each provider of the new version.
    constraints: BTreeMap<ProviderAddr, [VersionConstraints; 2]>,
}

/// The inputs or the outputs of both versions.
#[derive(Debug, Default)]
struct DeclaredNames {
    old: Option<BTreeSet<String>>,
    new: BTreeSet<String>,
}

impl DeclaredNames {
    fn new(
        old: Option<&BTreeMap<String, DeclaredValue>>,
        new: &BTreeMap<String, DeclaredValue>,
    ) -> Self {
        let old = old.map(|old| old.keys().cloned().collect());
        Self { old, new: new.keys().cloned().collect() }
    }

    fn has_lost(&self, name: &str) -> bool {
        !self.new.contains(name) && self.old.as_ref().is_none_or(|old| old.contains(name))
    }

    fn may_have_lost_any(&self) -> bool {
        self.old.as_ref().is_none_or(|old| !old.is_subset(&self.new))
    }
}

impl InterfaceDifference {
    /// Needs a large stack.
    pub(super) fn new(old: Option<&ModuleInterface>, new: &ModuleInterface) -> Self {
        let old_aliases = old.map(provider_aliases).unwrap_or_default();
        let mut difference = Self {
            has_old_version: old.is_some(),
            inputs: DeclaredNames::new(old.map(|old| &old.inputs), &new.inputs),
            outputs: DeclaredNames::new(old.map(|old| &old.outputs), &new.outputs),
            required_providers: &provider_aliases(new) - &old_aliases,
            ..Self::default()
        };

        for (name, input) in &new.inputs {
            difference.add_input(name, old.and_then(|old| old.inputs.get(name)), input);
        }
        for (addr, constraints) in &new.providers {
            let before = old.and_then(|old| old.providers.get(addr)).cloned().unwrap_or_default();
            difference.constraints.insert(addr.clone(), [before, constraints.clone()]);
        }
        difference
    }

    fn add_input(&mut self, name: &str, old: Option<&DeclaredValue>, new: &DeclaredValue) {
        if new.default.is_none() && old.is_none_or(|old| old.default.is_some()) {
            self.required_inputs.insert(name.to_owned());
        }
        if let Some(message) = &new.deprecation
            && old.is_none_or(|old| old.deprecation.is_none())
        {
            self.deprecated_inputs.insert(name.to_owned(), message.clone());
        }

        let old_type = old.map(|old| old.ty.as_deref().unwrap_or("any"));
        if let Some(new_type) = new.ty.as_deref().filter(|ty| Some(*ty) != old_type) {
            let change = TypeChange::parse(old_type, new_type);
            if change.as_ref().is_none_or(TypeChange::has_attributes) {
                self.changed_types.insert(name.to_owned(), change);
            }
        }
    }

    /// Whether the calls have to be read.
    pub(super) fn may_break_calls(&self) -> bool {
        self.may_break_set_inputs()
            || self.may_lack_outputs()
            || !self.required_inputs.is_empty()
            || !self.required_providers.is_empty()
    }

    pub(super) fn may_lack_outputs(&self) -> bool {
        self.outputs.may_have_lost_any()
    }

    fn may_break_set_inputs(&self) -> bool {
        self.inputs.may_have_lost_any()
            || !self.deprecated_inputs.is_empty()
            || !self.changed_types.is_empty()
    }

    /// The findings for the `locked` providers that only the old version allows. `init` refuses such
    /// a pair, unless an override file replaces the module's constraint.
    pub(super) fn check_constraints(
        &self,
        locked: &BTreeMap<ProviderAddr, Version>,
        location: &Location,
    ) -> Findings {
        let mut findings = Findings::new();
        for (addr, [old, new]) in &self.constraints {
            if let Some(version) = locked.get(addr)
                && old.allows(version, Prereleases::ExactOnly)
                && !new.allows(version, Prereleases::ExactOnly)
            {
                let mut finding = Finding::new(FindingKind::UnmetConstraint, &addr.to_string());
                finding.message = Some(new.to_string());
                findings.push((finding, location.clone()));
            }
        }
        findings
    }

    /// The findings for the `module` block at `location`.
    pub(super) fn check_call(&self, usage: &CallUsage, location: &Location) -> Findings {
        let mut findings = self.check_used_names(usage, FindingKind::RemovedArgument);
        findings.extend(self.check_attributes(usage));

        for name in self.unset_inputs(usage) {
            findings.push((Finding::new(FindingKind::MissingInput, name), location.clone()));
        }
        for name in self.required_providers.difference(&usage.providers) {
            findings.push((Finding::new(FindingKind::MissingProvider, name), location.clone()));
        }
        findings
    }

    /// The findings for the Terragrunt unit whose source is at `location`. `other_variables` returns
    /// the variables that get a value from somewhere else than `inputs`.
    pub(super) fn check_unit(
        &self,
        usage: &CallUsage,
        location: &Location,
        other_variables: impl FnOnce() -> BTreeSet<String>,
    ) -> Findings {
        let mut findings = self.check_used_names(usage, FindingKind::IgnoredInput);
        findings.extend(self.check_attributes(usage));

        if !self.has_old_version {
            // Units often share inputs that their modules have never had.
            findings.retain(|(finding, _)| finding.kind != FindingKind::IgnoredInput);
        } else if usage.is_incomplete && self.may_break_set_inputs() {
            let finding = Finding::not_compared("some names in `inputs` cannot be computed");
            findings.push((finding, location.clone()));
        }

        let mut unset: Vec<_> = self.unset_inputs(usage).collect();
        if !unset.is_empty() {
            let others = other_variables();
            unset.retain(|name| !others.contains(*name));
        }
        for name in unset {
            findings
                .push((Finding::new(FindingKind::PossiblyMissingInput, name), location.clone()));
        }
        findings
    }

    /// The findings for the inputs that are set, and the outputs that are read. A removed input has
    /// the kind `removed`.
    fn check_used_names(&self, usage: &CallUsage, removed: FindingKind) -> Findings {
        let mut findings = Findings::new();
        for (name, location) in &usage.inputs {
            if self.inputs.has_lost(name) {
                findings.push((Finding::new(removed, name), location.clone()));
            } else if let Some(message) = self.deprecated_inputs.get(name) {
                let mut finding = Finding::new(FindingKind::DeprecatedArgument, name);
                finding.message = Some(message.trim().to_owned());
                findings.push((finding, location.clone()));
            } else if let Some(None) = self.changed_types.get(name) {
                let finding = Finding::not_compared("the type of an input is not understood");
                findings.push((finding, location.clone()));
            }
        }

        for (name, location) in &usage.outputs {
            if self.outputs.has_lost(name) {
                findings.push((Finding::new(FindingKind::RemovedOutput, name), location.clone()));
            }
        }
        findings
    }

    fn check_attributes(&self, usage: &CallUsage) -> Findings {
        let mut findings = Findings::new();
        for (name, change) in &self.changed_types {
            let Some(change) = change else { continue };

            for (changes, location) in usage.attribute_changes(name, change) {
                for (kind, paths) in [
                    (FindingKind::DiscardedAttribute, changes.discarded),
                    (FindingKind::MissingAttribute, changes.missing),
                ] {
                    let found = paths.iter().map(|path| Finding::new(kind, path));
                    findings.extend(found.map(|finding| (finding, location.clone())));
                }
            }
        }
        findings
    }

    fn unset_inputs(&self, usage: &CallUsage) -> impl Iterator<Item = &String> {
        let is_set = |name: &String| usage.inputs.iter().any(|(set, _)| set == name);
        self.required_inputs.iter().filter(move |name| !is_set(name))
    }
}

fn provider_aliases(interface: &ModuleInterface) -> BTreeSet<String> {
    interface.provider_aliases.values().flatten().cloned().collect()
}
