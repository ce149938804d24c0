//! A directory of unpacked packages: `.terraform/providers` of a root module, or a filesystem
//! mirror in the unpacked layout (facts/providers 6.1, 6.9).

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_configuration::lockfile::ProviderLocks;
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::archive::hash_directory;
use provender_foundation::fs::{self, ConfinedPath, CopyOptions, DiskError, Durability, TempDir};
use provender_foundation::hash::PackageHash;
use provender_foundation::version::Version;

use crate::cache::{CacheEntry, CacheError, CachedPackage, LinkMode, PackageCache};
use crate::provider::install::providers_dir_scan::ProvidersDirScan;
use crate::provider::verify::{UnpackedPackage, VerifiedPackage, find_plugin};

/// Stores packages as `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/`.
#[derive(Debug, Clone)]
pub struct ProvidersDir {
    root: ConfinedPath,
    /// Whether packages may be symlinks to those of a filesystem mirror, as in `terraform` and `tofu`.
    /// That takes a lock file that verifies them.
    allows_symlinks: bool,
    /// The rules for hard links; `None` if no file may be a hard link.
    hard_links: Option<HardLinks>,
}

/// Which packages of a root module may be hard links, and to what.
#[derive(Debug, Clone)]
pub struct HardLinks {
    pub mode: LinkMode,
    pub pool: HardlinkPool,
    /// Limits hard links to packages with these hashes, from a lock file that this run does not
    /// write. The tools unpack over any package whose `h1:` is missing there. `None` if this run
    /// locks all packages that it installs.
    pub only_for: Option<Arc<BTreeSet<PackageHash>>>,
}

impl HardLinks {
    fn allows(&self, h1: &PackageHash) -> bool {
        self.mode != LinkMode::Copy
            && self.only_for.as_ref().is_none_or(|locked| locked.contains(h1))
    }
}

/// The packages that were installed for the root modules of a repository, each with its hash and
/// directory. Clones share them.
///
/// The first root module gets a package from the package cache, and the others get hard links to
/// it. So there is at most one copy, even if the cache is on another file system.
#[derive(Debug, Clone, Default)]
pub struct HardlinkPool(Arc<Mutex<BTreeMap<PackageId, (PackageHash, PathBuf)>>>);

impl HardlinkPool {
    /// The directory in which another root module has package `id` with the hash `h1`, if any.
    fn find(&self, id: &PackageId, h1: &PackageHash) -> Option<PathBuf> {
        let packages = self.0.lock();
        packages.get(id).filter(|(hash, _)| hash == h1).map(|(_, dir)| dir.clone())
    }

    fn insert(&self, id: PackageId, h1: PackageHash, dir: PathBuf) {
        self.0.lock().insert(id, (h1, dir));
    }
}

/// A package that is ready to be moved into its providers directory. If it is dropped before
/// [`StagedPackage::install`], nothing remains.
#[derive(Debug)]
pub struct StagedPackage {
    providers_dir: ProvidersDir,
    id: PackageId,
    h1: PackageHash,
    content: StagedContent,
}

/// The files of a staged package.
#[derive(Debug)]
enum StagedContent {
    /// A temporary directory next to the destination.
    Staged(TempDir),
    /// The link with the name [`STAGED_LINK_NAME`] in a temporary directory.
    Link(TempDir),
    /// These files in the package cache, whose entry stays locked.
    Cached { files: PathBuf, _entry: Arc<CacheEntry> },
}

/// The temporary name of a link.
const STAGED_LINK_NAME: &str = "link";

impl ProvidersDir {
    /// A providers directory whose packages are checked with a lock file. `root` need not
    /// exist.
    pub fn new(root: ConfinedPath) -> Self {
        Self { root, allows_symlinks: true, hard_links: None }
    }

    /// Creates a filesystem mirror in `root`, which does not depend on other mirrors.
    pub fn for_mirror(root: ConfinedPath) -> Self {
        Self { root, allows_symlinks: false, hard_links: None }
    }

