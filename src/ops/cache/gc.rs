//! `cache gc`: deletes entries that have not been used for a long time, or that exceed the cache's
//! size limit. Every run that adds to the cache also deletes what exceeds the limit.

use std::time::{Duration, SystemTime};

use crate::failure::Diagnostic;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::{Action, Effect, Summary};
use crate::store::{CacheContents, CacheError, CachedFacts, CachedModule, PackageCache};

/// The size limit of the cache in bytes: enough for several months of providers.
const USUAL_SIZE: u64 = 20 << 30;
/// The size limit for modules alone. They are small unless they are made to fill the disk.
const USUAL_SIZE_OF_MODULES: u64 = 1 << 30;

#[derive(Debug, Clone, Copy)]
pub struct CacheGcRequest {
    /// Size limit in bytes. The least recently used entries are deleted first.
    pub max_size: Option<u64>,
    /// Size limit for modules, in bytes.
    pub max_modules: Option<u64>,
    /// Deletes entries that have not been used for this long.
    pub unused_for: Option<Duration>,
    /// The time that `unused_for` is counted from.
    pub now: SystemTime,
    pub effect: Effect,
}

#[derive(Debug, Default)]
pub struct CacheGcOutcome {
    /// The deleted packages, for reports.
    pub summary: Summary,
    pub removed: CacheContents,
    pub kept: CacheContents,
}

enum Entry {
    Archive(CachedFacts),
    Module(CachedModule),
}

impl Entry {
    fn bytes(&self) -> u64 {
        match self {
            Self::Archive(facts) => facts.bytes(),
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
        let known = match self {
            Self::Archive(facts) => facts.last_used,
            Self::Module(module) => module.last_used,
        };
        known.unwrap_or(SystemTime::UNIX_EPOCH)
    }

    /// Deletes the entry, unless this is a dry run. Returns `false` if another process is using the
    /// entry.
    fn remove(&self, cache: &PackageCache, effect: Effect) -> Result<bool, CacheError> {
        if effect == Effect::Preview {
            return Ok(true);
        }
        match self {
            Self::Archive(facts) => match cache.try_entry(facts.digest)? {
                Some(entry) => entry.remove().map(|()| true),
                None => Ok(false),
            },
            Self::Module(module) => {
                let modules = cache.modules();
                modules.remove(module.key, &module.identity).map(|()| true)
            }
        }
    }

    fn enter(self, contents: &mut CacheContents) {
        match self {
            Self::Archive(facts) => contents.archives.push(facts),
            Self::Module(module) => contents.modules.push(module),
        }
    }
}

/// Deletes leftovers of killed processes. If the cache has grown, also deletes what exceeds the
/// limits, the least recently used entries first.
pub async fn trim_cache(cache: PackageCache) -> Result<(), CacheError> {
    let request = CacheGcRequest {
        max_size: Some(USUAL_SIZE),
        max_modules: Some(USUAL_SIZE_OF_MODULES),
        unused_for: None,
        now: SystemTime::now(),
        effect: Effect::Write,
    };
    on_blocking_pool(move || {
        cache.remove_temporaries()?;
        if cache.has_grown() {
            delete(&cache, &request)?;
        }
        Ok(())
    })
    .await
}

/// Deletes entries, and leftovers of killed processes. Entries that another process is using stay.
pub async fn collect_cache_garbage(
    cache: &PackageCache,
    request: CacheGcRequest,
) -> Result<CacheGcOutcome, Diagnostic> {
    let cache = cache.clone();
    let work = move || {
        let mut outcome = delete(&cache, &request)?;
        if request.effect == Effect::Write {
            cache.remove_leftovers()?;
        }
        outcome.summary = summary(&outcome.removed, request.effect);
        Ok(outcome)
    };
    on_blocking_pool(work).await
}

fn delete(cache: &PackageCache, request: &CacheGcRequest) -> Result<CacheGcOutcome, CacheError> {
    let contents = cache.contents()?;
    let archives = contents.archives.into_iter().map(Entry::Archive);
    let modules = contents.modules.into_iter().map(Entry::Module);
    let mut entries: Vec<Entry> = archives.chain(modules).collect();
    // Entries of the same age stay in order.
    entries.sort_by_key(Entry::last_used);
    let mut bytes: u64 = entries.iter().map(Entry::bytes).sum();
    let mut module_bytes: u64 = entries.iter().map(Entry::module_bytes).sum();
    let mut outcome = CacheGcOutcome::default();
    for entry in entries {
        let is_old = request.unused_for.is_some_and(|limit| {
            let age = request.now.duration_since(entry.last_used());
            age.is_ok_and(|age| age >= limit)
        });
        let is_module = matches!(entry, Entry::Module(_));
        let is_too_much = request.max_size.is_some_and(|limit| bytes > limit)
            || (is_module && request.max_modules.is_some_and(|limit| module_bytes > limit));
        if (is_old || is_too_much) && entry.remove(cache, request.effect)? {
            bytes -= entry.bytes();
            module_bytes -= entry.module_bytes();
            entry.enter(&mut outcome.removed);
        } else {
            entry.enter(&mut outcome.kept);
        }
    }
    Ok(outcome)
}

fn summary(removed: &CacheContents, effect: Effect) -> Summary {
    let action = match effect {
        Effect::Write => Action::Removed,
        Effect::Preview => Action::WouldRemove,
    };
    Summary::of_cached(removed, action)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::PackageIdentity;
    use crate::hash::Sha256Digest;
    use crate::store::ModuleKey;

    #[test]
    fn modules_have_a_bound_of_their_own() {
        let root = tempfile::tempdir().unwrap();
        let cache = PackageCache::open(root.path().join("cache")).unwrap();
        assert!(!cache.has_grown());
        let tree = root.path().join("tree");
        std::fs::create_dir(&tree).unwrap();
        std::fs::write(tree.join("main.tf"), "text").unwrap();
        for name in ["a", "b", "c"] {
            let identity = PackageIdentity::Archive(Sha256Digest::of(name.as_bytes()));
            let key = ModuleKey::of(name);
            cache.modules().put(key, name, &identity, &tree).unwrap();
        }
        assert!(cache.has_grown());
        let request = |max_size, max_modules| CacheGcRequest {
            max_size,
            max_modules,
            unused_for: None,
            now: SystemTime::now(),
            effect: Effect::Preview,
        };
        for (max_size, max_modules, removed) in
            [(None, None, 0), (Some(12), Some(12), 0), (None, Some(9), 1), (Some(4), Some(9), 2)]
        {
            let outcome = delete(&cache, &request(max_size, max_modules)).unwrap();
            assert_eq!(outcome.removed.modules.len(), removed);
        }
    }
}
