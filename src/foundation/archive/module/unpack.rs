//! Unpacks the archives of modules (facts/modules 4.2).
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

use std::fs::File;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::archive::module::files::ModuleLimits;
use crate::archive::module::format::ModuleFormat;
use crate::archive::module::writer::ModuleWriter;
use crate::archive::module::{ModuleArchiveError, tar};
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

/// Unpacks zip archives of modules with the same reader as provider packages. For threats see
/// `unpack` and `archive::zip_reader`.
fn unpack_zip(path: &Path, writer: &mut ModuleWriter<'_>) -> Result<(), ModuleArchiveError> {
    let archive = ZipReader::open(path)?;
    // Extraction verifies that the archive has exactly the declared size.
    writer.add_bytes(archive.unpacked_size())?;

    let mut paths: Vec<Option<PathBuf>> = Vec::with_capacity(archive.entries().len());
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

    archive.extract(&|index| paths[index].clone().map(|path| (File::create(&path), path)))?;
    Ok(())
}
