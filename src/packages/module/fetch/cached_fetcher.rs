//! Obtains module packages through the package cache. Each is downloaded or restored once per run;
//! further uses are copies (facts/modules 3.3).

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex as SyncMutex;
use tokio::sync::Mutex;

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{Getter, ModuleAddr, PackageSubdir};
use provender_foundation::archive::check_installable;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{
    self, ConfinedPath, CopyOptions, Durability, FileModes, RepeatedCopy, TempDir,
};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::task::{boxed, run_blocking};
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{GitSource, LockedCommit};

use crate::cache::{ModuleCache, ModulePointer, PackageCache};
use crate::module::download::{ModuleDownload, ModuleDownloadError, Subdir};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::cache::ModuleCacheClient;
use crate::module::fetch::early_copies::EarlyCopies;
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::fetch::scratch_dir::ScratchDir;
use crate::module::install::modules_dir::SharedFileList;
use crate::module::job::{ModuleJob, ModulePackage, ResolvedModuleJob};
use crate::module::lock::mismatch::{ModuleMismatch, PackageRoute};
use crate::module::lock::verify::{
    UnverifiedModule, check_directory, check_files, check_package, check_package_of_job,
};
use crate::module::mirror::UncatalogedModules;
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::ModuleResolver;

/// A copy of a package that this run has written.
#[derive(Debug, Clone)]
struct PackageCopy {
    dir: ConfinedPath,
    downloaded: UnverifiedModule,
    /// Whether this is the source's current package, rather than a locked one that may be older.
    is_current: bool,
    /// The locked commit that the source was asked for. After a tag has moved, it supplies another.
    requested: Option<LockedCommit>,
    copier: RepeatedCopy,
    file_list: SharedFileList,
}

/// A package that was just restored or downloaded.
struct FreshPackage {
    fetched: ModuleDownload,
    /// Its files before they are moved into place. A restored package may already have their hash.
    files: UnverifiedModule,
    /// See [`PackageCopy::is_current`].
    is_current: bool,
    /// The new location from the registry, if the first URL was refused. The package is recorded
    /// only under the new location. Otherwise a registry could supply the files for somebody else's
    /// URL.
    renewed: Option<ModulePackageSource>,
}

impl FreshPackage {
    fn from_cache(mut files: UnverifiedModule, origin: &ModulePackageSource) -> Self {
        // Under the key of a source, the cache has a commit only if git has checked it out.
        files.is_checkout =
            matches!(origin, ModulePackageSource::Source(_)) && files.identity.commit().is_some();

        let fetched = ModuleDownload::Files(files.identity.clone());
        Self { fetched, files, is_current: false, renewed: None }
    }
}

/// The copies of one package that this run has written. The mutex is held during the fetch.
type PackageCopies = Arc<Mutex<Vec<PackageCopy>>>;

/// A package that was fetched to be read, and not yet compared with the module lock.
pub struct FetchedModulePackage {
    pub downloaded: UnverifiedModule,
    /// The module's directory in the package, according to its call and the registry.
    pub subdir: Subdir,
}

/// A package that was put into a directory.
pub(crate) struct InstalledPackage {
    pub(crate) identity: PackageIdentity,
    /// The module's directory in the package.
    pub(crate) subdir: PackageSubdir,
    pub(crate) file_list: SharedFileList,
}

/// Obtains module packages for all commands that use them on this machine. A locked package comes
/// from an earlier use in this run or from the cache, without any request. Otherwise the source is
/// resolved to its current package, and that package comes from an earlier use, from the cache, or
/// from a download, which is added to the cache.
///
/// A command creates a fetcher for each `ModuleResolver`. Concurrent calls of the same package wait
/// for one download, and a failure of the cache never fails a fetch.
pub struct CachedModuleFetcher<'g> {
    resolver: &'g ModuleResolver,
    cache: ModuleCacheClient<'g>,
    /// The first copy in each modules directory, by `ModulePackageSource::key`.
    copies: SyncMutex<BTreeMap<String, PackageCopies>>,
    /// The packages that this run has downloaded.
    downloads: SyncMutex<BTreeSet<PackageIdentity>>,
    /// How the downloads that were not installed differ from their lock entries, by
    /// `ModulePackageSource::key`. Their files are gone.
    mismatches: SyncMutex<BTreeMap<String, Vec<ModuleMismatch>>>,
}

