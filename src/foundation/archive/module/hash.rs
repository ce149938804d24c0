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
//! A link counts as the file that `pack` makes of it, so that a lock holds for a mirror's archive.
//!
//! Threats and mitigations:
//! - *a file name with a line feed*, which would forge lines of the hashed text: refused;
//! - *a link instead of a file whose text is the link's target*: a link that is not followed counts
//!   as a placeholder that says so;
//! - *a link to a huge or secret file, or to a parent directory*: only links inside the package are
//!   followed, and the package itself, which `terraform` and `tofu` link if the source is a local
//!   directory (facts/modules 4.4);
//! - *an endless pipe or device*: refused.
//!
//! `files` limits the size of the package.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::archive::h1::{DirectoryHashError, digest_lines, hash_lines, read_file, relative_name};
use crate::archive::module::files::{FileFilter, ModuleFiles, ModuleFilesError, ModuleLimits};
use crate::archive::module::line_endings::TextHasher;
use crate::archive::module::pack::{PackedFile, PackedFiles};
use crate::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use crate::fs::{ReadBuffer, is_owner_executable, open_file, read_capped, real_path};
use crate::hash::{ModuleHash, PackageHash, PackageIdentity, Sha256Digest};
use crate::hcl::MAX_CONFIG_BYTES;

