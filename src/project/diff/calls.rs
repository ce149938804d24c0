//! Compares the changed calls of all root modules, or says why it cannot.
//!
//! Only the checkout can be read. It is held against the module locks of the new revision, so that a
//! call shows as changed even if nobody has locked it. That needs no network.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::{MODULE_LOCK_NAME, ModuleLock, max_lock_file_bytes};
use provender_configuration::{DiscoveredRootModule, ModuleWalk, is_configuration_file};
use provender_foundation::address::clean_path;
use provender_foundation::diagnostic::{Diagnostic, Location};
use provender_foundation::task::parallel_map;
use provender_foundation::text;
use provender_packages::module::start_walk;

use crate::changes::{ChangedEntries, VersionChanges};
use crate::diff::edits::EditedFiles;
use crate::diff::moved::compare_moved_calls;
use crate::diff::root::{Revisions, RootCalls};
use crate::diff::snapshot::{Content, Repository, name_in, split_path};
use crate::diff::unlocked::UnlockedSearch;
use crate::impact::{Impacts, SkipReason, SkippedCall};
use crate::roots::{NamedRoot, name_roots};

/// The inputs of the comparison.
pub(super) struct CallSearch<'s> {
    pub(super) search: &'s UnlockedSearch<'s>,
    pub(super) repository: &'s Repository,
    /// The root modules of the checkout. Empty unless `is_checked_out`.
    pub(super) found: &'s [DiscoveredRootModule],
    pub(super) is_checked_out: bool,
    /// By the directory of their module lock, as seen from `--chdir`.
    pub(super) entries: &'s BTreeMap<String, ChangedEntries>,
    pub(super) versions: &'s VersionChanges,
}

