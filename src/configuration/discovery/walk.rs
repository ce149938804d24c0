//! The first step of the search, which visits each directory once. It enters a hidden directory only
//! for a lock file that git tracks.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io;
use std::path::{Component, Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{DiskError, ReadRoot, WalkLimits, walk};
use provender_settings::{find_repository_root, home_dir, is_linked_worktree};

use crate::discovery::candidate::DirSymlink;
use crate::discovery::entries::{DirEntries, is_hidden, is_skipped_as_hidden, list_dir};
use crate::discovery::error::SkippedDirectory;
use crate::discovery::git_status::{TrackedLockDirs, is_lock_file};
use crate::discovery::search::{DiscoveredRootModules, RootModuleSearch};
use crate::root_module::RootModule;
use crate::terragrunt::{STACK_LOCKS_DIR, Template};
use crate::tool_choice::ToolChoice;
use crate::working_copy::DOWNLOAD_DIR;

/// The search fails at a directory that is nested deeper than this.
pub(super) const MAX_DEPTH: usize = 128;

/// The hidden directories whose lock files never belong to a root module in them.
const INTERNAL_DIRS: [&str; 4] = [".git", ".terraform/modules", DOWNLOAD_DIR, STACK_LOCKS_DIR];

/// A directory to search.
pub(super) struct QueuedDir {
    /// The path from the directory where the search started, possibly through a symlink.
    pub(super) relative: PathBuf,
    /// The path with symlinks resolved.
    pub(super) real: PathBuf,
    /// The symlink through which the search reached the directory.
    pub(super) link: Option<DirSymlink>,
    /// Whether the directory is hidden, or below a hidden one.
    pub(super) is_hidden: bool,
}

pub(super) struct DiscoveryWalk<'s> {
    pub(super) search: &'s RootModuleSearch,
    /// The directory where the search starts, with symlinks resolved.
    pub(super) real_top: PathBuf,
    to_visit: Vec<QueuedDir>,
    /// The directories visited so far, with links resolved.
    visited: BTreeSet<PathBuf>,
    links: Vec<QueuedDir>,
    /// The maximum number of visited directories.
    pub(super) limit: usize,
    tracked_locks: TrackedLockDirs<'s>,
    pub(super) uncertain_hidden_dirs: BTreeSet<String>,
    /// Data directories that are not hidden and would otherwise be visited.
    data_dirs: BTreeSet<PathBuf>,
    /// The directories whose files have to be read, each with its path and its entries.
    pub(super) to_read: Vec<(QueuedDir, PathBuf, DirEntries)>,
    /// The directories with a Terragrunt stack, relative to the searched directory.
    pub(super) stack_dirs: Vec<PathBuf>,
    /// The templates of the stacks that are neither excluded nor templates themselves.
    pub(super) used_templates: Vec<Template>,
    /// The directories that a pattern has matched, relative to the searched directory.
    pub(super) excluded_dirs: Vec<PathBuf>,
    /// For each pattern, whether it has matched a directory.
    pub(super) matched: Vec<bool>,
    /// The part of the result that is known so far.
    pub(super) found: DiscoveredRootModules,
}

impl<'s> DiscoveryWalk<'s> {
    pub(super) fn new(search: &'s RootModuleSearch, limit: usize) -> Self {
        let real = provender_foundation::fs::canonicalize(&search.top);
        let real_top = real.unwrap_or_else(|_| search.top.clone());
        let top = QueuedDir {
            relative: PathBuf::new(),
            real: real_top.clone(),
            link: None,
            is_hidden: false,
        };
        Self {
            search,
            real_top,
            to_visit: vec![top],
            visited: BTreeSet::new(),
            links: Vec::new(),
            limit,
            tracked_locks: TrackedLockDirs::new(&*search.git),
            uncertain_hidden_dirs: BTreeSet::new(),
            data_dirs: BTreeSet::new(),
            to_read: Vec::new(),
            stack_dirs: Vec::new(),
            used_templates: Vec::new(),
            excluded_dirs: Vec::new(),
            matched: vec![false; search.excluded.len()],
            found: DiscoveredRootModules::default(),
        }
    }

    /// The next directory. Links come last, so that directories that are also reachable without a
    /// link are found by their real path.
    pub(super) fn pop_dir(&mut self) -> Option<QueuedDir> {
        self.to_visit.pop().or_else(|| self.links.pop())
    }

