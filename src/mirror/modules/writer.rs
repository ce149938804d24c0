//! Adds single module packages to a mirror, and provides their files for reading.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use parking_lot::Mutex;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{Getter, ModuleAddr, PackageSubdir, Tool};
use provender_foundation::archive::SkippedEntries;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::fs::{self, ConfinedPath, DiskError};
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_foundation::task::{SingleFlightCache, boxed};
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{
    ModuleDownload, ModuleDownloadError, ModuleInstallError, ModuleMismatch, ModulePackage,
    ModuleResolver, PackageRoute, ScratchDir, UnverifiedModule, check_directory, check_downloaded,
};
use provender_packages::report::{Action, WriteMode};
use provender_protocols::git::{GitSource, LockedCommit, source_errors};
use provender_protocols::http::SpecifiedBy;
use provender_protocols::registry::SpecifiedModule;

use crate::catalog::{archive_id, source_id};
use crate::git::{RepositoryCopies, RepositoryCopy, RepositoryWriter};
use crate::modules::ModuleOptions;
use crate::modules::download::{ModuleStager, StagedModule};
use crate::modules::reader::unpack_package;
use crate::policy::check_addition;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, EntryId, Mirror, Overwrite, today,
};

/// How many catalogs are written at once. Each has several open files.
const MAX_CONCURRENT_UPDATES: usize = 8;

/// Stores module packages in a mirror. A repository is listed in its catalog at once. Registry
/// versions and archives wait for [`Self::write_catalogs`].
pub(crate) struct MirrorModuleWriter<'w> {
    origins: &'w ModuleResolver,
    mirror: &'w Mirror,
    options: &'w ModuleOptions,
    pub(super) scratch: ScratchDir,
    snapshots: SingleFlightCache<CatalogId, CatalogSnapshot>,
    /// For each address with a download, the catalogs of all its spellings before the first one.
    earlier: SingleFlightCache<CatalogId, Vec<Arc<Catalog>>>,
    copies: RepositoryCopies,
    pending: Mutex<BTreeMap<CatalogId, CatalogChange>>,
}

/// A package whose files are in the scratch directory of its writer, unless it is a local one.
pub(crate) struct StoredPackage {
    pub(crate) files: UnverifiedModule,
    /// The module's directory in the package, according to the registry.
    pub(crate) prefix: PackageSubdir,
    pub(crate) action: Action,
    /// The package's catalog entries: several for a repository with submodules, and none for a
    /// local directory.
    pub(crate) entries: Vec<(CatalogId, EntryId)>,
}

#[derive(Default)]
struct CatalogChange {
    added: Vec<EntryContents>,
    /// The release dates that replace those of stored versions.
    dates: BTreeMap<EntryId, Timestamp>,
    /// The root modules and files that need each entry.
    requests: BTreeMap<EntryId, BTreeSet<String>>,
}

impl<'w> MirrorModuleWriter<'w> {
    pub(crate) fn new(
        origins: &'w ModuleResolver,
        mirror: &'w Mirror,
        options: &'w ModuleOptions,
    ) -> Self {
        Self {
            origins,
            mirror,
            options,
            scratch: ScratchDir::new(&options.temp_dir),
            snapshots: SingleFlightCache::default(),
            earlier: SingleFlightCache::default(),
            copies: RepositoryCopies::default(),
            pending: Mutex::default(),
        }
    }

