//! Unpacks compressed tar archives of modules. For threats see `unpack`.
//!
//! Extended headers are read here instead of by the `tar` crate, which would keep one of any size
//! in memory.

use std::io::{BufReader, Read};
use std::path::Path;

use bzip2::bufread::MultiBzDecoder;
use flate2::bufread::MultiGzDecoder;
use lzma_rust2::XzReader;
use tar::{Archive, Entry, Header};

use crate::archive::display_name;
use crate::archive::module::ModuleArchiveError;
use crate::archive::module::format::ModuleFormat;
use crate::archive::module::writer::ModuleWriter;
use crate::fs::{DiskError, open_file};

/// The memory limit for an xz stream in KiB. Its highest level needs 65 MiB.
const XZ_MEMORY_LIMIT_KIB: u32 = 128 << 10;
/// The maximum size of an extended header.
const MAX_EXTENDED_HEADER_SIZE: u64 = 64 << 10;
/// The bytes that may be read in addition to the contents, for headers and padding.
const OVERHEAD: u64 = 2048;
/// The tools take an entry with this mode for a directory, whatever its type.
const DIRECTORY_MODE: u32 = 0o40000;

pub(super) fn unpack(
    path: &Path,
    format: ModuleFormat,
    writer: &mut ModuleWriter<'_>,
) -> Result<(), ModuleArchiveError> {
    let file = BufReader::new(open_file(path).map_err(DiskError::wrap("read", path))?);
    let stream: Box<dyn Read> = match format {
        ModuleFormat::TarBz2 => Box::new(MultiBzDecoder::new(file)),
        ModuleFormat::TarXz => Box::new(XzReader::new_mem_limit(file, true, XZ_MEMORY_LIMIT_KIB)),
        ModuleFormat::TarGz | ModuleFormat::Zip => Box::new(MultiGzDecoder::new(file)),
    };

    let limit = writer.byte_limit().saturating_mul(2).saturating_add(OVERHEAD);
    let mut unpacker = TarUnpacker { format, writer, extended_header: ExtendedHeader::default() };
    unpacker.unpack(stream.take(limit))
}

/// The values that extended headers set for the next entry.
#[derive(Default, PartialEq)]
struct ExtendedHeader {
    name: Option<Vec<u8>>,
    size: Option<u64>,
    has_pax: bool,
}

impl ExtendedHeader {
    /// Sets the name of the next entry. Refuses a second name and an empty name, which tar readers
    /// treat in different ways.
    fn set_name(&mut self, name: Vec<u8>) -> Result<(), ModuleArchiveError> {
        if name.is_empty() || name.contains(&0) {
            return Err(ModuleArchiveError::AmbiguousHeader);
        }

        match self.name.replace(name) {
            None => Ok(()),
            Some(_) => Err(ModuleArchiveError::AmbiguousHeader),
        }
    }
}

struct TarUnpacker<'r, 'd> {
    format: ModuleFormat,
    writer: &'r mut ModuleWriter<'d>,
    extended_header: ExtendedHeader,
}

impl TarUnpacker<'_, '_> {
    fn unpack(&mut self, stream: impl Read) -> Result<(), ModuleArchiveError> {
        let mut archive = Archive::new(stream);
        let format = self.format;
        let corrupt = |source| ModuleArchiveError::Corrupt { format, source };

        let entries = archive.entries().map_err(corrupt)?.raw(true);
        for entry in entries {
            self.writer.count_entry()?;
            self.unpack_entry(entry.map_err(corrupt)?)?;
        }
        Ok(())
    }

    fn unpack_entry<R: Read>(&mut self, mut entry: Entry<'_, R>) -> Result<(), ModuleArchiveError> {
        let kind = entry.header().entry_type();
        if kind.is_pax_local_extensions() {
            return self.read_pax(&mut entry);
        }
        if kind.is_gnu_longname() {
            return self.read_long_name(&mut entry);
        }

        // Refuse oversized entries now, because even skipping an entry decompresses it.
        let is_file = kind.is_file() || kind.is_contiguous();
        let limit = self.writer.byte_limit();
        if is_file && entry.size() > limit {
            return Err(ModuleArchiveError::TooLarge { limit });
        }
        if !is_file && entry.size() > MAX_EXTENDED_HEADER_SIZE {
            return Err(ModuleArchiveError::UnsupportedExtendedHeader);
        }

        // Some readers apply an extension to a global header, others to the next file.
        if kind.is_pax_global_extensions() && self.extended_header != ExtendedHeader::default() {
            return Err(ModuleArchiveError::AmbiguousHeader);
        }
        // Global headers and link targets are not used.
        if kind.is_pax_global_extensions() || kind.is_gnu_longlink() {
            return Ok(());
        }

        let ExtendedHeader { name, size, .. } = std::mem::take(&mut self.extended_header);
        let name = name.unwrap_or_else(|| entry.path_bytes().into_owned());
        let format = self.format;
        let corrupt = |source| ModuleArchiveError::Corrupt { format, source };
        let mode = entry.header().mode().map_err(corrupt)?;

        // In old archives only the name marks a directory.
        let is_old = entry.header().as_old().linkflag == [0];
        let is_dir = kind.is_dir() || (is_old && name.ends_with(b"/"));
        let has_contents = is_file && !is_dir;
        if size.is_some_and(|size| size != entry.size())
            || (!has_contents && entry.size() > 0)
            || (!is_dir && (name.ends_with(b"/") || mode & !0o7777 == DIRECTORY_MODE))
            || !has_unambiguous_prefix(entry.header())
        {
            return Err(ModuleArchiveError::AmbiguousHeader);
        }

        if is_dir {
            return self.writer.create_dir(&name);
        }
        if is_file || kind.is_symlink() || kind.is_hard_link() {
            return self.writer.write_file(&name, mode, &mut entry, corrupt);
        }
        Err(ModuleArchiveError::UnsupportedEntryType { entry: display_name(&name) })
    }

