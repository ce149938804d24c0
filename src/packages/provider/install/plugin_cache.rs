//! The plugin cache of `terraform` and `tofu` (`plugin_cache_dir`): packages in the unpacked
//! layout, to which install directories are linked (facts/providers 6.9, 9.7, 9.8).
//!
//! `terraform` and `tofu` also write to it, in place. Risks and mitigations:
//! - an entry that is damaged, incomplete, planted, or of another package: the caller uses it only
//!   if a lock file has the hash of its files, or if the user accepts any entry;
//! - a tool unpacks over an entry, for any root module that lacks its hash: entries are never hard
//!   links;
//! - a provider runs from an entry that is being replaced: the new files are prepared next to it
//!   and moved into place as a whole, and an entry with the right files stays;
//! - several processes fill the same entry: each moves a complete package into place, and holds the
//!   lock that `tofu` uses, if the cache belongs to `tofu`;
//! - an install directory that is the plugin cache itself under another name: never linked to
//!   itself.

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::fs::{self, ConfinedPath, FcntlLock, TempDir, copy_tree};
use provender_foundation::hash::PackageHash;

use crate::cache::{CacheEntry, CacheError, LinkMode, PackageCache, fingerprint_new_dir};
use crate::context::is_same_dir;
use crate::provider::fetch::streaming_unpack::UnpackMode;
use crate::provider::install::providers_dir::{ProvidersDir, copy_verified};
use crate::provider::verify::{VerifiedPackage, find_plugin};

/// The directory in which `terraform` and `tofu` share packages. All operations block.
#[derive(Debug, Clone)]
pub struct PluginCache {
    entries: ProvidersDir,
    tool: Tool,
    /// Whether an entry is used without verification if the lock file has no hash to check it with
    /// (`plugin_cache_may_break_dependency_lock_file`).
    pub accepts_unlocked: bool,
}

/// A package that is ready to be moved into the plugin cache. Dropping it deletes the temporary
/// files.
#[derive(Debug)]
pub struct StagedEntry {
    id: PackageId,
    h1: PackageHash,
    /// The staged files; `None` if the plugin cache already has the same files.
    files: Option<TempDir>,
}

impl StagedEntry {
    /// The `h1:` hash that the entry's directory has once it is inserted.
    pub fn h1(&self) -> &PackageHash {
        &self.h1
    }
}

/// The lock of an entry.
#[derive(Debug)]
pub struct PluginCacheLock {
    /// `None` for `terraform`, which does not lock entries, and if this user cannot write the lock
    /// file.
    _lock: Option<FcntlLock>,
}

impl PluginCache {
    /// The plugin cache of `tool` in `dir`, an absolute path that need not exist.
    pub(crate) fn new(dir: ConfinedPath, tool: Tool, accepts_unlocked: bool) -> Self {
        Self { entries: ProvidersDir::new(dir), tool, accepts_unlocked }
    }

    /// The `h1:` hash of the entry of package `id`; `None` if it is missing or cannot be read. Its
    /// files are not read if `cache` remembers them.
    pub fn hash(&self, id: &PackageId, cache: Option<&PackageCache>) -> Option<PackageHash> {
        self.entries.hash(id, cache).unwrap_or_else(|error| {
            tracing::info!("skipping an entry of the plugin cache: {error}");
            None
        })
    }

    /// Whether the entry of package `id` contains a plugin. `terraform` and `tofu` ignore entries
    /// without one.
    pub fn has_plugin(&self, id: &PackageId) -> bool {
        find_plugin(self.entries.dir(id).unchecked(), id.addr.ty())
            .is_ok_and(|plugin| plugin.is_some())
    }

    /// Locks the entry of package `id`, which need not exist, in the same way as the tool that owns
    /// the plugin cache; `None` if another process holds the lock.
    ///
    /// Fails if the lock file cannot be created or locked. If access is denied, succeeds without
    /// locking.
    pub fn try_lock(&self, id: &PackageId) -> Result<Option<PluginCacheLock>, CacheError> {
        if self.tool == Tool::Terraform {
            return Ok(Some(PluginCacheLock { _lock: None }));
        }

        let path = self.lock_path(id);
        let created = path.parent_dir().map_or(Ok(()), |dir| fs::create_dir_all(&dir));
        match created.and_then(|()| FcntlLock::try_exclusive(&path)) {
            Err(error) if error.is_access_denied() => Ok(Some(PluginCacheLock { _lock: None })),
            lock => Ok(lock?.map(|lock| PluginCacheLock { _lock: Some(lock) })),
        }
    }

