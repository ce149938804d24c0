//! Finds the files of root modules that git ignores.

use std::collections::BTreeMap;
use std::path::PathBuf;

use provender_configuration::RootModule;
use provender_foundation::fs::{self, ConfinedPath};
use provender_protocols::git::{GitClient, IgnoredFile};
use provender_settings::find_repository_root;

/// Like [`find_all_ignored_files`], without the files whose whole directory is ignored.
pub(crate) async fn find_ignored_files(
    git: &GitClient,
    files: &[(&RootModule, ConfinedPath)],
) -> Vec<IgnoredFile> {
    let mut ignored = find_all_ignored_files(git, files).await;
    ignored.retain(|file| !file.is_in_ignored_dir);
    ignored
}

/// The `files` that `git add` would skip. Each comes with its root module, and need not exist. Runs
/// git once for each repository, and finds nothing if that fails.
pub(crate) async fn find_all_ignored_files(
    git: &GitClient,
    files: &[(&RootModule, ConfinedPath)],
) -> Vec<IgnoredFile> {
    let mut by_work_tree: BTreeMap<PathBuf, Vec<PathBuf>> = BTreeMap::new();
    for (root, file) in files {
        if let Some(work_tree) = find_repository_root(file.root(), None)
            && work_tree.starts_with(root.repository.dir())
            && let Some(path) = absolute_path(file)
            && let Ok(relative) = path.strip_prefix(&work_tree)
        {
            by_work_tree.entry(work_tree).or_default().push(relative.to_owned());
        }
    }

    let mut ignored = Vec::new();
    for (work_tree, files) in by_work_tree {
        match git.ignored_files(&work_tree, &files).await {
            Ok(files) => ignored.extend(files),
            Err(error) => tracing::debug!("found no file that git ignores: {error}"),
        }
    }

    ignored
}

/// The path that an [`IgnoredFile`] has for `file`.
pub(super) fn absolute_path(file: &ConfinedPath) -> Option<PathBuf> {
    let relative = file.unchecked().strip_prefix(file.root()).ok()?;
    Some(fs::canonicalize(file.root()).ok()?.join(relative))
}
