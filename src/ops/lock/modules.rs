//! `lock` for modules: records the package of every module call that is not local in the module
//! lock.
//!
//! The lock entry of a call stays as long as it matches the call; `--upgrade` resolves it again.
//! The files of a package have to be read in any case, because they may call further modules and
//! require providers. So each package is put into a temporary directory, from the cache or by
//! fetching it, and compared with its entry. Installed modules are not used, because they do not
//! say which commit or archive they come from.
//!
//! Each package is fetched once for all root modules. If a module cannot be fetched, the module
//! lock does not change, but the providers of the other modules are still locked. If a source
//! cannot be evaluated, or there is no network, the entries of a call and of everything below it
//! stay.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::config::{ModuleFailure, ModuleWalk, OpenCall};
use crate::disk;
use crate::document::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
use crate::failure::{Diagnostic, hint};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::lock::module_changes::changes;
use crate::ops::lock::module_name::ModuleName;
use crate::ops::lock::tree::{LockTreeRequest, VERB};
use crate::ops::modules::binding::{
    locked_for, module_lock_differs, read_module_lock, tells_package,
};
use crate::ops::modules::follow::{Follower, Resolved, Wanted, follow, get_each};
use crate::ops::modules::install::start_walk;
use crate::ops::modules::mismatch::{Received, check_directory, check_received};
use crate::ops::modules::packages::{ModulePackages, Obtained};
use crate::ops::modules::scratch::Scratch;
use crate::ops::roots::lock_file::{Settled, settle};
use crate::ops::roots::requirements::Completeness;
use crate::ops::{
    Action, Effect, Fetcher, Kinds, LockedVersions, ModuleInstallError, ModuleOrigins,
    ModuleOutcome, Reporter, SourcedRoot,
};
use crate::package::ModuleHashes;

/// Locks the modules of all root modules in a run.
pub(in crate::ops) struct ModuleLocker<'l> {
    versions: LockedVersions,
    /// With `--upgrade`, only these; all if empty.
    only: &'l [ModuleName],
    effect: Effect,
    kinds: Kinds,
    /// Otherwise modules are only read.
    locks_modules: bool,
    jobs: usize,
    /// For each tool's origins.
    packages: Vec<ModulePackages<'l>>,
    scratch: Scratch,
    /// The verb for error messages.
    verb: &'static str,
    /// Whether a lock entry fails if its package is not available under `--offline`.
    is_strict: bool,
    reporter: &'l dyn Reporter,
}

/// The modules of a root module, as far as they were available.
pub(in crate::ops) struct LockedTree {
    pub(in crate::ops) walk: ModuleWalk,
    pub(in crate::ops) completeness: Completeness,
    /// One entry for each call of a module that is not local.
    pub(in crate::ops) outcomes: Vec<ModuleOutcome>,
    /// How packages differ from the locked ones, by the key of the call.
    pub(in crate::ops) mismatches: BTreeMap<String, String>,
    /// Why the module lock could not be written, or that it would change.
    pub(in crate::ops) failure: Option<Diagnostic>,
    /// Whether the module lock was written.
    pub(in crate::ops) is_written: bool,
}

/// A package that was read.
struct Read {
    /// The directory of the module, as the walk expects it.
    dir: String,
    package: PathBuf,
    /// The new lock entry.
    locked: LockedModule,
}

impl<'l> ModuleLocker<'l> {
    pub(in crate::ops) fn new(request: &'l LockTreeRequest<'_>, fetcher: &'l Fetcher<'_>) -> Self {
        let mut packages: Vec<ModulePackages<'l>> = Vec::new();
        for root in &request.roots {
            if packages_of(&packages, root.modules).is_none() {
                packages.push(ModulePackages::new(root.modules, fetcher.cache));
            }
        }
        Self {
            versions: request.versions,
            only: &request.only_modules,
            effect: request.effect,
            kinds: request.kinds,
            locks_modules: request.locks_modules(),
            jobs: request.jobs,
            packages,
            scratch: Scratch::new(&request.temporary),
            verb: VERB,
            is_strict: false,
            reporter: fetcher.reporter,
        }
    }

