//! [`GitRef`]: what the `ref` of a git source says, in any of the spellings that git accepts
//! (`gitrevisions(7)`).

use crate::address::git_name::commit_prefix;
use crate::version::VersionTag;

/// The prefixes of a name in a clone, and where they make git look for it.
const PREFIXES: [(&str, Namespace); 7] = [
    ("refs/tags/", Namespace::Tags),
    ("tags/", Namespace::Tags),
    ("refs/heads/", Namespace::Branches),
    ("heads/", Namespace::Branches),
    ("refs/remotes/origin/", Namespace::Branches),
    ("remotes/origin/", Namespace::Branches),
    ("origin/", Namespace::Branches),
];

const HEAD: &str = "HEAD";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Namespace {
    Any,
    Tags,
    Branches,
}

/// What a ref is, as far as its text tells. Without a prefix, a branch may have the name of any other
/// kind; only the repository knows that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefKind {
    /// A tag with three numbers, such as `v1.2.0` or `vpc/1.2.0`.
    Release,
    /// Any other tag, such as `v1` or `stable`.
    MovingTag,
    Branch,
    /// A full or a short commit id, or the output of `git describe`.
    Commit,
}

/// What a tag is, and so what it means that it has moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TagKind {
    /// The name of one release. Nobody accepts its move without being told to.
    Release,
    /// A shorter name for a release that has a tag of its own. It moves like a branch.
    Moving,
    /// A lock treats it like a branch, and a mirror like a release.
    Unknown,
}

/// A parsed `ref`, or the full name of a branch or a tag.
#[derive(Debug, Clone, Copy)]
pub struct GitRef<'r> {
    namespace: Namespace,
    name: &'r str,
    /// The way from the named commit to an ancestor, such as `~2`.
    ancestry: &'r str,
}

impl<'r> GitRef<'r> {
    pub fn parse(text: &'r str) -> Self {
        let (text, ancestry) = text.split_at(text.find(['~', '^']).unwrap_or(text.len()));
        let ancestry = if ["^{}", "^{commit}", "^0"].contains(&ancestry) { "" } else { ancestry };

        let strip =
            |(prefix, namespace): &(&str, _)| Some((*namespace, text.strip_prefix(prefix)?));
        let (namespace, name) = match text {
            HEAD | "@" | "origin" => (Namespace::Branches, HEAD),
            _ => PREFIXES.iter().find_map(strip).unwrap_or((Namespace::Any, text)),
        };
        Self { namespace, name, ancestry }
    }

    /// Like [`Self::parse`]. A source without a `ref` names the default branch.
    pub fn or_default_branch(text: Option<&'r str>) -> Self {
        Self::parse(text.unwrap_or(HEAD))
    }

    pub fn kind(self) -> RefKind {
        let is_bare = self.namespace == Namespace::Any;
        if self.tag_name().is_none() || (is_bare && ["main", "master"].contains(&self.name)) {
            RefKind::Branch
        } else if is_bare && self.ancestry.is_empty() && commit_prefix(self.name).is_some() {
            RefKind::Commit
        } else if self.has_full_version() {
            RefKind::Release
        } else {
            RefKind::MovingTag
        }
    }

