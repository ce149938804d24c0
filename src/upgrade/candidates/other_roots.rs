//! Finds the root modules that are in the repository of a run, but not in the run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::{RootModule, RootModuleSearchError, find_root_modules};
use provender_foundation::fs;
use provender_packages::context::RunContext;
use provender_project::{ConfiguredRoot, new_search};

use crate::candidates::{UnselectedRoot, UnselectedRoots, UpgradeBlocker};

/// The root modules in the repository of `roots`, besides these. Blocks the thread.
pub(crate) fn find_other_roots(
    context: &RunContext<'_>,
    roots: &[ConfiguredRoot<'_>],
) -> UnselectedRoots {
    let settings = &context.settings;

    // `--root` may lead into another repository than that of `--chdir`.
    let start = match settings.roots.first() {
        Some(root) if !settings.is_recursive => root,
        Some(_) | None => &context.dir,
    };
    let Ok(dir) = fs::canonicalize(start) else { return UnselectedRoots::default() };

    let mut repositories = roots.iter().map(|root| root.module.repository.dir());
    let top = repositories.find(|top| dir.starts_with(top)).unwrap_or(&dir);

    let found = match find_root_modules(&new_search(context, top, &[])) {
        Ok(found) => found,
        Err(
            RootModuleSearchError::NotFound { rest, .. }
            | RootModuleSearchError::NotGenerated { rest, .. },
        ) => *rest,
        Err(error) => {
            tracing::warn!(
                "cannot find out whether other root modules use the same files: {error}"
            );
            return UnselectedRoots::default();
        }
    };

    let in_run: BTreeSet<_> =
        roots.iter().filter_map(|root| fs::canonicalize(&root.module.dir).ok()).collect();
    let others = found.roots.into_iter().filter(|root| !in_run.contains(&root.dir));
    let others = others.map(|root| {
        let module = context.root_module(root.dir, root.tool);
        let hint = inclusion_hint(context, &module, top);
        UnselectedRoot { name: root.name, module, hint }
    });

    let mut templates = BTreeMap::new();
    for stack in found.ungenerated.into_iter().filter(|stack| stack.has_lock_files) {
        let reason = format!("the stack in `{}` has the same template", stack.name);
        let remedy = Some("run `terragrunt stack generate` there, then upgrade both together");
        let blocker = UpgradeBlocker::InFile { cause: reason.clone(), reason, remedy };
        templates.extend(stack.templates.into_iter().map(|dir| (dir, blocker.clone())));
    }

    UnselectedRoots { templates, roots: others.collect(), called_dirs: found.called_dirs }
}

/// How to include `root` in an upgrade. `None` if a project file excludes it and it has no lock
/// files that an edit could make outdated. Those of a unit may be elsewhere.
fn inclusion_hint(context: &RunContext<'_>, root: &RootModule, top: &Path) -> Option<&'static str> {
    let mut dirs = root.dir.ancestors().take_while(|dir| *dir != top);

    if !dirs.any(|dir| is_excluded_by_project(context, dir)) {
        Some(if context.settings.exclude_option.is_empty() {
            "repeat the command with `--recursive` at the top of the repository"
        } else {
            "repeat the command at the top of the repository, without `--exclude`"
        })
    } else if root.is_unit() {
        Some("remove it from `exclude` in the project file")
    } else if root.lock_files.any_exists() {
        Some("remove it from `exclude` in the project file, or delete its lock files")
    } else {
        None
    }
}

fn is_excluded_by_project(context: &RunContext<'_>, dir: &Path) -> bool {
    let Some((parent, name)) = dir.parent().zip(dir.file_name()) else { return false };

    context.settings.project_files.for_dir(parent).is_ok_and(|project| {
        project.excluded(parent).iter().any(|pattern| pattern.matches(Path::new(name)))
    })
}
