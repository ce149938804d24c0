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
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::ModuleVersion;

use crate::cache::error::CacheError;
use crate::cache::layout::{list_names, read_json, write_json};
use crate::cache::modules::{ModuleCache, ModuleCacheKey};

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

#[derive(Debug, Serialize, Deserialize)]
struct IndexEntry {
    address: String,
    version: ModuleVersion,
    release: CachedRelease,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    mirror: Option<Sha256Digest>,
}

impl ModuleCache {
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

        let mut entries = self.releases(addr, scope.tool)?;
        entries.retain(|entry| {
            entry.mirror == scope.mirror && self.latest(entry.release.key, None).is_some()
        });
        Ok(entries.into_iter().map(|entry| entry.version).collect())
    }

    /// The package of a version according to its registry or mirror, even if it is not cached.
    /// Blocks the thread.
    pub(crate) fn find_release(
        &self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
        version: &ModuleVersion,
    ) -> Option<CachedRelease> {
        let entry = read_entry(&self.release_path(addr, scope, version), addr)?;
        (entry.version == *version).then_some(entry.release)
    }

    /// Like [`Self::find_release`], for the registry and all mirrors.
    pub(crate) fn find_releases(
        &self,
        addr: &ModuleAddr,
        tool: Tool,
        version: &ModuleVersion,
    ) -> Vec<CachedRelease> {
        let entries = self.releases(addr, tool).unwrap_or_default().into_iter();
        entries.filter(|entry| entry.version == *version).map(|entry| entry.release).collect()
    }

    /// Records which package a registry returned for a version. Blocks the thread.
    pub(crate) fn insert_release(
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
        write_json(&self.release_path(addr, scope, version), &entry)
    }

    fn releases(&self, addr: &ModuleAddr, tool: Tool) -> Result<Vec<IndexEntry>, CacheError> {
        let dir = self.release_dir(addr, tool);
        list_names(&dir, |name| read_entry(&dir.join(name), addr))
    }

    fn release_path(
        &self,
        addr: &ModuleAddr,
        scope: ReleaseScope,
        version: &ModuleVersion,
    ) -> ConfinedPath {
        let name = match scope.mirror {
            Some(mirror) => format!("{version}.{mirror}.json"),
            None => format!("{version}.json"),
        };
        self.release_dir(addr, scope.tool).join(name)
    }

    fn release_dir(&self, addr: &ModuleAddr, tool: Tool) -> ConfinedPath {
        // Colons have a special meaning in Windows file names.
        let host = addr.hostname().for_comparison().replace(':', "_");
        let releases = self.cache.layout.module_releases();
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
