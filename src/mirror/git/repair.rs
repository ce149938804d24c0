//! Repairs a mirrored repository whose bundles are missing or damaged, or lack the objects of a ref.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::CommitId;
use provender_foundation::task::boxed;
use provender_protocols::git::{GitClient, GitError, GitSource};
use provender_protocols::http::SpecifiedBy;

use crate::catalog::{Bundle, Repository};
use crate::git::copy::RepositoryCopy;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, Mirror, Overwrite, StagedFile,
};

/// Replaces the bundles of a repository by a single bundle with the same refs. Objects that are in
/// no intact bundle are fetched from the origin.
pub(crate) async fn repair_repository(
    git: &GitClient,
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
) -> Result<(), Diagnostic> {
    let urls = snapshot.catalog.repository().into_iter().flat_map(|stored| &stored.urls);
    let source =
        urls.filter_map(|url| GitSource::parse(url).ok()).find(|source| !source.is_local());
    let mut source = source.ok_or_else(|| {
        ErrorKind::NotFound
            .error(format!("the mirror does not know the URL of `{}`", snapshot.catalog.name()))
            .hint("delete the damaged bundle, and mirror the module again")
    })?;

    // A third party may have chosen the recorded URLs. Fetching one from this machine's disk, or with
    // the user's logins, could copy a private repository into the mirror (promise 6).
    source.specified_by = SpecifiedBy::ThirdParty;

    rewrite_bundles(git, mirror, snapshot, &source).await
}

#[boxed]
pub(super) async fn rewrite_bundles(
    git: &GitClient,
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
    source: &GitSource,
) -> Result<(), Diagnostic> {
    let id = snapshot.catalog.id.clone();
    let files = snapshot.catalog.files().collect::<Vec<_>>();
    let Some(mut old) = snapshot.catalog.repository().cloned() else { return Ok(()) };

    let mut copy = RepositoryCopy::empty(git, old.refs.values().next()).await?;
    git.fetch_objects(&mut copy.repository, source, &shared_objects(git, source, &old).await?)
        .await?;
    for file in &files {
        if let Err(error) = copy.add_bundle(mirror, file).await {
            tracing::info!("skipping `{}`: {error}", file.path);
        }
    }

    // With all its bundles intact, a repository lacks only objects that it never had.
    let mut dangling = Vec::new();
    let objects = old.refs.values().cloned().collect();
    let fetched = git.fetch_objects(&mut copy.repository, source, &objects).await;
    if copy.bundles.len() == files.len() && matches!(fetched, Ok(()) | Err(GitError::Failed { .. }))
    {
        dangling = dangling_refs(git, &mut copy, source, &old).await?;
        old.refs.retain(|name, _| !dangling.contains(name));
    } else {
        fetched?;
    }

    copy.set_refs(&old)?;
    let path = copy.repository.write_bundle([]).await?;
    let bundle = put_bundle(mirror, &id, path.unchecked()).await?;

    let replace = |catalog: &mut Catalog| {
        catalog.repack_repository(&old.bundles, bundle, &dangling);
        Ok(())
    };
    mirror.update(snapshot, replace).await?;

    for name in dangling {
        tracing::warn!(
            "removed `{name}` from `{}`, because neither the mirror nor its origin has its objects",
            old.source
        );
    }
    Ok(())
}

/// The refs whose objects are incomplete, even after asking the origin for each.
async fn dangling_refs(
    git: &GitClient,
    copy: &mut RepositoryCopy,
    source: &GitSource,
    stored: &Repository,
) -> Result<Vec<String>, GitError> {
    if is_complete(copy, stored.refs.values()).await? {
        return Ok(Vec::new());
    }

    let mut dangling = Vec::new();
    for (name, object) in &stored.refs {
        match git.fetch_objects(&mut copy.repository, source, &[object.clone()].into()).await {
            Err(error @ GitError::Failed { .. }) => {
                tracing::info!("cannot fetch `{name}`: {error}");
            }
            result => result?,
        }
        if !is_complete(copy, [object]).await? {
            dangling.push(name.clone());
        }
    }

    // The fetches may have failed because the origin is down, which says nothing about the refs.
    git.list_refs_unless(source, |_| false).await?;
    Ok(dangling)
}

/// Whether `copy` has `objects`, and all that they lead to.
async fn is_complete<'o>(
    copy: &RepositoryCopy,
    objects: impl IntoIterator<Item = &'o CommitId>,
) -> Result<bool, GitError> {
    match copy.repository.leads_to([], objects).await {
        Err(GitError::Failed { .. }) => Ok(false),
        result => result.map(|_| true),
    }
}

/// The objects of the origin's refs that the mirror also has a ref for. Intact bundles may build on
/// their history.
async fn shared_objects(
    git: &GitClient,
    source: &GitSource,
    stored: &Repository,
) -> Result<BTreeSet<CommitId>, GitError> {
    let origin = git.list_refs(source).await?;
    let shared = origin.objects().filter(|(name, _)| stored.refs.contains_key(*name));
    Ok(shared.map(|(_, object)| object.clone()).collect())
}

pub(super) async fn put_bundle(
    mirror: &Mirror,
    id: &CatalogId,
    path: &Path,
) -> Result<Bundle, Diagnostic> {
    let staged = StagedFile::copy(mirror, id, path).await?;
    let bundle = Bundle { sha256: staged.sha256, size: staged.size };
    let contents =
        EntryContents::Repository(Repository { bundles: vec![bundle], ..Repository::default() });

    // Overwriting is safe, because a bundle's file name is its digest.
    staged.put(mirror, id, &Entry::new(contents), Overwrite::Replace).await?;
    Ok(bundle)
}
