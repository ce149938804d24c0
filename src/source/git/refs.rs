//! The branches and tags of a repository: as listed by `git ls-remote`, `git show-ref` and the
//! files for web servers, and as written to a mirror.
//!
//! The lists come from servers and mirrors. Names that git would not accept are skipped, so that
//! only valid names end up in files and arguments.

use std::collections::{BTreeMap, BTreeSet};

use super::source::{GitSource, pinned_commit};
use crate::document::CommitId;
use crate::version::ModuleVersion;

const BRANCHES: &str = "refs/heads/";
const TAGS: &str = "refs/tags/";
/// Where a clone keeps the branches of its origin.
const BRANCHES_OF_CLONE: &str = "refs/remotes/origin/";
/// A mirror adds a tag with this prefix and its id for a commit that would otherwise have no name.
const KEPT: &str = "provender-kept-";
/// The suffix of a tag's name on the line with the tag's target.
const PEELED: &str = "^{}";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Head {
    /// The name of a branch, without `refs/heads/`.
    Branch(String),
    Commit(CommitId),
}

/// The object of a branch or tag and, for an annotated tag, the commit that it points to.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Target {
    object: CommitId,
    peeled: Option<CommitId>,
}

impl Target {
    fn commit(&self) -> &CommitId {
        self.peeled.as_ref().unwrap_or(&self.object)
    }
}

/// All branches and tags by their full names, and the default branch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Refs {
    pub(super) head: Option<Head>,
    named: BTreeMap<String, Target>,
}

impl Refs {
    /// Parses lines that consist of an object, a space or tab, and a name. The target of a tag has
    /// its own line: with `^{}` after the name or, in `packed-refs`, with just a `^` before the
    /// object.
    pub(super) fn parse(text: &str) -> Self {
        let mut refs = Self::default();
        let mut last = "";
        for line in text.lines() {
            if let Some(Ok(peeled)) = line.strip_prefix('^').map(str::parse) {
                refs.add(&format!("{last}{PEELED}"), peeled);
            }
            let Some((object, name)) = line.split_once(['\t', ' ']) else {
                continue;
            };
            last = name;
            if let Some(branch) = name.strip_suffix("\tHEAD").filter(|_| object == "ref:") {
                refs.head = branch_of(branch);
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
            name.strip_suffix(PEELED).and_then(|name| self.named.get_mut(name))
        {
            target.peeled = Some(object);
        } else if let Some(short) = short_name(name).filter(|_| is_name(name))
            && (!short.starts_with(KEPT) || name == kept_tag(&object))
        {
            let peeled = None;
            self.named.insert(name.to_owned(), Target { object, peeled });
        }
    }

    /// Parses the output of `git show-ref` in a clone.
    pub(super) fn of_clone(text: &str, head: Option<Head>) -> Self {
        let lines = text.lines().filter_map(|line| {
            let (object, name) = line.split_once(' ')?;
            match name.strip_prefix(BRANCHES_OF_CLONE) {
                Some("HEAD") => None,
                Some(branch) => Some(format!("{object} {BRANCHES}{branch}\n")),
                None => name.starts_with(TAGS).then(|| format!("{line}\n")),
            }
        });
        Self::parse(&lines.collect::<String>()).with_head(head)
    }

    /// Replaces the default branch.
    pub(super) fn with_head(self, head: Option<Head>) -> Self {
        Self { head, ..self }
    }

    pub(super) fn has_tag(&self, name: &str) -> bool {
        self.named.contains_key(&format!("{TAGS}{name}"))
    }

    /// Whether objects are named by SHA-256.
    pub(super) fn is_sha256(&self) -> bool {
        let mut objects = self.named.values().map(|target| &target.object);
        objects.next().is_some_and(|it| it.to_string().len() == 64)
    }

    /// The commit that a clone would check out, if it is unambiguous. Only git can resolve short
    /// commits, and names that are both a branch and a tag.
    pub(super) fn commit_of(&self, source: &GitSource) -> Option<CommitId> {
        let Some(reference) = &source.reference else {
            return self.head_commit();
        };
        match (self.commit(BRANCHES, reference), self.commit(TAGS, reference)) {
            (Some(commit), None) | (None, Some(commit)) => Some(commit),
            (None, None) | (Some(_), Some(_)) => None,
        }
    }

    /// The commits that a clone may check out first, each after its `known` one. Without a default branch, the
    /// settings of a client choose one.
    pub(super) fn first_checkouts(&self, known: &Self) -> Vec<(Option<CommitId>, CommitId)> {
        if let Some(head) = self.head_commit() {
            return vec![(known.head_commit(), head)];
        }
        let branches = self.named.keys().filter_map(|name| name.strip_prefix(BRANCHES));
        let commits = |name| Some((known.commit(BRANCHES, name), self.commit(BRANCHES, name)?));
        branches.filter_map(commits).collect()
    }

    /// The commit of a branch, or else of a tag.
    pub(super) fn any_commit(&self) -> Option<CommitId> {
        self.commits_by_name().next().map(|(_, commit)| commit.clone())
    }

    fn head_commit(&self) -> Option<CommitId> {
        match self.head.as_ref()? {
            Head::Branch(name) => self.commit(BRANCHES, name),
            Head::Commit(commit) => Some(commit.clone()),
        }
    }

    fn commit(&self, kind: &str, name: &str) -> Option<CommitId> {
        self.named.get(&format!("{kind}{name}")).map(|target| target.commit().clone())
    }

    /// Whether the branch or tag of `source` exists.
    pub(super) fn names(&self, source: &GitSource) -> bool {
        let name = source.reference.as_deref();
        self.commit_of(source).is_some() || name.is_some_and(|name| self.has_tag(name))
    }

    /// The tags that point elsewhere in `origin`, or whose name is a branch there.
    pub(super) fn moved_tags(&self, origin: &Self) -> Vec<String> {
        let mine = self.named.iter();
        let tags = mine.filter_map(|(name, target)| Some((name.strip_prefix(TAGS)?, name, target)));
        let moved = tags.filter(|(tag, name, target)| match origin.named.get(*name) {
            Some(there) => there.object != target.object,
            None => origin.named.contains_key(&format!("{BRANCHES}{tag}")),
        });
        moved.map(|(tag, _, _)| tag.to_owned()).collect()
    }

    /// The tags that only `origin` has, without `refs/tags/`.
    pub(super) fn new_tags<'o>(&self, origin: &'o Self) -> Vec<&'o str> {
        let tags = origin.named.keys().filter(|name| !self.named.contains_key(*name));
        tags.filter_map(|name| name.strip_prefix(TAGS)).collect()
    }

