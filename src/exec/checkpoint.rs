//! What a root module has before the tool runs, and what is checked and undone afterwards.
//!
//! The audit compares what the tool has added to the lock file and to `modules.json` with the release
//! policy and the module lock. That needs no knowledge of the configuration's syntax, so it also
//! covers features of newer releases. After `init`, `denied` checks the older packages, too.
//!
//! The tools write the lock file last. An unknown option, an unreachable backend or a wrong
//! `required_version` leaves it as it was, but by then the shim has written it. So a failed call
//! restores it, and so does a violation that the audit finds.

use std::fs::Permissions;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{LOCK_FILE_NAME, LockedModule, ModuleLock, ProviderLock};
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::archive::hash_module;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, with_causes};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_foundation::task::run_blocking;
use provender_packages::context::{Clients, FetchRules, RunContext};
use provender_packages::gate::{KeepGate, Purpose, admit_provider};
use provender_packages::module::{ModuleRecord, ModulesDir, ModulesManifest, is_locked_package};
use provender_packages::provider::ProvidersDir;
use provender_project::{read_locks, root_requirements};

use crate::denied::{InstalledPackage, RecordedModule, Violation, find_denied};
use crate::installed::{DependencySnapshot, check_modules};
use crate::real_tool::RealTool;
use crate::tool_call::ShimCheck;
use crate::wrapper::{DATA_DIR_HINT, UsedDataDir, WrapperRecord, WrapperWatch, not_found_error};

#[cfg(unix)]
use std::os::unix::fs::symlink;
#[cfg(windows)]
use std::os::windows::fs::symlink_file as symlink;

/// The state of a root module between the shim's installation and the start of the tool.
///
/// [`install_for_call`](crate::install_for_call) creates a checkpoint only if there may be work
/// after the tool has exited. The shim uses it to check the packages that the tool has added, and
/// to restore the lock file after a failure.
#[expect(clippy::struct_excessive_bools, reason = "each turns on a check of its own")]
pub struct InstallCheckpoint {
    pub(super) root: RootModule,
    /// The lock file before the shim ran; `None` if it cannot be read, and so is not written.
    pub(super) original: Option<LockFileState>,
    /// The lock file after the shim ran, if that has changed it.
    pub(super) written: Option<LockFileState>,
    /// The directories of the providers that the shim has installed.
    pub(super) installed: Vec<ConfinedPath>,
    /// The locked providers and installed modules before the tool runs. `None` if there is neither
    /// a release policy nor a module lock to check them against.
    pub(super) selections: Option<DependencySnapshot>,
    pub(super) module_lock: Option<ModuleLock>,
    /// Whether the tool reads the state, and installs the providers in it.
    pub(super) reads_state: bool,
    /// Whether packages that the tool has not added are checked, too. True for `init` under `deny`
    /// rules.
    pub(super) checks_kept_packages: bool,
    /// Whether that check asks the mirror, too. It is needed only for a denied provider that the shim
    /// has left to the tool.
    pub(super) asks_mirror: bool,
    /// The module manifest before the tool runs.
    pub(super) manifest: Option<ModulesManifest>,
    /// Whether the program is a wrapper that installs modules.
    pub(super) is_wrapped: bool,
    /// Finds the data directory of that wrapper.
    pub(super) watch: Option<WrapperWatch>,
    /// Whether modules that cannot be found are an error, and not only a warning.
    pub(super) requires_modules: bool,
}

impl InstallCheckpoint {
    /// Turns to the data directory that a wrapper has given the tool, so that the modules there are
    /// checked, now and before a plan. Blocks the thread.
    ///
    /// Fails if the tool has succeeded, and its modules have to be checked but cannot be found.
    pub fn follow_wrapper(
        &mut self,
        program: &RealTool,
        status: ExitStatus,
    ) -> Result<(), Diagnostic> {
        let Some(watch) = self.watch.take() else { return Ok(()) };

        let used = watch.finish(&self.root);
        if matches!(used, UsedDataDir::NotFound) {
            if !status.success() || program.is_stand_in() {
                return Ok(());
            }
            if !self.requires_modules {
                not_found_error().warn();
                return Ok(());
            }
        }

        WrapperRecord::update(&self.root, &used)?;
        match used {
            UsedDataDir::Known => {}
            UsedDataDir::Other(root) => {
                self.root = *root;
                self.selections.iter_mut().for_each(|before| before.modules.clear());
            }
            UsedDataDir::NotFound => return Err(not_found_error()),
        }
        Ok(())
    }

