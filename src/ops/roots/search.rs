//! Finds the root modules that a command with `--recursive` works on.

use std::path::Path;

use crate::address::DirPattern;
use crate::config::{
    Environment, FoundRootModules, RootModuleSearch, RootModulesError, ToolChoice, data_dir,
    find_root_modules,
};
use crate::ops::blocking::on_blocking_pool;

/// Finds the root modules in `top` and below, except in excluded directories, for `tool` or for the
/// tool that is detected.
pub async fn root_modules_below(
    top: &Path,
    tool: ToolChoice,
    environment: &Environment,
    excluded: &[DirPattern],
) -> Result<FoundRootModules, RootModulesError> {
    let search = RootModuleSearch {
        top: top.to_owned(),
        tool,
        data_dir: data_dir(environment),
        excluded: excluded.to_vec(),
    };
    on_blocking_pool(move || find_root_modules(&search)).await
}
