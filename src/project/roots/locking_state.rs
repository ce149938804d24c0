//! The state of one root module during a run: its requirements, its old and new locks, and the
//! results so far.
//!
//! `install` and `lock` both select a version of each provider, collect the hashes of its packages
//! and write the lock file last. They differ in what they do with a package.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use provender_configuration::RootModuleKind;
use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockOwner, MODULE_LOCK_NAME, ProviderLock, ProviderLocks,
};
use provender_foundation::address::{PackageId, Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ErrorScope, Hint, Suggestion, hint, warning,
};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;
use provender_packages::cache::PackageCache;
use provender_packages::report::{
    Action, ModuleOutcome, PackageOutcome, Reporter, Summary, WriteMode, pluralize,
};

use crate::resolve::{ProviderConstraints, ResolvedRoot};
use crate::roots::configured_root::ConfiguredRoot;
use crate::roots::lock_hashes::{HashCommand, HashRules};
use crate::roots::lost_platforms::{ShrunkEntry, warn_about_lost_platforms};

const INHERITED_HINT: &str = "the unit uses the `.terraform.lock.hcl` of its source; to change an entry, first copy that file into the unit";

/// The commands that track their root modules in a `LockingState`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockingCommand {
    Install,
    Lock,
}

/// How a command works on its root modules.
#[derive(Clone, Copy)]
pub struct LockingSettings<'r> {
    /// Selects the wording and the hints of errors.
    pub command: LockingCommand,
    pub write_mode: WriteMode,
    pub reporter: &'r dyn Reporter,
}

impl LockingSettings<'_> {
    /// The verb in "cannot VERB ...".
    pub fn verb(self) -> &'static str {
        self.write_mode.verb(match self.command {
            LockingCommand::Install => "install",
            LockingCommand::Lock => "lock",
        })
    }
}

/// Collects the new provider locks and the results of one root module during `install` or `lock`.
///
/// `PendingInstall` and `LockPlan` each create one, which their concurrent package tasks share.
/// Register each package with `add_pending_package`, and report it exactly once with `record` or
/// `record_failure`. `take_locks` returns the new locks once, when no package is pending and no
/// failure forbids writing them.
pub struct LockingState<'r> {
    pub root: &'r ConfiguredRoot<'r>,
    pub(crate) options: LockingSettings<'r>,
    pub resolved: ResolvedRoot,
    /// The selected providers that get no packages and no new entry.
    pub(crate) skipped: BTreeSet<ProviderAddr>,
    /// The constraints for new entries, where they differ from those of the selection.
    pub(crate) constraints: ProviderConstraints,
    /// Entries of another root module. A new entry of the same version starts with their hashes.
    pub adopted: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// Whether its locks come from a merge conflict, which stays on disk after any error.
    pub(crate) is_merge: bool,
    /// Whether the module lock changes if it only lacks the comments on its calls.
    pub(crate) adds_comments: bool,
    results: RefCell<LockingResults>,
}

/// The results so far.
#[derive(Default)]
struct LockingResults {
    summary: Summary,
    /// The new locks, until they are taken to be written.
    locks: Option<ProviderLocks>,
    /// The number of unfinished packages.
    pending: usize,
    /// Whether a failure keeps the lock file from being written.
    has_failed: bool,

    /// The written entries that have fewer platforms than those that they replaced.
    shrunk: Vec<ShrunkEntry>,
    /// The lock entries that gain checksums although one of their old hashes matches no known
    /// package.
    unattributed: BTreeSet<(ProviderAddr, Version)>,
}

impl<'r> LockingState<'r> {
    /// Starts with the existing locks. `modules` has the results for the module calls so far.
    pub(crate) fn new(
        root: &'r ConfiguredRoot<'r>,
        options: LockingSettings<'r>,
        resolved: ResolvedRoot,
        modules: Summary,
    ) -> Self {
        let results = LockingResults {
            summary: label_with_root(modules, options.verb(), root),
            locks: Some(resolved.locks().on_disk.clone()),
            ..LockingResults::default()
        };
        Self {
            root,
            options,
            resolved,
            skipped: BTreeSet::new(),
            constraints: ProviderConstraints::new(),
            adopted: BTreeMap::new(),
            is_merge: false,
            adds_comments: false,
            results: RefCell::new(results),
        }
    }

