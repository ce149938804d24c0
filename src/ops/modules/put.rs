//! The last step of an installation: moves a module package into place atomically.

use std::path::PathBuf;

use crate::disk::{self, CopyMethod, CopyOptions, RootedPath, TempDir};
use crate::document::LockedModule;
use crate::ops::ModuleInstallError;
use crate::ops::blocking::run_blocking;
use crate::ops::modules::mismatch::{DownloadedModule, check_package};
use crate::source::FetchedModule;

/// Moves the package to `target`, if it is the `locked` one.
pub(in crate::ops) async fn persist_package(
    fetched: FetchedModule,
    staged: TempDir,
    target: &RootedPath,
    locked: Option<&LockedModule>,
) -> Result<(), ModuleInstallError> {
    let (target, identity) = (target.to_owned(), fetched.identity());
    let content = staged.path().join("package");
    let files = match &fetched {
        FetchedModule::Files(_) => content.unchecked().to_owned(),
        FetchedModule::Symlink(dir) => dir.clone(),
    };
    let downloaded = DownloadedModule::new(identity, files);
    check_package(&downloaded, locked).await?;
    run_blocking(move || {
        // Dropped at the end, which removes the staged files.
        let _staged = staged;
        match fetched {
            FetchedModule::Files(_) => disk::move_dir(&content, &target),
            FetchedModule::Symlink(dir) => disk::link_dir(&dir, &target),
        }
    })
    .await?;
    Ok(())
}

/// Copies an installed package. Copies in the same modules directory can share their files; a copy
/// in another one is independent,
/// and has the hidden files, because it is the first use there. If the package is a link to a local directory, which may be a
/// whole disk, only the link is copied.
pub(in crate::ops) async fn copy_package(
    from: PathBuf,
    target: RootedPath,
) -> Result<(), ModuleInstallError> {
    let copied = run_blocking(move || {
        if let Ok(linked) = from.read_link() {
            return disk::link_dir(&linked, &target);
        }
        let staged = TempDir::create_beside(&target)?;
        let content = staged.path().join("package");
        disk::create_dir_all(&content)?;
        let copy_method = if from.parent() == target.unchecked().parent() {
            disk::copy_tree(&from, &content, CopyOptions::VISIBLE_SHARED)?
        } else {
            disk::copy_tree_hashed(&from, &content)?;
            CopyMethod::Copy
        };
        tracing::debug!("placed `{}` by {copy_method}", target.display());
        // Not synced here: the module manifest is written to the same directory later, which syncs
        // both.
        disk::move_dir(&content, &target)
    });
    Ok(copied.await?)
}
