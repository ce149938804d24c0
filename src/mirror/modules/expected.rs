//! Compares packages with the module locks of root modules before the mirror lists them. The rules
//! are those of `install`, because on the far side nothing can be compared with the publisher.

use std::path::{Path, PathBuf};

use crate::address::PackageDir;
use crate::archive::{ModuleHashes, has_symlinks, hash_module};
use crate::fs::run_blocking;
use crate::hash::{CommitId, ModuleHash, PackageIdentity};
use crate::lockfile::LockedModule;
use crate::mirror::format::{ModuleCatalogEntry, StoredFile};
use crate::module::{
    DownloadedModule, ModuleFetchError, ModuleInstallError, ModuleMismatch, check_directory,
    check_downloaded, find_subdir, may_be_repacked,
};

/// The lock entries for a package.
#[derive(Debug, Clone, Default)]
pub(super) struct ExpectedModule {
    /// Empty if no module lock has the package.
    locked: Vec<LockedModule>,
    /// Directories that servers named in their responses, starting with that of the innermost
    /// package.
    parts: Vec<PackageDir>,
}

/// Whether a package will match the module locks on the far side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ModuleLockMatch {
    Matches,
    /// Its links become files, which changes its hash.
    Differs,
}

impl ExpectedModule {
    /// The lock entries of all calls of one package.
    pub(super) fn new(locked: impl IntoIterator<Item = LockedModule>) -> Self {
        let mut all: Vec<LockedModule> = Vec::new();
        for module in locked {
            if !all.contains(&module) {
                all.push(module);
            }
        }
        Self { locked: all, parts: Vec::new() }
    }

    /// The same entries, for a package of which a server's response names a directory. Only that
    /// directory is locked.
    pub(super) fn for_subdir(&self, subdir: &PackageDir) -> Self {
        let mut parts = self.parts.clone();
        if !subdir.is_root() {
            parts.insert(0, subdir.clone());
        }
        let locked = self.locked.clone();
        Self { locked, parts }
    }

    /// The locked commit, if there is one.
    pub(super) fn commit(&self) -> Option<&CommitId> {
        self.locked.iter().find_map(|it| commit_of(&it.identity))
    }

    /// Rejects a commit that is not the locked one, before anything of it is fetched.
    pub(super) fn check_commit(&self, commit: &CommitId) -> Result<(), ModuleInstallError> {
        let is_other = |it: &&LockedModule| commit_of(&it.identity).is_some_and(|it| it != commit);
        match self.locked.iter().find(is_other) {
            None => Ok(()),
            Some(locked) => Err(mismatch(locked, PackageIdentity::Commit(commit.clone()), None)),
        }
    }

    /// Compares the directory that a registry names for the module with the locked one.
    pub(super) fn check_directory(&self, prefix: &PackageDir) -> Result<(), ModuleInstallError> {
        // For other sources, the files show where a pattern leads.
        for locked in self.locked.iter().filter(|it| it.version.is_some()) {
            let named = PackageDir::from_source(&locked.source).map_err(ModuleFetchError::from)?;
            check_directory(locked, &prefix.join(&named))?;
        }
        Ok(())
    }

    /// Compares a package as its origin has it. Its files are in `dir`.
    pub(super) async fn check(
        &self,
        dir: &Path,
        identity: &PackageIdentity,
    ) -> Result<(), ModuleInstallError> {
        if self.locked.is_empty() {
            return Ok(());
        }
        let (whole, hash) = self.hashed(dir).await?;
        let identity = identity.clone();
        let received = DownloadedModule::new(identity, whole);
        for locked in &self.locked {
            check_downloaded(&received, &hash, locked)?;
        }
        Ok(())
    }

    /// Compares a registry's package as its origin has it. Returns whether it still matches after
    /// it is packed.
    pub(super) async fn check_unpacked(
        &self,
        dir: &Path,
        identity: &PackageIdentity,
    ) -> Result<ModuleLockMatch, ModuleInstallError> {
        self.check(dir, identity).await?;
        if self.locked.is_empty() {
            return Ok(ModuleLockMatch::Matches);
        }
        let dir = dir.to_owned();
        let has_links = run_blocking(move || has_symlinks(&dir)).await;
        if has_links? { Ok(ModuleLockMatch::Differs) } else { Ok(ModuleLockMatch::Matches) }
    }

    /// Compares a registry's package in the mirror, unpacked in `dir`, with the help of its
    /// evidence.
    pub(super) async fn check_stored(
        &self,
        dir: &Path,
        catalog_entry: &ModuleCatalogEntry,
    ) -> Result<ModuleLockMatch, ModuleInstallError> {
        if self.locked.is_empty() {
            return Ok(ModuleLockMatch::Matches);
        }
        let packed = catalog_entry.file.map(as_archive);
        let Some(origin) = catalog_entry.identity.as_ref().or(packed.as_ref()) else {
            return Ok(ModuleLockMatch::Matches);
        };
        let (_, hashes) = self.hashed(dir).await?;
        let mut fit = ModuleLockMatch::Matches;
        for locked in &self.locked {
            let hash = hashes.for_package(&locked.identity);
            let has_files = *hash == locked.hash;
            if *origin == locked.identity {
                fit = if has_files { fit } else { ModuleLockMatch::Differs };
            } else if !(has_files && may_be_repacked(origin, locked)) {
                return Err(mismatch(locked, origin.clone(), Some(hash.clone())));
            }
        }
        Ok(fit)
    }

    async fn hashed(&self, dir: &Path) -> Result<(PathBuf, ModuleHashes), ModuleInstallError> {
        let (mut dir, parts) = (dir.to_owned(), self.parts.clone());
        let hashed = run_blocking(move || {
            for part in &parts {
                dir = find_subdir(&dir, part)?.to_path(&dir);
            }
            let hash = hash_module(&dir);
            Ok::<_, ModuleFetchError>((dir, hash))
        });
        let (dir, hash) = hashed.await?;
        Ok((dir, hash?))
    }
}

fn as_archive(file: StoredFile) -> PackageIdentity {
    PackageIdentity::Archive(file.sha256)
}

fn commit_of(identity: &PackageIdentity) -> Option<&CommitId> {
    match identity {
        PackageIdentity::Commit(commit) => Some(commit),
        PackageIdentity::Archive(_) | PackageIdentity::Directory => None,
    }
}

fn mismatch(
    locked: &LockedModule,
    got: PackageIdentity,
    hash: Option<ModuleHash>,
) -> ModuleInstallError {
    let mismatch = ModuleMismatch { locked: locked.clone(), identity: Some(got), hash };
    ModuleInstallError::LockMismatch(Box::new(mismatch))
}
