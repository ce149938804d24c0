//! Reading whole files whose size is limited.

use std::fs::{File, Metadata};
use std::io::{self, Read};
use std::path::Path;
use std::time::SystemTime;

use crate::fs::error::DiskError;
use crate::fs::system;
use crate::fs::system::types::Access;

/// The directories of system devices and of the shell's own pipes (`<(COMMAND)`).
const SYSTEM_DIRS: [&str; 2] = ["/dev", "/proc"];
/// A directory below `/dev` that is not trusted as a system path, because every user can create
/// files in it.
const SHARED_MEMORY_DIR: &str = "/dev/shm";

/// Reads the file at `path`, but never more than `max_size` + 1 bytes of it.
///
/// Fails if the file is missing, unreadable or larger than `max_size` bytes
/// (`ErrorKind::FileTooLarge`), or [`open_file`] refuses it as a pipe or device.
pub fn read_capped(path: &Path, max_size: u64) -> Result<Vec<u8>, DiskError> {
    read(path, max_size).map_err(DiskError::wrap("read", path))
}

/// Checks a file before reading. Reading a pipe or device that was put in place of a file might
/// never end.
pub(super) fn checked_metadata(path: &Path) -> io::Result<Metadata> {
    let metadata = path.metadata()?;
    if metadata.is_file() || metadata.is_dir() || is_system_path(path) {
        return Ok(metadata);
    }
    Err(io::Error::new(io::ErrorKind::InvalidInput, "it is a pipe or device, not a file"))
}

fn is_system_path(path: &Path) -> bool {
    SYSTEM_DIRS.iter().any(|dir| path.starts_with(dir)) && !path.starts_with(SHARED_MEMORY_DIR)
}

/// Opens a file and limits reading to its reported size, so that size limits hold. A symlink may
/// point to a system file, which reports no size and may never end.
///
/// Fails if the file cannot be opened, or is a pipe or device, which could make a read wait
/// forever. System paths such as `/dev/stdin` may be pipes or devices.
pub fn open_file(path: &Path) -> io::Result<io::Take<File>> {
    let metadata = checked_metadata(path)?;
    Ok(File::open(path)?.take(metadata.len()))
}

pub(super) fn read(path: &Path, max_size: u64) -> io::Result<Vec<u8>> {
    let file = open_file(path)?;
    let size = file.limit();
    if size == 0 && !is_system_path(path) {
        return Ok(Vec::new());
    }
    read_opened(file.into_inner(), size, max_size)
}

/// Reads the regular file at the absolute `path` with fewer system calls than a check of its links
/// needs. `None` if the path has a symlink or names anything else, or the system cannot tell.
pub(super) fn read_without_links(path: &Path, max_size: u64) -> Option<io::Result<Vec<u8>>> {
    let file = system::open_without_links(path, Access::Read)?;
    let metadata = file.metadata().ok().filter(|found| found.is_file() && found.len() > 0)?;
    Some(read_opened(file, metadata.len(), max_size))
}

/// Reads a `file` that has reported this `size`.
fn read_opened(mut file: File, size: u64, max_size: u64) -> io::Result<Vec<u8>> {
    // If a read of one more byte gives the reported size, no further read has to find the end.
    let mut bytes = vec![0; usize::try_from(size.min(max_size)).unwrap_or_default() + 1];
    let count = match file.read(&mut bytes) {
        Err(error) if error.kind() == io::ErrorKind::Interrupted => 0,
        count => count?,
    };
    bytes.truncate(count);
    if count == 0 || count as u64 != size {
        file.take(max_size.saturating_add(1) - count as u64).read_to_end(&mut bytes)?;
    }

    if bytes.len() as u64 > max_size {
        return Err(io::Error::new(
            io::ErrorKind::FileTooLarge,
            format!("the file is larger than {max_size} bytes"),
        ));
    }

    Ok(bytes)
}

/// When the file or directory at `path` was last modified; `None` if it is missing or unreadable.
pub fn modified_time(path: &Path) -> Option<SystemTime> {
    path.metadata().and_then(|metadata| metadata.modified()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn system_file_behind_a_link_has_only_the_size_that_it_reports() {
        use crate::fs::atomic::temp::TempFile;
        use crate::fs::copy::copy_hashed;
        use crate::fs::digest::sha256_file;
        use crate::fs::path::confined::ConfinedPath;

        let from = tempfile::tempdir().unwrap();
        let to = tempfile::tempdir().unwrap();
        let link = from.path().join("link");
        std::os::unix::fs::symlink("/proc/version", &link).unwrap();
        let copy = TempFile::create_beside(&ConfinedPath::new(to.path()).join("a")).unwrap();

        assert_eq!(copy_hashed(&link, copy.file()).unwrap(), (sha256_file(&link).unwrap(), 0));
        assert_eq!(read_capped(&link, 1).unwrap(), b"");
    }

    #[test]
    fn file_above_the_size_limit_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("file");
        std::fs::write(&path, "12345").unwrap();

        assert_eq!(read_capped(&path, 5).unwrap(), b"12345");
        let error = read_capped(&path, 4).unwrap_err();
        assert_eq!(error.source.to_string(), "the file is larger than 4 bytes");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_pipe_in_place_of_a_file_is_not_opened() {
        use rustix::fs::{CWD, FileType, Mode, mknodat};

        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("pipe");
        mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();

        let error = read_capped(&path, 4).unwrap_err();
        assert_eq!(error.source.to_string(), "it is a pipe or device, not a file");

        assert_eq!(read_capped(Path::new("/dev/null"), 4).unwrap(), b"");
        assert!(!is_system_path(Path::new("/dev/shm/.git")));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn reading_a_link_to_a_system_file_does_not_block() {
        let root = tempfile::tempdir().unwrap();
        let link = root.path().join("link");
        std::os::unix::fs::symlink("/proc/version", &link).unwrap();

        assert_eq!(read_capped(&link, 999).unwrap(), b"");
        assert_ne!(read_capped(Path::new("/proc/version"), 999).unwrap(), b"");
    }

    #[test]
    fn names_the_missing_file() {
        let root = tempfile::tempdir().unwrap();
        let error = read_capped(&root.path().join("none"), 1).unwrap_err();
        assert_eq!(error.path, root.path().join("none"));
        assert_eq!(error.source.kind(), io::ErrorKind::NotFound);
    }
}
