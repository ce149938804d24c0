//! What text output shows as the version of a module from git.

use provender_foundation::address::{query_pairs, split_query};
use provender_foundation::hash::CommitId;
use provender_foundation::version::VersionTag;

/// The value of `ref` in a module source.
pub fn git_ref(source: &str) -> Option<String> {
    let (_, query) = split_query(source);
    query_pairs(query)?.into_iter().find_map(|(key, value)| (key == "ref").then_some(value))
}

/// A tag such as `v1.2.0`, a short commit id, or `main@1a2b3c4` for a `ref` without a version.
/// `None` if the normalized `source` does not use git, or has no `ref` and no known `commit`.
pub fn git_revision(source: &str, commit: Option<&CommitId>) -> Option<String> {
    let is_version = git_ref(source).is_some_and(|name| VersionTag::parse(&name).is_some());
    exact_revision(source, if is_version { None } else { commit })
}

/// The [`git_revision`] of two packages. If a tag has moved between them, both name their commit.
pub fn compared_revisions(packages: [(&str, Option<&CommitId>); 2]) -> [Option<String>; 2] {
    let revisions = packages.map(|(source, commit)| git_revision(source, commit));
    let commits_differ =
        matches!(packages, [(_, Some(first)), (_, Some(second))] if first != second);

    if commits_differ && revisions[0] == revisions[1] {
        return packages.map(|(source, commit)| exact_revision(source, commit));
    }
    revisions
}

fn exact_revision(source: &str, commit: Option<&CommitId>) -> Option<String> {
    if !source.starts_with("git::") {
        return None;
    }

    let name = git_ref(source).unwrap_or_default();
    match name.parse::<CommitId>().ok().as_ref().or(commit) {
        Some(commit) if commit.to_string().starts_with(&name) => Some(commit.short().to_owned()),
        Some(commit) => Some(format!("{name}@{}", commit.short())),
        None => (!name.is_empty()).then_some(name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn commit(digits: &str) -> CommitId {
        digits.repeat(20).parse().unwrap()
    }

    #[test]
    fn revision_is_a_tag_or_has_the_commit() {
        let id = commit("1a");
        for (query, commit, expected) in [
            ("?depth=1&ref=net/v1.2.0", Some(&id), Some("net/v1.2.0")),
            ("?ref=main", Some(&id), Some("main@1a1a1a1")),
            ("?ref=main", None, Some("main")),
            ("?ref=1a1a1a1a1a", Some(&id), Some("1a1a1a1")),
            (&format!("?ref={id}"), None, Some("1a1a1a1")),
            ("", Some(&id), Some("1a1a1a1")),
            ("", None, None),
        ] {
            let source = format!("git::https://h.test/a.git{query}");
            assert_eq!(git_revision(&source, commit).as_deref(), expected, "{query}");
        }

        assert_eq!(git_revision("h.test/acme/net/aws", Some(&id)), None);
    }

    #[test]
    fn moved_tag_shows_both_commits() {
        let source = "git::https://h.test/a.git?ref=v1";
        let revisions =
            compared_revisions([(source, Some(&commit("1a"))), (source, Some(&commit("2b")))]);

        assert_eq!(revisions.map(Option::unwrap), ["v1@1a1a1a1", "v1@2b2b2b2"]);
    }
}
