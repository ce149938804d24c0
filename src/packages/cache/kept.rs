//! Updates the last use of cached packages that are already installed. The run does not read them
//! from the cache, so `cache gc` would otherwise delete packages that the next CI job needs.

use std::collections::BTreeSet;

use provender_foundation::address::{ModuleSource, PackageId, Tool};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;

use crate::cache::module_sources::ModuleCacheKey;
use crate::cache::packages::PackageCache;

/// The packages that this run has marked as used, so that each is marked once. Thousands of root
/// modules may keep the same ones.
#[derive(Debug, Default)]
pub(crate) struct PackagesInUse {
    providers: BTreeSet<PackageId>,
    modules: BTreeSet<(ModuleSource, Option<ModuleVersion>, Option<PackageIdentity>)>,
}

impl PackageCache {
    /// Marks the entries of package `id` as used. Blocks at the first call for a package.
    pub fn keep_provider(&self, id: &PackageId) {
        if !self.kept().providers.insert(self.real_id(id)) {
            return;
        }

        for digest in self.archive_digests(id).unwrap_or_default() {
            self.mark_used(digest);
        }
    }

    /// Marks the package of an installed module as used. Blocks at the first call for a package.
    pub fn keep_module(
        &self,
        tool: Tool,
        source: &ModuleSource,
        version: Option<&ModuleVersion>,
        locked: Option<&PackageIdentity>,
    ) {
        if !self.kept().modules.insert((source.clone(), version.cloned(), locked.cloned())) {
            return;
        }

        let keys = match (source, version) {
            (ModuleSource::Registry(module), Some(version)) => {
                let releases = self.module_releases().find_anywhere(&module.addr, tool, version);
                releases.into_iter().map(|release| release.key).collect()
            }
            (ModuleSource::Remote(module), _) => {
                vec![ModuleCacheKey::from_source(module.package())]
            }
            (ModuleSource::Registry(_), None) | (ModuleSource::Local(_), _) => Vec::new(),
        };
        for key in keys {
            self.modules().mark_used(key, locked);
        }
    }
}
