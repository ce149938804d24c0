//! Creating and removing directories, and moving them into place as a whole. Never follows symbolic
//! links.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use crate::diagnostic::UserDisplay;
use crate::fs::error::DiskError;
use crate::fs::lock::{FileLock, InUseMarker};
use crate::fs::normalize::parent_or_current_dir;
use crate::fs::rooted_path::RootedPath;
use crate::fs::system;
use crate::fs::temp_name::temp_builder;

/// Creates `path` and its missing parents.
pub fn create_dir_all(path: &RootedPath) -> Result<(), DiskError> {
    path.create_all()
}

/// Removes what is at `path`: a directory with its contents, a file, or a link (not its target).
///
/// Succeeds if the path does not exist.
pub fn remove_dir_all(path: &RootedPath) -> Result<(), DiskError> {
    path.check_no_symlink_parents()?;
    remove_all(path.unchecked())
}

/// Removes what is at a path that has already been checked for links.
fn remove_all(path: &Path) -> Result<(), DiskError> {
    match remove(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(DiskError::wrap("remove", path)(error))
        }
        _ => Ok(()),
    }
}

fn remove(path: &Path) -> io::Result<()> {
    let kind = fs::symlink_metadata(path)?.file_type();
    // On Windows, a link to a directory is removed like a directory. The standard library removes
    // both without following links.
    if kind.is_dir() || (cfg!(windows) && kind.is_symlink() && path.is_dir()) {
        fs::remove_dir_all(path)
    } else {
        fs::remove_file(path)
    }
}

/// A directory that is being filled. Dropping it removes it; [`TempDir::persist`] moves it into
/// place.
#[derive(Debug)]
pub struct TempDir {
    path: RootedPath,
    inner: tempfile::TempDir,
    /// Prevents other processes from treating the directory as a leftover. Has no file where
    /// directories cannot be locked.
    _lock: FileLock,
}

impl TempDir {
    /// Creates an empty directory next to `target`. Creates missing parents.
    pub fn create_beside(target: &RootedPath) -> Result<Self, DiskError> {
        target.create_parents()?;
        Self::create(&temp_builder(), parent_or_current_dir(target.unchecked()))
    }

    /// Creates an empty directory in `dir` that only its owner can access (mode 0700), for secrets.
    pub fn create_private_in(dir: &RootedPath) -> Result<Self, DiskError> {
        create_dir_all(dir)?;
        let mut builder = temp_builder();
        system::set_private_dir_mode(&mut builder);
        Self::create(&builder, dir.unchecked())
    }

    fn create(builder: &tempfile::Builder<'_, '_>, dir: &Path) -> Result<Self, DiskError> {
        let mut marker = InUseMarker::default();
        loop {
            let created = builder.tempdir_in(dir);
            let inner = created.map_err(DiskError::wrap("create a temporary directory in", dir))?;
            if let Some(lock) = lock_dir(inner.path(), &mut marker)? {
                return Ok(Self { path: RootedPath::new(inner.path()), inner, _lock: lock });
            }
        }
    }

    /// The path until the directory is moved into place.
    pub fn path(&self) -> &RootedPath {
        &self.path
    }

    /// Moves the directory to `target`, which it replaces like [`move_dir_unsynced`]. The
    /// files inside are not synced either.
    pub fn persist(self, target: &RootedPath) -> Result<(), DiskError> {
        move_dir_unsynced(&self.path, target)?;
        // The directory has been moved, so there is nothing to remove.
        let _ = self.inner.keep();
        Ok(())
    }
}

/// Locks a new directory if the system supports it; `None` if another process has just removed it
/// as a leftover.
fn lock_dir(path: &Path, marker: &mut InUseMarker) -> Result<Option<FileLock>, DiskError> {
    if !cfg!(unix) {
        return Ok(Some(FileLock::from_locked_file(None)));
    }

    let dir = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(DiskError::wrap("open", path))?,
    };
    Ok(marker.mark(&dir, path).then(|| FileLock::from_locked_file(Some(dir))))
}

/// Moves the directory `from` to `to`, which may be missing, a directory, a file or a link.
///
/// Both must be on the same file system. If the system can swap two names, `to` exists at all
/// times. Otherwise the old directory is moved aside first, and restored if the move fails. What
/// was at `to` is removed, but not the target of a link. The files inside are not synced.
pub fn move_dir_synced(from: &RootedPath, to: &RootedPath) -> Result<(), DiskError> {
    move_dir_unsynced(from, to)?;
    let dir = parent_or_current_dir(to.unchecked());
    system::sync_dir(dir).map_err(DiskError::wrap("sync the directory", dir))
}

