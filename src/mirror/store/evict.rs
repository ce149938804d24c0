//! How a server evicts the packages that it has pulled.
//!
//! An entry leaves its catalog first, and its files are deleted afterwards. In between, another
//! server may list the files again. So both call [`Mirror::forget_missing`] when they are done, and
//! the server that finishes last notices the missing files.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_cpu_bound;

use crate::catalog::Removal;
use crate::trust::check_consistency;
use crate::{
    Catalog, CatalogSnapshot, Entry, EntryId, EntryOrigin, IndexScope, Mirror, PackageFile,
};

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
            let Some(entry) = catalog.get(id).filter(|entry| may_evict(entry)) else {
                return Ok(Vec::new());
            };

            let files = entry.files(&catalog.id);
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

        let current = snapshot.catalog.get(&file.entry).map(|entry| entry.files(&file.catalog));
        if current.iter().flatten().any(|current| file.is_at(&current.path)) {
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
        let entry = snapshot.catalog.get(id);
        let files = entry.map(|entry| entry.files(&snapshot.catalog.id)).unwrap_or_default();
        for file in files {
            if self.locate(&file).await?.is_some() {
                continue;
            }

            let remove = |catalog: &mut Catalog| {
                if catalog.get(id).is_some_and(|entry| entry.files(&catalog.id).contains(&file)) {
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

        let check = IndexScope::Entries(BTreeSet::new());
        let mut plan = self.backend().plan(&snapshot.catalog, &check).await?;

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
}
