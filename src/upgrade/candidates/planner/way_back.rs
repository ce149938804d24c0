//! Moves the packages that keep a dependency from its goal, if the run has the [`Leeway`].
//!
//! A package that is in the way gets its other releases as a goal, the nearest first. Each round
//! rejects one that is still in the way, so the package moves as little as it can.

use std::collections::BTreeSet;

use provender_foundation::address::CallKey;
use provender_project::Release;

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::conflicts::with_callers;
use crate::candidates::dependency::{Constraint, DependencyId, Leeway, UpgradeRule};
use crate::candidates::files::TextSpan;
use crate::candidates::goals::MoveCause;
use crate::candidates::planner::UpgradePlan;
use crate::candidates::rewrite::lower_bound;

impl UpgradePlan<'_> {
    /// Takes one step with each package that is in the way. Returns whether there was any.
    pub(super) fn clear_way(&mut self) -> bool {
        let stuck = self.choices.values().filter(|choice| {
            self.is_active() && choice.dependency.leeway != Leeway::None && choice.misses_goal()
        });
        let ids: BTreeSet<_> = stuck.flat_map(|choice| self.find_in_way(choice)).collect();

        for id in &ids {
            let reason = "it excludes a version that the upgrade needs".to_owned();
            if !self.reject(id, UpgradeBlocker::Conflict(reason)) {
                // The next resolution lists its releases.
                self.in_way.insert(id.clone());
                self.own.calls.remove(id);
                self.needs_resolution = true;
            }
        }
        !ids.is_empty()
    }

    /// Selects the dependencies that have one of the `edited` constraints. Returns whether there was
    /// any.
    pub(super) fn follow_edits(&mut self, edited: &BTreeSet<TextSpan>) -> bool {
        let mut has_changed = false;
        for (id, choice) in &self.choices {
            let mut spans = choice.dependency.constraints.iter().filter_map(Constraint::spans);
            if choice.dependency.selection == UpgradeRule::IfNeeded
                && spans.any(|spans| edited.contains(&spans.version))
                && self.followers.insert(id.clone())
            {
                self.own.calls.remove(id);
                has_changed = true;
            }
        }

        self.is_selected |= has_changed;
        self.needs_resolution |= has_changed;
        has_changed
    }

    /// Why the dependency `id` has to move, if it does so for another one.
    pub(super) fn move_cause(&self, id: &DependencyId) -> Option<MoveCause> {
        if self.in_way.contains(id) {
            return Some(MoveCause::InWay);
        }
        self.followers.contains(id).then_some(MoveCause::SharedConstraint)
    }

    /// Whether a version that the user has named cannot be selected.
    pub(crate) fn misses_named_version(&self) -> bool {
        self.choices
            .values()
            .any(|choice| choice.dependency.goal.is_named() && choice.misses_goal())
    }

    /// The packages that have made way, each as `` `ADDRESS` to VERSION ``.
    pub(crate) fn lowered(&self) -> impl Iterator<Item = String> {
        let choices = self.in_way.iter().filter_map(|id| self.choices.get(id));
        choices.filter_map(|choice| {
            Some(format!("`{}` to {}", choice.dependency.package, choice.new_release()?))
        })
    }

    /// The fewest packages that have to move for `choice` to get a release. Empty if none helps.
    fn find_in_way(&self, choice: &UpgradeChoice) -> BTreeSet<DependencyId> {
        let dependency = &choice.dependency;

        // A provider without a goal of its own is in the way of the modules that exclude it.
        if !dependency.goal.is_named() {
            let is_excluded = dependency.current.as_ref().is_some_and(|current| {
                let mut downloaded =
                    excluding(choice, current).filter(|constraint| constraint.owner().is_some());
                downloaded.any(|constraint| {
                    dependency.leeway.leaves_denied() || !is_above(constraint, current)
                })
            });
            let is_in_way = dependency.id.key().is_none() && is_excluded && self.can_move(choice);
            return is_in_way.then(|| dependency.id.clone()).into_iter().collect();
        }

        let calls_against = |release: &Release| -> Option<BTreeSet<_>> {
            let calls = excluding(choice, release).map(|constraint| {
                let call = self.movable_call(constraint.owner()?)?;
                let may_help = dependency.leeway.leaves_denied()
                    || is_above(constraint, release)
                    || call.new_release().is_some();
                may_help.then(|| call.dependency.id.clone())
            });
            calls.collect()
        };

        let releases = dependency.releases_in_goal();
        let open = releases.filter(|release| choice.rejection(release).is_none());
        open.filter_map(calls_against).min_by_key(BTreeSet::len).unwrap_or_default()
    }

    /// The call that can change what the module `key` requires: its own, or else a caller's.
    fn movable_call(&self, key: &str) -> Option<&UpgradeChoice> {
        let keys = with_callers(key).filter_map(|key| key.parse::<CallKey>().ok());
        let ids = keys.chain([CallKey::unit_source()]).map(DependencyId::Call);
        ids.filter_map(|id| self.choices.get(&id)).find(|choice| self.can_move(choice))
    }

    /// Whether the dependency may still take another release. What the user has named stays.
    fn can_move(&self, choice: &UpgradeChoice) -> bool {
        let dependency = &choice.dependency;
        if !dependency.goal.is_named() {
            return dependency.selection != UpgradeRule::Excepted;
        }

        let is_free = dependency.leeway.leaves_denied() || self.in_way.contains(&dependency.id);
        is_free && choice.new_release().is_some()
    }
}

/// The constraints of `choice` that no edit can open to `release`.
fn excluding<'c>(
    choice: &'c UpgradeChoice,
    release: &'c Release,
) -> impl Iterator<Item = &'c Constraint> {
    choice
        .unshared
        .iter()
        .filter(move |constraint| !choice.dependency.can_allow(constraint, release))
}

/// Whether `constraint`, which excludes `release`, asks for a newer one.
fn is_above(constraint: &Constraint, release: &Release) -> bool {
    lower_bound(&constraint.text).is_some_and(|bound| bound.total_cmp(&release.version).is_ge())
}
