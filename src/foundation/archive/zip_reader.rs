//! Reads and validates the list of entries of a zip archive. `zip_extract` reads their content.
//!
//! `hash_zip`, `inspect` and `unpack` share this reader, so what is hashed is what is unpacked. It
//! checks the archive itself, and [`SafePath`] checks the names.
//!
//! Threats and mitigations:
//! - zip bomb by ratio: the sum of the declared sizes is capped, and no entry may hold more than it
//!   declares;
//! - zip bomb by overlap (many entries over the same bytes): byte ranges of entries must not
//!   overlap;
//! - zip bomb by count or by names: the number of entries, the length of each name and the sum of
//!   all names, extra fields and comments are capped;
//! - an archive in which the tools would see other files, such as two joined ones: refused by the
//!   rules in `zip_records`;
//! - a provider's archive that keeps its `h1:` hash, but unpacks to other files, if its entries are
//!   reordered: refused;
//! - content that does not match its CRC-32 or size, encrypted content, rare compression methods:
//!   refused;
//! - names that contain terminal escape sequences: printed escaped and shortened.

use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use zip::read::{ArchiveOffset, Config, ZipFileEntry};
use zip::result::ZipError;
use zip::unstable::read::ZipIterable;
use zip::{CompressionMethod, HasZipMetadata as _};

use crate::archive::archive_bytes::ArchiveBytes;
use crate::archive::zip_records::{CentralHeader, DeclaredDirectory, EndRecordError};
use crate::archive::{ArchiveError, ZipAmbiguity, display_name};
use crate::fs::SafePath;

const TYPE_MASK: u32 = 0o170_000;
const DIRECTORY: u32 = 0o040_000;
const DOS_DIRECTORY: u32 = 0x10;
const DOS_READ_ONLY: u32 = 0x01;

/// Limits the entries of an archive, and also the files and directories that it creates.
pub(crate) const MAX_ENTRIES: u64 = 100_000;
const MAX_METADATA_SIZE: usize = 8 << 20;
pub(crate) const MAX_UNPACKED_SIZE: u64 = 8 << 30;

/// An entry of the archive's central directory.
#[derive(Debug)]
pub struct ZipEntry {
    /// The raw bytes of the name.
    pub name: Vec<u8>,
    pub path: SafePath,
    /// Unix mode with file type bits; derived from the DOS attributes if the archive has none.
    pub(crate) mode: u32,
    /// The declared size of the content. Extraction verifies it.
    pub size: u64,
    pub(crate) crc: u32,
    pub(crate) record: ZipFileEntry<'static>,
}

impl ZipEntry {
    /// Whether the entry unpacks to a directory. All others become regular files, also links.
    pub fn is_directory(&self) -> bool {
        !self.has_content() || self.mode & TYPE_MASK == DIRECTORY
    }

    /// An entry whose name marks a directory has no content (facts/providers 4.5).
    pub(crate) fn has_content(&self) -> bool {
        !self.name.ends_with(b"/")
    }

    /// The name, escaped and shortened for messages.
    pub(crate) fn escaped_name(&self) -> String {
        display_name(&self.name)
    }

    /// Builds an entry. Fails if it is ambiguous, its name is unsafe, or its content is encrypted
    /// or has an unsupported compression method.
    fn new(record: ZipFileEntry<'static>, header: CentralHeader) -> Result<Self, ArchiveError> {
        header.check_zip64_field(&record)?;

        let mode = unix_mode(header.system(), record.external_attributes());
        let method = header.method();
        let name = header.name;
        let entry = || display_name(&name);

        let path = SafePath::from_entry(&name)
            .map_err(|problem| ArchiveError::UnsafeName { entry: entry(), problem })?;
        if record.encrypted() {
            return Err(ArchiveError::Encrypted { entry: entry() });
        }
        if ![CompressionMethod::STORE, CompressionMethod::DEFLATE].contains(&record.compression()) {
            return Err(ArchiveError::UnsupportedMethod { entry: entry(), method });
        }

        // The content of a directory would count for `h1:`, although no file gets it.
        let entry = Self { name, path, mode, size: record.size(), crc: record.crc32(), record };
        if entry.is_directory() && entry.size != 0 {
            return Err(ZipAmbiguity::DirectoryWithContent { entry: entry.escaped_name() }.into());
        }
        Ok(entry)
    }
}

