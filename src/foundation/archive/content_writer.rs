//! Writes a file from an archive, and computes its SHA-256 and CRC-32.
//!
//! For a large file, a second thread writes and hashes while the first inflates the next bytes.

use std::io::{self, Write};
use std::mem;
use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};
use std::thread::{self, JoinHandle};

use flate2::Crc;
use sha2::Digest as _;

use crate::fs::ReadBuffer;
use crate::hash::{Sha256Digest, Sha256Hasher};

/// Files of at least this size are written and hashed on a second thread.
const BACKGROUND_THRESHOLD: u64 = 4 << 20;

/// How many full buffers may wait for the second thread.
const QUEUE_LEN: usize = 2;

pub(crate) enum ContentWriter<W> {
    Inline(ChecksumWriter<W>),
    Background(BackgroundWriter<W>),
}

/// A writer, and the checksums of what was written.
pub(crate) struct ChecksumWriter<W> {
    writer: W,
    hash: Sha256Hasher,
    crc: Crc,
}

pub(crate) struct BackgroundWriter<W> {
    /// Sends filled buffers with their lengths to the writer thread; `None` once all are sent.
    full_buffers: Option<SyncSender<(ReadBuffer, usize)>>,
    empty_buffers: Receiver<ReadBuffer>,
    /// `None` once the thread has been joined.
    thread: Option<JoinHandle<io::Result<ChecksumWriter<W>>>>,
}

impl<W: Write + Send + 'static> ContentWriter<W> {
    /// Starts a file of `size` bytes, which is read with buffers like `buffer`.
    pub(crate) fn start(writer: W, size: u64, buffer: &ReadBuffer) -> io::Result<Self> {
        let file = ChecksumWriter { writer, hash: Sha256Hasher::new(), crc: Crc::new() };
        if size < BACKGROUND_THRESHOLD {
            return Ok(Self::Inline(file));
        }

        BackgroundWriter::start(file, buffer.len()).map(Self::Background)
    }

    /// Appends the first `count` bytes in `buffer`. Afterwards, its contents are undefined.
    pub(crate) fn append(&mut self, buffer: &mut ReadBuffer, count: usize) -> io::Result<()> {
        match self {
            Self::Inline(file) => file.append(&buffer[..count]),
            Self::Background(worker) => worker.append(buffer, count),
        }
    }

    /// Waits until everything is written, and returns its digest and CRC-32.
    pub(crate) fn finish(self) -> io::Result<(Sha256Digest, u32)> {
        let mut file = match self {
            Self::Inline(file) => file,
            Self::Background(mut worker) => worker.finish()?,
        };

        file.writer.flush()?;
        Ok((Sha256Digest(file.hash.finalize().into()), file.crc.sum()))
    }
}

impl<W: Write> ChecksumWriter<W> {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hash.update(bytes);
        self.crc.update(bytes);
        self.writer.write_all(bytes)
    }
}

impl<W: Write + Send + 'static> BackgroundWriter<W> {
    fn start(mut file: ChecksumWriter<W>, buffer_size: usize) -> io::Result<Self> {
        let (full_buffers, full_receiver) = sync_channel::<(ReadBuffer, usize)>(QUEUE_LEN);
        let (empty_sender, empty_buffers) = channel();
        for _ in 0..QUEUE_LEN {
            // Sending cannot fail, because this function still owns the receiver.
            let _ = empty_sender.send(ReadBuffer::new(buffer_size));
        }

        let thread = thread::Builder::new().name("write".to_owned()).spawn(move || {
            for (buffer, count) in full_receiver {
                file.append(&buffer[..count])?;
                // Sending fails only after an error in the archive, when no buffer is needed.
                let _ = empty_sender.send(buffer);
            }
            Ok(file)
        })?;

        Ok(Self { full_buffers: Some(full_buffers), empty_buffers, thread: Some(thread) })
    }

    fn append(&mut self, buffer: &mut ReadBuffer, count: usize) -> io::Result<()> {
        // Swap the caller's buffer for an empty one, so that no bytes are copied.
        if let (Ok(next), Some(full)) = (self.empty_buffers.recv(), &self.full_buffers)
            && full.send((mem::replace(buffer, next), count)).is_ok()
        {
            return Ok(());
        }

        // The thread ends early only if it fails.
        self.finish().map(drop)
    }

    fn finish(&mut self) -> io::Result<ChecksumWriter<W>> {
        // Dropping the sender ends the thread's loop.
        self.full_buffers = None;
        let thread = self.thread.take();
        let thread = thread.ok_or_else(|| io::Error::other("an earlier write has failed"))?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

/// Waits for the writer thread to close the file, so that the caller can remove the file after an
/// error.
impl<W> Drop for BackgroundWriter<W> {
    fn drop(&mut self) {
        self.full_buffers = None;
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes `bytes` in parts, as a file of `size` bytes.
    fn write(
        writer: impl Write + Send + 'static,
        size: u64,
        bytes: &[u8],
    ) -> io::Result<(Sha256Digest, u32)> {
        let mut buffer = ReadBuffer::new(4096);
        let mut sink = ContentWriter::start(writer, size, &buffer)?;

        for part in bytes.chunks(4000) {
            buffer[..part.len()].copy_from_slice(part);
            sink.append(&mut buffer, part.len())?;
        }
        sink.finish()
    }

    #[test]
    fn inline_and_background_writers_agree() {
        let bytes: Vec<u8> = (0..=250).cycle().take(100_000).collect();
        let mut crc = Crc::new();
        crc.update(&bytes);

        for size in [0, BACKGROUND_THRESHOLD] {
            let file = tempfile::NamedTempFile::new().unwrap();
            let (digest, sum) = write(file.reopen().unwrap(), size, &bytes).unwrap();

            assert_eq!(digest, Sha256Digest(Sha256Hasher::digest(&bytes).into()));
            assert_eq!(sum, crc.sum());
            assert_eq!(std::fs::read(file.path()).unwrap(), bytes);
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn full_disk_is_reported() {
        for size in [0, BACKGROUND_THRESHOLD] {
            let full = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
            let error = write(full, size, &vec![1; 100_000]).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::StorageFull, "{size}");
        }
    }
}
