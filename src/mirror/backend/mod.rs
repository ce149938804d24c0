//! Where a mirror is stored. Every kind implements [`MirrorRead`], and all but a web server
//! implement [`MirrorWrite`].
//!
//! - `files` is a mirror made of files, which a `directory` or a `bucket` stores.
//! - `http` reads such a mirror from a web server, and `pull` asks a pull-through server for
//!   missing packages.
//! - `oci` stores packages and catalogs as artifacts, and has tags instead of index files.

mod bucket;
mod directory;
mod emulated_swap;
mod files;
mod http;
mod local;
mod oci;
mod pull;
mod unpacked;

pub(crate) use bucket::BucketStore;
pub(crate) use directory::{DirectoryStore, has_writers_lock};
pub(crate) use http::HttpBackend;
pub use http::{PULL_THROUGH_HEADER, SERVER_RULES_QUERY};
pub use local::LocalCopy;
pub(crate) use oci::OciBackend;
pub(crate) use pull::PullClient;
pub use pull::{PULL_PATH, PullTarget};

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::BoxStream;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, FileLock, TempFile};
use provender_packages::report::WriteMode;

use crate::{Catalog, CatalogId, IndexScope, MirrorPath, MirrorPlan, PackageFile};

/// The maximum size of a package in bytes, as for registries. Without it, a hostile mirror could
/// fill the disk (promise 8).
pub(crate) const MAX_PACKAGE_LEN: u64 = 8 << 30;

/// How many small requests a backend sends at once.
pub(crate) const MAX_CONCURRENT_REQUESTS: usize = 16;

/// The bytes of a package.
pub type ByteStream = BoxStream<'static, Result<Bytes, Diagnostic>>;

/// Identifies one stored state of a catalog, like an entity tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Revision(pub(crate) String);

/// The bytes of a file, and a revision that is not newer than them.
pub(crate) type StoredFile = (Vec<u8>, Revision);

/// The result of trying to take the lock of one writer.
#[derive(Debug)]
pub enum LockAttempt {
    /// No other process holds the lock.
    Acquired(FileLock),
    Busy,
    /// The storage has no locks.
    Unsupported,
}

/// The names in one directory.
#[derive(Debug, Default)]
pub struct DirListing {
    pub(crate) dirs: Vec<String>,
    /// The symlinks that do not lead to a file. Each also appears in `documents` or `others`.
    pub(crate) linked_dirs: Vec<String>,
    /// The JSON files, with their sizes in bytes.
    pub(crate) documents: BTreeMap<String, u64>,
    /// The names of the files that are not JSON. Their sizes are not read, which saves a system
    /// call for each.
    pub(crate) others: Vec<String>,
}

/// Reads catalogs and packages by name. A mirror that does not exist yet is empty.
///
/// Every kind of storage implements this trait, including a web server, so it cannot list anything.
/// Implementations return bytes unverified. Commands use them through [`crate::ReadOnlyMirror`],
/// which parses catalogs and can verify digests.
#[async_trait]
pub trait MirrorRead: fmt::Debug + Send + Sync {
    /// The directory or URL, for messages. Has no secrets.
    fn location(&self) -> String;

    /// The name of a file, for messages.
    fn display_path(&self, path: &MirrorPath) -> String;

    /// The stored bytes of a catalog, if it exists.
    ///
    /// Fails if the storage cannot be read.
    async fn read_catalog(&self, id: &CatalogId) -> Result<Option<StoredFile>, Diagnostic>;

    /// The revision of a catalog, if it exists. Cheaper than reading it.
    ///
    /// Fails if the storage cannot be read.
    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic>;

    /// The size of the stored file in bytes, if it exists.
    ///
    /// Fails if the storage cannot be read.
    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic>;

    /// The file on this machine's disk, unverified. In a directory, that is the file itself.
    ///
    /// Fails if the file does not exist, or cannot be read or downloaded.
    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic>;
}

impl DirListing {
    fn is_document(name: &str) -> bool {
        name.strip_suffix(".json").is_some()
    }
}

/// The operations of a storage that need no catalog. The defaults suit one without files and locks.
#[async_trait]
pub trait Storage: fmt::Debug + Send + Sync {
    /// Tests access to the storage.
    ///
    /// Fails if the storage is unreachable or refuses access.
    async fn check(&self) -> Result<(), Diagnostic>;

    /// The names in `dir`, or in the root. Empty if it does not exist, or the storage has no files.
    ///
    /// Fails if the storage cannot be listed.
    async fn list_dir(&self, _dir: Option<&MirrorPath>) -> Result<DirListing, Diagnostic> {
        Ok(DirListing::default())
    }

    /// Takes a shared lock that tells `mirror verify` that a write is in progress, so files may
    /// differ from their catalog. Any number of writers can hold it. `None` if the storage has no
    /// locks.
    ///
    /// Fails if the lock file cannot be created or locked.
    async fn lock_for_writing(&self) -> Result<Option<FileLock>, Diagnostic> {
        Ok(None)
    }

    /// Waits until no process holds [`Self::lock_for_writing`], and blocks new writers. Writes
    /// nothing. `None` if the storage has no locks.
    async fn exclude_writers(&self) -> Option<FileLock> {
        None
    }

    /// Takes the lock at `path` unless another process holds it, and creates its file.
    ///
    /// Fails if the file cannot be created or locked.
    async fn try_lock(&self, _path: &MirrorPath) -> Result<LockAttempt, Diagnostic> {
        Ok(LockAttempt::Unsupported)
    }

    /// Writes the marker of an upload; see `store/uploads.rs`. Does nothing if the storage has no files.
    ///
    /// Fails if the storage cannot be written.
    async fn write_marker(&self, _path: &MirrorPath, _bytes: Vec<u8>) -> Result<(), Diagnostic> {
        Ok(())
    }

