//! Finds the moving tags among the stored tags that an origin or another mirror has moved.
//!
//! A mirror follows these, and keeps any other tag (promise 3). The old commit of a moving tag has the
//! tag of its release, so it stays fetchable for those who have locked it.

use std::collections::BTreeSet;

use jiff::Timestamp;

use provender_foundation::address::{GitRef, GitRelease, Release, TagKind};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::VersionTag;
use provender_packages::module::tags_of_commit;
use provender_protocols::git::{GitClient, GitError, GitSource, Refs, TAG_PREFIX};
use provender_settings::ReleaseRules;

use crate::catalog::MovingTags;
use crate::git::copy::RepositoryCopy;
use crate::git::hiding::earlier_states;
use crate::{Catalog, ReadOnlyMirror};

/// The moving tags of `catalog` that have another object at their `origin`. Opens a copy in `slot`
/// only if the names of the tags leave room for one.
///
/// Fails if that copy cannot be made.
pub async fn find_moving_tags(
    git: &GitClient,
    mirror: &ReadOnlyMirror,
    catalog: &Catalog,
    origin: &Refs,
    slot: &mut Option<RepositoryCopy>,
) -> Result<MovingTags, Diagnostic> {
    let has_refs = catalog.repository().is_some_and(|stored| !stored.refs.is_empty());
    let mut copy = None;
    if has_refs && !possible_moves(catalog, origin).is_empty() {
        copy = Some(&*RepositoryCopy::open_in(slot, git, mirror, catalog).await?);
    }
    Ok(verified_moves(catalog, origin, copy).await?)
}

/// `moving` without the tags whose new release the age rules hold back, unless `source` has locked it.
/// Otherwise any update of the repository would take the clients without a lock there.
///
/// Fails if the date of such a release cannot be fetched.
pub(crate) async fn without_held_back(
    mut moving: MovingTags,
    git: &GitClient,
    rules: &ReleaseRules,
    source: &GitSource,
    origin: &Refs,
) -> Result<MovingTags, GitError> {
    let locked = source.locked.as_ref().map(|locked| &locked.id);

    for name in moving.clone().into_keys() {
        let tag = GitRef::parse(&name).name();
        let tags = tags_of_commit(origin, tag, None, &[]);
        let release = Release::Git(GitRelease::at(&source.url, tag, tags.clone()));
        let Some(limit) = rules.age_limit(&release) else { continue };

        let dates = Box::pin(git.tag_dates(source, origin, &tags)).await?;
        let date = tags.first().and_then(|tag| dates.get(tag));
        let reason = date.and_then(|date| limit.block_reason(*date, Timestamp::now()));
        if reason.is_some() && origin.tag_commit(tag).as_ref() != locked {
            moving.remove(&name);
        }
    }
    Ok(moving)
}

/// The tags that `new` moves, and that are moving tags if any release is at their old commit.
pub(crate) fn possible_moves(catalog: &Catalog, new: &Refs) -> MovingTags {
    let earlier = earlier_states(catalog);
    let mut names = new.tag_names();
    names.extend(earlier.iter().flat_map(|old| Refs::new(&old.refs, None).tag_names()));

    // One release for each module is enough, however many tags have moved.
    let mut modules = BTreeSet::new();
    names.retain(|name| {
        let release = VersionTag::parse(name).filter(|tag| tag.precision() == 3);
        release.is_some_and(|tag| modules.insert([tag.series(), tag.suffix()].map(str::to_owned)))
    });

    let moves = new.objects().filter_map(|(name, object)| {
        let old = earlier.iter().find_map(|old| old.refs.get(name)).filter(|old| *old != object)?;
        is_moving(name, &names).then(|| (name.to_owned(), old.clone()))
    });
    moves.collect()
}

/// The [`possible_moves`] whose old commit does have a release, in `copy` or in `new`. A catalog lacks
/// the commits of annotated tags, so those take the `copy`.
pub(crate) async fn verified_moves(
    catalog: &Catalog,
    new: &Refs,
    copy: Option<&RepositoryCopy>,
) -> Result<MovingTags, GitError> {
    let earlier = earlier_states(catalog);
    // A release that has itself moved is left out, and shows nothing.
    let mut accepted = new.clone();
    accepted.retain(|name, object| {
        earlier.iter().all(|old| old.moved_tag(name, object, &MovingTags::new()).is_none())
    });
    if let Some(copy) = copy {
        accepted.extend(copy.repository.peeled_tags().await?);
    }
    let tags = accepted.tags_by_commit();

    let mut verified = MovingTags::new();
    for (name, object) in possible_moves(catalog, new) {
        let mut commit = object.clone();
        if let Some(copy) = copy
            && !tags.contains_key(&object)
        {
            commit = copy.repository.peel(&object).await?.unwrap_or(commit);
        }
        if tags.get(&commit).is_some_and(|tags| is_moving(&name, tags)) {
            verified.insert(name, object);
        }
    }
    Ok(verified)
}

fn is_moving(name: &str, at_commit: &[String]) -> bool {
    name.strip_prefix(TAG_PREFIX).is_some_and(|tag| {
        let parsed = GitRef::parse(tag);
        parsed.name() == tag && parsed.tag_kind(at_commit) == TagKind::Moving
    })
}
