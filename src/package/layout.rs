//! From the entries of an archive to the files of a package.
//!
//! `mirror` and `install` share this module, so both refuse the same archives. As in `terraform` and
//! `tofu` (facts/providers 3.14), a link or device becomes a regular file with the entry's content,
//! and the last of several entries for one file counts.
//!
//! Attacks and answers (for names see [`SafePath`]):
//! - a link that points outside, and a file written through it: links are never created (promise 2);
//! - set-user-id and world-writable modes: only the executable bit is taken from the archive;
//! - few names with many parent directories: these count as entries, too (promise 8);
//! - a package without its plugin, or with a file where another entry needs a directory: refused,
//!   as by the tools.

use std::collections::HashSet;

use unicode_normalization::UnicodeNormalization as _;

use crate::disk::{NameProblem, SafePath};
use crate::hash::{PackageHash, Sha256Digest};

use super::archive::{Archive, Entry, MAX_ENTRIES, display_name};
use super::archive_error::ArchiveError;
use super::h1::h1_of_lines;
use super::plugin_name::is_plugin_name;

const ANY_EXECUTE: u32 = 0o111;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Directory,
    File,
    Executable,
    /// A file that a later entry replaces.
    Replaced,
}

/// An entry as part of a package.
#[derive(Debug)]
pub(super) struct Item<'a> {
    pub(super) path: &'a SafePath,
    pub(super) kind: Kind,
}

/// The files and directories of a package, one item per entry of the archive.
#[derive(Debug)]
pub(super) struct Layout<'a> {
    pub(super) items: Vec<Item<'a>>,
    /// The path of the plugin.
    pub(super) executable: String,
    /// Whether two names differ only in case or Unicode normalization. Some file systems merge them.
    pub(super) has_similar_names: bool,
}

impl<'a> Layout<'a> {
    /// Determines what an archive would unpack to.
    pub(super) fn of(archive: &'a Archive, ty: &str) -> Result<Self, ArchiveError> {
        if archive.entries().is_empty() {
            return Err(ArchiveError::Empty);
        }
        let mut items = archive.entries().iter().map(Item::new).collect::<Result<Vec<_>, _>>()?;
        let files = mark_replaced(&mut items);
        let directories = directories(&items, files.len())?;
        if let Some(path) = files.intersection(&directories).min() {
            return Err(ArchiveError::Collision { path: display_name(path) });
        }
        let has_similar_names = has_similar_names(files.iter().chain(&directories).copied());
        let executable = executable_of(&mut items, ty)
            .ok_or_else(|| ArchiveError::NoExecutable { ty: ty.to_owned() })?;
        Ok(Self { items, executable, has_similar_names })
    }

    /// The `h1:` hash of the unpacked directory (facts 4.4), computed from the digests of the
    /// contents.
    pub(super) fn h1(&self, digests: &[Sha256Digest]) -> PackageHash {
        let files = self.items.iter().zip(digests).filter(|(item, _)| item.is_file());
        h1_of_lines(files.map(|(item, digest)| (item.path.as_bytes(), *digest)).collect())
    }

    pub(super) fn file_count(&self) -> usize {
        self.items.iter().filter(|item| item.is_file()).count()
    }
}

impl<'a> Item<'a> {
    fn new(entry: &'a Entry) -> Result<Self, ArchiveError> {
        let kind = if entry.is_directory() {
            Kind::Directory
        } else if entry.path.is_root() {
            let problem = NameProblem::Empty;
            return Err(ArchiveError::HostileName { entry: entry.display(), problem });
        } else if entry.mode & ANY_EXECUTE == 0 {
            Kind::File
        } else {
            Kind::Executable
        };
        Ok(Self { path: &entry.path, kind })
    }

    /// Whether the package has a file with the content of this entry.
    pub(super) fn is_file(&self) -> bool {
        matches!(self.kind, Kind::File | Kind::Executable)
    }
}

/// Marks all entries for a file except the last. Returns the paths of the files.
fn mark_replaced<'a>(items: &mut [Item<'a>]) -> HashSet<&'a [u8]> {
    let mut files = HashSet::new();
    for item in items.iter_mut().rev().filter(|item| item.is_file()) {
        if !files.insert(item.path.as_bytes()) {
            item.kind = Kind::Replaced;
        }
    }
    files
}

/// The paths of all directories, also of those without an entry.
fn directories<'a>(items: &[Item<'a>], files: usize) -> Result<HashSet<&'a [u8]>, ArchiveError> {
    let mut directories = HashSet::new();
    for item in items {
        let path = item.path.as_bytes();
        let mut directory = if item.kind == Kind::Directory { path } else { split(path).0 };
        while !directory.is_empty() && directories.insert(directory) {
            directory = split(directory).0;
        }
        if (files + directories.len()) as u64 > MAX_ENTRIES {
            return Err(ArchiveError::TooManyEntries { limit: MAX_ENTRIES });
        }
    }
    Ok(directories)
}

/// The parent directory of a path, and its last component.
fn split(path: &[u8]) -> (&[u8], &[u8]) {
    let slash = path.iter().rposition(|byte| *byte == b'/');
    slash.map_or((&[], path), |slash| (&path[..slash], &path[slash + 1..]))
}

fn has_similar_names<'a>(paths: impl Iterator<Item = &'a [u8]>) -> bool {
    let mut seen = HashSet::new();
    paths.map(split).any(|(parent, name)| !seen.insert((parent, folded(name))))
}

/// Maps all names that a file system may treat as equal to one spelling.
fn folded(name: &[u8]) -> String {
    let name = String::from_utf8_lossy(name);
    name.nfd().flat_map(char::to_uppercase).flat_map(char::to_lowercase).nfc().collect()
}

/// Finds the plugin, which is the first file in byte order with a matching name (facts 3.13), and
/// makes it executable.
fn executable_of(items: &mut [Item<'_>], ty: &str) -> Option<String> {
    let name = |item: &Item<'_>| String::from_utf8_lossy(item.path.as_bytes()).into_owned();
    let fits = |item: &&mut Item<'_>| {
        let is_in_root = !item.path.as_bytes().contains(&b'/');
        item.is_file() && is_in_root && is_plugin_name(&name(item), ty)
    };
    let plugin = items.iter_mut().filter(fits).min_by_key(|item| item.path)?;
    plugin.kind = Kind::Executable;
    Some(name(plugin))
}
