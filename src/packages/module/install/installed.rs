//! Decides whether `install` keeps the directory of a module call.
//!
//! Plans write to `path.module`, and another machine may apply them, so changed files stay. A locked
//! module is moved aside, never deleted, if its configuration differs from the locked package, or if
//! its changes came with the checkout (promise 4).
//!
//! There are two kinds of record. A [`ModuleRecord`] is an entry in the tools' `modules.json`, the
//! manifest. An [`InstallRecord`] is our own, and says which lock entry was installed.

use std::path::{Path, PathBuf};

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Classify, ExitCode, UserDisplay, with_causes};
use provender_foundation::fs;
use provender_foundation::hash::PackageHash;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;

use crate::module::error::ModuleInstallError;
use crate::module::install::changes::{
    ChangeFinder, ModuleChanges, save_file_list, saved_file_list,
};
use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::modules_dir::ModulesDir;
use crate::module::install::records::{
    InstallRecord, InstallRecords, RecordedPackage, read_fingerprint,
};
use crate::module::install::tracked_files::{TrackedFiles, Tracking};
use crate::module::lock::verify::check_installed_files;

/// What happens to a locked module in which files other than its configuration have changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangedFiles {
    Keep,
    /// Replaces every module that `verify` would report.
    MoveAside,
}

/// How the installed module of a call compares with the call and its lock entry.
pub(crate) enum InstallState {
    UpToDate(Box<KeptModule>),
    /// Another module, or another version.
    Outdated,
    Missing,
}

/// An installed module that stays.
pub(crate) struct KeptModule {
    pub(crate) entry: ModuleRecord,
    /// The directory of the package, if that is known.
    pub(crate) package: Option<PathBuf>,
    /// The install record that the caller must write.
    pub(crate) record: Option<InstallRecord>,
    /// How it differs from the locked package.
    pub(crate) changes: Option<KeptChanges>,
}

impl KeptModule {
    fn new(entry: ModuleRecord, package: Option<PathBuf>) -> Self {
        Self { entry, package, record: None, changes: None }
    }

    fn into_state(self) -> InstallState {
        InstallState::UpToDate(Box::new(self))
    }
}

/// Changes to a locked module that stay.
#[derive(Default)]
pub(crate) struct KeptChanges {
    pub(crate) files: ModuleChanges,
    /// Whether changed or removed files may have come with the checkout, or from another package.
    pub(crate) needs_warning: bool,
}

/// Which differences from the locked package may stay.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tolerance {
    Nothing,
    /// Added files that are not configuration.
    AddedFiles,
    AllButConfiguration,
}

impl Tolerance {
    fn allows(self, changes: &ModuleChanges) -> bool {
        match self {
            Self::Nothing => changes.is_empty(),
            Self::AddedFiles => changes.is_harmless(),
            Self::AllButConfiguration => !changes.has_other_configuration(),
        }
    }
}

/// The entry of a call in the manifest.
pub(crate) fn manifest_entry(
    call: &UnresolvedCall,
    version: Option<&ModuleVersion>,
    dir: String,
) -> ModuleRecord {
    ModuleRecord { source: call.written_source().to_string(), version: version.cloned(), dir }
}

/// The state of a call that is not locked. As in the tools, the manifest decides.
pub(crate) async fn check_unlocked(
    call: &UnresolvedCall,
    modules_dir: &ModulesDir,
    manifest: &ModulesManifest,
    records: &InstallRecords,
) -> InstallState {
    let Some(entry) = modules_dir.installed_record(manifest, call) else {
        return InstallState::Missing;
    };
    if !modules_dir.is_plausible_dir(&call.key, &entry.dir, &call.source) {
        return InstallState::Outdated;
    }

    let mut kept = KeptModule::new(entry.clone(), modules_dir.own_package(&call.key, &entry.dir));
    if kept.package.is_some()
        && records.get(&call.key, Some(entry)).is_none()
        && break_hard_links(modules_dir, &call.key).await
    {
        kept.record = Some(InstallRecord::new(entry));
    }

    kept.into_state()
}

/// Replaces the hard links in a package that another program has installed with copies. Returns
/// `false` if that fails, since a read-only directory is still usable.
async fn break_hard_links(modules_dir: &ModulesDir, key: &CallKey) -> bool {
    let package = modules_dir.package_dir(key);
    let result = run_blocking(move || fs::break_hard_links(&package)).await;

    result.inspect_err(|error| tracing::info!("{error}: {}", error.source)).is_ok()
}

/// A locked call, whose module may be installed.
pub(crate) struct LockedCall<'c> {
    pub(crate) call: &'c UnresolvedCall,
    pub(crate) locked: &'c LockedModule,
    pub(crate) finder: ChangeFinder<'c>,
    pub(crate) tracked_files: &'c TrackedFiles<'c>,
    pub(crate) changed_files: ChangedFiles,
}