    /// Prepares the check of the packages that the tool has selected; `None` if no check is needed.
    /// Blocks the thread.
    pub fn audit(&self) -> Option<PostRunAudit<'_>> {
        let before = self.selections.as_ref()?;

        let (after, unreadable) = DependencySnapshot::read(&self.root);
        let (added, kept) = after.split_added(before);
        let kept = if self.checks_kept_packages { kept } else { DependencySnapshot::default() };

        // If the tool disagrees with one record, it downloads the modules below that again, and gives
        // them the same records. A wrapper may also add `-upgrade`.
        let manifest = || ModulesDir::for_root(&self.root).read_manifest(self.root.tool).ok();
        let checks_files =
            self.module_lock.is_some() && (self.is_wrapped || manifest() != self.manifest);

        let is_needed =
            !added.is_empty() || !kept.is_empty() || unreadable.is_some() || checks_files;
        let audit =
            PostRunAudit { checkpoint: self, before, added, kept, unreadable, checks_files };
        is_needed.then_some(audit)
    }

    /// Undoes the shim's change to the lock file after the tool has failed, unless the tool or
    /// anyone else has written that file since. Blocks the thread.
    ///
    /// Fails if the lock file cannot be read or restored, or the installed providers cannot be
    /// removed.
    pub fn roll_back(self) -> Result<(), Diagnostic> {
        let path = self.root.dir.join(LOCK_FILE_NAME);
        let (Some(original), Some(written)) = (&self.original, &self.written) else {
            return Ok(());
        };
        if LockFileState::read(&path)? != *written {
            return Ok(());
        }

        original.restore(&path)?;

        // Remove the new providers. Their hashes are no longer locked, so the tool would unpack
        // them again, over files that are hard-linked to the cache.
        Ok(self.installed.iter().try_for_each(fs::remove_dir_all)?)
    }

    /// Restores the lock file, and removes the packages of `violations` with their records. Returns
    /// the errors to print. Blocks the thread.
    pub fn reject(self, violations: Vec<Violation>) -> Vec<Diagnostic> {
        let mut failures = Vec::from_iter(self.restore_lock_file().err());
        let mut errors = Vec::new();
        for Violation { package, error } in violations {
            failures.extend(self.remove(&package).err());
            errors.push(error);
        }

        if failures.is_empty() {
            let message = "the lock file is restored, and what breaks the rules is removed";
            let hint = self.is_wrapped.then_some(DATA_DIR_HINT);
            failures.push(ErrorKind::Local.error(message).with_hints(hint));
        }
        [errors, failures].concat()
    }

    fn restore_lock_file(&self) -> Result<(), Diagnostic> {
        let path = self.root.dir.join(LOCK_FILE_NAME);
        if let Some(original) = &self.original
            && LockFileState::read(&path)? != *original
        {
            original.restore(&path)?;
        }

        // The other providers stay, but no longer share files with the cache unless they are
        // locked.
        if let Ok(locks) = read_locks(&self.root) {
            self.providers_dir().break_unlocked_links(&locks, None)?;
        }
        Ok(())
    }

    fn remove(&self, package: &InstalledPackage) -> Result<(), Diagnostic> {
        match package {
            InstalledPackage::Provider(addr, version) => {
                let providers_dir = self.providers_dir();
                for id in providers_dir.packages(addr, version) {
                    fs::remove_dir_all(&providers_dir.dir(&id))?;
                }
                Ok(())
            }
            InstalledPackage::Module(key) => ModulesDir::for_root(&self.root).uninstall(key),
        }
    }

    fn providers_dir(&self) -> ProvidersDir {
        ProvidersDir::new(self.root.data_dir.join("providers"))
    }
}

