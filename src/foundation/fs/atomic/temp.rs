//! A temporary file next to its target. It replaces the target atomically, or is removed.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use tempfile::NamedTempFile;
use tokio::task::spawn_blocking;

use crate::fs::atomic::move_into_place::{Durability, move_into_place, sync_dir, sync_file};
use crate::fs::atomic::partial::PartialFileGuard;
use crate::fs::error::DiskError;
use crate::fs::lock::InUseMarker;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;
use crate::fs::system::ReadableBy;
use crate::fs::tree::directory::TempDir;

/// A file that is being written. Dropping it removes it; `TempFile::persist` moves it into place.
///
/// The file is locked as long as this value exists. This is how `remove_stale_temps` in another
/// process distinguishes a file in use from a leftover.
#[derive(Debug)]
pub struct TempFile {
    /// Decides what happens to a partial download. Must be dropped before the lock on the file.
    partial_guard: Option<PartialFileGuard>,
    inner: NamedTempFile,
    /// A private directory that contains the file until others may read it.
    _private_dir: Option<TempDir>,
}

impl TempFile {
    /// Creates an empty file next to `target` that everyone can read (mode 0644). Creates missing
    /// parents.
    ///
    /// Fails if a parent below the root is a symlink, or a parent or the file cannot be created.
    pub fn create_beside(target: &ConfinedPath) -> Result<Self, DiskError> {
        target.create_parents()?;

        let file = Self::create(parent_or_current_dir(target.unchecked()), ReadableBy::All)?;
        target.pass_access_to(file.path());
        Ok(file)
    }

    /// Like [`Self::create_beside`], but only this user can read the file until it is moved into
    /// place.
    ///
    /// Fails if [`Self::create_beside`] would.
    pub fn create_hidden_beside(target: &ConfinedPath) -> Result<Self, DiskError> {
        target.create_parents()?;

        let dir = target.parent_dir();
        let private_dir = TempDir::create_private_in(dir.as_ref().unwrap_or(target))?;
        let file = Self::create_beside(&private_dir.path().join("file"))?;
        Ok(Self { _private_dir: Some(private_dir), ..file })
    }

    /// Creates an empty file next to `target` that only its owner can read (mode 0600).
    ///
    /// Fails if a parent below the root is a symlink, or the directory is missing or not writable.
    pub fn create_private_beside(target: &ConfinedPath) -> Result<Self, DiskError> {
        target.check_no_symlink_parents()?;
        Self::create(parent_or_current_dir(target.unchecked()), ReadableBy::Owner)
    }

    fn create(dir: &Path, readable_by: ReadableBy) -> Result<Self, DiskError> {
        // The default options of `tempfile` would leave the file marked as temporary on Windows.
        let mut options = File::options();
        options.read(true).write(true).create_new(true);
        system::set_mode(&mut options, readable_by);

        let mut marker = InUseMarker::default();
        loop {
            let created =
                temp_builder().make_in(system::extended_length(dir), |path| options.open(path));
            let inner = created.map_err(DiskError::wrap("create a temporary file in", dir))?;
            if marker.mark(inner.as_file(), inner.path()) {
                return Ok(Self::new(inner, None));
            }
        }
    }

    pub(crate) fn new(inner: NamedTempFile, partial_guard: Option<PartialFileGuard>) -> Self {
        Self { partial_guard, inner, _private_dir: None }
    }

    /// Removes the file, even if a later run could continue it.
    pub fn discard(mut self) {
        if let Some(partial_guard) = &mut self.partial_guard {
            partial_guard.discard();
        }
    }

    /// Sets the size of the complete file in bytes. A partial download is only kept if that is at
    /// least 1 MiB.
    pub fn set_total_size(&self, size: u64) {
        if let Some(partial_guard) = &self.partial_guard {
            partial_guard.set_total_size(size);
        }
    }

    /// The path until the file is moved into place.
    pub fn path(&self) -> &Path {
        self.inner.path()
    }

    /// The open file, for reading and writing.
    pub fn file(&self) -> &File {
        self.inner.as_file()
    }

    /// Starts to write the contents to disk in the background, so that [`Self::persist`] has less
    /// to wait for.
    pub fn start_sync(&self) {
        let path = self.path().to_owned();
        // The system reports a failed write only once per open file. Syncing a separately opened
        // file leaves the error for `persist` to see.
        spawn_blocking(move || File::open(path).and_then(|file| file.sync_data()));
    }

    /// Moves the file to `target`, and replaces any existing entry.
    ///
    /// Fails if the file cannot be synced or moved; the target is then unchanged. Syncing the
    /// directory can also fail, after the move.
    pub fn persist(self, target: &ConfinedPath, durability: Durability) -> Result<(), DiskError> {
        if durability == Durability::Synced {
            self.sync(target)?;
        }

        move_into_place(&ConfinedPath::from_file(self.path()), target, durability)?;
        self.keep();
        Ok(())
    }

