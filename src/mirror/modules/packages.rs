//! The module packages of a run: each is stored once, and then read by all of its calls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::address::Getter;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_foundation::task::contain_panic;
use provender_packages::module::{
    FetchedModulePackage, ModuleInstallError, ModuleJob, ModulePackage, ResolvedModuleJob,
};
use provender_packages::report::{Action, ModuleOutcome, Reporter};
use provender_project::LoadedPackage;

use crate::modules::writer::{ExpectedModule, MirrorModuleWriter, StoredPackage};
use crate::{CatalogId, EntryId};

/// Describes module calls for reports and catalogs, according to the module tree that each call
/// belongs to.
pub(super) trait CallLabels {
    /// The key of a call in reports.
    fn key(&self, job: &ModuleJob) -> String;

    /// The root module that needs a call.
    fn required_by(&self, job: &ModuleJob) -> Option<&String>;
}

pub(super) struct ModulePackages<'r> {
    pub(super) writer: MirrorModuleWriter<'r>,
    reporter: &'r dyn Reporter,
    /// The state of each package, by [`ModulePackage::key`]. A state is locked while its package is
    /// stored.
    states: Mutex<BTreeMap<String, Arc<tokio::sync::Mutex<StateByCommit>>>>,
    /// The outcome of each package that has not failed.
    pub(super) outcomes: Mutex<Vec<ModuleOutcome>>,
    /// The catalog entries that the module calls of this run need.
    pub(super) entries: Mutex<BTreeSet<(CatalogId, EntryId)>>,
}

/// The state of a module package that this run has already handled.
#[derive(Clone)]
enum PackageState {
    /// The package is in the mirror, and its files are unpacked for reading.
    Present(Arc<StoredPackage>),
    /// The package is in the mirror and has been reported, but another call has to unpack it again.
    Packed,
    /// The package has failed, or a dry run would fetch it. One of its calls reports that.
    Missing,
}

/// The states of one source by locked commit, since root modules can lock a branch at different
/// commits. The key is `None` for calls that are not locked, and for all other kinds of sources.
#[derive(Default)]
struct StateByCommit(BTreeMap<Option<CommitId>, PackageState>);

impl StateByCommit {
    /// The state for calls that lock `commit`; `None` if their package has yet to be added.
    fn get(&self, commit: Option<&CommitId>) -> Option<PackageState> {
        if let Some(state) = self.0.get(&commit.cloned()) {
            return (!matches!(state, PackageState::Packed)).then(|| state.clone());
        }

        // A call without a lock must not add a package that the lock of another call has rejected.
        let is_any_missing = self.0.values().any(|state| matches!(state, PackageState::Missing));
        (commit.is_none() && is_any_missing).then_some(PackageState::Missing)
    }

    /// Records a state. Returns `false` if other calls already have the same package.
    fn insert(&mut self, commit: Option<CommitId>, state: PackageState) -> bool {
        let is_known = self.0.values().any(|known| match (known, &state) {
            (PackageState::Present(known), PackageState::Present(new)) => {
                known.files.identity == new.files.identity
            }
            (PackageState::Packed, _) => true,
            (PackageState::Missing, _) | (_, PackageState::Missing | PackageState::Packed) => false,
        });

        self.0.insert(commit, state);
        !is_known
    }
}

impl<'r> ModulePackages<'r> {
    pub(super) fn new(writer: MirrorModuleWriter<'r>, reporter: &'r dyn Reporter) -> Self {
        Self {
            writer,
            reporter,
            states: Mutex::default(),
            outcomes: Mutex::default(),
            entries: Mutex::default(),
        }
    }

    /// Deletes the unpacked files of registry modules. Write the catalogs first, so that later
    /// calls find these packages in the mirror.
    pub(super) async fn discard_unpacked(&mut self) {
        for states in self.states.get_mut().values() {
            for state in states.lock().await.0.values_mut() {
                if let PackageState::Present(stored) = state
                    && matches!(stored.entries[..], [(CatalogId::Module(_), _)])
                {
                    self.writer.scratch.discard_package(&stored.files.root_dir).await;
                    *state = PackageState::Packed;
                }
            }
        }
    }

