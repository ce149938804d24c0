//! The one check of installed modules. It changes nothing, and finds what `install` would replace.
//! The tool ignores the module lock, and would plan with stale modules (promise 4).
//!
//! It follows the calls as `install` does. Where a call cannot be followed, the manifest stands in
//! for it, because the tool only runs if the two agree. [`ModuleDrift`] is the result for the shim,
//! and `findings` has that for `verify`.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource, Release, SourceAuthor};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Location, ReasonDetail, ReasonKind,
};
use provender_foundation::fs;
use provender_foundation::hash::CommitId;

use crate::gate::Purpose;
use crate::module::error::ModuleInstallError;
use crate::module::install::changes::ModuleChanges;
use crate::module::install::decision::ChangedFiles;
use crate::module::install::installed::{InstallState, InstalledTree, KeptModule};
use crate::module::install::installer::ModuleInstaller;
use crate::module::install::manifest_format::MODULES_MANIFEST_NAME;
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::unlocked::pinned_commit;
use crate::module::lock::entries::{find_lock_entry, find_pinning_entry};
use crate::report::Destination;

/// Why `install` would not keep the module of a call.
pub(super) enum Problem {
    Missing,
    /// The installed module has another source or version.
    OtherPackage,
    /// The files differ from the package in this way.
    Changed(String),
    Uncompared(ModuleInstallError),
}

/// The installed modules of a root module, and the calls that have been compared with them.
pub(super) struct TreeCheck<'c> {
    pub(super) root: &'c RootModule,
    pub(super) tree: InstalledTree<'c>,
    jobs: usize,
    /// The calls of modules that are not local.
    pub(super) calls: BTreeMap<CallKey, UnresolvedCall>,
    pub(super) problems: BTreeMap<CallKey, Problem>,
    denials: BTreeMap<CallKey, Diagnostic>,
    /// The directory from which each module that stays has to be loaded, as the manifest spells it.
    pub(super) dirs: BTreeMap<CallKey, String>,
    /// The modules that stay although they differ from their packages.
    pub(super) changed: Vec<(CallKey, ModuleChanges)>,
    warnings: Vec<Diagnostic>,
    /// The keys of the calls that could not be followed.
    unresolved: Vec<String>,
}

impl<'c> TreeCheck<'c> {
    /// Fails if the module manifest cannot be read.
    pub(super) fn new(
        installer: &'c ModuleInstaller<'_>,
        root: &'c RootModule,
        modules_dir: &'c ModulesDir,
        lock: &'c ModuleLock,
    ) -> Result<Self, Diagnostic> {
        Ok(Self {
            root,
            tree: installer.read_tree(root, modules_dir, lock, Destination::Preview)?,
            jobs: installer.jobs,
            calls: BTreeMap::new(),
            problems: BTreeMap::new(),
            denials: BTreeMap::new(),
            dirs: BTreeMap::new(),
            changed: Vec::new(),
            warnings: Vec::new(),
            unresolved: Vec::new(),
        })
    }

    /// Checks the calls of `walk`, and then the locked calls that it has not reached. Without a
    /// walk, these are all.
    pub(super) async fn run(&mut self, walk: Option<&mut ModuleWalk>) {
        match walk {
            Some(walk) => self.follow_calls(walk).await,
            None => self.unresolved.push(String::new()),
        }

        let lock = self.tree.finder.lock;
        let listed = self.unreached_entries().filter_map(|key| self.listed_call(key));
        let listed: Vec<_> = listed.filter(|call| find_lock_entry(lock, call).is_some()).collect();
        self.check_calls(listed).await;
    }