impl<'g> CachedModuleFetcher<'g> {
    /// Creates a fetcher for one run. Without a `cache`, packages are reused only within the run.
    pub fn new(resolver: &'g ModuleResolver, cache: Option<&PackageCache>) -> Self {
        Self {
            resolver,
            cache: ModuleCacheClient::new(cache, resolver),
            copies: SyncMutex::default(),
            downloads: SyncMutex::default(),
            mismatches: SyncMutex::default(),
        }
    }

    /// Like [`Self::new`], but also takes locked packages from an untrusted cache. Its packages
    /// must not reach a lock entry or a mirror.
    pub fn for_install(resolver: &'g ModuleResolver, cache: Option<&PackageCache>) -> Self {
        let mut fetcher = Self::new(resolver, cache);
        fetcher.cache.accepts_untrusted = true;
        fetcher
    }

    /// Reuses the packages that `other` has fetched so far, whose files must outlive this fetcher.
    /// `other` gets nothing in return, since it may not accept an untrusted cache.
    pub async fn reuse_packages(&self, other: &CachedModuleFetcher<'_>) {
        let fetched = other.copies.lock().clone();
        let downloads = other.downloads.lock().clone();
        self.downloads.lock().extend(downloads);

        for (key, copies) in fetched {
            let own = Arc::clone(self.copies.lock().entry(key).or_default());
            for copy in copies.lock().await.iter() {
                record_copy(&mut *own.lock().await, copy.clone());
            }
        }
    }

    /// Whether this run has downloaded the package, for any call. A local directory never counts.
    pub(crate) fn has_downloaded(&self, identity: &PackageIdentity) -> bool {
        *identity != PackageIdentity::Directory && self.downloads.lock().contains(identity)
    }

