//! Directories of shims, and the search for the real tools.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::address::Tool;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{self, RootedPath};
use crate::settings::{Environment, environment};

/// Marks a directory that holds nothing but shims.
const MARKER: &str = ".provender-stand-ins";

/// Makes `program` the shim for each of `tools` in `dir`, and returns the files. Fails if `dir`
/// holds anything else, which could be a real tool.
pub(in crate::cli) fn write_stand_ins(
    program: &Path,
    dir: &Path,
    tools: &[Tool],
) -> Result<Vec<PathBuf>, Diagnostic> {
    // In this order, since another run may be filling the directory.
    if !fs::is_empty_or_missing(dir)? && !has_stand_ins(dir) {
        let message = format!("`{}` is not empty", dir.display());
        return Err(ExitCode::Local.error(message).hint("choose a new directory for the shims"));
    }
    fs::create_dir_all(&RootedPath::new(dir).join(MARKER))?;
    let write = |tool: &Tool| {
        let file = dir.join(file_name(*tool));
        fs::link_program(program, &file)?;
        Ok(file)
    };
    tools.iter().map(write).collect()
}

pub(super) fn has_stand_ins(dir: &Path) -> bool {
    dir.join(MARKER).exists()
}

fn file_name(tool: Tool) -> String {
    format!("{tool}{}", std::env::consts::EXE_SUFFIX)
}

/// The directories of `PATH`, without those of shims.
pub(in crate::cli) struct ToolSearchPath(Vec<PathBuf>);

impl ToolSearchPath {
    pub(in crate::cli) fn new(environment: &Environment) -> Self {
        let dirs = environment.get(environment::PATH).into_iter().flat_map(std::env::split_paths);
        Self(dirs.filter(|dir| !has_stand_ins(dir)).collect())
    }

    /// The real `tool`. Skips links to this program that the user has made.
    pub(in crate::cli) fn find(&self, tool: Tool) -> Option<PathBuf> {
        let own = std::env::current_exe().and_then(|it| fs::canonicalize(&it)).ok();
        let is_tool = |file: &PathBuf| {
            file.is_file()
                && fs::is_executable(file).unwrap_or(false)
                && fs::canonicalize(file).ok() != own
        };
        self.0.iter().map(|dir| Path::new(".").join(dir).join(file_name(tool))).find(is_tool)
    }

    /// The value for `PATH`, starting with `first`.
    pub(in crate::cli) fn join(&self, first: Option<&Path>) -> Result<OsString, Diagnostic> {
        let dirs = first.into_iter().chain(self.0.iter().map(PathBuf::as_path));
        std::env::join_paths(dirs).map_err(|error| {
            ExitCode::Local.error("cannot add the shims to `PATH`").caused_by(&error)
        })
    }
}
