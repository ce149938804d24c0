//! The plugin cache of `terraform` and `tofu` (`plugin_cache_dir`): packages in the unpacked
//! layout, to which install directories are linked (facts/providers 6.9, 9.7, 9.8).
//!
//! `terraform` and `tofu` also write to it, in place. Accidents and answers:
//! - an entry that is damaged, incomplete, planted, or of another package: the caller uses it only
//!   if a lock file has the hash of its files, or if the user accepts any entry;
//! - a tool writes to the files of an entry: they are copies, so neither the package cache nor
//!   another install directory changes;
//! - a provider runs from an entry that is being replaced: the new files are prepared next to it
//!   and moved into place as a whole, and an entry with the right files stays;
//! - several processes fill the same entry: each moves a complete package into place, and holds the
//!   lock that `tofu` uses, if the cache belongs to `tofu`;
//! - an install directory that is the plugin cache itself under another name: never linked to
//!   itself.

use std::fs;
use std::path::Path;

use crate::address::Tool;
use crate::disk::{self, RecordLock, RootedPath};
use crate::document::PackageId;
use crate::hash::PackageHash;
use crate::package::plugin_in;
use crate::store::install_store::copy_unchanged;
use crate::store::installed_note::key_of_new;
use crate::store::{CacheError, InstallStore, InstalledPackage, PackageCache};

/// How to treat an entry if the lock file has no hash to check it with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnlockedEntries {
    /// Do not use it.
    Refused,
    /// Use it as it is (`plugin_cache_may_break_dependency_lock_file`).
    Accepted,
}

/// The directory in which `terraform` and `tofu` share packages. All operations block.
#[derive(Debug, Clone)]
pub struct PluginCache {
    entries: InstallStore,
    tool: Tool,
    unlocked: UnlockedEntries,
}

/// The lock of an entry.
#[derive(Debug)]
pub struct EntryLock {
    /// `None` for `terraform`, which does not lock entries, and if this user cannot write the lock file.
    _lock: Option<RecordLock>,
}

impl PluginCache {
    /// The plugin cache of `tool` in `dir`, an absolute path that need not exist.
    pub fn new(dir: RootedPath, tool: Tool, unlocked: UnlockedEntries) -> Self {
        Self { entries: InstallStore::new(dir), tool, unlocked }
    }

    pub fn dir(&self) -> &Path {
        self.entries.root().unchecked()
    }

    /// How to treat an entry that no locked hash can vouch for.
    pub fn unlocked_entries(&self) -> UnlockedEntries {
        self.unlocked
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
        plugin_in(self.entries.dir(id).unchecked(), id.addr.ty())
            .is_ok_and(|plugin| plugin.is_some())
    }

    /// Locks the entry of package `id`, which need not exist, in the same way as the tool that owns
    /// the plugin cache; `None` if another process holds the lock.
    pub fn try_lock(&self, id: &PackageId) -> Result<Option<EntryLock>, CacheError> {
        if self.tool == Tool::Terraform {
            return Ok(Some(EntryLock { _lock: None }));
        }
        let path = self.lock_path(id);
        let created = path.dir().map_or(Ok(()), |dir| disk::create_dir_all(&dir));
        match created.and_then(|()| RecordLock::try_exclusive(&path)) {
            Err(error) if error.is_forbidden() => Ok(Some(EntryLock { _lock: None })),
            lock => Ok(lock?.map(|lock| EntryLock { _lock: Some(lock) })),
        }
    }

    /// Fills the entry of package `id` with the files of `package`, unless it already has them. The
    /// caller must hold the lock of the entry. `cache` will remember the files.
    ///
    /// After a failure, the entry is unchanged.
    pub fn fill(
        &self,
        id: &PackageId,
        package: &InstalledPackage,
        cache: Option<&PackageCache>,
    ) -> Result<(), CacheError> {
        if self.hash(id, cache).as_ref() == Some(package.h1()) {
            return Ok(());
        }
        let (staged, entry) = (self.entries.staging(id)?, self.entries.dir(id));
        package.copy_to(staged.path())?;
        let notes = cache.and_then(PackageCache::installed);
        // Other processes can change the entry as soon as it is in place.
        let key = notes.and_then(|_| key_of_new(staged.path().unchecked()));
        staged.persist(&entry)?;
        if let (Some(notes), Some(key)) = (notes, key) {
            notes.add(entry.unchecked(), key, package.h1());
        }
        tracing::info!("added {id} to the plugin cache");
        Ok(())
    }

    /// Creates a link to the entry of package `id` in `store`, or a copy if links are not possible.
    /// Replaces what is there, unless it already is such a link. `h1` is the hash of the entry.
    pub fn link(
        &self,
        id: &PackageId,
        h1: &PackageHash,
        store: &InstallStore,
    ) -> Result<(), CacheError> {
        let (entry, place) = (self.entries.dir(id), store.dir(id));
        // After a failure, `InstallStore::make_executable` replaces the link with a copy.
        if let Some(plugin) = self.entries.unexecutable_plugin(id)
            && let Err(error) = disk::make_executable(&plugin)
        {
            tracing::info!("{error}: {}", error.source);
        }
        if is_same(entry.unchecked(), place.unchecked()) {
            return Ok(());
        }
        if let Err(error) = disk::link_dir(entry.unchecked(), &place) {
            let cause = &error.source;
            tracing::info!("{error} ({cause}): copying {id} instead");
            let staged = store.staging(id)?;
            copy_unchanged(entry.unchecked(), h1, &staged)?;
            staged.persist(&place)?;
        }
        Ok(())
    }

    /// The name that `tofu` gives the lock file of an entry (facts/providers 6.9).
    fn lock_path(&self, id: &PackageId) -> RootedPath {
        let name = format!("{}.lock", id.platform);
        self.entries.dir(id).with_file_name(name)
    }
}

/// Whether both paths lead to the same directory.
fn is_same(one: &Path, other: &Path) -> bool {
    match (fs::canonicalize(one), fs::canonicalize(other)) {
        (Ok(one), Ok(other)) => one == other,
        _ => false,
    }
}
