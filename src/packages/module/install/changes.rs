//! Finds the files in which an installed module differs from the locked package.
//!
//! The module lock has one hash for all files. To tell which files differ, `install` saves the file
//! list behind that hash in `.terraform/modules/.provender/files`. The hash verifies the list,
//! wherever it came from. Without a list, the package is fetched.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{UnresolvedCall, is_configuration_file};
use provender_foundation::archive::{FileChanges, FileList, HiddenFiles};
use provender_foundation::fs::{self, ResolvedPath};
use provender_foundation::task::run_blocking;

use crate::context::RunContext;
use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::{CachedModuleFetcher, FetchedModulePackage};
use crate::module::fetch::scratch_dir::ScratchDir;
use crate::module::install::decision::ModuleDifference;
use crate::module::install::modules_dir::{ModulesDir, saved_file_list};
use crate::module::job::ModuleJob;
use crate::module::lock::verify::check_package;
use crate::module::resolve::resolver::ModuleResolver;

/// How many files of each kind a message names.
const MAX_NAMES: usize = 10;

/// How an installed module differs from its package. Displays as "changed `a`; added `b`, `c`".
#[derive(Debug, Default)]
pub struct ModuleChanges {
    files: FileChanges,
    /// Whether a configuration file differs in a directory in which the package has a module. Plans
    /// may write such files elsewhere, for example when they copy sources to a build directory.
    pub(super) has_other_configuration: bool,
}

impl ModuleChanges {
    /// Classifies the changed `files` by whether they alter the configuration of a module in
    /// `package`.
    pub fn new(files: FileChanges, package: &FileList) -> Self {
        let configuration: Vec<_> =
            package.names().filter(|name| is_configuration_file(name)).collect();
        let modules: BTreeSet<_> = configuration.iter().map(|name| parent_dir(name)).collect();

        let mut names = files.changed.iter().chain(&files.removed).chain(&files.added);
        let has_other_configuration =
            names.any(|name| is_configuration_file(name) && modules.contains(parent_dir(name)));

        Self { files, has_other_configuration }
    }

    /// The paths of the changed, removed and added files.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let FileChanges { changed, removed, added } = &self.files;
        changed.iter().chain(removed).chain(added).map(String::as_str)
    }

    /// Whether no file was changed, added or removed.
    pub fn is_empty(&self) -> bool {
        self.names().next().is_none()
    }

    /// Whether all files of the package are there, and unchanged.
    pub(crate) fn is_package_intact(&self) -> bool {
        self.files.changed.is_empty() && self.files.removed.is_empty()
    }

    /// The most serious of the changes.
    pub(super) fn difference(&self) -> ModuleDifference {
        if self.has_other_configuration {
            ModuleDifference::Configuration
        } else if !self.is_package_intact() {
            ModuleDifference::ChangedData
        } else if self.names().any(is_configuration_file) {
            ModuleDifference::AddedSources
        } else if !self.files.added.is_empty() {
            ModuleDifference::AddedData
        } else {
            ModuleDifference::None
        }
    }

    /// Whether every path that differs here also differs in `other`.
    pub(crate) fn is_subset(&self, other: &Self) -> bool {
        let others: BTreeSet<_> = other.names().collect();
        self.names().all(|name| others.contains(name))
    }

    /// Whether the changes to the package in `dir` affect any of `files`. Blocks the thread.
    pub(crate) fn affects_any(&self, dir: &Path, files: &[ResolvedPath]) -> bool {
        let Ok(dir) = fs::canonicalize(dir) else { return false };
        let mut paths: BTreeSet<_> = self.names().map(|name| dir.join(name)).collect();

        // A symlink to a directory may now lead to files that have not changed themselves.
        for name in self.files.changed.iter().chain(&self.files.removed) {
            if let Ok(resolved) = ResolvedPath::resolve(&dir.join(name)) {
                paths.insert(resolved.target);
            }
        }

        let mut steps = files.iter().flat_map(|file| file.links.iter().chain([&file.target]));
        steps.any(|path| paths.contains(path))
    }
}

fn parent_dir(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(dir, _)| dir)
}

impl fmt::Display for ModuleChanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FileChanges { changed, removed, added } = &self.files;

        let mut separator = "";
        for (verb, names) in [("changed", changed), ("removed", removed), ("added", added)] {
            if names.is_empty() {
                continue;
            }

            // Configuration comes first, so that build output cannot hide it.
            let mut names: Vec<_> = names.iter().collect();
            names.sort_by_key(|name| !is_configuration_file(name));
            let shown: Vec<_> = names
                .iter()
                .take(MAX_NAMES)
                .map(|name| format!("`{}`", name.escape_debug()))
                .collect();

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
pub(super) struct ChangeFinder<'c> {
    pub(super) fetcher: &'c CachedModuleFetcher<'c>,
    /// The directory for fetched packages. It must exist as long as `fetcher`, which reuses the
    /// packages in it.
    pub(super) scratch: &'c ScratchDir,
    pub(super) modules_dir: &'c ModulesDir,
    pub(super) lock: &'c ModuleLock,
}