/// The check of a root module after one call of the tool.
pub struct PostRunAudit<'a> {
    checkpoint: &'a InstallCheckpoint,
    before: &'a DependencySnapshot,
    /// The providers and modules that the tool has selected by itself during the call.
    added: DependencySnapshot,
    /// The providers and modules that the call left unchanged. Empty unless the `deny` rules must
    /// be applied to them.
    kept: DependencySnapshot,
    /// The error from reading the lock file or `modules.json` after the call.
    unreadable: Option<Diagnostic>,
    /// Whether the tool may have replaced a locked module without changing its record.
    checks_files: bool,
}

impl PostRunAudit<'_> {
    /// The packages that break a rule, or whose age cannot be found out.
    ///
    /// Fails if the settings are invalid, or if there are `deny` rules and a file cannot be read.
    pub async fn find_violations(
        &self,
        context: &RunContext<'_>,
    ) -> Result<Vec<Violation>, Diagnostic> {
        let InstallCheckpoint { root, module_lock, .. } = self.checkpoint;
        let context = context.for_tool_in(&root.dir, root.tool);
        let clients = context.clients(FetchRules::INSTALL)?;

        let purpose = if self.checkpoint.asks_mirror { Purpose::Keep } else { Purpose::Audit };
        let gate = KeepGate::for_purpose(&context, purpose);
        match &self.unreadable {
            Some(error) if KeepGate::new(&context).can_deny().await => return Err(error.clone()),
            Some(error) => tracing::warn!("{}", with_causes(error)),
            None => {}
        }

        let mut violations =
            find_denied(root, module_lock.as_ref(), &clients.modules, &gate, &self.kept).await;
        for (addr, lock) in &self.added.providers {
            if let Err(cause) = self.check_provider(addr, lock, &clients).await {
                let error = cause
                    .context(format!("`{}` has selected `{addr}` {}", root.tool, lock.version));
                let package = InstalledPackage::Provider(addr.clone(), lock.version.clone());
                violations.push(Violation { package, error });
            }
        }

        for (key, record) in &self.added.modules {
            if let Err(cause) = self.check_module(key, record, &clients).await {
                let name = key.escape_debug();
                let error = cause.context(format!("`{}` has installed module `{name}`", root.tool));
                violations
                    .push(Violation { package: InstalledPackage::Module(key.clone()), error });
            }
        }

        Ok(violations)
    }

    /// The errors for the locked modules whose files the tool has replaced.
    ///
    /// Fails if the module manifest cannot be read, or the settings are invalid.
    pub async fn find_replaced(
        &self,
        context: &RunContext<'_>,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let InstallCheckpoint { root, module_lock, .. } = self.checkpoint;
        if !self.checks_files {
            return Ok(Vec::new());
        }

        let context = context.for_tool_in(&root.dir, root.tool);
        let mut drift =
            check_modules(&context, root, module_lock.as_ref(), ShimCheck::Full).await?;

        // The tool refuses a missing module by itself, and leaves one behind if it fails.
        drift.missing.clear();
        let cause = format!("`{}` has downloaded modules again", root.tool);
        let errors =
            drift.into_errors(&hint!("to restore the locked files, run ", Suggestion::Install));
        Ok(errors.into_iter().map(|error| error.context(cause.clone())).collect())
    }

    async fn check_provider(
        &self,
        addr: &ProviderAddr,
        lock: &ProviderLock,
        clients: &Clients,
    ) -> Result<(), Diagnostic> {
        let source = &*clients.source;
        let error = match admit_provider(source, addr, &lock.version, Purpose::Add).await {
            Ok(Ok(_)) => return Ok(()),
            Ok(Err(blocked)) if blocked.is_denied() => {
                let hint = "if only the state needs it, allow it until its resources are destroyed";
                let hint = self.may_be_for_state(addr, lock).then_some(hint);
                return Err(Diagnostic::from(blocked).with_hints(hint));
            }
            Ok(Err(blocked)) => {
                let hint =
                    hint!("run ", Suggestion::lock(), " to select a release that is old enough");
                Diagnostic::from(blocked).hint(hint)
            }
            Err(error) => error,
        };
        if !self.may_be_for_state(addr, lock) {
            return Err(error);
        }

        // Keep the provider, because its resources could not be destroyed without it.
        tracing::warn!("`{addr}` stays, because only the state needs it: {}", with_causes(&error));
        Ok(())
    }

    /// Whether a state may need the provider, and nothing shows that the configuration does. A
    /// state has no constraints.
    fn may_be_for_state(&self, addr: &ProviderAddr, lock: &ProviderLock) -> bool {
        if !self.checkpoint.reads_state || !lock.constraints.is_empty() {
            return false;
        }

        root_requirements(&self.checkpoint.root).is_ok_and(|required| {
            required.state_only.contains(addr)
                || (required.has_unread_state && !required.is_known_to_require(addr))
        })
    }

    /// Fails if a module that the tool has installed differs from its lock entry or breaks the
    /// release policy.
    async fn check_module(
        &self,
        key: &str,
        record: &ModuleRecord,
        clients: &Clients,
    ) -> Result<(), Diagnostic> {
        let locked = self.lock_entry(key, record);
        if let Some((key, locked)) = locked
            && !self.is_locked_module(key, record, locked).await
        {
            let error =
                ErrorKind::Verification.error(format!("it is not the locked {}", locked.label()));
            return Err(error.hint(hint!("if the call has changed, run ", Suggestion::lock())));
        }

        let purpose = if locked.is_some() { Purpose::Keep } else { Purpose::Add };
        let InstallCheckpoint { root, module_lock, .. } = self.checkpoint;
        let module = RecordedModule { root, lock: module_lock.as_ref(), key, record };
        module.admit(&clients.modules, purpose, || None).await
    }

    /// The lock entry that `record` has to match. A call with another source is not locked, unless
    /// the locked module was installed for it before the tool ran.
    fn lock_entry(&self, key: &str, record: &ModuleRecord) -> Option<(&CallKey, &LockedModule)> {
        let InstallCheckpoint { root, module_lock, .. } = self.checkpoint;
        let (key, locked) = module_lock.as_ref()?.calls.get_key_value(key)?;
        let is_same = |record: &ModuleRecord| record.has_locked_source(&locked.source, root.tool);
        let is_locked =
            is_same(record) || self.before.modules.get(key.as_str()).is_some_and(is_same);
        is_locked.then_some((key, locked))
    }

    async fn is_locked_module(
        &self,
        key: &CallKey,
        record: &ModuleRecord,
        locked: &LockedModule,
    ) -> bool {
        let InstallCheckpoint { root, module_lock, .. } = self.checkpoint;
        let modules_dir = ModulesDir::for_root(root);
        let package = modules_dir.find_package(key, &record.dir, &locked.directory);
        let (Some(package), Some(lock)) = (package, module_lock) else { return false };

        if record.version != locked.version || !record.has_locked_source(&locked.source, root.tool)
        {
            return false;
        }

        let files = package.clone();
        let Ok(hashes) = run_blocking(move || hash_module(&files)).await else { return false };
        let hash = hashes.for_package(&locked.identity);
        is_locked_package(&package, hash, &modules_dir, lock, locked).await
    }
}

