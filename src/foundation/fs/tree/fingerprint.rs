//! Detecting changes to a file without reading it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata, OpenOptions};
use std::io;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, SystemTime, SystemTimeError, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use walkdir::DirEntry;

use crate::fs::error::{DiskError, not_regular_file_error};
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::to_slash_string;
use crate::fs::system;
use crate::fs::system::FileIdentity;
use crate::fs::tree::walk::{WalkLimits, walk};
use crate::hash::Sha256Digest;

/// How far files are dated back, so that later changes cannot fall into the same tick of a coarse
/// clock.
const BACKDATE_BY: Duration = Duration::from_secs(10);

/// File system clocks tick every few milliseconds. A file that changed just now could change again
/// within the same tick and keep its fingerprint.
const CLOCK_TICK: Duration = Duration::from_millis(20);

/// The size, times and inode of a regular file. Files with the same fingerprint have the same
/// content. With `changed_ns`, this is true even if a program has set the other times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileFingerprint {
    /// The size of the file in bytes.
    pub size: u64,
    /// When the content last changed, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// The inode number, or on Windows the time of creation.
    pub inode: u64,
    /// The permissions, which all hard links share; 0 if the system has none.
    pub mode: u32,
    /// When anything about the file last changed, including its names, in nanoseconds since 1970.
    /// Programs cannot set this time. 0 if the system has none, and for a file with several hard
    /// links: each new link would change it.
    pub changed_ns: i64,
}

/// The part of a [`FileFingerprint`] that `tar` and `zip` preserve. Any program can set it, so it
/// only suits trusted files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PortableFingerprint {
    /// The size of the file in bytes.
    pub size: u64,
    /// When the content last changed, in whole seconds since 1970.
    pub mtime: u64,
    /// The permissions; 0 if the system has none.
    pub mode: u32,
}

impl FileFingerprint {
    /// The part of the fingerprint that survives archiving and restoring the file.
    pub fn portable(&self) -> PortableFingerprint {
        let mtime = Duration::from_nanos(self.mtime_ns.unsigned_abs()).as_secs();
        PortableFingerprint { size: self.size, mtime, mode: self.mode }
    }

    /// The fingerprint of the file at `path`. Does not follow links.
    ///
    /// Fails if `path` is missing, inaccessible or not a regular file.
    pub fn read(path: &Path) -> Result<Self, DiskError> {
        let read_metadata = || Self::from_metadata(&fs::symlink_metadata(path)?);
        read_metadata().map_err(DiskError::wrap("access", path))
    }

    /// Whether the file is old enough that a later change must have another fingerprint.
    pub fn is_reliable(&self) -> bool {
        self.inode != 0 && self.age().is_ok_and(|age| age >= CLOCK_TICK)
    }

    /// The time since the last change.
    fn age(&self) -> Result<Duration, SystemTimeError> {
        let nanos = if self.changed_ns == 0 { self.mtime_ns } else { self.changed_ns };
        let changed = Duration::from_nanos(u64::try_from(nanos).unwrap_or_default());
        SystemTime::now().duration_since(UNIX_EPOCH + changed)
    }

    fn from_metadata(metadata: &Metadata) -> io::Result<Self> {
        if !metadata.is_file() {
            return Err(not_regular_file_error());
        }
        Self::from_entry_metadata(metadata)
    }

    /// The fingerprint of any directory entry, including a directory or a symlink.
    fn from_entry_metadata(metadata: &Metadata) -> io::Result<Self> {
        let age = metadata.modified()?.duration_since(UNIX_EPOCH);
        let nanos = age.map_or(0, |age| age.as_nanos());
        let FileIdentity { inode, mode, changed_ns } = system::identity(metadata);

        Ok(Self {
            size: metadata.len(),
            mtime_ns: i64::try_from(nanos).unwrap_or(i64::MAX),
            inode,
            mode,
            changed_ns,
        })
    }
}

/// The fingerprints of all files below `dir`, by relative path with `/`.
///
/// Fails if the tree cannot be listed, or contains a symlink, a pipe or a device.
pub fn fingerprint_files(dir: &Path) -> Result<BTreeMap<String, FileFingerprint>, DiskError> {
    let mut fingerprints = BTreeMap::new();
    for entry in walk(dir, WalkLimits::default()) {
        let entry = entry?;
        if !entry.file_type().is_dir() {
            fingerprints
                .insert(path_key(entry.relative_path()), FileFingerprint::read(entry.path())?);
        }
    }

    Ok(fingerprints)
}

/// One fingerprint for `dir` and everything below it, except for `.git`. Reads no file, and follows
/// no symlink. It differs for a copy, and cannot be computed before the files exist.
///
/// Fails if a directory cannot be listed, or an entry is inaccessible or disappears meanwhile.
pub fn fingerprint_tree(dir: &Path) -> Result<Sha256Digest, DiskError> {
    fingerprint_entries(dir, |_| {})
}

