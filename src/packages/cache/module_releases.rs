//! Maps the versions of registry modules to their cached packages. This is all that `--offline`
//! knows about module registries.
//!
//! ```text
//! v1/module-releases/TOOL/HOST/NAMESPACE/NAME/SYSTEM/VERSION[.MIRROR].json
//! ```
//!
//! A mirror may have other files than the registry, so each has its own entries.
//!
//! An entry that is damaged or about another module is ignored. An entry
//! contains no download address, only a key of the cache.

use serde::{Deserialize, Serialize};

use provender_foundation::address::{ModuleAddr, PackageSubdir, Tool};
use provender_foundation::fs;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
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

/// Whose versions of a module are meant.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ReleaseScope {
    pub(crate) tool: Tool,
    /// The digest of the mirror's location; `None` for the registry.
    pub(crate) mirror: Option<Sha256Digest>,
}

/// An index on disk from module address, scope and version to a `CachedRelease`.
#[derive(Debug, Clone)]
pub struct ModuleReleaseIndex {
    cache: PackageCache,
}

#[derive(Debug, Serialize, Deserialize)]
struct IndexEntry {
    address: String,
    version: ModuleVersion,
    release: CachedRelease,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    mirror: Option<Sha256Digest>,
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
        scope: ReleaseScope,
    ) -> Result<Vec<ModuleVersion>, CacheError> {
        if self.cache.is_untrusted() {
            return Ok(Vec::new());
        }

        let modules = self.cache.modules();
        let mut entries = self.entries(addr, scope.tool)?;
        entries.retain(|entry| {
            entry.mirror == scope.mirror && modules.latest(entry.release.key, None).is_some()
        });
        Ok(entries.into_iter().map(|entry| entry.version).collect())
    }

    /// The package of a version according to its registry or mirror, even if it is not cached.
    /// Blocks the thread.
    pub(crate) fn find(
        &self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
        version: &ModuleVersion,
    ) -> Option<CachedRelease> {
        let entry = read_entry(&self.path(addr, scope, version), addr)?;
        (entry.version == *version).then_some(entry.release)
    }

    /// Like [`Self::find`], for the registry and all mirrors.
    pub(crate) fn find_anywhere(
        &self,
        addr: &ModuleAddr,
        tool: Tool,
        version: &ModuleVersion,
    ) -> Vec<CachedRelease> {
        let entries = self.entries(addr, tool).unwrap_or_default().into_iter();
        entries.filter(|entry| entry.version == *version).map(|entry| entry.release).collect()
    }

    /// Whether the package of a release is recorded in the cache. Blocks the thread.
    pub(crate) fn is_cached(&self, release: &CachedRelease, identity: &PackageIdentity) -> bool {
        self.cache.modules().find(release.key, identity).is_some()
    }

    /// Records which package a registry returned for a version. Blocks the thread.
    pub(crate) fn insert(
        &self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
        version: &ModuleVersion,
        release: &CachedRelease,
    ) -> Result<(), CacheError> {
        let entry = IndexEntry {
            address: addr.to_string(),
            version: version.clone(),
            release: release.clone(),
            mirror: scope.mirror,
        };
        write_json(&self.path(addr, scope, version), &entry)
    }

    fn entries(&self, addr: &ModuleAddr, tool: Tool) -> Result<Vec<IndexEntry>, CacheError> {
        let dir = self.dir(addr, tool);
        if !dir.unchecked().is_dir() {
            return Ok(Vec::new());
        }

        let names = fs::file_names(dir.unchecked())?;
        Ok(names.iter().filter_map(|name| read_entry(&dir.join(name), addr)).collect())
    }

    fn path(
        &self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
        version: &ModuleVersion,
    ) -> ConfinedPath {
        let name = match scope.mirror {
            Some(mirror) => format!("{version}.{mirror}.json"),
            None => format!("{version}.json"),
        };
        self.dir(addr, scope.tool).join(name)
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
fn read_entry(path: &ConfinedPath, addr: &ModuleAddr) -> Option<IndexEntry> {
    let entry: IndexEntry = read_json(path)?;
    (entry.address == addr.to_string()).then_some(entry)
}
