//! Finds the root modules that may have remote modules, but have no module lock.
//!
//! Only the checkout can be searched and read. For another revision, the lock files show the root
//! modules, and what they call is unknown.

use std::collections::BTreeSet;
use std::path::Path;

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_configuration::{
    DiscoveredRootModule, ModuleWalk, RootModule, RootModuleSearch, RootModuleSearchError,
    UnresolvedCall,
};
use provender_foundation::address::clean_path;
use provender_foundation::fs;
use provender_foundation::task::parallel_map;
use provender_packages::context::RunContext;

use crate::diff::snapshot::{Snapshot, name_in};
use crate::roots::{locate_lock_files, new_search, run_search};

/// The names of root modules without a module lock.
#[derive(Default)]
pub(super) struct UnlockedRoots {
    /// Those that call a remote module, directly or through local ones.
    pub(super) remote: BTreeSet<String>,
    /// The others whose calls are not all known.
    pub(super) unknown: BTreeSet<String>,
    /// The directories in which their module locks would be, from the top of the repository.
    pub(super) lock_dirs: BTreeSet<String>,
    /// All root modules, with or without a module lock. Empty if the checkout was not searched.
    pub(super) roots: Vec<DiscoveredRootModule>,
}

/// Looks for the root modules of the `new` revision.
pub(super) struct UnlockedSearch<'s> {
    pub(super) context: &'s RunContext<'s>,
    /// The top of the repository, and the path of `--chdir` in it.
    pub(super) top: &'s Path,
    pub(super) scope: &'s str,
    pub(super) old: &'s Snapshot,
    pub(super) new: &'s Snapshot,
}

impl UnlockedSearch<'_> {
    /// `is_checked_out` says whether the new revision is the working tree or `HEAD`.
    pub(super) async fn run(&self, is_checked_out: bool) -> UnlockedRoots {
        let searched = if is_checked_out { self.search_checkout().await } else { None };
        let is_searched = searched.is_some();
        let mut unlocked = searched.unwrap_or_default();

        let lacks_lock = |dir: &&String| self.new.file(dir, MODULE_LOCK_NAME).is_none();
        for dir in self.new.configured.iter().filter(lacks_lock) {
            let is_root = self.new.file(dir, LOCK_FILE_NAME).is_some()
                || self.old.file(dir, MODULE_LOCK_NAME).is_some();

            // A sparse checkout lacks some directories.
            if is_root
                && !(is_searched && self.top.join(dir).is_dir())
                && let Some(name) = name_in(self.scope, dir).filter(|name| !self.is_excluded(name))
            {
                unlocked.unknown.insert(name.to_owned());
                unlocked.lock_dirs.insert(dir.clone());
            }
        }
        unlocked
    }

    /// `None` if the search fails.
    async fn search_checkout(&self) -> Option<UnlockedRoots> {
        let context = self.context;
        let dir = fs::normalize_path(&self.top.join(self.scope));
        let search = new_search(context, &dir, &context.settings.excluded);

        let found = run_search(RootModuleSearch { is_like_fresh_clone: true, ..search }).await;
        let found = match found.or_else(RootModuleSearchError::into_partial_result) {
            Ok(found) => found,
            Err(error) => {
                tracing::warn!("cannot search for root modules without a module lock: {error}");
                return None;
            }
        };

        // Most root modules have their own module lock, and need not be read.
        let others = found.roots.iter().filter(|root| !self.has_module_lock(&root.dir));
        let mut roots: Vec<_> = others
            .cloned()
            .map(|root| (root.name, context.root_module(root.dir, root.tool)))
            .collect();
        locate_lock_files(context, roots.iter_mut().map(|(_, root)| root)).await;

        roots.retain(|(_, root)| {
            let file = &root.lock_files.modules;
            self.new.dirs.contains_key(&self.path_of(file.own.root()))
                && !file.current.parent().is_some_and(|dir| self.has_module_lock(dir))
        });

        let mut unlocked = UnlockedRoots { roots: found.roots, ..UnlockedRoots::default() };
        for ((name, root), has_calls) in
            roots.iter().zip(parallel_map(&roots, |(_, root)| has_remote_calls(root)))
        {
            match has_calls {
                Some(false) => continue,
                Some(true) => unlocked.remote.insert(name.clone()),
                None => unlocked.unknown.insert(name.clone()),
            };
            let file = root.lock_files.modules.own.unchecked();
            unlocked.lock_dirs.extend(file.parent().map(|dir| self.path_of(dir)));
        }

        let stacks = found.ungenerated.into_iter().filter(|stack| !stack.has_lock_files);
        unlocked.unknown.extend(stacks.map(|stack| stack.name));
        Some(unlocked)
    }

    fn has_module_lock(&self, dir: &Path) -> bool {
        self.new.file(&self.path_of(dir), MODULE_LOCK_NAME).is_some()
    }

    /// The name that a snapshot has for the directory `dir` of the checkout.
    pub(super) fn path_of(&self, dir: &Path) -> String {
        clean_path(&fs::to_slash_string(dir.strip_prefix(self.top).unwrap_or(dir)))
    }

    pub(super) fn is_excluded(&self, name: &str) -> bool {
        let mut dirs = Path::new(name).ancestors().filter(|dir| dir.file_name().is_some());
        dirs.any(|dir| self.context.settings.excluded.iter().any(|pattern| pattern.matches(dir)))
    }
}

/// Whether `root` calls a module that needs a lock entry; `None` if that cannot be told. Blocks the
/// thread.
fn has_remote_calls(root: &RootModule) -> Option<bool> {
    let mut walk = ModuleWalk::start(root, &root.inputs()).ok()?;
    if walk.advance().iter().any(UnresolvedCall::needs_lock_entry) {
        return Some(true);
    }
    (walk.failures.is_empty() && !walk.has_unknown_parts()).then_some(false)
}
