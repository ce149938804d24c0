//! Paths below a directory that the user specified, on which links are not followed.
//!
//! Repositories and mirrors may be untrusted, including the links in them: `.terraform/modules` may
//! point to `~/.config`, and `archives/HOST` in a mirror to `~/.ssh`. Checking the text of a path
//! is not enough, because links are on the disk. Everything that creates, replaces, deletes or
//! locks files therefore takes a [`ConfinedPath`]. It knows which part the user specified, and
//! refuses links and `..` after that part.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::path::{Component, Display, Path, PathBuf};

use crate::diagnostic::{UserDisplay, UserPath};
use crate::fs::error::{DiskError, SymlinkInPathError};
use crate::fs::system;
use crate::fs::system::Access;

/// A path that starts with a trusted directory, which the user specified or this program owns. The
/// path of that directory may contain links; links below it are not followed. The last component
/// may be a link, which is itself replaced or deleted.
///
/// It does not convert to a [`Path`] implicitly, so that no call skips the check by accident.
///
/// Commands create one with [`Self::new`] for each directory that they write to, and extend it with
/// [`Self::join`]. Creating a value checks nothing. Each write checks the disk, so that a symlink
/// in a repository or mirror cannot redirect it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfinedPath {
    root: PathBuf,
    path: PathBuf,
    /// See [`Self::inheriting_access`].
    inherits_access: bool,
}

impl UserDisplay for ConfinedPath {
    fn user_display(&self) -> UserPath<'_> {
        self.path.user_display()
    }
}

