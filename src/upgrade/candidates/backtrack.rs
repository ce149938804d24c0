//! Finds the packages that conflict with the target of a dependency. Has no I/O.
//!
//! For example, the user names `aws@5.80.0`, and the module `vpc` requires `aws >= 6.0`. No edit can
//! help, since that constraint is in a downloaded file. With `--allow-downgrade`, the planner
//! *backtracks* `vpc`: it tries its other releases, the nearest first, until one allows the target.
//! `--denied` does the same for a package that excludes the replacement of a denied release.
//!
//! `conflicts` handles the opposite case, in which a new module release is given up.

use std::collections::BTreeSet;

use provender_foundation::address::CallKey;
use provender_project::DependencyRelease;

use crate::candidates::choice::{Choices, UpgradeChoice};
use crate::candidates::conflicts::with_callers;
use crate::candidates::dependency::{Constraint, DependencyId, Selection};
use crate::candidates::rewrite::lower_bound;

/// The dependencies that need another release, so that all `choices` of a root module can reach
/// their targets. Earlier rounds have moved the `backtracked` ones for the same reason.
pub(super) fn find_conflicting(
    choices: &Choices,
    backtracked: &BTreeSet<DependencyId>,
) -> BTreeSet<DependencyId> {
    let search = BacktrackSearch { choices, backtracked };

    let mut conflicting = BTreeSet::new();
    for (id, choice) in choices {
        if !choice.dependency.mode.may_backtrack() || !choice.misses_target() {
            continue;
        }

        if choice.dependency.target.is_explicit() {
            conflicting.extend(search.fewest_conflicting_calls(choice));
        } else if id.is_provider() && is_excluded_by_module(choice) && search.can_move(choice) {
            // The provider has no version to reach, so it gives way to the module.
            conflicting.insert(id.clone());
        }
    }
    conflicting
}

struct BacktrackSearch<'c> {
    choices: &'c Choices,
    backtracked: &'c BTreeSet<DependencyId>,
}

impl BacktrackSearch<'_> {
    /// The fewest calls that have to move for `choice` to get a release of its target. Empty if no
    /// move helps.
    fn fewest_conflicting_calls(&self, choice: &UpgradeChoice) -> BTreeSet<DependencyId> {
        let releases = choice.dependency.releases_in_target();
        let remaining = releases.filter(|release| choice.rejection(release).is_none());

        let options = remaining.filter_map(|release| self.conflicting_calls(choice, release));
        options.min_by_key(BTreeSet::len).unwrap_or_default()
    }

    /// The calls whose modules exclude `release`. `None` if moving them would not be enough.
    fn conflicting_calls(
        &self,
        choice: &UpgradeChoice,
        release: &DependencyRelease,
    ) -> Option<BTreeSet<DependencyId>> {
        let mut calls = BTreeSet::new();
        for constraint in choice.dependency.excluding(&choice.unshared, release) {
            let call = self.movable_call(constraint.owner()?)?;

            // Without `--denied`, a call can only go back. That may lift a minimum, or any constraint
            // that came with its new release, but hardly an upper bound.
            let may_help = choice.dependency.mode.replaces_denied
                || requires_newer(constraint, release)
                || call.new_release().is_some();
            if !may_help {
                return None;
            }
            calls.insert(call.dependency.id.clone());
        }
        Some(calls)
    }

    /// The call that can change what the module `key` requires: its own, or else the nearest
    /// caller's, or else the source of the Terragrunt unit.
    fn movable_call(&self, key: &str) -> Option<&UpgradeChoice> {
        let keys = with_callers(key).filter_map(|key| key.parse::<CallKey>().ok());
        let ids = keys.chain([CallKey::unit_source()]).map(DependencyId::Call);
        ids.filter_map(|id| self.choices.get(&id)).find(|choice| self.can_move(choice))
    }

    /// Whether the dependency may still take another release.
    fn can_move(&self, choice: &UpgradeChoice) -> bool {
        let dependency = &choice.dependency;
        if !dependency.target.is_explicit() {
            return dependency.selection != Selection::Excepted;
        }

        // A version that the user has named stays. A list of alternatives ends when the choice falls
        // back to the current release.
        let has_alternatives =
            dependency.mode.replaces_denied || self.backtracked.contains(&dependency.id);
        has_alternatives && choice.new_release().is_some()
    }
}

/// Whether a downloaded module excludes the current release of `choice`, in favour of one that the
/// run may take: an older one, or with `--denied` also a newer one.
fn is_excluded_by_module(choice: &UpgradeChoice) -> bool {
    let dependency = &choice.dependency;
    let Some(current) = &dependency.current else { return false };

    dependency.excluding(&choice.unshared, current).any(|constraint| {
        constraint.owner().is_some()
            && (dependency.mode.replaces_denied || !requires_newer(constraint, current))
    })
}