    /// The same locker for a command that has to compare every lock entry with its package.
    pub(in crate::ops) fn strict(self, verb: &'static str) -> Self {
        Self { verb, is_strict: true, ..self }
    }

    /// Locks the modules of `root`; `None` if only providers are locked.
    pub(in crate::ops) async fn lock(
        &self,
        root: &SourcedRoot<'_>,
    ) -> Result<Option<LockedTree>, Diagnostic> {
        let Some(packages) = packages_of(&self.packages, root.modules) else {
            return Ok(None);
        };
        if self.kinds == Kinds::Providers {
            return Ok(None);
        }
        let module = &root.module;
        let old = read_module_lock(module)?;
        let had_lock = old.is_some();
        let mut site = Site {
            locker: self,
            packages,
            old: old.unwrap_or_default(),
            new: ModuleLock::default(),
            tree: LockedTree {
                walk: start_walk(module)?,
                completeness: Completeness::Whole,
                outcomes: Vec::new(),
                mismatches: BTreeMap::new(),
                failure: None,
                is_written: false,
            },
        };
        follow(&mut site, packages.origins(), packages.offline_versions(), self.jobs).await;
        self.scratch.hide_in(&mut site.tree.walk);
        if !self.locks_modules || !ModuleName::concern(self.only, &site.tree.outcomes) {
            site.tree.outcomes.retain(|it| it.error.is_some());
            return Ok(Some(site.tree));
        }
        Ok(Some(site.finish(module.dir.join(MODULE_LOCK_NAME), had_lock).await))
    }

    /// Writes or compares the module lock.
    async fn settle(
        &self,
        path: PathBuf,
        old: &ModuleLock,
        new: &ModuleLock,
    ) -> Result<Settled, Diagnostic> {
        let (text, effect) = (new.render(), self.effect);
        match on_blocking_pool(move || settle(&path, &text, effect)).await? {
            settled @ (Settled::Same | Settled::Written) => Ok(settled),
            Settled::Differs => {
                let hint = hint!(
                    "run ",
                    retry["lock"],
                    " with the same arguments but without `--check`, then commit the file"
                );
                Err(module_lock_differs(&changes(old, new)).hint(hint))
            }
        }
    }

    /// Obtains the package of a call, the locked one if it is available, and hashes its files.
    async fn package(
        &self,
        packages: &ModulePackages<'_>,
        resolved: &Resolved,
    ) -> Result<(Obtained, ModuleHashes), ModuleInstallError> {
        let obtained = packages.obtain(resolved, &self.scratch.place().await?).await?;
        let hash = obtained.received.hash().await?.clone();
        Ok((obtained, hash))
    }

    /// Whether the call keeps its lock entry if that still matches.
    fn keeps_lock(&self, call: &OpenCall) -> bool {
        let is_named =
            || self.only.iter().any(|name| name.matches(&call.key, &call.source.redacted()));
        let is_restricted = !self.locks_modules || !self.only.is_empty();
        self.versions == LockedVersions::Stay || (is_restricted && !is_named())
    }
}

/// The packages from these origins.
fn packages_of<'p, 'l>(
    packages: &'p [ModulePackages<'l>],
    origins: &ModuleOrigins,
) -> Option<&'p ModulePackages<'l>> {
    packages.iter().find(|it| std::ptr::eq(it.origins(), origins))
}

/// A root module whose modules are being locked.
struct Site<'s, 'l> {
    locker: &'s ModuleLocker<'l>,
    packages: &'s ModulePackages<'l>,
    old: ModuleLock,
    new: ModuleLock,
    tree: LockedTree,
}

impl Follower for Site<'_, '_> {
    type Module = Read;
    type Error = ModuleInstallError;

    async fn advance(&mut self) -> Option<Vec<Wanted>> {
        let open = self.tree.walk.advance();
        let wanted = open.into_iter().map(|call| {
            let locked = locked_for(&self.old, &call);
            let previous = locked.and_then(|locked| locked.version.clone());
            let locked = locked.filter(|_| self.locker.keeps_lock(&call));
            Wanted { previous, ..Wanted::of(call, locked.cloned()) }
        });
        Some(wanted.collect()).filter(|wanted: &Vec<_>| !wanted.is_empty())
    }

