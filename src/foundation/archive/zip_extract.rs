//! Extracts the entries of a zip archive in one pass, and hashes them. For threats see
//! `zip_reader`.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::PathBuf;

use flate2::bufread::DeflateDecoder;
use sha2::{Digest as _, Sha256};
use zip::CompressionMethod;

use crate::archive::ArchiveError;
use crate::archive::content_writer::ContentWriter;
use crate::archive::zip_reader::{ZipEntry, ZipReader};
use crate::fs::{AlignedReader, ReadBuffer};
use crate::hash::Sha256Digest;

/// The size of the extraction buffer: large enough to make system calls cheap, small enough to fit
/// the processor's cache.
const BUFFER_SIZE: usize = 128 << 10;

/// Opens the file for the entry with an index, and returns it with its path. `None` discards the
/// content.
type OpenFile<'f> = &'f dyn Fn(usize) -> Option<(io::Result<File>, PathBuf)>;

impl ZipReader {
    /// Reads every content once, writes it to its file, and returns the digests in entry order.
    pub(crate) fn extract(&self, open: OpenFile<'_>) -> Result<Vec<Sha256Digest>, ArchiveError> {
        let largest = self.entries().iter().map(|entry| entry.size).max();
        let size = usize::try_from(largest.unwrap_or_default()).unwrap_or(BUFFER_SIZE);
        let mut buffer = ReadBuffer::new(size.clamp(1, BUFFER_SIZE));

        let entries = self.entries().iter().enumerate();
        entries.map(|(index, entry)| self.extract_entry(index, entry, open, &mut buffer)).collect()
    }

    /// Writes the content of an entry to its file, compares it with the central directory, and
    /// returns its digest.
    fn extract_entry(
        &self,
        index: usize,
        entry: &ZipEntry,
        open: OpenFile<'_>,
        buffer: &mut ReadBuffer,
    ) -> Result<Sha256Digest, ArchiveError> {
        if !entry.has_content() {
            return Ok(Sha256Digest(Sha256::digest([]).into()));
        }

        let (file, path) = open(index).unzip();
        let write_error =
            |source| ArchiveError::Write { path: path.clone().unwrap_or_default(), source };
        let writer: Box<dyn Write + Send> = match file {
            Some(file) => Box::new(file.map_err(write_error)?),
            None => Box::new(io::sink()),
        };

        let copy =
            |content: &mut dyn Read| copy_content(entry, content, writer, buffer, write_error);
        let (digest, got) = self.read_content(entry, copy)?;
        if got != entry.crc {
            let (entry, declared) = (entry.escaped_name(), entry.crc);
            return Err(ArchiveError::ChecksumMismatch { entry, got, declared });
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

/// Writes all content of an entry, and returns its digest and CRC-32.
fn copy_content(
    entry: &ZipEntry,
    content: &mut dyn Read,
    writer: impl Write + Send + 'static,
    buffer: &mut ReadBuffer,
    write_error: impl Fn(io::Error) -> ArchiveError,
) -> Result<(Sha256Digest, u32), ArchiveError> {
    let mut sink = ContentWriter::start(writer, entry.size, buffer).map_err(&write_error)?;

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
        sink.append(buffer, count).map_err(&write_error)?;
    }

    check_size(entry, size)?;
    sink.finish().map_err(write_error)
}

fn check_size(entry: &ZipEntry, got: u64) -> Result<(), ArchiveError> {
    let declared = entry.size;
    if got == declared {
        return Ok(());
    }
    Err(ArchiveError::SizeMismatch { entry: entry.escaped_name(), got, declared })
}