/// Why a module package cannot be hashed.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum ModuleHashError {
    /// The files exceed the limits or cannot be listed.
    Listing(#[from] ModuleFilesError),
    /// A file is unreadable, is not a regular file, or has a name that cannot be hashed.
    File(#[from] DirectoryHashError),
    /// The links cannot be resolved within the limits.
    Links(#[from] Diagnostic),
}

impl Classify for ModuleHashError {
    fn classify(&self) -> Classification {
        match self {
            Self::Listing(error) => error.classify(),
            Self::File(error) => error.classify(),
            Self::Links(error) => error.classify(),
        }
    }
}

/// The hashes of a package's files: as they are, and with CRLF read as LF in text files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleHashes {
    exact: ModuleHash,
    with_lf: ModuleHash,
    has_directory_link: bool,
}

impl ModuleHashes {
    /// The hash of all files as they are.
    pub fn exact(&self) -> &PackageHash {
        &self.exact.all
    }

    /// Whether the package has a symlink that hashes like a copy of a directory, but behind which
    /// `..` in a configuration leads elsewhere than in that copy.
    pub fn has_directory_link(&self) -> bool {
        self.has_directory_link
    }

    /// The hash to compare with a lock entry: the exact one for an archive, and the one with LF for
    /// a commit or a local directory.
    pub fn for_package(&self, identity: &PackageIdentity) -> &ModuleHash {
        match identity {
            PackageIdentity::Archive(_) => &self.exact,
            PackageIdentity::Commit(_) | PackageIdentity::Directory => &self.with_lf,
        }
    }
}

/// The name and digests of one file, which form one line of the text that `h1:` hashes.
pub(super) struct HashLine {
    pub(super) name: Vec<u8>,
    is_hidden: bool,
    pub(super) exact: Sha256Digest,
    pub(super) with_lf: Sha256Digest,
}

/// Computes the hashes of the module package in the directory `path`, which may be a link. Blocks,
/// and reads all files.
pub fn hash_module(path: &Path) -> Result<ModuleHashes, ModuleHashError> {
    let root = real_path(path).map_err(read_error(path))?;
    hash_listing(&root, ModuleFiles::list(&root, ModuleLimits::default())?)
}

/// Does the work of `check_installable` and [`hash_module`] with one listing of the files.
pub fn hash_installable(path: &Path) -> Result<ModuleHashes, ModuleHashError> {
    let root = real_path(path).map_err(read_error(path))?;
    let listing = ModuleFiles::list(&root, ModuleLimits::default())?;
    listing.reject_repository(&root)?;

    hash_listing(&root, listing)
}

/// Checks that the hash covers everything in a package, for when nothing else verifies it. The hash
/// leaves out `.git`, modes, and the files behind links that it does not follow. Blocks the thread.
///
/// Fails if the package has a git repository, such a link, or an executable file that is not a
/// script, or if it cannot be read within the limits.
pub fn check_hash_coverage(dir: &Path) -> Result<(), Diagnostic> {
    let listing = ModuleFiles::list(dir, ModuleLimits::default())?;
    listing.reject_repository(dir)?;

    for (name, file) in list_files(dir, listing, None)? {
        let problem = match file {
            PackedFile::Placeholder(_) => "is a symlink that the hash does not follow",
            PackedFile::Content(path)
                if is_executable_data(&path).map_err(read_error(&path))? =>
            {
                "is executable, but not a script"
            }
            PackedFile::Content(_) => continue,
        };
        return Err(ErrorKind::Verification.error(format!("`{}` {problem}", name.escape_ascii())));
    }

    Ok(())
}

/// Whether a file is executable, although it does not start with `#!`.
fn is_executable_data(path: &Path) -> io::Result<bool> {
    let file = open_file(path)?;
    if !is_owner_executable(file.get_ref()) {
        return Ok(false);
    }

    let mut start = Vec::new();
    file.take(2).read_to_end(&mut start)?;
    Ok(start != b"#!")
}

fn hash_listing(root: &Path, listing: ModuleFiles) -> Result<ModuleHashes, ModuleHashError> {
    let has_directory_link = has_redirecting_link(root, &listing);
    let lines = read_listed_lines(root, listing, None)?;

    let hash = |content: fn(&HashLine) -> Sha256Digest| {
        let h1 = |with_hidden: bool| {
            let included = lines.iter().filter(|line| with_hidden || !line.is_hidden);
            hash_lines(included.map(|line| (line.name.clone(), content(line))).collect())
        };
        ModuleHash { visible: h1(false), all: h1(true) }
    };

    Ok(ModuleHashes {
        exact: hash(|line| line.exact),
        with_lf: hash(|line| line.with_lf),
        has_directory_link,
    })
}

/// See [`ModuleHashes::has_directory_link`].
fn has_redirecting_link(root: &Path, listing: &ModuleFiles) -> bool {
    let mut moved_dirs = BTreeSet::new();
    for link in listing.files.iter().filter(|file| file.kind.is_symlink()) {
        let Ok(target) = real_path(&link.path) else { continue };

        // A link out of the package, or to one of its own parents, counts as a placeholder.
        let is_followed = target.starts_with(root) && !link.path.starts_with(&target);
        if is_followed && target.is_dir() && target.parent() != link.path.parent() {
            moved_dirs.insert(target);
        }
    }
    if moved_dirs.is_empty() {
        return false;
    }

    let may_name_parent = |path: &Path| {
        let extension = path.extension().unwrap_or_default();
        let is_configuration = ["tf", "tofu", "json"].iter().any(|known| extension == *known);
        let has_dots = |text: Vec<u8>| text.windows(2).any(|pair| pair == b"..");
        is_configuration && read_capped(path, MAX_CONFIG_BYTES).map_or(true, has_dots)
    };

    // A further link may lead to such a file.
    let is_moved = |path: &Path| path.ancestors().any(|dir| moved_dirs.contains(dir));
    let mut moved_files = listing.files.iter().filter(|file| is_moved(&file.path));
    moved_files.any(|file| file.path.is_dir() || may_name_parent(&file.path))
}

/// The digest in the `h1:` hash of all files. It identifies a package that has neither an archive
/// nor a commit. Blocks, and reads all files.
pub fn digest_module(path: &Path) -> Result<Sha256Digest, ModuleHashError> {
    let lines = read_lines(path, None)?.into_iter();
    Ok(digest_lines(lines.map(|line| (line.name, line.exact)).collect()))
}

/// Whether `copy` has exactly the files and links of `original` that are not hidden. Unlike the
/// hashes, this holds if a link leads to a hidden file. Blocks, and reads all files.
pub fn is_visible_copy(copy: &Path, original: &Path) -> Result<bool, ModuleHashError> {
    let mut expected = read_entries(original)?;
    expected.retain(|name, _| !is_hidden(name));

    Ok(read_entries(copy)? == expected)
}

#[derive(PartialEq)]
enum DirEntry {
    File([Sha256Digest; 2]),
    Link(PathBuf),
}

/// Reads the digests of the files and the targets of the links below `path`, following no link.
fn read_entries(path: &Path) -> Result<BTreeMap<Vec<u8>, DirEntry>, ModuleHashError> {
    let root = real_path(path).map_err(read_error(path))?;

    let mut buffer = ReadBuffer::new(ReadBuffer::DEFAULT_SIZE);
    let mut entries = BTreeMap::new();
    for file in ModuleFiles::list(&root, ModuleLimits::default())?.files {
        let entry = if file.kind.is_symlink() {
            DirEntry::Link(file.path.read_link().map_err(read_error(&file.path))?)
        } else {
            let mut hasher = TextHasher::default();
            read_file(&file.path, &mut buffer, |bytes| hasher.update(bytes))?;
            DirEntry::File(hasher.finish())
        };
        entries.insert(file_name(&root, &file.path)?, entry);
    }

    Ok(entries)
}

/// Hashes the files that `filter` accepts. A link to any other file counts as a broken link.
pub(super) fn read_lines(
    path: &Path,
    filter: Option<FileFilter<'_>>,
) -> Result<Vec<HashLine>, ModuleHashError> {
    let root = real_path(path).map_err(read_error(path))?;
    read_listed_lines(&root, ModuleFiles::select(&root, ModuleLimits::default(), filter)?, filter)
}

fn read_listed_lines(
    root: &Path,
    listing: ModuleFiles,
    filter: Option<FileFilter<'_>>,
) -> Result<Vec<HashLine>, ModuleHashError> {
    let mut buffer = ReadBuffer::new(ReadBuffer::DEFAULT_SIZE);
    let mut lines = Vec::new();
    for (name, file) in list_files(root, listing, filter)? {
        let mut hasher = TextHasher::default();
        match file {
            PackedFile::Content(path) => {
                read_file(&path, &mut buffer, |bytes| hasher.update(bytes))?;
            }
            PackedFile::Placeholder(text) => hasher.update(text.as_bytes()),
        }

        let [exact, with_lf] = hasher.finish();
        lines.push(HashLine { is_hidden: is_hidden(&name), name, exact, with_lf });
    }

    Ok(lines)
}

/// Lists the files to hash. Only a package with links goes through [`PackedFiles`], which refuses
/// names that an archive cannot have.
fn list_files(
    root: &Path,
    listing: ModuleFiles,
    filter: Option<FileFilter<'_>>,
) -> Result<Vec<(Vec<u8>, PackedFile)>, ModuleHashError> {
    let files = listing.files;
    if files.iter().any(|file| file.kind.is_symlink()) {
        let files = PackedFiles::select(root, ModuleLimits::default(), filter)?.0.into_iter();
        return Ok(files.map(|(name, file)| (name.into_bytes(), file)).collect());
    }

    files
        .into_iter()
        .map(|file| Ok((file_name(root, &file.path)?, PackedFile::Content(file.path))))
        .collect()
}

fn file_name(root: &Path, path: &Path) -> Result<Vec<u8>, DirectoryHashError> {
    relative_name(root, path).ok_or_else(|| DirectoryHashError::InvalidName { path: path.into() })
}

pub(super) fn is_hidden(name: &[u8]) -> bool {
    name.split(|byte| *byte == b'/').any(|part| part.starts_with(b"."))
}

fn read_error(path: &Path) -> impl Fn(io::Error) -> DirectoryHashError {
    move |source| DirectoryHashError::Read { path: path.to_owned(), source }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::archive::h1::hash_directory;
    use crate::fs::{ConfinedPath, CopyOptions, copy_tree};
    use std::fs;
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
    fn copy_without_hidden_files_matches_the_original() {
        let first = package(&[("main.tf", "a"), (".git/HEAD", "ref"), ("d/x.sh", "")]);
        symlink("d/x.sh", first.path().join("l")).unwrap();
        symlink("/nowhere", first.path().join("broken")).unwrap();
        let second = tempfile::tempdir().unwrap();

        copy_tree(first.path(), &ConfinedPath::new(second.path()), CopyOptions::VISIBLE).unwrap();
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
    fn a_symlink_counts_as_its_content_only_if_it_never_leaves_the_package() {
        let root = package(&[("m/a", "content"), ("m/d/x", ""), ("m/.git/HEAD", "")]);
        let dir = root.path().join("m");
        let link = root.path().join("m/b");
        let hash_with_file = |text: &str| {
            fs::write(&link, text).unwrap();
            let hash = hash_module(&dir).unwrap();
            fs::remove_file(&link).unwrap();
            hash
        };
        symlink("..", dir.join("up")).unwrap();
        let absolute = dir.canonicalize().unwrap().join("a");

        for (target, is_inside) in [
            ("a", true),
            ("./d/../a", true),
            ("../m/a", false),
            ("up/m/a", false),
            (".git/../a", false),
            (absolute.to_str().unwrap(), false),
            ("/etc/passwd", false),
            ("nowhere", false),
            (".", false),
            ("b", false),
        ] {
            let content = hash_with_file("content");
            let text = hash_with_file(target);

            symlink(target, &link).unwrap();
            let linked = hash_module(&dir).unwrap();
            fs::remove_file(&link).unwrap();

            assert_eq!(linked == content, is_inside, "{target}");
            assert_ne!(linked, text, "{target}");
        }
    }

    #[test]
    fn links_out_of_the_package_are_not_followed() {
        let root = package(&[("m/main.tf", ""), ("secret", "a")]);
        let dir = root.path().join("m");
        symlink("..", dir.join("above")).unwrap();
        symlink("/dev/zero", dir.join("endless")).unwrap();
        let before = hash_module(&dir).unwrap();

        fs::write(root.path().join("secret"), "b").unwrap();

        assert_eq!(hash_module(&dir).unwrap(), before);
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
