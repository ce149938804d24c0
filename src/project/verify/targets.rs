//! Finds the root modules and lock files that are verified.
//!
//! `lock_files` are the files of `--lock`. If there are any, they replace the run's root modules.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_configuration::{RootModule, ToolChoice};
use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::real_path;
use provender_packages::context::RunContext;

use crate::roots::{SearchMode, discover_root_modules, requires_providers, select_root_modules};
use crate::verify::lock_file::LockFileLocation;

/// A root module, with its name in reports.
pub(super) type VerifyRoot = (Option<String>, RootModule);

/// What is compared with the published packages.
pub(super) struct PublishedTargets {
    /// The providers' lock files.
    pub(crate) locks: Vec<LockFileLocation>,
    /// The root modules that have a module lock.
    pub(crate) roots: Vec<VerifyRoot>,
}

impl PublishedTargets {
    pub(super) async fn find(
        context: &RunContext<'_>,
        lock_files: &[PathBuf],
    ) -> Result<Self, Diagnostic> {
        let mut roots = if lock_files.is_empty() {
            named_roots(context).await?
        } else {
            roots_of_lock_files(context, lock_files)
        };
        if context.settings.is_recursive {
            roots.extend(find_hidden_roots(context, &roots).await?);
        }

        // A job that checks a pull request does not run its configuration (promise 5).
        for (_, root) in &mut roots {
            root.deny_other_env();
        }

        let mut locks = if lock_files.is_empty() {
            expected_lock_files(&roots)
        } else {
            named_lock_files(context, lock_files)
        };
        locks.retain(|lock| !(lock.path.ends_with(MODULE_LOCK_NAME) && lock.path.exists()));
        roots.retain(|(_, root)| has_entry(&root.dir, MODULE_LOCK_NAME));

        Ok(Self { locks, roots })
    }
}

/// The root modules of the run.
pub(super) async fn named_roots(context: &RunContext<'_>) -> Result<Vec<VerifyRoot>, Diagnostic> {
    let roots = select_root_modules(context, SearchMode::Strict).await?.into_iter().map(|root| {
        let name = context.settings.has_many_roots().then_some(root.name);
        (name, context.root_module(root.dir, root.tool))
    });
    Ok(roots.collect())
}

fn expected_lock_files(roots: &[VerifyRoot]) -> Vec<LockFileLocation> {
    let expected = roots.iter().filter(|(_, root)| {
        has_entry(&root.dir, LOCK_FILE_NAME) || requires_providers(root).unwrap_or(true)
    });
    expected.map(|(name, root)| LockFileLocation::for_root(name.clone(), root)).collect()
}

/// The files of `--lock`.
pub fn named_lock_files(context: &RunContext<'_>, lock_files: &[PathBuf]) -> Vec<LockFileLocation> {
    let repository = || context.root_module(context.dir.clone(), context.tool_choice()).repository;

    let locations = lock_files.iter().map(|file| {
        let path = context.resolve_path(file);

        // Promise 5: the checkout may have put a link to any file there.
        let has_symlink = context.settings.checkout.find_untrusted_symlink(&path).is_some();

        LockFileLocation {
            name: lock_file_label(file, lock_files),
            tool: tool_in(context, path.parent().unwrap_or(&path)).tool,
            path,
            root: None,
            read_root: has_symlink.then(repository),
        }
    });
    locations.collect()
}

fn roots_of_lock_files(context: &RunContext<'_>, lock_files: &[PathBuf]) -> Vec<VerifyRoot> {
    let mut names = BTreeMap::new();
    for file in lock_files {
        let dir = context.resolve_path(file.parent().unwrap_or(file));
        names.entry(dir).or_insert_with(|| lock_file_label(file, lock_files));
    }

    let roots = names.into_iter().map(|(dir, name)| {
        let tool = tool_in(context, &dir);
        (name, context.root_module(dir, tool))
    });
    roots.collect()
}

/// The name of one of `lock_files` in reports.
fn lock_file_label(file: &Path, lock_files: &[PathBuf]) -> Option<String> {
    (lock_files.len() > 1).then(|| file.to_string_lossy().into_owned())
}

/// The tool for a lock file in `dir`. An invalid project file is reported when that is checked.
fn tool_in(context: &RunContext<'_>, dir: &Path) -> ToolChoice {
    let project = context.settings.project_files.for_dir(dir);
    context.tool_choice().with_project(&project.unwrap_or_default())
}

/// The root modules with a lock file that are missing from `discovered`, because the project file
/// excludes them, they are behind a symlink, or they are the source of a unit or a component. A
/// pull request could hide a lock file like this (promise 3).
async fn find_hidden_roots(
    context: &RunContext<'_>,
    discovered: &[VerifyRoot],
) -> Result<Vec<VerifyRoot>, Diagnostic> {
    let settings = &context.settings;
    let trusts_patterns = settings.has_exclude_option || !settings.project_files.is_in_checkout();
    let excluded: &[DirPattern] = if trusts_patterns { &settings.excluded } else { &[] };

    let all = discover_root_modules(
        &context.dir,
        settings.default_tool,
        context.environment,
        excluded,
        &settings.unit_environment,
        &settings.project_files,
    )
    .await?
    .require_complete()?;

    let is_inside = |dir: &Path| real_path(dir).is_ok_and(|dir| settings.checkout.contains(&dir));
    let indirect = all.indirect.into_iter().filter(|root| is_inside(&root.dir));
    let hidden = all.roots.into_iter().chain(indirect).filter(|root| {
        [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|lock| has_entry(&root.dir, lock))
            && discovered.iter().all(|(name, _)| name.as_ref() != Some(&root.name))
    });

    let named = hidden.map(|root| {
        let tool = root.tool.for_root_module(&root.dir);
        (Some(root.name), context.root_module(root.dir, tool))
    });
    Ok(named.collect())
}

/// Whether `dir` may have a file of this name. A broken link counts, because it may lead somewhere
/// when the tools run (promise 3).
fn has_entry(dir: &Path, name: &str) -> bool {
    !dir.join(name).symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
}
