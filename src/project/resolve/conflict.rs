//! The errors for a version that cannot be selected: which modules have constraints that exclude each
//! other, or that only an older version than the locked one is left.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use provender_configuration::DependencyGraph;
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Location, LockSuggestion, Problems, Reason, ReasonDetail, ReasonKind,
    Suggestion, hint,
};
use provender_foundation::version::{Version, VersionConstraints};
use provender_packages::report::{outdated_lock_error, update_locks_hint};

use crate::resolve::diff::ProviderChange;

/// The maximum number of constraints that an error lists.
const MAX_LISTED: usize = 10;

/// The constraints on one provider in one root module that no version can meet together, whatever is
/// published. Each is mapped to its opponents, and both are kept as they are printed.
#[derive(Debug)]
pub struct ConstraintConflicts(BTreeMap<String, Vec<String>>);

impl ConstraintConflicts {
    /// Finds the conflicts about `addr`. There are none if a version can meet all its constraints.
    pub fn find(graph: &DependencyGraph, addr: &ProviderAddr) -> Self {
        Self::among(graph.dependents(addr).map(|(_, provider)| &provider.constraints))
    }

    fn among<'c>(constraints: impl Iterator<Item = &'c VersionConstraints>) -> Self {
        let distinct: BTreeMap<_, _> = constraints.map(|each| (each.to_string(), each)).collect();
        let all: Vec<_> = distinct.into_values().collect();
        if !are_contradictory(&all) {
            return Self(BTreeMap::new());
        }

        // One that is impossible by itself would conflict with all others.
        let (impossible, possible): (Vec<_>, Vec<_>) =
            all.iter().copied().partition(|each| each.is_contradictory());
        let mut groups: Vec<_> = impossible.into_iter().map(|each| vec![each]).collect();
        for (index, &first) in possible.iter().enumerate() {
            let pairs = possible[index + 1..].iter().map(|&second| vec![first, second]);
            groups.extend(pairs.filter(|pair| are_contradictory(pair)));
        }

        // With `!=`, it can take three or more.
        if groups.is_empty() {
            groups.push(minimal_contradiction(all));
        }

        let mut opponents = BTreeMap::<String, Vec<String>>::new();
        for group in &groups {
            for member in group {
                let others = group.iter().filter(|other| *other != member).map(ToString::to_string);
                opponents.entry(member.to_string()).or_default().extend(others);
            }
        }
        Self(opponents)
    }

    /// The constraints that conflict with `constraints`, which are none if it is impossible by itself.
    /// `None` if it has no part in a conflict.
    pub fn opponents(&self, constraints: &VersionConstraints) -> Option<&[String]> {
        self.0.get(&constraints.to_string()).map(Vec::as_slice)
    }

    fn contains(&self, constraints: &VersionConstraints) -> bool {
        self.opponents(constraints).is_some()
    }
}

fn are_contradictory(all: &[&VersionConstraints]) -> bool {
    let mut joined = VersionConstraints::default();
    for constraints in all {
        joined.add(constraints);
    }
    joined.is_contradictory()
}

/// Drops each of `all` that the contradiction does not need.
fn minimal_contradiction(mut all: Vec<&VersionConstraints>) -> Vec<&VersionConstraints> {
    for index in (0..all.len()).rev() {
        let dropped = all.remove(index);
        if !are_contradictory(&all) {
            all.insert(index, dropped);
        }
    }
    all
}

/// The error for `constraints` on `addr` that exclude each other, which no lock file can repair.
pub(crate) fn contradiction_error(
    graph: &DependencyGraph,
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    tool: Tool,
) -> Diagnostic {
    let conflicts = ConstraintConflicts::find(graph, addr);
    let dependents =
        graph.dependents(addr).filter(|(_, provider)| conflicts.contains(&provider.constraints));
    let places = dependents.map(|(key, provider)| {
        (provider.constraints.to_string(), constraint_place(key, &provider.location))
    });

    let error = ErrorKind::NotFound
        .error(format!("no version of `{addr}` matches `{constraints}`"))
        .hint("edit the constraints, or the versions of their modules, so that they agree");
    explain_conflict(error, graph, addr, tool).with_reason(conflict_reason(addr, places))
}