    /// The resolver that downloads the packages that are not in the cache.
    pub fn resolver(&self) -> &'g ModuleResolver {
        self.resolver
    }

    /// The versions in the cache, for selecting one under `--offline`.
    pub fn offline_versions(&self) -> OfflineVersions<'_> {
        OfflineVersions::Cache(self.cache.cache.as_ref())
    }

    /// Selects the version of a single call, and finds its package.
    pub async fn resolve(&self, job: ModuleJob) -> Result<ResolvedModuleJob, ModuleInstallError> {
        self.resolver.resolve(job, self.offline_versions()).await.map_err(|(_, error)| error)
    }

    /// The repository and ref of a call, if git will have to fetch them from their origin.
    pub(crate) fn git_download(&self, resolved: &ResolvedModuleJob) -> Option<GitSource> {
        let ModulePackage::Remote(module) = &*resolved.package else { return None };
        if module.module.getter() != Getter::Git || self.resolver.mirror_for(module).is_some() {
            return None;
        }

        let origin = ModulePackageSource::Source(module.clone());
        let is_available = self.copies.lock().contains_key(&origin.key())
            || self.cache.contains(resolved, &origin);
        if is_available { None } else { GitSource::from_module(module).ok() }
    }

    /// The cached commit that a call will get unchanged if its server confirms the ref. `None` if
    /// the server will not be asked.
    pub(super) async fn unconfirmed_commit(
        &self,
        resolved: &ResolvedModuleJob,
    ) -> Option<(ModuleCache, ModulePointer)> {
        let ModulePackage::Remote(module) = &*resolved.package else { return None };
        let origin = ModulePackageSource::Source(module.clone());
        let is_asked = module.module.getter() == Getter::Git
            && GitSource::from_module(module).is_ok_and(|source| source.commit().is_none())
            && resolved.job.locked.is_none()
            && !self.resolver.is_offline()
            && self.resolver.mirror_for(module).is_none()
            && !self.copies.lock().contains_key(&origin.key());
        if !is_asked {
            return None;
        }

        let cache = self.cache.for_job(&resolved.job)?;
        let latest = cache.latest(origin.cache_key(&resolved.package), None)?;
        let conversion = self.resolver.downloader.git.line_end_conversion().await;
        conversion.is_none().then(|| (cache.clone(), latest))
    }

    /// Puts the package of a call into the directory `target`, replacing what is there. If it is
    /// not the locked package, `target` does not change.
    pub(crate) async fn install(
        &self,
        resolved: &ResolvedModuleJob,
        target: &ConfinedPath,
        early: &EarlyCopies,
    ) -> Result<InstalledPackage, ModuleInstallError> {
        let job = &resolved.job;
        let locked = job.binding_entry();
        let (origin, subdir) = self.locate(resolved).await?;
        let route = self.route(resolved, &origin);
        if let (Subdir::Literal(directory), Some(locked)) = (&subdir, locked) {
            check_directory(locked, directory, route)?;
        }

        let copies = self.copies_for(&origin);
        let existing = self.find_or_fetch(resolved, &origin, &copies, target, Some(job)).await?;
        let identity = existing.downloaded.identity.clone();
        let file_list = existing.file_list.clone();
        if existing.dir != *target {
            check_package_of_job(&existing.downloaded, job).await?;
            let from = existing.dir.unchecked().to_owned();
            let is_second_use_of_cached =
                from.parent() == target.unchecked().parent() && !self.has_downloaded(&identity);
            if !(is_second_use_of_cached && early.persist(&identity, target).await?) {
                copy_package(from, target.to_owned(), existing.copier.clone(), &identity).await?;
            }
            let copy = PackageCopy { dir: target.to_owned(), ..existing };
            record_copy(&mut *copies.lock().await, copy);
        }

        let directory = subdir.locate(target.unchecked()).await?;
        locked.map_or(Ok(()), |locked| check_directory(locked, &directory, route))?;
        Ok(InstalledPackage { identity, subdir: directory, file_list })
    }

    /// Returns the package of a call for reading: in the cache, from an earlier use in this run, or
    /// in `scratch`. It may differ from the locked package; the caller has to compare them.
    ///
    /// Fails if the package cannot be located, downloaded or written to `scratch`.
    #[boxed]
    pub async fn fetch(
        &self,
        resolved: &ResolvedModuleJob,
        scratch: &ScratchDir,
    ) -> Result<FetchedModulePackage, ModuleInstallError> {
        let (origin, subdir) = self.locate(resolved).await?;

        if let Some(mut downloaded) = self.cache.find_in_place(resolved, &origin).await {
            downloaded.route = self.route(resolved, &origin);
            scratch.add_cached_package(&downloaded.root_dir);
            return Ok(FetchedModulePackage { downloaded, subdir });
        }

        let target = &scratch.next_path().await?;
        let copies = self.copies_for(&origin);
        let existing = self.find_or_fetch(resolved, &origin, &copies, target, None).await?;
        Ok(FetchedModulePackage { downloaded: existing.downloaded, subdir })
    }

    /// The location of the package, and the module's directory in it. Queries the registry only if
    /// the cache cannot supply the package.
    async fn locate(
        &self,
        ResolvedModuleJob { job, package, subdir, .. }: &ResolvedModuleJob,
    ) -> Result<(ModulePackageSource, Subdir), ModuleInstallError> {
        let (addr, version) = match &**package {
            ModulePackage::Release(addr, version) => (addr, version),
            ModulePackage::Remote(module) => {
                return Ok((ModulePackageSource::Source(module.clone()), subdir.clone()));
            }
        };

        let is_locked_dir = |dir: &PackageSubdir| {
            job.locked_package().is_some_and(|locked| {
                subdir.with_prefix(dir) == Subdir::Literal(locked.directory.clone())
            })
        };
        let (origin, registry_subdir) = match self.cache.lookup_release(job, addr, version).await {
            Some((origin, dir)) if self.cache.is_trusted() || is_locked_dir(&dir) => (origin, dir),
            Some(_) | None => self.query_registry(addr, version).await?,
        };

        // The call's directory is relative to the directory from the registry (facts/modules 2.3).
        Ok((origin, subdir.with_prefix(&registry_subdir)))
    }

    async fn query_registry(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(ModulePackageSource, PackageSubdir), ModuleInstallError> {
        let location = self.resolver.locate(addr, version).await?;
        self.cache.record_release(addr, version, &location).await;
        Ok(location)
    }

    fn route(&self, resolved: &ResolvedModuleJob, origin: &ModulePackageSource) -> PackageRoute {
        let is_mirrored = match &*resolved.package {
            ModulePackage::Release(..) => matches!(origin, ModulePackageSource::Mirrored(_)),
            // A network mirror usually has no modules, which then come from their origins.
            ModulePackage::Remote(module) => {
                self.resolver.mirror_for(module).is_some()
                    && self.resolver.uncataloged == UncatalogedModules::Fail
            }
        };
        if is_mirrored { PackageRoute::Mirror } else { PackageRoute::Origin }
    }

    fn copies_for(&self, origin: &ModulePackageSource) -> PackageCopies {
        Arc::clone(self.copies.lock().entry(origin.key()).or_default())
    }

    /// Returns a copy of the package that this run has already written, or fetches a new copy into
    /// `target`. A new copy must match the lock entry of `checked_job`.
    #[boxed]
    async fn find_or_fetch(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        copies: &PackageCopies,
        target: &ConfinedPath,
        checked_job: Option<&ModuleJob>,
    ) -> Result<PackageCopy, ModuleInstallError> {
        let mut copies = copies.lock().await;
        let expected = resolved.job.locked_package().map(|locked| &locked.identity);
        if let Some(earlier) = find_copy(&copies, target, expected) {
            return Ok(earlier);
        }
        if let Some(locked) = checked_job.and_then(ModuleJob::locked_package) {
            self.check_known_mismatch(origin, locked)?;
        }

        let target_dir = target.to_owned();
        let staged = run_blocking(move || TempDir::create_beside(&target_dir)).await?;
        // Git and archives fill a subdirectory, so that the mode of the temporary directory does
        // not stay.
        let content = staged.path().join("package");

        let _download = self.cache.await_download(resolved, origin).await;
        let restored = self.cache.restore_locked(resolved, origin, &content, false).await;

        // Of all sources, only a repository can supply a package other than its current one.
        let requested = resolved.job.locked_commit();
        let current = find_copy(&copies, target, None)
            .filter(|copy| requested.is_none() || copy.downloaded.identity.commit().is_none())
            .or_else(|| find_substitute(&copies, requested.as_ref()?));
        let FreshPackage { fetched, mut files, is_current, renewed } = match (restored, current) {
            (Some(files), _) => FreshPackage::from_cache(files, origin),
            (None, Some(current)) => return Ok(current),
            (None, None) => match self.fetch_from_source(resolved, origin, &content).await {
                Ok(fresh) => fresh,
                Err(error) => {
                    fs::remove_dir_all(&content)?;
                    let files = self.cache.restore_locked(resolved, origin, &content, true).await;
                    FreshPackage::from_cache(files.ok_or(error)?, origin)
                }
            },
        };
        files.route = self.route(resolved, origin);

        if !matches!(fetched, ModuleDownload::Symlink(_)) {
            let content = content.clone();
            let files = files.clone();
            run_blocking(move || prepare_files(&content, files)).await?;
        }
        if let Some(job) = checked_job
            && let Err(error) = check_package_of_job(&files, job).await
        {
            let mut mismatches = self.mismatches.lock();
            mismatches.entry(origin.key()).or_default().extend(error.mismatch().cloned());
            return Err(error);
        }
        let downloaded = self.convert_line_ends(&resolved.job, &files, &content, target).await?;
        persist_package(fetched, staged, target).await?;

        let new_copy = PackageCopy {
            dir: target.to_owned(),
            downloaded,
            is_current,
            requested,
            copier: RepeatedCopy::default(),
            file_list: SharedFileList::default(),
        };
        if let Some(renewed) = renewed {
            drop(copies);
            record_copy(&mut *self.copies_for(&renewed).lock().await, new_copy.clone());
        } else {
            record_copy(&mut copies, new_copy.clone());
        }

        Ok(new_copy)
    }

    /// Gives the `files` of a repository in `content` the line ends that the tools would write on this
    /// machine. Returns the package as it will be in `target`.
    async fn convert_line_ends(
        &self,
        job: &ModuleJob,
        files: &UnverifiedModule,
        content: &ConfinedPath,
        target: &ConfinedPath,
    ) -> Result<UnverifiedModule, ModuleInstallError> {
        let git = &self.resolver.downloader.git;
        let target = target.unchecked().to_owned();

        // The hash of an entry that is locked as an archive covers the line ends.
        let is_repository = files.identity.commit().is_some()
            && job.locked_package().is_none_or(|locked| locked.identity.commit().is_some());
        if is_repository && let Some(conversion) = git.line_end_conversion().await {
            let converted = files.with_own_hashes(target).await?;
            Box::pin(git.convert_line_ends(content, conversion)).await?;
            return Ok(converted);
        }
        Ok(files.with_root_dir(target))
    }

    /// Fails if this run has already fetched the package for an equal lock entry, and got another.
    fn check_known_mismatch(
        &self,
        origin: &ModulePackageSource,
        locked: &LockedModule,
    ) -> Result<(), Box<ModuleMismatch>> {
        let is_for_entry = |known: &&ModuleMismatch| {
            known.new_registry.is_none()
                && known.locked.identity == locked.identity
                && known.locked.hash == locked.hash
        };

        let mismatches = self.mismatches.lock();
        match mismatches.get(&origin.key()).into_iter().flatten().find(is_for_entry) {
            Some(known) => {
                Err(Box::new(ModuleMismatch { locked: locked.clone(), ..known.clone() }))
            }
            None => Ok(()),
        }
    }

    /// Puts the package that the source points to now, or the locked commit of its branch, into the
    /// new directory `content`.
    async fn fetch_from_source(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        content: &ConfinedPath,
    ) -> Result<FreshPackage, ModuleInstallError> {
        let is_from_mirror = matches!(
            &*resolved.package,
            ModulePackage::Remote(module) if self.resolver.mirror_for(module).is_some()
        );
        let cached = if is_from_mirror {
            // Skip the cache, because the mirror may have another package for this source than the
            // origin.
            None
        } else if resolved.job.locked_package().is_some() {
            self.cache.restore_repacked(resolved, origin, content).await
        } else {
            self.cache.restore_current(resolved, origin, content).await
        };

        if let Some(files) = cached {
            // Calls that are not locked must not get a copy from an untrusted cache, nor one of an
            // archive that its server may have replaced since.
            let may_be_replaced = resolved.job.locked_package().is_some()
                && matches!(
                    origin,
                    ModulePackageSource::Source(_) | ModulePackageSource::Direct(_)
                );
            let is_current = self.cache.is_trusted() && !may_be_replaced;
            return Ok(FreshPackage { is_current, ..FreshPackage::from_cache(files, origin) });
        }

        let located;
        let origin =
            if let (ModulePackage::Release(addr, version), ModulePackageSource::Cached { .. }) =
                (&*resolved.package, origin)
            {
                // The cached package is gone or damaged, so ask the registry for its location after
                // all.
                located = self.query_registry(addr, version).await?.0;
                &located
            } else {
                origin
            };

        fs::create_dir_all(content)?;
        let downloaded = self.download(resolved, origin, content).await;
        let (fetched, renewed) =
            downloaded.map_err(|error| self.explain_outage(resolved, origin, error))?;
        let origin = renewed.as_ref().unwrap_or(origin);
        let identity = fetched.identity();
        let is_current = !resolved.job.is_locked_commit(&identity);
        self.downloads.lock().insert(identity);

        let mut files = fetched.files(content);
        let dir = content.clone();
        match &fetched {
            ModuleDownload::Files(PackageIdentity::Archive(_)) => {
                files.modes = Some(run_blocking(move || FileModes::read(&dir)).await?);
            }
            // A mirror has packed the repository, whose files git would have written.
            ModuleDownload::Files(_) => run_blocking(move || fs::set_default_modes(&dir)).await?,
            ModuleDownload::Checkout(checkout) if checkout.is_branch_like_release => {
                self.resolver.remember_branch(&resolved.job.call, &checkout.commit).await;
            }
            ModuleDownload::Checkout(_) | ModuleDownload::Symlink(_) => {}
        }

        // Do not cache a checkout with unresolved LFS pointers, since the user may set up git-lfs
        // before the next run.
        let is_partial =
            matches!(&fetched, ModuleDownload::Checkout(checkout) if checkout.has_lfs_pointers);
        // Do not cache a mirror's package unless git has verified its commit, because the cache
        // also serves runs that do not trust this mirror.
        let is_unverified = is_from_mirror && !matches!(fetched, ModuleDownload::Checkout(_));
        if !is_partial && !is_unverified {
            self.cache.insert(resolved, origin, files.clone()).await;
        }

        Ok(FreshPackage { fetched, files, is_current, renewed })
    }

    /// Adds to the `error` of a repository why its cached commit has not stood in, if there is one.
    fn explain_outage(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        error: ModuleDownloadError,
    ) -> ModuleDownloadError {
        let ModulePackageSource::Source(module) = origin else { return error };

        let has_cached_commit = module.module.getter() == Getter::Git
            && resolved.job.locked.is_none()
            && self.route(resolved, origin) == PackageRoute::Origin
            && self.cache.contains(resolved, origin);
        if has_cached_commit { self.cache.commits.explain(&resolved.job, error) } else { error }
    }

    /// Downloads a package into `content`. Also returns the registry's new location, if the first
    /// URL was refused.
    async fn download(
        &self,
        resolved: &ResolvedModuleJob,
        origin: &ModulePackageSource,
        content: &ConfinedPath,
    ) -> Result<(ModuleDownload, Option<ModulePackageSource>), ModuleDownloadError> {
        let locked = resolved.job.locked_commit();
        let ModulePackage::Release(addr, version) = &*resolved.package else {
            return Ok((self.resolver.fetch(origin, locked.as_ref(), content).await?, None));
        };

        let fetched =
            self.resolver.fetch_release((addr, version), origin, locked.as_ref(), content).await?;
        if let Some(location) = &fetched.renewed {
            self.cache.record_release(addr, version, location).await;
        }

        Ok((fetched.module, fetched.renewed.map(|(origin, _)| origin)))
    }
}