    /// The branch or tag on which the ref depends, as `refs/tags/v1` and `v1~2` depend on `v1`. `HEAD`
    /// for the default branch.
    pub fn name(self) -> &'r str {
        self.name
    }

    /// [`Self::name`], unless the ref is spelled as a branch.
    pub fn tag_name(self) -> Option<&'r str> {
        (self.namespace != Namespace::Branches).then_some(self.name)
    }

    /// [`Self::name`], unless the ref is spelled as a tag.
    pub fn branch_name(self) -> Option<&'r str> {
        (self.namespace != Namespace::Tags).then_some(self.name)
    }

    /// Whether the ref names the commit of its branch or tag, and not an ancestor.
    pub fn is_tip(self) -> bool {
        self.ancestry.is_empty()
    }

    pub fn is_default_branch(self) -> bool {
        self.namespace == Namespace::Branches && self.name == HEAD
    }

    /// Whether a tag of this name would be a release.
    pub fn has_full_version(self) -> bool {
        VersionTag::parse(self.name).is_some_and(|tag| tag.precision() == 3)
    }

    /// Whether only the repository can tell which release the ref stands for.
    pub fn is_alias(self) -> bool {
        matches!(self.kind(), RefKind::MovingTag | RefKind::Commit)
    }

    /// Whether the name has three numbers that are joined by dots, whatever surrounds them. Such a ref
    /// is not expected to move, even if it is a branch, or if rules cannot read its version.
    pub fn is_named_like_release(self) -> bool {
        let is_digit = |c: char| c.is_ascii_digit();
        let is_number = |text: &str| !text.is_empty() && text.chars().all(is_digit);

        let parts: Vec<&str> = self.name.split('.').collect();
        parts.windows(3).any(|parts| {
            parts[0].ends_with(is_digit) && is_number(parts[1]) && parts[2].starts_with(is_digit)
        })
    }

    /// What the tag of this name is, if the commit that it had before a move has the tags `at_commit`.
    pub fn tag_kind(self, at_commit: &[String]) -> TagKind {
        if self.is_named_like_release() {
            return TagKind::Release;
        }

        let own = VersionTag::parse(self.name);
        let numbers = self.name.split(|c: char| !c.is_ascii_digit()).filter(|run| !run.is_empty());
        let is_short = numbers.count() < 3 && self.kind() != RefKind::Commit;

        // One commit may be a release of several modules, each with its own prefix.
        let is_of_same_module = |tag: VersionTag| match &own {
            Some(own) => (own.series(), own.suffix()) == (tag.series(), tag.suffix()),
            None => {
                is_short && self.name.strip_prefix(tag.series()).is_some_and(|n| !n.contains('/'))
            }
        };
        let tags = at_commit.iter().filter_map(|tag| VersionTag::parse(tag));

        if tags.filter(|tag| tag.precision() == 3).any(is_of_same_module) {
            TagKind::Moving
        } else if own.is_some_and(|own| own.precision() == 2) {
            TagKind::Release
        } else {
            TagKind::Unknown
        }
    }

    /// Whether both may be spellings of one ref. A bare name stands for the tag as well as for the
    /// branch.
    pub(crate) fn is_same(self, other: Self) -> bool {
        let namespaces = [self.namespace, other.namespace];
        let is_commit = self.kind() == RefKind::Commit;

        (self.name == other.name || (is_commit && self.name.eq_ignore_ascii_case(other.name)))
            && self.ancestry == other.ancestry
            && (namespaces[0] == namespaces[1] || namespaces.contains(&Namespace::Any))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_has_a_kind_and_a_name() {
        for (text, kind, name) in [
            ("v1.2.0", RefKind::Release, "v1.2.0"),
            ("refs/tags/vpc/1.2.0^{}", RefKind::Release, "vpc/1.2.0"),
            ("tags/v1", RefKind::MovingTag, "v1"),
            ("tags/main", RefKind::MovingTag, "main"),
            ("tags/2734b8e", RefKind::MovingTag, "2734b8e"),
            ("stable~2", RefKind::MovingTag, "stable"),
            ("main", RefKind::Branch, "main"),
            ("heads/v1.2.0", RefKind::Branch, "v1.2.0"),
            ("remotes/origin/v1", RefKind::Branch, "v1"),
            ("origin/HEAD", RefKind::Branch, "HEAD"),
            ("@", RefKind::Branch, "HEAD"),
            ("2734b8e", RefKind::Commit, "2734b8e"),
            ("v1.0.0-3-g2734b8e", RefKind::Commit, "v1.0.0-3-g2734b8e"),
        ] {
            let parsed = GitRef::parse(text);
            assert_eq!((parsed.kind(), parsed.name()), (kind, name), "{text}");
        }
    }

    #[test]
    fn spellings_of_one_ref_are_the_same() {
        for (one, other, expected) in [
            ("dev", "heads/dev", true),
            ("refs/heads/dev", "refs/remotes/origin/dev", true),
            ("HEAD", "origin", true),
            ("v1", "refs/tags/v1^{}", true),
            ("2734b8e", "2734B8E", true),
            ("v1", "V1", false),
            ("v1", "v1~1", false),
            ("heads/v1", "tags/v1", false),
        ] {
            assert_eq!(GitRef::parse(one).is_same(GitRef::parse(other)), expected, "{one} {other}");
        }
    }

    #[test]
    fn tag_moves_only_if_its_release_has_a_longer_name() {
        use TagKind::{Moving, Release, Unknown};

        for (name, at_commit, expected) in [
            ("v1.4.0", "v1.4.0-rc1 v1.4.1", Release),
            ("v1.2", "v1 v1.2", Release),
            ("subnets/v1.2", "v1.2.0", Release),
            ("v1.2", "v1.2.0", Moving),
            ("refs/tags/v1", "1.4.0", Moving),
            ("subnets/v1", "subnets/v1.4.0", Moving),
            ("s3-ec2/v1", "s3-ec2/v1.4.0", Moving),
            ("stable", "v1.4.0", Moving),
            ("subnets/stable", "subnets/v1.4.0", Moving),
            ("v1", "", Unknown),
            ("v1", "v1.4", Unknown),
            ("v1", "subnets/v1.4.0", Unknown),
            ("v1-aws", "v1.4.0-gcp", Unknown),
            ("subnets/v1", "v1.4.0", Unknown),
            ("subnets/stable", "v1.4.0", Unknown),
            ("2026-01-02", "v1.4.0", Unknown),
            ("20260102", "v1.4.0", Unknown),
        ] {
            let at_commit: Vec<_> = at_commit.split_whitespace().map(str::to_owned).collect();
            assert_eq!(GitRef::parse(name).tag_kind(&at_commit), expected, "{name} {at_commit:?}");
        }
    }

    #[test]
    fn name_of_a_release_has_three_numbers_anywhere() {
        for tag in ["1.2.3", "v.1.2.3", "vpc1.2.3", "v1.2.3.RELEASE", "1.2.3/v2", "2026.01.02-a"] {
            assert!(GitRef::parse(tag).is_named_like_release(), "{tag}");
        }
        for tag in ["", "main", "v1", "v1.2", "1.2.x", "1..3", "1.2-3.4", "v.1.2"] {
            assert!(!GitRef::parse(tag).is_named_like_release(), "{tag}");
        }
    }
}
