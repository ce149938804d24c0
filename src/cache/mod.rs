//! The package cache: providers and modules by content, shared by all projects of a user.

mod dir_hashes;
mod entry;
mod error;
mod gc;
mod layout;
mod module_record;
mod module_releases;
mod modules;
mod packages;
mod queries;
mod record;
mod verify;

pub(crate) use dir_hashes::fingerprint_new_dir;
pub use entry::CacheCorruption;
pub(crate) use entry::{CacheEntry, CachedPackage};
pub(crate) use error::CacheError;
pub(crate) use gc::{CacheGcOutcome, CacheGcRequest, collect_cache_garbage, trim_cache};
pub(crate) use module_releases::{CachedRelease, ModuleReleaseIndex};
pub(crate) use modules::ModuleCache;
pub use modules::{CachedModule, ModuleCacheKey};
pub use packages::CacheContents;
pub(crate) use packages::{CachedProvider, PackageCache};
pub use verify::CacheFinding;
pub(crate) use verify::{CacheVerification, verify_cache};
