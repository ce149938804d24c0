//! The code that differs between operating systems: permissions, disks and system calls.
//!
//! `unix` and `windows` have the same functions. This module exports those of the one that is
//! compiled, and has the fallbacks for the calls that only Linux or macOS has.

pub(super) mod permissions;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::fs::atomic::move_into_place::sync_file;
use crate::fs::atomic::temp::TempFile;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;

#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;

/// The numbers that identify a file and its state; 0 where the system has none.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FileIdentity {
    /// The number of the file on its file system.
    pub(crate) inode: u64,
    pub(crate) mode: u32,
    /// When anything about the file last changed, in nanoseconds since 1970; 0 if it has several
    /// hard links.
    pub(crate) changed_ns: i64,
}

/// Who can read a new file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadableBy {
    /// Everyone whom the umask allows: mode 0644.
    All,
    /// Only the owner: mode 0600.
    Owner,
}

/// What a file is opened for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Access {
    /// Only to see that it exists.
    None,
    Read,
}

/// A disk counts as full if it cannot take this many bytes.
const PROBE_LEN: u64 = 16 << 20;

/// Whether the disk of `dir` is full. Writes a file, since the free space says nothing about quotas
/// and inodes.
pub fn is_disk_full(dir: &Path) -> bool {
    write_probe(dir).is_err_and(|error| error.is_disk_full())
}

fn write_probe(dir: &Path) -> Result<(), DiskError> {
    let mut probe = TempFile::create_beside(&ConfinedPath::new(dir).join("probe"))?;

    let written = io::copy(&mut io::repeat(1).take(PROBE_LEN), &mut probe);
    written.and_then(|_| sync_file(probe.file())).map_err(DiskError::wrap("write to", dir))
}

/// Whether `dir`, which is absolute, is the root of a file system.
pub fn is_mount_point(dir: &Path) -> bool {
    dir.is_dir() && mount_point(dir) == dir
}

/// Makes `link` a symbolic link to `program` on Unix, and a copy elsewhere. Replaces another file
/// of that name. Several processes may do the same at once.
///
/// Fails if the directory of `link` is missing or not writable, or the old file cannot be replaced.
pub fn link_program(program: &Path, link: &Path) -> Result<(), DiskError> {
    if is_current(program, link) {
        return Ok(());
    }

    match replace(program, link) {
        // Another process has created the same link in the meantime.
        Err(_) if is_current(program, link) => Ok(()),
        result => result.map_err(DiskError::wrap("create", link)),
    }
}

#[cfg(unix)]
fn is_current(program: &Path, link: &Path) -> bool {
    link.read_link().is_ok_and(|target| target == program)
}

#[cfg(unix)]
fn replace(program: &Path, link: &Path) -> io::Result<()> {
    match std::os::unix::fs::symlink(program, link) {
        Err(error)
            if error.kind() == io::ErrorKind::AlreadyExists && !is_current(program, link) =>
        {
            std::fs::remove_file(link)?;
            std::os::unix::fs::symlink(program, link)
        }
        result => result,
    }
}

#[cfg(not(unix))]
fn is_current(program: &Path, link: &Path) -> bool {
    let digest = |path: &Path| crate::fs::sha256_file(path).ok();
    digest(link).is_some_and(|link_digest| Some(link_digest) == digest(program))
}

#[cfg(not(unix))]
fn replace(program: &Path, link: &Path) -> io::Result<()> {
    std::fs::copy(program, link).map(drop)
}

/// Whether the owner of an open file can run it. Never on Windows, which has no modes.
pub(crate) fn is_owner_executable(file: &File) -> bool {
    cfg!(unix) && file.metadata().is_ok_and(|metadata| identity(&metadata).mode & 0o100 != 0)
}

/// The canonical form of an absolute path that exists and has no symlinks; otherwise `None`. Asks
/// the kernel once, whereas `realpath` asks for each component.
pub(crate) fn canonicalize_without_links(path: &Path) -> Option<PathBuf> {
    open_without_links(path, Access::None).map(|_| crate::fs::normalize_path(path))
}

/// Always `false`: this system cannot swap two directory entries atomically.
#[cfg(not(any(target_os = "linux", target_os = "macos")))]
#[expect(clippy::unnecessary_wraps, reason = "it can fail on other systems")]
pub(crate) fn swap(_one: &Path, _other: &Path) -> io::Result<bool> {
    Ok(false)
}

/// Always `false`: this system has no safe call that clones a file.
#[cfg(not(any(target_os = "linux", target_os = "macos")))]
#[expect(clippy::unnecessary_wraps, reason = "it can fail on other systems")]
pub(crate) fn reflink(_from: &Path, _to: &Path) -> io::Result<bool> {
    Ok(false)
}

/// Always `false`: only Linux can share blocks between two open files.
#[cfg(not(target_os = "linux"))]
pub(crate) fn share_blocks(_from: &File, _to: &File) -> bool {
    false
}

/// Always `None`: only Linux can read from the page cache without waiting for the disk.
#[cfg(not(target_os = "linux"))]
pub fn read_cached(_: &File, _buffer: &mut [u8], _offset: u64) -> Option<usize> {
    None
}

/// Always `None`: only Linux can check a whole path for symlinks in one call.
#[cfg(not(target_os = "linux"))]
pub(crate) fn open_without_links(_path: &Path, _access: Access) -> Option<File> {
    None
}
