//! Writes the files of a module package to a new directory. For threats see `unpack`.

use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use crate::address::contains_git_dir;
use crate::archive::display_name;
use crate::archive::module::ModuleArchiveError;
use crate::archive::module::files::{GIT_DIR_NAME, ModuleLimits};
use crate::fs::{
    ConfinedPath, DiskError, SafePath, UnsafePathReason, create_new_file, set_permission_bits,
};

/// Writes files and directories, and counts them against the limits.
pub struct ModuleWriter<'d> {
    dest: &'d Path,
    limits: ModuleLimits,
    entries: usize,
    bytes: u64,
    /// The files so far, with the modes that they get once they are written.
    files: Vec<(PathBuf, u32)>,
    /// Whether a file in `.git` was skipped.
    pub(super) has_git_files: bool,
}

impl<'d> ModuleWriter<'d> {
    /// A writer for the directory `dest`. It creates only files and directories, so one check for
    /// symlinks is enough.
    ///
    /// Fails if `dest` or one of its parents below the root is a symlink.
    pub fn new(dest: &'d ConfinedPath, limits: ModuleLimits) -> Result<Self, ModuleArchiveError> {
        let dest = dest.checked().map_err(|error| DiskError { action: "write", ..error })?;
        Ok(Self { dest, limits, entries: 0, bytes: 0, files: Vec::new(), has_git_files: false })
    }

    pub(super) fn byte_limit(&self) -> u64 {
        self.limits.bytes
    }

    /// Counts an entry of any kind, or a parent directory without an entry of its own.
    ///
    /// Fails if the package now has more entries than the limit.
    pub fn count_entry(&mut self) -> Result<(), ModuleArchiveError> {
        self.entries += 1;
        if self.entries > self.limits.entries {
            let limit = self.limits.entries;
            return Err(ModuleArchiveError::TooManyEntries { limit });
        }
        Ok(())
    }

    pub(super) fn create_dir(&mut self, name: &[u8]) -> Result<(), ModuleArchiveError> {
        match self.entry_path(name)? {
            Some(path) => self.create_dir_all(name, &path),
            None => Ok(()),
        }
    }

    /// Creates a directory and its missing parents, and counts them.
    fn create_dir_all(&mut self, name: &[u8], path: &Path) -> Result<(), ModuleArchiveError> {
        let mut missing = vec![path];
        while let Some(path) = missing.last().copied() {
            match fs::create_dir(path) {
                Ok(()) => self.count_entry()?,
                Err(_) if path.is_dir() => {}
                Err(error) => match path.parent() {
                    Some(parent) if error.kind() == io::ErrorKind::NotFound => {
                        missing.push(parent);
                        continue;
                    }
                    _ => return Err(create_error(name, path, error)),
                },
            }
            missing.pop();
        }

        Ok(())
    }

    /// Writes a file. If several have the same name, the last one wins, as in `terraform` and
    /// `tofu`.
    pub(super) fn write_file(
        &mut self,
        name: &[u8],
        mode: u32,
        content: &mut dyn Read,
        read_error: impl Fn(io::Error) -> ModuleArchiveError,
    ) -> Result<(), ModuleArchiveError> {
        let Some((path, mut file)) = self.create_file(name, mode)? else {
            return Ok(());
        };

        let mut buffer = vec![0; 64 << 10];
        loop {
            let count = match content.read(&mut buffer) {
                Ok(0) => break,
                Ok(count) => count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(read_error(error)),
            };
            self.add_bytes(count as u64)?;
            file.write_all(&buffer[..count]).map_err(DiskError::wrap("write", &path))?;
        }

        Ok(())
    }

    /// Creates an empty file and its parent directories. It gets `mode` in [`Self::finish`].
    /// Returns `None` for files in `.git`, which are skipped.
    pub fn create_file(
        &mut self,
        name: &[u8],
        mode: u32,
    ) -> Result<Option<(PathBuf, File)>, ModuleArchiveError> {
        let Some(path) = self.entry_path(name)? else {
            self.has_git_files = true;
            return Ok(None);
        };
        if path == self.dest {
            return Err(invalid_name(name, UnsafePathReason::Empty));
        }

        self.create_dir_all(name, path.parent().unwrap_or(self.dest))?;
        if path.symlink_metadata().is_ok_and(|metadata| metadata.is_file()) {
            fs::remove_file(&path).map_err(DiskError::wrap("write", &path))?;
        }

        let file =
            create_new_file(&path, false).map_err(|error| create_error(name, &path, error))?;
        self.files.push((path.clone(), mode));
        Ok(Some((path, file)))
    }

    /// Counts content against the size limit.
    ///
    /// Fails if the total now exceeds it.
    pub fn add_bytes(&mut self, count: u64) -> Result<(), ModuleArchiveError> {
        self.bytes = self.bytes.saturating_add(count);
        if self.bytes > self.limits.bytes {
            let limit = self.limits.bytes;
            return Err(ModuleArchiveError::TooLarge { limit });
        }
        Ok(())
    }

    /// Ends the package, after its last entry.
    ///
    /// Fails with [`ModuleArchiveError::Empty`] if no file was created.
    pub fn finish(self) -> Result<(), ModuleArchiveError> {
        if self.files.is_empty() {
            return Err(ModuleArchiveError::Empty);
        }
        for (path, mode) in self.files {
            set_permission_bits(&path, mode);
        }
        Ok(())
    }

    /// The destination of an entry: the target itself for `./`, and `None` for git's own files.
    fn entry_path(&self, name: &[u8]) -> Result<Option<PathBuf>, ModuleArchiveError> {
        let path = SafePath::from_entry(name).map_err(|problem| invalid_name(name, problem))?;

        let text = String::from_utf8_lossy(path.as_bytes());
        if text.split('/').any(|part| part == GIT_DIR_NAME) {
            return Ok(None);
        }
        // An alias of `.git` cannot be skipped, because the tools may read it: `git~1:main.tf`.
        if contains_git_dir(&text) {
            return Err(invalid_name(name, "is another name for `.git` on some systems"));
        }

        Ok(Some(path.to_path(self.dest)))
    }
}

fn invalid_name(name: &[u8], problem: impl Display) -> ModuleArchiveError {
    ModuleArchiveError::InvalidName { entry: display_name(name), problem: problem.to_string() }
}

/// Converts an error from creating the entry `name`. Only this process writes to the directory, so
/// a conflicting file is a fault of the archive.
fn create_error(name: &[u8], path: &Path, source: io::Error) -> ModuleArchiveError {
    use io::ErrorKind::{AlreadyExists, InvalidFilename, IsADirectory, NotADirectory};

    let kind = source.kind();
    if matches!(kind, AlreadyExists | IsADirectory | NotADirectory) {
        invalid_name(name, "needs a directory where another entry is a file")
    } else if kind == InvalidFilename {
        invalid_name(name, "is longer than this file system allows")
    } else {
        DiskError::wrap("write", path)(source).into()
    }
}
