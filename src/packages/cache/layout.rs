//! The layout of the package cache, and the access to its lists and JSON files.
//!
//! ```text
//! v1/archives/SHA256.zip            archives
//! v1/unpacked/SHA256/               their files
//! v1/records/SHA256.json            the hashes and verifications of each archive
//! v1/index/HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/SHA256
//!                                   empty files: the known archives of a package
//! v1/installed/SHA256.json          hashes of installed directories, see `dir_hashes`
//! v1/modules/SHA256/                the files of modules, see `modules`
//! v1/module-sources/                pointers to them, see `modules`
//! v1/module-releases/               the sources of registry versions, see `module_releases`
//! v1/refs/SHA256.json               branches and tags of repositories, see `listed_refs`
//! v1/tools/SHA256.json              versions of `terraform` and `tofu`, see `tool_versions`
//! v1/locks/SHA256.lock              locks of entries; the modification time is the last use
//! ```
//!
//! The directories are created so that only their owner can access them (mode 0700).

use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::fs::{self, ConfinedPath, Durability};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::Version;

use crate::cache::error::CacheError;

/// The version of the layout. Other versions would use a directory of their own.
const VERSION: &str = "v1";

/// The paths of all files in a cache directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CacheLayout {
    /// The directory as specified by the user.
    pub(super) dir: PathBuf,
    pub(super) root: ConfinedPath,
}

impl CacheLayout {
    pub(crate) fn new(dir: PathBuf) -> Self {
        let root = ConfinedPath::new(&dir).join(VERSION);
        Self { dir, root }
    }

    pub(crate) fn archives(&self) -> ConfinedPath {
        self.root.join("archives")
    }

    pub(crate) fn unpacked_dirs(&self) -> ConfinedPath {
        self.root.join("unpacked")
    }

    pub(crate) fn records(&self) -> ConfinedPath {
        self.root.join("records")
    }

    /// The file with the version of the tool at the real path `program`.
    pub(crate) fn tool_version(&self, program: &Path) -> ConfinedPath {
        self.root.join("tools").join(format!("{}.json", fs::sha256_path_text(program)))
    }

    pub(crate) fn refs(&self) -> ConfinedPath {
        self.root.join("refs")
    }

    pub(crate) fn listed_refs(&self, key: Sha256Digest) -> ConfinedPath {
        self.refs().join(format!("{key}.json"))
    }

    pub(crate) fn locks(&self) -> ConfinedPath {
        self.root.join("locks")
    }

    pub(crate) fn module_readers_lock(&self) -> ConfinedPath {
        self.locks().join("module-readers.lock")
    }

    pub(crate) fn installed(&self) -> ConfinedPath {
        self.root.join("installed")
    }

    fn index_root(&self) -> ConfinedPath {
        self.root.join("index")
    }

    /// All subdirectories of the cache. Each is checked for symlinks and for being world-writable.
    pub(crate) fn subdirs(&self) -> [ConfinedPath; 9] {
        [
            self.archives(),
            self.unpacked_dirs(),
            self.records(),
            self.locks(),
            self.installed(),
            self.index_root(),
            self.modules(),
            self.module_sources(),
            self.module_releases(),
        ]
    }

    pub(crate) fn modules(&self) -> ConfinedPath {
        self.root.join("modules")
    }

    pub(crate) fn module_sources(&self) -> ConfinedPath {
        self.root.join("module-sources")
    }

    pub(crate) fn module_releases(&self) -> ConfinedPath {
        self.root.join("module-releases")
    }

    pub(crate) fn archive(&self, digest: Sha256Digest) -> ConfinedPath {
        self.archives().join(format!("{digest}.zip"))
    }

    /// The partial download of an archive.
    pub(crate) fn partial(&self, digest: Sha256Digest) -> ConfinedPath {
        self.archives().join(fs::partial_name(digest))
    }

    pub(crate) fn unpacked(&self, digest: Sha256Digest) -> ConfinedPath {
        self.unpacked_dirs().join(digest.to_string())
    }

    pub(crate) fn record(&self, digest: Sha256Digest) -> ConfinedPath {
        self.records().join(format!("{digest}.json"))
    }

    pub(crate) fn lock(&self, digest: Sha256Digest) -> ConfinedPath {
        self.locks().join(format!("{digest}.lock"))
    }

    /// The directory whose file names are the digests of a package's archives. Packages may share
    /// one if the file system treats their names as equal; the records show which verification
    /// belongs to which package.
    pub(crate) fn index(&self, id: &PackageId) -> ConfinedPath {
        self.version_index(&id.addr, &id.version).join(id.platform.to_string())
    }

    /// The directory with an [index](Self::index) for each platform.
    pub(crate) fn version_index(&self, addr: &ProviderAddr, version: &Version) -> ConfinedPath {
        // Colons have a special meaning in Windows file names.
        let host = addr.hostname().for_comparison().replace(':', "_");
        let provider = self.index_root().join(host);
        provider.join(addr.namespace()).join(addr.ty()).join(version.to_string())
    }

    pub(crate) fn index_entry(&self, id: &PackageId, digest: Sha256Digest) -> ConfinedPath {
        self.index(id).join(digest.to_string())
    }
}

/// The names in `dir` that `parse` accepts; none if `dir` does not exist. Blocks the thread.
pub(super) fn list_names<T>(
    dir: &ConfinedPath,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Vec<T>, CacheError> {
    if !dir.unchecked().is_dir() {
        return Ok(Vec::new());
    }
    Ok(fs::file_names(dir.unchecked())?.iter().filter_map(|name| parse(name)).collect())
}

/// The digests in the names in `dir` that consist of a digest and `suffix`.
pub(super) fn list_digests(
    dir: &ConfinedPath,
    suffix: &str,
) -> Result<Vec<Sha256Digest>, CacheError> {
    list_names(dir, |name| name.strip_suffix(suffix)?.parse().ok())
}

/// The size limit for a JSON file in the cache. A record of thousands of files has a few hundred
/// kilobytes.
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// Reads a JSON file of the cache. An invalid one counts as absent, since everything in it can be
/// determined again. Blocks the thread.
pub(crate) fn read_json<T: DeserializeOwned>(path: &ConfinedPath) -> Option<T> {
    let bytes = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES).ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// Writes a JSON file of the cache atomically, unless it already has this content. Blocks the
/// thread.
pub(crate) fn write_json(path: &ConfinedPath, value: &impl Serialize) -> Result<(), CacheError> {
    let bytes = serde_json::to_vec_pretty(value).expect("texts and numbers make JSON");

    let current = fs::read_capped(path.unchecked(), MAX_RECORD_BYTES);
    if current.is_ok_and(|current| current == bytes) {
        return Ok(());
    }

    Ok(fs::write_atomically(path, &bytes, Durability::Unsynced)?)
}
