//! The digest of a whole file tree, including hidden files.
//!
//! Two trees have the same digest if their names, kinds, contents, link targets and executable bits
//! are equal. Times and other permissions do not count, because volumes and CI caches change them.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::Digest;
use walkdir::DirEntry;

use crate::fs::error::{DiskError, unsupported_file_type_error};
use crate::fs::file::{MAX_PACKAGE_SIZE, ReadBuffer, open_file};
use crate::fs::system;
use crate::fs::system::permissions::create_new_file;
use crate::fs::tree::walk::{WalkLimits, metadata, walk};
use crate::hash::{Sha256Digest, Sha256Hasher};

/// The digest and size of a directory tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeDigest {
    /// Identifies the tree.
    pub digest: Sha256Digest,
    /// The total size of all files in bytes.
    pub bytes: u64,
}

/// Hashes the tree below `dir`.
///
/// Fails if an entry is unreadable, a pipe or a device, or the tree exceeds 8 GiB or 256 levels.
pub fn hash_tree(dir: &Path) -> Result<TreeDigest, DiskError> {
    let mut hasher = TreeHasher::new();
    for entry in walk(dir, TreeHasher::LIMITS) {
        hasher.add(&entry?, None)?;
    }
    Ok(hasher.finish())
}

/// Computes a [`TreeDigest`] from the entries of a [`walk()`], in their order.
pub(crate) struct TreeHasher {
    /// The number of directories whose end has not been hashed yet, including the root.
    open_dirs: usize,
    hasher: Sha256Hasher,
    bytes: u64,
    buffer: ReadBuffer,
}

impl TreeHasher {
    pub(crate) const LIMITS: WalkLimits = WalkLimits { depth: 256, entries: usize::MAX };

    pub(crate) fn new() -> Self {
        let buffer = ReadBuffer::new(ReadBuffer::DEFAULT_SIZE);
        Self { open_dirs: 1, hasher: Sha256Hasher::new(), bytes: 0, buffer }
    }

    /// Hashes the next entry. A regular file is also written to `copy`, so that it is read only
    /// once.
    pub(crate) fn add(&mut self, entry: &DirEntry, copy: Option<&Path>) -> Result<(), DiskError> {
        self.close_dirs(entry.depth());
        self.add_text(entry.file_name().as_encoded_bytes());

        let path = entry.path();
        let kind = entry.file_type();
        if kind.is_symlink() {
            let target = fs::read_link(path).map_err(DiskError::wrap("read the link", path))?;
            self.hasher.update(b"l");
            self.add_text(target.as_os_str().as_encoded_bytes());
        } else if kind.is_dir() {
            self.hasher.update(b"d");
            self.open_dirs += 1;
        } else if kind.is_file() {
            self.add_file(entry, copy)?;
        } else {
            return Err(DiskError::wrap("read", path)(unsupported_file_type_error()));
        }

        Ok(())
    }

    pub(crate) fn finish(mut self) -> TreeDigest {
        self.close_dirs(0);
        TreeDigest { digest: Sha256Digest(self.hasher.finalize().into()), bytes: self.bytes }
    }

    fn close_dirs(&mut self, remaining: usize) {
        while self.open_dirs > remaining {
            // Names are never empty, so this marks the end of a directory.
            self.add_text(b"");
            self.open_dirs -= 1;
        }
    }

    fn add_text(&mut self, text: &[u8]) {
        self.hasher.update((text.len() as u64).to_be_bytes());
        self.hasher.update(text);
    }