    pub(super) fn visit(&mut self, queued: QueuedDir) -> Result<(), Diagnostic> {
        let top = &self.search.top;
        // Joining an empty path would add a trailing separator.
        let is_top = queued.relative.as_os_str().is_empty();
        let dir = if is_top { top.clone() } else { top.join(&queued.relative) };
        if !self.visited.insert(queued.real.clone()) {
            return Ok(());
        }

        let too_large = |message: String| {
            let hint = "choose a directory closer to the root modules with `--chdir DIR`";
            Err(ErrorKind::Local.error(message).hint(hint))
        };
        if self.visited.len() > self.limit {
            let top = top.user_display();
            let limit = self.limit;
            return too_large(format!("there are more than {limit} directories below `{top}`"));
        }
        if queued.relative.components().count() > MAX_DEPTH {
            return too_large(format!(
                "`{}` is more than {MAX_DEPTH} levels deep",
                dir.user_display()
            ));
        }

        match list_dir(&dir) {
            Ok(entries) if entries.has_git_file && !is_top && self.is_other_worktree(&dir) => {
                tracing::info!("skipping `{}`, which is another worktree", dir.display());
            }
            Ok(entries) => self.visit_entries(queued, dir, entries),
            Err(error) if is_top => return Err(error.into()),
            Err(error) => self.found.skipped.push(SkippedDirectory::Unreadable(error)),
        }
        Ok(())
    }

    /// Whether `dir` is a linked git worktree, which the search skips. If the search starts outside
    /// a repository, worktrees are searched like other checkouts.
    fn is_other_worktree(&self, dir: &Path) -> bool {
        is_linked_worktree(dir) && find_repository_root(&self.real_top, None).is_some()
    }

    fn visit_entries(&mut self, queued: QueuedDir, dir: PathBuf, mut entries: DirEntries) {
        self.apply_rules_for_hidden_dirs(&queued, &mut entries);
        self.data_dirs.extend(self.visible_data_dir(&dir, &entries));
        entries.dirs.retain(|name| !self.data_dirs.contains(&dir.join(name)));
        let excluded =
            entries.dirs.extract_if(.., |name| self.excludes(&queued.relative.join(name)));
        let excluded: Vec<_> = excluded.map(|name| queued.relative.join(name)).collect();
        if queued.link.is_none() {
            self.excluded_dirs.extend(excluded);
        }

        entries.links.retain(|name| !self.excludes(&queued.relative.join(name)));
        // Sort in reverse, because the last directory on the stack is visited first.
        entries.dirs.sort_by(|a, b| b.cmp(a));

        // Do not descend further once a symlink has led out of the searched directory.
        if queued.real.starts_with(&self.real_top) {
            self.to_visit.extend(entries.dirs.iter().map(|name| QueuedDir {
                relative: queued.relative.join(name),
                real: queued.real.join(name),
                link: queued.link.clone(),
                is_hidden: queued.is_hidden || is_skipped_as_hidden(name),
            }));

            for name in &entries.links {
                match resolve_symlink(&dir.join(name), queued.relative.join(name)) {
                    Ok(target) => self.links.extend(target),
                    Err(error) => self.found.skipped.push(SkippedDirectory::Unreadable(error)),
                }
            }
        }

        match &queued.link {
            Some(link) if link.relative == queued.relative => {
                self.found.links.push(link.relative.clone());
            }
            None if entries.has_project_file && queued.real != self.real_top => {
                self.found.project_dirs.push(dir.clone());
            }
            Some(_) | None => {}
        }

        if queued.is_hidden && !self.tracked_locks.contains(&queued.real) {
            return;
        }
        // The lock file is tracked even if somebody has deleted it, to lock afresh.
        entries.has_lock_file |= queued.is_hidden && entries.has_config_files;

        if entries.has_stack_file && queued.link.is_none() {
            self.stack_dirs.push(queued.relative.clone());
        }
        if entries.has_lock_file || entries.has_config_files || entries.marker.is_some() {
            self.to_read.push((queued, dir, entries));
        }
    }

