//! Maps the entries of a provider archive to the files and directories of its package.
//!
//! `mirror` and `install` share this module, so both refuse the same archives. As in `terraform`
//! and `tofu` (facts/providers 3.14), a link or device becomes a regular file with the entry's
//! content, and the last of several entries with one name counts.
//!
//! Threats and mitigations (for names see [`SafePath`]):
//! - a link that points outside, and a file written through it: links are never created (promise
//!   2);
//! - set-user-id and world-writable modes: only the executable bit is taken from the archive;
//! - few names with many parent directories: these count as entries, too (promise 8);
//! - a package without its plugin, or with a file where another entry needs a directory: refused,
//!   as by the tools.

use std::collections::HashSet;

use unicode_normalization::UnicodeNormalization as _;

use crate::archive::h1::hash_lines;
use crate::archive::zip_reader::{MAX_ENTRIES, ZipEntry, ZipReader};
use crate::archive::{ArchiveError, display_name};
use crate::fs::{SafePath, UnsafePathReason};
use crate::hash::{PackageHash, Sha256Digest};

const ANY_EXECUTE: u32 = 0o111;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ItemKind {
    Directory,
    File,
    Executable,
    /// A file that a later entry replaces.
    Replaced,
}

/// An entry as part of a package.
#[derive(Debug)]
pub(crate) struct LayoutItem<'a> {
    pub(crate) path: &'a SafePath,
    pub(crate) kind: ItemKind,
}

/// The files and directories of a package, one item per entry of the archive.
#[derive(Debug)]
pub(crate) struct PackageLayout<'a> {
    pub(crate) items: Vec<LayoutItem<'a>>,
    /// The path of the plugin.
    pub(crate) executable: String,
    /// Whether two names differ only in case or Unicode normalization. Some file systems merge
    /// them.
    pub(crate) has_similar_names: bool,
}

impl<'a> PackageLayout<'a> {
    /// Computes the layout without reading any content.
    pub(crate) fn from_archive(archive: &'a ZipReader, ty: &str) -> Result<Self, ArchiveError> {
        if archive.entries().is_empty() {
            return Err(ArchiveError::Empty);
        }

        let mut items =
            archive.entries().iter().map(LayoutItem::new).collect::<Result<Vec<_>, _>>()?;
        let files = mark_replaced(&mut items);
        let directories = collect_directories(&items, files.len())?;
        if let Some(path) = files.intersection(&directories).min() {
            return Err(ArchiveError::Collision { path: display_name(path) });
        }

        let has_similar_names = has_similar_names(files.iter().chain(&directories).copied());
        let executable = mark_plugin(&mut items, ty)
            .ok_or_else(|| ArchiveError::NoExecutable { ty: ty.to_owned() })?;
        Ok(Self { items, executable, has_similar_names })
    }

    /// The `h1:` hash of the unpacked directory (facts/providers 4.4), computed from the digests of
    /// the contents.
    pub(crate) fn h1(&self, digests: &[Sha256Digest]) -> PackageHash {
        let files = self.items.iter().zip(digests).filter(|(item, _)| item.is_file());
        hash_lines(files.map(|(item, digest)| (item.path.as_bytes(), *digest)).collect())
    }
}

impl<'a> LayoutItem<'a> {
    fn new(entry: &'a ZipEntry) -> Result<Self, ArchiveError> {
        let kind = if entry.is_directory() {
            ItemKind::Directory
        } else if entry.path.is_root() {
            let problem = UnsafePathReason::Empty;
            return Err(ArchiveError::UnsafeName { entry: entry.escaped_name(), problem });
        } else if entry.mode & ANY_EXECUTE == 0 {
            ItemKind::File
        } else {
            ItemKind::Executable
        };

        Ok(Self { path: &entry.path, kind })
    }

    /// Whether the package has a file with the content of this entry.
    pub(crate) fn is_file(&self) -> bool {
        matches!(self.kind, ItemKind::File | ItemKind::Executable)
    }
}

/// Marks all entries for a file except the last. Returns the paths of the files.
fn mark_replaced<'a>(items: &mut [LayoutItem<'a>]) -> HashSet<&'a [u8]> {
    let mut files = HashSet::new();
    for item in items.iter_mut().rev().filter(|item| item.is_file()) {
        if !files.insert(item.path.as_bytes()) {
            item.kind = ItemKind::Replaced;
        }
    }
    files
}

/// The paths of all directories, including parents that have no entry of their own.
fn collect_directories<'a>(
    items: &[LayoutItem<'a>],
    files: usize,
) -> Result<HashSet<&'a [u8]>, ArchiveError> {
    let mut directories = HashSet::new();
    for item in items {
        let path = item.path.as_bytes();
        let mut directory =
            if item.kind == ItemKind::Directory { path } else { split_parent(path).0 };
        while !directory.is_empty() && directories.insert(directory) {
            directory = split_parent(directory).0;
        }

        if (files + directories.len()) as u64 > MAX_ENTRIES {
            return Err(ArchiveError::TooManyEntries { limit: MAX_ENTRIES });
        }
    }

    Ok(directories)
}

/// The parent directory of a path, and its last component.
fn split_parent(path: &[u8]) -> (&[u8], &[u8]) {
    let slash = path.iter().rposition(|byte| *byte == b'/');
    slash.map_or((&[], path), |slash| (&path[..slash], &path[slash + 1..]))
}

fn has_similar_names<'a>(paths: impl Iterator<Item = &'a [u8]>) -> bool {
    let mut seen = HashSet::new();
    paths.map(split_parent).any(|(parent, name)| !seen.insert((parent, fold_name(name))))
}

/// Maps all names that a file system may treat as equal to one spelling.
fn fold_name(name: &[u8]) -> String {
    let name = String::from_utf8_lossy(name);
    name.nfd().flat_map(char::to_uppercase).flat_map(char::to_lowercase).nfc().collect()
}

/// Finds the plugin, which is the first file in byte order with a matching name
/// (facts/providers 3.13), and makes it executable.
fn mark_plugin(items: &mut [LayoutItem<'_>], ty: &str) -> Option<String> {
    let name = |item: &LayoutItem<'_>| String::from_utf8_lossy(item.path.as_bytes()).into_owned();
    let is_plugin = |item: &&mut LayoutItem<'_>| {
        let is_in_root = !item.path.as_bytes().contains(&b'/');
        item.is_file() && is_in_root && is_plugin_name(&name(item), ty)
    };

    let plugin = items.iter_mut().filter(is_plugin).min_by_key(|item| item.path)?;
    plugin.kind = ItemKind::Executable;
    Some(name(plugin))
}

/// Whether a file in the root of a package can be the plugin of a provider of type `ty`. Its name
/// must be `terraform-provider-TYPE`, optionally followed by `_…` or `.…`.
pub fn is_plugin_name(name: &str, ty: &str) -> bool {
    let rest = name.strip_prefix("terraform-provider-").and_then(|rest| rest.strip_prefix(ty));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['_', '.']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plugin_is_recognized_by_its_name() {
        for name in [
            "terraform-provider-net",
            "terraform-provider-net_v1.0.0_x5",
            "terraform-provider-net.exe",
        ] {
            assert!(is_plugin_name(name, "net"), "{name}");
        }

        for name in [
            "terraform-provider-network",
            "terraform-provider-ne",
            "Terraform-provider-net",
            "net",
            "",
        ] {
            assert!(!is_plugin_name(name, "net"), "{name}");
        }
    }
}
