//! Reads and writes the files of a mirror.

mod catalog_entries;
mod consistency_check;
mod error;
mod index_files;
mod index_writer;
mod inventory;
mod known_digests;
mod layout;
mod mirror_store;
mod module_inventory;
mod module_mirror;
mod provider_files;
mod retention_lists;
mod signature_cache;
mod unverified_archives;
mod verification_issue;
mod verifier;
mod yanked_modules;
mod yanked_versions;

pub(crate) use catalog_entries::{PartialCatalog, StoredCatalogEntry};
pub(crate) use consistency_check::ReleaseMetadata;
pub(crate) use error::MirrorError;
pub(crate) use index_files::{IndexFile, IndexFileSubject, for_each_index_file};
pub(crate) use inventory::{CLIENT_DIR, MirrorInventory, MirroredProvider};
pub use layout::MirrorLayout;
pub(crate) use layout::RECORDS_DIR;
pub use mirror_store::MirrorStore;
pub(crate) use mirror_store::{KeptPackage, MirrorLock, MirrorPause, PresentCheck, read_document};
pub(crate) use module_inventory::{ModuleInventory, parse_version_dir};
pub(crate) use module_mirror::{
    ARCHIVE_NAME, CATALOG_ENTRY_NAME, DIRECTORIES, FLAT_LOCATION, ModuleMirror, VERSIONS_NAME,
    download_response, flat_directory, flat_location, unservable_location,
};
pub(crate) use retention_lists::{LastRequest, LastRequests, MAX_LIST_BYTES, RETENTION_DIR};
pub(crate) use verification_issue::{VerificationIssue, VerificationIssueKind};
pub use verifier::TrustPolicy;
pub(crate) use verifier::{ProviderVerifier, VerifiedDocument};
pub(crate) use yanked_modules::YankedModules;
pub(crate) use yanked_versions::YankedVersions;
