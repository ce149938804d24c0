//! Decides whether `install` keeps the directory of a module call.
//!
//! A module is verified when it is installed, and then belongs to the user: plans write to
//! `path.module`, and people try out fixes there. Only a directory without an install record is
//! hashed (promise 4). If it differs from the locked package, it is moved aside, never deleted.
//!
//! There are two kinds of record. A [`ModuleRecord`] is an entry in the tools' `modules.json`, the
//! manifest. [`InstallRecords`] are our own list of verified directories.

use std::path::{Path, PathBuf};

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{UserDisplay, with_causes};
use provender_foundation::fs;
use provender_foundation::fs::run_blocking;

use crate::module::changes::{ChangeFinder, save_file_list};
use crate::module::error::ModuleInstallError;
use crate::module::install_records::InstallRecords;
use crate::module::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::modules_dir::ModulesDir;
use crate::module::verify::check_installed_files;

/// How the installed module of a call compares with the call and its lock entry.
pub(super) enum InstallState {
    /// The module is kept. Holds the directory of the package if that is known.
    UpToDate(ModuleRecord, Option<PathBuf>),
    /// The module is kept, and the caller must write an install record for its package.
    Adopted(ModuleRecord),
    /// Another module, or another version.
    Outdated,
    Missing,
}

/// The state of a call that is not locked. As in the tools, the manifest decides.
pub(super) async fn check_unlocked(
    call: &UnresolvedCall,
    modules_dir: &ModulesDir,
    manifest: &ModulesManifest,
    records: &InstallRecords,
) -> InstallState {
    let Some(record) = modules_dir.installed_record(manifest, call).cloned() else {
        return InstallState::Missing;
    };
    if !modules_dir.is_plausible_dir(&call.key, &record.dir, &call.source) {
        return InstallState::Outdated;
    }

    let package = modules_dir.own_package(&call.key, &record.dir);
    if package.is_some() && records.get(&call.key).is_none() {
        return adopt(modules_dir, &call.key, record).await;
    }

    InstallState::UpToDate(record, package)
}

/// Keeps a package that another program has installed, and replaces its hard links with copies.
async fn adopt(modules_dir: &ModulesDir, key: &CallKey, record: ModuleRecord) -> InstallState {
    let package = modules_dir.package_dir(key);

    // A read-only directory is still usable.
    if let Err(error) = run_blocking(move || fs::break_hard_links(&package)).await {
        tracing::info!("{error}: {}", error.source);
        let package = modules_dir.own_package(key, &record.dir);
        return InstallState::UpToDate(record, package);
    }

    InstallState::Adopted(record)
}

/// A locked call, whose module may be installed.
pub(super) struct LockedCall<'c> {
    pub(super) call: &'c UnresolvedCall,
    pub(super) locked: &'c LockedModule,
    pub(super) finder: ChangeFinder<'c>,
}

impl LockedCall<'_> {
    /// The state of the call, after moving a changed directory aside. Fails, and leaves the
    /// directory alone, if the locked package is needed and cannot be fetched.
    pub(super) async fn check(
        &self,
        manifest: &ModulesManifest,
        records: &InstallRecords,
    ) -> Result<InstallState, ModuleInstallError> {
        let key = &self.call.key;
        let modules_dir = self.finder.modules_dir;

        if let Some(old) = manifest.records.get(key) {
            if !old.satisfies(&self.call.source, self.call.constraints.as_ref()) {
                return Ok(InstallState::Outdated);
            }

            if old.version != self.locked.version {
                // Without an install record, the tool installed this version. Back it up, because
                // the tool would have kept the user's changes to it.
                if let Some(version) = &old.version
                    && records.get(key).is_none()
                    && modules_dir.package_dir(key).exists_without_links()
                {
                    self.move_aside(&format!("it is version {version}")).await?;
                }
                return Ok(InstallState::Outdated);
            }
        }

        // Another program may have put the package elsewhere.
        if let Some(old) = manifest.records.get(key)
            && !modules_dir.is_in_own_package(key, &old.dir)
            && modules_dir.installed_record(manifest, self.call).is_some()
            && let Some(package) = modules_dir.find_package(key, &old.dir, &self.locked.directory)
            && self.check_hash(&package).await.is_ok()
        {
            return Ok(InstallState::UpToDate(old.clone(), Some(package)));
        }

        self.check_own_package(records).await
    }

    async fn check_own_package(
        &self,
        records: &InstallRecords,
    ) -> Result<InstallState, ModuleInstallError> {
        let key = &self.call.key;
        let modules_dir = self.finder.modules_dir;
        let package_dir = modules_dir.package_dir(key);
        let package = package_dir.unchecked();
        let record = ModuleRecord {
            source: self.call.source.to_string(),
            version: self.locked.version.clone(),
            dir: modules_dir.manifest_dir(key, &self.locked.directory),
        };

        let is_usable = modules_dir.is_trusted_dir(key, &record.dir, &record.source);
        let is_real_dir = package_dir.exists_without_links() && package.is_dir();
        if !(is_usable || is_real_dir) || fs::is_incomplete(package) {
            return Ok(InstallState::Missing);
        }

        match records.get(key).and_then(|installed| installed.matches(self.locked)) {
            // Skip hashing only for a real directory: the target of a symlink can change.
            Some(true) if is_usable && is_real_dir => {
                return Ok(InstallState::UpToDate(record, Some(package.to_owned())));
            }
            Some(false) => return Ok(InstallState::Outdated),
            Some(true) | None => {}
        }

        if let Err(mismatch) = self.check_hash(package).await {
            match self.move_aside_if_changed(package, &mismatch).await {
                Ok(true) => return Ok(InstallState::Missing),
                Ok(false) => {}
                // The problem with the installed files is the more useful error.
                Err(error) if error.is_offline() => return Err(mismatch),
                Err(error) => return Err(error),
            }
        }

        if !is_usable {
            return Ok(InstallState::Missing);
        }

        save_file_list(modules_dir, package, self.locked).await;
        Ok(adopt(modules_dir, key, record).await)
    }

    async fn check_hash(&self, package: &Path) -> Result<(), ModuleInstallError> {
        let ChangeFinder { modules_dir, lock, .. } = self.finder;
        check_installed_files(package.to_owned(), modules_dir, lock, self.locked).await
    }

    /// Handles a package for which [`Self::check_hash`] returned `error`. Returns `false` if the
    /// only cause is added files that may stay.
    async fn move_aside_if_changed(
        &self,
        package: &Path,
        error: &ModuleInstallError,
    ) -> Result<bool, ModuleInstallError> {
        let difference = if error.mismatch().is_some() {
            let changes = self.finder.find(package, self.locked, Some(self.call)).await?;
            if changes.is_harmless() {
                return Ok(false);
            }
            changes.to_string()
        } else {
            with_causes(error)
        };

        self.move_aside(&difference).await?;
        Ok(true)
    }

    /// Moves the package below `.terraform`, with a warning that names the `difference`.
    async fn move_aside(&self, difference: &str) -> Result<(), ModuleInstallError> {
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
