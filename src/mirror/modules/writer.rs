//! Adds a module from a registry to the mirror: fetches, packs, places and lists it. If the mirror
//! already has the module, it is only unpacked for reading.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex as SyncMutex;
use tokio::sync::{Mutex, MutexGuard};

use crate::address::{ModuleAddr, PackageDir, Tool};
use crate::archive::{
    ModuleArchiveError, ModuleFormat, ModuleLimits, check_size, pack_module, unpack_module,
};
use crate::diagnostic::{Diagnostic, ExitCode, Location};
use crate::fs;
use crate::fs::{DiskError, FileLock, LocalCopy, RootedPath, TempFile, run_blocking};
use crate::hash::PackageIdentity;
use crate::mirror::format::{ModuleCatalogEntry, StoredFile};
use crate::mirror::git::ServedRepository;
use crate::mirror::modules::expected::{ExpectedModule, ModuleLockMatch};
use crate::mirror::modules::request::MirrorModulesRequest;
use crate::mirror::package_path::{MirrorPackagePath, MirrorPackagePathError};
use crate::mirror::providers::{lock_file, lock_mirror};
use crate::mirror::store::{
    MirrorError, MirrorLock, MirrorStore, ModuleMirror, PresentCheck, flat_directory,
    flat_location, unservable_location,
};
use crate::module::{
    FetchedModule, ModuleFetchError, ModuleInstallError, ModulePackageSource, ModuleResolver,
    ScratchDir, Subdir, find_subdir,
};
use crate::report::{Action, Reporter, Warnings, WriteMode};
use crate::version::ModuleVersion;

/// A file at the root of the mirror that processes lock while they change repositories.
const REPOSITORIES_LOCK: &str = ".provender.git.lock";

/// Adds packages to a mirror, and provides their files for reading.
pub(super) struct ModuleMirrorWriter<'p> {
    pub(super) origins: &'p ModuleResolver,
    pub(super) store: ModuleMirror,
    pub(super) reporter: &'p dyn Reporter,
    pub(super) warnings: Warnings,
    pub(super) tool: Tool,
    pub(super) present: PresentCheck,
    pub(super) effect: WriteMode,
    documents: &'p MirrorStore,
    /// Only one task at a time changes documents.
    write_mutex: Mutex<()>,
    paths: SyncMutex<BTreeMap<MirrorPackagePath, Arc<Mutex<()>>>>,
    /// Only one task at a time writes repositories.
    repositories: Mutex<()>,
    pub(super) scratch: ScratchDir,
}

/// A package in the mirror.
pub(super) struct StoredPackage {
    /// The directory with its files; empty for a package that is only planned.
    pub(super) dir: PathBuf,
    /// The module's directory in `dir` according to the registry.
    pub(super) prefix: PackageDir,
    pub(super) action: Action,
    /// `None` if the package is only planned.
    pub(super) origin: Option<StoredOrigin>,
}

/// The identity of a package, for the comparison with lock entries.
pub(super) enum StoredOrigin {
    /// The files are as the origin has them.
    Identity(PackageIdentity),
    /// The files come from the archive that the mirror made of them.
    Packed(Box<ModuleCatalogEntry>),
}

impl StoredPackage {
    /// A package that would be fetched.
    pub(super) fn planned() -> Self {
        Self {
            dir: PathBuf::new(),
            prefix: PackageDir::root(),
            action: Action::WouldFetch,
            origin: None,
        }
    }
}

impl<'p> ModuleMirrorWriter<'p> {
    pub(super) fn new(
        origins: &'p ModuleResolver,
        documents: &'p MirrorStore,
        reporter: &'p dyn Reporter,
        request: &MirrorModulesRequest,
    ) -> Self {
        let store = documents.modules();
        let temporary = RootedPath::new(&request.temporary);
        if temporary.unchecked().is_dir() {
            tell(fs::remove_stale_temps(&temporary).map(drop));
        }
        if request.effect == WriteMode::Write {
            tell(store.remove_leftovers());
        }
        Self {
            origins,
            store,
            reporter,
            warnings: Warnings::Show,
            tool: request.tool,
            present: request.present,
            effect: request.effect,
            documents,
            write_mutex: Mutex::default(),
            paths: SyncMutex::default(),
            repositories: Mutex::default(),
            scratch: ScratchDir::new(temporary.unchecked()),
        }
    }

