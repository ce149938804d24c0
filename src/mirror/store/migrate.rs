//! Renames the archives that an earlier release has stored as `module.zip`, although their module is in a
//! subdirectory; see `ModulePackage::file_name`.
//!
//! A command renames those of the catalogs that it has updated. Only `mirror verify` searches the whole
//! mirror, and so also finds a rename that was interrupted.

use std::collections::BTreeMap;
use std::mem;

use provender_foundation::diagnostic::{Diagnostic, warning, with_causes};

use crate::index::PLAIN_DOWNLOAD_LEN;
use crate::layout::MODULE_ARCHIVE;
use crate::{Catalog, CatalogId, Mirror, MirrorPath, PackageFile};

const SETTINGS_HINT: &str = "if nginx serves this mirror, generate its configuration again with `provender mirror settings URL --nginx`";

/// The paths of the archives to rename, by catalog.
pub(super) type Unmigrated = BTreeMap<CatalogId, Vec<MirrorPath>>;

impl Mirror {
    /// Remembers the archives of `catalog` for [`Self::migrate_updated`].
    pub(super) fn note_unmigrated(&self, catalog: &Catalog) {
        let paths: Vec<_> = catalog.misnamed_files().into_iter().map(|file| file.path).collect();
        if !paths.is_empty() && matches!(catalog.id, CatalogId::Module(_)) {
            self.unmigrated.lock().insert(catalog.id.clone(), paths);
        }
    }

    /// Renames the archives of the catalogs that this writer has updated.
    pub(crate) async fn migrate_updated(&self) {
        let found = mem::take(&mut *self.unmigrated.lock());
        self.migrate(found).await;
    }

    /// Renames all archives that clients are offered.
    pub(crate) async fn migrate_all(&self) {
        self.migrate(self.find_unmigrated().await).await;
    }

    /// Only warns if it fails, so that a damaged archive does not stop the command's own work.
    async fn migrate(&self, found: Unmigrated) {
        for (id, paths) in found {
            let name = id.name();
            match Box::pin(self.migrate_catalog(&id, &paths)).await {
                Ok(false) => {}
                Ok(true) => {
                    warning!("renamed the archives of `{name}`, whose module is in a subdirectory")
                        .hint(SETTINGS_HINT)
                        .warn();
                }
                Err(error) => {
                    let reason = with_causes(&error);
                    tracing::warn!("cannot rename the archives of `{name}`: {reason}");
                }
            }
        }
    }

    /// Warns about the modules that [`Self::migrate_all`] would change.
    pub(crate) async fn warn_about_unmigrated(&self) {
        for id in self.find_unmigrated().await.into_keys() {
            warning!(
                "behind a static web server, `terraform` may take the wrong directory of `{}`",
                id.name()
            )
            .hint("`--fix` renames its archives")
            .warn();
        }
    }

    /// Each `module.zip` whose `download` file names more than that. This takes one listing, and reads no
    /// catalog. An OCI registry lists no files, and no web server serves it.
    async fn find_unmigrated(&self) -> Unmigrated {
        let listed = self.backend().list_files(&MirrorPath::modules_dir()).await;
        let files = listed
            .inspect_err(|error| tracing::info!("{}", with_causes(error)))
            .unwrap_or_default();

        let mut found = Unmigrated::new();
        for path in files.keys().filter(|path| path.as_str().ends_with(MODULE_ARCHIVE)) {
            let download = files.get(&path.with_file_name("download"));
            if download.is_some_and(|size| *size > PLAIN_DOWNLOAD_LEN)
                && let Some(id) = CatalogId::from_module_package(path)
            {
                found.entry(id).or_default().push(path.clone());
            }
        }

        found
    }

    /// Renames the archives at `paths`. Returns whether the catalog has changed.
    async fn migrate_catalog(
        &self,
        id: &CatalogId,
        paths: &[MirrorPath],
    ) -> Result<bool, Diagnostic> {
        let mut snapshot = self.read_for_update(id).await?;
        let revision = snapshot.revision.clone();

        let rename = |catalog: &mut Catalog| {
            for old in old_files(catalog, paths) {
                catalog.name_by_subdir(&old.entry);
            }
            Ok(())
        };
        self.update(&mut snapshot, rename).await?;

        // An interrupted writer may have left a second copy, which a stale configuration would serve.
        for old in old_files(&snapshot.catalog, paths) {
            let new = snapshot.catalog.stored_file(&old);
            if new != old
                && self.backend().size(&old).await?.is_some()
                && self.digest(&old).await? == old.sha256
            {
                self.fetch_verified(&new).await?;
                self.backend().delete(id, &[old.path]).await?;
            }
        }

        Ok(snapshot.revision != revision)
    }
}

/// The packages of `catalog` whose standard paths are among `paths`.
fn old_files(catalog: &Catalog, paths: &[MirrorPath]) -> Vec<PackageFile> {
    catalog.with_standard_names().files().filter(|file| paths.contains(&file.path)).collect()
}
