//! Checks that the records of a zip archive have only one meaning (promise 3).
//!
//! Zip readers disagree about records that contradict each other. Given two joined archives, the
//! `zip` crate may read the first, whereas Go's `archive/zip` in the tools reads the last. A mirror
//! could then have the `zh:` hash of its own program added to a lock entry. So this module reads
//! the records strictly, and `zip_reader` compares the result with what the crate has used.
//!
//! The section numbers are those of PKWARE's APPNOTE.TXT.

use std::io::{self, Read};

use zip::read::ZipFileEntry;
use zip::result::ZipError;
use zip::unstable::LittleEndianReadExt as _;
use zip::unstable::format::blocks::{
    Zip32CentralDirectoryEnd, Zip64CentralDirectoryEndLocator, ZipCentralEntryBlock,
};

use crate::archive::archive_bytes::ArchiveBytes;
use crate::archive::{ZipAmbiguity, display_name};

const END_SIGNATURE: &[u8] = b"PK\x05\x06";
const ZIP64_END_SIGNATURE: &[u8] = b"PK\x06\x06";
const ZIP64_FIELD_ID: u16 = 1;

// The sizes of the records in bytes, without their variable parts.
const CENTRAL_HEADER_SIZE: u64 = 46;
const END_SIZE: usize = 22;
const LOCATOR_SIZE: u64 = 20;
const ZIP64_END_SIZE: u64 = 56;

/// How many bytes at the end of a file are searched for the end record, one attempt after the
/// other. The last is the tools' limit. The others are within the tail that a download fetches
/// first, so that they need not wait for the whole file.
const SEARCH_SIZES: [u64; 3] = [1 << 10, 32 << 10, 65 << 10];

/// Why the end records of an archive cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum EndRecordError {
    #[error(transparent)]
    Unreadable(#[from] ZipError),
    #[error(transparent)]
    Ambiguous(#[from] ZipAmbiguity),
}

impl From<io::Error> for EndRecordError {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error.into())
    }
}

/// The central directory as the last end record describes it. Offsets are from the file's start.
pub(super) struct DeclaredDirectory {
    pub(super) entry_count: u64,
    pub(super) start: u64,
    /// The offset after its last header, where the end records begin.
    pub(super) end: u64,
}

/// The numbers that both kinds of end record have, in this order: this disk, the directory's disk,
/// the entries on this disk, all entries, the directory's size, and its offset (4.3.14, 4.3.16).
type EndValues = [u64; 6];

/// The values by which a plain end record refers to the zip64 record (4.4.1.4).
const PLACEHOLDERS: EndValues = [0xffff, 0xffff, 0xffff, 0xffff, 0xffff_ffff, 0xffff_ffff];

impl DeclaredDirectory {
    /// Reads the end records, and checks them against each other and against their position.
    pub(super) fn read(bytes: &ArchiveBytes) -> Result<Self, EndRecordError> {
        let mut end = find_last_end_record(bytes)?;
        let mut values = read_plain_end(bytes.reader(end))?;

        if let Some(position) = find_zip64_end(bytes, end)? {
            let zip64 = read_zip64_end(bytes.reader(position))?;
            check_zip64_end(values, zip64)?;
            end = position;
            values = zip64;
        }

        // If bytes lie between the directory and the end records, the tools may take them for a
        // prefix of the archive, and shift all offsets.
        let [disk, directory_disk, count_on_disk, entry_count, size, start] = values;
        let is_on_one_disk = disk == 0 && directory_disk == 0 && count_on_disk == entry_count;
        if !is_on_one_disk || start.checked_add(size) != Some(end) {
            return Err(ZipAmbiguity::MisplacedDirectory.into());
        }

        Ok(Self { entry_count, start, end })
    }
}

/// The offset of the last plain end record. A comment and padding may follow it.
fn find_last_end_record(bytes: &ArchiveBytes) -> Result<u64, ZipError> {
    for size in SEARCH_SIZES {
        let start = bytes.size().saturating_sub(size);
        let mut tail = Vec::new();
        bytes.reader(start).read_to_end(&mut tail)?;

        let is_end_record = |record: &[u8]| record.starts_with(END_SIGNATURE);
        if let Some(index) = tail.windows(END_SIZE).rposition(is_end_record) {
            return Ok(start + index as u64);
        }
    }

    Err(io::Error::other("it has no end record").into())
}

fn read_plain_end(mut reader: impl Read) -> Result<EndValues, ZipError> {
    let record = Zip32CentralDirectoryEnd::parse(&mut reader)?;
    Ok([
        record.disk_number.into(),
        record.disk_with_central_directory.into(),
        record.number_of_files_on_this_disk.into(),
        record.number_of_files.into(),
        record.central_directory_size.into(),
        record.central_directory_offset.into(),
    ])
}

/// The offset of the zip64 end record, if a locator precedes the plain one at `plain_end` (4.3.15).
fn find_zip64_end(bytes: &ArchiveBytes, plain_end: u64) -> Result<Option<u64>, EndRecordError> {
    let Some(position) = plain_end.checked_sub(LOCATOR_SIZE) else { return Ok(None) };
    let locator = match Zip64CentralDirectoryEndLocator::parse(&mut bytes.reader(position)) {
        Ok(locator) => locator,
        Err(ZipError::InvalidArchive(_)) => return Ok(None),
        Err(error) => return Err(error.into()),
    };

    // The tools ignore a locator with other disk numbers, whereas the crate may follow it.
    if locator.disk_with_central_directory != 0 || locator.number_of_disks != 1 {
        return Err(ZipAmbiguity::LocatorDisks.into());
    }

    let record = locator.end_of_central_directory_offset;
    if record.checked_add(ZIP64_END_SIZE) != Some(position) {
        return Err(ZipAmbiguity::LocatorOffset.into());
    }
    Ok(Some(record))
}

