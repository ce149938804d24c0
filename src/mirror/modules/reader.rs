//! Reads module packages from a mirror, which may be somebody else's.

use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

use tokio::sync::OwnedMutexGuard;

use provender_foundation::address::{Getter, RemoteModule, query_pairs, split_query};
use provender_foundation::archive::{ChecksumSource, ModuleChecksum, ModuleFormat, unpack_module};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, MirrorAddition, ReasonDetail, ReasonKind,
};
use provender_foundation::fs::{ConfinedPath, DiskError, open_file};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;
use provender_packages::module::{
    ModuleDownload, ModuleDownloadError, ModuleDownloader, TagStatuses, archive_format,
    verify_checksum,
};
use provender_packages::provider::{add_to_mirror_hint, restore_hint};
use provender_protocols::git::{
    CommitLookup, GitSource, LockedCommit, Refs, TagDates, no_such_ref_error, source_errors,
};
use provender_protocols::registry::SpecifiedModule;
use provender_settings::ReleaseRules;

use crate::backend::PullTarget;
use crate::catalog::{archive_id, repository_address, source_id};
use crate::git::{RepositoryCopies, RepositoryCopy, has_moving_tag_statuses};
use crate::policy::check_denied;
use crate::{Catalog, CatalogId, Entry, EntryId, PackageFile, ReadOnlyMirror, Status};

/// Gets the packages of remote sources from a mirror instead of their servers.
#[derive(Debug)]
pub(crate) struct MirrorModuleReader {
    mirror: ReadOnlyMirror,
    downloader: ModuleDownloader,
    copies: RepositoryCopies,
}

impl MirrorModuleReader {
    pub(crate) fn new(mirror: ReadOnlyMirror, downloader: ModuleDownloader) -> Self {
        Self { mirror, downloader, copies: RepositoryCopies::default() }
    }

