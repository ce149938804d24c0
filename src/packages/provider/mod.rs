//! Provider packages: sources, version selection, download and storage.
//!
//! - `source` lists versions and package metadata, from registries and mirrors.
//! - `select` chooses versions and packages.
//! - `fetch` downloads them, or takes them from the package cache.
//! - [`verify`] turns a download into a `VerifiedPackage`, and `locked_hashes` compares it with the
//!   lock file.
//! - `install` stores unpacked packages.
//! - `explain` says which source serves a provider.

mod error;
mod explain;
mod fetch;
mod install;
mod locked_hashes;
mod select;
mod source;
mod tree_entry;
pub mod verify;

pub use error::PackageError;
pub use explain::{
    ExplainRequest, ExplainedHost, ExplainedMethod, SourceExplanation, explain, explain_host,
};
pub use fetch::cached_fetcher::{CachedProviderFetcher, FetchedProviderPackage};
pub use fetch::downloader::{
    PackageSizes, ProviderDownloader, SignaturePolicy, VerifiedDownload, claim_download_file,
    open_download_file, tolerate_cache_error, warn_cache_unusable,
};
pub use fetch::scheduler::{PreparedWork, WorkerSlot, run_largest_first, run_unsized};
pub use fetch::signer_files::{add_signers, today};
pub use fetch::streaming_unpack::UnpackMode;
pub use install::plugin_cache::{PluginCache, PluginCacheLock, StagedEntry};
pub use install::providers_dir::{HardLinks, HardlinkPool, ProvidersDir, StagedPackage};
pub use locked_hashes::{LockMode, LockedHashes, has_checksums};
pub use select::requirement::{ProviderRequirement, RequirementKind, VersionChoice, VersionLimit};
pub use select::resolution::{PlatformChoice, Resolution, RetainedVersions, SkipReason, resolve};
pub use select::version_selection::{
    VersionCandidates, VersionSelection, select_latest, versions_error,
};
pub use select::versions::{list_versions, report_registry_warnings};
pub use source::{
    AcceptedLayouts, ChainedSource, DownloadUrl, ExpectedChecksums, FilesystemMirrorSource,
    HashTrust, MirrorUse, NetworkMirrorSource, OfflineSource, OriginPolicy, OriginSource,
    PackageLocation, PackageMeta, PackageSource, PolicySource, ReleaseChecksums, SourceChain,
    SourceError, SourceFilter, SourceTrust, StoredArchive, Supplier, add_to_mirror_hint,
    attribute_to_mirror, restore_hint,
};
pub(crate) use source::{
    AliasSource, ChecksumsFallback, NetworkMirrorMethods, OciMirrorSource, RoutingSource,
};