    /// Allows hard links to the package cache and to other root modules.
    #[must_use]
    pub fn with_hard_links(self, hard_links: HardLinks) -> Self {
        Self { hard_links: Some(hard_links), ..self }
    }

    /// Replaces the package `id` with a copy if it is a symlink to files with the hash `h1`. Blocks
    /// the thread.
    ///
    /// Fails if the copy cannot be written or does not have the hash `h1`.
    pub fn replace_symlink(&self, id: &PackageId, h1: &PackageHash) -> Result<(), CacheError> {
        let dir = self.dir(id);
        if dir.unchecked().is_symlink() {
            let staged = self.create_staging_dir(id)?;
            copy_verified(dir.unchecked(), h1, &staged)?;
            staged.persist(&dir)?;
        }

        Ok(())
    }

    /// The directory of package `id`, which need not exist.
    pub fn dir(&self, id: &PackageId) -> ConfinedPath {
        self.provider_dir(&id.addr).join(id.version.to_string()).join(id.platform.to_string())
    }

    fn provider_dir(&self, addr: &ProviderAddr) -> ConfinedPath {
        self.root.join(addr.hostname().for_display()).join(addr.namespace()).join(addr.ty())
    }

    /// Replaces the hard links of every package whose hash is not in `locks`, because the tools
    /// would unpack over them. Blocks the thread.
    pub fn break_unlocked_links(
        &self,
        locks: &ProviderLocks,
        cache: Option<&PackageCache>,
    ) -> Result<(), DiskError> {
        if !self.root.exists_without_links() {
            return Ok(());
        }

        for (id, _) in ProvidersDirScan::read(&self.root)?.packages {
            let dir = self.dir(&id);
            if !dir.exists_without_links() {
                continue;
            }

            let is_locked = locks.providers.get(&id.addr).is_some_and(
                |lock| matches!(self.hash(&id, cache), Ok(Some(h1)) if lock.hashes.contains(&h1)),
            );
            if !is_locked {
                fs::break_hard_links(&dir)?;
            }
        }

        Ok(())
    }

    /// The providers that have a directory here, even an empty one. Blocks the thread.
    pub fn providers(&self) -> Result<BTreeSet<ProviderAddr>, DiskError> {
        if !self.root.checked_exists()? {
            return Ok(BTreeSet::new());
        }

        Ok(ProvidersDirScan::read(&self.root)?.providers)
    }

    /// The packages of one version of a provider that are here, for any platform. Blocks the thread.
    pub fn packages(&self, addr: &ProviderAddr, version: &Version) -> Vec<PackageId> {
        let dir = self.provider_dir(addr).join(version.to_string());
        let names = fs::file_names(dir.unchecked()).unwrap_or_default();

        let platforms = names.iter().filter_map(|name| name.parse().ok());
        platforms
            .map(|platform| PackageId { addr: addr.clone(), version: version.clone(), platform })
            .collect()
    }

    /// Whether any package of the provider may be installed.
    pub fn may_contain(&self, addr: &ProviderAddr) -> bool {
        self.provider_dir(addr).checked_exists().unwrap_or(true)
    }

    /// Other paths from which `terraform` and `tofu` may run a package. A path with an equivalent
    /// name is returned with its package, and a path with an invalid name with `None`. For example,
    /// Terraform reads `XN--a-` as `a`. Blocks the thread.
    pub fn find_ambiguous_dirs(&self) -> Result<Vec<(Option<PackageId>, ConfinedPath)>, DiskError> {
        if !self.root.unchecked().is_dir() {
            return Ok(Vec::new());
        }

        let ProvidersDirScan { packages, invalid_dirs, .. } = ProvidersDirScan::read(&self.root)?;
        let packages = packages.into_iter().map(|(id, path)| (id, self.root.join(path)));
        let aliases = packages.filter(|(id, path)| !self.is_canonical_path(id, path));
        let invalid = invalid_dirs.into_iter().map(|dir| (None, self.root.join(dir)));
        Ok(aliases.map(|(id, path)| (Some(id), path)).chain(invalid).collect())
    }

