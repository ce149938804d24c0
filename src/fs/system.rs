//! Everything that differs between operating systems: modes, syncing, swapping, names.

use std::io;
use std::path::Path;

/// Who can read a new file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadableBy {
    /// Everyone whom the umask allows: mode 0644.
    All,
    /// Only the owner: mode 0600.
    Owner,
}

/// Sets the mode of a new temporary file. The umask still applies.
#[cfg(unix)]
pub(super) fn set_mode(builder: &mut tempfile::Builder<'_, '_>, readable_by: ReadableBy) {
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt;

    let mode = match readable_by {
        ReadableBy::All => 0o644,
        ReadableBy::Owner => 0o600,
    };
    builder.permissions(Permissions::from_mode(mode));
}

/// Files inherit the access list of their directory, and user profiles are private.
#[cfg(not(unix))]
pub(super) fn set_mode(_builder: &mut tempfile::Builder<'_, '_>, _readable_by: ReadableBy) {}

/// Makes a new temporary directory inaccessible to others.
#[cfg(unix)]
pub(super) fn set_private_dir_mode(builder: &mut tempfile::Builder<'_, '_>) {
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt;

    builder.permissions(Permissions::from_mode(0o700));
}

/// Directories inherit the access list of their parent.
#[cfg(not(unix))]
pub(super) fn set_private_dir_mode(_builder: &mut tempfile::Builder<'_, '_>) {}

/// The bytes that a file takes on disk, which are few if most of it is a hole.
#[cfg(unix)]
pub(super) fn allocated_bytes(metadata: &std::fs::Metadata) -> u64 {
    std::os::unix::fs::MetadataExt::blocks(metadata) * 512
}

/// This system does not report it, so no file counts as sparse.
#[cfg(not(unix))]
pub(super) fn allocated_bytes(metadata: &std::fs::Metadata) -> u64 {
    metadata.len()
}

/// Syncs the entries of `dir` to disk, so that a rename survives a power failure.
///
/// File systems that cannot sync a directory return "invalid" or "unsupported". These errors are
/// ignored, since there is no alternative.
#[cfg(unix)]
pub(super) fn sync_dir(dir: &Path) -> io::Result<()> {
    match std::fs::File::open(dir)?.sync_all() {
        Err(error)
            if error.kind() == io::ErrorKind::InvalidInput
                || error.kind() == io::ErrorKind::Unsupported =>
        {
            Ok(())
        }
        other => other,
    }
}

/// Directories cannot be opened for syncing on this system. The file system journals renames.
#[cfg(not(unix))]
pub(super) fn sync_dir(_dir: &Path) -> io::Result<()> {
    Ok(())
}

/// Creates the link `link` to `target`, of the same kind as the link `model`.
#[cfg(unix)]
pub(super) fn symlink_like(target: &Path, _model: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, link)
}

/// Creates the link `link` to `target`, of the same kind as the link `model`: Windows distinguishes
/// links to files and directories.
#[cfg(windows)]
pub(super) fn symlink_like(target: &Path, model: &Path, link: &Path) -> io::Result<()> {
    if model.is_dir() {
        std::os::windows::fs::symlink_dir(target, link)
    } else {
        std::os::windows::fs::symlink_file(target, link)
    }
}

/// Two open directories, so that thousands of hard links between them need no path lookups.
#[cfg(unix)]
pub(super) struct DirPair {
    from: std::os::fd::OwnedFd,
    to: std::os::fd::OwnedFd,
}

#[cfg(unix)]
impl DirPair {
    pub(super) fn open(from: &Path, to: &Path) -> io::Result<Self> {
        Ok(Self { from: std::fs::File::open(from)?.into(), to: std::fs::File::open(to)?.into() })
    }

    /// Creates a hard link to the file `name` of the first directory in the second directory.
    pub(super) fn link(&self, name: &std::ffi::OsStr) -> io::Result<()> {
        use rustix::fs::{AtFlags, linkat};

        Ok(linkat(&self.from, name, &self.to, name, AtFlags::empty())?)
    }
}

/// Two directories, by path.
#[cfg(not(unix))]
pub(super) struct DirPair {
    from: std::path::PathBuf,
    to: std::path::PathBuf,
}

#[cfg(not(unix))]
impl DirPair {
    pub(super) fn open(from: &Path, to: &Path) -> io::Result<Self> {
        Ok(Self { from: from.to_owned(), to: to.to_owned() })
    }

    /// Creates a hard link to the file `name` of the first directory in the second directory.
    pub(super) fn link(&self, name: &std::ffi::OsStr) -> io::Result<()> {
        std::fs::hard_link(self.from.join(name), self.to.join(name))
    }
}

