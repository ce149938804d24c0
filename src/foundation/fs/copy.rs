//! Copying the bytes of a file.

use std::fs::File;
use std::io;
use std::path::Path;

use crate::fs::atomic::temp::TempFile;
use crate::fs::digest::hash_package;
use crate::fs::error::DiskError;
use crate::fs::read::open_file;
use crate::fs::system;
use crate::hash::Sha256Digest;
use crate::task::run_blocking;

/// Copies the file `from` to the open file `to`. Returns the digest and the size.
pub(crate) fn copy_hashed(from: &Path, to: &File) -> Result<(Sha256Digest, u64), DiskError> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fs::path::confined::ConfinedPath;
    use crate::fs::read_buffer::ReadBuffer;

    #[test]
    fn copied_bytes_have_the_digest_of_the_file() {
        let root = tempfile::tempdir().unwrap();
        let from = ConfinedPath::new(root.path()).join("from");
        std::fs::write(from.unchecked(), vec![7; ReadBuffer::DEFAULT_SIZE + 1]).unwrap();
        let temp = TempFile::create_beside(&ConfinedPath::new(root.path()).join("to")).unwrap();

        let (digest, size) = copy_hashed(from.unchecked(), temp.file()).unwrap();

        assert_eq!(size, ReadBuffer::DEFAULT_SIZE as u64 + 1);
        assert_eq!(digest, crate::fs::digest::sha256_file(from.unchecked()).unwrap());
        assert_eq!(digest, crate::fs::digest::sha256_file(temp.path()).unwrap());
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
}