    /// Whether `path` is the normalized spelling of the directory or the archive of `id`.
    fn is_canonical_path(&self, id: &PackageId, path: &ConfinedPath) -> bool {
        let dir = self.dir(id);
        let name = id.archive_name();
        [self.provider_dir(&id.addr).join(&name), dir.with_file_name(name), dir].contains(path)
    }

    /// Removes the directories that [`Self::find_ambiguous_dirs`] finds. Blocks the thread.
    pub fn remove_ambiguous_dirs(&self) -> Result<(), DiskError> {
        let ambiguous = self.find_ambiguous_dirs()?;
        ambiguous.iter().try_for_each(|(_, dir)| fs::remove_dir_all(dir))
    }

    /// Whether the directory of `id` exists.
    pub fn contains(&self, id: &PackageId) -> bool {
        self.dir(id).unchecked().is_dir()
    }

    /// The plugin of package `id`, if it has no executable bit. Hashes do not cover that bit, and
    /// CI caches often lose it. Blocks the thread.
    pub fn non_executable_plugin(&self, id: &PackageId) -> Option<ConfinedPath> {
        let dir = self.dir(id);
        let plugin = find_plugin(dir.unchecked(), id.addr.ty()).ok()??;
        let lacks_bit = fs::is_executable(&plugin).is_ok_and(|is_executable| !is_executable);
        (lacks_bit && id.platform.os() != "windows").then(|| dir.join_descendant(&plugin))
    }

    /// Gives the plugin of package `id` its executable bit. A copy replaces the package if the
    /// plugin belongs to another user, or is behind a symlink, through which a file elsewhere would
    /// change (promise 2). Blocks the thread.
    ///
    /// Fails if that copy cannot be made.
    pub fn make_executable(&self, id: &PackageId) -> Result<(), CacheError> {
        let Some(plugin) = self.non_executable_plugin(id) else {
            return Ok(());
        };

        if let Err(error) = fs::make_executable(&plugin) {
            tracing::info!("{error} ({}): copying {id} instead", error.source);
            let dir = self.dir(id);
            let staged = self.create_staging_dir(id)?;
            fs::copy_tree(dir.unchecked(), staged.path(), CopyOptions::RESOLVED)?;
            fs::make_executable(&staged.path().join(plugin.file_name().unwrap_or_default()))?;
            staged.persist(&dir)?;
        }

        Ok(())
    }

    /// The `h1:` of the installed directory; `None` if it does not exist. Its files are not read if
    /// `cache` remembers them.
    ///
    /// Fails if the directory cannot be read or hashed.
    pub fn hash(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) -> Result<Option<PackageHash>, CacheError> {
        if !self.contains(id) {
            return Ok(None);
        }

        let dir = self.dir(id);
        let cached_hash = cache.and_then(|cache| cache.hash_installed_dir(dir.unchecked()));
        Ok(Some(cached_hash.map_or_else(|| hash_directory(dir.unchecked()), Ok)?))
    }

    /// Unpacks a verified package next to its destination. Blocks, so call it on the blocking pool.
    ///
    /// Fails if the archive is not a valid package, or the files cannot be written.
    pub fn stage(&self, package: &VerifiedPackage) -> Result<StagedPackage, CacheError> {
        let staged = self.create_staging_dir(package.id())?;
        let h1 = package.unpack(staged.path())?.h1_directory;
        Ok(self.staged_package(package.id(), h1, StagedContent::Staged(staged)))
    }

