//! Paths below a directory that the user specified, on which links are not followed.
//!
//! Repositories and mirrors may come from strangers, including the links in them:
//! `.terraform/modules` may point to `~/.config`, and `archives/HOST` in a mirror to `~/.ssh`.
//! Checking the text of a path is not enough, because links are on the disk. Everything that
//! creates, replaces, deletes or locks files therefore takes a [`RootedPath`]. It knows which part
//! the user specified, and refuses links and `..` after that part.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::path::{Component, Display, Path, PathBuf};

use crate::disk::{DiskError, system};

/// A symbolic link on the way to a file. Writing through it would break promise 2.
#[derive(Debug, thiserror::Error)]
#[error("it is a symbolic link, which could point elsewhere")]
pub(super) struct LinkOnTheWay;

/// A path that starts with a trusted directory, which the user specified or this program owns.
/// Links on the way to that directory are allowed; links below it are not followed. The last
/// component may be a link, which is itself replaced or deleted.
///
/// It does not convert to a [`Path`] implicitly, so that no call skips the check by accident.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RootedPath {
    root: PathBuf,
    path: PathBuf,
}

impl RootedPath {
    /// Creates a path from a directory that the user specified or this program owns.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        let root = root.into();
        Self { path: root.clone(), root }
    }

    /// Creates a path from a file that the user specified. Its directory becomes the root.
    pub fn of_file(file: &Path) -> Self {
        match (file.parent(), file.file_name()) {
            (Some(dir), Some(name)) => Self::new(dir).join(name),
            _ => Self::new(file),
        }
    }

    /// Appends a relative path. If it leads outside, later operations refuse it.
    #[must_use]
    pub fn join(&self, below: impl AsRef<Path>) -> Self {
        // An absolute path would replace this one.
        let below = below.as_ref();
        let below = below.strip_prefix("/").unwrap_or(below);
        Self { root: self.root.clone(), path: self.path.join(below) }
    }

    /// Converts a path that was found below this one.
    #[must_use]
    pub fn at(&self, found: &Path) -> Self {
        self.join(found.strip_prefix(&self.path).unwrap_or(found))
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

    /// The plain path, for writing to it or below it right away. Fails if the path is a link or there
    /// is one on the way.
    pub fn checked(&self) -> Result<&Path, DiskError> {
        self.refuse_all_links()?;
        Ok(&self.path)
    }

    /// The path for messages.
    pub fn display(&self) -> Display<'_> {
        self.path.display()
    }

    /// The last component, unless it is `..`.
    pub fn file_name(&self) -> Option<&OsStr> {
        self.path.file_name()
    }

    /// Creates a file that does not exist yet, in a directory that does. Fails if there is a link on
    /// the way.
    pub fn create_new(&self) -> Result<File, DiskError> {
        self.refuse_links()?;
        File::create_new(&self.path).map_err(DiskError::on("create", &self.path))
    }

    /// Creates or overwrites a file in a private directory; unlike
    /// [`write_atomically`](crate::disk::write_atomically), in place and without syncing. Fails if
    /// the path is a link or there is one on the way.
    pub fn write(&self, bytes: impl AsRef<[u8]>) -> Result<(), DiskError> {
        fs::write(self.checked()?, bytes).map_err(DiskError::on("write", &self.path))
    }

    /// Creates a symbolic link to the directory `target`, in a directory that exists. Fails if there
    /// is a link on the way.
    pub fn symlink_to_dir(&self, target: &Path) -> Result<(), DiskError> {
        self.refuse_links()?;
        system::symlink_dir(target, &self.path)
            .map_err(DiskError::on("create a link at", &self.path))
    }

    /// Removes an empty directory. Fails if the path is a link or there is one on the way.
    pub fn remove_empty_dir(&self) -> Result<(), DiskError> {
        fs::remove_dir(self.checked()?).map_err(DiskError::on("remove", &self.path))
    }

    /// Replaces the last component.
    #[must_use]
    pub fn with_file_name(&self, name: impl AsRef<OsStr>) -> Self {
        Self { root: self.root.clone(), path: self.path.with_file_name(name) }
    }

    /// The directory that holds the path; the root itself ends the way up.
    pub fn dir(&self) -> Option<Self> {
        let is_root = self.path == self.root;
        let path = self.path.parent().filter(|_| !is_root)?.to_owned();
        Some(Self { root: self.root.clone(), path })
    }

    /// Fails if there is a link or `..` on the way from the root to the path. Does not check the
    /// last component.
    pub fn refuse_links(&self) -> Result<(), DiskError> {
        for dir in self.ways()? {
            // Nothing can be below a missing directory.
            if !is_there(&dir)? {
                break;
            }
        }
        Ok(())
    }

    /// Whether the path exists. Fails if it is a link or there is one on the way.
    pub fn is_there(&self) -> Result<bool, DiskError> {
        self.refuse_links()?;
        is_there(&self.path)
    }

    /// Whether the path exists, without any link on the way. The target of one could be exchanged later.
    pub fn exists_without_links(&self) -> bool {
        self.is_there().is_ok_and(|it| it)
    }

    /// Fails if there is a link on the way to the path, or if it is one. Its root may be one.
    pub fn refuse_all_links(&self) -> Result<(), DiskError> {
        if self.path != self.root {
            self.is_there()?;
        }
        Ok(())
    }

    /// Creates the missing directories on the way to the path, but not the path itself.
    pub(super) fn make_parents(&self) -> Result<(), DiskError> {
        if self.path != self.root {
            self.make_root()?;
        }
        self.ways()?.iter().try_for_each(|dir| make_dir(dir))
    }

    /// Creates the directory and its missing parents.
    pub(super) fn make_all(&self) -> Result<(), DiskError> {
        if self.path == self.root {
            return self.make_root();
        }
        self.make_parents()?;
        make_dir(&self.path)
    }

    fn make_root(&self) -> Result<(), DiskError> {
        // The standard library cannot create `new/.`.
        let root = self.root.components().as_path();
        fs::create_dir_all(root).map_err(DiskError::on("create the directory", root))
    }

    /// The directories between the root and the path, from the top.
    fn ways(&self) -> Result<Vec<PathBuf>, DiskError> {
        let below = self.path.strip_prefix(&self.root).unwrap_or(&self.path);
        let is_name = |part: Component| matches!(part, Component::Normal(_) | Component::CurDir);
        if !below.components().all(is_name) {
            let error = io::Error::other("it leads out of its directory");
            return Err(DiskError::on("use", &self.path)(error));
        }
        let above = self.path.ancestors().skip(1);
        let mut ways: Vec<_> =
            above.take_while(|dir| *dir != self.root).map(Path::to_owned).collect();
        ways.reverse();
        Ok(ways)
    }
}

