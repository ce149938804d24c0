//! The last step of an installation: moves a module package into place atomically.

use std::path::PathBuf;

use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, CopyOptions, Durability, FileContents, TempDir};
use provender_foundation::task::run_blocking;

use crate::module::download::ModuleDownload;
use crate::module::error::ModuleInstallError;

/// Moves the package to `target`.
pub(crate) async fn persist_package(
    fetched: ModuleDownload,
    staged: TempDir,
    target: &ConfinedPath,
) -> Result<(), ModuleInstallError> {
    let target = target.to_owned();
    let content = staged.path().join("package");

    run_blocking(move || {
        // Dropped at the end, which removes the staged files.
        let _staged = staged;
        match fetched {
            ModuleDownload::Files(_) | ModuleDownload::Checkout(_) => {
                fs::move_into_place(&content, &target, Durability::Unsynced)
            }
            ModuleDownload::Symlink(dir) => fs::link_dir(&dir, &target),
        }
    })
    .await?;
    Ok(())
}

/// Copies an installed package. Plans write to modules, so the files are never hard links. Only a
/// copy in another modules directory has the hidden files, because it is the first use there. If
/// the package is a symlink to a local directory, only the symlink is copied.
pub(crate) async fn copy_package(
    from: PathBuf,
    target: ConfinedPath,
    contents: FileContents,
) -> Result<(), ModuleInstallError> {
    let copied = run_blocking(move || {
        if let Ok(linked) = from.read_link() {
            return fs::link_dir(&linked, &target);
        }

        let staged = TempDir::create_beside(&target)?;
        let content = staged.path().join("package");
        fs::create_dir_all(&content)?;

        let is_second_use = from.parent() == target.unchecked().parent();
        let options = if is_second_use { CopyOptions::VISIBLE } else { CopyOptions::WHOLE };
        let copy_method = fs::copy_tree_again(&from, &content, options, &contents)?;
        tracing::debug!("installed `{}` by {copy_method}", target.display());

        // Not synced here: the module manifest is written to the same directory later, which syncs
        // both.
        fs::move_into_place(&content, &target, Durability::Unsynced)
    });
    Ok(copied.await?)
}