impl LockedCall<'_> {
    /// The state of the call, after moving a changed directory aside. Fails, and leaves the
    /// directory alone, if the locked package is needed and cannot be fetched.
    pub(crate) async fn check(
        &self,
        manifest: &ModulesManifest,
        records: &InstallRecords,
    ) -> Result<InstallState, ModuleInstallError> {
        let key = &self.call.key;
        let modules_dir = self.finder.modules_dir;
        let old = manifest.records.get(key);
        let record = records.get(key, old);

        let Some(old) = old else {
            // The tools would replace the directory, so no plan depends on it.
            return self.check_own_package(record, Tolerance::Nothing).await;
        };
        if !old.satisfies(&self.call.written_source(), self.call.constraints.as_ref()) {
            return Ok(InstallState::Outdated);
        }

        if old.version != self.locked.version {
            // Without an install record, the tool installed this version. Back it up, because the
            // tool would have kept the user's changes to it.
            if let Some(version) = &old.version
                && record.is_none()
                && modules_dir.package_dir(key).exists_without_links()
            {
                self.move_aside(&format!("it is version {version}")).await?;
            }
            return Ok(InstallState::Outdated);
        }

        // Another program may have put the package elsewhere.
        if !modules_dir.is_in_own_package(key, &old.dir)
            && modules_dir.installed_record(manifest, self.call).is_some()
            && let Some(package) = modules_dir.find_package(key, &old.dir, &self.locked.directory)
            && self.check_hash(&package).await.is_ok()
        {
            return Ok(KeptModule::new(old.clone(), Some(package)).into_state());
        }

        let tolerance = match self.changed_files {
            ChangedFiles::Keep => Tolerance::AllButConfiguration,
            ChangedFiles::MoveAside => Tolerance::AddedFiles,
        };
        self.check_own_package(record, tolerance).await
    }

    async fn check_own_package(
        &self,
        record: Option<&InstallRecord>,
        mut tolerance: Tolerance,
    ) -> Result<InstallState, ModuleInstallError> {
        let key = &self.call.key;
        let modules_dir = self.finder.modules_dir;
        let package_dir = modules_dir.package_dir(key);
        let package = package_dir.unchecked();
        let dir = modules_dir.manifest_dir(key, &self.locked.directory);
        let entry = manifest_entry(self.call, self.locked.version.as_ref(), dir);

        let is_real_dir = package_dir.exists_without_links() && package.is_dir();
        let is_usable = (is_real_dir && self.locked.directory.is_root())
            || modules_dir.is_trusted_dir(key, &entry.dir, &entry.source);
        if !(is_usable || is_real_dir) || fs::is_incomplete(package) {
            return Ok(InstallState::Missing);
        }

        // Read before the files are compared, so that a later change is never part of it.
        let fingerprint = read_fingerprint(package);
        let is_unchanged =
            fingerprint.is_some() && record.is_some_and(|record| record.fingerprint == fingerprint);

        let recorded =
            record.map_or(RecordedPackage::Unknown, |record| record.compare(self.locked));
        if recorded == RecordedPackage::Locked && is_unchanged && is_usable {
            return Ok(KeptModule::new(entry, Some(package.to_owned())).into_state());
        }

        if let RecordedPackage::OtherEntry(hash) = &recorded
            && (is_unchanged
                || tolerance == Tolerance::Nothing
                || self.has_other_package(package, hash).await?)
        {
            return Ok(InstallState::Outdated);
        }

        // A symlink leads to the source itself, whose changes need a new lock entry.
        if tolerance == Tolerance::AllButConfiguration
            && (!is_real_dir || recorded == RecordedPackage::OtherCommit)
        {
            tolerance = Tolerance::AddedFiles;
        }

        match self.keep_or_move_aside(package, tolerance).await {
            Ok(Some(changes)) if is_usable => {
                Ok(self.keep(entry, changes, &recorded, fingerprint).await.into_state())
            }
            Ok(_) => Ok(InstallState::Missing),
            // The problem with the installed files is the more useful error.
            Err(error) if error.is_offline() => self.check_hash(package).await.and(Err(error)),
            Err(error) => Err(error),
        }
    }

    /// Whether `package` still has the files of another lock entry, which had this `hash`. The tool
    /// may have installed the locked package since. Moves it aside if its configuration is that of
    /// neither, as after one was restored over the other.
    async fn has_other_package(
        &self,
        package: &Path,
        hash: &PackageHash,
    ) -> Result<bool, ModuleInstallError> {
        let Some(files) = saved_file_list(self.finder.modules_dir, hash) else { return Ok(true) };
        let Ok(from_other) = self.finder.compare(package, self.locked, files).await else {
            return Ok(true);
        };
        if from_other.is_empty() {
            return Ok(true);
        }

        let from_locked = self.finder.find(package, self.locked, Some(self.call)).await?;
        if from_locked.is_proper_subset(&from_other) {
            return Ok(false);
        }

        if from_other.has_other_configuration() {
            self.move_aside(&from_locked.to_string()).await?;
        }
        Ok(true)
    }

    /// The changes in `package`; `None` if it was moved aside because of them.
    async fn keep_or_move_aside(
        &self,
        package: &Path,
        tolerance: Tolerance,
    ) -> Result<Option<KeptChanges>, ModuleInstallError> {
        let difference = match self.find_changes(package, tolerance).await {
            Ok(files) if files.is_empty() => return Ok(Some(KeptChanges::default())),
            Ok(files) if !tolerance.allows(&files) => files.to_string(),
            Ok(files) => match self.find_tracking(package, &files).await {
                Tracking::Tracked => format!("it came with the checkout; {files}"),
                Tracking::Untracked => {
                    return Ok(Some(KeptChanges { files, needs_warning: false }));
                }
                Tracking::Unknown => return Ok(Some(KeptChanges { files, needs_warning: true })),
            },
            Err(error) if error.exit_code() == ExitCode::Verification => with_causes(&error),
            Err(error) => return Err(error),
        };

        self.move_aside(&difference).await?;
        Ok(None)
    }

    /// Compares `package` with the saved file list. Saves the list first if it is missing.
    async fn find_changes(
        &self,
        package: &Path,
        tolerance: Tolerance,
    ) -> Result<ModuleChanges, ModuleInstallError> {
        let modules_dir = self.finder.modules_dir;
        let saved = saved_file_list(modules_dir, &self.locked.hash.all);
        let is_strict = tolerance != Tolerance::AllButConfiguration;

        if saved.is_none() || is_strict {
            match self.check_hash(package).await {
                Ok(()) => {
                    save_file_list(modules_dir, package, self.locked).await;
                    return Ok(ModuleChanges::default());
                }
                // `verify` rejects files that cannot be hashed, even added ones.
                Err(error) if is_strict && error.mismatch().is_none() => return Err(error),
                Err(_) => {}
            }
        }

        if let Some(saved) = saved {
            return self.finder.compare(package, self.locked, saved).await;
        }

        let fetched = self.finder.fetch(self.call, self.locked).await?;
        save_file_list(modules_dir, &fetched, self.locked).await;
        self.finder.find(package, self.locked, Some(self.call)).await
    }

    /// Whether the changes came with the checkout. A plan may add files to a package in git, but
    /// its changes to tracked files look like those of a pull request.
    async fn find_tracking(&self, package: &Path, changes: &ModuleChanges) -> Tracking {
        let names = if changes.is_package_intact() { changes.names().collect() } else { vec![""] };
        self.tracked_files.find(self.finder.modules_dir.checkout_dir(), package, &names).await
    }

    /// Keeps the call's own package, which had this `fingerprint` before it was compared.
    async fn keep(
        &self,
        entry: ModuleRecord,
        mut changes: KeptChanges,
        recorded: &RecordedPackage,
        fingerprint: Option<String>,
    ) -> KeptModule {
        let modules_dir = self.finder.modules_dir;
        let package = modules_dir.package_dir(&self.call.key).unchecked().to_owned();
        let is_recorded = *recorded == RecordedPackage::Locked;
        let is_intact = changes.files.is_package_intact();

        // Only the tools leave a clone, and `init -upgrade` may have put another commit in it.
        let may_be_other_package = !is_recorded || package.join(".git").exists();
        changes.needs_warning = !is_intact && (changes.needs_warning || may_be_other_package);

        let mut record = InstallRecord::new(&entry);
        if is_recorded || is_intact {
            record.hash = Some(self.locked.hash.all.to_string());
        }

        let mut kept = KeptModule::new(entry, Some(package));
        if changes.files.is_empty() {
            record.fingerprint = fingerprint;
        } else {
            kept.changes = Some(changes);
        }

        // Hard links in a package that a plan has worked on are the plan's own.
        let has_plan_output = is_recorded && kept.changes.is_some();
        if has_plan_output || break_hard_links(modules_dir, &self.call.key).await {
            kept.record = Some(record);
        }

        kept
    }

    async fn check_hash(&self, package: &Path) -> Result<(), ModuleInstallError> {
        let ChangeFinder { modules_dir, lock, .. } = self.finder;
        check_installed_files(package.to_owned(), modules_dir, lock, self.locked).await
    }

    /// Moves the package below `.terraform`, with a warning that names the `difference`.
    pub(crate) async fn move_aside(&self, difference: &str) -> Result<(), ModuleInstallError> {
        // Nothing moves until its replacement has been fetched.
        self.finder.fetch(self.call, self.locked).await?;

        let modules_dir = self.finder.modules_dir.clone();
        let key = self.call.key.clone();
        let backup = run_blocking(move || modules_dir.move_aside(&key)).await?;

        tracing::warn!(
            "module `{}` differs from the locked package ({difference}), and was moved to `{}`; make any saved plan again",
            self.call.key,
            backup.user_display()
        );
        Ok(())
    }
}
