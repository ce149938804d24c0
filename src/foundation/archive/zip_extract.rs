//! Extracts the entries of a zip archive in one pass, and hashes them. For threats see
//! `zip_reader`.

use std::io::{self, Read, Write};
use std::path::PathBuf;

use flate2::bufread::DeflateDecoder;
use sha2::{Digest as _, Sha256};
use zip::CompressionMethod;

use crate::fs::{AlignedReader, ReadBuffer};
use crate::hash::Sha256Digest;

use crate::archive::ArchiveError;
use crate::archive::content_writer::ContentWriter;
use crate::archive::zip_reader::{ZipEntry, ZipReader};

/// The size of the extraction buffer: large enough to make system calls cheap, small enough to fit
/// the processor's cache.
const BUFFER_SIZE: usize = 128 << 10;

/// The destination of extracted entries.
pub(crate) trait EntrySink {
    type Writer: Write + Send + 'static;

    /// Opens the destination for the entry with this index, which has content.
    fn open(&mut self, index: usize) -> Result<Self::Writer, ArchiveError>;

    /// The error for a failed write to the destination of the entry with this index.
    fn write_error(&self, index: usize, source: io::Error) -> ArchiveError;
}

/// Discards all content.
pub(crate) struct DiscardSink;

impl EntrySink for DiscardSink {
    type Writer = io::Sink;

    fn open(&mut self, _: usize) -> Result<io::Sink, ArchiveError> {
        Ok(io::sink())
    }

    fn write_error(&self, _: usize, source: io::Error) -> ArchiveError {
        ArchiveError::Write { path: PathBuf::new(), source }
    }
}

impl ZipReader {
    /// Reads every content once, writes it to `sink`, and returns the digests in entry order.
    pub(crate) fn extract(
        &self,
        sink: &mut impl EntrySink,
    ) -> Result<Vec<Sha256Digest>, ArchiveError> {
        let largest = self.entries().iter().map(|entry| entry.size).max();
        let size = usize::try_from(largest.unwrap_or_default()).unwrap_or(BUFFER_SIZE);
        let mut buffer = ReadBuffer::new(size.clamp(1, BUFFER_SIZE));

        let entries = self.entries().iter().enumerate();
        entries.map(|(index, entry)| self.extract_entry(index, entry, sink, &mut buffer)).collect()
    }

    /// Writes the content of an entry to `sink`, compares it with the central directory, and
    /// returns its digest.
    fn extract_entry(
        &self,
        index: usize,
        entry: &ZipEntry,
        sink: &mut impl EntrySink,
        buffer: &mut ReadBuffer,
    ) -> Result<Sha256Digest, ArchiveError> {
        if !entry.has_content() {
            return Ok(Sha256Digest(Sha256::digest([]).into()));
        }

        let writer = sink.open(index)?;
        let written =
            self.read_content(entry, |content| copy_content(entry, content, writer, buffer))?;
        let (digest, got) = written.map_err(|source| sink.write_error(index, source))?;

        if got != entry.crc {
            let declared = entry.crc;
            return Err(ArchiveError::ChecksumMismatch {
                entry: entry.escaped_name(),
                got,
                declared,
            });
        }

        Ok(digest)
    }

    /// The content of one entry. The caller limits [`ZipEntry::size`], and verifies the digest of
    /// the archive, since the CRC-32 is not compared.
    pub fn read_to_vec(&self, entry: &ZipEntry) -> Result<Vec<u8>, ArchiveError> {
        let mut bytes = Vec::new();
        self.read_content(entry, |content| {
            let read = Read::take(content, entry.size + 1).read_to_end(&mut bytes);
            read.map_err(|source| ArchiveError::CorruptEntry {
                entry: entry.escaped_name(),
                source,
            })
        })?;

        check_size(entry, bytes.len() as u64)?;
        Ok(bytes)
    }

    /// Passes the decompressed content of an entry to `read`.
    ///
    /// `zip` could inflate it, but only 8 KiB of input at a time.
    fn read_content<T>(
        &self,
        entry: &ZipEntry,
        read: impl FnOnce(&mut dyn Read) -> Result<T, ArchiveError>,
    ) -> Result<T, ArchiveError> {
        let mut raw = self.raw_content(entry)?;
        if entry.record.compression() == CompressionMethod::STORE {
            return read(&mut raw);
        }

        let size = usize::try_from(entry.record.compressed_size()).unwrap_or(BUFFER_SIZE);
        read(&mut DeflateDecoder::new(AlignedReader::new(raw, size.clamp(1, BUFFER_SIZE))))
    }
}

/// Writes all content of an entry, and returns its digest and CRC-32. The inner result reports
/// write errors.
fn copy_content(
    entry: &ZipEntry,
    content: &mut dyn Read,
    writer: impl Write + Send + 'static,
    buffer: &mut ReadBuffer,
) -> Result<io::Result<(Sha256Digest, u32)>, ArchiveError> {
    let mut sink = match ContentWriter::start(writer, entry.size, buffer) {
        Ok(sink) => sink,
        Err(error) => return Ok(Err(error)),
    };

    let mut size = 0;
    loop {
        let count = match content.read(buffer) {
            Ok(0) => break,
            Ok(count) => count,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(source) => {
                return Err(ArchiveError::CorruptEntry { entry: entry.escaped_name(), source });
            }
        };

        // Stop before writing more than the declared size, however much the entry inflates to
        // (promise 8). `check_size` then reports the mismatch.
        size += count as u64;
        if size > entry.size {
            break;
        }
        if let Err(error) = sink.append(buffer, count) {
            return Ok(Err(error));
        }
    }

    check_size(entry, size)?;
    Ok(sink.finish())
}

fn check_size(entry: &ZipEntry, got: u64) -> Result<(), ArchiveError> {
    let declared = entry.size;
    if got == declared {
        return Ok(());
    }
    Err(ArchiveError::SizeMismatch { entry: entry.escaped_name(), got, declared })
}
