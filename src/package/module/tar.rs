//! Compressed tar archives of modules. For attacks see `module_archive`.
//!
//! Extended headers are read here instead of by the `tar` crate, which would keep one of any size
//! in memory.

use std::io::{BufReader, Read};
use std::path::Path;

use bzip2::bufread::MultiBzDecoder;
use flate2::bufread::MultiGzDecoder;
use lzma_rust2::XzReader;
use tar::{Archive, Entry, Header};

use super::archive_error::ModuleArchiveError;
use super::format::ModuleFormat;
use super::target::ModuleTarget;
use crate::disk::open_file;
use crate::package::archive::display_name;

/// The memory limit for an xz stream in KiB. Its highest level needs 65 MiB.
const XZ_MEMORY: u32 = 128 << 10;
/// The maximum size of an extended header.
const EXTENSION_CAP: u64 = 64 << 10;
/// The bytes that may be read in addition to the contents, for headers and padding.
const OVERHEAD: u64 = 2048;
/// The tools take an entry with this mode for a directory, whatever its type.
const MODE_OF_DIRECTORY: u32 = 0o40000;

pub(super) fn unpack(
    path: &Path,
    format: ModuleFormat,
    target: &mut ModuleTarget<'_>,
) -> Result<(), ModuleArchiveError> {
    let file = open_file(path)
        .map_err(|source| ModuleArchiveError::Read { path: path.to_owned(), source })?;
    let file = BufReader::new(file);
    let stream: Box<dyn Read> = match format {
        ModuleFormat::TarBz2 => Box::new(MultiBzDecoder::new(file)),
        ModuleFormat::TarXz => Box::new(XzReader::new_mem_limit(file, true, XZ_MEMORY)),
        ModuleFormat::TarGz | ModuleFormat::Zip => Box::new(MultiGzDecoder::new(file)),
    };
    let limit = target.byte_limit().saturating_mul(2).saturating_add(OVERHEAD);
    let mut reader = Reader { format, target, extension: Extension::default() };
    reader.read(stream.take(limit))
}

/// What the extended headers say about the next entry.
#[derive(Default, PartialEq)]
struct Extension {
    name: Option<Vec<u8>>,
    size: Option<u64>,
    has_pax: bool,
}

impl Extension {
    /// Readers disagree about which of two names counts, and about empty ones.
    fn set_name(&mut self, name: Vec<u8>) -> Result<(), ModuleArchiveError> {
        let is_clear = !name.is_empty() && !name.contains(&0) && self.name.replace(name).is_none();
        if is_clear { Ok(()) } else { Err(ModuleArchiveError::Ambiguous) }
    }
}

struct Reader<'r, 'd> {
    format: ModuleFormat,
    target: &'r mut ModuleTarget<'d>,
    extension: Extension,
}

impl Reader<'_, '_> {
    fn read(&mut self, stream: impl Read) -> Result<(), ModuleArchiveError> {
        let mut archive = Archive::new(stream);
        let format = self.format;
        let damaged = |source| ModuleArchiveError::Damaged { format, source };
        let entries = archive.entries().map_err(damaged)?.raw(true);
        for entry in entries {
            self.target.count_entry()?;
            self.entry(entry.map_err(damaged)?)?;
        }
        Ok(())
    }

