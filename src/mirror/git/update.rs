//! Adds all branches and tags of an origin to a mirror.
//!
//! Clients may have pinned any commit. So a mirror never drops one: refs that the origin has
//! deleted stay, only a moving tag follows its origin, and a commit that no branch leads to
//! gets a tag.

use std::collections::BTreeSet;

use provender_foundation::address::{GitRef, RefKind, Release, TagKind};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice, warning, with_causes};
use provender_foundation::hash::CommitId;
use provender_foundation::task::boxed;
use provender_packages::module::tags_of_commit;
use provender_packages::report::{Action, WriteMode};
use provender_protocols::git::{
    BRANCH_PREFIX, CheckoutJob, CommitLookup, GitClient, GitError, GitSource, Head, Refs,
    TAG_PREFIX, no_such_ref_error,
};
use provender_settings::ReleaseRules;

use crate::catalog::{Bundle, KEPT_TAG_PREFIX, MovingTags, Repository, replaced_error, source_id};
use crate::git::copy::{RepositoryCopy, shallow_branch};
use crate::git::hiding::{HidingRef, earlier_states};
use crate::git::moving::{find_moving_tags, possible_moves, without_held_back};
use crate::git::repair::{put_bundle, rewrite_bundles};
use crate::policy::{HEAD, check_denied};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, EntryContents, EntryId, Mirror, Overwrite, today,
};

/// Adds one repository to a mirror.
pub(crate) struct RepositoryWriter<'w> {
    pub(crate) git: &'w GitClient,
    pub(crate) mirror: &'w Mirror,
    /// The release rules. They also apply to submodules, which a mirror stores and hides like any
    /// other repository.
    pub(crate) rules: &'w ReleaseRules,
    /// Whether tags may move. If so, the origin is asked even about tags and commits.
    pub(crate) overwrite: Overwrite,
    pub(crate) mode: WriteMode,
    /// The repository's catalog.
    pub(crate) snapshot: CatalogSnapshot,
    /// The copy of the repository, once one is made.
    pub(crate) slot: &'w mut Option<RepositoryCopy>,
}