/// The mode of an entry as the tools read it, by the system that made it (APPNOTE 4.4.2).
fn unix_mode(system: u16, attributes: u32) -> u32 {
    match system {
        // Unix and macOS.
        3 | 19 => attributes >> 16,
        // DOS and Windows. Go takes 11 for NTFS, although the specification says 10.
        0 | 11 | 14 if attributes & DOS_DIRECTORY != 0 => DIRECTORY | 0o777,
        0 | 11 | 14 if attributes & DOS_READ_ONLY != 0 => 0o444,
        0 | 11 | 14 => 0o666,
        _ => 0o644,
    }
}

/// An open archive whose central directory has been read and checked.
pub struct ZipReader {
    path: PathBuf,
    bytes: ArchiveBytes,
    entries: Vec<ZipEntry>,
}

impl ZipReader {
    /// Opens an archive, then reads and checks its central directory.
    pub fn open(path: &Path) -> Result<Self, ArchiveError> {
        let bytes = File::open(path).and_then(ArchiveBytes::from_file);
        let bytes = bytes.map_err(|source| ArchiveError::Read { path: path.to_owned(), source })?;

        let archive = Self::new(path, bytes)?;
        archive.check_local_headers()?;
        Ok(archive)
    }

    /// Like [`Self::open`], for the archive of a provider. Also fails if one file has entries with
    /// different names.
    pub fn open_provider(path: &Path) -> Result<Self, ArchiveError> {
        let archive = Self::open(path)?;
        check_no_aliases(&archive.entries)?;
        Ok(archive)
    }

    /// Like [`Self::open_provider`], but reads only the central directory.
    /// [`Self::finish_streaming`] has to follow.
    pub(crate) fn open_streaming(path: &Path, bytes: ArchiveBytes) -> Result<Self, ArchiveError> {
        let archive = Self::new(path, bytes)?;
        check_no_aliases(&archive.entries)?;
        Ok(archive)
    }

    fn new(path: &Path, bytes: ArchiveBytes) -> Result<Self, ArchiveError> {
        let entries = read_central_directory(path, &bytes)?;
        Ok(Self { path: path.to_owned(), bytes, entries })
    }

    /// Waits for the whole archive, then checks its tail and its local headers.
    pub(crate) fn finish_streaming(&self) -> Result<(), ArchiveError> {
        let end = self.bytes.check_tail();
        end.map_err(|source| ArchiveError::Read { path: self.path.clone(), source })?;
        self.check_local_headers()
    }

    /// All entries in the order of the central directory, including duplicates.
    pub fn entries(&self) -> &[ZipEntry] {
        &self.entries
    }

    /// The sum of the declared sizes.
    pub(crate) fn unpacked_size(&self) -> u64 {
        self.entries.iter().map(|entry| entry.size).sum()
    }

    /// The content of an entry as it is stored, which may be compressed.
    pub(crate) fn raw_content(&self, entry: &ZipEntry) -> Result<impl Read, ArchiveError> {
        Ok(self.bytes.reader(self.data_start(entry)?).take(entry.record.compressed_size()))
    }

    /// The offset of an entry's content. Reads its local header the first time.
    fn data_start(&self, entry: &ZipEntry) -> Result<u64, ArchiveError> {
        let start = entry.record.get_metadata().data_start(&mut self.bytes.reader(0));
        start.map_err(|error| classify_zip_error(&self.path, error))
    }

    /// Reads the local headers, and checks that no two entries share bytes.
    fn check_local_headers(&self) -> Result<(), ArchiveError> {
        let mut ranges = Vec::with_capacity(self.entries.len());
        for entry in &self.entries {
            let end = self.data_start(entry)?.saturating_add(entry.record.compressed_size());
            ranges.push((entry.record.header_start(), end, entry));
        }

        check_no_overlap(ranges)
    }

    /// Refuses entries that share bytes according to the central directory alone, so that the
    /// same bytes are not read many times before [`Self::finish_streaming`].
    pub(crate) fn check_central_directory(&self) -> Result<(), ArchiveError> {
        /// The size of a local header without the name and the extra field.
        const LOCAL_HEADER: u64 = 30;

        let ranges = self.entries.iter().map(|entry| {
            let start = entry.record.header_start();
            let size = entry.record.compressed_size();
            (start, start.saturating_add(size).saturating_add(LOCAL_HEADER), entry)
        });
        check_no_overlap(ranges.collect())
    }
}

