//! Stores for verified packages: the package cache, the plugin cache of `terraform` and `tofu`,
//! mirror directories and install directories.
mod cache_entry;
mod cache_error;
mod cache_knowledge;
mod cache_layout;
mod cache_record;
mod checked_signatures;
mod install_store;
mod installed_note;
mod mirror_binding;
mod mirror_error;
mod mirror_inventory;
mod mirror_layout;
mod mirror_records;
mod mirror_store;
mod mirror_views;
mod module_cache;
mod module_inventory;
mod module_mirror;
mod module_record;
mod module_releases;
mod oci;
mod package_cache;
mod plugin_cache;
mod proof_flaw;
mod provider_files;
mod siblings;
mod signer_file;
mod statements;
mod unproved_archives;
mod version_proof;
mod view_writer;
mod wanted_lists;
mod withheld_modules;
mod withheld_versions;

pub use cache_entry::{CacheCorruption, CacheEntry, CachedPackage};
pub use cache_error::CacheError;
pub use checked_signatures::SignatureCache;
pub use install_store::{ProvidersDir, StagedPackage};
pub use mirror_binding::ReleaseMetadata;
pub use mirror_error::MirrorError;
pub use mirror_inventory::{MirrorInventory, MirroredProvider};
pub use mirror_layout::MirrorLayout;
pub use mirror_records::{PartialCatalog, ProviderCatalog, StoredCatalogEntry};
pub use mirror_store::{
    KeptPackage, MirrorLock, MirrorPause, MirrorStore, PresentCheck, read_document,
};
pub use mirror_views::{IndexFile, IndexFileSubject, for_each_index_file};
pub use module_cache::{CachedModule, ModuleCache, ModuleCacheKey};
pub use module_inventory::ModuleInventory;
pub use module_mirror::{
    FLAT_LOCATION, ModuleMirror, download_response, flat_directory, flat_location,
    unservable_location,
};
pub use module_releases::{CachedRelease, ModuleReleaseIndex};
pub use oci::{OciMirrorLocation, OciTree};
pub use package_cache::{CacheContents, CachedProvider, PackageCache};
pub use plugin_cache::{PluginCache, PluginCacheLock, UnlockedEntryPolicy};
pub use proof_flaw::{VerificationIssue, VerificationIssueKind};
pub use siblings::HardlinkPool;
pub use signer_file::KnownSignersFile;
pub use version_proof::{ProviderVerifier, TrustPolicy, VerifiedDocument, VersionVerification};
pub use wanted_lists::{LastRequest, LastRequests};
pub use withheld_modules::YankedModules;
pub use withheld_versions::YankedVersions;
