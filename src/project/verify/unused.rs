//! Finds the locked providers that no configuration requires. `lock` keeps such an entry for a state,
//! but adds no platform to it, so a check must not demand one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_configuration::RootModule;
use provender_foundation::address::ProviderAddr;
use provender_packages::report::WarningMode;

use crate::roots::{ConfigRequirements, installed_requirements};

/// The providers of the root modules whose remote modules were read, by their directories.
#[derive(Default)]
pub(crate) struct RequiredProviders(BTreeMap<PathBuf, BTreeSet<ProviderAddr>>);

impl RequiredProviders {
    /// Records what `root` requires, unless a part of it was not read.
    pub(super) fn add(&mut self, root: &RootModule, required: &ConfigRequirements) {
        self.0.extend(known_providers(required).map(|providers| (root.dir.clone(), providers)));
    }

    /// Whether `root` is known not to require `addr`. Reads a root module that was not recorded, and
    /// so may block the thread.
    pub(super) fn is_unused(&self, root: &RootModule, addr: &ProviderAddr) -> bool {
        if let Some(providers) = self.0.get(&root.dir) {
            return !providers.contains(addr);
        }

        let required = installed_requirements(root, WarningMode::Hide);
        let providers = required.as_ref().ok().and_then(known_providers);
        providers.is_some_and(|providers| !providers.contains(addr))
    }
}

/// The providers that the modules require; `None` if a part that was not read may require more.
fn known_providers(required: &ConfigRequirements) -> Option<BTreeSet<ProviderAddr>> {
    let providers = required.graph.providers().map(|(_, provider)| provider.addr.clone());
    required.unresolved.is_empty().then(|| providers.collect())
}