    /// Prepares an unpacked package from a filesystem mirror. If a lock file verifies installed
    /// packages, this creates a link to its directory, as `terraform` and `tofu` do
    /// (facts/providers 6.6). Otherwise, or if links are not possible, it copies the package.
    /// Blocks the thread.
    ///
    /// Fails if the providers directory cannot be written, or the package changes while it is
    /// copied.
    pub fn stage_unpacked(&self, package: &UnpackedPackage) -> Result<StagedPackage, CacheError> {
        let staged = self.create_staging_dir(package.id())?;
        let h1 = package.h1().clone();

        // With `-plugin-dir=.terraform/providers`, a link would replace its own target.
        let parent = |dir: &Path| dir.parent().and_then(|parent| fs::real_path(parent).ok());
        let is_installed = parent(package.path()) == parent(self.dir(package.id()).unchecked());
        let is_linked = self.allows_symlinks
            && !is_installed
            && staged.path().join(STAGED_LINK_NAME).symlink_to_dir(package.path()).is_ok();
        if is_linked {
            return Ok(self.staged_package(package.id(), h1, StagedContent::Link(staged)));
        }

        copy_verified(package.path(), &h1, &staged)?;
        Ok(self.staged_package(package.id(), h1, StagedContent::Staged(staged)))
    }

    /// Prepares the files of a package in the cache, or unpacks the package if `entry` has no files
    /// for it. Blocks the thread.
    ///
    /// Fails like [`Self::stage`] if the package has to be unpacked.
    pub fn stage_cached(
        &self,
        package: &VerifiedPackage,
        cached: Option<CachedPackage>,
        entry: Arc<CacheEntry>,
    ) -> Result<StagedPackage, CacheError> {
        let Some(cached) = cached else { return self.stage(package) };

        let content = StagedContent::Cached { files: cached.unpacked, _entry: entry };
        Ok(self.staged_package(package.id(), cached.h1_directory, content))
    }

    /// Installs package `id` as hard links to its files in another root module. `false` if none has
    /// it with the hash `h1`, or links are not allowed or possible. Blocks the thread.
    ///
    /// Fails if the providers directory cannot be written.
    pub fn link_to_other_root(&self, id: &PackageId, h1: &PackageHash) -> Result<bool, CacheError> {
        let hard_links = self.hard_links.as_ref().filter(|links| links.allows(h1));
        let Some(files) = hard_links.and_then(|links| links.pool.find(id, h1)) else {
            return Ok(false);
        };

        let staged = self.create_staging_dir(id)?;
        if fs::copy_tree(&files, staged.path(), CopyOptions::HARD_LINKED).is_err() {
            return Ok(false);
        }

        tracing::info!("linked {id} to its files in another root module");
        self.staged_package(id, h1.clone(), StagedContent::Staged(staged)).install()?;
        Ok(true)
    }

    fn staged_package(
        &self,
        id: &PackageId,
        h1: PackageHash,
        content: StagedContent,
    ) -> StagedPackage {
        StagedPackage { providers_dir: self.clone(), id: id.clone(), h1, content }
    }

    /// Creates an empty directory next to the destination of package `id`.
    pub(crate) fn create_staging_dir(&self, id: &PackageId) -> Result<TempDir, CacheError> {
        let target = self.dir(id);
        let staged = TempDir::create_beside(&target)?;
        if let Some(versions) = target.parent_dir() {
            // A killed run leaves its temporary directories here.
            fs::remove_stale_temps(&versions)?;
        }

        Ok(staged)
    }
}

impl StagedPackage {
    /// The `h1:` hash that the package's directory has once it is installed.
    pub fn h1(&self) -> &PackageHash {
        &self.h1
    }

    /// Installs the package, in place of an older one. A link is replaced, never followed, since it
    /// may point to a cache that other root modules use. Blocks the thread.
    ///
    /// Fails if the files cannot be copied from the cache or moved into place.
    pub fn install(self) -> Result<(), CacheError> {
        let target = self.providers_dir.dir(&self.id);
        let hard_links =
            self.providers_dir.hard_links.as_ref().filter(|links| links.allows(&self.h1));

        let staged = match self.content {
            StagedContent::Cached { ref files, .. } => {
                if self.providers_dir.link_to_other_root(&self.id, &self.h1)? {
                    return Ok(());
                }
                self.stage_from_cache(files, hard_links)?
            }
            StagedContent::Staged(dir) => dir,
            StagedContent::Link(dir) => {
                remove_symlink(&target)?;
                let link = dir.path().join(STAGED_LINK_NAME);
                return Ok(fs::move_into_place(&link, &target, Durability::Unsynced)?);
            }
        };

        remove_symlink(&target)?;
        staged.persist(&target)?;
        if let Some(hard_links) = hard_links {
            hard_links.pool.insert(self.id, self.h1, target.unchecked().to_owned());
        }

        Ok(())
    }

