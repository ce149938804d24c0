//! Finds the root modules that are in the repository of a run, but not in the run.

use std::collections::BTreeSet;

use provender_configuration::{RootModuleSearch, RootSearchError, data_dir, find_root_modules};
use provender_foundation::fs;
use provender_packages::context::RunContext;

use crate::candidates::OtherRoots;
use crate::roots::root_context::RootContext;

/// The root modules in the repository of `roots`, besides these. Blocks.
pub(crate) fn find_other_roots(context: &RunContext<'_>, roots: &[RootContext<'_>]) -> OtherRoots {
    let settings = &context.settings;

    // `--root` may lead into another repository than that of `--chdir`.
    let start = match settings.roots.first() {
        Some(root) if !settings.is_recursive => root,
        Some(_) | None => &context.dir,
    };
    let Ok(dir) = fs::canonicalize(start) else { return OtherRoots::default() };

    let mut repositories = roots.iter().map(|root| root.module.repository.dir());
    let top = repositories.find(|top| dir.starts_with(top)).unwrap_or(&dir);

    let search = RootModuleSearch {
        top: top.to_owned(),
        tool: settings.default_tool,
        data_dir: data_dir(context.environment),
        excluded: Vec::new(),
        environment: context.environment.clone(),
        unit_environment: settings.unit_environment.clone(),
        project_files: settings.project_files.clone(),
    };
    let found = match find_root_modules(&search) {
        Ok(found) => found,
        Err(
            RootSearchError::NotFound { rest, .. } | RootSearchError::NotGenerated { rest, .. },
        ) => *rest,
        Err(error) => {
            tracing::warn!(
                "cannot find out whether other root modules use the same files: {error}"
            );
            return OtherRoots::default();
        }
    };

    let in_run: BTreeSet<_> =
        roots.iter().filter_map(|root| fs::canonicalize(&root.module.dir).ok()).collect();
    let others = found.roots.into_iter().filter(|root| !in_run.contains(&root.dir));
    let others = others.map(|root| (root.name, context.root_module(root.dir, root.tool)));

    let condition = if settings.excluded.is_empty() { "" } else { " without excluding it" };
    let hint =
        format!("run `provender upgrade --recursive` at the top of the repository{condition}");
    OtherRoots { roots: others.collect(), hint, called_dirs: found.called_dirs }
}
