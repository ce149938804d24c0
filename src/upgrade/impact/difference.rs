//! Compares two versions of a module, and a call with their difference. Nothing here reads a file.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::{CallUsage, DeclaredValue, ModuleInterface};
use provender_foundation::diagnostic::Location;

use crate::impact::finding::{Finding, FindingKind};

/// The findings of one call, each with its line.
pub(super) type Findings = Vec<(Finding, Location)>;

/// The changes of a module that can break a call which worked with the old version. What the old
/// version refused, too, is left to the tools.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct InterfaceDifference {
    removed_inputs: BTreeSet<String>,
    /// The newly deprecated inputs, with their messages.
    deprecated_inputs: BTreeMap<String, String>,
    /// The inputs without a default that are new, or had one.
    required_inputs: BTreeSet<String>,
    removed_outputs: BTreeSet<String>,
    /// The new `configuration_aliases`.
    required_providers: BTreeSet<String>,
}

impl InterfaceDifference {
    pub(super) fn new(old: &ModuleInterface, new: &ModuleInterface) -> Self {
        let mut difference = Self {
            removed_inputs: removed_names(&old.inputs, &new.inputs),
            removed_outputs: removed_names(&old.outputs, &new.outputs),
            required_providers: &provider_aliases(new) - &provider_aliases(old),
            ..Self::default()
        };

        for (name, input) in &new.inputs {
            let before = old.inputs.get(name);
            if input.default.is_none() && before.is_none_or(|before| before.default.is_some()) {
                difference.required_inputs.insert(name.clone());
            }
            if let Some(message) = &input.deprecation
                && before.is_none_or(|before| before.deprecation.is_none())
            {
                difference.deprecated_inputs.insert(name.clone(), message.clone());
            }
        }

        difference
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The findings for the `module` block at `location`.
    pub(super) fn check_call(&self, usage: &CallUsage, location: &Location) -> Findings {
        let mut findings = self.check_inputs(usage, FindingKind::RemovedArgument);

        for name in self.unset_inputs(usage) {
            findings.push((Finding::new(FindingKind::MissingInput, name), location.clone()));
        }
        for (name, read_at) in &usage.outputs {
            if self.removed_outputs.contains(name) {
                findings.push((Finding::new(FindingKind::RemovedOutput, name), read_at.clone()));
            }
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
        let mut findings = self.check_inputs(usage, FindingKind::IgnoredInput);

        let may_hide_findings =
            !self.removed_inputs.is_empty() || !self.deprecated_inputs.is_empty();
        if usage.is_incomplete && may_hide_findings {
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

    /// The findings for the inputs that are set. A removed one has the kind `removed`.
    fn check_inputs(&self, usage: &CallUsage, removed: FindingKind) -> Findings {
        let mut findings = Findings::new();
        for (name, location) in &usage.inputs {
            if self.removed_inputs.contains(name) {
                findings.push((Finding::new(removed, name), location.clone()));
            } else if let Some(message) = self.deprecated_inputs.get(name) {
                let mut finding = Finding::new(FindingKind::DeprecatedArgument, name);
                finding.message = Some(message.trim().to_owned());
                findings.push((finding, location.clone()));
            }
        }
        findings
    }

    fn unset_inputs(&self, usage: &CallUsage) -> impl Iterator<Item = &String> {
        let is_set = |name: &String| usage.inputs.iter().any(|(set, _)| set == name);
        self.required_inputs.iter().filter(move |name| !is_set(name))
    }
}

fn removed_names(
    old: &BTreeMap<String, DeclaredValue>,
    new: &BTreeMap<String, DeclaredValue>,
) -> BTreeSet<String> {
    old.keys().filter(|name| !new.contains_key(*name)).cloned().collect()
}

fn provider_aliases(interface: &ModuleInterface) -> BTreeSet<String> {
    interface.provider_aliases.values().flatten().cloned().collect()
}
