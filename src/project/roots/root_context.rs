//! A root module and the sources of its packages.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::address::{Platform, ProviderAddr};
use crate::configuration::RootModule;
use crate::context::Clients;
use crate::http::Client;
use crate::module::ModuleResolver;
use crate::provider::{PackageSource, PluginCache, ProviderFetcher};
use crate::signature::ExpiredKeyPolicy;

/// Identifies the sources of a root module within a run. Root modules with the same id have the same
/// tool, sources and release policy, so they can share responses and packages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SourceId(pub usize);

/// A root module with its settings and the sources of its packages.
#[derive(Debug, Clone)]
pub struct RootContext<'s> {
    /// Name in reports; `None` if the run has only one root module.
    pub name: Option<String>,
    /// Its tool decides how the lock file is read and written.
    pub module: RootModule,
    /// The platforms to lock; at least one.
    pub platforms: BTreeSet<Platform>,
    pub source_id: SourceId,
    pub source: &'s dyn PackageSource,
    pub module_resolver: &'s ModuleResolver,
    /// Providers under development and their directories (`dev_overrides`). They are not installed,
    /// and their locks stay.
    pub dev_overrides: &'s BTreeMap<ProviderAddr, PathBuf>,
    /// The tools' plugin cache, if the user has one.
    pub plugin_cache: Option<&'s PluginCache>,
    /// The client for provider packages, with the passwords that its tool would send.
    pub http: &'s Client,
    pub expired_keys: ExpiredKeyPolicy,
}

impl<'s> RootContext<'s> {
    /// Pairs the only root module of a run with its clients.
    pub(crate) fn new(clients: &'s Clients, module: RootModule) -> Self {
        Self {
            name: None,
            module,
            platforms: BTreeSet::from([Platform::current()]),
            source_id: SourceId::default(),
            source: &*clients.source,
            module_resolver: &clients.modules,
            dev_overrides: &clients.dev_overrides,
            plugin_cache: clients.plugin_cache.as_ref(),
            http: &clients.http,
            expired_keys: clients.expired_keys,
        }
    }

    /// The fetcher for this root module's providers: that of the `run`, with the rules of its tool.
    pub(crate) fn fetcher<'f>(&'f self, run: &ProviderFetcher<'f>) -> ProviderFetcher<'f> {
        ProviderFetcher {
            http: self.http,
            expired_keys: self.expired_keys,
            sizes: run.sizes.clone(),
            signers: run.signers.clone(),
            ..*run
        }
    }
}
