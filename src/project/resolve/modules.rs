//! Follows the module calls of a root module, and finds the package of each.
//!
//! A call keeps its lock entry as long as that matches it. A new call gets the package that is
//! locked for its source. Otherwise it keeps the installed version, as in `install`, or else its
//! locked major version. The files of a package are read in any case, because they may call further
//! modules and require providers.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::PathBuf;
use std::slice;

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{
    ModuleFiles, ModuleWalk, ParsedPackages, RootModule, UnresolvedCall,
};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::archive::ModuleHashes;
use provender_foundation::diagnostic::{Diagnostic, LockSuggestion, hint};
use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::version::ModuleVersion;
use provender_packages::gate::Purpose;
use provender_packages::module::{
    CachedModuleFetcher, FetchedModulePackage, ModuleInstallError, ModuleJob, ModuleRecord,
    ModuleResolver, ModuleVisitor, ModulesDir, ModulesManifest, PinIndex, ResolvedModuleJob,
    UnverifiedModule, VisitDriver, check_directory, check_downloaded, check_files,
    find_counterpart_entry, find_lock_entry, pins_package, prerelease_syntax, visit_modules,
};
use provender_packages::report::WarningMode;
use provender_protocols::git::CommitScope;

use crate::resolve::conflict::{LackingSource, unavailable_error};
use crate::resolve::driver::ParsedRoot;
use crate::resolve::loader::{CachedPackageLoader, ModuleReadMode, PackageLoader};
use crate::resolve::old_entry::OldEntry;
use crate::resolve::overrides::{RejectedVersions, VersionOverrides};
use crate::resolve::resolved::{CallPackage, LoadedLocks, ResolvedCall, ResolvedRoot};
use crate::roots::{ConfigRequirements, DependencyScope};

/// How module calls are followed.
#[derive(Clone, Copy)]
pub struct ModuleReadOptions<'r> {
    pub loader: &'r dyn PackageLoader,
    pub files: ModuleReadMode,
    /// The verb in "cannot VERB module `KEY`".
    pub verb: &'static str,
    /// How many packages are in progress at once.
    pub jobs: usize,
}

/// The module tree of one root module while it is being read.
pub(super) struct ModuleTree<'t> {
    root: &'t RootModule,
    overrides: &'t VersionOverrides,
    locks: LoadedLocks,
    reading: ModuleReadOptions<'t>,
    modules_dir: ModulesDir,
    manifest: ModulesManifest,
    /// The index of the module lock in `locks`.
    pins: PinIndex,
    /// The index of the fallback entries in `overrides`.
    fallback_pins: PinIndex,
    walk: ModuleWalk,
    calls: BTreeMap<CallKey, ResolvedCall>,
}

/// A package on disk, with its entry for the module lock.
pub(super) struct HashedModule {
    /// The directory of the module, as the walk expects it.
    dir: String,
    package: PathBuf,
    pub(super) entry: LockedModule,
}

/// The module of a call; `None` if the loader has no package for it.
pub(super) type ModuleResult = Result<Option<HashedModule>, ModuleInstallError>;

/// Reads all modules of `trees` that are available, with up to `jobs` packages at once.
pub(super) async fn resolve_trees(
    mut trees: Vec<Result<ModuleTree<'_>, Diagnostic>>,
    scope: DependencyScope,
    jobs: usize,
) -> Vec<Result<ResolvedRoot, Diagnostic>> {
    let mut groups = group_trees(&mut trees);
    let visits = groups.iter_mut().map(|group| group.reading.visit(group));
    visit_modules(visits.collect(), jobs).await;

    trees.into_iter().map(|tree| tree?.finish(scope)).collect()
}

/// Groups the trees whose calls are fetched together. For a mirror, all trees form one group, since
/// a stored package must match all of their locks. Otherwise each tree is its own group, with its
/// own loader and errors.
fn group_trees<'v, 't>(
    trees: &'v mut [Result<ModuleTree<'t>, Diagnostic>],
) -> Vec<ModuleTrees<'v, 't>> {
    if let Some(reading) = trees.iter().flatten().map(|tree| tree.reading).next()
        && reading.files == ModuleReadMode::Mirrored
    {
        return vec![ModuleTrees { trees, reading }];
    }

    let groups = trees.iter_mut().filter_map(|tree| {
        let reading = tree.as_ref().ok()?.reading;
        Some(ModuleTrees { trees: slice::from_mut(tree), reading })
    });
    groups.collect()
}