    async fn follow_calls(&mut self, walk: &mut ModuleWalk) {
        loop {
            let calls = walk.advance();
            if let Some((key, changes)) = self.tree.find_changed_input(walk, &self.changed) {
                self.problems.insert(key.clone(), Problem::Changed(changes.to_string()));
                return;
            }
            if calls.is_empty() {
                break;
            }

            for (key, kept) in self.check_calls(calls).await {
                if let Some(KeptModule { package, entry, .. }) = kept {
                    walk.resolve_call(&key, package, entry.dir, entry.version);
                } else {
                    walk.skip_call(&key);
                    self.unresolved.push(key.to_string());
                }
            }
        }

        self.unresolved.extend(walk.failures.iter().map(|failure| failure.key.clone()));
        self.dirs.extend(walk.modules.iter().map(|(key, found)| (key.clone(), found.dir.clone())));
    }

    /// The keys of the unchecked lock entries that a module which was not read may call.
    pub(super) fn unreached_entries(&self) -> impl Iterator<Item = &CallKey> {
        self.tree.finder.lock.calls.keys().filter(|key| {
            !self.calls.contains_key(*key)
                && self.unresolved.iter().any(|unresolved| is_at_or_below(key, unresolved))
        })
    }

    /// The project's denial of the locked release of `call`, if the source itself names a denied one.
    async fn find_denial(&self, call: &UnresolvedCall) -> Option<Diagnostic> {
        let resolver = self.tree.finder.fetcher.resolver();
        let locked = find_pinning_entry(self.tree.finder.lock, call)?;
        let version = locked.version.as_ref();
        resolver.policy.audit().check(&Release::from_call(&call.source, version)?).err()?;

        // The name may be that of a branch.
        let admission =
            resolver.admit_call(call, version, locked.identity.commit(), Purpose::Audit);
        admission.await.and_then(|admission| Ok(admission.transpose()?)).err()
    }

    /// Records the result of each call. Returns the modules that `install` would keep.
    pub(super) async fn check_calls(
        &mut self,
        calls: Vec<UnresolvedCall>,
    ) -> Vec<(CallKey, Option<KeptModule>)> {
        let checks = stream::iter(calls).map(async |call| (self.check_call(&call).await, call));
        let checked: Vec<_> = checks.buffered(self.jobs).collect().await;

        let mut modules = Vec::new();
        for (result, call) in checked {
            let key = call.key.clone();
            if let Some(denied) = self.find_denial(&call).await {
                self.denials.insert(key.clone(), denied);
            }
            self.calls.insert(key.clone(), call);

            match result {
                Ok(mut kept) => {
                    self.dirs.insert(key.clone(), kept.entry.dir.clone());
                    self.warnings.extend(kept.warning.take());
                    if !kept.changes.is_empty() {
                        self.changed.push((key.clone(), std::mem::take(&mut kept.changes)));
                    }
                    modules.push((key, Some(kept)));
                }
                Err(problem) => {
                    self.problems.insert(key.clone(), problem);
                    modules.push((key, None));
                }
            }
        }
        modules
    }

    async fn check_call(&self, call: &UnresolvedCall) -> Result<KeptModule, Problem> {
        let tree = &self.tree;
        let state = match find_pinning_entry(tree.finder.lock, call) {
            Some(locked) => tree.check_locked(call, tree.finder.lock, locked).await,
            // `verify` fetches no pinned commit, and says that it has skipped such a module.
            None if tree.changed_files == ChangedFiles::MoveAside => {
                Ok(tree.find_listed(call, &tree.manifest))
            }
            None => tree.check_unlocked(call, &tree.manifest).await,
        };

        match state.map_err(Problem::Uncompared)? {
            InstallState::UpToDate(kept) => Ok(*kept),
            InstallState::Missing => Err(Problem::Missing),
            InstallState::Outdated => Err(Problem::OtherPackage),
            InstallState::Changed { difference, .. } => Err(Problem::Changed(difference)),
        }
    }

