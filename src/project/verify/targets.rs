//! Finds the root modules and lock files that are verified.
//!
//! `lock_files` are the files of `--lock`. If there are any, they replace the run's root modules.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockFilePath, MODULE_LOCK_NAME};
use provender_configuration::{RootModule, ToolChoice};
use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::real_path;
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::context::RunContext;

use crate::roots::{
    SearchMode, discover_root_modules, has_entry, locate_lock_files, requires_providers,
    select_root_modules,
};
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
            root.restrict_for_review();
        }

        let mut locks = if lock_files.is_empty() {
            expected_lock_files(&roots)
        } else {
            named_lock_files(context, lock_files)
        };
        locks.retain(|lock| !(lock.path.ends_with(MODULE_LOCK_NAME) && lock.path.exists()));
        roots.retain(|(_, root)| has_entry(&root.lock_files.modules.current));

        Ok(Self { locks, roots })
    }
}

/// The root modules of the run.
pub(super) async fn named_roots(context: &RunContext<'_>) -> Result<Vec<VerifyRoot>, Diagnostic> {
    let roots = select_root_modules(context, SearchMode::Strict).await?.into_iter().map(|root| {
        let name = context.settings.has_many_roots().then_some(root.name);
        (name, context.root_module(root.dir, root.tool))
    });
    Ok(with_lock_files(context, roots.collect()).await)
}

async fn with_lock_files(context: &RunContext<'_>, mut roots: Vec<VerifyRoot>) -> Vec<VerifyRoot> {
    locate_lock_files(context, roots.iter_mut().map(|(_, root)| root)).await;
    roots
}

fn expected_lock_files(roots: &[VerifyRoot]) -> Vec<LockFileLocation> {
    let mut locks = Vec::new();
    for (name, root) in roots {
        let file = &root.lock_files.providers;
        let location = LockFileLocation::for_root(name.clone(), root);

        // Without `exec`, Terragrunt uses the file in the unit's directory (promise 3).
        let read = |path: &Path| root.repository.read_capped(path, MAX_HCL_BYTES).ok();
        let copy = file.copy.iter().filter(|copy| has_entry(copy));
        let differing =
            copy.filter(|copy| read(copy).is_none() || read(copy) != read(&file.current));
        locks.extend(
            differing.map(|copy| LockFileLocation { path: copy.clone(), ..location.clone() }),
        );

        if has_entry(&file.current) || requires_providers(root).unwrap_or(true) {
            locks.push(location);
        }
    }

    locks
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
/// excludes them, they are behind a symlink, or they are the generated source of a unit. A pull
/// request could hide a lock file like this (promise 3).
async fn find_hidden_roots(
    context: &RunContext<'_>,
    discovered: &[VerifyRoot],
) -> Result<Vec<VerifyRoot>, Diagnostic> {
    let settings = &context.settings;
    let trusts_patterns = settings.has_exclude_option || !settings.project_files.is_in_checkout();
    let excluded: &[DirPattern] = if trusts_patterns { &settings.excluded } else { &[] };

    let mut all = discover_root_modules(
        &context.dir,
        settings.default_tool,
        context.environment,
        excluded,
        &settings.unit_environment,
        &settings.project_files,
    )
    .await?;

    // A template has no lock files to hide.
    all.ungenerated.retain(|stack| stack.has_lock_files);
    let all = all.require_complete()?;

    let is_inside = |dir: &Path| real_path(dir).is_ok_and(|dir| settings.checkout.contains(&dir));
    let indirect = all.indirect.into_iter().filter(|root| is_inside(&root.dir));
    let hidden = (all.roots.into_iter().chain(indirect))
        .filter(|root| discovered.iter().all(|(name, _)| name.as_ref() != Some(&root.name)));

    let named = hidden.map(|root| {
        let tool = root.tool.for_root_module(&root.dir);
        (Some(root.name), context.root_module(root.dir, tool))
    });
    let mut hidden = with_lock_files(context, named.collect()).await;

    // The files of a unit's source are verified with the source.
    let has_own = |file: &LockFilePath| {
        let own = file.source_dir().is_none().then_some(&file.current);
        own.into_iter().chain(&file.copy).any(|path| has_entry(path))
    };
    hidden.retain(|(_, root)| root.lock_files.both().into_iter().any(has_own));
    Ok(hidden)
}
