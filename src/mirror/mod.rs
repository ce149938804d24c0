//! Mirrors of providers and modules in directories, buckets and OCI registries.

mod bucket;
mod client_config;
mod format;
mod git;
mod list;
mod modules;
mod oci;
mod package_path;
mod provider_source;
mod providers;
mod store;
mod verify;

pub(crate) use bucket::Bucket;
pub(crate) use client_config::ClientSettings;
pub use format::{CatalogEntryReader, ProviderCatalogEntry};
pub(crate) use format::{Receipt, Yanked};
pub(crate) use list::{ListedMirror, list_mirror};
pub(crate) use modules::{
    Dependencies, ImportRequest, MirrorModulesRequest, ModuleMirrorRequirement, fix_modules,
    import_modules, mirror_modules, requirements_from_mirrored_modules, requirements_from_modules,
    write_client_config,
};
pub(crate) use oci::{OciMirrorLocation, OciTree};
pub use provider_source::VerifiedMirrorSource;
pub use providers::VerifyDepth;
pub(crate) use providers::{
    AlreadyPresent, LockedHosts, MirrorRequest, MirrorStatus, NewKeyPolicy, PruneRequest,
    SignerFiles, mirror, mirrored_platforms, pause_mirror, plan_mirror, prune, read_mirror_status,
    requirements_from_lock_file, requirements_from_mirror, requirements_from_requests,
    requirements_from_root,
};
pub(crate) use store::{LastRequest, PresentCheck, read_document};
pub use store::{MirrorLayout, MirrorStore, TrustPolicy};
pub use verify::{ArchiveHashCache, VerifyMirrorRequest, verify_mirror};
pub(crate) use verify::{
    FixMirrorRequest, MirrorToVerify, MissingPackages, VerifyMirrorError, fix_mirror,
    verify_mirrored,
};
