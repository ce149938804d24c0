//! File system calls for Linux, macOS and other Unix systems. `windows` has the same functions.

use std::borrow::Cow;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File, Metadata, OpenOptions, Permissions, TryLockError};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{
    DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt, PermissionsExt, fchown, symlink,
};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use crate::fs::system::{FileIdentity, ReadableBy, canonicalize_without_links};

/// Sets the permissions of an existing file, without the special bits.
pub(crate) fn change_mode(path: &Path, mode: u32) -> io::Result<()> {
    std::fs::set_permissions(path, Permissions::from_mode(mode & 0o777))
}

/// Sets the modification time of a file, which may be read-only. Follows no symlink.
pub(crate) fn set_modified(path: &Path, time: SystemTime) -> io::Result<()> {
    use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, UTIME_OMIT, utimensat};

    let since_epoch = time.duration_since(UNIX_EPOCH).map_err(io::Error::other)?;
    let times = Timestamps {
        last_access: Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT },
        last_modification: since_epoch.try_into().map_err(io::Error::other)?,
    };
    Ok(utimensat(CWD, path, &times, AtFlags::SYMLINK_NOFOLLOW)?)
}

/// Sets the mode of a new temporary file. The umask still applies.
pub(crate) fn set_mode(options: &mut OpenOptions, readable_by: ReadableBy) {
    let mode = match readable_by {
        ReadableBy::All => 0o644,
        ReadableBy::Owner => 0o600,
    };
    options.mode(mode);
}

/// Gives `file` the mode of `original`. A failure is only logged, since some mounts have no modes.
pub(crate) fn copy_mode(original: &Metadata, file: &File) {
    if let Err(error) = file.set_permissions(Permissions::from_mode(original.mode() & 0o777)) {
        tracing::info!("cannot keep the mode of a file: {error}");
    }
}

/// Gives `file` the owner and group of `original`. A failure is only logged: only root may assign
/// the owner, and other users only their own groups.
pub(crate) fn copy_owner(original: &Metadata, file: &File) {
    let group = fchown(file, None, Some(original.gid()));
    let owner = fchown(file, Some(original.uid()), None);

    if let Err(error) = group.and(owner) {
        tracing::info!("cannot keep the owner of a file: {error}");
    }
}

/// Whether two paths belong to the same user. Follows no symlink, and is false for a missing path.
pub fn has_same_owner(one: &Path, other: &Path) -> bool {
    let owner = |path: &Path| path.symlink_metadata().map(|metadata| metadata.uid());
    matches!((owner(one), owner(other)), (Ok(one), Ok(other)) if one == other)
}

/// If this process runs as root, gives `path` the owner and group of the directory `model`, and at
/// least its permissions. Does not follow a symlink at `path`.
pub(crate) fn inherit_access(model: &Path, path: &Path) -> io::Result<()> {
    const STICKY: u32 = 0o1000;

    if !rustix::process::geteuid().is_root() {
        return Ok(());
    }

    let mut options = OpenOptions::new();
    set_no_follow(options.read(true));
    let file = options.open(path)?;
    let current = file.metadata()?;
    let model = model.metadata()?;

    let mut inherited = model.mode() & if current.is_dir() { 0o777 } else { 0o666 };
    if model.mode() & STICKY != 0 {
        // In a sticky directory, users may not change each other's files, so only the owner
        // inherits write access.
        inherited &= 0o755;
    }

    if (current.uid(), current.gid()) != (model.uid(), model.gid()) {
        fchown(&file, Some(model.uid()), Some(model.gid()))?;
    }
    if current.mode() & inherited != inherited {
        file.set_permissions(Permissions::from_mode((current.mode() & 0o7777) | inherited))?;
    }
    Ok(())
}

/// The bytes that an ordinary user can still write to the file system of `dir`, if known.
pub fn available_space(dir: &Path) -> Option<u64> {
    let status = rustix::fs::statvfs(dir).ok()?;
    Some(status.f_bavail.saturating_mul(status.f_frsize))
}

/// Makes a new temporary directory inaccessible to others.
pub(crate) fn set_private_dir_mode(builder: &mut tempfile::Builder<'_, '_>) {
    builder.permissions(Permissions::from_mode(0o700));
}

/// Syncs the entries of `dir` to disk, so that a rename survives a power failure.
pub(crate) fn sync_dir(dir: &Path) -> io::Result<()> {
    sync(&File::open(dir)?)
}

/// Writes an open file or directory to the disk, unless the file system has no call for that.
pub(crate) fn sync(file: &File) -> io::Result<()> {
    use rustix::io::Errno;

    let is_unsupported = |error: &io::Error| {
        let unsupported =
            [Errno::INVAL, Errno::NOSYS, Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY];
        Errno::from_io_error(error).is_some_and(|errno| unsupported.contains(&errno))
    };

    // On macOS, `sync_all` also flushes the drive, which a share refuses. It still has `fsync`.
    let synced = match file.sync_all() {
        Err(error) if is_unsupported(&error) => rustix::fs::fsync(file).map_err(io::Error::from),
        synced => synced,
    };
    synced.or_else(|error| if is_unsupported(&error) { Ok(()) } else { Err(error) })
}