    /// The selected providers that are not skipped.
    pub(crate) fn providers(
        &self,
    ) -> impl Iterator<Item = (&ProviderAddr, &Result<Version, Diagnostic>)> {
        self.resolved.providers().filter(|(addr, _)| !self.skipped.contains(addr))
    }

    /// Adds further results for its modules.
    pub(crate) fn add_modules(&self, modules: Summary) {
        let summary = &mut self.results.borrow_mut().summary;
        summary.merge(label_with_root(modules, self.options.verb(), self.root));
        summary.modules.sort_by(|a, b| a.key.cmp(&b.key));
    }

    pub(crate) fn tool(&self) -> Tool {
        self.root.module.tool
    }

    /// The providers that have a version. Records a failure for each of the others.
    pub(crate) fn selected_versions(&self) -> Vec<(&ProviderAddr, &Version)> {
        let mut selected = Vec::new();
        for (addr, version) in self.providers() {
            match version {
                Ok(version) => selected.push((addr, version)),
                Err(error) => self.fail(error.clone()),
            }
        }
        selected
    }

    /// The entry in the root module's lock file, if it has the same version.
    pub(crate) fn existing_lock(&self, id: &PackageId) -> Option<&Arc<ProviderLock>> {
        let lock = self.resolved.locks().usable.providers.get(&id.addr);
        lock.filter(|lock| lock.version == id.version)
    }

    /// The entry that a unit takes from its remote source, if it has the same version.
    fn inherited_lock(&self, id: &PackageId) -> Option<&Arc<ProviderLock>> {
        self.resolved.required().inherited_lock(&id.addr).filter(|lock| lock.version == id.version)
    }

    fn adopted_lock(&self, id: &PackageId) -> Option<&Arc<ProviderLock>> {
        let lock = self.adopted.get(&id.addr).filter(|lock| lock.version == id.version);
        if self.existing_lock(id).is_none() { lock } else { None }
    }

    /// The hashes that the package has to match, whether they are locked, adopted or inherited.
    /// Empty for a new version.
    pub(crate) fn existing_hashes(&self, id: &PackageId) -> &[PackageHash] {
        self.existing_lock(id)
            .or(self.adopted_lock(id))
            .or(self.inherited_lock(id))
            .map_or(&[], |lock| &lock.hashes)
    }

    /// The hashes that the new locks have for the version of `id` so far.
    pub(crate) fn new_hashes(&self, id: &PackageId) -> Vec<PackageHash> {
        let results = self.results.borrow();
        let lock = results.locks.as_ref().and_then(|locks| locks.providers.get(&id.addr));
        let lock = lock.filter(|lock| lock.version == id.version);
        lock.map(|lock| lock.hashes.clone()).unwrap_or_default()
    }

