//! The unpacked files of a provider in a trusted cache.
//!
//! They are recognized by size, mode and modification time, which survive when CI saves and
//! restores the cache. They are dated back, so that a write through a hard link changes the time.

use std::collections::BTreeMap;

use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, DiskError, FileFingerprint, PortableFingerprint};
use provender_foundation::hash::PackageHash;

use crate::cache::dir_hashes::DirHashCache;
use crate::cache::packages::PackageCache;
use crate::cache::record::CacheRecord;

const OWNER_EXECUTABLE: u32 = 0o100;

/// The unpacked directory of a cached provider, with its recorded fingerprints and hash. All
/// methods do blocking I/O.
pub(crate) struct UnpackedFiles<'u> {
    dir: ConfinedPath,
    recorded: &'u BTreeMap<String, PortableFingerprint>,
    h1: &'u PackageHash,
    dir_hashes: &'u DirHashCache,
}

impl<'u> UnpackedFiles<'u> {
    /// The unpacked files of `record`; `None` if it lists no files, or the cache is untrusted.
    pub(crate) fn new(cache: &'u PackageCache, record: &'u CacheRecord) -> Option<Self> {
        Some(Self {
            dir: cache.layout.unpacked(record.digest),
            recorded: record.files.as_ref()?,
            h1: &record.contents.as_ref()?.h1_directory,
            dir_hashes: cache.dir_hashes()?,
        })
    }

    /// Whether all files have their recorded fingerprints. Changes nothing.
    pub(crate) fn is_unchanged(&self) -> bool {
        self.fingerprints_if(PortableFingerprint::eq).is_some()
    }

    /// Like [`Self::is_unchanged`], and also stores the hash that hard links to the files have, so
    /// that installed packages need not be read.
    pub(crate) fn prepare_for_linking(&self) -> bool {
        let Some(files) = self.fingerprints_if(PortableFingerprint::eq) else { return false };

        self.dir_hashes.insert_for_hard_links(self.dir.unchecked(), files, self.h1);
        true
    }

    /// Gives the files their recorded modes and times if their content is right. Some archivers
    /// lose both. The caller holds the lock of the entry.
    pub(crate) fn repair(&self) -> Result<(), DiskError> {
        if self.fingerprints_if(|file, recorded| file.size == recorded.size).is_none() {
            return Ok(());
        }

        // Break hard links first. Otherwise the repair would also change installed files, and could
        // hide a write to them by resetting its time.
        fs::break_hard_links(&self.dir)?;
        if self.has_recorded_hash() {
            fs::restore_fingerprints(&self.dir, self.recorded)?;
        }
        Ok(())
    }

    /// Whether the files can be installed although they could not be repaired, as in a read-only
    /// cache.
    pub(crate) fn is_equivalent(&self) -> bool {
        let files = self.fingerprints_if(|file, recorded| {
            file.size == recorded.size
                && file.mode & OWNER_EXECUTABLE >= recorded.mode & OWNER_EXECUTABLE
        });
        files.is_some() && self.has_recorded_hash()
    }

    fn has_recorded_hash(&self) -> bool {
        self.dir_hashes.hash_dir(self.dir.unchecked()).as_ref() == Some(self.h1)
    }

    /// The fingerprints, if the directory has exactly the recorded names and each file `matches`.
    fn fingerprints_if(
        &self,
        matches: impl Fn(&PortableFingerprint, &PortableFingerprint) -> bool,
    ) -> Option<BTreeMap<String, FileFingerprint>> {
        if self.dir.unchecked().is_symlink() {
            return None;
        }

        let files = fs::fingerprint_files(self.dir.unchecked()).ok()?;
        let mut pairs = files.values().zip(self.recorded.values());
        let is_match = files.keys().eq(self.recorded.keys())
            && pairs.all(|(file, recorded)| matches(&file.portable(), recorded));
        is_match.then_some(files)
    }
}
