//! Inspects the installed module of a call, and asks `decision` whether to keep it. This file
//! changes no package.
//!
//! There are two kinds of record. A [`ModuleRecord`] is an entry in the tools' `modules.json`, the
//! manifest. An [`InstallRecord`] is our own, and says which lock entry was installed.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, UnresolvedCall};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{
    Classify, Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay, hint, warning, with_causes,
};
use provender_foundation::fs::{self, ResolvedPath};
use provender_foundation::hash::{CommitId, PackageHash};
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::checked_out_commit;

use crate::module::error::ModuleInstallError;
use crate::module::install::changes::{ChangeFinder, ModuleChanges};
use crate::module::install::decision::{
    ChangedFiles, InstallDecision, InstallOrigin, ModuleDifference, ObservedModule, decide,
};
use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::modules_dir::{SharedFileList, saved_file_list};
use crate::module::install::records::{
    ConflictingClone, InstallRecord, InstallRecords, RecordedPackage, read_fingerprint,
    read_other_clones,
};
use crate::module::install::tracked_files::{GitTracking, TrackedFiles};
use crate::module::lock::verify::check_installed_files;
use crate::report::Destination;

/// How the installed module of a call compares with the call and its lock entry.
pub(super) enum InstallState {
    UpToDate(Box<KeptModule>),
    /// The installed module has another source or version than the call needs.
    Outdated,
    Missing,
    /// The directory must be backed up and replaced, because of this `difference` from the package
    /// `locked`.
    Changed {
        locked: Box<LockedModule>,
        difference: String,
    },
}

/// An installed module that needs no replacement.
pub(super) struct KeptModule {
    pub(super) entry: ModuleRecord,
    /// The directory of the package, if that is known.
    pub(super) package: Option<PathBuf>,
    /// The install record to write, once the package has no hard links.
    pub(super) record: Option<InstallRecord>,
    /// How the installed files differ from the locked package.
    pub(super) changes: ModuleChanges,
    pub(super) warning: Option<Diagnostic>,
}

impl KeptModule {
    pub(super) fn new(entry: ModuleRecord, package: Option<PathBuf>) -> Self {
        Self { entry, package, record: None, changes: ModuleChanges::default(), warning: None }
    }

    pub(super) fn into_state(self) -> InstallState {
        InstallState::UpToDate(Box::new(self))
    }
}

/// The entry of a call in the manifest.
pub(super) fn manifest_entry(
    call: &UnresolvedCall,
    version: Option<&ModuleVersion>,
    dir: String,
) -> ModuleRecord {
    ModuleRecord { source: call.written_source().to_string(), version: version.cloned(), dir }
}

/// The installed modules of a root module.
pub(super) struct InstalledTree<'t> {
    /// Compares installed files with the module lock, which is empty if the root module has none.
    pub(super) finder: ChangeFinder<'t>,
    pub(super) tracked_files: &'t TrackedFiles<'t>,
    /// The manifest on disk.
    pub(super) manifest: ModulesManifest,
    pub(super) records: InstallRecords,
    pub(super) changed_files: ChangedFiles,
    /// File lists are saved only if this is the data directory.
    pub(super) destination: Destination,
    /// The calls whose changed files an earlier walk has read as configuration. Their modules must
    /// be replaced.
    pub(super) changed_inputs: BTreeSet<CallKey>,
    pub(super) clones: OnceCell<Vec<ConflictingClone>>,
}