    /// Stores a package if the mirror lacks it, unless it differs from the `expected` one. `None`
    /// if a dry run would have to fetch it.
    #[boxed]
    pub(crate) async fn store(
        &self,
        package: &ModulePackage,
        expected: &ExpectedModule,
    ) -> Result<Option<StoredPackage>, ModuleInstallError> {
        if let ModulePackage::Remote(module) = package
            && !module.module.is_local_path()
        {
            self.origins.check_destination(module).await?;
        }

        let (catalog, entry) = match package {
            ModulePackage::Release(addr, version) => {
                (CatalogId::Module(addr.clone()), EntryId::Module(version.normalized()))
            }
            ModulePackage::Remote(module) if module.module.is_local_path() => {
                return self.read_local(module, expected).await.map(Some);
            }
            ModulePackage::Remote(module) if module.module.getter() == Getter::Git => {
                return self.store_repository(module, expected).await;
            }
            ModulePackage::Remote(module) => {
                (archive_id(&module.module).ok_or_else(source_errors::bad_url)?, EntryId::Source)
            }
        };

        let snapshot = self
            .snapshots
            .get_or_try_init(catalog.clone(), async || self.mirror.read_for_update(&catalog).await);
        let catalog = Arc::clone(&snapshot.await?.catalog);
        check_addition(&catalog, &entry, &self.origins.policy)?;

        let stored = self.store_file(package, &catalog, &entry, expected).await?;
        Ok(stored
            .map(|stored| StoredPackage { entries: vec![(catalog.id.clone(), entry)], ..stored }))
    }

    /// Stores a package that is one file.
    async fn store_file(
        &self,
        package: &ModulePackage,
        catalog: &Catalog,
        entry: &EntryId,
        expected: &ExpectedModule,
    ) -> Result<Option<StoredPackage>, ModuleInstallError> {
        let ModuleOptions { overwrite, mode, .. } = *self.options;
        let may_fetch = mode == WriteMode::Write;

        // With `--replace`, the origin may have other content by now. So the stored package is used
        // only if the run cannot or must not download.
        let asks_origin =
            overwrite == Overwrite::Replace && may_fetch && !self.origins.is_offline();

        if !asks_origin && let Some(kept) = self.read_stored(package, catalog, entry).await? {
            // A stored package has to match the lock files too (promise 4).
            expected.check(&kept.files, &kept.prefix).await?;

            if may_fetch && let ModulePackage::Release(addr, version) = package {
                Box::pin(self.correct_date(addr, version, catalog)).await;
            }

            // An unlisted version is reported as new although its file is there, because clients do
            // not see it yet.
            let action = match (catalog.is_unlisted(entry), mode) {
                (false, _) => kept.action,
                (true, WriteMode::Write) => Action::Mirrored,
                (true, WriteMode::DryRun) => Action::WouldFetch,
            };
            return Ok(Some(StoredPackage { action, ..kept }));
        }
        if !may_fetch {
            return Ok(None);
        }

        let earlier = self.earlier_catalogs(&catalog.id).await?;
        let catalogs = earlier.iter().map(Arc::as_ref).chain([catalog]);

        let dir = self.create_temp_dir().await?;
        let downloader = ModuleStager {
            origins: self.origins,
            mirror: self.mirror,
            catalog: &catalog.id,
            dir: &dir,
            locked: expected.commit(),
            known: catalogs.flat_map(|catalog| catalog.known_digests(entry)).collect(),
        };
        let StagedModule { file, mut contents, files, prefix, skipped } = match package {
            ModulePackage::Release(addr, version) => downloader.release(addr, version).await?,
            ModulePackage::Remote(module) => downloader.archive(module).await?,
        };

        // Verify before storing: a mirror stores no package that contradicts a lock file
        // (promise 3).
        expected.check(&files, &prefix).await?;
        expected.check_skipped(&files, skipped)?;

        // Merge into a copy, so that a conflict fails before the file is stored. The real merge
        // follows in `write_catalogs`.
        let is_new = catalog.clone().merge(contents.clone(), overwrite)?;
        if overwrite == Overwrite::Refuse {
            earlier.iter().try_for_each(|other| other.check_later_name(&catalog.id, &contents))?;
        }

        // Check this before `put`, after which a restored file would look as if it had been there.
        let is_kept = match catalog.module_package(entry) {
            Some((_, stored)) if !is_new => self.mirror.locate(&stored).await?.is_some(),
            Some(_) | None => false,
        };

        catalog.name_package(&mut contents);
        file.put(self.mirror, &catalog.id, &Entry::new(contents.clone()), overwrite).await?;
        self.pending.lock().entry(catalog.id.clone()).or_default().added.push(contents);

        let action = if is_kept { Action::Kept } else { Action::Mirrored };
        Ok(Some(StoredPackage { files, prefix, action, entries: Vec::new() }))
    }

