//! The `h1:` hash of a module package, which identifies an installed copy.
//!
//! The hash is computed as for provider packages (facts/providers 4.3), but twice: over all files
//! except git's own, and over those that are not hidden, neither themselves nor by a parent
//! directory (a leading dot). `terraform` and `tofu` leave hidden files out when they copy a
//! package for a second use (facts/modules 3.3), so some installed copies match only the second
//! hash.
//!
//! Git converts the line endings of text files, as its settings and attributes say. So the hash of
//! a repository or a local directory reads each CRLF in a text file as LF, see [`ModuleHashes`].
//!
//! Threats and mitigations:
//! - *a file name with a line feed*, which would forge lines of the hashed text: refused;
//! - *a link instead of a file with the same content*, to be redirected later: a link counts as a
//!   link, with the text of its target, in a line that no file can have;
//! - *a link to a huge or secret file, or to a parent directory*: links are not followed, except
//!   for the package itself, which `terraform` and `tofu` link if the source is a local directory
//!   (facts/modules 4.4);
//! - *an endless pipe or device*: refused.
//!
//! `files` limits the size of the package.

use std::path::Path;
use std::{fmt, fs, io};

use sha2::{Digest as _, Sha256};

use crate::diagnostic::{Classification, Classify};
use crate::fs::{ReadBuffer, real_path};
use crate::hash::{ModuleHash, PackageIdentity, Sha256Digest};

use crate::archive::h1::{
    DirectoryHashError, component_bytes, digest_lines, hash_lines, read_file, relative_name,
};
use crate::archive::module::files::{ModuleFile, ModuleFiles, ModuleFilesError};
use crate::archive::module::limits::ModuleLimits;
use crate::archive::module::line_endings::TextHasher;

/// Why a module package cannot be hashed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ModuleHashError {
    /// The files exceed the limits or cannot be listed.
    #[error(transparent)]
    Listing(#[from] ModuleFilesError),
    /// A file is unreadable, is not a regular file, or has a name that cannot be hashed.
    #[error(transparent)]
    File(#[from] DirectoryHashError),
}

impl Classify for ModuleHashError {
    fn classify(&self) -> Classification {
        match self {
            Self::Listing(error) => error.classify(),
            Self::File(error) => error.classify(),
        }
    }
}

/// The hashes of a package's files: as they are, and with CRLF read as LF in text files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ModuleHashes {
    exact: ModuleHash,
    with_lf: ModuleHash,
}

impl ModuleHashes {
    /// The hash to compare with a lock entry: the exact one for an archive, and the one with LF for
    /// a commit or a local directory.
    pub(crate) fn for_package(&self, identity: &PackageIdentity) -> &ModuleHash {
        match identity {
            PackageIdentity::Archive(_) => &self.exact,
            PackageIdentity::Commit(_) | PackageIdentity::Directory => &self.with_lf,
        }
    }
}

/// A file or link of a package.
struct HashLine {
    name: Vec<u8>,
    is_hidden: bool,
    exact: LineContent,
    with_lf: LineContent,
}

/// The content column of a line.
#[derive(Clone, Copy)]
enum LineContent {
    File(Sha256Digest),
    /// The digest of the link's target path.
    Link(Sha256Digest),
}

impl fmt::Display for LineContent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(digest) => digest.fmt(f),
            // No line of a file starts with this word.
            Self::Link(digest) => write!(f, "link {digest}"),
        }
    }
}

/// Computes the hashes of the module package in the directory `path`, which may be a link. Blocks,
/// and reads all files.
pub(crate) fn hash_module(path: &Path) -> Result<ModuleHashes, ModuleHashError> {
    let lines = read_lines(path)?;
    let hash = |content: fn(&HashLine) -> LineContent| {
        let h1 = |with_hidden: bool| {
            let included = lines.iter().filter(|line| with_hidden || !line.is_hidden);
            hash_lines(included.map(|line| (line.name.clone(), content(line))).collect())
        };
        ModuleHash { visible: h1(false), all: h1(true) }
    };
    Ok(ModuleHashes { exact: hash(|line| line.exact), with_lf: hash(|line| line.with_lf) })
}

