//! The calls of one root module in the checkout, held against the module lock of the new revision.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{MODULE_LOCK_NAME, ModuleLock};
use provender_configuration::{
    DependencyGraph, GraphCall, ModuleWalk, RootModule, UnresolvedCall, is_configuration_file,
};
use provender_foundation::address::{CallKey, ModuleSource, clean_path, split_subdir};
use provender_foundation::diagnostic::Location;
use provender_packages::module::{find_lock_entry, start_walk};

use crate::changes::{ChangedEntries, DependencyAddr, MovedEntry};
use crate::diff::edits::{Edit, EditedFiles};
use crate::diff::unlocked::UnlockedSearch;
use crate::impact::{SkipReason, SkippedCall};

/// What is read of a root module that has a module lock in either revision.
pub(super) struct RootCalls<'e> {
    /// The directory of its module lock, as seen from `--chdir`.
    pub(super) name: String,
    pub(super) lock: Arc<ModuleLock>,
    pub(super) entries: &'e ChangedEntries,
    /// `None` if the root module cannot be read.
    pub(super) walk: Option<ModuleWalk>,
    /// The calls of remote modules that the walk has found.
    pub(super) calls: Vec<UnresolvedCall>,
}

/// The changed calls of the user's own files.
pub(super) struct ChangedCalls<'e> {
    /// Each with the label of its block.
    pub(super) moved: Vec<(UnresolvedCall, String, &'e MovedEntry)>,
    pub(super) skipped: Vec<SkippedCall>,
}

/// The two revisions, and the files that differ between them.
#[derive(Clone, Copy)]
pub(super) struct Revisions<'r> {
    pub(super) search: &'r UnlockedSearch<'r>,
    pub(super) edits: &'r EditedFiles,
}

impl<'e> RootCalls<'e> {
    /// Whether the lock files alone cannot show all calls that have changed.
    pub(super) fn needs_edits(&self, root: &RootModule, search: &UnlockedSearch<'_>) -> bool {
        self.is_partly_read() || !self.entries.added.is_empty() || self.hides_files(root, search)
    }

    /// The source of a unit, if its download may show changed calls. A unit's own files are read together
    /// with it.
    pub(super) fn needed_source(
        &self,
        root: &RootModule,
        revisions: Revisions<'_>,
    ) -> Option<&UnresolvedCall> {
        let source = self.unit_source()?;
        let mut edited = revisions.edits.in_dir(&revisions.search.path_of(&root.dir));

        let is_needed = self.entries.moved.keys().any(|key| *key != source.key)
            || edited.any(|(name, _)| is_configuration_file(name));
        is_needed.then_some(source)
    }

    /// The directories with the user's modules, and the files of a unit, as a snapshot names them.
    pub(super) fn paths(
        &self,
        root: &RootModule,
        search: &UnlockedSearch<'_>,
    ) -> [BTreeSet<String>; 2] {
        let dirs = self.walk.iter().flat_map(ModuleWalk::own_dirs).chain([root.dir.clone()]);
        let files = root.unit_files().into_iter();
        [
            dirs.map(|dir| search.path_of(&dir)).collect(),
            files.map(|file| search.path_of(&file)).collect(),
        ]
    }

    /// Sorts the changed calls into those that can be compared, and the others. Blocks the thread.
    pub(super) fn changed_calls(
        &self,
        root: &RootModule,
        revisions: Revisions<'_>,
    ) -> ChangedCalls<'e> {
        let mut changed =
            ChangedCalls { moved: Vec::new(), skipped: self.unread_calls(root, revisions) };
        let Some(walk) = &self.walk else { return changed };

        let is_changed = |call: &&UnresolvedCall| {
            call.needs_lock_entry()
                && (self.entries.moved.contains_key(&call.key)
                    || self.entries.added.contains(&call.key)
                    || find_lock_entry(&self.lock, call).is_none())
        };
        let calls: Vec<_> = self.calls.iter().filter(is_changed).collect();
        changed.skipped.extend(self.localized_calls(root, walk));
        if calls.is_empty() {
            return changed;
        }

