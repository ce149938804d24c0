//! Writes the edited configuration, and then the lock files.
//!
//! An interruption waits until all are written. After a kill in between, the old lock entries still
//! fix the major versions, so the same command chooses the same releases and finishes (promise 10).

use std::path::Path;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_foundation::process::defer_interruption;
use provender_packages::report::WriteMode;
use provender_project::{LockPlan, apply_plans};

use crate::candidates::EditedFile;

/// A file that was written, and its earlier content; `None` if it did not exist.
type Backup = (ConfinedPath, Option<Vec<u8>>);

pub(super) enum WriteOutcome {
    Written,
    /// The lock files of a root module could not be written, and all files are as before. Root modules
    /// may share an edited file, so only a new plan can tell what the others may get.
    RolledBack,
}

/// Fails, with nothing changed, if one of `files` cannot be written or was changed meanwhile.
pub(super) async fn write_upgrade(
    files: &[EditedFile],
    locks: &[&LockPlan<'_>],
) -> Result<WriteOutcome, Diagnostic> {
    let _guard = defer_interruption().await;

    let mut written = Vec::new();
    for file in files {
        for path in file.paths() {
            written.push(replace(path, file).inspect_err(|_| restore(&written))?);
        }
    }

    let mut backups = Vec::new();
    for lock in locks {
        for file in lock.state.root.module.lock_files.both() {
            let old = fs::read_capped(file.own.unchecked(), MAX_CONFIG_BYTES).ok();
            backups.push((lock, (file.own.clone(), old)));
        }
    }

    apply_plans(locks, WriteMode::Write).await;
    if locks.iter().all(|lock| !lock.state.has_errors()) {
        return Ok(WriteOutcome::Written);
    }

    backups.retain(|(lock, (path, _))| lock.state.has_written(path.unchecked()));
    written.extend(backups.into_iter().map(|(_, backup)| backup));
    restore(&written);
    Ok(WriteOutcome::RolledBack)
}

/// Goes backwards, so that a kill leaves what it could have left while writing.
fn restore(backups: &[Backup]) {
    for (path, old) in backups.iter().rev() {
        let result = match old {
            Some(old) => fs::write_atomically(path, old, Durability::Synced),
            None => std::fs::remove_file(path.unchecked())
                .map_err(DiskError::wrap("remove", path.unchecked())),
        };
        if let Err(error) = result {
            tracing::warn!("`{}` stays edited: {error}", path.unchecked().user_display());
        }
    }
}

fn replace(path: &Path, file: &EditedFile) -> Result<Backup, Diagnostic> {
    let current = fs::read_capped(path, 2 * MAX_CONFIG_BYTES)?;
    if current != file.old.as_bytes() && current != file.new.as_bytes() {
        let message = format!("`{}` was changed during the upgrade", path.user_display());
        return Err(ErrorKind::Local.error(message).hint("check the file, then run again"));
    }

    // A run that was killed while it wrote this file has left its temporary file here.
    let path = ConfinedPath::from_file(path);
    if let Some(Err(error)) = path.parent_dir().as_ref().map(fs::remove_stale_temps) {
        tracing::info!("{error}: {}", error.source);
    }

    fs::write_atomically(&path, file.new.as_bytes(), Durability::Synced)?;
    Ok((path, Some(current)))
}