/// Whether a rename or a deletion may have failed because another process has a file open.
pub(crate) fn may_be_blocked(_error: &io::Error) -> bool {
    false
}

/// Creates the link `link` to `target`, of the same kind as the link `model`.
pub(crate) fn symlink_like(target: &Path, _model: &Path, link: &Path) -> io::Result<()> {
    symlink(target, link)
}

/// Swaps two directory entries atomically; `false` if the system or file system does not support
/// it.
#[cfg(any(target_os = "linux", target_os = "macos"))]
pub(crate) fn swap(one: &Path, other: &Path) -> io::Result<bool> {
    use rustix::fs::{CWD, RenameFlags, renameat_with};
    use rustix::io::Errno;

    match renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE) {
        Ok(()) => Ok(true),
        Err(Errno::INVAL | Errno::NOSYS | Errno::NOTSUP) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// The inode, the mode and the time of the last change.
pub(crate) fn identity(metadata: &Metadata) -> FileIdentity {
    let seconds = metadata.ctime().saturating_mul(1_000_000_000);
    FileIdentity {
        inode: metadata.ino(),
        mode: metadata.mode(),
        changed_ns: if metadata.nlink() > 1 {
            0
        } else {
            seconds.saturating_add(metadata.ctime_nsec())
        },
    }
}

/// Whether a file has more than one name.
pub(crate) fn has_hard_links(metadata: &Metadata) -> bool {
    metadata.nlink() > 1
}

/// Whether the open file is a regular file and is still the one at `path`.
pub(crate) fn is_same_file(file: &File, path: &Path) -> bool {
    let (Ok(opened), Ok(metadata)) = (file.metadata(), path.symlink_metadata()) else {
        return false;
    };
    opened.is_file() && (opened.dev(), opened.ino()) == (metadata.dev(), metadata.ino())
}

/// Makes opening fail if the path is a symbolic link, and not block if it is a pipe.
pub(crate) fn set_no_follow(options: &mut OpenOptions) {
    let flags = rustix::fs::OFlags::NOFOLLOW | rustix::fs::OFlags::NONBLOCK;
    options.custom_flags(flags.bits().cast_signed());
}

/// Makes a new file executable by everyone whom the umask allows.
pub(crate) fn set_executable(options: &mut OpenOptions) {
    options.mode(0o777);
}

/// Reads at `offset` as far as the page cache has the bytes. `None` if it has none, or on an error,
/// which an ordinary read reports.
#[cfg(target_os = "linux")]
pub fn read_cached(file: &File, buffer: &mut [u8], offset: u64) -> Option<usize> {
    use rustix::io::{ReadWriteFlags, preadv2};

    let read = preadv2(file, &mut [io::IoSliceMut::new(buffer)], offset, ReadWriteFlags::NOWAIT);
    // Linux 5.9 and 5.10 can return 0 before the end of the file.
    read.ok().filter(|len| *len > 0)
}

/// Makes the empty file `to` share the blocks of `from`; `false` if the system or file system does
/// not support it.
#[cfg(target_os = "linux")]
pub(crate) fn share_blocks(from: &File, to: &File) -> bool {
    rustix::fs::ioctl_ficlone(to, from).is_ok()
}

/// Creates the file `to` with the mode of `from` and shared blocks. If the system or file system
/// does not support this, returns `false` and creates no file.
#[cfg(target_os = "linux")]
pub(crate) fn reflink(from: &Path, to: &Path) -> io::Result<bool> {
    let source = File::open(from)?;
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
pub(crate) fn reflink(from: &Path, to: &Path) -> io::Result<bool> {
    use rustix::fs::{CWD, CloneFlags, fclonefileat};

    let source = File::open(from)?;
    Ok(fclonefileat(&source, CWD, to, CloneFlags::empty()).is_ok())
}

/// Creates a link to a directory.
pub(crate) fn symlink_dir(target: &Path, link: &Path) -> io::Result<()> {
    symlink(target, link)
}

/// Makes a file executable for everyone who can read it.
pub(crate) fn make_executable(path: &Path) -> io::Result<()> {
    let mut permissions = path.metadata()?.permissions();
    let mode = permissions.mode();
    permissions.set_mode(mode | ((mode & 0o444) >> 2));
    std::fs::set_permissions(path, permissions)
}

/// Creates a file with the mode of `original`, as far as the umask allows. Needs no `chmod`, which
/// some mounts refuse.
pub(crate) fn create_like(original: &Metadata, path: &Path) -> io::Result<File> {
    File::options().write(true).create_new(true).mode(original.mode() & 0o777).open(path)
}

/// Creates a directory with the mode of `original`, as far as the umask allows. Its owner can
/// always fill it.
pub(crate) fn create_dir_like(original: &Metadata, path: &Path) -> io::Result<()> {
    DirBuilder::new().mode(original.mode() & 0o777 | 0o700).create(path)
}

/// Tries to lock a whole file for this process, with the `fcntl` locks that other programs use.
pub(crate) fn try_fcntl_lock(file: &File) -> Result<(), TryLockError> {
    use rustix::fs::{FlockOperation, fcntl_lock};
    use rustix::io::Errno;

    match fcntl_lock(file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(()),
        Err(Errno::AGAIN | Errno::ACCESS) => Err(TryLockError::WouldBlock),
        Err(error) => Err(TryLockError::Error(error.into())),
    }
}

/// The root of the file system that contains `path`.
pub(crate) fn mount_point(path: &Path) -> &Path {
    let device = |path: &Path| path.metadata().ok().map(|metadata| metadata.dev());
    let path_device = device(path);
    path.ancestors().take_while(|ancestor| device(ancestor) == path_device).last().unwrap_or(path)
}

/// The absolute path, with all links followed.
///
/// Fails if a component is missing or inaccessible, or the links loop.
#[expect(clippy::disallowed_methods, reason = "this is the replacement")]
pub fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let path = path.as_ref();
    canonicalize_without_links(path).map_or_else(|| path.canonicalize(), Ok)
}

/// Opens an absolute path that has no symlinks, and does not wait for the writer of a pipe.
#[cfg(target_os = "linux")]
pub(crate) fn open_without_links(path: &Path, access: super::Access) -> Option<File> {
    use rustix::fs::{CWD, Mode, OFlags, ResolveFlags, openat2};

    let flags = match access {
        super::Access::None => OFlags::PATH,
        super::Access::Read => OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOCTTY,
    };
    let open =
        || openat2(CWD, path, flags | OFlags::CLOEXEC, Mode::empty(), ResolveFlags::NO_SYMLINKS);
    Some(path.is_absolute().then(open)?.ok()?.into())
}

/// Makes new directories inaccessible to others.
pub(crate) fn set_owner_only(builder: &mut DirBuilder) {
    builder.mode(0o700);
}

/// Reads at `offset`. The position of the file is undefined afterwards.
pub(crate) fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.read_at(buffer, offset)
}

