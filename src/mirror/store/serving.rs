//! What a server needs of a mirror: limiting, marking and evicting the packages that it pulls, testing
//! the storage, and knowing which hosts offer further services.
//!
//! An evicted entry leaves its catalog first, and its files are deleted afterwards. In between, another
//! server may list the files again. So both call [`Mirror::forget_missing`] when they are done, and
//! the server that finishes last notices the missing files.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, ConfinedPath, DiskError, TempFile};
use provender_foundation::task::{run_blocking, run_cpu_bound};

use crate::catalog::Removal;
use crate::layout::CATALOGS_DIR;
use crate::trust::check_consistency;
use crate::{
    Catalog, CatalogSnapshot, Entry, EntryId, EntryOrigin, IndexScope, Mirror, PackageFile,
};

/// Decides whether a pulled package may be stored.
#[async_trait]
pub trait Quota: fmt::Debug + Send + Sync {
    /// Reserves space for `file` before it is stored.
    ///
    /// Fails if not enough space can be freed.
    async fn reserve(&self, file: &PackageFile) -> Result<(), Diagnostic>;
}

/// Sets [`EntryOrigin::Pulled`] after a pull has changed the `earlier` catalog. Marks the entries
/// that got their first package, are listed again, or were already marked in `earlier`.
pub(crate) fn mark_pulled(catalog: &mut Catalog, earlier: &Catalog, now: Timestamp) {
    let unmarked = catalog.entries().filter(|entry| {
        matches!(entry.origin(), EntryOrigin::Added | EntryOrigin::Adopted)
            && entry.status().is_listed()
            && catalog.has_packages(&entry.id())
    });
    let unmarked: Vec<EntryId> = unmarked.map(Entry::id).collect();

    for id in unmarked {
        let was_added = earlier.get(&id).is_some_and(|old| {
            old.origin() != EntryOrigin::Pulled
                && !old.status().is_pruned()
                && (earlier.has_packages(&id) || old.has_external())
        });
        if !was_added {
            catalog.mark_pulled(&id, now);
        }
    }
}

impl Mirror {
    /// Evicts an entry, if `may_evict` agrees with its latest state. Returns the deleted files.
    ///
    /// Fails if the catalog cannot be updated (see [`Self::update`]), or a file cannot be deleted.
    pub async fn evict(
        &self,
        snapshot: &mut CatalogSnapshot,
        id: &EntryId,
        may_evict: &(dyn Fn(&Entry) -> bool + Sync),
    ) -> Result<Vec<PackageFile>, Diagnostic> {
        let remove = |catalog: &mut Catalog| {
            if !catalog.get(id).is_some_and(may_evict) {
                return Ok(Vec::new());
            }

            let files = catalog.files_of(id);
            catalog.remove(id, None, Removal::Evicted);
            Ok(files)
        };

        let files = self.update(snapshot, remove).await?;
        for file in &files {
            self.delete_evicted(snapshot, file).await?;
        }

        Ok(files)
    }

    /// Deletes a package of an evicted entry, unless the catalog has it again.
    ///
    /// Fails if the catalog cannot be read or updated, or the file cannot be deleted.
    pub async fn delete_evicted(
        &self,
        snapshot: &mut CatalogSnapshot,
        file: &PackageFile,
    ) -> Result<(), Diagnostic> {
        self.refresh(snapshot).await?;

        if snapshot.catalog.files_of(&file.entry).iter().any(|current| file.is_at(&current.path)) {
            return Ok(());
        }

        self.backend().delete(&file.catalog, &[file.path.clone(), file.other_path()]).await?;
        self.forget_missing(snapshot, &file.entry).await
    }

    /// Records the missing packages of a pulled entry as evicted.
    ///
    /// Fails if the storage cannot be read, or the catalog cannot be updated.
    pub async fn forget_missing(
        &self,
        snapshot: &mut CatalogSnapshot,
        id: &EntryId,
    ) -> Result<(), Diagnostic> {
        self.refresh(snapshot).await?;

        if snapshot.catalog.get(id).is_some_and(|entry| entry.origin() == EntryOrigin::Pulled) {
            self.remove_missing(snapshot, id).await?;
        }

        Ok(())
    }

