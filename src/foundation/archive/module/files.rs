//! Lists the files of a module package, and checks its size and that it embeds no git repository.
//!
//! The package may be untrusted, or any local directory. Threats and mitigations:
//! - *Files that git takes for a repository, whose settings and hooks run commands at the next `git
//!   status` there*: such a package is not installed. A repository needs no `.git`: a directory
//!   with `HEAD`, `objects` and `refs` is one, and so is one whose `commondir` points to the other
//!   two elsewhere. File systems may ignore case, some characters and the end of a name.
//! - *A source such as `file:///`, which names the whole disk*: files and bytes are limited before
//!   any content is read.

use std::collections::BTreeSet;
use std::fs::FileType;
use std::io;
use std::path::{Path, PathBuf};

use crate::address::{contains_git_dir, normalize_file_name};
use crate::diagnostic::{Classification, Classify, ErrorKind, UserDisplay};
use crate::fs::{DiskError, SafePath, WalkLimits, walk};

/// The directory with git's own files, which are not part of the module and differ between equal
/// clones.
pub(super) const GIT_DIR_NAME: &str = ".git";

/// Why the files of a module cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ModuleFilesError {
    #[error("cannot read `{}`", path.user_display())]
    Read { path: PathBuf, source: io::Error },
    #[error("`{}` has more than {} files or more than {} bytes", path.user_display(), limits.entries, limits.bytes)]
    TooLarge { path: PathBuf, limits: ModuleLimits },
    /// Git would apply settings that came with the module.
    #[error("its directory `{}` looks like a git repository, which could make git run commands", path.user_display())]
    EmbeddedRepository {
        /// Relative to the package.
        path: PathBuf,
    },
}

impl Classify for ModuleFilesError {
    fn classify(&self) -> Classification {
        match self {
            Self::Read { .. } => ErrorKind::Local.into(),
            Self::TooLarge { .. } => {
                ErrorKind::Verification.hint("use a source that contains little besides the module")
            }
            Self::EmbeddedRepository { .. } => ErrorKind::Verification.hint(
                "if this is your module, remove the directory or rename the file `HEAD` in it",
            ),
        }
    }
}

/// Returns whether to pack a path. It receives the path relative to the module's directory, with
/// links in its parents resolved, and whether the path is a directory.
pub(super) type FileFilter<'f> = &'f dyn Fn(&Path, bool) -> bool;

/// A file or link of a package.
pub(super) struct ModuleFile {
    pub(super) path: PathBuf,
    pub(super) kind: FileType,
}

pub(super) struct ModuleFiles {
    /// Everything except directories and git's own files. Links are not followed.
    pub(super) files: Vec<ModuleFile>,
    /// A directory that git takes for a repository, or that contains one in `.git`.
    repository: Option<PathBuf>,
}

/// Checks the package in `dir` against the default size limits, so that copying or hashing it
/// cannot exhaust disk space or time (promise 8). Blocks the thread.
///
/// Fails if it has too many files or bytes, or cannot be listed.
pub fn check_size(dir: &Path) -> Result<(), ModuleFilesError> {
    ModuleFiles::list(dir, ModuleLimits::default()).map(drop)
}

/// Checks that the package in `dir` is safe to install. Blocks the thread.
///
/// Fails if [`check_size`] would, or git would take a part of the package for a repository, whose
/// settings could run commands (promise 1).
pub fn check_installable(dir: &Path) -> Result<(), ModuleFilesError> {
    ModuleFiles::list(dir, ModuleLimits::default())?.reject_repository(dir)
}

/// Whether the files below `dir` are within the limits so far; more may be arriving. Blocks the
/// thread.
pub fn is_within_limits(dir: &Path, limits: ModuleLimits) -> bool {
    let listing = ModuleFiles::list(dir, limits);
    !matches!(listing, Err(ModuleFilesError::TooLarge { .. }))
}

impl ModuleFiles {
    /// Fails if git would take a part of the listed directory `root` for a repository.
    pub(super) fn reject_repository(&self, root: &Path) -> Result<(), ModuleFilesError> {
        let Some(repository) = &self.repository else { return Ok(()) };

        let path = Path::new(".").join(repository.strip_prefix(root).unwrap_or(repository));
        Err(ModuleFilesError::EmbeddedRepository { path })
    }

    /// Walks the directory `root`.
    pub(super) fn list(root: &Path, limits: ModuleLimits) -> Result<Self, ModuleFilesError> {
        Self::select(root, limits, None)
    }

