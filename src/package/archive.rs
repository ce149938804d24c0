//! Reading zip archives: the list of entries, and one walk over their contents that hashes as it
//! reads.
//!
//! `h1_of_zip`, `inspect` and `unpack` share this reader, so what is hashed is what is unpacked. It
//! checks the archive itself, and [`SafePath`] checks the names.
//!
//! Attacks and answers:
//! - zip bomb by ratio: the sum of the declared sizes is capped, and no entry may hold more than it
//!   declares;
//! - zip bomb by overlap (many entries over the same bytes): byte ranges of entries must not
//!   overlap;
//! - zip bomb by count or by names: the number of entries, the length of each name and the sum of
//!   these lengths are capped before anything is kept;
//! - a central directory with more or fewer entries than declared, so that some stay hidden:
//!   refused;
//! - content that does not match its CRC-32 or size, encrypted content, rare compression methods:
//!   refused;
//! - names that contain terminal escape sequences: printed escaped and shortened.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use rawzip::{
    CompressionMethod, ErrorKind, MAX_CENTRAL_DIRECTORY_RECORD_SIZE, ZipArchive,
    ZipArchiveEntryWayfinder, ZipFileHeaderRecord, ZipLocator,
};

use crate::disk::SafePath;

use super::archive_error::ArchiveError;
use super::arriving::ArchiveBytes;

const TYPE_MASK: u32 = 0o170_000;
const DIRECTORY: u32 = 0o040_000;

/// Limits the entries of an archive, and also the files and directories that it creates.
pub(super) const MAX_ENTRIES: u64 = 100_000;
const MAX_NAMES: usize = 8 << 20;
pub(super) const MAX_CONTENT: u64 = 8 << 30;

/// An entry of the archive's central directory.
#[derive(Debug)]
pub(super) struct Entry {
    /// The raw bytes of the name.
    pub(super) name: Vec<u8>,
    pub(super) path: SafePath,
    /// Unix mode with file type bits; derived from the DOS attributes if the archive has none.
    pub(super) mode: u32,
    /// The declared size of the content. The walk verifies it.
    pub(super) size: u64,
    pub(super) crc: u32,
    pub(super) method: CompressionMethod,
    encrypted: bool,
    offset: u64,
    packed_size: u64,
    pub(super) place: ZipArchiveEntryWayfinder,
}

impl Entry {
    /// Whether the entry unpacks to a directory. All others become regular files, also links.
    pub(super) fn is_directory(&self) -> bool {
        !self.has_content() || self.mode & TYPE_MASK == DIRECTORY
    }

    /// An entry whose name marks a directory has no content (facts/providers 4.5).
    pub(super) fn has_content(&self) -> bool {
        !self.name.ends_with(b"/")
    }

    /// The name, escaped and shortened for messages.
    pub(super) fn display(&self) -> String {
        display_name(&self.name)
    }

    fn read(record: &ZipFileHeaderRecord<'_>) -> Result<Self, ArchiveError> {
        let name = record.file_path().as_ref().to_vec();
        let path = SafePath::from_entry(&name)
            .map_err(|problem| ArchiveError::HostileName { entry: display_name(&name), problem })?;
        Ok(Self {
            name,
            path,
            mode: record.mode().value(),
            size: record.uncompressed_size_hint(),
            crc: record.crc32(),
            method: record.compression_method(),
            encrypted: record.flags().is_encrypted() || record.flags().has_strong_encryption(),
            offset: record.local_header_offset(),
            packed_size: record.compressed_size_hint(),
            place: record.wayfinder(),
        })
    }
}

/// An open archive whose central directory has been read and checked.
pub(super) struct Archive {
    pub(super) path: PathBuf,
    pub(super) zip: ZipArchive<ArchiveBytes>,
    entries: Vec<Entry>,
}

impl Archive {
    /// Opens an archive, then reads and checks its central directory.
    pub(super) fn open(path: &Path) -> Result<Self, ArchiveError> {
        let bytes = File::open(path).and_then(ArchiveBytes::complete);
        let bytes = bytes.map_err(|source| ArchiveError::Read { path: path.to_owned(), source })?;
        let archive = Self::arriving(path, bytes)?;
        archive.check_headers()?;
        Ok(archive)
    }

    /// Reads only the central directory. [`Self::check_arrived`] has to follow.
    pub(super) fn arriving(path: &Path, bytes: ArchiveBytes) -> Result<Self, ArchiveError> {
        let mut buffer = vec![0; MAX_CENTRAL_DIRECTORY_RECORD_SIZE];
        let size = bytes.size();
        let zip = ZipLocator::new().locate_in_reader(bytes, &mut buffer, size);
        let zip = zip.map_err(|(_, error)| no_zip(path, error))?;
        let entries = list(path, &zip, &mut buffer)?;
        Ok(Self { path: path.to_owned(), zip, entries })
    }

