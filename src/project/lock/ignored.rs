//! Warns about lock files that git ignores. `git add` skips them, so every check of a fresh clone
//! would fail and ask for `lock` again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_foundation::diagnostic::UserDisplay;
use provender_foundation::fs;
use provender_foundation::settings::find_repository_root;
use provender_packages::report::pluralize;
use provender_protocols::git::IgnoredFile;

use crate::resolve::ResolvedRoot;
use crate::roots::RootContext;

/// The lock files that a root module needs, whether they exist or not.
pub(super) struct NeededLockFiles<'r> {
    root: &'r RootContext<'r>,
    names: Vec<&'static str>,
}

impl<'r> NeededLockFiles<'r> {
    pub(super) fn new(root: &'r RootContext<'r>, resolved: &ResolvedRoot) -> Self {
        let mut names = Vec::new();
        if !resolved.constraints().is_empty() {
            names.push(LOCK_FILE_NAME);
        }
        if resolved.calls().values().any(|called| called.call.needs_lock_entry()) {
            names.push(MODULE_LOCK_NAME);
        }

        Self { root, names }
    }
}

/// Warns once if git ignores any of `needed`. Runs git once for each repository.
pub(super) async fn warn_about_ignored_lock_files(needed: &[NeededLockFiles<'_>]) {
    let Some(first) = needed.first() else { return };
    let git = &first.root.module_resolver.getter.git;

    let mut ignored = Vec::new();
    for (work_tree, files) in files_by_work_tree(needed) {
        match git.ignored_files(&work_tree, &files).await {
            Ok(files) => ignored.extend(files),
            Err(error) => tracing::debug!("found no lock file that git ignores: {error}"),
        }
    }

    if let Some(warning) = describe(&ignored) {
        tracing::warn!("{warning}");
    }
}

/// The paths of the files, relative to their work trees.
fn files_by_work_tree(needed: &[NeededLockFiles<'_>]) -> BTreeMap<PathBuf, Vec<PathBuf>> {
    let mut files: BTreeMap<PathBuf, Vec<PathBuf>> = BTreeMap::new();
    for NeededLockFiles { root, names } in needed {
        if !names.is_empty()
            && let Ok(dir) = fs::canonicalize(&root.module.dir)
            && let Some(work_tree) = find_repository_root(&dir, None)
            && work_tree.starts_with(root.module.repository.dir())
            && let Ok(relative) = dir.strip_prefix(&work_tree)
        {
            files
                .entry(work_tree)
                .or_default()
                .extend(names.iter().map(|name| relative.join(name)));
        }
    }

    files
}

/// The warning. It advises an exception, because the pattern may also cover `.terraform`.
fn describe(ignored: &[IgnoredFile]) -> Option<String> {
    let (first, others) = ignored.split_first()?;
    let first = first.path.user_display();
    let files = match others.len() {
        0 => format!("`{first}`"),
        count => format!("`{first}` and {}", pluralize(count, "more lock file")),
    };

    let names = ignored.iter().filter_map(|file| file.path.file_name().map(Path::new));
    let lines = join_distinct(names.map(|name| format!("`!{}`", name.display())));
    let rules =
        join_distinct(ignored.iter().map(|file| format!("`{}`", file.gitignore.user_display())));

    Some(format!(
        "git ignores {files}, so checks fail on a fresh clone; add {lines} to the end of {rules}"
    ))
}

fn join_distinct(texts: impl Iterator<Item = String>) -> String {
    let distinct: BTreeSet<_> = texts.collect();
    Vec::from_iter(distinct).join(" and ")
}