    /// The catalogs of all spellings of a registry module, as they were before this run. Clients could
    /// take a downloaded version for one of theirs.
    async fn earlier_catalogs(&self, id: &CatalogId) -> Result<Arc<Vec<Arc<Catalog>>>, Diagnostic> {
        if !matches!(id, CatalogId::Module(_)) {
            return Ok(Arc::default());
        }

        let read = async || {
            let mut catalogs = vec![self.mirror.read(id).await?.catalog];
            for other in self.mirror.other_spellings(id).await? {
                catalogs.extend(self.mirror.read_intact(&other).await?.map(|found| found.catalog));
            }
            Ok::<_, Diagnostic>(catalogs)
        };
        self.earlier.get_or_try_init(id.clone(), read).await
    }

    /// Asks Terraform's public registry again for a date that an earlier run may have failed to get.
    /// Other registries need no request of its own for a date.
    async fn correct_date(&self, addr: &ModuleAddr, version: &ModuleVersion, catalog: &Catalog) {
        let id = EntryId::Module(version.normalized());
        let Some(entry) = catalog.get(&id) else { return };
        if addr.hostname().for_comparison() != Tool::Terraform.default_host()
            || !self.mirror.may_correct_date(entry)
        {
            return;
        }

        match self.origins.release_date(addr, version).await {
            Ok(Some(date)) if Some(date) != entry.released() => {
                self.pending.lock().entry(catalog.id.clone()).or_default().dates.insert(id, date);
            }
            Ok(_) => {}
            Err(error) => tracing::info!("cannot get a release date of `{addr}`: {error}"),
        }
    }

    /// Unpacks the file of an entry, if the mirror has it.
    async fn read_stored(
        &self,
        package: &ModulePackage,
        catalog: &Catalog,
        entry: &EntryId,
    ) -> Result<Option<StoredPackage>, ModuleInstallError> {
        let Some((stored, file)) = catalog.module_package(entry) else { return Ok(None) };
        let Some(file) = self.mirror.locate(&file).await? else { return Ok(None) };

        let source = match package {
            ModulePackage::Release(..) => None,
            ModulePackage::Remote(module) => Some(&module.module),
        };
        let dir = self.create_temp_dir().await?;
        unpack_package(self.mirror, &file, source, &dir, &self.origins.downloader).await?;

        let mut files = UnverifiedModule::new(stored.identity(), dir.unchecked().to_owned());
        files.route = PackageRoute::Mirror;

        let prefix = stored.subdir.as_deref().unwrap_or_default().parse();
        Ok(Some(StoredPackage {
            files,
            prefix: prefix.map_err(ModuleDownloadError::from)?,
            action: Action::Kept,
            entries: Vec::new(),
        }))
    }

