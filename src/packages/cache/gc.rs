//! `cache gc`: deletes entries that have not been used for a long time, or that exceed the cache's
//! size limit, and compacts the others. Every run that adds to the cache also deletes the entries
//! over the limit.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;

use crate::cache::contents::CacheContents;
use crate::cache::error::CacheError;
use crate::cache::modules::CachedModule;
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::report::{Action, Summary, WriteMode};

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

/// The entries that `cache gc` removed, or would remove in a dry run, and those that stay.
#[derive(Debug, Default)]
pub(crate) struct CacheGcOutcome {
    /// The deleted packages, for reports.
    pub(crate) summary: Summary,
    pub(crate) removed: CacheContents,
    pub(crate) kept: CacheContents,
    /// The size of the deleted files that `summary` does not list.
    pub(crate) redundant_bytes: u64,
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

    fn module_bytes(&self) -> u64 {
        match self {
            Self::Archive(_) => 0,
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
            evict(&cache, cache.contents()?, &request)?;
        }
        Ok(())
    })
    .await
}

/// Deletes entries, and leftovers of killed processes. Entries that another process is using stay.
pub(crate) async fn collect_cache_garbage(
    cache: &PackageCache,
    request: CacheGcRequest,
) -> Result<CacheGcOutcome, Diagnostic> {
    let cache = cache.clone();
    let work = move || {
        // Compact first, so that more packages fit into the size limit.
        let mut contents = cache.contents()?;
        let compacted_bytes = compact_all(&cache, &mut contents.archives, request.write_mode)?;
        keep_hashes_of_used_versions(&mut contents.archives);
        let mut outcome = evict(&cache, contents, &request)?;

        let unnamed = outcome.removed.archives.iter().filter(|entry| entry.packages.is_empty());
        outcome.redundant_bytes = compacted_bytes + unnamed.map(CachedProvider::bytes).sum::<u64>();

        if request.write_mode == WriteMode::Write {
            cache.remove_stale_files()?;
            cache.modules().remove_stale_files()?;
        }

        outcome.summary = summarize(&outcome.removed, request.write_mode);
        Ok(outcome)
    };
    run_blocking(work).await
}

/// Compacts the entry of each provider, and returns the number of freed bytes.
fn compact_all(
    cache: &PackageCache,
    providers: &mut [CachedProvider],
    write_mode: WriteMode,
) -> Result<u64, CacheError> {
    let mut freed = 0;
    for provider in providers {
        let before = provider.bytes();
        cache.compact(provider, write_mode)?;
        freed += before - provider.bytes();
    }

    Ok(freed)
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

fn evict(
    cache: &PackageCache,
    contents: CacheContents,
    request: &CacheGcRequest,
) -> Result<CacheGcOutcome, CacheError> {
    let archives = contents.archives.into_iter().map(GcCandidate::Archive);
    let modules = contents.modules.into_iter().map(GcCandidate::Module);
    let mut entries: Vec<GcCandidate> = archives.chain(modules).collect();
    // Entries of the same age stay in order.
    entries.sort_by_key(GcCandidate::last_used);

    let mut bytes: u64 = entries.iter().map(GcCandidate::bytes).sum();
    let mut module_bytes: u64 = entries.iter().map(GcCandidate::module_bytes).sum();
    let mut outcome = CacheGcOutcome::default();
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
            module_bytes -= entry.module_bytes();
            entry.add_to(&mut outcome.removed);
        } else {
            entry.add_to(&mut outcome.kept);
        }
    }

    Ok(outcome)
}

fn summarize(removed: &CacheContents, write_mode: WriteMode) -> Summary {
    let action = match write_mode {
        WriteMode::Write => Action::Removed,
        WriteMode::DryRun => Action::WouldRemove,
    };
    removed.to_summary(action)
}

#[cfg(test)]
mod tests {
    use provender_foundation::hash::{PackageIdentity, Sha256Digest};

    use super::*;
    use crate::cache::module_sources::ModuleCacheKey;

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
            let outcome =
                evict(&cache, cache.contents().unwrap(), &request(max_size, max_module_size))
                    .unwrap();
            assert_eq!(outcome.removed.modules.len(), removed);
        }
    }
}
