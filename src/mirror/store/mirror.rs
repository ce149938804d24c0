//! [`Mirror`]: the operations that every command is made of.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::ready;
use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{DiskError, FileLock, TempFile, copy_hashed_to};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::boxed;

use crate::backend::{DirectoryStore, MAX_CONCURRENT_REQUESTS, MirrorWrite};
use crate::catalog::Removal;
use crate::policy::MirrorRules;
use crate::store::dates::EarlierVersions;
use crate::store::migrate::Unmigrated;
use crate::store::serving::mark_pulled;
use crate::store::uploads::OwnUploads;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryId, IndexScope, MirrorPlan, Overwrite,
    PackageFile, Quota, ReadOnlyMirror, RecordedRules,
};

/// How often a catalog update is attempted when it keeps losing the race against other writers.
pub(crate) const MAX_ATTEMPTS: u32 = 200;

/// Without locks, a writer counts as gone if the files of its catalog do not change for this long.
const WRITER_TIMEOUT: Duration = Duration::from_secs(2);

/// An open mirror in a directory, a bucket or an OCI registry, which can be listed and changed.
///
/// Commands get one from [`crate::open_mirror`]. A writer stores packages first, and then calls
/// [`Self::update`], which replaces the catalog and regenerates the index files. In that order,
/// clients are never offered a package before it is stored. The methods for reading come from
/// [`ReadOnlyMirror`]. Clones share the backend.
#[derive(Debug, Clone)]
pub struct Mirror {
    backend: Arc<dyn MirrorWrite>,
    pub(super) read_only: ReadOnlyMirror,
    /// The size limit of a pull-through server; `None` for other writers. See [`Self::for_pull`].
    quota: Option<Arc<dyn Quota>>,
    pub(super) uploads: Arc<OwnUploads>,

    pub(super) unmigrated: Arc<Mutex<Unmigrated>>,
    /// `None` unless this writer dates new versions; see [`Self::dating_new_versions`].
    pub(super) earlier_versions: Option<Arc<EarlierVersions>>,
}

/// Changes a copy of a catalog. It also gets the stored one.
type CatalogChange<'a> = dyn FnMut(&mut Catalog, &Catalog) -> Result<(), Diagnostic> + Send + 'a;

/// A catalog that was stored, but whose index files are not written yet.
pub(crate) struct UnindexedCatalog {
    /// The entries whose index files may have changed.
    changed: BTreeSet<EntryId>,
    /// The packages to delete once no index file lists them.
    replaced: Vec<PackageFile>,
    /// Tells `mirror verify` that the files still differ from the catalog.
    _lock: Option<FileLock>,
}

impl Deref for Mirror {
    type Target = ReadOnlyMirror;

    fn deref(&self) -> &ReadOnlyMirror {
        &self.read_only
    }
}

impl Mirror {
    pub(crate) fn new(backend: Arc<dyn MirrorWrite>) -> Self {
        let read_only = ReadOnlyMirror::new(Arc::clone(&backend));
        Self {
            backend,
            read_only,
            quota: None,
            uploads: Arc::default(),

            unmigrated: Arc::default(),
            earlier_versions: None,
        }
    }

    /// The mirror in `dir`, which need not exist. Does not access the disk.
    pub fn in_directory(dir: impl Into<PathBuf>) -> Self {
        Self::new(Arc::new(DirectoryStore::new(dir.into())))
    }

    /// Returns a handle for a pull-through server: each package must reserve space from `quota`,
    /// and new entries are marked as pulled. It counts as a writer of its own.
    #[must_use]
    pub fn for_pull(&self, quota: Arc<dyn Quota>) -> Self {
        Self { quota: Some(quota), uploads: Arc::default(), ..self.clone() }
    }

    /// Returns a handle for one run of `mirror`, which gives a version without a date the time at
    /// which it has appeared.
    #[must_use]
    pub(crate) fn dating_new_versions(&self) -> Self {
        Self { earlier_versions: Some(Arc::default()), ..self.clone() }
    }

    /// The storage. Writing to it directly does not update catalogs or index files.
    pub fn backend(&self) -> &dyn MirrorWrite {
        &*self.backend
    }

    /// Reads a catalog that the caller will change. Fails before any package is stored or deleted
    /// if [`Self::update`] would refuse it, or its files would lie among the catalogs.
    pub(crate) async fn read_for_update(
        &self,
        id: &CatalogId,
    ) -> Result<CatalogSnapshot, Diagnostic> {
        id.check_dirs()?;
        Box::pin(self.known_rules()).await?;

        let snapshot = self.read(id).await?;
        snapshot.catalog.check_understood()?;
        Ok(snapshot)
    }

