//! Finds the files in which an installed module differs from the locked package.
//!
//! The module lock has one hash for all files. To distinguish changed files from files that a plan
//! has added, `install` saves the file list behind that hash in `.terraform/provender/files`. The
//! hash verifies the list, wherever it came from. Without a list, the package is fetched.

use std::fmt;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{UnresolvedCall, is_configuration_file};
use provender_foundation::archive::{FileChanges, FileList};
use provender_foundation::diagnostic::ExitCode;
use provender_foundation::fs::run_blocking;
use provender_foundation::hash::Sha256Digest;

use crate::module::cached_fetcher::CachedModuleFetcher;
use crate::module::error::ModuleInstallError;
use crate::module::job::ModuleJob;
use crate::module::modules_dir::ModulesDir;
use crate::module::scratch_dir::ScratchDir;
use crate::module::verify::check_package;

/// How many files of each kind a message names.
const MAX_NAMES: usize = 10;

/// How an installed module differs from its package. Displays as "changed `a`; added `b`, `c`".
#[derive(Debug)]
pub struct ModuleChanges(FileChanges);

impl ModuleChanges {
    /// Whether the package is intact, and no configuration was added.
    pub fn is_harmless(&self) -> bool {
        let FileChanges { changed, removed, added } = &self.0;
        changed.is_empty()
            && removed.is_empty()
            && !added.iter().any(|name| is_configuration_file(name))
    }

    pub fn has_added_files(&self) -> bool {
        !self.0.added.is_empty()
    }
}

impl fmt::Display for ModuleChanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FileChanges { changed, removed, added } = &self.0;

        let mut separator = "";
        for (verb, names) in [("changed", changed), ("removed", removed), ("added", added)] {
            if names.is_empty() {
                continue;
            }

            // Configuration comes first, so that build output cannot hide it.
            let mut names: Vec<_> = names.iter().collect();
            names.sort_by_key(|name| !is_configuration_file(name));
            let shown: Vec<_> =
                names.iter().take(MAX_NAMES).map(|name| format!("`{name}`")).collect();

            write!(f, "{separator}{verb} {}", shown.join(", "))?;
            if names.len() > MAX_NAMES {
                write!(f, " and {} more", names.len() - MAX_NAMES)?;
            }
            separator = "; ";
        }

        Ok(())
    }
}

/// Compares the installed modules of a root module with their locked packages.
#[derive(Clone, Copy)]
pub struct ChangeFinder<'c> {
    pub fetcher: &'c CachedModuleFetcher<'c>,
    /// Must exist as long as `fetcher`, which reuses the packages in it.
    pub scratch: &'c ScratchDir,
    pub modules_dir: &'c ModulesDir,
    pub lock: &'c ModuleLock,
}

impl ChangeFinder<'_> {
    /// Compares the directory `dir` with the package `locked`. Fails if there is no saved list, and
    /// `call` is unknown or its package cannot be fetched.
    pub async fn find(
        &self,
        dir: &Path,
        locked: &LockedModule,
        call: Option<&UnresolvedCall>,
    ) -> Result<ModuleChanges, ModuleInstallError> {
        let expected = match (saved_file_list(self.modules_dir, locked), call) {
            (Some(saved), _) => saved,
            (None, Some(call)) => read_file_list(self.fetch(call, locked).await?, locked).await?,
            (None, None) => {
                return Err(ExitCode::Local
                    .error("the module that calls it cannot be read")
                    .into());
            }
        };

        let mut installed = read_file_list(dir.to_owned(), locked).await?;
        if self.lock.has_several_uses(locked) {
            installed.complete_visible_copy(dir, &expected);
        }

        Ok(ModuleChanges(expected.changes(&installed)))
    }

    /// Fetches and verifies the locked package, and returns its directory. Installs nothing.
    pub(super) async fn fetch(
        &self,
        call: &UnresolvedCall,
        locked: &LockedModule,
    ) -> Result<PathBuf, ModuleInstallError> {
        let job = ModuleJob::new(call.clone(), Some(locked.clone()));
        let resolved = self.fetcher.resolver().resolve(job, self.fetcher.offline_versions()).await;
        let resolved = resolved.map_err(|(_, error)| error)?;

        let package = Box::pin(self.fetcher.fetch(&resolved, self.scratch)).await?;
        check_package(&package.downloaded, Some(locked)).await?;

        Ok(package.downloaded.root_dir)
    }
}

/// Saves the list of the files in `dir`, if they are exactly the package `locked`.
pub(super) async fn save_file_list(modules_dir: &ModulesDir, dir: &Path, locked: &LockedModule) {
    let name = file_list_name(locked);

    if !modules_dir.private_path(&name).exists_without_links()
        && let Ok(files) = read_file_list(dir.to_owned(), locked).await
        && files.matches(&locked.hash)
    {
        modules_dir.write_private(&name, &files.to_json());
    }
}

fn saved_file_list(modules_dir: &ModulesDir, locked: &LockedModule) -> Option<FileList> {
    let bytes = modules_dir.read_private(&file_list_name(locked))?;
    FileList::from_json(&bytes).filter(|files| files.matches(&locked.hash))
}

fn file_list_name(locked: &LockedModule) -> String {
    format!("files/{}.json", Sha256Digest::compute(locked.hash.all.to_string().as_bytes()))
}

async fn read_file_list(
    dir: PathBuf,
    locked: &LockedModule,
) -> Result<FileList, ModuleInstallError> {
    let identity = locked.identity.clone();
    Ok(run_blocking(move || FileList::read(&dir, &identity)).await?)
}