    /// Writes the package of `module` into the empty directory `dest`.
    ///
    /// Fails with kind `NotFound` if the mirror does not list it, and with `Verification` if it is
    /// damaged.
    pub(crate) async fn fetch_remote(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, Diagnostic> {
        let source = &module.module;
        if source.getter() == Getter::Git {
            return self.check_out(GitSource::from_module(module)?.with_locked(locked), dest).await;
        }

        let id = archive_id(source).ok_or_else(source_errors::bad_url)?;
        let catalog = self.mirror.read(&id).await?.catalog;
        let name = source.redacted().to_string();
        self.require_listed(&catalog, &name)?;
        let (package, file) =
            catalog.module_package(&EntryId::Source).ok_or_else(|| self.not_mirrored(&name))?;

        unpack_package(&self.mirror, &file, Some(source), dest, &self.downloader).await?;
        Ok(ModuleDownload::Files(package.identity()))
    }

    /// The branches and tags that the mirror has of a repository. Annotated tags are peeled only if
    /// `source` names a commit or a tag that may move.
    pub(crate) async fn refs(&self, source: &GitSource) -> Result<Refs, Diagnostic> {
        let (id, name) = source_id(source)?;
        let catalog = self.read_repository(&id, source).await?;
        self.require_listed(&catalog, &name)?;

        let stored = catalog.repository();
        let refs = stored.map(|stored| Refs::new(&stored.refs, stored.head.as_deref()));
        let mut refs = refs.unwrap_or_default();

        if source.git_ref().is_alias() && !refs.is_branch(source) {
            let mut slot = self.copies.lock(&id).await;
            refs.extend(self.open_copy(&mut slot, &catalog).await?.repository.peeled_tags().await?);
        }
        Ok(refs)
    }

    /// The tags of a repository that the mirror denies or deprecates.
    pub(crate) async fn tag_statuses(&self, source: &GitSource) -> Result<TagStatuses, Diagnostic> {
        let (id, _) = source_id(source)?;
        let catalog = self.mirror.read(&id).await?.catalog;
        if !has_moving_tag_statuses(&catalog) {
            return Ok(catalog.tag_statuses());
        }

        let mut slot = self.copies.lock(&id).await;
        self.open_copy(&mut slot, &catalog).await?.tag_statuses(&catalog).await
    }

    /// The dates of the tags that the mirror has of a repository.
    pub(crate) async fn tag_dates(&self, source: &GitSource) -> Result<TagDates, Diagnostic> {
        let (id, name) = source_id(source)?;
        let mut slot = self.copies.lock(&id).await;
        let catalog = self.mirror.read(&id).await?.catalog;
        self.require_listed(&catalog, &name)?;

        Ok(self.open_copy(&mut slot, &catalog).await?.repository.tag_dates().await?)
    }

    /// The catalog of a repository, and the locked slot that has its copy.
    ///
    /// Fails if the mirror does not list the repository, or lacks or denies the ref of `source`.
    pub(crate) async fn open_repository(
        &self,
        source: &GitSource,
    ) -> Result<(Arc<Catalog>, OwnedMutexGuard<Option<RepositoryCopy>>), Diagnostic> {
        let (id, name) = source_id(source)?;
        let mut slot = self.copies.lock(&id).await;
        let catalog = self.read_repository(&id, source).await?;
        self.require_listed(&catalog, &name)?;

        let copy = self.open_copy(&mut slot, &catalog).await?;
        if let Some(reference) = &source.reference {
            copy.check_tag(&catalog, source, &ReleaseRules::default()).await?;
            if copy.find_commit(source).await?.is_none() {
                return Err(self.not_mirrored(&format!("{name}?ref={reference}")));
            }
        }

        Ok((catalog, slot))
    }

    async fn check_out(
        &self,
        source: GitSource,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, Diagnostic> {
        let mut checkout =
            self.downloader.git.mirror_checkout(source, dest, self.downloader.limits);

        while let Some(job) = checkout.next_job() {
            let (id, name) = source_id(&job.source)?;
            let mut slot = self.copies.lock(&id).await;
            let catalog = self.read_repository(&id, &job.source).await?;
            self.require_listed(&catalog, &name)?;

            let copy = self.open_copy(&mut slot, &catalog).await?;
            if !job.is_submodule() {
                copy.check_tag(&catalog, &job.source, &ReleaseRules::default()).await?;
            }
            let commit = self.find_commit(copy, &job.source).await?;
            checkout.check_out(&job, &copy.repository, &commit).await?;
        }

        Ok(ModuleDownload::Checkout(checkout.finish()?))
    }

    /// The commit to check out for `source`.
    ///
    /// Fails with kind `NotFound` if the mirror lacks it.
    async fn find_commit(
        &self,
        copy: &mut RepositoryCopy,
        source: &GitSource,
    ) -> Result<CommitId, Diagnostic> {
        let (id, name) = source_id(source)?;
        let locked = match copy.look_up(source).await? {
            CommitLookup::Found(commit) => return Ok(commit),
            CommitLookup::MissingLocked { locked, .. } => locked.id,
            CommitLookup::NoSuchRef => {
                let reference = source.reference.as_deref().unwrap_or("HEAD");
                let hints = Diagnostic::from(no_such_ref_error(source)).hints();
                let error = self.not_mirrored(&format!("{name}?ref={reference}"));
                return Err(error.with_hints(hints));
            }
        };

        // The lock may be newer than the branch in the mirror. A server can pull the commit.
        let pinned = GitSource { reference: Some(locked.to_string()), ..source.clone() };
        let catalog = self.read_repository(&id, &pinned).await?;
        copy.update(&self.mirror, &catalog).await?;

        let commit = copy.find_commit(source).await?;
        commit.ok_or_else(|| self.not_mirrored(&format!("{name}?ref={locked}")))
    }

    /// Reads a repository's catalog. A pull-through server is always asked to pull first, since it
    /// decides when a branch is too old.
    pub(crate) async fn read_repository(
        &self,
        id: &CatalogId,
        source: &GitSource,
    ) -> Result<Arc<Catalog>, Diagnostic> {
        let address = repository_address(&source.url).ok_or_else(source_errors::bad_url)?;
        let target = PullTarget::Repository { address, reference: source.reference.clone() };
        if let Some(client) = self.mirror.pull_client(id).await? {
            client.pull(&target).await?;
        }

        Ok(self.mirror.read(id).await?.catalog)
    }

    async fn open_copy<'s>(
        &self,
        slot: &'s mut Option<RepositoryCopy>,
        catalog: &Catalog,
    ) -> Result<&'s mut RepositoryCopy, Diagnostic> {
        RepositoryCopy::open_in(slot, &self.downloader.git, &self.mirror, catalog).await
    }

