//! Finds the files of root modules that git ignores.

use std::collections::BTreeMap;
use std::path::PathBuf;

use provender_configuration::{RootModule, stack_lock_dir};
use provender_foundation::diagnostic::{Diagnostic, Hint, hint, shell, warning};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::task::boxed;
use provender_packages::report::format_names;
use provender_protocols::git::{GitClient, IgnoredFile};
use provender_settings::find_repository_root;

use crate::roots::{ConfiguredRoot, RunSummary};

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
#[boxed(?Send)]
pub async fn find_all_ignored_files(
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

/// Warns about the `roots` that have failed a check for outdated lock files, but are in a directory
/// that git ignores. The error advises a commit, which would leave those files out.
pub(crate) async fn warn_about_ignored_roots(roots: &[ConfiguredRoot<'_>], results: &RunSummary) {
    let mut outdated = Vec::new();
    for (root, summary) in roots.iter().zip(results.summaries()) {
        // The units of a stack are meant to be ignored, and keep their lock files elsewhere.
        if let Some(name) = &root.name
            && summary.errors().any(Diagnostic::is_outdated_lock)
            && stack_lock_dir(&root.module.dir).is_none()
        {
            outdated.push((name, root, root.module.lock_files.providers.own.clone()));
        }
    }
    let Some((_, first, _)) = outdated.first() else { return };

    let files: Vec<_> =
        outdated.iter().map(|(_, root, file)| (&root.module, file.clone())).collect();
    let ignored = find_all_ignored_files(&first.module_resolver.downloader.git, &files).await;
    outdated.retain(|(_, _, file)| {
        let path = absolute_path(file);
        ignored.iter().any(|file| file.is_in_ignored_dir && Some(&file.path) == path.as_ref())
    });
    if outdated.is_empty() {
        return;
    }

    let names: Vec<_> = outdated.iter().map(|(name, ..)| name.as_str()).collect();
    let hints: Vec<_> = names.iter().copied().filter_map(exclusion_hint).collect();
    let names = format_names(names);
    warning!("lock files cannot be committed in {names}, which git ignores")
        .with_hints(hints)
        .warn();
}

/// The hint that keeps the search from finding the root module `name`. `None` for the top directory,
/// and for a name that `--exclude` would read as a pattern.
pub fn exclusion_hint(name: &str) -> Option<Hint> {
    if name == "." || name.starts_with("..") || name.contains(['*', '?', '[', '{', ',', '\\']) {
        return None;
    }

    // Without a slash, the name would match at any depth.
    let pattern = if name.contains('/') { name.to_owned() } else { format!("{name}/**") };
    let hint = hint!("to skip a directory that is not one of your root modules, pass ")
        .item(shell::option("--exclude", pattern).to_string());
    Some(hint.or("add it to `exclude` in `provender.hcl`"))
}

/// The path that an [`IgnoredFile`] has for `file`.
pub(super) fn absolute_path(file: &ConfinedPath) -> Option<PathBuf> {
    let relative = file.unchecked().strip_prefix(file.root()).ok()?;
    Some(fs::canonicalize(file.root()).ok()?.join(relative))
}