    /// Whether git cannot have the tag beside the others here, because one name is a directory of the other.
    pub(super) fn blocks_tag(&self, name: &str) -> bool {
        self.blocks(&format!("{TAGS}{name}"))
    }

    /// Like [`Self::blocks_tag`], for a full name.
    fn blocks(&self, name: &str) -> bool {
        let below = format!("{name}/");
        let mut parents = name.match_indices('/').map(|(end, _)| &name[..end]);
        let mut next = self.named.range(below.clone()..);
        parents.any(|parent| self.named.contains_key(parent))
            || next.next().is_some_and(|(next, _)| next.starts_with(&below))
    }

    /// The branches that `origin` has replaced with others, beside which git cannot have them. By their
    /// names in a clone.
    pub(super) fn replaced_branches(&self, origin: &Self) -> Vec<String> {
        let branches =
            self.named.keys().filter_map(|name| Some((name, name.strip_prefix(BRANCHES)?)));
        let replaced = branches.filter(|(name, _)| origin.blocks(name));
        replaced.map(|(_, branch)| format!("{BRANCHES_OF_CLONE}{branch}")).collect()
    }

    /// The branches and tags that `origin` does not have.
    pub(super) fn unknown_to(&self, origin: &Self) -> Self {
        let mut named = self.named.clone();
        named.retain(|name, _| !origin.has(name));
        Self { head: None, named }
    }

    /// The objects of all branches and tags, by their names in a clone.
    pub(super) fn objects_in_clone(&self) -> BTreeMap<String, &CommitId> {
        self.named.iter().map(|(name, target)| (name_in_clone(name), &target.object)).collect()
    }

    /// Adds the `known` branches and tags that are missing.
    pub(super) fn restore(&mut self, known: &Self) {
        for (name, target) in &known.named {
            self.named.entry(name.clone()).or_insert_with(|| target.clone());
        }
    }

