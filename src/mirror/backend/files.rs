//! A mirror that is made of files: in a directory or a bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::slice;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use md5::{Digest, Md5};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;
use provender_packages::report::WriteMode;

use crate::backend::{
    LocalCopy, MAX_CONCURRENT_REQUESTS, MirrorRead, MirrorWrite, Revision, Storage, StoredFile,
    unpacked,
};
use crate::index::{IndexFile, entry_files, list_files, list_paths};
use crate::layout::quarantine_path;
use crate::plan::{ObservedFile, ObservedFiles};
use crate::{
    Catalog, CatalogId, Entry, IndexScope, MirrorPath, MirrorPlan, Overwrite, PackageFile,
};

/// How many index files are in memory, and open, at once.
const WRITE_BATCH_LEN: usize = 64;

/// How often the public copy of the rules is written while other writers keep changing them.
const MAX_RULES_WRITES: usize = 20;

/// The metadata of one file in a directory or bucket listing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListedFile {
    /// The size of the file, in bytes.
    pub(super) size: u64,
    /// The entity tag, if it looks like an MD5 digest. If it matches, the file need not be read.
    pub(super) md5: Option<[u8; 16]>,
}

pub(super) type Listing = BTreeMap<MirrorPath, ListedFile>;

/// The file operations in which a local directory and a bucket differ.
///
/// Each is a [`MirrorWrite`] by the code in this file, so an implementation only moves bytes.
/// Every write is atomic: readers see a file completely or not at all. The methods without a
/// comment are documented in [`MirrorRead`] and [`MirrorWrite`].
#[async_trait]
pub(crate) trait FileStore: Storage {
    fn root_name(&self) -> String;

    /// The directory, if the files are on this machine.
    fn root(&self) -> Option<&ConfinedPath>;

    /// All files below `dir`, except temporary ones.
    async fn list(&self, dir: &MirrorPath) -> Result<Listing, Diagnostic>;

    /// The digests of small files. Leaves out files that no longer exist.
    async fn digests(
        &self,
        paths: Vec<MirrorPath>,
    ) -> Result<BTreeMap<MirrorPath, Sha256Digest>, Diagnostic>;

    /// Reads a catalog or index file, if it exists. The returned revision is never newer than the
    /// bytes.
    async fn read(&self, path: &MirrorPath) -> Result<Option<StoredFile>, Diagnostic>;

    async fn file_revision(&self, path: &MirrorPath) -> Result<Option<Revision>, Diagnostic>;

    /// Replaces the file if it has the `expected` revision; see [`MirrorWrite::write_catalog`].
    async fn compare_and_swap(
        &self,
        path: &MirrorPath,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic>;

    /// Writes small files, in any order.
    async fn write(&self, files: Vec<IndexFile>) -> Result<(), Diagnostic>;

    /// Moves a package, unless another writer has moved it.
    async fn rename(&self, from: &MirrorPath, to: &MirrorPath) -> Result<(), Diagnostic>;

    /// Deletes the temporary files that killed processes left in the directories of a catalog.
    async fn remove_leftovers(&self, _id: &CatalogId) {}

    /// Stores `content` at `path`. Returns `false` if the file exists and may not be replaced.
    async fn put_file(
        &self,
        path: &MirrorPath,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic>;

    async fn file_size(&self, path: &MirrorPath) -> Result<Option<u64>, Diagnostic>;

    async fn fetch_file(&self, path: &MirrorPath) -> Result<LocalCopy, Diagnostic>;
}

async fn put_package(
    store: &impl FileStore,
    file: &PackageFile,
    content: TempFile,
    overwrite: Overwrite,
) -> Result<bool, Diagnostic> {
    if let Some(root) = store.root() {
        unpacked::check_file_names(root, file, &content).await?;
    }

    store.remove_leftovers(&file.catalog).await;
    store.put_file(&file.path, content, overwrite).await
}

/// Applies the planned moves of listed packages if `is_listed`, and of unlisted ones otherwise.
async fn move_packages<'p>(
    store: &impl FileStore,
    catalog: &Catalog,
    plan: &'p MirrorPlan,
    is_listed: bool,
) -> Result<(), Diagnostic> {
    let rename = |file: &'p PackageFile| async move {
        if catalog.is_unlisted(&file.entry) != is_listed {
            store.rename(&file.other_path(), &file.path).await?;
        }
        Ok::<_, Diagnostic>(())
    };

