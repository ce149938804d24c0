//! A module package or bundle on its way into a mirror. Its name may depend on its digest.

use std::path::Path;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{DiskError, TempFile, copy_hashed_to};
use provender_foundation::hash::Sha256Digest;

use crate::{CatalogId, Entry, Mirror, Overwrite};

/// A temporary file that a backend can store.
pub(crate) struct StagedFile {
    pub(crate) content: TempFile,
    pub(crate) sha256: Sha256Digest,
    /// The size of the file, in bytes.
    pub(crate) size: u64,
}

impl StagedFile {
    /// Copies the file at `path` to the staging location for the packages of `catalog`, and hashes
    /// it.
    pub(crate) async fn copy(
        mirror: &Mirror,
        catalog: &CatalogId,
        path: &Path,
    ) -> Result<Self, DiskError> {
        let target = mirror.backend().staging_path(&catalog.package_dir().join("package"));
        let content = TempFile::create_beside(&target)?;
        let (sha256, size) = copy_hashed_to(path, &content).await?;
        Ok(Self { content, sha256, size })
    }

    /// Stores this file in the mirror as the only file of `entry`.
    pub(crate) async fn put(
        self,
        mirror: &Mirror,
        catalog: &CatalogId,
        entry: &Entry,
        overwrite: Overwrite,
    ) -> Result<(), Diagnostic> {
        let Some(file) = entry.files(catalog).pop() else { return Ok(()) };
        mirror.put(&file, self.content, overwrite).await
    }
}