        let graph = walk.graph();
        let mut added = Vec::new();
        for call in calls {
            let Some(written) = written_call(&graph, &call.key) else { continue };
            if DependencyGraph::is_downloaded(&written.location) {
                continue;
            }

            if find_lock_entry(&self.lock, call).is_none() {
                changed.skipped.push(self.skip_call(call, SkipReason::OutdatedLock));
            } else if let Some(entry) = self.entries.moved.get(&call.key) {
                changed.moved.push((call.clone(), written.name.clone(), entry));
            } else {
                added.push(call);
            }
        }

        let unlocked = self.changed_before_locking(root, revisions, &graph, added).into_iter();
        changed
            .skipped
            .extend(unlocked.map(|call| self.skip_call(call, SkipReason::OldCallNotLocked)));
        changed
    }

    fn unit_source(&self) -> Option<&UnresolvedCall> {
        self.calls.iter().find(|call| call.key.is_unit_source())
    }

    fn has_root_module(&self) -> bool {
        self.walk.as_ref().is_some_and(|walk| walk.modules.contains_key(""))
    }

    /// Whether the root module, or the source of one of its calls, is invalid or cannot be computed.
    fn is_partly_read(&self) -> bool {
        self.walk.as_ref().is_none_or(|walk| !walk.failures.is_empty())
            || (!self.has_root_module() && self.unit_source().is_none())
    }

    /// Whether this is a unit with `.tf` files of its own, which are unread for lack of its source.
    fn hides_files(&self, root: &RootModule, search: &UnlockedSearch<'_>) -> bool {
        self.unit_source().is_some()
            && !self.has_root_module()
            && search.new.has_module_files(&search.path_of(&root.dir))
    }

    /// What may have changed in the parts that cannot be read.
    fn unread_calls(&self, root: &RootModule, revisions: Revisions<'_>) -> Vec<SkippedCall> {
        let hides_calls = self.hides_files(root, revisions.search)
            && self.needed_source(root, revisions).is_some();
        if !self.is_partly_read() && !hides_calls {
            return Vec::new();
        }

        let mut packages = BTreeSet::new();
        for (key, entry) in &self.entries.moved {
            // The callers of an entry tell whether it is in a download.
            let is_seen = |call: &UnresolvedCall| {
                key.strip_prefix(call.key.as_str())
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
            };
            if !self.calls.iter().any(is_seen) {
                packages.insert(Some(entry.change.package.clone()));
            }
        }
        if packages.is_empty() && !self.edits(root, revisions).is_empty() {
            packages.insert(None);
        }

        let failure = self.walk.as_ref().and_then(|walk| walk.failures.first());
        let own = failure
            .map(|failure| &failure.location)
            .filter(|at| at.file.starts_with(revisions.search.top));
        let skip = |package| self.skip(package, SkipReason::UnreadableRoot, own.cloned());
        packages.into_iter().map(skip).collect()
    }

    /// The calls that have a lock entry in either revision, but now have a local source.
    fn localized_calls(&self, root: &RootModule, walk: &ModuleWalk) -> Vec<SkippedCall> {
        let mut skipped = Vec::new();
        for key in self.entries.removed.keys().chain(self.lock.calls.keys()) {
            let location = if key.is_unit_source() {
                let is_local = self.has_root_module() && self.unit_source().is_none();
                let unit = if is_local { root.read_unit().ok().flatten() } else { None };
                unit.map(|unit| unit.source_location.clone())
            } else if let Some(ModuleSource::Local(_)) = walk.source_of(key) {
                written_call(&walk.graph(), key).map(|call| call.location.clone())
            } else {
                None
            };

            if location.as_ref().is_some_and(|at| !DependencyGraph::is_downloaded(at)) {
                let package = self.entries.removed.get(key).cloned();
                skipped.push(self.skip(package, SkipReason::LocalSource, location));
            }
        }
        skipped
    }

    /// Those of the newly locked `calls` that the old revision has with another source or version.
    fn changed_before_locking<'c>(
        &self,
        root: &RootModule,
        revisions: Revisions<'_>,
        graph: &DependencyGraph,
        mut calls: Vec<&'c UnresolvedCall>,
    ) -> Vec<&'c UnresolvedCall> {
        let search = revisions.search;
        if calls.is_empty() || !search.old.configured.contains(&search.path_of(&root.dir)) {
            return Vec::new();
        }
        let edits = self.edits(root, revisions);
        if edits.is_empty() {
            return Vec::new();
        }

        // A file that is gone cannot be read again. If the root module had a module lock, all remote calls
        // of that file have had entries.
        let lock_dir = clean_path(&format!("{}/{}", search.scope, self.name));
        let had_lock = search.old.file(&lock_dir, MODULE_LOCK_NAME).is_some();
        let old = old_graph(root, search, &edits);
        if !had_lock && (old.is_none() || edits.values().any(|edit| matches!(edit, Edit::Lost))) {
            return calls;
        }

        let old = old.unwrap_or_default();
        calls.retain(|call| has_changed(call, &old, graph));
        calls
    }

    /// The edited files of this root module, by their paths from the top of the repository.
    fn edits<'r>(&self, root: &RootModule, revisions: Revisions<'r>) -> BTreeMap<String, &'r Edit> {
        let [dirs, files] = self.paths(root, revisions.search);

        let mut edits = BTreeMap::new();
        for dir in &dirs {
            let edited = revisions.edits.in_dir(dir);
            edits.extend(edited.map(|(name, edit)| (clean_path(&format!("{dir}/{name}")), edit)));
        }
        for file in files {
            edits.extend(revisions.edits.get(&file).map(|edit| (file, edit)));
        }
        edits
    }

    pub(super) fn skip_call(&self, call: &UnresolvedCall, reason: SkipReason) -> SkippedCall {
        self.skip(Some(package_of(&call.source)), reason, Some(call.location.clone()))
    }

    fn skip(
        &self,
        package: Option<DependencyAddr>,
        reason: SkipReason,
        location: Option<Location>,
    ) -> SkippedCall {
        SkippedCall { package, reason, root_name: Some(self.name.clone()), location }
    }
}