    let renames = stream::iter(&plan.moves).map(rename);
    renames.buffer_unordered(MAX_CONCURRENT_REQUESTS).try_collect::<()>().boxed().await
}

async fn write_entry_files(
    store: &impl FileStore,
    catalog: &Catalog,
    plan: &MirrorPlan,
    paths: &BTreeSet<&MirrorPath>,
) -> Result<(), Diagnostic> {
    let ids: BTreeSet<_> = plan.writes.iter().filter_map(|change| change.entry.as_ref()).collect();
    let entries: Vec<&Entry> = ids.into_iter().filter_map(|id| catalog.get(id)).collect();

    let mut batch = Vec::new();
    for entry in entries {
        batch.extend(
            entry_files(catalog, entry).into_iter().filter(|file| paths.contains(&file.path)),
        );
        if batch.len() >= WRITE_BATCH_LEN {
            store.write(std::mem::take(&mut batch)).await?;
        }
    }

    store.write(batch).await
}

#[async_trait]
impl<S: FileStore> MirrorRead for S {
    fn location(&self) -> String {
        self.root_name()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        format!("{}/{path}", self.location().trim_end_matches('/'))
    }

    async fn read_catalog(&self, id: &CatalogId) -> Result<Option<StoredFile>, Diagnostic> {
        self.read(&id.path()).await
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        self.file_revision(&id.path()).await
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        self.file_size(&file.path).await
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        self.fetch_file(&file.path).await
    }
}

#[async_trait]
impl<S: FileStore> MirrorWrite for S {
    fn local_dir(&self) -> Option<&Path> {
        self.root().map(ConfinedPath::root)
    }

    async fn catalog_paths(&self) -> Result<BTreeSet<MirrorPath>, Diagnostic> {
        let dir = MirrorPath::catalogs_dir();
        Ok(self.list(&dir).await?.into_keys().collect())
    }

    /// Lists only the directories that lead to `path`.
    async fn catalog_spellings(
        &self,
        path: &MirrorPath,
    ) -> Result<BTreeSet<MirrorPath>, Diagnostic> {
        let mut found = BTreeSet::from([MirrorPath::catalogs_dir()]);

        for part in path.as_str().split('/').skip(1) {
            for dir in std::mem::take(&mut found) {
                let listing = self.list_dir(Some(&dir)).await?;
                let names = listing.dirs.iter().chain(listing.documents.keys());
                let spellings = names.filter(|name| name.eq_ignore_ascii_case(part));
                found.extend(spellings.map(|name| dir.join(name)));
            }
        }

        Ok(found)
    }

    async fn list_files(&self, dir: &MirrorPath) -> Result<BTreeMap<MirrorPath, u64>, Diagnostic> {
        let listing = self.list(dir).await?;
        Ok(listing.into_iter().map(|(path, file)| (path, file.size)).collect())
    }

    async fn read_file(&self, path: &MirrorPath) -> Result<Option<Vec<u8>>, Diagnostic> {
        Ok(self.read(path).await?.map(|(bytes, _)| bytes))
    }

    async fn write_document(
        &self,
        id: &CatalogId,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        self.remove_leftovers(id).await;

        self.compare_and_swap(&id.path(), bytes, expected).await
    }

