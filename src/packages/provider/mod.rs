//! Provider packages: sources, version selection, download and storage.
//!
//! - `source` lists versions and package metadata, from registries and mirrors.
//! - `version_selection` and `resolution` choose versions and packages, within `release_policy`.
//! - `fetcher` downloads and verifies a package, `cached_fetcher` adds the package cache, and
//!   `scheduler` runs many at once.
//! - `providers_dir` and `plugin_cache` store unpacked packages.
//! - `explain` and `versions` query the sources for the commands of those names.

mod cache_access;
mod cached_fetcher;
mod error;
mod explain;
mod fetcher;
mod hardlink_pool;
mod locked_hashes;
mod plugin_cache;
mod providers_dir;
mod providers_dir_scan;
mod release_policy;
mod requirement;
mod resolution;
mod scheduler;
mod seen_signers;
mod source;
mod streaming_unpack;
mod tree_entry;
mod version_selection;
mod versions;

pub use cache_access::{tolerate_cache_error, warn_cache_unusable};
pub use cached_fetcher::{AcquiredPackage, CachedFetcher};
pub use error::PackageError;
pub use explain::{
    ExplainRequest, ExplainedHost, ExplainedMethod, Explanation, explain, explain_host,
};
pub use fetcher::{
    PackageSizes, ProviderFetcher, SignaturePolicy, VerifiedDownload, claim_download_file,
    open_download_file,
};
pub use hardlink_pool::HardlinkPool;
pub use locked_hashes::{LockMode, LockedHashes};
pub use plugin_cache::{PluginCache, PluginCacheLock, StagedEntry, UnlockedEntryPolicy};
pub use providers_dir::{HardLinks, ProvidersDir, StagedPackage};
pub use release_policy::ReleasePolicy;
pub use requirement::{ProviderRequirement, VersionLimit};
pub use resolution::{
    MissingPlatformPolicy, PlatformChoice, Resolution, RetainedVersions, resolve,
};
pub use scheduler::{Prepared, WorkerSlot, run_largest_first};
pub use seen_signers::{SeenSigners, add_for_new_providers, add_signers, today};
pub(crate) use source::AliasSource;
pub use source::{
    AcceptedLayouts, ChainedSource, DownloadUrl, ExpectedChecksums, FilesystemMirrorSource,
    HashTrust, MirrorUse, NetworkMirrorSource, OfflineSource, OriginPolicy, OriginSource,
    PackageLocation, PackageMeta, PackageSource, ReleaseChecksums, SourceChain, SourceError,
    SourceFilter, SourceTrust, StoredArchive, find_packages,
};
pub(crate) use source::{OciMirrorSource, PolicySource};
pub use streaming_unpack::UnpackMode;
pub use version_selection::check_provider_release;
pub(crate) use version_selection::with_min_age_hint;
pub use version_selection::{
    Eligibility, VersionCandidates, VersionChoice, VersionSelection, select_latest, versions_error,
};
pub use versions::{list_versions, report_registry_warnings};
