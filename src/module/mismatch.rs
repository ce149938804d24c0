//! Compares a module package with its lock entry.
//!
//! The package's identity and the hash of its files, including hidden ones, both have to match. So
//! a tag that was moved to another commit and an archive that was packed again are reported even if
//! the files are the same. The exception is an archive of a registry's module: `mirror` packs these
//! again, and a module lock has to work on both sides of an air gap. The files decide then
//! (promise 4).

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::OnceCell;

use crate::address::PackageDir;
use crate::archive::{DirectoryHashError, ModuleHashes, hash_module};
use crate::diagnostic::{ExitCode, Hint, hint};
use crate::fs::run_blocking;
use crate::hash::PackageIdentity;
use crate::lockfile::{LockedModule, ModuleHash, ModuleLock};
use crate::module::error::ModuleInstallError;

#[derive(Debug, Clone)]
pub(crate) struct DownloadedModule {
    pub(crate) identity: PackageIdentity,
    /// The directory with all of its files, including hidden ones.
    pub(crate) root_dir: PathBuf,
    hash: Arc<OnceCell<ModuleHashes>>,
}

impl DownloadedModule {
    pub(crate) fn new(identity: PackageIdentity, root_dir: PathBuf) -> Self {
        Self { identity, root_dir, hash: Arc::default() }
    }

    /// Reads the files only once, since thousands of calls can have the same package.
    pub(crate) async fn hash(&self) -> Result<&ModuleHashes, DirectoryHashError> {
        let dir = self.root_dir.clone();
        self.hash.get_or_try_init(|| run_blocking(move || hash_module(&dir))).await
    }
}

/// A package that differs from the locked one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ModuleMismatch {
    pub locked: LockedModule,
    /// `None` for an installed copy, whose origin is unknown.
    pub identity: Option<PackageIdentity>,
    /// `None` if only the commit was requested.
    pub hash: Option<ModuleHash>,
}

/// The hint for a package that has changed.
fn changed_hint() -> Hint {
    hint!("ask the publisher why it changed").and(hint!(
        "if the change is legitimate, run ",
        ["lock", "--upgrade"],
        " to lock it again"
    ))
}

impl ModuleMismatch {
    pub(super) fn hint(&self) -> Hint {
        match self.identity {
            Some(_) => changed_hint(),
            None => hint!("find out who changed the files")
                .and(hint!(["verify", "--fix"], " installs the locked files again")),
        }
    }

    /// Returns how a package differs from its lock entry, if it does.
    pub(crate) fn find(
        locked: &LockedModule,
        identity: Option<&PackageIdentity>,
        hash: &ModuleHash,
    ) -> Option<Self> {
        let is_same = identity.is_none_or(|it| *it == locked.identity) && *hash == locked.hash;
        let mismatch = || Self {
            locked: locked.clone(),
            identity: identity.cloned(),
            hash: Some(hash.clone()),
        };
        (!is_same).then(mismatch)
    }
}