    /// Reconstructs the call `key` from its record in `modules.json`.
    pub(super) fn listed_call(&self, key: &CallKey) -> Option<UnresolvedCall> {
        let tool = self.root.tool;
        let listed = self.tree.manifest.records.get(key)?;
        let written = ModuleSource::parse(&listed.source, tool).ok()?;
        let alias = written.backend_alias().cloned();

        // Only the lock entry has the real host of an alias.
        let source = match self.tree.finder.lock.calls.get(key) {
            Some(locked) if alias.is_some() && listed.has_locked_source(&locked.source, tool) => {
                ModuleSource::parse(locked.source.as_str(), tool).ok()?
            }
            Some(_) | None => written,
        };

        Some(UnresolvedCall {
            key: key.clone(),
            alias,
            location: Location::new(MODULES_MANIFEST_NAME, 1),
            origin: if key.contains('.') {
                SourceAuthor::ThirdParty
            } else {
                SourceAuthor::FirstParty
            },
            ..UnresolvedCall::from_command_line(0, source, None)
        })
    }
}

/// How the installed modules of a root module compare with their lock entries and pinned commits.
#[derive(Debug, Default)]
pub struct ModuleDrift {
    /// One error for each module that `install` would replace.
    pub outdated: Vec<Diagnostic>,
    /// One error for each module that is not installed.
    pub missing: Vec<Diagnostic>,
    /// One error for each module that a `deny` rule forbids.
    pub denied: Vec<Diagnostic>,
    /// The modules whose files could not be compared, each with the cause.
    pub uncompared: Vec<(CallKey, Diagnostic)>,
    /// One warning for each module that `install` would keep although some of its files have
    /// changed.
    pub warnings: Vec<Diagnostic>,
    /// The calls that no longer match their lock entries, and so are not compared with them.
    pub unmatched: Vec<CallKey>,
    /// Whether the tool would not load the configuration, because a call has no record in the manifest
    /// that fits its source and constraint.
    pub is_refused_by_tool: bool,
}

impl ModuleDrift {
    /// Whether `install` would add or replace a module.
    pub fn needs_install(&self) -> bool {
        !self.outdated.is_empty() || !self.missing.is_empty()
    }

    /// All errors. Those of outdated and missing modules get `install_hint`.
    pub fn into_errors(self, install_hint: &Hint) -> Vec<Diagnostic> {
        let mut errors = self.denied;
        errors.extend(self.uncompared.into_iter().map(|(_, error)| error));

        let installable = self.outdated.into_iter().chain(self.missing);
        errors.extend(installable.map(|error| error.hint(install_hint.clone())));

        errors
    }
}

impl ModuleInstaller<'_> {
    /// Compares the installed modules of `root` with `lock`. Fetches a package only to tell which
    /// files differ from it.
    ///
    /// Fails if the module manifest cannot be read.
    pub async fn check(
        &self,
        root: &RootModule,
        lock: &ModuleLock,
    ) -> Result<ModuleDrift, Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let mut check = TreeCheck::new(self, root, &modules_dir, lock)?;
        if lock.calls.is_empty() && !check.lists_pinned_commit() {
            return Ok(ModuleDrift::default());
        }

        let walk = ModuleWalk::start(root, &root.inputs());
        let walk =
            walk.inspect_err(|error| tracing::info!("going by the module manifest: {error}"));
        check.run(walk.ok().as_mut()).await;
        Ok(check.into_drift())
    }
}