    /// Removes new branches with the name of a `known` tag, and new tags with that of a branch: git would
    /// prefer one of the two. Also removes new names that keep a known one or a later version away. Returns
    /// their names.
    pub(super) fn remove_ambiguous(&mut self, known: &Self) -> Vec<String> {
        let is_ambiguous = |name: &String| {
            let other = match (name.strip_prefix(BRANCHES), name.strip_prefix(TAGS)) {
                (Some(branch), _) => format!("{TAGS}{branch}"),
                (None, tag) => format!("{BRANCHES}{}", tag.unwrap_or_default()),
            };
            let is_refused =
                known.named.contains_key(&other) || known.blocks(name) || is_below_version(name);
            is_refused && !known.named.contains_key(name)
        };
        let names: Vec<String> = self.named.keys().filter(|it| is_ambiguous(it)).cloned().collect();
        self.named.retain(|name, _| !names.contains(name));
        names
    }

    /// The branches and tags whose names can be short commit ids: the full name, the id, and their commit.
    pub(super) fn named_like_commits(&self) -> impl Iterator<Item = (&str, &str, &CommitId)> {
        let named = self.named.iter();
        named.filter_map(|(name, it)| Some((&**name, short_id(short_name(name)?)?, it.commit())))
    }

    fn has(&self, name: &str) -> bool {
        self.named.contains_key(name)
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.named.remove(name);
    }

    /// Whether there is a branch or tag with this short name.
    pub(super) fn has_name(&self, name: &str) -> bool {
        self.has_tag(name) || self.has(&format!("{BRANCHES}{name}"))
    }

    /// The short names of the branches and tags that clients may see, with their commits.
    pub(super) fn commits_by_name(&self) -> impl Iterator<Item = (&str, &CommitId)> {
        self.served().filter_map(|(name, target)| Some((short_name(name)?, target.commit())))
    }

    /// The objects of the branches.
    pub(super) fn branches(&self) -> Vec<String> {
        let branches = self.named.iter().filter(|(name, _)| name.starts_with(BRANCHES));
        branches.map(|(_, target)| target.object.to_string()).collect()
    }

    /// The commits that clients get with their history.
    pub(super) fn tips(&self) -> BTreeSet<CommitId> {
        let named = self.served().map(|(_, target)| target.commit().clone());
        named.chain(self.head_commit()).collect()
    }

    /// Adds a tag for each of the commits.
    pub(super) fn with_tags_for(mut self, commits: BTreeSet<CommitId>) -> Self {
        for commit in commits {
            self.add(&kept_tag(&commit), commit);
        }
        self
    }

    /// The `known` branches that lead elsewhere now, by their full names, with the old and the new commit.
    pub(super) fn changed_branches(&self, known: &Self) -> Vec<(String, [String; 2])> {
        let branches = known.named.iter().filter(|(name, _)| name.starts_with(BRANCHES));
        let changed = branches.filter_map(|(name, before)| {
            let after = self.named.get(name).filter(|after| *after != before)?;
            Some((name.clone(), [before.object.to_string(), after.object.to_string()]))
        });
        changed.collect()
    }

    /// Sets a branch or tag to what is `known` of it.
    pub(super) fn keep(&mut self, name: &str, known: &Self) {
        if let Some(target) = known.named.get(name) {
            self.named.insert(name.to_owned(), target.clone());
        }
    }

    /// The branches and tags that clients may see and that are not in `before` like this.
    pub(super) fn changed_since(&self, before: &Self) -> Self {
        let before = before.served().collect::<BTreeMap<_, _>>();
        let changed = self.served().filter(|(name, target)| before.get(name) != Some(target));
        let changed = changed.map(|(name, target)| (name.clone(), target.clone()));
        Self { head: None, named: changed.collect() }
    }

    /// Whether clients see no difference.
    pub(super) fn look_like(&self, other: &Self) -> bool {
        self.served().eq(other.served()) && self.head_text() == other.head_text()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// Adds a later `change`. It counts if git cannot have two names beside each other.
    pub(super) fn apply(&mut self, change: Self) {
        for (name, target) in change.named {
            for (end, _) in name.match_indices('/') {
                self.named.remove(&name[..end]);
            }
            let below = format!("{name}/");
            let blocked = self.named.range(below.clone()..);
            let blocked = blocked.take_while(|(name, _)| name.starts_with(&below));
            for name in blocked.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
                self.named.remove(&name);
            }
            self.named.insert(name, target);
        }
    }