/// Where the module `key` declares a constraint, in a form that root modules can share.
pub fn constraint_place(key: &str, location: &Location) -> String {
    if DependencyGraph::is_downloaded(location) {
        format!("module `{key}`")
    } else {
        Location::new(&location.file, location.line).to_string()
    }
}

/// The reason by which root modules share an error if the same `constraints` on `package` conflict in
/// them. Each constraint comes with its [`constraint_place`].
pub fn conflict_reason(
    package: &impl ToString,
    constraints: impl Iterator<Item = (String, String)>,
) -> Reason {
    let facts = constraints.map(|(text, place)| {
        ReasonDetail::new(format!("`{text}`"), "is required in").object(place)
    });
    ReasonKind::Contradiction(package.to_string()).with(facts)
}

/// One line for each distinct constraint, since many modules repeat the same lower bound. Each
/// constraint comes with its line.
pub fn constraint_lines(constraints: impl Iterator<Item = (String, String)>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let distinct = constraints.filter(|(text, _)| seen.insert(text.clone()));
    let mut lines: Vec<_> = distinct.map(|(_, line)| line).collect();

    let omitted = lines.split_off(lines.len().min(MAX_LISTED)).len();
    lines.extend((omitted > 0).then(|| format!("and {omitted} more")));
    lines
}

/// Adds the modules that require `addr`, with their constraints, to the error for a provider that
/// its source lacks. A root module without a constraint needs no explanation.
pub(super) fn explain_missing(
    error: Diagnostic,
    graph: &DependencyGraph,
    addr: &ProviderAddr,
) -> Diagnostic {
    let mut seen = BTreeSet::new();
    let requirements: Vec<_> = graph
        .dependents(addr)
        .map(|(key, provider)| (key, provider.constraints.to_string()))
        .filter(|(key, constraints)| !key.is_empty() || !constraints.is_empty())
        .filter(|(_, constraints)| seen.insert(constraints.clone()))
        .map(|(key, constraints)| graph.describe_requirement(key, &constraints))
        .take(MAX_LISTED)
        .collect();

    if requirements.is_empty() { error } else { error.context(requirements.join("; ")) }
}

/// Adds the constraints on `addr` to `error`, each with its module, file and line. A single one in
/// the root module needs no explanation.
pub(super) fn explain_conflict(
    error: Diagnostic,
    graph: &DependencyGraph,
    addr: &ProviderAddr,
    tool: Tool,
) -> Diagnostic {
    let mut dependents: Vec<_> =
        graph.dependents(addr).filter(|(_, provider)| !provider.constraints.is_empty()).collect();
    if dependents.len() <= 1 && dependents.iter().all(|(key, _)| key.is_empty()) {
        return error;
    }

    // Those that conflict come first, since a long list is cut.
    let conflicts = ConstraintConflicts::find(graph, addr);
    dependents.sort_by_key(|(_, provider)| !conflicts.contains(&provider.constraints));

    let lines = constraint_lines(dependents.iter().map(|(key, provider)| {
        let text = provider.constraints.to_string();
        let line = graph.explain(key, &text, &provider.location);
        (text, line)
    }));
    let problems: Problems = lines.into_iter().map(|line| (line, None)).collect();

    let error = error.caused_by(&problems);
    if error.is_outdated_lock() {
        return error;
    }

    error.hint(hint!("run ", show_dependents(addr, tool), " to see all modules that require it"))
}

/// The command that explains a conflict about `addr`.
pub fn show_dependents(addr: &ProviderAddr, tool: Tool) -> Suggestion {
    Suggestion::ShowDependents(addr.for_display(tool))
}

/// The command for providers whose locked versions no longer fit.
pub fn lock_again(needs_downgrade: bool) -> LockSuggestion {
    LockSuggestion { allows_downgrade: needs_downgrade, ..LockSuggestion::repair() }
}

