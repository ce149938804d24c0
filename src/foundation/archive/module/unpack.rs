//! The archive formats of modules, and how they are unpacked (facts/modules 4.2).
//!
//! The archive may come from anyone; there is no signature. Threats and mitigations:
//! - *A bomb*: the total size of the contents, the output of a compressed stream, the number of
//!   entries including their parent directories, and the memory of the decompressor are capped.
//! - *A name that escapes with `..`*, separated by `/` or `\`: the archive is refused. Absolute
//!   names are placed below the target, as in `terraform` and `tofu`.
//! - *A link that points outside, and a file written through it*: links are never created. As in
//!   `terraform` and `tofu`, a link in a tar archive becomes an empty file, and a link in a zip
//!   archive becomes a file that contains its target.
//! - *A `.git` whose settings run commands as soon as the user runs git there*: left out, unlike in
//!   `terraform` and `tofu`. Other spellings that file systems accept are refused, since the tools
//!   may read such files.
//! - *Modes that lock the owner out, and set-user-id bits*: unlike in `terraform` and `tofu`, only
//!   the permission bits of files are taken from the archive, and the owner can always read them.
//! - *A device, pipe or sparse file in a tar archive*: refused.
//! - *Other unsafe names*: see `SafePath`.
//! - *Headers that two readers interpret differently*, to hide a file from a check (two names or
//!   sizes for one entry, a directory or link with contents, a file that looks like a directory):
//!   refused.
//!
//! Everything is written to a new directory, so nothing else is touched before the whole archive is
//! known to be sound.

use std::fmt;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::address::Tool;
use crate::archive::ArchiveError;
use crate::archive::module::files::ModuleLimits;
use crate::archive::module::writer::ModuleWriter;
use crate::archive::module::{ModuleArchiveError, tar};
use crate::archive::zip_extract::EntrySink;
use crate::archive::zip_reader::ZipReader;
use crate::fs::ConfinedPath;

/// Held while an xz stream is read, because each stream may need up to 128 MiB of memory.
static XZ_LOCK: Mutex<()> = Mutex::new(());

/// What an archive has besides the files that were unpacked.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SkippedEntries {
    /// Whether it has files in `.git`. The tools unpack them, but no hash of a module covers them.
    pub has_git_files: bool,
}

/// Unpacks the archive at `path` into the empty directory `dest`. Blocks, so call it on the
/// blocking pool.
///
/// Fails if the archive is unreadable, corrupt or empty, exceeds `limits` or has an unsafe entry,
/// or if a write fails. `dest` may then contain some of the files.
pub fn unpack_module(
    path: &Path,
    format: ModuleFormat,
    dest: &ConfinedPath,
    limits: ModuleLimits,
) -> Result<SkippedEntries, ModuleArchiveError> {
    let mut writer = ModuleWriter::new(dest, limits)?;
    let _guard = (format == ModuleFormat::TarXz).then(|| XZ_LOCK.lock());

    match format {
        ModuleFormat::Zip => unpack_zip(path, &mut writer)?,
        ModuleFormat::TarGz | ModuleFormat::TarBz2 | ModuleFormat::TarXz => {
            tar::unpack(path, format, &mut writer)?;
        }
    }

    let skipped = SkippedEntries { has_git_files: writer.has_git_files };
    writer.finish().map(|()| skipped)
}

// Unpacks zip archives of modules with the same reader as provider packages. For threats see
// `unpack` and `archive::zip_reader`.

fn unpack_zip(path: &Path, writer: &mut ModuleWriter<'_>) -> Result<(), ModuleArchiveError> {
    let archive = ZipReader::open(path)?;
    // Extraction verifies that the archive has exactly the declared size.
    writer.add_bytes(archive.unpacked_size())?;

    let mut paths = Vec::with_capacity(archive.entries().len());
    for entry in archive.entries() {
        writer.count_entry()?;
        paths.push(if entry.is_directory() {
            writer.create_dir(&entry.name)?;
            None
        } else {
            // Create the file now and reopen it for extraction, since 100,000 files cannot be open
            // at once.
            writer.create_file(&entry.name, entry.mode)?.map(|(path, _)| path)
        });
    }

    let mut sink = CreatedFiles { paths: &paths };
    archive.extract(&mut sink)?;
    Ok(())
}

/// The files created for the entries; `None` for entries that are left out.
struct CreatedFiles<'o> {
    paths: &'o [Option<PathBuf>],
}

