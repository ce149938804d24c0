//! Git tags that contain a version, such as `v1.2.3`, `vpc/1.2` or `1.2.3-aws`, and those that a user
//! selects with the text after `REPOSITORY@`.

use std::ops::Range;

use crate::address::GitRef;
use crate::macros::display_field;
use crate::version::module_constraints::ModuleConstraints;
use crate::version::module_version::ModuleVersion;

/// The words that begin a prerelease. Any other suffix may name one of several modules in a
/// repository.
const PRERELEASE_WORDS: [&str; 7] = ["alpha", "beta", "dev", "pre", "preview", "rc", "snapshot"];

/// A tag with a version. Its pattern is the text around the version, and the count of numbers.
/// `Display` prints the whole tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionTag {
    text: String,
    /// Where `text` has the numbers and the prerelease.
    span: Range<usize>,
    version: ModuleVersion,
}

impl VersionTag {
    /// Finds the version in a tag: numbers with dots, or a single number after `v`.
    pub fn parse(text: &str) -> Option<Self> {
        let starts = text.match_indices(|c: char| c.is_ascii_digit()).map(|(start, _)| start);
        let tags = starts.filter_map(|start| Self::parse_at(text, start));
        tags.max_by_key(Self::likelihood)
    }

    /// The words in `comment` that may be tags, each with the offset at which it starts.
    pub fn find_all(comment: &str) -> Vec<(Self, usize)> {
        let is_separator = |c: char| c.is_ascii() && !c.is_alphanumeric() && !"./_-+".contains(c);

        let mut tags = Vec::new();
        let mut offset = 0;
        for word in comment.split(is_separator) {
            let name = word.trim_start_matches('/');
            let start = offset + word.len() - name.len();
            tags.extend(Self::parse(name.trim_end_matches('.')).map(|tag| (tag, start)));
            offset += word.len() + 1;
        }

        tags
    }

    /// The name of the tag in the repository, without `refs/tags/` or `tags/`.
    pub fn name(&self) -> &str {
        GitRef::parse(&self.text).tag_name().unwrap_or(&self.text)
    }

    /// Ranks this candidate for the version of a tag with several numbers, such as
    /// `postgres-9.4/v1.0.0`. In order of importance, the version is in the last path segment, has
    /// three numbers, follows a `v`, and starts its segment. In a tie, the last candidate wins.
    fn likelihood(&self) -> (usize, usize, bool, bool) {
        let prefix = self.prefix();
        let name = prefix.strip_suffix(['v', 'V']).unwrap_or(prefix);
        let count = self.version.segment_count();

        let follows_v = count > 1 && name != prefix;
        let starts_segment = count > 1 && (name.is_empty() || name.ends_with('/'));
        (prefix.matches('/').count(), count.clamp(2, 3), follows_v, starts_segment)
    }

    /// The text before the version, with its `v`.
    pub fn prefix(&self) -> &str {
        &self.text[..self.span.start]
    }

    /// The text before the version, without its `v`. In a repository with several modules, it names
    /// one of them.
    pub fn series(&self) -> &str {
        self.prefix().trim_end_matches(['v', 'V'])
    }

    /// The `v` before the version; empty if the tag has none.
    pub fn letter(&self) -> &str {
        &self.prefix()[self.series().len()..]
    }