    /// Lets the search enter a hidden directory only on its way to a lock file that git tracks.
    fn apply_rules_for_hidden_dirs(&mut self, queued: &QueuedDir, entries: &mut DirEntries) {
        let mut hidden = std::mem::take(&mut entries.hidden_dirs);
        if queued.is_hidden {
            hidden.append(&mut entries.dirs);
            entries.links.clear();
        }

        if queued.link.is_some() {
            return;
        }

        // Beside a configuration, `.terraform` is its data directory. Elsewhere, it may have one.
        if entries.has_config_files || entries.marker.is_some() {
            hidden.retain(|name| name != ".terraform");
        }
        hidden.retain(|name| !is_internal(&queued.relative.join(name)));

        for name in hidden {
            match self.tracked_locks.has_any_below(&queued.real.join(&name)) {
                Some(true) => entries.dirs.push(name),
                Some(false) => {}
                None => self.record_uncertain_dirs(&queued.relative.join(name)),
            }
        }
    }

    /// Records the directories with a lock file in and below the `hidden` one, except excluded ones.
    fn record_uncertain_dirs(&mut self, hidden: &Path) {
        if self.excludes(hidden) {
            return;
        }

        let top = self.real_top.clone();
        let mut entries = walk(&top.join(hidden), WalkLimits::default());
        while let Some(entry) = entries.next() {
            // The search would not enter an unreadable hidden directory, either.
            let Ok(entry) = entry else { continue };
            let Ok(path) = entry.path().strip_prefix(&top) else { continue };

            if is_lock_file(entry.file_name()) {
                self.uncertain_hidden_dirs.extend(path.parent().map(display_name));
            } else if entry.file_type().is_dir() && (is_internal(path) || self.excludes(path)) {
                entries.exclude(&entry);
            }
        }
    }

    pub(super) fn repository_of(&self, dir: &Path, tool: ToolChoice) -> ReadRoot {
        let RootModuleSearch { top, environment, .. } = self.search;
        let root = RootModule::new(dir, environment, tool);
        root.with_search_root(top, home_dir(environment).as_deref()).repository
    }

    pub(super) fn excludes(&mut self, relative: &Path) -> bool {
        let mut is_excluded = false;
        for (pattern, has_matched) in self.search.excluded.iter().zip(&mut self.matched) {
            if pattern.matches(relative) {
                *has_matched = true;
                is_excluded = true;
            }
        }
        is_excluded
    }

    /// The data directory of a root module in `dir`, if the search would visit it. A directory with
    /// that name may also be a root module. If it contains configuration, it is searched.
    fn visible_data_dir(&self, dir: &Path, entries: &DirEntries) -> Option<PathBuf> {
        let data_dir = &self.search.data_dir;
        let is_hidden_part = |part| matches!(part, Component::Normal(name) if is_hidden(name));
        let is_visible = !data_dir.components().any(is_hidden_part);
        let may_exist = data_dir.is_absolute() || entries.has_config_files;
        if !is_visible || !may_exist {
            return None;
        }

        let path = dir.join(data_dir);
        let has_configuration = list_dir(&path).is_ok_and(|entries| entries.has_config_files);
        (!has_configuration).then_some(path)
    }
}

/// The directory behind `link`; `None` if it leads to a file or to nothing. Fails if the target is
/// unknown, as for a link through `/proc`, which the tools may follow to a lock file that no check
/// has seen (promise 3).
fn resolve_symlink(link: &Path, relative: PathBuf) -> Result<Option<QueuedDir>, DiskError> {
    let real = match provender_foundation::fs::real_path(link) {
        Ok(real) if real.is_dir() => real,
        Err(error)
            if !matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) =>
        {
            return Err(DiskError::wrap("follow the link", link)(error));
        }
        Ok(_) | Err(_) => return Ok(None),
    };

    let link = DirSymlink { relative: relative.clone(), target: real.clone() };
    Ok(Some(QueuedDir { relative, real, link: Some(link), is_hidden: false }))
}

/// Formats a relative path for reports, with `/` as the separator and `.` for the empty path.
pub(super) fn display_name(relative: &Path) -> String {
    let parts: Vec<_> = relative.iter().map(OsStr::to_string_lossy).collect();
    if parts.is_empty() { ".".to_owned() } else { parts.join("/") }
}

fn is_internal(dir: &Path) -> bool {
    INTERNAL_DIRS.iter().any(|internal| dir.ends_with(internal))
}