impl ChangeFinder<'_> {
    /// Compares the directory `dir` with the package `locked`.
    ///
    /// Fails if the files cannot be read, or if there is no saved file list and the package cannot
    /// be fetched.
    pub(super) async fn find(
        &self,
        dir: &Path,
        locked: &LockedModule,
        call: &UnresolvedCall,
    ) -> Result<ModuleChanges, ModuleInstallError> {
        if let Some(saved) = saved_file_list(self.modules_dir, &locked.hash.all) {
            return self.compare(dir, locked, saved).await;
        }
        let package = self.fetch(call, locked).await?;
        let identity = locked.identity.clone();
        let expected = run_blocking(move || FileList::read(&package, &identity)).await?;
        self.compare(dir, locked, expected).await
    }

    /// Compares the directory `dir` with the files `expected` of a package from the source of
    /// `locked`.
    pub(crate) async fn compare(
        &self,
        dir: &Path,
        locked: &LockedModule,
        expected: FileList,
    ) -> Result<ModuleChanges, ModuleInstallError> {
        let hidden_files = if self.lock.has_several_uses(locked) {
            HiddenFiles::Optional
        } else {
            HiddenFiles::Required
        };

        let dir = dir.to_owned();
        let identity = locked.identity.clone();
        let compare = move || {
            let files = expected.compare(&dir, &identity, hidden_files);
            files.map(|files| ModuleChanges::new(files, &expected))
        };
        Ok(run_blocking(compare).await?)
    }

    /// Fetches and verifies the locked package, and returns its directory. Installs nothing.
    ///
    /// Fails with [`ModuleInstallError::LockMismatch`] if the source now has another package. Also
    /// fails if the call cannot be resolved, or the package cannot be fetched or hashed.
    pub(super) async fn fetch(
        &self,
        call: &UnresolvedCall,
        locked: &LockedModule,
    ) -> Result<PathBuf, ModuleInstallError> {
        Ok(fetch_package(self.fetcher, self.scratch, call, Some(locked)).await?.downloaded.root_dir)
    }
}

/// Gives `read` the directory of the package of `call`, from the cache or else from `resolver`. Fails
/// if it cannot be fetched, or is not the `locked` one.
pub async fn read_package<T>(
    context: &RunContext<'_>,
    resolver: &ModuleResolver,
    call: &UnresolvedCall,
    locked: Option<&LockedModule>,
    read: impl AsyncFnOnce(&Path) -> T,
) -> Result<T, ModuleInstallError> {
    let cache = context.writable_cache();
    let fetcher = CachedModuleFetcher::for_install(resolver, cache.as_ref());
    let scratch = ScratchDir::new(&context.temp_dir());

    let package = Box::pin(fetch_package(&fetcher, &scratch, call, locked)).await?;
    Ok(read(&package.downloaded.root_dir).await)
}

/// Like [`read_package`], for the module's directory in the current package of `call`. A registry may
/// add to the directory that the call names.
pub async fn read_current_module<T>(
    context: &RunContext<'_>,
    resolver: &ModuleResolver,
    call: &UnresolvedCall,
    read: impl FnOnce(&Path) -> T,
) -> Result<T, ModuleInstallError> {
    let cache = context.writable_cache();
    let fetcher = CachedModuleFetcher::for_install(resolver, cache.as_ref());
    let scratch = ScratchDir::new(&context.temp_dir());

    let package = Box::pin(fetch_package(&fetcher, &scratch, call, None)).await?;
    let root = &package.downloaded.root_dir;
    Ok(read(&package.subdir.clone().locate(root).await?.to_path(root)))
}

/// Takes the current package of the source if none is `locked`.
pub(super) async fn fetch_package(
    fetcher: &CachedModuleFetcher<'_>,
    scratch: &ScratchDir,
    call: &UnresolvedCall,
    locked: Option<&LockedModule>,
) -> Result<FetchedModulePackage, ModuleInstallError> {
    let resolved = fetcher.resolve(ModuleJob::new(call.clone(), locked.cloned())).await?;
    let package = Box::pin(fetcher.fetch(&resolved, scratch)).await?;
    check_package(&package.downloaded, locked).await?;
    Ok(package)
}
