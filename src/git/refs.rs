//! The branches and tags of a repository: as listed by `git ls-remote`, `git show-ref` and the
//! files for web servers, and as written to a mirror.
//!
//! The lists come from servers and mirrors. Names that git would not accept are skipped, so that
//! only valid names end up in files and arguments.

use std::collections::{BTreeMap, BTreeSet};

use crate::git::source::{GitSource, parse_pinned_commit};
use crate::hash::CommitId;
use crate::version::ModuleVersion;

/// Other names of the default branch in a clone.
pub(crate) const DEFAULT_BRANCH_ALIASES: [&str; 2] = ["origin", "origin/HEAD"];

const BRANCH_PREFIX: &str = "refs/heads/";
const TAG_PREFIX: &str = "refs/tags/";
/// Where a clone keeps the branches of its origin.
const REMOTE_BRANCH_PREFIX: &str = "refs/remotes/origin/";
/// A mirror adds a tag with this prefix and its id for a commit that would otherwise have no name.
const KEPT_TAG_PREFIX: &str = "provender-kept-";
/// The suffix of a tag's name on the line with the tag's target.
const PEELED_SUFFIX: &str = "^{}";

/// The target of `HEAD`: the default branch, or a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Head {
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
pub(crate) struct Refs {
    pub(crate) head: Option<Head>,
    by_name: BTreeMap<String, RefTarget>,
}

