//! The `h1:` hash of a package (facts/providers 4.3 to 4.7), for archives and for directories.
//!
//! The two differ if an archive has directory entries, `./`, double slashes or duplicate names
//! (facts/providers 4.6). Lock files hold the directory's hash, mirror indexes the archive's.
//!
//! Threats and mitigations (for archives see `zip_reader`):
//! - a file name with a line feed, which would forge lines of the hashed text: refused;
//! - a link to a directory outside, a broken link, or an endless pipe or device: refused. A link to
//!   a file counts with that file's content, wherever it is: `terraform` and `tofu` do the same,
//!   and the content is what gets hashed;
//! - a directory that takes hours to hash, such as one with a sparse file of 10 TB: the limits for
//!   archives apply.

use std::collections::HashMap;
use std::fmt::{Display, Write as _};
use std::path::{Path, PathBuf};
use std::{fs, io};

use sha2::Digest as _;

use crate::archive::ArchiveError;
use crate::archive::zip_reader::{MAX_ENTRIES, MAX_UNPACKED_SIZE, ZipEntry, ZipReader};
use crate::diagnostic::{Classification, Classify, ErrorKind, UserDisplay};
use crate::fs::{DiskError, ReadBuffer, SafePath, WalkLimits, open_file, real_path, walk};
use crate::hash::{PackageHash, Sha256Digest, Sha256Hasher};

/// Why a directory has no `h1:` hash.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryHashError {
    /// A file or directory cannot be read, or a symlink is broken.
    #[error("cannot read `{}`", path.user_display())]
    Read { path: PathBuf, source: io::Error },
    /// A link to a directory, a pipe or a device.
    #[error("`{}` is not a regular file", path.user_display())]
    NotRegularFile { path: PathBuf },
    #[error(
        "`{}` exceeds {MAX_ENTRIES} files, {} GiB or {} levels of directories",
        path.user_display(),
        MAX_UNPACKED_SIZE >> 30,
        SafePath::MAX_DEPTH
    )]
    TooLarge { path: PathBuf },
    /// A name that the hashed text cannot represent.
    #[error("the name {:?} cannot be hashed", path.display().to_string())]
    InvalidName { path: PathBuf },
}

impl Classify for DirectoryHashError {
    fn classify(&self) -> Classification {
        match self {
            Self::Read { .. } => ErrorKind::Local.into(),
            Self::NotRegularFile { .. } | Self::TooLarge { .. } | Self::InvalidName { .. } => {
                ErrorKind::Verification.into()
            }
        }
    }
}

/// Computes the `h1:` hash of a provider's archive (facts/providers 4.5).
///
/// Every entry of the central directory counts under its raw name. A duplicate name is listed
/// twice, both times with the content of the last entry.
///
/// Fails if the file cannot be read, is an invalid or ambiguous zip archive, exceeds a limit, or
/// has an entry that cannot be extracted.
pub fn hash_zip(path: &Path) -> Result<PackageHash, ArchiveError> {
    let archive = ZipReader::open_provider(path)?;
    let digests = archive.extract(&|_| None)?;
    Ok(hash_entries(archive.entries(), &digests))
}

/// Computes the `h1:` hash of a directory (facts/providers 4.4).
///
/// Fails if the tree cannot be read or is too large, or has a special file or a name that cannot be
/// hashed.
pub fn hash_directory(path: &Path) -> Result<PackageHash, DirectoryHashError> {
    let read_error = |source| DirectoryHashError::Read { path: path.to_owned(), source };
    let root = real_path(path).map_err(read_error)?;

    let mut buffer = ReadBuffer::new(ReadBuffer::DEFAULT_SIZE);
    let mut lines = Vec::new();
    for file in list_files(&root)? {
        let name = relative_name(&root, &file)
            .ok_or_else(|| DirectoryHashError::InvalidName { path: file.clone() })?;
        lines.push((name, digest_file(&file, &mut buffer)?));
    }

    Ok(hash_lines(lines))
}

/// The hash of an archive from the digests of its entries, given in entry order.
pub(crate) fn hash_entries(entries: &[ZipEntry], digests: &[Sha256Digest]) -> PackageHash {
    let names = entries.iter().map(|entry| entry.name.as_slice());
    let last: HashMap<&[u8], Sha256Digest> = names.clone().zip(digests.iter().copied()).collect();
    hash_lines(names.filter_map(|name| Some((name, *last.get(name)?))).collect())
}

