//! The SHA-256 of files.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use sha2::Digest;

use crate::fs::error::DiskError;
use crate::fs::path::resolved::real_path;
use crate::fs::read::open_file;
use crate::fs::read_buffer::ReadBuffer;
use crate::hash::{Sha256Digest, Sha256Hasher};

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
pub(super) fn hash_package(path: &Path, mut copy: impl Write) -> io::Result<(Sha256Digest, u64)> {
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

#[cfg(test)]
mod tests {
    use super::*;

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
}