    async fn obtain(
        &self,
        calls: Vec<Resolved>,
    ) -> Vec<(Wanted, Result<Read, ModuleInstallError>)> {
        get_each(calls, self.locker.jobs, async |resolved| self.read(resolved).await).await
    }

    async fn enter(&mut self, wanted: Wanted, result: Result<Read, ModuleInstallError>) {
        let Wanted { mut call, locked, .. } = wanted;
        call.place.file = self.locker.scratch.shown(&call.place.file).into();
        match (result, locked) {
            (Ok(Read { dir, package, locked }), _) => {
                self.tree.walk.place(&call.key, Some(package), dir, locked.version.clone());
                self.enter_lock(call, locked);
            }
            // Without network, a lock entry stays even though its package cannot be checked.
            (Err(error), Some(_)) if error.is_offline() && !self.locker.is_strict => {
                self.give_up(&call);
                self.warn_of_unread(&call);
                self.keep(&call.key);
            }
            (Err(error), _) => {
                self.give_up(&call);
                let outcome = ModuleOutcome::of_call(&call, None, Action::Failed);
                if let Some(mismatch) = error.mismatch() {
                    self.tree.mismatches.insert(outcome.key.clone(), mismatch.to_string());
                }
                let error = error.of_call(self.locker.verb, &call, self.packages.origins());
                self.tree.outcomes.push(outcome.failed(error));
            }
        }
    }
}

impl Site<'_, '_> {
    /// Writes or compares the module lock, unless a module failed.
    async fn finish(mut self, path: PathBuf, had_lock: bool) -> LockedTree {
        let has_no_value = |failure: &ModuleFailure| failure.problem.is_of_value();
        let is_whole = self.tree.outcomes.iter().all(|it| it.error.is_none())
            && self.tree.walk.failures.iter().all(has_no_value);
        if is_whole {
            self.keep_unknown();
            self.remove_uncalled();
        }
        self.tree.outcomes.sort_by(|a, b| a.key.cmp(&b.key));
        if is_whole && (had_lock || !self.new.calls.is_empty()) {
            match self.locker.settle(path, &self.old, &self.new).await {
                Ok(settled) => self.tree.is_written = settled == Settled::Written,
                Err(error) => self.tree.failure = Some(error),
            }
        }
        self.report_changes();
        self.tree
    }

    /// Reports what changed in the module lock, or would change.
    fn report_changes(&mut self) {
        for outcome in &mut self.tree.outcomes {
            let (verb, reason) = match outcome.action {
                Action::Locked | Action::Removed if !self.tree.is_written => {
                    outcome.action = Action::Skipped;
                    continue;
                }
                Action::Locked => ("locked", ""),
                Action::WouldLock => ("would lock", ""),
                Action::Removed => ("removed", ", which is no longer called"),
                Action::WouldRemove => ("would remove", ", which is no longer called"),
                Action::Installed
                | Action::Mirrored
                | Action::Kept
                | Action::WouldFetch
                | Action::Skipped
                | Action::Verified
                | Action::Failed => continue,
            };
            let ModuleOutcome { key, source, version, .. } = outcome;
            let version =
                version.as_ref().map_or_else(String::new, |version| format!(" {version}"));
            let text = format!("{verb} module `{key}` from `{source}`{version}{reason}");
            self.locker.reporter.note(&text);
        }
    }

    fn give_up(&mut self, call: &OpenCall) {
        self.tree.walk.give_up(&call.key);
        self.tree.completeness = Completeness::ModulesMissing;
    }

    fn warn_of_unread(&self, call: &OpenCall) {
        let (key, source, place) = (&call.key, call.source.redacted(), &call.place);
        let providers = match self.locker.kinds {
            Kinds::Modules => "",
            Kinds::All | Kinds::Providers => ", and providers that only it requires are left out",
        };
        tracing::warn!(
            "module `{key}` from `{source}` is not in the package cache, so the locks of the modules that it calls are kept{providers} ({place})"
        );
    }

