//! Updates a mirrored repository with all branches and tags that a clone by `terraform` or `tofu`
//! gets.
//!
//! The new state is created in a private repository, so that a caller can refuse it before any of
//! it is served. Tags that moved at the origin keep their old commits. Clients may have pinned any commit,
//! so one that a branch no longer leads to gets a tag.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::git::{
    CheckoutJob, CommandKind, GitClient, GitError, GitInput, GitRepository, GitSource, Refs,
    list_remote_refs, no_such_ref_error,
};
use crate::hash::CommitId;
use crate::mirror::git::ref_names::ShadowedRefs;
use crate::mirror::git::served::ServedRepository;

/// Mistakes in the author or date of a commit, which old histories have and clones accept.
const OLD_MISTAKES: [&str; 9] = [
    "badDate",
    "badEmail",
    "badName",
    "badTimezone",
    "missingEmail",
    "missingNameBeforeEmail",
    "missingSpaceBeforeDate",
    "missingSpaceBeforeEmail",
    "zeroPaddedDate",
];

/// Whether an update changed a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RepositoryChange {
    /// The mirror already had the commit.
    Kept,
    /// The repository was cloned, or something new was fetched.
    Fetched,
}

/// Whether an update is in the mirror. If not, it has to be made again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Publication {
    Complete,
    /// Nothing was written, because another process has changed the repository since the update began.
    Outdated,
    /// Another process has changed the repository at the same time, see `changes`.
    Mixed,
}

/// When to contact the origin of a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FetchPolicy {
    None,
    /// If the commit is missing or may have changed.
    IfNeeded,
    /// Always. A repository with a damaged object is cloned again.
    Always,
    /// Like [`Self::Always`], and the origin has to confirm the commit of the ref.
    Confirming,
}

/// The next state of a mirrored repository.
#[derive(Debug)]
pub struct RepositoryUpdate {
    pub repository: GitRepository,
    /// The requested commit.
    pub commit: CommitId,
    pub change: RepositoryChange,
    /// Tags that moved at the origin.
    pub moved_tags: Vec<String>,
    /// Other names that differ at the origin, see [`GitError::conflicting_name`].
    pub conflicts: Vec<String>,
    refs: Refs,
    /// The commits that the origin has offered, if the mirror may have refused their names.
    offered: BTreeSet<CommitId>,
    /// What the mirror had; `None` if it had no such repository.
    before: Option<Refs>,
    /// The names there that git already took for something else.
    shadowed: ShadowedRefs,
    /// The files that the mirror had.
    old: BTreeSet<PathBuf>,
    state: MirrorState,
}

/// What has to be written to a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MirrorState {
    /// Nothing.
    Current,
    /// Only what is missing or different.
    Behind,
    /// Everything. Old files are removed.
    Lost,
}

/// The current state of a mirrored repository.
struct CurrentRepository {
    repository: GitRepository,
    refs: Refs,
}

impl GitClient {
    /// Copies the packs, branches and tags of the mirrored repository `from` to the new one `to`. It may
    /// come from an untrusted place, so git does not work in it, and links are refused. Returns one of its commits,
    /// since it need not have a default branch.
    pub async fn copy_mirrored(
        &self,
        from: &ServedRepository,
        to: &ServedRepository,
    ) -> Result<Option<CommitId>, GitError> {
        let refs = from.refs().await?;
        let refs = refs.ok_or(GitError::bad_source("it has no list of names"))?;
        let repository = from.open(self, &refs).await?;
        repository.reject_non_commit_branches(&refs).await?;
        to.write(&repository, &refs, None, &BTreeSet::new()).await?;
        Ok(refs.any_commit())
    }

    /// Finds the commit of `part` in the mirrored repository `served` or at its origin. `locked` is
    /// the expected commit, if known. Writes nothing to the mirror.
    pub async fn update(
        &self,
        part: &CheckoutJob,
        served: &ServedRepository,
        locked: Option<&CommitId>,
        requests: FetchPolicy,
    ) -> Result<RepositoryUpdate, GitError> {
        // Clients of the mirror may need more of the history than this call.
        let mut part = part.clone();
        part.source.depth = None;
        let update = self.next_state(&part, served, locked, requests).await?;
        update.repository.reject_unserved_ref(&update.refs, &part.source, &update.commit).await?;
        Ok(update)
    }