    /// The rules by which `command` changes the entry of package `id`.
    pub(crate) fn hash_rules(&self, command: HashCommand, id: &PackageId) -> HashRules<'_> {
        // A new entry cannot leave out a package that matches no hash, so that needs a verdict.
        let command = if self.adopted_lock(id).is_some() { HashCommand::Lock } else { command };
        HashRules { tool: self.tool(), command, locked: self.existing_hashes(id) }
    }

    /// The new lock of a package: the existing hashes of its version, and the `added` ones.
    pub(crate) fn new_lock(&self, id: &PackageId, added: Vec<PackageHash>) -> Arc<ProviderLock> {
        let selected = || self.resolved.constraints().get(&id.addr);
        let constraints = match self.existing_lock(id) {
            _ if self.root.module.kind == RootModuleKind::Stack => None,
            Some(existing) if self.resolved.required().lacks_constraints() => {
                Some(&existing.constraints)
            }
            Some(_) | None => self.constraints.get(&id.addr).or_else(selected),
        };

        let constraints = constraints.cloned().unwrap_or_default();
        let hashes: BTreeSet<_> = self.existing_hashes(id).iter().cloned().chain(added).collect();
        let hashes = hashes.into_iter().collect();
        Arc::new(ProviderLock { version: id.version.clone(), constraints, hashes })
    }

    /// Keeps the entries that have a hash for each of the usual platforms, without asking their
    /// source which platforms these are. Does nothing if the user names other platforms.
    pub(crate) fn keep_complete_entries(&mut self) {
        let platforms = &self.root.platforms;
        let current = BTreeSet::from([Platform::current()]);
        if platforms != self.root.project_platforms.unwrap_or(&current) {
            return;
        }

        let mut kept = BTreeMap::new();
        for (addr, version) in self.providers() {
            let Ok(version) = version.clone() else { continue };
            let id = PackageId { addr: addr.clone(), version, platform: Platform::current() };

            let existing = self.existing_lock(&id);
            if existing.is_some_and(|lock| lock.count_hashes(HashScheme::H1) >= platforms.len()) {
                kept.insert(addr.clone(), self.new_lock(&id, Vec::new()));
            }
        }

        self.skipped.extend(kept.keys().cloned());
        if let Some(locks) = &mut self.results.get_mut().locks {
            locks.providers.extend(kept);
        }
    }

    /// The text of its lock file with these locks.
    pub(crate) fn render(&self, locks: &ProviderLocks) -> String {
        if self.root.module.kind == RootModuleKind::Stack {
            locks.render_for_stack()
        } else {
            locks.render(self.resolved.header_tool())
        }
    }

    /// Drops the old locks that `is_kept` does not match.
    pub(crate) fn retain_locks(&self, is_kept: impl Fn(&ProviderAddr) -> bool) {
        if let Some(locks) = &mut self.results.borrow_mut().locks {
            locks.providers.retain(|addr, _| is_kept(addr));
        }
    }

    /// Registers one more package to wait for. After a failure, registers nothing and returns
    /// `false`, because a root module gets all of its packages or none.
    pub(crate) fn add_pending_package(&self) -> bool {
        let mut results = self.results.borrow_mut();
        if results.pending == 0 && !results.has_failed {
            self.options.reporter.on_root_pending();
        }

        results.pending += usize::from(!results.has_failed);
        !results.has_failed
    }

    /// Whether a package, a module or the root module itself has failed so far.
    pub fn has_errors(&self) -> bool {
        self.results.borrow().summary.errors().next().is_some()
    }

    /// Whether a failure keeps the lock files from being written.
    ///
    /// A failed module usually does not stop the providers. In a move to the other tool and in a merge,
    /// every error does.
    pub(crate) fn has_failed(&self) -> bool {
        let needs_both = self.resolved.tool_change().is_move || self.is_merge;
        self.results.borrow().has_failed || (needs_both && self.has_errors())
    }

    /// Whether there are unfinished packages.
    pub(crate) fn has_pending_packages(&self) -> bool {
        self.results.borrow().pending > 0
    }

    /// Records the result for an expected package, with its new lock.
    pub(crate) fn record(&self, outcome: PackageOutcome, lock: Option<Arc<ProviderLock>>) {
        let previous = self.resolved.locks().provider_version(&outcome.id.addr);
        let previous = previous.filter(|version| **version != outcome.id.version).cloned();
        let was_locked = self.existing_lock(&outcome.id).is_some_and(|old| !old.hashes.is_empty());
        let outcome =
            PackageOutcome { previous, was_locked, root: self.root.name.clone(), ..outcome };

        let mut results = self.results.borrow_mut();
        if let Some(lock) = lock
            && let Some(locks) = &mut results.locks
        {
            add_lock(locks, &outcome.id.addr, lock);
        }

        // `install` does not report the packages of other platforms, which it only hashes.
        if self.options.command == LockingCommand::Install
            && matches!(outcome.action, Action::Locked | Action::Skipped)
        {
            self.options.reporter.on_download_end(&outcome.id);
        } else {
            self.options.reporter.on_finish(&outcome);
            results.summary.packages.push(outcome);
        }

        results.pending -= 1;
        if results.pending == 0 {
            self.options.reporter.on_root_finish();
        }
    }

    /// Records that an expected package is left out.
    pub(crate) fn record_skipped(&self, id: &PackageId) {
        self.record(PackageOutcome::new(id.clone(), Action::Skipped, None, None), None);
    }

    /// Records that an expected package failed. The lock file does not change then.
    pub(crate) fn record_failure(&self, id: &PackageId, mut error: Diagnostic) {
        // The other hints of a mismatch assume that the root module has a lock file.
        if error.kind() == ErrorKind::Verification && self.inherited_lock(id).is_some() {
            error = error.hint_first(INHERITED_HINT);
        }

        self.results.borrow_mut().has_failed = true;
        self.record(PackageOutcome::from_error(id.clone(), self.with_context(error)), None);
    }

    /// Records why a provider that the run can do without is left out. That fails nothing.
    pub(crate) fn add_optional_failure(&self, error: Diagnostic) {
        self.results.borrow_mut().summary.optional_failures.push(error);
    }

    /// Records a failure that does not belong to a single package. The lock file does not change
    /// then.
    pub(crate) fn fail(&self, error: Diagnostic) {
        let error = self.with_context(error);
        let mut results = self.results.borrow_mut();
        results.has_failed = true;

        // The same failure may concern several platforms.
        if !results.summary.failures.contains(&error) {
            results.summary.failures.push(error);
        }
    }

    fn with_context(&self, mut error: Diagnostic) -> Diagnostic {
        let lacks_registry = error.chain().any(|cause| cause.scope() == Some(&ErrorScope::Host));
        // `lock` asks the registries unless the user has a mirror.
        let has_mirror = self.root.mirror_option.is_some();
        if self.options.command == LockingCommand::Lock && lacks_registry && !has_mirror {
            error = error.hint("without access to the registry, use a mirror with `--mirror DIR`");
        }

        self.root.error(self.options.verb(), error)
    }

    /// The error if the new locks lack a provider that the unit's source locks, and that the unit may
    /// require. They would hide the source's file, and `init` would accept any package (promise 3).
    ///
    /// `None` if there are no locks to write.
    pub fn lost_entry_error(&self) -> Option<Diagnostic> {
        let results = self.results.borrow();
        let new = &results.locks.as_ref()?.providers;
        if self.has_failed() || new.is_empty() {
            return None;
        }

        let mut inherited = self.resolved.required().providers_to_inherit();
        let lost = inherited.find(|addr| !new.contains_key(addr))?;

        let message = format!("the unit gets no lock file, because that would lack `{lost}`");
        Some(ErrorKind::Difference.error(message).hint(INHERITED_HINT))
    }

    /// Removes and returns the new locks, unless something failed or is unfinished, or they have
    /// been taken already.
    pub(crate) fn take_locks(&self) -> Option<ProviderLocks> {
        if self.has_pending_packages() || self.has_failed() {
            return None;
        }

        self.results.borrow_mut().locks.take()
    }

    /// The new locks so far, unless they have been taken.
    pub(crate) fn peek_locks(&self) -> Option<ProviderLocks> {
        self.results.borrow().locks.clone()
    }

    /// The packages that have failed so far, with their errors.
    pub fn failed_packages(&self) -> Vec<(PackageId, Diagnostic)> {
        let packages = &self.results.borrow().summary.packages;
        let failure = |outcome: &PackageOutcome| Some((outcome.id.clone(), outcome.error.clone()?));
        packages.iter().filter_map(failure).collect()
    }

    /// Whether the version of `id` is new in the lock file, or the file gets further hashes.
    pub(crate) fn writes_entry(&self, id: &PackageId) -> bool {
        let entry = self.resolved.locks().on_disk.providers.get(&id.addr);
        let is_locking = |action: &Action| matches!(action, Action::Locked | Action::WouldLock);

        entry.is_none_or(|entry| entry.version != id.version)
            || self.results.borrow().summary.packages.iter().any(|new| is_locking(&new.action))
    }

    /// The packages that `--check` would lock.
    pub(crate) fn would_lock(&self) -> Vec<PackageId> {
        let packages = &self.results.borrow().summary.packages;
        let locked = packages.iter().filter(|outcome| outcome.action == Action::WouldLock);
        locked.map(|outcome| outcome.id.clone()).collect()
    }

    /// Records that a lock file would change.
    pub(crate) fn add_difference(&self, difference: Diagnostic) {
        self.results.borrow_mut().summary.differences.push(difference);
    }

    /// Records a failure for each lock file that would change.
    pub(crate) fn fail_on_differences(&self, hint: &Hint) {
        let differences = self.results.borrow().summary.differences.clone();
        for difference in differences {
            self.fail(difference.hint(hint.clone()));
        }
    }

    /// Records that `install` leaves lock entries for `lock` to update.
    pub(crate) fn mark_needs_lock(&self) {
        self.results.borrow_mut().summary.needs_lock = true;
    }

    /// Whether the lock file at `path` was written.
    pub fn has_written(&self, path: &Path) -> bool {
        self.results.borrow().summary.written_lock_files.iter().any(|name| path.ends_with(name))
    }

    /// Records that the lock entry of `id` gains checksums although one of its old hashes matches
    /// no known package.
    pub(crate) fn record_unattributed(&self, id: &PackageId) {
        self.results.borrow_mut().unattributed.insert((id.addr.clone(), id.version.clone()));
    }

    /// Names the providers that the `new` locks no longer have, except those that have moved.
    fn note_removed_providers(&self, new: &ProviderLocks) {
        for addr in self.resolved.locks().on_disk.providers.keys() {
            if new.providers.contains_key(addr) || self.resolved.tool_change().replaces(addr) {
                continue;
            }

            let text = format!("removed `{addr}`, which is no longer required");
            let for_all = format!("removed `{addr}` where it is no longer required");
            self.options.reporter.note_in_root(&text.into(), Some(&for_all));
        }
    }

    /// Records that the `new` locks were written. Notes the entries that they remove, and keeps what
    /// [`report_written_locks`] needs to know about them.
    pub(crate) fn record_written_locks(&self, new: &ProviderLocks) {
        self.note_removed_providers(new);

        let mut results = self.results.borrow_mut();
        let on_disk = &self.resolved.locks().on_disk.providers;
        for (addr, entry) in &new.providers {
            let counterpart = addr.with_default_registry(self.tool().other());
            let old = on_disk.get_key_value(addr).or_else(|| on_disk.get_key_value(&counterpart?));
            let shrunk =
                old.and_then(|old| ShrunkEntry::new(old, (addr, entry), &results.summary.packages));
            results.shrunk.extend(shrunk);
        }

        results.summary.written_lock_files.push(LOCK_FILE_NAME);
    }

    /// Whether the run has written a lock file, or a preview has found a difference.
    fn changes_files(&self) -> bool {
        let summary = &self.results.borrow().summary;
        let has_changes = !summary.written_lock_files.is_empty() || !summary.differences.is_empty();
        has_changes && !self.has_errors()
    }

    /// Changes `Locked` outcomes to `Skipped`, because the lock file does not change.
    pub(crate) fn revert_locked_outcomes(&self) {
        let packages = &mut self.results.borrow_mut().summary.packages;
        let locked = packages.iter_mut().filter(|outcome| outcome.action == Action::Locked);
        let reverted = locked.map(|outcome| outcome.action = Action::Skipped).count();

        if reverted > 0 {
            self.options.reporter.on_locks_discarded(self.root.name.as_deref());
            let text = "note: lock files are unchanged where a package could not be locked";
            self.options.reporter.note(text);
        }
    }

    pub(crate) fn into_summary(self) -> Summary {
        let mut summary = self.results.into_inner().summary;
        summary.sort();
        summary
    }
}

