//! The plan for one root module: its choices, and the releases that were rejected for it.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{CallKey, Hostname, PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::version::{Version, VersionConstraints};
use provender_project::{ConfiguredRoot, Release, ResolvedRoot, ToleratedFailures};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::{RejectedReleases, UpgradeChoice};
use crate::candidates::conflicts::{Conflict, ConflictSearch, UpgradedCalls};
use crate::candidates::dependency::{Constraint, Dependency, DependencyId, Editability};
use crate::candidates::files::{Edits, TextSpan};
use crate::candidates::promotion::Partner;
use crate::candidates::resolution::{
    OriginalDeclarations, ResolvedDependencies, ResolvedReleases, locked_releases,
    unresolved_constraints,
};
use crate::candidates::unselected_roots::ProtectedFiles;

/// The calls that are pinned to a chosen release in a resolution, with the edits that this needs.
pub(super) type ModuleUpgrades = BTreeMap<CallKey, (Release, Edits)>;

pub(super) type Choices = BTreeMap<DependencyId, UpgradeChoice>;

/// The newest release that has passed the checks, and the newer releases that have failed them.
#[derive(Default)]
pub(super) struct CheckedReleases {
    pub(super) passed: Option<Release>,
    pub(super) rejections: RejectedReleases,
}

pub(crate) struct UpgradePlan<'r> {
    pub(crate) root: &'r ConfiguredRoot<'r>,
    /// The root module that `--from` gives to this one.
    pub(crate) partner: Option<&'r Partner>,
    /// The dependencies before the upgrade. Empty if the root module cannot be read.
    pub(crate) before: Rc<ResolvedDependencies>,
    /// The dependencies in the latest trial resolution, which has applied `moves`.
    pub(crate) latest: Rc<ResolvedDependencies>,
    pub(super) moves: ModuleUpgrades,
    /// The choice for each dependency in `latest`, unless the root module has failed.
    pub(crate) choices: Choices,
    /// The choices that `--major` would make. Empty if there is no new major version.
    pub(crate) majors: Choices,
    /// The dependencies that have to move so that another one can reach its goal.
    pub(crate) in_way: BTreeSet<DependencyId>,
    /// The dependencies that share a constraint which another root module or call has to edit.
    pub(crate) followers: BTreeSet<DependencyId>,
    /// Whether `latest` predates an addition to `in_way` or `followers`.
    pub(super) needs_resolution: bool,

    pub(super) own: OriginalDeclarations,
    /// The hosts that only downloaded modules name.
    pub(crate) third_party_hosts: BTreeSet<Hostname>,
    pub(super) provider_locks: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// The releases in the lock files, if a module could not be read before the upgrade.
    pub(crate) locked_releases: ResolvedReleases,
    /// The constraints that the lock file has for parts that were not read.
    unresolved_constraints: BTreeMap<ProviderAddr, VersionConstraints>,

    rejections: BTreeMap<DependencyId, RejectedReleases>,
    /// The releases that have the minimum age and all platforms.
    passed: BTreeSet<(DependencyId, Release)>,
    /// The providers whose current version cannot be hashed.
    unhashable: BTreeSet<ProviderAddr>,

    /// Whether the root module has a dependency that the user wants to upgrade.
    pub(super) is_selected: bool,
    pub(super) has_failed: bool,
    pub(super) failures: Vec<Diagnostic>,
}

impl<'r> UpgradePlan<'r> {
    pub(super) fn new(root: &'r ConfiguredRoot<'r>, partner: Option<&'r Partner>) -> Self {
        Self {
            root,
            partner,
            before: Rc::default(),
            latest: Rc::default(),
            moves: ModuleUpgrades::new(),
            choices: Choices::new(),
            majors: Choices::new(),
            in_way: BTreeSet::new(),
            followers: BTreeSet::new(),
            third_party_hosts: BTreeSet::new(),
            needs_resolution: false,
            own: OriginalDeclarations::default(),
            provider_locks: BTreeMap::new(),
            locked_releases: ResolvedReleases::new(),
            unresolved_constraints: BTreeMap::new(),
            rejections: BTreeMap::new(),
            passed: BTreeSet::new(),
            unhashable: BTreeSet::new(),
            is_selected: false,
            has_failed: false,
            failures: Vec::new(),
        }
    }