    /// Creates an empty directory, which exists as long as this value.
    pub(super) async fn create_temp_dir(&self) -> Result<RootedPath, DiskError> {
        let dir = self.scratch.next_path().await?;
        fs::create_dir_all(&dir)?;
        Ok(dir)
    }

    /// Describes the position of a call. Files that were only unpacked for reading are shown by
    /// their path in the package.
    pub(super) fn display_location(&self, path: &Location) -> String {
        Location::new(self.scratch.display_path(&path.file), path.line).to_string()
    }

    /// The limits for unpacking.
    pub(super) fn limits(&self) -> ModuleLimits {
        self.origins.getter.limits
    }

    /// Waits for exclusive access to the mirror's documents: first among the tasks of this process,
    /// then among processes.
    pub(super) async fn lock(&self) -> Result<(MutexGuard<'_, ()>, MirrorLock), MirrorError> {
        let guard = self.write_mutex.lock().await;
        let lock = lock_mirror(self.documents, self.reporter).await?;
        Ok((guard, lock))
    }

    /// Only one task at a time works on an archive or repository.
    pub(super) fn package_mutex(&self, path: &MirrorPackagePath) -> Arc<Mutex<()>> {
        let mut turns = self.paths.lock();
        Arc::clone(turns.entry(path.clone()).or_default())
    }

    /// Waits until no other task or process writes repositories of the mirror, because git has no lock
    /// between processes. Must not be held during requests, which others would have to wait for.
    pub(super) async fn lock_repositories(
        &self,
    ) -> Result<(MutexGuard<'_, ()>, Option<FileLock>), MirrorError> {
        // Only this lock shows other processes that a run is changing the mirror.
        drop(self.lock().await?);
        let guard = self.repositories.lock().await;
        let Some(root) = self.store.tree().local_dir() else {
            return Ok((guard, None));
        };
        let path = root.join(REPOSITORIES_LOCK);
        let lock = lock_file(&path, &self.store.root().display(), self.reporter).await?;
        Ok((guard, Some(lock)))
    }

