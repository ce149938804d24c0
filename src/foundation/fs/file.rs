//! Reading, hashing and copying one file, whose size is limited.

use std::fs::{File, Metadata};
use std::io::{self, BufRead, Read, Write};
use std::ops::{Deref, DerefMut, Range};
use std::path::Path;
use std::time::SystemTime;

use sha2::Digest;

use crate::fs::atomic::temp::TempFile;
use crate::fs::error::DiskError;
use crate::fs::path::resolved::real_path;
use crate::fs::system::{self, Access};
use crate::hash::{Sha256Digest, Sha256Hasher};
use crate::task::run_blocking;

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
fn checked_metadata(path: &Path) -> io::Result<Metadata> {
    let metadata = path.metadata()?;
    if metadata.is_file() || metadata.is_dir() || is_system_path(path) {
        return Ok(metadata);
    }
    Err(io::Error::new(io::ErrorKind::InvalidInput, "it is a pipe or device, not a file"))
}

/// Whether `path` is a pipe or a device, such as `<(COMMAND)`, whose content only one reader gets.
/// `/dev/null` has none to lose.
pub fn is_stream(path: &Path) -> bool {
    let is_special = path.metadata().is_ok_and(|found| !found.is_file() && !found.is_dir());
    is_special && !system::canonicalize(path).is_ok_and(|real| real == Path::new("/dev/null"))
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

/// The maximum size of a package. A sparse file takes no disk space, but reading it could take
/// days.
pub(super) const MAX_PACKAGE_SIZE: u64 = 8 << 30;

/// Opens a package for reading, if it is not too large.
fn open_package(path: &Path) -> io::Result<io::Take<File>> {
    let file = open_file(&real_path(path)?)?;
    let metadata = file.get_ref().metadata()?;
    if metadata.len() > MAX_PACKAGE_SIZE {
        let text = format!("it is larger than {} GiB", MAX_PACKAGE_SIZE >> 30);
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, text));
    }

    Ok(file)
}

/// The SHA-256 of the package at `path`.
///
/// Fails if the file is unreadable or larger than 8 GiB, since hashing a huge sparse file could
/// take days (promise 8).
pub fn sha256_file(path: &Path) -> Result<Sha256Digest, DiskError> {
    let (digest, _) = hash_package(path, io::sink()).map_err(DiskError::wrap("read", path))?;
    Ok(digest)
}

/// The SHA-256 and size of the package at `path`, whose bytes are also written to `copy`.
fn hash_package(path: &Path, mut copy: impl Write) -> io::Result<(Sha256Digest, u64)> {
    let mut hasher = Sha256Hasher::new();
    let size =
        ReadBuffer::new(ReadBuffer::DEFAULT_SIZE).for_each_chunk(open_package(path)?, |chunk| {
            hasher.update(chunk);
            copy.write_all(chunk)
        })?;

    Ok((Sha256Digest(hasher.finalize().into()), size))
}

/// The SHA-256 of a path's text, for file names derived from the path.
pub fn sha256_path_text(path: &Path) -> Sha256Digest {
    Sha256Digest(Sha256Hasher::digest(path.as_os_str().as_encoded_bytes()).into())
}

/// Copies the file `from` to the open file `to`. Returns the digest and the size.
fn copy_hashed(from: &Path, to: &File) -> Result<(Sha256Digest, u64), DiskError> {
    hash_package(from, to).map_err(DiskError::wrap("copy", from))
}

/// Copies the file `from` into `to` on the blocking pool. Returns its SHA-256 and its size in
/// bytes.
///
/// Fails if `from` is unreadable or larger than 8 GiB, or `to` cannot be written.
pub async fn copy_hashed_to(from: &Path, to: &TempFile) -> Result<(Sha256Digest, u64), DiskError> {
    let target = to.file().try_clone().map_err(DiskError::wrap("write", to.path()))?;
    let from = from.to_owned();
    run_blocking(move || copy_hashed(&from, &target)).await
}

