//! Random access to the bytes of an archive file, which may still be downloading.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Condvar, Mutex};

use crate::fs::read_at;
use crate::task::CpuPermit;

/// The reader of a growing archive is woken each time this many more bytes have arrived.
const WAKE_BYTES: u64 = 512 << 10;

/// Tells the reader of a growing file how its download proceeds. Clones share the state.
#[derive(Debug, Clone, Default)]
pub struct DownloadState(Arc<(Mutex<BytesReceived>, Condvar)>);

#[derive(Debug, Clone, Copy, Default)]
struct BytesReceived {
    /// The number of bytes received. Some may not have been written to the file yet.
    bytes: u64,
    is_complete: bool,
    is_cancelled: bool,
}

impl BytesReceived {
    /// A value that changes whenever the waiting reader should be woken.
    fn step(self) -> (u64, bool, bool) {
        (self.bytes / WAKE_BYTES, self.is_complete, self.is_cancelled)
    }
}

impl DownloadState {
    /// Signals that `bytes` more have arrived.
    pub fn advance(&self, bytes: u64) {
        self.update(|progress| progress.bytes += bytes);
    }

    /// Signals that no more bytes will arrive.
    pub fn mark_complete(&self) {
        self.update(|progress| progress.is_complete = true);
    }

    /// Makes the reader fail, because the download failed or starts over.
    pub fn cancel(&self) {
        self.update(|progress| progress.is_cancelled = true);
    }

    fn update(&self, change: impl FnOnce(&mut BytesReceived)) {
        let (progress, changed) = &*self.0;
        let mut progress = progress.lock();

        let before = progress.step();
        change(&mut progress);
        if progress.step() != before {
            changed.notify_all();
        }
    }

    fn progress(&self) -> BytesReceived {
        *self.0.0.lock()
    }

    fn wait_for_change(&self, seen: BytesReceived) {
        let (progress, changed) = &*self.0;
        changed.wait_while(&mut progress.lock(), |progress| progress.step() == seen.step());
    }
}

/// The bytes of an archive, which may still have to arrive.
#[derive(Debug)]
pub(crate) struct ArchiveBytes {
    file: File,
    size: u64,
    /// During a download: the tail of the archive, and the state of the download.
    streaming: Option<(Bytes, DownloadState)>,
    /// The permit for CPU-bound work. It is held while there are bytes to unpack, and released
    /// while waiting for the download.
    permit: Mutex<Option<CpuPermit>>,
}

impl ArchiveBytes {
    pub(crate) fn from_file(file: File) -> io::Result<Self> {
        let size = file.metadata()?.len();
        Ok(Self { file, size, streaming: None, permit: Mutex::default() })
    }

    /// A file that grows to `size` bytes and will end with `tail`.
    pub(crate) fn from_download(
        file: File,
        size: u64,
        tail: Bytes,
        download: DownloadState,
    ) -> Self {
        Self { file, size, streaming: Some((tail, download)), permit: Mutex::default() }
    }

    /// The size of the complete archive in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// A reader that starts at `position`.
    pub(crate) fn reader(&self, position: u64) -> ArchiveCursor<'_> {
        ArchiveCursor { bytes: self, position }
    }

    /// Waits for the end of the file, and compares it with the tail that was fetched first.
    pub(crate) fn check_tail(&self) -> io::Result<()> {
        let Some((tail, download)) = &self.streaming else { return Ok(()) };

        let mut got = vec![0; tail.len()];
        let mut count = 0;
        while count < got.len() {
            let offset = self.size - (got.len() - count) as u64;
            count += self.read_when_available(&mut got[count..], offset, download)?;
        }

        if got == *tail {
            Ok(())
        } else {
            Err(io::Error::other("the prefetched end of the file differs from the download"))
        }
    }

    /// Reads at least one byte of the file, once it is there.
    fn read_when_available(
        &self,
        buffer: &mut [u8],
        offset: u64,
        download: &DownloadState,
    ) -> io::Result<usize> {
        loop {
            // Look at the progress before reading, because the last bytes may arrive in between.
            let progress = download.progress();
            if progress.is_cancelled {
                return Err(io::Error::other("the download has ended"));
            }

            let count = read_at(&self.file, buffer, offset)?;
            if count > 0 || buffer.is_empty() {
                self.permit.lock().get_or_insert_with(CpuPermit::acquire_blocking);
                return Ok(count);
            }
            if progress.is_complete {
                return Err(io::Error::other("the file is shorter than announced"));
            }

            self.permit.lock().take();
            download.wait_for_change(progress);
        }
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

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn download_must_end_with_the_prefetched_tail() {
        for (downloaded, expected) in [
            ("headtail", None),
            ("headtaiL", Some("the prefetched end of the file differs from the download")),
            ("headtai", Some("the file is shorter than announced")),
        ] {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(downloaded.as_bytes()).unwrap();
            let download = DownloadState::default();
            download.mark_complete();
            let archive = ArchiveBytes::from_download(file, 8, Bytes::from("tail"), download);

            let error = archive.check_tail().err().map(|error| error.to_string());

            assert_eq!(error.as_deref(), expected, "{downloaded}");
        }
    }
}
