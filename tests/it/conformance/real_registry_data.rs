//! Registry responses, SHA256SUMS and mirror documents of public repositories: each is read,
//! or refused for a reason that is named here.
//!
//! They are not part of this repository: see `vectors::data_dir`.

use std::path::{Path, PathBuf};

use provender_protocols::registry::{
    AvailableVersions, MirrorIndex, PackageResponse, VersionDocument,
};
use provender_protocols::signature::Shasums;
use provender_test_support::vectors::data_dir;

use super::support::Report;

/// Files that are refused: the end of the path, and a part of the reason.
const REFUSED: &[(&str, &str)] = &[];

#[test]
#[ignore = "needs files of public repositories in PROVENDER_DATA"]
fn real_registry_data_is_read_or_refused_for_a_named_reason() {
    let directory = data_dir();
    let mut report = Report::new("real registry data");
    for part in
        ["registry/providers", "shasums/responses", "shasums/network-mirror", "shasums/sums"]
    {
        for path in files_below(&directory.join(part)) {
            let name = path.strip_prefix(&directory).unwrap().to_string_lossy().into_owned();
            // Other files, such as module responses and OCI blobs, are skipped.
            if let Some(outcome) = read(&name, &std::fs::read(&path).unwrap()) {
                report.case(&name, classify(&name, outcome));
            }
        }
    }

    report.finish();
}

/// Parses a file as the kind of document that its name implies; `None` for other kinds.
fn read(name: &str, bytes: &[u8]) -> Option<Result<(), String>> {
    let is_json = Path::new(name).extension().is_some_and(|end| end == "json");
    let is_versions = name.ends_with("/versions.json") || name.ends_with("/versions/index.json");

    if name.starts_with("registry/providers/") || is_versions && !name.contains("modules") {
        return Some(
            AvailableVersions::parse(bytes).map(|_| ()).map_err(|error| error.to_string()),
        );
    }

    if name.contains("/download/") && is_json && !name.contains("/vcr/") {
        return Some(PackageResponse::parse(bytes).map(|_| ()).map_err(|error| error.to_string()));
    }

    if name.starts_with("shasums/network-mirror/") && is_json {
        let read = if name.ends_with("/index.json") {
            MirrorIndex::parse(bytes).map(|_| ())
        } else {
            VersionDocument::parse(bytes).map(|_| ())
        };
        return Some(read.map_err(|error| error.to_string()));
    }

    let is_sums =
        name.starts_with("shasums/sums/") && !name.contains(".sig") && !name.contains(".asc");
    if !is_sums {
        return None;
    }

    let hashes = Shasums::parse(bytes).package_hashes();
    Some(hashes.map(|_| ()).ok_or_else(|| "a line of it lists no digest".to_owned()))
}

fn classify(name: &str, outcome: Result<(), String>) -> Result<(), String> {
    let expected = REFUSED.iter().find(|(end, _)| name.ends_with(end));
    match (outcome, expected) {
        (Ok(()), None) => Ok(()),
        (Err(error), Some((_, reason))) if error.contains(reason) => Ok(()),
        (outcome, expected) => Err(format!("got {outcome:?}, expected {expected:?}")),
    }
}

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut pending = vec![directory.to_owned()];
    while let Some(directory) = pending.pop() {
        for entry in std::fs::read_dir(&directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                pending.push(path);
            } else {
                files.push(path);
            }
        }
    }

    files.sort();
    files
}