    async fn next_state(
        &self,
        part: &CheckoutJob,
        served: &ServedRepository,
        locked: Option<&CommitId>,
        requests: FetchPolicy,
    ) -> Result<RepositoryUpdate, GitError> {
        let (refs, old) = (served.refs().await?, served.files().await?);
        let present = match &refs {
            Some(refs) => self.open(served, refs, requests).await?,
            None => None,
        };
        let Some(present) = present else {
            if requests == FetchPolicy::None {
                return Err(GitError::Offline);
            }
            return self.clone_anew(part, refs.as_ref(), old).await;
        };
        let source = &part.source;
        let found = present.repository.find_commit(source).await?;
        let is_enough = |commit: &CommitId| match requests {
            FetchPolicy::None => true,
            FetchPolicy::IfNeeded => is_fixed(source, &present.refs) || locked == Some(commit),
            FetchPolicy::Always | FetchPolicy::Confirming => false,
        };
        match found.clone().filter(is_enough) {
            Some(commit) => {
                let state = if served.lists_match(&present.refs).await {
                    MirrorState::Current
                } else {
                    MirrorState::Behind
                };
                Ok(RepositoryUpdate {
                    repository: present.repository,
                    commit,
                    change: RepositoryChange::Kept,
                    moved_tags: Vec::new(),
                    conflicts: Vec::new(),
                    refs: present.refs,
                    offered: BTreeSet::new(),
                    before: refs,
                    shadowed: ShadowedRefs::new(),
                    old,
                    state,
                })
            }
            None if requests == FetchPolicy::None => Err(no_such_ref_error(source)),
            // The branch or tag exists, but its objects are missing.
            None if found.is_none() && present.refs.has_ref_for(source) => {
                self.clone_anew(part, Some(&present.refs), old).await
            }
            None => self.extend(part, present, old, requests).await,
        }
    }

