//! `versions`: the versions of a provider or module that this project's sources have.

use serde::Serialize;

use provender_foundation::address::ModuleRequest;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::list_module_versions;
use provender_packages::provider::list_versions;

/// The versions that match the requested constraints, newest first.
#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum VersionsReport {
    Provider { address: String, versions: Vec<VersionRow> },
    Module { address: String, versions: Vec<VersionRow> },
}

/// An available version of a provider or module. `protocols` and `platforms` are empty for a
/// module.
#[derive(Debug, Default, Serialize)]
pub struct VersionRow {
    pub version: String,
    /// Plugin protocol versions, as written by the registry.
    pub protocols: Vec<String>,
    /// In the form `OS_ARCH`.
    pub platforms: Vec<String>,
}

/// Lists the versions of the provider or registry module `address`, which may end with
/// `@CONSTRAINT`.
///
/// Fails if the address or the settings are invalid, the versions cannot be fetched, or none
/// matches.
pub async fn available_versions(
    context: &RunContext<'_>,
    address: &str,
) -> Result<VersionsReport, Diagnostic> {
    if ModuleRequest::looks_like_module(address) {
        module_versions(context, address).await
    } else {
        provider_versions(context, address).await
    }
}

async fn provider_versions(
    context: &RunContext<'_>,
    address: &str,
) -> Result<VersionsReport, Diagnostic> {
    let request = context.parse_provider(address)?;
    let clients = context.clients(FetchRules::RESOLVE)?;
    let listing = list_versions(&*clients.source, &request).await?;

    let rows = listing.versions.into_iter().map(|available| VersionRow {
        version: available.version.to_string(),
        platforms: available.platforms.iter().map(ToString::to_string).collect(),
        protocols: available.protocols,
    });
    Ok(VersionsReport::Provider { address: listing.addr.to_string(), versions: rows.collect() })
}

async fn module_versions(
    context: &RunContext<'_>,
    address: &str,
) -> Result<VersionsReport, Diagnostic> {
    let request = context.parse_module(address)?;
    let clients = context.clients(FetchRules::RESOLVE)?;
    let listing = list_module_versions(&clients.modules, &request, context.tool).await?;

    let versions = listing.versions.iter().map(ToString::to_string);
    let rows = versions.map(|version| VersionRow { version, ..VersionRow::default() });
    Ok(VersionsReport::Module { address: listing.addr.to_string(), versions: rows.collect() })
}