impl CallSearch<'_> {
    /// Fails if git fails.
    pub(super) async fn run(&self) -> Result<Impacts, Diagnostic> {
        let search = self.search;
        let unchanged = ChangedEntries::default();
        let affected = self.affected_roots();
        let roots = self.read_roots(affected.as_deref().unwrap_or(self.found), &unchanged).await?;

        let read: BTreeSet<_> = roots.iter().map(|(_, calls)| calls.name.as_str()).collect();
        let unread: BTreeSet<_> = self
            .locked_dirs()
            .filter(|name| !read.contains(name))
            .filter(|name| affected.is_none() || self.entries.contains_key(*name))
            .collect();
        let has_unread = unread.iter().any(|name| !search.is_excluded(name));

        let mut edits = EditedFiles::default();
        if has_unread || roots.iter().any(|(root, calls)| calls.needs_edits(&root.module, search)) {
            edits = EditedFiles::read(self.repository, search.old, search.new).await?;
        }

        let mut skipped = self.unread_entries(&unread);
        if has_unread && !edits.0.is_empty() {
            skipped.extend(self.unread_files(&roots, &unread, &edits));
        }

        let revisions = Revisions { search, edits: &edits };
        Ok(compare_moved_calls(revisions, roots, self.versions, skipped).await)
    }

    /// The root modules whose own files or module locks differ. `None` if another file may, such as
    /// one of a called module or of Terragrunt, since any root module may read that. Blocks the thread.
    fn affected_roots(&self) -> Option<Vec<DiscoveredRootModule>> {
        let search = self.search;
        if search.new.has_submodules {
            return None;
        }

        let mut dirs = BTreeSet::new();
        for name in self.entries.keys() {
            dirs.insert(clean_path(&format!("{}/{name}", search.scope)));
        }
        for path in self.repository.touched_paths(search.old, search.new) {
            let (dir, name) = split_path(path);
            if !is_configuration_file(name) {
                return None;
            }
            dirs.insert(dir.to_owned());
        }

        let mut affected = Vec::new();
        for root in self.found {
            if !dirs.is_empty() && dirs.remove(&search.path_of(&root.dir)) {
                affected.push(root.clone());
            }
        }
        dirs.is_empty().then_some(affected)
    }

    /// The directories with a module lock in the new revision, as seen from `--chdir`.
    fn locked_dirs(&self) -> impl Iterator<Item = &str> {
        let dirs = self.search.new.dirs.iter();
        let locked = dirs.filter(|(_, files)| files.contains_key(MODULE_LOCK_NAME));
        locked.filter_map(|(dir, _)| name_in(self.search.scope, dir))
    }

    /// Reads those of the `found` root modules that have a module lock in either revision, as far as they are local.
    async fn read_roots<'e>(
        &'e self,
        found: &[DiscoveredRootModule],
        unchanged: &'e ChangedEntries,
    ) -> Result<Vec<(NamedRoot, RootCalls<'e>)>, Diagnostic> {
        let search = self.search;
        if found.is_empty() || (self.entries.is_empty() && self.locked_dirs().next().is_none()) {
            return Ok(Vec::new());
        }

        let mut roots = Vec::new();
        let mut files = BTreeMap::new();
        for mut root in name_roots(search.context, found).await {
            let Some(dir) = root.module.lock_files.modules.current.parent() else { continue };
            let dir = search.path_of(dir);
            let Some(name) = name_in(search.scope, &dir) else { continue };

            let file = search.new.file(&dir, MODULE_LOCK_NAME);
            if file.is_some() || self.entries.contains_key(name) {
                files.extend(file.map(|file| (name.to_owned(), file)));
                root.module.restrict_for_review();
                root.name = Some(name.to_owned());
                roots.push((root, name.to_owned()));
            }
        }
        let locks = self.read_locks(files).await?;

        let modules: Vec<_> = roots.iter().map(|(root, _)| &root.module).collect();
        let mut walks = parallel_map(&modules, |module| start_walk(module).ok());
        ModuleWalk::read_together(walks.iter_mut().flatten());

        let read = roots.into_iter().zip(walks).map(|((root, name), mut walk)| {
            let calls = walk.as_mut().map(ModuleWalk::advance).unwrap_or_default();
            let lock = locks.get(name.as_str()).cloned().unwrap_or_default();
            let entries = self.entries.get(&name).unwrap_or(unchanged);
            (root, RootCalls { name, lock, entries, walk, calls })
        });
        Ok(read.collect())
    }

    /// Parses the module locks in `files`. One that is invalid fits no call.
    async fn read_locks(
        &self,
        files: BTreeMap<String, &Content>,
    ) -> Result<BTreeMap<String, Arc<ModuleLock>>, Diagnostic> {
        let (names, contents): (Vec<_>, Vec<_>) = files.into_iter().unzip();
        let max_size = max_lock_file_bytes(Path::new(MODULE_LOCK_NAME));
        let read = self.repository.read(&contents, max_size).await?;
        let texts: Vec<_> = read.into_iter().map(Result::unwrap_or_default).collect();

        // Many root modules have the same lock file.
        let distinct = Vec::from_iter(BTreeSet::from_iter(&texts));
        let parsed = parallel_map(&distinct, |bytes| {
            let text = text::decode(bytes).replace("\r\n", "\n");
            Arc::new(ModuleLock::parse(&text).unwrap_or_default())
        });
        let locks: BTreeMap<_, _> = distinct.into_iter().zip(parsed).collect();
        Ok(names.into_iter().zip(texts.iter().map(|bytes| Arc::clone(&locks[bytes]))).collect())
    }

    fn unread_reason(&self) -> SkipReason {
        if self.is_checked_out { SkipReason::UnreadableRoot } else { SkipReason::NotCheckedOut }
    }

    /// The moved entries in the `unread` directories, whose module locks no root module of the checkout
    /// uses.
    fn unread_entries(&self, unread: &BTreeSet<&str>) -> Vec<SkippedCall> {
        let mut skipped = Vec::new();
        for (name, entries) in unread.iter().filter_map(|name| self.entries.get_key_value(*name)) {
            skipped.extend(entries.moved.values().map(|entry| SkippedCall {
                package: Some(entry.change.package.clone()),
                reason: self.unread_reason(),
                root_name: Some(name.clone()),
                location: None,
            }));
        }
        skipped
    }

    /// The edited files that no root module of the checkout reads. They may have calls of the `unread`
    /// ones, such as the units of a stack that is not generated.
    fn unread_files(
        &self,
        roots: &[(NamedRoot, RootCalls<'_>)],
        unread: &BTreeSet<&str>,
        edits: &EditedFiles,
    ) -> Vec<SkippedCall> {
        let search = self.search;
        let mut read: BTreeSet<_> =
            self.found.iter().map(|root| search.path_of(&root.dir)).collect();
        for (root, calls) in roots {
            read.extend(calls.paths(&root.module, search).into_iter().flatten());
        }

        let mut skipped = Vec::new();
        for (dir, files) in edits.0.iter().filter(|(dir, _)| !read.contains(*dir)) {
            let Some(name) = name_in(search.scope, dir) else { continue };
            let is_named = self.entries.get(name).is_some_and(|own| !own.moved.is_empty());
            if is_named || search.is_excluded(name) || !search.old.configured.contains(dir) {
                continue;
            }

            for path in files.keys().map(|file| clean_path(&format!("{dir}/{file}"))) {
                if search.new.configuration.contains_key(&path) && !read.contains(&path) {
                    skipped.push(SkippedCall {
                        package: None,
                        reason: self.unread_reason(),
                        root_name: unread.contains(name).then(|| name.to_owned()),
                        location: Some(Location::new(search.top.join(path), 1)),
                    });
                }
            }
        }
        skipped
    }
}