    /// Reads or changes the mirror on the blocking pool.
    pub(super) async fn with_store<T: Send + 'static>(
        &self,
        work: impl FnOnce(&ModuleMirror) -> T + Send + 'static,
    ) -> T {
        let store = self.store.clone();
        run_blocking(move || work(&store)).await
    }

    /// A file of the mirror on this machine's disk.
    pub(super) async fn fetch_file(&self, path: PathBuf) -> Result<LocalCopy, DiskError> {
        self.with_store(move |store| store.tree().fetch(&path)).await
    }

    /// Has a directory of the mirror read anew, because another run may just have changed it.
    pub(super) async fn invalidate(&self, dir: PathBuf) -> Result<(), DiskError> {
        self.with_store(move |store| store.invalidate(&dir)).await
    }

    /// The evidence in the directory of a module's version or of a repository.
    pub(super) async fn read_dir_entry(
        &self,
        dir: &Path,
    ) -> Result<ModuleCatalogEntry, MirrorError> {
        let dir = dir.to_owned();
        self.with_store(move |store| store.read_dir_entry(&dir)).await
    }

    /// The evidence of an archive or a redirection.
    pub(super) async fn read_archive_entry(
        &self,
        file: &Path,
    ) -> Result<ModuleCatalogEntry, MirrorError> {
        let file = file.to_owned();
        self.with_store(move |store| store.read_archive_entry(&file)).await
    }

    /// The repository of a package in the mirror.
    pub(super) fn repository_at(&self, path: &MirrorPackagePath) -> ServedRepository {
        ServedRepository::new(self.store.tree(), self.store.repository(path))
    }

    pub(super) async fn has_repository(&self, path: &MirrorPackagePath) -> bool {
        let dir = self.store.repository(path);
        self.with_store(move |store| store.has_files_in(&dir)).await
    }

    /// Whether the origin is asked even about packages that are in the mirror (`--check`), because
    /// an attacker may have replaced them together with their evidence.
    pub(super) fn rechecks_origin(&self) -> bool {
        let is_online = self.origins.getter.http.is_some();
        self.present == PresentCheck::Bytes && self.effect == WriteMode::Write && is_online
    }

    /// Adds a version of a module to the mirror if it is missing. Rejects it if it is not the
    /// locked one.
    pub(super) async fn add_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        expected: &ExpectedModule,
    ) -> Result<StoredPackage, ModuleInstallError> {
        self.check_denial(addr, version).await?;
        if self.rechecks_origin() {
            let anything = ExpectedModule::default();
            let fetch =
                async |twin: &_| self.fetch_module(addr, twin, &anything).await.map(|_| true);
            self.check_equivalent_versions(addr, version, fetch).await?;
        }
        let (wanted, check) = ((addr.clone(), version.clone()), self.present);
        let present = move |store: &ModuleMirror| {
            let catalog_entry = store.present_module(&wanted.0, &wanted.1, check)?;
            let is_offered =
                catalog_entry.as_ref().map(|it| store.is_published(&wanted.0, &wanted.1, it));
            Ok::<_, MirrorError>((catalog_entry, is_offered.transpose()? == Some(true)))
        };
        match self.with_store(present).await? {
            (Some(before), is_offered) if self.rechecks_origin() => {
                let same = self.fetch_module(addr, version, expected).await?;
                let after = self.read_dir_entry(&self.store.version_dir(addr, version)).await?;
                if !is_offered || after.location != before.location {
                    self.warn_about_repair(&label(addr, version));
                }
                let action = Action::Kept;
                Ok(StoredPackage { action, ..same })
            }
            (Some(catalog_entry), is_offered) => {
                let kept = self.kept_module(addr, version, catalog_entry).await?;
                self.compare(&kept, expected, &label(addr, version)).await?;
                if !is_offered && self.effect == WriteMode::Write {
                    self.publish_module(addr, version).await?;
                }
                Ok(kept)
            }
            (None, _) if self.effect == WriteMode::DryRun => Ok(StoredPackage::planned()),
            (None, _) => self.fetch_module(addr, version, expected).await,
        }
    }

    /// A repair can hide an attack, so it is reported.
    pub(super) fn warn_about_repair(&self, label: &str) {
        self.warnings.log(&format!(
            "repaired the files that lead clients to {label}; clients may have received something else"
        ));
    }

    /// Fails unless their source confirms all versions that clients can get in place of `version`.
    pub(super) async fn check_equivalent_versions(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        is_confirmed: impl AsyncFn(&ModuleVersion) -> Result<bool, ModuleInstallError>,
    ) -> Result<(), ModuleInstallError> {
        let wanted = (addr.clone(), version.clone());
        for twin in
            self.with_store(move |store| store.equivalent_versions(&wanted.0, &wanted.1)).await?
        {
            let confirmed = is_confirmed(&twin).await;
            if !matches!(confirmed, Ok(true)) {
                let path = self.store.display_path(&self.store.version_dir(addr, &twin));
                let mut error = ExitCode::Verification.error(format!(
                    "clients can get version {twin} in its place, which its source does not confirm"
                ));
                if let Err(cause) = confirmed {
                    error = error.caused_by(&cause);
                }
                let hint = format!(
                    "if the publisher has not released it, delete `{}` and the file `versions` beside it",
                    path.display()
                );
                return Err(error.hint(hint).into());
            }
        }
        Ok(())
    }

    /// Writes the documents that lead clients to a version.
    async fn publish_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), MirrorError> {
        let (_guard, lock) = self.lock().await?;
        let (addr, version) = (addr.clone(), version.clone());
        self.with_store(move |store| {
            store.regenerate(&lock, &store.version_dir(&addr, &version))?;
            store.add_to_version_list(&lock, &addr, &version)
        })
        .await
    }

    /// Lists a version if its archive matches its evidence; otherwise fetches it again.
    pub(super) async fn repair_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), ModuleInstallError> {
        let (wanted, check) = ((addr.clone(), version.clone()), self.present);
        let present = move |store: &ModuleMirror| store.present_module(&wanted.0, &wanted.1, check);
        if self.with_store(present).await?.is_some() {
            self.publish_module(addr, version).await?;
        } else {
            let anything = ExpectedModule::default();
            self.fetch_module(addr, version, &anything).await?;
        }
        Ok(())
    }

    /// Compares a package in the mirror with its lock entries. `label` is its name in messages.
    pub(super) async fn compare(
        &self,
        obtained: &StoredPackage,
        expected: &ExpectedModule,
        label: &str,
    ) -> Result<(), ModuleInstallError> {
        if obtained.origin.is_some() {
            expected.check_directory(&obtained.prefix)?;
        }
        match &obtained.origin {
            None => Ok(()),
            Some(StoredOrigin::Identity(identity)) => expected.check(&obtained.dir, identity).await,
            Some(StoredOrigin::Packed(catalog_entry)) => {
                let fit = expected.check_stored(&obtained.dir, catalog_entry).await?;
                self.tell_fit(fit, label);
                Ok(())
            }
        }
    }

    fn tell_fit(&self, fit: ModuleLockMatch, label: &str) {
        if fit == ModuleLockMatch::Differs {
            self.warnings.log(&format!(
                "{label} contains links, which the mirror replaces with files; its module lock will reject it on the far side"
            ));
        }
    }

    async fn kept_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        catalog_entry: ModuleCatalogEntry,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let archive = self.fetch_file(self.store.module_archive(addr, version)).await?;
        let (dir, limits) = (self.create_temp_dir().await?, self.limits());
        let target = dir.clone();
        let unpack = move || unpack_module(&archive, ModuleFormat::Zip, &target, limits);
        run_blocking(unpack).await.map_err(unusable)?;
        check_size_limits(&dir).await?;
        Ok(StoredPackage {
            dir: dir.unchecked().to_owned(),
            prefix: flat_directory(&catalog_entry).ok_or_else(unservable_location)?,
            action: Action::Kept,
            origin: Some(StoredOrigin::Packed(Box::new(catalog_entry))),
        })
    }

    async fn fetch_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        expected: &ExpectedModule,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let (origin, inner) = self.origins.locate(addr, version).await?;
        expected.check_directory(&inner)?;
        let (dir, identity, mut catalog_entry) = self.fetch(&origin).await?;
        let fit = expected.check_unpacked(&dir, &identity).await?;
        self.tell_fit(fit, &label(addr, version));
        if let Some(registry) = &self.origins.registry {
            catalog_entry.providers = registry.providers_service_path(addr.hostname()).await;
        }
        let (module, prefix) = flat_part(dir, inner).await?;
        catalog_entry.location = Some(flat_location(&prefix));
        let path = self.store.tree().staging_path(&self.store.module_archive(addr, version));
        let (source, limits) = (module.clone(), self.limits());
        let pack = move || pack(&source, &path, limits);
        let (archive, file, left_out) = run_blocking(pack).await?;
        for name in left_out {
            self.warnings.log(&format!(
                "{}: skipped the link `{name}`, which points outside the module",
                label(addr, version)
            ));
        }
        catalog_entry.file = Some(file);
        let version_dir = self.store.version_dir(addr, version);
        // Another run may have added it in the meantime.
        let (_guard, lock) = self.lock().await?;
        self.invalidate(version_dir.clone()).await?;
        let known = self.read_dir_entry(&version_dir).await?;
        check_unchanged(&known, file, &self.store.display_path(&version_dir))?;
        let (addr, version) = (addr.clone(), version.clone());
        self.with_store(move |store| {
            store.put_module(&lock, &addr, &version, archive, &catalog_entry)
        })
        .await?;
        Ok(StoredPackage {
            dir: module,
            prefix,
            action: Action::Mirrored,
            origin: Some(StoredOrigin::Identity(identity)),
        })
    }

    /// Fetches a package from a registry. Returns its files, its identity and its evidence.
    async fn fetch(
        &self,
        origin: &ModulePackageSource,
    ) -> Result<(PathBuf, PackageIdentity, ModuleCatalogEntry), ModuleInstallError> {
        let dir = self.create_temp_dir().await?;
        let FetchedModule::Files(identity) = self.origins.fetch(origin, &dir).await? else {
            return Err(ModuleFetchError::local_path_in_download().into());
        };
        check_size_limits(&dir).await?;
        let mut catalog_entry = ModuleCatalogEntry::new(origin.redacted());
        catalog_entry.identity = Some(identity.clone());
        Ok((dir.unchecked().to_owned(), identity, catalog_entry))
    }
}