    fn entry<R: Read>(&mut self, mut entry: Entry<'_, R>) -> Result<(), ModuleArchiveError> {
        let kind = entry.header().entry_type();
        if kind.is_pax_local_extensions() {
            return self.take_pax(&mut entry);
        }
        if kind.is_gnu_longname() {
            return self.take_long_name(&mut entry);
        }
        let is_file = kind.is_file() || kind.is_contiguous();
        // Such entries would be decompressed for nothing.
        let limit = self.target.byte_limit();
        if is_file && entry.size() > limit {
            return Err(ModuleArchiveError::TooLarge { limit });
        }
        if !is_file && entry.size() > EXTENSION_CAP {
            return Err(ModuleArchiveError::Extension);
        }
        // Some readers apply an extension to a global header, others to the next file.
        if kind.is_pax_global_extensions() && self.extension != Extension::default() {
            return Err(ModuleArchiveError::Ambiguous);
        }
        // Global headers and link targets are not used.
        if kind.is_pax_global_extensions() || kind.is_gnu_longlink() {
            return Ok(());
        }
        let Extension { name, size, .. } = std::mem::take(&mut self.extension);
        let name = name.unwrap_or_else(|| entry.path_bytes().into_owned());
        let format = self.format;
        let damaged = |source| ModuleArchiveError::Damaged { format, source };
        let mode = entry.header().mode().map_err(damaged)?;
        // In old archives only the name marks a directory.
        let is_old = entry.header().as_old().linkflag == [0];
        let is_dir = kind.is_dir() || (is_old && name.ends_with(b"/"));
        let has_contents = is_file && !is_dir;
        if size.is_some_and(|size| size != entry.size())
            || (!has_contents && entry.size() > 0)
            || (!is_dir && (name.ends_with(b"/") || mode & !0o7777 == MODE_OF_DIRECTORY))
            || !has_clear_prefix(entry.header())
        {
            return Err(ModuleArchiveError::Ambiguous);
        }
        if is_dir {
            return self.target.directory(&name);
        }
        if is_file || kind.is_symlink() || kind.is_hard_link() {
            return self.target.file(&name, mode, &mut entry, damaged);
        }
        Err(ModuleArchiveError::Special { entry: display_name(&name) })
    }

    fn take_long_name<R: Read>(
        &mut self,
        entry: &mut Entry<'_, R>,
    ) -> Result<(), ModuleArchiveError> {
        let mut name = self.extension_bytes(entry)?;
        while name.last() == Some(&0) {
            name.pop();
        }
        self.extension.set_name(name)
    }

    /// Parses the records that matter. Each is `LENGTH KEY=VALUE` and a line feed.
    fn take_pax<R: Read>(&mut self, entry: &mut Entry<'_, R>) -> Result<(), ModuleArchiveError> {
        let bytes = self.extension_bytes(entry)?;
        if std::mem::replace(&mut self.extension.has_pax, true) {
            return Err(ModuleArchiveError::Ambiguous);
        }
        for record in tar::PaxExtensions::new(&bytes) {
            let record = record.map_err(|_| ModuleArchiveError::Extension)?;
            match record.key_bytes() {
                b"path" => self.extension.set_name(record.value_bytes().to_vec())?,
                b"size" => {
                    let size = record.value().ok().and_then(|it| it.parse().ok());
                    self.extension.size = Some(size.ok_or(ModuleArchiveError::Extension)?);
                }
                key if key.starts_with(b"GNU.sparse") => return Err(ModuleArchiveError::Extension),
                _ => {}
            }
        }
        Ok(())
    }

    fn extension_bytes<R: Read>(
        &self,
        entry: &mut Entry<'_, R>,
    ) -> Result<Vec<u8>, ModuleArchiveError> {
        if entry.size() > EXTENSION_CAP {
            return Err(ModuleArchiveError::Extension);
        }
        let mut bytes = Vec::new();
        let format = self.format;
        let read = entry.read_to_end(&mut bytes);
        read.map_err(|source| ModuleArchiveError::Damaged { format, source })?;
        Ok(bytes)
    }
}

/// Whether all readers put the same directory before the name in a header. Formats use its field in
/// different ways, and readers guess.
fn has_clear_prefix(header: &Header) -> bool {
    /// The `star` format has times after this many bytes.
    const SHORTEST: usize = 131;
    let is_time = |field: &[u8]| {
        let text = String::from_utf8_lossy(field);
        text.trim_matches([' ', '\0']).bytes().all(|byte| matches!(byte, b'0'..=b'7'))
    };
    let bytes = header.as_bytes();
    match (header.as_ustar(), header.as_gnu()) {
        (Some(ustar), _) => !bytes.ends_with(b"tar\0") || ustar.prefix[..SHORTEST].contains(&0),
        (None, Some(gnu)) => is_time(&gnu.atime) && is_time(&gnu.ctime),
        (None, None) => bytes[std::mem::offset_of!(tar::UstarHeader, prefix)] == 0,
    }
}
