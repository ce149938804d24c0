//! The branches and tags of a repository.
//!
//! The lists come from servers and mirrors. Names that git would not accept are skipped, so that
//! only valid names end up in files and arguments.

use std::collections::BTreeMap;

use provender_foundation::address::{GitRef, RefKind, TagKind};
use provender_foundation::hash::CommitId;

use crate::git::source::GitSource;

pub const BRANCH_PREFIX: &str = "refs/heads/";
pub const TAG_PREFIX: &str = "refs/tags/";
/// The suffix of a tag's name on the line with the tag's target.
const PEELED_SUFFIX: &str = "^{}";

/// The target of `HEAD`: the default branch, or a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Head {
    /// The name of a branch, without `refs/heads/`.
    Branch(String),
    Commit(CommitId),
}

/// The object of a branch or tag and, for an annotated tag, the commit that it points to.
#[derive(Debug, Clone, PartialEq, Eq)]
struct RefTarget {
    object: CommitId,
    peeled: Option<CommitId>,
}

impl RefTarget {
    fn commit(&self) -> &CommitId {
        self.peeled.as_ref().unwrap_or(&self.object)
    }
}

/// All branches and tags by their full names, and the default branch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Refs {
    pub head: Option<Head>,
    by_name: BTreeMap<String, RefTarget>,
}

impl Refs {
    /// Creates the refs from `objects`, which maps full ref names to object ids. `head` is the full
    /// name of a branch, or a commit.
    pub fn new(objects: &BTreeMap<String, CommitId>, head: Option<&str>) -> Self {
        let head = head.and_then(|head| parse_branch(head).or_else(|| parse_head(head)));

        let mut refs = Self { head, ..Self::default() };
        for (name, object) in objects {
            refs.add(name, object.clone());
        }
        refs
    }

    /// Parses the output of `git ls-remote`.
    pub fn parse(text: &str) -> Self {
        let mut refs = Self::default();
        for (object, name) in text.lines().filter_map(|line| line.split_once(['\t', ' '])) {
            if object == "ref:"
                && let Some(branch) = name.strip_suffix("\tHEAD")
            {
                refs.head = parse_branch(branch);
            } else if let Ok(object) = object.parse() {
                refs.add(name, object);
            }
        }

        refs
    }

    fn add(&mut self, name: &str, object: CommitId) {
        if name == "HEAD" {
            // If HEAD is a branch, the previous line has set it.
            self.head.get_or_insert(Head::Commit(object));
        } else if let Some(target) =
            name.strip_suffix(PEELED_SUFFIX).and_then(|name| self.by_name.get_mut(name))
        {
            target.peeled = Some(object);
        } else if is_branch_or_tag(name) {
            self.by_name.insert(name.to_owned(), RefTarget { object, peeled: None });
        }
    }

    /// Adds the branches and tags of `other`, in place of those with the same names.
    pub fn extend(&mut self, other: Self) {
        self.by_name.extend(other.by_name);
    }

    /// Keeps only the refs whose full name and object `is_kept` accepts.
    pub fn retain(&mut self, is_kept: impl Fn(&str, &CommitId) -> bool) {
        self.by_name.retain(|name, target| is_kept(name, &target.object));
    }

    /// The names of the tags of each commit.
    pub fn tags_by_commit(&self) -> BTreeMap<&CommitId, Vec<String>> {
        let mut tags: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (name, target) in &self.by_name {
            let tag = name.strip_prefix(TAG_PREFIX).map(str::to_owned);
            tags.entry(target.commit()).or_default().extend(tag);
        }
        tags
    }

    /// The full name of each branch and tag, with the id of the object that it points to.
    pub fn objects(&self) -> impl Iterator<Item = (&str, &CommitId)> {
        self.by_name.iter().map(|(name, target)| (name.as_str(), &target.object))
    }

    /// The commit that a clone would check out, if it is unambiguous. Only git can resolve short
    /// commits, and names that are both a branch and a tag.
    pub(crate) fn resolve(&self, source: &GitSource) -> Option<CommitId> {
        let Some(reference) = &source.reference else {
            return self.head_commit();
        };

        match (self.commit(BRANCH_PREFIX, reference), self.commit(TAG_PREFIX, reference)) {
            (Some(commit), None) | (None, Some(commit)) => Some(commit),
            (None, None) | (Some(_), Some(_)) => None,
        }
    }

    /// The name of a branch or tag at `commit`, without its prefix.
    pub(crate) fn name_of(&self, commit: &CommitId) -> Option<&str> {
        let (name, _) = self.by_name.iter().find(|(_, target)| target.commit() == commit)?;
        name.strip_prefix(BRANCH_PREFIX).or_else(|| name.strip_prefix(TAG_PREFIX))
    }

    /// The names of the tags, without `refs/tags/`.
    pub fn tag_names(&self) -> Vec<String> {
        let names = self.by_name.keys().filter_map(|name| name.strip_prefix(TAG_PREFIX));
        names.map(str::to_owned).collect()
    }

    /// The names of the tags whose commit has an id that starts with `prefix`.
    pub fn tags_at(&self, prefix: &str) -> Vec<String> {
        let refs = self.by_name.iter();
        let refs = refs.filter(|(_, target)| target.commit().to_string().starts_with(prefix));
        refs.filter_map(|(name, _)| name.strip_prefix(TAG_PREFIX)).map(str::to_owned).collect()
    }

    /// The commit of the tag that a `ref` names.
    pub fn tag_commit(&self, reference: &str) -> Option<CommitId> {
        let parsed = Some(GitRef::parse(reference)).filter(|parsed| parsed.is_tip())?;
        self.commit(TAG_PREFIX, reference).or_else(|| self.commit(TAG_PREFIX, parsed.tag_name()?))
    }

