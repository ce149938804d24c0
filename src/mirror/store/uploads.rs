//! The rule that an interrupted writer leaves nothing behind (promise 10).
//!
//! A writer stores a package before a catalog lists it, and deletes a replaced one after. Meanwhile a
//! *marker* beside the catalogs says that the file is ours. A marked file is no release. Once its
//! writer has ended, it is a *leftover*, and is deleted unless a catalog has listed it since. A file
//! without a marker may be an operator's, and is never deleted.
//!
//! In a directory, a writer holds a lock for as long as it has markers. A bucket has no locks, so only
//! the age of a marker shows that its writer has ended. No client finds an unlisted file there.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::Sha256Digest;

use crate::backend::{LockAttempt, MAX_CONCURRENT_REQUESTS};
use crate::catalog::ReservationState;
use crate::{Catalog, CatalogId, EntryId, Mirror, MirrorPath, PackageFile};

/// A writer's lock is `.upload-WRITER`, and its markers are `.upload-WRITER-NUMBER`.
const PREFIX: &str = ".upload-";

/// Without locks, the writer of a marker counts as ended after this time.
const MAX_UPLOAD_AGE: SignedDuration = SignedDuration::from_hours(24);

/// The markers that one writer has written, and not yet removed.
#[derive(Debug, Default)]
pub(super) struct OwnUploads(Mutex<Option<WriterMarkers>>);

#[derive(Debug)]
struct WriterMarkers {
    lock_path: MirrorPath,
    lock: LockAttempt,
    /// The markers by their own paths.
    markers: BTreeMap<MirrorPath, Marker>,
    /// How many markers the writer has written, which numbers the next.
    count: usize,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Marker {
    catalog: CatalogId,
    path: String,
    sha256: Sha256Digest,
    created: Timestamp,
}

/// Whether the writer of a marked file may still list it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum UploadState {
    Leftover,
    InProgress,
}

impl Mirror {
    /// Marks `file` as ours, before it is stored or leaves its catalog. Returns the marker's path.
    pub(super) async fn mark(&self, file: &PackageFile) -> Result<MirrorPath, Diagnostic> {
        let marker = Marker {
            catalog: file.catalog.clone(),
            path: file.path.to_string(),
            sha256: file.sha256,
            created: Timestamp::now(),
        };
        let bytes = serde_json::to_vec(&marker).expect("texts make JSON");

        let mut own = self.uploads.0.lock().await;
        let writer = match &mut *own {
            Some(writer) => writer,
            None => own.insert(self.new_writer().await?),
        };
        writer.count += 1;
        let path = MirrorPath::new(&format!("{}-{}", writer.lock_path, writer.count));
        let path = path.expect("a number keeps a path valid");
        writer.markers.insert(path.clone(), marker);
        drop(own);

        self.backend().write_marker(&path, bytes).await?;
        Ok(path)
    }

    async fn new_writer(&self) -> Result<WriterMarkers, Diagnostic> {
        let name = getrandom::u64()
            .map_err(|error| ErrorKind::Local.error(format!("cannot get random bytes: {error}")))?;
        let lock_path = MirrorPath::catalogs_dir().join(format_args!("{PREFIX}{name:016x}"));
        let lock = self.backend().try_lock(&lock_path).await?;

        Ok(WriterMarkers { lock_path, lock, markers: BTreeMap::new(), count: 0 })
    }

    /// Removes those of this writer's markers that `is_done` selects by their paths and contents.
    pub(super) async fn unmark_where(&self, is_done: impl Fn(&MirrorPath, &Marker) -> bool) {
        let mut own = self.uploads.0.lock().await;
        let Some(writer) = &mut *own else { return };

        let done = writer.markers.extract_if(.., |path, marker| is_done(path, marker));
        let done: Vec<_> = done.map(|(path, _)| path).collect();
        let finished = own.take_if(|writer| writer.markers.is_empty());
        drop(own);

        self.delete_markers(done, finished).await;
    }

