//! The first step of `install`: the modules of a batch of root modules.

use std::borrow::Cow;
use std::collections::BTreeMap;

use provender_configuration::{ModuleWalk, RootModule};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::{
    InstalledModules, ModuleInstaller, ModulesTarget, ScratchDir, install_modules,
};
use provender_packages::provider::ProviderFetcher;

use crate::install::request::InstallRequest;
use crate::resolve::{Batch, RootFiles, RootLocks};
use crate::roots::{RootContext, SourceId};

/// The lock files of a root module, and its modules if they are in scope.
pub(super) type RootModules = (RootLocks, Option<InstalledModules>);

/// Installs the modules of all root modules in a request.
pub(super) struct BatchInstaller<'a> {
    request: &'a InstallRequest<'a>,
    /// Root modules with the same sources share one, so that each package is fetched only once.
    installers: BTreeMap<SourceId, ModuleInstaller<'a>>,
    /// Holds the modules of units and stacks.
    scratch: ScratchDir,
}

/// A root module whose modules are installed next.
struct PendingRoot<'a> {
    source_id: SourceId,
    /// Its data directory receives the modules.
    module: Cow<'a, RootModule>,
    walk: Option<ModuleWalk>,
    locks: RootLocks,
}

impl<'a> BatchInstaller<'a> {
    pub(super) fn new(fetcher: &'a ProviderFetcher<'_>, request: &'a InstallRequest<'_>) -> Self {
        let mut installers = BTreeMap::new();
        for root in &request.roots {
            installers.entry(root.source_id).or_insert_with(|| {
                ModuleInstaller::new(
                    root.module_resolver,
                    request.jobs,
                    fetcher.cache,
                    fetcher.reporter,
                    &request.temp_dir,
                    request.changed_files,
                )
            });
        }

        Self { request, installers, scratch: ScratchDir::new(&request.temp_dir) }
    }

    /// Returns one result for each root module, in their order.
    pub(super) async fn install(
        &self,
        batch: Batch<'_, RootContext<'_>>,
    ) -> Vec<Result<RootModules, Diagnostic>> {
        let mut roots = Vec::new();
        for (root, files) in batch {
            roots.push(self.prepare(root, files).await);
        }

        let targets = roots.iter_mut().flatten().filter_map(|root| {
            Some(ModulesTarget {
                installer: &self.installers[&root.source_id],
                walk: root.walk.take()?,
                root: &root.module,
                lock: root.locks.modules.as_ref(),
            })
        });
        let InstallRequest { lock_mode, write_mode, .. } = *self.request;
        let installed = install_modules(targets.collect(), lock_mode, write_mode).await;

        // Either every readable root module has a result, or only providers are in scope.
        let mut installed = installed.into_iter();
        let results = roots.into_iter().map(|root| {
            let locks = root?.locks;
            let mut modules = installed.next().transpose()?;
            if let Some(modules) = &mut modules {
                self.scratch.redact_paths(&mut modules.walk);
            }
            Ok((locks, modules))
        });
        results.collect()
    }

    async fn prepare<'r>(
        &self,
        root: &'r RootContext<'_>,
        files: Result<RootFiles, Diagnostic>,
    ) -> Result<PendingRoot<'r>, Diagnostic> {
        let RootFiles { walk, locks } = files?;

        // Installing a unit's modules elsewhere checks them, and adds them to the cache.
        let mut module = Cow::Borrowed(&root.module);
        if walk.is_some() && module.is_cache_only() {
            module.to_mut().data_dir = self.scratch.next_path().await?;
        }

        Ok(PendingRoot { source_id: root.source_id, module, walk, locks })
    }
}
