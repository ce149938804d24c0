//! A mirror that is made of files: in a directory or a bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use md5::{Digest, Md5};

use crate::diagnostic::Diagnostic;
use crate::fs::{FileLock, LocalCopy, RootedPath, TempFile, run_blocking};
use crate::hash::Sha256Digest;
use crate::mirror::backend::{
    ByteStream, MAX_CONCURRENT_REQUESTS, MirrorBackend, Revision, old_format_error, unpacked,
};
use crate::mirror::catalog::{Catalog, CatalogId, Entry};
use crate::mirror::index::{IndexFile, entry_files, list_files, list_paths};
use crate::mirror::layout::{CATALOGS_DIR, MirrorPath, PackageFile, misses_path};
use crate::mirror::plan::{IndexCheck, MirrorPlan, Observation, ObservedFile};
use crate::mirror::store::Overwrite;

/// Only mirrors of the old format have one of these directories at their top.
const OLD_FORMAT_DIRS: [&str; 2] = ["wanted", "records"];

/// How many index files are in memory, and open, at once.
const WRITE_BATCH_LEN: usize = 64;

/// What a listing says about a file.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListedFile {
    /// In bytes.
    pub(super) size: u64,
    /// The entity tag, if it looks like an MD5 digest. If it matches, the file need not be read.
    pub(super) md5: Option<[u8; 16]>,
}

pub(super) type Listing = BTreeMap<MirrorPath, ListedFile>;

/// Files by path. Readers see each file completely or not at all. The methods without a comment are
/// those of [`MirrorBackend`].
#[async_trait]
pub(crate) trait FileStore: fmt::Debug + Send + Sync {
    fn location(&self) -> String;

    /// The directory, if the files are on this machine.
    fn root(&self) -> Option<&RootedPath>;

    /// The names of the directories at the top.
    async fn top_dirs(&self) -> Result<Vec<String>, Diagnostic>;

    /// All files below `dir`, except temporary ones.
    async fn list(&self, dir: &MirrorPath) -> Result<Listing, Diagnostic>;

    /// The digests of small files. Leaves out those that no longer exist.
    async fn digests(
        &self,
        paths: Vec<MirrorPath>,
    ) -> Result<BTreeMap<MirrorPath, Sha256Digest>, Diagnostic>;

    /// A catalog's file, and a revision that is not newer than the bytes.
    async fn read(&self, path: &MirrorPath) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic>;

    async fn revision(&self, path: &MirrorPath) -> Result<Option<Revision>, Diagnostic>;

    /// See [`MirrorBackend::write_catalog`].
    async fn compare_and_swap(
        &self,
        path: &MirrorPath,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic>;

    async fn lock_for_writing(&self) -> Result<Option<FileLock>, Diagnostic> {
        Ok(None)
    }

    async fn exclude_writers(&self) -> Option<FileLock> {
        None
    }

    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        Ok(true)
    }

    /// Writes small files, in any order.
    async fn write(&self, files: Vec<IndexFile>) -> Result<(), Diagnostic>;

    /// Moves a package, unless another writer has moved it.
    async fn rename(&self, from: &MirrorPath, to: &MirrorPath) -> Result<(), Diagnostic>;

    /// Deletes the files that exist, in any order.
    async fn remove(&self, paths: &[MirrorPath]) -> Result<(), Diagnostic>;

    /// Deletes the temporary files that killed processes left among those of a catalog.
    async fn remove_leftovers(&self, _id: &CatalogId) {}

    fn staging_path(&self, path: &MirrorPath) -> RootedPath;

    /// Returns `false` if the file exists and may not be replaced.
    async fn put(
        &self,
        path: &MirrorPath,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic>;

    async fn size(&self, path: &MirrorPath) -> Result<Option<u64>, Diagnostic>;

    async fn fetch(&self, path: &MirrorPath) -> Result<LocalCopy, Diagnostic>;

    async fn open(&self, path: &MirrorPath, range: Range<u64>) -> Result<ByteStream, Diagnostic>;
}

/// The mirror in a [`FileStore`].
#[derive(Debug)]
pub(crate) struct FileBackend<S>(pub(crate) S);

impl<S: FileStore> FileBackend<S> {
    async fn put_package(
        &self,
        file: &PackageFile,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        if let Some(root) = self.0.root() {
            unpacked::check_file_names(root, file, &content).await?;
        }
        self.0.remove_leftovers(&file.catalog).await;
        self.0.put(&file.path, content, overwrite).await
    }

    /// Moves the packages whose entries are now listed, or else those whose entries are not.
    async fn move_packages<'p>(
        &self,
        catalog: &Catalog,
        plan: &'p MirrorPlan,
        is_listed: bool,
    ) -> Result<(), Diagnostic> {
        let rename = |file: &'p PackageFile| async move {
            if catalog.get(&file.entry).is_some_and(|it| it.status.is_listed() == is_listed) {
                self.0.rename(&file.other_path(), &file.path).await?;
            }
            Ok::<_, Diagnostic>(())
        };
        let renames = stream::iter(&plan.moves).map(rename);
        renames.buffer_unordered(MAX_CONCURRENT_REQUESTS).try_collect::<()>().boxed().await
    }

    async fn write_entry_files(
        &self,
        catalog: &Catalog,
        plan: &MirrorPlan,
        paths: &BTreeSet<&MirrorPath>,
    ) -> Result<(), Diagnostic> {
        let ids: BTreeSet<_> = plan.writes.iter().filter_map(|it| it.entry.as_ref()).collect();
        let entries: Vec<&Entry> = ids.into_iter().filter_map(|id| catalog.get(id)).collect();
        let mut batch = Vec::new();
        for entry in entries {
            batch.extend(
                entry_files(catalog, entry).into_iter().filter(|it| paths.contains(&it.path)),
            );
            if batch.len() >= WRITE_BATCH_LEN {
                self.0.write(std::mem::take(&mut batch)).await?;
            }
        }
        self.0.write(batch).await
    }
}

