//! Caches the `h1:` hashes of installed directories, so that their files are not read again
//! (`v1/installed/SHA256-OF-FINGERPRINTS.json`).
//!
//! An entry is in the cache instead of next to the files, so that someone who can change the files
//! cannot forge it. Its key is the fingerprints that all files had when they were read, so hard
//! links share it. The key also covers directories, since thousands of them are a reason to refuse
//! a package.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once, OnceLock};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use provender_foundation::archive::hash_directory;
use provender_foundation::fs::{self, ConfinedPath, DiskError, FileFingerprint};
use provender_foundation::hash::{PackageHash, Sha256Digest};

use crate::cache::layout::{read_json, write_json};

#[derive(Debug, Serialize, Deserialize)]
struct DirHashEntry {
    /// The directory that was hashed. `cache gc` removes the entry once this directory changes.
    path: PathBuf,
    h1: PackageHash,
}

/// Caches the `h1:` hashes of installed directories, on disk and in memory. Clones share both.
#[derive(Debug, Clone)]
pub(crate) struct DirHashCache {
    dir: ConfinedPath,
    hashes: Arc<Mutex<HashMap<Sha256Digest, HashCell>>>,
}

/// The hash of one directory. The first thread computes it, and other threads wait for it.
type HashCell = Arc<OnceLock<Option<PackageHash>>>;

impl DirHashCache {
    pub(crate) fn new(dir: ConfinedPath) -> Self {
        // Removes the temporary files of killed runs. The directory may be missing or read-only.
        static CLEANUP: Once = Once::new();
        CLEANUP.call_once(|| fs::try_remove_stale_temps(&dir));

        Self { dir, hashes: Arc::default() }
    }

    /// The `h1:` of the installed directory `dir`, from its entry or from its files. Returns `None`
    /// if the directory does not exist, changes, or contains anything but files. Blocks the thread.
    pub(crate) fn hash_dir(&self, dir: &Path) -> Option<PackageHash> {
        let Some(key) = fingerprint_dir(dir).ok()? else {
            return hash_directory(dir).ok();
        };

        let cell = Arc::clone(self.hashes.lock().entry(key).or_default());
        let h1 = cell.get_or_init(|| {
            let stored = read_json(&self.entry_path(key)).map(|entry: DirHashEntry| entry.h1);
            stored.or_else(|| {
                let h1 = hash_directory(dir).ok()?;
                if !has_fingerprint(dir, key) {
                    return None;
                }

                self.insert(dir, key, &h1);
                Some(h1)
            })
        });

        h1.clone()
    }

    /// Stores the hash of `dir` under its fingerprint `key`. A failure is only logged.
    pub(crate) fn insert(&self, dir: &Path, key: Sha256Digest, h1: &PackageHash) {
        let path = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_owned());

        // Paths that are not text cannot be stored, and the cache may be read-only.
        if path.to_str().is_some()
            && let Err(error) =
                write_json(&self.entry_path(key), &DirHashEntry { path, h1: h1.clone() })
        {
            tracing::debug!("{error}");
        }
    }

    /// Stores `h1` as the hash of any directory that consists of hard links to the `files` of
    /// `dir`.
    pub(crate) fn insert_for_hard_links(
        &self,
        dir: &Path,
        mut files: BTreeMap<String, FileFingerprint>,
        h1: &PackageHash,
    ) {
        let Ok(dirs) = fs::list_dirs_recursively(dir) else { return };
        for file in files.values_mut() {
            file.changed_ns = 0;
        }

        let key = entry_key(&files, &dirs);
        let cell = Arc::clone(self.hashes.lock().entry(key).or_default());
        cell.get_or_init(|| {
            self.insert(dir, key, h1);
            Some(h1.clone())
        });
    }

    /// Removes the entries of directories that have changed or no longer exist.
    pub(crate) fn remove_orphans(&self) {
        for name in fs::file_names(self.dir.unchecked()).unwrap_or_default() {
            let entry_path = self.dir.join(&name);
            let is_current = |entry: DirHashEntry| {
                fingerprint_dir(&entry.path)
                    .is_ok_and(|key| key.is_some_and(|key| self.entry_path(key) == entry_path))
            };
            if !read_json(&entry_path).is_some_and(is_current)
                && let Err(error) = fs::remove_dir_all(&entry_path)
            {
                tracing::debug!("{error}: {}", error.source);
            }
        }
    }

    /// Removes all entries, so that each directory is read again.
    pub(crate) fn clear(&self) -> Result<(), DiskError> {
        self.hashes.lock().clear();
        let names = fs::file_names(self.dir.unchecked()).unwrap_or_default();
        names.iter().try_for_each(|name| fs::remove_dir_all(&self.dir.join(name)))
    }

    fn entry_path(&self, key: Sha256Digest) -> ConfinedPath {
        self.dir.join(format!("{key}.json"))
    }
}