/// Like [`fingerprint_tree`], for files that were just written. It dates them back by a few seconds
/// first, so that any later write changes the fingerprint.
///
/// Also fails if `dir` has a symlink below its root.
pub fn backdate_and_fingerprint_tree(dir: &ConfinedPath) -> Result<Sha256Digest, DiskError> {
    fingerprint_entries(dir.checked()?, backdater())
}

fn fingerprint_entries(dir: &Path, prepare: impl Fn(&DirEntry)) -> Result<Sha256Digest, DiskError> {
    let mut bytes = Vec::new();
    append_fingerprint(&mut bytes, dir)?;

    let mut entries = walk(dir, WalkLimits::default());
    while let Some(entry) = entries.next().transpose()? {
        if entry.file_name() == ".git" {
            entries.exclude(&entry);
            continue;
        }

        prepare(&entry);
        bytes.extend(entry.relative_path().as_os_str().as_encoded_bytes());
        bytes.push(0);
        append_fingerprint(&mut bytes, entry.path())?;
    }

    Ok(Sha256Digest::compute(&bytes))
}

/// Like [`fingerprint_tree`], for exactly these `paths`.
///
/// Fails if one of them is missing or inaccessible.
pub fn fingerprint_paths(
    paths: impl Iterator<Item = impl AsRef<Path>>,
) -> Result<Sha256Digest, DiskError> {
    let mut bytes = Vec::new();
    for path in paths {
        append_fingerprint(&mut bytes, path.as_ref())?;
    }

    Ok(Sha256Digest::compute(&bytes))
}

fn append_fingerprint(bytes: &mut Vec<u8>, path: &Path) -> Result<(), DiskError> {
    let read = || FileFingerprint::from_entry_metadata(&fs::symlink_metadata(path)?);
    let fingerprint = read().map_err(DiskError::wrap("access", path))?;

    bytes.extend(fingerprint.size.to_le_bytes());
    bytes.extend(fingerprint.mtime_ns.to_le_bytes());
    bytes.extend(fingerprint.inode.to_le_bytes());
    bytes.extend(fingerprint.mode.to_le_bytes());
    bytes.extend(fingerprint.changed_ns.to_le_bytes());
    Ok(())
}

/// The relative paths of all directories below `dir`.
///
/// Fails if `dir` or a directory below it cannot be listed.
pub fn list_dirs_recursively(dir: &Path) -> Result<BTreeSet<String>, DiskError> {
    let mut dirs = BTreeSet::new();
    for entry in walk(dir, WalkLimits::default()) {
        let entry = entry?;
        if entry.file_type().is_dir() {
            dirs.insert(path_key(entry.relative_path()));
        }
    }

    Ok(dirs)
}

/// Waits until a change to any existing file must show in its fingerprint.
pub fn wait_for_clock_tick() {
    sleep(CLOCK_TICK);
}

/// Like [`fingerprint_files`], but dates the files back like [`backdate_and_fingerprint_tree`].
///
/// Also fails if `dir` has a symlink below its root.
pub fn backdate_and_fingerprint(
    dir: &ConfinedPath,
) -> Result<BTreeMap<String, FileFingerprint>, DiskError> {
    let dir = dir.checked()?;
    let backdate = backdater();
    for entry in walk(dir, WalkLimits::default()) {
        backdate(&entry?);
    }
    fingerprint_files(dir)
}

/// A function that dates a file back by a few seconds. A file whose time cannot be set keeps it.
fn backdater() -> impl Fn(&DirEntry) {
    // Zip files store only even seconds.
    let since_epoch = UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(BACKDATE_BY);
    let time = UNIX_EPOCH + Duration::from_secs(since_epoch.as_secs() / 2 * 2);

    move |entry| {
        if entry.file_type().is_file() {
            set_modified(entry.path(), time).unwrap_or_else(|error| log_failure(&error));
        }
    }
}

/// Gives the files below `dir` the modes and times in `files`, whose keys are those of
/// [`fingerprint_files`].
///
/// Fails if `dir` has a symlink below its root, or a file cannot be listed or changed.
pub fn restore_fingerprints(
    dir: &ConfinedPath,
    files: &BTreeMap<String, PortableFingerprint>,
) -> Result<(), DiskError> {
    for entry in walk(dir.checked()?, WalkLimits::default()) {
        let entry = entry?;
        let path = entry.path();

        if entry.file_type().is_file()
            && let Some(file) = files.get(&path_key(entry.relative_path()))
            && let Some(time) = UNIX_EPOCH.checked_add(Duration::from_secs(file.mtime))
        {
            system::change_mode(path, file.mode)
                .map_err(DiskError::wrap("set the mode of", path))?;
            set_modified(path, time)?;
        }
    }

    Ok(())
}

