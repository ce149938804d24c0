//! Directories of shims, and the search for the real tools.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay as _};
use provender_foundation::fs::{self, RootedPath};
use provender_foundation::settings::{Environment, environment};

/// Marks a directory that holds nothing but shims.
const MARKER: &str = ".provender-shims";

/// Makes `program` the shim for each of `tools` in `dir`, and returns the files. Fails if `dir`
/// holds anything else, which could be a real tool.
pub(super) fn write_shims(
    program: &Path,
    dir: &Path,
    tools: &[Tool],
) -> Result<Vec<PathBuf>, Diagnostic> {
    // Check for the marker last, since another run may be filling the directory.
    if !fs::is_empty_or_missing(dir)? && !has_shims(dir) {
        let message = format!("`{}` is not empty", dir.user_display());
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

pub(super) fn has_shims(dir: &Path) -> bool {
    dir.join(MARKER).exists()
}

/// The tool whose name `program` has.
pub fn tool_named(program: &Path) -> Option<Tool> {
    let name = program.file_name()?.to_str()?.to_ascii_lowercase();
    let name = name.strip_suffix(".exe").unwrap_or(&name);
    Tool::ALL.into_iter().find(|tool| tool.name() == name)
}

fn file_name(tool: Tool) -> String {
    format!("{tool}{}", std::env::consts::EXE_SUFFIX)
}

/// The directories of `PATH`, except shim directories.
pub(super) struct ToolSearchPath(Vec<PathBuf>);

impl ToolSearchPath {
    pub(super) fn new(environment: &Environment) -> Self {
        let dirs = environment.get(environment::PATH).into_iter().flat_map(std::env::split_paths);
        Self(dirs.filter(|dir| !has_shims(dir)).collect())
    }

    /// The real `tool`. Skips links to this program that the user has made.
    pub(super) fn find(&self, tool: Tool) -> Option<PathBuf> {
        let own = std::env::current_exe().and_then(|path| fs::canonicalize(&path)).ok();
        let is_tool = |file: &PathBuf| {
            file.is_file()
                && fs::is_executable(file).unwrap_or(false)
                && fs::canonicalize(file).ok() != own
        };
        self.0.iter().map(|dir| Path::new(".").join(dir).join(file_name(tool))).find(is_tool)
    }

    /// The value for `PATH`, starting with `first`.
    pub(super) fn join(&self, first: Option<&Path>) -> Result<OsString, Diagnostic> {
        let dirs = first.into_iter().chain(self.0.iter().map(PathBuf::as_path));
        std::env::join_paths(dirs).map_err(|error| {
            ExitCode::Local.error("cannot add the shims to `PATH`").caused_by(&error)
        })
    }
}
