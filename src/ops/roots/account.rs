//! The account of one root module during a run: what it requires, what is locked, the results so
//! far, and the new locks.
//!
//! `install` and `lock` both select a version of each provider, collect the hashes of its packages
//! and write the lock file last. They differ in what they do with a package.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::address::{ProviderAddr, Tool};
use crate::document::lock_file::OddConstraints;
use crate::document::{LOCK_FILE_NAME, Locks, PackageId, ProviderLock};
use crate::failure::{Diagnostic, RootOption, Scope, hint};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::roots::lock_file::{adopted, read_locks_with};
use crate::ops::roots::selection::{Question, locked_version, select_versions};
use crate::ops::{
    Action, LockedVersions, ModuleOutcome, PackageOutcome, Reporter, RootRequirements, SourcedRoot,
    Summary, Warnings,
};
use crate::version::{Version, VersionConstraints};

/// The verb in errors of `lock`, which have other hints than those of `install`.
pub(in crate::ops) const VERB_OF_LOCK: &str = "lock";

/// What is installed or locked for a root module.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Kinds {
    #[default]
    All,
    /// `--providers-only`.
    Providers,
    /// `--modules-only`.
    Modules,
}

impl Kinds {
    /// From two flags that exclude each other.
    pub fn of_flags(is_providers_only: bool, is_modules_only: bool) -> Self {
        match (is_providers_only, is_modules_only) {
            (true, _) => Self::Providers,
            (false, true) => Self::Modules,
            (false, false) => Self::All,
        }
    }
}

/// How a command works on its root modules.
#[derive(Clone, Copy)]
pub(in crate::ops) struct Terms<'r> {
    /// For error messages.
    pub(in crate::ops) verb: &'static str,
    pub(in crate::ops) kinds: Kinds,
    pub(in crate::ops) versions: LockedVersions,
    pub(in crate::ops) reporter: &'r dyn Reporter,
}

pub(in crate::ops) struct RootAccount<'r> {
    pub(in crate::ops) root: &'r SourcedRoot<'r>,
    pub(in crate::ops) terms: Terms<'r>,
    /// The providers to install or lock. The failures are in the results.
    pub(in crate::ops) required: RootRequirements,
    /// The locks as they are in the file.
    pub(in crate::ops) on_disk: Locks,
    /// The locks to use: those in the file, and those adopted from Terraform.
    pub(in crate::ops) old: Locks,
    /// Whether a module failed. Since it may have constraints of its own, locked versions stay
    /// then.
    lacks_modules: bool,
    results: RefCell<Results>,
}

/// The results so far.
struct Results {
    summary: Summary,
    locks: Locks,
    /// The number of unfinished packages.
    open: usize,
    /// Whether a failure keeps the lock file from being written.
    is_spoilt: bool,

    /// Whether a written lock has fewer platforms than that of the earlier version.
    has_lost_platforms: bool,
}

impl<'r> RootAccount<'r> {
    /// Reads the lock file of `root`. `modules` are the results for its modules. Providers are
    /// installed and locked even if modules fail.
    pub(in crate::ops) fn open(
        root: &'r SourcedRoot<'r>,
        terms: Terms<'r>,
        mut required: RootRequirements,
        mut modules: Summary,
    ) -> Result<Self, Diagnostic> {
        root.modules.note_hosts_of_others(&required.hosts_of_others);
        modules.failures.append(&mut required.failures);
        if terms.kinds == Kinds::Modules {
            required.requirements.clear();
            required.is_complete = false;
        }
        if terms.versions == LockedVersions::Newest {
            // Their only constraint is a locked prerelease.
            let of_state =
                required.requirements.iter_mut().filter(|it| required.of_state.contains(it.0));
            of_state.for_each(|(_, constraints)| *constraints = VersionConstraints::default());
        }
        let tool = root.module.tool;
        // `lock` writes the constraints anew, which repairs them.
        let odd = if terms.verb == VERB_OF_LOCK {
            OddConstraints::Accept
        } else {
            OddConstraints::Refuse
        };
        let on_disk = read_locks_with(&root.module, odd)?;
        let old = adopted(on_disk.clone(), tool, Warnings::Show);
        for (addr, lock) in old.providers.iter().filter(|_| root.module.is_own) {
            root.source.policy().note_locked(addr, &lock.version, &lock.hashes);
        }
        let lacks_modules = modules.exit_code().is_some();
        let results = Results {
            summary: of_root(modules, terms.verb, root.name.as_deref()),
            locks: old.clone(),
            open: 0,
            is_spoilt: false,

            has_lost_platforms: false,
        };
        let results = RefCell::new(results);
        Ok(Self { root, terms, required, on_disk, old, lacks_modules, results })
    }

    pub(in crate::ops) fn tool(&self) -> Tool {
        self.root.module.tool
    }

