//! The package cache's notes about installed directories, which avoid reading their files again
//! (`v1/installed/SHA256-OF-STAMPS.json`).
//!
//! The note is in the cache instead of next to the files, so that someone who can change the files
//! cannot vouch for them. It belongs to the stamps that all files had when they were read, so hard links
//! share it. It also covers directories: thousands of them are a reason to refuse a package.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::disk::{self, DiskError, FileStamp, RootedPath};
use crate::hash::{PackageHash, Sha256Digest};
use crate::package::h1_of_directory;

const NOTE_CAP: u64 = 64 << 10;

#[derive(Debug, Serialize, Deserialize)]
struct Note {
    /// One directory with these files.
    path: PathBuf,
    h1: String,
}

/// The notes in a directory, and what this run has found already. Clones share that.
#[derive(Debug, Clone)]
pub(super) struct InstalledNotes {
    dir: RootedPath,
    found: Arc<Mutex<HashMap<Sha256Digest, Found>>>,
}

/// The hash of a directory, once a thread has it.
type Found = Arc<OnceLock<Option<PackageHash>>>;

impl InstalledNotes {
    pub(super) fn new(dir: RootedPath) -> Self {
        Self { dir, found: Arc::default() }
    }

    /// The `h1:` of the installed directory `dir`, from its note or from its files. Returns `None` if the
    /// directory does not exist, changes, or contains anything but files. Blocks.
    pub(super) fn h1_of(&self, dir: &Path) -> Option<PackageHash> {
        let Some(key) = key(dir).ok()? else {
            return h1_of_directory(dir).ok();
        };
        let found = Arc::clone(self.found().entry(key).or_default());
        let h1 = found.get_or_init(|| {
            let known = read(&self.place(key)).and_then(|note| note.h1.parse().ok());
            known.or_else(|| {
                let h1 = h1_of_directory(dir).ok().filter(|_| is(dir, key))?;
                self.add(dir, key, &h1);
                Some(h1)
            })
        });
        h1.clone()
    }

    /// Notes that the directory `dir`, which has this key, has this hash.
    pub(super) fn add(&self, dir: &Path, key: Sha256Digest, h1: &PackageHash) {
        let path = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_owned());
        // Paths that are not text cannot be stored, and the cache may be read-only.
        let Ok(text) = serde_json::to_string(&Note { path, h1: h1.to_string() }) else {
            return;
        };
        if let Err(error) = disk::write_atomically(&self.place(key), text.as_bytes()) {
            tracing::debug!("{error}: {}", error.source);
        }
    }

    /// Removes the notes for files that no longer exist.
    pub(super) fn remove_orphans(&self) {
        for name in disk::file_names(self.dir.unchecked()).unwrap_or_default() {
            let note = self.dir.join(&name);
            let is_current = |it: Note| {
                key(&it.path).is_ok_and(|key| key.is_some_and(|key| self.place(key) == note))
            };
            if !read(&note).is_some_and(is_current)
                && let Err(error) = disk::remove_dir_all(&note)
            {
                tracing::debug!("{error}: {}", error.source);
            }
        }
    }

    fn found(&self) -> MutexGuard<'_, HashMap<Sha256Digest, Found>> {
        self.found.lock()
    }

    fn place(&self, key: Sha256Digest) -> RootedPath {
        self.dir.join(format!("{key}.json"))
    }
}

fn read(note: &RootedPath) -> Option<Note> {
    serde_json::from_slice(&disk::read_capped(note.unchecked(), NOTE_CAP).ok()?).ok()
}

/// Identifies the content of a directory without reading it; `None` if it could change without notice.
/// Fails if it contains anything but files and directories.
fn key(dir: &Path) -> Result<Option<Sha256Digest>, DiskError> {
    let (files, dirs) = (disk::stamps_below(dir)?, disk::dirs_below(dir)?);
    let is_settled = files.values().all(FileStamp::is_settled);
    Ok(is_settled.then(|| Sha256Digest::of(format!("{files:?}{dirs:?}").as_bytes())))
}

fn is(dir: &Path, expected: Sha256Digest) -> bool {
    key(dir).is_ok_and(|key| key == Some(expected))
}

/// The key of a directory that was just written.
pub(super) fn key_of_new(dir: &Path) -> Option<Sha256Digest> {
    disk::wait_for_clock();
    key(dir).ok().flatten()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn edit_whose_time_was_set_back_is_noticed() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("dir");
        let notes = || InstalledNotes::new(RootedPath::new(root.path()).join("notes"));
        let h1_of = |dir: &Path| notes().h1_of(dir);
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join("file"), "good").unwrap();
        let good = h1_of(&dir).unwrap();
        while !root.path().join("notes").exists() {
            assert_eq!(h1_of(&dir), Some(good.clone()));
        }
        let time = fs::metadata(dir.join("file")).unwrap().modified().unwrap();
        fs::write(dir.join("file"), "evil").unwrap();
        let file = fs::File::options().write(true).open(dir.join("file")).unwrap();
        file.set_modified(time).unwrap();
        assert_ne!(h1_of(&dir), Some(good));
        // The note of the good file is of no use any more.
        notes().remove_orphans();
        let count = || disk::file_names(notes().dir.unchecked()).unwrap().len();
        assert!(count() <= 1);
        fs::remove_dir_all(&dir).unwrap();
        notes().remove_orphans();
        assert_eq!(count(), 0);
    }

    #[test]
    fn hard_links_are_read_once() {
        let root = tempfile::tempdir().unwrap();
        let notes = InstalledNotes::new(RootedPath::new(root.path()).join("notes"));
        let (one, other) = (root.path().join("one"), root.path().join("other"));
        fs::create_dir(&one).unwrap();
        fs::create_dir(&other).unwrap();
        fs::write(one.join("file"), "text").unwrap();
        fs::hard_link(one.join("file"), other.join("file")).unwrap();
        notes.add(&one, key_of_new(&one).unwrap(), &"h1:x".parse().unwrap());
        assert_eq!(notes.h1_of(&other), Some("h1:x".parse().unwrap()));
    }
}
