//! A root module and the sources of its packages.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::RootModule;
use provender_configuration::lockfile::ProviderLocks;
use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::diagnostic::ShellWords;
use provender_packages::context::{Clients, DevOverride};
use provender_packages::module::ModuleResolver;
use provender_packages::provider::{PackageSource, PluginCache, ProviderDownloader};
use provender_protocols::http::Client;
use provender_protocols::signature::ExpiredKeyPolicy;

use crate::roots::requirements::ConfigRequirements;
use crate::roots::units::root_error;

/// Identifies the sources of a root module within a run. Root modules with the same id have the
/// same tool, sources and release policy, so they can share responses and packages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SourceId(pub(crate) usize);

/// A root module with its settings and the sources of its packages.
///
/// This is the input of resolving, installing and locking. `SourcePool` creates one for each root
/// module of a run, and owns the clients that it borrows. Root modules with the same `source_id`
/// use the same clients and release policy.
#[derive(Debug, Clone)]
pub struct ConfiguredRoot<'s> {
    /// Name in reports; `None` if the run has only one root module.
    pub name: Option<String>,
    /// The root module on disk. Its tool decides how the lock file is read and written.
    pub module: RootModule,
    /// The requested platforms: those of `--platform`, else of the project file, else this
    /// machine's.
    pub platforms: BTreeSet<Platform>,
    /// The project file's `platforms`, which every new version is locked for.
    pub project_platforms: Option<&'s BTreeSet<Platform>>,
    /// Equal for root modules that can share responses and packages.
    pub source_id: SourceId,
    /// Lists the versions of providers, and locates their packages.
    pub source: &'s dyn PackageSource,
    /// How `providers lock` selects the mirror of `source`, for hints.
    pub mirror_option: Option<&'s ShellWords>,
    /// Selects and locates the packages of its module calls.
    pub module_resolver: &'s ModuleResolver,
    /// Providers under development. They are not installed, and their locks stay.
    pub dev_overrides: &'s BTreeMap<ProviderAddr, DevOverride>,
    /// The tools' plugin cache, if the user has one.
    pub plugin_cache: Option<&'s PluginCache>,
    /// The client for provider packages, with the passwords that its tool would send.
    pub http: &'s Client,
    /// Whether a signature by an expired key is accepted.
    pub expired_keys: ExpiredKeyPolicy,
}

impl<'s> ConfiguredRoot<'s> {
    /// Pairs the only root module of a run with its clients.
    pub fn new(clients: &'s Clients, module: RootModule) -> Self {
        Self {
            name: None,
            module,
            platforms: BTreeSet::from([Platform::current()]),
            project_platforms: None,
            source_id: SourceId::default(),
            source: &*clients.source,
            mirror_option: clients.mirror_option.as_ref(),
            module_resolver: &clients.modules,
            dev_overrides: &clients.dev_overrides,
            plugin_cache: clients.plugin_cache.as_ref(),
            http: &clients.http,
            expired_keys: clients.expired_keys,
        }
    }

    /// Says that `error` is about this root module.
    pub fn error(&self, verb: &'static str, error: Diagnostic) -> Diagnostic {
        root_error(&self.module, self.name.as_deref(), verb, error)
    }

    /// Tells the package sources which hosts only third-party modules name, so that such a module
    /// cannot use the user's private access (promise 6). Also records the locked releases, which
    /// are exempt from the minimum age.
    pub(crate) fn register(&self, required: &ConfigRequirements, locks: &ProviderLocks) {
        self.module_resolver.register_third_party_hosts(&required.third_party_hosts);

        if self.module.is_first_party {
            for (addr, lock) in &locks.providers {
                self.source.policy().record_locked(addr, &lock.version, &lock.hashes);
            }
        }
    }

    /// A copy of the run's downloader that applies the rules of this root module's tool.
    pub fn downloader<'f>(&'f self, run: &ProviderDownloader<'f>) -> ProviderDownloader<'f> {
        ProviderDownloader {
            http: self.http,
            expired_keys: self.expired_keys,
            sizes: run.sizes.clone(),
            ..*run
        }
    }
}