    /// Saves the provider locks of the first resolution, and the constraints that only the lock
    /// file has.
    pub(super) fn keep_locks(&mut self, resolved: &ResolvedRoot) {
        self.provider_locks.clone_from(&resolved.locks().usable.providers);
        self.third_party_hosts.clone_from(&resolved.required().third_party_hosts);

        if !resolved.required().unresolved.is_empty() {
            self.locked_releases = locked_releases(resolved);
            for addr in resolved.required().requirements.keys() {
                let constraints =
                    unresolved_constraints(resolved, addr).parse().unwrap_or_default();
                self.unresolved_constraints.insert(addr.clone(), constraints);
            }
        }
    }

    /// Whether the upgrade locks this root module.
    pub(crate) fn is_active(&self) -> bool {
        self.is_selected && !self.has_failed
    }

    pub(crate) fn in_root(&self, error: Diagnostic) -> Diagnostic {
        self.root.error("resolve", error)
    }

    /// All errors of this root module. If only single dependencies have failed, the others are
    /// still upgraded, except in a change of tool.
    pub(crate) fn errors(&self) -> Vec<Diagnostic> {
        let mut errors = self.failures.clone();
        errors.extend(self.latest.errors.iter().map(|error| self.in_root(error.clone())));
        if self.is_active() {
            errors.extend(self.choice_errors());
        } else if !self.is_selected {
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
            all.filter(|dependency| dependency.id.key().is_none() && dependency.may_move());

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
        let mut choices = Choices::new();
        for (id, dependency) in self.latest.dependencies.iter().filter(|_| !self.has_failed) {
            let dependency = adapt(dependency);
            let constraints = protect_constraints(&dependency, protected, called);
            let rejections = self.rejections.get(id).cloned().unwrap_or_default();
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
            let is_pinned = self.moves.contains_key(key);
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
                && let Some(version) = choice.release.as_ref().and_then(Release::provider_version)
                && !self.unhashable.contains(addr)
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
    pub(crate) fn keep(&self) -> ToleratedFailures {
        ToleratedFailures {
            calls: self.latest.unresolved.keys().cloned().collect(),
            has_reported_sources: true,
            constraints: self.unresolved_constraints.clone(),
        }
    }

    /// The choices with a new release whose age and platforms are not checked yet.
    pub(super) fn unchecked_choices(&self) -> Vec<&UpgradeChoice> {
        let unchecked = self.choices.iter().filter_map(|(id, choice)| {
            let release = choice.new_release()?;
            (!self.passed.contains(&(id.clone(), release.clone()))).then_some(choice)
        });
        unchecked.collect()
    }

    /// Records the result of the age and platform checks. Returns whether the chosen release was
    /// rejected.
    pub(super) fn record_checks(
        &mut self,
        id: &DependencyId,
        result: Result<CheckedReleases, Diagnostic>,
    ) -> bool {
        let CheckedReleases { passed, rejections } = match result {
            Ok(checked) => checked,
            Err(error) => {
                self.give_up(id, self.in_root(error));
                return true;
            }
        };

        self.passed.extend(passed.map(|release| (id.clone(), release)));
        if rejections.releases.is_empty() {
            return false;
        }

        let known = self.rejections.entry(id.clone()).or_default();
        known.releases.extend(rejections.releases);
        known.rest = rejections.rest;
        true
    }

    /// Rejects the new modules that are unreadable, or that call an unreadable module.
    fn reject_unresolved_modules(&mut self) -> bool {
        let moved = self.moved_calls();
        let latest = Rc::clone(&self.latest);

        let mut has_rejected = false;
        for (key, error) in &latest.unresolved {
            let Some(call) = moved.responsible_for(key) else { continue };
            if call.as_str() != key && self.before.unresolved.contains_key(key) {
                continue;
            }

            let id = DependencyId::Call(call.clone());
            has_rejected |= match error {
                // Only the first call of a package has the cause in its error. Leave this call
                // for a later round, in which it will be the first.
                Some(error) if has_rejected && error.is_repeated() => false,
                Some(error) => self.reject_for_error(&id, error),
                None => self
                    .reject(&id, UpgradeBlocker::Other(format!("module `{key}` cannot be read"))),
            };
        }

        has_rejected
    }

    /// Rejects the new modules that cannot be read, or else those whose constraints cannot be
    /// satisfied. Returns whether there was any.
    pub(super) fn reject_conflicts(&mut self, search: ConflictSearch) -> bool {
        if self.reject_unresolved_modules() {
            return true;
        }

        let moved = self.moved_calls();

        let old = &self.before.tool_constraints;
        let mut conflicts = moved.tool_conflicts(&self.latest.tool_constraints, old, search);
        for (id, choice) in self.choices.iter().filter(|(_, choice)| choice.is_unsatisfied()) {
            let old = self.before.dependencies.get(id).map(Rc::as_ref);
            conflicts.extend(moved.version_conflicts(choice, old, search));
        }

        let mut reasons = BTreeMap::<_, BTreeSet<_>>::new();
        for Conflict { call, reason } in conflicts {
            reasons.entry(DependencyId::Call(call)).or_default().insert(reason);
        }

        let mut has_rejected = false;
        for (id, reasons) in reasons {
            let blocker = UpgradeBlocker::Conflict(Vec::from_iter(reasons).join("; "));
            has_rejected |= self.reject(&id, blocker);
        }
        has_rejected
    }

    /// Records that a package of the plan cannot be hashed. `error` names the root module already.
    pub(crate) fn reject_package(&mut self, package: &PackageId, error: Diagnostic) {
        let id = DependencyId::Provider(package.addr.clone());
        let error = self.explain_untested_provider(package, error);

        if self.choices.get(&id).and_then(UpgradeChoice::new_release).is_none() {
            self.unhashable.insert(package.addr.clone());
            self.give_up(&id, error);
        } else if error.kind() == ErrorKind::NotFound {
            self.reject(&id, UpgradeBlocker::missing_platform(&package.platform));
        } else {
            self.give_up(&id, error);
        }
    }

    /// Rejects a release that is missing or invalid. After any other error, older releases are not
    /// tried, since the source is unreachable or not to be trusted.
    pub(super) fn reject_for_error(&mut self, id: &DependencyId, error: &Diagnostic) -> bool {
        let is_rejected = self.reject(id, UpgradeBlocker::Other(with_causes(error)));

        let concerns_source = matches!(
            error.kind(),
            ErrorKind::Remote | ErrorKind::Authentication | ErrorKind::Verification
        );
        if is_rejected && concerns_source {
            self.give_up(id, self.in_root(error.clone()));
        }
        is_rejected
    }

    /// Rejects the chosen release. Returns `false` if that is the current one.
    pub(super) fn reject(&mut self, id: &DependencyId, blocker: UpgradeBlocker) -> bool {
        let Some(choice) = self.choices.get(id) else { return false };
        let Some(release) = choice.new_release() else { return false };

        // What rules out one tag often rules out many, and each would take a fetch of its own.
        if let Some(module) = &choice.dependency.tag_source {
            module.expect_tags(self.root.module_resolver, tags_to_try_after(choice, release));
        }

        let rejections = self.rejections.entry(id.clone()).or_default();
        rejections.releases.entry(release.clone()).or_insert(blocker);
        true
    }

    /// Keeps a dependency at its current release, and fails the command.
    pub(crate) fn give_up(&mut self, id: &DependencyId, error: Diagnostic) {
        let blocker = UpgradeBlocker::Other("its source has failed".to_owned());
        self.rejections.entry(id.clone()).or_default().rest = Some(blocker);
        self.failures.push(error);
    }

    fn moved_calls(&self) -> UpgradedCalls {
        let moved = self.choices.iter().filter(|(_, choice)| choice.new_release().is_some());
        UpgradedCalls(moved.filter_map(|(id, _)| id.key().cloned()).collect())
    }
}

/// The new git tags that `choice` could take in place of the `rejected` one.
fn tags_to_try_after(choice: &UpgradeChoice, rejected: &Release) -> Vec<String> {
    let releases = choice.acceptable(&choice.constraints).filter(|release| *release != rejected);
    let new = releases.take_while(|release| !choice.is_current(release));
    new.filter_map(Release::tag).map(|tag| tag.name().to_owned()).collect()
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
            may_move && (dependency.may_rewrite(constraint) || dependency.leeway.leaves_denied());
        if may_be_edited && let Some(blocker) = protected.blocker(spans) {
            constraint.access = Editability::ReadOnly(blocker);
        } else if called.contains(&spans.version) {
            constraint.access = Editability::EditableIfNeeded(spans.clone());
        }
    }
    constraints
}
