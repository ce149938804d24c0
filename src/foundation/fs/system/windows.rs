//! File system calls for Windows. `unix` has the same functions, and describes them.
//!
//! - Files have no modes. They inherit the access list of their directory, and user profiles are
//!   private.
//! - A lock keeps all other handles from reading a file, even those of the same process. So only
//!   lock files are locked. A temporary file is in use while it is open for writing.
//! - A symbolic link needs a privilege or the developer mode. Without one, providers are copied or
//!   hard-linked. Hard links need none.
//! - The standard library handles paths of more than 260 characters. Other crates need
//!   [`extended_length`].

#![expect(clippy::unnecessary_wraps, reason = "the signatures are those of `unix`")]

use std::borrow::Cow;
use std::ffi::OsStr;
use std::fs::{self, DirBuilder, File, Metadata, OpenOptions, TryLockError};
use std::io;
use std::os::windows::fs::{FileExt, MetadataExt, OpenOptionsExt, symlink_file};
use std::path::{Component, Path, PathBuf, Prefix};

use crate::fs::system::{FileIdentity, ReadableBy};

const FILE_SHARE_READ: u32 = 1;
const FILE_SHARE_DELETE: u32 = 4;
const ERROR_INVALID_FUNCTION: i32 = 1;
const ERROR_TOO_MANY_OPEN_FILES: i32 = 4;
const ERROR_ACCESS_DENIED: i32 = 5;
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_LOCK_VIOLATION: i32 = 33;
const ERROR_NOT_SUPPORTED: i32 = 50;
const ERROR_DIR_NOT_EMPTY: i32 = 145;

/// A path up to this length stays within the limit of 260 characters when a temporary name is
/// appended.
const MAX_PLAIN_PATH_LEN: usize = 200;

pub(crate) fn set_mode(_options: &mut OpenOptions, _readable_by: ReadableBy) {}

pub(crate) fn change_mode(_path: &Path, _mode: u32) -> io::Result<()> {
    Ok(())
}

pub(crate) fn set_modified(path: &Path, time: std::time::SystemTime) -> io::Result<()> {
    File::options().write(true).open(path)?.set_modified(time)
}

pub(crate) fn set_private_dir_mode(_builder: &mut tempfile::Builder<'_, '_>) {}

pub(crate) fn copy_mode(_original: &Metadata, _file: &File) {}

pub(crate) fn copy_owner(_original: &Metadata, _file: &File) {}

/// The standard library does not tell the owner of a file on Windows.
pub fn has_same_owner(_one: &Path, _other: &Path) -> bool {
    true
}

/// Does nothing: on Windows, new files inherit the access rules of their directory.
#[expect(clippy::unnecessary_wraps, reason = "it can fail on other systems")]
pub(crate) fn inherit_access(_model: &Path, _path: &Path) -> io::Result<()> {
    Ok(())
}

/// Always `None`: the standard library cannot query the free space of a disk.
pub fn available_space(_dir: &Path) -> Option<u64> {
    None
}

pub(crate) fn set_owner_only(_builder: &mut DirBuilder) {}

pub(crate) fn set_executable(_options: &mut OpenOptions) {}

pub(crate) fn set_no_follow(_options: &mut OpenOptions) {}

pub(crate) fn make_executable(path: &Path) -> io::Result<()> {
    path.metadata().map(drop)
}

pub(crate) fn create_like(_original: &Metadata, path: &Path) -> io::Result<File> {
    File::create_new(path)
}

pub(crate) fn create_dir_like(_original: &Metadata, path: &Path) -> io::Result<()> {
    fs::create_dir(path)
}

/// Does nothing: Windows cannot open a directory for syncing, and its file system journals renames.
pub(crate) fn sync_dir(_dir: &Path) -> io::Result<()> {
    Ok(())
}

pub(crate) fn sync(file: &File) -> io::Result<()> {
    file.sync_all().or_else(|error| match error.raw_os_error() {
        Some(ERROR_INVALID_FUNCTION | ERROR_NOT_SUPPORTED) => Ok(()),
        _ => Err(error),
    })
}

/// Whether a rename or deletion may have failed because another process has a file open. That
/// includes "directory not empty", since a deleted file stays while it is open.
pub(crate) fn may_be_blocked(error: &io::Error) -> bool {
    matches!(
        error.raw_os_error(),
        Some(
            ERROR_ACCESS_DENIED
                | ERROR_SHARING_VIOLATION
                | ERROR_LOCK_VIOLATION
                | ERROR_DIR_NOT_EMPTY
        )
    )
}

/// Windows distinguishes links to files from links to directories.
pub(crate) fn symlink_like(target: &Path, model: &Path, link: &Path) -> io::Result<()> {
    if model.is_dir() { symlink_dir(target, link) } else { symlink_file(target, link) }
}

pub(crate) fn symlink_dir(target: &Path, link: &Path) -> io::Result<()> {
    std::os::windows::fs::symlink_dir(target, link)
}

/// The standard library has no stable file index. The time of creation, in steps of 100 ns, tells
/// files apart instead.
pub(crate) fn identity(metadata: &Metadata) -> FileIdentity {
    FileIdentity { inode: metadata.creation_time(), mode: 0, changed_ns: 0 }
}

/// Always `false`: the standard library has no stable link count on Windows.
pub(crate) fn has_hard_links(_metadata: &Metadata) -> bool {
    false
}

