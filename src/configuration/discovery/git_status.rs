//! Asks git about lock files, so that a search gives the root modules that a fresh clone has.
//!
//! Most searches meet no lock file that raises the question, and then start no process.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fmt::Debug;
use std::path::{Path, PathBuf};

use provender_foundation::fs::{WalkLimits, canonicalize, walk};
use provender_settings::find_repository_root;
use provender_settings::terragrunt_names::UNIT_FILES;

use crate::discovery::candidate::{CandidateDir, is_config_file};
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::terragrunt::stack_lock_dir;

/// For a hidden directory with more entries, asking git is faster than looking for a root module.
const MAX_HIDDEN_ENTRIES: usize = 2000;

/// What git says about the files of a work tree. All paths are relative to `work_tree`, which is
/// canonical. Both methods block the thread.
pub trait GitStatus: Debug + Send + Sync {
    /// The files and submodules that git tracks; `None` if git cannot run, or cannot read the
    /// repository.
    fn tracked_files(&self, work_tree: &Path) -> Option<Vec<PathBuf>>;

    /// Those of `files` that `git add` would skip. Finds nothing if git fails.
    fn ignored_files(&self, work_tree: &Path, files: &[PathBuf]) -> Vec<PathBuf>;
}

/// The directories with a lock file that git tracks. Each work tree is listed at most once.
pub(super) struct TrackedLockDirs<'g> {
    git: &'g dyn GitStatus,
    /// The canonical paths of all that git tracks in each work tree; `None` if git has failed.
    listings: BTreeMap<PathBuf, Option<BTreeSet<PathBuf>>>,
}

impl<'g> TrackedLockDirs<'g> {
    pub(super) fn new(git: &'g dyn GitStatus) -> Self {
        Self { git, listings: BTreeMap::new() }
    }

    /// Whether git tracks a lock file in or below the canonical path `dir`; `None` if there may be
    /// one, and git cannot tell. Blocks the thread.
    ///
    /// The repository around `dir` decides. If `dir` is a repository itself, a fresh clone has it
    /// only as a submodule.
    pub(super) fn has_any_below(&mut self, dir: &Path) -> Option<bool> {
        let mut work_tree = find_repository_root(dir.parent()?, None);
        let is_listed = work_tree.as_ref().is_some_and(|tree| self.listings.contains_key(tree));
        if !is_listed && !may_have_root_module(dir) {
            return Some(false);
        }

        let is_submodule = self.listing(work_tree.as_deref()?)?.contains(dir);
        if is_submodule {
            work_tree = find_repository_root(dir, None);
        }

        let later = self.listing(&work_tree?)?.range(dir.to_owned()..);
        let mut below = later.take_while(|path| path.starts_with(dir));
        Some(below.any(|path| path.file_name().is_some_and(is_lock_file)))
    }

    /// Whether git tracks a lock file in `dir` itself. Call [`Self::has_any_below`] first.
    pub(super) fn contains(&self, dir: &Path) -> bool {
        let files = [LOCK_FILE_NAME, MODULE_LOCK_NAME].map(|name| dir.join(name));
        let mut listings = self.listings.values().flatten();
        listings.any(|tracked| files.iter().any(|file| tracked.contains(file)))
    }

    fn listing(&mut self, work_tree: &Path) -> Option<&BTreeSet<PathBuf>> {
        let list = || {
            let files = self.git.tracked_files(work_tree)?;
            Some(files.iter().map(|file| work_tree.join(file)).collect())
        };
        self.listings.entry(work_tree.to_owned()).or_insert_with(list).as_ref()
    }
}

/// Those of the canonical `dirs` whose lock files are all ignored by git, and used by none of
/// `units`. Blocks the thread.
///
/// Terragrunt copies a lock file together with the source. So a unit may use that file, unless it
/// has one of its own that git does not ignore.
pub(super) fn dirs_with_leftover_locks(
    git: &dyn GitStatus,
    dirs: &[&Path],
    units: &[&CandidateDir],
) -> BTreeSet<PathBuf> {
    let ignored = ignored_lock_files(git, dirs.iter().copied());
    let is_ignored = |dir: &&&Path| {
        let files: Vec<_> = lock_files(dir, dir).collect();
        !files.is_empty() && files.iter().all(|file| ignored.contains(file))
    };
    let mut leftovers: BTreeSet<_> =
        dirs.iter().filter(is_ignored).map(|dir| dir.to_path_buf()).collect();

    // Maps the directory with a unit's own lock files to the unit's source.
    let mut sources = BTreeMap::new();
    for unit in units {
        let source = unit.unit.source.as_ref().and_then(|dir| canonicalize(dir).ok());
        if let Some(source) = source.filter(|source| leftovers.contains(source)) {
            let own = stack_lock_dir(&unit.real).map(|dir| dir.unchecked().to_owned());
            sources.insert(own.unwrap_or_else(|| unit.real.clone()), source);
        }
    }

    let ignored = ignored_lock_files(git, sources.keys().map(PathBuf::as_path));
    for (own, source) in &sources {
        if lock_files(source, own).any(|file| !file.exists() || ignored.contains(&file)) {
            leftovers.remove(source);
        }
    }

    leftovers
}

/// The lock files in the canonical `dirs` that git ignores.
fn ignored_lock_files<'d>(
    git: &dyn GitStatus,
    dirs: impl Iterator<Item = &'d Path>,
) -> BTreeSet<PathBuf> {
    ignored_files(git, dirs.flat_map(|dir| lock_files(dir, dir)))
}

/// Those of `files` that git ignores. Their directories are canonical. Blocks the thread.
pub(super) fn ignored_files(
    git: &dyn GitStatus,
    files: impl Iterator<Item = PathBuf>,
) -> BTreeSet<PathBuf> {
    let mut by_work_tree: BTreeMap<PathBuf, Vec<PathBuf>> = BTreeMap::new();
    for file in files {
        if let Some(work_tree) = file.parent().and_then(|dir| find_repository_root(dir, None))
            && let Ok(relative) = file.strip_prefix(&work_tree)
        {
            by_work_tree.entry(work_tree).or_default().push(relative.to_owned());
        }
    }

    let mut ignored = BTreeSet::new();
    for (work_tree, files) in by_work_tree {
        let files = git.ignored_files(&work_tree, &files);
        ignored.extend(files.iter().map(|file| work_tree.join(file)));
    }

    ignored
}

pub(super) fn is_lock_file(name: &OsStr) -> bool {
    name == LOCK_FILE_NAME || name == MODULE_LOCK_NAME
}

/// The lock files that exist in `dir`, as paths that start with `prefix`.
fn lock_files(dir: &Path, prefix: &Path) -> impl Iterator<Item = PathBuf> {
    let names = [LOCK_FILE_NAME, MODULE_LOCK_NAME].into_iter();
    names.filter(|name| dir.join(name).symlink_metadata().is_ok()).map(|name| prefix.join(name))
}

/// Whether there is a lock file or configuration in or below `dir`, or a quick look cannot rule that
/// out. Git may track a lock file that has been deleted.
fn may_have_root_module(dir: &Path) -> bool {
    let is_sign = |name: &OsStr| {
        is_lock_file(name)
            || UNIT_FILES.iter().any(|unit| name == *unit)
            || is_config_file(&name.to_string_lossy())
    };

    let mut entries = walk(dir, WalkLimits::default());
    for _ in 0..MAX_HIDDEN_ENTRIES {
        match entries.next() {
            None => return false,
            Some(Ok(entry)) if !is_sign(entry.file_name()) => {}
            Some(_) => return true,
        }
    }
    true
}
