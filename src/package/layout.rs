//! From the entries of an archive to the files of a package: which names may become paths.
//!
//! `mirror` and `install` share this module, so both refuse the same archives.
//!
//! Stricter than `terraform` and `tofu` (facts/providers 3.14), which unpack absolute names below
//! the target, write links as files that contain the link's target, and let later duplicates
//! overwrite earlier ones. Like there, `./x` and `a//b` mean `x` and `a/b`.
//!
//! Attacks and answers:
//! - `..`, absolute names, drive letters, backslashes: refused on every platform;
//! - line feeds, escape sequences, NUL, names that are not UTF-8: refused;
//! - links, devices, sockets: refused;
//! - two names that are the same file on a case-insensitive or normalising file system, or a file
//!   where another entry needs a directory: refused;
//! - names nested so deeply that storing them costs more than the archive: depth is capped;
//! - alternate streams, device names and trailing dots: refused on Windows;
//! - set-user-id and world-writable modes: only the executable bit is taken from the archive;
//! - few names with many parent directories: these count as entries, too;
//! - a package without its plugin: refused.

use std::collections::HashMap;
use std::collections::hash_map::Entry as Slot;

use unicode_normalization::UnicodeNormalization as _;

use crate::hash::{PackageHash, Sha256Digest};

use super::archive::{Archive, Entry, MAX_ENTRIES, display_name};
use super::archive_error::{ArchiveError, NameProblem};
use super::h1::h1_of_lines;
use super::plugin_name::is_plugin_name;

pub(super) const MAX_DEPTH: usize = 32;

const TYPE_MASK: u32 = 0o170_000;
const REGULAR: u32 = 0o100_000;
const DIRECTORY: u32 = 0o040_000;
const ANY_EXECUTE: u32 = 0o111;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Directory,
    File,
    Executable,
}

/// An entry as part of a package.
#[derive(Debug)]
pub(super) struct Item {
    /// The path below the package's root, separated by `/`; empty for the root itself.
    pub(super) path: String,
    pub(super) kind: Kind,
}

/// The files and directories of a package, one item per entry of the archive.
#[derive(Debug)]
pub(super) struct Layout {
    pub(super) items: Vec<Item>,
    /// The path of the plugin.
    pub(super) executable: String,
}

impl Layout {
    /// Determines what an archive would unpack to.
    pub(super) fn of(archive: &Archive, ty: &str) -> Result<Self, ArchiveError> {
        if archive.entries().is_empty() {
            return Err(ArchiveError::Empty);
        }
        let mut items = archive.entries().iter().map(item).collect::<Result<Vec<_>, _>>()?;
        check_collisions(&items)?;
        let executable = executable_of(&mut items, ty)
            .ok_or_else(|| ArchiveError::NoExecutable { ty: ty.to_owned() })?;
        Ok(Self { items, executable })
    }

    /// The `h1:` hash of the unpacked directory (facts 4.4), computed from the digests of the
    /// contents.
    pub(super) fn h1(&self, digests: &[Sha256Digest]) -> PackageHash {
        let files = self.items.iter().zip(digests).filter(|(item, _)| item.kind != Kind::Directory);
        h1_of_lines(files.map(|(item, digest)| (item.path.as_bytes(), *digest)).collect())
    }

    pub(super) fn file_count(&self) -> usize {
        self.items.iter().filter(|item| item.kind != Kind::Directory).count()
    }
}

fn item(entry: &Entry) -> Result<Item, ArchiveError> {
    let hostile = |problem| ArchiveError::HostileName { entry: entry.display(), problem };
    let path = safe_path(&entry.name).map_err(hostile)?;
    let kind = match entry.mode & TYPE_MASK {
        DIRECTORY if entry.is_directory() => Kind::Directory,
        // The zip reader adds the directory bit to the bits in the archive.
        _ if entry.is_directory() && entry.mode & TYPE_MASK == REGULAR | DIRECTORY => {
            Kind::Directory
        }
        REGULAR | 0 if !entry.is_directory() => {
            if entry.mode & ANY_EXECUTE == 0 {
                Kind::File
            } else {
                Kind::Executable
            }
        }
        _ => {
            return Err(ArchiveError::SpecialEntry { entry: entry.display() });
        }
    };
    if path.is_empty() && kind != Kind::Directory {
        return Err(hostile(NameProblem::Empty));
    }
    Ok(Item { path, kind })
}

