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
mod version_selection;
mod versions;

pub(crate) use cache_access::{tolerate_cache_error, warn_cache_unusable};
pub(crate) use cached_fetcher::{AcquiredPackage, CachedFetcher};
pub(crate) use error::PackageError;
pub(crate) use explain::{
    ExplainRequest, ExplainedHost, ExplainedMethod, Explanation, explain, explain_host,
};
pub use fetcher::{PackageSizes, ProviderFetcher, SignaturePolicy};
pub(crate) use fetcher::{VerifiedDownload, claim_download_file, open_download_file};
pub(crate) use hardlink_pool::HardlinkPool;
pub use locked_hashes::LockMode;
pub(crate) use locked_hashes::LockedHashes;
pub(crate) use plugin_cache::{PluginCache, PluginCacheLock, UnlockedEntryPolicy};
pub(crate) use providers_dir::{HardLinks, ProvidersDir, StagedPackage};
pub(crate) use release_policy::ReleasePolicy;
pub(crate) use requirement::{ProviderRequirement, VersionLimit};
pub(crate) use resolution::{
    MissingPlatformPolicy, PlatformChoice, Resolution, RetainedVersions, resolve,
};
pub(crate) use scheduler::{Prepared, WorkerSlot, run_largest_first};
pub use seen_signers::SeenSigners;
pub(crate) use seen_signers::{add_for_new_providers, add_signers, today};
pub use source::{
    AcceptedLayouts, ChainedSource, FilesystemMirrorSource, HashTrust, NetworkMirrorSource,
    OfflineSource, OriginPolicy, OriginSource, PackageLocation, PackageSource, SourceChain,
    SourceError, SourceFilter, SourceTrust,
};
pub(crate) use source::{
    ExpectedChecksums, MirrorUse, OciMirrorSource, PackageMeta, PolicySource, ReleaseChecksums,
    StoredArchive, find_packages,
};
pub(crate) use streaming_unpack::UnpackMode;
pub(crate) use version_selection::{
    VersionCandidates, VersionChoice, VersionSelection, select_latest, versions_error,
    with_min_age_hint,
};
pub(crate) use versions::{list_versions, report_registry_warnings};