/// The hash over one line per file, sorted by the bytes of the name (facts/providers 4.3). A line
/// is the content's digest or description, two spaces, and the name. Names must not contain line
/// feeds.
pub(crate) fn hash_lines<N: AsRef<[u8]>, C: Display>(lines: Vec<(N, C)>) -> PackageHash {
    PackageHash::h1(digest_lines(lines))
}

/// The digest that [`hash_lines`] encodes.
pub(crate) fn digest_lines<N: AsRef<[u8]>, C: Display>(mut lines: Vec<(N, C)>) -> Sha256Digest {
    lines.sort_by(|(one, _), (other, _)| one.as_ref().cmp(other.as_ref()));

    let mut hash = Sha256Hasher::new();
    let mut column = String::with_capacity(72);
    for (name, content) in &lines {
        column.clear();
        _ = write!(column, "{content}  ");
        hash.update(column.as_bytes());
        hash.update(name.as_ref());
        hash.update(b"\n");
    }

    Sha256Digest(hash.finalize().into())
}

/// All files below a directory, including hidden ones. Links are listed, not followed. The limits
/// are checked before any content is read.
fn list_files(root: &Path) -> Result<Vec<PathBuf>, DirectoryHashError> {
    let too_large = || DirectoryHashError::TooLarge { path: root.to_owned() };
    let entries = usize::try_from(MAX_ENTRIES).unwrap_or(usize::MAX);

    let mut files = Vec::new();
    let mut bytes = 0_u64;
    for entry in walk(root, WalkLimits { depth: SafePath::MAX_DEPTH, entries }) {
        let entry = match entry {
            Ok(entry) if entry.file_type().is_dir() => continue,
            Ok(entry) => entry,
            Err(error) if error.is_over_limit() => return Err(too_large()),
            Err(DiskError { path, source, .. }) => {
                return Err(DirectoryHashError::Read { path, source });
            }
        };

        if entry.file_type().is_symlink() {
            let path = entry.path().parent().unwrap_or(root).to_owned();
            real_path(entry.path()).map_err(|source| DirectoryHashError::Read { path, source })?;
        }

        // Follows links, because the content of their targets is read, too.
        bytes =
            bytes.saturating_add(fs::metadata(entry.path()).map_or(0, |metadata| metadata.len()));
        if bytes > MAX_UNPACKED_SIZE {
            return Err(too_large());
        }

        files.push(entry.into_path());
    }

    Ok(files)
}

fn digest_file(path: &Path, buffer: &mut ReadBuffer) -> Result<Sha256Digest, DirectoryHashError> {
    let mut hash = Sha256Hasher::new();
    read_file(path, buffer, |bytes| hash.update(bytes))?;
    Ok(Sha256Digest(hash.finalize().into()))
}

/// Passes the content of the regular file at `path` to `consume`, piece by piece.
pub(crate) fn read_file(
    path: &Path,
    buffer: &mut ReadBuffer,
    mut consume: impl FnMut(&[u8]),
) -> Result<(), DirectoryHashError> {
    let read_error = |source| DirectoryHashError::Read { path: path.to_owned(), source };
    // Checked before opening, because opening a pipe waits for a writer.
    if !fs::metadata(path).map_err(read_error)?.is_file() {
        return Err(DirectoryHashError::NotRegularFile { path: path.to_owned() });
    }

    let consume = |chunk: &[u8]| {
        consume(chunk);
        Ok(())
    };
    let file = open_file(path).map_err(read_error)?;
    buffer.for_each_chunk(file, consume).map(drop).map_err(read_error)
}

/// The name of a file relative to a directory, with `/` as separator: any bytes on Unix, UTF-8
/// elsewhere.
pub(crate) fn relative_name(root: &Path, file: &Path) -> Option<Vec<u8>> {
    let mut name = Vec::new();
    for component in file.strip_prefix(root).ok()?.components() {
        if !name.is_empty() {
            name.push(b'/');
        }
        name.extend_from_slice(crate::fs::name_to_bytes(component.as_os_str())?);
    }

    (!name.contains(&b'\n')).then_some(name)
}
