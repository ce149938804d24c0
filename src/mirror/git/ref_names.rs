//! What git takes a name for, in a repository that others can add to.
//!
//! `git checkout NAME` tries a tag, a path below `refs/`, a short id, a branch and a file, in this order. So
//! an attacker can change what a `ref` means without changing anything that it names. Attacks and answers:
//! - *A new tag with the name of a short id or of `origin/BRANCH`*: it is left out.
//! - *A new name or commit that git prefers to a known branch or tag*: the update is refused.
//! - *A second commit with the same short id, and a branch or file with that name*: the branch is left out,
//!   and the file is refused.
//! - *A name that some versions of the tools take for another commit than this program*: the source is refused.
//! - *A `ref` that a mirror does not serve, so that another name can take its place*: the source is refused.
//! - *A commit that loses its last name, so that clients get another one for its short id*: it gets a tag.
//! - *Such names and commits in the mirror itself*: `--check` reports those that the origin does not have.

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostic::ExitCode;
use crate::git::{
    CommandKind, DEFAULT_BRANCH_ALIASES, GitError, GitInput, GitRepository, GitSource, Refs,
    short_id,
};
use crate::hash::CommitId;

/// Branches and tags whose names git takes for another commit than their own, with that commit. It prefers the
/// tag `v1` to the tag `tags/v1`, and a commit `2024…` to the branches `2024` and `fix-g2024`.
pub(crate) type ShadowedRefs = BTreeMap<String, CommitId>;

fn shadowed_ref_error(name: &str) -> GitError {
    rejected_ref_error(format!(
        "git would take a new branch, tag, commit or file in place of `{name}`"
    ))
}

fn ambiguous(name: &str) -> GitError {
    let error = format!("`{name}` has more than one meaning in the repository");
    let hint =
        "use another `ref`, or rename the branch or tag that has this name or the id of its commit";
    ExitCode::Verification.error(error).hint(hint).into()
}

pub(crate) fn rejected_ref_error(error: impl Into<String>) -> GitError {
    let hint = "to accept that, first delete the repository from the mirror";
    ExitCode::Verification.error(error).hint(hint).into()
}

impl GitRepository {
    /// The new tags of `origin` that git would prefer to what their names mean here, such as a short commit
    /// or `origin/BRANCH`, or cannot have beside `known` ones.
    pub(crate) async fn conflicting_tags(
        &self,
        known: &Refs,
        origin: &Refs,
    ) -> Result<Vec<String>, GitError> {
        let tags = known.new_tags(origin);
        let meanings = self.resolve_names(&tags).await?;
        let conflicting = tags.into_iter().zip(meanings).filter(|(tag, meaning)| {
            meaning.is_some()
                || DEFAULT_BRANCH_ALIASES.contains(tag)
                || known.conflicts_with_tag(tag)
        });
        Ok(conflicting.map(|(tag, _)| tag.to_owned()).collect())
    }

    pub(crate) async fn shadowed_refs(&self, refs: &Refs) -> Result<ShadowedRefs, GitError> {
        let (names, commits): (Vec<_>, Vec<_>) = refs.commits_by_name().unzip();
        let meanings = self.resolve_names(&names).await?;
        let other = |(name, (own, meaning)): (&str, (&CommitId, Option<CommitId>))| {
            Some((name.to_owned(), meaning.filter(|it| it != own)?))
        };
        Ok(names.into_iter().zip(commits.into_iter().zip(meanings)).filter_map(other).collect())
    }

    /// Fails if git takes a known name for another commit than its own.
    pub(crate) async fn reject_shadowed_refs(
        &self,
        refs: &Refs,
        is_known: impl Fn(&str) -> bool,
    ) -> Result<(), GitError> {
        let shadowed = self.shadowed_refs(refs).await?.into_keys().find(|it| is_known(it));
        shadowed.map_or(Ok(()), |name| Err(shadowed_ref_error(&name)))
    }

