//! Writes the edited configuration, and then the lock files.
//!
//! An interruption waits until all are written. After a kill in between, the old lock entries still
//! fix the major versions, so the same command chooses the same releases and finishes (promise 10).

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, Durability};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_foundation::process::defer_interruption;
use provender_packages::report::WriteMode;
use provender_project::{LockPlan, apply_plans};

use crate::candidates::EditedFile;

/// Fails, with nothing changed, if one of `files` cannot be written or was changed meanwhile.
pub(super) async fn write_upgrade(
    files: &[EditedFile],
    locks: &[&LockPlan<'_>],
) -> Result<(), Diagnostic> {
    let _guard = defer_interruption().await;

    let files: Vec<_> =
        files.iter().flat_map(|file| file.paths().map(move |path| (path, file))).collect();
    for (index, (path, file)) in files.iter().enumerate() {
        if let Err(error) = replace(path, &file.old, &file.new) {
            restore(&files[..index]);
            return Err(error);
        }
    }

    apply_plans(locks, WriteMode::Write).await;
    Ok(())
}

fn restore(files: &[(&PathBuf, &EditedFile)]) {
    for (path, file) in files {
        if let Err(error) = replace(path, &file.new, &file.old) {
            tracing::warn!("`{}` stays edited: {error}", path.user_display());
        }
    }
}

fn replace(path: &Path, from: &str, to: &str) -> Result<(), Diagnostic> {
    let current = fs::read_capped(path, 2 * MAX_CONFIG_BYTES)?;
    if current == to.as_bytes() {
        return Ok(());
    }
    if current != from.as_bytes() {
        let message = format!("`{}` was changed during the upgrade", path.user_display());
        return Err(ErrorKind::Local.error(message).hint("check the file, then run again"));
    }

    // A run that was killed while it wrote this file has left its temporary file here.
    let path = ConfinedPath::from_file(path);
    if let Some(Err(error)) = path.parent_dir().as_ref().map(fs::remove_stale_temps) {
        tracing::info!("{error}: {}", error.source);
    }

    Ok(fs::write_atomically(&path, to.as_bytes(), Durability::Synced)?)
}
