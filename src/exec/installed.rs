//! What a root module has installed, and whether its modules are the locked ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{ModuleLock, ProviderLock, ProviderLocks};
use provender_foundation::address::{ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::cache::PackageCache;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::{
    ChangedFiles, ModuleDrift, ModuleInstaller, ModuleRecord, ModuleResolver, ModulesDir,
};
use provender_packages::provider::ProvidersDir;
use provender_packages::report::SilentReporter;
use provender_project::read_locks_leniently;

use crate::tool_call::ShimCheck;

/// The locked providers and the downloaded modules of a root module at one moment.
#[derive(Debug, Default)]
pub(super) struct DependencySnapshot {
    pub(super) providers: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// The records of `modules.json` by call key, including records with unsupported syntax.
    pub(super) modules: BTreeMap<String, ModuleRecord>,
}

impl DependencySnapshot {
    /// Reads the lock file and `modules.json`. An unreadable file counts as empty, and its error is
    /// returned, too. Blocks the thread.
    pub(super) fn read(root: &RootModule) -> (Self, Option<Diagnostic>) {
        let locks = read_locks_leniently(root);
        let manifest = ModulesDir::for_root(root).read_manifest(root.tool);
        let error = locks.as_ref().err().or(manifest.as_ref().err()).cloned();

        let ProviderLocks { providers, .. } = locks.unwrap_or_default();
        let mut modules = manifest.unwrap_or_default().all_records();
        modules.retain(|_, record| {
            !record.source.is_empty() && !ModuleSource::is_local(&record.source)
        });

        let context = format!("cannot check what `{}` has installed", root.tool);
        (Self { providers, modules }, error.map(|error| error.context(context)))
    }

    /// Returns the versions and records that `before` does not have, and then the others.
    pub(super) fn split_added(self, before: &Self) -> (Self, Self) {
        let mut added = Self::default();
        let mut kept = Self::default();

        (added.providers, kept.providers) = self.providers.into_iter().partition(|(addr, lock)| {
            before.providers.get(addr).is_none_or(|old| old.version != lock.version)
        });
        (added.modules, kept.modules) = self
            .modules
            .into_iter()
            .partition(|(key, record)| before.modules.get(key) != Some(record));

        (added, kept)
    }

    /// Marks the selected packages as used in `cache`. Blocks the thread.
    pub(super) fn mark_used(
        self,
        cache: &PackageCache,
        root: &RootModule,
        module_lock: Option<&ModuleLock>,
        policy: &ReleasePolicy,
    ) {
        let cache = cache.with_backend_host(policy.backend_host());
        let providers_dir = ProvidersDir::new(root.data_dir.join("providers"));
        for (addr, lock) in &self.providers {
            for id in providers_dir.packages(addr, &lock.version) {
                cache.keep_provider(&id);
            }
        }

        for (key, record) in self.modules {
            let Some(source) = recorded_source(&record, root.tool, policy) else { continue };
            let locked = module_lock.and_then(|lock| lock.calls.get(key.as_str()));
            let identity = locked.map(|locked| &locked.identity);
            cache.keep_module(root.tool, &source, record.version.as_ref(), identity);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.providers.is_empty() && self.modules.is_empty()
    }
}

/// The source in `record`, with the real host in place of an alias; `None` if it is not understood.
pub(super) fn recorded_source(
    record: &ModuleRecord,
    tool: Tool,
    policy: &ReleasePolicy,
) -> Option<ModuleSource> {
    let source = ModuleSource::parse(&record.source, tool).ok()?;

    Some(match source.backend_alias() {
        Some(_) => source.with_registry(policy.backend_host()),
        None => source,
    })
}

/// Compares the installed modules with the module lock. Changes nothing in the root module.
///
/// Fails if there is a lock and the module manifest cannot be read, or if a package is needed and the
/// settings are invalid.
pub(super) async fn check_modules(
    context: &RunContext<'_>,
    root: &RootModule,
    lock: Option<&ModuleLock>,
    mode: ShimCheck,
) -> Result<ModuleDrift, Diagnostic> {
    let no_lock = ModuleLock::default();
    let check = async |resolver: &ModuleResolver, cache: Option<PackageCache>| {
        let installer = ModuleInstaller::new(
            resolver,
            context.settings.jobs,
            cache.as_ref(),
            &SilentReporter,
            &context.temp_dir(),
            ChangedFiles::Keep,
        );
        Box::pin(installer.check(root, lock.unwrap_or(&no_lock))).await
    };

    // A job that only applies may have no access to the sources, and rarely needs them.
    let offline = context.offline_resolver(root.tool);
    let mut result = match check(&offline, context.existing_cache()).await {
        // The tool may accept a data directory that we do not read, such as a symlink.
        Err(_) if lock.is_none() => ModuleDrift::default(),
        result => result?,
    };

    // Only the repository can tell a denied tag from a branch of that name.
    let asks_sources =
        !result.denied.is_empty() || (mode == ShimCheck::Full && !result.uncompared.is_empty());
    if asks_sources {
        let clients = context.clients(FetchRules::INSTALL)?;
        result = check(&clients.modules, context.writable_cache()).await?;
    }

    if mode == ShimCheck::SavedPlan {
        result.missing.clear();
        for (key, _) in result.uncompared.drain(..) {
            context.note(&format!(
                "note: the files of module `{key}` are not compared, because its package is not in the cache"
            ));
        }
    }
    Ok(result)
}
