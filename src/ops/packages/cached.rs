//! Access to the package cache for use cases: waits for an entry without blocking a thread, and
//! continues without the cache if it cannot be read or written.

use std::sync::Arc;

use crate::disk::poll_until_ready;
use crate::document::PackageId;
use crate::failure::with_causes;
use crate::hash::Sha256Digest;
use crate::ops::Reporter;
use crate::store::{CacheEntry, CacheError, PackageCache};

/// Locks the entry of `digest`, the archive of package `id`, and waits while another process fills
/// it. Returns `None` if the cache cannot be used.
pub(in crate::ops) async fn lock_entry(
    cache: &PackageCache,
    digest: Sha256Digest,
    id: &PackageId,
    reporter: &dyn Reporter,
) -> Result<Option<Arc<CacheEntry>>, CacheError> {
    let try_lock = || {
        let cache = cache.clone();
        move || cache.try_lock_entry(digest)
    };
    let on_wait =
        || reporter.note(&format!("waiting for another process that is downloading {id}"));
    Ok(tolerate_cache_error(poll_until_ready(try_lock, on_wait).await)?.map(Arc::new))
}

/// The result of work in the cache. If the cache's disk fails, this prints a warning and returns
/// `None`, and the package is obtained without the cache. A read-only cache needs no warning.
pub(in crate::ops) fn tolerate_cache_error<T>(
    result: Result<T, CacheError>,
) -> Result<Option<T>, CacheError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(CacheError::Disk(error)) if error.is_access_denied() => {
            tracing::info!("going on without the package cache: {}", with_causes(&error));
            Ok(None)
        }
        Err(error) if error.is_about_disk() => {
            warn_cache_unusable("package cache", &error);
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Warns that a cache is not used for a package.
pub(in crate::ops) fn warn_cache_unusable(cache: &str, error: &dyn std::error::Error) {
    let text = with_causes(error);
    tracing::warn!("going on without the {cache}: {text}");
}