    /// The refspecs for fetching everything that only `origin` has; empty if there is nothing new.
    /// Existing tags keep their commits, and the `refused` ones are left out.
    ///
    /// A single pattern covers all new tags, since git searches all names once per pattern.
    pub(super) fn missing(&self, origin: &Self, refused: &BTreeSet<String>) -> Vec<String> {
        let mut missing = Vec::new();
        let is_new = |name: &str, target: &Target| self.named.get(name) != Some(target);
        let mut branches = origin.named.iter().filter(|it| it.0.starts_with(BRANCHES));
        if branches.any(|(name, target)| is_new(name, target)) {
            missing.push(format!("+{BRANCHES}*:{BRANCHES_OF_CLONE}*"));
        }
        if self.new_tags(origin).into_iter().any(|tag| !refused.contains(tag)) {
            missing.push(format!("{TAGS}*:{TAGS}*"));
            missing.extend(refused.iter().map(|tag| format!("^{TAGS}{tag}")));
        }
        missing
    }

    /// The branches and tags that clients may see.
    fn served(&self) -> impl Iterator<Item = (&String, &Target)> {
        self.named.iter().filter(|(name, _)| !self.is_hidden(name))
    }

    /// The branches and tags that clients do not see.
    pub(super) fn hidden(&self) -> Self {
        let mut named = self.named.clone();
        named.retain(|name, _| self.is_hidden(name));
        Self { head: None, named }
    }

    /// Whether the git of clients could prefer this ref to the tag or commit with the same name, or cannot have it
    /// beside `origin/HEAD`. Clients also try full names such as `refs/tags/ID`, which git looks up below `refs/tags/`.
    /// For `origin/NAME`, it also tries the branch `NAME/HEAD`.
    ///
    /// Any branch can become the default one, because git guesses that if `HEAD` names none. In a clone, it then takes
    /// the names `heads/NAME`, `HEAD`, `origin` and `remotes/origin/HEAD`, and its own name comes before all others,
    /// such as `origin/BRANCH` and `tags/TAG`.
    fn is_hidden(&self, name: &str) -> bool {
        let misleads = |name: &str| {
            pinned_commit(name).is_some()
                || name.rsplit('/').next() == Some("HEAD")
                || ["refs/", "heads/"].iter().any(|it| name.starts_with(it))
        };
        match name.strip_prefix(BRANCHES) {
            Some(branch) => {
                let first = branch.split('/').next().unwrap_or_default();
                let is_path = branch.contains('/') && ["HEAD", "tags", "remotes"].contains(&first);
                self.has_tag(branch) || misleads(branch) || is_path || first == "origin"
            }
            None => name.strip_prefix(TAGS).is_some_and(misleads),
        }
    }

    /// The content of the file `HEAD`. If clients do not see the default branch, it names the commit.
    pub(super) fn head_text(&self) -> String {
        match (&self.head, self.head_commit()) {
            (Some(Head::Branch(name)), _) if !self.is_hidden(&format!("{BRANCHES}{name}")) => {
                format!("ref: {BRANCHES}{name}\n")
            }
            (_, Some(commit)) => format!("{commit}\n"),
            (_, None) => format!("ref: {BRANCHES}main\n"),
        }
    }

    /// The content of the file `info/refs`, which web servers provide.
    pub(super) fn list(&self) -> String {
        let lines = self.served().map(|(name, target)| {
            let peeled = target.peeled.as_ref();
            let peeled = peeled.map(|commit| format!("{commit}\t{name}{PEELED}\n"));
            format!("{}\t{name}\n{}", target.object, peeled.unwrap_or_default())
        });
        lines.collect()
    }

    /// The content of the file `packed-refs`, which git reads.
    pub(super) fn packed(&self) -> String {
        packed(self.served(), str::to_owned)
    }

    /// Like [`Refs::packed`], but with the names that a clone uses.
    pub(super) fn packed_for_clone(&self) -> String {
        packed(self.named.iter(), name_in_clone)
    }
}

/// The short id that git may read in a name: all of it, or the end of `NAME-gID`. `~1` or the like may follow.
pub(super) fn short_id(name: &str) -> Option<&str> {
    const SHORTEST: usize = 4;
    let id = name.split(['~', '^']).next()?.rsplit("-g").next()?;
    (id.len() >= SHORTEST && id.bytes().all(|it| it.is_ascii_hexdigit())).then_some(id)
}

fn kept_tag(commit: &CommitId) -> String {
    format!("{TAGS}{KEPT}{commit}")
}

fn short_name(name: &str) -> Option<&str> {
    name.strip_prefix(BRANCHES).or(name.strip_prefix(TAGS))
}

fn name_in_clone(name: &str) -> String {
    match name.strip_prefix(BRANCHES) {
        Some(branch) => format!("{BRANCHES_OF_CLONE}{branch}"),
        None => name.to_owned(),
    }
}

