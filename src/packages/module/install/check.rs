//! Checks, without changing anything, that the installed modules are the locked ones. The tool
//! ignores the module lock, and would plan with stale modules (promise 4).
//!
//! It follows the calls as `install` does. Where a call cannot be followed, the manifest stands in
//! for it, because the tool only runs if the two agree.

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource, SourceAuthor};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Location, ReasonDetail, ReasonKind,
};
use provender_foundation::fs;
use provender_foundation::hash::CommitId;

use crate::module::error::ModuleInstallError;
use crate::module::install::changes::ModuleChanges;
use crate::module::install::installed::{InstallState, InstalledTree, KeptModule};
use crate::module::install::installer::ModuleInstaller;
use crate::module::install::manifest_format::MODULES_MANIFEST_NAME;
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::unlocked::pinned_commit;
use crate::module::lock::entries::{find_lock_entry, pins_package};
use crate::report::WriteMode;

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
        for error in self.outdated.into_iter().chain(self.missing) {
            errors.push(error.hint(install_hint.clone()));
        }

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
        let mut checker = TreeChecker {
            root,
            tree: self.read_tree(root, &modules_dir, lock, WriteMode::DryRun)?,
            fixed: Vec::new(),
            unresolved: Vec::new(),
            changed: Vec::new(),
            result: ModuleDrift::default(),
        };

        if lock.calls.is_empty() && !checker.lists_pinned_commit() {
            return Ok(checker.result);
        }

        match ModuleWalk::start(root, &root.inputs()) {
            Ok(mut walk) => checker.follow_calls(&mut walk).await,
            Err(error) => {
                tracing::info!("going by the module manifest: {error}");
                checker.unresolved.push(String::new());
            }
        }
        checker.check_unresolved_calls().await;

        Ok(checker.result)
    }
}

struct TreeChecker<'c> {
    root: &'c RootModule,
    tree: InstalledTree<'c>,
    /// The calls so far whose content is fixed by a lock entry or a pinned commit.
    fixed: Vec<CallKey>,
    /// The keys of the calls that could not be followed.
    unresolved: Vec<String>,
    changed: Vec<(CallKey, ModuleChanges)>,
    result: ModuleDrift,
}

impl TreeChecker<'_> {
    async fn follow_calls(&mut self, walk: &mut ModuleWalk) {
        loop {
            let calls = walk.advance();
            if let Some((key, changes)) = self.tree.find_changed_input(walk, &self.changed) {
                self.result.outdated.push(outdated_error(key, &changes.to_string()));
                return;
            }
            if calls.is_empty() {
                break;
            }

            for call in calls {
                let Some(kept) = self.check_call(&call).await else {
                    walk.skip_call(&call.key);
                    self.unresolved.push(call.key.to_string());
                    continue;
                };

                walk.resolve_call(&call.key, kept.package, kept.entry.dir, kept.entry.version);
                if !kept.changes.is_empty() {
                    self.changed.push((call.key, kept.changes));
                }
            }
        }

        self.unresolved.extend(walk.failures.iter().map(|failure| failure.key.clone()));
        for (key, module) in &walk.modules {
            self.check_dir(key, &module.dir);
        }
    }

    /// Checks the locked calls that the walk has not reached, with their sources in the manifest.
    async fn check_unresolved_calls(&mut self) {
        for key in self.tree.finder.lock.calls.keys() {
            if self.unresolved.iter().any(|unresolved| is_at_or_below(key, unresolved))
                && !self.fixed.contains(key)
                && let Some(call) = self.listed_call(key)
                && find_lock_entry(self.tree.finder.lock, &call).is_some()
                && let Some(kept) = self.check_call(&call).await
            {
                self.check_dir(key, &kept.entry.dir);
            }
        }
    }

    fn lists_pinned_commit(&self) -> bool {
        let mut calls = self.tree.manifest.records.keys().filter_map(|key| self.listed_call(key));
        calls.any(|call| pinned_commit(&call).is_some())
    }

    /// Reconstructs the call `key` from its record in `modules.json`.
    fn listed_call(&self, key: &CallKey) -> Option<UnresolvedCall> {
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

    /// Returns the module of a call, if `install` would keep it.
    async fn check_call(&mut self, call: &UnresolvedCall) -> Option<KeptModule> {
        let tree = &self.tree;
        let lock = tree.finder.lock;
        let resolver = tree.finder.fetcher.resolver();
        let locked = find_lock_entry(lock, call).filter(|entry| pins_package(entry, &call.source));

        if locked.is_none() && lock.calls.contains_key(&call.key) {
            self.result.unmatched.push(call.key.clone());
        }

        let listed = tree.manifest.records.get(&call.key);
        let is_listed = listed.is_some_and(|entry| entry.satisfies(&call.written_source(), None));
        let is_fixed = locked.is_some() || (is_listed && pinned_commit(call).is_some());
        if is_fixed {
            self.fixed.push(call.key.clone());
        }

        let rules = &resolver.policy.rules;
        let call_error = |error| resolver.call_error("verify", call, Some(lock), error);
        if let Some(locked) = locked
            && let Err(denied) = rules.check_call(&call.source, locked.version.as_ref())
        {
            self.result.denied.push(call_error(ModuleInstallError::Call(denied)));
            return None;
        }

        let state = match locked {
            Some(locked) => tree.check_locked(call, lock, locked).await,
            None => tree.check_unlocked(call, &tree.manifest).await,
        };
        let difference = match state {
            Ok(InstallState::UpToDate(mut kept)) => {
                self.result.warnings.extend(kept.warning.take());
                return Some(*kept);
            }
            Ok(_) if !is_fixed => return None,
            Ok(InstallState::Missing) => {
                self.result.missing.push(outdated_error(&call.key, "it is missing"));
                return None;
            }
            Ok(InstallState::Outdated) => "another package is installed".to_owned(),
            Ok(InstallState::Changed { difference, .. }) => difference,
            Err(error) => {
                self.result.uncompared.push((call.key.clone(), call_error(error)));
                format!("it is commit {}", self.find_other_commit(call, locked)?)
            }
        };

        self.result.outdated.push(outdated_error(&call.key, &difference));
        None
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

    /// Reports a module in a locked package if `modules.json` points elsewhere than `dir`. The
    /// tools load the directory in that file, so they would read files that were not checked.
    fn check_dir(&mut self, key: &CallKey, dir: &str) {
        let resolve = |dir: &str| fs::canonicalize(self.root.dir.join(dir)).ok();

        if let Some(listed) = self.tree.manifest.records.get(key)
            && listed.dir != dir
            && self.fixed.iter().any(|fixed| is_at_or_below(key, fixed))
            && resolve(&listed.dir) != resolve(dir)
        {
            let difference = format!("`{MODULES_MANIFEST_NAME}` points to another directory");
            self.result.outdated.push(outdated_error(key, &difference));
        }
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
