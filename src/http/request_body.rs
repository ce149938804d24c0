//! The body of a request.

use std::io::SeekFrom;
use std::ops::Range;
use std::path::PathBuf;

use bytes::{Bytes, BytesMut};
use futures_util::stream;
use reqwest::Body;
use tokio::fs::File;
use tokio::io::{AsyncReadExt, AsyncSeekExt};

/// How many bytes of a file are read at once.
const CHUNK_SIZE: u64 = 256 << 10;

/// The body of a request. Each attempt sends it from the start.
#[derive(Debug, Clone, Default)]
pub enum RequestBody {
    #[default]
    Empty,
    Bytes(Bytes),
    FileRange {
        file: PathBuf,
        range: Range<u64>,
    },
}

impl RequestBody {
    /// In bytes.
    pub fn size(&self) -> u64 {
        match self {
            Self::Empty => 0,
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::FileRange { range, .. } => range.end - range.start,
        }
    }

    pub(crate) fn to_reqwest(&self) -> Body {
        match self {
            Self::Empty => Body::default(),
            Self::Bytes(bytes) => bytes.clone().into(),
            Self::FileRange { file, range } => Body::wrap_stream(stream::try_unfold(
                (None, file.clone(), range.clone()),
                read_next_chunk,
            )),
        }
    }
}

type ReadState = (Option<File>, PathBuf, Range<u64>);

async fn read_next_chunk(
    (file, path, remaining): ReadState,
) -> std::io::Result<Option<(Bytes, ReadState)>> {
    if remaining.is_empty() {
        return Ok(None);
    }
    let mut file = if let Some(file) = file {
        file
    } else {
        let mut file = File::open(&path).await?;
        file.seek(SeekFrom::Start(remaining.start)).await?;
        file
    };
    let size = CHUNK_SIZE.min(remaining.end - remaining.start);
    let mut chunk = BytesMut::zeroed(usize::try_from(size).unwrap_or_default());
    file.read_exact(&mut chunk).await?;
    Ok(Some((chunk.freeze(), (Some(file), path, remaining.start + size..remaining.end))))
}
