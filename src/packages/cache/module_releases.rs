//! Maps the versions of registry modules to their cached packages. This is all that `--offline`
//! knows about module registries.
//!
//! ```text
//! v1/module-releases/TOOL/HOST/NAMESPACE/NAME/SYSTEM/VERSION.json
//! ```
//!
//! An entry that is damaged or about another module is ignored. An entry
//! contains no download address, only a key of the cache.

use serde::{Deserialize, Serialize};

use provender_foundation::address::{ModuleAddr, PackageSubdir, Tool};
use provender_foundation::fs;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;

use crate::cache::error::CacheError;
use crate::cache::lifecycle::{read_json, write_json};
use crate::cache::module_sources::ModuleCacheKey;
use crate::cache::packages::PackageCache;

/// The location of a module version's package, as its registry last returned it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CachedRelease {
    /// Identifies the package's source in the cache.
    pub(crate) key: ModuleCacheKey,
    /// The package's source as shown in messages.
    pub(crate) source: String,
    /// The module's directory in the package, according to the registry.
    pub(crate) subdir: PackageSubdir,
}

/// An index on disk from module address, tool and version to a `CachedRelease`.
#[derive(Debug, Clone)]
pub struct ModuleReleaseIndex {
    cache: PackageCache,
}

#[derive(Debug, Serialize, Deserialize)]
struct IndexEntry {
    address: String,
    version: ModuleVersion,
    release: CachedRelease,
}

impl PackageCache {
    /// The index from versions of registry modules to their cached packages.
    pub(crate) fn module_releases(&self) -> ModuleReleaseIndex {
        ModuleReleaseIndex { cache: self.clone() }
    }
}

impl ModuleReleaseIndex {
    /// The versions of a module whose packages are cached; none in an untrusted cache. Blocks the
    /// thread.
    pub(crate) fn versions(
        &self,
        addr: &ModuleAddr,
        tool: Tool,
    ) -> Result<Vec<ModuleVersion>, CacheError> {
        let dir = self.dir(addr, tool);
        if self.cache.is_untrusted() || !dir.unchecked().is_dir() {
            return Ok(Vec::new());
        }

        let modules = self.cache.modules();
        let mut versions = Vec::new();
        for name in fs::file_names(dir.unchecked())? {
            let release = read_entry(&dir.join(&name), addr)
                .filter(|(_, release)| modules.latest(release.key).is_some());
            versions.extend(release.map(|(version, _)| version));
        }

        Ok(versions)
    }

    /// The package of a version according to its registry, even if it is not cached. Blocks the
    /// thread.
    pub(crate) fn find(
        &self,
        addr: &ModuleAddr,
        tool: Tool,
        version: &ModuleVersion,
    ) -> Option<CachedRelease> {
        let (stored_version, release) = read_entry(&self.path(addr, tool, version), addr)?;
        (stored_version == *version).then_some(release)
    }

    /// Whether the package of a release is recorded in the cache. Blocks the thread.
    pub(crate) fn is_cached(&self, release: &CachedRelease, identity: &PackageIdentity) -> bool {
        self.cache.modules().find(release.key, identity).is_some()
    }

    /// Records which package a registry returned for a version. Blocks the thread.
    pub(crate) fn insert(
        &self,
        addr: &ModuleAddr,
        tool: Tool,
        version: &ModuleVersion,
        release: &CachedRelease,
    ) -> Result<(), CacheError> {
        let entry = IndexEntry {
            address: addr.to_string(),
            version: version.clone(),
            release: release.clone(),
        };
        write_json(&self.path(addr, tool, version), &entry)
    }

    fn path(&self, addr: &ModuleAddr, tool: Tool, version: &ModuleVersion) -> ConfinedPath {
        self.dir(addr, tool).join(format!("{version}.json"))
    }

    fn dir(&self, addr: &ModuleAddr, tool: Tool) -> ConfinedPath {
        // Colons have a special meaning in Windows file names.
        let host = addr.hostname().for_comparison().replace(':', "_");
        let releases = self.cache.layout().module_releases();
        let namespace = releases.join(tool.name()).join(host).join(addr.namespace());
        namespace.join(addr.name()).join(addr.target_system())
    }
}

/// Reads an entry. File systems may treat two module addresses as the same path, so the address in
/// the entry decides.
fn read_entry(path: &ConfinedPath, addr: &ModuleAddr) -> Option<(ModuleVersion, CachedRelease)> {
    let entry: IndexEntry = read_json(path)?;
    (entry.address == addr.to_string()).then_some((entry.version, entry.release))
}