impl<'r> ModuleReadOptions<'r> {
    pub(super) fn visit<V>(self, visitor: &'r mut V) -> VisitDriver<'r, V> {
        let loader = self.loader;
        VisitDriver { visitor, resolver: loader.resolver(), offline: loader.offline_versions() }
    }

    /// Whether a mirror leaves out a module because of `direct`. A denied one fails as usual.
    pub(super) fn is_direct(self, source: &ModuleSource, version: Option<&ModuleVersion>) -> bool {
        self.loader.resolver().policy.allows_direct(source, version)
    }

    /// Obtains the package that all `calls` need. It has to match the lock entry of each.
    pub(super) async fn fetch(
        self,
        calls: Vec<ResolvedModuleJob>,
        old_entry: impl Fn(&ModuleJob) -> Option<OldEntry>,
    ) -> Vec<(ModuleJob, ModuleResult)> {
        let mut results = Vec::new();
        for (job, loaded) in self.loader.load(calls).await {
            let result = match loaded {
                Ok(Some(package)) => {
                    let resolver = self.loader.resolver();
                    Box::pin(hash_module(&job, package, old_entry(&job), resolver)).await.map(Some)
                }
                Ok(None) => Ok(None),
                Err(error) => Err(error),
            };
            results.push((job, result));
        }

        results
    }
}

impl<'t> ModuleTree<'t> {
    /// Continues the walk in the files of `root`, which were read with modules in scope.
    pub(super) fn new(
        root: &'t RootModule,
        ParsedRoot { walk, locks }: ParsedRoot,
        overrides: &'t VersionOverrides,
        packages: &ParsedPackages,
        reading: ModuleReadOptions<'t>,
    ) -> Self {
        let mut walk = walk.expect("modules are in scope");
        walk.share_packages(packages);

        let modules_dir = ModulesDir::for_root(root);
        let mut manifest = ModulesManifest::default();
        if reading.files != ModuleReadMode::Published {
            match modules_dir.read_manifest(root.tool) {
                Ok(read) => manifest = read,
                Err(error) => tracing::info!("ignoring the installed modules: {error}"),
            }
        }

        Self {
            root,
            overrides,
            locks,
            reading,
            modules_dir,
            manifest,
            pins: PinIndex::default(),
            fallback_pins: PinIndex::default(),
            walk,
            calls: BTreeMap::new(),
        }
    }

    /// The root module, after its calls have been followed. Blocks the thread.
    ///
    /// Fails if a module is invalid.
    fn finish(mut self, scope: DependencyScope) -> Result<ResolvedRoot, Diagnostic> {
        self.reading.loader.scratch().redact_paths(&mut self.walk);

        let mut required = ConfigRequirements::from_walk(self.walk, self.root, WarningMode::Show)?;
        if scope != DependencyScope::Modules {
            required.add_state_if_readable(self.root);
        }

        ResolvedRoot::new(self.root, scope, self.locks, required, self.calls)
    }

    /// The job that fetches the package of a call; `None` if the package is not needed.
    async fn plan_call(&mut self, call: UnresolvedCall) -> Option<ModuleJob> {
        let lock = self.locks.modules.as_ref();
        let locked = lock.and_then(|lock| find_lock_entry(lock, &call));
        let previous = locked.and_then(|locked| locked.version.clone());

        // The modules in `direct` stay unread, since they may not be reachable from here.
        if self.overrides.skips_direct && self.reading.is_direct(&call.source, previous.as_ref()) {
            let job = ModuleJob::new(call, locked.cloned());
            self.record(job, Ok(None));
            return None;
        }

        if let Some(pinned) = self.overrides.modules.get(&call.key)
            && previous.as_ref() != Some(pinned)
            && call.constraints.as_ref().is_none_or(|constraints| constraints.allows(pinned))
        {
            return Some(ModuleJob { version: Some(pinned.clone()), ..ModuleJob::new(call, None) });
        }

        if self.overrides.unpins_call(&call) {
            let previous = locked.or_else(|| find_counterpart_entry(lock?, &call));
            let previous = previous.cloned().map(Box::new);
            return Some(ModuleJob { previous, ..ModuleJob::new(call, None) });
        }

        if self.reading.files == ModuleReadMode::ChangedPackages
            && locked.is_some_and(|locked| pins_package(locked, &call.source))
        {
            self.walk.skip_call(&call.key);
            return None;
        }

        let mut job =
            ModuleJob::keeping(call, lock.zip(Some(&self.pins)), Some(&self.manifest), &self.walk);
        let fallback = &self.overrides.fallback_entries;
        if job.locked.is_none() && job.previous.is_none() && !fallback.calls.is_empty() {
            let call = job.call.clone();
            let fallback = (fallback, &self.fallback_pins);
            job.locked = ModuleJob::keeping(call, Some(fallback), None, &self.walk).locked;
            job.version = job.locked.as_ref().and_then(|locked| locked.version.clone());
        }
        if self.reading.files == ModuleReadMode::Published {
            job.commit_scope = CommitScope::Branch;
        }
        if job.locked.is_some() || job.previous.is_some() || job.preferred.is_some() {
            return Some(job);
        }

        let call = &job.call;
        let old = self.locks.module(&call.key).filter(|old| old.source == call.source.id());
        let preferred_major = old.and_then(|old| old.version.clone());
        let Some(record) = self.usable_record(call).cloned() else {
            return Some(ModuleJob { preferred_major, ..job });
        };
        if self.reading.files != ModuleReadMode::PackagesOrInstalled
            || self.is_denied(call, &record).await
        {
            return Some(ModuleJob { preferred: record.version, preferred_major, ..job });
        }

        let package = self.modules_dir.own_package(&call.key, &record.dir);
        self.walk.resolve_call(&call.key, package, record.dir, record.version.clone());
        self.add_call(ModuleJob { version: record.version, ..job }, CallPackage::Installed);
        None
    }