    /// Deletes files that belong to no catalog, if they exist. Does nothing if the storage has no files.
    ///
    /// Fails if the storage is unreachable or refuses the deletion.
    async fn delete_files(&self, _paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        Ok(())
    }

    /// Streams a range of the file's bytes, unverified.
    ///
    /// Fails if the file does not exist or cannot be opened. Later errors are items of the stream.
    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic>;

    /// Whether the storage has no room left. May be slow, so ask only after a write has failed.
    async fn is_full(&self) -> bool {
        false
    }

    /// Whether [`MirrorWrite::write_catalog`] notices writers on other machines.
    ///
    /// Fails if the storage is a bucket, and the test write to it fails.
    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        Ok(false)
    }

    /// The local path beside which the temporary file for a package at `path` has to be created.
    fn staging_path(&self, path: &MirrorPath) -> ConfinedPath;
}

/// Lists, serves and changes a mirror. Needs direct access to the storage, not just a web server.
///
/// Directories, buckets and OCI registries implement this trait, and [`crate::open_mirror`] picks
/// the implementation. Each method is a single step. [`crate::Mirror`] combines the steps so that
/// catalogs and index files stay consistent.
#[async_trait]
pub trait MirrorWrite: MirrorRead + Storage {
    /// The directory, if the mirror is on this machine.
    fn local_dir(&self) -> Option<&Path> {
        None
    }

    /// The paths of all files that may be catalogs, also of kinds that this version does not know.
    ///
    /// Fails if the storage cannot be listed.
    async fn catalog_paths(&self) -> Result<BTreeSet<MirrorPath>, Diagnostic>;

    /// The ids of all catalogs, sorted.
    ///
    /// Fails if the storage cannot be listed.
    async fn catalog_ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let paths = self.catalog_paths().await?;
        let mut ids: Vec<_> = paths.iter().filter_map(CatalogId::from_path).collect();
        ids.sort();
        Ok(ids)
    }

    /// The paths of the catalogs that equal `path` if case is ignored.
    ///
    /// Fails if the storage cannot be listed.
    async fn catalog_spellings(
        &self,
        path: &MirrorPath,
    ) -> Result<BTreeSet<MirrorPath>, Diagnostic> {
        let mut paths = self.catalog_paths().await?;
        paths.retain(|other| other.as_str().eq_ignore_ascii_case(path.as_str()));
        Ok(paths)
    }

    /// All files below `dir`, with their sizes in bytes. A symlink counts as an empty file.
    ///
    /// Fails if the storage cannot be listed.
    async fn list_files(&self, _dir: &MirrorPath) -> Result<BTreeMap<MirrorPath, u64>, Diagnostic> {
        Ok(BTreeMap::new())
    }

    /// The bytes of an index file, if it exists.
    ///
    /// Fails if the storage cannot be read.
    async fn read_file(&self, _path: &MirrorPath) -> Result<Option<Vec<u8>>, Diagnostic> {
        Ok(None)
    }

    /// Compare-and-swap: stores `bytes` as the catalog `id` if the stored one has the `expected`
    /// revision, or if neither exists. Returns the new revision, or `None` if another writer came
    /// first.
    ///
    /// Fails if the storage cannot be read or written.
    async fn write_document(
        &self,
        id: &CatalogId,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic>;

    /// [`Self::write_document`] for a catalog.
    ///
    /// Also fails if the catalog is too large, or has parts that this version does not know.
    async fn write_catalog(
        &self,
        catalog: &Arc<Catalog>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        self.write_document(&catalog.id, catalog.render_checked()?, expected).await
    }

    /// Makes the index file with the rules a copy of the recorded ones, if the storage has files.
    /// Returns whether it has differed.
    ///
    /// Fails if the storage cannot be read or written.
    async fn update_public_rules(&self, _mode: WriteMode) -> Result<bool, Diagnostic> {
        Ok(false)
    }

    /// Whether only this program stores the files that a plan calls strays, and no client finds them.
    /// They are then uploads that have not been listed yet, and need no markers.
    fn owns_strays(&self) -> bool {
        false
    }

    /// Compares a catalog with the stored files, and plans the changes. Packages are not read.
    ///
    /// Fails if the storage cannot be listed or read.
    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexScope,
    ) -> Result<MirrorPlan, Diagnostic>;

    /// Applies the moves, writes and deletes of a plan, in an order in which clients can use the
    /// mirror at every moment.
    ///
    /// Fails if a file cannot be moved, written or deleted. Earlier steps are not undone.
    async fn write_index(
        &self,
        catalog: &Arc<Catalog>,
        plan: &MirrorPlan,
    ) -> Result<(), Diagnostic>;

    /// Stores a new package from `content`, a complete temporary file beside its
    /// [`Storage::staging_path`]. Returns `false`, and changes nothing, if another writer has stored
    /// the package first.
    ///
    /// Fails if the storage cannot be written.
    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic>;

    /// Like [`Self::put`], but replaces the package, even if it was stored under another status.
    ///
    /// Fails if the storage cannot be written.
    async fn replace(&self, file: &PackageFile, content: TempFile) -> Result<(), Diagnostic> {
        self.put(file, content).await.map(drop)
    }

    /// Moves a doubtful package to where no client and no command finds it. Returns that location, for
    /// messages.
    ///
    /// Fails if the storage cannot be written.
    async fn quarantine(&self, id: &CatalogId, path: &MirrorPath) -> Result<String, Diagnostic>;

    /// Deletes packages or stray files of a catalog, if they exist.
    ///
    /// Fails if the storage is unreachable or refuses the deletion.
    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic>;
}
