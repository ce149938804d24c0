//! Builds the clients with which `serve` asks its upstreams.

use std::sync::Arc;

use crate::address::Tool;
use crate::cli::session::context::Session;
use crate::cli::session::package_sources::PackageSources;
use crate::cli::session::purpose::Purpose;
use crate::diagnostic::Diagnostic;
use crate::http::RetryPolicy;
use crate::module::{ModuleFetcher, ModuleResolver, ModuleVersionCache};
use crate::provider::{OriginPolicy, OriginSource};
use crate::registry::{DiscoveryClient, ModuleRegistryClient, ProviderRegistryClient};
use crate::server::{CLI_CONFIG_NAME, OriginFactory, Origins, Upstreams};

impl Session<'_> {
    /// Reads the CLI configuration once. Upstreams may be on a private network, and the locations
    /// that they name may not (promise 6).
    pub(crate) fn origin_factory(
        &self,
        upstreams: &Upstreams,
    ) -> Result<OriginFactory, Diagnostic> {
        let mut sources = self.package_sources(Purpose::PublishOnRequest)?;
        // The settings that a server hands out may lead to this one.
        sources.config.hosts.retain(|_, block| !block.location.file.ends_with(CLI_CONFIG_NAME));
        let template = self.module_resolver(&sources, None);
        template.trust_hosts(upstreams.registries().union(upstreams.git_hosts()));
        let mut getter = template.getter;
        getter.git.terminal = None;
        getter.git.bypasses_servers = true;
        let policy = OriginPolicy {
            // Only OpenTofu's registry may omit signatures, whichever tool this machine has.
            tool: Tool::Tofu,
            enforcement: sources.enforcement,
            file_names: self.settings.file_names,
            revoked_keys: sources.revocations.clone(),
        };
        let discovery_retry = RetryPolicy::for_discovery(self.settings.retry.discovery_retries);
        let expired_keys = self.expired_keys(self.tool);
        let PackageSources { config, http, credentials, retry, tool, remote_mirrors, .. } = sources;
        Ok(OriginFactory::new(move || {
            let (credentials, hosts) = (Arc::clone(&credentials), config.hosts.clone());
            let discovery = Arc::new(DiscoveryClient::new(
                http.clone(),
                credentials,
                hosts,
                tool,
                discovery_retry,
            ));
            let providers =
                ProviderRegistryClient::new(http.clone(), Arc::clone(&discovery), retry);
            let modules = ModuleResolver {
                registry: Some(ModuleRegistryClient::new(http.clone(), discovery, retry)),
                getter: ModuleFetcher {
                    oci: Some(remote_mirrors.registry(&http)),
                    ..getter.clone()
                },
                mirror: None,
                policy: Arc::default(),
                is_behind_mirror: false,
                version_cache: ModuleVersionCache::default(),
            };
            Origins {
                source: Box::new(OriginSource::new(providers, policy.clone())),
                modules,
                tool,
                http: http.clone(),
                package_retry: getter.retry,
                expired_keys,
                enforcement: policy.enforcement,
            }
        }))
    }
}
