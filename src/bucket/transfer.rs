//! Moves files between a bucket and this machine's disk, part by part.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use object_store::path::Path as Key;
use object_store::{
    Attributes, GetOptions, MultipartUpload, ObjectStore, PutMultipartOptions, PutOptions,
    PutPayload,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tracing::Instrument;

use crate::http::Watch;

/// Smaller files are sent in one request. All stores accept parts of this size.
const PART: u64 = 5 << 20;

/// How many parts of all files are in memory.
const PARTS_AT_ONCE: usize = 4;

/// A server that sends nothing for so long has stopped.
pub(super) const SILENCE: Duration = Duration::from_secs(60);

/// Why a transfer failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum TransferError {
    #[error(transparent)]
    Store(#[from] object_store::Error),
    /// The file on this machine's disk cannot be read or written.
    #[error(transparent)]
    Disk(#[from] io::Error),
    #[error("the server stopped sending data")]
    Silent,
    #[error("the server sends too slowly")]
    Trickle,
    #[error("it has more than {cap} bytes")]
    TooLarge { cap: u64 },
}

/// Sends files, with a limit on the memory for all of them.
#[derive(Debug)]
pub(super) struct Uploads {
    room: Arc<Semaphore>,
}

impl Default for Uploads {
    fn default() -> Self {
        Self { room: Arc::new(Semaphore::new(PARTS_AT_ONCE)) }
    }
}

impl Uploads {
    /// Sends a file, and returns its size. Readers see it once it is complete. Blocks while it reads the
    /// file.
    pub(super) async fn send(
        &self,
        store: &dyn ObjectStore,
        key: &Key,
        mut file: &File,
        attributes: Attributes,
    ) -> Result<u64, TransferError> {
        let size = file.metadata()?.len();
        file.rewind()?;
        if size < PART {
            let (_room, part) = self.next_part(file).await?;
            let options = PutOptions { attributes, ..PutOptions::default() };
            store.put_opts(key, PutPayload::from(part), options).await?;
            return Ok(size);
        }
        let options = PutMultipartOptions { attributes, ..PutMultipartOptions::default() };
        let mut upload = store.put_multipart_opts(key, options).await?;
        if let Err(error) = self.send_parts(&mut *upload, file, size.div_ceil(PART)).await {
            // Otherwise, the bucket's owner pays for the parts until a lifecycle rule deletes them.
            if let Err(error) = upload.abort().await {
                tracing::info!("cannot delete the parts of `{key}`: {error}");
            }
            return Err(error);
        }
        upload.complete().await?;
        Ok(size)
    }

    async fn send_parts(
        &self,
        upload: &mut dyn MultipartUpload,
        file: &File,
        count: u64,
    ) -> Result<(), TransferError> {
        let mut sending = JoinSet::new();
        for _ in 0..count {
            let (room, part) = self.next_part(file).await?;
            let request = upload.put_part(part.into()).in_current_span();
            sending.spawn(async move {
                let sent = request.await;
                drop(room);
                sent
            });
            while let Some(sent) = sending.try_join_next() {
                sent.map_err(io::Error::other)??;
            }
        }
        while let Some(sent) = sending.join_next().await {
            sent.map_err(io::Error::other)??;
        }
        Ok(())
    }

    /// Up to [`PART`] bytes, as soon as there is room for them.
    async fn next_part(
        &self,
        file: &File,
    ) -> Result<(Option<OwnedSemaphorePermit>, Vec<u8>), TransferError> {
        // It is never closed.
        let room = Arc::clone(&self.room).acquire_owned().await.ok();
        let mut part = Vec::new();
        file.take(PART).read_to_end(&mut part)?;
        Ok((room, part))
    }
}

/// Writes an object of up to `cap` bytes to `to`. Blocks while it writes.
pub(super) async fn download(
    store: &dyn ObjectStore,
    key: &Key,
    options: GetOptions,
    cap: u64,
    to: &mut (dyn Write + Send),
) -> Result<(), TransferError> {
    let mut bytes = store.get_opts(key, options).await?.into_stream();
    let (mut left, mut watch) = (cap, Watch::start(0));
    loop {
        let next = tokio::time::timeout(SILENCE, bytes.next()).await;
        let Some(chunk) = next.map_err(|_| TransferError::Silent)?.transpose()? else {
            return Ok(());
        };
        left = left.checked_sub(chunk.len() as u64).ok_or(TransferError::TooLarge { cap })?;
        if watch.is_trickle(cap - left, SILENCE) {
            return Err(TransferError::Trickle);
        }
        to.write_all(&chunk)?;
    }
}
