//! The words for a changed version of a package, in text and in Markdown.

use std::collections::BTreeSet;

use provender_foundation::address::{GitRef, RefKind};
use provender_foundation::hash::CommitId;
use provender_project::{
    ChangeKind, ContentChange, DependencyRelease, VersionChange, VersionChanges,
};

use crate::output::abbreviation::format_list;

/// How many characters of a hash are shown, with its scheme.
const SHORT_HASH_LEN: usize = 14;

/// Marks a name as a literal, in text or in Markdown.
pub(super) type Quote = fn(&str) -> String;

pub(super) fn literal(text: &str) -> String {
    format!("`{}`", text.replace('`', "?"))
}

/// The sign, the package and its versions.
pub(super) fn describe_change(change: &VersionChange) -> String {
    let package = literal(&change.package.to_string());
    let [old, new] = [&change.old, &change.new].map(Option::as_ref);

    match (old, new, &change.content) {
        // Without a version, the commits stand in for it, and the description has them.
        (_, Some(new), Some(content)) => {
            let version = if old == Some(new) { format!(" {new}") } else { String::new() };
            format!("! {package}{version}: {}", describe_content(content, literal))
        }
        (Some(old), Some(new), None) => format!("~ {package} {old} -> {new}"),
        (None, Some(new), None) => format!("+ {package} {new}"),
        (Some(old), None, _) => format!("- {package} {old}"),
        (None, None, _) => format!("- {package}"),
    }
}

/// The word that draws a reviewer's attention to a changed version, if it needs one.
pub(super) fn change_mark(kind: ChangeKind) -> Option<&'static str> {
    match kind {
        ChangeKind::Added => Some("added"),
        ChangeKind::Removed => Some("removed"),
        ChangeKind::Downgrade => Some("downgrade"),
        ChangeKind::Major => Some("major"),
        ChangeKind::Content | ChangeKind::Version | ChangeKind::Platforms => None,
    }
}

/// The [`change_mark`] of a move between two versions or git revisions, as they are printed.
pub(super) fn move_mark(old: &str, new: &str) -> Option<&'static str> {
    // A short commit may look like a version.
    if [old, new].iter().any(|name| GitRef::parse(name).kind() == RefKind::Commit) {
        return None;
    }
    change_mark(ChangeKind::of_move(
        &DependencyRelease::from_reference(old),
        &DependencyRelease::from_reference(new),
    ))
}

/// What has changed under the same version, e.g. `commit changed from 1a2b3c4 to 5d6e7f8`.
pub(super) fn describe_content(content: &ContentChange, quote: Quote) -> String {
    match content {
        ContentChange::MoreHashes => "hashes added".to_owned(),
        ContentChange::Hashes { removed, added } => {
            format!("hashes changed ({removed} removed, {added} added)")
        }
        ContentChange::Replaced { field, old, new } => {
            let mut values = [old, new].map(|value| shorten(value));
            // Somebody may have searched for a commit that starts like the old one.
            if *field == "directory" || values[0] == values[1] {
                values = [old.clone(), new.clone()];
            }

            let [old, new] = values.map(|value| quote(&value));
            format!("{field} changed from {old} to {new}")
        }
    }
}

fn shorten(hash: &str) -> String {
    match hash.parse::<CommitId>() {
        Ok(commit) => commit.short().to_owned(),
        Err(_) => hash.chars().take(SHORT_HASH_LEN).collect(),
    }
}

/// One sentence for all providers that have only gained hashes.
pub(super) fn new_hashes_sentence(changes: &VersionChanges, quote: Quote) -> Option<String> {
    let mut packages = BTreeSet::new();
    let mut roots = BTreeSet::new();
    for (change, details) in &changes.0 {
        if change.kind() == ChangeKind::Platforms {
            packages.insert(quote(&change.package.to_string()));
            roots.extend(details.roots.iter().cloned());
        }
    }

    let packages = Vec::from_iter(packages);
    let [names, roots] = [format_list(&packages), in_roots(&roots, quote)];
    (!packages.is_empty())
        .then(|| format!("new hashes for {names}{roots}; only `provender check` verifies them"))
}

/// The end of a line that names `roots`. Empty if that would only be the current directory.
pub(super) fn in_roots(roots: &BTreeSet<String>, quote: Quote) -> String {
    if roots.iter().all(|root| root == ".") {
        return String::new();
    }

    let names: Vec<_> = roots.iter().map(|root| quote(root)).collect();
    format!(" in {}", format_list(&names))
}
