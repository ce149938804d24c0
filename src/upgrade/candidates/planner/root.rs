//! The plan for one root module: what it has, what is chosen for it, and its errors.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{Hostname, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{Version, VersionConstraints};
use provender_project::{ConfiguredRoot, DependencyRelease, ResolvedRoot, ToleratedFailures};

use crate::candidates::choice::{Choices, UpgradeChoice};
use crate::candidates::dependency::{Constraint, Dependency, DependencyId, Editability};
use crate::candidates::files::{Edits, TextSpan};
use crate::candidates::planner::backtrack::ForcedMoves;
use crate::candidates::planner::rejections::CheckResults;
use crate::candidates::planner::trial::{ModuleUpgrades, TrialInput};
use crate::candidates::promotion::Partner;
use crate::candidates::resolution::{
    OriginalDeclarations, ResolvedDependencies, ResolvedReleases, locked_releases,
    unresolved_constraints,
};
use crate::candidates::unselected_roots::ProtectedFiles;

/// The plan for one root module.
///
/// Each round of the planner derives `choices` anew from `latest` and `checks`. What a round learns
/// goes into `checks` and `forced`. Both only grow, so the rounds come to an end.
pub(crate) struct UpgradePlan<'r> {
    pub(crate) root: &'r ConfiguredRoot<'r>,
    /// The root module whose versions this one takes with `--from`.
    pub(crate) partner: Option<&'r Partner>,
    pub(super) status: PlanStatus,

    /// The dependencies before the upgrade. Empty if the root module cannot be read.
    pub(crate) before: Rc<ResolvedDependencies>,
    pub(crate) initial: InitialState,

    /// The dependencies in the latest trial resolution, which was made with `trial`.
    pub(crate) latest: Rc<ResolvedDependencies>,
    pub(super) trial: TrialInput,

    pub(super) checks: CheckResults,
    pub(super) forced: ForcedMoves,

    /// The choice for each dependency in `latest`, unless the root module has failed.
    pub(crate) choices: Choices,
    /// The choices that `--major` would make. Empty if there is no new major version.
    pub(crate) majors: Choices,
}

/// Whether a root module takes part in the upgrade.
#[derive(Default)]
pub(super) struct PlanStatus {
    /// Whether it has a dependency that the run is to move.
    pub(super) is_selected: bool,
    /// Whether it is given up as a whole, and keeps all of its files.
    pub(super) has_failed: bool,
    /// Why the root module or single dependencies were given up.
    pub(super) errors: Vec<Diagnostic>,
}

/// What the configuration and the lock files of a root module say before the upgrade.
#[derive(Default)]
pub(crate) struct InitialState {
    pub(super) declarations: OriginalDeclarations,
    /// The hosts that only downloaded modules name.
    pub(crate) third_party_hosts: BTreeSet<Hostname>,
    pub(super) provider_locks: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// The releases in the lock files. Empty unless a module could not be read.
    pub(crate) locked_releases: ResolvedReleases,
    /// The constraints that the lock file has for parts that were not read.
    unresolved_constraints: BTreeMap<ProviderAddr, VersionConstraints>,
}

impl InitialState {
    /// Takes the state from the first resolution, except for the `declarations`, which are added as
    /// they are read.
    pub(super) fn new(resolved: &ResolvedRoot) -> Self {
        let mut state = Self {
            provider_locks: resolved.locks().usable.providers.clone(),
            third_party_hosts: resolved.required().third_party_hosts.clone(),
            ..Self::default()
        };

        if !resolved.required().unresolved.is_empty() {
            state.locked_releases = locked_releases(resolved);
            for addr in resolved.required().requirements.keys() {
                let constraints =
                    unresolved_constraints(resolved, addr).parse().unwrap_or_default();
                state.unresolved_constraints.insert(addr.clone(), constraints);
            }
        }
        state
    }
}

impl<'r> UpgradePlan<'r> {
    pub(super) fn new(root: &'r ConfiguredRoot<'r>, partner: Option<&'r Partner>) -> Self {
        Self {
            root,
            partner,
            status: PlanStatus::default(),
            before: Rc::default(),
            initial: InitialState::default(),
            latest: Rc::default(),
            trial: TrialInput::default(),
            checks: CheckResults::default(),
            forced: ForcedMoves::default(),
            choices: Choices::new(),
            majors: Choices::new(),
        }
    }

    /// Whether the upgrade locks this root module.
    pub(crate) fn is_active(&self) -> bool {
        self.status.is_selected && !self.status.has_failed
    }

    /// Names this root module in `error`.
    pub(crate) fn in_root(&self, error: Diagnostic) -> Diagnostic {
        self.root.error("resolve", error)
    }

    /// All errors of this root module. If only single dependencies have failed, the others are
    /// still upgraded, except in a change of tool.
    pub(crate) fn errors(&self) -> Vec<Diagnostic> {
        let mut errors = self.status.errors.clone();
        errors.extend(self.latest.errors.iter().map(|error| self.in_root(error.clone())));
        if self.is_active() {
            errors.extend(self.choice_errors());
        } else if !self.status.is_selected {
            // `--denied` cannot tell whether such a dependency would have selected the root module.
            let unknown = self.before.dependencies.values().filter_map(|own| own.error.clone());
            errors.extend(unknown.map(|error| self.in_root(error)));
        }
        errors
    }