    fn require_listed(&self, catalog: &Catalog, name: &str) -> Result<(), Diagnostic> {
        check_denied(catalog, &EntryId::Source, &ReleaseRules::default())?;

        match catalog.get(&EntryId::Source).map(Entry::status) {
            Some(Status::Listed) => Ok(()),
            Some(status @ Status::Pruned { .. }) => {
                let mirror = self.mirror.backend().location();
                Err(ErrorKind::NotFound
                    .error(format!("`{name}` is {status} (in `{mirror}`)"))
                    .hint(restore_hint(None, &mirror)))
            }
            Some(Status::Denied { .. } | Status::HeldBack { .. }) | None => {
                Err(self.not_mirrored(name))
            }
        }
    }

    fn not_mirrored(&self, name: &str) -> Diagnostic {
        let mirror = self.mirror.backend().location();
        let fact = ReasonDetail::new(format!("`{name}`"), "");

        ErrorKind::NotFound
            .error(format!("the mirror `{mirror}` does not have `{name}`"))
            .hint(add_to_mirror_hint(MirrorAddition::new(None, &mirror)))
            .with_reason(ReasonKind::NotMirrored(mirror).with([fact]))
    }
}

/// The digest in the `checksum` of a source. A checksum file is only read from the origin.
fn checksum(source: &RemoteModule) -> Result<Option<ModuleChecksum>, Diagnostic> {
    let pairs = query_pairs(split_query(source.url()).1).unwrap_or_default();
    let text = pairs.iter().find(|(key, _)| key == "checksum");

    Ok(match text.map(|(_, text)| ChecksumSource::parse(text)).transpose()? {
        Some(ChecksumSource::Digest(checksum)) => Some(checksum),
        Some(ChecksumSource::File(_)) | None => None,
    })
}

/// Verifies the file of a registry version or an archive, and unpacks it into the empty directory
/// `dest`. `source` is the source in the module call, or `None` for a registry version.
pub(crate) async fn unpack_package(
    mirror: &ReadOnlyMirror,
    file: &PackageFile,
    source: Option<&RemoteModule>,
    dest: &ConfinedPath,
    downloader: &ModuleDownloader,
) -> Result<(), Diagnostic> {
    let checksum = source.map_or(Ok(None), checksum)?;
    let declared = source.and_then(|source| archive_format(source, downloader.tool));

    let archive = mirror.fetch_verified(file).await?;
    let dest = dest.clone();
    let limits = downloader.limits;

    let unpack = move || -> Result<(), ModuleDownloadError> {
        verify_checksum(&archive, checksum.as_ref())?;
        unpack_module(&archive, stored_format(&archive, declared)?, &dest, limits)?;
        Ok(())
    };
    Ok(run_blocking(unpack).await?)
}

/// The format of a mirror's file, given the format that the caller's URL has `declared`.
///
/// One file can be both a tar.gz and a zip archive, with different contents. The tools go by the
/// URL, so we must do the same (promise 4). The exception is a file that starts like a zip archive:
/// a mirror may have packed it, and it is valid in no other format.
fn stored_format(path: &Path, declared: Option<ModuleFormat>) -> Result<ModuleFormat, DiskError> {
    let mut start = Vec::new();
    let read = open_file(path).and_then(|file| file.take(2).read_to_end(&mut start));
    read.map_err(DiskError::wrap("read", path))?;

    if start == b"PK" {
        return Ok(ModuleFormat::Zip);
    }
    Ok(declared.unwrap_or(ModuleFormat::Zip))
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::Tool;

    use super::*;

    #[test]
    fn equivalent_urls_share_a_catalog() {
        for (other, is_same) in [
            ("https://me@H.example:443/m?b=2&a=1", true),
            ("https://me:secret@h.example/m?a=1&b=2&archive=zip&checksum=md5:00", true),
            ("https://you@h.example/m?a=1&b=2", false),
            ("https://me@h.example/m?a=1&b=3", false),
            ("http://me@h.example/m?a=1&b=2", false),
            ("http::https://me@h.example/m?a=1&b=2", true),
            ("s3::https://me@h.example/m?a=1&b=2", false),
        ] {
            let id = |text| archive_id(&RemoteModule::parse(text, Tool::Tofu).unwrap()).unwrap();
            assert_eq!(id(other) == id("https://me@h.example/m?a=1&b=2"), is_same, "{other}");
        }
    }
}