    async fn update_public_rules(&self, mode: WriteMode) -> Result<bool, Diagnostic> {
        let path = CatalogId::RULES.public_path();

        // Compare again after each write, so that the last writer leaves the latest rules.
        for attempt in 0..MAX_RULES_WRITES {
            let public = self.read_file(&path).await?;
            match self.read_file(&CatalogId::RULES.path()).await? {
                recorded if recorded == public => return Ok(attempt > 0),
                _ if mode == WriteMode::DryRun => break,
                Some(bytes) => self.write(vec![IndexFile { path: path.clone(), bytes }]).await?,
                None => self.delete_files(slice::from_ref(&path)).await?,
            }
        }
        Ok(true)
    }

    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexScope,
    ) -> Result<MirrorPlan, Diagnostic> {
        let mut listing = Listing::new();
        for dir in catalog.id.dirs() {
            listing.append(&mut self.list(&dir).await?);
        }

        let digests = self.digests(paths_to_read(catalog, check, &listing)).await?;
        let observe = move |(path, ListedFile { size, .. })| {
            let sha256 = digests.get(&path).copied();
            (path, ObservedFile { size, sha256 })
        };
        // Unlike `collect`, this reuses the memory of the listing.
        let mut observed = ObservedFiles::new();
        observed.extend(listing.into_iter().map(observe));

        // Plan on this thread, not on the blocking pool, because the allocator keeps freed
        // memory for each thread.
        let mut plan = MirrorPlan::new(catalog, observed);
        let Some(root) = self.root().cloned() else { return Ok(plan) };

        let catalog = Arc::clone(catalog);
        let check = check.clone();
        Ok(run_blocking(move || {
            unpacked::extend_plan(&root, &catalog, &check, &mut plan);
            plan
        })
        .await)
    }

    async fn write_index(
        &self,
        catalog: &Arc<Catalog>,
        plan: &MirrorPlan,
    ) -> Result<(), Diagnostic> {
        let paths: BTreeSet<&MirrorPath> = plan.writes.iter().map(|change| &change.path).collect();

        // Write packages and their index files before the version lists that refer to them.
        self.remove_leftovers(&catalog.id).await;
        move_packages(self, catalog, plan, true).await?;
        if let Some(root) = self.root() {
            unpacked::write(root, catalog, &paths).await?;
        }
        write_entry_files(self, catalog, plan, &paths).await?;

        let mut lists = list_files(catalog);
        lists.retain(|file| paths.contains(&file.path));
        self.write(lists).await?;

        // Remove version lists before the files that they refer to, so that clients never
        // follow a dead link.
        let list_paths = list_paths(&catalog.id);
        let (lists, others): (Vec<_>, Vec<_>) =
            plan.deletes.iter().cloned().partition(|path| list_paths.contains(path));
        self.delete_files(&lists).await?;
        self.delete_files(&others).await?;

        move_packages(self, catalog, plan, false).await
    }

    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic> {
        put_package(self, file, content, Overwrite::Refuse).await
    }

    /// Overwrites the package, and deletes the file at its other path, which `write_index` would
    /// otherwise move over the new file.
    async fn replace(&self, file: &PackageFile, content: TempFile) -> Result<(), Diagnostic> {
        put_package(self, file, content, Overwrite::Replace).await?;
        self.delete(&file.catalog, &[file.other_path()]).await
    }

    async fn quarantine(&self, _id: &CatalogId, path: &MirrorPath) -> Result<String, Diagnostic> {
        let target = quarantine_path(path, Timestamp::now());
        self.rename(path, &target).await?;
        Ok(self.display_path(&target))
    }

    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        self.remove_leftovers(id).await;
        self.delete_files(paths).await
    }
}

/// The index files that `check` compares by content, unless their listed size or MD5 already
/// decides.
fn paths_to_read(catalog: &Catalog, check: &IndexScope, listing: &Listing) -> Vec<MirrorPath> {
    let needs_reading = |file: &IndexFile| {
        listing.get(&file.path).is_some_and(|listed| {
            listed.size == file.bytes.len() as u64
                && listed.md5.is_none_or(|md5| md5[..] != Md5::digest(&file.bytes)[..])
        })
    };

    let entries =
        catalog.entries().filter(|entry| entry.status().is_listed() && check.includes(&entry.id()));
    let files = entries.flat_map(|entry| entry_files(catalog, entry)).chain(list_files(catalog));
    files.filter(needs_reading).map(|file| file.path).collect()
}