/// Creates a directory unless it exists. Another task may have just created it.
fn make_dir(dir: &Path) -> Result<(), DiskError> {
    match fs::create_dir(dir) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
            Err(DiskError::on("create the directory", dir)(error))
        }
        Ok(()) | Err(_) => is_there(dir).map(|_| ()),
    }
}

/// Whether a path exists. Fails if it is a link.
fn is_there(dir: &Path) -> Result<bool, DiskError> {
    match fs::symlink_metadata(dir) {
        Ok(found) if found.is_symlink() => {
            Err(DiskError::on("use", dir)(io::Error::other(LinkOnTheWay)))
        }
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            Err(DiskError::on("access", dir)(error))
        }
        // Nothing can be below a file.
        Err(_) => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_are_made_on_the_way_but_not_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let root = RootedPath::new(dir.path().join("root/."));
        let file = root.join("a/b/file");
        file.refuse_links().unwrap();
        file.make_parents().unwrap();
        file.make_parents().unwrap();
        assert!(dir.path().join("root/a/b").is_dir() && !file.unchecked().exists());
        file.make_all().unwrap();
        assert!(file.unchecked().is_dir());
    }

    #[test]
    fn paths_that_climb_out_of_the_root_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let root = RootedPath::new(dir.path().join("root"));
        for below in ["..", "../x", "a/../../x", "a/.."] {
            assert!(root.join(below).refuse_links().is_err(), "{below}");
            assert!(root.join(below).make_parents().is_err(), "{below}");
        }
        assert!(root.join("/etc/x").unchecked().starts_with(root.unchecked()));
    }

    #[cfg(unix)]
    #[test]
    fn planted_links_lead_nowhere() {
        use std::os::unix::fs::symlink;

        let [dir, outside] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        symlink(outside.path(), dir.path().join("link")).unwrap();
        symlink("nowhere", dir.path().join("broken")).unwrap();
        let root = RootedPath::new(dir.path());
        for below in ["link/file", "link/sub/file", "broken/file"] {
            let path = root.join(below);
            let checks = [path.refuse_links(), path.make_parents(), path.make_all()];
            let changes = [
                path.create_new().map(drop),
                path.write(""),
                path.symlink_to_dir(dir.path()),
                path.remove_empty_dir(),
            ];
            for result in checks.into_iter().chain(changes) {
                let error = result.unwrap_err();
                assert!(error.source.to_string().contains("symbolic link"), "{below}");
            }
        }
        assert_eq!(fs::read_dir(outside.path()).unwrap().count(), 0);
        // The link itself may be replaced, and links on the way to the root are the user's.
        root.join("link").refuse_links().unwrap();
        RootedPath::new(dir.path().join("link")).join("a/b").make_all().unwrap();
        assert!(outside.path().join("a/b").is_dir());
    }
}
