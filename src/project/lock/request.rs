//! The input of `lock`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::address::{Platform, ProviderAddr};
use crate::project::lock::module_selector::ModuleSelector;
use crate::project::roots::{DependencyScope, RootContext, RootState, UpgradePolicy};
use crate::provider::MissingPlatformPolicy;
use crate::report::WriteMode;

/// The root modules to lock, and the options for all of them.
#[derive(Debug, Clone)]
pub(crate) struct LockRequest<'s> {
    /// The root modules, in the order of reports.
    pub roots: Vec<RootContext<'s>>,
    pub platforms: BTreeSet<Platform>,
    /// Only these providers; all required ones if empty.
    pub only_providers: BTreeSet<ProviderAddr>,
    /// With `--upgrade`, only these modules; all if empty.
    pub only_modules: Vec<ModuleSelector>,
    pub scope: DependencyScope,
    pub versions: UpgradePolicy,
    pub write_mode: WriteMode,
    pub missing_platform: MissingPlatformPolicy,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temp_dir: PathBuf,
}

impl LockRequest<'_> {
    /// If only providers are named, modules are read for their requirements, but not locked.
    pub(crate) fn locks_modules(&self) -> bool {
        self.only_providers.is_empty() || !self.only_modules.is_empty()
    }

    /// Whether to skip a root module: the user named providers or modules, and it has
    /// none of them.
    pub(super) fn skips(&self, state: &RootState<'_>) -> bool {
        let has_selectors = !self.only_providers.is_empty() || !self.only_modules.is_empty();
        has_selectors && state.required.requirements.is_empty()
    }

    /// If only modules are named, providers keep their versions.
    pub(super) fn provider_versions(&self) -> UpgradePolicy {
        let selects_modules_only = self.only_providers.is_empty() && !self.only_modules.is_empty();
        if selects_modules_only { UpgradePolicy::KeepLocked } else { self.versions }
    }
}
