//! Compares a module package with its lock entry.
//!
//! The hash of the package's files, including hidden ones, always has to match (promise 4). So does
//! its commit: a tag that was moved is reported even if the files are the same. The digest of an
//! archive need not match, because servers build archives on demand, and `mirror` packs registry
//! modules again.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::sync::OnceCell;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{ModuleSource, PackageSubdir};
use provender_foundation::archive::{ModuleHashError, ModuleHashes, hash_module, is_visible_copy};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::FileModes;
use provender_foundation::hash::{ModuleHash, PackageIdentity};
use provender_foundation::task::run_blocking;

use crate::module::error::ModuleInstallError;
use crate::module::install::modules_dir::ModulesDir;
use crate::module::job::ModuleJob;
use crate::module::lock::mismatch::{
    ModuleMismatch, PackageRoute, UnhashedDifference, changed_hints,
};

/// A fetched package on disk. Clones share its hash, which is computed on first use.
#[derive(Debug, Clone)]
pub struct UnverifiedModule {
    pub identity: PackageIdentity,
    /// The directory with all of its files, including hidden ones.
    pub root_dir: PathBuf,
    /// Whether git is known to have written the files on this machine. If they come from a mirror's
    /// archive, a commit in `identity` is only that mirror's claim.
    pub is_checkout: bool,
    pub route: PackageRoute,
    /// The modes that the files of an archive get when they are installed.
    pub(crate) modes: Option<FileModes>,
    hash: Arc<OnceCell<ModuleHashes>>,
}

impl UnverifiedModule {
    /// Wraps the package in `root_dir` without reading its files.
    pub fn new(identity: PackageIdentity, root_dir: PathBuf) -> Self {
        Self {
            identity,
            root_dir,
            is_checkout: false,
            route: PackageRoute::Origin,
            modes: None,
            hash: Arc::default(),
        }
    }

    pub(crate) fn with_hashes(
        identity: PackageIdentity,
        root_dir: PathBuf,
        hashes: ModuleHashes,
    ) -> Self {
        Self { hash: Arc::new(OnceCell::from(hashes)), ..Self::new(identity, root_dir) }
    }

    /// The same download, but with the files in `root_dir`.
    #[must_use]
    pub fn with_root_dir(&self, root_dir: PathBuf) -> Self {
        Self { root_dir, hash: Arc::default(), ..self.clone() }
    }

    /// Like [`Self::with_root_dir`], for files whose line ends are about to be converted. The hashes
    /// stay those of the repository's own bytes, so that lock files are the same on every machine.
    pub(crate) async fn with_own_hashes(&self, root_dir: PathBuf) -> Result<Self, ModuleHashError> {
        self.hash().await?;
        Ok(Self { root_dir, ..self.clone() })
    }

    /// The hashes of the package. They are computed once, since thousands of calls can share it.
    pub async fn hash(&self) -> Result<&ModuleHashes, ModuleHashError> {
        let dir = self.root_dir.clone();
        self.hash.get_or_try_init(|| run_blocking(move || hash_module(&dir))).await
    }
}

/// Fails if a package is locked and another one was received.
pub(crate) async fn check_package(
    downloaded: &UnverifiedModule,
    locked: Option<&LockedModule>,
) -> Result<(), ModuleInstallError> {
    let Some(locked) = locked else {
        return Ok(());
    };
    Ok(check_downloaded(downloaded, downloaded.hash().await?, locked)?)
}

/// Fails if a package contradicts the [`ModuleJob::binding_entry`] of `job`.
pub(crate) async fn check_package_of_job(
    downloaded: &UnverifiedModule,
    job: &ModuleJob,
) -> Result<(), ModuleInstallError> {
    match job.counterpart_entry() {
        Some(old) => Ok(check_files(downloaded, downloaded.hash().await?, old, &job.call.source)?),
        None => check_package(downloaded, job.locked_package()).await,
    }
}

/// Like [`check_downloaded`], for a package of `source` and an entry in the other tool's registry.
/// Only the files count, because one registry may name a commit, and the other an archive or
/// another repository.
pub fn check_files(
    downloaded: &UnverifiedModule,
    hashes: &ModuleHashes,
    locked: &LockedModule,
    source: &ModuleSource,
) -> Result<(), Box<ModuleMismatch>> {
    if *hashes.for_package(&locked.identity) == locked.hash
        && find_unhashed_difference(hashes, locked).is_none()
    {
        return Ok(());
    }

    let new_registry = match source {
        ModuleSource::Registry(module) => Some(module.addr.hostname().clone()),
        ModuleSource::Remote(_) | ModuleSource::Local(_) => None,
    };
    check_downloaded(downloaded, hashes, locked)
        .map_err(|mismatch| Box::new(ModuleMismatch { new_registry, ..*mismatch }))
}

