//! Finds the new module version that keeps a root module from resolving. Has no I/O.

use std::collections::BTreeSet;

use provender_foundation::address::CallKey;
use provender_foundation::version::ModuleConstraints;

use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::{Constraint, Dependency, Selection};
use crate::candidates::target::UpgradeTarget;

/// A call whose new version has to be rejected.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Conflict {
    pub(super) call: CallKey,
    pub(super) reason: String,
}

/// Which conflicts to look for. Conflicts caused by a single module come first, because rejecting
/// that module may also resolve the combined conflicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ConflictSearch {
    /// A new constraint fails even without the other new ones.
    Single,
    /// A new constraint fails together with other new constraints, or with other root modules.
    Combined,
}

/// The calls of one root module that have a new version.
pub(super) struct UpgradedCalls(pub(super) BTreeSet<CallKey>);

impl UpgradedCalls {
    /// The upgraded call that has introduced the module `key`: that call itself, its nearest
    /// upgraded caller, or else the unit's source.
    pub(super) fn responsible_for(&self, key: &str) -> Option<&CallKey> {
        let nearest = with_callers(key).find_map(|key| self.0.get(key));
        nearest.or_else(|| self.0.get(&CallKey::unit_source()))
    }

    /// The calls whose new constraints leave `choice` without a release. `old` is the same
    /// dependency before the upgrade, if it existed.
    pub(super) fn version_conflicts(
        &self,
        choice: &UpgradeChoice,
        old: Option<&Dependency>,
        search: ConflictSearch,
    ) -> Vec<Conflict> {
        let constraints = match search {
            ConflictSearch::Single => &choice.unshared,
            ConflictSearch::Combined => &choice.constraints,
        };
        let is_satisfiable = |constraints: &[Constraint]| {
            constraints.is_empty() || choice.select(constraints).is_some()
        };

        let old = old.map_or(&[][..], |old| &old.constraints);
        let describe = |constraint: &Constraint| describe_conflict(choice, constraint);
        self.find_conflicts(constraints, old, search, is_satisfiable, describe)
    }

    /// The calls whose new constraint on the tool contradicts the others.
    pub(super) fn tool_conflicts(
        &self,
        constraints: &[Constraint],
        old: &[Constraint],
        search: ConflictSearch,
    ) -> Vec<Conflict> {
        let is_satisfiable = |constraints: &[Constraint]| {
            let parsed = constraints.iter().filter_map(|constraint| constraint.text.parse().ok());
            ModuleConstraints::have_common_version(&parsed.collect::<Vec<_>>())
        };

        let describe = |Constraint { text, .. }: &Constraint| {
            format!("it needs the tool in version `{text}`, which another module excludes")
        };
        self.find_conflicts(constraints, old, search, is_satisfiable, describe)
    }

    /// Finds the new constraints that conflict with the rest, each with the call that introduced
    /// it, and the reason that `describe` gives.
    fn find_conflicts(
        &self,
        constraints: &[Constraint],
        old: &[Constraint],
        search: ConflictSearch,
        is_satisfiable: impl Fn(&[Constraint]) -> bool,
        describe: impl Fn(&Constraint) -> String,
    ) -> Vec<Conflict> {
        let old: BTreeSet<_> = old.iter().map(|old| (old.owner(), &old.text)).collect();

        let mut accepted = Vec::new();
        let mut new = Vec::new();
        for constraint in constraints {
            let owner = constraint.owner();
            match owner.and_then(|owner| self.responsible_for(owner)) {
                Some(call) if !old.contains(&(owner, &constraint.text)) => {
                    new.push((call, constraint));
                }
                Some(_) | None => accepted.push(constraint.clone()),
            }
        }

        if new.is_empty() || is_satisfiable(constraints) || !is_satisfiable(&accepted) {
            return Vec::new();
        }

        let mut conflicts = Vec::new();
        for (call, constraint) in new {
            accepted.push(constraint.clone());
            let is_cause = !is_satisfiable(&accepted);
            if is_cause {
                conflicts.push(Conflict { call: call.clone(), reason: describe(constraint) });
            }
            if is_cause || search == ConflictSearch::Single {
                accepted.pop();
            }
        }
        conflicts
    }
}