impl EntrySink for CreatedFiles<'_> {
    type Writer = Box<dyn Write + Send>;

    fn open(&mut self, index: usize) -> Result<Self::Writer, ArchiveError> {
        let Some(path) = &self.paths[index] else {
            return Ok(Box::new(io::sink()));
        };

        match File::create(path) {
            Ok(file) => Ok(Box::new(file)),
            Err(source) => Err(self.write_error(index, source)),
        }
    }

    fn write_error(&self, index: usize, source: io::Error) -> ArchiveError {
        ArchiveError::Write { path: self.paths[index].clone().unwrap_or_default(), source }
    }
}

// The archive format of a module source (facts/modules 4.1). Only the URL determines it, never the
// content.

/// The archive formats of module packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleFormat {
    /// A `.zip` file.
    Zip,
    /// `tar.gz`, `tgz`
    TarGz,
    /// `tar.bz2`, `tar.tbz2`, `tbz2`
    TarBz2,
    /// `tar.xz`, `txz`
    TarXz,
}

/// The kind of content that the extension or the `archive` parameter of a URL declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UrlFormat {
    Archive(ModuleFormat),
    /// A single compressed file, which cannot be a module: `gz`, `bz2`, `xz`.
    SingleFile,
    /// Not an archive: a directory, or a page that redirects to the module.
    None,
}

/// The known extensions. The first match wins, so `tar.gz` comes before `gz`.
const EXTENSIONS: [(&str, UrlFormat); 11] = [
    ("tar.gz", UrlFormat::Archive(ModuleFormat::TarGz)),
    ("tar.bz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("tar.tbz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("tar.xz", UrlFormat::Archive(ModuleFormat::TarXz)),
    ("tgz", UrlFormat::Archive(ModuleFormat::TarGz)),
    ("tbz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("txz", UrlFormat::Archive(ModuleFormat::TarXz)),
    ("zip", UrlFormat::Archive(ModuleFormat::Zip)),
    ("gz", UrlFormat::SingleFile),
    ("bz2", UrlFormat::SingleFile),
    ("xz", UrlFormat::SingleFile),
];

/// The only archive extension that Terraform knows and OpenTofu does not.
const TERRAFORM_ONLY_EXTENSION: &str = "tbz2";

impl UrlFormat {
    /// Detects the format from a URL's `archive` parameter, or else from the extension of its path.
    pub fn detect(path: &str, archive: Option<&str>, tool: Tool) -> Self {
        let mut extensions = EXTENSIONS.iter().filter(|(extension, _)| {
            tool == Tool::Terraform || *extension != TERRAFORM_ONLY_EXTENSION
        });

        let entry = match archive.filter(|value| !value.is_empty()) {
            // Any value that is not an extension means no archive: `false` and `0`, but also `true`
            // and `ZIP`.
            Some(value) => extensions.find(|(extension, _)| *extension == value),
            None => extensions.find(|(extension, _)| {
                path.strip_suffix(extension).is_some_and(|before| before.ends_with('.'))
            }),
        };

        entry.map_or(Self::None, |(_, format)| *format)
    }
}

impl fmt::Display for ModuleFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Zip => "zip",
            Self::TarGz => "tar.gz",
            Self::TarBz2 => "tar.bz2",
            Self::TarXz => "tar.xz",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_extension_and_the_archive_parameter_decide() {
        use UrlFormat::{Archive, None as No, SingleFile};
        for (path, archive, tool, expected) in [
            ("/a.tar.gz", None, Tool::Tofu, Archive(ModuleFormat::TarGz)),
            ("/a.gz", None, Tool::Tofu, SingleFile),
            ("/a.tbz2", None, Tool::Terraform, Archive(ModuleFormat::TarBz2)),
            ("/a.tbz2", None, Tool::Tofu, No),
            ("/a.tar.tbz2", None, Tool::Tofu, Archive(ModuleFormat::TarBz2)),
            ("/azip", None, Tool::Tofu, No),
            ("/a.ZIP", None, Tool::Tofu, No),
            ("/a.tar.gz", Some("zip"), Tool::Tofu, Archive(ModuleFormat::Zip)),
            ("/a.zip", Some("false"), Tool::Tofu, No),
            ("/a.zip", Some("true"), Tool::Tofu, No),
            ("/a.tar", None, Tool::Tofu, No),
        ] {
            assert_eq!(UrlFormat::detect(path, archive, tool), expected, "{path} {archive:?}");
        }
    }
}