impl RepositoryWriter<'_> {
    /// Makes sure that the mirror and the copy in `slot` have the commit of `job`, and returns it;
    /// `None` if a dry run would have to fetch it. If another commit is locked, the mirror
    /// does not change and the action is [`Action::Failed`].
    pub(crate) async fn store_commit(
        &mut self,
        job: &CheckoutJob,
    ) -> Result<Option<(CommitId, Action)>, Diagnostic> {
        let source = &job.source;
        let locked = source.locked.as_ref().map(|locked| &locked.id);
        let (_, name) = source_id(source)?;
        check_denied(&self.snapshot.catalog, &EntryId::Source, self.rules)?;

        let mut action = Action::Kept;
        if self.slot.is_none() && self.lacks_bundles().await? {
            if self.mode == WriteMode::DryRun {
                return Ok(None);
            }
            rewrite_bundles(self.git, self.mirror, &mut self.snapshot, source).await?;
            action = Action::Mirrored;
        }

        if !job.is_submodule() {
            self.add_later_tags(source).await?;
        }

        let stored = self.snapshot.catalog.repository().cloned();
        let mut found = None;
        let mut is_checked = false;
        if let Some(stored) = &stored
            && !self.has_moved_on(source).await?
        {
            let catalog = &self.snapshot.catalog;
            let copy = RepositoryCopy::open_in(self.slot, self.git, self.mirror, catalog).await?;
            found = find_stored_commit(copy, source, stored).await?;

            // A tag that is about to move must not be refused for the release that it leaves.
            let may_move = source.git_ref().is_alias()
                && (self.overwrite == Overwrite::Replace
                    || locked.is_some_and(|locked| found.as_ref() != Some(locked)));
            if !job.is_submodule() && !may_move {
                self.check_tag(source).await?;
                is_checked = true;
            }
        }

        if self.mode == WriteMode::DryRun {
            if self.snapshot.catalog.is_unlisted(&EntryId::Source) {
                action = Action::WouldFetch;
            }

            let (Some(commit), Some(stored)) = (found, stored) else { return Ok(None) };
            let is_current = self.is_final(source, &stored, &commit, locked)
                || !self.has_changes(source, &stored).await?;
            if is_current && !is_checked && !job.is_submodule() {
                self.check_tag(source).await?;
            }
            return Ok(is_current.then_some((commit, action)));
        }

        let old = stored.unwrap_or_else(|| Repository { source: name, ..Repository::default() });
        let (commit, new) = if let Some(commit) =
            found.filter(|commit| self.is_final(source, &old, commit, locked))
        {
            (commit, old.clone())
        } else {
            let update = self.list_origin(source, &old).await?;
            // As in git, a submodule may have a commit that no branch or tag leads to.
            let unlisted = if job.is_submodule() { source.commit() } else { None };
            let (commit, new) = self.fetch(source, update, unlisted).await?;
            (commit.ok_or_else(|| no_such_ref_error(source))?, new)
        };

        if locked.is_some_and(|locked| *locked != commit) {
            return Ok(Some((commit, Action::Failed)));
        }

        if new != old || self.snapshot.catalog.is_unlisted(&EntryId::Source) {
            action = Action::Mirrored;
        }
        is_checked &= new.refs == old.refs;
        self.store_refs(source, &old, new).await?;

        // Only now is it known which release a new commit or a new moving tag is.
        if !is_checked && !job.is_submodule() {
            self.check_tag(source).await?;
        }
        Ok(Some((commit, action)))
    }

    /// Fails if the catalog denies the release that `source` names in the copy.
    async fn check_tag(&self, source: &GitSource) -> Result<(), Diagnostic> {
        let Some(copy) = self.slot.as_ref() else { return Ok(()) };
        copy.check_tag(&self.snapshot.catalog, source, self.rules).await
    }

    /// Whether `source` names a moving tag that its origin has moved. Even if the mirror has no release
    /// at the tag's commit, the origin may. A tag that is locked where the mirror has it needs no request.
    ///
    /// Fails if the origin cannot be asked about a moving tag without a lock, as for a branch.
    #[boxed]
    async fn has_moved_on(&mut self, source: &GitSource) -> Result<bool, Diagnostic> {
        let tag = source.git_ref();
        if tag.kind() != RefKind::MovingTag || !self.can_ask(source) {
            return Ok(false);
        }

        let catalog = &self.snapshot.catalog;
        let copy = RepositoryCopy::open_in(self.slot, self.git, self.mirror, catalog).await?;
        let stored = copy.repository.peeled_tags().await?;
        let locked = source.locked.as_ref().map(|locked| &locked.id);
        let commit = stored.tag_commit(tag.name()).filter(|commit| Some(commit) != locked);
        let Some(commit) = commit else { return Ok(false) };

        let is_moving = tag.tag_kind(&stored.tags_at(&commit.to_string())) == TagKind::Moving;
        let origin = match self.git.list_refs(source).await {
            Err(error) if !is_moving || locked.is_some() => {
                tracing::info!("cannot ask whether `{}` has moved: {error}", tag.name());
                return Ok(false);
            }
            origin => origin?,
        };
        let moving = find_moving_tags(self.git, self.mirror, catalog, &origin, self.slot).await?;
        let moving = without_held_back(moving, self.git, self.rules, source, &origin).await?;
        Ok(moving.contains_key(&format!("{TAG_PREFIX}{}", tag.name())))
    }

    /// Stores the tags that a stored commit or moving tag has gained, if a rule depends on them.
    #[boxed]
    async fn add_later_tags(&mut self, source: &GitSource) -> Result<(), Diagnostic> {
        if self.may_lack_denied_tag(source).await?
            && let Err(error) = Box::pin(self.add_new_refs(source)).await
        {
            let (_, name) = source_id(source)?;
            tracing::warn!("the mirror may lack a denied tag of `{name}`: {}", with_causes(&error));
        }
        Ok(())
    }

    /// Stores the refs that the origin of a denied release has gained. One of them may replace it, or
    /// show the clients that a stored commit is that release.
    #[boxed]
    pub(crate) async fn add_replacements(&mut self, source: &GitSource) -> Result<(), Diagnostic> {
        let is_stored = self.snapshot.catalog.is_listed(&EntryId::Source);
        if self.mode == WriteMode::DryRun || !self.can_ask(source) || !is_stored {
            return Ok(());
        }

        RepositoryCopy::open_in(self.slot, self.git, self.mirror, &self.snapshot.catalog).await?;
        self.add_new_refs(source).await
    }

    fn can_ask(&self, source: &GitSource) -> bool {
        self.git.http.is_some() || source.is_local()
    }

    /// Whether to ask the origin about a stored commit or moving tag: a rule depends on its release, and
    /// the publisher may have pushed the full tag only after it was mirrored.
    async fn may_lack_denied_tag(&mut self, source: &GitSource) -> Result<bool, Diagnostic> {
        let reference = source.reference.as_deref().unwrap_or(HEAD);
        let catalog = &self.snapshot.catalog;
        let can_ask = self.mode == WriteMode::Write && self.can_ask(source);
        if !can_ask || !source.git_ref().is_alias() || catalog.repository().is_none() {
            return Ok(false);
        }

        let any = Release::repository(&source.url);
        let recorded = self.mirror.known_rules().await?;
        if !self.rules.depends_on_tags(&any)
            && !recorded.all().any(|list| list.depends_on_tags(&any))
        {
            return Ok(false);
        }

        let copy = RepositoryCopy::open_in(self.slot, self.git, self.mirror, catalog).await?;
        let locked = source.locked.as_ref().map(|locked| &locked.id);
        let tags = tags_of_commit(&copy.repository.peeled_tags().await?, reference, locked, &[]);
        Ok(tags.iter().all(|tag| GitRef::parse(tag).is_alias()))
    }

    /// Stores the refs that the origin of `source` has gained. `slot` has the stored ones.
    async fn add_new_refs(&mut self, source: &GitSource) -> Result<(), Diagnostic> {
        // Without its ref, a tag that has moved does not stop the update of the others.
        let all = GitSource { reference: None, locked: None, ..source.clone() };
        let old = self.snapshot.catalog.repository().cloned().unwrap_or_default();

        let update = self.list_origin(&all, &old).await?;
        if update.new == old {
            return Ok(());
        }

        let (_, new) = self.fetch(&all, update, None).await?;
        self.store_refs(&all, &old, new).await
    }

    /// Stores a bundle with the objects that the `new` refs add, then writes the catalog.
    async fn store_refs(
        &mut self,
        source: &GitSource,
        old: &Repository,
        mut new: Repository,
    ) -> Result<(), Diagnostic> {
        if new != *old
            && let Some(copy) = self.slot.as_mut()
        {
            let id = &self.snapshot.catalog.id;
            new.bundles.extend(store_bundle(self.mirror, id, copy, old, &new).await?);
        }

        new.record_updates(old);
        new.urls.extend(source.public_address());
        if new != *old {
            let contents = EntryContents::Repository(new);
            let merge = |catalog: &mut Catalog| catalog.merge(contents.clone(), self.overwrite);
            self.mirror.update(&mut self.snapshot, merge).await?;
        }

        Ok(())
    }

    async fn lacks_bundles(&self) -> Result<bool, Diagnostic> {
        for file in self.snapshot.catalog.files().collect::<Vec<_>>() {
            if self.mirror.locate(&file).await?.is_none() {
                return Ok(true);
            }
        }

        Ok(false)
    }

    /// Whether the mirror's `commit` can be used for `source` without contacting the origin. That
    /// holds offline, and usually for a tag or a pinned commit.
    fn is_final(
        &self,
        source: &GitSource,
        stored: &Repository,
        commit: &CommitId,
        locked: Option<&CommitId>,
    ) -> bool {
        let is_branch = shallow_branch(source).is_some_and(|name| stored.refs.contains_key(&name));
        let is_tag = |name: &String| !is_branch && stored.has_tag(name);
        let is_fixed = match locked {
            Some(locked) => locked == commit,
            None => source.commit().is_some() || source.reference.as_ref().is_some_and(is_tag),
        };
        let is_checked = self.overwrite == Overwrite::Replace;
        let is_confirmed =
            !is_encrypted(&source.url) || stored.urls.iter().any(|url| is_encrypted(url));

        !self.can_ask(source) || is_fixed && is_confirmed && !is_checked
    }

    /// Whether the origin has refs that an update would store. `slot` has the `stored` ones.
    async fn has_changes(
        &mut self,
        source: &GitSource,
        stored: &Repository,
    ) -> Result<bool, GitError> {
        let mut new = self.list_origin(source, stored).await?.new;
        if let (Some(copy), Overwrite::Refuse) = (self.slot.as_ref(), self.overwrite) {
            copy.leave_out_hiding_refs(&self.snapshot.catalog, &mut new).await?;
        }

        Ok(new != *stored)
    }

    /// Asks the origin for its refs.
    async fn list_origin(
        &mut self,
        source: &GitSource,
        old: &Repository,
    ) -> Result<RefUpdate, GitError> {
        if !is_encrypted(&source.url) && old.urls.iter().any(|url| is_encrypted(url)) {
            let error = format!(
                "`{}` was mirrored over an encrypted connection, so it is not updated over an unencrypted one",
                old.source
            );
            return Err(ErrorKind::Verification
                .error(error)
                .hint("use `https://` or `ssh://` in the module source")
                .into());
        }

        let catalog = &self.snapshot.catalog;

        // Reuse a cached list of the origin's refs only if it changes nothing. It may be older than
        // the refs that another writer has stored since.
        let earlier = earlier_states(catalog);
        let plan =
            |refs: &Refs, moving| RefUpdate::new(old, &earlier, refs, moving, self.overwrite);
        let is_known = |refs: &Refs| plan(refs, possible_moves(catalog, refs)).new == *old;
        let origin = self.git.list_refs_unless(source, is_known).await?;

        let moving = find_moving_tags(self.git, self.mirror, catalog, &origin, self.slot).await?;
        let moving = without_held_back(moving, self.git, self.rules, source, &origin).await?;
        let update = plan(&origin, moving);
        let requested = update.moved_tags.iter().find(|tag| source.may_refer_to_tag(tag));
        if let (Some(tag), Overwrite::Refuse) = (requested, self.overwrite) {
            return Err(GitError::moved_tag(tag));
        }

        for tag in &update.moved_tags {
            warn_about_moved_tag(old, tag, self.overwrite);
        }

        Ok(update)
    }

    /// Fetches the new objects and the `unlisted` commit into the copy. Returns the commit of
    /// `source`, and the updated refs.
    async fn fetch(
        &mut self,
        source: &GitSource,
        RefUpdate { mut new, mut unnamed, .. }: RefUpdate,
        unlisted: Option<CommitId>,
    ) -> Result<(Option<CommitId>, Repository), GitError> {
        let slot = &mut *self.slot;
        let copy = match slot {
            Some(copy) => copy,
            None => slot.insert(RepositoryCopy::empty(self.git, new.refs.values().next()).await?),
        };

        let objects = new.refs.values().chain(&unnamed).cloned().collect();
        self.git.fetch_objects(&mut copy.repository, source, &objects).await?;
        if let Some(commit) = unlisted {
            self.git.fetch_objects(&mut copy.repository, source, &BTreeSet::from([commit])).await?;
        }

        if self.overwrite == Overwrite::Refuse {
            for hiding in copy.leave_out_hiding_refs(&self.snapshot.catalog, &mut new).await? {
                check_hiding_ref(&hiding, source, &new.source)?;
                unnamed.insert(hiding.object);
            }
        }

        copy.set_refs(&new)?;
        let commit = fetch_commit(self.git, copy, source).await?;
        unnamed.extend(commit.clone());

        for object in unnamed {
            let is_named = new.refs.values().any(|target| *target == object);
            if !is_named && !copy.repository.leads_to(new.refs.values(), [&object]).await? {
                new.keep(object);
            }
        }

        copy.set_refs(&new)?;
        Ok((commit, new))
    }
}

