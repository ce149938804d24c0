//! Keeps a run from undoing what another process has written to the same lock files meanwhile.
//!
//! Hashes of the same version are merged. Any other change fails the run, because its versions were
//! selected without that change.

use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::{LockFilePath, ProviderLocks};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::FileLock;
use provender_foundation::task::run_blocking;
use provender_packages::module::read_module_lock;

use crate::resolve::LockDiff;
use crate::roots::lock_file::read_locks_leniently;
use crate::roots::locking_state::{LockingState, merge_if_same_version};

impl LockingState<'_> {
    /// Keeps other runs from writing the lock files. Hold it from the checks below to the last write.
    pub(crate) async fn exclude_other_writers(&self) -> FileLock {
        let dir = self.root.module.lock_files.providers.own.root().to_owned();
        run_blocking(move || FileLock::exclusive_dir(&dir)).await
    }

    /// Fails if an entry has changed during this run, and the `new` locks have another version.
    /// Even a hash counts, because the new version would lack its platform.
    pub(crate) fn check_concurrent_providers(&self, new: &ProviderLocks) -> Result<(), Diagnostic> {
        let file = &self.root.module.lock_files.providers;
        if is_shared(file) {
            return Ok(());
        }

        let old = &self.resolved.locks().on_disk;
        let current = read_locks_leniently(&self.root.module)?;
        let is_undone = |addr: &ProviderAddr| {
            let [old, current, new] = [old, &current, new].map(|locks| locks.providers.get(addr));
            let has_other_version =
                current.map(|lock| &lock.version) != new.map(|lock| &lock.version);
            current != old && has_other_version
        };

        if old.providers.keys().chain(current.providers.keys()).any(is_undone) {
            return Err(changed_error(&file.current));
        }
        Ok(())
    }

    /// Fails if the module lock has changed during this run, other than by the same `diff`.
    pub(crate) fn check_concurrent_modules(&self, diff: &LockDiff) -> Result<(), Diagnostic> {
        let file = &self.root.module.lock_files.modules;
        if is_shared(file) {
            return Ok(());
        }

        let old = self.resolved.locks().modules.as_ref();
        let current = read_module_lock(&self.root.module)?;
        if current.as_ref() != old && current != Some(diff.apply_to_modules(old)) {
            return Err(changed_error(&file.current));
        }
        Ok(())
    }

    /// Adds to the `new` locks what another process has locked for the same versions during this
    /// run. Call it right before the write, which would otherwise undo that work.
    pub(crate) fn merge_concurrent_hashes(&self, new: &mut ProviderLocks) {
        let current = read_locks_leniently(&self.root.module).unwrap_or_else(|error| {
            tracing::info!("cannot read the lock file again: {error}");
            ProviderLocks::default()
        });

        for (addr, mut added) in current.providers {
            let Some(lock) = new.providers.get_mut(&addr) else { continue };
            if let Some(old) = self.resolved.locks().on_disk.providers.get(&addr) {
                Arc::make_mut(&mut added).hashes.retain(|hash| !old.hashes.contains(hash));
            }
            if !added.hashes.is_empty() {
                merge_if_same_version(lock, &added);
            }
        }
    }
}

/// Whether `file` has the text of another root module's file, which this very run may have written.
/// A write does not change that file.
pub(crate) fn is_shared(file: &LockFilePath) -> bool {
    file.source_dir().is_some() || file.own.unchecked().is_symlink()
}

pub(crate) fn changed_error(file: &Path) -> Diagnostic {
    let path = file.user_display();
    let error =
        ErrorKind::Local.error(format!("another process has changed `{path}` during this run"));
    error.hint("that change is kept; run the command again")
}
