//! Chooses the version of each dependency, and the edits that it needs. Has no I/O.
//!
//! A constraint that several dependencies share moves to the newest version that all of them
//! accept. Then each dependency is upgraded as far as its other constraints can be moved.

mod shared;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Problems, ReasonDetail, Suggestion, hint,
};
use provender_foundation::version::Prereleases;
use provender_project::{
    DependencyRelease, DependencyReleaseKind, conflict_reason, constraint_lines, downgrade_error,
    lock_again,
};

use crate::candidates::blocker::{HeldBackRelease, UpgradeBlocker};
use crate::candidates::dependency::{
    Constraint, Dependency, DependencyId, Editability, Requirement, Selection,
};
use crate::candidates::files::{Edits, TextSpan};
use crate::candidates::rewrite::with_upper_bound;
use crate::candidates::target::UpgradeTarget;

/// The releases of a dependency that have turned out not to work. The current one is exempt.
#[derive(Debug, Clone, Default)]
pub(super) struct RejectedReleases {
    pub(super) releases: BTreeMap<DependencyRelease, UpgradeBlocker>,
    /// If set, this blocker also rejects every release that is not in `releases`.
    pub(super) rest: Option<UpgradeBlocker>,
}

/// The choices of one root module.
pub(super) type Choices = BTreeMap<DependencyId, UpgradeChoice>;

/// A dependency with its chosen release.
#[derive(Debug)]
pub(crate) struct UpgradeChoice {
    pub(super) dependency: Rc<Dependency>,
    rejections: RejectedReleases,
    /// The dependency's constraints before any shared constraint was moved for other dependencies.
    pub(super) unshared: Vec<Constraint>,
    /// The dependency's constraints after the shared constraints were moved to a common version.
    pub(super) constraints: Vec<Constraint>,
    /// `None` if no release is possible, or if the source has no versions.
    pub(super) release: Option<DependencyRelease>,
    pub(super) edits: Edits,
}

/// Fills in the release and the edits of each choice.
pub(super) fn choose_all(choices: &mut [&mut UpgradeChoice]) {
    shared::move_shared_constraints(choices);

    for choice in choices {
        choice.release = choice.select(&choice.constraints).cloned();

        if let Some(release) = choice.release.clone()
            && !choice.stays_at(&release)
        {
            let conflict = choice.next_conflict(&release).cloned();
            for index in 0..choice.constraints.len() {
                choice.edit(index, &release, conflict.as_ref());
            }
        }
    }
}

impl UpgradeChoice {
    /// Creates a choice without a release. `constraints` are the constraints of `dependency`, each
    /// marked with whether this run may edit it.
    pub(super) fn new(
        dependency: Rc<Dependency>,
        constraints: Vec<Constraint>,
        mut rejections: RejectedReleases,
    ) -> Self {
        // A named or promoted version is taken despite unknown constraints, with a warning.
        let is_explicit = dependency.target.is_explicit();
        if let Some(blocker) = &dependency.blocked
            && !(is_explicit && dependency.has_unknown_constraints())
        {
            rejections.rest = Some(blocker.clone());
        }

        // Reject deprecated releases, unless the version is named or promoted.
        if !is_explicit {
            for release in dependency.releases.iter() {
                if let Some(reason) = &release.deprecation {
                    let blocker = UpgradeBlocker::Other(format!("it is deprecated: {reason}"));
                    rejections.releases.insert(release.clone(), blocker);
                }
            }
        }

        let unshared = constraints.clone();
        Self { dependency, rejections, unshared, constraints, release: None, edits: Edits::new() }
    }

    /// The chosen release, unless it is the current one.
    pub(super) fn new_release(&self) -> Option<&DependencyRelease> {
        self.release.as_ref().filter(|release| !self.is_current(release))
    }

    /// The error for a provider that the user has not named, and whose constraints need an older
    /// version than the locked one. As in `lock`, it keeps its entry.
    pub(super) fn downgrade_error(&self) -> Option<Diagnostic> {
        let dependency = &self.dependency;
        let DependencyId::Provider(addr) = &dependency.id else { return None };
        let locked = dependency.locked.as_ref()?.provider_version()?;
        let selected = self.release.as_ref()?.provider_version()?;
        if dependency.is_selected()
            || dependency.mode.allows_downgrade
            || !locked.is_newer_than(selected)
        {
            return None;
        }

        // A denied version has its own warning.
        let Requirement::Provider(constraints) = dependency.requirement() else { return None };
        let is_rejected = !constraints.allows(locked, Prereleases::ExactOnly);
        is_rejected.then(|| downgrade_error(addr, &constraints, locked, selected))
    }