/// The commit of `source` in a copy that has all refs of the origin. Fetches a locked commit
/// that none of them leads to. If the origin has lost it, returns the tip of its branch.
async fn fetch_commit(
    git: &GitClient,
    copy: &mut RepositoryCopy,
    source: &GitSource,
) -> Result<Option<CommitId>, GitError> {
    let (tip, locked) = match copy.look_up(source).await? {
        CommitLookup::Found(commit) => return Ok(Some(commit)),
        CommitLookup::NoSuchRef => return Ok(None),
        CommitLookup::MissingLocked { tip, locked } => (tip, locked),
    };

    let objects = BTreeSet::from([locked.id]);
    match git.fetch_objects(&mut copy.repository, source, &objects).await {
        Ok(()) => Ok(copy.find_commit(source).await?.or(Some(tip))),
        Err(error @ GitError::Failed { .. }) => {
            tracing::info!("cannot fetch the locked commit by its id: {error}");
            Ok(Some(tip))
        }
        Err(error) => Err(error),
    }
}

/// Says what becomes of a `tag` that the origin has moved since the mirror had the `old` refs.
fn warn_about_moved_tag(old: &Repository, tag: &str, overwrite: Overwrite) {
    let name = &old.source;
    if overwrite == Overwrite::Replace {
        notice!("replacing the tag `{tag}`, which was moved in `{name}`");
    } else if old.has_tag(tag) {
        tracing::warn!("the tag `{tag}` was moved in `{name}`; the mirror keeps the old one");
    } else {
        warning!("the tag `{tag}` was moved in `{name}` since the mirror had it, and is left out")
            .hint("`provender mirror --replace` accepts it")
            .warn();
    }
}