    /// Ends an update of `catalog`: deletes the packages that it has `replaced`, and removes the markers
    /// of these and of the files that it now has.
    pub(super) async fn finish_uploads(
        &self,
        catalog: &Catalog,
        replaced: Vec<PackageFile>,
    ) -> Result<(), Diagnostic> {
        if self.uploads.0.lock().await.is_none() && replaced.is_empty() {
            return Ok(());
        }

        let mut finished = cataloged_paths(catalog);
        self.delete_unlisted(catalog, &replaced).await?;
        finished.extend(replaced.into_iter().map(|file| file.path));

        self.unmark_where(|_, marker| {
            marker.file().is_some_and(|file| finished.contains(&file.path))
        })
        .await;
        Ok(())
    }

    /// The last step of a command that writes: migrates its catalogs, and deletes what the command has stored
    /// for entries that have failed, and the leftovers of other writers.
    ///
    /// Fails if one of its own files cannot be deleted.
    pub(crate) async fn finish_writing(&self) -> Result<(), Diagnostic> {
        self.migrate_updated().await;

        let own = self.uploads.0.lock().await.take();
        if let Some(writer) = own {
            let files = writer.markers.values().filter_map(Marker::file).collect();
            self.delete_leftovers(files).await?;
            self.delete_markers(writer.markers.keys().cloned().collect(), Some(writer)).await;
        }

        self.remove_leftovers().await;
        Ok(())
    }

    /// Deletes the leftovers of the writers that have ended. Only warns if it cannot, since
    /// `mirror verify` reports them.
    pub async fn remove_leftovers(&self) {
        if let Err(error) = self.try_remove_leftovers().await {
            let reason = with_causes(&error);
            tracing::warn!("cannot remove what an interrupted run has left: {reason}");
        }
    }

    async fn try_remove_leftovers(&self) -> Result<(), Diagnostic> {
        for writer in self.read_markers().await? {
            if writer.state() == UploadState::InProgress {
                continue;
            }

            // Somebody may have put another file there since.
            let mut leftovers = Vec::new();
            for file in writer.markers.values().filter_map(Marker::file) {
                if let Some(found) = self.locate(&file).await?
                    && self.digest(&found).await? == file.sha256
                {
                    leftovers.push(found);
                }
            }

            self.delete_leftovers(leftovers).await?;
            self.delete_markers(writer.markers.keys().cloned().collect(), Some(writer)).await;
        }

        Ok(())
    }

    /// The files that have a marker, under both of their paths. To find out whether a file is a
    /// release, list it first, then call this, and then read its catalog.
    ///
    /// Fails if the markers cannot be listed or read.
    pub(crate) async fn marked_files(
        &self,
    ) -> Result<BTreeMap<MirrorPath, UploadState>, Diagnostic> {
        let mut writers = self.read_markers().await?;
        writers.sort_by_key(WriterMarkers::state);

        let mut marked = BTreeMap::new();
        for writer in writers {
            for file in writer.markers.values().filter_map(Marker::file) {
                marked.extend([file.other_path(), file.path].map(|path| (path, writer.state())));
            }
        }

        Ok(marked)
    }

    /// Reads the markers of all writers, and takes the lock of each one that has ended.
    async fn read_markers(&self) -> Result<Vec<WriterMarkers>, Diagnostic> {
        let dir = MirrorPath::catalogs_dir();

        let mut by_writer = BTreeMap::<_, Vec<_>>::new();
        for name in self.backend().list_dir(Some(&dir)).await?.others {
            let Some(rest) = name.strip_prefix(PREFIX) else { continue };
            let (writer, number) = rest.split_once('-').unwrap_or((rest, ""));

            let paths = by_writer.entry(dir.join(format_args!("{PREFIX}{writer}"))).or_default();
            paths.extend((!number.is_empty()).then(|| dir.join(&name)));
        }

        let mut writers = Vec::new();
        for (lock_path, paths) in by_writer {
            // A reader may lack the right to take the lock.
            let lock = self.backend().try_lock(&lock_path).await.unwrap_or_else(|error| {
                tracing::info!("{}", with_causes(&error));
                LockAttempt::Unsupported
            });

            let read = stream::iter(paths).map(|path| self.read_marker(path));
            let read: Vec<_> = read.buffered(MAX_CONCURRENT_REQUESTS).boxed().try_collect().await?;
            let markers = read.into_iter().flatten().collect();
            writers.push(WriterMarkers { lock_path, lock, markers, count: 0 });
        }

        Ok(writers)
    }

