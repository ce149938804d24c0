//! Mirrors the modules of root modules, and modules that are named by their addresses.

use std::collections::BTreeSet;

use async_trait::async_trait;
use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use jiff::Timestamp;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::ModuleAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::version::{ModuleVersion, VersionSortKey};
use provender_packages::context::RunContext;
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::{
    GitModule, ModuleJob, ModuleResolver, OfflineVersions, ResolvedModuleJob, ScratchDir,
    VersionListingMirror,
};
use provender_packages::provider::ProviderRequirement;
use provender_packages::report::{FindingSubject, ModuleOutcome, Reporter};
use provender_project::{
    CachedPackageLoader, CallPackage, LoadedPackage, ModuleReadMode, ModuleReadOptions, NamedRoot,
    PackageLoader, RequiredPackages, find_required_packages,
};
use provender_settings::{BlockedRelease, ReleaseRules};

use crate::modules::packages::{CallLabels, ModulePackages};
use crate::modules::writer::MirrorModuleWriter;
use crate::modules::{ModuleMirrorRequirement, ModuleOptions};
use crate::policy::{Subject, refused_releases};
use crate::{Catalog, CatalogId, Entry, EntryId, Mirror, OmittedPackages};

/// The results of a run, apart from the [`RequiredPackages`] of its root modules.
#[derive(Default)]
pub(crate) struct MirroredModules {
    /// The outcome of each package.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    /// The failures that belong to no package.
    pub(crate) failures: Vec<Diagnostic>,
    /// The named modules of which no version could be selected, and why.
    pub(crate) unselected: Vec<(ModuleMirrorRequirement, Diagnostic)>,
    /// The modules that a pattern has matched, but of which no version is mirrored.
    pub(crate) skipped: OmittedPackages,
    /// The subjects of the failed `outcomes` of named modules, each with its call and the selected version.
    pub(crate) failed_calls: Vec<(FindingSubject, UnresolvedCall, Option<ModuleVersion>)>,
    /// The providers that are required by modules which were requested by address.
    pub(crate) providers: Vec<ProviderRequirement>,
    /// The catalog entries of all module packages that the run needs.
    pub(crate) entries: BTreeSet<(CatalogId, EntryId)>,
}

/// Adds modules, and everything that they call, to a mirror. A dry run only reads the mirror.
pub(crate) struct ModuleMirrorRun<'r> {
    pub(crate) origins: &'r ModuleResolver,
    pub(super) options: &'r ModuleOptions,
    pub(super) access: MirrorRoute<'r>,
    pub(super) results: MirroredModules,
}

/// How a run reaches the packages of its mirror.
pub(super) enum MirrorRoute<'r> {
    /// The run accesses the mirror's storage directly, and adds missing packages.
    Storage(Box<ModulePackages<'r>>, StoredVersions<'r>),
    /// The run only reads packages, as `install --mirror` does. This also works for a web server.
    Client(&'r CachedPackageLoader<'r>),
}

/// Which versions in a mirror a run without access to registries can select.
#[derive(Debug, Clone, Copy)]
pub(crate) enum OfferedVersions<'r> {
    Listed,
    ListedOrPruned,
    /// The listed versions that are old enough for these rules.
    OldEnough(&'r ReleaseRules),
}

/// Supplies the module versions in a mirror, for selecting a version without a registry.
#[derive(Clone, Copy)]
pub(super) struct StoredVersions<'m> {
    pub(super) mirror: &'m Mirror,
    offered: OfferedVersions<'m>,
}

impl<'r> ModuleMirrorRun<'r> {
    pub(crate) fn new(
        origins: &'r ModuleResolver,
        mirror: &'r Mirror,
        offered: OfferedVersions<'r>,
        reporter: &'r dyn Reporter,
        options: &'r ModuleOptions,
    ) -> Self {
        // Keeping a stored pin must work inside an air gap. Clients judge it by the mirror's tags.
        origins.refs.tolerate_unknown_tags();

        let writer = MirrorModuleWriter::new(origins, mirror, options);
        let packages = Box::new(ModulePackages::new(writer, reporter));
        let access = MirrorRoute::Storage(packages, StoredVersions { mirror, offered });

        Self { origins, options, access, results: MirroredModules::default() }
    }

    /// Creates a run that stores nothing, and reads packages through `loader` as a client of the
    /// mirror would.
    pub(crate) fn for_client(
        loader: &'r CachedPackageLoader<'r>,
        options: &'r ModuleOptions,
    ) -> Self {
        let access = MirrorRoute::Client(loader);
        Self { origins: loader.resolver(), options, access, results: MirroredModules::default() }
    }

    /// Finds the required packages of `roots`, and stores the modules among them. Catalogs record
    /// each root module by its entry in `names`. `verb` is for errors.
    pub(crate) async fn store_root_modules(
        &self,
        roots: &[NamedRoot],
        names: &[String],
        verb: &'static str,
    ) -> Vec<RequiredPackages> {
        let loader = &MirroringPackageLoader { run: self, names };

        let jobs = self.options.jobs;
        let reading = ModuleReadOptions { loader, files: ModuleReadMode::Mirrored, verb, jobs };
        let required = Box::pin(find_required_packages(roots, reading)).await;

        for called in required.iter().flat_map(|required| &required.modules) {
            if let MirrorRoute::Storage(packages, _) = &self.access
                && let CallPackage::Failed { error, .. } = &called.package
                && error.denied_package().is_some()
                && let Some(git) = GitModule::from_call(&called.call)
                && let Err(error) = Box::pin(packages.writer.add_denied_tag(git.source())).await
            {
                tracing::warn!("{}", with_causes(&error));
            }
        }
        required
    }