    /// Whether both have the same version in the same series.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.version == other.version && self.series() == other.series()
    }

    /// How many numbers the version has, up to the three of a full release.
    pub fn precision(&self) -> usize {
        self.version.segment_count().min(3)
    }

    /// The text after the version.
    pub fn suffix(&self) -> &str {
        &self.text[self.span.end..]
    }

    /// A tag above all releases that this short tag stands for, and below the next line of releases:
    /// for `v1`, above every `v1.x.y` and below `v2.0.0`. It is only for comparisons.
    pub fn upper_bound(&self) -> String {
        format!("{}{}.{}{}", self.prefix(), self.version_text(), u32::MAX, self.suffix())
    }

    fn parse_at(text: &str, start: usize) -> Option<Self> {
        let (prefix, rest) = text.split_at(start);
        let name = prefix.strip_suffix(['v', 'V']).unwrap_or(prefix);
        if name.ends_with(|c: char| c.is_alphanumeric() || c == '.') {
            return None;
        }

        let suffix = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        let word = suffix.trim_start_matches('-').split(|c: char| !c.is_alphabetic()).next()?;
        let is_prerelease = PRERELEASE_WORDS.iter().any(|known| known.eq_ignore_ascii_case(word));
        let span = start..if is_prerelease { text.len() } else { text.len() - suffix.len() };
        let version: ModuleVersion = text[span.clone()].parse().ok()?;

        // A number alone may be a date or the start of a commit id.
        let is_version = version.segment_count() > 1 || name != prefix;
        is_version.then(|| Self { text: text.to_owned(), span, version })
    }

    /// The version in the tag, parsed for comparison.
    pub fn version(&self) -> &ModuleVersion {
        &self.version
    }

    /// The characters in which tags of one pattern differ: `1.2.3-rc1` in `vpc/v1.2.3-rc1`.
    pub fn version_text(&self) -> &str {
        &self.text[self.span.clone()]
    }

    /// The tags in `names` that differ from this tag only in their version and their `v`, newest
    /// first. Of two spellings of a version, the one like this tag counts.
    pub fn matching(&self, names: &[String]) -> Vec<Self> {
        let qualifier = self.qualifier(names);
        let tags = names.iter().filter_map(|name| Self::parse(&format!("{qualifier}{name}")));
        let mut tags: Vec<Self> = tags.filter(|tag| tag.pattern() == self.pattern()).collect();
        tags.sort_by_key(|tag| tag.prefix() != self.prefix());
        tags.sort_by(|a, b| b.version.total_cmp(&a.version));
        tags.dedup_by(|a, b| a.version_text() == b.version_text());
        tags
    }

    /// A text that is equal for two tags only if they have the same [`Self::matching`] tags.
    pub fn matching_key(&self, names: &[String]) -> String {
        format!("{:?}", (self.qualifier(names), self.prefix(), self.pattern()))
    }

    /// What the tag has before its name, such as `refs/tags/`, unless that is part of one of `names`.
    fn qualifier(&self, names: &[String]) -> &str {
        match self.text.strip_suffix(self.name()) {
            Some(qualifier) if !names.contains(&self.text) => qualifier,
            Some(_) | None => "",
        }
    }

    fn pattern(&self) -> (&str, usize, &str) {
        (self.series(), self.version.segment_count(), self.suffix())
    }
}

display_field!(VersionTag, text);

/// The length to which git abbreviates a commit id.
const MIN_COMMIT_ID_LEN: usize = 7;

/// The name of one tag, or a constraint on the version in a tag. `Display` prints it as written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TagConstraint {
    text: String,
    versions: Option<ModuleConstraints>,
}

impl TagConstraint {
    /// `None` if `text` is neither a constraint nor a tag with a version.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();

        // A commit id such as `2734b8e` would pass for a prerelease, and match nothing.
        let versions = if is_commit_id(text) { None } else { text.parse().ok() };

        // A mistyped constraint must not pass for the name of a tag, which would match nothing.
        let is_plain = text.chars().all(|c| c.is_alphanumeric() || "-_./+@".contains(c));
        let is_tag =
            is_plain && VersionTag::parse(text).is_some_and(|tag| !tag.suffix().contains('/'));
        (versions.is_some() || is_tag).then(|| Self { text: text.to_owned(), versions })
    }

    /// The constraint that only a `ref` with this commit id meets; `None` for any other text.
    pub fn for_commit(text: &str) -> Option<Self> {
        is_commit_id(text).then(|| Self { text: text.to_owned(), versions: None })
    }

    /// The one release that the constraint names, as a tag; `None` for a range or a moving tag.
    pub fn exact_tag(&self) -> Option<VersionTag> {
        let is_range = self.versions.as_ref().is_some_and(|range| !range.is_exact());
        let tag = VersionTag::parse(self.text.trim_start_matches(['=', ' ']))?;
        (!is_range && tag.precision() == 3).then_some(tag)
    }

    /// Whether the constraint matches the tag that `reference` names, with or without its `v`.
    pub fn allows(&self, reference: &str) -> bool {
        let Some(tag) = VersionTag::parse(GitRef::parse(reference).name()) else { return false };
        self.names(reference)
            || self.versions.as_ref().is_some_and(|range| range.spans(tag.version()))
    }

    /// Like [`Self::allows`], but only if the constraint is written as that tag or commit.
    pub fn names(&self, reference: &str) -> bool {
        let without_v = |text| {
            let tag = VersionTag::parse(text)?;
            Some(format!("{}{}{}", tag.series(), tag.version_text(), tag.suffix()))
        };
        self.text.eq_ignore_ascii_case(reference) && is_commit_id(reference)
            || without_v(&self.text)
                .is_some_and(|named| Some(named) == without_v(GitRef::parse(reference).name()))
    }
}

