//! Modules: selects their versions, fetches their packages and installs them.
//!
//! - `install` fills `.terraform/modules` (`modules_dir`, `manifest_format`); `install_by_address`
//!   installs one module into a directory.
//! - `installed` decides whether an installed module stays, with `install_records`, `changes` and
//!   `tracked_files`.
//! - `visitor` follows the calls of a module tree, for `install`, `lock` and `mirror`.
//! - `resolver` selects a version and asks the registry for the location of its package.
//! - `tags` lists the versions of a module in a git repository.
//! - `cached_fetcher` takes a package from the cache, or downloads it with a `getter`.
//!   `in_place` avoids the copy if the package is only read.
//! - `mirror` lets a mirror replace registries and getters, for `--mirror`.
//! - `lock_check` matches calls with the module lock, and `verify` compares packages with it.
//!
//! The hash of a module is computed in `archive/module/hash.rs`, next to the code that unpacks
//! module archives. Git sources are fetched by `provender_protocols::git`.

mod cache;
mod cached_fetcher;
mod changes;
mod detach;
mod error;
mod getter;
mod in_place;
mod install;
mod install_by_address;
mod install_records;
mod installed;
mod job;
mod lock_check;
mod manifest_format;
mod mirror;
mod mismatch;
mod modules_dir;
mod package_source;
mod persist;
mod releases;
mod resolver;
mod scratch_dir;
mod tags;
mod tracked_files;
mod verify;
mod versions;
mod visitor;

pub use cached_fetcher::{CachedModuleFetcher, FetchedModulePackage};
pub use changes::{ChangeFinder, ModuleChanges};
pub use error::ModuleInstallError;
pub use getter::{
    FetchedModule, ModuleFetchError, ModuleFetcher, Subdir, find_subdir, is_archive,
    verify_checksum,
};
pub use install::{InstalledModules, ModuleInstaller, start_walk};
pub use install_by_address::{InstallModuleRequest, copy_module, install_module};
pub use installed::ChangedFiles;
pub use job::{ModuleJob, ModulePackage, ResolvedModuleJob};
pub use lock_check::{
    ModuleLockGap, find_entry_of_source, find_lock_entry, find_lock_gap, locked_versions_note,
    module_lock_differs, note_unlocked_calls, pins_package, read_module_lock,
};
pub use manifest_format::{ModuleRecord, ModulesManifest, ModulesManifestError};
pub use mirror::{MirroredRelease, ModuleMirror};
pub use mismatch::{ModuleMismatch, describe_identity};
pub use modules_dir::ModulesDir;
pub use package_source::ModulePackageSource;
pub use releases::{MirroredVersions, OfflineVersions};
pub use resolver::{FetchedRelease, ModuleResolver, ModuleVersionCache, prerelease_syntax};
pub use scratch_dir::ScratchDir;
pub use tags::{GitModule, RefsCache};
pub use verify::{DownloadedModule, check_directory, check_downloaded, is_locked_package};
pub use versions::{list_module_versions, module_versions_error};
pub use visitor::{ModuleVisitor, fetch_each, visit_modules};