/// Sets the modification time of the empty file at `path` to now. Creates the file if it is
/// missing. A failure is only logged: the file may be read-only.
pub fn touch(path: &ConfinedPath) {
    let touch = |path: &Path| {
        let file = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
        // Only the owner may set a time, but truncation updates it for any writer.
        file.set_modified(SystemTime::now()).or_else(|_| file.set_len(0))
    };

    let touched = path
        .checked()
        .and_then(|path| touch(path).map_err(DiskError::wrap("set the time of", path)));
    touched.unwrap_or_else(|error| log_failure(&error));
}

fn log_failure(error: &DiskError) {
    tracing::debug!("{error}: {}", error.source);
}

fn set_modified(path: &Path, time: SystemTime) -> Result<(), DiskError> {
    system::set_modified(path, time).map_err(DiskError::wrap("set the time of", path))
}

/// A relative path as text. A path that is not UTF-8 is escaped and prefixed with `/`, so that it
/// cannot collide with another relative path.
fn path_key(name: &Path) -> String {
    if name.to_str().is_some() {
        to_slash_string(name)
    } else {
        format!("/{}", name.as_os_str().as_encoded_bytes().escape_ascii())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_change_is_detected() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("d/file");
        fs::create_dir(root.path().join("d")).unwrap();
        fs::write(&path, "old").unwrap();

        let before = backdate_and_fingerprint(&ConfinedPath::new(root.path())).unwrap();
        assert_eq!(before.keys().collect::<Vec<_>>(), ["d/file"]);
        assert_eq!(fingerprint_files(root.path()).unwrap(), before);

        fs::write(&path, "new").unwrap();
        assert_ne!(fingerprint_files(root.path()).unwrap(), before);

        let before = backdate_and_fingerprint(&ConfinedPath::new(root.path())).unwrap();
        fs::write(root.path().join("more"), "").unwrap();
        assert_ne!(fingerprint_files(root.path()).unwrap(), before);
    }

    #[cfg(unix)]
    #[test]
    fn tree_fingerprint_changes_with_any_entry() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        fs::create_dir(path("d")).unwrap();
        fs::write(path("d/file"), "old").unwrap();
        backdate_and_fingerprint_tree(&ConfinedPath::new(root.path())).unwrap();

        let mut seen = BTreeSet::new();
        let mut is_new = || seen.insert(fingerprint_tree(root.path()).unwrap().to_string());
        assert!(is_new());
        assert!(!is_new());

        fs::write(path("d/file"), "new").unwrap();
        assert!(is_new());
        std::os::unix::fs::symlink("nowhere", path("d/link")).unwrap();
        assert!(is_new());
        fs::remove_file(path("d/file")).unwrap();
        assert!(is_new());
    }

    #[cfg(unix)]
    #[test]
    fn hard_link_and_mode_changes_are_detected() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("file");
        let link = root.path().join("link");
        fs::write(&path, "old").unwrap();
        fs::hard_link(&path, &link).unwrap();

        let before = backdate_and_fingerprint(&ConfinedPath::new(root.path())).unwrap();
        fs::write(&link, "new").unwrap();
        assert_ne!(FileFingerprint::read(&path).unwrap(), before["file"]);

        let before = backdate_and_fingerprint(&ConfinedPath::new(root.path())).unwrap();
        fs::set_permissions(&link, fs::Permissions::from_mode(0o755)).unwrap();
        assert_ne!(FileFingerprint::read(&path).unwrap(), before["file"]);
    }

    #[cfg(unix)]
    #[test]
    fn edit_with_restored_mtime_is_detected() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("file");
        fs::write(&path, "old").unwrap();
        let before = backdate_and_fingerprint(&ConfinedPath::new(root.path())).unwrap()["file"];
        let time = fs::metadata(&path).unwrap().modified().unwrap();

        let is_detected = || {
            fs::write(&path, "new").unwrap();
            set_modified(&path, time).unwrap();
            let edited = FileFingerprint::read(&path).unwrap();
            assert_eq!(edited.mtime_ns, before.mtime_ns);
            edited != before
        };

        // An edit may fall into the clock tick in which the fingerprint was taken.
        assert!((0..1_000_000).any(|_| is_detected()));
    }

    #[cfg(unix)]
    #[test]
    fn links_have_no_fingerprint() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("file"), "").unwrap();
        let link = root.path().join("link");
        std::os::unix::fs::symlink("file", &link).unwrap();

        assert!(FileFingerprint::read(&link).is_err());
        assert!(fingerprint_files(root.path()).is_err());
    }
}