impl fmt::Display for ModuleMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let locked = &self.locked;
        write!(f, "`{}`", locked.source)?;
        if let Some(version) = &locked.version {
            write!(f, " {version}")?;
        }
        let problem = match &self.identity {
            Some(_) => "has changed since it was locked",
            None => "is installed, but its files differ from the locked ones",
        };
        write!(f, " {problem}: ")?;
        match &self.hash {
            None => {}
            Some(hash) if *hash == locked.hash => {
                write!(f, "its files have the locked hash `{}`", hash.visible)?;
            }
            Some(hash) => {
                let (hash, locked) = hash.differing_hashes(&locked.hash);
                write!(f, "its files have the hash `{hash}`, but `{locked}` is locked")?;
            }
        }
        match &self.identity {
            Some(identity) if *identity != locked.identity => {
                let separator = self.hash.as_ref().map_or("", |_| "; ");
                let (actual, locked) =
                    (describe_identity(identity), describe_identity(&locked.identity));
                write!(f, "{separator}it is {actual}, but {locked} is locked")
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl std::error::Error for ModuleMismatch {}

/// Describes a package in messages.
pub(crate) fn describe_identity(identity: &PackageIdentity) -> String {
    match identity {
        PackageIdentity::Commit(commit) => format!("commit `{commit}`"),
        PackageIdentity::Archive(digest) => format!("archive `sha256:{digest}`"),
        PackageIdentity::Directory => "a directory".to_owned(),
    }
}

/// Fails if a package is locked and another one was received.
pub(crate) async fn check_package(
    downloaded: &DownloadedModule,
    locked: Option<&LockedModule>,
) -> Result<(), ModuleInstallError> {
    let Some(locked) = locked else {
        return Ok(());
    };
    Ok(check_downloaded(downloaded, downloaded.hash().await?, locked)?)
}

/// Fails if the files of the package installed in `dir` differ from the locked ones. Copies may
/// lack hidden files.
pub(crate) async fn check_installed_files(
    dir: PathBuf,
    lock: &ModuleLock,
    locked: &LockedModule,
) -> Result<(), ModuleInstallError> {
    let hashes = run_blocking(move || hash_module(&dir)).await?;
    let hash = hashes.for_package(&locked.identity);
    match ModuleMismatch::find(locked, None, hash).filter(|_| !lock.accepts(locked, hash)) {
        None => Ok(()),
        Some(mismatch) => Err(ModuleInstallError::LockMismatch(Box::new(mismatch))),
    }
}

/// Fails if a package whose files have these `hashes` is not the locked one.
pub(crate) fn check_downloaded(
    downloaded: &DownloadedModule,
    hashes: &ModuleHashes,
    locked: &LockedModule,
) -> Result<(), Box<ModuleMismatch>> {
    let hash = hashes.for_package(&locked.identity);
    let Some(mismatch) = ModuleMismatch::find(locked, Some(&downloaded.identity), hash) else {
        return Ok(());
    };
    if *hash == locked.hash && may_be_repacked(&downloaded.identity, locked) {
        return Ok(());
    }
    Err(Box::new(mismatch))
}

/// Fails if the module's directory in the package is not the locked one.
pub(crate) fn check_directory(
    locked: &LockedModule,
    actual: &PackageDir,
) -> Result<(), ModuleInstallError> {
    let LockedModule { source, directory: expected, .. } = locked;
    if actual == expected {
        return Ok(());
    }
    let error = ExitCode::Verification.error(format!(
        "`{source}` is now in the directory `{actual}` of its package, but `{expected}` is locked"
    ));
    Err(ModuleInstallError::Call(error.hint(changed_hint())))
}

/// Whether `mirror` may have packed one of the two from the files of the other: the received archive,
/// behind a mirror, or the locked one, if it was locked behind a mirror. The digest of such an archive
/// depends on the compressor, so it cannot be computed from the files.
pub(crate) fn may_be_repacked(downloaded: &PackageIdentity, locked: &LockedModule) -> bool {
    let is_archive = |it| matches!(it, &PackageIdentity::Archive(_));
    locked.version.is_some() && (is_archive(downloaded) || is_archive(&locked.identity))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn locked(identity: PackageIdentity) -> LockedModule {
        LockedModule {
            source: "a.b/c/d/e".to_owned(),
            version: Some("1.0.0".parse().unwrap()),
            identity,
            hash: module_hash("h1:old"),
            directory: PackageDir::root(),
        }
    }

    fn module_hash(text: &str) -> ModuleHash {
        ModuleHash { visible: text.parse().unwrap(), all: text.parse().unwrap() }
    }

    fn commit(digit: &str) -> PackageIdentity {
        PackageIdentity::Commit(digit.repeat(40).parse().unwrap())
    }

    #[test]
    fn mismatch_reports_actual_and_locked_values() {
        let [old, new] = ["h1:old", "h1:new"].map(module_hash);
        let locked = locked(commit("a"));
        let (a, b) = ("a".repeat(40), "b".repeat(40));
        let moved = format!("; it is commit `{b}`, but commit `{a}` is locked");
        let prefix = "`a.b/c/d/e` 1.0.0 has changed since it was locked: its files have the ";
        let other = "hash `h1:new`, but `h1:old` is locked";
        for (identity, hash, expected) in [
            (Some(commit("a")), &old, None),
            (None, &old, None),
            (Some(commit("b")), &old, Some(format!("{prefix}locked hash `h1:old`{moved}"))),
            (Some(commit("b")), &new, Some(format!("{prefix}{other}{moved}"))),
            (Some(commit("a")), &new, Some(format!("{prefix}{other}"))),
            (
                None,
                &new,
                Some(format!(
                    "`a.b/c/d/e` 1.0.0 is installed, but its files differ from the locked ones: its files have the {other}"
                )),
            ),
        ] {
            let mismatch = ModuleMismatch::find(&locked, identity.as_ref(), hash);
            assert_eq!(mismatch.map(|it| it.to_string()), expected);
        }
    }
}