    /// The versions to select. `number` identifies this root module.
    pub(in crate::ops) fn questions(&self, number: usize) -> impl Iterator<Item = Question<'_>> {
        let may_change = self.terms.versions == LockedVersions::Newest && !self.lacks_modules;
        self.required.requirements.iter().map(move |(addr, constraints)| {
            let previous = self.old.providers.get(addr).map(|lock| &lock.version);
            let locked = previous.filter(|_| !may_change);
            Question {
                number,
                root: self.root,
                addr,
                constraints,
                places: &self.required.places,
                locked: locked_version(addr, constraints, locked, &self.root.source.policy().rules),
                previous,
            }
        })
    }

    /// The existing lock, if it has the same version.
    pub(in crate::ops) fn prior_lock(&self, id: &PackageId) -> Option<&Arc<ProviderLock>> {
        let lock = self.old.providers.get(&id.addr);
        lock.filter(|lock| lock.version == id.version)
    }

    pub(in crate::ops) fn prior_hashes(&self, id: &PackageId) -> &[PackageHash] {
        self.prior_lock(id).map_or(&[], |lock| &lock.hashes)
    }

    /// The new lock of a package with these hashes.
    pub(in crate::ops) fn lock(
        &self,
        id: &PackageId,
        hashes: Vec<PackageHash>,
    ) -> Arc<ProviderLock> {
        let prior = self.prior_lock(id).filter(|_| self.lacks_modules);
        let constraints = match prior {
            Some(prior) => Some(&prior.constraints),
            None => self.required.requirements.get(&id.addr),
        };
        let constraints = constraints.cloned().unwrap_or_default();
        Arc::new(ProviderLock { version: id.version.clone(), constraints, hashes })
    }

    /// Drops the old locks that `is_kept` does not match.
    pub(in crate::ops) fn retain_locks(&self, is_kept: impl Fn(&ProviderAddr) -> bool) {
        self.results.borrow_mut().locks.providers.retain(|addr, _| is_kept(addr));
    }

    /// Expects one more package, unless something has failed: a root module gets all of its
    /// packages or none.
    pub(in crate::ops) fn expect_package(&self) -> bool {
        let mut results = self.results.borrow_mut();
        results.open += usize::from(!results.is_spoilt);
        !results.is_spoilt
    }

    /// Whether there are unfinished packages.
    pub(in crate::ops) fn expects_packages(&self) -> bool {
        self.results.borrow().open > 0
    }

    /// Records the result for an expected package, with its new lock.
    pub(in crate::ops) fn enter(&self, outcome: PackageOutcome, lock: Option<Arc<ProviderLock>>) {
        let previous = self.old.providers.get(&outcome.id.addr).map(|lock| &lock.version);
        let previous = previous.filter(|version| **version != outcome.id.version).cloned();
        let outcome = PackageOutcome { previous, root: self.root.name.clone(), ..outcome };
        self.terms.reporter.finished(&outcome);
        let mut results = self.results.borrow_mut();
        if let Some(lock) = lock {
            results.add_lock(&outcome.id.addr, lock);
        }
        results.summary.packages.push(outcome);
        results.open -= 1;
    }

    /// Records that an expected package failed. The lock file does not change then.
    pub(in crate::ops) fn enter_failure(&self, id: &PackageId, error: Diagnostic) {
        self.results.borrow_mut().is_spoilt = true;
        self.enter_missing(id, error);
    }

    /// Records that an expected package is not published. The others are still locked.
    pub(in crate::ops) fn enter_missing(&self, id: &PackageId, error: Diagnostic) {
        self.enter(PackageOutcome::failed_by(id.clone(), self.with_context(error)), None);
    }

    /// Records a failure that does not belong to a single package. The lock file does not change
    /// then.
    pub(in crate::ops) fn fail(&self, error: Diagnostic) {
        let error = self.with_context(error);
        let mut results = self.results.borrow_mut();
        results.is_spoilt = true;
        // The same failure may concern several platforms.
        if !results.summary.failures.contains(&error) {
            results.summary.failures.push(error);
        }
    }

    fn with_context(&self, mut error: Diagnostic) -> Diagnostic {
        let lacks_registry = error.chain().any(|cause| cause.scope() == Some(&Scope::Host));
        // `lock` asks the registries unless a mirror is named.
        if self.terms.verb == VERB_OF_LOCK && lacks_registry {
            error = error.hint("without access to the registry, use a mirror with `--from DIR`");
        }
        error.in_root(self.terms.verb, self.root.name.as_deref())
    }

    /// Whether `is_meant` holds for any called module that is not local.
    pub(in crate::ops) fn calls(&self, is_meant: impl Fn(&ModuleOutcome) -> bool) -> bool {
        self.results.borrow().summary.modules.iter().any(is_meant)
    }

    /// Removes and returns the new locks, unless something failed or is unfinished.
    pub(in crate::ops) fn take_locks(&self) -> Option<Locks> {
        let mut results = self.results.borrow_mut();
        if results.open > 0 || results.is_spoilt {
            return None;
        }
        for (addr, lock) in self.locked_meanwhile() {
            results.join(&addr, lock);
        }
        Some(std::mem::take(&mut results.locks))
    }

    /// The hashes that another process has added to the lock file, e.g. for other platforms.
    fn locked_meanwhile(&self) -> BTreeMap<ProviderAddr, Arc<ProviderLock>> {
        let now =
            read_locks_with(&self.root.module, OddConstraints::Accept).unwrap_or_else(|error| {
                tracing::info!("cannot read the lock file again: {error}");
                Locks::default()
            });
        let mut now = now.providers;
        for (addr, lock) in &mut now {
            let old = self.on_disk.providers.get(addr).map_or(&[][..], |old| &old.hashes);
            Arc::make_mut(lock).hashes.retain(|hash| !old.contains(hash));
        }
        now.retain(|_, lock| !lock.hashes.is_empty());
        now
    }

    /// The packages that `--check` would lock.
    pub(in crate::ops) fn would_lock(&self) -> Vec<PackageId> {
        let packages = &self.results.borrow().summary.packages;
        let locked = packages.iter().filter(|outcome| outcome.action == Action::WouldLock);
        locked.map(|outcome| outcome.id.clone()).collect()
    }

    /// Records that the lock file was written.
    pub(in crate::ops) fn note_written(&self) {
        self.results.borrow_mut().summary.written.push(LOCK_FILE_NAME);
    }

    /// Compares the platforms in written locks with those that the file had before.
    pub(in crate::ops) fn compare_platforms(&self, new: &Locks) {
        let platforms = |lock: &ProviderLock| {
            lock.hashes.iter().filter(|hash| hash.scheme() == HashScheme::H1).count()
        };
        let has_lost_any = new.providers.iter().any(|(addr, new)| {
            self.old.providers.get(addr).is_some_and(|old| platforms(old) > platforms(new))
        });
        self.results.borrow_mut().has_lost_platforms |= has_lost_any;
    }

    /// Takes back what was reported as locked, because the lock file does not change.
    pub(in crate::ops) fn withdraw_locks(&self) {
        let packages = &mut self.results.borrow_mut().summary.packages;
        let locked = packages.iter_mut().filter(|outcome| outcome.action == Action::Locked);
        let withdrawn = locked.map(|outcome| outcome.action = Action::Skipped).count();
        if withdrawn > 0 {
            let text = "note: lock files are unchanged where a package could not be locked";
            self.terms.reporter.note(text);
        }
    }

    pub(in crate::ops) fn into_summary(self) -> Summary {
        let mut summary = self.results.into_inner().summary;
        summary.sort();
        summary
    }
}

