//! The last step of an installation: moves a module package into place atomically.

use std::path::PathBuf;

use crate::disk::{self, CopyOptions, Placement, RootedPath, TempDir};
use crate::document::LockedModule;
use crate::ops::ModuleInstallError;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::modules::mismatch::{Received, check_package};
use crate::source::GotModule;

/// Moves the package to `target`, if it is the `locked` one.
pub(in crate::ops) async fn put(
    got: GotModule,
    staged: TempDir,
    target: &RootedPath,
    locked: Option<&LockedModule>,
) -> Result<(), ModuleInstallError> {
    let (target, identity) = (target.to_owned(), got.identity());
    let content = staged.path().join("package");
    let files = match &got {
        GotModule::Files(_) => content.unchecked().to_owned(),
        GotModule::Link(dir) => dir.clone(),
    };
    let received = Received::new(identity, files);
    check_package(&received, locked).await?;
    on_blocking_pool(move || {
        // Dropped at the end, which removes the staged files.
        let _staged = staged;
        match got {
            GotModule::Files(_) => disk::move_dir(&content, &target),
            GotModule::Link(dir) => disk::link_dir(&dir, &target),
        }
    })
    .await?;
    Ok(())
}

/// Copies an installed package. Copies in the same modules directory can share their files; a copy
/// in another one is independent,
/// and has the hidden files, because it is the first use there. If the package is a link to a local directory, which may be a
/// whole disk, only the link is copied.
pub(in crate::ops) async fn copy(
    from: PathBuf,
    target: RootedPath,
) -> Result<(), ModuleInstallError> {
    let copied = on_blocking_pool(move || {
        if let Ok(linked) = from.read_link() {
            return disk::link_dir(&linked, &target);
        }
        let staged = TempDir::create_beside(&target)?;
        let content = staged.path().join("package");
        disk::create_dir_all(&content)?;
        let way = if from.parent() == target.unchecked().parent() {
            disk::copy_tree(&from, &content, CopyOptions::VISIBLE_SHARED)?
        } else {
            disk::copy_tree_hashed(&from, &content)?;
            Placement::Copy
        };
        tracing::debug!("placed `{}` by {way}", target.display());
        // Not synced here: the module manifest is written to the same directory later, which syncs
        // both.
        disk::move_dir(&content, &target)
    });
    Ok(copied.await?)
}
