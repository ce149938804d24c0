//! Verifies the packages of a transfer, and stores them before their catalog lists them.

use std::path::PathBuf;
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;

use provender_foundation::archive::hash_zip;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint};
use provender_foundation::fs::{ConfinedPath, TempFile, copy_hashed_to};
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_protocols::git::{GitClient, Refs};

use crate::catalog::{ProviderPackage, Repository, replaced_error};
use crate::git::{RepositoryCopy, suspect_refs, verified_moves};
use crate::transfer::export_file::ExportFile;
use crate::transfer::import::{CatalogImport, ImportPass, Importer};
use crate::transfer::source::SourceMirror;
use crate::{Catalog, EntryContents, EntryId, Overwrite, PackageFile};

const DAMAGED_SOURCE_HINT: &str = "the other mirror is damaged or was changed; after finding the cause, its operator can run `provender mirror verify --mirror MIRROR --fix`";

impl Importer<'_> {
    pub(super) async fn add_packages(
        &self,
        pass: ImportPass<'_>,
        addition: &mut CatalogImport,
        permits: &Semaphore,
    ) {
        let planned = &*addition;
        let add = |file| async move {
            // Acquiring cannot fail, because the semaphore is never closed.
            let _permit = permits.acquire().await;
            let error = self.add_package(pass, planned, file).await.err()?;
            Some((PackageFile::clone(file).entry, error))
        };

        let results = stream::iter(planned.needed.iter().map(add)).buffer_unordered(self.jobs);
        let failures = results.filter_map(std::future::ready).collect().await;
        addition.fail(failures);
    }

    async fn add_package(
        &self,
        pass: ImportPass<'_>,
        addition: &CatalogImport,
        file: &PackageFile,
    ) -> Result<(), Diagnostic> {
        let staging = self.mirror.backend().staging_path(&file.path);
        let claimed = addition.incoming.provider_package(file);

        // An interrupted transfer may have stored the package already.
        let target = &addition.merged.stored_file(file);
        if addition.inventory.has_stray(target)
            && !matches!(pass, ImportPass::Verify(..))
            && let Some(stray) = self.mirror.locate(target).await?
            && self.mirror.backend().size(&stray).await? == Some(file.size)
            && let Ok(copy) = self.mirror.fetch_verified(&stray).await
        {
            return verify_h1(copy.to_path_buf(), claimed).await;
        }

        let beside = match pass {
            ImportPass::Verify(_, temporary) => temporary.join("package"),
            ImportPass::Store(_) | ImportPass::Copy(_) => staging,
        };
        let content = match addition.repacked.get(&file.entry) {
            Some(sent) => self.receive_repacked(pass, sent, file.sha256, beside).await?,
            None => pass.receive(&addition.original.stored_file(file), beside).await?,
        };

        match pass {
            ImportPass::Verify(..) => return verify_h1(content.path().to_owned(), claimed).await,
            ImportPass::Store(_) => {}
            ImportPass::Copy(_) => verify_h1(content.path().to_owned(), claimed).await?,
        }

        // Replace a package that the catalog already has: it is damaged, or `merge` has accepted
        // the change.
        let stored = addition.snapshot.catalog.files_of(&target.entry);
        let is_repair = stored.iter().any(|old| target.is_at(&old.path));
        let overwrite = if is_repair { Overwrite::Replace } else { self.overwrite };
        self.mirror.put(target, content, overwrite).await
    }

    /// Opens a repository that the transfer changes, with its new bundles. Leaves it out if a ref lacks
    /// its objects, which would break the stored tags, too, or if a new ref would hide one of them.
    pub(super) async fn check_repository(&self, addition: &mut CatalogImport) {
        let id = EntryId::Source;
        let Some(planned) = addition.merged.repository() else { return };
        let is_unchanged =
            addition.snapshot.catalog.repository().is_some_and(|stored| {
                stored.refs == planned.refs && stored.bundles == planned.bundles
            });
        if is_unchanged || addition.merged.is_unlisted(&id) || addition.incoming.get(&id).is_none()
        {
            return;
        }

        let Some(git) = &self.git else {
            tracing::warn!("cannot check the refs of repositories without `git`");
            return self.refuse_suspect_refs(addition, "install `git`".into());
        };

        match self.checked_refs(git, addition).await {
            Ok(repository) => {
                addition.incoming.accept_verified(EntryContents::Repository(repository));
            }
            Err(error) => match self.stored_damage(git, &addition.snapshot.catalog).await {
                None => addition.fail(vec![(id, error)]),
                // The source is not to blame, and its commits will be needed after the repair.
                Some(damage) => {
                    addition.summary.failures.push(damage);
                    self.refuse_suspect_refs(addition, self.mirror.repair_hint());
                }
            },
        }
    }

    /// The error of a listed repository that git cannot open, even without the transfer's changes.
    async fn stored_damage(&self, git: &GitClient, stored: &Catalog) -> Option<Diagnostic> {
        stored.get(&EntryId::Source).filter(|entry| entry.status().is_listed())?;

        let error = RepositoryCopy::open(git, self.mirror, stored).await.err()?;
        (error.kind() == ErrorKind::Verification).then_some(error)
    }

    /// For a repository that cannot be opened: fails its entry if a new ref may hide a stored one.
    fn refuse_suspect_refs(&self, addition: &mut CatalogImport, hint: Hint) {
        if self.overwrite == Overwrite::Refuse
            && let Some(planned) = addition.merged.repository()
            && let Some((name, _)) = suspect_refs(&addition.snapshot.catalog, planned).pop()
        {
            let message = format!("cannot tell whether its new ref `{name}` hides a stored one");
            let error = ErrorKind::Verification.error(message).hint(hint);
            addition.fail(vec![(EntryId::Source, error)]);
        }
    }

    /// The incoming repository, without the new refs that merely repeat a stored name, and with the
    /// tags that it may move. The merge refuses it if it moves any other.
    async fn checked_refs(
        &self,
        git: &GitClient,
        addition: &CatalogImport,
    ) -> Result<Repository, Diagnostic> {
        let mut new = addition.incoming.repository().cloned().unwrap_or_default();

        let copy =
            RepositoryCopy::open(git, self.mirror, &addition.merged).await.map_err(|error| {
                if error.kind() != ErrorKind::Verification {
                    return error;
                }
                let message = "its bundles lack the objects of a ref";
                ErrorKind::Verification.error(message).caused_by(&error).hint(DAMAGED_SOURCE_HINT)
            })?;

        if self.overwrite == Overwrite::Refuse {
            let hiding = copy.leave_out_hiding_refs(&addition.snapshot.catalog, &mut new).await?;
            if let Some(hiding) = hiding.iter().find(|hiding| hiding.is_other_commit) {
                return Err(replaced_error("it", &hiding.conflict()));
            }
        }

        let refs = Refs::new(&new.refs, None);
        new.moving_tags = verified_moves(&addition.snapshot.catalog, &refs, Some(&copy)).await?;
        Ok(new)
    }
}

