//! Temporary local copies of the git repositories in a mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::sync::{Mutex, OwnedMutexGuard};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::{CommitId, Sha256Digest};
use provender_packages::context::RunContext;
use provender_protocols::git::{
    BRANCH_PREFIX, CommitLookup, GitClient, GitError, GitRepository, GitSource, GitWorkspace, Refs,
};

use crate::catalog::Repository;
use crate::{Catalog, CatalogId, PackageFile, ReadOnlyMirror};

/// A repository in a temporary directory, with the refs of a catalog. It is deleted when dropped.
#[derive(Debug)]
pub struct RepositoryCopy {
    pub(crate) repository: GitRepository,
    /// The bundles whose objects this copy already has.
    pub(super) bundles: Vec<Sha256Digest>,
    /// The full names of the refs.
    refs: BTreeSet<String>,
}

/// The temporary copies of mirrored repositories that a run has made, so that it reads each bundle
/// once.
#[derive(Debug, Default)]
pub struct RepositoryCopies(
    parking_lot::Mutex<BTreeMap<CatalogId, Arc<Mutex<Option<RepositoryCopy>>>>>,
);

impl RepositoryCopies {
    /// Locks the slot for the copy of a repository, waiting for other tasks that use it. The slot
    /// holds `None` until a copy is made.
    pub async fn lock(&self, id: &CatalogId) -> OwnedMutexGuard<Option<RepositoryCopy>> {
        let copy = Arc::clone(self.0.lock().entry(id.clone()).or_default());
        copy.lock_owned().await
    }
}

/// The full name of the branch that a `source` with `depth` means, if the repository has it.
pub(super) fn shallow_branch(source: &GitSource) -> Option<String> {
    if source.depth.is_none() || source.commit().is_some() {
        return None;
    }
    source.reference.as_ref().map(|name| format!("{BRANCH_PREFIX}{name}"))
}

/// A client for opening a mirror's repositories; `None` if `git` is not installed. A machine that only
/// carries a mirror need not have it.
pub(crate) fn local_git(context: &RunContext<'_>) -> Option<GitClient> {
    context.shared.remote.environment.find_program("git").map(|_| context.local_git())
}

impl RepositoryCopy {
    /// Copies the repository of a catalog.
    ///
    /// Fails with kind `Verification` if a bundle is damaged, or if the bundles lack an object.
    pub(crate) async fn open(
        git: &GitClient,
        mirror: &ReadOnlyMirror,
        catalog: &Catalog,
    ) -> Result<Self, Diagnostic> {
        let sample = catalog.repository().and_then(|stored| stored.refs.values().next());
        let mut copy = Self::empty(git, sample).await?;
        copy.update(mirror, catalog).await?;
        Ok(copy)
    }

    /// Whether the `origin` refs of `source` lead to all objects of the repository in `catalog`, so that it
    /// could be fetched again. Makes a copy only if the origin lacks the object of a stored ref.
    ///
    /// Fails if the copy cannot be made, or the origin cannot be fetched from.
    pub async fn is_contained_in_origin(
        git: &GitClient,
        mirror: &ReadOnlyMirror,
        catalog: &Catalog,
        source: &GitSource,
        origin: &Refs,
    ) -> Result<bool, Diagnostic> {
        let tips: BTreeSet<CommitId> = origin.objects().map(|(_, object)| object.clone()).collect();
        let stored = catalog.repository().into_iter().flat_map(|stored| stored.refs.values());
        let others: Vec<&CommitId> = stored.filter(|object| !tips.contains(*object)).collect();
        if others.is_empty() {
            return Ok(true);
        }

        let mut copy = Self::open(git, mirror, catalog).await?;
        git.fetch_objects(&mut copy.repository, source, &tips).await?;
        Ok(copy.repository.leads_to(&tips, others).await?)
    }

    /// Copies the repository of `catalog` into `slot`, or updates the copy that is already there.
    ///
    /// Fails if git cannot run or the mirror cannot be read, and with kind `Verification` if a
    /// bundle is missing or damaged. `slot` is then empty.
    pub async fn open_in<'s>(
        slot: &'s mut Option<Self>,
        git: &GitClient,
        mirror: &ReadOnlyMirror,
        catalog: &Catalog,
    ) -> Result<&'s mut Self, Diagnostic> {
        let Some(mut copy) = slot.take() else {
            return Ok(slot.insert(Self::open(git, mirror, catalog).await?));
        };

        copy.update(mirror, catalog).await?;
        Ok(slot.insert(copy))
    }

    pub(super) async fn empty(
        git: &GitClient,
        sample: Option<&CommitId>,
    ) -> Result<Self, GitError> {
        let repository = git.create_repository(sample).await?;
        Ok(Self { repository, bundles: Vec::new(), refs: BTreeSet::new() })
    }

    /// Updates this copy to the refs in `catalog`, and unpacks the bundles that it lacks.
    pub(crate) async fn update(
        &mut self,
        mirror: &ReadOnlyMirror,
        catalog: &Catalog,
    ) -> Result<(), Diagnostic> {
        let count = self.bundles.len();
        let is_first = self.refs.is_empty();
        let damaged = |error: GitError| match error {
            GitError::Failed { .. } => ErrorKind::Verification
                .error(format!("the mirror's copy of `{}` is damaged", catalog.name()))
                .caused_by(&error)
                .hint(mirror.repair_hint()),
            GitError::Offline
            | GitError::SubmoduleOutside(_)
            | GitError::Disk(_)
            | GitError::Other(_) => error.into(),
        };

        for file in catalog.files().collect::<Vec<_>>() {
            self.add_bundle(mirror, &file).await.map_err(damaged)?;
        }
        self.set_refs(catalog.repository().unwrap_or(&Repository::default()))?;

        if self.bundles.len() > count || is_first && !self.refs.is_empty() {
            self.repository.check_connectivity().await.map_err(damaged)?;
        }

        Ok(())
    }

    pub(super) async fn add_bundle(
        &mut self,
        mirror: &ReadOnlyMirror,
        file: &PackageFile,
    ) -> Result<(), GitError> {
        if !self.bundles.contains(&file.sha256) {
            let bundle = mirror.fetch_verified(file).await?;
            self.repository.add_bundle(&bundle).await?;
            self.bundles.push(file.sha256);
        }

        Ok(())
    }

    pub(super) fn set_refs(&mut self, state: &Repository) -> Result<(), GitError> {
        self.refs = state.refs.keys().cloned().collect();
        self.repository.set_refs(&state.refs, state.head.as_deref())
    }

    /// The commit to check out for `source`. A copy has the whole history, so `depth` matters only in
    /// that it prefers a branch to a tag of the same name, as `git clone --branch` does.
    pub(crate) async fn look_up(&self, source: &GitSource) -> Result<CommitLookup, GitError> {
        let branch = shallow_branch(source).filter(|branch| self.refs.contains(branch));
        let reference = branch.or(source.reference.clone());

        self.repository.look_up(&GitSource { depth: None, reference, ..source.clone() }).await
    }

    /// The commit to check out for `source`; `None` if the copy lacks the ref or its locked commit.
    ///
    /// Fails if git cannot run or cannot read the copy.
    pub async fn find_commit(&self, source: &GitSource) -> Result<Option<CommitId>, GitError> {
        Ok(match self.look_up(source).await? {
            CommitLookup::Found(commit) => Some(commit),
            CommitLookup::MissingLocked { .. } | CommitLookup::NoSuchRef => None,
        })
    }

    /// The workspace in which git commands run on this copy.
    pub fn workspace(&self) -> &GitWorkspace {
        &self.repository.workspace
    }
}
