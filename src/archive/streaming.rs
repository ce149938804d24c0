//! Reads a package while it is being downloaded, so that its contents are known soon after its last
//! byte.
//!
//! The end of an archive lists its entries, so it is fetched first. The file grows from the front, and
//! the reader waits for the bytes that it needs.
//!
//! Attacks and answers:
//! - an end that belongs to another archive: it is compared with the file;
//! - a file that is shorter than announced: the reader stops when the download is complete;
//! - a download that starts over and sends other bytes: the caller drops what was read;
//! - anything odd in the archive: reading fails, and the complete file is judged as always.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::fs::{RootedPath, TempDir};

use crate::archive::error::ArchiveError;
use crate::archive::unpack::{PackageContents, inspect_archive, unpack_archive, write_error};
use crate::archive::zip_reader::ZipReader;

/// How often the reader looks whether more has arrived.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// What became of a download. Clones share this.
#[derive(Debug, Clone, Default)]
pub(crate) struct DownloadState(Arc<DownloadFlags>);

#[derive(Debug, Default)]
struct DownloadFlags {
    is_complete: AtomicBool,
    is_cancelled: AtomicBool,
}

impl DownloadState {
    /// Nothing more will arrive.
    pub(crate) fn mark_complete(&self) {
        self.0.is_complete.store(true, Ordering::Release);
    }

    /// What arrives is not needed, because the download failed or starts over.
    pub(crate) fn cancel(&self) {
        self.0.is_cancelled.store(true, Ordering::Release);
    }
}

/// An archive of which the beginning and the end are there.
#[derive(Debug)]
pub(crate) struct StreamingArchive {
    pub path: PathBuf,
    /// The size of the complete archive.
    pub total_size: u64,
    /// Its last bytes.
    pub tail: Bytes,
    pub download: DownloadState,
}

impl StreamingArchive {
    /// Reads the whole archive as it arrives, and unpacks it into `dir` if there is one. Blocks.
    pub(crate) fn read(
        self,
        ty: &str,
        dir: Option<TempDir>,
    ) -> Result<StreamedContents, ArchiveError> {
        let path = self.path.clone();
        let archive = ZipReader::open_streaming(&path, ArchiveBytes::from_streaming(self)?)?;
        archive.check_central_directory()?;
        let contents = match &dir {
            Some(dir) => unpack_archive(&archive, dir.path(), ty)?,
            None => inspect_archive(&archive, ty)?,
        };
        archive.finish_streaming()?;
        Ok(StreamedContents { contents, files: Mutex::new(dir) })
    }
}

/// The contents of an archive that was read as it arrived.
#[derive(Debug)]
pub struct StreamedContents {
    contents: PackageContents,
    /// The unpacked files, until somebody takes them.
    files: Mutex<Option<TempDir>>,
}

impl StreamedContents {
    pub(crate) fn contents(&self) -> &PackageContents {
        &self.contents
    }

    /// Moves the files to `dest`, an empty or missing directory. Returns `None` if that is not possible,
    /// so that the archive has to be unpacked.
    pub(crate) fn move_to(
        &self,
        dest: &RootedPath,
    ) -> Result<Option<&PackageContents>, ArchiveError> {
        let files = self.files.lock().take();
        let Some(files) = files else { return Ok(None) };
        let dest = dest.checked().map_err(write_error)?;
        let write_error = |source| ArchiveError::Write { path: dest.to_owned(), source };
        fs::create_dir_all(dest).map_err(write_error)?;
        for (index, entry) in
            fs::read_dir(files.path().unchecked()).map_err(write_error)?.enumerate()
        {
            let entry = entry.map_err(write_error)?;
            match fs::rename(entry.path(), dest.join(entry.file_name())) {
                // Perhaps on another disk.
                Err(_) if index == 0 => return Ok(None),
                renamed => renamed.map_err(write_error)?,
            }
        }
        Ok(Some(&self.contents))
    }
}

/// The bytes of an archive, which may still have to arrive.
#[derive(Debug)]
pub(crate) struct ArchiveBytes {
    file: File,
    size: u64,
    /// The last bytes, if the file may lack them, and the rest of the download.
    streaming: Option<(Bytes, DownloadState)>,
}

impl ArchiveBytes {
    pub(crate) fn from_file(file: File) -> io::Result<Self> {
        let size = file.metadata()?.len();
        Ok(Self { file, size, streaming: None })
    }

    fn from_streaming(archive: StreamingArchive) -> Result<Self, ArchiveError> {
        let file = File::open(&archive.path)
            .map_err(|source| ArchiveError::Read { path: archive.path, source })?;
        let streaming = Some((archive.tail, archive.download));
        Ok(Self { file, size: archive.total_size, streaming })
    }

    /// A reader that starts at `position`.
    pub(crate) fn reader(&self, position: u64) -> ArchiveCursor<'_> {
        ArchiveCursor { bytes: self, position }
    }

    /// Waits for the end of the file, and compares it with what arrived first.
    pub(crate) fn check_tail(&self) -> io::Result<()> {
        let Some((tail, download)) = &self.streaming else { return Ok(()) };
        let (mut got, mut count) = (vec![0; tail.len()], 0);
        while count < got.len() {
            let offset = self.size - (got.len() - count) as u64;
            count += self.read_when_available(&mut got[count..], offset, download)?;
        }
        if got == *tail { Ok(()) } else { Err(io::Error::other("the end belongs to another file")) }
    }

    /// Reads at least one byte of the file, once it is there.
    fn read_when_available(
        &self,
        buffer: &mut [u8],
        offset: u64,
        download: &DownloadState,
    ) -> io::Result<usize> {
        while !download.0.is_cancelled.load(Ordering::Acquire) {
            // The last bytes may arrive between the two.
            let is_complete = download.0.is_complete.load(Ordering::Acquire);
            let count = read_at(&self.file, buffer, offset)?;
            if count > 0 || buffer.is_empty() {
                return Ok(count);
            }
            if is_complete {
                return Err(io::Error::other("the file is shorter than announced"));
            }
            sleep(POLL_INTERVAL);
        }
        Err(io::Error::other("the download has ended"))
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        if offset >= self.size {
            return Ok(0);
        }
        let Some((tail, download)) = &self.streaming else {
            return read_at(&self.file, buffer, offset);
        };
        let start = self.size - tail.len() as u64;
        let Some(skipped) = offset.checked_sub(start) else {
            return self.read_when_available(buffer, offset, download);
        };
        let rest = usize::try_from(skipped).ok().and_then(|skipped| tail.get(skipped..));
        rest.unwrap_or_default().read(buffer)
    }
}

/// A cursor over [`ArchiveBytes`]. Reading blocks until the bytes have arrived.
#[derive(Debug)]
pub(crate) struct ArchiveCursor<'a> {
    bytes: &'a ArchiveBytes,
    position: u64,
}

impl Read for ArchiveCursor<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.bytes.read_at(buffer, self.position)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for ArchiveCursor<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(offset) => self.bytes.size.checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

#[cfg(unix)]
fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, buffer, offset)
}

#[cfg(not(unix))]
fn read_at(mut file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.seek(SeekFrom::Start(offset))?;
    file.read(buffer)
}