impl InstalledTree<'_> {
    /// The state of a call with the entry `locked` in `lock`. Fails if the locked package is needed
    /// for the comparison, and cannot be fetched.
    pub(super) async fn check_locked(
        &self,
        call: &UnresolvedCall,
        lock: &ModuleLock,
        locked: &LockedModule,
    ) -> Result<InstallState, ModuleInstallError> {
        let finder = ChangeFinder { lock, ..self.finder };
        let package = finder.modules_dir.package_dir(&call.key).unchecked().to_owned();
        let listed = self.manifest.records.get(&call.key);
        let record = self.records.get(&call.key, listed);

        LockedCall { tree: self, call, locked, finder, package, listed, record }.check().await
    }

    /// The installed git clones that conflict with a locked commit. The first call reads them from
    /// disk, and later calls return the same list.
    pub(super) fn other_clones(&self) -> &[ConflictingClone] {
        let ChangeFinder { modules_dir, lock, .. } = self.finder;
        self.clones.get_or_init(|| read_other_clones(modules_dir, &self.manifest, lock))
    }

    /// Finds a module in `changed` of which `walk` has read a changed file. Such a file counts as
    /// configuration whatever its name, because it could select modules that are not locked
    /// (promise 4). Blocks the thread.
    pub(super) fn find_changed_input<'c>(
        &self,
        walk: &ModuleWalk,
        changed: &'c [(CallKey, ModuleChanges)],
    ) -> Option<&'c (CallKey, ModuleChanges)> {
        if changed.is_empty() {
            return None;
        }

        let files = walk.input_files();
        let files: Vec<_> = files.iter().flat_map(|file| ResolvedPath::resolve(file)).collect();
        changed.iter().find(|(key, changes)| {
            changes.affects_any(self.finder.modules_dir.package_dir(key).unchecked(), &files)
        })
    }

    /// Replaces the error of `--offline` by the problem with the installed files, which says more.
    pub(super) async fn explain_offline(
        &self,
        key: &CallKey,
        locked: &LockedModule,
        error: ModuleInstallError,
    ) -> ModuleInstallError {
        if !error.is_offline() {
            return error;
        }

        let ChangeFinder { modules_dir, lock, .. } = self.finder;
        let package = modules_dir.package_dir(key).unchecked().to_owned();
        check_installed_files(package, modules_dir, lock, locked).await.err().unwrap_or(error)
    }
}

/// The state of an installed module, with the details for messages and for its install record.
struct ObservedModuleDetails {
    observation: ObservedModule,
    /// How the directory differs from the locked package, in words.
    difference: String,
    changes: ModuleChanges,
    /// A new install record, in case the directory stays.
    record: Option<InstallRecord>,
}

impl ObservedModuleDetails {
    fn new(observation: ObservedModule) -> Self {
        Self::because(observation, String::new())
    }

    fn because(observation: ObservedModule, difference: String) -> Self {
        Self { observation, difference, changes: ModuleChanges::default(), record: None }
    }
}

/// A locked call, whose module may be installed.
struct LockedCall<'c> {
    tree: &'c InstalledTree<'c>,
    call: &'c UnresolvedCall,
    locked: &'c LockedModule,
    finder: ChangeFinder<'c>,
    /// The call's own directory.
    package: PathBuf,
    /// The call's entry in the manifest.
    listed: Option<&'c ModuleRecord>,
    record: Option<&'c InstallRecord>,
}

