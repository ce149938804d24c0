//! Formats counts, sizes, and the version of a module from git.

use provender_foundation::address::{query_pairs, split_query};
use provender_foundation::hash::CommitId;
use provender_foundation::version::VersionTag;

/// A count with its noun: `1 package`, `2 packages`.
pub fn pluralize(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// A human-readable size, e.g. `17 B` or `1.2 MiB`.
pub fn format_bytes(size: u64) -> String {
    const UNITS: [(&str, u64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    for (unit, factor) in UNITS {
        if size >= factor {
            // Integer arithmetic avoids rounding differences of floating point.
            let tenths = u128::from(size) * 10 / u128::from(factor);
            return format!("{}.{} {unit}", tenths / 10, tenths % 10);
        }
    }

    format!("{size} B")
}

/// The first few `names` in backticks, and the number of the others.
pub fn format_names(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    const MAX_SHOWN: usize = 5;

    let mut names = names.into_iter().map(|name| format!("`{}`", name.as_ref()));
    let shown = names.by_ref().take(MAX_SHOWN).collect::<Vec<_>>().join(", ");

    match names.count() {
        0 => shown,
        others => format!("{shown} and {others} more"),
    }
}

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

    #[test]
    fn counts_and_sizes_are_formatted() {
        assert_eq!(pluralize(1, "package"), "1 package");
        assert_eq!(pluralize(0, "package"), "0 packages");

        for (size, text) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1 << 20, "1.0 MiB"),
            (1 << 34, "16.0 GiB"),
        ] {
            assert_eq!(format_bytes(size), text);
        }
    }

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
