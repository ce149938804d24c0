//! Follows the module calls of a root module, and finds the package of each.
//!
//! A call keeps its lock entry as long as that matches it. Without one, it keeps the installed
//! version, as in `install`. The files of a package are read in any case, because they may call
//! further modules and require providers.

use std::collections::BTreeMap;
use std::path::PathBuf;

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::archive::ModuleHashes;
use provender_foundation::fs;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{
    CachedModuleFetcher, DownloadedModule, FetchedModulePackage, ModuleInstallError, ModuleJob,
    ModuleRecord, ModuleVisitor, ModulesDir, ModulesManifest, ResolvedModuleJob, ScratchDir,
    check_directory, check_downloaded, fetch_each, find_lock_entry, pins_package, visit_modules,
};
use provender_protocols::git::CommitScope;

use crate::resolve::options::{ModuleFiles, ResolveOptions};
use crate::resolve::pins::Pins;
use crate::resolve::resolved::{CallPackage, ResolvedCall, RootLocks};

/// The module tree of one root module while it is being read.
pub(super) struct ModuleTree<'t> {
    pins: &'t Pins,
    locks: &'t RootLocks,
    fetcher: &'t CachedModuleFetcher<'t>,
    scratch: &'t ScratchDir,
    options: ResolveOptions<'t>,
    modules_dir: ModulesDir,
    manifest: ModulesManifest,
    walk: ModuleWalk,
    calls: BTreeMap<CallKey, ResolvedCall>,
}

/// A package on disk, with its entry for the module lock.
pub(super) struct HashedModule {
    /// The directory of the module, as the walk expects it.
    dir: String,
    package: PathBuf,
    entry: LockedModule,
}

impl<'t> ModuleTree<'t> {
    /// Continues a `walk` that has started from `root`.
    pub(super) fn new(
        root: &RootModule,
        walk: ModuleWalk,
        pins: &'t Pins,
        locks: &'t RootLocks,
        fetcher: &'t CachedModuleFetcher<'t>,
        scratch: &'t ScratchDir,
        options: ResolveOptions<'t>,
    ) -> Self {
        let modules_dir = ModulesDir::for_root(root);
        let mut manifest = ModulesManifest::default();
        if options.files != ModuleFiles::Published {
            match modules_dir.read_manifest(root.tool) {
                Ok(read) => manifest = read,
                Err(error) => tracing::info!("ignoring the installed modules: {error}"),
            }
        }

        let calls = BTreeMap::new();
        Self { pins, locks, fetcher, scratch, options, modules_dir, manifest, walk, calls }
    }

    /// Reads all modules that are available. Returns the walk and the calls that are not local.
    pub(super) async fn follow_calls(mut self) -> (ModuleWalk, BTreeMap<CallKey, ResolvedCall>) {
        let fetcher = self.fetcher;
        let jobs = self.options.jobs;
        visit_modules(&mut self, fetcher.resolver(), fetcher.offline_versions(), jobs).await;

        self.scratch.redact_paths(&mut self.walk);
        (self.walk, self.calls)
    }

    /// The job that fetches the package of a call; `None` if its installed files are read instead.
    fn plan_call(&mut self, call: UnresolvedCall) -> Option<ModuleJob> {
        let locked = self.locks.modules.as_ref().and_then(|lock| find_lock_entry(lock, &call));
        let previous = locked.and_then(|locked| locked.version.clone());

        if let Some(pinned) = self.pins.modules.get(&call.key)
            && previous.as_ref() != Some(pinned)
            && call.constraints.as_ref().is_none_or(|constraints| constraints.allows(pinned))
        {
            return Some(ModuleJob { version: Some(pinned.clone()), ..ModuleJob::new(call, None) });
        }

        if self.pins.unpins_call(&call) {
            return Some(ModuleJob { previous, ..ModuleJob::new(call, None) });
        }

        if locked.is_some() {
            let mut job = ModuleJob::new(call, locked.cloned());
            if self.options.files == ModuleFiles::Published {
                job.commit_scope = CommitScope::Branch;
            }
            return Some(job);
        }

        let Some(record) = self.usable_record(&call).cloned() else {
            return Some(ModuleJob::new(call, None));
        };
        if self.options.files != ModuleFiles::PackagesOrInstalled {
            return Some(ModuleJob { preferred: record.version, ..ModuleJob::new(call, None) });
        }

        self.fetcher.resolver().register_call_host(&call);
        let package = self.modules_dir.own_package(&call.key, &record.dir);
        self.walk.resolve_call(&call.key, package, record.dir, record.version.clone());
        self.add_call(call, record.version, CallPackage::Installed);
        None
    }