/// Swaps two directory entries atomically; `false` if the system or file system does not support
/// it.
#[cfg(any(target_os = "linux", target_os = "macos"))]
pub(super) fn swap(one: &Path, other: &Path) -> io::Result<bool> {
    use rustix::fs::{CWD, RenameFlags, renameat_with};
    use rustix::io::Errno;

    match renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE) {
        Ok(()) => Ok(true),
        Err(Errno::INVAL | Errno::NOSYS | Errno::NOTSUP) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Not supported on this system.
#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(super) fn swap(_one: &Path, _other: &Path) -> io::Result<bool> {
    Ok(false)
}

/// The numbers that identify a file and its state; all 0 if the standard library does not provide
/// them.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Identity {
    /// The number of the file on its file system.
    pub(super) inode: u64,
    pub(super) mode: u32,
    /// When anything about the file last changed, in nanoseconds since 1970.
    pub(super) changed_ns: i64,
}

#[cfg(unix)]
pub(super) fn identity(metadata: &std::fs::Metadata) -> Identity {
    use std::os::unix::fs::MetadataExt;

    let seconds = metadata.ctime().saturating_mul(1_000_000_000);
    Identity {
        inode: metadata.ino(),
        mode: metadata.mode(),
        changed_ns: seconds.saturating_add(metadata.ctime_nsec()),
    }
}

/// Whether the open file is a regular file and is still the one at `path`.
#[cfg(unix)]
pub(super) fn is_same_file(file: &std::fs::File, path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;

    let (Ok(opened), Ok(metadata)) = (file.metadata(), path.symlink_metadata()) else {
        return false;
    };
    opened.is_file() && (opened.dev(), opened.ino()) == (metadata.dev(), metadata.ino())
}

/// This cannot be determined on this system.
#[cfg(not(unix))]
pub(super) fn is_same_file(_file: &std::fs::File, _path: &Path) -> bool {
    false
}

/// Makes a new file readable by everyone.
#[cfg(unix)]
pub(super) fn set_world_readable(options: &mut std::fs::OpenOptions) {
    std::os::unix::fs::OpenOptionsExt::mode(options, 0o644);
}

/// Files inherit the access list of their directory.
#[cfg(not(unix))]
pub(super) fn set_world_readable(_options: &mut std::fs::OpenOptions) {}

/// Makes opening fail if the path is a symbolic link, and not block if it is a pipe.
#[cfg(unix)]
pub(super) fn set_no_follow(options: &mut std::fs::OpenOptions) {
    use std::os::unix::fs::OpenOptionsExt;

    let flags = rustix::fs::OFlags::NOFOLLOW | rustix::fs::OFlags::NONBLOCK;
    options.custom_flags(flags.bits().cast_signed());
}

/// Creating links requires a privilege on this system.
#[cfg(not(unix))]
pub(super) fn set_no_follow(_options: &mut std::fs::OpenOptions) {}

/// Makes a new file executable by everyone whom the umask allows.
#[cfg(unix)]
pub(super) fn set_executable(options: &mut std::fs::OpenOptions) {
    std::os::unix::fs::OpenOptionsExt::mode(options, 0o777);
}

/// This system has no executable bits.
#[cfg(not(unix))]
pub(super) fn set_executable(_options: &mut std::fs::OpenOptions) {}

/// The bytes available on the file system of `dir`, if known.
#[cfg(unix)]
pub(super) fn available_space(dir: &Path) -> Option<u64> {
    let metadata = rustix::fs::statvfs(dir).ok()?;
    // File systems that do not count blocks report a total of 0.
    (metadata.f_blocks > 0).then(|| metadata.f_bavail.saturating_mul(metadata.f_frsize))
}

/// There is no safe function for this.
#[cfg(not(unix))]
pub(super) fn available_space(_dir: &Path) -> Option<u64> {
    None
}

#[cfg(not(unix))]
pub(super) fn identity(_metadata: &std::fs::Metadata) -> Identity {
    Identity::default()
}

/// Reads at `offset` as far as the page cache has the bytes. `None` if it has none, or on an error,
/// which an ordinary read reports.
#[cfg(target_os = "linux")]
pub(super) fn read_cached(file: &std::fs::File, buffer: &mut [u8], offset: u64) -> Option<usize> {
    use rustix::io::{ReadWriteFlags, preadv2};

    let read = preadv2(file, &mut [io::IoSliceMut::new(buffer)], offset, ReadWriteFlags::NOWAIT);
    // Linux 5.9 and 5.10 can return 0 before the end of the file.
    read.ok().filter(|len| *len > 0)
}

