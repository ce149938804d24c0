//! Checks that the tool would load the locked modules, and changes nothing (promise 4).
//!
//! It follows the calls as `install` does. Where a call cannot be followed, the manifest stands in
//! for it, because the tool only runs if the two agree.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::ModuleLock;
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource, Origin, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, Fact, Location, ReasonKind};
use provender_foundation::fs;

use crate::module::error::ModuleInstallError;
use crate::module::install::changes::ModuleChanges;
use crate::module::install::installed::{InstallState, InstalledTree, KeptModule};
use crate::module::install::installer::ModuleInstaller;
use crate::module::install::manifest_format::MODULES_MANIFEST_NAME;
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::plan_record::{PackageHashes, PlanRecord};
use crate::module::install::saved_plan::{CheckedModule, check_saved_plan};
use crate::module::install::unlocked::pinned_commit;
use crate::module::lock::entries::{find_lock_entry, pins_package};
use crate::report::WriteMode;

/// How the installed modules of a root module compare with their lock entries and pinned commits.
#[derive(Debug, Default)]
pub struct ModuleCheck {
    /// One error for each module that `install` would replace.
    pub outdated: Vec<Diagnostic>,
    /// One error for each module that is denied, or could not be compared.
    pub failures: Vec<Diagnostic>,
    /// One line for each module whose changed files stay.
    pub warnings: Vec<String>,
    /// The calls that no longer match their lock entries, and so are not compared with them.
    pub unmatched: Vec<CallKey>,
    /// The modules in locked and pinned packages.
    modules: Vec<CheckedModule>,
    /// The root module, and the modules that it calls by path.
    local_modules: Vec<CheckedModule>,
    /// Of the locked calls whose sources name no commit. A unit's source has the root module's key.
    hashes: PackageHashes,
    tool: Tool,
}

impl ModuleCheck {
    /// What to add to the plan that the tool will save at `path`, if anything. Blocks.
    pub fn plan_record(&self, path: PathBuf) -> Option<PlanRecord> {
        (!self.hashes.is_empty()).then(|| PlanRecord::new(path, self.hashes.clone()))
    }

    /// Compares the saved plan at `path` with the modules that have passed. Warns if it cannot be
    /// read. Blocks.
    ///
    /// Fails if the plan has another source, version, package or configuration for one of them.
    pub fn check_saved_plan(&self, path: &Path) -> Result<(), Diagnostic> {
        check_saved_plan(path, self.tool, &self.modules, &self.hashes, &|_| true)
    }

    /// Like [`Self::check_saved_plan`], for the root module and the modules that it calls by path.
    /// In a unit's working copy, they are its source. `is_compared` selects their files by path.
    ///
    /// Fails if the plan has another text for one of these files.
    pub fn check_saved_source(
        &self,
        path: &Path,
        is_compared: &dyn Fn(&Path) -> bool,
    ) -> Result<(), Diagnostic> {
        check_saved_plan(path, self.tool, &self.local_modules, &self.hashes, is_compared)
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
    ) -> Result<ModuleCheck, Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let mut checker = TreeChecker {
            root,
            tree: self.read_tree(root, &modules_dir, lock, WriteMode::DryRun)?,
            fixed: Vec::new(),
            unread: Vec::new(),
            changed: Vec::new(),
            result: ModuleCheck { tool: root.tool, ..ModuleCheck::default() },
        };

        if lock.calls.is_empty() && !checker.lists_pinned_commit() {
            return Ok(checker.result);
        }

        if let Some(source) = lock.calls.get(&CallKey::unit_source()) {
            checker.result.hashes.insert(CallKey::root().to_string(), source.hash.all.to_string());
        }

        match ModuleWalk::start(root, &root.inputs()) {
            Ok(mut walk) => checker.follow_calls(&mut walk).await,
            Err(error) => {
                tracing::info!("going by the module manifest: {error}");
                checker.unread.push(String::new());
                checker.result.local_modules.push(CheckedModule {
                    key: CallKey::root(),
                    dir: root.dir.clone(),
                    files: Vec::new(),
                    record: None,
                });
            }
        }
        checker.check_unread_calls().await;

        Ok(checker.result)
    }
}

struct TreeChecker<'c> {
    root: &'c RootModule,
    tree: InstalledTree<'c>,
    /// The calls so far whose content is fixed by a lock entry or a pinned commit.
    fixed: Vec<CallKey>,
    /// The keys of the calls that could not be followed.
    unread: Vec<String>,
    changed: Vec<(CallKey, ModuleChanges)>,
    result: ModuleCheck,
}

