//! The versions of pinned commits. No lock file has them, so they come from the comments after the
//! sources. Anybody can write a comment, so the commit stays in every result.

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::module::tags_after_ref;

use crate::changes::{DependencyRelease, VersionChange, VersionChanges};
use crate::diff::snapshot::{Repository, Snapshot};

/// Gives each pinned commit in `changes` the tag that its revision names in a comment.
pub(super) async fn add_pinned_versions(
    repository: &Repository,
    [old, new]: [&Snapshot; 2],
    changes: VersionChanges,
) -> Result<VersionChanges, Diagnostic> {
    let has_pin = |change: &VersionChange| {
        let mut releases = change.old.iter().chain(&change.new);
        change.content.is_none() && releases.any(|release| release.name.parse::<CommitId>().is_ok())
    };
    if !changes.0.keys().any(has_pin) {
        return Ok(changes);
    }

    let old_texts = changed_texts(repository, old, new).await?;
    let new_texts = changed_texts(repository, new, old).await?;

    let changes = changes.0.into_iter().map(|(mut change, details)| {
        if has_pin(&change) {
            change.old = change.old.map(|release| with_tag(release, &old_texts));
            change.new = change.new.map(|release| with_tag(release, &new_texts));
        }
        (change, details)
    });
    Ok(VersionChanges(changes.collect()))
}

/// The readable configuration files of `snapshot` that may differ in `other`.
async fn changed_texts(
    repository: &Repository,
    snapshot: &Snapshot,
    other: &Snapshot,
) -> Result<Vec<String>, Diagnostic> {
    let mut contents = Vec::new();
    for (path, content) in &snapshot.configuration {
        contents.extend((other.configuration.get(path) != Some(content)).then_some(content));
    }

    let read = repository.read(&contents, MAX_HCL_BYTES).await?.into_iter().flatten();
    Ok(read.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).collect())
}

fn with_tag(release: DependencyRelease, texts: &[String]) -> DependencyRelease {
    let Ok(commit) = release.name.parse() else { return release };

    let tag =
        texts.iter().find_map(|text| tags_after_ref(text, 1, &release.name).into_iter().next());
    match tag {
        Some(tag) => {
            DependencyRelease { name: release.name, ..DependencyRelease::from_tag(tag, commit) }
        }
        None => release,
    }
}