    /// Keeps the entries of a call and below it. Returns whether there are any.
    fn keep(&mut self, key: &str) -> bool {
        let own = self.old.calls.get_key_value(key).into_iter();
        let kept = own.chain(self.old.below(key));
        let kept: Vec<_> = kept.map(|(key, locked)| (key.clone(), locked.clone())).collect();
        let has_any = !kept.is_empty();
        let outcomes = kept.iter().map(|(key, locked)| outcome(key, locked, Action::Kept));
        self.tree.outcomes.extend(outcomes);
        self.new.calls.extend(kept);
        has_any
    }

    /// Keeps the entries of calls whose source or version cannot be evaluated.
    fn keep_unknown(&mut self) {
        let failures = self.tree.walk.failures.iter();
        let unknown: Vec<_> = failures.map(|it| (it.key.clone(), it.place.clone())).collect();
        for (key, place) in unknown {
            if self.keep(&key) {
                self.locker.reporter.note(&format!(
                    "the locks of module `{key}` and of the modules that it calls are kept ({place})"
                ));
            }
        }
    }

    /// Adds the entries that are no longer called to the outcomes.
    fn remove_uncalled(&mut self) {
        let action = match self.locker.effect {
            Effect::Write => Action::Removed,
            Effect::Preview => Action::WouldRemove,
        };
        let old = self.old.calls.iter();
        let uncalled = old.filter(|(key, _)| !self.new.calls.contains_key(*key));
        let outcomes = uncalled.map(|(key, locked)| outcome(key, locked, action));
        self.tree.outcomes.extend(outcomes);
    }

    /// Reads the package of a call. If the call is locked, this has to be the locked one.
    async fn read(&self, resolved: &Resolved) -> Result<Read, ModuleInstallError> {
        let Wanted { call, locked, version, .. } = &resolved.wanted;
        let (package, hashes) = self.locker.package(self.packages, resolved).await?;
        let Obtained { received, subdir } = package;
        let told = resolved.wanted.locked_package();
        let locked = locked.as_ref().map(|locked| LockedModule {
            // Without an identity, only the hash can be compared.
            identity: told.map_or(&received.identity, |told| &told.identity).clone(),
            ..locked.clone()
        });
        if let Some(locked) = &locked {
            check_received(&received, &hashes, locked)?;
        }
        let package = received.whole.clone();
        let directory = on_blocking_pool(move || subdir.find(&package)).await?;
        let dir = disk::with_slashes(&directory.under(&received.whole));
        let package = received.whole.clone();
        if let Some(locked) = locked {
            check_directory(&locked, &directory)?;
            return Ok(Read { dir, package, locked });
        }
        let new = LockedModule {
            source: call.source.redacted(),
            version: version.clone(),
            identity: received.identity.clone(),
            hash: hashes.for_package(&received.identity).clone(),
            directory,
        };
        let old = self.old.calls.get(&call.key);
        let old = old.filter(|old| tells_package(old, &call.source));
        Ok(Read { dir, package, locked: as_locked(&received, &hashes, new, old) })
    }

    /// Enters the lock entry of a call.
    fn enter_lock(&mut self, call: OpenCall, locked: LockedModule) {
        let is_kept = self.old.calls.get(&call.key) == Some(&locked);
        let action = match (is_kept, self.locker.effect) {
            (true, _) => Action::Kept,
            (false, Effect::Write) => Action::Locked,
            (false, Effect::Preview) => Action::WouldLock,
        };
        self.tree.outcomes.push(outcome(&call.key, &locked, action));
        self.new.calls.insert(call.key, locked);
    }
}

/// The new lock entry of a package. Behind a mirror this is the old entry, so that the lock keeps
/// the publisher's package.
fn as_locked(
    received: &Received,
    hashes: &ModuleHashes,
    new: LockedModule,
    old: Option<&LockedModule>,
) -> LockedModule {
    match old {
        Some(old)
            if (&old.source, &old.version, &old.directory)
                == (&new.source, &new.version, &new.directory) =>
        {
            let fits = check_received(received, hashes, old);
            fits.map_or(new, |()| old.clone())
        }
        Some(_) | None => new,
    }
}

fn outcome(key: &str, locked: &LockedModule, action: Action) -> ModuleOutcome {
    ModuleOutcome::new(key, &locked.source, locked.version.as_ref(), action)
}