    /// Whether `upgrade` would fail for this root module.
    pub(crate) fn has_errors(&self) -> bool {
        !self.errors().is_empty() || self.downgrade_errors().next().is_some()
    }

    /// The errors of the current choices, except those that the resolution has already.
    pub(crate) fn choice_errors(&self) -> Vec<Diagnostic> {
        let mut errors = Vec::new();
        for (id, choice) in &self.choices {
            // Skip a call whose package has failed: that error already gives the cause.
            let unresolved = id.key().and_then(|key| self.latest.unresolved.get(key.as_str()));
            if unresolved.is_none_or(Option::is_none) {
                errors.extend(choice.error().filter(|error| !errors.contains(error)));
            }
        }

        errors.retain(|error| !self.latest.errors.contains(error));
        errors.into_iter().map(|error| self.in_root(error)).collect()
    }

    /// The errors for the providers that keep their entries because they would be downgraded.
    pub(crate) fn downgrade_errors(&self) -> impl Iterator<Item = Diagnostic> {
        let errors = self.choices.values().filter_map(UpgradeChoice::downgrade_error);
        errors.map(|error| self.in_root(error))
    }

    /// Where the provider constraints are that an upgrade could change.
    pub(super) fn movable_provider_constraints(&self) -> impl Iterator<Item = &TextSpan> {
        let all = self.latest.dependencies.values();
        let providers =
            all.filter(|dependency| dependency.id.is_provider() && dependency.may_move());

        let constraints = providers.flat_map(|provider| {
            provider.constraints.iter().filter(|constraint| provider.may_rewrite(constraint))
        });
        constraints.filter_map(|constraint| Some(&constraint.spans()?.version))
    }

    /// The choices at the start of a round. `called` are provider constraints in called modules.
    pub(super) fn new_choices(
        &self,
        protected: &ProtectedFiles<'_>,
        called: &BTreeSet<TextSpan>,
        adapt: fn(&Rc<Dependency>) -> Rc<Dependency>,
    ) -> Choices {
        if self.status.has_failed {
            return Choices::new();
        }

        let mut choices = Choices::new();
        for (id, dependency) in &self.latest.dependencies {
            let dependency = adapt(dependency);
            let constraints = protect_constraints(&dependency, protected, called);
            let rejections = self.checks.rejections.get(id).cloned().unwrap_or_default();
            choices.insert(id.clone(), UpgradeChoice::new(dependency, constraints, rejections));
        }
        choices
    }

    pub(super) fn edits(&self) -> Edits {
        self.choices.values().flat_map(|choice| choice.edits.clone()).collect()
    }

    /// The pins and edits that make a resolution select the chosen modules.
    pub(super) fn chosen_moves(&self) -> ModuleUpgrades {
        let mut moves = ModuleUpgrades::new();
        for (id, choice) in &self.choices {
            let (Some(key), Some(release)) = (id.key(), &choice.release) else { continue };

            // Even the current version needs a pin if it is not locked, and its caller has moved.
            let is_pinned = self.trial.moves.contains_key(key);
            let resolved = self.latest.module_versions.get(id);
            let needs_pin = resolved
                .is_some_and(|version| is_pinned || *version != release.version.normalized());

            let is_new = !choice.is_current(release) || !choice.edits.is_empty();
            if is_new || (needs_pin && choice.dependency.locked.is_none()) {
                moves.insert(key.clone(), (release.clone(), choice.edits.clone()));
            }
        }

        moves
    }

    /// The providers to lock.
    pub(super) fn provider_versions(&self) -> BTreeMap<ProviderAddr, Version> {
        let mut versions = BTreeMap::new();
        for (id, choice) in &self.choices {
            if let DependencyId::Provider(addr) = id
                && let Some(version) =
                    choice.release.as_ref().and_then(DependencyRelease::provider_version)
                && !self.checks.unhashable.contains(addr)
                && choice.dependency.error.is_none()
                && choice.downgrade_error().is_none()
            {
                versions.insert(addr.clone(), version.clone());
            }
        }
        versions
    }

    /// Makes `lock` keep the old entries of the dependencies in [`Self::errors`], and write the
    /// rest.
    pub(crate) fn tolerated_failures(&self) -> ToleratedFailures {
        ToleratedFailures {
            calls: self.latest.unresolved.keys().cloned().collect(),
            has_reported_sources: true,
            constraints: self.initial.unresolved_constraints.clone(),
        }
    }
}

/// The constraints of `dependency`. Constraints in `protected` files are marked as not editable,
/// and the `called` ones as editable only if needed.
fn protect_constraints(
    dependency: &Dependency,
    protected: &ProtectedFiles<'_>,
    called: &BTreeSet<TextSpan>,
) -> Vec<Constraint> {
    let may_move = dependency.may_move();
    let mut constraints = dependency.constraints.clone();

    for constraint in &mut constraints {
        let Some(spans) = constraint.spans() else { continue };
        // A denial may also lower a minimum.
        let may_be_edited =
            may_move && (dependency.may_rewrite(constraint) || dependency.mode.replaces_denied);
        if may_be_edited && let Some(blocker) = protected.blocker(spans) {
            constraint.access = Editability::ReadOnly(blocker);
        } else if called.contains(&spans.version) {
            constraint.access = Editability::EditableIfNeeded(spans.clone());
        }
    }
    constraints
}
