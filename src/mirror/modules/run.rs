//! Mirrors the modules of root modules, and modules that are named by their addresses.

use std::collections::BTreeSet;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, LocalBoxFuture};

use provender_foundation::address::ModuleAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleVersion, VersionSortKey};
use provender_packages::module::{
    MirroredVersions, ModuleJob, ModuleResolver, OfflineVersions, ResolvedModuleJob, ScratchDir,
};
use provender_packages::provider::ProviderRequirement;
use provender_packages::report::{ModuleOutcome, Reporter};
use provender_project::{
    ModuleFiles, ModuleReading, ModuleSupplier, NamedRoot, Needs, SuppliedPackage, find_needs,
};
use provender_settings::display_path_in_repository;

use crate::modules::addresses::AddressWalk;
use crate::modules::packages::{CallTrees, ModulePackages};
use crate::modules::reader::stored_package;
use crate::modules::request::{ModuleMirrorRequirement, ModuleOptions};
use crate::modules::writer::ModuleWriter;
use crate::{CatalogId, Entry, EntryId, Mirror, Status};

/// The results of a run, apart from the [`Needs`] of its root modules.
#[derive(Default)]
pub(crate) struct MirroredModules {
    /// The outcome of each package.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    /// The failures that belong to no package.
    pub(crate) failures: Vec<Diagnostic>,
    /// What the modules that were named by their addresses require.
    pub(crate) providers: Vec<ProviderRequirement>,
    /// The entries that all modules need.
    pub(crate) entries: BTreeSet<(CatalogId, EntryId)>,
}

/// Adds modules, and everything that they call, to a mirror. A dry run only reads the mirror.
pub(crate) struct ModuleRun<'r> {
    pub(super) origins: &'r ModuleResolver,
    pub(super) options: &'r ModuleOptions,
    pub(super) versions: StoredVersions<'r>,
    pub(super) packages: ModulePackages<'r>,
    pub(super) results: MirroredModules,
}

/// Which versions in a mirror a run without access to registries can select.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OfferedVersions {
    Listed,
    ListedOrPruned,
}

/// The versions in a mirror.
#[derive(Clone, Copy)]
pub(super) struct StoredVersions<'m> {
    mirror: &'m Mirror,
    offered: OfferedVersions,
}

impl<'r> ModuleRun<'r> {
    pub(crate) fn new(
        origins: &'r ModuleResolver,
        mirror: &'r Mirror,
        offered: OfferedVersions,
        reporter: &'r dyn Reporter,
        options: &'r ModuleOptions,
    ) -> Self {
        let writer = ModuleWriter::new(origins, mirror, options);

        Self {
            origins,
            options,
            versions: StoredVersions { mirror, offered },
            packages: ModulePackages::new(writer, reporter, options.mode),
            results: MirroredModules::default(),
        }
    }

    /// Finds the needs of `roots`, and stores the modules among them. `verb` is for errors.
    pub(crate) async fn add_roots(
        &mut self,
        roots: &[NamedRoot],
        verb: &'static str,
    ) -> Vec<Needs> {
        let names = roots.iter().map(|root| display_path_in_repository(&root.module.dir));
        let supplier = &StoringSupplier { run: self, names: names.collect() };

        let jobs = self.options.jobs;
        let reading = ModuleReading { supplier, files: ModuleFiles::Mirrored, verb, jobs };
        Box::pin(find_needs(roots, reading)).await
    }

    /// Stores the requested versions of `modules`.
    pub(crate) async fn add_addresses(&mut self, modules: &[ModuleMirrorRequirement]) {
        Box::pin(AddressWalk::new(self).add(modules)).await;
    }

    /// Lists what the run has stored.
    pub(crate) async fn finish(mut self) -> MirroredModules {
        let mut results = self.results;
        results.failures.extend(self.packages.flush().await);
        results.entries = self.packages.entries.into_inner();

        results.outcomes.extend(self.packages.outcomes.into_inner());
        results.outcomes.sort_by_cached_key(|outcome| {
            let version = outcome.version.as_deref().map(VersionSortKey::new);
            (outcome.source.clone(), version, outcome.key.clone())
        });

        results
    }
}

/// Supplies the packages of root modules from the mirror, after storing those that it lacks.
struct StoringSupplier<'s, 'r> {
    run: &'s ModuleRun<'r>,
    /// The root modules as catalogs name them.
    names: Vec<String>,
}

impl ModuleSupplier for StoringSupplier<'_, '_> {
    fn resolver(&self) -> &ModuleResolver {
        self.run.origins
    }

    fn offline_versions(&self) -> OfflineVersions<'_> {
        OfflineVersions::Mirror(&self.run.versions)
    }

    fn scratch(&self) -> &ScratchDir {
        self.run.packages.scratch()
    }

    fn supply(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> LocalBoxFuture<'_, Vec<(ModuleJob, SuppliedPackage)>> {
        self.run.packages.supply(calls, self).boxed_local()
    }
}

impl CallTrees for StoringSupplier<'_, '_> {
    fn key(&self, job: &ModuleJob) -> String {
        job.call.key.to_string()
    }

    fn label(&self, job: &ModuleJob, position: &str) -> String {
        let source = job.call.source.redacted();
        let version = job.version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
        format!("module `{}` from `{source}`{version} ({position})", job.call.key)
    }

    fn required_by(&self, job: &ModuleJob) -> Option<&String> {
        self.names.get(job.tree_index)
    }
}

impl OfferedVersions {
    fn includes(self, status: &Status) -> bool {
        status.is_listed() || (self == Self::ListedOrPruned && status.is_pruned())
    }
}

impl MirroredVersions for StoredVersions<'_> {
    fn mirrored_versions(
        &self,
        addr: ModuleAddr,
    ) -> BoxFuture<'_, Result<Vec<ModuleVersion>, String>> {
        Box::pin(async move {
            let catalog = self
                .mirror
                .read(&CatalogId::Module(addr))
                .await
                .map_err(|error| error.to_string())?
                .catalog;

            let is_usable = |entry: &&Entry| self.offered.includes(&entry.status);
            let versions =
                catalog.entries().filter(is_usable).filter_map(|entry| match entry.id() {
                    EntryId::Module(version) => {
                        stored_package(&catalog, &entry.id()).map(|_| version)
                    }
                    EntryId::Provider(_) | EntryId::Source => None,
                });
            Ok(versions.collect())
        })
    }
}