    /// Fails if clients of a mirror may check out another commit than `commit` for `source`.
    pub(crate) async fn reject_ambiguous_ref(
        &self,
        source: &GitSource,
        commit: &CommitId,
    ) -> Result<(), GitError> {
        let Some(name) = source.reference.as_deref() else {
            return Ok(());
        };
        let [default, branch] =
            ["heads", "remotes/origin"].map(|kind| format!("refs/{kind}/{name}"));
        // Newer tools pass the id to `git checkout`, which prefers the default branch to all else.
        let like_id = format!("refs/heads/{commit}");
        let names = [name, &default, &like_id];
        if self.resolve_names(&names).await?.iter().flatten().any(|it| it != commit) {
            return Err(ambiguous(name));
        }
        // If a tag with the name is not a commit, `git checkout` takes the name for a branch or a file.
        if source.commit().is_some() && self.resolve_names(&[name]).await? == [None] {
            return Err(ambiguous(name));
        }
        // If any other object has a short id too, `git checkout` takes it for a branch or a file.
        if short_id(name).is_some()
            && self.first_ambiguous(&[name]).await?.is_some()
            && self.resolve_names(&[&branch]).await? != [Some(commit.clone())]
        {
            return Err(ambiguous(name));
        }
        Ok(())
    }

    /// Fails if `source` only leads to `commit` by a name that a mirror with these `refs` does not serve.
    pub(crate) async fn reject_unserved_ref(
        &self,
        refs: &Refs,
        source: &GitSource,
        commit: &CommitId,
    ) -> Result<(), GitError> {
        // `HEAD` still leads to a default branch that is hidden.
        let is_head =
            |name: &str| self.is_head_alias(name) && (name == "HEAD" || refs.has_tag(name));
        let (hidden, name) = (refs.hidden(), source.reference.as_deref().unwrap_or("HEAD"));
        if hidden.is_empty()
            || is_head(name)
            || self.resolve_without_refs(&hidden, source).await?.0.as_ref() == Some(commit)
        {
            return Ok(());
        }
        let error =
            format!("a mirror cannot serve `{name}`, because git can take that name for another");
        let hint = format!("use `ref={commit}`, or rename the branch or tag");
        Err(ExitCode::Verification.error(error).hint(hint).into())
    }

    /// The first of the short `ids` that several objects have.
    async fn first_ambiguous(&self, ids: &[&str]) -> Result<Option<String>, GitError> {
        let input = GitInput::from_text(ids.iter().flat_map(|id| [id, "\n"]).collect());
        let found =
            self.workspace.git(CommandKind::Local, &["cat-file", "--batch-check"], input).await?;
        let found = String::from_utf8_lossy(&found);
        Ok(found.lines().find_map(|line| line.strip_suffix(" ambiguous")).map(str::to_owned))
    }