    fn read_long_name<R: Read>(
        &mut self,
        entry: &mut Entry<'_, R>,
    ) -> Result<(), ModuleArchiveError> {
        let mut name = self.read_extended_header(entry)?;
        while name.last() == Some(&0) {
            name.pop();
        }

        self.extended_header.set_name(name)
    }

    /// Reads the name and the size of the next entry from a pax header.
    fn read_pax<R: Read>(&mut self, entry: &mut Entry<'_, R>) -> Result<(), ModuleArchiveError> {
        let bytes = self.read_extended_header(entry)?;
        if std::mem::replace(&mut self.extended_header.has_pax, true) {
            return Err(ModuleArchiveError::AmbiguousHeader);
        }

        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            let (key, value) =
                take_pax_record(&mut rest).ok_or(ModuleArchiveError::UnsupportedExtendedHeader)?;
            match key {
                b"path" => self.extended_header.set_name(value.to_vec())?,
                b"size" => {
                    let size = str::from_utf8(value).ok().and_then(|value| value.parse().ok());
                    self.extended_header.size =
                        Some(size.ok_or(ModuleArchiveError::UnsupportedExtendedHeader)?);
                }
                key if key.starts_with(b"GNU.sparse") => {
                    return Err(ModuleArchiveError::UnsupportedExtendedHeader);
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn read_extended_header<R: Read>(
        &self,
        entry: &mut Entry<'_, R>,
    ) -> Result<Vec<u8>, ModuleArchiveError> {
        if entry.size() > MAX_EXTENDED_HEADER_SIZE {
            return Err(ModuleArchiveError::UnsupportedExtendedHeader);
        }

        let mut bytes = Vec::new();
        let format = self.format;
        let result = entry.read_to_end(&mut bytes);
        result.map_err(|source| ModuleArchiveError::Corrupt { format, source })?;
        Ok(bytes)
    }
}

/// Takes `LENGTH KEY=VALUE` and a line feed from the start of `bytes`, and returns the key and the
/// value. The length covers the whole record. The `tar` crate ends a record at its first line feed,
/// which a binary extended attribute may contain.
fn take_pax_record<'a>(bytes: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    let space = bytes.iter().position(|byte| *byte == b' ')?;
    let length: usize = str::from_utf8(&bytes[..space]).ok()?.parse().ok()?;
    let (record, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;

    let pair = record.get(space + 1..)?.strip_suffix(b"\n")?;
    let equals = pair.iter().position(|byte| *byte == b'=')?;
    Some((&pair[..equals], &pair[equals + 1..]))
}

/// Whether all readers put the same directory before the name in a header. The tar formats use the
/// bytes of the `prefix` field in different ways, and readers guess the format.
fn has_unambiguous_prefix(header: &Header) -> bool {
    /// The length of the `prefix` field in the `star` format, which stores timestamps after it.
    const STAR_PREFIX_LEN: usize = 131;

    let is_time = |field: &[u8]| {
        let text = String::from_utf8_lossy(field);
        text.trim_matches([' ', '\0']).bytes().all(|byte| matches!(byte, b'0'..=b'7'))
    };

    let bytes = header.as_bytes();
    match (header.as_ustar(), header.as_gnu()) {
        (Some(ustar), _) => {
            !bytes.ends_with(b"tar\0") || ustar.prefix[..STAR_PREFIX_LEN].contains(&0)
        }
        (None, Some(gnu)) => is_time(&gnu.atime) && is_time(&gnu.ctime),
        (None, None) => bytes[std::mem::offset_of!(tar::UstarHeader, prefix)] == 0,
    }
}
