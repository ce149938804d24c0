//! The input of `install` for root modules.

use std::path::PathBuf;

use provender_foundation::address::Platform;
use provender_packages::cache::LinkMode;
use provender_packages::module::ChangedFiles;
use provender_packages::provider::LockMode;
use provender_packages::report::WriteMode;

use crate::install::lock_update::LockUpdate;
use crate::resolve::UnusedEntries;
use crate::roots::{ConfiguredRoot, DependencyScope};

/// The root modules to install, and the options for all of them.
#[derive(Debug)]
pub struct InstallRequest<'s> {
    /// The root modules, in the order of reports.
    pub roots: Vec<ConfiguredRoot<'s>>,
    /// The system whose provider packages are installed.
    pub platform: Platform,
    /// How strictly each lock file applies.
    pub lock_mode: LockMode,
    /// Whether lock entries change by the rules of `init` or of `lock`.
    pub lock_update: LockUpdate,
    /// Whether providers that nothing requires stay in the lock file.
    pub unused_entries: UnusedEntries,
    /// Whether locked modules may keep changes outside their configuration.
    pub changed_files: ChangedFiles,
    /// A dry run changes nothing in the checkout, and downloads no provider.
    pub write_mode: WriteMode,
    /// How providers share their files, where the lock file allows it.
    pub link_mode: LinkMode,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Whether to install providers, modules or both.
    pub scope: DependencyScope,
    /// Directory for the packages of Terragrunt units on their way to the cache.
    pub temp_dir: PathBuf,
}