display_field!(TagConstraint, text);

fn is_commit_id(text: &str) -> bool {
    text.len() >= MIN_COMMIT_ID_LEN && text.chars().all(|c| c.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_is_found_in_a_tag() {
        for (text, expected) in [
            ("v1.2.3", Some("1.2.3")),
            ("0.25", Some("0.25")),
            ("v2", Some("2")),
            ("route-53/v1.2.3-rc.1", Some("1.2.3-rc.1")),
            ("api-v2-1.0.0", Some("1.0.0")),
            ("ec2_1.0.0beta1", Some("1.0.0beta1")),
            ("1.2.3-prefect", Some("1.2.3")),
            ("é-1.2", Some("1.2")),
            ("postgres-9.4.1/v1.0", Some("1.0")),
            ("postgres-9.4-1.0.0", Some("1.0.0")),
            ("postgres-9.4-v1", Some("1")),
            ("v1.0.0-k8s-1.28.0", Some("1.0.0")),
            ("1.0-tf-0.12", Some("1.0")),
            ("main", None),
            ("dev2", None),
            ("1234567", None),
            ("2026-01-15", None),
            ("v1.x", None),
        ] {
            let tag = VersionTag::parse(text);
            assert_eq!(tag.as_ref().map(VersionTag::version_text), expected, "{text}");
        }
    }

    #[test]
    fn only_tags_of_the_same_pattern_match() {
        let names =
            "v1 v2 1.9.0 v1.9.0 v1.10.0 v2.0.0-rc1 v3.0 4.0.0 a/v1.0.0 b/v5.0.0 v1.0.0-a v6.0.0-b";
        let names: Vec<String> = names.split(' ').map(str::to_owned).collect();

        for (current, expected) in [
            ("v1.9.0", "4.0.0 v2.0.0-rc1 v1.10.0 v1.9.0"),
            ("1.9.0", "4.0.0 v2.0.0-rc1 v1.10.0 1.9.0"),
            ("v2.0.0-rc1", "4.0.0 v2.0.0-rc1 v1.10.0 v1.9.0"),
            ("v1", "v2 v1"),
            ("tags/v1", "tags/v2 tags/v1"),
            ("refs/tags/b/5.0.0", "refs/tags/b/v5.0.0"),
            ("a/v1.0.0", "a/v1.0.0"),
            ("v1.0.0-a", "v1.0.0-a"),
            ("v1.0", "v3.0"),
        ] {
            let tags = VersionTag::parse(current).unwrap().matching(&names);
            let tags: Vec<String> = tags.iter().map(ToString::to_string).collect();
            assert_eq!(tags.join(" "), expected, "{current}");
        }

        let written = names.iter().flat_map(|name| [name.clone(), format!("tags/{name}")]);
        let tags: Vec<_> = written.filter_map(|name| VersionTag::parse(&name)).collect();
        for one in &tags {
            let key = one.matching_key(&names);
            for other in tags.iter().filter(|other| other.matching_key(&names) == key) {
                assert_eq!(one.matching(&names), other.matching(&names), "{one} {other}");
            }
        }
    }

    #[test]
    fn commit_id_is_no_constraint() {
        for id in ["2734b8e", "ef81c29", "1234567", &"1a".repeat(20)] {
            assert_eq!(TagConstraint::parse(id), None, "{id}");
        }
        for text in ["2", "v2", "2.0.0-beef", ">= 20240101.0"] {
            assert!(TagConstraint::parse(text).is_some(), "{text}");
        }
    }
}