/// The digest in the `h1:` hash of all files. It identifies a package that has neither an archive
/// nor a commit. Blocks, and reads all files.
pub(crate) fn digest_module(path: &Path) -> Result<Sha256Digest, ModuleHashError> {
    Ok(digest_lines(read_lines(path)?.into_iter().map(|line| (line.name, line.exact)).collect()))
}

fn read_lines(path: &Path) -> Result<Vec<HashLine>, ModuleHashError> {
    let root = real_path(path).map_err(read_error(path))?;
    let mut buffer = ReadBuffer::new(ReadBuffer::DEFAULT_SIZE);
    let mut lines = Vec::new();
    for ModuleFile { path, kind, is_hidden } in list_files(&root)? {
        let name = relative_name(&root, &path)
            .ok_or_else(|| DirectoryHashError::InvalidName { path: path.clone() })?;
        let [exact, with_lf] = if kind.is_symlink() {
            [LineContent::Link(digest_symlink(&path)?); 2]
        } else {
            let mut hasher = TextHasher::default();
            read_file(&path, &mut buffer, |bytes| hasher.update(bytes))?;
            hasher.finish().map(LineContent::File)
        };
        lines.push(HashLine { name, is_hidden, exact, with_lf });
    }
    Ok(lines)
}

/// Whether any visible file is a link. Packed as a regular file, it would change the hash of the
/// package. Blocks.
pub(crate) fn has_symlinks(path: &Path) -> Result<bool, ModuleHashError> {
    let files = list_files(path)?;
    Ok(files.iter().any(|it| !it.is_hidden && it.kind.is_symlink()))
}

fn list_files(root: &Path) -> Result<Vec<ModuleFile>, ModuleFilesError> {
    Ok(ModuleFiles::list(root, ModuleLimits::default())?.files)
}

fn digest_symlink(path: &Path) -> Result<Sha256Digest, DirectoryHashError> {
    let target = fs::read_link(path).map_err(read_error(path))?;
    let text = component_bytes(target.as_os_str());
    let text = text.ok_or_else(|| DirectoryHashError::InvalidName { path: path.to_owned() })?;
    Ok(Sha256Digest(Sha256::digest(text).into()))
}