impl TreeCheck<'_> {
    fn lists_pinned_commit(&self) -> bool {
        let mut calls = self.tree.manifest.records.keys().filter_map(|key| self.listed_call(key));
        calls.any(|call| pinned_commit(&call).is_some())
    }

    /// Whether a lock entry or a pinned commit fixes the content of the installed module of `call`.
    fn is_fixed(&self, call: &UnresolvedCall) -> bool {
        let listed = self.tree.manifest.records.get(&call.key);
        find_pinning_entry(self.tree.finder.lock, call).is_some()
            || (listed.is_some_and(|entry| entry.satisfies(&call.written_source(), None))
                && pinned_commit(call).is_some())
    }

    fn into_drift(mut self) -> ModuleDrift {
        let mut problems = std::mem::take(&mut self.problems);
        let mut drift = ModuleDrift::default();
        for (key, call) in &self.calls {
            self.add_call(&mut drift, call, problems.remove(key));
        }

        for (key, _) in self.dirs.iter().filter(|(key, dir)| self.is_misdirected(key, dir)) {
            let difference = format!("`{MODULES_MANIFEST_NAME}` points to another directory");
            drift.outdated.push(outdated_error(key, &difference));
        }

        // A plan does not load the modules of tests.
        let lacks_record = |call: &UnresolvedCall| {
            self.tree.manifest.records.get(&call.key).is_none_or(|record| {
                !record.satisfies(&call.written_source(), call.constraints.as_ref())
            })
        };
        let mut planned = self.calls.values().filter(|call| !is_at_or_below(&call.key, "test"));
        let is_refused_by_tool = planned.any(lacks_record);

        ModuleDrift { warnings: self.warnings, is_refused_by_tool, ..drift }
    }

    fn add_call(&self, drift: &mut ModuleDrift, call: &UnresolvedCall, problem: Option<Problem>) {
        let lock = self.tree.finder.lock;
        let locked = find_pinning_entry(lock, call);
        if locked.is_none() && lock.calls.contains_key(&call.key) {
            drift.unmatched.push(call.key.clone());
        }

        let resolver = self.tree.finder.fetcher.resolver();
        let call_error = |error| resolver.call_error("verify", call, Some(lock), error);
        if let Some(denied) = self.denials.get(&call.key) {
            return drift.denied.push(call_error(ModuleInstallError::Call(denied.clone())));
        }

        if !self.is_fixed(call) {
            return;
        }

        let difference = match problem {
            None => return,
            Some(Problem::Missing) => {
                return drift.missing.push(outdated_error(&call.key, "it is missing"));
            }
            Some(Problem::OtherPackage) => "another package is installed".to_owned(),
            Some(Problem::Changed(difference)) => difference,
            Some(Problem::Uncompared(error)) => {
                drift.uncompared.push((call.key.clone(), call_error(error)));
                let Some(commit) = self.find_other_commit(call, locked) else { return };
                format!("it is commit {commit}")
            }
        };
        drift.outdated.push(outdated_error(&call.key, &difference));
    }

    /// The installed commit of `call`, if it is not the locked or pinned one. A clone or the
    /// install record shows that even if the locked package is not available.
    fn find_other_commit(
        &self,
        call: &UnresolvedCall,
        locked: Option<&LockedModule>,
    ) -> Option<CommitId> {
        let expected = match locked {
            Some(locked) => locked.identity.commit()?.clone(),
            None => pinned_commit(call)?,
        };

        let tree = &self.tree;
        let entry = tree.manifest.records.get(&call.key);
        let installed = tree.records.installed_commit(tree.finder.modules_dir, &call.key, entry)?;

        (installed != expected).then_some(installed)
    }

    /// Whether the module `key` is in a locked package, and `modules.json` points elsewhere than
    /// `dir`. The tools load the directory in that file, so they would read unchecked files.
    fn is_misdirected(&self, key: &CallKey, dir: &str) -> bool {
        let resolve = |dir: &str| fs::canonicalize(self.root.dir.join(dir)).ok();
        let is_in = |call: &UnresolvedCall| is_at_or_below(key, &call.key) && self.is_fixed(call);

        self.tree.manifest.records.get(key).is_some_and(|listed| {
            listed.dir != dir
                && self.calls.values().any(is_in)
                && resolve(&listed.dir) != resolve(dir)
        })
    }
}

/// Whether `key` is the call `ancestor`, or one in its module. The root module has the empty key.
fn is_at_or_below(key: &str, ancestor: &str) -> bool {
    let rest = key.strip_prefix(ancestor);
    ancestor.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

fn outdated_error(key: &CallKey, difference: &str) -> Diagnostic {
    let predicate = format!("is not installed as locked: {difference}");
    let error = ErrorKind::Verification.error(format!("module `{key}` {predicate}"));

    let fact = ReasonDetail::new("module", predicate).version(&format!("`{key}`"));
    error.with_reason(ReasonKind::NotInstalled.with([fact]))
}