    /// Whether the dependency has versions, but none can be chosen.
    pub(super) fn is_unsatisfied(&self) -> bool {
        self.release.is_none() && self.dependency.unchecked.is_none()
    }

    /// Whether the dependency gets no release, or none of those that its target lists.
    pub(super) fn misses_target(&self) -> bool {
        if self.dependency.target.is_explicit() {
            let mut releases = self.dependency.releases_in_target();
            return !releases.any(|release| Some(release) == self.release.as_ref());
        }
        self.is_unsatisfied()
    }

    /// The constraints that the best release would need edited, if they were the dependency's alone.
    pub(super) fn wanted_edits(&self) -> Vec<TextSpan> {
        let dependency = &self.dependency;
        let Some(best) = self.select(&dependency.constraints) else { return Vec::new() };

        let constraints = dependency.constraints.iter();
        let edited = constraints.filter(|own| dependency.rewrite(own, best) != own.text);
        edited.filter_map(|constraint| Some(constraint.spans()?.version.clone())).collect()
    }

    /// Whether the dependency has been given up after an error of its own.
    pub(super) fn is_given_up(&self) -> bool {
        self.dependency.blocked.is_none() && self.rejections.rest.is_some()
    }

    /// Whether all constraints would allow `release` after the edits that `--major` makes.
    pub(super) fn allows_with_major(&self, release: &DependencyRelease) -> bool {
        let dependency = self.dependency.with_major();
        self.unshared.iter().all(|constraint| dependency.can_allow(constraint, release))
    }

