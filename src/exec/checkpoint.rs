//! What a root module has before the tool runs, and what is undone afterwards.
//!
//! The tools write the lock file last. An unknown option, an unreachable backend or a wrong
//! `required_version` leaves it as it was, but by then the shim has written it. So a failed call
//! restores it, and so does a violation that `audit` finds.

use std::fs::Permissions;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use provender_configuration::lockfile::{LOCK_FILE_NAME, ModuleLock};
use provender_configuration::{RootModule, has_configuration};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::module::ModulesDir;
use provender_packages::provider::ProvidersDir;
use provender_project::read_locks;

use crate::audit::{DependencySnapshot, InstalledPackage, PostRunAudit, StateUse, Violation};

#[cfg(unix)]
use std::os::unix::fs::symlink;
#[cfg(windows)]
use std::os::windows::fs::symlink_file as symlink;

/// The state of a root module between the shim's installation and the start of the tool.
///
/// [`install_for_call`](crate::install_for_call) creates a checkpoint only if there may be work
/// after the tool has exited. The shim uses it to check the packages that the tool has added, and
/// to restore the lock file after a failure.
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
    pub(super) state_use: StateUse,
    /// Whether packages that the tool has not added are checked, too. True for `init` under `deny`
    /// rules.
    pub(super) checks_kept_packages: bool,
    /// When a wrapper starts that installs modules; `None` for the tool's own binary.
    pub(super) wrapper_start: Option<SystemTime>,
}

impl InstallCheckpoint {
    /// Turns to the data directory that a wrapper has given the tool, so that the modules there are
    /// checked. The tool writes `modules.json` in every run. Finds a directory up to two levels below
    /// the root module. Blocks the thread.
    pub fn follow_wrapper(&mut self) {
        let (Some(start), Some(before)) = (self.wrapper_start, &mut self.selections) else {
            return;
        };
        let is_used = |data_dir: &ConfinedPath| {
            let manifest = data_dir.unchecked().join("modules/modules.json").metadata();
            manifest.and_then(|file| file.modified()).is_ok_and(|time| time >= start)
        };
        if before.modules.is_empty() || is_used(&self.root.data_dir) {
            return;
        }

        // A directory with configuration is another root module, which may run at the same time.
        let below = |dir: &ConfinedPath| -> Vec<ConfinedPath> {
            let names = fs::file_names(dir.unchecked()).unwrap_or_default();
            let dirs = names.iter().map(|name| dir.join(name));
            dirs.filter(|dir| !has_configuration(dir.unchecked())).collect()
        };
        let children = below(&ConfinedPath::new(&self.root.dir));
        let mut candidates = children.iter().cloned().chain(children.iter().flat_map(below));
        if let Some(data_dir) = candidates.find(is_used) {
            self.root.data_dir = data_dir;
            before.modules.clear();
        }
    }

    /// Prepares the check of the packages that the tool has selected; `None` if no check is needed.
    /// Blocks the thread.
    pub fn audit(&self) -> Option<PostRunAudit<'_>> {
        let before = self.selections.as_ref()?;

        let (after, unreadable) = DependencySnapshot::read(&self.root);
        let (added, kept) = after.split_added(before);
        let kept = if self.checks_kept_packages { kept } else { DependencySnapshot::default() };

        let is_needed = !added.is_empty() || !kept.is_empty() || unreadable.is_some();
        is_needed.then(|| PostRunAudit {
            root: &self.root,
            module_lock: self.module_lock.as_ref(),
            state_use: self.state_use,
            before,
            added,
            kept,
            unreadable,
        })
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
            failures.push(ErrorKind::Local.error(message));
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
                Ok(Self::File(fs::read_capped(path, MAX_HCL_BYTES)?, metadata.permissions()))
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
            Self::Symlink(target) => remove_if_exists(path).and_then(|()| symlink(target, path)),
        };

        result.map_err(DiskError::wrap("restore", path))
    }
}

fn remove_if_exists(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