    fn add_file(&mut self, entry: &DirEntry, copy: Option<&Path>) -> Result<(), DiskError> {
        let path = entry.path();
        let metadata = metadata(entry)?;
        if self.bytes.saturating_add(metadata.len()) > MAX_PACKAGE_SIZE {
            let text = format!("the files exceed {} GiB in total", MAX_PACKAGE_SIZE >> 30);
            return Err(DiskError::wrap("read", path)(io::Error::other(text)));
        }

        let source = open_file(path).map_err(DiskError::wrap("open", path))?;
        let is_executable = system::identity(&metadata).mode & 0o100 != 0;
        let create = |to| create_new_file(to, is_executable).map_err(DiskError::wrap("create", to));
        let mut copy = copy.map(create).transpose()?;

        let mut content = Sha256Hasher::new();
        let mut action = "read";
        let read = self.buffer.for_each_chunk(source, |chunk| {
            content.update(chunk);
            let written = copy.as_mut().map_or(Ok(()), |copy| copy.write_all(chunk));
            written.inspect_err(|_| action = "write a copy of")
        });
        self.bytes += read.map_err(DiskError::wrap(action, path))?;

        self.hasher.update(if is_executable { b"x" } else { b"f" });
        self.hasher.update(content.finalize());
        Ok(())
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::fs::path::confined::ConfinedPath;
    use std::os::unix::fs::{PermissionsExt, symlink};

    fn create_tree(root: &Path) {
        fs::create_dir_all(root.join(".git/empty")).unwrap();
        fs::write(root.join(".git/HEAD"), "ref").unwrap();
        fs::write(root.join("x.sh"), "x").unwrap();
        fs::set_permissions(root.join("x.sh"), fs::Permissions::from_mode(0o755)).unwrap();
        symlink("/nowhere", root.join("link")).unwrap();
    }

    #[test]
    fn a_copy_has_everything_and_the_same_digest() {
        let root = tempfile::tempdir().unwrap();
        let from = root.path().join("from");
        let to = root.path().join("to");
        create_tree(&from);
        fs::create_dir(&to).unwrap();

        let content =
            crate::fs::tree::copy::copy_tree_hashed(&from, &ConfinedPath::new(&to)).unwrap();

        assert_eq!(content.bytes, 4);
        assert_eq!(hash_tree(&from).unwrap(), content);
        assert_eq!(hash_tree(&to).unwrap(), content);
        assert_eq!(fs::read(to.join(".git/HEAD")).unwrap(), b"ref");
        assert_eq!(fs::read_link(to.join("link")).unwrap(), Path::new("/nowhere"));
    }

    #[test]
    fn digests_in_existing_caches_stay_valid() {
        let root = tempfile::tempdir().unwrap();
        create_tree(root.path());
        assert_eq!(
            hash_tree(root.path()).unwrap().digest.to_string(),
            "60ae8cb050f07b8c5c1b31ce07b2025d469dfe38a1136d41171dc0a6d762d072"
        );
    }

    #[test]
    fn every_kind_of_change_changes_the_digest() {
        type Change = fn(&Path);
        let changes: [(&str, Change); 7] = [
            ("content", |root| {
                fs::write(root.join("x.sh"), "y").unwrap();
            }),
            ("name", |root| {
                fs::rename(root.join("x.sh"), root.join("y.sh")).unwrap();
            }),
            ("mode", |root| {
                let mode = fs::Permissions::from_mode(0o644);
                fs::set_permissions(root.join("x.sh"), mode).unwrap();
            }),
            ("one more", |root| {
                fs::write(root.join(".git/index"), "").unwrap();
            }),
            ("one less", |root| {
                fs::remove_dir(root.join(".git/empty")).unwrap();
            }),
            ("kind", |root| {
                fs::remove_file(root.join("x.sh")).unwrap();
                symlink("x", root.join("x.sh")).unwrap();
            }),
            ("target", |root| {
                fs::remove_file(root.join("link")).unwrap();
                symlink("/elsewhere", root.join("link")).unwrap();
            }),
        ];

        for (what, change) in changes {
            let root = tempfile::tempdir().unwrap();
            create_tree(root.path());
            let before = hash_tree(root.path()).unwrap();

            change(root.path());
            assert_ne!(hash_tree(root.path()).unwrap().digest, before.digest, "{what}");
        }
    }

    #[test]
    fn a_name_moved_out_of_its_directory_changes_the_digest() {
        let digest = |paths: [&str; 2]| {
            let root = tempfile::tempdir().unwrap();
            for path in paths {
                let path = root.path().join(path);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, "").unwrap();
            }
            hash_tree(root.path()).unwrap().digest
        };

        assert_ne!(digest(["a/b", "a/c"]), digest(["a/b", "c"]));
    }
}
