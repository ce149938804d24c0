//! The directory that a tool runs in, and where its module lock and project file are.

use std::path::{Path, PathBuf};

use provender_configuration::{has_unit_file, is_working_copy, unit_of_working_copy};
use provender_foundation::diagnostic::UserDisplay as _;

/// Where a tool runs.
pub struct WorkingDir {
    pub(super) path: PathBuf,
    /// The Terragrunt unit that is in `path`, or has been copied there.
    pub(super) unit: Option<PathBuf>,
    /// Where `provender exec` has started its command.
    pub(super) exec_dir: Option<PathBuf>,
    /// Where the search for the project file starts. It is never in a unit's downloaded source.
    pub project_dir: PathBuf,
}

impl WorkingDir {
    /// Finds the Terragrunt unit and the project directory for the canonical `path`. `exec_dir` is
    /// where `provender exec` has started its command.
    pub fn new(path: PathBuf, exec_dir: Option<&Path>) -> Self {
        if !is_working_copy(&path) {
            let unit = has_unit_file(&path).then(|| path.clone());
            return Self {
                project_dir: path.clone(),
                path,
                unit,
                exec_dir: exec_dir.map(Path::to_owned),
            };
        }

        let unit = unit_of_working_copy(&path, exec_dir);
        if unit.is_none() {
            tracing::warn!(
                "cannot find the Terragrunt unit of `{}`, so its module lock does not apply",
                path.user_display()
            );
        }

        let project_dir = unit.as_deref().or(exec_dir).or(path.ancestors().last());
        Self {
            project_dir: project_dir.unwrap_or(&path).to_owned(),
            path,
            unit,
            exec_dir: exec_dir.map(Path::to_owned),
        }
    }
}
