//! Lists the lock files that a Terragrunt unit could use, so that a pull request cannot hide one
//! from `verify --registry` (promise 3).
//!
//! The search for root modules is not enough. Units and their sources may be in hidden directories,
//! and the environment of a later run may choose another source, or generate other units.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_configuration::{
    GENERATED_UNITS_DIR, RootModule, STACK_LOCKS_DIR, UnitSource, has_unit_file, is_working_copy,
};
use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::fs::{self, ReadRoot, WalkLimits};
use provender_settings::is_linked_worktree;

use crate::roots::has_entry;

/// The units and the lock files below a directory, relative to that.
#[derive(Default)]
pub(super) struct UnitLocks {
    pub(super) unit_dirs: Vec<PathBuf>,
    /// The provider and module lock files below a `.provender-locks` directory, where a Terragrunt
    /// stack keeps those of its generated units.
    pub(super) in_stacks: Vec<PathBuf>,
    /// The provider and module lock files in all other directories.
    pub(super) others: Vec<PathBuf>,
}

impl UnitLocks {
    /// Searches `top`, except for downloads and other worktrees. Fails if a link in
    /// `.provender-locks` may lead to further lock files. Blocks the thread.
    pub(super) fn find(
        top: &Path,
        repository: &ReadRoot,
        excluded: &[DirPattern],
    ) -> Result<Self, Diagnostic> {
        let top = ReadRoot::new(top);
        let mut found = Self::default();

        let mut entries = fs::walk(top.dir(), WalkLimits::default());
        while let Some(entry) = entries.next() {
            // The search for root modules fails for unreadable directories, unless they are hidden.
            let Ok(entry) = entry else { continue };
            let path = entry.path();
            let relative = top.relative_path(path);
            let is_in_stack = relative.iter().any(|name| name == STACK_LOCKS_DIR);

            if entry.file_type().is_dir() {
                if is_excluded(relative, excluded) || (!is_in_stack && is_foreign(path, repository))
                {
                    entries.exclude(&entry);
                } else if has_unit_file(path) {
                    found.unit_dirs.push(relative.to_owned());
                }
            } else if path.ends_with(LOCK_FILE_NAME) || path.ends_with(MODULE_LOCK_NAME) {
                let files = if is_in_stack { &mut found.in_stacks } else { &mut found.others };
                files.push(relative.to_owned());
            } else if is_in_stack && !path.is_file() && !is_excluded(relative, excluded) {
                let message = format!("the link `{}` may hide lock files", path.user_display());
                return Err(ErrorKind::Local.error(message).hint("replace it with a directory"));
            }
        }

        Ok(found)
    }
}

/// A pattern for a generated unit also excludes the directory of its lock files.
fn is_excluded(dir: &Path, excluded: &[DirPattern]) -> bool {
    excluded.iter().any(|pattern| {
        let unit = dir.to_string_lossy().replace(STACK_LOCKS_DIR, GENERATED_UNITS_DIR);
        pattern.matches(dir) || pattern.matches(Path::new(&unit))
    })
}

/// Whether `dir` is not a part of this checkout.
fn is_foreign(dir: &Path, repository: &ReadRoot) -> bool {
    dir.ends_with(".git")
        || is_working_copy(dir)
        || repository.is_denied(dir)
        || is_linked_worktree(dir)
}

/// Whether `root` is a unit that takes the lock file of a source which may be any directory.
/// Blocks the thread.
pub(super) fn may_use_any_lock_file(root: &RootModule) -> bool {
    if has_entry(&root.lock_files.providers.current) {
        return false;
    }

    match root.read_unit() {
        Ok(unit) => unit.is_some_and(|unit| unit.source == UnitSource::Unknown),
        Err(_) => true,
    }
}

/// The error for the module lock in `dir`, whose calls are unknown without its unit.
pub(super) fn missing_unit_error(dir: &str) -> Diagnostic {
    ErrorKind::Difference
        .error(format!(
            "cannot verify the module lock in `{dir}`, because its unit is not generated"
        ))
        .hint("generate the unit, or delete its lock files if it is gone")
        .hint(format!("if another job verifies it, add {}", shell::option("--exclude", dir)))
}
