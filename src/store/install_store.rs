//! A directory of unpacked packages: `.terraform/providers` of a root module, or a filesystem
//! mirror in the unpacked layout (facts/providers 6.1, 6.9).

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::address::ProviderAddr;
use crate::disk::{self, CopyOptions, DiskError, RootedPath, TempDir};
use crate::document::PackageId;
use crate::hash::PackageHash;
use crate::package::{UnpackedPackage, VerifiedPackage, h1_of_directory, plugin_in};
use crate::store::{
    CacheEntry, CacheError, CachedPackage, MirrorInventory, PackageCache, Siblings,
};

/// Stores packages as `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/`.
#[derive(Debug, Clone)]
pub struct InstallStore {
    root: RootedPath,
    links: Links,
    siblings: Option<Siblings>,
}

/// Whether packages may be links to the unpacked packages of a filesystem mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Links {
    /// Yes, as in `terraform` and `tofu`, because a lock file vouches for the packages.
    Made,
    /// No, each package is copied.
    Avoided,
}

/// A package that can be placed. If it is dropped before [`InstalledPackage::place`], nothing
/// remains.
#[derive(Debug)]
pub struct InstalledPackage {
    store: InstallStore,
    id: PackageId,
    h1: PackageHash,
    content: Content,
}

/// What becomes the package's directory.
#[derive(Debug)]
enum Content {
    /// A temporary directory next to it.
    Staged(TempDir),
    /// The link with the name [`LINK`] in a temporary directory.
    Link(TempDir),
    /// A copy of these files in the package cache, whose entry stays locked.
    Cached { files: PathBuf, _entry: Arc<CacheEntry> },
}

/// The temporary name of a link.
const LINK: &str = "link";

impl InstallStore {
    /// Creates a store in `root` whose packages are checked with a lock file. `root` need not
    /// exist.
    pub fn new(root: RootedPath) -> Self {
        Self { root, links: Links::Made, siblings: None }
    }

    /// Creates a filesystem mirror in `root`, which does not depend on other mirrors.
    pub fn of_mirror(root: RootedPath) -> Self {
        Self { root, links: Links::Avoided, siblings: None }
    }

    /// The same store, whose packages share their files with those of other root modules.
    #[must_use]
    pub fn with_siblings(self, siblings: Siblings) -> Self {
        Self { siblings: Some(siblings), ..self }
    }

    pub fn root(&self) -> &RootedPath {
        &self.root
    }

    pub fn dir(&self, id: &PackageId) -> RootedPath {
        self.provider_dir(&id.addr).join(id.version.to_string()).join(id.platform.to_string())
    }

    fn provider_dir(&self, addr: &ProviderAddr) -> RootedPath {
        self.root.join(addr.hostname().for_display()).join(addr.namespace()).join(addr.ty())
    }

    /// Whether any package of the provider may be installed.
    pub fn may_hold(&self, addr: &ProviderAddr) -> bool {
        self.provider_dir(addr).is_there().unwrap_or(true)
    }

    /// Additional directories from which `terraform` and `tofu` may run a package: those with equivalent
    /// names, and without a package those with invalid ones. For Terraform, `XN--a-` is `a`. Blocks.
    pub fn doubles(&self) -> Result<Vec<(Option<PackageId>, RootedPath)>, DiskError> {
        if !self.root.unchecked().is_dir() {
            return Ok(Vec::new());
        }
        let (inventory, failures) = MirrorInventory::of_readable(&self.root)?;
        // Other processes may be moving packages into place.
        let is_gone = |error: &DiskError| error.source.kind() == ErrorKind::NotFound;
        if let Some(error) = failures.into_iter().find(|error| !is_gone(error)) {
            return Err(error);
        }
        let odd = inventory.odd_places().into_iter().map(|(id, dir)| (Some(id), dir));
        let odd = odd.chain(inventory.unparsed.into_iter().map(|dir| (None, dir)));
        Ok(odd.map(|(id, dir)| (id, self.root.join(dir))).collect())
    }

    /// Removes the directories that [`Self::doubles`] finds. Blocks.
    pub fn remove_doubles(&self) -> Result<(), DiskError> {
        let doubles = self.doubles()?;
        doubles.iter().try_for_each(|(_, dir)| disk::remove_dir_all(dir))
    }

    /// Whether the directory of `id` exists.
    pub fn holds(&self, id: &PackageId) -> bool {
        self.dir(id).unchecked().is_dir()
    }

    /// The plugin of package `id`, if it has no executable bit. Hashes do not cover that bit, and CI
    /// caches often lose it. Blocks.
    pub fn unexecutable_plugin(&self, id: &PackageId) -> Option<RootedPath> {
        let dir = self.dir(id);
        let plugin = plugin_in(dir.unchecked(), id.addr.ty()).ok()??;
        let lacks_bit = disk::is_executable(&plugin).is_ok_and(|is_executable| !is_executable);
        (lacks_bit && id.platform.os() != "windows").then(|| dir.at(&plugin))
    }