/// Reads a zip64 end record, for which the crate has no public parser.
fn read_zip64_end(mut reader: impl Read) -> Result<EndValues, EndRecordError> {
    // The signature, the record's size and two version numbers.
    let mut head = [0; 16];
    reader.read_exact(&mut head)?;
    if !head.starts_with(ZIP64_END_SIGNATURE) {
        return Err(ZipAmbiguity::LocatorOffset.into());
    }

    Ok([
        reader.read_u32_le()?.into(),
        reader.read_u32_le()?.into(),
        reader.read_u64_le()?,
        reader.read_u64_le()?,
        reader.read_u64_le()?,
        reader.read_u64_le()?,
    ])
}

/// Checks that a reader gets the same values whether or not it uses the `zip64` record.
fn check_zip64_end(plain: EndValues, zip64: EndValues) -> Result<(), ZipAmbiguity> {
    let mut has_placeholders = false;
    for ((plain, zip64), placeholder) in plain.into_iter().zip(zip64).zip(PLACEHOLDERS) {
        if plain == placeholder {
            has_placeholders = true;
        } else if plain != zip64 {
            return Err(ZipAmbiguity::ContradictoryEnd);
        }
    }

    // Only these two placeholders make both the crate and the tools read the zip64 record.
    let [.., entry_count, _, offset] = plain;
    if has_placeholders && entry_count != u64::from(u16::MAX) && offset != u64::from(u32::MAX) {
        return Err(ZipAmbiguity::Placeholders);
    }
    Ok(())
}

/// A header of the central directory as it is stored, without its comment (4.3.12).
pub(super) struct CentralHeader {
    fixed: ZipCentralEntryBlock,
    /// The name as stored in the header. The `zip` crate prefers a Unicode Path field, which the
    /// tools ignore when they compute `h1:`.
    pub(super) name: Vec<u8>,
    extra_fields: Vec<u8>,
}

impl CentralHeader {
    pub(super) fn read(mut reader: impl Read) -> Result<Self, ZipError> {
        let fixed = ZipCentralEntryBlock::parse(&mut reader)?;

        let mut name = vec![0; fixed.file_name_length.into()];
        reader.read_exact(&mut name)?;
        let mut extra_fields = vec![0; fixed.extra_field_length.into()];
        reader.read_exact(&mut extra_fields)?;

        Ok(Self { fixed, name, extra_fields })
    }

    /// The number of the system that made the entry (4.4.2).
    pub(super) fn system(&self) -> u16 {
        self.fixed.version_made_by >> 8
    }

    /// The number of the compression method (4.4.5).
    pub(super) fn method(&self) -> u16 {
        self.fixed.compression_method
    }

    /// The size of name, extra fields and comment in bytes.
    pub(super) fn variable_size(&self) -> usize {
        self.name.len() + self.extra_fields.len() + usize::from(self.fixed.file_comment_length)
    }

    /// The size of the whole header in bytes.
    pub(super) fn size(&self) -> u64 {
        CENTRAL_HEADER_SIZE + self.variable_size() as u64
    }

    /// Checks that the sizes and the offset have one value each, and that the crate's `record` has
    /// these values.
    pub(super) fn check_zip64_field(&self, record: &ZipFileEntry<'_>) -> Result<(), ZipAmbiguity> {
        let entry = || display_name(&self.name);
        let field = match self.zip64_fields()[..] {
            [] => &[],
            [field] => field,
            _ => return Err(ZipAmbiguity::RepeatedField { entry: entry() }),
        };
        let values = field.as_chunks().0.iter().take(3).map(|value| u64::from_le_bytes(*value));

        // The field has one value for each placeholder, in this order (4.5.3).
        let plain = [self.fixed.uncompressed_size, self.fixed.compressed_size, self.fixed.offset];
        let mut replacements = values.clone();
        let resolved = plain.map(|value| match value {
            u32::MAX => replacements.next(),
            _ => Some(value.into()),
        });

        // Some programs also repeat the values that are no placeholders.
        let used = [record.size(), record.compressed_size(), record.header_start()];
        if resolved != used.map(Some) || !is_subsequence(values, &used) {
            return Err(ZipAmbiguity::ContradictoryField { entry: entry() });
        }
        Ok(())
    }

    /// The content of each zip64 field. As in the tools, a truncated field ends the list.
    fn zip64_fields(&self) -> Vec<&[u8]> {
        let mut fields = Vec::new();
        let mut rest = self.extra_fields.as_slice();
        while let Ok(id) = rest.read_u16_le()
            && let Ok(size) = rest.read_u16_le()
            && let Some(content) = rest.split_off(..usize::from(size))
        {
            if id == ZIP64_FIELD_ID {
                fields.push(content);
            }
        }
        fields
    }
}

/// Whether `all` has each of the `values`, in the same order.
fn is_subsequence(mut values: impl Iterator<Item = u64>, all: &[u64]) -> bool {
    let mut rest = all.iter();
    values.all(|value| rest.any(|other| *other == value))
}
