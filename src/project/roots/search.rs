//! Finds the root modules that a command with `--recursive` works on.

use std::path::Path;

use provender_configuration::{
    DiscoveredRootModules, RootModuleSearch, RootModuleSearchError, data_dir, find_root_modules,
};
use provender_foundation::address::DirPattern;
use provender_foundation::task::run_blocking;
use provender_packages::context::RunContext;

/// Finds the root modules in `search_dir` and below, except in `excluded` directories.
pub(crate) async fn discover_root_modules(
    context: &RunContext<'_>,
    search_dir: &Path,
    excluded: &[DirPattern],
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let search = new_search(context, search_dir, excluded);
    run_blocking(move || find_root_modules(&search)).await
}

pub(super) fn new_search(
    context: &RunContext<'_>,
    search_dir: &Path,
    excluded: &[DirPattern],
) -> RootModuleSearch {
    RootModuleSearch {
        top: search_dir.to_owned(),
        tool: context.settings.default_tool.clone(),
        data_dir: data_dir(context.environment),
        excluded: excluded.to_vec(),
        environment: context.environment.clone(),
        unit_environment: context.settings.unit_environment.clone(),
        project_files: context.settings.project_files.clone(),
    }
}
