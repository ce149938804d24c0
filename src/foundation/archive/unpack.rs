//! Inspecting a package without writing it, and unpacking it into a new directory. Both read the
//! content only once.
//!
//! For threats see `zip_reader` and `layout`. In addition, nothing is written until every
//! name in the archive is known to be safe. The directory starts empty and gets no links, so
//! nothing outside it can be written (promise 2).

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crate::archive::ArchiveError;
use crate::archive::h1::{hash_directory, hash_entries};
use crate::archive::layout::{ItemKind, LayoutItem, PackageLayout};
use crate::archive::zip_reader::ZipReader;
use crate::fs::{ConfinedPath, DiskError, create_new_file};
use crate::hash::{PackageHash, Sha256Digest};

/// The hashes of a provider package, computed in one pass over its archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageContents {
    /// The `h1:` hash of the archive, for mirror indexes (facts/providers 4.5).
    pub h1_zip: PackageHash,
    /// The `h1:` hash of the unpacked files, for lock files (facts/providers 4.4).
    pub h1_directory: PackageHash,
    /// The path of the plugin below the package's root.
    pub(crate) executable: String,
}

/// Validates and hashes the archive of a provider of type `ty` like [`unpack()`], but writes
/// nothing.
///
/// Fails if the archive is unreadable or corrupt, exceeds a limit, has unsafe or colliding names,
/// or lacks the plugin.
pub fn inspect(path: &Path, ty: &str) -> Result<PackageContents, ArchiveError> {
    inspect_archive(&ZipReader::open_provider(path)?, ty)
}

pub(crate) fn inspect_archive(
    archive: &ZipReader,
    ty: &str,
) -> Result<PackageContents, ArchiveError> {
    let layout = PackageLayout::from_archive(archive, ty)?;
    let digests = archive.extract(&|_| None)?;
    Ok(summarize_contents(archive, &layout, &digests))
}

/// Unpacks the archive of a provider of type `ty` into `dest`, which must be empty or missing.
///
/// Files keep their executable bit, and the plugin always gets one. After an error `dest` may
/// contain part of the package, so unpack into a temporary directory and rename it.
///
/// Fails if [`inspect`] would refuse the archive, or `dest` is not empty or cannot be written.
pub fn unpack(path: &Path, dest: &ConfinedPath, ty: &str) -> Result<PackageContents, ArchiveError> {
    unpack_archive(&ZipReader::open_provider(path)?, dest, ty)
}

pub(crate) fn unpack_archive(
    archive: &ZipReader,
    dest: &ConfinedPath,
    ty: &str,
) -> Result<PackageContents, ArchiveError> {
    let layout = PackageLayout::from_archive(archive, ty)?;

    let dest = dest.checked().map_err(write_error)?;
    create_empty_dir(dest)?;
    for item in &layout.items {
        create_item_dir(dest, item)?;
    }

    let digests = archive.extract(&|index| create_item_file(dest, &layout.items[index]))?;

    let mut contents = summarize_contents(archive, &layout, &digests);
    if layout.has_similar_names {
        // The file system may have merged names that differ only in case or normalisation. Hash the
        // files on disk, as the tools do.
        contents.h1_directory = hash_directory(dest).map_err(|error| ArchiveError::Read {
            path: dest.to_owned(),
            source: io::Error::other(error),
        })?;
    }

    Ok(contents)
}

fn summarize_contents(
    archive: &ZipReader,
    layout: &PackageLayout<'_>,
    digests: &[Sha256Digest],
) -> PackageContents {
    PackageContents {
        h1_zip: hash_entries(archive.entries(), digests),
        h1_directory: layout.h1(digests),
        executable: layout.executable.clone(),
    }
}

/// Creates the directory unless it exists, and fails if it is not empty.
fn create_empty_dir(dest: &Path) -> Result<(), ArchiveError> {
    let write_error = |source| ArchiveError::Write { path: dest.to_owned(), source };
    fs::create_dir_all(dest).map_err(write_error)?;

    match fs::read_dir(dest).map_err(write_error)?.next() {
        None => Ok(()),
        Some(_) => Err(ArchiveError::DestinationNotEmpty { path: dest.to_owned() }),
    }
}

/// Converts an error about the destination.
pub(crate) fn write_error(error: DiskError) -> ArchiveError {
    ArchiveError::Write { path: error.path, source: error.source }
}

/// Creates the directory for an item: the item itself or its parent.
fn create_item_dir(dest: &Path, item: &LayoutItem<'_>) -> Result<(), ArchiveError> {
    let path = item.path.to_path(dest);
    let directory = match item.kind {
        ItemKind::Directory => path.as_path(),
        ItemKind::File | ItemKind::Executable | ItemKind::Replaced => path.parent().unwrap_or(dest),
    };

    fs::create_dir_all(directory)
        .map_err(|source| ArchiveError::Write { path: directory.to_owned(), source })
}

/// Creates the file for an item, unless it is a directory or is replaced.
fn create_item_file(dest: &Path, item: &LayoutItem<'_>) -> Option<(io::Result<File>, PathBuf)> {
    let path = item.is_file().then(|| item.path.to_path(dest))?;
    let file = match create_new_file(&path, item.kind == ItemKind::Executable) {
        // The file system treats this name as equal to that of an earlier entry.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => File::create(&path),
        created => created,
    };
    Some((file, path))
}
