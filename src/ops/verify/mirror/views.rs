//! Compares the documents that clients read with what `provender mirror` writes for the proved
//! packages. A document that differs in one byte could mean something else to other programs.

use std::collections::BTreeSet;
use std::path::Path;

use crate::ops::verify::mirror::state::ProviderState;
use crate::ops::{Finding, FindingKind, Subject};
use crate::store::{View, ViewSubject, each_view};

/// The views of a provider with records that are missing, differ, or should not exist.
pub(in crate::ops) fn view_findings(state: &ProviderState) -> Vec<Finding> {
    let tree = state.store.tree();
    let mut expected = BTreeSet::new();
    let mut findings = Vec::new();
    let mut compare = |view: View| {
        let found = tree.read(&view.path, view.bytes.len() as u64);
        let problem = match &found {
            Ok(None) => Some("it is missing"),
            Ok(Some(found)) if *found == view.bytes => None,
            Ok(_) | Err(_) => {
                Some("it differs from what `provender mirror` writes for this mirror")
            }
        };
        if !is_doubted(state, &view.path) {
            findings.extend(problem.map(|problem| finding(state, &view.path, problem)));
        }
        expected.insert(view.path);
    };
    let Ok(_) = each_view(&state.proofs, &state.withheld, tree.clients(), |views| {
        views.into_iter().for_each(&mut compare);
        Ok::<_, std::convert::Infallible>(())
    });
    let there = &state.there;
    let views = there.index.iter().chain(there.documents.values()).chain(&there.registry);
    for path in views.filter(|path| !expected.contains(*path)) {
        if !is_doubted(state, path) {
            findings.push(finding(state, path, "no proved package needs it"));
        }
    }
    findings
}

/// Whether it is unknown what a view should be, because of a problem that is reported elsewhere.
fn is_doubted(state: &ProviderState, path: &Path) -> bool {
    match subject(state, path).version {
        Some(version) => state.doubted.contains(&version),
        None => !state.doubted.is_empty(),
    }
}

fn subject(state: &ProviderState, path: &Path) -> Subject {
    match ViewSubject::of(&state.addr, path) {
        Some(ViewSubject::Package(id)) => Subject::from(&id),
        Some(ViewSubject::Version(version)) => Subject::version(&state.addr, &version),
        Some(ViewSubject::Provider) | None => Subject::provider(&state.addr),
    }
}

fn finding(state: &ProviderState, path: &Path, problem: &str) -> Finding {
    let subject = subject(state, path);
    Finding::new(FindingKind::WrongIndex, subject).at(path).because(problem)
}
