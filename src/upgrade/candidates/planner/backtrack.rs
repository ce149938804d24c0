//! Moves the dependencies of a plan that the user has not selected, because another one needs that.

use std::collections::BTreeSet;

use crate::candidates::alternatives::MoveCause;
use crate::candidates::backtrack::find_conflicting;
use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::dependency::{Constraint, DependencyId, Selection};
use crate::candidates::files::TextSpan;
use crate::candidates::planner::UpgradePlan;

/// The dependencies of a root module that have to move for the sake of another one.
#[derive(Default)]
pub(super) struct ForcedMoves {
    /// Those that conflict with its target.
    backtracked: BTreeSet<DependencyId>,
    /// Those that share a constraint which it has to edit. It may be in another root module.
    followers: BTreeSet<DependencyId>,
}

impl ForcedMoves {
    pub(super) fn cause(&self, id: &DependencyId) -> Option<MoveCause> {
        if self.backtracked.contains(id) {
            return Some(MoveCause::Conflict);
        }
        self.followers.contains(id).then_some(MoveCause::SharedConstraint)
    }
}

impl UpgradePlan<'_> {
    /// Moves each conflicting dependency on by one release, so that none goes further than it must.
    /// Returns whether there was any.
    pub(super) fn backtrack(&mut self) -> bool {
        if !self.is_active() {
            return false;
        }

        let conflicting = find_conflicting(&self.choices, &self.forced.backtracked);
        for id in &conflicting {
            let reason = "it excludes a version that the upgrade needs".to_owned();
            let had_new_release = self.reject(id, UpgradeBlocker::Conflict(reason));

            // The current release cannot be rejected. To leave it, the dependency needs its
            // alternatives as a new target.
            if !had_new_release {
                self.forced.backtracked.insert(id.clone());
                self.reset_target(id);
            }
        }
        !conflicting.is_empty()
    }

    /// Selects the dependencies that have one of the `edited` constraints. Returns whether there was
    /// any.
    pub(super) fn follow_edits(&mut self, edited: &BTreeSet<TextSpan>) -> bool {
        let mut added = Vec::new();
        for (id, choice) in &self.choices {
            let mut spans = choice.dependency.constraints.iter().filter_map(Constraint::spans);
            if choice.dependency.selection == Selection::IfNeeded
                && spans.any(|spans| edited.contains(&spans.version))
                && self.forced.followers.insert(id.clone())
            {
                added.push(id.clone());
            }
        }

        for id in &added {
            self.status.is_selected = true;
            self.reset_target(id);
        }
        !added.is_empty()
    }

    /// Makes the next round read the dependency again, list its releases, and set its target.
    fn reset_target(&mut self, id: &DependencyId) {
        self.initial.declarations.calls.remove(id);
        self.trial.is_stale = true;
    }

    pub(crate) fn has_backtracked(&self) -> bool {
        !self.forced.backtracked.is_empty()
    }

    /// Whether a dependency moves because it shares an edited constraint.
    pub(crate) fn follows_shared_edit(&self) -> bool {
        !self.forced.followers.is_empty()
    }

    /// Whether a dependency gets none of the releases that its target lists.
    pub(crate) fn misses_explicit_target(&self) -> bool {
        let mut choices = self.choices.values();
        choices.any(|choice| choice.dependency.target.is_explicit() && choice.misses_target())
    }

    /// The backtracked packages that have a new release, each as `` `ADDRESS` to VERSION ``.
    pub(crate) fn describe_backtracked(&self) -> impl Iterator<Item = String> {
        let choices = self.forced.backtracked.iter().filter_map(|id| self.choices.get(id));
        choices.filter_map(|choice| {
            Some(format!("`{}` to {}", choice.dependency.package, choice.new_release()?))
        })
    }
}