/// Adds a lock. Its hashes join those that are locked for the same version.
fn add_lock(locks: &mut ProviderLocks, addr: &ProviderAddr, mut lock: Arc<ProviderLock>) {
    if let Some(existing) = locks.providers.get(addr) {
        merge_if_same_version(&mut lock, existing);
    }
    locks.providers.insert(addr.clone(), lock);
}

/// Adds the hashes of `other` to `lock` if both have the same version.
pub(super) fn merge_if_same_version(lock: &mut Arc<ProviderLock>, other: &ProviderLock) {
    if lock.version == other.version {
        let hashes: BTreeSet<_> = lock.hashes.iter().chain(&other.hashes).cloned().collect();
        Arc::make_mut(lock).hashes = hashes.into_iter().collect();
    }
}

/// Adds the root module's name to the results for its modules, if the run has several.
fn label_with_root(modules: Summary, verb: &'static str, root: &ConfiguredRoot<'_>) -> Summary {
    let label = |error: Diagnostic| root.error(verb, error);
    let outcome = |module: ModuleOutcome| ModuleOutcome {
        error: module.error.map(label),
        root: root.name.clone(),
        ..module
    };

    Summary {
        modules: modules.modules.into_iter().map(outcome).collect(),
        failures: modules.failures.into_iter().map(label).collect(),
        ..modules
    }
}

