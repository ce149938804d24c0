//! Detecting changes to a file without reading it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata, OpenOptions};
use std::io;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, SystemTime, SystemTimeError, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use crate::disk::{DiskError, RootedPath, WalkLimits, system, walk, with_slashes};

/// How far files are dated back, so that later changes cannot fall into the same tick of a coarse
/// clock.
const BACK: Duration = Duration::from_secs(10);

/// File system clocks tick every few milliseconds. A file that changed just now could change again
/// within the same tick and keep its stamp.
const TICK: Duration = Duration::from_millis(20);

/// The size, times and number of a regular file. Files with the same stamp have the same content.
/// On systems with `changed_ns`, this is true even if a program has set the other times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileStamp {
    /// In bytes.
    pub size: u64,
    /// When the content last changed, in nanoseconds since 1970.
    pub mtime_ns: i64,
    /// The file's number; 0 if the system has none.
    pub inode: u64,
    /// The permissions, which all hard links share; 0 if the system has none.
    pub mode: u32,
    /// When anything about the file last changed, including its names, in nanoseconds since 1970.
    /// Programs cannot set this time. 0 if the system has none.
    #[serde(default)]
    pub changed_ns: i64,
}

impl FileStamp {
    /// The stamp of the file at `path`. Does not follow links.
    pub fn of(path: &Path) -> Result<Self, DiskError> {
        let read = || Self::of_metadata(&fs::symlink_metadata(path)?);
        read().map_err(DiskError::on("access", path))
    }

    /// Whether the file is old enough that a later change must have another stamp. Never true on
    /// systems that do not report change times.
    pub fn is_settled(&self) -> bool {
        self.inode != 0 && self.changed_ns != 0 && self.age().is_ok_and(|age| age >= TICK)
    }

    /// The time since the last change.
    fn age(&self) -> Result<Duration, SystemTimeError> {
        let changed = Duration::from_nanos(u64::try_from(self.changed_ns).unwrap_or_default());
        SystemTime::now().duration_since(UNIX_EPOCH + changed)
    }

    fn of_metadata(metadata: &Metadata) -> io::Result<Self> {
        if !metadata.is_file() {
            return Err(not_regular());
        }
        let age = metadata.modified()?.duration_since(UNIX_EPOCH);
        let nanos = age.map_or(0, |age| age.as_nanos());
        let system::Identity { inode, mode, changed_ns } = system::identity(metadata);
        Ok(Self {
            size: metadata.len(),
            mtime_ns: i64::try_from(nanos).unwrap_or(i64::MAX),
            inode,
            mode,
            changed_ns,
        })
    }
}

/// The stamps of all files below `dir`, by relative path with `/`.
pub fn stamps_below(dir: &Path) -> Result<BTreeMap<String, FileStamp>, DiskError> {
    let mut stamps = BTreeMap::new();
    for entry in walk(dir, WalkLimits::default()) {
        let entry = entry?;
        if !entry.file_type().is_dir() {
            stamps.insert(key(entry.relative_path()), FileStamp::of(entry.path())?);
        }
    }
    Ok(stamps)
}

/// The relative paths of all directories below `dir`.
pub fn dirs_below(dir: &Path) -> Result<BTreeSet<String>, DiskError> {
    let mut dirs = BTreeSet::new();
    for entry in walk(dir, WalkLimits::default()) {
        let entry = entry?;
        if entry.file_type().is_dir() {
            dirs.insert(key(entry.relative_path()));
        }
    }
    Ok(dirs)
}

/// Waits until a change to any existing file must show in its stamp.
pub fn wait_for_clock() {
    sleep(TICK);
}

/// Dates all files below `dir` back by a few seconds and returns their stamps. Any later write then
/// changes a file's stamp. Files whose time cannot be set keep it.
pub fn seal_below(dir: &RootedPath) -> Result<BTreeMap<String, FileStamp>, DiskError> {
    let dir = dir.checked()?;
    let time = SystemTime::now() - BACK;
    for entry in walk(dir, WalkLimits::default()) {
        let entry = entry?;
        if entry.file_type().is_file() {
            set_modified(entry.path(), time).unwrap_or_else(|error| log_failure(&error));
        }
    }
    stamps_below(dir)
}

