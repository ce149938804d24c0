//! Deletes either the archive or the unpacked files of a cached provider, since later runs need at
//! most one of them.
//!
//! A trusted cache keeps the unpacked files if it has them, and otherwise the archive. Of a package
//! that was only locked for another platform, it keeps the hashes. An untrusted cache keeps the
//! archive, since the signed checksums cover nothing else.

use provender_foundation::address::Platform;
use provender_foundation::hash::Sha256Digest;

use crate::cache::error::CacheError;
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::cache::unpacked::UnpackedFiles;
use crate::report::WriteMode;

/// A form in which an entry holds its provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StorageForm {
    Archive,
    Files,
}

impl PackageCache {
    /// Deletes the redundant part of `provider`, and updates its sizes. Skips an entry that another
    /// process is using. Blocks the thread.
    pub(crate) fn compact(
        &self,
        provider: &mut CachedProvider,
        write_mode: WriteMode,
    ) -> Result<(), CacheError> {
        let digest = provider.digest;
        let entry = match write_mode {
            WriteMode::Write => self.try_lock_for_removal(digest)?,
            WriteMode::DryRun => None,
        };
        if write_mode == WriteMode::Write && entry.is_none() {
            return Ok(());
        }

        match self.redundant_part(digest) {
            Some(StorageForm::Archive) => {
                entry.map_or(Ok(()), |entry| entry.remove_archive())?;
                provider.archive_bytes = 0;
            }
            Some(StorageForm::Files) => {
                entry.map_or(Ok(()), |entry| entry.remove_files())?;
                provider.unpacked_bytes = 0;
            }
            None => {}
        }

        Ok(())
    }

    fn redundant_part(&self, digest: Sha256Digest) -> Option<StorageForm> {
        let Some(record) = self.trusted_record(digest) else { return Some(StorageForm::Files) };
        if !self.has_archive(digest) {
            return None;
        }

        let has_hashes = record.packages().all(|id| record.contents_for(id).is_some());
        let has_files = UnpackedFiles::new(self, &record).is_some_and(|files| files.is_unchanged());
        let needs_files =
            record.was_installed || record.packages().any(|id| id.platform == Platform::current());

        Some(if has_hashes && (has_files || !needs_files) {
            StorageForm::Archive
        } else {
            StorageForm::Files
        })
    }
}
