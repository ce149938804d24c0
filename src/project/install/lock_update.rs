//! Updates the lock entries that no longer fit the configuration, with the code of `lock`.
//!
//! Changed module calls are resolved before any module is installed. Providers are installed for
//! one platform, and new entries then get the hashes of the others. Both lock files are written
//! last.

use std::collections::BTreeSet;

use provender_configuration::lockfile::{MODULE_LOCK_NAME, ProviderLock, ProviderLocks};
use provender_configuration::{RootModule, is_override_file};
use provender_foundation::fs;
use provender_foundation::hash::HashScheme;
use provender_foundation::version::Prereleases;
use provender_packages::module::is_tracked_file;
use provender_packages::provider::{LockMode, ProviderDownloader};
use provender_packages::report::{Summary, WriteMode};

use crate::install::pending::{PendingInstall, difference};
use crate::install::request::InstallRequest;
use crate::lock::{
    LockOptions, NeededPackages, PlatformDetector, apply_module_changes, change_action,
    hash_packages, needed_packages,
};
use crate::resolve::{LockDiff, RejectedVersions, VersionOverrides};
use crate::roots::{ConfiguredRoot, DependencyScope, HashCommand, LockingState};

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
    pub(super) async fn for_root(request: &InstallRequest<'_>, root: &ConfiguredRoot<'_>) -> Self {
        let follows_init = request.lock_update == Self::LikeInit
            || request.lock_mode == LockMode::Locked
            || root.module.is_cache_only()
            || has_untracked_override(root).await;

        if follows_init { Self::LikeInit } else { Self::LikeLock }
    }

    /// The locked versions that a resolution has to keep.
    pub(super) fn overrides(self, lock_mode: LockMode) -> VersionOverrides {
        match (lock_mode, self) {
            (LockMode::Upgrade, _) => VersionOverrides::unlock_all(),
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

/// The packages that new lock entries need besides the installed ones. Their root modules write no
/// lock file before [`Self::hash`].
pub(super) struct OtherPlatforms<'a> {
    packages: NeededPackages<'a>,
    options: LockOptions,
}

impl<'a> OtherPlatforms<'a> {
    pub(super) async fn find(
        installs: &[&'a PendingInstall<'a>],
        downloader: &ProviderDownloader<'_>,
        request: &InstallRequest<'_>,
    ) -> Self {
        let options = LockOptions {
            write_mode: request.write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: request.jobs,
            temp_dir: request.temp_dir.clone(),
        };

        let mut changed = Vec::new();
        for install in installs {
            let state = &install.state;
            if install.lock_update == LockUpdate::LikeInit || !install.writes_data_dir() {
                continue;
            }

            let locks = &state.resolved.locks().on_disk.providers;
            for (addr, version) in state.selected_versions() {
                if !state.has_failed()
                    && locks.get(addr).is_none_or(|lock| lock.version != *version)
                {
                    changed.push((state, addr, version));
                }
            }
        }

        let locked_platforms = PlatformDetector::new(downloader, &options);
        let packages =
            needed_packages(changed, Some(&request.platform), &options, &locked_platforms).await;
        Self { packages, options }
    }

    /// Adds the hashes to the new entries, and writes the lock files that have waited for them.
    pub(super) async fn hash(
        mut self,
        installs: &[&PendingInstall<'_>],
        downloader: &ProviderDownloader<'_>,
    ) {
        let mut waiting = installs.to_vec();
        waiting.retain(|install| install.state.has_pending_packages());

        self.packages.retain(|_, states| !states.iter().all(|state| state.has_failed()));
        hash_packages(self.packages, HashCommand::Install, downloader, &self.options).await;

        for install in waiting {
            install.finish_if_complete().await;
        }
    }
}

/// Writes the changes of `diff` to the module lock, unless anything in the root module has failed.
pub(super) async fn update_module_lock(state: &LockingState<'_>, diff: &LockDiff) {
    if diff.modules.is_empty() || state.has_errors() {
        return;
    }
    if state.options.write_mode == WriteMode::DryRun {
        for (key, change) in &diff.modules {
            let outcome = change.outcome(key, change_action(change, WriteMode::DryRun));
            state.options.reporter.on_module_change(&outcome);
        }
        return state.add_difference(difference(MODULE_LOCK_NAME));
    }

    // Drop the module outcomes, because the installation has already reported each call.
    let written = apply_module_changes(state, diff, &BTreeSet::new(), WriteMode::Write).await;
    state.add_modules(Summary { modules: Vec::new(), ..written });

    // The new modules may require other providers.
    if state.resolved.scope() == DependencyScope::Modules
        && state.root.module.lock_files.providers.exists()
    {
        state.mark_needs_lock();
    }
}

/// Whether `locks` may lack a required provider or platform. To avoid requests, this only counts
/// hashes, so an unpublished platform can look like a missing one.
pub(super) fn is_incomplete(state: &LockingState<'_>, locks: &ProviderLocks) -> bool {
    let has_all_platforms = |lock: &ProviderLock| {
        let count = |scheme| lock.hashes.iter().filter(|hash| hash.scheme() == scheme).count();
        let locked = count(HashScheme::H1);
        locked >= state.root.platforms.len() || locked == count(HashScheme::Zh)
    };

    !state.resolved.required().requirements.iter().all(|(addr, constraints)| {
        locks.providers.get(addr).is_some_and(|lock| {
            constraints.allows(&lock.version, Prereleases::ExactOnly) && has_all_platforms(lock)
        })
    })
}
