//! Modules: selects their versions, fetches their packages and installs them.
//!
//! - `visitor` follows the calls of a module tree, for `install`, `lock` and `mirror`.
//! - `resolve` selects a version and asks the registry for the location of its package.
//! - `fetch` takes a package from the cache, or downloads it through `download`.
//! - `mirror` lets a mirror replace registries and getters, for `--mirror`.
//! - `lock` compares calls and packages with the module lock.
//! - `install` fills `.terraform/modules`, or a directory of its own.
//!
//! The hash of a module is computed in `archive/module/hash.rs`, next to the code that unpacks
//! module archives. Git sources are fetched by `provender_protocols::git`.

mod download;
mod error;
mod fetch;
mod install;
mod job;
mod lock;
mod mirror;
mod resolve;
mod visitor;

pub use download::{
    ModuleDownload, ModuleDownloadError, ModuleDownloader, Subdir, archive_format, find_subdir,
    verify_checksum,
};
pub use error::ModuleInstallError;
pub use fetch::cached_fetcher::{CachedModuleFetcher, FetchedModulePackage, check_current_package};
pub use fetch::package_source::ModulePackageSource;
pub use fetch::scratch_dir::ScratchDir;
pub use install::by_address::{InstallModuleRequest, copy_module, install_module};
pub use install::changes::{ModuleChanges, read_current_module, read_package};
pub use install::check::ModuleDrift;
pub use install::decision::ChangedFiles;
pub use install::findings::ModuleVerification;
pub use install::installer::{
    InstalledModules, ModuleInstaller, ModulesTarget, install_modules, start_walk,
};
pub use install::manifest_format::{ModuleRecord, ModulesManifest, ModulesManifestError};
pub use install::modules_dir::ModulesDir;
pub use install::tracked_files::is_tracked_file;
pub use job::{ModuleJob, ModulePackage, ResolvedModuleJob};
pub use lock::entries::{
    PinIndex, UnlockedReason, entry_for_source, find_binding_entry, find_counterpart_entry,
    find_lock_entry, find_unlocked_reason, locked_versions_note, pins_package, read_module_lock,
};
pub use lock::mismatch::{ModuleMismatch, PackageRoute, describe_identity, relock_command};
pub use lock::verify::{
    UnverifiedModule, check_directory, check_downloaded, check_files, is_locked_package,
};
pub use mirror::{CatalogSource, MirroredRelease, ModuleMirror, TagStatuses, UncatalogedModules};
pub use resolve::releases::{OfflineVersions, VersionListingMirror};
pub(crate) use resolve::resolver::ModuleVersionCache;
pub use resolve::resolver::{ModuleResolver, RefsCache};
pub use resolve::selection::prerelease_syntax;
pub use resolve::tag_search::{tags_after_ref, tags_of_commit};
pub use resolve::tags::GitModule;
pub use resolve::versions::{list_module_versions, list_tags, module_versions_error};
pub use visitor::{ModuleVisitor, VisitDriver, fetch_each, visit_modules};