/// Other systems cannot promise that a read does not wait for the disk.
#[cfg(not(target_os = "linux"))]
pub(super) fn read_cached(_: &std::fs::File, _buffer: &mut [u8], _offset: u64) -> Option<usize> {
    None
}

/// Makes the empty file `to` share the blocks of `from`; `false` if the system or file system does
/// not support it.
#[cfg(target_os = "linux")]
pub(super) fn share_blocks(from: &std::fs::File, to: &std::fs::File) -> bool {
    rustix::fs::ioctl_ficlone(to, from).is_ok()
}

/// Other systems clone only whole files by name, or none at all.
#[cfg(not(target_os = "linux"))]
pub(super) fn share_blocks(_from: &std::fs::File, _to: &std::fs::File) -> bool {
    false
}

/// Creates the file `to` with the mode of `from` and shared blocks. If the system or file system
/// does not support this, returns `false` and creates no file.
#[cfg(target_os = "linux")]
pub(super) fn reflink(from: &Path, to: &Path) -> io::Result<bool> {
    let source = std::fs::File::open(from)?;
    let target = create_like(&source.metadata()?, to)?;
    if share_blocks(&source, &target) {
        return Ok(true);
    }
    drop(target);
    std::fs::remove_file(to)?;
    Ok(false)
}

/// Creates the file `to` with the mode of `from` and shared blocks. If the file system does not
/// support this, returns `false` and creates no file.
#[cfg(target_os = "macos")]
pub(super) fn reflink(from: &Path, to: &Path) -> io::Result<bool> {
    use rustix::fs::{CWD, CloneFlags, fclonefileat};

    let source = std::fs::File::open(from)?;
    Ok(fclonefileat(&source, CWD, to, CloneFlags::empty()).is_ok())
}

/// This is not supported, or there is no safe function for it.
#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(super) fn reflink(_from: &Path, _to: &Path) -> io::Result<bool> {
    Ok(false)
}

/// Creates a link to a directory.
#[cfg(unix)]
pub(super) fn symlink_dir(target: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, link)
}

/// Creates a link to a directory. This requires a privilege or the developer mode.
#[cfg(windows)]
pub(super) fn symlink_dir(target: &Path, link: &Path) -> io::Result<()> {
    std::os::windows::fs::symlink_dir(target, link)
}

/// This system has no links.
#[cfg(not(any(unix, windows)))]
pub(super) fn symlink_dir(_target: &Path, _link: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(unix)]
pub(super) fn is_executable(path: &Path) -> io::Result<bool> {
    use std::os::unix::fs::PermissionsExt;

    Ok(path.metadata()?.permissions().mode() & 0o111 != 0)
}

/// This system has no executable bits.
#[cfg(not(unix))]
pub(super) fn is_executable(path: &Path) -> io::Result<bool> {
    path.metadata().map(|_| true)
}

/// Makes a file executable for everyone who can read it.
#[cfg(unix)]
pub(super) fn make_executable(path: &Path) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt;

    let mut permissions = path.metadata()?.permissions();
    let mode = permissions.mode();
    permissions.set_mode(mode | ((mode & 0o444) >> 2));
    std::fs::set_permissions(path, permissions)
}

/// This system has no executable bits.
#[cfg(not(unix))]
pub(super) fn make_executable(path: &Path) -> io::Result<()> {
    path.metadata().map(|_| ())
}

/// Creates a file with the mode of `original`, as far as the umask allows. Needs no `chmod`, which
/// some mounts refuse.
#[cfg(unix)]
pub(super) fn create_like(original: &std::fs::Metadata, path: &Path) -> io::Result<std::fs::File> {
    use std::os::unix::fs::{MetadataExt, OpenOptionsExt};

    std::fs::File::options().write(true).create_new(true).mode(original.mode() & 0o777).open(path)
}

/// This system has no modes.
#[cfg(not(unix))]
pub(super) fn create_like(_original: &std::fs::Metadata, path: &Path) -> io::Result<std::fs::File> {
    std::fs::File::create_new(path)
}

/// Creates a directory with the mode of `original`, as far as the umask allows. Its owner can
/// always fill it.
#[cfg(unix)]
pub(super) fn create_dir_like(original: &std::fs::Metadata, path: &Path) -> io::Result<()> {
    use std::os::unix::fs::{DirBuilderExt, MetadataExt};

    std::fs::DirBuilder::new().mode(original.mode() & 0o777 | 0o700).create(path)
}

