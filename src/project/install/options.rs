//! The options of `install` for root modules.

use std::path::PathBuf;

use provender_configuration::{RootModule, is_override_file};
use provender_foundation::address::Platform;
use provender_foundation::fs;
use provender_packages::cache::LinkMode;
use provender_packages::context::RunContext;
use provender_packages::module::{ChangedFiles, is_tracked_file};
use provender_packages::provider::LockMode;
use provender_packages::report::{Destination, WriteMode};

use crate::lock::LockOptions;
use crate::resolve::{RejectedVersions, UnusedEntries, VersionOverrides};
use crate::roots::{ConfiguredRoot, DependencyScope};

/// What to install in each root module, and how.
#[derive(Debug, Clone)]
pub struct InstallOptions {
    /// The system whose provider packages are installed.
    pub platform: Platform,
    /// How strictly each lock file applies.
    pub lock_mode: LockMode,
    /// Whether lock entries change by the rules of `init` or of `lock`.
    pub lock_update: LockUpdate,
    /// Whether providers that nothing requires stay in the lock file.
    pub unused_entries: UnusedEntries,
    /// Which of the providers that only an unread state may need are installed.
    pub state_providers: StateProviders,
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

impl InstallOptions {
    /// The options of a plain `provender install`, with the settings of the run.
    pub fn new(context: &RunContext<'_>) -> Self {
        // Without a registry, the `init` that follows cannot get what only the state needs.
        let has_registry = context.is_online() && !context.installs_from_mirror();

        Self {
            platform: Platform::current(),
            lock_mode: LockMode::Keep,
            lock_update: LockUpdate::LikeLock,
            unused_entries: UnusedEntries::RemoveIfSafe,
            state_providers: if has_registry {
                StateProviders::Installed
            } else {
                StateProviders::Locked
            },
            changed_files: ChangedFiles::Keep,
            write_mode: WriteMode::Write,
            link_mode: context.cache.link_mode,
            jobs: context.settings.jobs,
            scope: DependencyScope::All,
            temp_dir: context.temp_dir(),
        }
    }

    pub(super) fn destination(&self, root: &ConfiguredRoot<'_>) -> Destination {
        Destination::new(&root.module, self.write_mode)
    }

    /// The options with which the code of `lock` hashes the packages of other platforms.
    pub(super) fn lock_options(&self) -> LockOptions {
        LockOptions {
            write_mode: self.write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: self.jobs,
            temp_dir: self.temp_dir.clone(),
        }
    }
}

/// What happens to the locked providers that no configuration requires, but that an unread state
/// may need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StateProviders {
    /// Those that are installed already are checked. The tool downloads any other that it needs.
    Installed,
    /// All are installed, for a tool that may not download them. One that is unavailable or denied
    /// is no error, since the state may not need it. See `Summary::optional_failures`.
    Locked,
}

/// Whether an installation updates lock files as the tool's `init` does, or as `provender lock`
/// does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockUpdate {
    /// New providers are locked for the installed platform, and the module lock does not change.
    LikeInit,
    /// The entries that no longer fit get the versions and the platforms that `lock` would select.
    LikeLock,
}

impl LockUpdate {
    /// Chooses the rules for one root module. `init`'s rules apply to units and stacks, which
    /// another program installs later. They also apply with an untracked override file, which other
    /// checkouts lack.
    pub(super) async fn for_root(options: &InstallOptions, root: &ConfiguredRoot<'_>) -> Self {
        let follows_init = options.lock_update == Self::LikeInit
            || options.lock_mode == LockMode::Locked
            || options.destination(root) == Destination::Cache
            || has_untracked_override(root).await;

        if follows_init { Self::LikeInit } else { Self::LikeLock }
    }

    /// The locked versions that a resolution has to keep.
    pub(super) fn overrides(self, lock_mode: LockMode) -> VersionOverrides {
        match (lock_mode, self) {
            (LockMode::Upgrade, _) => {
                VersionOverrides { unpins_all: true, ..VersionOverrides::default() }
            }
            (_, Self::LikeInit) => VersionOverrides::default(),
            (_, Self::LikeLock) => VersionOverrides {
                rejected_versions: RejectedVersions::Raise,
                ..VersionOverrides::default()
            },
        }
    }
}

async fn has_untracked_override(root: &ConfiguredRoot<'_>) -> bool {
    let RootModule { dir, repository, .. } = &root.module;
    let git = &root.module_resolver.downloader.git;

    for name in fs::file_names(dir).unwrap_or_default() {
        if is_override_file(&name) && !is_tracked_file(git, repository.dir(), &dir.join(name)).await
        {
            return true;
        }
    }
    false
}