/// The calls of `root` with the old texts of its `edits`; `None` if these are invalid.
fn old_graph(
    root: &RootModule,
    search: &UnlockedSearch<'_>,
    edits: &BTreeMap<String, &Edit>,
) -> Option<DependencyGraph> {
    let mut texts = BTreeMap::new();
    for (path, edit) in edits {
        let path = search.top.join(path);
        let text = match edit {
            Edit::Changed(text) => text.as_str(),
            Edit::Added if path.extension().is_some_and(|end| end == "json") => "{}",
            Edit::Added | Edit::Lost => "",
        };
        texts.insert(path, text.to_owned());
    }

    let mut root = root.clone();
    root.repository = root.repository.with_overlay(texts);
    let mut walk = start_walk(&root).ok()?;
    walk.advance();
    Some(walk.graph())
}

/// Whether `old` has `call` with another source or version, under its key or one that `new` lacks.
fn has_changed(call: &UnresolvedCall, old: &DependencyGraph, new: &DependencyGraph) -> bool {
    let differs =
        |old: &GraphCall| old.source != call.source || old.constraints != call.constraints;
    if let Some(old) = written_call(old, &call.key) {
        return differs(old);
    }

    let package = package_of(&call.source);
    let mut renamed = old.calls().filter(|(key, _, old)| {
        !new.modules.contains_key(*key) && package_of(&old.source) == package
    });
    renamed.any(|(_, _, old)| differs(old))
}

fn written_call<'g>(graph: &'g DependencyGraph, key: &CallKey) -> Option<&'g GraphCall> {
    graph.modules.get(key)?.call.as_ref()
}

/// The package as the changes of a module lock name it, which is without a subdirectory.
fn package_of(source: &ModuleSource) -> DependencyAddr {
    match DependencyAddr::from_source(source) {
        DependencyAddr::Remote(source) => DependencyAddr::Remote(split_subdir(&source).package),
        package @ (DependencyAddr::Provider(_) | DependencyAddr::Module(_)) => package,
    }
}