    fn stage_from_cache(
        &self,
        files: &Path,
        hard_links: Option<&HardLinks>,
    ) -> Result<TempDir, CacheError> {
        let staged = self.providers_dir.create_staging_dir(&self.id)?;
        let link_mode = hard_links.map_or(LinkMode::Copy, |links| links.mode);
        let copy_method = fs::copy_tree(files, staged.path(), link_mode.copy_options())?;
        tracing::info!("installed the files of {} by {copy_method}", self.id);
        Ok(staged)
    }
}

/// Copies the files of a package with this hash, from a directory that the tools may be changing.
pub(crate) fn copy_verified(from: &Path, h1: &PackageHash, to: &TempDir) -> Result<(), CacheError> {
    fs::copy_tree(from, to.path(), CopyOptions::RESOLVED)?;
    if hash_directory(to.path().unchecked())? != *h1 {
        let error = std::io::Error::other("it changed while it was copied");
        return Err(DiskError::wrap("copy", from)(error).into());
    }

    Ok(())
}

fn remove_symlink(path: &ConfinedPath) -> Result<(), DiskError> {
    if path.unchecked().is_symlink() { fs::remove_dir_all(path) } else { Ok(()) }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_provider_directories_are_removed() {
        let root = tempfile::tempdir().unwrap();
        let providers_dir = ProvidersDir::new(ConfinedPath::new(root.path()));
        let names =
            ["h.io/a/b", "XN--h-.io/a/b", "h.io/Xn－－a-/b", "h.io/A/xn－－b-", "h.io./a/b_"];
        let dirs = names.map(|name| root.path().join(name).join("1.0.0/linux_amd64"));
        for dir in &dirs {
            std::fs::create_dir_all(dir).unwrap();
        }

        providers_dir.remove_ambiguous_dirs().unwrap();

        assert_eq!(dirs.map(|dir| dir.exists()), [true, false, false, false, false]);
    }

    #[test]
    fn unpacked_packages_are_symlinked_in_root_modules_and_copied_in_mirrors() {
        let root = tempfile::tempdir().unwrap();
        let mirror = root.path().join("mirror");
        std::fs::create_dir(&mirror).unwrap();
        std::fs::write(mirror.join("terraform-provider-net"), "bytes").unwrap();
        let id = PackageId {
            addr: "example.com/acme/net".parse().unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let package = UnpackedPackage::open(id.clone(), mirror.clone()).unwrap();

        let locked = ProvidersDir::new(ConfinedPath::new(root.path()).join("a"));
        let copied = ProvidersDir::for_mirror(ConfinedPath::new(root.path()).join("b"));

        for providers_dir in [&locked, &copied] {
            // Over nothing, over a directory or link, and over itself.
            for _ in 0..2 {
                providers_dir.stage_unpacked(&package).unwrap().install().unwrap();
                let hash = providers_dir.hash(&id, None).unwrap();
                assert_eq!(hash.as_ref(), Some(package.h1()));
            }

            let parent = providers_dir.dir(&id).unchecked().parent().unwrap().to_owned();
            let names = fs::file_names(&parent).unwrap();
            assert!(!names.iter().any(|name| name.contains("tmp")), "{names:?}");
        }

        assert_eq!(std::fs::read_link(locked.dir(&id).unchecked()).unwrap(), mirror);
        assert!(!copied.dir(&id).unchecked().is_symlink());

        std::fs::remove_file(locked.dir(&id).unchecked()).unwrap();
        std::fs::create_dir(locked.dir(&id).unchecked()).unwrap();
        locked.stage_unpacked(&package).unwrap().install().unwrap();
        assert_eq!(std::fs::read_link(locked.dir(&id).unchecked()).unwrap(), mirror);
        assert!(mirror.join("terraform-provider-net").is_file());
    }
}