/// The error for `constraints` that would lower a provider from `locked` to `selected`.
pub fn downgrade_error(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    locked: &Version,
    selected: &Version,
) -> Diagnostic {
    let message = format!(
        "the lock file selects `{addr}` {locked}, but only older versions match `{constraints}`"
    );
    let change = ProviderChange::Move { locked: locked.clone(), selected: selected.clone() };

    let error = outdated_lock_error(message, vec![change.fact(addr, None)]);
    error.hint(update_locks_hint(lock_again(true)))
}

/// The error for a version that the source of a unit locks, and that `cause` rules out.
pub fn source_version_error(
    addr: &ProviderAddr,
    version: &Version,
    cause: Diagnostic,
) -> Diagnostic {
    // Repeat the providers that this run has named. Otherwise, the hints for two providers would
    // each lead to the error of the other.
    let lock = LockSuggestion::repair().upgrade(addr.to_string(), None);
    let hint = hint!("run ").command(lock).text(" to give the unit a version of its own");

    let error = cause.context(format!("the unit's source locks `{addr}` {version}"));
    if error.denied_package().is_some() {
        // Unlike the command that replaces a denied release, this one repeats the other providers.
        return error.with_denied_package(None).hint_first(hint);
    }
    error.hint(hint)
}

/// A source that lacks a locked version, and has only older ones.
#[derive(Clone, Copy)]
pub(super) enum LackingSource {
    Registry,
    Mirror,
    /// The registry or mirror of the tool to which the lock files move.
    NewTool(Tool),
}

/// The error for the package `name`, whose `locked` version is still allowed but not available.
pub(super) fn unavailable_error(
    name: &impl Display,
    locked: &impl Display,
    selected: &impl Display,
    source: LackingSource,
) -> Diagnostic {
    let error = |location: &str| {
        ErrorKind::NotFound.error(format!(
            "`{name}` {locked} is not available{location}, and {selected} would be a downgrade"
        ))
    };
    let downgrade =
        |lock: LockSuggestion| hint!("if your state works with the older version, run ", lock);

    match source {
        LackingSource::Registry => {
            error("").hint(downgrade(lock_again(true).upgrade(name.to_string(), None)))
        }
        // A mirror that is behind is no reason to go back.
        LackingSource::Mirror => error(" from the mirror")
            .hint("add that version to the mirror, or pass `--no-mirror` to ask its registry"),
        LackingSource::NewTool(tool) => error(&format!(" for `{tool}`"))
            .hint("if a mirror lacks that version, fill the mirror with `--tool both`")
            .hint(downgrade(lock_again(true))),
    }
}

/// Marks the error for an outdated lock entry as one that only a downgrade resolves.
pub(crate) fn as_downgrade(error: Diagnostic) -> Diagnostic {
    let reason = error.reason().map(|reason| ReasonKind::Downgrade.with(reason.facts.clone()));
    error.with_reason(reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_constraints_that_exclude_each_other_are_in_conflict() {
        for (constraints, expected) in [
            (">= 1.0 | < 2.0 | ", ""),
            (">= 1.0 | < 2.0 | >= 2.0 | ", "< 2.0.0: >= 2.0.0 | >= 2.0.0: < 2.0.0"),
            (
                "1.0.0 | >= 2.0 | ~> 3.0",
                "1.0.0: >= 2.0.0 & ~> 3.0 | >= 2.0.0: 1.0.0 | ~> 3.0: 1.0.0",
            ),
            (">= 1.0 | < 1.0, > 2.0", "< 1.0.0, > 2.0.0: "),
            (
                ">= 1.0 | <= 1.0 | != 1.0.0 | < 9.0",
                "!= 1.0.0: <= 1.0.0 & >= 1.0.0 | <= 1.0.0: != 1.0.0 & >= 1.0.0 | >= 1.0.0: != 1.0.0 & <= 1.0.0",
            ),
        ] {
            let all: Vec<VersionConstraints> =
                constraints.split('|').map(|text| text.parse().unwrap()).collect();

            let found = ConstraintConflicts::among(all.iter()).0;
            let found = found.iter().map(|(own, others)| format!("{own}: {}", others.join(" & ")));
            assert_eq!(found.collect::<Vec<_>>().join(" | "), expected, "{constraints}");
        }
    }
}