impl ImportPass<'_> {
    /// Copies the source's package `file` to a temporary file, and compares it with its digest.
    pub(super) async fn receive(
        self,
        file: &PackageFile,
        beside: ConfinedPath,
    ) -> Result<TempFile, Diagnostic> {
        match self {
            Self::Verify(export, _) | Self::Store(export) => extract(export, file, beside).await,
            Self::Copy(source) => download(source, file, beside).await,
        }
    }
}

async fn extract(
    export: &Arc<ExportFile>,
    file: &PackageFile,
    beside: ConfinedPath,
) -> Result<TempFile, Diagnostic> {
    let export = Arc::clone(export);
    let sha256 = file.sha256;
    let size = file.size;

    run_cpu_bound(move || {
        let content = TempFile::create_beside(&beside)?;
        export.copy_package(sha256, size, content.file()).map(|()| content)
    })
    .await
}

/// Copies a package from the source mirror to a temporary file. Verifies the copy, because somebody
/// else may change the original meanwhile.
async fn download(
    source: &SourceMirror,
    file: &PackageFile,
    beside: ConfinedPath,
) -> Result<TempFile, Diagnostic> {
    let path = source.backend().display_path(&file.path);
    let error = |problem: &str| {
        ErrorKind::Verification.error(format!("`{path}` {problem}")).hint(DAMAGED_SOURCE_HINT)
    };

    let original = if let Some(archive) = source.unindexed_archive(file).await? {
        archive
    } else {
        let found = source.locate(file).await?.ok_or_else(|| error("is missing"))?;
        source.backend().fetch(&found).await?
    };

    let content = run_blocking(move || TempFile::create_beside(&beside)).await?;
    if copy_hashed_to(&original, &content).await? != (file.sha256, file.size) {
        return Err(error("differs from its catalog"));
    }

    Ok(content)
}

/// Compares the claimed `h1:` hash with the archive. No signature covers that hash, and clients
/// write it to their lock files.
async fn verify_h1(archive: PathBuf, claimed: Option<&ProviderPackage>) -> Result<(), Diagnostic> {
    let Some(ProviderPackage { h1: claimed, .. }) = claimed else { return Ok(()) };

    let h1 = run_cpu_bound(move || hash_zip(&archive)).await?;
    if h1 == *claimed {
        return Ok(());
    }

    let message = format!("its package has the hash `{h1}`, but its catalog has `{claimed}`");
    Err(ErrorKind::Verification.error(message).hint(DAMAGED_SOURCE_HINT))
}
