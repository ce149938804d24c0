//! `explain`: the sources, hosts and credentials that this project would use for a provider.

use schemars::JsonSchema;
use serde::Serialize;
use std::sync::Arc;

use provender_foundation::address::{Hostname, Platform, ProviderRequest};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Version;
use provender_packages::context::{FetchRules, PackageSources, RunContext};
use provender_packages::provider::{
    ChainedSource, ExplainRequest, ExplainedHost, SourceExplanation, SourceFilter, explain,
    explain_host,
};
use provender_protocols::credentials::Credentials;
use provender_protocols::registry::mirror_host;
use provender_settings::InstallationMethodKind;

use crate::resolve::{ModuleReadMode, resolve_for_display};
use crate::roots::{SearchMode, SelectedRoots, UnlockedUnits};

/// The result of `explain`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ExplainReport {
    #[serde(flatten)]
    pub explanation: SourceExplanation,
    /// The hosts that the installation methods contact.
    pub hosts: Vec<HostReport>,
}

/// How a host is reached, and with which credentials.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HostReport {
    #[schemars(with = "String")]
    pub host: Hostname,
    /// The credentials source in words, never the token.
    pub credentials: String,
    /// File and line of the `host` block that replaces service discovery.
    pub host_block: Option<String>,
    /// How the registry was found. Empty if discovery is not used or not allowed.
    #[serde(flatten)]
    pub discovered: ExplainedHost,
}

/// Finds where a provider would be downloaded from, and how each host is reached.
///
/// Fails if the settings are invalid. A provider that is not found is part of the report.
pub async fn explain_provider(
    context: &RunContext<'_>,
    request: ProviderRequest,
    platform: Platform,
) -> Result<ExplainReport, Diagnostic> {
    let sources = context.package_sources(FetchRules::INSTALL)?;
    let chain = sources.chain(&request.addr)?;

    let request = ExplainRequest {
        root_version: root_version(context, &request).await,
        dev_override: sources.dev_overrides().remove(&request.addr),
        request,
        platform,
        policy: context.policy(),
    };
    let chain = Arc::new(chain);
    let explanation = explain(&chain, &request).await;

    let mut hosts = Vec::new();
    for (link, method) in chain.sources().iter().zip(&explanation.methods) {
        if method.is_applicable {
            hosts.extend(host_report(&sources, link, explanation.addr.hostname()).await);
        }
    }

    Ok(ExplainReport { explanation, hosts })
}

/// The version that `install` takes here, unless the user asks about other versions.
async fn root_version(context: &RunContext<'_>, request: &ProviderRequest) -> Option<Version> {
    if !request.constraints.is_empty() {
        return None;
    }

    // The command also works where there is no root module, or a broken one.
    let log = |error: &Diagnostic| tracing::info!("explaining without a root module: {error}");
    let found = SelectedRoots::find(context, SearchMode::Lenient, FetchRules::RESOLVE).await;
    let found = found.inspect_err(log).ok()?;
    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;

    let resolved =
        resolve_for_display(context, &roots, ModuleReadMode::PackagesOrInstalled).await.pop()?;
    resolved.inspect_err(log).ok()?.provider_version(&request.addr).cloned()
}

/// The report on the host that an installation method contacts, if any.
async fn host_report(
    sources: &PackageSources,
    link: &ChainedSource,
    registry: &Hostname,
) -> Option<HostReport> {
    let mirror = match &link.filter {
        SourceFilter::All | SourceFilter::PluginDir => return None,
        SourceFilter::NotInLocalMirrors(_) => None,
        SourceFilter::Patterns(method) => match &method.kind {
            InstallationMethodKind::Direct => None,
            InstallationMethodKind::NetworkMirror { url, .. } => Some(mirror_host(url)?),
            InstallationMethodKind::FilesystemMirror { .. }
            | InstallationMethodKind::OciMirror { .. } => return None,
        },
    };

    // A network mirror has a URL instead of service discovery.
    let block = if mirror.is_none() { sources.config.hosts.get(registry) } else { None };
    let discovered = if mirror.is_none() && !sources.is_offline {
        explain_host(&sources.discovery, registry).await
    } else {
        ExplainedHost::default()
    };

    let host = mirror.unwrap_or_else(|| registry.clone());
    let credentials = describe_credentials(&sources.credentials, &host).await;
    let host_block = block.map(|block| block.location.to_string());
    Some(HostReport { host, credentials, host_block, discovered })
}

/// The credentials source that would be used for a host, never the token.
async fn describe_credentials(credentials: &Credentials, host: &Hostname) -> String {
    match (credentials.for_host(host).await, credentials.source_without_usable_token(host)) {
        (Some(host_credentials), _) => host_credentials.source.to_string(),
        (None, Some(source)) => format!("none: {source} has no usable token"),
        (None, None) => "none".to_owned(),
    }
}
