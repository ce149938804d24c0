//! Copying the bytes of a file, and all files in a directory.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use crate::disk::digest::open_package;
use crate::disk::rooted_path::LinkOnTheWay;
use crate::disk::stamp::not_regular;
use crate::disk::{DiskError, ReadBuffer, open_file, system};
use crate::hash::Sha256Digest;

/// Copies the file `from` to the open file `to`. Returns the digest and the size.
pub fn copy_hashed(from: &Path, mut to: &File) -> Result<(Sha256Digest, u64), DiskError> {
    let mut copy = || -> io::Result<(Sha256Digest, u64)> {
        let mut source = open_package(from)?;
        let mut hasher = Sha256::new();
        let mut buffer = ReadBuffer::new(ReadBuffer::USUAL);
        let mut size = 0;
        loop {
            let count = source.read(&mut buffer)?;
            if count == 0 {
                return Ok((Sha256Digest(hasher.finalize().into()), size));
            }
            hasher.update(&buffer[..count]);
            to.write_all(&buffer[..count])?;
            size += count as u64;
        }
    };
    copy().map_err(DiskError::on("copy", from))
}

/// Creates the file `to` with the content and mode of `from`.
pub(super) fn copy_file(from: &Path, to: &Path) -> Result<(), DiskError> {
    let copy = || {
        let mut source = open_file(from)?;
        let mut target = system::create_like(&source.get_ref().metadata()?, to)?;
        io::copy(&mut source, &mut target).map(drop)
    };
    copy().map_err(DiskError::on("copy to", to))
}

/// Copies all files below `from` to the empty directory `to`. A link to a file becomes a file with
/// the same content. It must not lead out of `from`, because it could lead to a secret (promise 5).
pub fn copy_tree(from: &Path, to: &Path) -> Result<(), DiskError> {
    let top = fs::canonicalize(from).map_err(DiskError::on("access", from))?;
    copy_below(&top, &top, to)
}

fn copy_below(top: &Path, from: &Path, to: &Path) -> Result<(), DiskError> {
    let unreadable = || DiskError::on("read the directory", from);
    for entry in fs::read_dir(from).map_err(unreadable())? {
        let entry = entry.map_err(unreadable())?;
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        let real = resolve_inside(top, &source).map_err(DiskError::on("copy", &source))?;
        if real.is_file() {
            copy_file(&real, &target)?;
        } else if entry.file_type().map_err(unreadable())?.is_dir() {
            fs::create_dir(&target).map_err(DiskError::on("create the directory", &target))?;
            copy_below(top, &source, &target)?;
        } else {
            return Err(DiskError::on("copy", &source)(not_regular()));
        }
    }
    Ok(())
}

fn resolve_inside(top: &Path, path: &Path) -> io::Result<PathBuf> {
    let real = fs::canonicalize(path)?;
    if real.starts_with(top) { Ok(real) } else { Err(io::Error::other(LinkOnTheWay)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{RootedPath, TempFile};

    #[test]
    fn copied_bytes_have_the_digest_of_the_file() {
        let root = tempfile::tempdir().unwrap();
        let from = RootedPath::new(root.path()).join("from");
        std::fs::write(&from, vec![7; ReadBuffer::USUAL + 1]).unwrap();
        let temp = TempFile::create_beside(&RootedPath::new(root.path()).join("to")).unwrap();
        let (digest, size) = copy_hashed(&from, temp.file()).unwrap();
        assert_eq!(size, ReadBuffer::USUAL as u64 + 1);
        assert_eq!(digest, crate::disk::sha256(&from).unwrap());
        assert_eq!(digest, crate::disk::sha256(temp.path()).unwrap());
    }

    #[cfg(unix)]
    #[test]
    fn trees_are_copied_with_what_links_to_files_mean() {
        use std::os::unix::fs::symlink;

        let root = tempfile::tempdir().unwrap();
        let (from, to) =
            (RootedPath::new(root.path()).join("from"), RootedPath::new(root.path()).join("to"));
        std::fs::create_dir_all(from.join("d")).unwrap();
        std::fs::write(from.join("d/file"), "bytes").unwrap();
        symlink("d/file", from.join("link")).unwrap();
        std::fs::create_dir(&to).unwrap();
        copy_tree(&from, &to).unwrap();
        assert_eq!(std::fs::read(to.join("d/file")).unwrap(), b"bytes");
        assert!(!to.join("link").is_symlink() && to.join("link").is_file());
        for target in ["d", "../to/d/file"] {
            std::fs::remove_file(from.join("link")).unwrap();
            symlink(target, from.join("link")).unwrap();
            let again = tempfile::tempdir().unwrap();
            assert!(copy_tree(&from, again.path()).is_err(), "{target}");
        }
    }

    #[test]
    fn names_the_missing_source() {
        let root = tempfile::tempdir().unwrap();
        let temp = TempFile::create_beside(&RootedPath::new(root.path()).join("to")).unwrap();
        let error = copy_hashed(&root.path().join("none"), temp.file()).unwrap_err();
        assert_eq!(error.path, root.path().join("none"));
    }

    #[cfg(unix)]
    #[test]
    fn copies_are_files_of_their_own_with_the_same_modes() {
        use std::os::unix::fs::{MetadataExt, PermissionsExt};

        let root = tempfile::tempdir().unwrap();
        let (from, to) =
            (RootedPath::new(root.path()).join("from"), RootedPath::new(root.path()).join("to"));
        fs::create_dir_all(from.join("d")).unwrap();
        fs::write(from.join("d/file"), "bytes").unwrap();
        fs::set_permissions(from.join("d/file"), fs::Permissions::from_mode(0o755)).unwrap();
        fs::create_dir(&to).unwrap();
        copy_tree(&from, &to).unwrap();
        let copy = to.join("d/file").metadata().unwrap();
        assert_eq!(fs::read(to.join("d/file")).unwrap(), b"bytes");
        assert_eq!((copy.nlink(), copy.mode() & 0o777), (1, 0o755));
    }
}
