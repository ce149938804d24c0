//! The input of `lock`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use provender_foundation::address::ProviderAddr;
use provender_packages::context::RunContext;
use provender_packages::report::WriteMode;

use crate::resolve::{
    ModuleSelector, RejectedVersions, UnlockedDependencies, UnusedEntries, VersionOverrides,
};
use crate::roots::{ConfiguredRoot, DependencyScope, HashCommand};

/// The root modules to lock, and which of their dependencies.
#[derive(Debug)]
pub(crate) struct LockRequest<'s> {
    /// The root modules, in the order of reports.
    pub(crate) roots: Vec<ConfiguredRoot<'s>>,
    /// The providers that the user names. If nothing is named, everything is locked.
    pub(crate) only_providers: BTreeSet<ProviderAddr>,
    /// The modules that the user names, which needs `--upgrade`.
    pub(crate) only_modules: Vec<ModuleSelector>,
    pub(crate) scope: DependencyScope,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    pub(crate) is_upgrade: bool,
    pub(crate) unused_entries: UnusedEntries,
    pub(crate) rejected_versions: RejectedVersions,
    pub(crate) hash_command: HashCommand,
    pub(crate) options: LockOptions,
}

/// How `lock` and `upgrade` hash packages and write lock files.
#[derive(Debug, Clone)]
pub struct LockOptions {
    pub write_mode: WriteMode,
    /// `--check`: a dry run in which a difference is an error.
    pub is_check: bool,
    /// Whether an unpublished platform is an error, as for the tools' `providers lock`.
    pub requires_all_platforms: bool,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temp_dir: PathBuf,
}

impl LockOptions {
    /// The defaults, with the settings of the run.
    pub fn new(context: &RunContext<'_>, write_mode: WriteMode) -> Self {
        Self {
            write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: context.settings.jobs,
            temp_dir: context.temp_dir(),
        }
    }
}

impl<'s> LockRequest<'s> {
    /// The request of a plain `lock --check`.
    pub(crate) fn for_check(context: &RunContext<'_>, roots: Vec<ConfiguredRoot<'s>>) -> Self {
        Self {
            roots,
            only_providers: BTreeSet::new(),
            only_modules: Vec::new(),
            scope: DependencyScope::All,
            is_upgrade: false,
            unused_entries: UnusedEntries::RemoveIfSafe,
            rejected_versions: RejectedVersions::Raise,
            hash_command: HashCommand::LockCheck,
            options: LockOptions { is_check: true, ..LockOptions::new(context, WriteMode::DryRun) },
        }
    }

    /// Whether the user names providers or modules.
    pub(super) fn has_names(&self) -> bool {
        !self.only_providers.is_empty() || !self.only_modules.is_empty()
    }

    pub(super) fn overrides(&self) -> VersionOverrides {
        let kept = VersionOverrides {
            rejected_versions: self.rejected_versions,
            ..VersionOverrides::default()
        };

        match (self.is_upgrade, self.has_names()) {
            (false, _) => kept,
            // A provider with unknown constraints stays pinned, so its version can be rejected.
            (true, false) => VersionOverrides {
                rejected_versions: self.rejected_versions,
                ..VersionOverrides::unlock_all()
            },
            (true, true) => VersionOverrides {
                unpinned_providers: UnlockedDependencies::Only(
                    self.only_providers.iter().cloned().collect(),
                ),
                unpinned_modules: UnlockedDependencies::Only(self.only_modules.clone()),
                ..kept
            },
        }
    }
}