/// Warns about a ref of `repository` that was left out. Fails if `source` asks for it by its name,
/// since the origin would give it other files than the mirror.
fn check_hiding_ref(
    hiding: &HidingRef,
    source: &GitSource,
    repository: &str,
) -> Result<(), Diagnostic> {
    if !hiding.is_other_commit {
        return Ok(());
    }

    // A full id always means the commit, and without `depth` a tag comes before a branch.
    if source.depth.is_some()
        && source.commit().is_none()
        && source.reference.as_ref() == Some(&hiding.name)
    {
        return Err(replaced_error(repository, &hiding.conflict()));
    }

    tracing::warn!(
        "in `{repository}`, {}; it is left out, but its commit is kept",
        hiding.conflict()
    );
    Ok(())
}

/// The commit of `source`, if the mirror has it. The copy may also have objects from an update that
/// was refused earlier in the run.
async fn find_stored_commit(
    copy: &RepositoryCopy,
    source: &GitSource,
    stored: &Repository,
) -> Result<Option<CommitId>, GitError> {
    let Some(commit) = copy.find_commit(source).await? else {
        return Ok(None);
    };

    let is_named = stored.refs.values().any(|object| *object == commit);
    let is_stored = is_named || copy.repository.leads_to(stored.refs.values(), [&commit]).await?;
    Ok(is_stored.then_some(commit))
}

