//! Compares the files that exist in a mirror with its records, or with its index if another program
//! made it, by name only.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::address::Platform;
use crate::mirror::verify::state::ProviderState;
use crate::report::{Finding, FindingKind, FindingSubject};
use crate::version::Version;

/// Packages that are named in documents but do not exist.
pub(crate) fn missing_archives(state: &ProviderState) -> Vec<Finding> {
    let mut named: BTreeMap<(Version, Platform), &'static str> = BTreeMap::new();
    for (version, document) in &state.documents {
        if state.has_lowercased_match(version) {
            continue;
        }
        for platform in document.archives.keys() {
            named.insert((version.clone(), platform.clone()), "the index lists it");
        }
    }
    for (version, records) in state.verifier.catalog() {
        if state.hidden(version).is_some() {
            continue;
        }
        for filed in records {
            named.insert((version.clone(), filed.platform.clone()), "there is a record of it");
        }
    }
    named.retain(|key, _| {
        // A recorded package is only found under its exact name.
        let usual = state.layout.archive(&state.id(key));
        let there = state.there.archives.get(key);
        !there
            .is_some_and(|path| **path == *usual.unchecked() || state.catalog_entry(key).is_none())
    });
    let finding = |(key, why): ((Version, Platform), &'static str)| {
        let id = state.id(&key);
        let path = state.layout.archive(&id);
        Finding::new(FindingKind::Missing, &id).at(path.unchecked()).because(why)
    };
    named.into_iter().map(finding).collect()
}

/// Checks that the documents exist, and that the index lists the right versions.
pub(crate) fn index_findings(state: &ProviderState) -> Vec<Finding> {
    let path = state.index_path();
    let packed = packed_versions(state);
    let listed = &state.index.versions;
    let is_listed = |version: &Version| listed.contains(version);
    let is_unread = |version: &Version| !state.there.documents.contains_key(version);
    let is_empty = |version: &Version| {
        let document = state.documents.get(version);
        document.is_some_and(|document| document.archives.is_empty())
    };
    let missing =
        |subject: FindingSubject, path: &Path| Finding::new(FindingKind::Missing, subject).at(path);
    let outdated = |version: &Version, why: &str| {
        let subject = FindingSubject::version(&state.addr, version);
        Finding::new(FindingKind::StaleIndex, subject).at(&path).because(why)
    };
    let without_document = packed.iter().filter(|version| is_unread(version) && is_listed(version));
    let mut findings: Vec<Finding> = without_document
        .map(|version| {
            let subject = FindingSubject::version(&state.addr, version);
            missing(subject, &state.document_path(version))
        })
        .collect();
    let empty = state.there.documents.iter().filter(|(version, _)| is_empty(version));
    findings.extend(empty.map(|(version, path)| {
        let subject = FindingSubject::version(&state.addr, version);
        let finding = Finding::new(FindingKind::UnexpectedFile, subject).at(path);
        finding.because("it lists no archives")
    }));
    if state.there.index.is_none() {
        let has_documents = !(packed.is_empty() && state.documents.is_empty());
        findings
            .extend(has_documents.then(|| missing(FindingSubject::provider(&state.addr), &path)));
        return findings;
    }
    if !state.has_index {
        return findings;
    }
    let vanished = listed.iter().filter(|version| {
        (is_unread(version) || is_empty(version))
            && !packed.contains(version)
            && !state.has_lowercased_match(version)
    });
    findings.extend(
        vanished.map(|version| outdated(version, "it lists a version that does not exist")),
    );
    let unlisted =
        state.there.documents.keys().filter(|version| !is_listed(version) && !is_empty(version));
    findings.extend(unlisted.map(|version| outdated(version, "it does not list the version")));
    findings
}

/// The versions that an index has to list.
fn packed_versions(state: &ProviderState) -> BTreeSet<&Version> {
    let there = &state.there;
    let keys = there.archives.keys().filter(|key| !there.is_lower_cased(&state.addr, key));
    keys.map(|(version, _)| version).collect()
}