    /// `None` if the marker is gone, or a power cut has damaged it.
    async fn read_marker(
        &self,
        path: MirrorPath,
    ) -> Result<Option<(MirrorPath, Marker)>, Diagnostic> {
        let bytes = self.backend().read_file(&path).await?.unwrap_or_default();
        Ok(serde_json::from_slice(&bytes).ok().map(|marker| (path, marker)))
    }

    async fn delete_leftovers(&self, mut files: Vec<PackageFile>) -> Result<(), Diagnostic> {
        files.sort_by(|one, other| one.catalog.cmp(&other.catalog));

        for files in files.chunk_by(|one, other| one.catalog == other.catalog) {
            let snapshot = self.read_for_update(&files[0].catalog).await?;
            self.delete_unlisted(&snapshot.catalog, files).await?;
        }

        Ok(())
    }

    /// Deletes those of `files` that `catalog` does not have.
    async fn delete_unlisted(
        &self,
        catalog: &Catalog,
        files: &[PackageFile],
    ) -> Result<(), Diagnostic> {
        if files.is_empty() {
            return Ok(());
        }

        let cataloged = cataloged_paths(catalog);
        let mut paths = Vec::new();
        for file in files.iter().filter(|file| !cataloged.contains(&file.path)) {
            paths.extend([file.other_path(), file.path.clone()]);
        }

        // Where case is ignored, two spellings of a platform are one file.
        let other_case = |path: &MirrorPath| {
            cataloged.iter().find(|other| other.as_str().eq_ignore_ascii_case(path.as_str()))
        };
        if self.backend().local_dir().is_some()
            && paths.iter().any(|path| other_case(path).is_some())
        {
            let stored = self.backend().list_files(&catalog.id.package_dir()).await?;
            paths.retain(|path| {
                other_case(path)
                    .is_none_or(|other| stored.contains_key(other) && stored.contains_key(path))
            });
        }

        self.backend().delete(&catalog.id, &paths).await
    }

    /// Deletes markers, and the lock of a `finished` writer. A marker that stays does no harm, so a
    /// writer needs no right to delete.
    async fn delete_markers(&self, mut paths: Vec<MirrorPath>, finished: Option<WriterMarkers>) {
        if let Some(WriterMarkers { lock_path, lock: LockAttempt::Acquired(_), .. }) = &finished {
            paths.push(lock_path.clone());
        }

        if let Err(error) = self.backend().delete_files(&paths).await {
            tracing::info!("{}", with_causes(&error));
        }
    }
}

impl WriterMarkers {
    fn state(&self) -> UploadState {
        let now = Timestamp::now();
        let is_old = |marker: &Marker| now.duration_since(marker.created) > MAX_UPLOAD_AGE;

        let has_ended = match self.lock {
            LockAttempt::Acquired(_) => true,
            LockAttempt::Busy => false,
            LockAttempt::Unsupported => self.markers.values().all(is_old),
        };
        if has_ended { UploadState::Leftover } else { UploadState::InProgress }
    }
}

impl Marker {
    /// The marked file, as far as it takes to find it. `None` if it is not in its catalog's directory.
    fn file(&self) -> Option<PackageFile> {
        self.path.strip_prefix(self.catalog.package_dir().as_str())?.strip_prefix('/')?;

        Some(PackageFile {
            catalog: self.catalog.clone(),
            entry: EntryId::Source,
            platform: None,
            path: MirrorPath::new(&self.path)?,
            sha256: self.sha256,
            size: 0,
        })
    }
}

/// Both paths of each package that `catalog` has, or that an unfinished `publish` has reserved.
pub(crate) fn cataloged_paths(catalog: &Catalog) -> BTreeSet<MirrorPath> {
    let entries = catalog.entries().chain(catalog.reserved_entries(ReservationState::Pending));
    let files = entries.flat_map(|entry| entry.files(&catalog.id));
    files.flat_map(|file| [file.other_path(), file.path]).collect()
}