/// `key`, and then the keys of the calls that lead to it, the nearest first.
pub(super) fn with_callers(key: &str) -> impl Iterator<Item = &str> {
    std::iter::once(key).chain(key.rmatch_indices('.').map(|(end, _)| &key[..end]))
}

fn describe_conflict(choice: &UpgradeChoice, constraint: &Constraint) -> String {
    let dependency = &choice.dependency;
    let needed = match constraint.text.as_str() {
        "" => format!("it requires `{}`", dependency.package),
        text => format!("it requires `{}` `{text}`", dependency.package),
    };

    let requirement = dependency.parse([&constraint.text]);
    let matching = dependency.releases_in_target().find(|release| requirement.allows(release));
    let newest = dependency.releases.iter().find(|release| requirement.allows(release));

    let problem = match (matching, newest) {
        _ if dependency.selection == Selection::Excepted => "`--except` rules out",
        (Some(release), _) => match choice.rejection(release) {
            Some(blocker) => {
                return format!("{needed}, which is held back: {}", blocker.describe());
            }
            None if dependency.is_selected() => "other constraints exclude",
            None => "other constraints exclude; upgrade both together",
        },
        (None, Some(newest)) if Some(newest) < dependency.current.as_ref() => {
            "would be a downgrade"
        }
        (None, Some(newest))
            if !newest.is_denied && dependency.target == UpgradeTarget::Compatible =>
        {
            let mut releases =
                dependency.releases.iter().filter(|release| requirement.allows(release));
            let helps = releases.any(|release| choice.allows_with_major(release));
            if helps { "needs `--major`" } else { "other constraints exclude" }
        }
        (None, Some(_)) if dependency.target == UpgradeTarget::Patch => "is not a patch release",
        (None, _) => "is not available",
    };
    format!("{needed}, which {problem}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::candidates::testing::{choose, downloaded, own, provider};

    fn moved() -> UpgradedCalls {
        UpgradedCalls(["a", "b"].map(|key| key.parse::<CallKey>().unwrap()).into())
    }

    fn calls(conflicts: &[Conflict]) -> String {
        conflicts.iter().map(|conflict| conflict.call.as_str()).collect()
    }

    #[test]
    fn only_modules_with_a_conflicting_new_constraint_are_rejected() {
        let constraints =
            |[a, b]: [&str; 2]| vec![own("f", ">= 1.0"), downloaded("a.x", a), downloaded("b", b)];

        for (old, new, search, expected) in [
            (["", ""], [">= 2.0", ">= 1.2"], ConflictSearch::Single, "a"),
            (["", ""], [">= 2.0", ">= 2.1"], ConflictSearch::Single, "ab"),
            (["", ""], [">= 1.9", "< 1.5"], ConflictSearch::Single, ""),
            (["", ""], [">= 1.9", "< 1.5"], ConflictSearch::Combined, "b"),
            (["", "< 1.5"], [">= 1.9", "< 1.5"], ConflictSearch::Single, "a"),
            (["", ">= 9.0"], [">= 1.9", ">= 9.0"], ConflictSearch::Combined, ""),
        ] {
            let before = provider("1.0.0", constraints(old));
            let [choice] = choose([provider("1.0.0", constraints(new))]);

            let conflicts = moved().version_conflicts(&choice, Some(&before), search);
            assert_eq!(calls(&conflicts), expected, "{old:?} to {new:?}, {search:?}");
        }
    }

    #[test]
    fn module_is_rejected_if_no_tool_version_remains() {
        for (root, module, expected) in [
            ("< 1.9", ">= 1.9", "a"),
            ("~> 1.5.0", ">= 1.6", "a"),
            ("1.5.7", "> 1.5.7", "a"),
            ("~> 1.5", ">= 1.9", ""),
            ("> 1.5.0", "< 1.6, != 1.5.1", ""),
            ("< 2", "< 1.9", ""),
        ] {
            let constraints = [own("f", root), downloaded("a", module)];
            let conflicts = moved().tool_conflicts(&constraints, &[], ConflictSearch::Single);
            assert_eq!(calls(&conflicts), expected, "`{root}` and `{module}`");
        }
    }
}