/// Sets the modification time of the file at `path` to now. Creates the file if it is missing. A
/// failure is only logged: the file may be read-only, or belong to another user.
pub fn touch(path: &RootedPath) {
    let touched = path.checked().and_then(|path| set_modified(path, SystemTime::now()));
    touched.unwrap_or_else(|error| log_failure(&error));
}

fn log_failure(error: &DiskError) {
    tracing::debug!("{error}: {}", error.source);
}

fn set_modified(path: &Path, time: SystemTime) -> Result<(), DiskError> {
    let set = || {
        let mut options = OpenOptions::new();
        let file = options.write(true).create(true).truncate(false).open(path)?;
        file.set_modified(time)
    };
    set().map_err(DiskError::on("set the time of", path))
}

/// A relative path as text. One that is not UTF-8 is escaped, after a `/` that no other starts with.
fn key(name: &Path) -> String {
    let escaped = || format!("/{}", name.as_os_str().as_encoded_bytes().escape_ascii());
    name.to_str().map_or_else(escaped, |_| with_slashes(name))
}

pub(super) fn not_regular() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "it is not a regular file")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_change_shows() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("d/file");
        fs::create_dir(root.path().join("d")).unwrap();
        fs::write(&path, "old").unwrap();
        let sealed = seal_below(&RootedPath::new(root.path())).unwrap();
        assert_eq!(sealed.keys().collect::<Vec<_>>(), ["d/file"]);
        assert_eq!(stamps_below(root.path()).unwrap(), sealed);
        fs::write(&path, "new").unwrap();
        assert_ne!(stamps_below(root.path()).unwrap(), sealed);
        let sealed = seal_below(&RootedPath::new(root.path())).unwrap();
        fs::write(root.path().join("more"), "").unwrap();
        assert_ne!(stamps_below(root.path()).unwrap(), sealed);
    }

    #[cfg(unix)]
    #[test]
    fn change_through_a_hard_link_and_of_the_mode_shows() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let (path, link) = (root.path().join("file"), root.path().join("link"));
        fs::write(&path, "old").unwrap();
        fs::hard_link(&path, &link).unwrap();
        let sealed = seal_below(&RootedPath::new(root.path())).unwrap();
        fs::write(&link, "new").unwrap();
        assert_ne!(FileStamp::of(&path).unwrap(), sealed["file"]);
        let sealed = seal_below(&RootedPath::new(root.path())).unwrap();
        fs::set_permissions(&link, fs::Permissions::from_mode(0o755)).unwrap();
        assert_ne!(FileStamp::of(&path).unwrap(), sealed["file"]);
    }

    #[cfg(unix)]
    #[test]
    fn edit_whose_time_was_set_back_shows() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("file");
        fs::write(&path, "old").unwrap();
        let sealed = seal_below(&RootedPath::new(root.path())).unwrap()["file"];
        let time = fs::metadata(&path).unwrap().modified().unwrap();
        let is_noticed = || {
            fs::write(&path, "new").unwrap();
            set_modified(&path, time).unwrap();
            let edited = FileStamp::of(&path).unwrap();
            assert_eq!(edited.mtime_ns, sealed.mtime_ns);
            edited != sealed
        };
        // An edit may fall into the clock tick in which the stamp was taken.
        assert!((0..1_000_000).any(|_| is_noticed()));
    }

    #[cfg(unix)]
    #[test]
    fn links_have_no_stamp() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("file"), "").unwrap();
        let link = root.path().join("link");
        std::os::unix::fs::symlink("file", &link).unwrap();
        assert!(FileStamp::of(&link).is_err());
        assert!(stamps_below(root.path()).is_err());
    }
}
