//! Finds the clones from which the tools may have copied a locked module.
//!
//! The tools clone a package once, and copy it without `.git` for further calls (facts/modules
//! 3.3). Only the clone says which commit these copies have.

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::CallKey;
use provender_foundation::archive::FileList;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_protocols::git::checked_out_commit;

use crate::module::install::manifest_format::ModulesManifest;
use crate::module::install::modules_dir::ModulesDir;

/// A clone of a package for which other calls have locked another commit.
pub(super) struct ConflictingClone {
    pub(super) commit: CommitId,
    pub(super) files: FileList,
    /// The calls that lock another commit, and whose files may be copies of this clone.
    pub(super) calls: Vec<CallKey>,
}

/// Finds the installed git clones whose commit differs from the one that other calls of the same
/// package have locked. Blocks the thread.
pub(super) fn read_other_clones(
    modules_dir: &ModulesDir,
    manifest: &ModulesManifest,
    lock: &ModuleLock,
) -> Vec<ConflictingClone> {
    let read = |key: &CallKey| {
        let package = modules_dir.package_dir(key);
        let commit = checked_out_commit(package.unchecked())?;

        // Different sources can lead to one package, which the module lock then shows.
        let uses = manifest.uses_of_package(key);
        let hash = lock.calls.get(key).map(|own| &own.hash);
        let may_be_copy = |(other, locked): &(&CallKey, &LockedModule)| {
            *other != key
                && (uses.contains(other) || hash == Some(&locked.hash))
                && locked.identity.commit().is_some_and(|locked| *locked != commit)
        };
        let calls: Vec<_> =
            lock.calls.iter().filter(may_be_copy).map(|(other, _)| other.clone()).collect();
        if calls.is_empty() || !package.exists_without_links() {
            return None;
        }

        let files = FileList::read(package.unchecked(), &PackageIdentity::Commit(commit.clone()));
        let files = files.inspect_err(|error| tracing::info!("{error}")).ok()?;
        Some(ConflictingClone { commit, files, calls })
    };

    manifest.records.keys().filter(|key| !key.is_empty()).filter_map(read).collect()
}