impl ConfinedPath {
    /// Creates a path from a directory that the user specified or this program owns.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        let root = root.into();
        Self { path: root.clone(), root, inherits_access: false }
    }

    /// Makes the directories, temporary files and lock files that the superuser creates through
    /// this path as accessible as its root directory. Otherwise, a run with `sudo` would lock out
    /// the owner of the root directory.
    #[must_use]
    pub fn inheriting_access(self) -> Self {
        Self { inherits_access: true, ..self }
    }

    /// Applies [`Self::inheriting_access`] to a new file or directory. A failure is only logged,
    /// since some mounts have no owners.
    pub fn pass_access_to(&self, created: &Path) {
        if self.inherits_access
            && let Err(error) = system::inherit_access(&self.root, created)
        {
            tracing::info!("cannot set the owner of `{}`: {error}", created.display());
        }
    }

    fn with_path(&self, path: PathBuf) -> Self {
        Self { root: self.root.clone(), path, inherits_access: self.inherits_access }
    }

    /// Creates a path from a file that the user specified. Its directory becomes the root.
    pub fn from_file(file: &Path) -> Self {
        match (file.parent(), file.file_name()) {
            (Some(dir), Some(name)) => Self::new(dir).join(name),
            _ => Self::new(file),
        }
    }

    /// Appends a relative path. If it leads outside, later operations refuse it.
    #[must_use]
    pub fn join(&self, relative: impl AsRef<Path>) -> Self {
        // An absolute path would replace this one.
        let relative = relative.as_ref();
        let relative = relative.strip_prefix("/").unwrap_or(relative);
        self.with_path(self.path.join(relative))
    }

    /// Gives `descendant`, a plain path that starts with this one, the same root.
    #[must_use]
    pub fn join_descendant(&self, descendant: &Path) -> Self {
        self.join(descendant.strip_prefix(&self.path).unwrap_or(descendant))
    }

    /// The trusted directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The plain path, without any check for links. Use it for reading that may follow links as the
    /// tools do, for arguments of git, and for messages. Write through it only right after a check.
    pub fn unchecked(&self) -> &Path {
        &self.path
    }

    /// The plain path, for writing to it or below it right away.
    ///
    /// Fails if any component below the root is a link or `..`.
    pub fn checked(&self) -> Result<&Path, DiskError> {
        self.check_no_symlinks()?;
        Ok(&self.path)
    }

    /// The whole path, for logs.
    pub fn display(&self) -> Display<'_> {
        self.path.display()
    }

    /// The last component, unless it is `..`.
    pub fn file_name(&self) -> Option<&OsStr> {
        self.path.file_name()
    }

    /// Creates a file that does not exist yet, in a directory that does.
    ///
    /// Fails if a parent below the root is a symlink, or the file exists or cannot be created.
    pub fn create_new(&self) -> Result<File, DiskError> {
        self.check_no_symlink_parents()?;
        File::create_new(&self.path).map_err(DiskError::wrap("create", &self.path))
    }

    /// Creates or overwrites a file in a private directory; unlike `write_atomically`, in place and
    /// without syncing.
    ///
    /// Fails if any component below the root is a link.
    #[cfg(all(test, unix))]
    pub(crate) fn write(&self, bytes: impl AsRef<[u8]>) -> Result<(), DiskError> {
        fs::write(self.checked()?, bytes).map_err(DiskError::wrap("write", &self.path))
    }

    /// Creates a symbolic link to the directory `target`, in a directory that exists.
    ///
    /// Fails if a parent below the root is a symlink, the path exists, or the link cannot be
    /// created.
    pub fn symlink_to_dir(&self, target: &Path) -> Result<(), DiskError> {
        self.check_no_symlink_parents()?;
        system::symlink_dir(target, &self.path)
            .map_err(DiskError::wrap("create a link at", &self.path))
    }

    /// Removes an empty directory.
    ///
    /// Fails if the path has a symlink below its root, or the directory is missing, is not empty or
    /// cannot be removed.
    pub fn remove_empty_dir(&self) -> Result<(), DiskError> {
        fs::remove_dir(self.checked()?).map_err(DiskError::wrap("remove", &self.path))
    }

    /// Replaces the last component.
    #[must_use]
    pub fn with_file_name(&self, name: impl AsRef<OsStr>) -> Self {
        self.with_path(self.path.with_file_name(name))
    }

    /// The parent directory; `None` for the root.
    pub fn parent_dir(&self) -> Option<Self> {
        if self.path == self.root {
            return None;
        }

        Some(self.with_path(self.path.parent()?.to_owned()))
    }

    /// Checks the directories between the root and the last component. They may be missing.
    ///
    /// Fails if one of them is a link or inaccessible, or the path has `..` below the root.
    pub fn check_no_symlink_parents(&self) -> Result<(), DiskError> {
        count_existing(&self.intermediate_dirs()?).map(drop)
    }

    /// Whether the path exists.
    ///
    /// Fails if it or a parent below the root is a link, `..` or inaccessible.
    pub fn checked_exists(&self) -> Result<bool, DiskError> {
        self.check_no_symlink_parents()?;
        exists_as_non_symlink(&self.path)
    }

    /// Whether the path exists, and neither it nor a parent below the root is a link. A link's
    /// target could be exchanged later.
    pub fn exists_without_links(&self) -> bool {
        matches!(self.checked_exists(), Ok(true))
    }

    /// Checks that the path cannot lead out of its root. The root itself may be a link.
    ///
    /// Fails if any component below the root is a link, `..` or inaccessible.
    pub fn check_no_symlinks(&self) -> Result<(), DiskError> {
        if self.path != self.root {
            self.checked_exists()?;
        }
        Ok(())
    }

    /// Creates the missing parents of the path, but not the path itself.
    pub(crate) fn create_parents(&self) -> Result<(), DiskError> {
        if self.path == self.root {
            return Ok(());
        }

        // Looking is cheaper than a `mkdir` that fails, which locks the parent directory.
        let dirs = self.intermediate_dirs()?;
        let existing = count_existing(&dirs)?;
        if existing == 0 {
            self.create_root()?;
        }
        dirs[existing..].iter().try_for_each(|dir| self.create_dir_if_missing(dir))
    }

    /// Creates the directory and its missing parents.
    pub(crate) fn create_all(&self) -> Result<(), DiskError> {
        if self.path == self.root {
            return self.create_root();
        }

        self.create_parents()?;
        self.create_dir_if_missing(&self.path)
    }

    fn create_root(&self) -> Result<(), DiskError> {
        // The standard library cannot create `new/.`.
        let root = self.root.components().as_path();
        if root.is_dir() {
            return Ok(());
        }
        fs::create_dir_all(root).map_err(DiskError::wrap("create the directory", root))
    }

    /// The directories between the root and the path, from the top.
    fn intermediate_dirs(&self) -> Result<Vec<PathBuf>, DiskError> {
        if self.path == self.root {
            return Ok(Vec::new());
        }

        let relative = self.path.strip_prefix(&self.root).unwrap_or(&self.path);
        let is_name = |part: Component| matches!(part, Component::Normal(_) | Component::CurDir);
        if !relative.components().all(is_name) {
            let error = io::Error::other("it leads out of its directory");
            return Err(DiskError::wrap("use", &self.path)(error));
        }

        let ancestors = self.path.ancestors().skip(1);
        let mut dirs: Vec<_> =
            ancestors.take_while(|dir| *dir != self.root).map(Path::to_owned).collect();
        dirs.reverse();
        Ok(dirs)
    }

    /// Creates a directory unless it exists. Another task may have just created it.
    fn create_dir_if_missing(&self, dir: &Path) -> Result<(), DiskError> {
        match fs::create_dir(dir) {
            Ok(()) => self.pass_access_to(dir),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                exists_as_non_symlink(dir)?;
            }
            Err(error) => return Err(DiskError::wrap("create the directory", dir)(error)),
        }
        Ok(())
    }
}