fn label(addr: &ModuleAddr, version: &ModuleVersion) -> String {
    format!("module `{addr}` {version}")
}

/// Leftovers of a killed run are harmless, so a failure to remove them is only logged.
fn tell(removed: Result<(), DiskError>) {
    if let Err(error) = removed {
        tracing::info!("{error}: {}", error.source);
    }
}

/// The part of a package that is kept, and the module's directory in it. If the registry sends a
/// pattern, only the matching directory is kept; only old registries send patterns, and the tools
/// no longer understand them (facts/modules 2.3, 6.4). A plain directory is kept with everything
/// around it, because the module may call its neighbours.
async fn flat_part(
    dir: PathBuf,
    inner: PackageDir,
) -> Result<(PathBuf, PackageDir), ModuleInstallError> {
    run_blocking(move || {
        if inner.is_pattern() && !inner.to_path(&dir).is_dir() {
            return Ok((find_subdir(&dir, &inner)?.to_path(&dir), PackageDir::root()));
        }
        let found = Subdir::Literal(inner).find(&dir)?;
        Ok((dir, found))
    })
    .await
}

/// Packs a module into a temporary file beside its place.
fn pack(
    module: &Path,
    path: &RootedPath,
    limits: ModuleLimits,
) -> Result<(TempFile, StoredFile, Vec<String>), ModuleInstallError> {
    let archive = TempFile::create_beside(path)?;
    let left_out = pack_module(module, archive.file(), limits)?;
    let file = stored_file(archive.path())?;
    Ok((archive, file, left_out))
}