    fn repository_writer<'s>(
        &'s self,
        snapshot: CatalogSnapshot,
        slot: &'s mut Option<RepositoryCopy>,
    ) -> RepositoryWriter<'s> {
        let ModuleOptions { overwrite, mode, .. } = *self.options;
        let git = &self.origins.downloader.git;
        let rules = self.origins.policy.operator_rules();
        RepositoryWriter { git, rules, mirror: self.mirror, overwrite, mode, snapshot, slot }
    }

    /// Stores the tags that the origin of a denied `source` has gained, if the mirror has that
    /// repository. Its clients could otherwise go on using the commit, or lack a replacement.
    pub(crate) async fn add_denied_tag(&self, source: &GitSource) -> Result<(), Diagnostic> {
        let (id, _) = source_id(source)?;
        let mut slot = self.copies.lock(&id).await;
        let snapshot = self.mirror.read_for_update(&id).await?;
        self.repository_writer(snapshot, &mut slot).add_replacements(source).await
    }

    /// Stores a repository and its submodules, which the tools fetch with every clone.
    async fn store_repository(
        &self,
        module: &SpecifiedModule,
        expected: &ExpectedModule,
    ) -> Result<Option<StoredPackage>, ModuleInstallError> {
        let downloader = &self.origins.downloader;

        let dir = self.create_temp_dir().await?;
        let source = GitSource::from_module(module)?.with_locked(expected.commit().as_ref());
        let mut checkout = downloader.git.mirror_checkout(source, &dir, downloader.limits);

        let mut action = Action::Kept;
        let mut entries = Vec::new();
        while let Some(job) = checkout.next_job() {
            let (id, _) = source_id(&job.source)?;
            let mut slot = self.copies.lock(&id).await;
            let store = async {
                self.origins.policy.operator_rules().check_source(&job.source.url)?;
                let snapshot = self.mirror.read_for_update(&id).await?;
                self.repository_writer(snapshot, &mut slot).store_commit(&job).await
            };
            let added = Box::pin(store).await.map_err(|error| job.name_submodule(error))?;
            let Some(((commit, change), copy)) = added.zip(slot.as_ref()) else { return Ok(None) };

            if !job.is_submodule() {
                expected.check_commit(&commit)?;
            }
            if matches!(change, Action::Mirrored | Action::WouldFetch) {
                action = change;
            }

            checkout.check_out(&job, &copy.repository, &commit).await?;
            entries.push((id, EntryId::Source));
        }

        let files = ModuleDownload::Checkout(checkout.finish()?).files(&dir);
        let prefix = PackageSubdir::root();
        expected.check(&files, &prefix).await?;
        Ok(Some(StoredPackage { files, prefix, action, entries }))
    }

    /// Reads a package on this machine's disk. The package is not mirrored, but the modules and
    /// providers that it needs are.
    async fn read_local(
        &self,
        module: &SpecifiedModule,
        expected: &ExpectedModule,
    ) -> Result<StoredPackage, ModuleInstallError> {
        if module.specified_by == SpecifiedBy::ThirdParty {
            return Err(ModuleDownloadError::local_path_in_download().into());
        }

        let dir = self.create_temp_dir().await?;
        let locked = expected.commit();
        let files = self.origins.downloader.fetch(module, locked.as_ref(), &dir).await?.files(&dir);

        let prefix = PackageSubdir::root();
        expected.check(&files, &prefix).await?;
        Ok(StoredPackage { files, prefix, action: Action::Skipped, entries: Vec::new() })
    }

    async fn create_temp_dir(&self) -> Result<ConfinedPath, DiskError> {
        let dir = self.scratch.next_path().await?;
        fs::create_dir_all(&dir)?;
        Ok(dir)
    }

    /// Notes for [`Self::write_catalogs`] that a root module or file needs a package, so that
    /// `mirror prune` keeps it.
    pub(crate) fn request(&self, package: &StoredPackage, required_by: Option<&String>) {
        let mut pending = self.pending.lock();
        for (catalog, entry) in &package.entries {
            let requests = &mut pending.entry(catalog.clone()).or_default().requests;
            requests.entry(entry.clone()).or_default().extend(required_by.cloned());
        }
    }

    /// Writes the new packages and the requests to their catalogs, once for each. Returns the
    /// failures.
    pub(crate) async fn write_catalogs(&mut self) -> Vec<Diagnostic> {
        self.snapshots = SingleFlightCache::default();
        let pending = mem::take(self.pending.get_mut());

        if self.options.mode == WriteMode::DryRun {
            return Vec::new();
        }

        let writer = &*self;
        let updates = stream::iter(pending)
            .map(|(id, change)| async move { writer.write_catalog(&id, &change).await });
        let results: Vec<_> = updates.buffered(MAX_CONCURRENT_UPDATES).collect().await;

        results.into_iter().filter_map(Result::err).collect()
    }

    /// Sorts new versions as their registry lists them, because the tools take the first of two twins.
    fn in_order_of_origin<'c>(
        &self,
        id: &CatalogId,
        added: &'c [EntryContents],
    ) -> Vec<&'c EntryContents> {
        let mut added: Vec<_> = added.iter().collect();

        if let CatalogId::Module(addr) = id
            && let Some(listed) = self.origins.version_cache.get(addr)
        {
            let ids = listed.iter().map(|version| EntryId::Module(version.normalized()));
            let positions: BTreeMap<_, _> = ids.zip(0_usize..).collect();
            added.sort_by_cached_key(|contents| positions.get(&contents.id()));
        }

        added
    }

    async fn write_catalog(
        &self,
        id: &CatalogId,
        change: &CatalogChange,
    ) -> Result<(), Diagnostic> {
        let mut snapshot = self.mirror.read(id).await?;
        let today = today();

        let added = self.in_order_of_origin(id, &change.added);

        let update = |catalog: &mut Catalog| {
            for &contents in &added {
                catalog.merge(contents.clone(), self.options.overwrite)?;
            }
            for (entry, date) in &change.dates {
                catalog.set_release_date(entry, *date);
            }
            for (entry, required_by) in &change.requests {
                catalog.request(entry, today, required_by);
            }
            Ok(())
        };
        self.mirror.update(&mut snapshot, update).await
    }
}

