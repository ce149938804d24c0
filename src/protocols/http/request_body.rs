//! The body of a request.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::{Bytes, BytesMut};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use reqwest::Body;
use tokio::fs::File;
use tokio::io::AsyncReadExt;

/// How many bytes of a file are read at once.
const CHUNK_SIZE: u64 = 256 << 10;

/// The body of a request. Each attempt sends it from the start.
#[derive(Debug, Clone, Default)]
pub enum RequestBody {
    /// No content, as for `GET`.
    #[default]
    Empty,
    /// Content that is held in memory.
    Bytes(Bytes),
    /// A file of `size` bytes, which is streamed.
    File {
        /// The file to send. It must stay readable until the last attempt.
        path: PathBuf,
        /// The size of the file in bytes.
        size: u64,
    },
    /// `head`, followed by files with their sizes. `sent` counts the bytes sent so far. The caller
    /// must watch this counter to detect a stalled connection.
    Monitored {
        /// Sent before the first file.
        head: Bytes,
        /// Paths and sizes in bytes, in the order in which they are sent.
        files: Vec<(PathBuf, u64)>,
        /// The progress in bytes.
        sent: Arc<AtomicU64>,
    },
}

impl RequestBody {
    /// The length of the body in bytes.
    pub fn size(&self) -> u64 {
        match self {
            Self::Empty => 0,
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::File { size, .. } => *size,
            Self::Monitored { head, files, .. } => {
                head.len() as u64 + files.iter().map(|(_, size)| size).sum::<u64>()
            }
        }
    }

    pub(crate) fn to_reqwest(&self) -> Body {
        let read = |(path, size)| stream::try_unfold((None, path, size), read_next_chunk);
        match self {
            Self::Empty => Body::default(),
            Self::Bytes(bytes) => bytes.clone().into(),
            Self::File { path, size } => Body::wrap_stream(read((path.clone(), *size))),
            Self::Monitored { head, files, sent } => {
                let chunks = stream::iter([Ok(head.clone())])
                    .chain(stream::iter(files.clone()).flat_map(read));

                let sent = Arc::clone(sent);
                Body::wrap_stream(chunks.inspect_ok(move |chunk: &Bytes| {
                    sent.fetch_add(chunk.len() as u64, Ordering::Relaxed);
                }))
            }
        }
    }
}

/// The file once it is open, its path, and the number of bytes left.
type ReadState = (Option<File>, PathBuf, u64);

async fn read_next_chunk(
    (file, path, remaining): ReadState,
) -> std::io::Result<Option<(Bytes, ReadState)>> {
    if remaining == 0 {
        return Ok(None);
    }

    let mut file = match file {
        Some(file) => file,
        None => File::open(&path).await?,
    };

    let size = CHUNK_SIZE.min(remaining);
    let mut chunk = BytesMut::zeroed(usize::try_from(size).unwrap_or_default());
    file.read_exact(&mut chunk).await?;
    Ok(Some((chunk.freeze(), (Some(file), path, remaining - size))))
}