/// Moves a file or directory, and creates the missing parents of `to`.
pub fn move_creating_parents(from: &RootedPath, to: &RootedPath) -> Result<(), DiskError> {
    from.check_no_symlink_parents()?;
    to.create_parents()?;
    move_dir_synced(from, to)
}

/// Like [`move_dir_synced`], for callers that move many directories and sync once.
pub fn move_dir_unsynced(from: &RootedPath, to: &RootedPath) -> Result<(), DiskError> {
    // The path of a root may contain symlinks.
    if from.parent_dir().is_some() {
        from.check_no_symlink_parents()?;
    }
    to.check_no_symlink_parents()?;

    let from = from.unchecked();
    if rename_if_absent(from, to.unchecked())? {
        return Ok(());
    }

    match replace(from, to) {
        Err(error) if error.source.kind() == io::ErrorKind::CrossesDevices => {
            remove_and_rename(from, to)
        }
        replaced => replaced,
    }
}

/// Marks a directory whose other entries are being removed.
const INCOMPLETE_MARKER: &str = ".provender-incomplete";

/// Replaces a directory in a layer of a container image, which overlayfs can remove but not rename.
fn remove_and_rename(from: &Path, to: &RootedPath) -> Result<(), DiskError> {
    let staging = TempDir::create_beside(to)?;
    // Creating the temporary directory has checked for links.
    let to = to.unchecked();

    let new = staging.path().unchecked().join("new");
    // If `from` really is on another file system, this fails before anything is removed.
    fs::rename(from, &new).map_err(DiskError::wrap("replace", to))?;

    if !to.is_symlink() && to.is_dir() {
        let marker = to.join(INCOMPLETE_MARKER);
        fs::create_dir_all(&marker).map_err(DiskError::wrap("create", &marker))?;
        for entry in fs::read_dir(to).map_err(DiskError::wrap("read the directory", to))?.flatten()
        {
            if entry.file_name() != INCOMPLETE_MARKER {
                remove_all(&entry.path())?;
            }
        }
    }

    remove_all(to)?;
    fs::rename(&new, to).map_err(DiskError::wrap("replace", to))
}

/// Whether a run was killed while it removed `dir` in order to replace it (promise 10).
pub fn is_incomplete(dir: &Path) -> bool {
    dir.join(INCOMPLETE_MARKER).exists()
}

fn replace(from: &Path, to: &RootedPath) -> Result<(), DiskError> {
    if system::swap(from, to.unchecked()).map_err(DiskError::wrap("replace", to.unchecked()))? {
        remove_all(from)
    } else {
        rename_in_two_steps(from, to)
    }
}

/// Renames `from` if nothing is at `to`. Returns `false` if something is, even if it appeared just
/// now.
fn rename_if_absent(from: &Path, to: &Path) -> Result<bool, DiskError> {
    let is_absent = || to.symlink_metadata().is_err();
    if !is_absent() {
        return Ok(false);
    }

    match fs::rename(from, to) {
        Ok(()) => Ok(true),
        // Another process was faster.
        Err(_) if !is_absent() => Ok(false),
        Err(error) => Err(DiskError::wrap("rename a directory to", to)(error)),
    }
}

fn rename_in_two_steps(from: &Path, to: &RootedPath) -> Result<(), DiskError> {
    let backup = TempDir::create_beside(to)?;
    // Creating the temporary directory has checked for links.
    let to = to.unchecked();

    let old = backup.path().unchecked().join("old");
    fs::rename(to, &old).map_err(DiskError::wrap("move aside", to))?;

    if let Err(error) = fs::rename(from, to) {
        // Restore the old state. If that fails as well, report only the first error.
        if fs::rename(&old, to).is_err() {
            tracing::warn!(
                "the previous content of `{}` is in `{}`",
                to.user_display(),
                old.user_display()
            );
            let _ = backup.inner.keep();
        }
        return Err(DiskError::wrap("replace", to)(error));
    }

    remove_all(backup.path().unchecked())
}

#[cfg(test)]
mod tests {
    use super::*;

    type Replace = fn(&RootedPath, &RootedPath) -> Result<(), DiskError>;

    const REPLACEMENTS: [Replace; 3] = [
        move_dir_synced,
        |from, to| rename_in_two_steps(from.unchecked(), to),
        |from, to| remove_and_rename(from.unchecked(), to),
    ];