/// Checks the `files` in `content`, and gives those of an archive their modes. Blocks the thread.
fn prepare_files(
    content: &ConfinedPath,
    files: UnverifiedModule,
) -> Result<(), ModuleInstallError> {
    check_installable(content.unchecked()).map_err(Diagnostic::from)?;
    if matches!(files.identity, PackageIdentity::Archive(_)) {
        files.modes.unwrap_or_default().apply(content)?;
    }
    Ok(())
}

/// An earlier copy of the `expected` package or, if none is expected, of the source's current
/// package. Prefers a copy beside `target`.
fn find_copy(
    copies: &[PackageCopy],
    target: &ConfinedPath,
    expected: Option<&PackageIdentity>,
) -> Option<PackageCopy> {
    let is_match = |copy: &&PackageCopy| match expected {
        Some(expected) => copy.downloaded.identity == *expected,
        None => copy.is_current,
    };

    let matching = || copies.iter().filter(is_match);
    let sibling =
        matching().find(|copy| copy.dir.unchecked().parent() == target.unchecked().parent());
    sibling.or_else(|| matching().next()).cloned()
}

/// The copy that the source has supplied when it was asked for the `requested` commit.
fn find_substitute(copies: &[PackageCopy], requested: &LockedCommit) -> Option<PackageCopy> {
    copies.iter().find(|copy| copy.requested.as_ref() == Some(requested)).cloned()
}