/// Rejects a package that differs from the one that the mirror recorded. So a missing or damaged
/// package is never replaced by a different one.
pub(super) fn check_unchanged(
    known: &ModuleCatalogEntry,
    got: StoredFile,
    path: &Path,
) -> Result<(), Diagnostic> {
    match known.file {
        Some(expected) if expected.sha256 != got.sha256 => {
            let (got, expected) = (got.sha256, expected.sha256);
            let error = ExitCode::Verification.error(format!("its package has changed: its SHA-256 is `{got}`, but the mirror's evidence has `{expected}`"));
            Err(error.hint(replaced_hint(path)))
        }
        Some(_) | None => Ok(()),
    }
}

/// The size and digest of a file, for its evidence.
pub(super) fn stored_file(path: &Path) -> Result<StoredFile, MirrorError> {
    let size = path.metadata().map_err(DiskError::wrap("read", path))?.len();
    let sha256 = fs::sha256_file(path)?;
    Ok(StoredFile { sha256, size })
}

fn unusable(error: ModuleArchiveError) -> ModuleInstallError {
    ModuleFetchError::from(error).into()
}

/// Fails if the files of a package in the temporary directory exceed the limits.
pub(super) async fn check_size_limits(dir: &RootedPath) -> Result<(), ModuleInstallError> {
    let dir = dir.clone();
    let checked = run_blocking(move || check_size(dir.unchecked())).await;
    Ok(checked?)
}

/// The hint for a package that differs from the evidence of the directory or file `path`.
pub(super) fn replaced_hint(path: &Path) -> String {
    format!(
        "ask the publisher why; to accept the new package, delete `{}` and its evidence first",
        path.display()
    )
}

/// The error for two addresses that need the same path in the mirror.
pub(super) fn taken(path: &MirrorPackagePath, asked: &str, kept: &str) -> Diagnostic {
    let message = format!(
        "`{asked}` and `{kept}` need the same place in the mirror (`{path}`), which keeps the latter"
    );
    let hint =
        "a plain web server cannot tell the two apart; mirror one of them into another directory";
    ExitCode::Local.error(message).hint(hint)
}

/// The error "cannot mirror `label`". The label is the module, or the module call and its position.
pub(crate) fn mirror_error(label: impl Display, cause: impl Into<Diagnostic>) -> Diagnostic {
    cause.into().context(format!("cannot mirror {label}"))
}

impl From<MirrorError> for ModuleInstallError {
    fn from(error: MirrorError) -> Self {
        Self::Other(error.into())
    }
}

impl From<MirrorPackagePathError> for ModuleInstallError {
    fn from(error: MirrorPackagePathError) -> Self {
        Self::Other(error.into())
    }
}
