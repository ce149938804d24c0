//! The errors for a version that cannot be selected: which modules have constraints that exclude each
//! other, or that only an older version than the locked one is left.

use std::collections::BTreeSet;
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

/// The error for `constraints` on `addr` that exclude each other, which no lock file can repair.
pub(crate) fn contradiction_error(
    graph: &DependencyGraph,
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    tool: Tool,
) -> Diagnostic {
    let dependents =
        graph.dependents(addr).filter(|(_, provider)| !provider.constraints.is_empty());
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

/// The reason by which the conflicts about `package` in many root modules are printed as one. Each
/// constraint comes with its [`constraint_place`].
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
    let dependents: Vec<_> =
        graph.dependents(addr).filter(|(_, provider)| !provider.constraints.is_empty()).collect();
    if dependents.len() <= 1 && dependents.iter().all(|(key, _)| key.is_empty()) {
        return error;
    }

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

    let addr = addr.for_display(tool);
    let invert =
        hint!("run ", Suggestion::ShowDependents(addr), " to see all modules that require it");
    error.hint(invert)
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