fn read_error(path: &Path) -> impl Fn(io::Error) -> DirectoryHashError {
    move |source| DirectoryHashError::Read { path: path.to_owned(), source }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::archive::h1::hash_directory;
    use crate::fs::{CopyOptions, RootedPath, copy_tree};
    use std::os::unix::fs::symlink;

    /// A package with these files.
    fn package(files: &[(&str, &str)]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for (name, content) in files {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        root
    }

    fn hash(root: &tempfile::TempDir) -> ModuleHash {
        hash_module(root.path()).unwrap().exact
    }

    #[test]
    fn hash_of_regular_files_equals_the_directory_h1() {
        let root = package(&[("main.tf", "a"), ("sub/x.tf", "b"), ("sub.tf", "")]);
        assert_eq!(hash(&root).visible, hash_directory(root.path()).unwrap());
        assert_eq!(hash(&root).visible, hash(&root).all);
        assert_ne!(hash(&root), hash(&package(&[("main.tf", "a")])));
    }

    #[test]
    fn line_endings_matter_only_for_archives() {
        let [unix, windows] = ["a\nb\n", "a\r\nb\r\n"]
            .map(|text| hash_module(package(&[("main.tf", text)]).path()).unwrap());
        for (identity, is_same) in [
            (PackageIdentity::Commit("1".repeat(40).parse().unwrap()), true),
            (PackageIdentity::Directory, true),
            (PackageIdentity::Archive(Sha256Digest::compute(b"")), false),
        ] {
            assert_eq!(*windows.for_package(&identity) == unix.exact, is_same, "{identity:?}");
        }
    }

    #[test]
    fn hidden_files_are_hashed_separately_and_dot_git_is_ignored() {
        let plain = package(&[("main.tf", "a"), ("sub/x.tf", "b")]);
        let checkout = package(&[
            ("main.tf", "a"),
            ("sub/x.tf", "b"),
            (".git/HEAD", "ref"),
            ("sub/.terraform-docs.yml", ""),
        ]);
        assert_eq!(hash(&plain).visible, hash(&checkout).visible);
        assert_ne!(hash(&plain), hash(&checkout));
        assert!(hash(&checkout).matches_copy(&hash(&plain)));
        assert!(!hash(&plain).matches_copy(&hash(&checkout)));
        let clone = package(&[("main.tf", "a"), ("sub/x.tf", "b"), (".git/HEAD", "ref")]);
        assert_eq!(hash(&plain), hash(&clone));
    }

    #[test]
    fn a_copy_for_a_second_use_has_the_hash_of_the_first() {
        let first = package(&[("main.tf", "a"), (".git/HEAD", "ref"), ("d/x.sh", "")]);
        symlink("d/x.sh", first.path().join("l")).unwrap();
        symlink("/nowhere", first.path().join("broken")).unwrap();
        let second = tempfile::tempdir().unwrap();
        copy_tree(first.path(), &RootedPath::new(second.path()), CopyOptions::VISIBLE_SHARED)
            .unwrap();
        assert!(hash(&first).matches_copy(&hash(&second)));
    }

    #[test]
    fn a_symlinked_package_is_hashed_as_its_target() {
        let root = package(&[("there/main.tf", "a")]);
        symlink(root.path().join("there"), root.path().join("link")).unwrap();
        let [target, link] =
            ["there", "link"].map(|name| hash_module(&root.path().join(name)).unwrap());
        assert_eq!(target, link);
    }

    #[test]
    fn a_symlink_hashes_differently_from_files_and_other_symlinks() {
        let with_link = |target: &str| {
            let root = package(&[("a", "content"), ("c", "content")]);
            symlink(target, root.path().join("b")).unwrap();
            hash(&root)
        };
        let file = hash(&package(&[("a", "content"), ("b", "content"), ("c", "content")]));
        let text = hash(&package(&[("a", "content"), ("b", "a"), ("c", "content")]));
        let plain = package(&[("a", "content")]);
        assert!(!has_symlinks(plain.path()).unwrap());
        symlink("a", plain.path().join("b")).unwrap();
        assert!(has_symlinks(plain.path()).unwrap());
        let hashes = [with_link("a"), with_link("c"), file, text];
        for (index, one) in hashes.iter().enumerate() {
            assert!(!hashes[index + 1..].contains(one), "{index}");
        }
    }

    #[test]
    fn links_are_not_followed() {
        let root = package(&[("main.tf", "")]);
        symlink("..", root.path().join("above")).unwrap();
        symlink("/dev/zero", root.path().join("endless")).unwrap();
        hash_module(root.path()).unwrap();
    }

    #[test]
    fn rejects_line_feeds_in_names_and_special_files() {
        let root = package(&[("a\nb", "")]);
        let result = hash_module(root.path());
        assert!(matches!(
            result,
            Err(ModuleHashError::File(DirectoryHashError::InvalidName { .. }))
        ));
        let root = package(&[("main.tf", "")]);
        let _listener = std::os::unix::net::UnixListener::bind(root.path().join("pipe")).unwrap();
        let result = hash_module(root.path());
        assert!(matches!(
            result,
            Err(ModuleHashError::File(DirectoryHashError::NotRegularFile { .. }))
        ));
    }

    #[test]
    fn deep_nesting_does_not_overflow_the_stack() {
        let root = package(&[(&format!("{}main.tf", "d/".repeat(1000)), "")]);
        hash_module(root.path()).unwrap();
    }
}