    /// How to unpack package `id` during its download. Assumes that an existing entry can be kept.
    pub fn unpack_mode(&self, id: &PackageId) -> UnpackMode {
        if self.entries.contains(id) {
            UnpackMode::HashesOnly
        } else {
            UnpackMode::FilesFor(self.entries.dir(id))
        }
    }

    /// Writes the files of a package beside its entry, unless the entry already has them. They are
    /// copied if the package `cache` has them, and unpacked otherwise.
    ///
    /// Fails if the archive is not a valid package, or the files cannot be written.
    pub fn stage(
        &self,
        package: &VerifiedPackage,
        cache_entry: Option<&CacheEntry>,
        cache: Option<&PackageCache>,
    ) -> Result<StagedEntry, CacheError> {
        let id = package.id().clone();
        if let Some(h1) = self.hash(&id, cache)
            && h1 == package.content_hashes_or_inspect()?.h1_directory
        {
            return Ok(StagedEntry { id, h1, files: None });
        }

        let files = self.entries.create_staging_dir(&id)?;
        let h1 = match cache_entry.and_then(|entry| entry.unpacked_files(&id)) {
            Some(cached) => {
                let method =
                    copy_tree(&cached.unpacked, files.path(), LinkMode::Copy.copy_options())?;
                tracing::info!("installed the files of {id} by {method}");
                cached.h1_directory
            }
            None => package.unpack(files.path())?.h1_directory,
        };
        Ok(StagedEntry { id, h1, files: Some(files) })
    }

    /// Moves staged files into the entry, unless another process has already put the same files
    /// there. The caller must hold the lock of the entry. `cache` will remember the files.
    ///
    /// Fails if the files cannot be moved into place. The entry is then unchanged.
    pub fn insert(
        &self,
        staged: StagedEntry,
        cache: Option<&PackageCache>,
    ) -> Result<(), CacheError> {
        let StagedEntry { id, h1, files: Some(files) } = staged else { return Ok(()) };
        if self.hash(&id, cache).as_ref() == Some(&h1) {
            return Ok(());
        }

        // Take the fingerprint first: other processes can change the entry once it is in place.
        let dir_hashes = cache.and_then(PackageCache::dir_hashes);
        let key = dir_hashes.and_then(|_| fingerprint_new_dir(files.path().unchecked()));

        let entry = self.entries.dir(&id);
        files.persist(&entry)?;
        if let (Some(dir_hashes), Some(key)) = (dir_hashes, key) {
            dir_hashes.insert(entry.unchecked(), key, &h1);
        }

        tracing::info!("added {id} to the plugin cache");
        Ok(())
    }

    /// Creates a link to the entry of package `id` in `providers_dir`, or a copy if links are not
    /// possible. Replaces the installed package, unless it already is such a link. `h1` is the hash
    /// of the entry.
    ///
    /// Fails if a copy is needed and cannot be written or does not have the hash `h1`.
    pub fn link(
        &self,
        id: &PackageId,
        h1: &PackageHash,
        providers_dir: &ProvidersDir,
    ) -> Result<(), CacheError> {
        let entry = self.entries.dir(id);
        let target = providers_dir.dir(id);

        // After a failure, `ProvidersDir::make_executable` replaces the link with a copy.
        if let Some(plugin) = self.entries.non_executable_plugin(id)
            && let Err(error) = fs::make_executable(&plugin)
        {
            tracing::info!("{error}: {}", error.source);
        }

        if is_same_dir(entry.unchecked(), target.unchecked()) {
            return Ok(());
        }

        if let Err(error) = fs::link_dir(entry.unchecked(), &target) {
            let cause = &error.source;
            tracing::info!("{error} ({cause}): copying {id} instead");
            let staged = providers_dir.create_staging_dir(id)?;
            copy_verified(entry.unchecked(), h1, &staged)?;
            staged.persist(&target)?;
        }

        Ok(())
    }

    /// The name that `tofu` gives the lock file of an entry (facts/providers 6.9).
    fn lock_path(&self, id: &PackageId) -> ConfinedPath {
        let name = format!("{}.lock", id.platform);
        self.entries.dir(id).with_file_name(name)
    }
}
