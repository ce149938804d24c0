//! The clients for upstream requests. They cache responses for as long as they exist, so each task
//! creates new clients.

use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, shell, warning};
use provender_packages::context::{FetchRules, PackageSources, RunContext, SentCredentials};
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::{ModuleDownloader, ModuleResolver};
use provender_packages::provider::{
    OriginPolicy, OriginSource, PackageSizes, PolicySource, ProviderDownloader, SignaturePolicy,
};
use provender_packages::report::Reporter;
use provender_protocols::http::{Client, RetryPolicy};
use provender_protocols::registry::{
    DiscoveryClient, ModuleRegistryClient, ProviderRegistryClient,
};
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement};
use provender_settings::{InstallationMethodKind, ReleaseRules};

use crate::pull_through::Upstreams;

/// The clients that download from upstreams. They apply no release rules. They send credentials
/// only to hosts that `--allow-host` names, since every client of the server can read the downloads
/// (promise 6).
pub(crate) struct OriginClients {
    pub(crate) source: PolicySource,
    pub(crate) modules: ModuleResolver,
    pub(crate) discovery: Arc<DiscoveryClient>,
    pub(crate) tool: Tool,
    pub(crate) http: Client,
    pub(crate) expired_keys: ExpiredKeyPolicy,
    pub(crate) enforcement: GpgEnforcement,
}

/// Creates [`OriginClients`] that share one connection pool.
pub(super) type OriginFactory = Arc<dyn Fn() -> OriginClients + Send + Sync>;

impl OriginClients {
    /// Creates a downloader without the package cache, which may hold packages that clients must
    /// not get.
    pub(super) fn downloader<'r>(&'r self, reporter: &'r dyn Reporter) -> ProviderDownloader<'r> {
        ProviderDownloader {
            http: &self.http,
            retry: self.modules.downloader.retry,
            signatures: SignaturePolicy::SourceDefault,
            cache: None,
            expired_keys: self.expired_keys,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
        }
    }
}

/// Builds the factory for upstream clients, reading the CLI configuration once. Upstreams may be on
/// a private network. Other hosts that they link to may not, or a package could expose internal
/// services through the mirror (promise 6).
pub(super) fn origin_factory(
    context: &RunContext<'_>,
    upstreams: &Upstreams,
) -> Result<OriginFactory, Diagnostic> {
    let sources = context.package_sources(FetchRules::MIRROR_ON_REQUEST)?;
    warn_about_ignored_config(context, &sources, upstreams);

    Ok(build_factory(context, sources, upstreams))
}

/// Builds the factory for the packages that clients get without a token. Anybody can publish such a
/// package, and point it at any location. So these clients send only registry tokens and trust no
/// private upstream, or a package could expose private sources (promise 6).
pub(super) fn open_origin_factory(context: &RunContext<'_>) -> Result<OriginFactory, Diagnostic> {
    let rules = FetchRules {
        credentials: SentCredentials::RegistryTokens,
        ..FetchRules::MIRROR_ON_REQUEST
    };
    let sources = context.package_sources(rules)?;
    Ok(build_factory(context, sources, &Upstreams::new(&[])))
}

fn build_factory(
    context: &RunContext<'_>,
    sources: PackageSources,
    trusted: &Upstreams,
) -> OriginFactory {
    let template = context.module_resolver(&sources, None);
    template.trust_hosts(trusted.hosts());
    let downloader = template.downloader;

    let policy = OriginPolicy {
        // Only OpenTofu's registry may omit signatures, whichever tool this machine has.
        tool: Tool::Tofu,
        enforcement: sources.enforcement,
        file_names: context.settings.file_names,
        revoked_keys: sources.revocations.clone(),
    };
    let discovery_retry = RetryPolicy::for_discovery(&context.settings.retry);
    let expired_keys = context.expired_keys(context.tool);
    let PackageSources { config, http, credentials, retry, tool, remote, .. } = sources;

    Arc::new(move || {
        let credentials = Arc::clone(&credentials);
        let hosts = config.hosts.clone();
        let discovery =
            Arc::new(DiscoveryClient::new(http.clone(), credentials, hosts, tool, discovery_retry));

        let providers = ProviderRegistryClient::new(http.clone(), Arc::clone(&discovery), retry);
        let modules = ModuleResolver {
            registry: Some(ModuleRegistryClient::new(http.clone(), Arc::clone(&discovery), retry)),
            downloader: ModuleDownloader {
                oci: Some(remote.registry(&http)),
                ..downloader.clone()
            },
            ..ModuleResolver::offline(tool, Arc::new(ReleasePolicy::new(ReleaseRules::default())))
        };

        OriginClients {
            source: PolicySource::new(
                Arc::new(OriginSource::new(providers, policy.clone())),
                Arc::clone(&modules.policy),
            ),
            modules,
            discovery,
            tool,
            http: http.clone(),
            expired_keys,
            enforcement: policy.enforcement,
        }
    })
}

/// Warns about settings that apply to the tools on this machine, but not to the server.
fn warn_about_ignored_config(
    context: &RunContext<'_>,
    sources: &PackageSources,
    upstreams: &Upstreams,
) {
    if let Some(block) = sources.installation()
        && block.methods.iter().any(|method| {
            method.kind != InstallationMethodKind::Direct
                || !method.include.is_empty()
                || !method.exclude.is_empty()
        })
    {
        warning!(
            "ignoring `provider_installation` in {}: the server asks the origin registries", block.location
        )
        .hint("if it cannot reach them, set `HTTPS_PROXY`, or fill its mirror with `provender mirror copy`")
        .warn();
    }

    for host in &upstreams.registries {
        let is_allowed = context.settings.allowed_hosts.names_host(&host.url("/"));

        if !is_allowed && sources.credentials.configured_token(host).is_some() {
            let option = shell::option("--allow-host", host);
            warning!("ignoring the token for `{host}`")
                .hint(format!("pass {option} to let every client read what it opens"))
                .warn();
        }
    }
}
