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

pub use cache_entry::{CacheDamage, CacheEntry, CachedPackage};
pub use cache_error::CacheError;
pub use checked_signatures::CheckedSignatures;
pub use install_store::{InstallStore, InstalledPackage};
pub use mirror_binding::Offer;
pub use mirror_error::MirrorError;
pub use mirror_inventory::{MirrorInventory, MirroredProvider};
pub use mirror_layout::MirrorLayout;
pub use mirror_records::{FiledRecord, ProviderRecords, ReadRecords};
pub use mirror_store::{
    KeptPackage, MirrorLock, MirrorPause, MirrorStore, PresentCheck, read_document,
};
pub use mirror_views::{View, ViewSubject, each_view};
pub use module_cache::{CachedModule, ModuleCache, ModuleKey};
pub use module_inventory::ModuleInventory;
pub use module_mirror::{
    FLAT_LOCATION, ModuleMirror, download_answer, flat_directory, flat_location,
    unservable_location,
};
pub use module_releases::{ModuleRelease, ModuleReleases};
pub use oci::{OciMirrorPlace, OciTree};
pub use package_cache::{CacheContents, CachedFacts, PackageCache};
pub use plugin_cache::{EntryLock, PluginCache, UnlockedEntries};
pub use proof_flaw::{Flaw, FlawKind};
pub use siblings::Siblings;
pub use signer_file::SignerFile;
pub use version_proof::{ProofRules, ProvedDocument, ProviderProofs, VersionProof};
pub use wanted_lists::{LastWanted, WantedDates};
pub use withheld_modules::WithheldModules;
pub use withheld_versions::WithheldVersions;