    fn create_dir_with_file(path: &RootedPath, file: &str) {
        let path = path.unchecked();
        fs::create_dir_all(path).unwrap();
        fs::write(path.join(file), "").unwrap();
    }

    #[test]
    fn persists_to_a_missing_target() {
        let root = tempfile::tempdir().unwrap();
        let target = RootedPath::new(root.path()).join("target");
        let temp = TempDir::create_beside(&target).unwrap();
        fs::write(temp.path().join("new").unchecked(), "").unwrap();

        temp.persist(&target).unwrap();

        assert!(target.join("new").unchecked().is_file());
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }

    #[test]
    fn replaces_a_whole_directory() {
        for replace in REPLACEMENTS {
            let root = tempfile::tempdir().unwrap();
            let from = RootedPath::new(root.path()).join("from");
            let target = RootedPath::new(root.path()).join("target");
            create_dir_with_file(&target, "old");
            create_dir_with_file(&from, "new");

            replace(&from, &target).unwrap();

            assert!(
                target.join("new").unchecked().is_file()
                    && !target.join("old").unchecked().exists()
            );
            assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
        }
    }

    #[cfg(any(target_os = "linux", target_os = "macos"))]
    #[test]
    fn concurrent_renames_to_one_target_all_succeed() {
        let root = tempfile::tempdir().unwrap();
        let barrier = std::sync::Barrier::new(4);
        let rename_many = &|thread: usize| {
            let rename = |round: usize| {
                let from = RootedPath::new(root.path()).join(format!("from-{thread}"));
                create_dir_with_file(&from, "new");
                barrier.wait();
                move_dir_synced(&from, &RootedPath::new(root.path()).join(format!("to-{round}")))
                    .err()
            };
            (0..200).filter_map(rename).collect::<Vec<_>>()
        };

        let failed: Vec<_> = std::thread::scope(|scope| {
            let threads = [0, 1, 2, 3].map(|thread| scope.spawn(move || rename_many(thread)));
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });

        assert!(failed.is_empty(), "{failed:?}");
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 200);
    }

    #[test]
    fn failed_replacement_leaves_the_old_directory() {
        let root = tempfile::tempdir().unwrap();
        let target = RootedPath::new(root.path()).join("target");
        create_dir_with_file(&target, "old");

        rename_in_two_steps(RootedPath::new(root.path()).join("none").unchecked(), &target)
            .unwrap_err();
        assert!(target.join("old").unchecked().is_file());

        move_dir_synced(&RootedPath::new(root.path()).join("none"), &target).unwrap_err();
        assert!(target.join("old").unchecked().is_file());
    }

    #[test]
    fn removing_a_missing_path_succeeds() {
        let root = tempfile::tempdir().unwrap();
        remove_dir_all(&RootedPath::new(root.path()).join("none")).unwrap();
    }

    #[cfg(unix)]
    #[test]
    fn private_directory_has_mode_0700() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let private = TempDir::create_private_in(&RootedPath::new(root.path())).unwrap();
        let mode = private.path().unchecked().metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
    }

    #[cfg(unix)]
    #[test]
    fn removing_a_symlink_keeps_its_target() {
        let root = tempfile::tempdir().unwrap();
        let link = RootedPath::new(root.path()).join("link");
        let outside = RootedPath::new(root.path()).join("outside");
        create_dir_with_file(&outside, "theirs");
        std::os::unix::fs::symlink(outside.unchecked(), link.unchecked()).unwrap();

        remove_dir_all(&link).unwrap();

        assert!(link.unchecked().symlink_metadata().is_err());
        assert!(outside.join("theirs").unchecked().is_file());
    }

    #[cfg(unix)]
    #[test]
    fn replacing_a_symlink_keeps_its_target() {
        for replace in REPLACEMENTS {
            let root = tempfile::tempdir().unwrap();
            let link = RootedPath::new(root.path()).join("link");
            let outside = RootedPath::new(root.path()).join("outside");
            create_dir_with_file(&outside, "theirs");
            create_dir_with_file(&RootedPath::new(root.path()).join("from"), "new");
            std::os::unix::fs::symlink(outside.unchecked(), link.unchecked()).unwrap();

            replace(&RootedPath::new(root.path()).join("from"), &link).unwrap();

            assert!(
                link.unchecked().symlink_metadata().unwrap().is_dir()
                    && link.join("new").unchecked().is_file()
            );
            assert!(outside.join("theirs").unchecked().is_file());
        }
    }
}
