//! Documents as text or bytes, without I/O: lock files, SHA256SUMS, mirror documents, records and
//! HCL 1.
//!
//! Floor 1. Each module parses one kind of document into values that are always valid, and writes
//! it back. The floors above read and write the files and limit their sizes.

/// The maximum size of an HCL file in bytes. Parsing may take about 50 times as much memory. Files
/// written by people stay below 1 MB.
pub const MAX_HCL_BYTES: u64 = 2 << 20;

mod age;
mod archive_name;
mod credentials_file;
mod deep_stack;
mod docker_config;
pub mod far_side;
pub mod hcl;
pub mod hcl1;
mod hcl_file;
pub mod json;
mod json_tree;
mod known_signers;
pub mod lock_file;
mod login_service;
mod mirror_index;
mod module_evidence;
mod module_lock;
mod module_response;
mod modules_manifest;
pub mod oauth;
mod oci_manifest;
mod package;
mod package_identity;
mod project_file;
mod published;
mod receipt;
mod record;
mod registry_response;
mod service_path;
mod service_url;
mod shasums;
mod version_document;
mod wanted_list;
mod withheld;

pub use age::parse_age;
pub use credentials_file::{CredentialsFile, CredentialsFileError, CredentialsResponse};
pub use deep_stack::{spawn_with_large_stack, with_large_stack};
pub use docker_config::DockerConfig;
pub use hcl_file::{HclFileError, HclProblem};
pub use json::JsonError;
pub use json_tree::{JsonTree, json_members};
pub use known_signers::{KnownSigners, KnownSignersError};
pub use lock_file::{LOCK_FILE_NAME, Locks, ProviderLock};
pub use login_service::{Grant, LoginService, LoginServiceError, LoginServiceResponse};
pub use mirror_index::MirrorIndex;
pub use module_evidence::{ModuleCatalogEntry, StoredFile};
pub use module_lock::{LockedModule, MODULE_LOCK_NAME, ModuleHash, ModuleLock};
pub use module_response::{
    AvailableModuleVersions, ListedModule, ListedModuleVersion, ModuleDownloadResponse,
    ModuleVersionsResponse,
};
pub use modules_manifest::{
    MODULES_MANIFEST_NAME, ModuleRecord, ModulesManifest, ModulesManifestError,
};
pub use oci_manifest::{ArtifactType, Descriptor, EMPTY_CONFIG, MAX_MANIFEST_BYTES, OciManifest};
pub use package::{PackageId, SigningKey, Verdict, parse_packed_name};
pub use package_identity::{CommitId, CommitIdError, PackageIdentity};
pub use project_file::{
    AgeLimit, AgeRules, AgeScope, BlockReason, BlockedRelease, KnownProviders, MirrorEntry,
    PROJECT_FILE_NAME, ProjectFile, ReleasePattern, ReleaseRules, Rule, RuleAction,
};
pub use published::{PublishedHashes, SignerIdentity, TrustSource};
pub use receipt::Receipt;
pub use record::{CatalogEntryReader, ChecksumsDocument, ProviderCatalogEntry};
pub use registry_response::{
    AvailableVersion, AvailableVersions, GpgPublicKey, InvalidShasum, ListedPlatform,
    ListedVersion, PackageResponse, ReportedPackage, SigningKeys, VersionsResponse,
};
pub use service_path::{InvalidServicePath, ServicePath};
pub use service_url::{ServiceUrlError, is_https_or_loopback, is_loopback, resolve_service_url};
pub use shasums::{FilenamePolicy, Shasums, ShasumsError};
pub use version_document::{ArchiveEntry, VersionDocument};
pub use wanted_list::{RetainedVersions, Retention, RetentionList};
pub use withheld::{Yanked, describe_newly_yanked, describe_restored, describe_yanked};
