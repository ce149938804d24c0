//! `explain`: where a provider would be downloaded from and why, and how its host is discovered.

use std::path::PathBuf;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{Hostname, PackageId, Platform, ProviderAddr, ProviderRequest};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::secret::RedactedUrl;
use provender_foundation::version::Version;
use provender_protocols::registry::{DiscoveryClient, ServiceId};

use crate::gate::ReleasePolicy;
use crate::provider::PolicySource;
use crate::provider::select::version_selection::{VersionCandidates, versions_error};
use crate::provider::source::{ChainedSource, PackageSource, SourceChain};
use crate::report::package_error;

/// The provider and platform to explain.
#[derive(Debug)]
pub struct ExplainRequest {
    /// The provider and its version constraints.
    pub request: ProviderRequest,
    pub platform: Platform,
    pub policy: Arc<ReleasePolicy>,
    /// The version that `install` takes in the root module, if that requires the provider.
    pub root_version: Option<Version>,
    /// The plugin's directory, if `dev_overrides` sets one.
    pub dev_override: Option<PathBuf>,
}

/// The version and the installation method that an installation would use.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SourceExplanation {
    #[serde(rename = "address")]
    #[schemars(with = "String")]
    pub addr: ProviderAddr,
    /// The plugin's directory, if `dev_overrides` sets one. Nothing is installed then.
    pub dev_override: Option<PathBuf>,
    /// All installation methods, in the order in which they are tried.
    pub methods: Vec<ExplainedMethod>,
    /// The version of the root module, or else the newest one that matches.
    #[schemars(with = "Option<String>")]
    pub version: Option<Version>,
    pub is_from_root_module: bool,
    /// Why no package was found.
    #[serde(skip)]
    pub error: Option<Diagnostic>,
}

/// An installation method and the result of querying it.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct ExplainedMethod {
    /// Description of the method, with file and line if it is configured.
    #[serde(rename = "method")]
    pub name: String,
    /// Whether the method applies to this provider.
    #[serde(rename = "queried")]
    pub is_applicable: bool,
    /// Why the method applies or not.
    pub reason: String,
    /// The number of versions that the method offers; `None` if the method does not apply or
    /// failed.
    #[serde(rename = "versions")]
    pub version_count: Option<usize>,
    /// Why the method lists no versions.
    pub failure: Option<String>,
    /// Location of the selected version's package, if it would come from here.
    pub package_location: Option<String>,
    /// Whether `terraform` and `tofu` would fail here, because the method lacks the selected
    /// version.
    pub fails_in_tools: bool,
}

/// The result of service discovery for a host.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct ExplainedHost {
    /// Every URL requested for the discovery document, including redirects.
    #[serde(rename = "discovery")]
    #[schemars(with = "Vec<String>")]
    pub redirect_chain: Vec<RedactedUrl>,
    /// The URL of the provider registry.
    #[schemars(with = "Option<String>")]
    pub registry: Option<RedactedUrl>,
    /// Why there is no registry.
    pub failure: Option<String>,
}

/// Queries every method that applies to the provider. Unlike in an installation, a method that
/// fails is reported, and the rest are still queried.
pub async fn explain(chain: &Arc<SourceChain>, request: &ExplainRequest) -> SourceExplanation {
    let addr = &request.request.addr;
    let mut methods = Vec::new();
    for chained in chain.sources() {
        methods.push(explain_method(chained, addr).await);
    }

    let mut explanation = SourceExplanation {
        addr: addr.clone(),
        dev_override: request.dev_override.clone(),
        methods,
        version: None,
        is_from_root_module: request.root_version.is_some(),
        error: None,
    };

    match select_version(chain, request).await {
        Ok(version) => {
            explanation.version = Some(version.clone());
            explanation.error =
                find_serving_method(chain, request, version, &mut explanation.methods).await.err();
        }
        Err(error) => explanation.error = Some(error),
    }

    explanation
}

async fn explain_method(chained: &ChainedSource, addr: &ProviderAddr) -> ExplainedMethod {
    let (is_applicable, reason) = chained.filter.evaluate(addr).await;
    let name = chained.name.clone();
    let mut method = ExplainedMethod { name, is_applicable, reason, ..ExplainedMethod::default() };

    if method.is_applicable {
        match chained.source.available_versions(addr).await {
            Ok(available) => method.version_count = Some(available.versions.len()),
            Err(error) if error.is_not_found() => method.failure = Some(error.to_string()),
            Err(error) => method.failure = Some(with_causes(&error)),
        }
    }

    method
}

async fn select_version(
    chain: &Arc<SourceChain>,
    request: &ExplainRequest,
) -> Result<Version, Diagnostic> {
    if let Some(version) = &request.root_version {
        return Ok(version.clone());
    }

    let addr = &request.request.addr;
    let available = chain.available_versions(addr).await;
    let available = available.map_err(|source| versions_error(addr, source))?;

    let source = PolicySource::new(chain.clone(), Arc::clone(&request.policy));
    let candidates = VersionCandidates::new(&source, addr, &available, None);
    candidates.select_newest(&request.request.constraints).await
}

/// Finds the first method that has the package, as an installation does.
async fn find_serving_method(
    chain: &SourceChain,
    request: &ExplainRequest,
    version: Version,
    methods: &mut [ExplainedMethod],
) -> Result<(), Diagnostic> {
    let id = PackageId {
        addr: request.request.addr.clone(),
        version,
        platform: request.platform.clone(),
    };
    let to_error = |source| package_error("find", &id, source);

    for (chained, method) in chain.sources().iter().zip(methods) {
        if !method.is_applicable {
            continue;
        }

        match chained.source.package_meta(&id).await {
            Ok(meta) => {
                method.package_location = Some(meta.location.to_string());
                return Ok(());
            }
            Err(error) if error.is_not_found() => {
                method.fails_in_tools = error.is_fatal_for_terraform();
            }
            Err(error) => return Err(to_error(error)),
        }
    }

    chain.package_meta(&id).await.map(drop).map_err(to_error)
}

/// Runs service discovery for `host`. A failure is part of the result.
pub async fn explain_host(discovery: &DiscoveryClient, host: &Hostname) -> ExplainedHost {
    let mut explained = ExplainedHost::default();
    match discovery.services(host).await {
        Err(error) => explained.failure = Some(with_causes(&error)),
        Ok(services) => {
            explained.redirect_chain = services.redirect_chain().to_vec();
            match services.url(ServiceId::PROVIDERS_V1) {
                Ok(url) => explained.registry = Some(RedactedUrl::new(&url)),
                Err(error) => explained.failure = Some(with_causes(&error)),
            }
        }
    }

    explained
}