/// How many of the nested `dirs` exist. Fails if one of those is a link.
fn count_existing(dirs: &[PathBuf]) -> Result<usize, DiskError> {
    // Some systems can check a whole path in one call, which pays for a long one.
    if let [_, _, .., last] = dirs
        && system::open_without_links(last, Access::None).is_some()
    {
        return Ok(dirs.len());
    }

    for (count, dir) in dirs.iter().enumerate() {
        // Nothing can be below a missing directory.
        if !exists_as_non_symlink(dir)? {
            return Ok(count);
        }
    }
    Ok(dirs.len())
}

/// Whether a path exists. Fails if it is a link.
fn exists_as_non_symlink(dir: &Path) -> Result<bool, DiskError> {
    match fs::symlink_metadata(dir) {
        Ok(metadata) if metadata.is_symlink() => {
            Err(DiskError::wrap("use", dir)(io::Error::other(SymlinkInPathError)))
        }
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            Err(DiskError::wrap("access", dir)(error))
        }
        // Nothing can be below a file.
        Err(_) => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parent_directories_are_created_but_not_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let root = ConfinedPath::new(dir.path().join("root/."));
        let file = root.join("a/b/file");
        file.check_no_symlink_parents().unwrap();

        file.create_parents().unwrap();
        file.create_parents().unwrap();
        assert!(dir.path().join("root/a/b").is_dir() && !file.unchecked().exists());

        file.create_all().unwrap();
        assert!(file.unchecked().is_dir());
    }

    #[test]
    fn paths_that_escape_the_root_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let root = ConfinedPath::new(dir.path().join("root"));
        for relative in ["..", "../x", "a/../../x", "a/.."] {
            assert!(root.join(relative).check_no_symlink_parents().is_err(), "{relative}");
            assert!(root.join(relative).create_parents().is_err(), "{relative}");
        }

        assert!(root.join("/etc/x").unchecked().starts_with(root.unchecked()));
    }

    #[cfg(unix)]
    #[test]
    fn planted_symlinks_are_not_followed() {
        use std::os::unix::fs::symlink;

        let dir = tempfile::tempdir().unwrap();
        let outside = tempfile::tempdir().unwrap();
        symlink(outside.path(), dir.path().join("link")).unwrap();
        symlink("nowhere", dir.path().join("broken")).unwrap();
        let root = ConfinedPath::new(dir.path());

        for relative in ["link/file", "link/sub/file", "broken/file"] {
            let path = root.join(relative);
            let checks =
                [path.check_no_symlink_parents(), path.create_parents(), path.create_all()];
            let changes = [
                path.create_new().map(drop),
                path.write(""),
                path.symlink_to_dir(dir.path()),
                path.remove_empty_dir(),
            ];
            for result in checks.into_iter().chain(changes) {
                let error = result.unwrap_err();
                assert!(error.source.to_string().contains("symbolic link"), "{relative}");
            }
        }

        assert_eq!(fs::read_dir(outside.path()).unwrap().count(), 0);

        // The link itself may be replaced, and links in the root's own path are the user's.
        root.join("link").check_no_symlink_parents().unwrap();
        // Links above a root are the user's own.
        ConfinedPath::new(root.unchecked().join("link/below")).check_no_symlink_parents().unwrap();
        ConfinedPath::new(dir.path().join("link")).join("a/b").create_all().unwrap();
        assert!(outside.path().join("a/b").is_dir());
    }
}