    /// The release that the dependency would get under `constraints`.
    pub(super) fn select<'c>(
        &'c self,
        constraints: &'c [Constraint],
    ) -> Option<&'c DependencyRelease> {
        // The current release may stay even if its source no longer lists it.
        let kept = || self.dependency.keepable(constraints);
        let newest = || self.acceptable(constraints).next();

        match self.dependency.selection {
            Selection::Selected => newest().or_else(kept),
            Selection::IfNeeded => kept().or_else(newest),
            Selection::Excepted => kept(),
        }
    }

    /// The releases within its target that `constraints` allow once they are edited, the best first.
    pub(super) fn acceptable<'c>(
        &'c self,
        constraints: &'c [Constraint],
    ) -> impl Iterator<Item = &'c DependencyRelease> {
        self.dependency.releases_in_target().filter(|release| self.accepts(release, constraints))
    }

    fn accepts(&self, release: &DependencyRelease, constraints: &[Constraint]) -> bool {
        let dependency = &self.dependency;
        let texts = constraints.iter().map(|constraint| dependency.rewrite(constraint, release));
        self.rejection(release).is_none() && dependency.parse(texts).allows(release)
    }

    pub(super) fn rejection(&self, release: &DependencyRelease) -> Option<&UpgradeBlocker> {
        if self.is_current(release) {
            return None;
        }

        self.rejections.releases.get(release).or(self.rejections.rest.as_ref())
    }

    pub(super) fn is_current(&self, release: &DependencyRelease) -> bool {
        self.dependency.current.as_ref() == Some(release)
    }

    /// Whether the dependency is already at `release`, so that no constraint needs an edit.
    fn stays_at(&self, release: &DependencyRelease) -> bool {
        self.dependency.keepable(&self.constraints) == Some(release)
    }

    /// The oldest release after `release` that is held back for a conflict. Prereleases do not
    /// count, since no range allows them.
    fn next_conflict(&self, release: &DependencyRelease) -> Option<&DependencyRelease> {
        self.rejections.releases.iter().find_map(|(other, blocker)| {
            let is_conflict = matches!(blocker, UpgradeBlocker::Conflict(_));
            (is_conflict && other > release && !other.version.is_prerelease()).then_some(other)
        })
    }

    /// Records the edits that move one constraint to `release`. Returns its new text.
    ///
    /// The edit does not open the constraint to the release `conflict`, because a plain `init`
    /// ignores the module lock, and takes the newest release that the text allows.
    fn edit(
        &mut self,
        index: usize,
        release: &DependencyRelease,
        conflict: Option<&DependencyRelease>,
    ) -> String {
        let constraint = &self.constraints[index];
        let mut text = self.dependency.rewrite(constraint, release);

        if let Some(conflict) = conflict
            && matches!(release.kind, DependencyReleaseKind::Module)
            && !self.dependency.parse([&constraint.text]).allows(conflict)
            && self.dependency.parse([&text]).allows(conflict)
        {
            text = with_upper_bound(&text, &conflict.version);
        }

        // A lost tag may have come back with another `v`.
        let current = self.dependency.current.as_ref();
        let is_lost =
            current.is_some_and(|current| matches!(current.kind, DependencyReleaseKind::LostTag));
        if (is_lost || text != constraint.text)
            && let Some(spans) = constraint.spans()
        {
            self.edits.extend(spans.edits(&text, release));
        }

        text
    }

    /// Explains why the newest release within the target was not chosen, if it was not.
    pub(super) fn held_back(&self) -> Option<HeldBackRelease> {
        if let Some(error) = &self.dependency.error {
            let reason = if error.kind() == ErrorKind::Verification {
                "its content cannot be verified"
            } else {
                "its versions cannot be listed"
            };
            let blocker = UpgradeBlocker::Other(reason.to_owned());
            return Some(HeldBackRelease { release: None, blocker });
        }

        let best = self.dependency.releases_in_target().next()?;
        if self.release.as_ref() == Some(best) {
            return None;
        }

        let is_allowed = || self.dependency.requirement().allows(best);
        let blocker = match self.rejection(best) {
            Some(UpgradeBlocker::UnknownConstraints) if !is_allowed() => UpgradeBlocker::Other(
                "an unresolved part may exclude it, so edit its constraint by hand".to_owned(),
            ),
            Some(blocker) => blocker.clone(),
            None => self.exclusions(best).into_iter().next()?,
        };
        Some(HeldBackRelease { release: Some(best.clone()), blocker })
    }

    /// The constraints that exclude `release`. Shared ones only count if no other does.
    fn exclusions(&self, release: &DependencyRelease) -> Vec<UpgradeBlocker> {
        let explain = |constraint: &Constraint| match &constraint.access {
            Editability::ReadOnly(blocker) => blocker.clone(),
            Editability::Editable(_) | Editability::EditableIfNeeded(_) => UpgradeBlocker::InFile {
                cause: constraint.text.clone(),
                reason: constraint.explanation.clone(),
                remedy: self
                    .allows_with_major(release)
                    .then_some("`--major` or a named version raises upper bounds"),
            },
            Editability::Downloaded(_) => UpgradeBlocker::Other(constraint.explanation.clone()),
        };

        let excluding = |constraints: &[Constraint]| -> Vec<_> {
            self.dependency.excluding(constraints, release).map(explain).collect()
        };
        let own = excluding(&self.unshared);
        if own.is_empty() { excluding(&self.constraints) } else { own }
    }

    /// All that keeps the dependency from the best release of its target.
    pub(super) fn obstacles(&self) -> BTreeSet<UpgradeBlocker> {
        let Some(best) = self.dependency.releases_in_target().next() else {
            return BTreeSet::new();
        };
        self.rejection(best).cloned().into_iter().chain(self.exclusions(best)).collect()
    }

    /// Returns an error if the versions cannot be listed, if none can be chosen, or if a named or
    /// promoted version cannot be chosen.
    pub(super) fn error(&self) -> Option<Diagnostic> {
        let dependency = &self.dependency;

        let is_given_up = dependency.is_promoted() && self.is_given_up();
        if dependency.error.is_some() || is_given_up || !self.misses_target() {
            return dependency.error.clone();
        }

        let package = &dependency.package;
        let best = dependency.releases_in_target().next();
        Some(match (&dependency.target, best, &dependency.denial) {
            (_, _, Some(denial)) if dependency.mode.replaces_denied => denial.clone().into(),
            (UpgradeTarget::Exactly(version), None, _) if dependency.is_promoted() => {
                let message = format!(
                    "the tested version {version} of `{package}` is denied, or its source lacks it"
                );
                ErrorKind::NotFound
                    .error(message)
                    .hint("if a mirror is behind, update it; otherwise upgrade the partner first")
            }
            (UpgradeTarget::Exactly(version), None, _) => ErrorKind::NotFound
                .error(format!("`{package}` has no usable version {version}"))
                .hint("name a version that is published, and that no `deny` block matches"),
            (target, Some(best), _) if target.is_explicit() => self.obstacles_error(best),
            (_, _, Some(denial)) => {
                with_problems(denial.clone().into(), self.binding_constraints())
            }
            (_, _, None) => self.conflict(),
        })
    }

    /// The error for a named or promoted `release` that cannot be taken.
    fn obstacles_error(&self, release: &DependencyRelease) -> Diagnostic {
        let obstacles = Vec::from_iter(self.obstacles());
        let remedies: BTreeSet<_> = obstacles.iter().filter_map(UpgradeBlocker::remedy).collect();

        let message = format!("cannot select `{}` {}", self.dependency.package, release.version);
        let error = if let [only] = obstacles.as_slice() {
            ErrorKind::NotFound.error(only.reason()).context(message)
        } else {
            let lines = obstacles.iter().map(|blocker| blocker.reason().to_owned());
            with_problems(ErrorKind::NotFound.error(message), lines.collect())
        };
        error.with_hints(remedies).hint("name another version, or edit the constraints by hand")
    }

    /// A line for each constraint that allows only denied releases.
    fn binding_constraints(&self) -> Vec<String> {
        let is_binding = |constraint: &&Constraint| {
            let requirement = self.dependency.parse([&constraint.text]);
            let mut releases = self.dependency.releases.iter();
            !releases.any(|release| !release.is_denied && requirement.allows(release))
        };
        explain(self.written_constraints().filter(is_binding))
    }

    fn written_constraints(&self) -> impl Iterator<Item = &Constraint> {
        self.constraints.iter().filter(|constraint| !constraint.text.is_empty())
    }

    fn conflict(&self) -> Diagnostic {
        let dependency = &self.dependency;
        let hint = if dependency.newest.allowed.is_some() {
            hint!(
                "run ",
                Suggestion::lock_newest(),
                " to take any version that the constraints allow"
            )
        } else {
            hint!("edit the constraints by hand")
        };

        let package = &dependency.package;
        if let Some(locked) = &dependency.locked
            && dependency.is_missing_after_move()
            && dependency.releases_in_target().next().is_none()
        {
            let message = format!(
                "`{package}` {locked} is not available for `{}`, and neither is a newer compatible version",
                dependency.tool
            );
            let has_older = dependency.releases.iter().any(|release| release < locked);
            let lock = lock_again(has_older && dependency.id.is_provider());
            let nearest = hint!("to move to the nearest version, run ", lock);
            return ErrorKind::NotFound.error(message).hint(nearest).hint(hint);
        }

        let places = self
            .written_constraints()
            .map(|constraint| (constraint.text.clone(), constraint.place.clone()));
        let mut reason = conflict_reason(package, places);
        let mut lines = explain(self.written_constraints());
        if let Some(best) = dependency.releases_in_target().next()
            && let Some(blocker) = self.rejection(best)
        {
            let held_back = format!("is held back: {}", blocker.describe());
            let fact = ReasonDetail::new(best.to_string(), held_back);
            lines.push(fact.to_string());
            reason.facts.push(fact);
        }

        let message = format!("no compatible version of `{package}` satisfies all modules");
        with_problems(ErrorKind::NotFound.error(message).hint(hint).with_reason(reason), lines)
    }
}

fn explain<'c>(constraints: impl Iterator<Item = &'c Constraint>) -> Vec<String> {
    constraint_lines(
        constraints.map(|constraint| (constraint.text.clone(), constraint.explanation.clone())),
    )
}

fn with_problems(error: Diagnostic, lines: Vec<String>) -> Diagnostic {
    if lines.is_empty() {
        return error;
    }
    error.caused_by(&lines.into_iter().map(|line| (line, None)).collect::<Problems>())
}