    /// Gives the plugin of package `id` its executable bit. If it belongs to another user or is behind
    /// a link (promise 2), a copy replaces the package. Blocks.
    pub fn make_executable(&self, id: &PackageId) -> Result<(), CacheError> {
        let Some(plugin) = self.unexecutable_plugin(id) else {
            return Ok(());
        };
        if let Err(error) = disk::make_executable(&plugin) {
            tracing::info!("{error} ({}): copying {id} instead", error.source);
            let (dir, staged) = (self.dir(id), self.staging(id)?);
            disk::copy_tree(dir.unchecked(), staged.path(), CopyOptions::RESOLVED)?;
            disk::make_executable(&staged.path().join(plugin.file_name().unwrap_or_default()))?;
            staged.persist(&dir)?;
        }
        Ok(())
    }

    /// The `h1:` of the installed directory; `None` if it does not exist. Its files are not read if
    /// `cache` remembers them.
    pub fn hash(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) -> Result<Option<PackageHash>, CacheError> {
        if !self.holds(id) {
            return Ok(None);
        }
        let dir = self.dir(id);
        let known = cache.and_then(|it| it.h1_of_installed(dir.unchecked()));
        Ok(Some(known.map_or_else(|| h1_of_directory(dir.unchecked()), Ok)?))
    }

    /// Unpacks a verified package next to its final place. Blocks, so call it on the blocking pool.
    pub fn stage(&self, package: &VerifiedPackage) -> Result<InstalledPackage, CacheError> {
        let staged = self.staging(package.id())?;
        let h1 = package.unpack(staged.path())?.h1_directory;
        Ok(self.ready(package.id(), h1, Content::Staged(staged)))
    }

    /// Prepares an unpacked package from a filesystem mirror. If a lock file vouches for installed
    /// packages, this creates a link to its directory, as `terraform` and `tofu` do
    /// (facts/providers 6.6). Otherwise, or if links are not possible, it copies the package. Blocks.
    pub fn stage_unpacked(
        &self,
        package: &UnpackedPackage,
    ) -> Result<InstalledPackage, CacheError> {
        let staged = self.staging(package.id())?;
        let h1 = package.h1().clone();
        // With `-plugin-dir=.terraform/providers`, a link would replace its own target.
        let parent = |dir: &Path| dir.parent().and_then(|it| disk::real_path(it).ok());
        let is_installed = parent(package.path()) == parent(self.dir(package.id()).unchecked());
        let is_linked = self.links == Links::Made
            && !is_installed
            && staged.path().join(LINK).symlink_to_dir(package.path()).is_ok();
        if is_linked {
            return Ok(self.ready(package.id(), h1, Content::Link(staged)));
        }
        copy_unchanged(package.path(), &h1, &staged)?;
        Ok(self.ready(package.id(), h1, Content::Staged(staged)))
    }

    /// Prepares the files of a package in the cache, or unpacks the package if `entry` has no files
    /// for it. Blocks.
    pub fn stage_cached(
        &self,
        package: &VerifiedPackage,
        cached: CachedPackage,
        entry: Arc<CacheEntry>,
    ) -> Result<InstalledPackage, CacheError> {
        match cached.unpacked {
            None => self.stage(package),
            Some(files) => {
                let content = Content::Cached { files, _entry: entry };
                Ok(self.ready(package.id(), cached.h1_directory, content))
            }
        }
    }

    fn ready(&self, id: &PackageId, h1: PackageHash, content: Content) -> InstalledPackage {
        InstalledPackage { store: self.clone(), id: id.clone(), h1, content }
    }

    /// Creates an empty directory next to the place of package `id`.
    pub(super) fn staging(&self, id: &PackageId) -> Result<TempDir, CacheError> {
        let target = self.dir(id);
        let staged = TempDir::create_beside(&target)?;
        if let Some(versions) = target.dir() {
            // A killed run leaves its temporary directories here.
            disk::remove_stale_temps(&versions)?;
        }
        Ok(staged)
    }
}

impl InstalledPackage {
    /// Copies the files to the empty directory `to`.
    pub(super) fn copy_to(&self, to: &RootedPath) -> Result<(), CacheError> {
        let files: &Path = match &self.content {
            Content::Staged(dir) | Content::Link(dir) => dir.path().unchecked(),
            Content::Cached { files, .. } => files,
        };
        let placement = disk::copy_tree(files, to, CopyOptions::REFLINKED)?;
        tracing::info!("placed the files of {} by {placement}", self.id);
        Ok(())
    }