/// This system has no modes.
#[cfg(not(unix))]
pub(super) fn create_dir_like(_original: &std::fs::Metadata, path: &Path) -> io::Result<()> {
    std::fs::create_dir(path)
}

/// Tries to lock a whole file for this process, with the `fcntl` locks that other programs use.
#[cfg(unix)]
pub(super) fn try_fcntl_lock(file: &std::fs::File) -> Result<(), std::fs::TryLockError> {
    use rustix::fs::{FlockOperation, fcntl_lock};
    use rustix::io::Errno;

    match fcntl_lock(file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(()),
        Err(Errno::AGAIN | Errno::ACCESS) => Err(std::fs::TryLockError::WouldBlock),
        Err(error) => Err(std::fs::TryLockError::Error(error.into())),
    }
}

/// This system has only one kind of lock.
#[cfg(not(unix))]
pub(super) fn try_fcntl_lock(file: &std::fs::File) -> Result<(), std::fs::TryLockError> {
    file.try_lock()
}

/// Whether the process or the system ran out of file handles.
pub(super) fn is_too_many_open_files(error: &io::Error) -> bool {
    // EMFILE and ENFILE have the same numbers on all Unix systems. The first number is
    // ERROR_TOO_MANY_OPEN_FILES.
    let codes: &[i32] = if cfg!(windows) { &[4] } else { &[24, 23] };
    error.raw_os_error().is_some_and(|code| codes.contains(&code))
}

/// Whether the error means that the file system does not support locks.
pub(super) fn is_locking_unsupported(error: &io::Error) -> bool {
    // ENOLCK, which network file systems without a lock service return on Linux and macOS.
    let enolck = if cfg!(target_os = "macos") { 77 } else { 37 };
    error.kind() == io::ErrorKind::Unsupported
        || (cfg!(unix) && error.raw_os_error() == Some(enolck))
}

/// The root of the file system that contains `path`.
#[cfg(unix)]
pub(super) fn mount_point(path: &Path) -> &Path {
    use std::os::unix::fs::MetadataExt;

    let device = |path: &Path| path.metadata().ok().map(|metadata| metadata.dev());
    let path_device = device(path);
    path.ancestors().take_while(|it| device(it) == path_device).last().unwrap_or(path)
}

#[cfg(not(unix))]
pub(super) fn mount_point(path: &Path) -> &Path {
    path.ancestors().last().unwrap_or(path)
}

/// Whether `name`, a component of a path, means something other than a file with that name.
pub(super) fn is_special_name(name: &str) -> bool {
    cfg!(windows) && is_special_on_windows(name)
}

/// Checks for devices (`nul`, `com1.txt`), alternate streams (`a:b`), reserved characters, and
/// names whose end Windows strips.
fn is_special_on_windows(name: &str) -> bool {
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

/// The absolute path, with all links followed. The standard library resolves one component at a
/// time, which takes seconds for a long chain of links. Linux can do it in one step.
#[cfg(target_os = "linux")]
pub(super) fn canonicalize(path: &Path) -> io::Result<std::path::PathBuf> {
    use std::os::fd::AsRawFd;

    use rustix::fs::{Mode, OFlags, open};

    let file = open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?;
    let target = std::fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd()));
    // Not every container has `/proc`.
    target.or_else(|_| path.canonicalize())
}

#[cfg(not(target_os = "linux"))]
pub(super) fn canonicalize(path: &Path) -> io::Result<std::path::PathBuf> {
    path.canonicalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_in_different_directories_are_of_one_file_system() {
        let root = tempfile::tempdir().unwrap();
        let below = root.path().join("below");
        std::fs::create_dir(&below).unwrap();
        assert_eq!(mount_point(&below), mount_point(root.path()));
        assert!(root.path().starts_with(mount_point(&below)));
    }

    #[test]
    fn windows_devices_and_streams_are_special() {
        for name in ["NUL", "con.txt", "COM1", "lpt9.zip", "a:b", "end.", "end ", "a?", "com¹"] {
            assert!(is_special_on_windows(name), "{name}");
        }
        for name in ["console", "com", "com12", "nulls.txt", ".hidden", "lptx"] {
            assert!(!is_special_on_windows(name), "{name}");
        }
    }

    #[test]
    fn swap_exchanges_two_directories() {
        let root = tempfile::tempdir().unwrap();
        let (one, other) = (root.path().join("one"), root.path().join("other"));
        std::fs::create_dir(&one).unwrap();
        std::fs::write(&other, "file").unwrap();
        if swap(&one, &other).unwrap() {
            assert!(one.is_file() && other.is_dir());
        }
    }
}