/// Adds the branches and tags that `origin` lists, and the commit that `source` may name, and
/// records a request. Reads no bundle if nothing is new. `rules` decide how long a moving tag waits.
///
/// Fails if `source` is not a valid repository URL, the origin has no refs or cannot be fetched
/// from, or the mirror cannot be read or updated.
pub async fn refresh_repository(
    git: &GitClient,
    mirror: &Mirror,
    rules: &ReleaseRules,
    source: &GitSource,
    origin: &Refs,
) -> Result<(), Diagnostic> {
    let (id, name) = source_id(source)?;
    let mut writer = RepositoryWriter {
        git,
        mirror,
        rules: &ReleaseRules::default(),
        overwrite: Overwrite::Refuse,
        mode: WriteMode::Write,
        snapshot: mirror.read(&id).await?,
        slot: &mut None,
    };
    if writer.lacks_bundles().await? {
        Box::pin(rewrite_bundles(git, mirror, &mut writer.snapshot, source)).await?;
    }

    let stored = writer.snapshot.catalog.repository().cloned();
    let old = stored.unwrap_or_else(|| Repository { source: name, ..Repository::default() });
    // Drop a requested tag or branch from the source, so that a moved tag does not stop the update
    // of other refs.
    let all =
        GitSource { reference: source.commit().map(|commit| commit.to_string()), ..source.clone() };
    let moving =
        find_moving_tags(git, mirror, &writer.snapshot.catalog, origin, writer.slot).await?;
    let moving = without_held_back(moving, git, rules, source, origin).await?;
    let earlier = earlier_states(&writer.snapshot.catalog);
    let update = RefUpdate::new(&old, &earlier, origin, moving, writer.overwrite);

    // The server reports the moved tags that the mirror still has.
    for tag in &update.moved_tags {
        if !old.has_tag(tag) {
            warn_about_moved_tag(&old, tag, writer.overwrite);
        }
    }
    if update.new.refs.is_empty() {
        return Err(no_such_ref_error(&all).into());
    }

    if update.new != old || all.reference.is_some() {
        if !old.refs.is_empty() {
            RepositoryCopy::open_in(writer.slot, git, mirror, &writer.snapshot.catalog).await?;
        }

        let (_, new) = writer.fetch(&all, update, all.commit()).await?;
        writer.store_refs(&all, &old, new).await?;
    }

    let today = today();
    let request = |catalog: &mut Catalog| {
        catalog.request(&EntryId::Source, today, &BTreeSet::new());
        Ok(())
    };
    mirror.update(&mut writer.snapshot, request).await
}

/// All spellings of a URL share one mirrored repository, so an unencrypted URL must not update a
/// repository that was mirrored over an encrypted one.
fn is_encrypted(url: &str) -> bool {
    !(url.starts_with("http://") || url.starts_with("git://"))
}

