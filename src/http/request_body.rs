//! The body of a request.

use std::path::PathBuf;

use bytes::{Bytes, BytesMut};
use futures_util::stream;
use reqwest::Body;
use tokio::fs::File;
use tokio::io::AsyncReadExt;

/// How many bytes of a file are read at once.
const CHUNK_SIZE: u64 = 256 << 10;

/// The body of a request. Each attempt sends it from the start.
#[derive(Debug, Clone, Default)]
pub enum RequestBody {
    #[default]
    Empty,
    Bytes(Bytes),
    /// A file of `size` bytes, which is streamed.
    File {
        path: PathBuf,
        size: u64,
    },
}

impl RequestBody {
    /// In bytes.
    pub fn size(&self) -> u64 {
        match self {
            Self::Empty => 0,
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::File { size, .. } => *size,
        }
    }

    pub(crate) fn to_reqwest(&self) -> Body {
        match self {
            Self::Empty => Body::default(),
            Self::Bytes(bytes) => bytes.clone().into(),
            Self::File { path, size } => {
                Body::wrap_stream(stream::try_unfold((None, path.clone(), *size), read_next_chunk))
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
