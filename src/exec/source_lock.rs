//! The dependency lock file that comes with the remote source of a unit that has none.
//!
//! After `init` and `providers lock`, Terragrunt copies that file into the unit, even if the call
//! has failed. There its versions count as reviewed. So the shim hides the file until the next call
//! if it refuses the source, or if the file does not pass the release policy.
//!
//! In every other case the file stays with all of its hashes, so that a later `init` without the
//! shim still refuses what the shim has refused (promise 3).

use std::path::PathBuf;

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{RootModule, has_unit_file};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::DiskError;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::gate::{Purpose, admit_provider};
use provender_packages::report::WriteMode;
use provender_project::{
    ConfigRequirements, has_entry, read_locks_leniently, source_version_error, update_lock_file,
};

use crate::tool_call::ToolCall;
use crate::unit::LoadedUnit;
use crate::working_dir::WorkingDir;

/// The name of the file while it is hidden from Terragrunt.
const HIDDEN_NAME: &str = ".terraform.lock.hcl.unchecked";

/// The lock file in a working copy, which does not come from the unit.
pub(super) struct WorkingCopyLockFile {
    path: PathBuf,
}

impl WorkingCopyLockFile {
    /// Finds the file that Terragrunt would copy into `unit` after `call`, and restores it if it is
    /// hidden. Blocks the thread.
    pub(super) fn restore(
        call: &ToolCall,
        dir: &WorkingDir,
        unit: &LoadedUnit,
    ) -> Result<Option<Self>, DiskError> {
        // Only a working copy in Terragrunt's download can have the lock file of a source.
        if dir.downloaded.is_none() || !has_unit_file(&dir.path) {
            return Ok(None);
        }

        let is_copied = call.writes_lock_file();

        // A new lock file replaces the hidden one. Otherwise the hidden file is restored only for
        // `init` and `providers lock`, which check it again before Terragrunt copies it.
        let path = dir.path.join(LOCK_FILE_NAME);
        let hidden = dir.path.join(HIDDEN_NAME);
        if hidden.is_file() && has_entry(&path) {
            std::fs::remove_file(&hidden).map_err(DiskError::wrap("remove", &hidden))?;
        } else if hidden.is_file() && is_copied {
            std::fs::rename(&hidden, &path).map_err(DiskError::wrap("restore", &path))?;
        }

        let is_from_source = has_entry(&path)
            && !unit.root.lock_files.providers.exists()
            && !unit.has_local_source();
        Ok((is_copied && is_from_source).then_some(Self { path }))
    }

    /// Keeps Terragrunt from copying the file. It is deleted if it cannot be renamed, as when the
    /// download has a directory of that name. Blocks the thread.
    pub(super) fn hide(&self) -> Result<(), DiskError> {
        tracing::warn!(
            "the lock file of the unit's source is set aside; until `init` succeeds through `exec`, a plain `init` here ignores its versions and hashes"
        );

        std::fs::rename(&self.path, self.path.with_file_name(HIDDEN_NAME))
            .or_else(|_| std::fs::remove_file(&self.path))
            .map_err(DiskError::wrap("remove", &self.path))
    }
}

/// Applies the release policy to the lock file of the working copy `root`. Drops the entries that
/// the policy rules out, and that nothing requires.
///
/// Fails if a version that may be required is ruled out or cannot be checked.
pub(super) async fn apply_release_policy<'r>(
    context: &RunContext<'_>,
    root: &RootModule,
    required: impl FnOnce() -> Result<&'r ConfigRequirements, &'r Diagnostic>,
) -> Result<(), Diagnostic> {
    if !context.policy().rules.can_block() {
        return Ok(());
    }

    let source = &*context.clients(FetchRules::INSTALL)?.source;
    let mut locks = read_locks_leniently(root)?;

    // An invalid configuration is an error only if the policy rules out one of the versions.
    let required = required();
    let unknown = ConfigRequirements::default();
    let usable = required.unwrap_or(&unknown).usable_locks(&locks, root);

    for (addr, lock) in &usable.providers {
        let cause = match admit_provider(source, addr, &lock.version, Purpose::Add).await {
            Ok(Ok(_)) => continue,
            Ok(Err(blocked)) => blocked.into(),
            Err(error) => error,
        };
        if required.map_err(Clone::clone)?.may_require(addr) {
            return Err(source_version_error(addr, &lock.version, cause));
        }

        // If a remote state needs the provider, the tool selects a version, which `audit` checks.
        locks.providers.remove(addr);
    }

    // After a failed move, the entries are still the other tool's, and so is the header.
    let text = locks.render(locks.header.unwrap_or(root.tool));
    update_lock_file(&root.lock_files.providers.own, &text, WriteMode::Write)?;
    Ok(())
}
