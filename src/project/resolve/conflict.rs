//! Explains which modules have the constraints that no version satisfies.

use std::collections::BTreeSet;

use provender_configuration::DependencyGraph;
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Location, Problems, ReasonDetail, ReasonKind, Suggestion, hint,
};
use provender_foundation::version::VersionConstraints;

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
    let facts = dependents.map(|(key, provider)| {
        let location = &provider.location;
        let place = if DependencyGraph::is_downloaded(location) {
            format!("module `{key}`")
        } else {
            Location::new(&location.file, location.line).to_string()
        };
        ReasonDetail::new(format!("`{}`", provider.constraints), "is required in").object(place)
    });

    let error = ErrorKind::NotFound
        .error(format!("no version of `{addr}` matches `{constraints}`"))
        .hint("edit the constraints, or the versions of their modules, so that they agree");
    explain_conflict(error, graph, addr, tool)
        .with_reason(ReasonKind::Contradiction(addr.to_string()).with(facts))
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

    // Many modules repeat the same lower bound.
    let mut seen = BTreeSet::new();
    dependents.retain(|(_, provider)| seen.insert(provider.constraints.to_string()));

    let omitted = dependents.len().checked_sub(MAX_LISTED).filter(|count| *count > 0);
    let listed = dependents.iter().take(MAX_LISTED);
    let lines = listed.map(|(key, provider)| {
        graph.explain(key, &provider.constraints.to_string(), &provider.location)
    });
    let lines = lines.chain(omitted.map(|count| format!("and {count} more")));
    let problems: Problems = lines.map(|line| (line, None)).collect();

    let error = error.caused_by(&problems);
    if error.is_outdated_lock() {
        return error;
    }

    let addr = addr.for_display(tool);
    let invert =
        hint!("run ", Suggestion::ShowDependents(addr), " to see all modules that require it");
    error.hint(invert)
}
