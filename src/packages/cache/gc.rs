//! `cache gc`: deletes entries that have not been used for a long time, or that exceed the cache's
//! size limit, and compacts the others. Every run that adds to the cache also deletes the entries
//! over the limit.
//!
//! Compacting deletes either the archive or the unpacked files of a provider, since later runs need at
//! most one of them. A trusted cache keeps the unpacked files if it has them, and otherwise the
//! archive. Of a package that was only locked for another platform, it keeps the hashes. An untrusted
//! cache keeps the archive, since the signed checksums cover nothing else.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;

use crate::cache::commands::{CacheContents, CacheDir, CacheGcReport};
use crate::cache::error::CacheError;
use crate::cache::modules::CachedModule;
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::cache::unpacked::UnpackedFiles;
use crate::report::{Action, WriteMode};

/// The size limit of the cache in bytes: enough for several months of providers.
const DEFAULT_MAX_BYTES: u64 = 20 << 30;
/// The size limit for modules alone. They are small unless they are made to fill the disk.
const DEFAULT_MAX_MODULE_BYTES: u64 = 1 << 30;

/// The limits for `cache gc`. A limit of `None` does not apply.
#[derive(Debug, Clone, Copy)]
pub struct CacheGcRequest {
    /// Size limit in bytes. The least recently used entries are deleted first.
    pub max_size: Option<u64>,
    /// Size limit for modules, in bytes.
    pub max_module_size: Option<u64>,
    /// Deletes entries that have not been used for this long.
    pub unused_for: Option<Duration>,
    /// The time that `unused_for` is counted from.
    pub now: SystemTime,
    pub write_mode: WriteMode,
}

enum GcCandidate {
    Archive(CachedProvider),
    Module(CachedModule),
}

impl GcCandidate {
    fn bytes(&self) -> u64 {
        match self {
            Self::Archive(archive) => archive.bytes(),
            Self::Module(module) => module.bytes,
        }
    }

    /// The time of the last use. If it is unknown, that counts as long ago.
    fn last_used(&self) -> SystemTime {
        let last_used = match self {
            Self::Archive(archive) => archive.last_used,
            Self::Module(module) => module.last_used,
        };
        last_used.unwrap_or(SystemTime::UNIX_EPOCH)
    }

    /// Deletes the entry, unless this is a dry run. Returns `false` if another process is using the
    /// entry.
    fn remove(&self, cache: &PackageCache, write_mode: WriteMode) -> Result<bool, CacheError> {
        if write_mode == WriteMode::DryRun {
            return Ok(true);
        }

        match self {
            Self::Archive(archive) => match cache.try_lock_for_removal(archive.digest)? {
                Some(entry) => entry.remove().map(|()| true),
                None => Ok(false),
            },
            Self::Module(module) => cache.modules().remove(module.digest),
        }
    }

    fn add_to(self, contents: &mut CacheContents) {
        match self {
            Self::Archive(archive) => contents.archives.push(archive),
            Self::Module(module) => contents.modules.push(module),
        }
    }
}

/// Deletes leftovers of killed processes. If the cache has grown, also deletes the entries over the
/// limits, the least recently used entries first.
pub(crate) async fn trim_cache(cache: PackageCache) -> Result<(), CacheError> {
    let request = CacheGcRequest {
        max_size: Some(DEFAULT_MAX_BYTES),
        max_module_size: Some(DEFAULT_MAX_MODULE_BYTES),
        unused_for: None,
        now: SystemTime::now(),
        write_mode: WriteMode::Write,
    };

    run_blocking(move || {
        cache.remove_stale_temps()?;
        if cache.has_grown() {
            evict(&cache, &mut cache.contents()?, &request)?;
        }
        Ok(())
    })
    .await
}

impl CacheDir {
    /// Deletes the entries that `request` selects, and leftovers of killed processes, or only reports
    /// the entries in a dry run. Those that another process is using stay.
    ///
    /// Fails if the cache cannot be read, or an entry cannot be deleted.
    pub async fn collect_garbage(
        &self,
        request: CacheGcRequest,
    ) -> Result<CacheGcReport, Diagnostic> {
        let dir = self.clone();
        Ok(run_blocking(move || dir.compact_and_evict(&request)).await?)
    }

    fn compact_and_evict(&self, request: &CacheGcRequest) -> Result<CacheGcReport, CacheError> {
        let write_mode = request.write_mode;
        let mut kept = self.contents()?;
        let mut removed = CacheContents::default();
        let mut compacted_bytes = 0;

        if let Some(cache) = &self.packages {
            // Compact first, so that more packages fit into the size limit.
            for provider in &mut kept.archives {
                compacted_bytes += cache.compact(provider, write_mode)?;
            }
            keep_hashes_of_used_versions(&mut kept.archives);
            removed = evict(cache, &mut kept, request)?;

            if write_mode == WriteMode::Write {
                cache.remove_stale_files()?;
                cache.modules().remove_stale_files()?;

                // The listings have the names of private branches, and only serve cached modules.
                if kept.modules.is_empty() {
                    cache.forget_refs()?;
                }
            }
        }

        let unnamed = removed.archives.iter().filter(|entry| entry.packages.is_empty());
        Ok(CacheGcReport {
            cache: self.totals(&kept),
            summary: removed.to_summary(match write_mode {
                WriteMode::Write => Action::Removed,
                WriteMode::DryRun => Action::WouldRemove,
            }),
            redundant_bytes: compacted_bytes + unnamed.map(CachedProvider::bytes).sum::<u64>(),
            removed,
            write_mode,
            failure: None,
        })
    }
}

