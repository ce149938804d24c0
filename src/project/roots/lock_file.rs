//! Reads the lock file of a root module, and writes or compares it.

use std::path::Path;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{
    LockFileError, LockFileText, NonCanonicalConstraints, ProviderLocks, UnknownLockBlocks,
    updated_lock_text,
};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability, ReadRoot};
use provender_packages::report::WriteMode;

/// Reads the lock file of a root module. A missing file means no locks.
pub fn read_locks(root: &RootModule) -> Result<ProviderLocks, Diagnostic> {
    read_locks_with(root, NonCanonicalConstraints::Reject)
}

/// Like [`read_locks`], for callers that do not depend on the form of `constraints`.
pub fn read_locks_leniently(root: &RootModule) -> Result<ProviderLocks, Diagnostic> {
    read_locks_with(root, NonCanonicalConstraints::Accept)
}

/// Like [`read_locks`], but can accept `constraints` that are not in canonical form.
pub(crate) fn read_locks_with(
    root: &RootModule,
    constraint_policy: NonCanonicalConstraints,
) -> Result<ProviderLocks, Diagnostic> {
    let path = &root.lock_files.providers.current;
    Ok(read(path, Some(&root.repository), root.tool, constraint_policy)?)
}

/// Reads the lock file at `path`. A missing file means no locks. If a symlink leads out of
/// `read_root`, the file's text is kept out of errors and unknown blocks are dropped (promise 5).
///
/// Fails with [`LockFileError::Invalid`] if the file cannot be parsed, and with
/// [`LockFileError::Other`] if it cannot be read.
pub fn read_lock_file(
    path: &Path,
    read_root: Option<&ReadRoot>,
    tool: Tool,
) -> Result<ProviderLocks, LockFileError> {
    read(path, read_root, tool, NonCanonicalConstraints::Reject)
}

fn read(
    path: &Path,
    read_root: Option<&ReadRoot>,
    tool: Tool,
    constraint_policy: NonCanonicalConstraints,
) -> Result<ProviderLocks, LockFileError> {
    let Some(file) = LockFileText::read(path, read_root)? else {
        return Ok(ProviderLocks::default());
    };

    let is_outside = file.outside_error.is_some();
    let mut locks = ProviderLocks::parse_with(&file.text, tool, constraint_policy)
        .map_err(|error| file.redact_error("lock file", path, error))?;

    if is_outside {
        // Unknown blocks from outside would be copied into the repository (promise 5).
        locks.other_blocks = UnknownLockBlocks::default();
    }
    if locks.other_blocks != UnknownLockBlocks::default() {
        tracing::info!("{}: skipped unknown blocks", path.display());
    }

    Ok(locks)
}

/// What has happened to a lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteOutcome {
    Unchanged,
    Written,
    WouldChange,
}

/// Gives the lock file at `path` the entries of the `rendered` text, or compares them. See
/// [`updated_lock_text`]. Blocks the thread.
pub fn update_lock_file(
    path: &ConfinedPath,
    rendered: &str,
    write_mode: WriteMode,
) -> Result<WriteOutcome, DiskError> {
    match updated_lock_text(path.unchecked(), rendered) {
        Some(text) => write(path, &text, write_mode),
        None => Ok(WriteOutcome::Unchanged),
    }
}

/// Writes `text`, or compares the file with it. Line ends make no difference. Blocks the thread.
pub(crate) fn write_if_changed(
    path: &ConfinedPath,
    text: &str,
    write_mode: WriteMode,
) -> Result<WriteOutcome, DiskError> {
    let on_disk = LockFileText::read(path.unchecked(), None);
    if on_disk.is_ok_and(|file| file.is_some_and(|file| file.text == text)) {
        return Ok(WriteOutcome::Unchanged);
    }
    write(path, text, write_mode)
}

fn write(path: &ConfinedPath, text: &str, mode: WriteMode) -> Result<WriteOutcome, DiskError> {
    if mode == WriteMode::DryRun {
        return Ok(WriteOutcome::WouldChange);
    }

    if let Some(dir) = path.parent_dir() {
        fs::create_dir_all(&dir)?;

        // A run that was killed while it wrote this file has left its temporary file here.
        fs::try_remove_stale_temps(&dir);
    }

    fs::write_atomically(path, text.as_bytes(), Durability::Synced)?;
    Ok(WriteOutcome::Written)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writing_removes_the_temporary_file_of_a_killed_run() {
        let dir = tempfile::tempdir().unwrap();
        let stale = dir.path().join(".provender-0123456789.tmp");
        std::fs::write(&stale, "half").unwrap();
        let path = dir.path().join("lock.hcl");

        write_if_changed(&ConfinedPath::from_file(&path), "text", WriteMode::DryRun).unwrap();
        assert!(stale.exists());

        write_if_changed(&ConfinedPath::from_file(&path), "text", WriteMode::Write).unwrap();
        assert!(!stale.exists());
    }
}
