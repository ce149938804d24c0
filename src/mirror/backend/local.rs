//! Packages on this machine's disk: streaming them, and temporary copies of remote ones.

use std::fs::File;
use std::ops::Range;
use std::path::Path;

use futures_util::{StreamExt, stream};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, DiskError, Durability, TempDir, TempFile};
use provender_foundation::task::run_blocking;

use crate::backend::chunks::ChunkReader;
use crate::backend::{ByteStream, LocalCopy};
use crate::layout::MirrorPath;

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

/// Streams a range of a file, and keeps `copy` until the stream is dropped.
pub(super) async fn stream_file(
    copy: LocalCopy,
    range: Range<u64>,
) -> Result<ByteStream, Diagnostic> {
    let (file, copy) = run_blocking(move || (File::open(&*copy), copy)).await;
    stream_opened(file, copy, range)
}

/// Like [`stream_file`], with the result of opening `copy`.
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