    /// Like [`Self::list`], but skips the files and directories that `filter` rejects.
    pub(super) fn select(
        root: &Path,
        limits: ModuleLimits,
        filter: Option<FileFilter<'_>>,
    ) -> Result<Self, ModuleFilesError> {
        let too_large = || ModuleFilesError::TooLarge { path: root.to_owned(), limits };
        let read_error = |error: DiskError| {
            if error.is_over_limit() {
                return too_large();
            }
            ModuleFilesError::Read { path: error.path, source: error.source }
        };

        let mut files = Vec::new();
        let mut bytes = 0_u64;
        let mut markers = RepositoryMarkers::default();
        let mut entries =
            walk(root, WalkLimits { entries: limits.entries, ..WalkLimits::default() });
        while let Some(entry) = entries.next().transpose().map_err(read_error)? {
            // Look for a repository before any entry is skipped: `.git` itself is a marker, and git
            // also sees the files that `filter` rejects.
            let dir = entry.path().parent().unwrap_or(root);
            markers.add(dir, &normalize_file_name(&entry.file_name().to_string_lossy()));

            let is_selected = filter
                .is_none_or(|filter| filter(entry.relative_path(), entry.file_type().is_dir()));
            if entry.file_name() == GIT_DIR_NAME || !is_selected {
                entries.exclude(&entry);
            } else if !entry.file_type().is_dir() {
                // A link counts with its own size, because its target may be outside the package.
                let metadata = entry.path().symlink_metadata();
                let metadata =
                    metadata.map_err(DiskError::wrap("read", dir)).map_err(read_error)?;
                bytes = bytes.saturating_add(metadata.len());
                if bytes > limits.bytes {
                    return Err(too_large());
                }
                files.push(ModuleFile { path: entry.into_path(), kind: metadata.file_type() });
            }
        }

        Ok(Self { files, repository: markers.find_repository() })
    }
}

/// The directories that have one of the names by which git recognises a repository.
#[derive(Default)]
struct RepositoryMarkers {
    git: BTreeSet<PathBuf>,
    head: BTreeSet<PathBuf>,
    refs: BTreeSet<PathBuf>,
}

impl RepositoryMarkers {
    fn add(&mut self, dir: &Path, name: &str) {
        let dirs = match name {
            "head" => &mut self.head,
            "refs" | "commondir" => &mut self.refs,
            name if contains_git_dir(name) => &mut self.git,
            _ => return,
        };
        dirs.insert(dir.to_owned());
    }

    /// A directory that git may take for a repository, or for the parent directory of one.
    fn find_repository(&self) -> Option<PathBuf> {
        self.head.intersection(&self.refs).chain(&self.git).next().cloned()
    }
}

/// The size limits of a module package, which keep an archive bomb from filling the disk
/// (promise 8).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ModuleLimits {
    /// The total size of all files, and of a decompressed stream.
    pub bytes: u64,
    /// The maximum number of files and directories.
    pub entries: usize,
}

impl ModuleLimits {
    /// The maximum number of components in a path.
    pub const MAX_DEPTH: usize = SafePath::MAX_DEPTH;
}

impl Default for ModuleLimits {
    /// 2 GiB and 100,000 entries. Real modules have a few hundred kilobytes.
    fn default() -> Self {
        Self { bytes: 2 << 30, entries: 100_000 }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn package(files: &[&str]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for file in files {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "text").unwrap();
        }
        root
    }

    fn find_embedded_repository(files: &[&str]) -> Option<String> {
        match check_installable(package(files).path()) {
            Ok(()) => None,
            Err(ModuleFilesError::EmbeddedRepository { path }) => {
                Some(crate::fs::to_slash_string(&path))
            }
            Err(error) => panic!("{error}"),
        }
    }

    #[test]
    fn embedded_git_repositories_are_not_installed() {
        for (files, expected) in [
            (&["HEAD", "config", "objects/x", "refs/x"][..], "./"),
            (&["a/b/head", "a/b/Objects/x", "a/b/REFS/x"], "./a/b"),
            (&["w/HEAD", "w/commondir", "c/objects/x", "c/refs/x"], "./w"),
            (&["a/.git", "main.tf"], "./a"),
            #[cfg(unix)]
            (&["a/.GIT /config"], "./a"),
            (&["a/Git~1/config"], "./a"),
            (&[".g\u{200c}it/config"], "./"),
        ] {
            assert_eq!(find_embedded_repository(files).as_deref(), Some(expected), "{files:?}");
        }

        for files in [
            &["main.tf", ".gitignore", ".github/x", "docs/HEAD"][..],
            &["refs/x", "objects/x", "config", "x/HEAD"],
        ] {
            assert_eq!(find_embedded_repository(files), None, "{files:?}");
        }
    }

    #[test]
    fn limits_are_checked_before_any_file_is_read() {
        let root = package(&["a", "d/b"]);
        let count_files = |bytes, entries| {
            let limits = ModuleLimits { bytes, entries };
            ModuleFiles::list(root.path(), limits).map(|listing| listing.files.len())
        };

        assert_eq!(count_files(8, 3).unwrap(), 2);
        for (bytes, entries) in [(7, 3), (8, 2)] {
            let result = count_files(bytes, entries);
            assert!(matches!(result, Err(ModuleFilesError::TooLarge { .. })));
        }
    }
}
