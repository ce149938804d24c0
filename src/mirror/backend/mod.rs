//! Where a mirror is stored. Nothing outside of this folder asks which kind it has.
//!
//! - `files` is a mirror made of files, which a `directory` or a `bucket` stores.
//! - `http` reads such a mirror from a web server.
//! - `oci` stores packages and catalogs as artifacts, and has tags instead of index files.

mod bucket;
mod directory;
mod files;
mod http;
mod local;
mod oci;
mod pull_target;
mod unpacked;

use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::BoxStream;

pub(crate) use bucket::BucketStore;
pub(crate) use files::FileBackend;
pub(crate) use http::HttpBackend;
pub(crate) use oci::{OciBackend, OciMirrorLocation};

pub use pull_target::PullTarget;
pub(crate) use pull_target::{PULL_PATH, PULL_THROUGH_HEADER};

use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{FileLock, LocalCopy, RootedPath, TempFile};
use crate::mirror::catalog::{Catalog, CatalogId};
use crate::mirror::layout::{MirrorPath, PackageFile};
use crate::mirror::plan::{IndexCheck, MirrorPlan};
use crate::mirror::store::Mirror;

/// In bytes, as for packages from registries (promise 8).
const MAX_PACKAGE_LEN: u64 = 8 << 30;

/// How many small requests a backend sends at once.
const MAX_CONCURRENT_REQUESTS: usize = 16;

/// The bytes of a package.
pub type ByteStream = BoxStream<'static, Result<Bytes, Diagnostic>>;

/// Identifies one stored state of a catalog, like an entity tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Revision(pub String);

/// The storage of a mirror. A mirror that does not exist yet is empty.
#[async_trait]
pub trait MirrorBackend: fmt::Debug + Send + Sync {
    /// The directory or URL, for messages. Has no secrets.
    fn location(&self) -> String;

    /// The name of a file, for messages.
    fn display_path(&self, path: &MirrorPath) -> String;

    /// The directory, if the mirror is on this machine.
    fn local_dir(&self) -> Option<&Path> {
        None
    }

    /// Fails if the storage cannot be accessed, or holds a mirror of the old format.
    async fn check(&self) -> Result<(), Diagnostic>;

    /// The `versions` document of a server that pulls through, which lists more than the catalog.
    /// `None` for other mirrors. Read a catalog first.
    async fn pullable_versions(&self, _id: &CatalogId) -> Result<Option<Vec<u8>>, Diagnostic> {
        Ok(None)
    }

    /// Asks a server that pulls through to add `target`, and waits for it. Returns whether the
    /// catalog may have changed. Read a catalog first.
    async fn pull(&self, _target: &PullTarget) -> Result<bool, Diagnostic> {
        Ok(false)
    }

    /// All catalogs, sorted.
    async fn catalog_ids(&self) -> Result<Vec<CatalogId>, Diagnostic>;

    /// The stored bytes of a catalog, if it exists.
    async fn read_catalog(&self, id: &CatalogId)
    -> Result<Option<(Vec<u8>, Revision)>, Diagnostic>;

    /// The revision of a catalog, if it exists. Cheaper than reading it.
    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic>;

    /// Compare-and-swap: stores `catalog` if the stored one has the `expected` revision, or if
    /// neither exists. Returns the new revision, or `None` if another writer came first.
    async fn write_catalog(
        &self,
        catalog: &Arc<Catalog>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic>;

    /// Announces that this process makes files differ from their catalog, until the lock is dropped.
    /// Any number of writers can hold it. `None` if the storage has no locks.
    async fn lock_for_writing(&self) -> Result<Option<FileLock>, Diagnostic> {
        Ok(None)
    }

    /// Waits until no process holds [`Self::lock_for_writing`], and keeps it that way. Writes nothing.
    /// `None` if the storage has no locks.
    async fn exclude_writers(&self) -> Option<FileLock> {
        None
    }

    /// Whether [`Self::write_catalog`] notices writers on other machines.
    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        Ok(false)
    }

    /// The stored list of what a server's clients have missed, if there is one.
    async fn read_misses(&self) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        Ok(None)
    }

    /// Stores that list by compare-and-swap, if the storage has a place for it. Returns `false` if
    /// another writer came first.
    async fn write_misses(&self, _: Vec<u8>, _: Option<&Revision>) -> Result<bool, Diagnostic> {
        Ok(true)
    }

    /// Observes what exists of a catalog, and compares. Packages are not read.
    async fn plan(
        &self,
        catalog: &Arc<Catalog>,
        check: &IndexCheck,
    ) -> Result<MirrorPlan, Diagnostic>;

    /// Applies the moves, writes and deletes of a plan, in an order in which clients can use the
    /// mirror at every moment.
    async fn publish(&self, catalog: &Arc<Catalog>, plan: &MirrorPlan) -> Result<(), Diagnostic>;

    /// The local path beside which the temporary file for a package at `path` has to be created.
    fn staging_path(&self, path: &MirrorPath) -> RootedPath;

    /// Stores a finished file from beside its [`Self::staging_path`], for a package that was
    /// missing. Returns `false`, and changes nothing, if another writer came first.
    async fn put(&self, file: &PackageFile, content: TempFile) -> Result<bool, Diagnostic>;

    /// Like [`Self::put`], but replaces the package, also where it was under another status.
    async fn replace(&self, file: &PackageFile, content: TempFile) -> Result<(), Diagnostic> {
        self.put(file, content).await.map(drop)
    }

    /// The size of the stored file, if it exists.
    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic>;

    /// The file on this machine's disk, unverified. In a directory, that is the file itself.
    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic>;

    /// Streams a range of the file's bytes, unverified.
    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic>;

    /// Deletes packages or stray files of a catalog, if they exist.
    async fn delete(&self, id: &CatalogId, paths: &[MirrorPath]) -> Result<(), Diagnostic>;
}

impl Mirror {
    /// The mirror in `dir`, which need not exist. Does not access the disk.
    pub fn in_directory(dir: impl Into<PathBuf>) -> Self {
        Self::new(Arc::new(FileBackend(directory::DirectoryStore::new(dir.into()))))
    }
}

fn old_format_error(location: &str) -> Diagnostic {
    ExitCode::Local
        .error(format!("the mirror `{location}` has a format that is no longer supported"))
        .hint("fill a new mirror with `provender mirror --to MIRROR`, and delete this one")
}
