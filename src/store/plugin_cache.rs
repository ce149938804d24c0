//! The plugin cache of `terraform` and `tofu` (`plugin_cache_dir`): packages in the unpacked
//! layout, to which install directories are linked (facts/providers 6.9, 9.7, 9.8).
//!
//! It belongs to the user, and `terraform` and `tofu` also write to it in place. Accidents, attacks
//! and answers:
//! - an entry that is damaged, incomplete, planted, or of another package: the caller uses it only
//!   if a lock file has the hash of its files, or if the user accepts any entry;
//! - a tool writes to the files of an entry: they are copies, so neither the package cache nor
//!   another install directory changes;
//! - a provider runs from an entry that is being replaced: the new files are prepared next to it
//!   and moved into place as a whole, and an entry with the right files stays;
//! - several processes fill the same entry: each moves a complete package into place, and holds the
//!   lock that `tofu` uses, if the cache belongs to `tofu`;
//! - links in place of an entry, on its path or inside it, hard links to its files, or files of
//!   another user, which allow someone to change the program later: such an entry counts as missing
//!   and is replaced;
//! - an install directory that is the plugin cache itself under another name: never linked to
//!   itself.

use std::fs;
use std::path::{Path, PathBuf};

use crate::address::Tool;
use crate::disk::{self, InnerLinks, RecordLock, RootedPath};
use crate::document::PackageId;
use crate::hash::PackageHash;
use crate::package::is_plugin_name;
use crate::store::install_store::copy_unchanged;
use crate::store::installed_note::key_of_new;
use crate::store::{InstallStore, InstalledPackage, PackageCache, StoreError};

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
    is_in_checkout: bool,
}

/// The lock of an entry.
#[derive(Debug)]
pub struct EntryLock {
    /// `None` for `terraform`, which does not lock entries.
    _lock: Option<RecordLock>,
}

impl PluginCache {
    /// The plugin cache of `tool` in `dir`, an absolute path that need not exist.
    pub fn new(dir: &Path, tool: Tool, unlocked: UnlockedEntries) -> Self {
        // Removes redundant components, because links will contain the path.
        let dir: PathBuf = dir.components().collect();
        Self {
            entries: InstallStore::new(RootedPath::new(dir)),
            tool,
            unlocked,
            is_in_checkout: false,
        }
    }

    /// The same plugin cache, as part of a repository. Its author may have put entries into it, and
    /// their hashes into the lock file.
    #[must_use]
    pub fn in_checkout(self) -> Self {
        Self { is_in_checkout: true, unlocked: UnlockedEntries::Refused, ..self }
    }

    /// Whether an entry only counts if the package cache knows its files.
    pub fn needs_voucher(&self) -> bool {
        self.is_in_checkout
    }

    pub fn dir(&self) -> &Path {
        self.entries.root()
    }

    /// How to treat an entry that no locked hash can vouch for.
    pub fn unlocked_entries(&self) -> UnlockedEntries {
        self.unlocked
    }

    /// The `h1:` hash of the entry of package `id`; `None` if it is missing or must not be used. Its
    /// files are not read if `cache` remembers them.
    pub fn hash(&self, id: &PackageId, cache: Option<&PackageCache>) -> Option<PackageHash> {
        self.own_hash(id, cache).unwrap_or_else(|error| {
            log::info!("skipping an entry of the plugin cache: {error}");
            None
        })
    }

    /// The hash of an entry, if all its files belong to the plugin cache.
    fn own_hash(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) -> Result<Option<PackageHash>, StoreError> {
        let entry = self.entries.dir(id);
        if !entry.is_there()? {
            return Ok(None);
        }
        disk::refuse_foreign_below(&entry, InnerLinks::Refused)?;
        self.entries.hash(id, cache)
    }

    /// Whether package `id` in `store` is a link to its entry, which other users cannot exchange.
    pub fn is_linked_from(&self, id: &PackageId, store: &InstallStore) -> bool {
        let place = store.dir(id);
        place.refuse_links().is_ok()
            && fs::read_link(place).is_ok_and(|target| target == *self.entries.dir(id))
            && self.is_named_by_user(id)
    }

    /// Whether the entry of package `id` contains a plugin. `terraform` and `tofu` ignore entries
    /// without one.
    pub fn has_plugin(&self, id: &PackageId) -> bool {
        let dir = self.entries.dir(id);
        let names = disk::file_names(&dir).unwrap_or_default();
        let is_plugin = |name: &String| is_plugin_name(name, id.addr.ty());
        let mut plugins = names.iter().filter(|name| is_plugin(name));
        plugins.any(|name| dir.join(name).is_file())
    }

    /// Whether only this user and the administrator can rename the directories of an entry.
    pub fn is_named_by_user(&self, id: &PackageId) -> bool {
        disk::refuse_foreign_way(&self.entries.dir(id)).is_ok()
    }

    /// Locks the entry of package `id`, which need not exist, in the same way as the tool that owns
    /// the plugin cache; `None` if another process holds the lock.
    pub fn try_lock(&self, id: &PackageId) -> Result<Option<EntryLock>, StoreError> {
        if self.tool == Tool::Terraform {
            return Ok(Some(EntryLock { _lock: None }));
        }
        let path = self.lock_path(id);
        if let Some(dir) = path.dir() {
            disk::create_dir_all(&dir)?;
        }
        let lock = RecordLock::try_exclusive(&path)?;
        Ok(lock.map(|lock| EntryLock { _lock: Some(lock) }))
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
    ) -> Result<(), StoreError> {
        if self.hash(id, cache).as_ref() == Some(package.h1()) {
            return Ok(());
        }
        let (staged, entry) = (self.entries.staging(id)?, self.entries.dir(id));
        package.copy_to(staged.path())?;
        let notes = cache.and_then(PackageCache::installed);
        // Other processes can change the entry as soon as it is in place.
        let key = notes.and_then(|_| key_of_new(staged.path()));
        staged.persist(&entry)?;
        if let (Some(notes), Some(key)) = (notes, key) {
            notes.add(&entry, key, package.h1());
        }
        log::info!("added {id} to the plugin cache");
        Ok(())
    }

    /// Creates a link to the entry of package `id` in `store`, or a copy if links are not possible.
    /// Replaces what is there, unless it already is such a link. `h1` is the hash of the entry.
    pub fn link(
        &self,
        id: &PackageId,
        h1: &PackageHash,
        store: &InstallStore,
    ) -> Result<(), StoreError> {
        let (entry, place) = (self.entries.dir(id), store.dir(id));
        let private = disk::refuse_foreign_way(&entry)
            .and_then(|()| disk::refuse_foreign_below(&entry, InnerLinks::Refused));
        // Behind a link, others may exchange the entry, and the link itself may point elsewhere later.
        let is_direct = !place.is_symlink() && (private.is_ok() || place.refuse_links().is_ok());
        if (is_direct && is_same(&entry, &place))
            || (private.is_ok() && self.is_linked_from(id, store))
        {
            return Ok(());
        }
        if let Err(error) = private.and_then(|()| disk::link_dir(&entry, &place)) {
            let cause = &error.source;
            log::info!("{error} ({cause}): copying {id} instead");
            let staged = store.staging(id)?;
            copy_unchanged(&entry, h1, &staged)?;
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