    /// Finds the required packages of `roots` without storing their modules, which may also be
    /// installed ones.
    pub(crate) async fn read_roots(
        &self,
        roots: &[NamedRoot],
        context: &RunContext<'_>,
        verb: &'static str,
    ) -> Vec<RequiredPackages> {
        let cache = match self.access {
            MirrorRoute::Storage(..) => context.writable_cache(),
            MirrorRoute::Client(_) => None,
        };
        let jobs = self.options.jobs;
        let loader =
            &CachedPackageLoader::new(self.origins, cache.as_ref(), &self.options.temp_dir, jobs);

        let files = ModuleReadMode::PackagesOrInstalled;
        Box::pin(find_required_packages(roots, ModuleReadOptions { loader, files, verb, jobs }))
            .await
    }

    /// Adds the remaining stored packages to their catalogs, and returns the results of the run. The
    /// walk of named modules in `addresses` has written catalogs after each level already.
    pub(crate) async fn write_last_catalogs(mut self) -> MirroredModules {
        let mut results = self.results;
        results.failures.extend(self.access.write_catalogs().await);
        if let MirrorRoute::Storage(packages, _) = self.access {
            results.entries = packages.entries.into_inner();
            results.outcomes.extend(packages.outcomes.into_inner());
        }

        results.outcomes.sort_by_cached_key(|outcome| {
            let version = outcome.version.as_deref().map(VersionSortKey::new);
            (outcome.source.clone(), version, outcome.key.clone())
        });

        results
    }
}

impl MirrorRoute<'_> {
    pub(super) fn scratch(&self) -> &ScratchDir {
        match self {
            Self::Storage(packages, _) => &packages.writer.scratch,
            Self::Client(loader) => loader.scratch(),
        }
    }

    /// Adds the packages stored so far to their catalogs and index files. Returns the failures.
    pub(super) async fn write_catalogs(&mut self) -> Vec<Diagnostic> {
        match self {
            Self::Storage(packages, _) => packages.writer.write_catalogs().await,
            Self::Client(_) => Vec::new(),
        }
    }

    pub(super) async fn store_and_load(
        &self,
        calls: Vec<ResolvedModuleJob>,
        trees: &dyn CallLabels,
    ) -> Vec<(ModuleJob, LoadedPackage)> {
        match self {
            Self::Storage(packages, _) => packages.store_and_load(calls, trees).await,
            Self::Client(loader) => loader.load(calls).await,
        }
    }
}

/// Supplies the packages of root modules from the mirror, after storing those that it lacks.
struct MirroringPackageLoader<'s, 'r> {
    run: &'s ModuleMirrorRun<'r>,
    /// The name of each root module, as catalogs record it in `required_by`.
    names: &'s [String],
}

impl PackageLoader for MirroringPackageLoader<'_, '_> {
    fn resolver(&self) -> &ModuleResolver {
        self.run.origins
    }

    fn offline_versions(&self) -> OfflineVersions<'_> {
        match &self.run.access {
            MirrorRoute::Storage(_, versions) => OfflineVersions::Mirror(versions),
            MirrorRoute::Client(loader) => loader.offline_versions(),
        }
    }

    fn scratch(&self) -> &ScratchDir {
        self.run.access.scratch()
    }

    fn load(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> LocalBoxFuture<'_, Vec<(ModuleJob, LoadedPackage)>> {
        self.run.access.store_and_load(calls, self).boxed_local()
    }
}

impl CallLabels for MirroringPackageLoader<'_, '_> {
    fn key(&self, job: &ModuleJob) -> String {
        job.call.key.to_string()
    }

    fn required_by(&self, job: &ModuleJob) -> Option<&String> {
        self.names.get(job.tree_index)
    }
}

impl OfferedVersions<'_> {
    fn includes(self, catalog: &Catalog, entry: &Entry) -> bool {
        let is_listed = entry.status().is_listed();
        match self {
            Self::Listed => is_listed,
            Self::ListedOrPruned => is_listed || entry.status().is_pruned(),
            Self::OldEnough(rules) => {
                is_listed
                    && !Subject::entry(catalog, &entry.id()).is_too_new(rules, Timestamp::now())
            }
        }
    }
}

#[async_trait]
impl VersionListingMirror for StoredVersions<'_> {
    async fn refused_versions(
        &self,
        addr: &ModuleAddr,
        policy: &ReleasePolicy,
    ) -> Result<Vec<BlockedRelease>, Diagnostic> {
        let snapshot = self.mirror.read(&CatalogId::Module(addr.clone())).await?;
        Ok(refused_releases(&snapshot.catalog, policy.operator_rules()))
    }

    async fn mirrored_versions(&self, addr: ModuleAddr) -> Result<Vec<ModuleVersion>, Diagnostic> {
        let catalog = match self.mirror.read(&CatalogId::Module(addr)).await {
            // An absent catalog reads as empty. So the storage itself was not found, which says
            // nothing about the module.
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(error.with_kind(ErrorKind::Remote));
            }
            snapshot => snapshot?.catalog,
        };

        let is_usable = |entry: &&Entry| self.offered.includes(&catalog, entry);
        let usable = catalog.entries_in_list_order().into_iter().filter(is_usable);
        let versions = usable.filter_map(|entry| match entry.id() {
            EntryId::Module(version) => catalog.module_package(&entry.id()).map(|_| version),
            EntryId::Provider(_) | EntryId::Source => None,
        });
        Ok(versions.collect())
    }
}