/// Whether `constraint`, which excludes `release`, asks for a newer one.
fn requires_newer(constraint: &Constraint, release: &DependencyRelease) -> bool {
    lower_bound(&constraint.text).is_some_and(|bound| bound.total_cmp(&release.version).is_ge())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::candidates::dependency::Dependency;
    use crate::candidates::target::{UpgradeMode, UpgradeTarget};
    use crate::candidates::testing::{choose, downloaded, module, own, provider};

    const PLAIN: UpgradeMode = UpgradeMode { replaces_denied: false, allows_downgrade: false };
    const DOWNGRADE: UpgradeMode = UpgradeMode { allows_downgrade: true, ..PLAIN };
    const DENIED: UpgradeMode = UpgradeMode { replaces_denied: true, ..PLAIN };

    fn exactly(version: &str) -> UpgradeTarget {
        UpgradeTarget::Exactly(version.parse().unwrap())
    }

    /// The provider at 2.0.0, with a constraint from each of these downloaded modules.
    fn required_by(modules: &[(&str, &str)]) -> Dependency {
        provider("2.0.0", modules.iter().map(|(key, text)| downloaded(key, text)).collect())
    }

    fn unselected(key: &str) -> Dependency {
        Dependency { selection: Selection::IfNeeded, ..module(key, "1.2.0", own(key, "")) }
    }

    /// The keys of the conflicting calls, and `provider` if that has to move.
    fn conflicting<const N: usize>(
        mode: UpgradeMode,
        dependencies: [Dependency; N],
        backtracked: &[&str],
    ) -> String {
        let choices = choose(dependencies.map(|dependency| Dependency { mode, ..dependency }));
        let choices: Choices = choices.map(|choice| (choice.dependency.id.clone(), choice)).into();
        let backtracked = backtracked.iter().map(|key| DependencyId::Call(key.parse().unwrap()));

        let ids = find_conflicting(&choices, &backtracked.collect());
        let names = ids.iter().map(|id| id.key().map_or("provider", CallKey::as_str));
        names.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn calls_that_exclude_a_target_are_backtracked() {
        for (mode, modules, expected) in [
            (PLAIN, &[("a", ">= 2.0")][..], ""),
            (DOWNGRADE, &[("a", ">= 1.0")], ""),
            (DOWNGRADE, &[("a", ">= 2.0"), ("b", ">= 1.0")], "a"),
            (DOWNGRADE, &[("a", ">= 2.0"), ("b", ">= 1.9")], "a b"),
            // `b.local` has no releases, so its caller moves.
            (DOWNGRADE, &[("a.nested", ">= 2.0")], "a.nested"),
            (DOWNGRADE, &[("b.local", ">= 2.0")], "b"),
            // Only a newer module is likely to lift an upper bound.
            (DOWNGRADE, &[("a", "< 1.0")], ""),
            (DENIED, &[("a", "< 1.0")], "a"),
            // Nothing moves in vain.
            (DOWNGRADE, &[("a", ">= 2.0"), ("b", "< 1.0")], ""),
        ] {
            let net = Dependency { target: exactly("1.2.0"), ..required_by(modules) };
            let all = [net, unselected("a"), unselected("a.nested"), unselected("b")];
            assert_eq!(conflicting(mode, all, &[]), expected, "{mode:?}, {modules:?}");
        }
    }

    #[test]
    fn call_is_backtracked_only_while_it_may_move() {
        for (selection, target, backtracked, expected) in [
            (Selection::IfNeeded, UpgradeTarget::Compatible, &[][..], "a"),
            (Selection::Excepted, UpgradeTarget::Compatible, &[], ""),
            // The user has named this version.
            (Selection::Selected, exactly("1.0.0"), &[], ""),
            // An earlier round has moved the call, or has left it only its current release.
            (Selection::Selected, exactly("1.0.0"), &["a"], "a"),
            (Selection::Selected, exactly("1.2.0"), &["a"], ""),
        ] {
            let case = format!("{selection:?}, {target:?}, {backtracked:?}");
            let net = Dependency { target: exactly("1.2.0"), ..required_by(&[("a", ">= 2.0")]) };
            let call = Dependency { target, selection, ..unselected("a") };
            assert_eq!(conflicting(DOWNGRADE, [net, call], backtracked), expected, "{case}");
        }
    }

    #[test]
    fn release_with_the_fewest_conflicts_decides() {
        for (versions, expected) in [(&["1.2.0"][..], "a b"), (&["1.2.0", "1.9.0"], "a")] {
            let mut net = required_by(&[("a", ">= 2.0"), ("b", ">= 1.9")]);
            let releases = versions
                .iter()
                .map(|text| DependencyRelease::from_provider(&text.parse().unwrap()));
            net.target = UpgradeTarget::FirstOf(releases.collect());

            let all = [net, unselected("a"), unselected("b")];
            assert_eq!(conflicting(DOWNGRADE, all, &[]), expected, "{versions:?}");
        }
    }

    #[test]
    fn provider_without_an_explicit_target_gives_way_to_a_module() {
        for (mode, selection, required, expected) in [
            (PLAIN, Selection::IfNeeded, "< 2.0", ""),
            (DOWNGRADE, Selection::IfNeeded, "< 2.0", "provider"),
            (DOWNGRADE, Selection::Excepted, "< 2.0", ""),
            (DOWNGRADE, Selection::IfNeeded, ">= 3.0", ""),
            (DENIED, Selection::IfNeeded, ">= 3.0", "provider"),
            // A compatible upgrade needs no backtracking.
            (DENIED, Selection::IfNeeded, ">= 2.1", ""),
        ] {
            let net = Dependency { selection, ..required_by(&[("a", required)]) };
            let actual = conflicting(mode, [net, unselected("a")], &[]);
            assert_eq!(actual, expected, "{mode:?}, {selection:?}, `{required}`");
        }
    }
}
