//! Uploads files to a bucket in parts and streams objects from it, with bounded memory.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use object_store::path::Path as Key;
use object_store::{
    Attributes, GetOptions, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode,
    PutMultipartOptions, PutOptions, PutPayload,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tracing::Instrument;

use crate::http::SpeedMonitor;

/// The size of each part of a multipart upload, which all stores accept. Smaller files are sent in
/// one request.
const PART_SIZE: u64 = 5 << 20;

/// The maximum number of parts in memory, across all uploads.
const MAX_CONCURRENT_PARTS: usize = 4;

/// Why a transfer failed.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    #[error(transparent)]
    Store(#[from] object_store::Error),
    /// The file on this machine's disk cannot be read or written.
    #[error(transparent)]
    Disk(#[from] io::Error),
    #[error("the server stopped sending data")]
    Stalled,
    #[error("the server sends too slowly")]
    TooSlow,
    #[error("it has more than {max_size} bytes")]
    TooLarge { max_size: u64 },
}

/// Uploads files. All uploads share one limit on the parts in memory.
#[derive(Debug)]
pub struct Uploader {
    permits: Arc<Semaphore>,
}

impl Default for Uploader {
    fn default() -> Self {
        Self { permits: Arc::new(Semaphore::new(MAX_CONCURRENT_PARTS)) }
    }
}

impl Uploader {
    /// Uploads a file from its start, and returns its size in bytes. Readers see it once it is
    /// complete. Blocks while it reads the file.
    ///
    /// The library cannot make a multipart upload conditional. There, [`PutMode::Create`] is
    /// emulated with a HEAD request just before the upload is completed.
    pub async fn upload(
        &self,
        store: &dyn ObjectStore,
        key: &Key,
        mut file: &File,
        attributes: Attributes,
        mode: PutMode,
    ) -> Result<u64, TransferError> {
        let size = file.metadata()?.len();
        file.rewind()?;

        if size < PART_SIZE {
            let (_permit, part) = self.next_part(file).await?;
            let options = PutOptions { mode, attributes, ..PutOptions::default() };
            store.put_opts(key, PutPayload::from(part), options).await?;
            return Ok(size);
        }

        let options = PutMultipartOptions { attributes, ..PutMultipartOptions::default() };
        let mut upload = store.put_multipart_opts(key, options).await?;
        let mut result = self.upload_parts(&mut *upload, file, size.div_ceil(PART_SIZE)).await;
        if result.is_ok() && mode == PutMode::Create && store.head(key).await.is_ok() {
            let path = key.to_string();
            let source = "another writer came first".into();
            result = Err(object_store::Error::AlreadyExists { path, source }.into());
        }

        if let Err(error) = result {
            // Abort the upload, or the bucket's owner pays for its parts until a lifecycle rule
            // deletes them.
            if let Err(error) = upload.abort().await {
                tracing::info!("cannot delete the parts of `{key}`: {error}");
            }
            return Err(error);
        }

        upload.complete().await?;
        Ok(size)
    }

    async fn upload_parts(
        &self,
        upload: &mut dyn MultipartUpload,
        file: &File,
        count: u64,
    ) -> Result<(), TransferError> {
        let mut tasks = JoinSet::new();
        for _ in 0..count {
            let (permit, part) = self.next_part(file).await?;
            let request = upload.put_part(part.into()).in_current_span();
            tasks.spawn(async move {
                let result = request.await;
                drop(permit);
                result
            });

            while let Some(result) = tasks.try_join_next() {
                result.map_err(io::Error::other)??;
            }
        }

        while let Some(result) = tasks.join_next().await {
            result.map_err(io::Error::other)??;
        }
        Ok(())
    }

    /// Waits for a permit, then reads up to [`PART_SIZE`] bytes.
    async fn next_part(
        &self,
        file: &File,
    ) -> Result<(Option<OwnedSemaphorePermit>, Vec<u8>), TransferError> {
        // The semaphore is never closed.
        let permit = Arc::clone(&self.permits).acquire_owned().await.ok();

        let mut part = Vec::new();
        file.take(PART_SIZE).read_to_end(&mut part)?;
        Ok((permit, part))
    }
}

/// Streams an object to `to`. Blocks while it writes.
///
/// Fails if the request or a write fails, the object exceeds `max_size` bytes, or the server is too
/// slow for a period of `stall_timeout`.
pub async fn download(
    store: &dyn ObjectStore,
    key: &Key,
    options: GetOptions,
    max_size: u64,
    stall_timeout: Duration,
    to: &mut (dyn Write + Send),
) -> Result<ObjectMeta, TransferError> {
    let object = store.get_opts(key, options).await?;
    let meta = object.meta.clone();
    let mut bytes = object.into_stream();
    let mut remaining = max_size;
    let mut monitor = SpeedMonitor::start(0);

    // This loop needs no timeout, because the connector ends a response that stalls.
    while let Some(chunk) = bytes.next().await.transpose()? {
        remaining = remaining
            .checked_sub(chunk.len() as u64)
            .ok_or(TransferError::TooLarge { max_size })?;

        let received = max_size - remaining;
        if received != meta.size && monitor.is_too_slow(received, stall_timeout) {
            return Err(TransferError::TooSlow);
        }
        to.write_all(&chunk)?;
    }

    Ok(meta)
}