impl Refs {
    /// Parses lines that consist of an object, a space or tab, and a name. The target of a tag has
    /// its own line: with `^{}` after the name or, in `packed-refs`, with just a `^` before the
    /// object.
    pub(crate) fn parse(text: &str) -> Self {
        let mut refs = Self::default();
        let mut last = "";
        for line in text.lines() {
            if let Some(Ok(peeled)) = line.strip_prefix('^').map(str::parse) {
                refs.add(&format!("{last}{PEELED_SUFFIX}"), peeled);
            }
            let Some((object, name)) = line.split_once(['\t', ' ']) else {
                continue;
            };
            last = name;
            if let Some(branch) = name.strip_suffix("\tHEAD").filter(|_| object == "ref:") {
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
        } else if let Some(short) = short_name(name).filter(|_| is_valid_ref_name(name))
            && (!short.starts_with(KEPT_TAG_PREFIX) || name == kept_tag(&object))
        {
            let peeled = None;
            self.by_name.insert(name.to_owned(), RefTarget { object, peeled });
        }
    }

    /// Parses the output of `git show-ref` in a clone.
    pub(crate) fn parse_show_ref(text: &str, head: Option<Head>) -> Self {
        let lines = text.lines().filter_map(|line| {
            let (object, name) = line.split_once(' ')?;
            match name.strip_prefix(REMOTE_BRANCH_PREFIX) {
                Some("HEAD") => None,
                Some(branch) => Some(format!("{object} {BRANCH_PREFIX}{branch}\n")),
                None => name.starts_with(TAG_PREFIX).then(|| format!("{line}\n")),
            }
        });
        Self::parse(&lines.collect::<String>()).with_head(head)
    }

    /// Replaces the default branch.
    pub(crate) fn with_head(self, head: Option<Head>) -> Self {
        Self { head, ..self }
    }

    pub(crate) fn has_tag(&self, name: &str) -> bool {
        self.by_name.contains_key(&format!("{TAG_PREFIX}{name}"))
    }

    /// Whether objects are named by SHA-256.
    pub(crate) fn is_sha256(&self) -> bool {
        let mut objects = self.by_name.values().map(|target| &target.object);
        objects.next().is_some_and(|it| it.to_string().len() == 64)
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

    /// The commits that a clone may check out first, each paired with its predecessor in `known`.
    /// Without a default branch, a client's settings can choose any branch.
    pub(crate) fn initial_checkouts(&self, known: &Self) -> Vec<(Option<CommitId>, CommitId)> {
        if let Some(head) = self.head_commit() {
            return vec![(known.head_commit(), head)];
        }
        let branches = self.by_name.keys().filter_map(|name| name.strip_prefix(BRANCH_PREFIX));
        let commits =
            |name| Some((known.commit(BRANCH_PREFIX, name), self.commit(BRANCH_PREFIX, name)?));
        branches.filter_map(commits).collect()
    }

    /// The commit of a branch, or else of a tag.
    pub(crate) fn any_commit(&self) -> Option<CommitId> {
        self.commits_by_name().next().map(|(_, commit)| commit.clone())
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

    /// Whether the branch or tag of `source` exists.
    pub(crate) fn has_ref_for(&self, source: &GitSource) -> bool {
        let name = source.reference.as_deref();
        self.resolve(source).is_some() || name.is_some_and(|name| self.has_tag(name))
    }

    /// The tags that point elsewhere in `origin`, or whose name is a branch there.
    pub(crate) fn moved_tags(&self, origin: &Self) -> Vec<String> {
        let local = self.by_name.iter();
        let tags =
            local.filter_map(|(name, target)| Some((name.strip_prefix(TAG_PREFIX)?, name, target)));
        let moved = tags.filter(|(tag, name, target)| match origin.by_name.get(*name) {
            Some(origin_target) => origin_target.object != target.object,
            None => origin.by_name.contains_key(&format!("{BRANCH_PREFIX}{tag}")),
        });
        moved.map(|(tag, _, _)| tag.to_owned()).collect()
    }

    /// The tags that only `origin` has, without `refs/tags/`.
    pub(crate) fn new_tags<'o>(&self, origin: &'o Self) -> Vec<&'o str> {
        let tags = origin.by_name.keys().filter(|name| !self.by_name.contains_key(*name));
        tags.filter_map(|name| name.strip_prefix(TAG_PREFIX)).collect()
    }

    /// Whether the tag cannot coexist with these refs, because one name is a directory of another.
    pub(crate) fn conflicts_with_tag(&self, name: &str) -> bool {
        self.conflicts_with(&format!("{TAG_PREFIX}{name}"))
    }

    /// Like [`Self::conflicts_with_tag`], for a full name.
    fn conflicts_with(&self, name: &str) -> bool {
        let prefix = format!("{name}/");
        let mut parents = name.match_indices('/').map(|(end, _)| &name[..end]);
        let mut next = self.by_name.range(prefix.clone()..);
        parents.any(|parent| self.by_name.contains_key(parent))
            || next.next().is_some_and(|(next, _)| next.starts_with(&prefix))
    }

    /// The branches that cannot coexist with the refs of `origin`, by their names in a clone.
    pub(crate) fn replaced_branches(&self, origin: &Self) -> Vec<String> {
        let branches =
            self.by_name.keys().filter_map(|name| Some((name, name.strip_prefix(BRANCH_PREFIX)?)));
        let replaced = branches.filter(|(name, _)| origin.conflicts_with(name));
        replaced.map(|(_, branch)| format!("{REMOTE_BRANCH_PREFIX}{branch}")).collect()
    }

    /// The branches and tags that `origin` does not have.
    pub(crate) fn missing_from(&self, origin: &Self) -> Self {
        let mut refs = self.by_name.clone();
        refs.retain(|name, _| !origin.contains(name));
        Self { head: None, by_name: refs }
    }

    /// The objects of all branches and tags, by their names in a clone.
    pub(crate) fn objects_in_clone(&self) -> BTreeMap<String, &CommitId> {
        self.by_name.iter().map(|(name, target)| (name_in_clone(name), &target.object)).collect()
    }

    /// Adds the `known` branches and tags that are missing.
    pub(crate) fn add_missing(&mut self, known: &Self) {
        for (name, target) in &known.by_name {
            self.by_name.entry(name.clone()).or_insert_with(|| target.clone());
        }
    }

    /// Removes new branches with the name of a `known` tag, and new tags with that of a branch: git
    /// would prefer one of the two. Also removes new names that would block a known ref or a later
    /// version. Returns their names.
    pub(crate) fn remove_ambiguous(&mut self, known: &Self) -> Vec<String> {
        let is_ambiguous = |name: &String| {
            let other = match (name.strip_prefix(BRANCH_PREFIX), name.strip_prefix(TAG_PREFIX)) {
                (Some(branch), _) => format!("{TAG_PREFIX}{branch}"),
                (None, tag) => format!("{BRANCH_PREFIX}{}", tag.unwrap_or_default()),
            };
            let is_refused = known.by_name.contains_key(&other)
                || known.conflicts_with(name)
                || is_below_version(name);
            is_refused && !known.by_name.contains_key(name)
        };
        let names: Vec<String> =
            self.by_name.keys().filter(|it| is_ambiguous(it)).cloned().collect();
        self.by_name.retain(|name, _| !names.contains(name));
        names
    }

    /// The branches and tags whose names can be short commit ids: the full name, the id, and their
    /// commit.
    pub(crate) fn hex_like_refs(&self) -> impl Iterator<Item = (&str, &str, &CommitId)> {
        let refs = self.by_name.iter();
        refs.filter_map(|(name, it)| Some((&**name, short_id(short_name(name)?)?, it.commit())))
    }

    fn contains(&self, name: &str) -> bool {
        self.by_name.contains_key(name)
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.by_name.remove(name);
    }

    /// Whether there is a branch or tag with this short name.
    pub(crate) fn has_short_name(&self, name: &str) -> bool {
        self.has_tag(name) || self.contains(&format!("{BRANCH_PREFIX}{name}"))
    }

    /// The short names of the branches and tags that clients may see, with their commits.
    pub(crate) fn commits_by_name(&self) -> impl Iterator<Item = (&str, &CommitId)> {
        self.visible().filter_map(|(name, target)| Some((short_name(name)?, target.commit())))
    }

    /// The objects of the branches.
    pub(crate) fn branch_objects(&self) -> Vec<String> {
        let branches = self.by_name.iter().filter(|(name, _)| name.starts_with(BRANCH_PREFIX));
        branches.map(|(_, target)| target.object.to_string()).collect()
    }

    /// The commits that clients get with their history.
    pub(crate) fn tips(&self) -> BTreeSet<CommitId> {
        let refs = self.visible().map(|(_, target)| target.commit().clone());
        refs.chain(self.head_commit()).collect()
    }

    /// Adds a tag for each of the commits.
    pub(crate) fn with_tags_for(mut self, commits: BTreeSet<CommitId>) -> Self {
        for commit in commits {
            self.add(&kept_tag(&commit), commit);
        }
        self
    }

    /// The `known` branches that lead elsewhere now, by their full names, with the old and the new
    /// commit.
    pub(crate) fn changed_branches(&self, known: &Self) -> Vec<(String, [String; 2])> {
        let branches = known.by_name.iter().filter(|(name, _)| name.starts_with(BRANCH_PREFIX));
        let changed = branches.filter_map(|(name, before)| {
            let after = self.by_name.get(name).filter(|after| *after != before)?;
            Some((name.clone(), [before.object.to_string(), after.object.to_string()]))
        });
        changed.collect()
    }

    /// Resets a branch or tag to its target in `known`.
    pub(crate) fn reset_to(&mut self, name: &str, known: &Self) {
        if let Some(target) = known.by_name.get(name) {
            self.by_name.insert(name.to_owned(), target.clone());
        }
    }

    /// The visible branches and tags that are new or have moved since `before`.
    pub(crate) fn changed_since(&self, before: &Self) -> Self {
        let before = before.visible().collect::<BTreeMap<_, _>>();
        let changed = self.visible().filter(|(name, target)| before.get(name) != Some(target));
        let changed = changed.map(|(name, target)| (name.clone(), target.clone()));
        Self { head: None, by_name: changed.collect() }
    }

    /// Whether clients see no difference.
    pub(crate) fn serves_same_as(&self, other: &Self) -> bool {
        self.visible().eq(other.visible()) && self.render_head() == other.render_head()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    /// Adds the refs of a later `change`, and removes those that cannot coexist with them.
    pub(crate) fn apply(&mut self, change: Self) {
        for (name, target) in change.by_name {
            for (end, _) in name.match_indices('/') {
                self.by_name.remove(&name[..end]);
            }
            let prefix = format!("{name}/");
            let conflicting = self.by_name.range(prefix.clone()..);
            let conflicting = conflicting.take_while(|(name, _)| name.starts_with(&prefix));
            for name in conflicting.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
                self.by_name.remove(&name);
            }
            self.by_name.insert(name, target);
        }
    }

    /// The refspecs for fetching everything that only `origin` has; empty if there is nothing new.
    /// Existing tags keep their commits, and the `refused` ones are left out.
    ///
    /// A single pattern covers all new tags, since git searches all names once per pattern.
    pub(crate) fn missing_refspecs(
        &self,
        origin: &Self,
        refused: &BTreeSet<String>,
    ) -> Vec<String> {
        let mut refspecs = Vec::new();
        let is_new = |name: &str, target: &RefTarget| self.by_name.get(name) != Some(target);
        let mut branches = origin.by_name.iter().filter(|it| it.0.starts_with(BRANCH_PREFIX));
        if branches.any(|(name, target)| is_new(name, target)) {
            refspecs.push(format!("+{BRANCH_PREFIX}*:{REMOTE_BRANCH_PREFIX}*"));
        }
        if self.new_tags(origin).into_iter().any(|tag| !refused.contains(tag)) {
            refspecs.push(format!("{TAG_PREFIX}*:{TAG_PREFIX}*"));
            refspecs.extend(refused.iter().map(|tag| format!("^{TAG_PREFIX}{tag}")));
        }
        refspecs
    }

    /// The branches and tags that clients may see.
    fn visible(&self) -> impl Iterator<Item = (&String, &RefTarget)> {
        self.by_name.iter().filter(|(name, _)| !self.is_hidden(name))
    }

    /// The branches and tags that clients do not see.
    pub(crate) fn hidden(&self) -> Self {
        let mut refs = self.by_name.clone();
        refs.retain(|name, _| self.is_hidden(name));
        Self { head: None, by_name: refs }
    }

    /// Whether the git of clients could prefer this ref to the tag or commit with the same name, or
    /// cannot have it beside `origin/HEAD`. Clients also try full names such as `refs/tags/ID`,
    /// which git looks up below `refs/tags/`. For `origin/NAME`, it also tries the branch
    /// `NAME/HEAD`.
    ///
    /// Any branch can become the default one, because git guesses that if `HEAD` names none. In a
    /// clone, it then takes the names `heads/NAME`, `HEAD`, `origin` and `remotes/origin/HEAD`, and
    /// its own name comes before all others, such as `origin/BRANCH` and `tags/TAG`.
    fn is_hidden(&self, name: &str) -> bool {
        let is_misleading = |name: &str| {
            parse_pinned_commit(name).is_some()
                || name.rsplit('/').next() == Some("HEAD")
                || ["refs/", "heads/"].iter().any(|it| name.starts_with(it))
        };
        match name.strip_prefix(BRANCH_PREFIX) {
            Some(branch) => {
                let first = branch.split('/').next().unwrap_or_default();
                let is_path = branch.contains('/') && ["HEAD", "tags", "remotes"].contains(&first);
                self.has_tag(branch) || is_misleading(branch) || is_path || first == "origin"
            }
            None => name.strip_prefix(TAG_PREFIX).is_some_and(is_misleading),
        }
    }

    /// The content of the file `HEAD`. If clients do not see the default branch, it names the
    /// commit.
    pub(crate) fn render_head(&self) -> String {
        match (&self.head, self.head_commit()) {
            (Some(Head::Branch(name)), _) if !self.is_hidden(&format!("{BRANCH_PREFIX}{name}")) => {
                format!("ref: {BRANCH_PREFIX}{name}\n")
            }
            (_, Some(commit)) => format!("{commit}\n"),
            (_, None) => format!("ref: {BRANCH_PREFIX}main\n"),
        }
    }

    /// The content of the file `info/refs`, which web servers provide.
    pub(crate) fn render_info_refs(&self) -> String {
        let lines = self.visible().map(|(name, target)| {
            let peeled = target.peeled.as_ref();
            let peeled = peeled.map(|commit| format!("{commit}\t{name}{PEELED_SUFFIX}\n"));
            format!("{}\t{name}\n{}", target.object, peeled.unwrap_or_default())
        });
        lines.collect()
    }

    /// The content of the file `packed-refs`, which git reads.
    pub(crate) fn render_packed_refs(&self) -> String {
        format_packed_refs(self.visible(), str::to_owned)
    }

    /// Like [`Refs::render_packed_refs`], but with the names that a clone uses.
    pub(crate) fn render_clone_packed_refs(&self) -> String {
        format_packed_refs(self.by_name.iter(), name_in_clone)
    }
}

/// The short id that git may read in a name: all of it, or the end of `NAME-gID`. `~1` or the like
/// may follow.
pub(crate) fn short_id(name: &str) -> Option<&str> {
    const MIN_LEN: usize = 4;
    let id = name.split(['~', '^']).next()?.rsplit("-g").next()?;
    (id.len() >= MIN_LEN && id.bytes().all(|it| it.is_ascii_hexdigit())).then_some(id)
}

fn kept_tag(commit: &CommitId) -> String {
    format!("{TAG_PREFIX}{KEPT_TAG_PREFIX}{commit}")
}

fn short_name(name: &str) -> Option<&str> {
    name.strip_prefix(BRANCH_PREFIX).or(name.strip_prefix(TAG_PREFIX))
}

fn name_in_clone(name: &str) -> String {
    match name.strip_prefix(BRANCH_PREFIX) {
        Some(branch) => format!("{REMOTE_BRANCH_PREFIX}{branch}"),
        None => name.to_owned(),
    }
}

/// The content of `packed-refs` with these refs, under new names.
fn format_packed_refs<'r>(
    refs: impl Iterator<Item = (&'r String, &'r RefTarget)>,
    rename: impl Fn(&str) -> String,
) -> String {
    let refs = refs.map(|(name, target)| {
        let peeled = target.peeled.as_ref();
        let peeled = peeled.map(|commit| format!("^{commit}\n"));
        let name = rename(name);
        let line = format!("{} {name}\n{}", target.object, peeled.unwrap_or_default());
        (name, line)
    });
    let sorted: BTreeMap<String, String> = refs.collect();
    let lines = sorted.into_values().collect::<String>();
    format!("# pack-refs with: peeled fully-peeled sorted \n{lines}")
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
    let branch = name.strip_prefix(BRANCH_PREFIX).filter(|_| is_valid_ref_name(name))?;
    Some(Head::Branch(branch.to_owned()))
}