impl LockedCall<'_> {
    async fn check(self) -> Result<InstallState, ModuleInstallError> {
        if let Some(kept) = self.find_elsewhere().await {
            return Ok(kept.into_state());
        }

        let dir = self.finder.modules_dir.manifest_dir(&self.call.key, &self.locked.directory);
        let entry = manifest_entry(self.call, self.locked.version.as_ref(), dir);
        let ObservedModuleDetails { observation, difference, changes, record } =
            match self.observe_manifest() {
                Some(other) => other,
                None => self.observe_directory(&entry).await?,
            };
        if matches!(observation, ObservedModule::Files(..)) {
            Box::pin(self.check_hidden_values(&entry, &changes)).await?;
        }

        let warning = match decide(observation, self.tree.changed_files) {
            InstallDecision::Install => return Ok(InstallState::Missing),
            InstallDecision::Replace => return Ok(InstallState::Outdated),
            InstallDecision::MoveAside => {
                let locked = Box::new(self.locked.clone());
                return Ok(InstallState::Changed { locked, difference });
            }
            InstallDecision::Keep => None,
            InstallDecision::KeepAndName => {
                let dir = self.package.user_display();
                let kept =
                    warning!("kept `{dir}`, which differs from the locked package ({difference})");
                Some(kept.hint(restore_hint(Suggestion::RepairInstalled)))
            }
        };
        Ok(KeptModule { entry, package: Some(self.package), record, changes, warning }.into_state())
    }

    /// Fails if a value that the lock masks in the source, such as a query parameter, now selects
    /// another package. The check fetches the package, unless the installed files are known to come
    /// from the exact source in `entry`.
    async fn check_hidden_values(
        &self,
        entry: &ModuleRecord,
        changes: &ModuleChanges,
    ) -> Result<(), ModuleInstallError> {
        let is_known = self.record.is_some_and(|record| {
            record.describes(entry) && record.compare(self.locked) == RecordedPackage::Locked
        }) || (self.listed.is_some() && changes.is_empty());

        if !is_known && self.call.source.has_hidden_parts() {
            self.finder.fetch(self.call, self.locked).await?;
        }
        Ok(())
    }

    /// The installed module, if `modules.json` points outside the call's own directory, and the
    /// files there have the locked hash.
    async fn find_elsewhere(&self) -> Option<KeptModule> {
        let key = &self.call.key;
        let modules_dir = self.finder.modules_dir;
        let listed = self.listed?;
        if modules_dir.is_in_own_package(key, &listed.dir) || listed.version != self.locked.version
        {
            return None;
        }

        modules_dir.installed_record(&self.tree.manifest, self.call)?;
        let package = modules_dir.find_package(key, &listed.dir, &self.locked.directory)?;
        let is_locked = self.check_hash(&package).await.is_ok();
        is_locked.then(|| KeptModule::new(listed.clone(), Some(package)))
    }

    /// Describes the mismatch if `modules.json` lists another source or version for the call.
    fn observe_manifest(&self) -> Option<ObservedModuleDetails> {
        let listed = self.listed?;
        if !listed.satisfies(&self.call.written_source(), self.call.constraints.as_ref()) {
            return Some(ObservedModuleDetails::new(ObservedModule::OtherModule));
        }
        if listed.version == self.locked.version {
            return None;
        }

        // Without an install record, the tool has installed this version.
        Some(match &listed.version {
            Some(version) if self.record.is_none() && self.is_real_dir() => {
                let difference = format!("it is version {version}");
                ObservedModuleDetails::because(ObservedModule::OtherPackage, difference)
            }
            Some(_) | None => ObservedModuleDetails::new(ObservedModule::OtherModule),
        })
    }

    fn is_real_dir(&self) -> bool {
        self.finder.modules_dir.package_dir(&self.call.key).exists_without_links()
            && self.package.is_dir()
    }

    /// Observes the call's own directory, which would get this `entry` in the manifest. Reads no
    /// file if it is unchanged since it was recorded.
    async fn observe_directory(
        &self,
        entry: &ModuleRecord,
    ) -> Result<ObservedModuleDetails, ModuleInstallError> {
        let is_real_dir = self.is_real_dir();
        let is_usable = (is_real_dir && self.locked.directory.is_root())
            || self.finder.modules_dir.is_trusted_dir(&self.call.key, &entry.dir, &entry.source);
        if !(is_usable || is_real_dir) || fs::is_incomplete(&self.package) {
            return Ok(ObservedModuleDetails::new(ObservedModule::Nothing));
        }

        let origin = match (self.listed, is_real_dir) {
            (None, _) => InstallOrigin::Unlisted,
            (Some(_), true) => InstallOrigin::Listed,
            (Some(_), false) => InstallOrigin::Link,
        };

        // Take the fingerprint before comparing the files, so that it cannot cover a change made
        // after the comparison. It is of use only beside an old record, or in a new one.
        let has_use = self.record.is_some() || self.tree.destination == Destination::DataDir;
        let fingerprint = if has_use { read_fingerprint(&self.package) } else { None };
        let is_unchanged = fingerprint.is_some()
            && self.record.is_some_and(|record| record.fingerprint == fingerprint);

        let recorded =
            self.record.map_or(RecordedPackage::Unknown, |record| record.compare(self.locked));
        match &recorded {
            RecordedPackage::Locked if is_unchanged && is_usable => {
                let unchanged = ObservedModule::Files(origin, ModuleDifference::None);
                return Ok(ObservedModuleDetails::new(unchanged));
            }
            RecordedPackage::OtherEntry(_) if is_unchanged || self.listed.is_none() => {
                return Ok(ObservedModuleDetails::new(ObservedModule::OtherModule));
            }
            RecordedPackage::OtherEntry(hash) => {
                if let Some(other) = Box::pin(self.observe_other_entry(hash)).await? {
                    return Ok(other);
                }
            }
            RecordedPackage::Locked | RecordedPackage::Unknown => {}
        }

        let mut observed = Box::pin(self.observe_files(origin)).await?;
        if !is_usable {
            let is_intact = observed.difference.is_empty();
            observed.observation =
                if is_intact { ObservedModule::Nothing } else { ObservedModule::OtherPackage };
        }

        // A new record makes the installer break hard links. Skip that for a recorded package that
        // a plan has changed, because the plan may have created those links.
        if recorded != RecordedPackage::Locked || observed.changes.is_empty() {
            let record = observed.record.insert(InstallRecord::new(entry));
            record.hash = Some(self.locked.hash.all.to_string());
            record.fingerprint = if observed.changes.is_empty() { fingerprint } else { None };
        }
        Ok(observed)
    }

    /// The observation for a directory that was installed for a lock entry with this `hash`. `None`
    /// if the tool has installed the locked package since.
    async fn observe_other_entry(
        &self,
        hash: &PackageHash,
    ) -> Result<Option<ObservedModuleDetails>, ModuleInstallError> {
        let other = Some(ObservedModuleDetails::new(ObservedModule::OtherModule));
        let Some(files) = saved_file_list(self.finder.modules_dir, hash) else { return Ok(other) };
        let from_other = match self.finder.compare(&self.package, self.locked, files).await {
            Ok(changes) if !changes.is_empty() => changes,
            Ok(_) | Err(_) => return Ok(other),
        };

        let from_locked = self.finder.find(&self.package, self.locked, self.call).await?;
        Ok(if from_locked.is_subset(&from_other) && !from_other.is_subset(&from_locked) {
            None
        } else if from_other.has_other_configuration {
            let difference = from_locked.to_string();
            Some(ObservedModuleDetails::because(ObservedModule::OtherPackage, difference))
        } else {
            other
        })
    }

    /// Compares the files with the locked package, and looks for the origin of any difference.
    async fn observe_files(
        &self,
        origin: InstallOrigin,
    ) -> Result<ObservedModuleDetails, ModuleInstallError> {
        let key = &self.call.key;
        let changes = match self.find_changes(origin).await {
            Ok(changes) => changes,
            Err(error) if error.kind() == ErrorKind::Verification => {
                let observation = ObservedModule::Files(origin, ModuleDifference::Configuration);
                return Ok(ObservedModuleDetails::because(observation, with_causes(&error)));
            }
            Err(error) => return Err(self.tree.explain_offline(key, self.locked, error).await),
        };

        let mut difference = changes.difference();
        if difference != ModuleDifference::None && self.tree.changed_inputs.contains(key) {
            difference = ModuleDifference::Configuration;
        }

        let (observation, difference) = if difference == ModuleDifference::Configuration {
            (ObservedModule::Files(origin, difference), changes.to_string())
        } else if self.are_tracked(&changes).await {
            let text = format!("it came with the checkout; {changes}");
            (ObservedModule::Files(InstallOrigin::Checkout, difference), text)
        } else if let Some(commit) = self.find_other_commit(&changes).await? {
            let separator = if changes.is_empty() { "" } else { "; " };
            (ObservedModule::OtherPackage, format!("it is commit {commit}{separator}{changes}"))
        } else {
            (ObservedModule::Files(origin, difference), changes.to_string())
        };
        Ok(ObservedModuleDetails { observation, difference, changes, record: None })
    }

    /// Compares the files with the saved file list. Saves the list first if it is missing.
    async fn find_changes(
        &self,
        origin: InstallOrigin,
    ) -> Result<ModuleChanges, ModuleInstallError> {
        let saved = saved_file_list(self.finder.modules_dir, &self.locked.hash.all);
        let is_strict =
            origin != InstallOrigin::Listed || self.tree.changed_files == ChangedFiles::MoveAside;

        if saved.is_none() || is_strict {
            match self.check_hash(&self.package).await {
                Ok(()) => {
                    self.save_file_list(&self.package).await;
                    return Ok(ModuleChanges::default());
                }
                // `verify` rejects files that cannot be hashed, even added ones.
                Err(error) if is_strict && error.mismatch().is_none() => return Err(error),
                Err(_) => {}
            }
        }

        if let Some(saved) = saved {
            return self.finder.compare(&self.package, self.locked, saved).await;
        }

        self.save_file_list(&self.finder.fetch(self.call, self.locked).await?).await;
        self.finder.find(&self.package, self.locked, self.call).await
    }

    /// Whether the changes came with the checkout. A plan may add files to a package in git, but
    /// its changes to tracked files look like those of a pull request.
    async fn are_tracked(&self, changes: &ModuleChanges) -> bool {
        if changes.is_empty() {
            return false;
        }

        let names = if changes.is_package_intact() { changes.names().collect() } else { vec![""] };
        let checkout = self.finder.modules_dir.checkout_dir();
        self.tree.tracked_files.find(checkout, &self.package, &names).await == GitTracking::Tracked
    }

    /// The commit of the files, if a clone or the install record shows that it is not the locked
    /// one. Both can be forged, so they are only used to reject files.
    async fn find_other_commit(
        &self,
        changes: &ModuleChanges,
    ) -> Result<Option<CommitId>, ModuleInstallError> {
        let Some(locked) = self.locked.identity.commit() else { return Ok(None) };
        if let Some(commit) = checked_out_commit(&self.package) {
            return Ok((commit != *locked).then_some(commit));
        }
        if changes.is_empty() {
            return Ok(None);
        }

        let recorded = self.record.and_then(InstallRecord::unlocked_commit);
        if let Some(commit) = recorded.filter(|commit| commit != locked) {
            return Ok(Some(commit));
        }

        // The files were copied from the clone if one of them differs from the locked package but
        // matches the clone.
        let clones = self.tree.other_clones().iter();
        for clone in clones.filter(|clone| clone.calls.contains(&self.call.key)) {
            let files = clone.files.clone();
            if !changes.is_subset(&self.finder.compare(&self.package, self.locked, files).await?) {
                return Ok(Some(clone.commit.clone()));
            }
        }
        Ok(None)
    }

    /// Saves the list of the files in `package`, if they are exactly the locked ones.
    async fn save_file_list(&self, package: &Path) {
        if self.tree.destination == Destination::DataDir {
            let modules_dir = self.finder.modules_dir.clone();
            let dir = package.to_owned();
            let locked = self.locked.clone();
            run_blocking(move || SharedFileList::default().save(&modules_dir, &dir, &locked)).await;
        }
    }

    async fn check_hash(&self, package: &Path) -> Result<(), ModuleInstallError> {
        let ChangeFinder { modules_dir, lock, .. } = self.finder;
        check_installed_files(package.to_owned(), modules_dir, lock, self.locked).await
    }
}

/// The hint for a warning about the changed files of a kept module.
pub(super) fn restore_hint(command: Suggestion) -> Hint {
    hint!("a plan may have written that, and ", command, " restores it")
}
