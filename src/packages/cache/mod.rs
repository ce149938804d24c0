//! The package cache: providers and modules by content, shared by all projects of a user.
//!
//! - `packages` has `PackageCache` and its trust rules; `layout` lists its files.
//! - `lifecycle` inserts entries of all kinds, and marks them as used.
//! - Providers: `entry` reads and changes one archive under a lock, `record` is its JSON record,
//!   `unpacked` checks its files, and `link_mode` says how files are installed.
//! - Modules: `modules` stores their files and maps sources to them, and `module_releases` maps
//!   registry versions to sources. `listed_refs` has the tags of repositories.
//! - `dir_hashes` caches the `h1:` hashes of installed directories, and `tool_versions` the output
//!   of the tools' `version`.
//! - `commands` has the `cache` commands, which use `gc` and `verify`.

mod commands;
mod dir_hashes;
mod entry;
mod error;
mod gc;
mod layout;
mod lifecycle;
mod link_mode;
mod listed_refs;
mod module_releases;
mod modules;
mod packages;
mod record;
mod tool_versions;
mod unpacked;
mod verify;

pub use commands::{
    CacheContents, CacheDir, CacheGcReport, CacheListing, CacheLocation, CacheTotals,
};
pub(crate) use dir_hashes::fingerprint_new_dir;
pub use entry::{CacheEntry, CachedPackage, NeededContent};
pub use error::{CacheError, CacheLimitation};
pub use gc::CacheGcRequest;
pub(crate) use gc::trim_cache;
pub use link_mode::LinkMode;
pub(crate) use module_releases::{CachedRelease, ReleaseScope};
pub(crate) use modules::ModulePointer;
pub use modules::{CachedModule, ModuleCache, ModuleCacheKey};
pub use packages::{CachedProvider, PackageCache};
pub use verify::{CacheFinding, CacheVerifyReport, remove_damaged_packages};