/// Whether a tag is below the name of a version, as in `v1.2.0/x`. Git could then never have that
/// version.
fn is_below_version(name: &str) -> bool {
    let is_version =
        |part: &str| part.split('.').count() > 2 && part.parse::<ModuleVersion>().is_ok();
    let parents = name.strip_prefix(TAG_PREFIX).and_then(|tag| tag.rsplit_once('/'));
    parents.is_some_and(|(parents, _)| parents.split('/').any(is_version))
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
    fn refs_round_trip() {
        let all = refs(&[
            ("ref:", "refs/heads/main\tHEAD"),
            (ONE, "HEAD"),
            (ONE, "refs/heads/main"),
            (TWO, "refs/tags/v1"),
            (ONE, "refs/tags/v1^{}"),
            (ONE, "refs/pull/1/head"),
        ]);
        let read = Refs::parse(&all.render_info_refs()).with_head(parse_head(&all.render_head()));
        assert_eq!(read, all);
        assert_eq!(Refs::parse(&all.render_packed_refs()).by_name, all.by_name);
        assert_eq!(all.head, Some(Head::Branch("main".to_owned())));
        let expected = format!(
            "# pack-refs with: peeled fully-peeled sorted \n{ONE} refs/heads/main\n{TWO} refs/tags/v1\n^{ONE}\n"
        );
        assert_eq!(all.render_packed_refs(), expected);
        let show_ref = format!(
            "{ONE} refs/heads/main\n{ONE} refs/remotes/origin/HEAD\n{ONE} refs/remotes/origin/main\n{TWO} refs/tags/v1\n{ONE} refs/tags/v1^{{}}\n"
        );
        assert_eq!(Refs::parse_show_ref(&show_ref, all.head.clone()), all);
    }

    #[test]
    fn branch_never_shadows_a_tag() {
        let all =
            refs(&[("ref:", "refs/heads/v1\tHEAD"), (ONE, "refs/tags/v1"), (TWO, "refs/heads/v1")]);
        assert_eq!(all.render_head(), format!("{TWO}\n"));
        assert_eq!(all.render_info_refs(), format!("{ONE}\trefs/tags/v1\n"));
        assert!(!all.render_packed_refs().contains("refs/heads/"));
    }

    #[test]
    fn without_a_default_branch_a_clone_may_check_out_any() {
        let with_head =
            |head| refs(&[("ref:", head), (ONE, "refs/heads/a"), (TWO, "refs/heads/b")]);
        for (head, count) in [("refs/heads/a\tHEAD", 1), ("refs/heads/missing\tHEAD", 2)] {
            assert_eq!(with_head(head).initial_checkouts(&Refs::default()).len(), count);
        }
    }

    #[test]
    fn branch_that_breaks_every_clone_is_not_served() {
        assert_eq!(refs(&[(ONE, "refs/heads/HEAD/x")]).render_info_refs(), "");
    }

    #[test]
    fn no_ref_shadows_a_commit() {
        let ids = ["a".repeat(40), "A".repeat(40), "a".repeat(64), format!("v1-0-g{ONE}")];
        for id in ids
            .into_iter()
            .chain([TAG_PREFIX, REMOTE_BRANCH_PREFIX].map(|it| format!("{it}1234567")))
        {
            let (branch, tag) = (format!("{BRANCH_PREFIX}{id}"), format!("{TAG_PREFIX}{id}"));
            let with_head = refs(&[("ref:", &format!("{branch}\tHEAD")), (TWO, &branch)]);
            assert_eq!(with_head.render_head(), format!("{TWO}\n"));
            let others = refs(&[(TWO, &tag), (TWO, &format!("{branch}/HEAD"))]);
            assert_eq!(with_head.render_info_refs() + &others.render_info_refs(), "");
        }
    }

    #[test]
    fn only_new_refs_are_fetched_and_moved_tags_stay() {
        let local = refs(&[(ONE, "refs/heads/main"), (ONE, "refs/tags/v1")]);
        let origin =
            refs(&[(ONE, "refs/heads/main"), (TWO, "refs/tags/v1"), (TWO, "refs/tags/v2")]);
        assert_eq!(local.moved_tags(&origin), ["v1"]);
        let moved = BTreeSet::from(["v1".to_owned()]);
        let refspecs = ["refs/tags/*:refs/tags/*", "^refs/tags/v1"];
        assert_eq!(local.missing_refspecs(&origin, &moved), refspecs);
        assert_eq!(local.missing_refspecs(&local, &BTreeSet::new()), [""; 0]);
        let moved = refs(&[(TWO, "refs/heads/main")]);
        let branches = "+refs/heads/*:refs/remotes/origin/*";
        assert_eq!(local.missing_refspecs(&moved, &BTreeSet::new()), [branches]);
    }

    #[test]
    fn refs_that_conflict_with_known_ones_are_rejected() {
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
            assert!(refs(&[(ONE, name)]).by_name.is_empty(), "{name:?}");
        }
    }

    #[test]
    fn kept_tag_prefix_is_reserved() {
        let kept = Refs::default().with_tags_for(BTreeSet::from([ONE.parse().unwrap()]));
        let tag = format!("refs/tags/provender-kept-{ONE}");
        assert_eq!(kept, refs(&[(ONE, &tag)]));
        let (prefix, branch) = (format!("{tag}/x"), tag.replace(TAG_PREFIX, BRANCH_PREFIX));
        assert!(refs(&[(TWO, &tag), (ONE, &prefix), (ONE, &branch)]).is_empty());
    }

    #[test]
    fn applying_changes_to_any_old_state_gives_the_latest() {
        let first = refs(&[(ONE, "refs/heads/main"), (ONE, "refs/heads/a"), (ONE, "refs/tags/v1")]);
        let second =
            refs(&[(TWO, "refs/heads/main"), (ONE, "refs/heads/a"), (ONE, "refs/tags/v1")]);
        let third =
            refs(&[(TWO, "refs/heads/main"), (TWO, "refs/heads/a/b"), (ONE, "refs/tags/v1")]);
        let states = [Refs::default(), first, second, third.clone()];
        let changes = states.windows(2).map(|pair| pair[1].changed_since(&pair[0]));
        let changes: Vec<_> =
            changes.map(|change| Refs::parse(&change.render_info_refs())).collect();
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