    /// Like a synced [`Self::persist`], but returns `false` and removes the file if `target` is a
    /// regular file. That is one atomic step on all file systems with exclusive renames or hard
    /// links.
    ///
    /// Fails if [`Self::persist`] would.
    pub fn persist_new(mut self, target: &ConfinedPath) -> Result<bool, DiskError> {
        let path = target.unchecked();
        target.check_no_symlink_parents()?;
        self.sync(target)?;

        if let Err(failure) = self.inner.persist_noclobber(system::extended_length(path)) {
            self.inner = failure.file;
            if path.is_file() && !path.is_symlink() {
                self.discard();
                return Ok(false);
            }
            return self.persist(target, Durability::Synced).map(|()| true);
        }

        if let Some(partial_guard) = self.partial_guard {
            partial_guard.disarm();
        }
        sync_dir(parent_or_current_dir(path))?;
        Ok(true)
    }

    pub(crate) fn sync(&self, target: &ConfinedPath) -> Result<(), DiskError> {
        sync_file(self.file()).map_err(DiskError::wrap("write", target.unchecked()))
    }

    /// Closes the file without deleting it, after it has been renamed.
    fn keep(mut self) {
        self.inner.disable_cleanup(true);
        if let Some(partial_guard) = self.partial_guard {
            partial_guard.disarm();
        }
    }
}

impl Write for TempFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.inner.as_file_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.as_file_mut().flush()
    }
}

/// The prefix of all temporary files and directories. `terraform` and `tofu` ignore such names.
pub(crate) const TEMP_PREFIX: &str = ".provender-";

/// The suffix of temporary files, which distinguishes them from our other hidden files.
pub(crate) const TEMP_SUFFIX: &str = ".tmp";

/// The suffix of partial downloads.
pub(crate) const PART_SUFFIX: &str = ".part";

/// The naming scheme of temporary files and directories.
pub(crate) fn temp_builder() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(TEMP_PREFIX).suffix(TEMP_SUFFIX).rand_bytes(10);
    builder
}

/// Whether a path is one of our temporary files or partial downloads. The name alone is not enough,
/// since a directory with such a name could hide files.
pub fn is_temp_file(path: &Path) -> bool {
    is_temp_name(&path.file_name().unwrap_or_default().to_string_lossy())
        && path.symlink_metadata().is_ok_and(|metadata| metadata.is_file())
}

/// Whether `name` follows the naming scheme of temporary files or partial downloads.
pub fn is_temp_name(name: &str) -> bool {
    let Some(rest) = name.strip_prefix(TEMP_PREFIX) else {
        return false;
    };

    let stem = rest.strip_suffix(PART_SUFFIX).or_else(|| rest.strip_suffix(TEMP_SUFFIX));
    stem.is_some_and(|stem| stem.chars().all(|c| c.is_ascii_alphanumeric()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn persist_replaces_the_target_and_leaves_nothing_else() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("target");
        std::fs::write(target.unchecked(), "old").unwrap();

        let mut temp = TempFile::create_beside(&target).unwrap();
        let name = temp.path().file_name().unwrap().to_str().unwrap().to_owned();
        assert!(name.starts_with(TEMP_PREFIX) && name.ends_with(TEMP_SUFFIX), "{name}");

        temp.write_all(b"new").unwrap();
        assert_eq!(std::fs::read(target.unchecked()).unwrap(), b"old");

        temp.persist(&target, Durability::Synced).unwrap();
        assert_eq!(std::fs::read(target.unchecked()).unwrap(), b"new");
        assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 1);
    }

    #[cfg(unix)]
    #[test]
    fn attempts_are_limited_if_others_lock_first() {
        let locked = NamedTempFile::new().unwrap();
        locked.as_file().lock().unwrap();
        let reopened = locked.reopen().unwrap();
        let mut marker = InUseMarker::default();

        let attempts = (1..100).find(|_| marker.mark(&reopened, locked.path()));
        assert_eq!(attempts, Some(InUseMarker::MAX_ATTEMPTS));
    }

    #[test]
    fn drop_removes_the_file() {
        let root = tempfile::tempdir().unwrap();
        drop(TempFile::create_beside(&ConfinedPath::new(root.path()).join("target")).unwrap());
        assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 0);
    }

    #[test]
    fn names_the_missing_directory() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("none/target");
        let error = TempFile::create_private_beside(&target).unwrap_err();
        assert_eq!(error.path, root.path().join("none"));
    }

    #[test]
    fn only_files_with_exact_names_are_temp_files() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("target");
        assert!(is_temp_file(TempFile::create_beside(&target).unwrap().path()));

        for (name, is_temp) in [
            (".provender-0a1b.part", true),
            (".provender-x.html", false),
            (".provender-x.html.tmp", false),
            (".provender-x", false),
            ("x.tmp", false),
        ] {
            std::fs::write(root.path().join(name), "").unwrap();
            assert_eq!(is_temp_file(&root.path().join(name)), is_temp, "{name}");
        }

        let dir = root.path().join(".provender-dir.tmp");
        std::fs::create_dir(&dir).unwrap();
        assert!(!is_temp_file(&dir));
    }

    #[test]
    fn parent_of_a_bare_name_is_the_working_directory() {
        assert_eq!(parent_or_current_dir(Path::new("file")), Path::new("."));
        assert_eq!(parent_or_current_dir(Path::new("a/file")), Path::new("a"));
    }
}