/// What is at the path of a lock file, so that it can be restored.
#[derive(PartialEq, Eq)]
pub(super) enum LockFileState {
    Missing,
    File(Vec<u8>, Permissions),
    /// A symlink with this target. Writing the lock file replaces it.
    Symlink(PathBuf),
}

impl LockFileState {
    pub(super) fn read(path: &Path) -> Result<Self, DiskError> {
        match path.symlink_metadata() {
            Ok(metadata) if metadata.is_symlink() => {
                path.read_link().map(Self::Symlink).map_err(DiskError::wrap("read", path))
            }
            Ok(metadata) => {
                Ok(Self::File(fs::read_capped(path, MAX_CONFIG_BYTES)?, metadata.permissions()))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::Missing),
            Err(error) => Err(DiskError::wrap("read", path)(error)),
        }
    }

    fn restore(&self, path: &Path) -> Result<(), DiskError> {
        let result = match self {
            Self::Missing => std::fs::remove_file(path),
            Self::File(bytes, permissions) => {
                fs::write_atomically(&ConfinedPath::from_file(path), bytes, Durability::Synced)?;
                std::fs::set_permissions(path, permissions.clone())
            }
            Self::Symlink(target) => {
                let _is_missing = std::fs::remove_file(path);
                symlink(target, path)
            }
        };

        result.map_err(DiskError::wrap("restore", path))
    }
}