impl TreeChecker<'_> {
    async fn follow_calls(&mut self, walk: &mut ModuleWalk) {
        let mut remote: Vec<CallKey> = Vec::new();
        loop {
            let calls = walk.advance();
            if let Some((key, changes)) = self.tree.find_changed_input(walk, &self.changed) {
                self.result.outdated.push(outdated_error(key, &changes.to_string()));
                return;
            }
            if calls.is_empty() {
                break;
            }

            remote.extend(calls.iter().map(|call| call.key.clone()));
            for call in calls {
                let Some(kept) = self.check_call(&call).await else {
                    walk.skip_call(&call.key);
                    self.unread.push(call.key.to_string());
                    continue;
                };

                walk.resolve_call(&call.key, kept.package, kept.entry.dir, kept.entry.version);
                if !kept.changes.is_empty() {
                    self.changed.push((call.key, kept.changes));
                }
            }
        }

        self.unread.extend(walk.failures.iter().map(|failure| failure.key.clone()));
        for (key, module) in &walk.modules {
            self.check_dir(key, &module.dir);

            let checked = CheckedModule {
                key: key.clone(),
                dir: self.root.dir.join(&module.dir),
                files: module.scan.declarations.files.clone(),
                record: self.tree.manifest.records.get(key).cloned(),
            };

            let modules_dir = self.tree.finder.modules_dir;
            if self.fixed.iter().any(|fixed| modules_dir.is_in_own_package(fixed, &module.dir)) {
                self.result.modules.push(checked);
            } else if !remote.iter().any(|call| is_at_or_below(key, call)) {
                self.result.local_modules.push(checked);
            }
        }
    }

    /// Checks the locked calls that the walk has not reached, with their sources in the manifest.
    async fn check_unread_calls(&mut self) {
        for key in self.tree.finder.lock.calls.keys() {
            if self.unread.iter().any(|unread| is_at_or_below(key, unread))
                && !self.fixed.contains(key)
                && let Some(call) = self.listed_call(key)
                && find_lock_entry(self.tree.finder.lock, &call).is_some()
                && let Some(kept) = self.check_call(&call).await
            {
                self.check_dir(key, &kept.entry.dir);

                let dir = self.root.dir.join(&kept.entry.dir);
                self.result.modules.push(CheckedModule {
                    key: key.clone(),
                    dir,
                    files: Vec::new(),
                    record: self.tree.manifest.records.get(key).cloned(),
                });
            }
        }
    }

    fn lists_pinned_commit(&self) -> bool {
        let mut calls = self.tree.manifest.records.keys().filter_map(|key| self.listed_call(key));
        calls.any(|call| pinned_commit(&call).is_some())
    }

    /// The call that the manifest has a record for.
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
            origin: if key.contains('.') { Origin::ThirdParty } else { Origin::FirstParty },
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

        let state = match locked {
            None => tree.check_unlocked(call, &tree.manifest).await,
            Some(locked) => {
                match resolver.policy.rules.check_call(&call.source, locked.version.as_ref()) {
                    Ok(()) => tree.check_locked(call, lock, locked).await,
                    Err(denied) => Err(ModuleInstallError::Call(denied)),
                }
            }
        };

        let listed = tree.manifest.records.get(&call.key);
        let is_listed = listed.is_some_and(|entry| entry.satisfies(&call.written_source(), None));
        let is_fixed = locked.is_some() || (is_listed && pinned_commit(call).is_some());
        if is_fixed {
            self.fixed.push(call.key.clone());
        }
        if let (Some(locked), None) = (locked, pinned_commit(call)) {
            self.result.hashes.insert(call.key.to_string(), locked.hash.all.to_string());
        }

        let difference = match state {
            Ok(InstallState::UpToDate(mut kept)) => {
                self.result.warnings.extend(kept.warning.take());
                return Some(*kept);
            }
            Ok(InstallState::Missing) => "it is missing".to_owned(),
            Ok(InstallState::Outdated) => "another package is installed".to_owned(),
            Ok(InstallState::Changed { difference, .. }) => difference,
            Err(error) => {
                self.result.failures.push(resolver.call_error("verify", call, Some(lock), error));
                return None;
            }
        };

        if is_fixed {
            self.result.outdated.push(outdated_error(&call.key, &difference));
        }
        None
    }

    /// The tools load each module from the directory in the manifest, even a local one. In a locked
    /// package, that has to be `dir`, which was checked.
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
    let error = ExitCode::Verification.error(format!("module `{key}` {predicate}"));

    let fact = Fact::new("module", predicate).version(&format!("`{key}`"));
    error.with_reason(ReasonKind::NotInstalled.with([fact]))
}