/// The content of `packed-refs` with these refs, under new names.
fn packed<'r>(
    refs: impl Iterator<Item = (&'r String, &'r Target)>,
    name_of: impl Fn(&str) -> String,
) -> String {
    let named = refs.map(|(name, target)| {
        let peeled = target.peeled.as_ref();
        let peeled = peeled.map(|commit| format!("^{commit}\n"));
        let name = name_of(name);
        let line = format!("{} {name}\n{}", target.object, peeled.unwrap_or_default());
        (name, line)
    });
    let sorted: BTreeMap<String, String> = named.collect();
    let lines = sorted.into_values().collect::<String>();
    format!("# pack-refs with: peeled fully-peeled sorted \n{lines}")
}

/// Parses the file `HEAD`.
pub(super) fn head_of(text: &str) -> Option<Head> {
    let text = text.trim_ascii_end();
    match text.strip_prefix("ref: ") {
        Some(name) => branch_of(name),
        None => text.parse().ok().map(Head::Commit),
    }
}

fn branch_of(name: &str) -> Option<Head> {
    let branch = name.strip_prefix(BRANCHES).filter(|_| is_name(name))?;
    Some(Head::Branch(branch.to_owned()))
}

/// Whether a tag is below the name of a version, as in `v1.2.0/x`. Git could then never have that version.
fn is_below_version(name: &str) -> bool {
    let is_version =
        |part: &str| part.split('.').count() > 2 && part.parse::<ModuleVersion>().is_ok();
    let parents = name.strip_prefix(TAGS).and_then(|tag| tag.rsplit_once('/'));
    parents.is_some_and(|(parents, _)| parents.split('/').any(is_version))
}