    /// The record of the installed module, if it fits a call that is not locked.
    fn usable_record(&self, call: &UnresolvedCall) -> Option<&ModuleRecord> {
        let record = self.modules_dir.installed_record(&self.manifest, call)?;
        self.modules_dir.is_plausible_dir(&call.key, &record.dir, &call.source).then_some(record)
    }

    /// Whether the gate denies the installed module of `call`, so that `install` would replace it.
    async fn is_denied(&self, call: &UnresolvedCall, record: &ModuleRecord) -> bool {
        let resolver = self.reading.loader.resolver();
        resolver.register_call_host(call);

        let commit = self.modules_dir.installed_commit(&call.key, record);
        let version = record.version.as_ref();
        let admission = resolver.admit_call(call, version, commit.as_ref(), Purpose::Recheck);
        matches!(Box::pin(admission).await, Ok(Some(Err(_))))
    }

    /// The version that a fresh `init` selects, if `job` has kept an older one because that is
    /// installed. Makes no request, since keeping a version has needed the list of all.
    async fn find_newer_version(&self, job: &ModuleJob) -> Option<ModuleVersion> {
        let ModuleSource::Registry(module) = &job.call.source else { return None };
        let installed = job.preferred.as_ref()?;
        if job.previous.is_some() || job.version.as_ref() != Some(installed) {
            return None;
        }

        let loader = self.reading.loader;
        let available =
            loader.resolver().undenied_versions(&module.addr, loader.offline_versions());
        let available = available.await.ok()?;

        let constraints = job.call.constraints.clone().unwrap_or_default();
        let newest = constraints.select(&available, prerelease_syntax(self.root.tool))?;
        newest.total_cmp(installed).is_gt().then(|| newest.clone())
    }

    /// Fails if `job` has selected a version below a locked one that could stay.
    async fn refuse_downgrade(&self, job: &ModuleJob) -> Result<(), Diagnostic> {
        let writes_lock = matches!(
            self.reading.files,
            ModuleReadMode::Packages | ModuleReadMode::ChangedPackages
        );
        if !writes_lock || self.overrides.rejected_versions == RejectedVersions::RaiseOrLower {
            return Ok(());
        }

        let call = &job.call;
        let (ModuleSource::Registry(module), Some(previous)) = (&call.source, &job.previous) else {
            return Ok(());
        };
        let (Some(locked), Some(selected)) = (&previous.version, &job.version) else {
            return Ok(());
        };
        if selected.total_cmp(locked).is_ge() {
            return Ok(());
        }

        let resolver = self.reading.loader.resolver();
        let fits = call.constraints.as_ref().is_none_or(|allowed| allowed.allows(locked));
        if !fits || resolver.admit_version(&module.addr, locked, Purpose::Keep).await?.is_err() {
            return Ok(());
        }

        let source = if previous.source != call.source.id() {
            LackingSource::NewTool(self.root.tool)
        } else if resolver.registry_mirror(&module.addr).is_some() {
            LackingSource::Mirror
        } else {
            LackingSource::Registry
        };
        Err(unavailable_error(&module.addr, locked, selected, source))
    }