    /// Stores the package that all `calls` need unless the mirror has it, and records their
    /// requests.
    pub(super) async fn store_and_load(
        &self,
        calls: Vec<ResolvedModuleJob>,
        trees: &dyn CallLabels,
    ) -> Vec<(ModuleJob, LoadedPackage)> {
        let Some(key) = calls.first().map(|call| call.package.key()) else { return Vec::new() };
        let states = Arc::clone(self.states.lock().entry(key).or_default());
        let mut states = states.lock().await;

        let mut by_commit = BTreeMap::<_, Vec<_>>::new();
        for call in calls {
            by_commit.entry(locked_commit(&call)).or_default().push(call);
        }

        // The calls without a locked commit come last.
        let mut results = Vec::new();
        for (commit, calls) in by_commit.into_iter().rev() {
            let (state, mut failure) = match states.get(commit.as_ref()) {
                Some(state) => (state, None),
                None => self.store(&calls, commit, &mut states, trees).await,
            };

            for (index, call) in calls.into_iter().enumerate() {
                let result = match failure.take_if(|(failed, _)| *failed == index) {
                    Some((_, error)) => Err(error),
                    None => Ok(self.request(&call, &state, trees)),
                };
                results.push((call.job, result));
            }
        }

        results
    }

    /// Stores a new package for calls that all lock `commit`. An error comes with the index of the
    /// call that reports it.
    async fn store(
        &self,
        calls: &[ResolvedModuleJob],
        commit: Option<CommitId>,
        states: &mut StateByCommit,
        trees: &dyn CallLabels,
    ) -> (PackageState, Option<(usize, ModuleInstallError)>) {
        let first = &calls[0];
        let expected =
            ExpectedModule(calls.iter().filter_map(|call| call.job.locked.clone()).collect());

        let result = contain_panic(self.writer.store(&first.package, &expected)).await;
        let (state, action) = match result.unwrap_or_else(|panic| Err(panic.into())) {
            Ok(Some(stored)) => {
                let action = stored.action;
                (PackageState::Present(Arc::new(stored)), action)
            }
            Ok(None) => (PackageState::Missing, Action::WouldFetch),
            Err(error) => {
                states.insert(commit, PackageState::Missing);
                return (PackageState::Missing, Some((failed_call_index(calls, &error), error)));
            }
        };

        if states.insert(commit, state.clone()) {
            self.report(first, &state, action, trees);
        }
        (state, None)
    }

    fn report(
        &self,
        call: &ResolvedModuleJob,
        state: &PackageState,
        action: Action,
        trees: &dyn CallLabels,
    ) {
        let source = match &*call.package {
            ModulePackage::Release(addr, _) => addr.to_string(),
            ModulePackage::Remote(module) => module.module.redacted().to_string(),
        };
        let identity = if let PackageState::Present(stored) = state {
            Some(&stored.files.identity)
        } else {
            call.job.locked.as_ref().map(|locked| &locked.identity)
        };
        let outcome = ModuleOutcome::new("", source, call.job.version.as_ref(), action)
            .at_commit(identity.and_then(PackageIdentity::commit));

        if action == Action::Mirrored {
            // Report progress without the call's key, because many calls may share the package.
            self.reporter.on_module_change(&outcome);
        }
        self.outcomes.lock().push(ModuleOutcome { key: trees.key(&call.job), ..outcome });
    }

    /// Records that a call needs its package, and returns the files.
    fn request(
        &self,
        call: &ResolvedModuleJob,
        state: &PackageState,
        trees: &dyn CallLabels,
    ) -> Option<FetchedModulePackage> {
        let PackageState::Present(stored) = state else { return None };

        self.writer.request(stored, trees.required_by(&call.job));
        self.entries.lock().extend(stored.entries.iter().cloned());

        let subdir = call.subdir.with_prefix(&stored.prefix);
        Some(FetchedModulePackage { downloaded: stored.files.clone(), subdir })
    }
}

/// The commit that a call of a repository is locked at.
fn locked_commit(call: &ResolvedModuleJob) -> Option<CommitId> {
    match &*call.package {
        ModulePackage::Remote(module) if module.module.getter() == Getter::Git => {
            call.job.locked.as_ref()?.identity.commit().cloned()
        }
        ModulePackage::Remote(_) | ModulePackage::Release(..) => None,
    }
}

/// The index of the call to report an error with: the one whose lock entry rejects the package, or
/// else the first.
fn failed_call_index(calls: &[ResolvedModuleJob], error: &ModuleInstallError) -> usize {
    let refused = error.mismatch().map(|mismatch| &mismatch.locked);
    let is_refused =
        |call: &ResolvedModuleJob| refused.is_some() && call.job.locked.as_ref() == refused;
    calls.iter().position(is_refused).unwrap_or_default()
}