/// Whether git accepts the name (`git check-ref-format`).
fn is_name(name: &str) -> bool {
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
    fn refs_lead_to_the_commit_of_their_exact_name() {
        for (query, answer, expected) in [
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
            let commit = refs(&answer).commit_of(&source);
            let commit = commit.map(|commit| commit.to_string());
            assert_eq!(commit.as_deref(), expected, "{query} {answer:?}");
        }
    }

    #[test]
    fn what_is_written_is_read_again() {
        let all = refs(&[
            ("ref:", "refs/heads/main\tHEAD"),
            (ONE, "HEAD"),
            (ONE, "refs/heads/main"),
            (TWO, "refs/tags/v1"),
            (ONE, "refs/tags/v1^{}"),
            (ONE, "refs/pull/1/head"),
        ]);
        let read = Refs::parse(&all.list()).with_head(head_of(&all.head_text()));
        assert_eq!(read, all);
        assert_eq!(Refs::parse(&all.packed()).named, all.named);
        assert_eq!(all.head, Some(Head::Branch("main".to_owned())));
        let expected = format!(
            "# pack-refs with: peeled fully-peeled sorted \n{ONE} refs/heads/main\n{TWO} refs/tags/v1\n^{ONE}\n"
        );
        assert_eq!(all.packed(), expected);
        let shown = format!(
            "{ONE} refs/heads/main\n{ONE} refs/remotes/origin/HEAD\n{ONE} refs/remotes/origin/main\n{TWO} refs/tags/v1\n{ONE} refs/tags/v1^{{}}\n"
        );
        assert_eq!(Refs::of_clone(&shown, all.head.clone()), all);
    }

    #[test]
    fn branch_never_takes_the_place_of_a_tag() {
        let all =
            refs(&[("ref:", "refs/heads/v1\tHEAD"), (ONE, "refs/tags/v1"), (TWO, "refs/heads/v1")]);
        assert_eq!(all.head_text(), format!("{TWO}\n"));
        assert_eq!(all.list(), format!("{ONE}\trefs/tags/v1\n"));
        assert!(!all.packed().contains("refs/heads/"));
    }

    #[test]
    fn without_a_default_branch_a_clone_may_check_out_any() {
        let with_head =
            |head| refs(&[("ref:", head), (ONE, "refs/heads/a"), (TWO, "refs/heads/b")]);
        for (head, count) in [("refs/heads/a\tHEAD", 1), ("refs/heads/missing\tHEAD", 2)] {
            assert_eq!(with_head(head).first_checkouts(&Refs::default()).len(), count);
        }
    }

    #[test]
    fn branch_that_breaks_every_clone_is_not_served() {
        assert_eq!(refs(&[(ONE, "refs/heads/HEAD/x")]).list(), "");
    }

    #[test]
    fn no_name_takes_the_place_of_a_commit() {
        let ids = ["a".repeat(40), "A".repeat(40), "a".repeat(64), format!("v1-0-g{ONE}")];
        for id in ids.into_iter().chain([TAGS, BRANCHES_OF_CLONE].map(|it| format!("{it}1234567")))
        {
            let (branch, tag) = (format!("{BRANCHES}{id}"), format!("{TAGS}{id}"));
            let of_head = refs(&[("ref:", &format!("{branch}\tHEAD")), (TWO, &branch)]);
            assert_eq!(of_head.head_text(), format!("{TWO}\n"));
            let others = refs(&[(TWO, &tag), (TWO, &format!("{branch}/HEAD"))]);
            assert_eq!(of_head.list() + &others.list(), "");
        }
    }

    #[test]
    fn only_what_is_new_is_asked_for_and_tags_that_moved_stay() {
        let mine = refs(&[(ONE, "refs/heads/main"), (ONE, "refs/tags/v1")]);
        let origin =
            refs(&[(ONE, "refs/heads/main"), (TWO, "refs/tags/v1"), (TWO, "refs/tags/v2")]);
        assert_eq!(mine.moved_tags(&origin), ["v1"]);
        let moved = BTreeSet::from(["v1".to_owned()]);
        let asked = ["refs/tags/*:refs/tags/*", "^refs/tags/v1"];
        assert_eq!(mine.missing(&origin, &moved), asked);
        assert_eq!(mine.missing(&mine, &BTreeSet::new()), [""; 0]);
        let moved = refs(&[(TWO, "refs/heads/main")]);
        let branches = "+refs/heads/*:refs/remotes/origin/*";
        assert_eq!(mine.missing(&moved, &BTreeSet::new()), [branches]);
    }

    #[test]
    fn names_that_git_cannot_have_beside_known_ones_are_refused() {
        let known = refs(&[(ONE, "refs/heads/dev"), (ONE, "refs/tags/net/v1.0.0")]);
        for (name, is_refused) in [
            ("refs/tags/net", true),
            ("refs/tags/net/v1.0.0/x", true),
            ("refs/tags/net/v1.1.0/x", true),
            ("refs/heads/dev/x", true),
            ("refs/tags/dev", true),
            ("refs/tags/net/v1.1.0", false),
            ("refs/tags/net-v1", false),
            ("refs/tags/v1/x", false),
            ("refs/heads/net/v1.1.0", false),
        ] {
            let mut new = refs(&[(TWO, name)]);
            assert_eq!(!new.remove_ambiguous(&known).is_empty(), is_refused, "{name}");
        }
        let origin = refs(&[(TWO, "refs/heads/dev/x"), (TWO, "refs/heads/main")]);
        assert_eq!(known.replaced_branches(&origin), ["refs/remotes/origin/dev"]);
    }

    #[test]
    fn names_that_git_does_not_accept_are_left_out() {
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
            assert!(refs(&[(ONE, name)]).named.is_empty(), "{name:?}");
        }
    }

    #[test]
    fn nothing_else_has_the_name_for_a_kept_commit() {
        let kept = Refs::default().with_tags_for(BTreeSet::from([ONE.parse().unwrap()]));
        let tag = format!("refs/tags/provender-kept-{ONE}");
        assert_eq!(kept, refs(&[(ONE, &tag)]));
        let (below, branch) = (format!("{tag}/x"), tag.replace(TAGS, BRANCHES));
        assert!(refs(&[(TWO, &tag), (ONE, &below), (ONE, &branch)]).is_empty());
    }

    #[test]
    fn changes_lead_from_an_old_list_to_the_latest() {
        let first = refs(&[(ONE, "refs/heads/main"), (ONE, "refs/heads/a"), (ONE, "refs/tags/v1")]);
        let second =
            refs(&[(TWO, "refs/heads/main"), (ONE, "refs/heads/a"), (ONE, "refs/tags/v1")]);
        let third =
            refs(&[(TWO, "refs/heads/main"), (TWO, "refs/heads/a/b"), (ONE, "refs/tags/v1")]);
        let states = [Refs::default(), first, second, third.clone()];
        let changes = states.windows(2).map(|pair| pair[1].changed_since(&pair[0]));
        let changes: Vec<_> = changes.map(|change| Refs::parse(&change.list())).collect();
        assert_eq!(changes[1], refs(&[(TWO, "refs/heads/main")]));
        for old in &states {
            let mut state = old.clone();
            for change in &changes {
                state.apply(change.clone());
            }
            assert_eq!(state, third);
        }
        assert!(third.changed_since(&third).is_empty());
    }
}