    /// The commit that git takes each of these names for.
    pub(crate) async fn resolve_names(
        &self,
        names: &[&str],
    ) -> Result<Vec<Option<CommitId>>, GitError> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let input =
            GitInput::from_text(names.iter().flat_map(|name| [name, "^{commit}\n"]).collect());
        let arguments = ["cat-file", "--batch-check=%(objectname)"];
        let found = self.workspace.git(CommandKind::Local, &arguments, input).await?;
        Ok(String::from_utf8_lossy(&found).lines().map(|line| line.parse().ok()).collect())
    }

    /// Fails if a branch leads to another kind of object, such as a tag. Every clone would fail.
    pub(crate) async fn reject_non_commit_branches(&self, refs: &Refs) -> Result<(), GitError> {
        let objects = refs.branch_objects();
        let commits =
            self.resolve_names(&objects.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        if commits.iter().flatten().map(CommitId::to_string).eq(objects) {
            return Ok(());
        }
        let error = ExitCode::Verification.error("a branch of the repository is not a commit");
        Err(error.hint("the disk is damaged or was changed; bring a new one").into())
    }

    /// The full names among `refs` that are short ids of other commits than their own. Anyone can make a second
    /// commit with the same short id, and git then takes the name in place of both.
    pub(crate) async fn refs_named_like_short_ids(
        &self,
        refs: &Refs,
    ) -> Result<Vec<String>, GitError> {
        let mut found = Vec::new();
        for (name, id, commit) in refs.hex_like_refs() {
            if self.commits_with_id(id).await?.iter().any(|it| it != commit) {
                found.push(name.to_owned());
            }
        }
        Ok(found)
    }

    /// If an id is ambiguous, `git checkout ID` takes it for a file, and a clone stays at its `head`.
    pub(crate) async fn reject_files_named_like_ids(
        &self,
        head: &CommitId,
    ) -> Result<(), GitError> {
        /// Git prints no shorter ids, and honest names such as `2024` are often ambiguous.
        const SHORTEST: usize = 7;
        let arguments = ["ls-tree", "-r", "-t", "-z", "--name-only", &head.to_string()];
        let names = self.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing).await?;
        let names = String::from_utf8_lossy(&names);
        let ids = names.split('\0').filter_map(short_id).filter(|id| id.len() >= SHORTEST);
        let ambiguous = self.first_ambiguous(&ids.collect::<Vec<_>>()).await?;
        ambiguous.map_or(Ok(()), |id| Err(shadowed_ref_error(&id)))
    }

    /// The commits that a short id can mean, also through tag objects.
    async fn commits_with_id(&self, short: &str) -> Result<Vec<CommitId>, GitError> {
        let arguments = ["rev-parse", &format!("--disambiguate={short}")];
        let objects = self.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing).await?;
        let objects = String::from_utf8_lossy(&objects);
        let found = self.resolve_names(&objects.lines().collect::<Vec<_>>()).await?;
        Ok(found.into_iter().flatten().collect())
    }

    /// Those of the `commits` that exist, but that a clone with these `refs` would not get.
    pub(crate) async fn unreachable_commits(
        &self,
        refs: &Refs,
        commits: impl IntoIterator<Item = CommitId>,
    ) -> Result<BTreeSet<CommitId>, GitError> {
        let tips = refs.tips();
        let commits: BTreeSet<_> = commits.into_iter().filter(|it| !tips.contains(it)).collect();
        if commits.is_empty() {
            return Ok(commits);
        }
        let wanted = commits.iter().map(|it| format!("{it}\n"));
        let lines: String = wanted.chain(tips.iter().map(|it| format!("^{it}\n"))).collect();
        let arguments = ["rev-list", "--ignore-missing", "--stdin"];
        let outside =
            self.workspace.git(CommandKind::Local, &arguments, GitInput::from_text(lines));
        let outside = String::from_utf8_lossy(&outside.await?).into_owned();
        let outside = outside.lines().filter_map(|line| line.parse().ok());
        Ok(outside.filter(|it| commits.contains(it)).collect())
    }

    /// The commit of `source` if these `refs` did not exist, and the tags among them whose names would then mean
    /// another commit. Git prefers a tag to a short id and to `origin/BRANCH`.
    pub(crate) async fn resolve_without_refs(
        &self,
        refs: &Refs,
        source: &GitSource,
    ) -> Result<(Option<CommitId>, Vec<String>), GitError> {
        let (names, tags) = (refs.objects_in_clone(), Refs::default().new_tags(refs));
        let with = self.resolve_names(&tags).await?;
        self.delete_refs(names.keys()).await?;
        let (found, resolve_without_refs) =
            (self.find_commit(source).await?, self.resolve_names(&tags).await?);
        self.change_refs(names.iter().map(|(name, id)| format!("create {name} {id}\n")).collect())
            .await?;
        let hiding = tags.into_iter().zip(with.into_iter().zip(resolve_without_refs));
        let hiding = hiding.filter(|(_, (with, resolve_without_refs))| {
            resolve_without_refs.is_some() && with != resolve_without_refs
        });
        Ok((found, hiding.map(|(tag, _)| tag.to_owned()).collect()))
    }

    /// Removes names, so that others can take their place.
    pub(crate) async fn delete_refs(
        &self,
        names: impl IntoIterator<Item = &String>,
    ) -> Result<(), GitError> {
        self.change_refs(names.into_iter().map(|name| format!("delete {name}\n")).collect()).await
    }

    async fn change_refs(&self, lines: Vec<String>) -> Result<(), GitError> {
        if lines.is_empty() {
            return Ok(());
        }
        let input = GitInput::from_text(lines.concat());
        self.workspace.git(CommandKind::Local, &["update-ref", "--stdin"], input).await.map(drop)
    }
}
