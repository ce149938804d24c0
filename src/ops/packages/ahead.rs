//! Reads a package while it arrives, so that a run does not first wait for the network and then for
//! the processor.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tracing::Instrument;

use crate::disk::{RootedPath, TempDir};
use crate::http::Origin;
use crate::ops::blocking::on_blocking_pool;
use crate::package::{Arrival, ArrivedContents, ArrivingArchive};

/// Smaller packages are not worth another request.
const LEAST: u64 = 4 << 20;

/// Enough for the list of files in any provider.
const END: u64 = 64 << 10;

/// How many packages are read while they arrive. Each needs about 600 KiB of memory.
static READERS: Semaphore = Semaphore::const_new(24);

/// What a caller needs of the contents of a package.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::ops) enum Contents {
    Files,
    Hashes,
}

/// Reads one package ahead of its proof.
pub(super) struct Ahead {
    path: PathBuf,
    /// The type of the provider.
    ty: String,
    contents: Contents,
    reading: Mutex<Option<Reading>>,
}

struct Reading {
    arrival: Arrival,
    /// Whether the end of the archive has arrived.
    has_begun: Arc<AtomicBool>,
    task: JoinHandle<Option<ArrivedContents>>,
}

impl Drop for Reading {
    fn drop(&mut self) {
        self.arrival.end();
        self.task.abort();
    }
}

impl Ahead {
    pub(super) fn new(path: PathBuf, ty: &str, contents: Contents) -> Self {
        Self { path, ty: ty.to_owned(), contents, reading: Mutex::default() }
    }

    /// Begins if the file has `offset` bytes and enough is to come from `origin`.
    pub(super) fn begin(&self, origin: Origin, offset: u64) {
        let mut reading = self.reading.lock();
        if reading.is_some() || origin.total().saturating_sub(offset) < LEAST {
            return;
        }
        let (arrival, has_begun) = (Arrival::default(), Arc::new(AtomicBool::new(false)));
        let (begun, path, ty) = (Arc::clone(&has_begun), self.path.clone(), self.ty.clone());
        let (contents, ends) = (self.contents, arrival.clone());
        let task = async move {
            let _permit = READERS.try_acquire().ok()?;
            let end = origin.end(END).await?;
            begun.store(true, Ordering::Relaxed);
            let archive = ArrivingArchive { path, total: origin.total(), end, arrival: ends };
            on_blocking_pool(move || read(archive, &ty, contents)).await
        };
        let task = tokio::spawn(task.in_current_span());
        *reading = Some(Reading { arrival, has_begun, task });
    }

    /// The download starts over.
    pub(super) fn stop(&self) {
        drop(self.take());
    }

    /// The contents, if the whole file has arrived and they could be read.
    pub(super) async fn finish(&self) -> Option<ArrivedContents> {
        let mut reading = self.take().filter(|it| it.has_begun.load(Ordering::Relaxed))?;
        reading.arrival.complete();
        (&mut reading.task).await.ok().flatten()
    }

    fn take(&self) -> Option<Reading> {
        self.reading.lock().take()
    }
}

fn read(archive: ArrivingArchive, ty: &str, contents: Contents) -> Option<ArrivedContents> {
    let path = archive.path.clone();
    let dir = match contents {
        Contents::Files => Some(TempDir::create_beside(&RootedPath::new(&path)).ok()?),
        Contents::Hashes => None,
    };
    let read = archive.read(ty, dir);
    read.inspect_err(|error| tracing::info!("`{}` is read again: {error}", path.display())).ok()
}
