//! Async access to the package cache: waits for an entry without blocking a thread, and
//! continues without the cache if it cannot be read or written.

use std::sync::Arc;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::with_causes;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::poll_until_ready;

use crate::cache::{CacheEntry, CacheError, PackageCache};
use crate::report::Reporter;

/// Locks the entry of `digest`, the archive of package `id`, and waits while another process fills
/// it. Returns `None` if the cache cannot be used.
pub(crate) async fn lock_entry(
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
///
/// Fails if `result` has an error that is not about the disk, such as an invalid archive.
pub fn tolerate_cache_error<T>(result: Result<T, CacheError>) -> Result<Option<T>, CacheError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(CacheError::Disk(error)) if error.is_access_denied() => {
            tracing::info!("continuing without the package cache: {}", with_causes(&error));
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
pub fn warn_cache_unusable(cache: &str, error: &dyn std::error::Error) {
    let text = with_causes(error);
    tracing::warn!("continuing without the {cache}: {text}");
}
