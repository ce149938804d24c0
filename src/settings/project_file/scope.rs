//! Decides in which directories a project file counts.

use std::path::{Path, PathBuf};

use provender_foundation::fs::has_same_owner;

use crate::checkout::{find_repository_root, non_git_root};
use crate::project_file::file::PROJECT_FILE_NAME;
use crate::project_file::nested::canonical;
use crate::terragrunt_names::{
    DOWNLOAD_DIR, GENERATED_UNITS_DIR, STACK_FILE, STACK_MANIFEST_FILE, UNIT_FILES,
};

/// The tree of directories whose project files belong together. All paths are canonical.
#[derive(Debug, Clone)]
pub(super) enum SearchScope {
    /// The work tree of a git repository.
    Repository { top: PathBuf },
    /// A copy without `.git`. Its top is not marked, so `top` is the highest that it can be.
    Copy {
        top: PathBuf,
        /// The directory that the command works in.
        dir: PathBuf,
        /// Where the user has started, if that is above `dir`; otherwise `dir`.
        start: PathBuf,
    },
}

impl SearchScope {
    /// The scope around `dir`, for a user who has started in `user_dir`.
    pub(super) fn around(dir: &Path, user_dir: &Path, home: Option<&Path>) -> Self {
        let dir = canonical(dir);
        if let Some(top) = find_own_repository(&dir, home) {
            return Self::Repository { top };
        }

        let user_dir = canonical(user_dir);
        let start = if dir.starts_with(&user_dir) { user_dir } else { dir.clone() };

        let home = home.map(canonical);
        let mut top = non_git_root(&dir, home.as_deref()).unwrap_or_else(|| dir.clone());

        // A container may have its code directly in a system directory or the home directory.
        if top.starts_with(&start) && start.join(PROJECT_FILE_NAME).exists() {
            top.clone_from(&start);
        }

        Self::Copy { top, dir, start }
    }

    /// The highest directory that is searched.
    pub(super) fn top(&self) -> &Path {
        match self {
            Self::Repository { top } | Self::Copy { top, .. } => top,
        }
    }

    /// Whether another user may have put the project file `file` into a shared directory.
    pub(super) fn is_foreign(&self, file: &Path) -> bool {
        let Self::Copy { dir, start, .. } = self else { return false };

        let is_named = file.starts_with(dir) || file.parent() == Some(start);
        !is_named && !has_same_owner(file, dir) && !has_same_owner(file, start)
    }
}

/// The repository around `dir`, without those that Terragrunt has cloned into it.
fn find_own_repository(dir: &Path, home: Option<&Path>) -> Option<PathBuf> {
    let mut root = find_repository_root(dir, home)?;
    while is_cloned_by_terragrunt(&root) {
        root = find_repository_root(root.parent()?, home)?;
    }
    Some(root)
}

/// Whether the repository at `root` is a unit's source or a stack's template.
fn is_cloned_by_terragrunt(root: &Path) -> bool {
    if root.iter().any(|name| name == GENERATED_UNITS_DIR || name == DOWNLOAD_DIR) {
        return true;
    }

    // With `no_dot_terragrunt_stack`, a stack generates its units beside its own file. The `.git`
    // of a submodule is a file.
    (is_unit(root) || root.join(STACK_FILE).exists())
        && root.join(".git").is_dir()
        && root.ancestors().skip(1).any(|dir| dir.join(STACK_FILE).exists())
}

/// Whether the files in `dir` have come with a download of Terragrunt. A stack's copy of a local
/// template is no download, unless that stack is one.
pub(super) fn is_downloaded(dir: &Path) -> bool {
    let generated_dirs = dir.ancestors().filter(|dir| dir.ends_with(GENERATED_UNITS_DIR));
    let stacks = generated_dirs.filter_map(Path::parent);

    let is_remote_template = |dir: &Path| {
        dir.iter().any(|name| name == GENERATED_UNITS_DIR)
            && !dir.join(STACK_MANIFEST_FILE).exists()
    };
    dir.iter().any(|name| name == DOWNLOAD_DIR) || stacks.chain([dir]).any(is_remote_template)
}

/// The directory whose project files a shim takes along to `dir`, if its command has started in
/// `command_dir`.
///
/// Terragrunt reads the outputs of a `dependency` in a temporary directory that names no unit. The
/// file of the unit in which it has started does not apply there, unless it is the project's top
/// file.
pub(super) fn shared_dir(command_dir: &Path, dir: &Path, home: Option<&Path>) -> PathBuf {
    let command_dir = canonical(command_dir);
    if !is_unit(&command_dir) || is_unit(dir) {
        return command_dir;
    }

    let is_below_top = match SearchScope::around(&command_dir, &command_dir, home) {
        SearchScope::Repository { top } => top != command_dir,
        SearchScope::Copy { top, .. } => {
            let mut above = command_dir.ancestors().skip(1).take_while(|dir| dir.starts_with(&top));
            above.any(|dir| dir.join(PROJECT_FILE_NAME).exists())
        }
    };
    match command_dir.parent() {
        Some(parent) if is_below_top => parent.to_owned(),
        Some(_) | None => command_dir,
    }
}

fn is_unit(dir: &Path) -> bool {
    UNIT_FILES.iter().any(|name| dir.join(name).exists())
}