/// Only checks that `path` is a regular file. A writer keeps its partial download open until it has
/// renamed it, so a file that could be opened has not been moved since.
pub(crate) fn is_same_file(_file: &File, path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|metadata| metadata.is_file())
}

pub(crate) fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.seek_read(buffer, offset)
}

/// Does nothing: on Windows, [`deny_other_writers`] marks the file as being in use.
pub(crate) fn try_lock_temp(_file: &File) -> Result<(), TryLockError> {
    Ok(())
}

/// Makes opening fail while the file is open for writing, and keeps writers out afterwards.
pub(crate) fn deny_other_writers(options: &mut OpenOptions) {
    options.share_mode(FILE_SHARE_READ | FILE_SHARE_DELETE);
}

/// Whether opening has failed because of [`deny_other_writers`].
pub(crate) fn is_sharing_violation(error: &io::Error) -> bool {
    error.raw_os_error() == Some(ERROR_SHARING_VIOLATION)
}

/// Tries to take an ordinary file lock, since Windows has no separate `fcntl` locks.
pub(crate) fn try_fcntl_lock(file: &File) -> Result<(), TryLockError> {
    file.try_lock()
}

pub(crate) fn is_too_many_open_files(error: &io::Error) -> bool {
    error.raw_os_error() == Some(ERROR_TOO_MANY_OPEN_FILES)
}

pub(crate) fn is_locking_unsupported(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::Unsupported
}

pub(crate) fn mount_point(path: &Path) -> &Path {
    path.ancestors().last().unwrap_or(path)
}

/// Whether a component of a path means something other than a file with that name:
/// devices (`nul`, `com1.txt`), alternate streams (`a:b`), reserved characters, and
/// names whose end Windows strips.
pub(crate) fn is_special_name(name: &str) -> bool {
    const DEVICES: [&str; 6] = ["con", "prn", "aux", "nul", "conin$", "conout$"];

    let stem = name.split('.').next().unwrap_or(name).trim_end().to_ascii_lowercase();
    let numbered = ["com", "lpt"].iter().any(|device| {
        stem.strip_prefix(device).is_some_and(|rest| {
            let mut rest = rest.chars();
            matches!((rest.next(), rest.next()), (Some('0'..='9' | '¹' | '²' | '³'), None))
        })
    });

    numbered
        || DEVICES.contains(&stem.as_str())
        || name.contains(|c: char| matches!(c, ':' | '<' | '>' | '"' | '|' | '?' | '*') || c < ' ')
        || name.ends_with(['.', ' '])
}

/// Converts bytes to a file name; `None` unless they are UTF-8.
pub(crate) fn name_from_bytes(bytes: &[u8]) -> Option<&OsStr> {
    str::from_utf8(bytes).ok().map(OsStr::new)
}

pub(crate) fn name_to_bytes(name: &OsStr) -> Option<&[u8]> {
    name.to_str().map(str::as_bytes)
}

/// The absolute path, with all links followed. It lacks the prefix `\\?\` of the standard library:
/// `git` does not understand it, and such a path does not start with the plain path of its parent.
///
/// Fails if a component is missing or inaccessible, or the links loop.
#[expect(clippy::disallowed_methods, reason = "this is the replacement")]
pub fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let path = path.as_ref().canonicalize()?;
    let Some(text) = path.to_str() else { return Ok(path) };

    Ok(match prefix(&path) {
        Some(Prefix::VerbatimDisk(_)) => text.replacen(r"\\?\", "", 1).into(),
        Some(Prefix::VerbatimUNC(..)) => text.replacen(r"\\?\UNC\", r"\\", 1).into(),
        _ => path,
    })
}

/// A long path in the form `\\?\C:\…`, which has no limit of 260 characters.
pub(crate) fn extended_length(path: &Path) -> Cow<'_, Path> {
    let absolute = std::path::absolute(path).unwrap_or_default();
    let Some(text) = absolute.to_str().filter(|text| text.len() > MAX_PLAIN_PATH_LEN) else {
        return Cow::Borrowed(path);
    };

    Cow::Owned(match prefix(&absolute) {
        Some(Prefix::Disk(_)) => format!(r"\\?\{text}").into(),
        Some(Prefix::UNC(..)) => text.replacen(r"\\", r"\\?\UNC\", 1).into(),
        _ => absolute,
    })
}

fn prefix(path: &Path) -> Option<Prefix<'_>> {
    let Some(Component::Prefix(prefix)) = path.components().next() else { return None };
    Some(prefix.kind())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_and_streams_are_special() {
        for name in ["NUL", "con.txt", "COM1", "lpt9.zip", "a:b", "end.", "end ", "a?", "com¹"] {
            assert!(is_special_name(name), "{name}");
        }
        for name in ["console", "com", "com12", "nulls.txt", ".hidden", "lptx"] {
            assert!(!is_special_name(name), "{name}");
        }
    }

    #[test]
    fn only_long_paths_get_a_prefix() {
        let name = "a".repeat(MAX_PLAIN_PATH_LEN);
        for (path, expected) in [
            (r"C:\short".to_owned(), r"C:\short".to_owned()),
            (format!("C:/dir/{name}"), format!(r"\\?\C:\dir\{name}")),
            (format!(r"\\host\share\{name}"), format!(r"\\?\UNC\host\share\{name}")),
        ] {
            assert_eq!(extended_length(Path::new(&path)).to_str(), Some(&*expected));
        }
    }
}