/// Creates the file `to` with the content and mode of `from`.
pub(super) fn copy_file(from: &Path, to: &Path) -> Result<(), DiskError> {
    let copy = || {
        let mut source = open_file(from)?;
        let mut target = system::create_like(&source.get_ref().metadata()?, to)?;
        io::copy(&mut source, &mut target).map(drop)
    };
    copy().map_err(DiskError::wrap("copy to", to))
}

/// Fills the new file `to` with the content of `from`. Shares blocks if the file system supports
/// it.
///
/// Fails if `from` is unreadable or not a regular file, or `to` cannot be written.
pub fn copy_into(from: &Path, to: &TempFile) -> Result<(), DiskError> {
    let mut source = open_file(from).map_err(DiskError::wrap("read", from))?;
    if system::share_blocks(source.get_ref(), to.file()) {
        return Ok(());
    }

    let copied = io::copy(&mut source, &mut to.file());
    copied.map_err(DiskError::wrap("copy to", to.path()))?;
    Ok(())
}

/// The alignment of buffers: a multiple of the cache line size, which is 64 bytes.
const PAGE_SIZE: usize = 4096;

/// A buffer that starts at a page boundary.
///
/// The kernel copies data three times as fast to memory that starts at a cache line. Large blocks
/// from the allocator do not, because they start with 16 bytes of its own. Hashing with processor
/// instructions is not much faster than the slow copy, so this saves a third of the time.
#[derive(Debug)]
pub struct ReadBuffer {
    bytes: Vec<u8>,
    range: Range<usize>,
}

impl ReadBuffer {
    /// The buffer size for hashing files: large enough to make system calls cheap, small enough to
    /// fit the processor's cache.
    pub const DEFAULT_SIZE: usize = 64 << 10;

    /// Allocates `size` zeroed bytes, aligned to a memory page if possible.
    pub fn new(size: usize) -> Self {
        let bytes = vec![0; size + PAGE_SIZE];
        // If the address cannot be determined, the buffer is not aligned, which is only slower.
        let start = bytes.as_ptr().align_offset(PAGE_SIZE).min(PAGE_SIZE);
        Self { bytes, range: start..start + size }
    }

    /// Reads `reader` to its end and passes each chunk to `consume`. Returns the number of bytes.
    pub(crate) fn for_each_chunk(
        &mut self,
        mut reader: impl Read,
        mut consume: impl FnMut(&[u8]) -> io::Result<()>,
    ) -> io::Result<u64> {
        let mut size = 0;
        loop {
            match reader.read(self) {
                Ok(0) => return Ok(size),
                Ok(count) => {
                    consume(&self[..count])?;
                    size += count as u64;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Adds the rest of `reader` to `hasher`.
    ///
    /// Fails if `reader` does. An interrupted read is retried.
    pub fn hash(&mut self, reader: impl Read, hasher: &mut impl Digest) -> io::Result<()> {
        let update = |chunk: &[u8]| {
            hasher.update(chunk);
            Ok(())
        };
        self.for_each_chunk(reader, update).map(drop)
    }
}

impl Deref for ReadBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[self.range.clone()]
    }
}

impl DerefMut for ReadBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[self.range.clone()]
    }
}

/// Like `BufReader`, but with a [`ReadBuffer`].
#[derive(Debug)]
pub(crate) struct AlignedReader<R> {
    inner: R,
    buffer: ReadBuffer,
    unread: Range<usize>,
}

impl<R: Read> AlignedReader<R> {
    /// Reads `inner` in chunks of `size` bytes.
    pub(crate) fn new(inner: R, size: usize) -> Self {
        Self { inner, buffer: ReadBuffer::new(size), unread: 0..0 }
    }
}

impl<R: Read> Read for AlignedReader<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(target)?;
        self.consume(count);
        Ok(count)
    }
}