    /// The record of the installed module, if `install` would keep it for a call that is not locked.
    fn usable_record(&self, call: &UnresolvedCall) -> Option<&ModuleRecord> {
        let record = self.modules_dir.installed_record(&self.manifest, call)?;

        let rules = &self.fetcher.resolver().policy.rules;
        if let (ModuleSource::Registry(module), Some(version)) = (&call.source, &record.version)
            && rules.check_module(&module.addr, version).is_err()
        {
            return None;
        }

        self.modules_dir.is_plausible_dir(&call.key, &record.dir, &call.source).then_some(record)
    }

    fn add_call(
        &mut self,
        call: UnresolvedCall,
        version: Option<ModuleVersion>,
        package: CallPackage,
    ) {
        let record = self.manifest.records.get(&call.key);
        let record = record.filter(|record| record.source == call.source.to_string());
        let installed = record.and_then(|record| record.version.clone());

        // With another package, `init` also selects the modules below it again (facts/modules 3).
        if record.is_none() || installed != version {
            self.manifest.remove_subtree(&call.key);
        }

        self.calls.insert(call.key.clone(), ResolvedCall { call, version, installed, package });
    }

    /// Obtains the package of a call. If the call is locked, it has to be the locked one.
    async fn fetch_module(
        &self,
        resolved: &ResolvedModuleJob,
    ) -> Result<HashedModule, ModuleInstallError> {
        let FetchedModulePackage { downloaded, subdir } =
            self.fetcher.fetch(resolved, self.scratch).await?;
        let hashes = downloaded.hash().await?;

        let job = &resolved.job;
        let mut locked = job.locked.clone();
        if let Some(locked) = &mut locked {
            // An entry without a commit or an archive is compared by its hash, and gains them.
            if job.locked_package().is_none() {
                locked.identity = downloaded.identity.clone();
            }
            check_downloaded(&downloaded, hashes, locked)?;
        }

        let directory = subdir.locate(&downloaded.root_dir).await?;
        let dir = fs::to_slash_string(&directory.to_path(&downloaded.root_dir));

        let entry = if let Some(locked) = locked {
            check_directory(&locked, &directory)?;
            locked
        } else {
            let new = LockedModule {
                source: job.call.source.redacted(),
                version: job.version.clone(),
                identity: downloaded.identity.clone(),
                hash: hashes.for_package(&downloaded.identity).clone(),
                directory,
            };
            self.equivalent_entry(&job.call, &new, &downloaded, hashes).cloned().unwrap_or(new)
        };

        Ok(HashedModule { dir, package: downloaded.root_dir.clone(), entry })
    }

    /// The old entry of a call, if it accepts the package that was selected again. A mirror repacks
    /// modules, and the lock should keep the digest of the publisher's archive.
    fn equivalent_entry(
        &self,
        call: &UnresolvedCall,
        new: &LockedModule,
        downloaded: &DownloadedModule,
        hashes: &ModuleHashes,
    ) -> Option<&LockedModule> {
        self.locks.module(&call.key).filter(|old| {
            pins_package(old, &call.source)
                && old.source == new.source
                && old.version == new.version
                && old.directory == new.directory
                && check_downloaded(downloaded, hashes, old).is_ok()
        })
    }

    /// The state of a call whose package could not be fetched.
    fn missing_package(&self, job: &ModuleJob, error: ModuleInstallError) -> CallPackage {
        let call = &job.call;

        if error.is_offline()
            && job.locked.is_some()
            && self.options.files != ModuleFiles::Published
        {
            tracing::warn!(
                "module `{}` from `{}` is not in the package cache, so the locks of what it requires are kept unchecked ({})",
                call.key,
                call.source.redacted(),
                call.location
            );
            return CallPackage::NotCached;
        }

        let mismatch = error.mismatch().map(ToString::to_string);
        let error = self.fetcher.resolver().call_error(self.options.verb, call, error);
        CallPackage::Failed { error, mismatch }
    }
}

impl ModuleVisitor for ModuleTree<'_> {
    type Module = HashedModule;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        let calls = self.walk.advance();
        if calls.is_empty() {
            return None;
        }

        Some(calls.into_iter().filter_map(|call| self.plan_call(call)).collect())
    }

    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<HashedModule, ModuleInstallError>)> {
        fetch_each(calls, self.options.jobs, async |call| self.fetch_module(call).await).await
    }

    async fn record(
        &mut self,
        mut job: ModuleJob,
        result: Result<HashedModule, ModuleInstallError>,
    ) {
        job.call.location.file = self.scratch.display_path(&job.call.location.file).into();

        let package = match result {
            Ok(HashedModule { dir, package, entry }) => {
                self.walk.resolve_call(&job.call.key, Some(package), dir, entry.version.clone());
                CallPackage::Hashed(entry)
            }
            Err(error) => {
                self.walk.skip_call(&job.call.key);
                self.missing_package(&job, error)
            }
        };

        self.add_call(job.call, job.version, package);
    }
}
