//! Compares two versions of a module, and a call with their difference. Nothing here reads a file.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::{CallUsage, DeclaredValue, ModuleInterface, TypeChange};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Location;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};

use crate::impact::finding::{Finding, FindingKind};
use crate::impact::not_compared::SkipReason;

/// The result of comparing one call.
#[derive(Default)]
pub(super) struct CallImpact {
    pub(super) findings: Vec<(Finding, Location)>,
    /// Why parts of the call were not compared, each with its first line.
    pub(super) skipped: BTreeMap<SkipReason, Location>,
    /// The lost attributes, for [`SkipReason::UnknownValue`].
    pub(super) possibly_discarded: BTreeSet<String>,
}

impl CallImpact {
    pub(super) fn skip(&mut self, reason: SkipReason, location: &Location) {
        self.skipped.entry(reason).or_insert_with(|| location.clone());
    }

    fn add(&mut self, finding: Finding, location: &Location) {
        self.findings.push((finding, location.clone()));
    }

    fn add_possibly_discarded(&mut self, paths: BTreeSet<String>, location: &Location) {
        if !paths.is_empty() {
            self.skip(SkipReason::UnknownValue, location);
            self.possibly_discarded.extend(paths);
        }
    }
}

/// The changes of a module that can break a call which worked with the old version. What the old
/// version refused, too, is left to the tools.
///
/// Without the old version, it has all that the tools refuse or discard in a call of the new one.
#[derive(Debug, Default)]
pub(super) struct InterfaceDifference {
    pub(super) has_old_version: bool,
    inputs: DeclaredNames,
    outputs: DeclaredNames,
    /// The newly deprecated inputs, with their messages.
    deprecated_inputs: BTreeMap<String, String>,
    /// The inputs without a default that are new, or had one.
    required_inputs: BTreeSet<String>,
    /// The inputs with another type that is not primitive; `None` if a type is not understood.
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
            if change.as_ref().is_none_or(TypeChange::may_affect_values) {
                self.changed_types.insert(name.to_owned(), change);
            }
        }
    }

    /// Whether the calls have to be read.
    pub(super) fn may_break_calls(&self) -> bool {
        self.may_break_input_names()
            || !self.changed_types.is_empty()
            || self.may_lack_outputs()
            || !self.required_inputs.is_empty()
            || !self.required_providers.is_empty()
    }

    pub(super) fn may_lack_outputs(&self) -> bool {
        self.outputs.may_have_lost_any()
    }

    /// Whether it may matter that a call sets an input, whatever its value is.
    fn may_break_input_names(&self) -> bool {
        self.inputs.may_have_lost_any()
            || !self.deprecated_inputs.is_empty()
            || self.changed_types.values().any(Option::is_none)
    }

    /// Adds the `locked` providers that only the old version allows. `init` refuses such a pair, unless
    /// an override file replaces the module's constraint.
    pub(super) fn check_constraints(
        &self,
        locked: &BTreeMap<ProviderAddr, Version>,
        location: &Location,
        impact: &mut CallImpact,
    ) {
        for (addr, [old, new]) in &self.constraints {
            if let Some(version) = locked.get(addr)
                && old.allows(version, Prereleases::ExactOnly)
                && !new.allows(version, Prereleases::ExactOnly)
            {
                let mut finding = Finding::new(FindingKind::UnmetConstraint, &addr.to_string());
                finding.message = Some(new.to_string());
                impact.add(finding, location);
            }
        }
    }

    /// Compares the `module` block at `location`.
    pub(super) fn check_call(
        &self,
        usage: &CallUsage,
        location: &Location,
        impact: &mut CallImpact,
    ) {
        self.check_used_names(usage, FindingKind::RemovedArgument, impact);
        self.check_values(usage, impact);

        for name in self.unset_inputs(usage) {
            impact.add(Finding::new(FindingKind::MissingInput, name), location);
        }
        for name in self.required_providers.difference(&usage.providers) {
            impact.add(Finding::new(FindingKind::MissingProvider, name), location);
        }
    }

    /// Compares the Terragrunt unit whose source is at `location`. `other_variables` returns the
    /// variables that get a value from somewhere else than `inputs`. Needs a large stack.
    pub(super) fn check_unit(
        &self,
        usage: &CallUsage,
        location: &Location,
        other_variables: impl FnOnce() -> BTreeSet<String>,
        impact: &mut CallImpact,
    ) {
        self.check_used_names(usage, FindingKind::IgnoredInput, impact);
        self.check_values(usage, impact);

        if !self.has_old_version {
            // Units often share inputs that their modules have never had.
            impact.findings.retain(|(finding, _)| finding.kind != FindingKind::IgnoredInput);
        } else if usage.is_incomplete {
            self.check_unknown_inputs(location, impact);
        }

        let mut unset: Vec<_> = self.unset_inputs(usage).collect();
        if !unset.is_empty() {
            let others = other_variables();
            unset.retain(|name| !others.contains(*name));
        }
        for name in unset {
            impact.add(Finding::new(FindingKind::PossiblyMissingInput, name), location);
        }
    }

    /// Adds what may break in a unit that can set any input to any value.
    fn check_unknown_inputs(&self, location: &Location, impact: &mut CallImpact) {
        if self.may_break_input_names() {
            impact.skip(SkipReason::UnknownInputNames, location);
        }
        for (name, change) in &self.changed_types {
            let Some(change) = change else { continue };
            impact.add_possibly_discarded(change.lost_attributes(name), location);
        }
    }

    /// Compares the inputs that are set, and the outputs that are read. A removed input has the kind
    /// `removed`.
    fn check_used_names(&self, usage: &CallUsage, removed: FindingKind, impact: &mut CallImpact) {
        for (name, location) in &usage.inputs {
            if self.inputs.has_lost(name) {
                impact.add(Finding::new(removed, name), location);
            } else if let Some(message) = self.deprecated_inputs.get(name) {
                let mut finding = Finding::new(FindingKind::DeprecatedArgument, name);
                finding.message = Some(message.trim().to_owned());
                impact.add(finding, location);
            }

            if let Some(None) = self.changed_types.get(name) {
                impact.skip(SkipReason::UnknownType, location);
            }
        }

        for (name, location) in &usage.outputs {
            if self.outputs.has_lost(name) {
                impact.add(Finding::new(FindingKind::RemovedOutput, name), location);
            }
        }
    }

    fn check_values(&self, usage: &CallUsage, impact: &mut CallImpact) {
        for (name, change) in &self.changed_types {
            let Some(change) = change else { continue };

            for (changes, location) in usage.value_changes(name, change) {
                for (kind, paths) in [
                    (FindingKind::DiscardedAttribute, changes.discarded),
                    (FindingKind::MissingAttribute, changes.missing),
                    (FindingKind::NeedsMap, changes.needs_mapping),
                    (FindingKind::NeedsList, changes.needs_sequence),
                ] {
                    for path in paths {
                        impact.add(Finding::new(kind, &path), location);
                    }
                }
                impact.add_possibly_discarded(changes.possibly_discarded, location);
            }
        }
    }

    fn unset_inputs(&self, usage: &CallUsage) -> impl Iterator<Item = &String> {
        let is_set = |name: &String| usage.inputs.iter().any(|(set, _)| set == name);
        self.required_inputs.iter().filter(move |name| !is_set(name))
    }
}

fn provider_aliases(interface: &ModuleInterface) -> BTreeSet<String> {
    interface.provider_aliases.values().flatten().cloned().collect()
}