/// Fails if the files of the package installed in `dir` differ from the locked ones. Copies may
/// lack hidden files.
pub(crate) async fn check_installed_files(
    dir: PathBuf,
    modules_dir: &ModulesDir,
    lock: &ModuleLock,
    locked: &LockedModule,
) -> Result<(), ModuleInstallError> {
    let files = dir.clone();
    let hashes = run_blocking(move || hash_module(&files)).await?;
    let hash = hashes.for_package(&locked.identity);

    if is_locked_package(&dir, hash, modules_dir, lock, locked).await {
        return Ok(());
    }

    let mismatch = ModuleMismatch::new(locked, None, Some(hash));
    Err(ModuleInstallError::LockMismatch(Box::new(mismatch)))
}

/// Whether the package installed in `dir`, whose files have `hash`, is the locked one.
///
/// In a copy for a second use, a link to a hidden file leads nowhere, which changes the hash. Such
/// a copy is compared with the complete package of another call.
pub async fn is_locked_package(
    dir: &Path,
    hash: &ModuleHash,
    modules_dir: &ModulesDir,
    lock: &ModuleLock,
    locked: &LockedModule,
) -> bool {
    if lock.accepts(locked, hash) {
        return true;
    }

    let uses = lock.calls.iter().filter(|(_, entry)| entry.hash == locked.hash);
    let packages = uses.map(|(key, _)| modules_dir.package_dir(key).unchecked().to_owned());
    let others: Vec<_> = packages.filter(|other| other != dir).collect();

    let dir = dir.to_owned();
    let locked = locked.clone();
    run_blocking(move || {
        let is_complete = |other: &&PathBuf| {
            hash_module(other)
                .is_ok_and(|hashes| *hashes.for_package(&locked.identity) == locked.hash)
        };
        let original = others.iter().find(is_complete);
        original
            .is_some_and(|original| is_visible_copy(&dir, original).is_ok_and(|is_copy| is_copy))
    })
    .await
}

/// Fails if a package whose files have these `hashes` is not the locked one.
pub fn check_downloaded(
    downloaded: &UnverifiedModule,
    hashes: &ModuleHashes,
    locked: &LockedModule,
) -> Result<(), Box<ModuleMismatch>> {
    let hash = hashes.for_package(&locked.identity);
    let has_hash = *hash == locked.hash;
    let difference = if has_hash { find_unhashed_difference(hashes, locked) } else { None };

    let identity = &downloaded.identity;
    let may_be_locked = *identity == locked.identity || may_be_repacked(identity, locked);
    if has_hash && may_be_locked && difference.is_none() {
        return Ok(());
    }

    Err(Box::new(ModuleMismatch {
        is_checkout: downloaded.is_checkout,
        route: downloaded.route,
        difference,
        ..ModuleMismatch::new(locked, Some(identity), Some(hash))
    }))
}

/// How a package with the locked hash can still give another plan (promise 4).
fn find_unhashed_difference(
    hashes: &ModuleHashes,
    locked: &LockedModule,
) -> Option<UnhashedDifference> {
    if locked.exact_hash.as_ref().is_some_and(|exact| exact != hashes.exact()) {
        return Some(UnhashedDifference::LineEnds);
    }

    // An archive unpacks to no symlinks. In place of a directory, one would change where `..` leads.
    let was_archive = matches!(locked.identity, PackageIdentity::Archive(_));
    (was_archive && hashes.has_directory_link()).then_some(UnhashedDifference::DirectoryLink)
}

/// Fails if the module's directory in the package is not the locked one.
pub fn check_directory(
    locked: &LockedModule,
    actual: &PackageSubdir,
    route: PackageRoute,
) -> Result<(), ModuleInstallError> {
    let LockedModule { source, directory: expected, .. } = locked;

    // The entry of another source does not know what a pattern matches, but its hash decides that.
    let is_unmatched_pattern = locked.version.is_none()
        && expected.is_pattern()
        && PackageSubdir::from_source(source.as_str()).as_ref() == Ok(expected);
    if actual == expected || is_unmatched_pattern {
        return Ok(());
    }

    let error = ErrorKind::Verification.error(format!(
        "`{source}` is now in the directory `{actual}` of its package, but `{expected}` is locked"
    ));
    Err(ModuleInstallError::Call(error.with_hints(changed_hints(locked, route, None))))
}

/// Whether one package may be the other's files, packed again. Only a registry module can be both
/// a commit and an archive, because `mirror` packs its repository.
pub(crate) fn may_be_repacked(downloaded: &PackageIdentity, locked: &LockedModule) -> bool {
    match (downloaded, &locked.identity) {
        (PackageIdentity::Archive(_), PackageIdentity::Archive(_)) => true,
        (PackageIdentity::Archive(_), _) | (_, PackageIdentity::Archive(_)) => {
            locked.version.is_some()
        }
        (_, _) => false,
    }
}