    /// Waits for the whole archive, and checks what needs all of it.
    pub(super) fn check_arrived(&self) -> Result<(), ArchiveError> {
        let end = self.zip.get_ref().check_end();
        end.map_err(|source| ArchiveError::Read { path: self.path.clone(), source })?;
        self.check_headers()
    }

    /// All entries in the order of the central directory, including duplicates.
    pub(super) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The sum of the declared sizes.
    pub(super) fn size(&self) -> u64 {
        self.entries.iter().map(|entry| entry.size).sum()
    }

    /// Reads the local headers, and checks that no two entries share bytes.
    fn check_headers(&self) -> Result<(), ArchiveError> {
        let mut ranges = Vec::with_capacity(self.entries.len());
        for entry in &self.entries {
            let content =
                self.zip.get_entry(entry.place).map_err(|error| no_zip(&self.path, error))?;
            let (_, end) = content.compressed_data_range();
            ranges.push((entry.offset, end, entry));
        }
        refuse_overlap(ranges)
    }

    /// Refuses entries that share bytes according to the central directory alone, so that the
    /// same bytes are not read many times before [`Self::check_arrived`].
    pub(super) fn check_directory(&self) -> Result<(), ArchiveError> {
        /// Without the name and the extra field.
        const LOCAL_HEADER: u64 = 30;
        let end = |entry: &Entry| {
            entry.offset.saturating_add(entry.packed_size).saturating_add(LOCAL_HEADER)
        };
        refuse_overlap(self.entries.iter().map(|it| (it.offset, end(it), it)).collect())
    }
}

/// Refuses entries that share bytes. Each comes with its start and end.
fn refuse_overlap(mut ranges: Vec<(u64, u64, &Entry)>) -> Result<(), ArchiveError> {
    ranges.sort_by_key(|(start, end, _)| (*start, *end));
    for (earlier, later) in ranges.iter().zip(ranges.iter().skip(1)) {
        if earlier.1 > later.0 {
            return Err(ArchiveError::Overlap { entry: later.2.display() });
        }
    }
    Ok(())
}

/// Reads the central directory and enforces the limits.
fn list(
    path: &Path,
    zip: &ZipArchive<ArchiveBytes>,
    buffer: &mut [u8],
) -> Result<Vec<Entry>, ArchiveError> {
    let declared = zip.entries_hint();
    if declared > MAX_ENTRIES {
        return Err(ArchiveError::TooManyEntries { limit: MAX_ENTRIES });
    }
    let (mut entries, mut names, mut content) = (Vec::new(), 0, 0_u64);
    let mut records = zip.entries(buffer);
    while let Some(record) = records.next_entry().map_err(|error| no_zip(path, error))? {
        let entry = Entry::read(&record)?;
        check_entry(&entry)?;
        names += entry.name.len();
        content = content.saturating_add(entry.size);
        entries.push(entry);
        if entries.len() as u64 > declared {
            break;
        }
        if names > MAX_NAMES {
            return Err(ArchiveError::TooMuchText { limit: MAX_NAMES });
        }
        if content > MAX_CONTENT {
            return Err(ArchiveError::TooLarge { limit: MAX_CONTENT });
        }
    }
    let got = entries.len() as u64;
    if got == declared { Ok(entries) } else { Err(ArchiveError::EntryCount { got, declared }) }
}

/// Refuses entries that no caller can use.
fn check_entry(entry: &Entry) -> Result<(), ArchiveError> {
    if entry.encrypted {
        return Err(ArchiveError::Encrypted { entry: entry.display() });
    }
    if !matches!(entry.method, CompressionMethod::STORE | CompressionMethod::DEFLATE) {
        return Err(ArchiveError::UnsupportedMethod {
            entry: entry.display(),
            method: entry.method.as_u16(),
        });
    }
    Ok(())
}

/// Separates I/O errors from errors in the archive.
pub(super) fn no_zip(path: &Path, error: rawzip::Error) -> ArchiveError {
    let path = path.to_owned();
    let kind = error.into_kind();
    let no_zip = |source| ArchiveError::NoZip { path: path.clone(), source };
    let ErrorKind::IO(source) = kind else {
        return no_zip(rawzip::Error::from(kind).into());
    };
    if source.kind() == io::ErrorKind::UnexpectedEof {
        return no_zip(source.into());
    }
    ArchiveError::Read { path, source }
}

/// Escapes a name from an archive for messages and cuts it after 100 characters.
pub(super) fn display_name(name: &[u8]) -> String {
    const SHOWN: usize = 100;
    let text = String::from_utf8_lossy(name);
    let mut shown: String = text.chars().take(SHOWN).flat_map(char::escape_debug).collect();
    if text.chars().nth(SHOWN).is_some() {
        shown.push('…');
    }
    shown
}
