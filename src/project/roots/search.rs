//! Finds the root modules that a command with `--recursive` works on.

use std::path::Path;

use provender_configuration::{
    DiscoveredRootModules, RootModuleSearch, RootModuleSearchError, ToolChoice, UnitEnvironment,
    data_dir, find_root_modules,
};
use provender_foundation::address::DirPattern;
use provender_foundation::task::run_blocking;
use provender_settings::{Environment, ProjectFiles};

/// Finds the root modules in `search_dir` and below, except in excluded directories, for `tool` or
/// for the tool that is detected.
pub(crate) async fn discover_root_modules(
    search_dir: &Path,
    tool: ToolChoice,
    environment: &Environment,
    excluded: &[DirPattern],
    unit_environment: &UnitEnvironment,
    project_files: &ProjectFiles,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let search = RootModuleSearch {
        top: search_dir.to_owned(),
        tool,
        data_dir: data_dir(environment),
        excluded: excluded.to_vec(),
        environment: environment.clone(),
        unit_environment: unit_environment.clone(),
        project_files: project_files.clone(),
    };
    run_blocking(move || find_root_modules(&search)).await
}