/// Reports the changes to lock files that the user should check.
pub fn report_written_locks(states: &[&LockingState<'_>], cache: Option<&PackageCache>) {
    report_moves(states.iter().copied().filter(|state| state.changes_files()));
    note_older_installed_modules(states);

    let mut shrunk = Vec::new();
    for state in states {
        let results = state.results.borrow();
        shrunk.extend(results.shrunk.iter().map(|entry| (state.root, entry.clone())));
    }
    warn_about_lost_platforms(&shrunk, cache);

    warn_about_unattributed_hashes(states);
}

/// Prints one line for each cause that has moved the lock files of `states`, or would move them.
pub fn report_moves<'s, 'r: 's>(states: impl IntoIterator<Item = &'s LockingState<'r>>) {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for state in states {
        // A unit that only starts from the file of its source has had no tool before.
        let root = &state.root.module;
        let choice = root.tool_choice();
        let is_from_remote_source = root.lock_files.providers.owner == LockOwner::RemoteSource;
        if state.resolved.tool_change().is_move && choice.is_named() && !is_from_remote_source {
            groups.entry((choice.tool, choice.cause)).or_default().push(state);
        }
    }

    for ((tool, cause), states) in groups {
        let options = states[0].options;
        let verb = match options.write_mode {
            WriteMode::Write => "moving",
            WriteMode::DryRun => "would move",
        };
        let subject = match &states[0].root.name {
            Some(_) => pluralize(states.len(), "root module"),
            None => "the lock files".to_owned(),
        };

        let old = tool.other();
        let line = format!("{verb} {subject} from `{old}` to `{tool}` because of {cause}");
        options.reporter.on_tool_change(&line);
    }
}