/// Marks an open temporary file or directory as being in use, until it is closed.
pub(crate) fn try_lock_temp(file: &File) -> Result<(), TryLockError> {
    file.try_lock()
}

/// Does nothing: on Unix, [`try_lock_temp`] keeps other writers away.
pub(crate) fn deny_other_writers(_options: &mut OpenOptions) {}

/// Always `false`: on Unix, any number of processes can open a file.
pub(crate) fn is_sharing_violation(_error: &io::Error) -> bool {
    false
}

/// Whether the process or the system ran out of file handles.
pub(crate) fn is_too_many_open_files(error: &io::Error) -> bool {
    use rustix::io::Errno;

    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

/// Whether the error means that the file system does not support locks, as on a network file system
/// without a lock service.
pub(crate) fn is_locking_unsupported(error: &io::Error) -> bool {
    use rustix::io::Errno;

    error.kind() == io::ErrorKind::Unsupported || Errno::from_io_error(error) == Some(Errno::NOLCK)
}

/// Always `false`: unlike Windows, Unix reserves no file names for devices or streams.
pub(crate) fn is_special_name(_name: &str) -> bool {
    false
}

/// Converts bytes to a file name. Never fails, since Unix names need not be text.
#[expect(clippy::unnecessary_wraps, reason = "on Windows, a name has to be text")]
pub(crate) fn name_from_bytes(bytes: &[u8]) -> Option<&OsStr> {
    Some(OsStr::from_bytes(bytes))
}

#[expect(clippy::unnecessary_wraps, reason = "on Windows, a name has to be text")]
pub(crate) fn name_to_bytes(name: &OsStr) -> Option<&[u8]> {
    Some(name.as_bytes())
}

/// Returns `path` unchanged. Only Windows needs a special form for long paths.
pub(crate) fn extended_length(path: &Path) -> Cow<'_, Path> {
    Cow::Borrowed(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_and_its_parent_share_a_mount_point() {
        let root = tempfile::tempdir().unwrap();
        let below = root.path().join("below");
        std::fs::create_dir(&below).unwrap();

        assert_eq!(mount_point(&below), mount_point(root.path()));
        assert!(root.path().starts_with(mount_point(&below)));
    }

    #[test]
    fn swap_exchanges_two_directories() {
        let root = tempfile::tempdir().unwrap();
        let one = root.path().join("one");
        let other = root.path().join("other");
        std::fs::create_dir(&one).unwrap();
        std::fs::write(&other, "file").unwrap();

        if crate::fs::system::swap(&one, &other).unwrap() {
            assert!(one.is_file() && other.is_dir());
        }
    }
}
