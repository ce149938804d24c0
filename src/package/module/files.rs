//! Listing the files of a module package.
//!
//! The package may be untrusted, or any local directory. Attacks and answers:
//! - *Files that git takes for a repository, whose settings and hooks run commands at the next `git
//!   status` there*: such a package is not placed. A repository needs no `.git`: a directory with
//!   `HEAD`, `objects` and `refs` is one, and so is one whose `commondir` points to the other two
//!   elsewhere. File systems may ignore case, some characters and the end of a name.
//! - *A source such as `file:///`, which names the whole disk*: files and bytes are limited before
//!   any content is read.

use std::collections::BTreeSet;
use std::fs::FileType;
use std::io;
use std::path::{Path, PathBuf};

use super::archive::ModuleLimits;
use crate::address::{passes_git, plain_name};
use crate::disk::{DiskError, WalkLimits, walk};
use crate::failure::{Classification, Classify, ExitCode};

/// Git's own files. They are not part of the module, and differ between equal clones.
pub(super) const OF_GIT: &str = ".git";
/// Why the files of a module cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ModuleFilesError {
    #[error("cannot read `{}`", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("`{}` has more than {} files or more than {} bytes", path.display(), limits.entries, limits.bytes)]
    TooLarge { path: PathBuf, limits: ModuleLimits },
    /// Git would obey settings that came with the module.
    #[error("its directory `{}` looks like a git repository, which could make git run commands", path.display())]
    Repository {
        /// Relative to the package.
        path: PathBuf,
    },
}

impl Classify for ModuleFilesError {
    fn classify(&self) -> Classification {
        match self {
            Self::Read { .. } => ExitCode::Local.into(),
            Self::TooLarge { .. } => {
                ExitCode::Verification.hint("use a source that contains little besides the module")
            }
            Self::Repository { .. } => ExitCode::Verification.hint(
                "if this is your module, remove the directory or rename the file `HEAD` in it",
            ),
        }
    }
}

/// A file or link of a package.
pub(super) struct ModuleFile {
    pub(super) path: PathBuf,
    pub(super) kind: FileType,
    /// Whether its name or that of a parent directory starts with a dot.
    pub(super) is_hidden: bool,
}

pub(super) struct ModuleFiles {
    /// Everything except directories and git's own files. Links are not followed.
    pub(super) files: Vec<ModuleFile>,
    /// A directory that git takes for a repository, or that contains one in `.git`.
    repository: Option<PathBuf>,
}

/// Fails if the package in `dir` exceeds the limits (promise 8). Blocks.
pub fn check_size(dir: &Path) -> Result<(), ModuleFilesError> {
    ModuleFiles::below(dir, ModuleLimits::default()).map(drop)
}

/// Like [`check_size`], but also fails if git would take a part of it for a repository (promise 1).
pub fn check_placeable(dir: &Path) -> Result<(), ModuleFilesError> {
    let found = ModuleFiles::below(dir, ModuleLimits::default())?;
    if let Some(repository) = found.repository {
        let path = repository.strip_prefix(dir).unwrap_or(&repository);
        let path = Path::new(".").join(path);
        return Err(ModuleFilesError::Repository { path });
    }
    Ok(())
}

/// Whether the files below `dir` are within the limits so far; more may be arriving. Blocks.
pub fn are_within(dir: &Path, limits: ModuleLimits) -> bool {
    let found = ModuleFiles::below(dir, limits);
    !matches!(found, Err(ModuleFilesError::TooLarge { .. }))
}

impl ModuleFiles {
    /// Walks the directory `root`.
    pub(super) fn below(root: &Path, limits: ModuleLimits) -> Result<Self, ModuleFilesError> {
        let too_large = || ModuleFilesError::TooLarge { path: root.to_owned(), limits };
        let failed = |error: DiskError| {
            if error.is_over_limit() {
                return too_large();
            }
            ModuleFilesError::Read { path: error.path, source: error.source }
        };
        let (mut files, mut bytes, mut signs) = (Vec::new(), 0_u64, RepositorySigns::default());
        let mut entries =
            walk(root, WalkLimits { entries: limits.entries, ..WalkLimits::default() });
        while let Some(entry) = entries.next().transpose().map_err(failed)? {
            let dir = entry.path().parent().unwrap_or(root);
            signs.add(dir, &plain_name(&entry.file_name().to_string_lossy()));
            if entry.file_name() == OF_GIT {
                entries.exclude(&entry);
            } else if !entry.file_type().is_dir() {
                let metadata = entry.path().symlink_metadata();
                let metadata = metadata.map_err(DiskError::on("read", dir)).map_err(failed)?;
                bytes = bytes.saturating_add(metadata.len());
                if bytes > limits.bytes {
                    return Err(too_large());
                }
                let is_hidden =
                    entry.relative_path().iter().any(|it| it.as_encoded_bytes().starts_with(b"."));
                files.push(ModuleFile {
                    path: entry.into_path(),
                    kind: metadata.file_type(),
                    is_hidden,
                });
            }
        }
        Ok(Self { files, repository: signs.repository() })
    }
}

/// The directories that have one of the names by which git recognises a repository.
#[derive(Default)]
struct RepositorySigns {
    git: BTreeSet<PathBuf>,
    head: BTreeSet<PathBuf>,
    refs: BTreeSet<PathBuf>,
}

impl RepositorySigns {
    fn add(&mut self, dir: &Path, name: &str) {
        let dirs = match name {
            "head" => &mut self.head,
            "refs" | "commondir" => &mut self.refs,
            name if passes_git(name) => &mut self.git,
            _ => return,
        };
        dirs.insert(dir.to_owned());
    }

    /// A directory that git may take for a repository, or for the parent directory of one.
    fn repository(&self) -> Option<PathBuf> {
        self.head.intersection(&self.refs).chain(&self.git).next().cloned()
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

    fn repository_in(files: &[&str]) -> Option<String> {
        match check_placeable(package(files).path()) {
            Ok(()) => None,
            Err(ModuleFilesError::Repository { path }) => Some(path.display().to_string()),
            Err(error) => panic!("{error}"),
        }
    }

    #[test]
    fn nothing_is_placed_that_git_takes_for_a_repository() {
        for (files, expected) in [
            (&["HEAD", "config", "objects/x", "refs/x"][..], "./"),
            (&["a/b/head", "a/b/Objects/x", "a/b/REFS/x"], "./a/b"),
            (&["w/HEAD", "w/commondir", "c/objects/x", "c/refs/x"], "./w"),
            (&["a/.git", "main.tf"], "./a"),
            (&["a/.GIT /config"], "./a"),
            (&["a/Git~1/config"], "./a"),
            (&[".g\u{200c}it/config"], "./"),
        ] {
            assert_eq!(repository_in(files).as_deref(), Some(expected), "{files:?}");
        }
        for files in [
            &["main.tf", ".gitignore", ".github/x", "docs/HEAD"][..],
            &["refs/x", "objects/x", "config", "x/HEAD"],
        ] {
            assert_eq!(repository_in(files), None, "{files:?}");
        }
    }

    #[test]
    fn every_file_counts_before_one_is_read() {
        let root = package(&["a", "d/b"]);
        let below = |bytes, entries| {
            let limits = ModuleLimits { bytes, entries };
            ModuleFiles::below(root.path(), limits).map(|found| found.files.len())
        };
        assert_eq!(below(8, 3).unwrap(), 2);
        for (bytes, entries) in [(7, 3), (8, 2)] {
            let refused = below(bytes, entries);
            assert!(matches!(refused, Err(ModuleFilesError::TooLarge { .. })));
        }
    }
}
