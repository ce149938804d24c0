//! Finds out why the mirror cannot deliver a stored package, and notices when it has been repaired.

use futures_util::{StreamExt as _, future, stream};

use provender_mirror::{CatalogId, Entry, EntryId, PackageFile};

use crate::monitoring::notices::Notice;
use crate::state::ServerState;

const MAX_CONCURRENT_CHECKS: usize = 16;

/// The advice for any damage. Only the log may name the storage.
pub(super) const REPAIR_REMEDY: &str =
    "run `provender mirror verify MIRROR --fix`; the server's log names the file";

impl ServerState {
    /// Checks the files of an entry, and adds or removes the notice about them.
    pub(crate) async fn check_files(&self, id: &CatalogId, entry: &EntryId) {
        let mut notice = None;
        if let Ok(cached) = self.catalogs.get(id).await
            && let Some(stored) =
                cached.catalog.get(entry).filter(|entry| entry.status().is_listed())
        {
            let files = stored.files(id);
            let problems = future::join_all(files.iter().map(|file| self.find_damage(file))).await;

            notice = problems.into_iter().flatten().next().map(|problem| {
                let problem = format!("{problem}, so clients cannot install it");
                Notice::new(&cached.catalog, entry, problem, REPAIR_REMEDY.to_owned())
            });
        }

        self.notices.set_damage(id, Some(entry), notice);
    }

    /// Repeats the checks behind the current notices, since another process may have made repairs.
    pub(crate) async fn recheck_damage(&self) {
        let check = |(id, entry): (CatalogId, Option<EntryId>)| async move {
            match entry {
                Some(entry) => self.check_files(&id, &entry).await,
                // Reading a catalog updates its notice.
                None => drop(self.catalogs.get(&id).await),
            }
        };
        stream::iter(self.notices.damaged())
            .for_each_concurrent(MAX_CONCURRENT_CHECKS, check)
            .await;
    }

    async fn find_damage(&self, file: &PackageFile) -> Option<&'static str> {
        let backend = self.mirror.backend();
        let (problem, is_missing) = match backend.size(file).await {
            Ok(None) => ("a package is missing from the storage", true),
            Ok(Some(size)) if size != file.size => ("a stored package has the wrong size", false),
            Ok(Some(size)) if backend.open(file, 0..size.min(1)).await.is_ok() => return None,
            Ok(Some(_)) | Err(_) => ("the server cannot read a stored package", false),
        };

        // The next request pulls a missing package again, and a failed pull has its own notice.
        if is_missing && self.pull_through.is_some() && !self.is_own_release(file).await {
            return None;
        }

        self.notices.log(format!("{problem}: `{}`", file.path));
        Some(problem)
    }

    async fn is_own_release(&self, file: &PackageFile) -> bool {
        let cached = self.catalogs.get(&file.catalog).await;
        cached.is_ok_and(|cached| cached.catalog.get(&file.entry).is_some_and(Entry::is_published))
    }
}