/// Names the new module entries that have the installed version, although a fresh `init` selects a
/// newer one. Colleagues and CI may have deployed that one, and would now go back.
fn note_older_installed_modules(states: &[&LockingState<'_>]) {
    let Some(first) = states.first() else { return };

    let mut notes = Vec::new();
    for state in states.iter().filter(|state| state.has_written(Path::new(MODULE_LOCK_NAME))) {
        for (key, called) in state.resolved.calls() {
            let (Some(locked), Some(newer)) = (&called.version, &called.newer) else { continue };
            let source = called.call.source.id();

            let note = hint!(
                "note: locked the installed `{source}` {locked}, but a fresh `init` selects {newer}"
            );
            let upgrade = hint!("to lock that, run ", Suggestion::relock(key.address()));
            notes.push(note.and(upgrade).for_roots(state.root.name.as_deref()));
        }
    }

    for note in Hint::merge(notes) {
        first.options.reporter.suggest(&note);
    }
}

/// Warns once for each release with a locked hash that matches no known package. The hash may be
/// for a custom build, so this is not an error.
fn warn_about_unattributed_hashes(states: &[&LockingState<'_>]) {
    let mut releases = BTreeSet::new();
    for state in states.iter().filter(|state| state.has_written(Path::new(LOCK_FILE_NAME))) {
        releases.extend(state.results.borrow().unattributed.iter().cloned());
    }

    for (addr, version) in releases {
        let problem = warning!(
            "added the checksums of `{addr}` {version} beside a locked hash that may belong to a replaced package"
        );
        problem.hint(hint!("run ", Suggestion::VerifyPublished, " to check it")).warn();
    }
}