/// Treats an entry that has only hashes as used whenever its version was used on any platform. Such
/// entries take almost no space, and save `lock` a download.
fn keep_hashes_of_used_versions(providers: &mut [CachedProvider]) {
    let mut versions = BTreeMap::new();
    for provider in &*providers {
        for (id, _) in &provider.packages {
            let last_used = versions.entry((id.addr.clone(), id.version.clone())).or_insert(None);
            *last_used = provider.last_used.max(*last_used);
        }
    }

    for provider in providers.iter_mut().filter(|provider| provider.bytes() == 0) {
        for (id, _) in &provider.packages {
            let last_used = versions[&(id.addr.clone(), id.version.clone())];
            provider.last_used = provider.last_used.max(last_used);
        }
    }
}

/// Deletes the entries that `request` selects, and moves them from `contents` to the result.
fn evict(
    cache: &PackageCache,
    contents: &mut CacheContents,
    request: &CacheGcRequest,
) -> Result<CacheContents, CacheError> {
    let mut module_bytes: u64 = contents.modules.iter().map(|module| module.bytes).sum();
    let archives = contents.archives.drain(..).map(GcCandidate::Archive);
    let modules = contents.modules.drain(..).map(GcCandidate::Module);
    let mut entries: Vec<GcCandidate> = archives.chain(modules).collect();
    // Entries of the same age stay in order.
    entries.sort_by_key(GcCandidate::last_used);

    let mut bytes: u64 = entries.iter().map(GcCandidate::bytes).sum();
    let mut removed = CacheContents::default();
    for entry in entries {
        let is_old = request.unused_for.is_some_and(|limit| {
            let age = request.now.duration_since(entry.last_used());
            age.unwrap_or_default() >= limit
        });
        let is_module = matches!(entry, GcCandidate::Module(_));
        let is_over_limit = request.max_size.is_some_and(|limit| bytes > limit || limit == 0)
            || (is_module && request.max_module_size.is_some_and(|limit| module_bytes > limit));

        if (is_old || is_over_limit) && entry.remove(cache, request.write_mode)? {
            bytes -= entry.bytes();
            module_bytes -= if is_module { entry.bytes() } else { 0 };
            entry.add_to(&mut removed);
        } else {
            entry.add_to(contents);
        }
    }

    Ok(removed)
}

/// A form in which an entry holds its provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StorageForm {
    Archive,
    Files,
}

impl PackageCache {
    /// Deletes the redundant part of `provider`, updates its sizes, and returns the freed bytes.
    /// Skips an entry that another process is using. Blocks the thread.
    pub(crate) fn compact(
        &self,
        provider: &mut CachedProvider,
        write_mode: WriteMode,
    ) -> Result<u64, CacheError> {
        let digest = provider.digest;
        let entry = match write_mode {
            WriteMode::Write => self.try_lock_for_removal(digest)?,
            WriteMode::DryRun => None,
        };
        if write_mode == WriteMode::Write && entry.is_none() {
            return Ok(0);
        }

        match self.redundant_part(digest) {
            Some(StorageForm::Archive) => {
                entry.map_or(Ok(()), |entry| entry.remove_archive())?;
                Ok(std::mem::take(&mut provider.archive_bytes))
            }
            Some(StorageForm::Files) => {
                entry.map_or(Ok(()), |entry| entry.remove_files())?;
                Ok(std::mem::take(&mut provider.unpacked_bytes))
            }
            None => Ok(0),
        }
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

#[cfg(test)]
mod tests {
    use provender_foundation::hash::{PackageIdentity, Sha256Digest};

    use super::*;
    use crate::cache::modules::ModuleCacheKey;

    #[test]
    fn modules_have_their_own_size_limit() {
        let root = tempfile::tempdir().unwrap();
        let cache = PackageCache::open(root.path().join("cache")).unwrap();
        assert!(!cache.has_grown());

        let tree = root.path().join("tree");
        std::fs::create_dir(&tree).unwrap();
        for name in ["a", "b", "c"] {
            std::fs::write(tree.join("main.tf"), name.repeat(4)).unwrap();
            let identity = PackageIdentity::Archive(Sha256Digest::compute(name.as_bytes()));
            let key = ModuleCacheKey::from_source(name);
            cache.modules().insert(key, name, &identity, &tree, None).unwrap();
        }
        assert!(cache.has_grown());

        let request = |max_size, max_module_size| CacheGcRequest {
            max_size,
            max_module_size,
            unused_for: None,
            now: SystemTime::now(),
            write_mode: WriteMode::DryRun,
        };
        for (max_size, max_module_size, removed) in
            [(None, None, 0), (Some(12), Some(12), 0), (None, Some(9), 1), (Some(4), Some(9), 2)]
        {
            let evicted =
                evict(&cache, &mut cache.contents().unwrap(), &request(max_size, max_module_size))
                    .unwrap();
            assert_eq!(evicted.modules.len(), removed);
        }
    }
}
