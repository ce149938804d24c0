//! Finds the part of a package's changelog between two versions.

use std::collections::{BTreeMap, BTreeSet};

use pulldown_cmark::{Event, Parser, Tag, TagEnd};

use provender_configuration::ModuleFiles;
use provender_foundation::text;
use provender_foundation::version::{ModuleVersion, VersionTag};
use provender_project::{MovedCall, VersionChange};

const FILE_NAMES: [&str; 3] = ["CHANGELOG.md", "Changelog.md", "changelog.md"];

/// A larger changelog is not read (promise 8).
const MAX_CHANGELOG_BYTES: u64 = 4 << 20;

/// The words that may stand before the version in the heading of a release.
const HEADING_WORDS: [&str; 3] = ["", "version", "release"];

/// The entries of a changelog between two versions, in the order of their file.
pub type Changelog = Vec<ChangelogEntry>;

/// What a changelog says about one release.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChangelogEntry {
    /// Untrusted Markdown, which starts with the heading.
    pub lines: Vec<String>,
    /// Whether the release starts a major version, or below 1.0, a minor one.
    pub is_major: bool,
}

/// The changelogs of the new modules in `calls`, each with its first change, since the modules in
/// one repository may share it. Blocks the thread.
pub(super) fn read_changelogs(calls: &[MovedCall<'_>]) -> BTreeMap<Changelog, VersionChange> {
    let modules: BTreeSet<_> =
        calls.iter().filter_map(|moved| Some((&moved.change, moved.new.as_ref()?))).collect();

    let mut changelogs = BTreeMap::new();
    for (change, module) in modules {
        if let Some(changelog) = read_changelog(module, change) {
            changelogs.entry(changelog).or_insert_with(|| change.clone());
        }
    }
    changelogs
}

/// The entries between the two versions, from the directory of the module, or else from the top
/// of its package. Follows no symlink out of the package (promise 5). Blocks the thread.
fn read_changelog(module: &ModuleFiles, change: &VersionChange) -> Option<Changelog> {
    let old = change.old.as_ref().filter(|old| old.has_version())?;
    let new = change.new.as_ref().filter(|new| new.has_version())?;

    let dirs = [module.dir.as_path(), module.package.dir()];
    let mut paths = dirs.into_iter().flat_map(|dir| FILE_NAMES.map(|name| dir.join(name)));
    let bytes =
        paths.find_map(|path| module.package.read_capped(&path, MAX_CHANGELOG_BYTES).ok())?;

    let series = new.tag().map_or("", VersionTag::series);
    entries_between(&text::decode(&bytes), series, &old.version, &new.version)
}

/// `None` for a downgrade, and if `new` has no heading. `series` is the prefix of the module's tags,
/// which tells its entries from those of other modules in the same repository.
fn entries_between(
    changelog: &str,
    series: &str,
    old: &ModuleVersion,
    new: &ModuleVersion,
) -> Option<Changelog> {
    // A short version could be the number of a section, unless it is one of the two releases.
    let upgraded = [old, new].map(ModuleVersion::normalized);
    let mut headings = version_headings(changelog);
    headings
        .retain(|(_, tag)| tag.precision() == 3 || upgraded.contains(&tag.version().normalized()));

    let ends = headings.iter().skip(1).map(|(start, _)| *start).chain([changelog.len()]);

    let mut entries = Vec::new();
    let mut has_new = false;
    for ((start, tag), end) in headings.iter().zip(ends) {
        let version = tag.version();
        let is_between = version.cmp_precedence(old).is_gt() && version.cmp_precedence(new).is_le();
        if is_between && ["", series].contains(&tag.series()) {
            has_new |= version.cmp_precedence(new).is_eq();
            let numbers = version.numbers().iter();
            let is_major = numbers.filter(|number| **number > 0).count() == 1;
            entries.push(ChangelogEntry { lines: entry_lines(&changelog[*start..end]), is_major });
        }
    }
    has_new.then_some(entries)
}

fn entry_lines(entry: &str) -> Vec<String> {
    let mut lines: Vec<_> = text::lines(entry).map(str::to_owned).collect();

    // An anchor belongs to the heading below it, and has no text.
    lines.retain(|line| !(line.starts_with("<a name=") && line.ends_with("></a>")));
    lines.dedup_by(|line, previous| line.is_empty() && previous.is_empty());
    lines
}

/// The headings of any level that start with a version, each with its byte offset.
fn version_headings(changelog: &str) -> Vec<(usize, VersionTag)> {
    let mut headings = Vec::new();
    let mut title = String::new();
    for (event, range) in Parser::new(changelog).into_offset_iter() {
        if let Event::Start(Tag::Heading { .. }) = event {
            title.clear();
        } else if let Event::Text(text) | Event::Code(text) = event {
            title.push_str(&text);
        } else if let Event::End(TagEnd::Heading(_)) = event {
            headings.extend(leading_version(&title).map(|tag| (range.start, tag)));
        }
    }
    headings
}

/// The version in `1.2.0 (DATE)` or `Version 1.2.0`, but not the one in `Move to Terraform 1.2.0`.
fn leading_version(title: &str) -> Option<VersionTag> {
    let (tag, start) = VersionTag::find_all(title).into_iter().next()?;
    let before = title[..start].trim_matches(|c: char| !c.is_alphabetic());
    HEADING_WORDS.contains(&before.to_lowercase().as_str()).then_some(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn between(changelog: &str, old: &str, new: &str) -> Option<String> {
        let entries =
            entries_between(changelog, "vpc/", &old.parse().unwrap(), &new.parse().unwrap());
        let lines: Vec<_> = entries?.into_iter().flat_map(|entry| entry.lines).collect();
        Some(lines.join("\n").trim_end().to_owned())
    }

    #[test]
    fn usual_headings_are_recognized() {
        for form in [
            "## [N](https://example.test/compare/v0.1.0...v9.0.0) (2025-07-23)",
            "### vN",
            "## N - 2025-07-23",
            "# [N]",
            "## 2025-07-23: Version N",
            "## vpc/vN",
            "N\n---",
        ] {
            let entry = |version| format!("{}\n\n- in {version}", form.replace('N', version));
            let changelog = ["3.0.0", "2.0.0", "1.1.0", "1.0.0"].map(entry).join("\n\n");

            let expected = ["2.0.0", "1.1.0"].map(entry).join("\n\n");
            assert_eq!(between(&changelog, "1.0.0", "2.0.0"), Some(expected), "{form}");
        }
    }

    #[test]
    fn only_entries_between_the_versions_are_quoted() {
        let notes = "## 2.0.0\n### Needs Terraform 0.15.0\n### 0.1 Steps\n```\n# 0.9.0\n```\nend";

        for (changelog, expected) in [
            (notes, Some(notes)),
            ("## 1.0.0\na\n## 2.0.0\nb", Some("## 2.0.0\nb")),
            ("## Unreleased\na\n## 2.0.0\nb\n## 0.9.0\nc", Some("## 2.0.0\nb")),
            ("## 2.0.0\r\na\r\n\r\n<a name=\"v1.0.0\"></a>\r\n## 1.0.0", Some("## 2.0.0\na")),
            ("## vpc/v2.0.0\na\n## dns/v1.5.0\nb", Some("## vpc/v2.0.0\na")),
            ("## v2.0\na\n## v1.0\nb", Some("## v2.0\na")),
            ("## 1.5.0\na\n## 1.0.0\nb", None),
            ("", None),
        ] {
            assert_eq!(between(changelog, "1.0.0", "2.0.0").as_deref(), expected, "{changelog}");
        }
    }

    #[test]
    fn downgrade_quotes_nothing() {
        assert_eq!(between("## 2.0.0\na\n## 1.0.0\nb", "2.0.0", "1.0.0"), None);
    }
}
