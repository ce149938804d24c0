//! Modules: selects their versions, fetches their packages and installs them.

mod cache;
mod cached_fetcher;
mod error;
mod getter;
mod install;
mod install_by_address;
mod lock_check;
mod manifest;
mod mismatch;
mod modules_dir;
mod persist;
mod releases;
mod resolver;
mod scratch_dir;
mod versions;
mod visitor;

pub(crate) use cached_fetcher::{CachedModuleFetcher, FetchedModulePackage, ModulePackageSource};
pub(crate) use error::ModuleInstallError;
pub use getter::ModuleFetcher;
pub(crate) use getter::{
    FetchedModule, ModuleFetchError, STALL_HINT, Subdir, find_subdir, is_archive,
    unsupported_getter, validate_redirect,
};
pub(crate) use install::{InstalledModules, ModuleInstaller, start_walk};
pub(crate) use install_by_address::{InstallModuleRequest, install_module};
pub(crate) use lock_check::{
    ModuleLockGap, find_lock_entry, find_lock_gap, module_lock_differs, pins_package,
    read_module_lock, read_module_lock_in,
};
pub use manifest::{ModuleRecord, ModulesManifest, ModulesManifestError};
pub(crate) use mismatch::{
    DownloadedModule, ModuleMismatch, check_directory, check_downloaded, describe_identity,
    may_be_repacked,
};
pub(crate) use modules_dir::ModulesDir;
pub(crate) use releases::OfflineVersions;
pub(crate) use resolver::ModulePackage;
pub use resolver::{ModuleResolver, ModuleVersionCache};
pub(crate) use scratch_dir::ScratchDir;
pub(crate) use versions::{list_module_versions, module_versions_error};
pub(crate) use visitor::{ModuleJob, ModuleVisitor, ResolvedModuleJob, fetch_each, visit_modules};