/// Converts the name of an entry to a path below the root.
fn safe_path(name: &[u8]) -> Result<String, NameProblem> {
    let name = std::str::from_utf8(name).map_err(|_| NameProblem::NotUtf8)?;
    if name.is_empty() {
        return Err(NameProblem::Empty);
    }
    // Checked first, since `..` between backslashes is worse than the backslashes.
    if name.split(['/', '\\']).any(|component| component == "..") {
        return Err(NameProblem::Traversal);
    }
    if name.contains('\\') {
        return Err(NameProblem::Backslash);
    }
    if name.chars().any(char::is_control) {
        return Err(NameProblem::ControlCharacter);
    }
    if name.starts_with('/') || has_drive(name) {
        return Err(NameProblem::Absolute);
    }
    let components: Vec<&str> =
        name.split('/').filter(|component| !matches!(*component, "" | ".")).collect();
    if components.len() > MAX_DEPTH {
        return Err(NameProblem::TooLong);
    }
    if cfg!(windows) && components.iter().any(|component| is_impossible_on_windows(component)) {
        return Err(NameProblem::NotHere);
    }
    Ok(components.join("/"))
}

/// Whether a name starts with a drive, such as `C:`.
fn has_drive(name: &str) -> bool {
    matches!(name.as_bytes(), [letter, b':', ..] if letter.is_ascii_alphabetic())
}

/// Checks for streams, wildcards, devices, and characters that Windows strips from the end of a
/// name.
fn is_impossible_on_windows(component: &str) -> bool {
    const DEVICES: [&str; 6] = ["con", "prn", "aux", "nul", "conin$", "conout$"];
    let stem = component.split('.').next().unwrap_or_default().trim_end().to_ascii_lowercase();
    let numbered = stem.strip_prefix("com").or_else(|| stem.strip_prefix("lpt"));
    component.contains([':', '*', '?', '"', '<', '>', '|'])
        || component.ends_with(['.', ' '])
        || DEVICES.contains(&stem.as_str())
        || numbered.is_some_and(|number| matches!(number.as_bytes(), [b'0'..=b'9']))
}

/// Refuses items that cannot coexist on every file system.
fn check_collisions(items: &[Item]) -> Result<(), ArchiveError> {
    // Names within their directories, since whole paths of deep trees take much more memory. Each
    // has a number, the path, whether it is a directory, and the first item that needs it.
    let mut taken: HashMap<(usize, String), (usize, &str, bool, &Item)> = HashMap::new();
    for item in items {
        let mut parent = 0;
        for (path, is_directory) in steps(item) {
            let name = path.rsplit('/').next().unwrap_or_default();
            let number = taken.len() + 1;
            match taken.entry((parent, folded(name))) {
                Slot::Vacant(slot) => {
                    slot.insert((number, path, is_directory, item));
                    parent = number;
                }
                // The same directory again, as the parent of another item.
                Slot::Occupied(slot) if is_directory && slot.get().1 == path && slot.get().2 => {
                    parent = slot.get().0;
                }
                Slot::Occupied(slot) => {
                    let [entry, other] =
                        [item, slot.get().3].map(|it| display_name(it.path.as_bytes()));
                    return Err(ArchiveError::Collision { entry, other });
                }
            }
        }
        if taken.len() as u64 > MAX_ENTRIES {
            return Err(ArchiveError::TooManyEntries { limit: MAX_ENTRIES });
        }
    }
    Ok(())
}

/// The parent directories of an item, then the item, each with whether it is a directory.
fn steps(item: &Item) -> impl Iterator<Item = (&str, bool)> {
    let parents = item.path.match_indices('/').map(|(end, _)| (&item.path[..end], true));
    let own = (!item.path.is_empty()).then_some((item.path.as_str(), item.kind == Kind::Directory));
    parents.chain(own)
}

/// Maps all names that a file system may treat as equal to one spelling.
fn folded(path: &str) -> String {
    path.nfd().flat_map(char::to_uppercase).flat_map(char::to_lowercase).nfc().collect()
}

/// Finds the plugin, which is the first file in byte order with a matching name (facts 3.13), and
/// makes it executable.
fn executable_of(items: &mut [Item], ty: &str) -> Option<String> {
    let fits = |item: &&mut Item| {
        let is_in_root = !item.path.contains('/');
        item.kind != Kind::Directory && is_in_root && is_plugin_name(&item.path, ty)
    };
    let plugin = items.iter_mut().filter(fits).min_by(|one, other| one.path.cmp(&other.path))?;
    plugin.kind = Kind::Executable;
    Some(plugin.path.clone())
}
