//! Directories of shims, and the search for the real tools.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_foundation::fs::{self, ConfinedPath};
use provender_settings::{Environment, environment};

use crate::exec::program::ToolProgram;

/// Marks a directory that holds nothing but shims.
const MARKER: &str = ".provender-shims";

/// Makes `program` the shim for each of `tools` in `dir`, and returns the files.
///
/// Fails if `dir` holds anything else, which could be a real tool.
pub(super) fn write_shims(
    program: &Path,
    dir: &Path,
    tools: &[ToolProgram],
) -> Result<Vec<PathBuf>, Diagnostic> {
    // Check for the marker last, since another run may be filling the directory.
    if !fs::is_empty_or_missing(dir)? && !has_shims(dir) {
        let message = format!("`{}` is not empty", dir.user_display());
        return Err(ErrorKind::Local.error(message).hint("choose a new directory for the shims"));
    }

    fs::create_dir_all(&ConfinedPath::new(dir).join(MARKER))?;

    let write = |tool: &ToolProgram| {
        let file = dir.join(tool.file_name());
        fs::link_program(program, &file)?;
        Ok(file)
    };
    tools.iter().map(write).collect()
}

pub(super) fn has_shims(dir: &Path) -> bool {
    dir.join(MARKER).exists()
}

/// The directories of `PATH`, except shim directories.
pub(super) struct ToolSearchPath(Vec<PathBuf>);

impl ToolSearchPath {
    pub(super) fn new(environment: &Environment) -> Self {
        let dirs = environment.get(environment::PATH).into_iter().flat_map(std::env::split_paths);
        Self(dirs.filter(|dir| !has_shims(dir)).collect())
    }

    /// The real `tool`. Skips links to this program that the user has made.
    pub(super) fn find(&self, tool: &ToolProgram) -> Option<PathBuf> {
        let own = std::env::current_exe().and_then(|path| fs::canonicalize(&path)).ok();
        let is_tool = |file: &PathBuf| {
            file.is_file()
                && fs::is_executable(file).unwrap_or(false)
                && fs::canonicalize(file).ok() != own
        };
        self.0.iter().map(|dir| Path::new(".").join(dir).join(tool.file_name())).find(is_tool)
    }

    /// The real tools under all of their names, sorted.
    pub(super) fn programs(&self) -> BTreeSet<ToolProgram> {
        // A directory that cannot be listed may still be searched.
        let mut programs = BTreeSet::from(Tool::ALL.map(ToolProgram::from));
        for dir in &self.0 {
            let names = fs::file_names(&Path::new(".").join(dir)).unwrap_or_default();
            programs.extend(names.iter().filter_map(|name| ToolProgram::parse(Path::new(name))));
        }

        programs.retain(|program| self.find(program).is_some());
        programs
    }

    /// The value for `PATH`, starting with `first`.
    pub(super) fn join(&self, first: Option<&Path>) -> Result<OsString, Diagnostic> {
        let dirs = first.into_iter().chain(self.0.iter().map(PathBuf::as_path));
        std::env::join_paths(dirs).map_err(|error| {
            ErrorKind::Local.error("cannot add the shims to `PATH`").caused_by(&error)
        })
    }
}