    fn add_call(&mut self, job: ModuleJob, package: CallPackage) {
        let ModuleJob { call, version, locked, .. } = job;
        let locked_commit = locked.and_then(|locked| locked.identity.commit().cloned());

        let record = self.manifest.records.get(&call.key);
        let record = record.filter(|record| {
            record.source == call.written_source().to_string() || record.is_counterpart_of(&call)
        });
        let installed = record.and_then(|record| record.version.clone());

        // With another package, `init` also selects the modules below it again (facts/modules 3).
        if record.is_none() || installed != version {
            self.manifest.remove_subtree(&call.key);
        }

        let called = ResolvedCall { call, version, installed, newer: None, package, locked_commit };
        self.calls.insert(called.call.key.clone(), called);
    }

    /// The state of a call whose package could not be fetched.
    fn missing_package(&self, job: &ModuleJob, error: ModuleInstallError) -> CallPackage {
        let call = &job.call;

        let uses_cache = matches!(
            self.reading.files,
            ModuleReadMode::Packages | ModuleReadMode::PackagesOrInstalled
        );
        let resolver = self.reading.loader.resolver();
        if error.is_offline() && job.locked.is_some() && uses_cache && !self.overrides.is_merge {
            warn_about_unread(call, resolver.offline_reason());
            return CallPackage::Unread;
        }

        let mismatch = error.mismatch().cloned().map(Box::new);
        let error =
            resolver.call_error(self.reading.verb, call, self.locks.modules.as_ref(), error);

        // No other try would get the package of a moved tag, so a merge keeps what its side has locked.
        if let (true, Some(locked), Some(_)) = (self.overrides.is_merge, &job.locked, &mismatch) {
            warn_about_unread(call, error.chain().nth(1).unwrap_or(&error));
            return CallPackage::Hashed(locked.clone());
        }
        CallPackage::Failed { error, mismatch }
    }

    fn record(&mut self, mut job: ModuleJob, result: ModuleResult) {
        let scratch = self.reading.loader.scratch();
        job.call.location.file = scratch.display_path(&job.call.location.file).into();

        let package = match result {
            Ok(Some(HashedModule { dir, package, entry })) => {
                self.walk.resolve_call(&job.call.key, Some(package), dir, entry.version.clone());
                CallPackage::Hashed(entry)
            }
            Ok(None) => {
                self.walk.skip_call(&job.call.key);
                CallPackage::Unread
            }
            Err(error) => {
                self.walk.skip_call(&job.call.key);
                self.missing_package(&job, error)
            }
        };

        self.add_call(job, package);
    }
}

fn warn_about_unread(call: &UnresolvedCall, cause: impl Display) {
    tracing::warn!(
        "module `{}` from `{}` was not read, so the locks of what it requires are kept unchecked: {cause} ({})",
        call.key,
        call.source.redacted(),
        call.location
    );
}

/// Trees whose calls go to a loader together. `ModuleJob::tree_index` is an index into them.
struct ModuleTrees<'v, 't> {
    trees: &'v mut [Result<ModuleTree<'t>, Diagnostic>],
    reading: ModuleReadOptions<'v>,
}

impl ModuleVisitor for ModuleTrees<'_, '_> {
    type Module = Option<HashedModule>;
    type Error = ModuleInstallError;

    fn fetcher(&self) -> Option<&CachedModuleFetcher<'_>> {
        self.reading.loader.fetcher()
    }

    fn walks(&mut self) -> Vec<&mut ModuleWalk> {
        self.trees.iter_mut().flatten().map(|tree| &mut tree.walk).collect()
    }

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let mut jobs = Vec::new();
        let mut has_calls = false;
        for (tree_index, tree) in self.trees.iter_mut().enumerate() {
            let Ok(tree) = tree else { continue };

            for call in tree.walk.advance() {
                has_calls = true;
                let job = tree.plan_call(call).await;
                jobs.extend(job.map(|job| ModuleJob { tree_index, ..job }));
            }
        }

        has_calls.then_some(jobs)
    }

    async fn fetch(&self, calls: Vec<ResolvedModuleJob>) -> Vec<(ModuleJob, ModuleResult)> {
        let old_entry = |job: &ModuleJob| {
            let tree = self.trees[job.tree_index].as_ref().ok()?;
            let lock = tree.locks.modules.as_ref()?;
            OldEntry::find(lock, &tree.pins, job, tree.overrides, self.reading.files)
        };
        self.reading.fetch(calls, old_entry).await
    }

    async fn record(&mut self, job: ModuleJob, result: ModuleResult) {
        if let Ok(tree) = &mut self.trees[job.tree_index] {
            let key = job.call.key.clone();
            let newer = tree.find_newer_version(&job).await;
            let result = match tree.refuse_downgrade(&job).await {
                Ok(()) => result,
                Err(error) => Err(ModuleInstallError::Call(error)),
            };

            tree.record(job, result);
            tree.calls.entry(key).and_modify(|called| called.newer = newer);
        }
    }
}