    /// Removes the packages of the entry `id` whose files are gone.
    pub(crate) async fn remove_missing(
        &self,
        snapshot: &mut CatalogSnapshot,
        id: &EntryId,
    ) -> Result<(), Diagnostic> {
        for file in snapshot.catalog.files_of(id) {
            if self.locate(&file).await?.is_some() {
                continue;
            }

            let remove = |catalog: &mut Catalog| {
                if catalog.files_of(id).contains(&file) {
                    catalog.remove(id, file.platform.as_ref(), Removal::Evicted);
                }
                Ok(())
            };
            self.update(snapshot, remove).await?;
        }

        Ok(())
    }

    /// Writes the index files that an interrupted writer has left outdated, so that clients get its
    /// packages (promise 10), and returns the evicted packages that still exist. Index files that
    /// list packages which are not adopted yet stay as they are.
    ///
    /// Fails if the storage cannot be read or written, or if an entry contradicts its signature. In
    /// the second case nothing is written, since the index files may have the only intact copy.
    pub async fn finish_index(
        &self,
        snapshot: &mut CatalogSnapshot,
    ) -> Result<Vec<PackageFile>, Diagnostic> {
        // Leave the index files alone if a newer `provender` has written the catalog, because it
        // may generate other files.
        if snapshot.catalog.check_understood().is_err() {
            return Ok(Vec::new());
        }

        let mut plan = self.backend().plan(&snapshot.catalog, &IndexScope::LISTS).await?;

        let is_adopted = plan.is_index_current()
            || !self.scan(snapshot.clone()).await?.is_some_and(|scan| scan.has_packages());
        if !plan.is_index_current() && is_adopted {
            let catalog = Arc::clone(&snapshot.catalog);
            run_cpu_bound(move || check_consistency(&catalog, catalog.entries())).await?;

            plan = self.write_index(snapshot, BTreeSet::new()).await?;
        }

        let catalog = &snapshot.catalog;
        let exists = |file: &PackageFile| {
            plan.strays.contains(&file.path) || plan.strays.contains(&file.other_path())
        };
        let evicted = catalog.evicted_entries().flat_map(|entry| entry.files(&catalog.id));
        Ok(evicted.filter(exists).collect())
    }

    /// Checks that the mirror can be read at this moment.
    ///
    /// Fails if the storage cannot be listed, or if its directory is gone.
    pub async fn check_readable(&self) -> Result<(), Diagnostic> {
        match self.backend().local_dir().map(Path::to_owned) {
            Some(dir) => Ok(run_blocking(move || list_top_dirs(&dir)).await?),
            None => self.backend().check().await,
        }
    }

    /// Tests write access to the mirror, and creates a missing directory. A full disk passes, since
    /// it still serves what is stored.
    ///
    /// Fails if this process may not write to the directory or bucket.
    pub async fn check_writable(&self) -> Result<(), Diagnostic> {
        let Some(dir) = self.backend().local_dir() else {
            // For a bucket, the probe for conditional puts writes an object, and so tests write
            // access.
            return self.backend().allows_concurrent_writers().await.map(drop);
        };

        let root = ConfinedPath::new(dir).inheriting_access();
        match run_blocking(move || write_to_top_dirs(&root)).await {
            Err(error) if error.is_disk_full() => Ok(()),
            result => Ok(result?),
        }
    }

    /// Sets [`Catalog::host_has_other_services`] for the providers and modules of `hosts`.
    ///
    /// Fails if the catalogs cannot be listed, read or updated.
    pub async fn write_other_services(&self, hosts: &[Hostname]) -> Result<(), Diagnostic> {
        if hosts.is_empty() {
            return Ok(());
        }

        let mut ids = self.backend().catalog_ids().await?;
        ids.retain(|id| id.registry().is_some_and(|host| hosts.contains(host)));

        for id in ids {
            let Some(mut snapshot) = self.read_intact(&id).await? else { continue };
            if snapshot.catalog.host_has_other_services {
                continue;
            }

            let record = |catalog: &mut Catalog| {
                catalog.host_has_other_services = !catalog.is_empty();
                Ok(())
            };
            self.update(&mut snapshot, record).await?;
        }

        Ok(())
    }
}

fn list_top_dirs(root: &Path) -> Result<(), DiskError> {
    if fs::file_names(root)?.iter().any(|name| name == CATALOGS_DIR) {
        fs::file_names(&root.join(CATALOGS_DIR))?;
    }
    Ok(())
}

fn write_to_top_dirs(root: &ConfinedPath) -> Result<(), DiskError> {
    let catalogs = root.join(CATALOGS_DIR);
    TempFile::create_beside(&catalogs)?;

    if catalogs.checked_exists()? {
        TempFile::create_beside(&catalogs.join("probe"))?;
    }
    Ok(())
}
