//! Unpacks or hashes a package during its download, so that network and CPU work overlap.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tracing::Instrument;

use provender_foundation::archive::{DownloadState, StreamedContents, StreamingArchive};
use provender_foundation::fs::{ConfinedPath, TempDir};
use provender_foundation::task::run_blocking;
use provender_protocols::http::RangeSource;

/// The smallest download that is unpacked while it arrives. Streaming costs an extra request.
const MIN_STREAMING_BYTES: u64 = 4 << 20;

/// How many bytes are requested from the end of a zip to get its central directory.
const TAIL_BYTES: u64 = 64 << 10;

/// How many packages are read during their download at once. Each needs about 600 KiB of memory.
/// Only as many as there are cores inflate at the same time.
static READER_PERMITS: Semaphore = Semaphore::const_new(24);

/// What the caller needs of a package's contents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnpackMode {
    /// Unpack the files into a temporary directory beside the download.
    Files,
    /// Unpack the files beside this destination directory, so that a rename can install them.
    FilesFor(ConfinedPath),
    HashesOnly,
    Nothing,
}

/// Reads one package during its download, before it is verified.
pub(crate) struct StreamingUnpack {
    path: PathBuf,
    /// The type of the provider.
    ty: String,
    unpack_mode: UnpackMode,
    unpack_task: Mutex<Option<UnpackTask>>,
}

struct UnpackTask {
    /// The size in bytes that the server had announced when the reader started.
    total_size: u64,
    progress: DownloadState,
    /// Whether the end of the archive has arrived.
    has_started: Arc<AtomicBool>,
    task: JoinHandle<Option<StreamedContents>>,
}

impl Drop for UnpackTask {
    fn drop(&mut self) {
        self.progress.cancel();
        self.task.abort();
    }
}

impl StreamingUnpack {
    pub(crate) fn new(path: PathBuf, ty: &str, unpack_mode: UnpackMode) -> Self {
        Self { path, ty: ty.to_owned(), unpack_mode, unpack_task: Mutex::default() }
    }

    /// Starts reading, unless too little remains to be downloaded after `offset` bytes.
    pub(crate) fn start(&self, range_source: RangeSource, offset: u64) {
        let mut unpack_task = self.unpack_task.lock();
        if unpack_task.is_some()
            || self.unpack_mode == UnpackMode::Nothing
            || range_source.total().saturating_sub(offset) < MIN_STREAMING_BYTES
        {
            return;
        }

        let total_size = range_source.total();
        let progress = DownloadState::default();
        let has_started = Arc::new(AtomicBool::new(false));

        let started = Arc::clone(&has_started);
        let path = self.path.clone();
        let ty = self.ty.clone();
        let unpack_mode = self.unpack_mode.clone();
        let task_progress = progress.clone();
        let task = async move {
            let _permit = READER_PERMITS.try_acquire().ok()?;
            let tail = range_source.fetch_tail(TAIL_BYTES).await?;
            started.store(true, Ordering::Relaxed);
            let archive = StreamingArchive { path, total_size, tail, download: task_progress };
            run_blocking(move || unpack(archive, &ty, &unpack_mode)).await
        };

        let task = tokio::spawn(task.in_current_span());
        *unpack_task = Some(UnpackTask { total_size, progress, has_started, task });
    }

    /// Wakes the reader, since `bytes` more have arrived.
    pub(crate) fn advance(&self, bytes: u64) {
        if let Some(unpack_task) = &*self.unpack_task.lock() {
            unpack_task.progress.advance(bytes);
        }
    }

    /// Stops reading, because the download starts over.
    pub(crate) fn cancel(&self) {
        *self.unpack_task.lock() = None;
    }

    /// The contents of the finished download of `size` bytes, if they could be read.
    pub(crate) async fn finish(&self, size: u64) -> Option<StreamedContents> {
        let task = self.unpack_task.lock().take();
        let mut unpack_task = task.filter(|task| task.has_started.load(Ordering::Relaxed))?;

        // A retry may have brought a longer file, such as the same archive with a second one after
        // it. The reader would see only the first (promise 3).
        if unpack_task.total_size != size {
            return None;
        }

        unpack_task.progress.mark_complete();
        (&mut unpack_task.task).await.ok().flatten()
    }
}

fn unpack(
    archive: StreamingArchive,
    ty: &str,
    unpack_mode: &UnpackMode,
) -> Option<StreamedContents> {
    let path = archive.path.clone();
    let dir = match unpack_mode {
        UnpackMode::Files => Some(TempDir::create_beside(&ConfinedPath::new(&path)).ok()?),
        UnpackMode::FilesFor(dir) => Some(TempDir::create_beside(dir).ok()?),
        UnpackMode::HashesOnly | UnpackMode::Nothing => None,
    };

    let result = archive.read(ty, dir);
    result
        .inspect_err(|error| {
            tracing::info!(
                "cannot read `{}` during the download, so it is read afterwards: {error}",
                path.display()
            );
        })
        .ok()
}