    pub fn h1(&self) -> &PackageHash {
        &self.h1
    }

    /// Installs the package, in place of an older one. A link is replaced, never followed, since it
    /// may point to a cache that other root modules use. Blocks.
    pub fn place(self) -> Result<(), CacheError> {
        let target = self.store.dir(&self.id);
        let staged = match self.content {
            Content::Cached { .. } => self.staged_from_cache()?,
            Content::Staged(dir) => dir,
            Content::Link(dir) => {
                remove_link(&target)?;
                return Ok(disk::move_dir(&dir.path().join(LINK), &target)?);
            }
        };
        remove_link(&target)?;
        staged.persist(&target)?;
        if let Some(siblings) = self.store.siblings {
            siblings.add(self.id, self.h1, target.unchecked().to_owned());
        }
        Ok(())
    }

    fn staged_from_cache(&self) -> Result<TempDir, CacheError> {
        let sibling = self.store.siblings.as_ref().and_then(|it| it.dir(&self.id, &self.h1));
        if let Some(sibling) = sibling {
            let staged = self.store.staging(&self.id)?;
            if disk::copy_tree(&sibling, staged.path(), CopyOptions::HARD_LINKED).is_ok() {
                tracing::info!("linked {} to its files in another root module", self.id);
                return Ok(staged);
            }
        }
        let staged = self.store.staging(&self.id)?;
        self.copy_to(staged.path())?;
        Ok(staged)
    }
}

/// Copies the files of a package with this hash, from a directory that the tools may be changing.
pub(super) fn copy_unchanged(
    from: &Path,
    h1: &PackageHash,
    to: &TempDir,
) -> Result<(), CacheError> {
    disk::copy_tree(from, to.path(), CopyOptions::RESOLVED)?;
    if h1_of_directory(to.path().unchecked())? != *h1 {
        let error = std::io::Error::other("it changed while it was copied");
        return Err(DiskError::on("copy", from)(error).into());
    }
    Ok(())
}

fn remove_link(place: &RootedPath) -> Result<(), DiskError> {
    if place.unchecked().is_symlink() { disk::remove_dir_all(place) } else { Ok(()) }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn directories_that_the_tools_may_take_for_a_provider_are_removed() {
        let root = tempfile::tempdir().unwrap();
        let store = InstallStore::new(RootedPath::new(root.path()));
        let names =
            ["h.io/a/b", "XN--h-.io/a/b", "h.io/Xn－－a-/b", "h.io/A/xn－－b-", "h.io./a/b_"];
        let dirs = names.map(|name| root.path().join(name).join("1.0.0/linux_amd64"));
        for dir in &dirs {
            std::fs::create_dir_all(dir).unwrap();
        }
        store.remove_doubles().unwrap();
        assert_eq!(dirs.map(|dir| dir.exists()), [true, false, false, false, false]);
    }

    #[test]
    fn unpacked_packages_are_linked_to_for_a_lock_file_and_copied_elsewhere() {
        let root = tempfile::tempdir().unwrap();
        let mirror = root.path().join("mirror");
        std::fs::create_dir(&mirror).unwrap();
        std::fs::write(mirror.join("terraform-provider-net"), "bytes").unwrap();
        let id = PackageId {
            addr: "example.com/acme/net".parse().unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let package = UnpackedPackage::examine(id.clone(), mirror.clone()).unwrap();
        let locked = InstallStore::new(RootedPath::new(root.path()).join("a"));
        let copied = InstallStore::of_mirror(RootedPath::new(root.path()).join("b"));
        for store in [&locked, &copied] {
            // Over nothing, over a directory or link, and over itself.
            for _ in 0..2 {
                store.stage_unpacked(&package).unwrap().place().unwrap();
                let hash = store.hash(&id, None).unwrap();
                assert_eq!(hash.as_ref(), Some(package.h1()));
            }
            let parent = store.dir(&id).unchecked().parent().unwrap().to_owned();
            let names = disk::file_names(&parent).unwrap();
            assert!(!names.iter().any(|name| name.contains("tmp")), "{names:?}");
        }
        assert_eq!(std::fs::read_link(locked.dir(&id).unchecked()).unwrap(), mirror);
        assert!(!copied.dir(&id).unchecked().is_symlink());
        std::fs::remove_file(locked.dir(&id).unchecked()).unwrap();
        std::fs::create_dir(locked.dir(&id).unchecked()).unwrap();
        locked.stage_unpacked(&package).unwrap().place().unwrap();
        assert_eq!(std::fs::read_link(locked.dir(&id).unchecked()).unwrap(), mirror);
        assert!(mirror.join("terraform-provider-net").is_file());
    }
}