    /// The newest commit of the branch that a `ref` names; `None` if it may name a tag.
    pub fn branch_head(&self, reference: &str) -> Option<CommitId> {
        let parsed = GitRef::parse(reference);
        if !parsed.is_tip() || self.tag_commit(reference).is_some() {
            return None;
        }
        if parsed.is_default_branch() {
            return self.head_commit();
        }

        let spelled_out = || self.commit(BRANCH_PREFIX, parsed.branch_name()?);
        self.commit(BRANCH_PREFIX, reference).or_else(spelled_out)
    }

    /// Whether git takes the ref of `source` for a branch. A tag hides the branch of its name, except
    /// from a clone with a `depth`.
    pub fn is_branch(&self, source: &GitSource) -> bool {
        let parsed = source.git_ref();
        let has = |prefix, name: Option<&str>| name.and_then(|name| self.commit(prefix, name));

        has(BRANCH_PREFIX, parsed.branch_name()).is_some()
            && (source.depth.is_some() || has(TAG_PREFIX, parsed.tag_name()).is_none())
    }

    /// Whether the ref of `source` names one release, if it was locked at the commit `old`. A name
    /// with three numbers always does, since a publisher can replace a tag with a branch.
    pub fn is_release(&self, source: &GitSource, old: &CommitId) -> bool {
        let parsed = source.git_ref();
        let may_be_tag = parsed.tag_name().is_some() && !self.is_branch(source);

        parsed.is_named_like_release()
            || (may_be_tag && parsed.tag_kind(&self.tags_at(&old.to_string())) == TagKind::Release)
    }

    /// Adds the releases of an `earlier` listing whose tags have been deleted since.
    pub fn add_deleted_releases(&mut self, earlier: Self) {
        for (name, target) in earlier.by_name {
            if GitRef::parse(&name).kind() == RefKind::Release {
                self.by_name.entry(name).or_insert(target);
            }
        }
    }

    fn head_commit(&self) -> Option<CommitId> {
        match self.head.as_ref()? {
            Head::Branch(name) => self.commit(BRANCH_PREFIX, name),
            Head::Commit(commit) => Some(commit.clone()),
        }
    }

    fn commit(&self, kind: &str, name: &str) -> Option<CommitId> {
        self.by_name.get(&format!("{kind}{name}")).map(|target| target.commit().clone())
    }
}

/// Parses the file `HEAD`.
pub(crate) fn parse_head(text: &str) -> Option<Head> {
    let text = text.trim_ascii_end();
    match text.strip_prefix("ref: ") {
        Some(name) => parse_branch(name),
        None => text.parse().ok().map(Head::Commit),
    }
}

fn parse_branch(name: &str) -> Option<Head> {
    if !is_valid_ref_name(name) {
        return None;
    }

    let branch = name.strip_prefix(BRANCH_PREFIX)?;
    Some(Head::Branch(branch.to_owned()))
}

/// Whether git accepts the full name for a branch or tag.
pub fn is_branch_or_tag(name: &str) -> bool {
    (name.starts_with(BRANCH_PREFIX) || name.starts_with(TAG_PREFIX)) && is_valid_ref_name(name)
}

/// Whether git accepts the name (`git check-ref-format`).
fn is_valid_ref_name(name: &str) -> bool {
    let is_bad = |c: char| c.is_ascii_control() || " ~^:?*[\\\u{fffd}".contains(c);
    !name.contains(is_bad)
        && !name.contains("..")
        && !name.contains("@{")
        && name.split('/').all(|part| {
            let is_lock = part.strip_suffix(".lock").is_some();
            !part.is_empty() && !part.starts_with('.') && !part.ends_with('.') && !is_lock
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "1111111111111111111111111111111111111111";
    const TWO: &str = "2222222222222222222222222222222222222222";

    fn refs(lines: &[(&str, &str)]) -> Refs {
        let lines = lines.iter().map(|(id, name)| format!("{id}\t{name}\n"));
        Refs::parse(&lines.collect::<String>())
    }

    #[test]
    fn refs_resolve_by_exact_name() {
        for (query, lines, expected) in [
            ("", vec![(ONE, "HEAD"), (TWO, "refs/remotes/x/HEAD")], Some(ONE)),
            ("?ref=main", vec![(TWO, "refs/heads/a/main"), (ONE, "refs/heads/main")], Some(ONE)),
            ("?ref=v1", vec![(TWO, "refs/tags/v1"), (ONE, "refs/tags/v1^{}")], Some(ONE)),
            ("?ref=v1", vec![(ONE, "refs/tags/v1")], Some(ONE)),
            ("?ref=v1", vec![(ONE, "refs/tags/v1"), (ONE, "refs/heads/v1")], None),
            ("?ref=main", vec![(TWO, "refs/heads/a/main")], None),
            ("?ref=1111111", vec![], None),
            ("?ref=v1", vec![("nonsense", "refs/tags/v1")], None),
        ] {
            let source = GitSource::parse(&format!("https://h/a.git{query}")).unwrap();
            let commit = refs(&lines).resolve(&source);
            let commit = commit.map(|commit| commit.to_string());
            assert_eq!(commit.as_deref(), expected, "{query} {lines:?}");
        }
    }

    #[test]
    fn invalid_ref_names_are_skipped() {
        for name in [
            "refs/heads/a b",
            "refs/heads/../../config",
            "refs/heads/a\u{1}",
            "refs/heads/a:b",
            "refs/heads/.a",
            "refs/heads/a.lock",
            "refs/heads/",
            "refs/heads/a//b",
            "config",
        ] {
            assert!(refs(&[(ONE, name)]).by_name.is_empty(), "{name:?}");
        }
    }
}