/// Refuses different names for one file, such as `x` and `./x` (promise 3).
///
/// The last entry for a file wins, but the archive's `h1:` hash ignores the order of different
/// names. So one hash would stand for two packages. Identical names are safe, because the hash
/// takes the content of the last one (facts/providers 4.5).
fn check_no_aliases(entries: &[ZipEntry]) -> Result<(), ZipAmbiguity> {
    let mut files = HashMap::new();
    for entry in entries.iter().filter(|entry| !entry.is_directory()) {
        let first = *files.entry(&entry.path).or_insert(entry);
        if first.name != entry.name {
            return Err(ZipAmbiguity::AliasedFile {
                first: first.escaped_name(),
                second: entry.escaped_name(),
            });
        }
    }
    Ok(())
}

/// Refuses entries that share bytes. Each comes with its start and end.
fn check_no_overlap(mut ranges: Vec<(u64, u64, &ZipEntry)>) -> Result<(), ArchiveError> {
    ranges.sort_by_key(|(start, end, _)| (*start, *end));

    for ((_, previous_end, _), (start, _, entry)) in ranges.iter().zip(ranges.iter().skip(1)) {
        if previous_end > start {
            return Err(ArchiveError::Overlap { entry: entry.escaped_name() });
        }
    }
    Ok(())
}

/// Reads the central directory and enforces the limits.
fn read_central_directory(
    path: &Path,
    bytes: &ArchiveBytes,
) -> Result<Vec<ZipEntry>, ArchiveError> {
    let invalid = |error| classify_zip_error(path, error);
    let misplaced = || ArchiveError::from(ZipAmbiguity::MisplacedDirectory);

    let declared = DeclaredDirectory::read(bytes).map_err(|error| match error {
        EndRecordError::Unreadable(error) => invalid(error),
        EndRecordError::Ambiguous(ambiguity) => ambiguity.into(),
    })?;
    if declared.entry_count > MAX_ENTRIES {
        return Err(ArchiveError::TooManyEntries { limit: MAX_ENTRIES });
    }

    // `ZipArchive` would keep only one of the entries that share a name, but `h1` counts them all.
    let config = Config { archive_offset: ArchiveOffset::Known(0) };
    let mut zip = ZipIterable::try_new(bytes.reader(0), config).map_err(|error| {
        if matches!(error, ZipError::Io(_)) { invalid(error) } else { misplaced() }
    })?;

    // If the crate dislikes the last end record, it takes an earlier one. So compare the count and
    // the offsets that it has used.
    if zip.len() as u64 != declared.entry_count {
        return Err(misplaced());
    }

    let mut entries = Vec::new();
    let mut metadata_size = 0;
    let mut content_size = 0_u64;
    let mut position = declared.start;
    for record in zip.files().map_err(invalid)? {
        let record = record.map_err(invalid)?;
        if record.central_header_start() != position {
            return Err(misplaced());
        }

        let header = CentralHeader::read(bytes.reader(position)).map_err(invalid)?;
        position += header.size();
        metadata_size += header.variable_size();
        content_size = content_size.saturating_add(record.size());
        entries.push(ZipEntry::new(record, header)?);

        if metadata_size > MAX_METADATA_SIZE {
            return Err(ArchiveError::MetadataTooLarge { limit: MAX_METADATA_SIZE });
        }
        if content_size > MAX_UNPACKED_SIZE {
            return Err(ArchiveError::TooLarge { limit: MAX_UNPACKED_SIZE });
        }
    }

    // `zip` stops after the declared number of entries, whereas the tools read on.
    if position != declared.end {
        return Err(misplaced());
    }

    Ok(entries)
}

/// Separates errors of the operating system from errors in the archive.
fn classify_zip_error(path: &Path, error: ZipError) -> ArchiveError {
    let path = path.to_owned();
    if let ZipError::Io(source) = error {
        return match source.raw_os_error() {
            Some(_) => ArchiveError::Read { path, source },
            None => ArchiveError::InvalidZip { path, source: source.into() },
        };
    }
    ArchiveError::InvalidZip { path, source: error.into() }
}