    /// Opens the mirrored repository. Returns `None` if it is damaged, unless requests are
    /// forbidden.
    async fn open(
        &self,
        served: &ServedRepository,
        refs: &Refs,
        requests: FetchPolicy,
    ) -> Result<Option<CurrentRepository>, GitError> {
        let opened = async {
            let repository = served.open(self, refs).await?;
            if requests >= FetchPolicy::Always {
                repository.check(true).await?;
            }
            Ok(repository)
        };
        match opened.await {
            Ok(repository) => Ok(Some(CurrentRepository { repository, refs: refs.clone() })),
            Err(GitError::Failed { stderr: words, .. }) if requests != FetchPolicy::None => {
                tracing::info!(
                    "cloning a repository again, because the mirror's copy is damaged: {words}"
                );
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Clones a repository that the mirror lacks, or of which only the names of branches and tags
    /// are readable.
    async fn clone_anew(
        &self,
        part: &CheckoutJob,
        before: Option<&Refs>,
        old: BTreeSet<PathBuf>,
    ) -> Result<RepositoryUpdate, GitError> {
        let (repository, commit) = self.clone_for_job(part).await?;
        repository.reject_ambiguous_ref(&part.source, &commit).await?;
        let refs = repository.refs().await?;
        let moved = before.map(|before| before.moved_tags(&refs));
        if let Some(tag) = moved.into_iter().flatten().next() {
            return Err(GitError::moved_tag(&tag));
        }
        Ok(RepositoryUpdate {
            repository,
            commit,
            change: RepositoryChange::Fetched,
            moved_tags: Vec::new(),
            conflicts: Vec::new(),
            refs,
            offered: BTreeSet::new(),
            before: before.cloned(),
            shadowed: ShadowedRefs::new(),
            old,
            state: MirrorState::Lost,
        })
    }

    /// Fetches what the mirror lacks.
    async fn extend(
        &self,
        part: &CheckoutJob,
        mut present: CurrentRepository,
        old: BTreeSet<PathBuf>,
        requests: FetchPolicy,
    ) -> Result<RepositoryUpdate, GitError> {
        let before = present.refs.clone();
        let shadowed = present.repository.shadowed_refs(&before).await?;
        let mut attempts = self.start_attempts(&part.source).await?;
        let (commit, moved_tags, conflicts) = loop {
            let workspace = &mut present.repository.workspace;
            self.prepare(workspace, attempts.remote()).await?;
            match present.extend(part, requests).await {
                Ok(extended) => break extended,
                Err(error) => attempts.retry(error).await?,
            }
        };
        if present.refs != before {
            let is_known = |name: &str| before.has_tag(name) && !shadowed.contains_key(name);
            present.repository.reject_shadowed_refs(&present.refs, is_known).await?;
        }
        let change = if present.refs.serves_same_as(&before) {
            RepositoryChange::Kept
        } else {
            RepositoryChange::Fetched
        };
        Ok(RepositoryUpdate {
            repository: present.repository,
            commit,
            change,
            moved_tags,
            conflicts,
            refs: present.refs,
            offered: BTreeSet::new(),
            before: Some(before),
            shadowed,
            old,
            state: MirrorState::Behind,
        })
    }
}

impl CurrentRepository {
    /// Fetches what this repository lacks. Returns the commit of `part`, the tags that moved, and other names
    /// that conflict with what is here.
    async fn extend(
        &mut self,
        part: &CheckoutJob,
        requests: FetchPolicy,
    ) -> Result<(CommitId, Vec<String>, Vec<String>), GitError> {
        let (source, repository) = (&part.source, &mut self.repository);
        let names = ["HEAD", "refs/heads/*", "refs/tags/*"];
        let origin = list_remote_refs(&repository.workspace, &["--symref"], &names).await?;
        let moved_tags = self.refs.moved_tags(&origin);
        let is_wanted = |tag: &&String| source.may_refer_to_tag(tag);
        if let Some(tag) = moved_tags.iter().find(is_wanted) {
            return Err(GitError::moved_tag(tag));
        }
        let mut conflicting = repository.conflicting_tags(&self.refs, &origin).await?;
        if let Some(tag) = conflicting.iter().find(is_wanted) {
            return Err(GitError::conflicting_name(tag));
        }
        let refused = moved_tags.iter().chain(&conflicting).cloned().collect();
        let missing = self.refs.missing_refspecs(&origin, &refused);
        if !missing.is_empty() {
            repository.delete_refs(&self.refs.replaced_branches(&origin)).await?;
            repository.fetch(&missing).await?;
            self.refs = repository.refs().await?;
        }
        self.refs.head = origin.head.clone().or(self.refs.head.take());
        repository.head.clone_from(&self.refs.head);
        let commit = repository.resolve_commit(part).await?;
        repository.reject_ambiguous_ref(source, &commit).await?;
        if requests >= FetchPolicy::Always {
            let unknown = self.refs.missing_from(&origin);
            let (at_origin, mut planted) =
                repository.resolve_without_refs(&unknown, source).await?;
            planted.append(&mut repository.refs_named_like_short_ids(&unknown).await?);
            let shadowed = repository.shadowed_refs(&self.refs).await?;
            let commits = shadowed.values().cloned().chain([commit.clone()]);
            let foreign = repository.unreachable_commits(&origin, commits).await?;
            planted
                .extend(shadowed.into_iter().filter(|it| foreign.contains(&it.1)).map(|it| it.0));
            // A full id needs no confirmation.
            let at_origin =
                at_origin.filter(|it| source.commit().is_some() || !foreign.contains(it));
            if let (Some(name), FetchPolicy::Confirming) = (&source.reference, requests)
                && (planted.iter().any(|name| source.may_refer_to_tag(name))
                    || at_origin.ok_or_else(|| no_such_ref_error(source))? != commit)
            {
                return Err(GitError::conflicting_name(name));
            }
            conflicting.append(&mut planted);
            if origin.head.is_none() {
                // Nothing confirms the branch that clients of the mirror check out first.
                repository.check_default_branch(&self.refs, &origin).await?;
            }
        }
        Ok((commit, moved_tags, conflicting))
    }
}

/// Whether the source refers to an existing tag or a full commit, which cannot change.
fn is_fixed(source: &GitSource, refs: &Refs) -> bool {
    let is_tag = |name: &String| refs.has_tag(name);
    source.commit().is_some() || source.reference.as_ref().is_some_and(is_tag)
}

impl RepositoryUpdate {
    /// Keeps what the mirrored repository knew, whatever its origin has now: the default branch,
    /// and all branches that did not just get new commits. No new name may hide a known one. Returns the
    /// names that the origin would change.
    pub async fn preserve_existing_refs(&mut self) -> Result<Vec<String>, GitError> {
        let Some(known) = self.before.clone() else {
            return Ok(Vec::new());
        };
        let offered = self.refs.clone();
        self.offered = offered.tips();
        let mut refused = self.refs.remove_ambiguous(&known);
        for name in
            self.repository.refs_named_like_short_ids(&self.refs.missing_from(&known)).await?
        {
            self.refs.remove(&name);
            refused.push(name);
        }
        self.repository
            .delete_refs(offered.missing_from(&self.refs).objects_in_clone().keys())
            .await?;
        refused.append(&mut self.moved_tags);
        refused.append(&mut self.conflicts);
        if self.state != MirrorState::Lost {
            self.refs.add_missing(&known);
        }
        let is_known = |name: &str| known.has_short_name(name) && !self.shadowed.contains_key(name);
        self.repository.reject_shadowed_refs(&self.refs, is_known).await?;
        for (branch, [before, after]) in self.refs.changed_branches(&known) {
            // Commits that only the mirror has.
            let exclude = format!("^{after}");
            let arguments = ["rev-list", "--max-count=1", &before, &exclude, "--"];
            let lost =
                self.repository.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing);
            if !lost.await.is_ok_and(|lost| lost.is_empty()) {
                if self.state == MirrorState::Lost {
                    return Err(GitError::moved_tag(&branch));
                }
                self.refs.reset_to(&branch, &known);
                refused.push(branch);
            }
        }
        if known.head.is_some() && self.refs.head != known.head {
            self.refs.head.clone_from(&known.head);
            refused.push("HEAD".to_owned());
        }
        self.repository.check_default_branch(&self.refs, &known).await?;
        if self.refs.serves_same_as(&known) && self.state != MirrorState::Lost {
            self.change = RepositoryChange::Kept;
        }
        if !refused.is_empty() {
            self.state = self.state.max(MirrorState::Behind);
        }
        Ok(refused)
    }

    /// Writes the new state to the mirrored repository `served`.
    pub async fn publish(&self, served: &ServedRepository) -> Result<Publication, GitError> {
        let repository = &self.repository;
        let promised = self.before.iter().flat_map(Refs::tips).chain(self.offered.clone());
        let promised: Vec<_> = promised.chain([self.commit.clone()]).collect();
        let unnamed = repository.unreachable_commits(&self.refs, promised).await?;
        if self.state == MirrorState::Current && unnamed.is_empty() {
            return Ok(Publication::Complete);
        }
        if served.reload_refs().await? != self.before {
            return Ok(Publication::Outdated);
        }
        let refs = &self.refs.clone().with_tags_for(unnamed);
        let is_whole = served.write(repository, refs, self.before.as_ref(), &self.old).await?;
        if self.state == MirrorState::Lost {
            served.remove_strays(repository, refs, &self.old).await?;
        }
        Ok(if is_whole { Publication::Complete } else { Publication::Mixed })
    }
}

impl GitRepository {
    async fn refs(&self) -> Result<Refs, GitError> {
        let arguments = ["show-ref", "--dereference"];
        let shown = self.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing);
        let shown = String::from_utf8_lossy(&shown.await?).into_owned();
        Ok(Refs::parse_show_ref(&shown, self.head.clone()))
    }

    /// Checks that all objects of branches and tags exist. With `every_object`, also verifies each
    /// object.
    pub(crate) async fn check(&self, every_object: bool) -> Result<(), GitError> {
        // A slash in the name of a file makes a checkout keep or lose other files.
        let mut arguments = vec!["-c", "fsck.fullPathname=error"];
        let harmless = OLD_MISTAKES.map(|mistake| format!("fsck.{mistake}=ignore"));
        arguments.extend(harmless.iter().flat_map(|setting| ["-c", setting]));
        arguments.extend(["fsck", "--no-progress", "--no-dangling"]);
        if !every_object {
            arguments.push("--connectivity-only");
        }
        let checked = self.workspace.git(CommandKind::Local, &arguments, GitInput::Nothing);
        checked.await.map(drop)
    }
}
