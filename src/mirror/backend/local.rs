//! Packages on this machine's disk: temporary copies of remote ones, and streaming them.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::{Deref, Range};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use futures_util::{StreamExt, stream};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{
    ConfinedPath, DiskError, Durability, TempDir, TempFile, read_cached,
};
use provender_foundation::task::run_blocking;

use crate::MirrorPath;
use crate::backend::ByteStream;

/// The private directory in which a remote backend keeps packages during uploads and downloads.
#[derive(Debug)]
pub(super) struct RemoteStagingDir(TempDir);

impl RemoteStagingDir {
    /// Creates the directory in `temp_dir`, and removes the files that killed runs have left there.
    pub(super) fn create_in(temp_dir: &Path) -> Result<Self, DiskError> {
        TempDir::create_scratch_in(temp_dir).map(Self)
    }

    pub(super) fn path(&self) -> &Path {
        self.0.path().unchecked()
    }

    pub(super) fn staging_path(&self, path: &MirrorPath) -> ConfinedPath {
        self.0.path().join(path.as_ref().file_name().unwrap_or_default())
    }

    /// Creates an empty temporary file to download a package into.
    pub(super) fn new_download(&self) -> Result<Download, DiskError> {
        let dir = TempDir::create_private_in(self.0.path())?;
        let target = dir.path().join("package");
        Ok(Download { file: TempFile::create_beside(&target)?, target, dir })
    }
}

/// A package that is being copied to this machine.
pub(super) struct Download {
    pub(super) file: TempFile,
    target: ConfinedPath,
    dir: TempDir,
}

impl Download {
    pub(super) fn finish(self) -> Result<LocalCopy, DiskError> {
        self.file.persist(&self.target, Durability::Unsynced)?;
        Ok(LocalCopy::from_copy(self.target.unchecked(), self.dir))
    }
}

/// Streams a range of `file`, which is the result of opening `copy`. Keeps `copy` until the stream is
/// dropped.
pub(super) fn stream_opened(
    file: std::io::Result<File>,
    copy: LocalCopy,
    range: Range<u64>,
) -> Result<ByteStream, Diagnostic> {
    let reader = ChunkReader::new(file.map_err(DiskError::wrap("read", &copy))?, range);

    let chunks = stream::try_unfold((reader, copy), |(mut reader, copy)| async move {
        let chunk = reader.next_chunk().await.map_err(DiskError::wrap("read", &copy))?;
        Ok::<_, Diagnostic>(chunk.map(|chunk| (chunk, (reader, copy))))
    });
    Ok(chunks.boxed())
}

/// A file on this machine's disk. A copy is removed when this value is dropped.
#[derive(Debug)]
pub struct LocalCopy {
    path: PathBuf,
    _temp_dir: Option<TempDir>,
}

impl LocalCopy {
    /// A file that is already local. It is not removed.
    pub fn from_original(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), _temp_dir: None }
    }

    /// A copy in the temporary directory `temp_dir`.
    pub fn from_copy(path: impl Into<PathBuf>, temp_dir: TempDir) -> Self {
        Self { path: path.into(), _temp_dir: Some(temp_dir) }
    }

    /// Streams the whole file, which must outlive the stream.
    pub fn stream(&self) -> Result<ByteStream, Diagnostic> {
        let len = self.metadata().map_err(DiskError::wrap("read", self))?.len();
        stream_opened(File::open(&self.path), Self::from_original(&self.path), 0..len)
    }
}

impl Deref for LocalCopy {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

/// Each chunk costs two system calls, and each slow client holds about two chunks.
const CHUNK_LEN: usize = 256 << 10;

/// How many chunks a consumer can hold at once without causing allocations.
const MAX_BUFFERS: usize = 3;

/// Reads a range of a file in order. Only data that is not in the page cache needs the blocking
/// pool.
pub(super) struct ChunkReader {
    file: Arc<File>,
    unread: Range<u64>,
    /// The last chunks, oldest first. Their memory is used again once the consumer has dropped
    /// them.
    returned: VecDeque<Bytes>,
}

impl ChunkReader {
    /// A reader for `range`, which is in bytes from the start of `file`.
    pub(super) fn new(file: File, range: Range<u64>) -> Self {
        Self { file: Arc::new(file), unread: range, returned: VecDeque::new() }
    }

    /// Reads the next chunk; `None` at the end of the range or of the file.
    ///
    /// Fails if the file cannot be read at that offset.
    pub(super) async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        if self.unread.is_empty() {
            return Ok(None);
        }

        let mut buffer = self.buffer();
        let offset = self.unread.start;
        match read_cached(&self.file, &mut buffer, offset) {
            Some(len) => buffer.truncate(len),
            None => buffer = read_blocking(Arc::clone(&self.file), buffer, offset).await?,
        }

        self.unread.start += buffer.len() as u64;
        let chunk = buffer.freeze();
        self.returned.push_back(chunk.clone());
        Ok(if chunk.is_empty() { None } else { Some(chunk) })
    }

    /// A buffer with the length of the next chunk.
    fn buffer(&mut self) -> BytesMut {
        let is_free = self.returned.front().is_some_and(Bytes::is_unique);
        let takes_oldest = is_free || self.returned.len() == MAX_BUFFERS;
        let oldest = if takes_oldest { self.returned.pop_front() } else { None };
        let mut buffer = oldest.and_then(|chunk| chunk.try_into_mut().ok()).unwrap_or_default();

        let unread = usize::try_from(self.unread.end - self.unread.start).unwrap_or(CHUNK_LEN);
        buffer.resize(unread.min(CHUNK_LEN), 0);
        buffer
    }
}

async fn read_blocking(file: Arc<File>, mut buffer: BytesMut, offset: u64) -> io::Result<BytesMut> {
    run_blocking(move || {
        (&*file).seek(SeekFrom::Start(offset))?;
        let len = (&*file).read(&mut buffer)?;
        buffer.truncate(len);
        Ok(buffer)
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[tokio::test]
    async fn reusing_buffers_does_not_corrupt_chunks() {
        let bytes: Vec<u8> = (0..=250).cycle().take(9 * CHUNK_LEN).collect();
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(&bytes).unwrap();

        for (start, end) in [(0, 0), (7, 8 * CHUNK_LEN + 9), (CHUNK_LEN - 1, 20 * CHUNK_LEN)] {
            let mut reader = ChunkReader::new(file.try_clone().unwrap(), start as u64..end as u64);
            let mut chunks = Vec::new();
            while let Some(chunk) = reader.next_chunk().await.unwrap() {
                let is_kept = chunks.len() % 4 == 1;
                chunks.push(if is_kept { chunk } else { Bytes::copy_from_slice(&chunk) });
            }

            assert!(chunks.concat() == bytes[start..end.min(bytes.len())], "{start}..{end}");
        }
    }
}