/// The lock entries of all calls of one package, which it must match before the mirror lists it.
/// The rules are those of `install`, because behind an air gap nothing can be compared with the
/// publisher.
#[derive(Debug, Clone, Default)]
pub(crate) struct ExpectedModule(pub(crate) Vec<LockedModule>);

impl ExpectedModule {
    /// The locked commit, if there is one.
    fn commit(&self) -> Option<LockedCommit> {
        self.0.iter().find_map(|locked| locked.identity.commit()).map(LockedCommit::trusted)
    }

    /// Rejects a commit that is not the locked one, before its files are written.
    fn check_commit(&self, commit: &CommitId) -> Result<(), Box<ModuleMismatch>> {
        let identity = PackageIdentity::Commit(commit.clone());
        match self.0.iter().find(|locked| locked.identity != identity) {
            None => Ok(()),
            Some(locked) => Err(Box::new(ModuleMismatch::new(locked, Some(&identity), None))),
        }
    }

    /// Rejects an archive with files in `.git`, unless its bytes are the locked ones. The mirror stores the
    /// bytes, and the settings in `.git` can name commands (promise 1).
    fn check_skipped(
        &self,
        files: &UnverifiedModule,
        skipped: SkippedEntries,
    ) -> Result<(), Diagnostic> {
        let is_repacked = self.0.iter().all(|locked| locked.identity != files.identity);
        if !is_repacked || !skipped.has_git_files {
            return Ok(());
        }
        let Some(locked) = self.0.first() else { return Ok(()) };

        let relock = Suggestion::relock(locked.source.to_string());
        Err(ErrorKind::Verification
            .error("its archive differs from the locked one, and has files in `.git`, which the locked hash does not cover")
            .hint(hint!("ask the publisher why it changed; if the change is legitimate, run ", relock, " to lock it again")))
    }

    /// Verifies a downloaded package against every lock entry. `prefix` is the module's directory
    /// in the package, according to the registry.
    async fn check(
        &self,
        files: &UnverifiedModule,
        prefix: &PackageSubdir,
    ) -> Result<(), ModuleInstallError> {
        for locked in &self.0 {
            if locked.version.is_some() {
                let named = PackageSubdir::from_source(locked.source.as_str())
                    .map_err(ModuleDownloadError::from)?;
                check_directory(locked, &prefix.join(&named), files.route)?;
            }

            check_downloaded(files, files.hash().await?, locked)?;
        }

        Ok(())
    }
}

/// Adds one version of a registry module without the modules that it calls, and records a request
/// for it.
///
/// Fails if the version cannot be downloaded, contradicts its catalog, or cannot be stored.
#[boxed]
pub async fn mirror_release(
    origins: &ModuleResolver,
    mirror: &Mirror,
    addr: ModuleAddr,
    version: ModuleVersion,
) -> Result<(), Diagnostic> {
    let options = ModuleOptions::new(origins.tool(), 1, origins.downloader.git.temp_dir.clone());
    let mut writer = MirrorModuleWriter::new(origins, mirror, &options);

    let package = ModulePackage::Release(addr, version);
    let expected = ExpectedModule::default();
    if let Some(stored) = Box::pin(writer.store(&package, &expected)).await? {
        writer.request(&stored, None);
    }

    writer.write_catalogs().await.pop().map_or(Ok(()), Err)
}