impl<R: Read> BufRead for AlignedReader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.unread.is_empty() {
            self.unread = 0..self.inner.read(&mut self.buffer)?;
        }
        Ok(&self.buffer[self.unread.clone()])
    }

    fn consume(&mut self, count: usize) {
        self.unread.start = self.unread.end.min(self.unread.start + count);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fs::path::confined::ConfinedPath;

    #[cfg(target_os = "linux")]
    #[test]
    fn system_file_behind_a_link_has_only_the_size_that_it_reports() {
        use crate::fs::atomic::temp::TempFile;
        use crate::fs::file::copy_hashed;
        use crate::fs::file::sha256_file;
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

    #[test]
    fn sha256_file_hashes_all_bytes_and_refuses_oversized_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        let bytes = vec![7; ReadBuffer::DEFAULT_SIZE + 1];
        std::fs::write(&path, &bytes).unwrap();

        let expected = Sha256Digest(Sha256Hasher::digest(&bytes).into());
        assert_eq!(sha256_file(&path).unwrap(), expected);
        assert!(sha256_file(&dir.path().join("absent")).is_err());

        let sparse = File::create(dir.path().join("sparse")).unwrap();
        sparse.set_len(MAX_PACKAGE_SIZE + 1).unwrap();
        let error = sha256_file(&dir.path().join("sparse")).unwrap_err();
        assert_eq!(error.source.to_string(), "it is larger than 8 GiB");
    }

    #[test]
    fn copied_bytes_have_the_digest_of_the_file() {
        let root = tempfile::tempdir().unwrap();
        let from = ConfinedPath::new(root.path()).join("from");
        std::fs::write(from.unchecked(), vec![7; ReadBuffer::DEFAULT_SIZE + 1]).unwrap();
        let temp = TempFile::create_beside(&ConfinedPath::new(root.path()).join("to")).unwrap();

        let (digest, size) = copy_hashed(from.unchecked(), temp.file()).unwrap();

        assert_eq!(size, ReadBuffer::DEFAULT_SIZE as u64 + 1);
        assert_eq!(digest, crate::fs::file::sha256_file(from.unchecked()).unwrap());
        assert_eq!(digest, crate::fs::file::sha256_file(temp.path()).unwrap());
    }

    #[test]
    fn names_the_missing_source() {
        let root = tempfile::tempdir().unwrap();
        let temp = TempFile::create_beside(&ConfinedPath::new(root.path()).join("to")).unwrap();

        let error = copy_hashed(&root.path().join("none"), temp.file()).unwrap_err();
        assert_eq!(error.path, root.path().join("none"));
    }

    #[test]
    fn temp_file_gets_the_content() {
        let root = tempfile::tempdir().unwrap();
        let from = ConfinedPath::new(root.path()).join("from");
        std::fs::write(from.unchecked(), "bytes").unwrap();
        let temp = TempFile::create_beside(&ConfinedPath::new(root.path()).join("to")).unwrap();

        copy_into(from.unchecked(), &temp).unwrap();
        assert_eq!(std::fs::read(temp.path()).unwrap(), b"bytes");
    }

    #[test]
    fn buffers_begin_at_a_page() {
        for size in [1, 4096, ReadBuffer::DEFAULT_SIZE, 1 << 20] {
            let mut buffer = ReadBuffer::new(size);
            assert_eq!(buffer.len(), size);
            assert_eq!(buffer.as_ptr().align_offset(PAGE_SIZE), 0);
            buffer.fill(1);
        }
    }

    #[test]
    fn everything_is_read_in_order() {
        let bytes: Vec<u8> = (0..=250).cycle().take(10_000).collect();
        for size in [1, 7, 4096, 20_000] {
            let mut read = Vec::new();
            let mut reader = AlignedReader::new(&bytes[..], size);
            assert_eq!(reader.fill_buf().unwrap().len(), size.min(bytes.len()));
            reader.read_to_end(&mut read).unwrap();
            assert_eq!(read, bytes, "{size}");
        }
    }
}