#[async_trait]
impl<S: FileStore> MirrorBackend for FileBackend<S> {
    fn location(&self) -> String {
        self.0.location()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        format!("{}/{path}", self.location().trim_end_matches('/'))
    }

    fn local_dir(&self) -> Option<&Path> {
        self.0.root().map(RootedPath::root)
    }

    async fn check(&self) -> Result<(), Diagnostic> {
        if self.0.top_dirs().await?.iter().any(|it| OLD_FORMAT_DIRS.contains(&it.as_str())) {
            return Err(old_format_error(&self.location()));
        }
        Ok(())
    }

    async fn catalog_ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let dir = MirrorPath::new(CATALOGS_DIR).expect("a plain name");
        let mut ids: Vec<_> =
            self.0.list(&dir).await?.keys().filter_map(CatalogId::from_path).collect();
        ids.sort();
        Ok(ids)
    }

    async fn read_catalog(
        &self,
        id: &CatalogId,
    ) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        self.0.read(&id.path()).await
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        self.0.revision(&id.path()).await
    }

    async fn write_catalog(
        &self,
        catalog: &Arc<Catalog>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        self.0.remove_leftovers(&catalog.id).await;
        self.0.compare_and_swap(&catalog.id.path(), catalog.render(), expected).await
    }

    async fn lock_for_writing(&self) -> Result<Option<FileLock>, Diagnostic> {
        self.0.lock_for_writing().await
    }

    async fn exclude_writers(&self) -> Option<FileLock> {
        self.0.exclude_writers().await
    }

    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        self.0.allows_concurrent_writers().await
    }

    async fn read_misses(&self) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        self.0.read(&misses_path()).await
    }

    async fn write_misses(
        &self,
        list: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<bool, Diagnostic> {
        Ok(self.0.compare_and_swap(&misses_path(), list, expected).await?.is_some())
    }

    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexCheck,
    ) -> Result<MirrorPlan, Diagnostic> {
        let mut listing = Listing::new();
        for dir in catalog.id.dirs() {
            listing.append(&mut self.0.list(&dir).await?);
        }
        let digests = self.0.digests(paths_to_read(catalog, check, &listing)).await?;
        let observe = move |(path, ListedFile { size, .. })| {
            let sha256 = digests.get(&path).copied();
            (path, ObservedFile { size, sha256 })
        };
        // Unlike `collect`, this reuses the memory of the listing.
        let mut observed = Observation::new();
        observed.extend(listing.into_iter().map(observe));
        // Not on the blocking pool, because the allocator keeps freed memory for each thread.
        let mut plan = MirrorPlan::new(catalog, observed);
        let Some(root) = self.0.root().cloned() else { return Ok(plan) };
        let (catalog, check) = (Arc::clone(catalog), check.clone());
        Ok(run_blocking(move || {
            unpacked::extend_plan(&root, &catalog, &check, &mut plan);
            plan
        })
        .await)
    }

    async fn publish(&self, catalog: &Arc<Catalog>, plan: &MirrorPlan) -> Result<(), Diagnostic> {
        let paths: BTreeSet<&MirrorPath> = plan.writes.iter().map(|it| &it.path).collect();
        self.0.remove_leftovers(&catalog.id).await;
        self.move_packages(catalog, plan, true).await?;
        if let Some(root) = self.0.root() {
            unpacked::write(root, catalog, &paths).await?;
        }
        self.write_entry_files(catalog, plan, &paths).await?;
        let mut lists = list_files(catalog);
        lists.retain(|it| paths.contains(&it.path));
        self.0.write(lists).await?;
        let list_paths = list_paths(&catalog.id);
        let (lists, others): (Vec<_>, Vec<_>) =
            plan.deletes.iter().cloned().partition(|path| list_paths.contains(path));
        self.0.remove(&lists).await?;
        self.0.remove(&others).await?;
        self.move_packages(catalog, plan, false).await
    }

    fn staging_path(&self, path: &MirrorPath) -> RootedPath {
        self.0.staging_path(path)
    }

    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic> {
        self.put_package(file, content, Overwrite::Refuse).await
    }

    /// Publishing would move an old file from the other path over the new one.
    async fn replace(&self, file: &PackageFile, content: TempFile) -> Result<(), Diagnostic> {
        self.put_package(file, content, Overwrite::Replace).await?;
        self.delete(&file.catalog, &[file.other_path()]).await
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        self.0.size(&file.path).await
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        self.0.fetch(&file.path).await
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        self.0.open(&file.path, range).await
    }

    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        self.0.remove_leftovers(id).await;
        self.0.remove(paths).await
    }
}

/// The index files that `check` compares by content, and about which the listing leaves a doubt.
fn paths_to_read(catalog: &Catalog, check: &IndexCheck, listing: &Listing) -> Vec<MirrorPath> {
    let needs_reading = |file: &IndexFile| {
        listing.get(&file.path).is_some_and(|listed| {
            listed.size == file.bytes.len() as u64
                && listed.md5.is_none_or(|md5| md5[..] != Md5::digest(&file.bytes)[..])
        })
    };
    let entries = catalog.entries().filter(|it| it.status.is_listed() && check.includes(&it.id()));
    let files = entries.flat_map(|entry| entry_files(catalog, entry)).chain(list_files(catalog));
    files.filter(needs_reading).map(|file| file.path).collect()
}