/// The result of merging the origin's refs into a mirrored repository.
struct RefUpdate {
    new: Repository,
    /// The objects that must be kept, but may no longer be reachable from any ref.
    unnamed: BTreeSet<CommitId>,
    /// The tags that the origin has moved, and that stay as they were unless they may be replaced.
    moved_tags: Vec<String>,
}

impl RefUpdate {
    /// `earlier` has `old`, and the record of the repository if it has left the mirror before.
    fn new(
        old: &Repository,
        earlier: &[&Repository],
        origin: &Refs,
        moving_tags: MovingTags,
        overwrite: Overwrite,
    ) -> Self {
        let mut new = Repository { moving_tags, ..old.clone() };
        let mut unnamed = BTreeSet::new();
        let mut moved_tags = Vec::new();

        for (name, object) in origin.objects() {
            let is_reserved =
                name.strip_prefix(KEPT_TAG_PREFIX).is_some_and(|id| id != object.to_string());

            let moved =
                earlier.iter().find_map(|old| old.moved_tag(name, object, &new.moving_tags));
            moved_tags.extend(moved.map(str::to_owned));

            if !is_reserved && (moved.is_none() || overwrite == Overwrite::Replace) {
                unnamed.extend(new.set_ref(name, object));
            }
        }

        match &origin.head {
            Some(Head::Branch(name)) => new.head = Some(format!("{BRANCH_PREFIX}{name}")),
            Some(Head::Commit(commit)) => {
                new.head = Some(commit.to_string());
                unnamed.insert(commit.clone());
            }
            None => {}
        }

        Self { new, unnamed, moved_tags }
    }
}

/// Stores a bundle with the objects that `new` has and `old` lacks, if there are any.
async fn store_bundle(
    mirror: &Mirror,
    id: &CatalogId,
    copy: &mut RepositoryCopy,
    old: &Repository,
    new: &Repository,
) -> Result<Option<Bundle>, Diagnostic> {
    if copy.repository.leads_to(old.refs.values(), new.refs.values()).await? {
        return Ok(None);
    }

    let path = copy.repository.write_bundle(old.refs.values()).await?;
    let bundle = put_bundle(mirror, id, path.unchecked()).await?;
    copy.bundles.push(bundle.sha256);
    Ok(Some(bundle))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Words such as `heads/main=1`, as `git ls-remote` prints them.
    fn refs(words: &str) -> Refs {
        let pairs = words.split_whitespace().filter_map(|word| word.split_once('='));
        let lines = pairs.map(|(name, digit)| format!("{}\trefs/{name}", digit.repeat(40)));
        Refs::parse(&lines.collect::<Vec<_>>().join("\n"))
    }

    fn repository(words: &str) -> Repository {
        let refs =
            refs(words).objects().map(|(name, object)| (name.to_owned(), object.clone())).collect();
        Repository { refs, ..Repository::default() }
    }

    #[test]
    fn update_loses_no_object_and_moves_no_tag() {
        use Overwrite::{Refuse, Replace};

        for (old, origin, overwrite, new, unnamed, moved) in [
            ("heads/a=1 tags/v=1", "heads/b=2", Refuse, "heads/a=1 heads/b=2 tags/v=1", "", ""),
            ("heads/a=1", "heads/a=2", Refuse, "heads/a=2", "1", ""),
            ("heads/a=1 heads/ab=3", "heads/a/b=2", Refuse, "heads/a/b=2 heads/ab=3", "1", ""),
            ("heads/a/b=1", "heads/a=2", Refuse, "heads/a=2", "1", ""),
            ("tags/v=1", "tags/v=2", Refuse, "tags/v=1", "", "v"),
            ("tags/v=1", "tags/v/x=2", Refuse, "tags/v=1", "", "v/x"),
            ("tags/v=1", "tags/v=2", Replace, "tags/v=2", "1", "v"),
            ("", "tags/provender-kept-x=2", Refuse, "", "", ""),
        ] {
            let stored = repository(old);
            let update =
                RefUpdate::new(&stored, &[&stored], &refs(origin), MovingTags::new(), overwrite);

            assert_eq!(update.new, repository(new), "{old} + {origin}");
            let digits: String =
                update.unnamed.iter().map(|object| object.to_string().remove(0)).collect();
            assert_eq!(
                (&*digits, &*update.moved_tags.concat()),
                (unnamed, moved),
                "{old} + {origin}"
            );
        }
    }
}