fn record_copy(copies: &mut Vec<PackageCopy>, new: PackageCopy) {
    let is_duplicate = |copy: &PackageCopy| {
        copy.dir.unchecked().parent() == new.dir.unchecked().parent()
            && copy.downloaded.identity == new.downloaded.identity
            && copy.is_current == new.is_current
            && copy.requested == new.requested
    };

    if !copies.iter().any(is_duplicate) {
        copies.push(new);
    }
}

/// Moves the package to `target`.
async fn persist_package(
    fetched: ModuleDownload,
    staged: TempDir,
    target: &ConfinedPath,
) -> Result<(), ModuleInstallError> {
    let target = target.to_owned();
    let content = staged.path().join("package");

    run_blocking(move || {
        // Dropped at the end, which removes the staged files.
        let _staged = staged;
        match fetched {
            ModuleDownload::Files(_) | ModuleDownload::Checkout(_) => {
                fs::move_into_place(&content, &target, Durability::Unsynced)
            }
            ModuleDownload::Symlink(dir) => fs::link_dir(&dir, &target),
        }
    })
    .await?;
    Ok(())
}

/// Copies an installed package. Plans write to modules, so the files are never hard links. Only a
/// copy in another modules directory has the hidden files, because it is the first use there. If
/// the package is a symlink to a local directory, only the symlink is copied.
async fn copy_package(
    from: PathBuf,
    target: ConfinedPath,
    copier: RepeatedCopy,
    identity: &PackageIdentity,
) -> Result<(), ModuleInstallError> {
    let is_second_use = from.parent() == target.unchecked().parent();
    let options = if is_second_use { CopyOptions::VISIBLE } else { CopyOptions::WHOLE };
    let options = match identity {
        PackageIdentity::Archive(_) => options.ignoring_umask(),
        PackageIdentity::Commit(_) | PackageIdentity::Directory => options,
    };

    let copied = run_blocking(move || {
        if let Ok(linked) = from.read_link() {
            return fs::link_dir(&linked, &target);
        }

        let staged = TempDir::create_beside(&target)?;
        copier.copy(&from, staged.path(), options)?;

        // Not synced here: the module manifest is written to the same directory later, which syncs
        // both.
        staged.persist(&target)
    });
    Ok(copied.await?)
}

/// Downloads the package that the source of `call` serves for the locked version now, without the
/// cache.
///
/// Fails if that is not the package `locked`, or cannot be downloaded. If `locked` is in the other
/// tool's registry, only its files and its directory count.
pub async fn check_current_package(
    resolver: &ModuleResolver,
    scratch: &ScratchDir,
    call: &UnresolvedCall,
    locked: &LockedModule,
) -> Result<(), ModuleInstallError> {
    // Pass only the version. Given the lock entry, git would fetch the locked commit and not the
    // current one.
    let previous = Some(Box::new(locked.clone()));
    let job = ModuleJob {
        version: locked.version.clone(),
        previous,
        ..ModuleJob::new(call.clone(), None)
    };
    let fetcher = CachedModuleFetcher::new(resolver, None);
    let job = fetcher.resolve(job).await?;

    let package = Box::pin(fetcher.fetch(&job, scratch)).await?;
    let downloaded = &package.downloaded;
    if locked.source.is_counterpart_of(&call.source.id()) {
        check_files(downloaded, downloaded.hash().await?, locked, &call.source)?;
    } else {
        check_package(downloaded, Some(locked)).await?;
    }

    check_directory(locked, &package.subdir.locate(&downloaded.root_dir).await?, downloaded.route)
}