/// Identifies the content of a directory without reading it; `None` if it could change without
/// notice. Fails if it contains anything but files and directories.
fn fingerprint_dir(dir: &Path) -> Result<Option<Sha256Digest>, DiskError> {
    let files = fs::fingerprint_files(dir)?;
    let dirs = fs::list_dirs_recursively(dir)?;

    let is_reliable = files.values().all(FileFingerprint::is_reliable);
    Ok(is_reliable.then(|| entry_key(&files, &dirs)))
}

fn entry_key(files: &BTreeMap<String, FileFingerprint>, dirs: &BTreeSet<String>) -> Sha256Digest {
    Sha256Digest::compute(format!("{files:?}{dirs:?}").as_bytes())
}

fn has_fingerprint(dir: &Path, expected: Sha256Digest) -> bool {
    fingerprint_dir(dir).is_ok_and(|key| key == Some(expected))
}

/// The fingerprint of a directory that was just written. Waits for the next clock tick, so that a
/// later change gives another fingerprint. `None` if there is no reliable one.
pub(crate) fn fingerprint_new_dir(dir: &Path) -> Option<Sha256Digest> {
    fs::wait_for_clock_tick();
    fingerprint_dir(dir).ok().flatten()
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn edit_is_detected_although_mtime_was_restored() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("dir");
        let cache = || DirHashCache::new(ConfinedPath::new(root.path()).join("installed"));
        let hash_dir = |dir: &Path| cache().hash_dir(dir);
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join("file"), "good").unwrap();

        let good = hash_dir(&dir).unwrap();
        while !root.path().join("installed").exists() {
            assert_eq!(hash_dir(&dir), Some(good.clone()));
        }

        let time = fs::metadata(dir.join("file")).unwrap().modified().unwrap();
        fs::write(dir.join("file"), "evil").unwrap();
        let file = fs::File::options().write(true).open(dir.join("file")).unwrap();
        file.set_modified(time).unwrap();
        assert_ne!(hash_dir(&dir), Some(good));

        // The entry of the original file is stale now.
        cache().remove_orphans();
        let count = || provender_foundation::fs::file_names(cache().dir.unchecked()).unwrap().len();
        assert!(count() <= 1);

        fs::remove_dir_all(&dir).unwrap();
        cache().remove_orphans();
        assert_eq!(count(), 0);
    }

    #[test]
    fn hard_links_are_read_once() {
        let root = tempfile::tempdir().unwrap();
        let cache = DirHashCache::new(ConfinedPath::new(root.path()).join("installed"));
        let one = root.path().join("one");
        let other = root.path().join("other");
        fs::create_dir(&one).unwrap();
        fs::create_dir(&other).unwrap();
        fs::write(one.join("file"), "text").unwrap();
        fs::hard_link(one.join("file"), other.join("file")).unwrap();

        cache.insert(&one, fingerprint_new_dir(&one).unwrap(), &"h1:x".parse().unwrap());

        assert_eq!(cache.hash_dir(&other), Some("h1:x".parse().unwrap()));
    }
}