/// The files of the `locked` package of `call`, which the gate has to admit.
pub(crate) async fn read_locked_module(
    loader: &CachedPackageLoader<'_>,
    call: UnresolvedCall,
    locked: LockedModule,
) -> Result<ModuleFiles, ModuleInstallError> {
    let resolved = loader.fetcher.resolve(ModuleJob::new(call, Some(locked))).await?;
    let fetched = loader.fetcher.fetch(&resolved, loader.scratch()).await?;

    let module = hash_module(&resolved.job, fetched, None, loader.resolver()).await?;
    Ok(ModuleFiles { dir: module.dir.into(), package: ReadRoot::for_package(&module.package) })
}

/// Hashes the package of a call. If the call is locked, or selects a locked release again, it has
/// to be the locked package.
async fn hash_module(
    job: &ModuleJob,
    FetchedModulePackage { downloaded, subdir }: FetchedModulePackage,
    old: Option<OldEntry>,
    resolver: &ModuleResolver,
) -> Result<HashedModule, ModuleInstallError> {
    let hashes = downloaded.hash().await?;

    let counterpart = old.as_ref().and_then(OldEntry::binding_counterpart);
    let old = old.as_ref().filter(|old| !old.is_counterpart);

    let mut locked = job.locked.clone();
    if let Some(old) = old
        && old.is_binding(job, &downloaded.identity, resolver).await?
    {
        locked = Some(old.entry_for(job));
    }

    if let Some(locked) = &mut locked {
        // An entry without a commit or an archive is compared by its hash, and gains them.
        if !pins_package(locked, &job.call.source) {
            locked.identity = downloaded.identity.clone();
        }
        check_downloaded(&downloaded, hashes, locked)?;
    }

    let directory = subdir.locate(&downloaded.root_dir).await.map_err(|error| match &locked {
        Some(_) => missing_directory_error(&job.call, error.into()),
        None => error.into(),
    })?;
    let dir = fs::to_slash_string(&directory.to_path(&downloaded.root_dir));
    if let Some(counterpart) = counterpart {
        check_files(&downloaded, hashes, counterpart, &job.call.source)?;
        check_directory(counterpart, &directory, downloaded.route)?;
    }

    let entry = if let Some(locked) = locked {
        check_directory(&locked, &directory, downloaded.route)?;
        LockedModule { directory, ..locked }
    } else {
        let may_be_packed = job.version.is_some() && downloaded.identity.commit().is_some();
        let new = LockedModule {
            source: job.call.source.id(),
            version: job.version.clone(),
            identity: downloaded.identity.clone(),
            hash: hashes.for_package(&downloaded.identity).clone(),
            exact_hash: may_be_packed.then(|| hashes.exact().clone()),
            directory,
        };

        // A named module gets the new archive in any case, since the hash does not cover modes.
        let old = old
            .filter(|old| !old.is_named)
            .map(|old| old.entry_for(job))
            .filter(|old| is_equivalent(old, &job.call, &new, &downloaded, hashes));
        old.unwrap_or(new)
    };

    Ok(HashedModule { dir, package: downloaded.root_dir.clone(), entry })
}

/// The error for a directory that the locked package lacks, but a newer commit or archive may have.
fn missing_directory_error(call: &UnresolvedCall, error: ModuleInstallError) -> ModuleInstallError {
    let command = LockSuggestion::default().upgrade(call.key.address(), None);
    let hint = hint!("the package is locked; if the directory is newer, run ").command(command);
    ModuleInstallError::Call(Diagnostic::from(error).hint(hint))
}

/// Whether the `old` entry of a call accepts the package that was selected again. A mirror repacks
/// modules, and the lock should keep the digest of the publisher's archive.
fn is_equivalent(
    old: &LockedModule,
    call: &UnresolvedCall,
    new: &LockedModule,
    downloaded: &UnverifiedModule,
    hashes: &ModuleHashes,
) -> bool {
    pins_package(old, &call.source)
        && old.directory == new.directory
        && check_downloaded(downloaded, hashes, old).is_ok()
}
