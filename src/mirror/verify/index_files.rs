//! Compares the documents that clients read with what `provender mirror` writes for the proved
//! packages. A document that differs in one byte could mean something else to other programs.

use std::collections::BTreeSet;
use std::path::Path;

use crate::mirror::store::{IndexFile, IndexFileSubject, for_each_index_file};
use crate::mirror::verify::state::ProviderState;
use crate::report::{Finding, FindingKind, FindingSubject};

/// The views of a provider with records that are missing, differ, or should not exist.
pub(crate) fn index_file_findings(state: &ProviderState) -> Vec<Finding> {
    let tree = state.store.tree();
    let mut expected = BTreeSet::new();
    let mut findings = Vec::new();
    let mut compare = |index_file: IndexFile| {
        let found = tree.read(&index_file.path, index_file.bytes.len() as u64);
        let problem = match &found {
            Ok(None) => Some("it is missing"),
            Ok(Some(found)) if *found == index_file.bytes => None,
            Ok(_) | Err(_) => {
                Some("it differs from what `provender mirror` writes for this mirror")
            }
        };
        if !is_doubted(state, &index_file.path) {
            findings.extend(problem.map(|problem| finding(state, &index_file.path, problem)));
        }
        expected.insert(index_file.path);
    };
    let Ok(_) =
        for_each_index_file(&state.verifier, &state.yanked, tree.protocol(), |index_files| {
            index_files.into_iter().for_each(&mut compare);
            Ok::<_, std::convert::Infallible>(())
        });
    let there = &state.there;
    let index_files = there.index.iter().chain(there.documents.values()).chain(&there.registry);
    for path in index_files.filter(|path| !expected.contains(*path)) {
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

fn subject(state: &ProviderState, path: &Path) -> FindingSubject {
    match IndexFileSubject::from_path(&state.addr, path) {
        Some(IndexFileSubject::Package(id)) => FindingSubject::from(&id),
        Some(IndexFileSubject::Version(version)) => FindingSubject::version(&state.addr, &version),
        Some(IndexFileSubject::Provider) | None => FindingSubject::provider(&state.addr),
    }
}

fn finding(state: &ProviderState, path: &Path, problem: &str) -> Finding {
    let subject = subject(state, path);
    Finding::new(FindingKind::WrongIndex, subject).at(path).because(problem)
}