    /// Reads all catalogs in order, a few at a time. A damaged one is left out with a warning.
    ///
    /// Fails if the catalogs cannot be listed. Any other failure to read one is an error in the stream.
    pub async fn read_all(
        &self,
    ) -> Result<BoxStream<'_, Result<CatalogSnapshot, Diagnostic>>, Diagnostic> {
        const READ_AHEAD: usize = 4;

        let ids = stream::iter(self.backend.catalog_ids().await?);
        let snapshots = ids.map(move |id| async move { self.read_intact(&id).await });
        Ok(snapshots.buffered(READ_AHEAD).try_filter_map(|snapshot| ready(Ok(snapshot))).boxed())
    }

    /// Changes a catalog by compare-and-swap, then writes its index files. Store the
    /// packages first. `change` runs again if another writer came first, and `snapshot` is current
    /// afterwards. Each call takes time in proportion to the catalog, so collect changes.
    ///
    /// `change` sees the packages that another program has listed, because they are adopted first.
    /// The files of the packages that it replaces are deleted last.
    ///
    /// Fails if `change` or the storage fails, a changed entry is invalid, the stored catalog is damaged or needs a newer
    /// version of this program, a listed archive cannot be adopted, or other writers come first in
    /// every attempt.
    pub async fn update<T: Send>(
        &self,
        snapshot: &mut CatalogSnapshot,
        mut change: impl FnMut(&mut Catalog) -> Result<T, Diagnostic> + Send,
    ) -> Result<T, Diagnostic> {
        self.adopt(snapshot).await?;

        let mut result = None;
        let mut change = |catalog: &mut Catalog, earlier: &Catalog| {
            result = Some(change(catalog)?);
            if self.quota.is_some() {
                mark_pulled(catalog, earlier, Timestamp::now());
            }
            if let Some(versions) = &self.earlier_versions {
                versions.date_new_versions(catalog, earlier, Timestamp::now());
            }
            Ok(())
        };
        let swapped = self.swap(snapshot, &mut change).await?;

        // Leave the index files alone if a newer `provender` has written the catalog.
        if snapshot.catalog.check_understood().is_ok() {
            self.write_index(snapshot, swapped.changed).await?;
            Box::pin(self.finish_uploads(&snapshot.catalog, swapped.replaced)).await?;
            self.note_unmigrated(&snapshot.catalog);
        }
        Ok(result.expect("a swap succeeds only after its change"))
    }

    /// The compare-and-swap of [`Self::update`]. `change` also gets the stored catalog. The
    /// recorded rules apply to its result, so no writer lists a version that they deny.
    ///
    /// It has no type parameters, so that it is compiled once for all its callers.
    #[boxed]
    pub(crate) async fn swap(
        &self,
        snapshot: &mut CatalogSnapshot,
        change: &mut CatalogChange<'_>,
    ) -> Result<UnindexedCatalog, Diagnostic> {
        // Rules that were read long ago may deny what their operator has allowed since.
        let mut rules = Box::pin(self.known_rules()).await?;
        if !rules.is_empty() {
            rules = Box::pin(self.recorded_rules()).await?;
        }

        let mut swapped = Box::pin(self.swap_under(&rules, snapshot, change)).await?;
        if swapped.changed.is_empty() {
            return Ok(swapped);
        }

        // An operator who has recorded rules meanwhile may have read the catalog before this write.
        let current = Box::pin(self.recorded_rules()).await?;
        if current != rules {
            let mut keep = |_: &mut Catalog, _: &Catalog| Ok(());
            let again = Box::pin(self.swap_under(&current, snapshot, &mut keep)).await?;
            swapped.changed.extend(again.changed);
        }

        // An earlier release has recorded rules without their public copy.
        Box::pin(self.write_public_rules()).await?;
        Ok(swapped)
    }

    async fn swap_under(
        &self,
        rules: &RecordedRules,
        snapshot: &mut CatalogSnapshot,
        change: &mut CatalogChange<'_>,
    ) -> Result<UnindexedCatalog, Diagnostic> {
        for attempt in 0..MAX_ATTEMPTS {
            self.refresh(snapshot).await?;

            let mut catalog = Catalog::clone(&snapshot.catalog);
            change(&mut catalog, &snapshot.catalog)?;
            if snapshot.catalog.check_understood().is_ok() {
                MirrorRules::new(rules).apply(&mut catalog);
            }
            if catalog != *snapshot.catalog {
                snapshot.catalog.check_understood()?;
            }
            Box::pin(self.copy_renamed(&catalog, &snapshot.catalog)).await?;
            Box::pin(self.leave_out_missing(&mut catalog, &snapshot.catalog)).await?;

            let changed = catalog.changed_since(&snapshot.catalog);
            let replaced = catalog.replaced_since(&snapshot.catalog);
            let mut lock = None;
            if catalog != *snapshot.catalog {
                catalog.validate_changes(&snapshot.catalog)?;
                for file in &replaced {
                    Box::pin(self.mark(file)).await?;
                }

                lock = self.backend.lock_for_writing().await?;
                let catalog = Arc::new(catalog);
                let written = self.backend.write_catalog(&catalog, snapshot.revision.as_ref());
                let Some(revision) = written.await? else {
                    tokio::time::sleep(backoff(attempt)).await;
                    continue;
                };
                *snapshot = CatalogSnapshot { catalog, revision: Some(revision) };
            }

            return Ok(UnindexedCatalog { changed, replaced, _lock: lock });
        }

        Err(self.contention_error(&snapshot.catalog))
    }

    /// Stores the module packages of an `earlier` catalog under the other names that `catalog` gives them.
    /// The old files count as replaced.
    async fn copy_renamed(&self, catalog: &Catalog, earlier: &Catalog) -> Result<(), Diagnostic> {
        if !matches!(catalog.id, CatalogId::Module(_)) {
            return Ok(());
        }

        for old in catalog.replaced_since(earlier) {
            let new = catalog.files_of(&old.entry).pop();
            if let Some(new) = new.filter(|new| new.is_same_package(&old))
                && self.locate(&old).await?.is_some()
            {
                let original = self.fetch_verified(&old).await?;
                let copy = StagedFile::copy(self, &catalog.id, &original).await?;
                self.put(&new, copy.content, Overwrite::Refuse).await?;
            }
        }

        Ok(())
    }

    /// The rule that a package is never listed without its file (promise 10). `mirror delete` and an
    /// interrupted `mirror prune` leave entries without files, and another process may have deleted a
    /// file since this writer has seen it. Such packages stay out of `catalog`.
    ///
    /// Fails if that would cost a package that clients are offered, or a published version.
    async fn leave_out_missing(
        &self,
        catalog: &mut Catalog,
        earlier: &Catalog,
    ) -> Result<(), Diagnostic> {
        let unless_found = |file: PackageFile| async move {
            Ok::<_, Diagnostic>(self.locate(&file).await?.is_none().then_some(file))
        };
        let checks = stream::iter(catalog.newly_listed(earlier)).map(unless_found);
        let missing: Vec<_> =
            checks.buffered(MAX_CONCURRENT_REQUESTS).boxed().try_collect().await?;

        for file in missing.into_iter().flatten() {
            // A published version stays, so that `mirror verify` reports it.
            if earlier.is_published(&file.entry) {
                continue;
            }

            let was_offered =
                earlier.has_packages(&file.entry) && !earlier.is_unlisted(&file.entry);
            if was_offered || catalog.is_published(&file.entry) {
                let path = self.backend.display_path(&file.path);
                return Err(ErrorKind::Local
                    .error(format!("another process has deleted `{path}`"))
                    .hint("run the command again"));
            }
            catalog.remove(&file.entry, file.platform.as_ref(), Removal::Deleted);
        }

        Ok(())
    }

    /// Reads a catalog and compares all its index files with it. If they differ, waits for running
    /// writers and compares again, so that an update in progress is not reported as damage.
    pub(crate) async fn observe(
        &self,
        id: &CatalogId,
    ) -> Result<(CatalogSnapshot, MirrorPlan), Diagnostic> {
        let (mut snapshot, mut plan) = self.read_and_plan(id).await?;

        for _ in 0..MAX_ATTEMPTS {
            if plan.is_index_current() {
                return Ok((snapshot, plan));
            }
            if let Some(_lock) = self.backend.exclude_writers().await {
                return self.read_and_plan(id).await;
            }

            tokio::time::sleep(WRITER_TIMEOUT).await;
            let earlier_revision = snapshot.revision;
            let earlier_plan = plan;
            (snapshot, plan) = self.read_and_plan(id).await?;
            if snapshot.revision == earlier_revision && plan == earlier_plan {
                return Ok((snapshot, plan));
            }
        }

        Err(self.contention_error(&snapshot.catalog))
    }

    async fn read_and_plan(
        &self,
        id: &CatalogId,
    ) -> Result<(CatalogSnapshot, MirrorPlan), Diagnostic> {
        let snapshot = self.read(id).await?;
        let plan = self.backend.plan(&snapshot.catalog, &IndexScope::All).await?;
        Ok((snapshot, plan))
    }

    /// Makes the index files agree with a catalog, comparing the files of the `changed` entries by
    /// content. Repeats if another writer has changed the catalog meanwhile, so the last writer
    /// leaves the latest state. Returns the last plan. Call [`Self::adopt`] first.
    pub(crate) async fn write_index(
        &self,
        snapshot: &mut CatalogSnapshot,
        mut changed: BTreeSet<EntryId>,
    ) -> Result<MirrorPlan, Diagnostic> {
        let mut _lock = None;
        for _ in 0..MAX_ATTEMPTS {
            let catalog = Arc::clone(&snapshot.catalog);
            if snapshot.revision.is_none() {
                return Ok(MirrorPlan::default());
            }

            let plan = self.backend.plan(&catalog, &IndexScope::Entries(changed)).await?;
            if plan.is_index_current() {
                return Ok(plan);
            }

            catalog.check_understood()?;
            _lock = self.backend.lock_for_writing().await?;
            self.backend.write_index(&catalog, &plan).await?;
            if !self.refresh(snapshot).await? {
                return Ok(plan);
            }

            changed = snapshot.catalog.changed_since(&catalog);
        }

        Err(self.contention_error(&snapshot.catalog))
    }

    /// Stores a package from `content`, a verified temporary file beside its staging path.
    ///
    /// Fails with kind `Verification` if the package exists with other bytes, under any status, and
    /// `overwrite` refuses that. Also fails if the quota is exceeded, or the storage fails.
    #[boxed]
    pub(crate) async fn put(
        &self,
        file: &PackageFile,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<(), Diagnostic> {
        if let Some(quota) = &self.quota
            && let Err(error) = quota.reserve(file).await
        {
            content.discard();
            return Err(error);
        }

        if overwrite == Overwrite::Replace {
            Box::pin(self.mark(file)).await?;
            return self.backend.replace(file, content).await;
        }

        // A file at the other path counts, too, because the next update would move it over this one.
        let mut existing = self.locate(file).await?;
        if let Some(found) = &existing {
            if self.digest(found).await? == file.sha256 {
                content.discard();
                return Ok(());
            }

            // The bytes that an interrupted writer has left were never a release.
            Box::pin(self.remove_leftovers()).await;
            existing = self.locate(file).await?;
        }

        let existing = if let Some(existing) = existing {
            content.discard();
            existing
        } else if Box::pin(self.put_new(file, content)).await? {
            return Ok(());
        } else {
            file.clone()
        };

        if self.digest(&existing).await? == file.sha256 {
            return Ok(());
        }

        let path = self.backend.display_path(&existing.path);
        Err(ErrorKind::Verification
            .error(format!("`{path}` exists, and differs from the package of its origin"))
            .hint("to overwrite it with that package, add `--replace` to the command that fills the mirror")
            .hint(self.repair_hint()))
    }

    /// Stores a package that did not exist. Returns `false` if another writer has come first.
    async fn put_new(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic> {
        let marker = self.mark(file).await?;

        let is_stored = self.backend.put(file, content).await?;
        if !is_stored {
            self.unmark_where(|path, _| *path == marker).await;
        }
        Ok(is_stored)
    }

    fn contention_error(&self, catalog: &Catalog) -> Diagnostic {
        let path = self.backend.display_path(&catalog.id.path());
        ErrorKind::Local
            .error(format!("other processes keep changing `{path}`"))
            .hint("run the command again")
    }
}

/// A module package or bundle in a temporary file. Its name in the mirror may depend on its digest.
pub(crate) struct StagedFile {
    pub(crate) content: TempFile,
    pub(crate) sha256: Sha256Digest,
    /// The size of the file, in bytes.
    pub(crate) size: u64,
}

impl StagedFile {
    /// Copies the file at `path` to the staging location for the packages of `catalog`, and hashes
    /// it.
    pub(crate) async fn copy(
        mirror: &Mirror,
        catalog: &CatalogId,
        path: &Path,
    ) -> Result<Self, DiskError> {
        let target = mirror.backend().staging_path(&catalog.package_dir().join("package"));
        let content = TempFile::create_beside(&target)?;
        let (sha256, size) = copy_hashed_to(path, &content).await?;
        Ok(Self { content, sha256, size })
    }

    /// Stores this file in the mirror as the only file of `entry`.
    pub(crate) async fn put(
        self,
        mirror: &Mirror,
        catalog: &CatalogId,
        entry: &Entry,
        overwrite: Overwrite,
    ) -> Result<(), Diagnostic> {
        let Some(file) = entry.files(catalog).pop() else { return Ok(()) };
        mirror.put(&file, self.content, overwrite).await
    }
}

/// A random wait that grows with the attempts, so that writers do not collide again.
pub(crate) fn backoff(attempt: u32) -> Duration {
    let limit = 10 << attempt.min(6);
    Duration::from_millis(u64::from(getrandom::u32().unwrap_or(attempt) % limit))
}

/// The day of a request that is made now, in UTC.
pub(crate) fn today() -> Date {
    Offset::UTC.to_datetime(Timestamp::now()).date()
}