impl Results {
    /// Adds the hashes of `other` if the same version is locked.
    fn join(&mut self, addr: &ProviderAddr, other: Arc<ProviderLock>) {
        if let Some(lock) = self.locks.providers.remove(addr) {
            if lock.version == other.version {
                self.add_lock(addr, other);
            }
            self.add_lock(addr, lock);
        }
    }

    /// Adds a lock. Its hashes join those that are locked for the same version.
    fn add_lock(&mut self, addr: &ProviderAddr, mut lock: Arc<ProviderLock>) {
        let earlier = self.locks.providers.remove(addr);
        if let Some(earlier) = earlier.filter(|earlier| earlier.version == lock.version) {
            let hashes: BTreeSet<_> = earlier.hashes.iter().chain(&lock.hashes).cloned().collect();
            Arc::make_mut(&mut lock).hashes = hashes.into_iter().collect();
        }
        self.locks.providers.insert(addr.clone(), lock);
    }
}

/// Adds the root module's name to the results for its modules, if the run has several.
fn of_root(modules: Summary, verb: &'static str, root: Option<&str>) -> Summary {
    let named = |error: Diagnostic| error.in_root(verb, root);
    let outcome = |module: ModuleOutcome| ModuleOutcome {
        error: module.error.map(named),
        root: root.map(str::to_owned),
        ..module
    };
    Summary {
        modules: modules.modules.into_iter().map(outcome).collect(),
        failures: modules.failures.into_iter().map(named).collect(),
        ..modules
    }
}

/// Warns once if any lock file lacks platforms that it had.
pub(in crate::ops) fn warn_of_lost_platforms(accounts: &[&RootAccount<'_>]) {
    if accounts.iter().any(|account| account.results.borrow().has_lost_platforms) {
        let is_tree = accounts.iter().any(|account| account.root.name.is_some());
        let hint = hint!("run ", ["lock", "--platform", "OS_ARCH"], " to add them");
        let hint = if is_tree { hint.for_roots(&RootOption::Recursive) } else { hint };
        tracing::warn!("hashes for other platforms were removed with the old versions; {hint}");
    }
}

/// Selects the versions of all providers, each with the number of its root module.
pub(in crate::ops) async fn select_all(
    accounts: &[&RootAccount<'_>],
    jobs: usize,
) -> Vec<(usize, ProviderAddr, Version)> {
    let questions = accounts.iter().enumerate();
    let questions = questions.flat_map(|(number, account)| account.questions(number));
    let mut chosen = Vec::new();
    for ((number, addr), version) in select_versions(questions, jobs).await {
        match version {
            Ok(version) => chosen.push((number, addr.clone(), version)),
            Err(error) => accounts[number].fail(error),
        }
    }
    chosen
}
