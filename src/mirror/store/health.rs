//! Tests whether the storage of a mirror works.

use std::path::Path;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, ConfinedPath, DiskError, TempFile};
use provender_foundation::task::run_blocking;

use crate::Mirror;
use crate::layout::CATALOGS_DIR;

impl Mirror {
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
